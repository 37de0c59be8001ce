/* Streaming queries: a thread that runs a DataFrame's plan on one range of offsets after another.
 *
 * A query is counted (sc_shared_ref, sc_shared_unref), and every function may be called from any thread. Stop it and
 * wait for its end before the last reference goes. */
#ifndef SC_STREAMING_QUERY_H
#define SC_STREAMING_QUERY_H

#include "base/buf.h"
#include "roles/driver/tables/sink.h"

struct sc_stream_query;

struct sc_stream_info {
    const char *id, *run_id; /* UUIDs; the first stays with the checkpoint. These three last as long as the query */
    const char *name;        /* NULL: none */
    const char *message;     /* static, or lasts as long as the query */
    bool is_active, is_data_available, is_trigger_active;
};

/* Does the plan read a streaming source? As in Spark, its subqueries do not count. */
bool sc_dataframe_is_streaming(const struct sc_dataframe *df);
struct sc_error *sc_output_mode_parse(struct sc_str text, enum sc_output_mode *ret); /* empty: append */

/* Checks the plan and opens the checkpoint and the sink; nothing runs yet. `user` is the session of the statement,
 * as in session.h, and is not kept. `own` is a copy of it that only the query's thread will use, with the engine's own
 * runner; the query frees it, also when this fails. */
struct sc_error *sc_stream_create(struct sc_session *user, struct sc_session *own, const struct sc_stream_spec *spec,
                                  const struct sc_cancel *cancel, struct sc_stream_query **ret);
/* Starts the thread, once. `ret_event` gets the JSON of SC_STREAM_STARTED, which the listener has had by then. */
struct sc_error *sc_stream_start(struct sc_stream_query *q, struct sc_buf *ret_event);
void sc_stream_stop(struct sc_stream_query *q); /* does not wait */
/* The token of all its jobs, which lasts as long as the query. */
const struct sc_cancel *sc_stream_token(const struct sc_stream_query *q);

struct sc_stream_info sc_stream_info(struct sc_stream_query *q);
/* Waits until the query has ended and released its checkpoint, for at most timeout_ms if that is not negative. The
 * only error is the cancellation. `cancel` may be NULL. */
struct sc_error *sc_stream_wait(struct sc_stream_query *q, sc_ms timeout_ms, const struct sc_cancel *cancel,
                                bool *ret_has_ended);
/* Waits until all that the sources have now is in the sink, or the query has ended. Errors as above. */
struct sc_error *sc_stream_process_all(struct sc_stream_query *q, const struct sc_cancel *cancel);
/* Why it has failed: STREAM_FAILED with its cause, which lasts as long as the query. NULL: it has not. */
const struct sc_error *sc_stream_failure(struct sc_stream_query *q);
/* The JSON of at most `most` of the latest progress reports, oldest first: NUL-terminated, with the array in `a`. */
struct sc_error *sc_stream_progress(struct sc_stream_query *q, struct sc_arena *a, size_t most, char ***ret,
                                    size_t *ret_n);
/* Does it keep state or a watermark? Only before its start. */
bool sc_stream_is_stateful(const struct sc_stream_query *q);

/* batch.c: the fields of a Python session's record that tell its workers of a micro-batch. */
void sc_stream_put_batch(struct sc_buf *record, const char *query_id, int64_t batch_id);
/* Has a job failed because a file is not as it was listed? If add_batch returns that, the batch is repeated. */
bool sc_stream_is_stale(const struct sc_error *failure);

/* ---- explain.c: texts in `a`; `s` is as in session.h ---- */

/* The physical plan of the latest batch; if extended, after the logical plans. */
struct sc_error *sc_stream_explain(struct sc_stream_query *q, struct sc_session *s, const struct sc_cancel *cancel,
                                   struct sc_arena *a, bool is_extended, char **ret);
/* A streaming DataFrame has no physical plan, so this ends with the optimized one. */
struct sc_error *sc_stream_explain_dataframe(const struct sc_dataframe *df, struct sc_session *s,
                                             const struct sc_cancel *cancel, struct sc_arena *a, bool is_extended,
                                             char **ret);

/* ---- settings.c ---- */

/* The checkpoint's directory as the user has spelled it, in `a`: the option, or else the
 * query's name below spark.sql.streaming.checkpointLocation. `unnamed` stands in for a missing name, and may be NULL.
 * .p NULL: there is none. */
struct sc_error *sc_stream_checkpoint_location(const struct sc_conf *conf, const struct sc_stream_spec *spec,
                                               const char *unnamed, struct sc_arena *a, struct sc_str *ret);

/* ---- read.c ---- */

/* Makes the empty DataFrame a streaming source, and analyzes it. `from` points into df's arena. As session.h. */
struct sc_error *sc_session_read_stream(struct sc_session *s, struct sc_dataframe *df,
                                        const struct sc_stream_read *from, const struct sc_cancel *cancel);
/* Is df, as sc_session_read_files has made it, the output directory of a streaming query? */
struct sc_error *sc_session_reads_stream_output(struct sc_session *s, const struct sc_dataframe *df,
                                                const struct sc_cancel *cancel, bool *ret);
/* Answers ret->what, a request for a table as a stream. For a view, *ret stays SC_FACT_ABSENT. */
struct sc_error *sc_run_stream_fact(struct sc_run *x, struct sc_fact *ret);

#endif
