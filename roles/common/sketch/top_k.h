/* The most frequent values, by counting as many as there is room for and lowering all counts when it is used up (Misra, Gries, "Finding repeated
 * elements", 1982). Tables, their order and their bytes are those of Apache DataSketches' ItemsSketch, so that equal counts come in the order
 * that Spark gives; nulls are counted besides. */
#ifndef SC_EXPR_TOP_K_H
#define SC_EXPR_TOP_K_H

#include "heap.h"
#include "roles/common/column/build.h"

#define SC_TOP_K_MAX 1000000 /* values tracked */

struct sc_top_item {
    int64_t count; /* 0: none */
    struct sc_str s; /* bytes of the value */
    int32_t code;  /* its hash in Java */
};
struct sc_top {
    struct sc_top_item *items; /* 2^lg places */
    const struct sc_type *type; /* of the values */
    int64_t lowered, rows, nulls; /* by how much counts are too small; values and nulls seen */
    uint32_t n, max;
    uint8_t lg, lg_max;
    char *spare[32]; /* room that values had, by the log2 of its size: each begins with the next one's address */
};

struct sc_error *sc_top_init(struct sc_top *t, const struct sc_type *type, uint32_t max, struct sc_agg_heap *heap);
/* Counts a row of v, nulls too. */
struct sc_error *sc_top_add(struct sc_top *t, const struct sc_vec *v, uint32_t row, struct sc_agg_heap *heap);
/* Adds a written sketch of the same type; *ret_known false: the bytes are none. */
struct sc_error *sc_top_merge(struct sc_top *t, struct sc_str other, struct sc_agg_heap *heap, bool *ret_known);
void sc_top_write(const struct sc_top *t, struct sc_buf *b);
/* Appends structs of a value and its count to `to`, the k most frequent ones first. Long strings are the sketch's. */
struct sc_error *sc_top_put(const struct sc_top *t, int64_t k, struct sc_build *to);

#endif
