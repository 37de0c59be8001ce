/* Many conditions that compare the same values with constants, answered by one look-up for each row:
 *
 *   x = 1 AND y = 'a', (x, y) IN (…)         a hash table of the constants
 *   x < 10, x BETWEEN 10 AND 19              the intervals between the constants: an array, or a binary search
 *   x LIKE '%a%', x LIKE 'b%'                an automaton of the words
 *
 * lookup.c reads conditions, lookup_table.c has the tables and their kernels, and compile_lookup.c puts them in place
 * of the branches of CASE and OR. Everything lives in the arena given, is immutable and may be shared by threads. */
#ifndef SC_EXPR_LOOKUP_H
#define SC_EXPR_LOOKUP_H

#include "base/vec.h"
#include "roles/common/expr/expr.h"
#include "roles/common/value/string/words.h"

#define SC_LOOKUP_KEYS 6u
#define SC_LOOKUP_NONE UINT32_MAX

enum sc_lookup_kind { SC_LOOKUP_EQUAL, SC_LOOKUP_INTERVALS, SC_LOOKUP_WORDS };

union sc_lookup_value {
    int64_t number; /* ordered as the key's values are */
    struct sc_strv string;
};

/* One way to satisfy a condition. */
struct sc_lookup_entry {
    uint32_t condition;
    union {
        const union sc_lookup_value *values; /* by key */
        struct {
            int64_t first, last;
        };
        struct sc_word word;
    };
};

struct sc_lookup {
    enum sc_lookup_kind kind;
    uint32_t n_conditions, n_keys;
    /* If one is null, no condition is true. Evaluating them fails only where the first condition would. */
    const struct sc_expr *keys[SC_LOOKUP_KEYS];
    SC_VEC(struct sc_lookup_entry) entries; /* by ascending conditions */
    bool lowers;                            /* the key is to be put in lower case first */
};

/* Reads the longest run of conditions[0], conditions[step], … that one table can answer. n_conditions is 0 if that is
 * too short to pay. Unless `null_is_false`, a condition on a single key is null exactly where that is. */
struct sc_error *sc_lookup_read(struct sc_arena *a, const struct sc_expr *const *conditions, uint32_t n, uint32_t step,
                                bool null_is_false, struct sc_lookup *ret);
/* The equalities of `l` on some of its keys only: `keys` has a bit for each. */
struct sc_error *sc_lookup_project(struct sc_arena *a, const struct sc_lookup *l, unsigned keys, struct sc_lookup *ret);
/* The conditions' positions, in an order that has those side by side which may share a table. */
struct sc_error *sc_lookup_group(struct sc_arena *a, const struct sc_expr *const *conditions, uint32_t n,
                                 uint32_t **ret);

/* The bits of a floating-point number, in SQL's order. */
static inline int64_t sc_lookup_real(double v) {
    int64_t bits;
    v += 0.0; /* no -0 */
    memcpy(&bits, &v, sizeof bits);
    return v != v ? INT64_C(0x7ff8000000000000) : bits < 0 ? bits ^ INT64_MAX : bits;
}

/* ---- lookup_table.c ---- */

struct sc_lookup_table {
    const struct sc_lookup_search *search;
    bool *overlaps; /* by condition: an earlier one may be true of the same row */
};

/* ret->search is NULL if it would be too large. */
struct sc_error *sc_lookup_build(struct sc_arena *a, const struct sc_lookup *l, struct sc_lookup_table *ret);

/* A strict kernel of the keys. Its INT result is `outcomes` of the first condition that is true, or null if none is. */
struct sc_lookup_call {
    const struct sc_lookup_search *search;
    const uint32_t *outcomes; /* NULL: the result is a BOOLEAN instead, whether any is true */
};
struct sc_call;
struct sc_error *sc_lookup_kernel(struct sc_call *c);

/* ---- lookup_cells.c ---- */

struct sc_cells {
    SC_VEC(const struct sc_expr *) selectors; /* CASE WHEN a condition THEN 0 WHEN another THEN 1 … END */
    struct sc_cell {
        uint32_t selector; /* from 1; 0: there is none for this condition */
        uint32_t number;   /* that it gives exactly where the condition is true */
    } * of;                /* by condition */
};

/* Of conditions that are all evaluated on every row; some may be NULL or equal. */
struct sc_error *sc_lookup_cells(struct sc_arena *a, const struct sc_expr *const *conditions, uint32_t n,
                                 struct sc_cells *ret);

#endif
