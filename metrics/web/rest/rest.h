/* Spark's REST API, /api/v1: its field names, types, date format and query parameters. Answers are made at once from
 * the store. As in Spark, an unknown id or path and a malformed number or choice get status 404, and a malformed date
 * or quantile 400, with a line of text. */
#ifndef SC_METRICS_REST_H
#define SC_METRICS_REST_H

#include "metrics/status/status.h"
#include "net/http/http.h"

/* GET /api/v1/applications/APP_ID followed by `path`: "", "/jobs", "/stages/3/0/taskList". The caller has matched
 * APP_ID. `now`: on the clock of the events; of a log: sc_status_last_event. */
struct sc_error *sc_rest_answer(const struct sc_status *status, sc_ms now, const char *path,
                                const struct sc_http_request *request, struct sc_http_response *ret);

/* GET /api/v1/applications: those of `apps` that its parameters select (status, minDate, maxDate, minEndDate,
 * maxEndDate, limit), in the given order. */
struct sc_error *sc_rest_answer_applications(const struct sc_app_summary *apps, size_t n_apps,
                                             const struct sc_http_request *request, struct sc_http_response *ret);

/* One entry of that list, as a JSON object. */
void sc_rest_put_application(struct sc_buf *out, const struct sc_app_summary *app);

/* GET /api/v1/version, as a route's function; `arg` is not used. */
struct sc_error *sc_rest_answer_version(void *arg, const struct sc_http_request *request, struct sc_http_response *ret);

#endif
