#include "cells.h"

#include <math.h>

#define ROWS 64u

typedef signed char bytes16 __attribute__((vector_size(16)));

/* The rules for strings, in every lane. */
struct sieve {
    bytes16 flip, least, marks[2];
};

static inline bytes16 sift(const struct sieve *s, const void *p) {
    bytes16 x;
    memcpy(&x, p, sizeof x);
    return ((x ^ s->flip) < s->least) | (x == s->marks[0]) | (x == s->marks[1]);
}

static inline bool has_marks(const struct sieve *s, const struct sc_strv *text) {
    static const bytes16 places = {127, 127, 127, 127, 0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11};
    const size_t n = text->n;
    uint64_t words[2];
    bytes16 hits;
    if (n <= SC_STRV_INLINE) {
        hits = sift(s, text) & (places < (signed char)n);
    } else if (n < sizeof hits) {
        memcpy(&words[0], text->ptr, 8);
        memcpy(&words[1], text->ptr + n - 8, 8);
        hits = sift(s, words);
    } else {
        hits = sift(s, text->ptr + n - sizeof hits);
        for (size_t i = 0; i + sizeof hits < n; i += sizeof hits)
            hits |= sift(s, text->ptr + i);
    }
    memcpy(words, &hits, sizeof words);
    return words[0] | words[1];
}

static inline bool has_plain_ends(const struct sc_strv *text, char first_mark) {
    return text->n && text->prefix[0] != ' ' && text->prefix[0] != first_mark && sc_strv_ptr(text)[text->n - 1] != ' ';
}

static void take_strings(const struct sc_cell_rules *rules, const struct sc_vec *vec, struct sc_text_rows rows,
                         struct sc_strv *out) {
    const struct sc_vec v = *vec; /* a copy, which the stores below cannot alias */
    const struct sc_strv *values = sc_vec_values(&v);
    const char first_mark = rules->first_mark;
    const bytes16 zero = {0}, flip = zero + (signed char)(rules->is_ascii ? 0 : INT8_MIN);
    const struct sieve sieve = {flip,
                                rules->is_ascii ? zero : flip + ' ',
                                {zero + (signed char)rules->marks[0], zero + (signed char)rules->marks[1]}};
    for (uint32_t k = 0; k < rows.n; k++) {
        const struct sc_strv *text = &values[sc_vec_index(&v, rows.from[k])];
        if (!has_marks(&sieve, text) && (!first_mark || has_plain_ends(text, first_mark)))
            out[rows.to[k]] = *text;
    }
}

static bool is_finite(const struct sc_vec *v, uint32_t row) {
    const void *values = sc_vec_values(v);
    const uint32_t i = sc_vec_index(v, row);
    return v->phys == SC_P_F64 ? isfinite(((const double *)values)[i]) : isfinite(((const float *)values)[i]);
}

static bool take_column(struct sc_text_cells *c, const uint32_t batch_rows[ROWS], uint32_t column) {
    const struct sc_vec *v = &c->batch->cols[column];
    const bool is_real = v->phys == SC_P_F64 || v->phys == SC_P_F32;
    const uint32_t n = c->n, n_columns = c->batch->n_cols;
    uint32_t from[ROWS], to[ROWS];
    struct sc_text_rows rows = {from, to, n};
    for (uint32_t k = 0; k < ROWS; k++)
        to[k] = k * n_columns + column;
    memcpy(from, batch_rows, sizeof from);
    if (v->valid || v->phys == SC_P_NONE || is_real) {
        const struct sc_vec copy = *v; /* which the stores cannot alias */
        rows.n = 0;
        for (uint32_t k = 0; k < n; k++) {
            from[rows.n] = batch_rows[k];
            to[rows.n] = to[k];
            rows.n += !sc_vec_is_null(&copy, batch_rows[k]) && (!is_real || is_finite(&copy, batch_rows[k]));
        }
    }
    if (!rows.n || v->phys == SC_P_LIST || v->phys == SC_P_STRUCT)
        return true;
    if (sc_type_is_string(v->type))
        take_strings(&c->rules, v, rows, c->texts);
    const bool is_wanted = c->rules.has_times || sc_type_is_numeric(v->type) || v->type->id == SC_T_BOOLEAN;
    return v->phys == SC_P_STR || !is_wanted || sc_vec_text(&c->memory, v, v->type, rows, &c->rules.style, c->texts);
}

static bool take_rows(struct sc_text_cells *c, uint32_t first) {
    uint32_t rows[ROWS] = {0};
    sc_arena_reset(&c->memory);
    c->first = first;
    c->n = SC_MIN(sc_batch_count(c->batch) - first, ROWS);
    const size_t bytes = (size_t)c->n * c->batch->n_cols * sizeof *c->texts;
    if (!(c->texts = sc_arena_alloc(&c->memory, bytes)))
        return false;
    memset(c->texts, 0xff, bytes); /* a length for which there is never room */
    for (uint32_t k = 0; k < c->n; k++)
        rows[k] = sc_batch_row(c->batch, first + k);
    for (uint32_t column = 0; column < c->batch->n_cols; column++)
        if (!take_column(c, rows, column))
            return false;
    return true;
}

const struct sc_strv *sc_cells_of_row(struct sc_text_cells *c, uint32_t i) {
    if (i - c->first >= c->n && !take_rows(c, i))
        c->texts = NULL;
    return c->texts ? c->texts + (size_t)(i - c->first) * c->batch->n_cols : NULL;
}
