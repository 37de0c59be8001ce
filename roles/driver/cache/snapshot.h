/* Where the partitions of a dataset lie at one time. Counted and immutable: a statement holds the snapshot that it was
 * planned with, and executors free a stage's shards when no snapshot refers to them. Private to the directory. */
#ifndef SC_CACHE_SNAPSHOT_H
#define SC_CACHE_SNAPSHOT_H

#include "dataset.h"

/* A job that fills a dataset, as it was planned. */
struct sc_fill {
    struct sc_query query;
    struct sc_topology topology;
    struct sc_digest digest;  /* of its plans and inputs, if its tasks can be repeated one by one; else zero */
    bool has_reordered_input; /* while it ran, rows that it reads were computed again in another order */
    uint32_t n_pinned;        /* partitions, if its result is pinned; else 0 */
    double rows;              /* estimated, as is: */
    uint64_t *distinct;       /* by column; 0: unknown */
};

struct sc_dataset_snapshot {
    struct sc_shared shared;
    struct sc_relation relation;
    struct sc_topology topology;
    struct sc_digest digest;
    uint32_t origin;     /* the stage that last computed all shards; equal in snapshots that repairs have made of it */
    bool is_determinate; /* a repair gives a shard the same rows */
    uint32_t layout;
    uint32_t n_shards;
    struct sc_retained_shard *shards;
    struct sc_shared **stages; /* by shard, each with a reference: what keeps it on its executor */
};

/* Of a job that has finished; the shards of tasks that it did not run are those of `old`. Takes over the job's shards,
 * also when it fails. */
struct sc_error *sc_snapshot_new(const struct sc_dataset *d, const struct sc_fill *fill, const struct sc_retained *job,
                                 const struct sc_dataset_snapshot *old, struct sc_dataset_snapshot **ret);

#endif
