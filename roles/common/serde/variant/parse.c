#include "parse.h"

#include "../json/strict.h"
#include "base/utf8.h"
#include "base/vec.h"

#define TEXT_BYTES_MAX ((size_t)256 << 10)
#define GROWTH_MAX 6u /* bytes of a value for one of its text: "1," becomes two and an offset */
#define HEADER_GUESS_MAX 255u
#define SHORT_BYTES 64u /* strings below it have their length in their first byte */
#define FEW_MEMBERS 16u /* for sorting by insertion */

struct name {
    struct sc_str text;
    uint64_t document; /* the last that had it, and its number there */
    uint32_t id;
};

struct member {
    const struct name *name;
    uint32_t position;
};

/* What was last seen at one place of the documents. The elements of an array have the array's. */
struct shape {
    struct json_keys keys;
    struct member *sorted; /* by name */
    uint32_t n, cap;
    uint8_t header_bytes[2]; /* of an array, of an object */
};

struct item {
    const struct name *name;
    uint32_t offset;
};

struct sc_variant_parser {
    struct sc_arena mem;     /* names and shapes */
    struct sc_arena strings; /* of one document */
    struct sc_map by_name;
    struct shape root;
    struct sc_json_backoff backoff;
    struct sc_buf text, value, items, dictionary;
    struct sc_variant_build scalar;
    SC_VEC(struct sc_str) names; /* that `dictionary` has, unless it is stale */
    bool is_stale;
    uint64_t document;
    uint32_t n_names;
    uint8_t *to;      /* in `value` */
    struct item *top; /* in `items`: behind those of the open containers */
};

struct sc_variant_parser *sc_variant_parser_new(void) {
    return calloc(1, sizeof(struct sc_variant_parser));
}

void sc_variant_parser_free(struct sc_variant_parser *p) {
    if (!p)
        return;
    sc_arena_free(&p->mem);
    sc_arena_free(&p->strings);
    sc_buf_free(&p->text);
    sc_buf_free(&p->value);
    sc_buf_free(&p->items);
    sc_buf_free(&p->dictionary);
    sc_variant_build_free(&p->scalar);
    free(p);
}

/* ---- scalars: each function returns what follows the value at `at`, or NULL ---- */

static bool put_token(struct sc_variant_parser *p, const struct json_token *t) {
    static const struct sc_json_syntax syntax = {0};
    struct json j = {.syntax = &syntax};
    sc_arena_reset(&p->strings);
    sc_variant_begin(&p->scalar, &p->strings);
    struct sc_error *e = sc_variant_from_json(&p->scalar, &j, t);
    const bool ok = !e && !j.broken && !p->scalar.value.failed;
    sc_error_free(e);
    if (ok)
        p->to = mempcpy(p->to, p->scalar.value.p, p->scalar.value.n);
    return ok;
}

JSON_INLINE const char *put_string(struct sc_variant_parser *p, const char *at) {
    struct json_token t;
    if (!(at = json_strict_string(at, &t)))
        return NULL;
    if (t.escaped || t.text.n >= SHORT_BYTES)
        return put_token(p, &t) ? at : NULL;
    uint8_t *to = p->to;
    *to++ = (uint8_t)(t.text.n << 2 | 1);
    memcpy(to, t.text.p, SHORT_BYTES / 2); /* both buffers have slack */
    if (t.text.n > SHORT_BYTES / 2)
        memcpy(to + SHORT_BYTES / 2, t.text.p + SHORT_BYTES / 2, SHORT_BYTES / 2);
    p->to = to + t.text.n;
    return at;
}

JSON_INLINE void put_numeral(struct sc_variant_parser *p, const struct sc_numeral *x) {
    enum { INT8 = 3, DECIMAL4 = 8 };
    const int64_t v = x->minus ? -(int64_t)x->digits : (int64_t)x->digits;
    uint8_t *to = p->to;
    unsigned log_bytes = (v != (int8_t)v) + (v != (int16_t)v) + (v != (int32_t)v);
    if (x->scale) {
        const unsigned is_wide = x->digits > 999999999 || x->scale > 9;
        *to++ = (uint8_t)((DECIMAL4 + is_wide) << 2);
        *to++ = (uint8_t)x->scale;
        log_bytes = 2 + is_wide;
    } else {
        *to++ = (uint8_t)((INT8 + log_bytes) << 2);
    }
    memcpy(to, &v, sizeof v); /* little-endian */
    p->to = to + (1u << log_bytes);
}

JSON_INLINE const char *put_scalar(struct sc_variant_parser *p, const char *at) {
    struct sc_numeral x;
    struct json_token t;
    const char *end = *at <= '9' ? json_strict_numeral(at, &x) : NULL;
    if (end) {
        put_numeral(p, &x);
        return end;
    }
    if (!(end = json_strict_scalar(at, &t)))
        return NULL;
    if (t.kind == JK_NUMBER)
        return put_token(p, &t) ? end : NULL;
    *p->to++ = (uint8_t)((t.kind == JK_NULL ? 0 : t.kind == JK_TRUE ? 1 : 2) << 2);
    return end;
}

/* ---- names ---- */

static bool bind(struct sc_variant_parser *p, struct json_key *key) {
    struct name *name = sc_map_get(&p->by_name, key->name);
    if (!name) {
        if (!(name = SC_NEW(&p->mem, struct name)) || !sc_map_put(&p->mem, &p->by_name, key->name, name))
            return false;
        name->text = key->name;
    }
    key->target = name;
    return true;
}

/* Names are numbered as they first occur. */
JSON_INLINE bool enter(struct sc_variant_parser *p, struct name *name) {
    if (name->document == p->document)
        return true;
    name->document = p->document;
    name->id = p->n_names++;
    if (name->id < p->names.n && p->names.v[name->id].p == name->text.p && p->names.v[name->id].n == name->text.n)
        return true;
    p->is_stale = true;
    p->names.n = name->id;
    return sc_vec_push(&p->mem, &p->names, name->text);
}

static int compare_members(const void *a, const void *b) {
    return sc_utf16_compare(((const struct member *)a)->name->text, ((const struct member *)b)->name->text);
}

/* Makes s->sorted that of these items. False when a name occurs twice. */
static bool sort_members(struct sc_variant_parser *p, struct shape *s, const struct item *items, uint32_t n) {
    s->n = 0;
    if (n > s->cap) {
        struct member *more = SC_NEW_N(&p->mem, struct member, 2 * (size_t)n);
        if (!more)
            return false;
        s->sorted = more;
        s->cap = 2 * n;
    }
    for (uint32_t i = 0; i < n; i++) {
        const struct member m = {items[i].name, i};
        uint32_t at = i;
        for (; n <= FEW_MEMBERS && at && compare_members(&s->sorted[at - 1], &m) > 0; at--)
            s->sorted[at] = s->sorted[at - 1];
        s->sorted[at] = m;
    }
    if (n > FEW_MEMBERS)
        qsort(s->sorted, n, sizeof *s->sorted, compare_members);
    for (uint32_t i = 1; i < n; i++)
        if (s->sorted[i].name == s->sorted[i - 1].name)
            return false;
    s->n = n;
    return true;
}

/* ---- containers ---- */

JSON_INLINE unsigned bytes_for(uint32_t v) {
    return 1u + (v >> 8 != 0) + (v >> 16 != 0) + (v >> 24 != 0);
}

JSON_INLINE uint8_t *put_integer(uint8_t *to, uint32_t v, unsigned bytes) {
    *to = (uint8_t)v;
    for (unsigned i = 1; SC_UNLIKELY(i < bytes); i++)
        to[i] = (uint8_t)(v >> 8 * i);
    return to + bytes;
}

/* The items' values begin at `data`, behind the room that was guessed for the header. */
JSON_INLINE bool put_header(struct sc_variant_parser *p, struct shape *s, bool is_object, uint8_t *to,
                            const uint8_t *data, const struct item *items) {
    const uint32_t n = (uint32_t)(p->top - items), data_bytes = (uint32_t)(p->to - data);
    uint32_t last_id = 0;
    bool is_sorted = n == s->n;
    for (uint32_t i = 0; is_object && i < n; i++) {
        last_id = SC_MAX(last_id, items[i].name->id);
        is_sorted = is_sorted && items[s->sorted[i].position].name == s->sorted[i].name;
    }
    if (is_object && !is_sorted && !sort_members(p, s, items, n))
        return false;
    const unsigned id = is_object ? bytes_for(last_id) : 0, offset = bytes_for(data_bytes), is_large = n > UINT8_MAX;
    const size_t header = 2 + 3 * is_large + (size_t)n * id + ((size_t)n + 1) * offset;
    if (to + header != data) {
        memmove(to + header, data, data_bytes);
        s->header_bytes[is_object] = (uint8_t)SC_MIN(header, HEADER_GUESS_MAX);
    }
    p->to = to + header + data_bytes;
    *to++ = (uint8_t)((offset - 1) << 2 | (is_object ? 2 | (id - 1) << 4 | is_large << 6 : 3 | is_large << 4));
    to = put_integer(to, n, 1 + 3 * is_large);
    for (uint32_t i = 0; is_object && i < n; i++)
        to = put_integer(to, s->sorted[i].name->id, id);
    for (uint32_t i = 0; i < n; i++)
        to = put_integer(to, items[is_object ? s->sorted[i].position : i].offset, offset);
    put_integer(to, data_bytes, offset);
    return true;
}

static const char *put_object(struct sc_variant_parser *p, const char *at, struct shape *s, uint32_t depth);
static const char *put_array(struct sc_variant_parser *p, const char *at, struct shape *s, uint32_t depth);

/* `s` is needed for containers only. */
JSON_INLINE const char *put_value(struct sc_variant_parser *p, const char *at, struct shape *s, uint32_t depth) {
    if (*at == '"')
        return put_string(p, at);
    if (*at != '{' && *at != '[')
        return put_scalar(p, at);
    if (!s || depth == JSON_STRICT_DEPTH_MAX)
        return NULL;
    return *at == '{' ? put_object(p, at, s, depth + 1) : put_array(p, at, s, depth + 1);
}

JSON_INLINE const char *put_container(struct sc_variant_parser *p, const char *at, struct shape *s, uint32_t depth,
                                      bool is_object) {
    const char close = is_object ? '}' : ']';
    uint8_t *start = p->to, *data = p->to += s->header_bytes[is_object];
    struct item *items = p->top;
    struct json_key *key = &s->keys.start;
    bool has_more = at[1] != close;
    for (at += !has_more; has_more; has_more = *at == ',') {
        at = is_object ? json_next_key(&p->mem, &s->keys, at + 1, &key) : json_spaces(at + 1);
        if (!at || (is_object && ((!key->target && !bind(p, key)) || !enter(p, key->target))))
            return NULL;
        if (is_object && !key->inner && (*at == '{' || *at == '['))
            key->inner = (struct json_keys *)SC_NEW(&p->mem, struct shape);
        *p->top++ = (struct item){key->target, (uint32_t)(p->to - data)};
        if (!(at = put_value(p, at, is_object ? (struct shape *)key->inner : s, depth)))
            return NULL;
        at = json_spaces(at);
    }
    if (*at != close || !put_header(p, s, is_object, start, data, items))
        return NULL;
    p->top = items;
    return at + 1;
}

static const char *put_object(struct sc_variant_parser *p, const char *at, struct shape *s, uint32_t depth) {
    return put_container(p, at, s, depth, true);
}

static const char *put_array(struct sc_variant_parser *p, const char *at, struct shape *s, uint32_t depth) {
    return put_container(p, at, s, depth, false);
}

/* ---- documents ---- */

static bool put_dictionary(struct sc_variant_parser *p) {
    if (p->is_stale || p->n_names != p->names.n || !p->dictionary.n) {
        p->names.n = p->n_names;
        p->dictionary.n = 0;
        sc_variant_put_names(&p->dictionary, p->names.v, p->n_names);
        p->is_stale = p->dictionary.failed;
    }
    const uint32_t value_bytes = (uint32_t)(p->to - p->value.p - sizeof value_bytes);
    memcpy(p->value.p, &value_bytes, sizeof value_bytes);
    p->value.n = (size_t)(p->to - p->value.p);
    sc_put_bytes(&p->value, p->dictionary.p, p->dictionary.n);
    return !p->is_stale && !p->value.failed;
}

struct sc_str sc_variant_parse(struct sc_variant_parser *p, struct sc_str text) {
    const size_t slack = (size_t)JSON_STRICT_DEPTH_MAX * HEADER_GUESS_MAX + 2 * SHORT_BYTES;
    if (text.n > TEXT_BYTES_MAX || !json_is_due(&p->backoff))
        return (struct sc_str){0};
    p->value.n = 0;
    const char *start = json_strict_copy(&p->text, text);
    p->to = sc_buf_reserve(&p->value, text.n * GROWTH_MAX + slack);
    p->top = (void *)sc_buf_reserve(&p->items, (text.n / 2 + JSON_STRICT_DEPTH_MAX + 1) * sizeof *p->top);
    if (!start || !p->to || !p->top)
        return (struct sc_str){0};
    p->to += sizeof(uint32_t);
    p->document++;
    p->n_names = 0;
    const char *end = put_value(p, json_spaces(start), &p->root, 0);
    const bool ok = end && json_spaces(end) == start + text.n && put_dictionary(p);
    json_attempt(&p->backoff, start, ok ? end : NULL);
    return ok ? (struct sc_str){(const char *)p->value.p, p->value.n} : (struct sc_str){0};
}
