/* The statistics of a whole file, for a table's log (snapshot/data_file.h). They belong to the file's writer. */
#ifndef SC_WRITE_TOTALS_H
#define SC_WRITE_TOTALS_H

#include "chunk.h"

struct sc_pq_total { /* one for each leaf */
    /* The field that is reported with this leaf: itself, or the array, map or variant that it is the first leaf of.
     * NULL: none. */
    const struct sc_pq_node *node;
    const struct sc_type *type;
    uint64_t nulls, nans, bytes;
    bool has_zero[2]; /* by its sign bit; ranges take both zeros for equal */
    struct sc_pq_range range;
};

struct sc_error *sc_pq_totals_new(struct sc_arena *a, const struct sc_pq_tree *tree, struct sc_pq_total **ret);
/* Each of the leaf's batches, and each of its complete chunks. Strings are copied to `a`. */
void sc_pq_total_add_slots(struct sc_pq_total *total, const struct sc_pq_slots *slots);
struct sc_error *sc_pq_total_add_chunk(struct sc_arena *a, struct sc_pq_total *total,
                                       const struct sc_pq_chunk_out *chunk);
void sc_pq_total_put(struct sc_buf *b, const struct sc_pq_total *total);

/* Metrics in place of statistics, for which each batch is added here too. */
void sc_pq_total_add_reals(struct sc_pq_total *total, const struct sc_vec *v, const struct sc_pq_slots *slots);
void sc_pq_total_put_metrics(struct sc_buf *b, const struct sc_pq_total *total);

#endif
