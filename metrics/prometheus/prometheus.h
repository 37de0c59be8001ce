/* Figures for Prometheus: its text format 0.0.4, or OpenMetrics 1.0 for who prefers it. */
#ifndef SC_METRICS_PROMETHEUS_H
#define SC_METRICS_PROMETHEUS_H

#include "base/buf.h"
#include "metrics/registry/registry.h"
#include "net/http/http.h"

#define SC_PROMETHEUS_TEXT "text/plain; version=0.0.4; charset=utf-8"

void sc_prometheus_put_label_value(struct sc_buf *b, const char *text); /* escaped, without its quotes */

/* Appends the samples as a page. b->failed tells when there was no room. */
void sc_prometheus_write(struct sc_buf *b, const struct sc_snapshot *s, bool openmetrics);

/* True when the client would rather have OpenMetrics. `accept` is its header, or NULL. */
bool sc_prometheus_wants_openmetrics(const char *accept);

/* Serves the registry, which must outlive the server, at /metrics: to anybody on loopback. */
struct sc_error *sc_prometheus_serve(struct sc_http_server *s, const struct sc_registry *r);

/* Collects the process_* metrics and the program's version. */
struct sc_process { /* arg */
    const char *role;
    double started; /* zeroed */
};
void sc_process_collect(void *arg, struct sc_snapshot *s);

#endif
