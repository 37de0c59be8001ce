#include "default.h"

#include "../forms.h"
#include "../json/token.h"

#define PARTS_MAX 10000u /* of one default: records may have themselves in theirs */

struct ctx {
    struct sc_arena *a;
    struct sc_buf *out;
    bool ok, no_memory;
    uint32_t depth, *parts;
};

static struct sc_error *encode(struct sc_arena *a, const struct sc_avro *s, struct sc_str json, uint32_t depth, uint32_t *parts, struct sc_str *ret, bool *ok);
static void put(struct ctx *x, struct json *j, const struct sc_avro *s);

static void put_int(struct ctx *x, const struct json_token *t, int64_t most) {
    int64_t v = 0;
    x->ok &= t->integral && sc_forms_int(t->text, &v) && v <= most && v >= -most - 1;
    sc_put_svarint(x->out, v);
}

static void put_real(struct ctx *x, const struct json_token *t, bool single) {
    double d = 0;
    float f;
    x->ok &= json_number(t, &d);
    if (single) {
        uint32_t bits;
        f = (float)d;
        memcpy(&bits, &f, 4);
        sc_put_u32(x->out, bits);
    } else {
        sc_put_f64(x->out, d);
    }
}

/* Bytes are written as characters up to U+00FF. */
static void put_bytes(struct ctx *x, struct sc_str s, const struct sc_avro *to) {
    struct sc_buf b = {0};
    for (size_t i = 0; i < s.n; i++) {
        unsigned char c = (unsigned char)s.p[i];
        bool two = (c == 0xC2 || c == 0xC3) && i + 1 < s.n;
        x->ok &= c < 0x80 || two;
        sc_put_u8(&b, two ? (uint8_t)((c & 3) << 6 | ((unsigned char)s.p[++i] & 0x3F)) : c);
    }
    x->ok &= to->kind != SC_AVRO_FIXED || b.n == to->size;
    if (to->kind == SC_AVRO_BYTES) sc_put_svarint(x->out, (int64_t)b.n);
    sc_put_bytes(x->out, b.p, b.n);
    x->no_memory |= b.failed;
    sc_buf_free(&b);
}

static void put_text(struct ctx *x, struct json *j, const struct json_token *t, const struct sc_avro *s) {
    struct sc_str text = json_text(j, t, x->a);
    uint32_t i = 0;
    x->ok &= text.p != NULL;
    if (!x->ok) return;
    if (s->kind == SC_AVRO_BYTES || s->kind == SC_AVRO_FIXED) {
        put_bytes(x, text, s);
    } else if (s->kind == SC_AVRO_ENUM) {
        while (i < s->n && !sc_str_eq(s->symbols[i], text)) i++;
        x->ok &= i < s->n;
        sc_put_svarint(x->out, i);
    } else {
        sc_put_svarint(x->out, (int64_t)text.n);
        sc_put_bytes(x->out, text.p, text.n);
    }
}

/* Items one by one, each a block of its own: their number is not known before. */
static void put_items(struct ctx *x, struct json *j, const struct sc_avro *s) {
    bool first = true, map = s->kind == SC_AVRO_MAP;
    struct json_token name;
    while (x->ok && json_more(j, map ? '}' : ']', &first)) {
        sc_put_svarint(x->out, 1);
        if (map) {
            static const struct sc_avro text = {.kind = SC_AVRO_STRING};
            if (!json_name(j, &name)) break;
            put_text(x, j, &name, &text);
        }
        put(x, j, s->of[0]);
    }
    sc_put_svarint(x->out, 0);
}

/* A member that is missing has its own default. */
static void put_record(struct ctx *x, const struct json *at, const struct sc_avro *s) {
    for (uint32_t i = 0; i < s->n && x->ok; i++) {
        struct json j = *at;
        struct json_token name, t;
        bool first = true, found = false;
        while (!found && json_more(&j, '}', &first) && json_name(&j, &name)) {
            struct sc_str text = json_text(&j, &name, x->a);
            found = sc_str_eq(text, s->fields[i].name);
            if (found) break;
            json_read(&j, &t);
            if (!j.broken) json_skip(&j, &t, NULL);
        }
        if (found) {
            put(x, &j, s->fields[i].type);
            continue;
        }
        struct sc_str bytes = {0};
        struct sc_error *e = s->fields[i].otherwise.n ? encode(x->a, s->fields[i].type, s->fields[i].otherwise, x->depth + 1, x->parts, &bytes, &x->ok) : NULL;
        x->no_memory |= e != NULL;
        x->ok &= !e && s->fields[i].otherwise.n;
        sc_error_free(e);
        sc_put_bytes(x->out, bytes.p, bytes.n);
    }
}

static bool is_alike(const struct json_token *t, const struct sc_avro *s) {
    switch (s->kind) {
    case SC_AVRO_NULL: return t->kind == JK_NULL;
    case SC_AVRO_BOOLEAN: return t->kind == JK_TRUE || t->kind == JK_FALSE;
    case SC_AVRO_INT:
    case SC_AVRO_LONG: return t->kind == JK_NUMBER && !t->word;
    case SC_AVRO_FLOAT:
    case SC_AVRO_DOUBLE: return t->kind == JK_NUMBER;
    case SC_AVRO_ARRAY: return t->kind == JK_ARRAY;
    case SC_AVRO_MAP:
    case SC_AVRO_RECORD: return t->kind == JK_OBJECT;
    case SC_AVRO_UNION: return false;
    default: return t->kind == JK_STRING;
    }
}

/* A union's default is one of the first branch that it fits. Recursion is as deep as the text's brackets. */
static void put(struct ctx *x, struct json *j, const struct sc_avro *s) {
    struct json_token t = json_next(j);
    if (s->kind == SC_AVRO_UNION) {
        uint32_t i = 0;
        while (i < s->n && !is_alike(&t, s->of[i])) i++;
        x->ok &= i < s->n;
        if (!x->ok) return;
        sc_put_svarint(x->out, i);
        s = s->of[i];
    }
    x->ok &= !j->broken && is_alike(&t, s);
    if (!x->ok || s->kind == SC_AVRO_NULL) return;
    if (s->kind == SC_AVRO_BOOLEAN) {
        sc_put_u8(x->out, t.kind == JK_TRUE);
    } else if (s->kind == SC_AVRO_INT || s->kind == SC_AVRO_LONG) {
        put_int(x, &t, s->kind == SC_AVRO_INT ? INT32_MAX : INT64_MAX);
    } else if (s->kind == SC_AVRO_FLOAT || s->kind == SC_AVRO_DOUBLE) {
        put_real(x, &t, s->kind == SC_AVRO_FLOAT);
    } else if (s->kind == SC_AVRO_RECORD) {
        put_record(x, j, s);
        json_skip(j, &t, NULL);
    } else if (s->kind == SC_AVRO_ARRAY || s->kind == SC_AVRO_MAP) {
        put_items(x, j, s);
    } else {
        put_text(x, j, &t, s);
    }
}

static struct sc_error *encode(struct sc_arena *a, const struct sc_avro *s, struct sc_str json, uint32_t depth, uint32_t *parts, struct sc_str *ret, bool *ok) {
    const struct sc_json_syntax syntax = {.no_single_quotes = true};
    struct sc_json_index index;
    struct sc_buf out = {0};
    struct ctx x = {.a = a, .out = &out, .ok = true, .depth = depth, .parts = parts};
    *ok = false;
    if (depth == SC_AVRO_DEPTH_MAX || ++*parts > PARTS_MAX) return NULL;
    char *copy = sc_arena_alloc(a, json.n + SC_JSON_SLACK);
    SC_TRY_ALLOC(copy);
    if (json.n) memcpy(copy, json.p, json.n);
    memset(copy + json.n, 0, SC_JSON_SLACK);
    const char *at = copy;
    sc_json_index_init(&index);
    struct sc_error *e = sc_json_index_make(&index, &syntax, &at, json.n, ok);
    if (!e && *ok) {
        struct json j = json_start(&index, at, json.n, &syntax);
        put(&x, &j, s);
        *ok = x.ok && !j.broken && json_ends(&j);
        *ret = sc_arena_str(a, (struct sc_str){(const char *)out.p, out.n});
        if (x.no_memory || out.failed || !ret->p) e = sc_error_no_memory();
    }
    sc_json_index_free(&index);
    sc_buf_free(&out);
    return e;
}

struct sc_error *sc_avro_default_bytes(struct sc_arena *a, const struct sc_avro *s, struct sc_str json, struct sc_str *ret, bool *ok) {
    uint32_t parts = 0;
    return encode(a, s, json, 0, &parts, ret, ok);
}
