/* Kubernetes objects and kubeconfig files as jansson values. Any thread. */
#ifndef SC_KUBERNETES_DOCUMENT_H
#define SC_KUBERNETES_DOCUMENT_H

#include <jansson.h>

#include "net/http/client/text.h"

#define SC_K8S_DOCUMENT_BYTES_MAX ((size_t)16 << 20)

/* Parses JSON, or the first document of YAML with kubectl's scalar types. It must be a mapping, or empty. The caller
 * owns *ret. Errors name `path` and the line, and quote none of the text. */
struct sc_error *sc_k8s_parse(struct sc_str text, const char *path, json_t **ret);
/* Compact JSON, NUL-terminated, in `t`. */
struct sc_str sc_k8s_serialize(struct sc_text *t, const json_t *value);

/* The member at a path such as "status.phase", borrowed. NULL if it or `object` is absent. */
json_t *sc_k8s_at(const json_t *object, const char *path);
const char *sc_k8s_string(const json_t *object, const char *path); /* also NULL if it is empty */
const char *sc_k8s_string_or(const json_t *object, const char *path, const char *otherwise);
bool sc_k8s_equals(const json_t *object, const char *path, const char *value);
/* The first element of `array` whose member `key` is `value`, or NULL. */
json_t *sc_k8s_find(const json_t *array, const char *key, const char *value);

#endif
