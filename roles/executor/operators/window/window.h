/* Window functions. Private to window/.
 *
 * The operator is a sorter (sort/sort.h) by the partition's keys, perhaps after their hash, then the order's. Its result is read
 * differently: in ranges of whole partitions, which are morsels, so that threads share the work.
 * A range is rows by number (range.c), with a bit for each row
 * that begins a partition and one for each that begins a group of peers. Rows in memory are there by address; rows that were spilled
 * are copied in order to pages of their own, pinned as they are needed, so a partition may be larger than memory.
 *
 *   window.c     building the operator; batches out: the rows' own columns, then the functions'
 *   range.c      ranges
 *   slices.c     without PARTITION BY: one range for all threads
 *   place.c      where each row stands: functions that need no more (rank), and frames, first row to last
 *   value.c      functions that give a value of another row: lag, lead, first, last, nth_value
 *   aggregate.c  aggregates over frames: a frame that grows adds rows, one that slides takes rows out again where the function can do
 *                that; else a tree of partial states (tree.c) gives any frame in logarithmic time
 *   sliding.c    faster ways than the tree, for states of fixed size, distinct counts and percentiles (bag.c) */
#ifndef SC_EXECUTOR_WINDOW_H
#define SC_EXECUTOR_WINDOW_H

#include "roles/common/functions/aggregate/aggregate.h"
#include "roles/common/plan/algorithms/windows.h"
#include "roles/executor/operators/sort/sort.h"

struct sc_winfn {
    const struct sc_window_fn *plan;
    enum { SC_WIN_PLACE, SC_WIN_VALUE, SC_WIN_AGG } kind;
    uint32_t n_args;
    uint32_t *args;      /* columns of the row layout; SC_SORT_NOWHERE: a literal */
    uint32_t bounds[2];  /* RANGE by value: the columns with the value that the frame begins and ends with */
    struct sc_agg_fn agg;
};

struct sc_window_op {
    struct sc_sort sort; /* first: this is also a struct sc_node */
    uint32_t n_partition, n_order, n_fns;
    struct sc_winfn *fns;
    struct sc_win_slices *slices; /* slices.h; may be NULL */
};

/* ---- range.c ---- */

struct sc_win_range {
    struct sc_window_op *op;
    uint64_t n;
    uint64_t step;            /* so many rows may be looked at at once */
    unsigned char **ptrs;     /* in memory … */
    size_t ptrs_bytes;
    struct sc_rows rows;      /* … or in pages */
    uint64_t *starts, *peers; /* a bit for each row, and one set behind the last */
    size_t bits_bytes;        /* of each */
    uint32_t *common;         /* keys, of rows in memory: sc_sort_reader_take */
    /* Rows from runs that were taken and belong to the next range. */
    unsigned char **taken, **copied;
    uint32_t taken_at, taken_n;
};

struct sc_error *sc_win_range_open(struct sc_win_range *r, struct sc_window_op *op, struct sc_arena *mem);
void sc_win_range_close(struct sc_win_range *r); /* zeroed is fine */
/* The reader's next rows, whole partitions: all of its range, or a part when they come from runs. n is 0 at the end. */
struct sc_error *sc_win_range_load(struct sc_win_range *r, struct sc_sort_reader *from);
/* Makes a zeroed range one partition with the rows of n loaded ones in turn, and closes these. */
struct sc_error *sc_win_range_join(struct sc_win_range *r, struct sc_window_op *op, struct sc_win_range *pieces, uint64_t n);

/* Pages that someone looks at. */
struct sc_win_hold {
    struct sc_win_range *range;
    uint32_t *pages;
    uint32_t n, cap;
};
void sc_win_let_go(struct sc_win_hold *h); /* its rows may leave memory now */
void sc_win_hold_free(struct sc_win_hold *h);
/* Rows [at, at + n) in memory: `buf` has room for their addresses, *ret is that or better. */
struct sc_error *sc_win_rows(struct sc_win_hold *h, uint64_t at, uint32_t n, unsigned char **buf, unsigned char *const **ret);
struct sc_error *sc_win_row(struct sc_win_hold *h, uint64_t at, unsigned char **ret);

/* The first set bit from `at` on (there is one); the last one up to `at`, or UINT64_MAX. */
uint64_t sc_win_bit_next(const uint64_t *bits, uint64_t at);
uint64_t sc_win_bit_before(const uint64_t *bits, uint64_t at);

/* ---- place.c ---- */

/* Of each row of a block, as row numbers of the range: its partition and its peers, [from, to). */
struct sc_win_places {
    uint64_t at;
    uint32_t n;
    uint64_t *part, *part_end, *peer, *peer_end;
    uint64_t *dense; /* how many groups of peers its partition has up to it */
};
struct sc_error *sc_win_places_open(struct sc_win_places *p, struct sc_arena *mem, uint32_t cap);
void sc_win_places_set(struct sc_win_places *p, const struct sc_win_range *r, uint64_t at, uint32_t n); /* blocks in order */
void sc_win_places_seek(struct sc_win_places *p, const struct sc_win_range *r, uint64_t at);            /* the next one begins there; one partition */

/* A thread's work on one function. */
struct sc_winfn_state {
    const struct sc_winfn *fn;
    struct sc_win_range *range;
    struct sc_arena *mem;
    uint32_t cap;               /* rows of a block */
    uint64_t *from, *to;        /* the frames of the block's rows: [from, to), never from > to */
    uint64_t bound[2];          /* RANGE by value: where the last search ended; UINT64_MAX: nowhere near */
    unsigned char **ptrs;
    uint32_t *sel;
    struct sc_win_hold rows[2]; /* until the next block */
    uint64_t *has;              /* IGNORE NULLS: a bit for each row of the range with a value, one behind the last */
    size_t has_bytes;
    struct sc_win_agg *agg;
    const struct sc_winfn_state *prepared; /* of slices: it lends `has`, its tree or its prefixes; else NULL */
};
struct sc_error *sc_win_fn_open(struct sc_winfn_state *s, const struct sc_winfn *fn, struct sc_win_range *range, struct sc_arena *mem);
void sc_win_fn_let_go(struct sc_winfn_state *s); /* of the pages that it has looked at */
void sc_win_fn_close(struct sc_winfn_state *s);  /* zeroed is fine */
struct sc_error *sc_win_frames(struct sc_winfn_state *s, const struct sc_win_places *p);
/* rank and kin into column c. */
struct sc_error *sc_win_place(struct sc_winfn_state *s, const struct sc_win_places *p, struct sc_frame *out, uint32_t c);

/* ---- value.c ---- */
struct sc_error *sc_win_value_begin(struct sc_winfn_state *s); /* a new range */
struct sc_error *sc_win_value(struct sc_winfn_state *s, const struct sc_win_places *p, struct sc_frame *out, uint32_t c);
void sc_win_value_close(struct sc_winfn_state *s);

/* ---- aggregate.c ---- */
struct sc_error *sc_win_agg_open(struct sc_winfn_state *s);
void sc_win_agg_begin(struct sc_winfn_state *s);
/* Keeps the state after every so many rows of the range, which is one partition. */
struct sc_error *sc_win_agg_take_prefixes(struct sc_winfn_state *s, uint64_t rows);
struct sc_error *sc_win_agg(struct sc_winfn_state *s, const struct sc_win_places *p, struct sc_frame *out, uint32_t c);
void sc_win_agg_close(struct sc_winfn_state *s);

/* Argument vectors of rows in a row, decoded a block at a time. */
struct sc_win_reader {
    struct sc_win_hold hold;
    struct sc_frame args;
    unsigned char **ptrs;
    uint64_t at;
    uint32_t n;
};

/* State under way, and what the aggregate's kernels need beside it. */
struct sc_win_agg {
    struct sc_win_reader add, del; /* where frames end, where they begin */
    void *state, *less;
    void **states, **lesses;       /* the same address, for every row */
    uint32_t *ident;               /* 0, 1, 2 … */
    unsigned char *snaps;          /* results of the block */
    void **snap;                   /* per row */
    uint64_t from, to;             /* that `state` has */
    bool any;                      /* it has */
    struct sc_win_steps {          /* sc_win_extend: not yet taken */
        const void **from;
        void **to;
        uint32_t *rows, n;
        struct sc_win_reader *reader;
    } steps;
    const void *empty;             /* a state without rows */
    struct sc_agg_arena heap;      /* of the state */
    struct sc_frame saved;         /* one state as columns */
    struct sc_win_tree *tree;
    struct sc_win_sliding *sliding; /* of two stacks and multisets; else NULL */
    bool has_suffixes;              /* then `state` has the rows behind them, up to `to` */
    size_t kept_bytes;              /* of the heap, when it was last cleared up */
    unsigned char *prefixes;        /* state i has the first i * prefix_rows rows, or all that there are */
    uint64_t prefix_rows, n_prefixes;
    struct sc_agg_arena prefix_heap;
    /* Of large states, whose copies would not last: results. */
    struct sc_value value;          /* of the last frame, in value_mem */
    struct sc_arena value_mem;
    const struct sc_value **values; /* by row of the batch */
};
static inline size_t sc_win_state_bytes(const struct sc_agg_fn *f) { return (f->state_size + (size_t)7) & ~(size_t)7; }
struct sc_error *sc_win_reader_load(struct sc_winfn_state *s, struct sc_win_reader *r, uint64_t at);
/* Adds rows [from, to) to the state that `states` repeats. */
struct sc_error *sc_win_add(struct sc_winfn_state *s, struct sc_win_reader *r, void *const *states, uint64_t from, uint64_t to);
/* Makes the state `to` that of `from` with one more row. That may wait until sc_win_settle, which must come before either state or the
 * reader is used otherwise. */
struct sc_error *sc_win_extend_now(struct sc_winfn_state *s, struct sc_win_reader *r, const void *from, void *to, uint64_t row);
void sc_win_settle(struct sc_winfn_state *s);
static inline struct sc_error *sc_win_extend(struct sc_winfn_state *s, struct sc_win_reader *r, const void *from, void *to, uint64_t row) {
    struct sc_win_steps *steps = &s->agg->steps;
    if (steps->reader != r || row - r->at >= r->n || steps->n == s->cap) return sc_win_extend_now(s, r, from, to, row);
    steps->from[steps->n] = from;
    steps->to[steps->n] = to;
    steps->rows[steps->n++] = (uint32_t)(row - r->at);
    return NULL;
}

/* ---- sliding.c ---- */
struct sc_error *sc_win_sliding_open(struct sc_winfn_state *s);
void sc_win_sliding_close(struct sc_win_sliding *w); /* NULL is fine */
struct sc_error *sc_win_by_bag(struct sc_winfn_state *s, const struct sc_win_places *p, struct sc_frame *out, uint32_t c);
/* Writes the state of a frame with rows to `ret`, where it is complete after the next sc_win_suffixes_merge. */
struct sc_error *sc_win_by_suffixes(struct sc_winfn_state *s, uint64_t from, uint64_t to, uint64_t partition, void *ret);
struct sc_error *sc_win_suffixes_merge(struct sc_winfn_state *s);

/* ---- tree.c: states of every so many rows, of every so many of these, and so on ---- */
struct sc_error *sc_win_tree_build(struct sc_winfn_state *s, uint64_t from, uint64_t to); /* a partition */
struct sc_error *sc_win_tree_add(struct sc_winfn_state *s, uint64_t from, uint64_t to);   /* a frame in it, to a->state */
void sc_win_tree_free(struct sc_winfn_state *s);

#endif
