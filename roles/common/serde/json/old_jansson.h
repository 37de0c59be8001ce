/* Functions of jansson 2.14, for builds against 2.13. There a key cannot contain a NUL. */
#ifndef SC_SERDE_JSON_OLD_JANSSON_H
#define SC_SERDE_JSON_OLD_JANSSON_H

#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#if JANSSON_VERSION_HEX < 0x020e00
static inline json_t *json_object_getn(const json_t *object, const char *key, size_t n) {
    json_t *iterated = (json_t *)object; /* the iterators take no const */
    for (void *at = json_object_iter(iterated); at; at = json_object_iter_next(iterated, at)) {
        const char *name = json_object_iter_key(at);
        if (strlen(name) == n && (!n || !memcmp(name, key, n)))
            return json_object_iter_value(at);
    }
    return NULL;
}

static inline int json_object_setn_new(json_t *object, const char *key, size_t n, json_t *value) {
    char *name = n && memchr(key, 0, n) ? NULL : strndup(n ? key : "", n);
    const int result = json_object_set_new(object, name, value); /* without a name it frees the value and fails */
    free(name);
    return result;
}
#endif

#endif
