/* The paths and names that Spark's Prometheus servlets have, so that existing scrape configurations and dashboards
 * go on working. On the server's thread. */
#ifndef SC_PROMETHEUS_SERVLETS_H
#define SC_PROMETHEUS_SERVLETS_H

#include "metrics/status/status.h"
#include "prometheus.h"

struct sc_spark_gauge {
    const char *name; /* "master_aliveWorkers" */
    uint64_t value;
};

/* The gauges as Spark's PrometheusServlet writes them, followed by all of the registry's metrics. */
void sc_prometheus_answer_as_spark(const struct sc_spark_gauge *gauges, size_t n, const struct sc_registry *r,
                                   struct sc_http_response *ret);
/* A driver's /metrics/executors/prometheus. Without `shows_name`, the application's ID stands for its name. */
void sc_prometheus_answer_executors(const struct sc_status *status, bool shows_name, struct sc_http_response *ret);

#endif
