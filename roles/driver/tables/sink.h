/* Streaming sinks. After a crash the last batch may come again, with the same ID and the same input. */
#ifndef SC_STREAMING_SINK_H
#define SC_STREAMING_SINK_H

#include "roles/driver/streaming/query.h"
#include "roles/driver/session/run.h"

struct sc_stream_sink {            /* the first member of a sink's state */
    const char *description;       /* as in Spark's progress reports */
    bool has_temporary_checkpoint; /* the query may run without a checkpointLocation */
    /* Runs the analyzed plan to its end, exactly once and whole, since that also advances the query's state; or not at
     * all if it has this batch already, and then it sets *ret_rows to SC_SINK_SKIPPED. Else *ret_rows is the number of
     * rows, or stays -1. `x` is as in source.h. On the query's thread. */
    struct sc_error *(*add_batch)(struct sc_stream_sink *s, struct sc_run *x, int64_t batch_id,
                                  const struct sc_logical *plan, int64_t *ret_rows);
    void (*close)(struct sc_stream_sink *s); /* frees it; on any thread */
    bool cannot_recover;                     /* the checkpoint must be new */
    /* Makes the sink's table known to the user's session, once nothing can refuse the query any more. May be NULL. */
    struct sc_error *(*publish)(struct sc_stream_sink *s, struct sc_session *user, const struct sc_cancel *cancel);
    int64_t next_batch_id; /* when it was opened: it skips the batches before this one */
    bool takes_origin;     /* the plan may have one more column, that of sc_logical_append_origin */
};

#define SC_SINK_SKIPPED (-2)

/* Checks the mode and the options. `x` is a statement of the user's session, which ends soon after; `spec` outlives
 * the sink. The options include checkpointLocation, which is not the sink's. */
typedef struct sc_error *sc_sink_open(struct sc_run *x, const struct sc_stream_spec *spec, struct sc_stream_sink **ret);

/* batch.c. Has a job failed because a file is not as it was listed? If add_batch returns that, the batch is repeated.
 */
bool sc_stream_is_stale(const struct sc_error *failure);

/* Runs the plan and counts its rows. */
struct sc_error *sc_sink_discard(struct sc_run *x, const struct sc_logical *plan, int64_t *ret_rows);

#define SC_SINK(name, open) sc_sink_open open;
#include "sinks.def"
#undef SC_SINK

#endif
