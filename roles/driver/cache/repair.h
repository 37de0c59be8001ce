/* Jobs that go on when datasets that they read lose shards. The statement computes these again, and tells the job where
 * they lie now. If that fails, or the rows may be others, the job ends with DATASET_LOST. On the statement's thread. */
#ifndef SC_CACHE_REPAIR_H
#define SC_CACHE_REPAIR_H

#include "roles/driver/session/run.h"

/* The `run` of the session's runner, with the session's settings and the statement's cancellation. */
struct sc_error *sc_run_repairing(struct sc_run *x, const struct sc_query *q, struct sc_job_origin origin,
                                  struct sc_cursor **ret);

/* For a job that waits: sets repair->answer, in the statement's arena. True: the rows of some shard have another order
 * than the job was planned with. */
bool sc_repair_inputs(struct sc_run *x, struct sc_job_repair *repair);

#endif
