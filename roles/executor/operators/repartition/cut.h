/* Where partitions end in a sorter's output. A cutter sees every row once, in order, on one thread. */
#ifndef SC_EXECUTOR_REPARTITION_CUT_H
#define SC_EXECUTOR_REPARTITION_CUT_H

#include "roles/executor/operators/sort/sort.h"

struct sc_cutter {
    struct sc_sort *sort;
    const struct sc_repartition *plan;
    uint64_t rows;      /* in all */
    uint32_t n;         /* partitions; the last ones may stay empty */
    uint64_t skew_rows; /* a partition takes no more rows than this beyond its share */
    uint32_t partition; /* of the row that came last */
    uint64_t seen;      /* rows */
    uint64_t share_end; /* the value of `seen` at which the partition has its share */
    /* The row that completed the share, in `kept`: a spilled one leaves memory before the partition ends. */
    unsigned char *bound;
    struct sc_rows kept;
};

/* For a complete sorter whose plan is a Repartition. */
void sc_cutter_init(struct sc_cutter *c, struct sc_sort *sort);
void sc_cutter_free(struct sc_cutter *c); /* zeroed is fine */

/* Takes those of the next n rows (at least 1) that share the first one's partition, which c->partition then is. */
struct sc_error *sc_cutter_take(struct sc_cutter *c, unsigned char *const *rows, uint32_t n, uint32_t *ret_n);

/* The morsel of the input that a row came in. */
static inline uint64_t sc_cutter_morsel(const unsigned char *row) {
    return sc_sort_position(row) >> 32;
}

/* SC_CUT_BY_ID: a row's partition. Ids out of range go to the nearest one, so no plan can lose rows. */
static inline uint32_t sc_cutter_id(const struct sc_sort *sort, const unsigned char *row) {
    const struct sc_rowcol *column = &sort->layout->cols[0];
    uint32_t last = sort->node.plan->repartition.n - 1;
    if (sc_row_null(column, row))
        return sort->keys[0].nulls_last ? last : 0;
    int64_t id = sc_row_integer(column, row);
    return id < 0 ? 0 : (uint32_t)SC_MIN(id, (int64_t)last);
}

#endif
