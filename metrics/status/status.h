/* The state of one application, built from its events alone: what the web UI and the REST API show.
 *
 * Events may come from a driver or from an event log: any ids in any order, without details, ending anywhere. The
 * store is bounded by its limits, and an event takes constant amortized time. What there is no memory for is not shown.
 * One thread at a time. */
#ifndef SC_METRICS_STATUS_H
#define SC_METRICS_STATUS_H

#include "metrics/events/events.h"
#include "metrics/registry/registry.h"

/* How many finished entries are kept, as spark.ui.retained* specifies; the oldest go first. */
struct sc_status_limits {
    uint32_t jobs, stages, tasks, dead_executors, executions;
    uint32_t sessions; /* 0: the default */
};
#define SC_STATUS_DEFAULT_LIMITS ((struct sc_status_limits){1000, 1000, 100000, 100, 1000})

struct sc_status;

struct sc_error *sc_status_new(const struct sc_status_limits *limits, struct sc_status **ret);
void sc_status_free(struct sc_status *status); /* NULL is fine */

void sc_status_event(void *status, const struct sc_event *event);   /* for sc_bus_subscribe */
void sc_status_collect(void *status, struct sc_snapshot *snapshot); /* for sc_registry_add */

/* An application as a list shows it. A plain value, which a history server may also fill from a log's first lines.
 * Strings are cut to fit, and empty if unknown. */
struct sc_app_summary {
    char id[128], name[256], user[128], version[32];
    int64_t start_unix_ms;
    int64_t end_unix_ms;     /* if is_completed */
    int64_t updated_unix_ms; /* of the latest event */
    bool is_completed;
};

void sc_status_summary(const struct sc_status *status, struct sc_app_summary *ret);

/* The latest `at` of any event: the `now` of an application that is read from its log. */
sc_ms sc_status_last_event(const struct sc_status *status);

#endif
