/* Joins. Private to join/.
 *
 * The protocol: children[1] is built, children[0] is probed.
 *
 *  1. Build (build.c). Threads collect rows of the build side, each in pages of its own: hash, keys, the columns that anyone
 *     needs. Full pages are unpinned, so a build side larger than memory is on disk by the time it is complete.
 *  2. When all have come, one thread decides. Fits memory: pages are pinned, a directory is made and threads insert the
 *     rows of a few pages at a time into its chains, by atomic exchange, or range by range (radix.h). Does not fit: threads spread the rows over
 *     partitions by hash, and no directory is made. Either way keys are noted as bits by value or by hash (filter.c): scans that
 *     the probe side begins with wait for them, and leave out rows that look for nothing.
 *  3. Probe (probe.c). The table is read-only but for one byte a row, "has met a match", which joins that keep rows of the
 *     build side set. For a partitioned table every probe row is put into the partition of its hash instead.
 *  4. The rest (rest.c), when no thread probes any more: rows of the build side without a match (or with one, for
 *     RIGHT_SEMI), page by page; or, partition by partition, a join of its own with the same code. A partition that still
 *     does not fit is built in pieces, each probed with all of the partition's rows; what is known of a probe row between
 *     pieces is one bit.
 *
 * A row begins with 8 bytes that hold its hash until it is inserted and the next row of its chain after that. Chains hang
 * on a directory, which is a hash table (hash/table.h). All rows of a chain have the same key.
 * A string key that comes as codes of a dictionary looks up each value once (codes.c).
 * A nested loop join has no directory: every build row is compared with every probe row, page by page.
 * Where the plan names a search by the condition, and keys are missing or shared by many rows, the directory is an index: search.h.
 * Sides that do not fit but come in the order of a key need no partitions: merge.h. */
#ifndef SC_EXECUTOR_JOIN_H
#define SC_EXECUTOR_JOIN_H

#include "roles/executor/operators/frame.h"
#include "roles/executor/operators/hash/table.h"
#include "roles/executor/operators/operator.h"

#define SC_JOIN_WAYS_MAX 256u
#define SC_JOIN_MET 8u /* offset of the byte that says "has met a match", where the join type needs it */

struct sc_join_col {
    uint32_t out; /* column of (left, right) */
    uint32_t row; /* column of the build rows' layout; unused for left columns */
};

struct sc_join_cols {
    struct sc_join_col *left, *right;
    uint32_t n_left, n_right;
};

struct sc_join_dir {
    struct sc_hash_table table;
    bool chained;      /* some slot has several rows */
    bool is_large;     /* its rows exceed the core's cache */
    struct sc_join_radix *radix; /* while it is filled; may be NULL */
    struct sc_join_index *index; /* instead of all the above (search.h); or NULL */
    struct sc_merge *merge;      /* likewise */
};

struct sc_join_pages { /* pinned build rows */
    struct sc_join_page {
        unsigned char *first;
        uint32_t n;
    } *v;
    size_t n, cap;
    uint64_t rows;
};

struct sc_join_side { /* of a thread, while building */
    struct sc_rows rows;
    uint64_t null_keys;
    int64_t *min, *max; /* per key, of integers */
};

struct sc_join {
    struct sc_node node;
    uint8_t type;          /* enum sc_join_type */
    bool loop, null_aware; /* loop: no directory; a join without keys ceases to be one when it gets one for its condition */
    bool met;              /* rows have the byte at SC_JOIN_MET */
    bool filter_only;      /* as in the plan: it has no directory */
    bool must_fit;         /* it is built for sharing, so it does not spill … */
    bool is_too_large;     /* … and this says that it would have had to */
    struct sc_join_broadcast *broadcast; /* whose the rows, directory and filter bits are (broadcast.h); NULL: its own */
    bool *integer;         /* per key */
    struct sc_key_filter *filters;
    uint32_t n_keys, n_left, n_right;
    const bool *null_safe; /* NULL: none */
    struct sc_program *left_keys, *right_keys, *condition;
    const struct sc_join_search *searches[2]; /* by the condition, as planned: the second serves if the first declines */
    uint32_t n_searches;
    const struct sc_layout *layout; /* of build rows: keys, then other columns */
    uint32_t *stored;               /* right's column for each of the layout behind the keys */
    struct sc_join_cols out, early; /* columns that come out, without those that the condition needs before: `early` */
    struct sc_join_side *sides;     /* by thread number */
    /* When the build side is complete. */
    uint64_t rows;     /* of the build side that are kept */
    bool any;          /* the build side had rows at all … */
    bool null_key;     /* … and one with a null key */
    bool *has_null;    /* per column of the layout */
    struct sc_join_dir dir;
    uint32_t ways;     /* 0: in memory; else partitions, a power of two */
    struct sc_rows *build_parts, *probe_parts; /* [thread * ways + partition] */
    const struct sc_layout *probe_layout;      /* of probe rows that wait: hash, the columns that are read */
    uint32_t *probe_cols;                      /* left's column for each */
};

/* Does the join put out pairs, as they are found? Rows of the probe side without one, at the end of their batch? */
static inline bool sc_join_gives_pairs(uint8_t t) {
    return t == SC_JOIN_INNER || t == SC_JOIN_LEFT || t == SC_JOIN_RIGHT || t == SC_JOIN_FULL || t == SC_JOIN_SINGLE;
}
static inline bool sc_join_keeps_left(uint8_t t) { return t == SC_JOIN_LEFT || t == SC_JOIN_FULL || t == SC_JOIN_SINGLE; }
static inline bool sc_join_keeps_right(uint8_t t) {
    return t == SC_JOIN_RIGHT || t == SC_JOIN_FULL || t == SC_JOIN_RIGHT_SEMI || t == SC_JOIN_RIGHT_ANTI;
}
static inline uint32_t sc_join_way(const struct sc_join *j, uint64_t hash) { return (uint32_t)(hash >> 8) & (j->ways - 1); }

/* ---- build.c ---- */
/* Moves the build rows of one thread into partitions. */
struct sc_error *sc_join_spread(struct sc_join *j, uint32_t thread);

/* ---- broadcast.c ---- */
void sc_join_leave_broadcast(struct sc_join_broadcast *b);

/* ---- dir.c ---- */
struct sc_error *sc_join_pages_add(struct sc_arena *a, struct sc_join_pages *to, const struct sc_rows *r, uint32_t page);
size_t sc_join_dir_bytes(const struct sc_join *j, uint64_t rows); /* about */
/* Makes d->index of these pinned rows; none where keys tell rows apart well enough. */
struct sc_error *sc_join_dir_of_condition(struct sc_join *j, const struct sc_join_pages *pages, struct sc_join_dir *d);
/* Room for the rows of these pinned pages, by key when `min` and `max` allow it (min > max: unknown). */
struct sc_error *sc_join_dir_init(struct sc_join_dir *d, struct sc_join *j, const struct sc_join_pages *pages, int64_t min, int64_t max);
void sc_join_dir_free(struct sc_join_dir *d, struct sc_account *mem);
static inline bool sc_join_dir_is_direct(const struct sc_join_dir *d) { return d->table.mode == SC_HASH_ARRAY; }
struct sc_join_entry {
    uint32_t tag, id;
};
/* Those of a page's rows [from, end) that can be found, for one block of them. Returns how many. Each row is a chain of its own then. */
uint32_t sc_join_dir_entries(const struct sc_join_dir *d, const struct sc_join *j, uint64_t page, uint32_t from, uint32_t end, struct sc_join_entry *ret);
/* Inserts a block of them. Those that would reach the bucket `end` move to the front instead; returns how many. */
#define SC_JOIN_ANY_BUCKET UINT64_MAX
uint32_t sc_join_dir_add(struct sc_join_dir *d, const struct sc_join *j, struct sc_join_entry *entries, uint32_t n, uint64_t end, bool shared);
/* Inserts the n rows of a page, which is the table's with this number, from 0. `shared`: other threads do so, too. */
void sc_join_dir_insert(struct sc_join_dir *d, const struct sc_join *j, uint64_t page, uint32_t n, bool shared);
/* For each i < n, at most SC_HASH_BLOCK_ROWS, whose key is there: rows[k] = sel[i], heads[k] = its first row, which is in the cache then. Returns how many. */
uint32_t sc_join_dir_look(const struct sc_join_dir *d, const struct sc_join *j, const struct sc_vec *keys, const uint32_t *sel,
                          uint32_t n, uint32_t *rows, unsigned char **heads);

/* Compares the keys of n pairs. Returns the first that differs, or n. */
uint32_t sc_join_compare(const struct sc_join *j, const struct sc_vec *keys, const uint32_t *rows, unsigned char *const *heads, uint32_t n, bool *differs);

static inline uint64_t sc_join_hash(const unsigned char *row) { return *(const uint64_t *)(const void *)row; } /* until it is inserted */

/* A null in a key that is not null-safe. */
static inline bool sc_join_is_never_found(const struct sc_join *j, const unsigned char *row) {
    for (uint32_t k = 0; k < j->n_keys; k++)
        if (j->has_null[k] && sc_row_null(&j->layout->cols[k], row) && !(j->null_safe && j->null_safe[k])) return true;
    return false;
}

static inline unsigned char *sc_join_next(const unsigned char *row) { /* of its chain */
    return (unsigned char *)(uintptr_t) * (const uint64_t *)(const void *)row;
}

/* ---- codes.c ---- */
/* What the values of one dictionary find in a directory that is not direct. */
struct sc_join_codes {
    uint64_t id; /* of the dictionary */
    uintptr_t *heads;
    uint32_t cap;
};
bool sc_join_codes_begin(struct sc_join_codes *c, const struct sc_vec *key); /* false: no such key, or no memory */
void sc_join_codes_free(struct sc_join_codes *c);
/* As sc_join_dir_look, for any number of rows whose key is not null. */
uint32_t sc_join_codes_look(struct sc_join_codes *c, const struct sc_join_dir *d, const struct sc_join *j, const struct sc_vec *key, const uint32_t *sel,
                            uint32_t n, uint32_t *rows, unsigned char **heads);

/* ---- filter.c ---- */
/* Room for the filters' bits, when the build side is complete; and the bits of up to SC_JOIN_FILTER_ROWS rows. */
#define SC_JOIN_FILTER_ROWS 256u
struct sc_error *sc_join_filters_init(struct sc_join *j);
void sc_join_filters_fill(struct sc_join *j, unsigned char *const *rows, uint32_t n);
/* Of a pinned page. ALONE: no other thread fills a Bloom filter, where atomic operations would take most of the time. */
enum { SC_FILL_EXACT = 1, SC_FILL_BLOOM = 2, SC_FILL_ALL = 3, SC_FILL_ALONE = 4 };
void sc_join_filters_fill_page(struct sc_join *j, const struct sc_rows *r, uint32_t page, unsigned how);
bool sc_join_has_bloom(const struct sc_join *j);
void sc_join_filters_free(struct sc_join *j);

/* ---- probe.c ---- */
struct sc_error *sc_join_frame_init(const struct sc_join *j, struct sc_arena *mem, struct sc_frame *ret); /* left's columns, right's, the mark */
/* Puts what the condition reads of n build rows into such a frame. */
struct sc_error *sc_join_frame_load(const struct sc_join *j, struct sc_frame *frame, unsigned char *const *rows, uint32_t n);
struct sc_join_probe;
struct sc_error *sc_join_probe_new(struct sc_join *j, struct sc_join_probe **ret);
void sc_join_probe_free(struct sc_join_probe *p);
/* Probes another directory than the join's own, in several passes: found[row of the batch] is kept from pass to pass, and rows
 * that depend on it come out in the last. */
void sc_join_probe_pass(struct sc_join_probe *p, const struct sc_join_dir *d, uint64_t *found, bool last);
struct sc_error *sc_join_probe_push(struct sc_join_probe *p, struct sc_batch *in, struct sc_batch **out, enum sc_flow *flow);
extern const struct sc_transform_fns sc_join_transform;

/* ---- rest.c ---- */
extern const struct sc_source_fns sc_join_rest;

#endif
