/* Spark's JSON as events. A member that is missing or has another type counts as zero. Does no I/O. */
#ifndef SC_EVENTLOG_DECODER_H
#define SC_EVENTLOG_DECODER_H

#include <jansson.h>

#include "base/map.h"
#include "format.h"

/* What later events of a job or stage do not repeat. Ids count up, so a table by the id's low bits keeps the recent
 * ones, and forgets only what has run alongside SC_LOG_RECENT_IDS others. */
#define SC_LOG_RECENT_IDS 16384u

struct sc_recent_job {
    uint32_t id;
    bool is_known;
    sc_ms start;
    uint64_t execution;
};

struct sc_recent_stage {
    uint32_t id, job;
    bool is_known, is_running;
    uint64_t execution, bytes, rows;
};

struct sc_recent_executor { /* Spark announces an executor, and then its memory */
    uint32_t id;
    bool is_known;
    json_t *info;
    sc_ms at;
};

struct sc_logged_execution;

struct sc_log_decoder { /* zeroed but for the first three */
    void (*on_event)(void *arg, const struct sc_event *event);
    void *arg;
    bool is_summary; /* see struct sc_replay */

    bool has_started, has_ended, is_out_of_memory;
    uint64_t n_dropped; /* by the writer */
    char version[32], attempt[32];

    struct sc_arena event_arena;
    sc_ms now;           /* of the latest event that has a time */
    bool has_stage_jobs; /* see SC_LOG_PARENT_JOB_PROPERTY */
    struct sc_recent_job *jobs;
    struct sc_recent_stage *stages;
    struct sc_recent_executor executors[64];
    struct sc_logged_execution *executions; /* that are running, newest first */
};

/* False: sc_log_decode would ignore an event of this name. */
bool sc_log_decoder_needs(const struct sc_log_decoder *decoder, struct sc_str name);
/* False: `json`, which may be NULL, is not an event. */
bool sc_log_decode(struct sc_log_decoder *decoder, json_t *json);
void sc_log_decoder_free(struct sc_log_decoder *decoder);

/* ---- between the files of the decoder ---- */

void sc_log_decode_job_start(struct sc_log_decoder *d, json_t *json);
void sc_log_decode_job_end(struct sc_log_decoder *d, json_t *json);
void sc_log_decode_stage_submitted(struct sc_log_decoder *d, json_t *json);
void sc_log_decode_stage_completed(struct sc_log_decoder *d, json_t *json);
void sc_log_decode_task_start(struct sc_log_decoder *d, json_t *json);
void sc_log_decode_task_end(struct sc_log_decoder *d, json_t *json);
void sc_log_decode_task_progress(struct sc_log_decoder *d, json_t *json);
void sc_log_decode_job_progress(struct sc_log_decoder *d, json_t *json);
void sc_log_decode_sql_progress(struct sc_log_decoder *d, json_t *json);
void sc_log_decode_sql_start(struct sc_log_decoder *d, json_t *json);
void sc_log_decode_sql_plan(struct sc_log_decoder *d, json_t *json);
void sc_log_decode_sql_metrics(struct sc_log_decoder *d, json_t *json);
void sc_log_decode_sql_end(struct sc_log_decoder *d, json_t *json);
void sc_log_decode_statement(struct sc_log_decoder *d, json_t *json);
void sc_log_decode_flow(struct sc_log_decoder *d, json_t *json);
void sc_log_decode_stream_started(struct sc_log_decoder *d, json_t *json);
void sc_log_decode_stream_progress(struct sc_log_decoder *d, json_t *json);
void sc_log_decode_stream_terminated(struct sc_log_decoder *d, json_t *json);

/* Adds a task's updates to the operators of its execution. */
void sc_log_add_accumulables(struct sc_log_decoder *d, uint64_t execution, json_t *accumulables);
void sc_log_free_executions(struct sc_log_decoder *d);

/* Zeroed, until the end of the event. NULL: out of memory, which is noted. */
void *sc_log_allocate(struct sc_log_decoder *d, size_t count, size_t size);
/* Of a number or a string of digits; never negative. */
uint64_t sc_log_number(json_t *value);
uint32_t sc_log_executor_id(json_t *value);
/* The time in that member, else the latest. */
sc_ms sc_log_time(struct sc_log_decoder *d, json_t *object, const char *key);
/* The error that the event's member "sparkc" has, else one with this message; NULL if the message is NULL too. */
struct sc_error *sc_log_error(json_t *event, const char *message);
/* Emits the event with this error, which it frees. */
void sc_log_emit(struct sc_log_decoder *d, struct sc_event *event, struct sc_error *error);

static inline uint64_t sc_log_u64(json_t *object, const char *key) {
    return sc_log_number(json_object_get(object, key));
}

static inline uint32_t sc_log_u32(json_t *object, const char *key) {
    uint64_t value = sc_log_u64(object, key);
    return (uint32_t)SC_MIN(value, (uint64_t)UINT32_MAX);
}

static inline const char *sc_log_string(json_t *object, const char *key) {
    return json_string_value(json_object_get(object, key));
}

#endif
