/* Datasets: numbered partitions that outlive a job, held by executors and read where they lie.
 *
 * A dataset starts empty. sc_dataset_read fills it on first use, once however many statements ask, and computes again
 * what was lost with an executor; it returns a relation over the partitions as they lie then. A job that meets a loss
 * later waits for a repair (repair.h). Failing that, it ends with DATASET_LOST, and its statement reads the dataset
 * again (sc_dataset_should_retry).
 *
 * The rows come from the dataset's lineage: a plan that the reader brings (the cache), a DataFrame (a checkpoint), or
 * chunks that the driver holds (local data). The last two stand in analyzed plans as the relation `leaf`.
 *
 * Counted (sc_shared_ref, sc_shared_unref) and thread-safe. The last reference frees the rows everywhere, and must be
 * gone before the runner stops. */
#ifndef SC_CACHE_DATASET_H
#define SC_CACHE_DATASET_H

#include <pthread.h>

#include "fingerprint.h"
#include "roles/driver/session/dataframe.h"

struct sc_run; /* session/run.h */

enum sc_lineage_kind {
    SC_LINEAGE_PLAN,
    SC_LINEAGE_DATAFRAME, /* until the dataset is first complete; nothing can be computed again after that */
    SC_LINEAGE_CHUNKS,
    SC_LINEAGE_SUBPLAN, /* an optimized plan, which reads other datasets as they lie now: only for one job */
    SC_LINEAGE_OWNER,   /* a plan that only one statement can run (materialize.h) */
};

struct sc_dataset_owner {
    atomic_bool is_wanted; /* to run the plan again; it needs no lock */
    uint64_t n_runs;
    struct sc_error *failure; /* of the latest */
    bool is_failure_known, has_left;
};

struct sc_dataset {
    struct sc_shared shared;
    struct sc_runner *runner;
    uint32_t number;
    struct sc_relation leaf;   /* its name and columns, without any rows */
    struct sc_option identity; /* the leaf's only option: equal for datasets with the same rows */
    struct sc_retention retention;
    const struct sc_storage *storage; /* of retention.directory, which is removed with the dataset; NULL: it is not */
    const struct sc_option *options;  /* among them those of that directory's storage; borrowed */
    uint32_t n_options;
    enum sc_lineage_kind lineage;
    bool keeps_source; /* SC_LINEAGE_DATAFRAME: also when it is complete, so lost rows can be computed again */
    uint32_t n_chunk_splits;
    struct sc_split *chunk_splits; /* SC_MEDIUM_INLINE */

    pthread_mutex_t lock; /* of all below */
    pthread_cond_t changed;
    bool is_filling;                      /* only the statement that has set it changes the snapshot */
    struct sc_dataframe *source;          /* with a reference */
    struct sc_dataset_snapshot *snapshot; /* likewise; NULL: it was never filled */
    struct sc_dataset_owner owner;
};

/* With SC_LINEAGE_PLAN and SC_RETAIN_MEMORY; the caller may change these before it shares the dataset. Name and schema
 * are copied; an empty name becomes a number. */
struct sc_error *sc_dataset_new(struct sc_cache *c, struct sc_str name, const struct sc_schema *schema,
                                struct sc_dataset **ret);
/* The dataset whose `leaf` this is, or a copy of; NULL: it is another relation. */
struct sc_dataset *sc_dataset_of_leaf(const struct sc_relation *r);

enum sc_read_mode {
    SC_READ_FILL,
    SC_READ_AS_IS, /* for EXPLAIN: runs no job, and a dataset that is not filled has only an estimated size */
};

/* `plan`: analyzed for SC_LINEAGE_PLAN and for the owner, optimized for SC_LINEAGE_SUBPLAN; else NULL. The
 * statement's result holds *ret. */
struct sc_error *sc_dataset_read(struct sc_run *x, struct sc_dataset *d, const struct sc_logical *plan,
                                 enum sc_read_mode mode, const struct sc_relation **ret);
/* For EXPLAIN: the job that would fill a dataset from an optimized plan. */
struct sc_error *sc_dataset_plan_as_is(struct sc_run *x, const struct sc_logical *optimized, struct sc_query *ret);

struct sc_losses {      /* of one job's attempts; zero at first */
    uint64_t furthest;  /* the most tasks that one has finished */
    unsigned n_in_vain; /* since that one */
};

/* After a job has failed with *e: should it be planned and run again? Then *e is freed. An attempt that has finished
 * more tasks than any before is progress, and only those since then count. So a job outlives any number of losses while
 * it gets further, and ends all the same, since it has only so many tasks. */
bool sc_dataset_should_retry(struct sc_error **e, struct sc_losses *losses);

/* ---- bind.c ---- */

/* The analyzed plan with its cached subplans and its leaf datasets replaced by relations over their partitions. */
struct sc_error *sc_datasets_bind(struct sc_run *x, const struct sc_logical *plan, enum sc_read_mode mode,
                                  const struct sc_logical **ret);
/* The same for the lineage of a cached plan: the plan as a whole is not replaced. */
struct sc_error *sc_datasets_bind_below(struct sc_run *x, const struct sc_logical *plan, enum sc_read_mode mode,
                                        const struct sc_logical **ret);

/* ---- local.c: rows that the driver holds ---- */

struct sc_local_rows;
/* `schema` is copied. */
struct sc_error *sc_local_rows_new(struct sc_session *s, const struct sc_schema *schema, struct sc_local_rows **ret);
struct sc_error *sc_local_rows_add(struct sc_local_rows *l, const struct sc_batch *b); /* copies the selected rows */
/* A reference to the dataset of all rows; only sc_local_rows_free may follow. */
struct sc_error *sc_local_rows_end(struct sc_local_rows *l, struct sc_dataset **ret);
void sc_local_rows_free(struct sc_local_rows *l); /* NULL is fine */

#endif
