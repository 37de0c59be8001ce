/* Events as Spark's JSON, one a line. Does no I/O. One thread at a time.
 *
 * Spark links a stage to a job, counts the job's tasks and draws its DAG only from what the job's start lists, but
 * adaptive execution plans stages while the job runs. So a job's lines are held back until it ends, and its start then
 * lists the stages that ran. A job that is held too long or has too many lines is released early. Each later stage of
 * it gets a job of its own, as in Spark's adaptive execution, numbered SC_LOG_STAGE_JOBS + the stage's id. */
#ifndef SC_EVENTLOG_ENCODER_H
#define SC_EVENTLOG_ENCODER_H

#include "base/json_writer.h"
#include "format.h"

struct sc_logged_job;

struct sc_log_encoder { /* zeroed but for the first two */
    int64_t epoch_ms;   /* the wall clock at time 0 of the events, until APP_START gives it */
    sc_ms hold_ms;
    struct sc_buf lines; /* ready to be written; the caller takes them away */

    struct sc_logged_job *jobs; /* that are running, oldest first */
    size_t held_bytes;
    uint64_t n_accumulators;
};

/* `now`: the caller's monotonic clock. Fails only when memory runs out, after which it can only be freed. */
struct sc_error *sc_log_encode(struct sc_log_encoder *encoder, const struct sc_event *event, sc_ms now);
void sc_log_encode_dropped(struct sc_log_encoder *encoder, uint64_t n_events);
/* Releases the jobs that were held for hold_ms at `now`. Returns when the next is due, or SC_NEVER. */
sc_ms sc_log_encoder_release(struct sc_log_encoder *encoder, sc_ms now);
void sc_log_encoder_free(struct sc_log_encoder *encoder); /* leaves it empty */

static inline size_t sc_log_encoder_backlog(const struct sc_log_encoder *encoder) {
    return encoder->lines.n + encoder->held_bytes;
}

/* ---- between the files of the encoder ---- */

void sc_log_encode_scheduling(struct sc_log_encoder *encoder, const struct sc_event *event, sc_ms now);
void sc_log_encode_sql(struct sc_log_encoder *encoder, const struct sc_event *event);
void sc_log_encode_stream(struct sc_log_encoder *encoder, const struct sc_event *event);
void sc_log_encode_flow(struct sc_buf *out, const struct sc_event *event, uint64_t unix_ms);
/* Adds the task's metrics to `total`, those of its stage. */
void sc_log_put_task(struct sc_buf *out, const struct sc_event *event, int64_t epoch_ms, struct sc_task_metrics *total);
void sc_log_put_progress(struct sc_buf *out, const struct sc_event *event, uint64_t unix_ms); /* of a task or job */
/* "Accumulables":[…] of a task, or of a stage if `update` is NULL. */
void sc_log_put_accumulables(struct sc_buf *out, const struct sc_task_metrics *update,
                             const struct sc_task_metrics *total);

/* Begins a line's object. */
void sc_log_begin(struct sc_buf *out, const char *event_name);
/* Members whose length is bounded. */
void sc_log_put_string(struct sc_buf *out, const char *key, const char *value);             /* NULL: "" */
void sc_log_put_optional(struct sc_buf *out, const char *key, const char *value);           /* NULL: nothing */
void sc_log_put_message(struct sc_buf *out, const char *key, const struct sc_error *error); /* as users see it */
void sc_log_put_error(struct sc_buf *out, const struct sc_error *error); /* "error", for "sparkc"; NULL: nothing */
/* Ends the line's object. */
void sc_log_end(struct sc_buf *out);

#endif
