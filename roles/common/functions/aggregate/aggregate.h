/* Aggregate functions: states and their kernels, one row of tables for each function and physical type.
 *
 * A state is a fixed number of bytes in a row page (executor/memory/rows.h), aligned to 8; min, max and first of strings
 * keep the bytes in the page's heap through `keep`. Outside an operator a state is one to four ordinary columns, so that
 * exchanges, spills and merges need nothing special. States that grow (collect_list) are strings there: list.h. */
#ifndef SC_EXPR_AGGREGATE_H
#define SC_EXPR_AGGREGATE_H

#include "roles/common/expr/expr.h"
#include "roles/common/sketch/heap.h"

#define SC_AGG_STATE_COLS 4u

#define SC_AGG_BLOCK_BYTES ((size_t)256 << 10)

/* Where a large state keeps most of itself: blocks that are written once, and may move to disk while they are not pinned. The operator
 * owns them. Thread-safe. */
struct sc_agg_store {
    struct sc_error *(*add)(struct sc_agg_store *s, uint32_t *ret_id, void **ret); /* a pinned block */
    struct sc_error *(*pin)(struct sc_agg_store *s, uint32_t id, const void **ret);
    void (*unpin)(struct sc_agg_store *s, uint32_t id, bool written);
};

struct sc_agg_fn;

/* With a store, `save` names a state's blocks, which means nothing outside the operator; without one it leaves them out. So a state leaves
 * as what `save` writes without the store, and one more state for each block. */
struct sc_agg_paging {
    uint32_t (*n_blocks)(const void *state);
    uint32_t (*block_id)(const void *state, uint32_t i);
    struct sc_error *(*save_block)(const struct sc_agg_fn *f, const void *state, uint32_t i, struct sc_vec *cols); /* as row 0, in f->heap */
};

struct sc_agg_fn {
    uint16_t state_size; /* bytes */
    uint8_t n_cols;      /* columns of the state */
    const struct sc_type *cols[SC_AGG_STATE_COLS];
    uint8_t col_phys[SC_AGG_STATE_COLS];
    void (*init)(void *state); /* which must be zeroed if it has a position */
    /* states[i] belongs to the i-th selected row; args are evaluated vectors. All states may be the same (no groups). */
    struct sc_error *(*update)(const struct sc_agg_fn *f, void *const *states, const struct sc_vec *args, uint32_t n_args, const uint32_t *sel,
                               uint32_t n, struct sc_agg_heap *heap);
    /* As update, from the state's columns. */
    struct sc_error *(*merge)(const struct sc_agg_fn *f, void *const *states, const struct sc_vec *cols, const uint32_t *sel, uint32_t n,
                              struct sc_agg_heap *heap);
    /* Writes n states as rows 0…n-1 of flat vectors that the caller allocated (data, and valid all set). */
    void (*save)(const struct sc_agg_fn *f, void *const *states, uint32_t n, struct sc_vec *cols);
    /* Results, likewise; what they refer to is the states', or in f->heap. */
    struct sc_error *(*finish)(const struct sc_agg_fn *f, void *const *states, uint32_t n, struct sc_vec *out);
    /* Takes the rows of `less`, which `state` has, out again; false when it cannot tell. NULL: the function cannot. */
    bool (*subtract)(void *state, const void *less);
    /* For i from 0 to n - 1 in turn: the state to[i] becomes from[i] with row rows[i] of `arg` added, which is a flat vector of the only
     * argument. That serves frames that grow row by row. NULL: the function has no such kernel. */
    void (*extend)(const void *const *from, void *const *to, const struct sc_vec *arg, const uint32_t *rows, uint32_t n);
    const struct sc_expr *agg;
    /* Not 0: the offset in a state of its row's position. Then update and merge must get only the rows that sc_agg_pick (position.h) returns. */
    uint16_t position;
    bool large; /* most of a state is in the heap and may change there: a copy of its bytes is no copy of it, and finishing takes time */
    const struct sc_agg_paging *paging; /* NULL: the function has no use for a store */
    struct sc_agg_store *store;         /* set by the operator before the first row, or left NULL: states lie in the heap alone */
    /* For save and finish: whoever calls them sets both in a copy of this struct. `heap` has what the vectors refer to (arrays, states of
     * any length) until the caller resets it; *failed: memory was exhausted while saving. */
    struct sc_arena *heap;
    bool *failed;
    size_t room; /* bytes that results may take; 0: no bound */
};

/* For a caller that adds rows in reverse order, after each update. Of 0.0 and -0.0, min and max return the earlier. */
void sc_agg_prefer_row(const struct sc_agg_fn *f, void *state, const struct sc_vec *args, uint32_t row); /* agg_value.c */

void sc_agg_save_positions(const struct sc_agg_fn *f, void *const *states, uint32_t n, struct sc_vec *cols); /* agg_pick.c */

/* save with memory, as an error. */
static inline struct sc_error *sc_agg_save_states(const struct sc_agg_fn *f, void *const *states, uint32_t n, struct sc_arena *heap, struct sc_vec *cols) {
    bool failed = false;
    struct sc_agg_fn with = *f;
    with.heap = heap;
    with.failed = &failed;
    with.save(&with, states, n, cols);
    if (f->position) sc_agg_save_positions(f, states, n, cols);
    return failed ? sc_error_no_memory() : NULL;
}
static inline struct sc_error *sc_agg_finish_states(const struct sc_agg_fn *f, void *const *states, uint32_t n, struct sc_arena *heap, size_t room,
                                                    struct sc_vec *out) {
    struct sc_agg_fn with = *f;
    with.heap = heap;
    with.room = room;
    return with.finish(&with, states, n, out);
}

/* The result of one state as a literal's value, all of it in `a`. */
struct sc_error *sc_agg_value_of(struct sc_arena *a, const struct sc_agg_fn *f, void *state, struct sc_value *ret);

/* What an aggregate gives for no rows, as a literal: null, 0, an empty list or sketch. */
struct sc_error *sc_agg_fold_empty(struct sc_arena *a, const struct sc_expr *agg, const struct sc_expr **ret);

/* Fills `ret` for an SC_X_AGG expression; INTERNAL_ERROR when the function has no kernel for these types. */
struct sc_error *sc_agg_fn_get(const struct sc_expr *agg, struct sc_agg_fn *ret);

#endif
