/* Sort keys, and their normal form: words that compare as unsigned numbers in the order wanted, whatever the types,
 * directions and nulls. Long strings are cut there; then rows decide. Runs are merged by it, and rows are refused by it
 * before they are stored. A form is read-only once it is made. */
#ifndef SC_EXECUTOR_SORT_KEYS_H
#define SC_EXECUTOR_SORT_KEYS_H

#include "roles/common/value/value.h"
#include "roles/executor/memory/rows.h"

#define SC_SORT_SEQ 0u /* offset of the place in the input, 8 bytes */

static inline uint64_t sc_sort_position(const unsigned char *row) {
    uint64_t position;
    memcpy(&position, row + SC_SORT_SEQ, sizeof position);
    return position;
}

struct sc_sort_col {
    uint32_t row; /* column of the row layout: the first ones are the keys */
    bool desc, nulls_last;
    /* The normal form, the same for all rows compared. */
    bool null_byte, cut; /* cut: strings longer than their bytes */
    uint32_t off, bytes; /* in the key, the null byte included */
};

struct sc_sort_form {
    struct sc_sort_col *keys;
    uint32_t n_keys, n_used; /* keys behind a cut one are compared by rows only */
    uint32_t words;
    bool cut;
    const struct sc_layout *layout;
    const struct sc_cancel *cancel; /* sorting stops anywhere when it is set */
};

/* An entry of a row: `words` words of key, its place in the input, its address. */
static inline uint32_t sc_sort_stride(const struct sc_sort_form *f) {
    return f->words + 2;
}

/* The normal form for columns with these properties: per key, has any row null, and how long are its strings? */
struct sc_error *sc_sort_form_new(struct sc_arena *a, const struct sc_layout *l, const struct sc_sort_col *keys,
                                  uint32_t n_keys, const bool *has_null, const uint32_t *max_len,
                                  struct sc_sort_form *ret);
/* Entries for n rows. */
void sc_sort_encode(const struct sc_sort_form *f, unsigned char *const *rows, uint32_t n, uint64_t *entries);
/* A word for each row, from a fitted vector of the first key: one with the greater word comes later. */
void sc_sort_first_words(const struct sc_sort_form *f, const struct sc_vec *v, const uint32_t *sel, uint32_t n,
                         uint64_t *words);
uint64_t sc_sort_value_word(const struct sc_sort_form *f, enum sc_phys phys,
                            const struct sc_value *v); /* of one value, or null */
uint64_t sc_sort_entry_word(const struct sc_sort_form *f, const uint64_t *entry);
bool sc_sort_word_exact(enum sc_phys phys, uint64_t word); /* do no two values have it? */
/* Key k of rows sel[i], from a fitted vector, into zeroed entries that have nothing but the key's words; its bytes are
 * in order of memory until sc_sort_encoded has had them. */
void sc_sort_encode_key(const struct sc_sort_form *f, uint32_t k, const struct sc_vec *v, const uint32_t *sel,
                        uint32_t n, uint64_t *keys);
void sc_sort_encoded(const struct sc_sort_form *f, uint32_t n, uint64_t *keys);
bool sc_sort_less(const struct sc_sort_form *f, const uint64_t *a, const uint64_t *b);
static inline unsigned char *sc_sort_row(const struct sc_sort_form *f, const uint64_t *entry) {
    return (unsigned char *)(uintptr_t)entry[f->words + 1];
}

/* In SQL's order: NaN is the greatest, and -0.0 is 0.0. */
static inline uint64_t sc_sort_float_word(double d) {
    uint64_t u;
    d = d != d ? __builtin_nan("") : d + 0.0;
    memcpy(&u, &d, sizeof u);
    return u ^ (-(u >> 63) | (uint64_t)1 << 63);
}

/* By the first n keys, in their order: as strcmp; and how many of them are equal before the first that is not. */
int sc_sort_compare(const struct sc_sort_form *f, const unsigned char *x, const unsigned char *y, uint32_t n);
uint32_t sc_sort_rows_common(const struct sc_sort_form *f, const unsigned char *x, const unsigned char *y, uint32_t n);

#endif
