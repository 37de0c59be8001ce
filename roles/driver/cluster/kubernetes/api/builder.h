/* Builds JSON from settings. The first error is kept and later steps do no harm, so one check at the end is enough.
 * One thread. */
#ifndef SC_KUBERNETES_BUILDER_H
#define SC_KUBERNETES_BUILDER_H

#include "base/storage.h"
#include "document.h"
#include "net/http/client/text.h"
#include "roles/common/conf/conf.h"

struct sc_k8s_builder {
    const struct sc_conf *conf;
    struct sc_text text; /* holds the strings that are returned */
    json_t *kept;        /* the values that live until sc_k8s_finish */
    struct sc_error *error;
};

/* Frees what the builder holds and returns its first error. */
struct sc_error *sc_k8s_finish(struct sc_k8s_builder *b);
bool sc_k8s_is_ok(const struct sc_k8s_builder *b);
/* Owns `e`, which may be NULL. True if the builder has no error afterwards. */
bool sc_k8s_check(struct sc_k8s_builder *b, struct sc_error *e);
/* CONFIG_INVALID, which shows the setting's value. */
void sc_k8s_reject(struct sc_k8s_builder *b, const char *key, const char *reason);

/* ---- settings ---- */

const char *sc_k8s_setting(struct sc_k8s_builder *b, const char *key); /* trimmed; NULL: not set, or empty */
const char *sc_k8s_either(struct sc_k8s_builder *b, const char *key, const char *fallback_key);
bool sc_k8s_flag(struct sc_k8s_builder *b, const char *key, bool otherwise);
int64_t sc_k8s_count(struct sc_k8s_builder *b, const char *key, int64_t otherwise); /* at least 1 */
/* A bare number counts in `unit_ms`. */
sc_ms sc_k8s_duration_ms(struct sc_k8s_builder *b, const char *key, sc_ms unit_ms, sc_ms otherwise_ms);
/* The settings that begin with `prefix`, as an object by the rest of their keys. Borrowed. */
json_t *sc_k8s_prefixed(struct sc_k8s_builder *b, const char *prefix);

/* ---- files ---- */

/* A local file; `source` is what names it, for the error. Empty after an error. */
struct sc_str sc_k8s_read_file(struct sc_k8s_builder *b, const char *path, const char *source);
/* The YAML or JSON file that the setting names, on any storage. Borrowed; NULL: it is not set. */
json_t *sc_k8s_read_document(struct sc_k8s_builder *b, const struct sc_storage *storage, const char *key);

/* ---- values: all of these own `value`, and take NULL for a failed allocation ---- */

json_t *sc_k8s_keep(struct sc_k8s_builder *b, json_t *value);
void sc_k8s_put(struct sc_k8s_builder *b, json_t *object, const char *key, json_t *value);
void sc_k8s_put_default(struct sc_k8s_builder *b, json_t *object, const char *key, json_t *value);
void sc_k8s_append(struct sc_k8s_builder *b, json_t *array, json_t *value);

void sc_k8s_put_string(struct sc_k8s_builder *b, json_t *object, const char *key, const char *text); /* unless NULL */
/* The member, which is added if it is absent. */
json_t *sc_k8s_object(struct sc_k8s_builder *b, json_t *object, const char *key);
json_t *sc_k8s_array(struct sc_k8s_builder *b, json_t *object, const char *key);
const char *sc_k8s_replace(struct sc_k8s_builder *b, const char *text, const char *from, const char *to);

#endif
