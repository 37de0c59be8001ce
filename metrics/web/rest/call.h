/* One request of the REST API, and what its resources share. */
#ifndef SC_METRICS_REST_CALL_H
#define SC_METRICS_REST_CALL_H

#include "base/json_writer.h"
#include "metrics/status/rows.h"
#include "rest.h"

#define SC_REST_MAX_QUANTILES 101u

struct sc_rest_call {
    const struct sc_status *status;
    sc_ms now;
    const struct sc_http_request *request;
    struct sc_http_response *response;
    struct sc_buf *out;
    uint64_t ids[2]; /* the numbers in the path */
};

struct sc_rest_quantiles {
    double items[SC_REST_MAX_QUANTILES];
    size_t n;
};

/* call.c. The functions that read a parameter return false after they have refused the call. */
struct sc_rest_call sc_rest_begin(const struct sc_http_request *request, struct sc_http_response *response);
struct sc_error *sc_rest_end(struct sc_rest_call *call);
void sc_rest_refuse(struct sc_rest_call *call, unsigned status, const char *text);
bool sc_rest_flag(const struct sc_rest_call *call, const char *name, bool otherwise);
bool sc_rest_count(struct sc_rest_call *call, const char *name, uint64_t *value); /* keeps *value if it is absent */
/* A parameter that may be repeated: a bit for each of `names`, in any case, that it has. All bits if it is absent. */
bool sc_rest_choices(struct sc_rest_call *call, const char *name, const char *const *names, size_t n, unsigned *ret);
bool sc_rest_read_quantiles(struct sc_rest_call *call, const char *otherwise, struct sc_rest_quantiles *ret);
void sc_rest_put_killed(struct sc_buf *out, uint64_t n_tasks); /* "killedTasksSummary" */
/* Opens "sparkcProgress" and leaves it open. */
void sc_rest_open_progress(struct sc_buf *out, struct sc_estimate estimate);
void sc_rest_date(struct sc_buf *out, const char *name, int64_t unix_ms); /* "2026-01-31T12:00:00.000GMT" */
void sc_rest_time(struct sc_rest_call *call, const char *name, sc_ms at); /* no member if it is unknown */

static inline void sc_rest_free_rows(struct sc_rest_call *call, struct sc_status_rows *rows) {
    call->out->failed |= rows->failed;
    sc_status_rows_free(rows);
}

/* task_metrics.c: the metrics of tasks in each of the shapes that Spark has for them. */
void sc_rest_put_stage_metrics(struct sc_buf *out, const struct sc_task_totals *totals);
void sc_rest_put_task_metrics(struct sc_buf *out, const struct sc_status_task *task);
void sc_rest_put_share_metrics(struct sc_buf *out, const struct sc_task_totals *totals);
void sc_rest_put_own_metrics(struct sc_buf *out, const struct sc_task_metrics *metrics); /* "sparkcMetrics" */
void sc_rest_put_task_quantiles(struct sc_rest_call *call, const char *name, const struct sc_status_rows *tasks,
                                const struct sc_rest_quantiles *quantiles);
void sc_rest_put_share_quantiles(struct sc_rest_call *call, const struct sc_status_rows *shares,
                                 const struct sc_rest_quantiles *quantiles);

/* The resources. */
void sc_rest_jobs(struct sc_rest_call *call);
void sc_rest_job(struct sc_rest_call *call);
void sc_rest_stages(struct sc_rest_call *call);
void sc_rest_stage(struct sc_rest_call *call);
void sc_rest_attempt(struct sc_rest_call *call);
void sc_rest_task_list(struct sc_rest_call *call);
void sc_rest_task_summary(struct sc_rest_call *call);
void sc_rest_executors(struct sc_rest_call *call);
void sc_rest_all_executors(struct sc_rest_call *call);
void sc_rest_datasets(struct sc_rest_call *call);
void sc_rest_dataset(struct sc_rest_call *call);
void sc_rest_executions(struct sc_rest_call *call);
void sc_rest_execution(struct sc_rest_call *call);
void sc_rest_environment(struct sc_rest_call *call);

void sc_rest_put_logs(struct sc_buf *out, const struct sc_status_executor *executor); /* executors.c; NULL: none */

#endif
