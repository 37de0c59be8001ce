/* Datasets, as driver and executors speak of them: rows that outlive the job that computed them.
 *
 * The tasks of a job's last stage may retain their rows instead of returning them. What one task retains is a shard: a
 * list of chunks, which its manifest groups into partitions. Later plans read the partitions through a scan whose
 * format is SC_DATASET_FORMAT and whose splits are one partition each.
 *
 * A chunk is up to SC_BATCH_ROWS_MAX rows, little-endian:
 *
 *     u32 rows | u32 length of each column | each column as a block of its own (column/block.h)
 *
 * Nothing here outlives an application, so none of it is versioned. All functions are pure. */
#ifndef SC_PLAN_DATASET_H
#define SC_PLAN_DATASET_H

#include "query.h"
#include "scan.h"
#include "roles/common/column/block.h"

#define SC_DATASET_FORMAT "dataset"

/* Options of a dataset's relation and scan. */
#define SC_DATASET_COLUMNS "columns"       /* how many its chunks have */
#define SC_DATASET_PARTITIONS "partitions" /* their number if a repartitioning made them; 0: the engine chose them */
#define SC_DATASET_SORTED "sorted"         /* "true": the order of its rows is that of a sort */
#define SC_DATASET_LAYOUT "layout"         /* changes whenever a partition may hold other rows than before */
#define SC_DATASET_SHUFFLED "shuffled"     /* 1: a shard that is computed again may have its rows in another order */

enum sc_retention_level {
    SC_RETAIN_NOTHING,
    SC_RETAIN_MEMORY,  /* on the executor: in memory while there is room, then on disk */
    SC_RETAIN_DISK,    /* on the executor's disk */
    SC_RETAIN_FILES,   /* in a directory that every executor can read */
    SC_RETAIN_SCRATCH, /* as MEMORY, for one statement. No program sees its partitions, so they are small */
    SC_RETAIN_COUNT
};

struct sc_retention {
    enum sc_retention_level level;
    const char *directory; /* SC_RETAIN_FILES: it exists */
};

struct sc_shard_id {
    uint32_t stage, stage_attempt, task, attempt; /* as control messages number them */
};

static inline bool sc_shard_id_eq(const struct sc_shard_id *a, const struct sc_shard_id *b) {
    return !memcmp(a, b, sizeof *a);
}

/* The file of a shard that is retained in `directory`. In `a`; NULL: out of memory. */
const char *sc_shard_path(struct sc_arena *a, const char *directory, const struct sc_shard_id *id);

/* A task's share of its stage's input: splits and shuffle partitions [from, to). */
struct sc_task_share {
    uint32_t split_from, split_to, part_from, part_to;
    uint32_t union_branch;       /* 1 + the root of the only branch of a union that it runs; 0: it runs all */
    uint32_t skew_input;         /* 1 + the stage of whose partition it reads only the rows … */
    uint32_t skew_from, skew_to; /* … that come from these splits; 0: it reads all */
};

/* ---- manifests ---- */

struct sc_shard_partition {
    uint32_t number;       /* if it is stated, or a piece of a pinned one; else 0 */
    uint64_t first, count; /* chunks of the shard; in a file, bytes */
    uint64_t rows, bytes;
};

struct sc_shard_column {
    uint64_t nulls;
    bool has_range; /* its values are integers as stored, all within [min, max], and there is at least one */
    int64_t min, max;
};

struct sc_manifest {
    uint32_t n_partitions, n_columns;
    struct sc_shard_partition *partitions; /* in the order of their rows */
    struct sc_shard_column *columns;
};

void sc_manifest_encode(struct sc_buf *b, const struct sc_manifest *m);
/* `bytes` are untrusted. */
struct sc_error *sc_manifest_decode(struct sc_arena *a, struct sc_str bytes, struct sc_manifest *ret);

/* ---- splits ---- */

enum sc_medium {
    SC_MEDIUM_EMPTY,    /* the partition has no rows */
    SC_MEDIUM_EXECUTOR, /* only a task on that executor can read it */
    SC_MEDIUM_FILE,
    SC_MEDIUM_INLINE, /* the split carries the chunks */
    SC_MEDIUM_COUNT
};

struct sc_dataset_split {
    enum sc_medium medium;
    struct sc_shard_partition partition; /* its number is that in the dataset */
    uint32_t executor;
    struct sc_shard_id shard;
    struct sc_str data; /* FILE: the path; INLINE: the chunks. Borrowed */
};

/* False: out of memory. */
bool sc_dataset_split_pack(struct sc_arena *a, const struct sc_dataset_split *from, struct sc_split *ret);
/* False: it is not a dataset's split. */
bool sc_dataset_split_unpack(const struct sc_split *from, struct sc_dataset_split *ret);

/* ---- chunks ---- */

static inline size_t sc_chunk_header_bytes(uint32_t n_columns) {
    return sizeof(uint32_t) * ((size_t)n_columns + 1);
}
/* Appends the selected rows of b. */
struct sc_error *sc_chunk_write(struct sc_buf *out, const struct sc_batch *b, enum sc_block_codec codec);

/* ---- plans ---- */

bool sc_plan_is_dataset_scan(const struct sc_plan *p);
/* Is there one anywhere below p? */
bool sc_plan_reads_dataset(const struct sc_plan *p);
/* An option of such a scan that is a count; 0 if it is missing or is not one. */
uint32_t sc_dataset_scan_count(const struct sc_scan *scan, const char *option);
/* The operator whose morsels the rows of p are still in. */
const struct sc_plan *sc_plan_morsel_source(const struct sc_plan *p);
/* How many partitions of a repartitioning the rows of p are in, directly or through a dataset; 0: they are in none. */
uint32_t sc_plan_partition_count(const struct sc_plan *p);
/* For the planner: above the numbers of all morsels that the rows of p are in; 0: they have no numbers, or are none. */
uint32_t sc_plan_morsel_count(const struct sc_plan *p);
/* Do the rows of p come in the order of a sort? */
bool sc_plan_is_sorted(const struct sc_plan *p);

#endif
