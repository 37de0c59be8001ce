/* Nested vectors taken apart into levels (what they mean: column.h). A slot is an entry of a leaf column: a value, or the place where
 * one could be but for a null or an empty list above it. */
#ifndef SC_PARQUET_SHRED_H
#define SC_PARQUET_SHRED_H

#include "roles/common/column/vector.h"
#include "tree.h"

#define SC_PQ_NO_ROW UINT32_MAX

struct sc_pq_slots {
    uint32_t n;
    uint32_t *row; /* of the vector; SC_PQ_NO_ROW: no value here */
    uint8_t *def, *rep;
};

/* Gets each leaf's vector with its slots, which are gone after it returns. */
typedef struct sc_error *sc_pq_leaf_fn(void *ctx, uint32_t leaf, const struct sc_vec *v, const struct sc_pq_slots *s);

/* The rows sel[0, n) (NULL: 0 … n-1) of a column. Memory is taken from `a`, which may be reset afterwards. */
struct sc_error *sc_pq_shred(struct sc_arena *a, const struct sc_pq_tree *t, uint32_t node, const struct sc_vec *v, const uint32_t *sel, uint32_t n,
                             sc_pq_leaf_fn *leaf, void *ctx);

#endif
