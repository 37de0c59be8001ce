/* The output of a task whose rows are retained: they become a shard, in the store or in a file. */
#ifndef SC_EXECUTOR_DATASET_WRITER_H
#define SC_EXECUTOR_DATASET_WRITER_H

#include "roles/executor/task/task.h"
#include "store.h"

/* A partition that no repartitioning has made ends with the chunk that reaches either. */
#define SC_PARTITION_ROWS ((uint64_t)1 << 16)
#define SC_PARTITION_BYTES ((uint64_t)32 << 20)
/* Partitions get more rows before a shard has more of them than this, since each is a split in every reader's plan. */
#define SC_SHARD_PARTITIONS 4096u

struct sc_shard_spec { /* what it points to is borrowed until the writer is freed */
    struct sc_shard_group *group;
    struct sc_shard_id id;
    struct sc_retention retention;
    const struct sc_storage *storage;
    const struct sc_cancel *cancel;
    const struct sc_plan *root;
    const struct sc_split *splits; /* the task's; NULL: those of the plan */
    uint32_t n_splits;
    uint32_t width;
};

struct sc_shard_writer;
struct sc_error *sc_shard_writer_new(const struct sc_shard_spec *spec, struct sc_shard_writer **ret);
struct sc_task_output *sc_shard_writer_output(struct sc_shard_writer *w);
/* All rows have come: makes the shard readable. The manifest is the writer's. */
struct sc_error *sc_shard_writer_commit(struct sc_shard_writer *w, struct sc_manifest *ret);
void sc_shard_writer_free(struct sc_shard_writer *w); /* with what was not committed; NULL is fine */

#endif
