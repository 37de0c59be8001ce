#include "document.h"

static struct sc_error *parse(struct sc_arena *a, struct sc_buf *json, struct sc_json_tree **ret) {
    const struct sc_json_tree *tree = NULL;
    struct sc_error *e =
        json->failed ? sc_error_no_memory() : sc_json_tree_parse(a, (struct sc_str){(char *)json->p, json->n}, &tree);
    sc_buf_free(json);
    *ret = sc_json_editable(tree);
    return e || tree ? e : SC_ERR(INTERNAL_ERROR, {"message", "A part of a table's metadata is not valid JSON."});
}

struct sc_error *sc_json_put_value(struct sc_arena *a, struct sc_json_tree *object, struct sc_str key,
                                   struct sc_buf *json) {
    struct sc_json_tree *value, **link = &object->first;
    SC_TRY(parse(a, json, &value));
    SC_TRY_ALLOC((value->key = sc_arena_str(a, key)).p);
    while (*link && !sc_str_eq((*link)->key, key))
        link = &(*link)->next;
    value->next = *link ? (*link)->next : NULL;
    *link = value;
    return NULL;
}

struct sc_error *sc_json_put_copy(struct sc_arena *a, struct sc_json_tree *object, const char *key,
                                  const struct sc_json_tree *value) {
    struct sc_buf json = {0};
    if (!value) {
        sc_json_remove(object, sc_str_c(key));
        return NULL;
    }
    sc_json_write_tree(a, &json, NULL, value);
    return sc_json_put_value(a, object, sc_str_c(key), &json);
}

struct sc_error *sc_json_put_int(struct sc_arena *a, struct sc_json_tree *object, const char *key, int64_t value) {
    struct sc_buf json = {0};
    sc_json_int(&json, NULL, value);
    return sc_json_put_value(a, object, sc_str_c(key), &json);
}

struct sc_error *sc_json_put_text(struct sc_arena *a, struct sc_json_tree *object, const char *key,
                                  struct sc_str text) {
    return sc_json_set(a, object, sc_str_c(key), JK_STRING, text);
}

struct sc_error *sc_json_container(struct sc_arena *a, struct sc_json_tree *object, const char *key,
                                   enum json_kind kind, struct sc_json_tree **ret) {
    struct sc_buf json = {0};
    if ((*ret = sc_json_editable(sc_json_get(object, key))) && (*ret)->kind == kind)
        return NULL;
    sc_json_literal(&json, NULL, kind == JK_OBJECT ? "{}" : "[]");
    SC_TRY(sc_json_put_value(a, object, sc_str_c(key), &json));
    SC_TRY_ALLOC(*ret = sc_json_editable(sc_json_get(object, key)));
    return NULL;
}

struct sc_error *sc_json_append(struct sc_arena *a, struct sc_json_tree *object, const char *key, struct sc_buf *json) {
    struct sc_json_tree *value, *array;
    SC_TRY(parse(a, json, &value));
    SC_TRY(sc_json_container(a, object, key, JK_ARRAY, &array));
    struct sc_json_tree **link = &array->first;
    while (*link)
        link = &(*link)->next;
    *link = value;
    return NULL;
}

void sc_json_write_tree(struct sc_arena *a, struct sc_buf *out, const char *name, const struct sc_json_tree *node) {
    struct sc_str text;
    struct sc_error *e = sc_json_tree_text(a, node, &text);
    if (e)
        out->failed = true;
    else
        sc_json_literal(out, name, text.p);
    sc_error_free(e);
}
