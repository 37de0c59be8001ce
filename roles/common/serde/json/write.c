#include "write.h"

#include <float.h>

#include "roles/common/value/base64.h"
#include "roles/common/value/string/chars.h"
#include "roles/common/value/text.h"
#include "../variant/text.h"

struct ctx {
    const struct sc_json_options *o;
    struct sc_buf *out;
    uint32_t depth; /* for pretty */
};

static void put_value(struct ctx *c, const struct sc_vec *v, uint32_t row);

/* Copies `bytes` of at most 8. Not 0 if one of them needs an escape. */
static inline uint64_t copy_word(unsigned char *to, const char *from, size_t bytes) {
    const uint64_t ones = UINT64_C(0x0101010101010101);
    uint64_t word = ones * 'a';
    memcpy(&word, from, bytes);
    memcpy(to, &word, bytes);
    return ((word - ones * 0x20) | ((word ^ ones * '"') - ones) | ((word ^ ones * '\\') - ones)) & ~word & ones << 7;
}

/* Copies s in words that may overlap. False if it needs escapes. */
static inline bool copy_plain(unsigned char *to, struct sc_str s) {
    if (s.n < 4) return !s.n || !(copy_word(to, s.p, 1) | copy_word(to + s.n / 2, s.p + s.n / 2, 1) | copy_word(to + s.n - 1, s.p + s.n - 1, 1));
    if (s.n < 8) return !(copy_word(to, s.p, 4) | copy_word(to + s.n - 4, s.p + s.n - 4, 4));
    if (s.n < 16)
        return !(copy_word(to, s.p, 8) | copy_word(to + s.n - 8, s.p + s.n - 8, 8));
    unsigned char __attribute__((vector_size(16))) x, escapes = {0};
    uint64_t words[2];
    for (size_t i = 0; i < s.n; i += 16) {
        memcpy(&x, s.p + SC_MIN(i, s.n - 16), 16);
        memcpy(to + SC_MIN(i, s.n - 16), &x, 16);
        escapes |= (__typeof__(x))((x < 0x20) | (x == '"') | (x == '\\'));
    }
    memcpy(words, &escapes, sizeof words);
    return !(words[0] | words[1]);
}

void sc_json_put_string(struct sc_buf *out, struct sc_str s) {
    static const char hex[] = "0123456789ABCDEF";
    unsigned char *to = sc_buf_reserve(out, s.n + 2);
    if (to && copy_plain(to + 1, s)) {
        to[0] = to[s.n + 1] = '"';
        out->n += s.n + 2;
        return;
    }
    sc_put_u8(out, '"');
    for (size_t i = 0, from = 0; i <= s.n; i++) {
        unsigned char c = i < s.n ? (unsigned char)s.p[i] : 0;
        if (i < s.n && c >= 0x20 && c != '"' && c != '\\') continue;
        sc_put_bytes(out, s.p + from, i - from);
        from = i + 1;
        if (i == s.n) break;
        const char *at = c ? strchr("\"\"\\\\\bb\ff\nn\rr\tt", c) : NULL;
        char unicode[] = {'\\', 'u', '0', '0', hex[c >> 4], hex[c & 15]}, pair[] = {'\\', at ? at[1] : 0};
        sc_put_bytes(out, at ? pair : unicode, at ? 2 : 6);
    }
    sc_put_u8(out, '"');
}

/* Between the parts of an object or array: commas, and new lines when it is to be pretty. */
static inline void open_part(struct ctx *c, bool first) {
    if (!first) sc_put_u8(c->out, ',');
    if (!c->o->pretty) return;
    sc_put_u8(c->out, '\n');
    for (uint32_t i = 0; i < c->depth; i++) sc_put_bytes(c->out, "  ", 2);
}

static inline void put_name(struct ctx *c, struct sc_str name) {
    sc_json_put_string(c->out, name);
    if (c->o->pretty) sc_put_bytes(c->out, " : ", 3);
    else sc_put_u8(c->out, ':');
}

static void close_parts(struct ctx *c, bool empty, char mark) {
    c->depth--;
    if (!empty) open_part(c, true);
    else if (c->o->pretty) sc_put_u8(c->out, ' ');
    sc_put_u8(c->out, (uint8_t)mark);
}

/* sortKeys: the field whose name follows that of field `last`; of equal names the one further on. n, to begin with, is before all others. */
static uint32_t next_field(const struct sc_field *fields, uint32_t n, uint32_t last) {
    uint32_t best = n;
    for (uint32_t i = 0; i < n; i++) {
        int behind = last == n ? 1 : sc_str_cmp(fields[i].name, fields[last].name);
        if ((behind > 0 || (!behind && i > last)) && (best == n || sc_str_cmp(fields[i].name, fields[best].name) < 0)) best = i;
    }
    return best;
}

static bool is_omitted(const struct ctx *c, const struct sc_vec *cols, uint32_t i, uint32_t row) {
    return !c->o->keep_nulls && sc_vec_is_null(&cols[i], row) && !(c->depth == 1 && c->o->writes_null && c->o->writes_null[i]);
}

static void put_record(struct ctx *c, const struct sc_field *fields, uint32_t n, const struct sc_vec *cols, uint32_t row) {
    bool first = true;
    sc_put_u8(c->out, '{');
    c->depth++;
    for (uint32_t k = 0, i = n; k < n; k++) {
        i = c->o->sort_keys ? next_field(fields, n, i) : k;
        if (is_omitted(c, cols, i, row)) continue;
        open_part(c, first);
        put_name(c, fields[i].name);
        put_value(c, &cols[i], row);
        first = false;
    }
    close_parts(c, first, '}');
}

static void put_list(struct ctx *c, const struct sc_vec *v, uint32_t row) {
    struct sc_listv l = ((const struct sc_listv *)v->data)[sc_vec_index(v, row)];
    sc_put_u8(c->out, '[');
    for (uint32_t i = 0; i < l.n; i++) { /* arrays stay on a line, pretty or not */
        if (i) sc_put_bytes(c->out, ", ", c->o->pretty ? 2 : 1);
        else if (c->o->pretty) sc_put_u8(c->out, ' ');
        put_value(c, &v->child[0], l.off + i);
    }
    if (c->o->pretty) sc_put_u8(c->out, ' ');
    sc_put_u8(c->out, ']');
}

/* Keys that are no strings are written as Spark holds them: a date as its number of days, a struct as [1,2]. */
static void put_key_text(struct sc_buf *text, const struct sc_vec *v, uint32_t row) {
    static const uint8_t plain[SC_T_COUNT] = {[SC_T_DATE] = SC_T_INT, [SC_T_TIMESTAMP] = SC_T_LONG, [SC_T_TIMESTAMP_NTZ] = SC_T_LONG, [SC_T_TIME] = SC_T_LONG,
                                              [SC_T_INTERVAL_YM] = SC_T_INT, [SC_T_INTERVAL_DT] = SC_T_LONG};
    const struct sc_forms none = {0};
    struct sc_vec as = *v;
    if (sc_vec_is_null(v, row)) {
        sc_put_bytes(text, "null", 4);
    } else if (v->phys == SC_P_STRUCT || v->phys == SC_P_LIST) {
        struct sc_listv l = v->phys == SC_P_LIST ? ((const struct sc_listv *)v->data)[sc_vec_index(v, row)] : (struct sc_listv){row, 1};
        sc_put_u8(text, '[');
        for (uint32_t i = 0; i < l.n; i++)
            for (uint32_t c = 0; c < v->n_child; c++) {
                if (i || c) sc_put_u8(text, ',');
                put_key_text(text, &v->child[c], l.off + i);
            }
        sc_put_u8(text, ']');
    } else {
        if (plain[v->type->id]) as.type = sc_type_of((enum sc_type_id)plain[v->type->id]);
        sc_forms_put(&none, text, &as, row);
    }
}

static void put_key(struct ctx *c, const struct sc_vec *keys, uint32_t row) {
    if (keys->type->id == SC_T_STRING && !sc_vec_is_null(keys, row)) {
        put_name(c, sc_strv_str((const struct sc_strv *)sc_vec_values(keys) + sc_vec_index(keys, row)));
        return;
    }
    struct sc_buf text = {0};
    put_key_text(&text, keys, row);
    put_name(c, (struct sc_str){(const char *)text.p, text.n});
    c->out->failed |= text.failed;
    sc_buf_free(&text);
}

/* The places of a map's entries by their keys' texts; NULL when memory is exhausted. */
struct entry {
    struct sc_str key;
    uint32_t at;
};
static int by_key(const void *a, const void *b) { return sc_str_cmp(((const struct entry *)a)->key, ((const struct entry *)b)->key); }

static struct entry *sorted_entries(struct sc_buf *text, const struct sc_vec *keys, struct sc_listv l) {
    struct entry *e = calloc(SC_MAX(l.n, 1u), sizeof *e);
    for (uint32_t i = 0; i < l.n && e; i++) {
        size_t from = text->n;
        put_key_text(text, keys, l.off + i);
        e[i] = (struct entry){{NULL, text->n - from}, l.off + i};
    }
    size_t at = 0;
    for (uint32_t i = 0; i < l.n && e; at += e[i++].key.n) e[i].key.p = (const char *)text->p + at; /* it stays where it is from now on */
    if (e && !text->failed) qsort(e, l.n, sizeof *e, by_key);
    return e;
}

static void put_map(struct ctx *c, const struct sc_vec *v, uint32_t row) {
    struct sc_listv l = ((const struct sc_listv *)v->data)[sc_vec_index(v, row)];
    struct sc_buf text = {0};
    struct entry *sorted = c->o->sort_keys ? sorted_entries(&text, &v->child[0], l) : NULL;
    c->out->failed |= text.failed || (c->o->sort_keys && !sorted);
    sc_put_u8(c->out, '{');
    c->depth++;
    for (uint32_t i = 0; i < l.n && !c->out->failed; i++) {
        uint32_t at = sorted ? sorted[i].at : l.off + i;
        open_part(c, i == 0);
        put_key(c, &v->child[0], at);
        put_value(c, &v->child[1], at);
    }
    free(sorted);
    sc_buf_free(&text);
    close_parts(c, l.n == 0, '}');
}

static void put_bytes(struct sc_buf *out, struct sc_str s) {
    sc_put_u8(out, '"');
    sc_put_base64(out, s, true);
    sc_put_u8(out, '"');
}

/* Numbers stand for themselves but for those that JSON does not know. */
static void put_real(struct ctx *c, const struct sc_vec *v, uint32_t row) {
    const void *p = sc_vec_values(v);
    double d = v->phys == SC_P_F32 ? (double)((const float *)p)[sc_vec_index(v, row)] : ((const double *)p)[sc_vec_index(v, row)];
    bool word = !(d - d == 0);
    if (word) sc_put_u8(c->out, '"');
    sc_forms_put(&c->o->forms, c->out, v, row);
    if (word) sc_put_u8(c->out, '"');
}

static void put_value(struct ctx *c, const struct sc_vec *v, uint32_t row) {
    const struct sc_type *t = v->type;
    if (v->form == SC_CONST) row = 0;
    if (sc_vec_is_null(v, row)) {
        sc_put_bytes(c->out, "null", 4);
    } else if (t->id == SC_T_VARIANT) {
        struct sc_variant x;
        if (!sc_variant_open(sc_strv_str(&((const struct sc_strv *)sc_vec_values(v))[sc_vec_index(v, row)]), &x) || !sc_variant_json(&x, c->o->forms.zone, false, c->out))
            sc_put_bytes(c->out, "null", 4);
    } else if (v->phys == SC_P_STR) {
        struct sc_str s = sc_strv_str(&((const struct sc_strv *)sc_vec_values(v))[sc_vec_index(v, row)]);
        if (t->id == SC_T_BINARY) put_bytes(c->out, s);
        else sc_json_put_string(c->out, s);
    } else if (v->phys == SC_P_STRUCT) {
        put_record(c, t->fields, t->n_fields, v->child, row);
    } else if (v->phys == SC_P_LIST) {
        if (t->id == SC_T_MAP) put_map(c, v, row);
        else put_list(c, v, row);
    } else if (t->id == SC_T_FLOAT || t->id == SC_T_DOUBLE) {
        put_real(c, v, row);
    } else {
        bool quoted = !sc_type_is_numeric(t) && t->id != SC_T_BOOLEAN;
        if (quoted) sc_put_u8(c->out, '"');
        sc_forms_put(&c->o->forms, c->out, v, row);
        if (quoted) sc_put_u8(c->out, '"');
    }
}

/* Rewrites the characters from `least` on, in what follows byte `from`, as \u escapes. */
static void escape_characters(struct sc_buf *out, size_t from, uint32_t least) {
    while (from < out->n && out->p[from] < (least > 0xffff ? 0xf0 : 0x80)) from++;
    if (from == out->n) return;
    struct sc_buf text = {0};
    sc_put_bytes(&text, out->p + from, out->n - from);
    out->failed |= text.failed;
    out->n = from;
    for (struct sc_str rest = {(const char *)text.p, text.n}; rest.n;) {
        const char *start = rest.p;
        const uint32_t c = sc_next_char(&rest);
        if (c < least || c > 0x10ffff) sc_put_bytes(out, start, (size_t)(rest.p - start));
        else if (c < 0x10000) sc_put_fmt(out, "\\u%04X", c);
        else sc_put_fmt(out, "\\u%04X\\u%04X", 0xd800 + ((c - 0x10000) >> 10), 0xdc00 + (c & 0x3ff));
    }
    sc_buf_free(&text);
}

void sc_json_put(const struct sc_json_options *o, struct sc_buf *out, const struct sc_vec *v, uint32_t row) {
    const size_t from = out->n;
    put_value(&(struct ctx){o, out, 0}, v, row);
    if (o->ascii_only) escape_characters(out, from, 0x80);
}

struct sc_error *sc_json_writing(const struct sc_json_options *o, const struct sc_field *fields, const struct sc_batch *b, struct sc_json_writing *ret) {
    *ret = (struct sc_json_writing){o, fields, {b, {{o->forms.zone, .ansi = true, .scientific = true}, .marks = {'"', '\\'}}}};
    if (o->pretty || o->sort_keys) return NULL;
    SC_TRY_ALLOC(ret->labels = calloc((size_t)b->n_cols + 1, sizeof *ret->labels));
    for (uint32_t c = 0; c < b->n_cols; c++) {
        const size_t from = ret->names.n;
        const bool has_quotes = b->cols[c].phys == SC_P_STR;
        sc_put_u8(&ret->names, ',');
        sc_json_put_string(&ret->names, fields[c].name);
        sc_put_bytes(&ret->names, ":\"", has_quotes ? 2 : 1);
        ret->labels[c] = (struct sc_cell_label){NULL, (uint32_t)(ret->names.n - from), has_quotes};
    }
    SC_TRY_ALLOC(sc_buf_reserve(&ret->names, SC_LABEL_BYTES));
    for (size_t c = 0, at = 0; c < b->n_cols; at += ret->labels[c++].n) ret->labels[c].before = (const char *)ret->names.p + at;
    return NULL;
}

/* The first comma becomes the brace. */
static void put_cells(struct sc_json_writing *r, struct sc_buf *out, uint32_t i) {
    const struct sc_batch *b = r->cells.batch;
    const struct sc_strv *cells = sc_cells_of_row(&r->cells, i);
    const size_t from = out->n;
    struct ctx c = {r->options, out, 1};
    out->failed |= !cells;
    for (uint32_t k = 0; (k = sc_cells_put(out, cells, k, b->n_cols, r->labels, 0)) < b->n_cols; k++) {
        if (is_omitted(&c, b->cols, k, sc_batch_row(b, i))) continue;
        sc_put_bytes(out, r->labels[k].before, r->labels[k].n - r->labels[k].has_quote);
        put_value(&c, &b->cols[k], sc_batch_row(b, i));
    }
    if (out->n == from) sc_put_u8(out, ',');
    sc_put_u8(out, '}');
    if (!out->failed) out->p[from] = '{';
}

void sc_json_put_record(struct sc_json_writing *r, struct sc_buf *out, uint32_t i) {
    const struct sc_batch *b = r->cells.batch;
    const size_t from = out->n;
    if (r->labels) put_cells(r, out, i);
    else put_record(&(struct ctx){r->options, out, 0}, r->fields, b->n_cols, b->cols, sc_batch_row(b, i));
    if (r->options->ascii_only) escape_characters(out, from, 0x80);
}

void sc_json_writing_free(struct sc_json_writing *r) {
    sc_arena_free(&r->cells.memory);
    sc_buf_free(&r->names);
    free(r->labels);
}

/* Spark writes copied values with Jackson's UTF-8 generator, which escapes characters beyond U+FFFF as surrogates. */
static void put_copied_string(struct sc_buf *out, struct sc_str s) {
    const size_t from = out->n;
    sc_json_put_string(out, s);
    escape_characters(out, from, 0x10000);
}

/* Recursion is as deep as the text's brackets, which json_next bounds. */
static void copy(struct json *j, const struct json_token *t, struct sc_arena *a, void (*put_string)(struct sc_buf *out, struct sc_str s), struct sc_buf *out) {
    struct json_token next, name;
    char number[SC_TEXT_MAX];
    double d;
    if (t->kind == JK_STRING) {
        struct sc_str s = json_text(j, t, a);
        if (s.p) put_string(out, s);
        else out->failed |= !j->broken;
    } else if (t->kind == JK_NUMBER && !t->integral && json_number(t, &d)) {
        bool quoted = t->word || d > DBL_MAX || d < -DBL_MAX; /* too great for a double: a word too */
        if (quoted) sc_put_u8(out, '"');
        sc_put_bytes(out, number, sc_text_f64(number, d));
        if (quoted) sc_put_u8(out, '"');
    } else if (t->kind == JK_NUMBER && sc_str_eqc(t->text, "-0")) {
        sc_put_u8(out, '0');
    } else if (t->kind >= JK_NUMBER) {
        sc_put_bytes(out, t->text.p, t->text.n);
    } else if (t->kind) {
        bool object = t->kind == JK_OBJECT, first = true, begun = false;
        sc_put_u8(out, object ? '{' : '[');
        while (json_more(j, object ? '}' : ']', &first) && (!object || json_name(j, &name))) {
            if (begun) sc_put_u8(out, ',');
            begun = true;
            if (object) {
                copy(j, &name, a, put_string, out);
                sc_put_u8(out, ':');
            }
            next = json_next(j);
            if (j->broken) return;
            copy(j, &next, a, put_string, out);
        }
        sc_put_u8(out, object ? '}' : ']');
    }
}

void sc_json_copy(struct json *j, const struct json_token *t, struct sc_arena *a, struct sc_buf *out) { copy(j, t, a, put_copied_string, out); }
void sc_json_copy_unescaped(struct json *j, const struct json_token *t, struct sc_arena *a, struct sc_buf *out) { copy(j, t, a, sc_json_put_string, out); }
