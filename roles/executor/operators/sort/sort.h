/* Sorting. For sort/, and for window/ and repartition/, which read rows in order too.
 *
 * Threads collect rows: their place in the input's order, the sort keys, the columns that anyone reads. Their addresses are
 * sorted (order.h). After the keys comes the place in the input, so the order is total, sorts are stable, and it is the same
 * whatever thread read a row.
 *
 *   sort.c   rows in; a thread that holds more than its share of memory sorts what it has and writes it in order: a run.
 *            TOPN instead drops, now and then, all but the best, and from then on refuses what cannot be among them.
 *   bound.c  what TOPN refuses, told to the scan.
 *   first.c  a window that wants the first rows of each partition: the others are dropped, then refused, likewise.
 *   leaders.c  for the same windows, a hash table of partitions refuses rows without any sorting.
 *   merge.c  rows out. Ranges of the whole order are morsels: some buckets of the rows in memory, or a part of each run,
 *            merged page by page.
 *   fences.c the sparse index of each run, by which those ranges are chosen and found.
 *   runs.c   more runs than memory has pages for, on all threads at once, are merged into fewer first. */
#ifndef SC_EXECUTOR_SORT_H
#define SC_EXECUTOR_SORT_H

#include "order.h"
#include "roles/executor/operators/frame.h"
#include "roles/executor/operators/operator.h"

#define SC_SORT_RUN_BATCH 512u /* rows of a run that are looked at together */

struct sc_sort_fence {
    uint64_t at;              /* number of the row in its run */
    const unsigned char *row; /* a copy, of which only the keys and the position may be read */
};

struct sc_sort_run {
    struct sc_sort_run *next;
    struct sc_rows rows; /* in order */
    /* fences.c's. */
    SC_VEC(struct sc_sort_fence) fences;
    struct sc_arena fence_mem;
    double row_bytes;               /* on average, with strings */
    uint64_t fence_gap, next_fence; /* rows; a gap of 0: it has no fences */
};

struct sc_sort_part { /* of a thread */
    struct sc_rows rows;
    struct sc_sort_run *runs;
    uint32_t *max_len;       /* per key: longest string */
    uint64_t *worst;         /* TOPN: the last of the best, as its key's words and its place; NULL: fewer have come */
    uint64_t thin_at;        /* `first`: rows from which it pays to drop some */
    uint64_t thinned;        /* `first`: rows that were left the last time */
    struct sc_sort_bounds {  /* `first`: what a row must reach in its partition, for most of them (first.c) */
        uint64_t *slots;
        uint64_t cap;
        size_t bytes;
    } bounds;
};

struct sc_sort {
    struct sc_node node;
    struct sc_program *program; /* keys */
    struct sc_sort_col *keys;
    uint32_t n_keys;
    const struct sc_layout *layout;
    uint32_t *stored;     /* child's column for each of the layout behind the keys */
    uint32_t *row_of;     /* output column -> layout column, or SC_SORT_NOWHERE */
    struct sc_sort_form trim; /* TOPN: a form that fits rows still to come */
    uint64_t best;        /* offset + limit; UINT64_MAX: all */
    uint64_t bound;       /* TOPN: rows whose first word is greater are not among the best (bound.c) */
    /* A window that wants the first rows of each partition only: threads drop the others now and then. */
    struct sc_sort_first {
        uint64_t most; /* 0: all are wanted */
        uint32_t n_partition;
        uint16_t fn;   /* row_number, rank or dense_rank */
    } first;
    struct sc_sort_part *parts; /* by thread number */
    bool is_one_range;          /* one thread will read all rows; set before the first one comes */
    uint32_t n_hashed;          /* not 0: the first key stands for the hash of the next so many; set as that */
    bool is_read_anywhere;      /* rows in memory are sorted beforehand, so that ranges may begin at any row */
    /* When all rows have come. */
    struct sc_arena mem;
    struct sc_sort_form form;
    bool *has_null;   /* per column of the layout */
    bool from_runs;
    struct sc_order order; /* of all rows, unless they come from runs */
    uint32_t n_runs;
    const unsigned char **splitters; /* from runs: the first row of each morsel but the first */
    struct sc_sort_run **joins; /* lists of runs, each of which is to become one */
    uint32_t n_joins;
    uint64_t rows, morsels;
};
#define SC_SORT_NOWHERE UINT32_MAX
#define SC_SORT_TOPN_MAX ((uint64_t)1 << 32) /* more wanted rows than this are sorted like any others */

/* bound.c: any thread. */
uint64_t sc_sort_bound(const struct sc_sort *op);
void sc_sort_bound_lower(struct sc_sort *op, uint64_t to);

/* Sorts a thread's rows for `use`, which may replace them once it has read them. */
typedef struct sc_error *sc_sort_part_use(struct sc_sort *op, struct sc_sort_part *p, struct sc_order_reader *sorted);
struct sc_error *sc_sort_part_sort(struct sc_sort *op, struct sc_sort_part *p, sc_sort_part_use *use);
/* Turns a thread's rows into a run on disk, or wherever the memory manager keeps it. */
struct sc_error *sc_sort_part_write(struct sc_sort *op, struct sc_sort_part *p);

/* runs.c: after round 0 of the sink's end. How many lists have to be merged first, if any; merges one; forgets a list.
 * The first also sets node.max_readers to the threads that memory lets merge the runs at once. */
struct sc_error *sc_sort_runs_plan(struct sc_sort *op, uint64_t *ret_jobs);
struct sc_error *sc_sort_runs_join(struct sc_sort *op, uint64_t i);
void sc_sort_runs_free(struct sc_sort_run *r);

/* Where a row stands in its partition. Zeroed before the first. */
struct sc_sort_rank {
    uint64_t row, rank, dense;
};
/* The value of op->first.fn for the next row in order, which shares `common` keys with the one before. */
static inline uint64_t sc_sort_rank_next(const struct sc_sort *op, struct sc_sort_rank *r, uint32_t common) {
    if (common < op->first.n_partition) *r = (struct sc_sort_rank){0};
    if (++r->row == 1 || common < op->n_keys) r->rank = r->row, r->dense++;
    return op->first.fn == SC_F_ROW_NUMBER ? r->row : op->first.fn == SC_F_RANK ? r->rank : r->dense;
}

/* first.c: drops rows whose rank among the thread's own is too great; among all it is not smaller. */
struct sc_error *sc_sort_thin(struct sc_sort *op, struct sc_sort_part *p);
/* Which of n rows may be among the first of their partitions? keys: theirs, encoded. Gives how many, to `sel` (may be `from`). */
uint32_t sc_sort_bounds_pass(const struct sc_sort *op, const struct sc_sort_part *p, const uint64_t *keys, const uint32_t *from, uint32_t n, uint32_t *sel);
void sc_sort_bounds_free(struct sc_sort *op, struct sc_sort_part *p);

extern const struct sc_source_fns sc_sort_source;
extern const struct sc_sink_fns sc_sort_sink;

/* For operators that have a sorter in them as their first member. p: keys, and the rows' schema. */
struct sc_error *sc_sort_init(struct sc_exec *x, struct sc_sort *op, const struct sc_plan *p, const bool *used, bool *child_used);
void sc_sort_release(struct sc_node *node);
struct sc_error *sc_sort_start(struct sc_node *node, uint64_t *ret_morsels);

/* The first n_cols output columns of n sorted rows; those that nobody reads are left as they are. */
struct sc_error *sc_sort_columns(const struct sc_sort *op, unsigned char *const *rows, uint32_t n, uint32_t n_cols, struct sc_frame *out);

/* Sorted rows of a complete sorter, one range of the order (a morsel) after another. */
struct sc_sort_cursor;
struct sc_sort_reader {
    struct sc_sort *op;
    struct sc_arena *mem;
    uint32_t batch;
    unsigned char **rows;
    struct sc_sort_cursor *all; /* of runs */
    uint32_t n_all;
    struct sc_sort_player {
        uint64_t word; /* the first of the cursor's entry */
        struct sc_sort_cursor *cursor;
    } *tree;              /* the winner, then the loser of each match */
    bool winner_is_spent; /* its cursor has to be refilled before the next match */
    struct sc_order_reader in_memory;
};
struct sc_error *sc_sort_reader_open(struct sc_sort_reader *r, struct sc_sort *op, struct sc_arena *mem, uint32_t batch);
void sc_sort_reader_close(struct sc_sort_reader *r); /* zeroed is fine */
/* Only these runs. */
struct sc_error *sc_sort_reader_runs(struct sc_sort_reader *r, struct sc_sort *op, struct sc_arena *mem, uint32_t batch, struct sc_sort_run *runs);
/* Range m; rows that agree in the first `whole` keys belong to the same. */
struct sc_error *sc_sort_reader_begin(struct sc_sort_reader *r, uint64_t m, uint32_t whole);
/* Does the row, which may be a fence, come before the first one of a range? `arg` is the caller's. */
typedef bool sc_sort_precedes(const void *arg, const unsigned char *row, uint64_t range);
/* The rows that precede range + 1 but not `range`, of a sorter that has runs or is read anywhere. */
struct sc_error *sc_sort_reader_slice(struct sc_sort_reader *r, sc_sort_precedes *precedes, const void *arg, uint64_t range);
/* The next rows, up to max; 0 at the end. Those from runs are in memory until the next call. `common`, for rows that are all in memory, or NULL:
 * how many of its keys each one shares with the row before it, up to the first that differs; the range's first row shares none. */
struct sc_error *sc_sort_reader_take(struct sc_sort_reader *r, uint32_t max, unsigned char **rows, uint32_t *common, uint32_t *ret_n);

#endif
