/* Sorting. For sort/, and for window/ and repartition/, which read rows in order too.
 *
 * Threads collect rows: their place in the input's order, the sort keys, the columns that anyone reads. Rows are sorted by
 * addresses beside keys in normal form: words that compare as unsigned numbers in the order wanted, whatever the types,
 * directions and nulls (keys.c). Long strings are cut there; then rows decide. Last comes the place in the input, so the
 * order is total, sorts are stable, and it is the same whatever thread read a row.
 *
 *   sort.c   rows in; a thread that holds more than its share of memory sorts what it has and writes it in order: a run.
 *            TOPN instead drops, now and then, all but the best, and from then on refuses what cannot be among them.
 *   bound.c  what TOPN refuses, told to the scan.
 *   first.c  a window that wants the first rows of each partition: the others are dropped, then refused, likewise.
 *   leaders.c  for the same windows, a hash table of partitions refuses rows without any sorting.
 *   merge.c  rows out. In memory: ranges of the whole order are morsels, merged from the threads' sorted lists side by
 *            side. From runs likewise, page by page.
 *   fences.c the sparse index of each run, by which those ranges are chosen and found.
 *   runs.c   more runs than memory has pages for, on all threads at once, are merged into fewer first. */
#ifndef SC_EXECUTOR_SORT_H
#define SC_EXECUTOR_SORT_H

#include "base/vec.h"
#include "roles/executor/operators/frame.h"
#include "roles/executor/operators/operator.h"

#define SC_SORT_SEQ 0u /* offset of the place in the input, 8 bytes */
#define SC_SORT_RUN_BATCH 512u /* rows of a run that are looked at together */

static inline uint64_t sc_sort_position(const unsigned char *row) {
    uint64_t position;
    memcpy(&position, row + SC_SORT_SEQ, sizeof position);
    return position;
}

struct sc_sort_col {
    uint32_t row;      /* column of the row layout: the first ones are the keys */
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

/* A row to be sorted: `words` words of key, its place in the input, its address. */
static inline uint32_t sc_sort_stride(const struct sc_sort_form *f) { return f->words + 2; }

/* The normal form for columns with these properties: per key, has any row null, and how long are its strings? */
struct sc_error *sc_sort_form_new(struct sc_arena *a, const struct sc_layout *l, const struct sc_sort_col *keys, uint32_t n_keys,
                                  const bool *has_null, const uint32_t *max_len, struct sc_sort_form *ret);
/* Entries for n rows. */
void sc_sort_encode(const struct sc_sort_form *f, unsigned char *const *rows, uint32_t n, uint64_t *entries);
/* A word for each row, from a fitted vector of the first key: one with the greater word comes later. */
void sc_sort_first_words(const struct sc_sort_form *f, const struct sc_vec *v, const uint32_t *sel, uint32_t n, uint64_t *words);
uint64_t sc_sort_value_word(const struct sc_sort_form *f, enum sc_phys phys, const struct sc_value *v); /* of one value, or null */
uint64_t sc_sort_entry_word(const struct sc_sort_form *f, const uint64_t *entry);
uint64_t sc_sort_float_word(double d); /* in SQL's order */
bool sc_sort_word_exact(enum sc_phys phys, uint64_t word); /* do no two values have it? */
/* Key k of rows sel[i], from a fitted vector, into zeroed entries that have nothing but the key's words; its bytes are in order of
 * memory until sc_sort_encoded has had them. */
void sc_sort_encode_key(const struct sc_sort_form *f, uint32_t k, const struct sc_vec *v, const uint32_t *sel, uint32_t n, uint64_t *keys);
void sc_sort_encoded(const struct sc_sort_form *f, uint32_t n, uint64_t *keys);
bool sc_sort_less(const struct sc_sort_form *f, const uint64_t *a, const uint64_t *b);
void sc_sort_entries(const struct sc_sort_form *f, uint64_t *entries, uint64_t n);
static inline unsigned char *sc_sort_row(const struct sc_sort_form *f, const uint64_t *entry) {
    return (unsigned char *)(uintptr_t)entry[f->words + 1];
}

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
    uint64_t *entries; /* sorted; NULL until all have come */
    uint64_t n;
    size_t entries_bytes;
    struct sc_sort_run *runs;
    uint32_t *max_len;       /* per key: longest string */
    uint64_t *worst;         /* TOPN: the last of the best, as its key's words and its place; NULL: fewer have come */
    uint64_t thin_at;        /* `first`: rows from which it pays to drop some */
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
    /* When all rows have come. */
    struct sc_arena mem;
    struct sc_sort_form form;
    bool *has_null;   /* per column of the layout */
    bool from_runs;
    uint32_t n_runs;
    const unsigned char **splitters; /* from runs: the first row of each morsel but the first */
    struct sc_sort_run **joins; /* lists of runs, each of which is to become one */
    uint32_t n_joins;
    uint64_t rows, morsels;
    uint32_t longest; /* part with the most rows: its entries at i * n / morsels divide the whole order */
};
#define SC_SORT_NOWHERE UINT32_MAX
#define SC_SORT_TOPN_MAX ((uint64_t)1 << 32) /* more wanted rows than this are sorted like any others */

/* bound.c: any thread. */
uint64_t sc_sort_bound(const struct sc_sort *op);
void sc_sort_bound_lower(struct sc_sort *op, uint64_t to);

/* The normal form for the rows that a thread has now, in `a`. */
struct sc_error *sc_sort_part_form(struct sc_sort *op, struct sc_sort_part *p, struct sc_arena *a, struct sc_sort_form *ret);
/* Sorts a thread's rows, which are then pinned: p->entries. */
struct sc_error *sc_sort_part_sort(struct sc_sort *op, struct sc_sort_part *p, const struct sc_sort_form *f);
/* Turns a thread's rows into a run on disk, or wherever the memory manager keeps it. */
struct sc_error *sc_sort_part_write(struct sc_sort *op, struct sc_sort_part *p);
void sc_sort_part_free(struct sc_sort *op, struct sc_sort_part *p); /* its rows and entries */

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

/* By the first n keys, in their order: as strcmp; and how many of them are equal before the first that is not. */
int sc_sort_compare(const struct sc_sort_form *f, const unsigned char *x, const unsigned char *y, uint32_t n);
uint32_t sc_sort_rows_common(const struct sc_sort_form *f, const unsigned char *x, const unsigned char *y, uint32_t n);
/* The latter for entries: rows are looked at only where the normal form does not say all. */
uint32_t sc_sort_common(const struct sc_sort_form *f, const uint64_t *a, const uint64_t *b);

/* The first n_cols output columns of n sorted rows; those that nobody reads are left as they are. */
struct sc_error *sc_sort_columns(const struct sc_sort *op, unsigned char *const *rows, uint32_t n, uint32_t n_cols, struct sc_frame *out);

/* Sorted rows of a complete sorter, one range of the order (a morsel) after another. */
struct sc_sort_cursor;
struct sc_sort_reader {
    struct sc_sort *op;
    struct sc_arena *mem;
    uint32_t batch;
    unsigned char **rows;
    struct sc_sort_cursor *all, **heap; /* those with rows left, the smallest first */
    uint32_t n_all, n;
    uint64_t left; /* rows of the range when it began; unknown (0) when they come from runs */
    const uint64_t *last; /* entry that was taken last, of those in memory */
};
struct sc_error *sc_sort_reader_open(struct sc_sort_reader *r, struct sc_sort *op, struct sc_arena *mem, uint32_t batch);
void sc_sort_reader_close(struct sc_sort_reader *r); /* zeroed is fine */
/* Only these runs. */
struct sc_error *sc_sort_reader_runs(struct sc_sort_reader *r, struct sc_sort *op, struct sc_arena *mem, uint32_t batch, struct sc_sort_run *runs);
/* Range m; rows that agree in the first `whole` keys belong to the same. */
struct sc_error *sc_sort_reader_begin(struct sc_sort_reader *r, uint64_t m, uint32_t whole);
/* Entries from[t] up to to[t] of each thread's part; for a sorter that has all its rows in memory. */
void sc_sort_reader_slice(struct sc_sort_reader *r, const uint64_t *from, const uint64_t *to);
/* Does the row, which may be a fence, come before the first one of a range? `arg` is the caller's. */
typedef bool sc_sort_precedes(const void *arg, const unsigned char *row, uint64_t range);
/* The same for a sorter with runs: of each, the rows that precede range + 1 but not `range`. */
struct sc_error *sc_sort_reader_slice_runs(struct sc_sort_reader *r, sc_sort_precedes *precedes, const void *arg, uint64_t range);
/* The next rows, up to max; 0 at the end. Those from runs are in memory until the next call. `common`, for rows that are all in memory, or NULL:
 * how many of its keys each one shares with the row before it, up to the first that differs; the range's first row shares none. */
struct sc_error *sc_sort_reader_take(struct sc_sort_reader *r, uint32_t max, unsigned char **rows, uint32_t *common, uint32_t *ret_n);

#endif
