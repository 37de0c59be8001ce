#include "write.h"

#include <ctype.h>

#include "../print.h"

typedef signed char bytes16 __attribute__((vector_size(16)));

/* Its top bits are not all clear when one of the eight bytes is c. */
static inline uint64_t has_byte(uint64_t word, char c) {
    const uint64_t ones = UINT64_C(0x0101010101010101), x = word ^ ones * (unsigned char)c;
    return (x - ones) & ~x & ones << 7;
}

/* How many bytes at the start are surely none of the four. The last step overlaps the one before. */
static inline size_t skip_words(struct sc_str s, char a, char b, char c, char d) {
    size_t i = 0;
    for (; s.n >= sizeof(bytes16) && i < s.n; i += sizeof(bytes16)) {
        bytes16 v;
        uint64_t hits[2];
        memcpy(&v, s.p + SC_MIN(i, s.n - sizeof v), sizeof v);
        v = (v == a) | (v == b) | (v == c) | (v == d);
        memcpy(hits, &v, sizeof v);
        if (hits[0] | hits[1]) return i;
    }
    for (uint64_t word; s.n >= 8 && i < s.n; i += 8) {
        memcpy(&word, s.p + SC_MIN(i, s.n - 8), 8);
        if (has_byte(word, a) | has_byte(word, b) | has_byte(word, c) | has_byte(word, d)) break;
    }
    return SC_MIN(i, s.n);
}

static bool wants_quotes(const struct sc_csv_options *o, struct sc_str s, bool first) {
    if (o->quote_all) return true;
    if (s.n && (s.p[0] == o->quote || (first && s.p[0] == (o->comment ? o->comment : '#')))) /* the record would be a comment */
        return true;
    if (o->line_end.n && memmem(s.p, s.n, o->line_end.p, o->line_end.n)) return true;
    for (size_t i = skip_words(s, '\n', '\r', o->quote, o->sep.p[0]); i < s.n; i++) {
        char c = s.p[i];
        if (c == '\n' || c == '\r' || (c == o->quote && !o->no_escape_quotes)) return true;
        if (c == o->sep.p[0] && sc_str_starts(sc_str_sub(s, i, s.n), o->sep)) return true;
    }
    return false;
}

/* `first`: of its record. `empty` stands for a text that is empty after trimming. */
static void put_text(const struct sc_csv_options *o, struct sc_buf *out, struct sc_str s, struct sc_str empty,
                     bool first) {
    while (o->trim_left && s.n && (unsigned char)s.p[0] <= ' ') s.p++, s.n--;
    while (o->trim_right && s.n && (unsigned char)s.p[s.n - 1] <= ' ') s.n--;
    bool is_quoted = !s.n && empty.n == 2 && empty.p[0] == o->quote && empty.p[1] == o->quote;
    if (!s.n)
        s = empty;
    if (!o->quote || is_quoted || !wants_quotes(o, s, first)) {
        sc_put_bytes(out, s.p, s.n);
        return;
    }
    sc_put_u8(out, (uint8_t)o->quote);
    const bool is_crlf = sc_str_eqc(o->line_end, "\r\n"); /* line breaks in values become that too */
    size_t plain = is_crlf ? 0 : skip_words(s, o->quote, o->escape, o->quote, o->escape);
    sc_put_bytes(out, s.p, plain);
    for (size_t i = plain; i < s.n; i++) {
        char before = s.p[i] == o->quote ? o->escape : s.p[i] == o->escape ? o->escape_escape : is_crlf && s.p[i] == '\n' ? '\r' : 0;
        if (before) sc_put_u8(out, (uint8_t)before);
        sc_put_u8(out, (uint8_t)s.p[i]);
    }
    sc_put_u8(out, (uint8_t)o->quote);
}

static struct sc_error *put_value(const struct sc_csv_options *o, struct sc_buf *text, struct sc_buf *out, const struct sc_vec *v, uint32_t row,
                                  bool first) {
    text->n = 0;
    if (v->phys == SC_P_STR && v->type->id != SC_T_VARIANT) {
        struct sc_str s = sc_strv_str(&((const struct sc_strv *)sc_vec_values(v))[sc_vec_index(v, row)]);
        if (v->type->id != SC_T_BINARY) {
            put_text(o, out, s, o->empty_value, first);
            return NULL;
        }
        sc_print_bytes(text, s, o->forms.binary ? (enum sc_print_as)o->forms.binary : SC_PRINT_HEX_DISCRETE);
    } else if (v->type->n_fields || v->type->id == SC_T_VARIANT) {
        SC_TRY(sc_value_print_csv(text, v, row, o->forms.zone, (enum sc_print_as)o->forms.binary, o->null_value));
    } else {
        sc_forms_put(&o->forms, text, v, row);
    }
    put_text(o, out, (struct sc_str){(const char *)text->p, text->n}, o->empty_value, first);
    return text->failed ? sc_error_no_memory() : NULL;
}

/* Could a number or a boolean hold it? */
static bool is_in_values(char c) { return isalnum((unsigned char)c) || c == '.' || c == '-' || c == '+'; }

struct sc_csv_writing sc_csv_writing(const struct sc_csv_options *o, const struct sc_batch *b) {
    const struct sc_cell_rules rules = {{o->forms.zone, .ansi = true, .scientific = true}, .marks = {o->sep.p[0], o->quote}, .first_mark = o->comment ? o->comment : '#'};
    const bool has_cells = !o->quote_all && o->sep.n == 1 && (!o->line_end.n || (unsigned char)o->line_end.p[0] < ' ') && !is_in_values(o->sep.p[0]) &&
                           !is_in_values(o->quote) && !is_in_values(rules.first_mark);
    return (struct sc_csv_writing){o, {b, rules}, has_cells};
}

struct sc_error *sc_csv_put(struct sc_csv_writing *r, struct sc_buf *text, struct sc_buf *out, uint32_t i) {
    const struct sc_csv_options *o = r->options;
    const struct sc_batch *b = r->cells.batch;
    const struct sc_strv *cells = NULL;
    if (r->has_cells) SC_TRY_ALLOC(cells = sc_cells_of_row(&r->cells, i));
    for (uint32_t c = 0; (c = sc_cells_put(out, cells, c, b->n_cols, NULL, o->sep.p[0])) < b->n_cols; c++) {
        if (c) sc_put_bytes(out, o->sep.p, o->sep.n);
        const uint32_t row = b->cols[c].form == SC_CONST ? 0 : sc_batch_row(b, i);
        if (sc_vec_is_null(&b->cols[c], row))
            put_text(o, out, o->null_value, o->quote_nulls ? o->empty_value : SC_STR(""), c == 0);
        else
            SC_TRY(put_value(o, text, out, &b->cols[c], row, c == 0));
    }
    return NULL;
}

void sc_csv_put_header(const struct sc_csv_options *o, struct sc_buf *out, const struct sc_schema *s) {
    for (uint32_t i = 0; i < s->n; i++) {
        if (i) sc_put_bytes(out, o->sep.p, o->sep.n);
        put_text(o, out, s->fields[i].name, o->empty_value, i == 0);
    }
}
