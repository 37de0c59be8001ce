/* The listener bus: the scheduler emits typed events; progress lines, pages, the event log and metrics subscribe, and nothing
 * else asks the scheduler for its state. One thread: subscribers are called in order of subscription, at once, and must not
 * block; an event and what it points to is theirs for the call only. */
#ifndef SC_METRICS_EVENTS_H
#define SC_METRICS_EVENTS_H

#include "base/clock.h"
#include "base/error.h"
#include "details.h"

enum sc_event_type {
#define SC_EVENT(id, name) SC_EV_##id,
#include "events.def"
#undef SC_EVENT
    SC_EV_COUNT
};

/* Spark's levels. A task without a preference, or one that runs where its cached rows are, is process-local. */
enum sc_locality { SC_PROCESS_LOCAL, SC_NODE_LOCAL, SC_ANY_HOST, SC_LOCALITY_COUNT };

static inline const char *sc_locality_name(enum sc_locality level) {
    return level == SC_PROCESS_LOCAL ? "PROCESS_LOCAL" : level == SC_NODE_LOCAL ? "NODE_LOCAL" : "ANY";
}

struct sc_statement_info; /* statement.h */

struct sc_event {
    enum sc_event_type type;
    sc_ms at; /* monotonic */
    uint32_t job, stage, task, attempt, executor;
    uint64_t count, bytes, rows;
    sc_ms ms; /* how long it took */
    const char *text;
    const struct sc_error *error; /* NULL: it went well */
    enum sc_locality locality;
    uint64_t execution;  /* the SQL execution, from 1; 0: none */
    const char *session; /* the Connect session; NULL: none */
    /* details.h. A subscriber accepts NULL for each. */
    const struct sc_app_info *app;
    const struct sc_environment_info *environment;
    const struct sc_executor_info *executor_info;
    const struct sc_job_info *job_info;
    const struct sc_stage_info *stage_info;
    const struct sc_task_info *task_info;
    const struct sc_plan_info *plan;
    const struct sc_dataset_info *dataset;
    const struct sc_streaming_info *stream;
    const struct sc_session_info *session_info;
    const struct sc_progress_info *progress;
    bool is_milestone; /* of progress: one of a few, ever rarer, that are worth storing */
    const struct sc_statement_info *statement;
    const struct sc_flow_info *flow;
};

#define SC_BUS_MAX 16u

struct sc_bus {
    uint32_t n;
    struct {
        void (*fn)(void *arg, const struct sc_event *e);
        void *arg;
    } to[SC_BUS_MAX];
};

/* False when SC_BUS_MAX subscribers are there already. */
static inline SC_NODISCARD bool sc_bus_subscribe(struct sc_bus *b, void (*fn)(void *arg, const struct sc_event *e), void *arg) {
    if (b->n == SC_BUS_MAX) return false;
    b->to[b->n].fn = fn;
    b->to[b->n++].arg = arg;
    return true;
}

static inline void sc_bus_emit(const struct sc_bus *b, const struct sc_event *e) {
    if (!b) return;
    for (uint32_t i = 0; i < b->n; i++) b->to[i].fn(b->to[i].arg, e);
}

static inline const char *sc_event_name(enum sc_event_type t) {
    static const char *const names[] = {
#define SC_EVENT(id, name) name,
#include "events.def"
#undef SC_EVENT
    };
    return (unsigned)t < SC_EV_COUNT ? names[t] : "?";
}

#endif
