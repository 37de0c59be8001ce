/* Changing a JSON tree in place. Members that sparkc does not know stay as they are. New nodes lie in `a`; the only
 * error is lack of memory. One thread for each tree. */
#ifndef SC_ICEBERG_DOCUMENT_H
#define SC_ICEBERG_DOCUMENT_H

#include "base/json_writer.h"
#include "roles/common/serde/json/tree.h"

#define SC_JSON_EACH(node, object, key) \
    for (const struct sc_json_tree *(node) = sc_json_get_first((object), (key)); (node); (node) = (node)->next)

/* For a node of a tree that the caller owns. */
static inline struct sc_json_tree *sc_json_editable(const struct sc_json_tree *node) {
    return (struct sc_json_tree *)(uintptr_t)node;
}

/* These add or replace a member. `json` is one value, and is freed. */
struct sc_error *sc_json_put_value(struct sc_arena *a, struct sc_json_tree *object, struct sc_str key,
                                   struct sc_buf *json);
struct sc_error *sc_json_put_copy(struct sc_arena *a, struct sc_json_tree *object, const char *key,
                                  const struct sc_json_tree *value); /* NULL removes the member */
struct sc_error *sc_json_put_int(struct sc_arena *a, struct sc_json_tree *object, const char *key, int64_t value);
struct sc_error *sc_json_put_text(struct sc_arena *a, struct sc_json_tree *object, const char *key, struct sc_str text);

/* The member that is a JK_OBJECT or JK_ARRAY; an empty one is added if there is none. */
struct sc_error *sc_json_container(struct sc_arena *a, struct sc_json_tree *object, const char *key,
                                   enum json_kind kind, struct sc_json_tree **ret);
/* Appends `json`, which is freed, to that array. */
struct sc_error *sc_json_append(struct sc_arena *a, struct sc_json_tree *object, const char *key, struct sc_buf *json);

/* Writes a node as sc_json_literal does; `a` takes temporary data. */
void sc_json_write_tree(struct sc_arena *a, struct sc_buf *out, const char *name, const struct sc_json_tree *node);

#endif
