#include "tree.h"

#include "base/json.h"
#include "roles/common/value/text.h"

/* A document within a string has an escaped quote every few bytes, and seldom another escape. json_text searches for
 * each, which takes longer than this loop. */
static struct sc_str read_text(struct sc_arena *a, struct json *j, const struct json_token *t) {
    char *out = sc_arena_alloc(a, t->text.n);
    size_t n = 0;
    bool has_other_escapes = false;
    for (const char *p = t->text.p, *end = p + t->text.n; out && p < end; p++) {
        const bool is_backslash = *p == '\\';
        has_other_escapes |= is_backslash & (p[1] != '"');
        out[n] = *p;
        n += !is_backslash;
    }
    return out && !has_other_escapes ? (struct sc_str){out, n} : json_text(j, t, a);
}

static bool is_wanted(const struct sc_json_projection *p, const struct json *j, struct sc_str key) {
    if (j->depth != p->depth)
        return true;
    for (uint32_t i = 0; i < p->n_keys; i++)
        if (sc_str_eq(key, p->keys[i]))
            return !p->omits;
    return p->omits;
}

static void skip_value(struct json *j) {
    struct json_token t = {0};
    if (!json_peek(j)) { /* a number or word, which ends at the next mark */
        j->pos = *j->at;
        return;
    }
    json_read(j, &t);
    if (t.kind == JK_OBJECT || t.kind == JK_ARRAY)
        json_skip(j, &t, NULL);
}

/* False: out of memory. The tokenizer bounds the depth. */
static bool read_value(struct sc_arena *a, struct json *j, const struct sc_json_projection *p,
                       struct sc_json_tree *node) {
    struct json_token t = {0};
    json_read(j, &t);
    node->kind = (enum json_kind)t.kind;
    if (j->broken || t.kind == JK_NULL)
        return true;
    if (t.kind != JK_OBJECT && t.kind != JK_ARRAY)
        return (node->text = t.escaped ? read_text(a, j, &t) : t.text).p != NULL;
    const bool is_object = t.kind == JK_OBJECT;
    struct sc_json_tree **link = &node->first;
    for (bool first = true; json_more(j, is_object ? '}' : ']', &first) && (!is_object || json_name(j, &t));) {
        const struct sc_str key = !is_object ? SC_STR("") : t.escaped ? json_text(j, &t, a) : t.text;
        if (key.p && !is_wanted(p, j, key)) {
            skip_value(j);
            continue;
        }
        if (!key.p || !(*link = SC_NEW(a, struct sc_json_tree)) || !read_value(a, j, p, *link))
            return false;
        (*link)->key = key;
        link = &(*link)->next;
    }
    return true;
}

struct sc_error *sc_json_tree_parse(struct sc_arena *a, struct sc_str text, const struct sc_json_tree **ret) {
    return sc_json_tree_project(a, text, &(struct sc_json_projection){0}, ret);
}

struct sc_error *sc_json_tree_project(struct sc_arena *a, struct sc_str text, const struct sc_json_projection *p,
                                      const struct sc_json_tree **ret) {
    static const struct sc_json_syntax syntax = {.no_single_quotes = true};
    *ret = NULL;
    if (!text.n || text.n > SC_JSON_BYTES_MAX)
        return NULL;
    char *copy = sc_arena_alloc(a, text.n + SC_JSON_SLACK);
    struct sc_json_tree *root = SC_NEW(a, struct sc_json_tree);
    if (!copy || !root)
        return sc_error_no_memory();
    text.p = memcpy(copy, text.p, text.n);
    memset(copy + text.n, 0, SC_JSON_SLACK);
    struct sc_json_index index;
    bool is_indexed = false;
    sc_json_index_init(&index);
    struct sc_error *e = sc_json_index_make(&index, &syntax, &text.p, text.n, &is_indexed);
    if (!e && is_indexed) {
        struct json j = json_start(&index, copy, text.n, &syntax);
        if (!read_value(a, &j, p, root))
            e = sc_error_no_memory();
        else if (!j.broken && json_ends(&j))
            *ret = root;
    }
    sc_json_index_free(&index);
    return e;
}

static void put_value(struct sc_buf *b, const struct sc_json_tree *node) {
    const bool is_object = node->kind == JK_OBJECT;
    if (node->kind == JK_STRING) {
        sc_put_json(b, node->text);
    } else if (!is_object && node->kind != JK_ARRAY) {
        const struct sc_str word = node->text.p ? node->text : SC_STR("null");
        sc_put_bytes(b, word.p, word.n);
    } else {
        sc_put_u8(b, is_object ? '{' : '[');
        for (const struct sc_json_tree *child = node->first; child; child = child->next) {
            if (is_object) {
                sc_put_json(b, child->key);
                sc_put_u8(b, ':');
            }
            put_value(b, child);
            if (child->next)
                sc_put_u8(b, ',');
        }
        sc_put_u8(b, is_object ? '}' : ']');
    }
}

struct sc_error *sc_json_tree_text(struct sc_arena *a, const struct sc_json_tree *node, struct sc_str *ret) {
    struct sc_buf b = {0};
    put_value(&b, node);
    return sc_buf_finish(&b, a, ret);
}

const struct sc_json_tree *sc_json_member(const struct sc_json_tree *object, struct sc_str key) {
    for (const struct sc_json_tree *m = object && object->kind == JK_OBJECT ? object->first : NULL; m; m = m->next)
        if (sc_str_eq(m->key, key))
            return m->kind == JK_NULL ? NULL : m;
    return NULL;
}

int64_t sc_json_get_integer(const struct sc_json_tree *object, const char *key, int64_t otherwise) {
    const struct sc_str text = sc_json_get_text(object, key);
    int64_t value;
    return text.n && sc_parse_i64(text, false, &value) ? value : otherwise;
}

uint32_t sc_json_count(const struct sc_json_tree *first) {
    uint32_t n = 0;
    for (; first; first = first->next)
        n++;
    return n;
}

bool sc_json_equal(const struct sc_json_tree *x, const struct sc_json_tree *y) {
    if (!x || !y)
        return (!x || x->kind == JK_NULL) && (!y || y->kind == JK_NULL);
    if (x->kind != y->kind || !sc_str_eq(x->text, y->text) || sc_json_count(x->first) != sc_json_count(y->first))
        return false;
    for (const struct sc_json_tree *p = x->first, *q = y->first; p && q; p = p->next, q = q->next)
        if (!sc_json_equal(p, x->kind == JK_OBJECT && !sc_str_eq(p->key, q->key) ? sc_json_member(y, p->key) : q))
            return false;
    return true;
}

struct sc_error *sc_json_object_parse(struct sc_arena *a, struct sc_str text, struct sc_json_tree *ret) {
    const struct sc_json_tree *parsed;
    SC_TRY(sc_json_tree_parse(a, text, &parsed));
    *ret = (struct sc_json_tree){JK_OBJECT, .first = parsed && parsed->kind == JK_OBJECT ? parsed->first : NULL};
    return NULL;
}

static struct sc_json_tree **link_to(struct sc_json_tree *object, struct sc_str key) {
    struct sc_json_tree **link = &object->first;
    while (*link && !sc_str_eq((*link)->key, key))
        link = &(*link)->next;
    return link;
}

struct sc_error *sc_json_set(struct sc_arena *a, struct sc_json_tree *object, struct sc_str key, enum json_kind kind,
                             struct sc_str text) {
    struct sc_json_tree **link = link_to(object, key);
    if (!*link)
        SC_TRY_ALLOC(*link = SC_NEW(a, struct sc_json_tree));
    **link = (struct sc_json_tree){kind, sc_arena_str(a, key), sc_arena_str(a, text), .next = (*link)->next};
    return (*link)->key.p && (*link)->text.p ? NULL : sc_error_no_memory();
}

void sc_json_remove(struct sc_json_tree *object, struct sc_str key) {
    struct sc_json_tree **link = link_to(object, key);
    if (*link)
        *link = (*link)->next;
}
