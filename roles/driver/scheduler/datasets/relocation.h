/* How a job goes on after shards that it reads were lost (sc_sched_job.awaits_repairs). One thread, the scheduler's.
 *
 * The action `lacks_shards` tells the job's owner, who asks what is lost, computes it in another job, and answers with
 * sc_sched_relocate. Until then the job is not planned further, so the owner may use the arena of its query. It may
 * also end in the meantime. */
#ifndef SC_SCHEDULER_RELOCATION_H
#define SC_SCHEDULER_RELOCATION_H

#include "base/vec.h"
#include "base/clock.h"
#include "roles/common/plan/dataset.h"

struct sc_conf;
struct sc_sched; /* ../scheduler.h */

struct sc_shard_ids {
    struct sc_shard_id *v;
    size_t n, cap;
};

/* A shard that the job's plan names, and another with the same rows. */
struct sc_shard_move {
    struct sc_shard_id from, to;
    uint32_t executor;
    uint32_t n_partitions; /* of each of the next two; 0: every partition has the same rows in the same order */
    const struct sc_shard_partition *before, *after;
};

struct sc_relocation {
    SC_VEC(struct sc_shard_move) moves; /* borrowed until the job is released; they replace earlier ones of a shard */
    bool has_failed;                    /* the job ends with DATASET_LOST */
};

/* Those that tasks wait for, as the plan names them; some may be listed twice. *ret lies in `a`. */
struct sc_error *sc_sched_lost_shards(struct sc_sched *s, uint32_t job, struct sc_arena *a, struct sc_shard_ids *ret);
/* `settings` replace those of sc_sched_job. The job ends with DATASET_LOST if a task cannot use the new shards, and
 * `lacks_shards` is called again if some are still missing. */
void sc_sched_relocate(struct sc_sched *s, sc_ms now, uint32_t job, const struct sc_relocation *r,
                       const struct sc_conf *settings);

#endif
