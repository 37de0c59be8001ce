/* Reading what json.c writes. Texts come from files: depth is bounded, and what does not fit makes the whole text none. */
#include "json.h"

#include "base/vec.h"
#include "collation.h"

#define MAX_DEPTH 64

struct cursor {
    struct sc_arena *a;
    const char *p, *end;
    unsigned depth;
};

static bool blank(char c) { return c == ' ' || c == '\n' || c == '\t' || c == '\r'; }

static bool take(struct cursor *c, char x) {
    while (c->p < c->end && blank(*c->p)) c->p++;
    if (c->p == c->end || *c->p != x) return false;
    c->p++;
    return true;
}

static bool put_code(struct cursor *c, char *to, size_t *n) {
    unsigned v = 0;
    for (int i = 0; i < 4; i++, c->p++) {
        char d = c->p < c->end ? sc_lower(*c->p) : ' ';
        if (!((d >= '0' && d <= '9') || (d >= 'a' && d <= 'f'))) return false;
        v = v * 16 + (unsigned)(d <= '9' ? d - '0' : d - 'a' + 10);
    }
    if (v >= 0x800) {
        to[(*n)++] = (char)(0xe0 | v >> 12);
        to[(*n)++] = (char)(0x80 | (v >> 6 & 63));
    } else if (v >= 0x80) {
        to[(*n)++] = (char)(0xc0 | v >> 6);
    }
    to[(*n)++] = (char)(v >= 0x80 ? 0x80 | (v & 63) : v);
    return true;
}

static bool string(struct cursor *c, struct sc_str *ret) {
    static const char names[] = "\"\\/bfnrt", values[] = "\"\\/\b\f\n\r\t";
    if (!take(c, '"')) return false;
    const char *close = c->p;
    while (close < c->end && *close != '"')
        close += *close == '\\' && c->end - close > 1 ? 2 : 1;
    char *to = sc_arena_alloc(c->a, (size_t)(close - c->p) + 1);
    size_t n = 0;
    if (!to) return false;
    for (; c->p < c->end && *c->p != '"';) {
        char x = *c->p++;
        if (x != '\\') {
            to[n++] = x;
            continue;
        }
        if (c->p == c->end) return false;
        x = *c->p++;
        const char *at = x ? strchr(names, x) : NULL;
        if (at) to[n++] = values[at - names];
        else if (x != 'u' || !put_code(c, to, &n)) return false;
    }
    *ret = (struct sc_str){to, n};
    return take(c, '"');
}

/* Passes over any value. */
static bool skip(struct cursor *c) {
    int open = 0;
    do {
        while (c->p < c->end && blank(*c->p)) c->p++;
        if (c->p == c->end) return false;
        if (*c->p == '"') {
            for (c->p++; c->p < c->end && *c->p != '"'; c->p++) c->p += *c->p == '\\' && c->end - c->p > 1;
            if (c->p == c->end) return false;
            c->p++;
        } else if (*c->p == '{' || *c->p == '[') {
            open++;
            c->p++;
        } else if (*c->p == '}' || *c->p == ']') {
            if (!open--) return false;
            c->p++;
        } else if (*c->p == ',' || *c->p == ':') {
            if (!open) return false;
            c->p++;
        } else {
            while (c->p < c->end && !memchr(",:]}[{\"", *c->p, 7) && !blank(*c->p)) c->p++; /* strchr would find a 0 */
        }
    } while (open);
    return true;
}

static bool truth(struct cursor *c, bool *ret) {
    const char *from = c->p;
    if (!skip(c)) return false;
    *ret = sc_str_eqc(sc_str_trim((struct sc_str){from, (size_t)(c->p - from)}), "true");
    return true;
}

/* A copy of the string type t with that collation; NULL when either is something else. */
static const struct sc_type *collated(struct sc_arena *a, const struct sc_type *t, struct sc_str collation) {
    struct sc_type *copy = SC_NEW(a, struct sc_type);
    if (!copy || !sc_type_is_string(t))
        return NULL;
    *copy = *t;
    return sc_collation_find(collation, &copy->collation) ? copy : NULL;
}

/* The same for the string that a path such as ".value.element" leads to. */
static const struct sc_type *collated_at(struct sc_arena *a, const struct sc_type *t, struct sc_str path,
                                         struct sc_str collation) {
    static const char *const steps[2][2] = {{".element"}, {".key", ".value"}};
    if (!path.n)
        return collated(a, t, collation);
    for (uint32_t i = 0; t->id != SC_T_STRUCT && i < t->n_fields && i < 2; i++) {
        struct sc_str step = sc_str_c(steps[t->id == SC_T_MAP][i]);
        if (!sc_str_starts(path, step))
            continue;
        struct sc_type *copy = SC_NEW(a, struct sc_type);
        struct sc_field *children = SC_NEW_N(a, struct sc_field, t->n_fields);
        if (!copy || !children)
            return NULL;
        *copy = *t;
        copy->fields = memcpy(children, t->fields, t->n_fields * sizeof *children);
        children[i].type = collated_at(a, children[i].type, sc_str_sub(path, step.n, path.n), collation);
        return children[i].type ? copy : NULL;
    }
    return NULL;
}

/* {"name.element": "provider.COLLATION", …} */
static bool collations(struct cursor *c, struct sc_field *f) {
    struct sc_str path, value;
    if (!take(c, '{'))
        return false;
    if (take(c, '}'))
        return true;
    do {
        if (!string(c, &path) || !take(c, ':') || !string(c, &value) || !sc_str_starts(path, f->name))
            return false;
        const char *dot = memchr(value.p, '.', value.n);
        if (!dot)
            return false;
        value = sc_str_sub(value, (size_t)(dot - value.p) + 1, value.n);
        f->type = collated_at(c->a, f->type, sc_str_sub(path, f->name.n, path.n), value);
    } while (f->type && take(c, ','));
    return f->type && take(c, '}');
}

static bool metadata(struct cursor *c, struct sc_field *f) {
    struct sc_str key;
    if (!take(c, '{') || take(c, '}'))
        return true;
    do {
        if (!string(c, &key) || !take(c, ':') || !(sc_str_eqc(key, "__COLLATIONS") ? collations(c, f) : skip(c)))
            return false;
    } while (take(c, ','));
    return take(c, '}');
}

static const struct sc_type *named(struct cursor *c, struct sc_str s) {
    static const struct { const char *name; uint8_t id; } names[] = {
        {"void", SC_T_VOID}, {"boolean", SC_T_BOOLEAN}, {"byte", SC_T_BYTE}, {"short", SC_T_SHORT}, {"integer", SC_T_INT}, {"long", SC_T_LONG}, {"float", SC_T_FLOAT},
        {"double", SC_T_DOUBLE}, {"string", SC_T_STRING}, {"binary", SC_T_BINARY}, {"date", SC_T_DATE}, {"timestamp", SC_T_TIMESTAMP},
        {"timestamp_ntz", SC_T_TIMESTAMP_NTZ}, {"variant", SC_T_VARIANT}, {"decimal", SC_T_DECIMAL}};
    static const char *const units[2][4] = {{"year", "month"}, {"day", "hour", "minute", "second"}};
    char text[48], from[8] = "", to[8] = "";
    unsigned p, q;
    for (size_t i = 0; i < SC_COUNTOF(names); i++)
        if (sc_str_eqc(s, names[i].name)) return sc_type_of((enum sc_type_id)names[i].id);
    if (sc_str_starts(s, SC_STR("string collate ")))
        return collated(c->a, sc_type_of(SC_T_STRING), sc_str_sub(s, strlen("string collate "), s.n));
    if (s.n >= sizeof text) return NULL;
    memcpy(text, s.p, s.n);
    text[s.n] = 0;
    if (sscanf(text, "decimal(%u,%u)", &p, &q) == 2) return p >= 1 && p <= SC_DECIMAL_MAX && q <= p ? sc_type_decimal(c->a, p, q) : NULL;
    struct sc_type *t = SC_NEW(c->a, struct sc_type);
    if (!t) return NULL;
    if (sscanf(text, "time(%u)", &p) == 1 && p <= 9) {
        *t = (struct sc_type){.id = SC_T_TIME, .precision = (uint8_t)p};
        return t;
    }
    int n = sscanf(text, "interval %7s to %7s", from, to);
    if (n < 1) return NULL;
    for (uint8_t k = 0; k < 2; k++) {
        uint8_t a = 0, b = 0;
        while (a < 4 && (!units[k][a] || strcmp(units[k][a], from) != 0)) a++;
        while (b < 4 && (!units[k][b] || strcmp(units[k][b], n == 2 ? to : from) != 0)) b++;
        if (a > b || b == 4) continue;
        *t = (struct sc_type){.id = k ? SC_T_INTERVAL_DT : SC_T_INTERVAL_YM, .from = a, .to = b};
        return t;
    }
    return NULL;
}

static const struct sc_type *type(struct cursor *c);

/* One of a struct's fields. */
static bool field(struct cursor *c, struct sc_field *f) {
    struct sc_str key;
    struct cursor at_metadata = {0}; /* read last: it refers to the name and the type */
    *f = (struct sc_field){.nullable = true};
    if (!take(c, '{')) return false;
    do {
        if (!string(c, &key) || !take(c, ':')) return false;
        if (sc_str_eqc(key, "metadata"))
            at_metadata = *c;
        bool ok = sc_str_eqc(key, "name") ? string(c, &f->name) : sc_str_eqc(key, "type") ? (f->type = type(c)) != NULL : sc_str_eqc(key, "nullable") ? truth(c, &f->nullable) : skip(c);
        if (!ok) return false;
    } while (take(c, ','));
    return take(c, '}') && f->name.p && f->type && (!at_metadata.p || metadata(&at_metadata, f));
}

static bool fields(struct cursor *c, struct sc_type *t) {
    SC_VEC(struct sc_field) v = {0};
    if (!take(c, '[')) return false;
    if (!take(c, ']')) {
        do {
            struct sc_field f;
            if (!field(c, &f) || !sc_vec_push(c->a, &v, f)) return false;
        } while (take(c, ','));
        if (!take(c, ']')) return false;
    }
    t->n_fields = (uint32_t)v.n;
    t->fields = v.v;
    return true;
}

/* An object whose member "type" says struct, array or map; its members come in any order. */
static const struct sc_type *object(struct cursor *c) {
    struct sc_str kind = {0}, key;
    struct sc_type *t = SC_NEW(c->a, struct sc_type);
    struct sc_field *f = SC_NEW_N(c->a, struct sc_field, 2);
    if (!t || !f) return NULL;
    f[0] = (struct sc_field){SC_STR("key"), NULL, false};
    f[1] = (struct sc_field){SC_STR("value"), NULL, true};
    do {
        bool ok;
        if (!string(c, &key) || !take(c, ':')) return NULL;
        if (sc_str_eqc(key, "type")) ok = string(c, &kind);
        else if (sc_str_eqc(key, "fields")) ok = fields(c, t);
        else if (sc_str_eqc(key, "elementType") || sc_str_eqc(key, "keyType") || sc_str_eqc(key, "sqlType")) ok = (f[0].type = type(c)) != NULL;
        else if (sc_str_eqc(key, "valueType")) ok = (f[1].type = type(c)) != NULL;
        else if (sc_str_eqc(key, "containsNull")) ok = truth(c, &f[0].nullable);
        else if (sc_str_eqc(key, "valueContainsNull")) ok = truth(c, &f[1].nullable);
        else ok = skip(c);
        if (!ok) return NULL;
    } while (take(c, ','));
    if (!take(c, '}')) return NULL;
    if (sc_str_eqc(kind, "struct")) {
        t->id = SC_T_STRUCT;
        return t;
    }
    if (sc_str_eqc(kind, "udt"))
        return f[0].type;
    bool map = sc_str_eqc(kind, "map");
    if (!f[0].type || (map && !f[1].type) || (!map && !sc_str_eqc(kind, "array"))) return NULL;
    if (!map) f[0].name = SC_STR("element");
    *t = (struct sc_type){.id = map ? SC_T_MAP : SC_T_ARRAY, .n_fields = map ? 2 : 1, .fields = f};
    return t;
}

static const struct sc_type *type(struct cursor *c) {
    struct sc_str name;
    const struct sc_type *t = NULL;
    if (c->depth++ < MAX_DEPTH) t = take(c, '{') ? object(c) : string(c, &name) ? named(c, name) : NULL;
    c->depth--;
    return t;
}

bool sc_schema_from_json(struct sc_arena *a, struct sc_str json, struct sc_schema *ret) {
    struct cursor c = {a, json.p, json.p + json.n, 0};
    const struct sc_type *t = type(&c);
    if (!t || t->id != SC_T_STRUCT) return false;
    *ret = (struct sc_schema){t->n_fields, (struct sc_field *)(uintptr_t)t->fields};
    return true;
}

const struct sc_type *sc_type_from_json(struct sc_arena *a, struct sc_str json) {
    struct cursor c = {a, json.p, json.p + json.n, 0};
    const struct sc_type *t = type(&c);
    while (c.p < c.end && blank(*c.p)) c.p++;
    return c.p == c.end ? t : NULL;
}
