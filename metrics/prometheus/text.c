/* https://prometheus.io/docs/instrumenting/exposition_formats/ and https://prometheus.io/docs/specs/om/open_metrics_spec/ */
#include <math.h>

#include "base/utf8.h"
#include "metrics/prometheus/prometheus.h"

/* A label's value or a help text: UTF-8, with \, newlines and (in values) quotes escaped. */
static void put_text(struct sc_buf *b, struct sc_str s, bool quotes) {
    for (size_t n; s.n; s = sc_str_sub(s, SC_MAX(n, (size_t)1), s.n)) {
        n = sc_utf8_char(s);
        if (!n)
            sc_put_bytes(b, "\xef\xbf\xbd", 3);
        else if (s.p[0] == '\n')
            sc_put_bytes(b, "\\n", 2);
        else if (s.p[0] == '\\' || (quotes && s.p[0] == '"'))
            sc_put_fmt(b, "\\%c", s.p[0]);
        else
            sc_put_bytes(b, s.p, n);
    }
}

void sc_prometheus_put_label_value(struct sc_buf *b, const char *text) { put_text(b, sc_str_c(text), true); }

/* The shortest decimal that reads back as v. */
static void put_number(struct sc_buf *b, double v) {
    char text[40];
    if (isnan(v) || isinf(v)) {
        sc_put_fmt(b, "%s", isnan(v) ? "NaN" : v < 0 ? "-Inf" : "+Inf");
        return;
    }
    for (int digits = 15; digits <= 17; digits++) {
        snprintf(text, sizeof text, "%.*g", digits, v);
        if (strtod(text, NULL) == v) break;
    }
    sc_put_fmt(b, "%s", text);
}

/* {a="1",b="2"}; `le` is a histogram's own label, or NULL. */
static void put_labels(struct sc_buf *b, const struct sc_metric_info *m, const struct sc_sample *x, const char *le) {
    struct sc_str names = sc_str_c(m->labels);
    char before = '{';
    for (uint32_t i = 0; names.n && i < SC_LABELS_MAX; i++) {
        const char *comma = memchr(names.p, ',', names.n);
        size_t n = comma ? (size_t)(comma - names.p) : names.n;
        sc_put_fmt(b, "%c%.*s=\"", before, (int)n, names.p);
        put_text(b, sc_str_c(x->labels[i]), true);
        sc_put_u8(b, '"');
        names = sc_str_sub(names, n + 1, names.n);
        before = ',';
    }
    if (le) sc_put_fmt(b, "%cle=\"%s\"", before, le);
    if (le || before == ',') sc_put_u8(b, '}');
}

static void put_line(struct sc_buf *b, const struct sc_metric_info *m, const char *suffix, const struct sc_sample *x, const char *le, double v) {
    sc_put_fmt(b, "%s%s", m->name, suffix);
    put_labels(b, m, x, le);
    sc_put_u8(b, ' ');
    put_number(b, v);
    sc_put_u8(b, '\n');
}

static void put_histogram(struct sc_buf *b, const struct sc_metric_info *m, const struct sc_sample *x) {
    double le = x->first;
    uint64_t n = 0;
    for (uint32_t i = 0; i + 1 < SC_BUCKETS; i++, le *= 2) {
        const char *text = SC_F("%.9g", le);
        n += x->buckets[i];
        put_line(b, m, "_bucket", x, strpbrk(text, ".e") ? text : SC_F("%s.0", text), (double)n); /* OpenMetrics wants 1.0 */
    }
    n += x->buckets[SC_BUCKETS - 1];
    put_line(b, m, "_bucket", x, "+Inf", (double)n);
    put_line(b, m, "_sum", x, NULL, x->value);
    put_line(b, m, "_count", x, NULL, (double)n);
}

static void put_head(struct sc_buf *b, const struct sc_metric_info *m, bool openmetrics) {
    static const char *const types[] = {[SC_METRIC_COUNTER] = "counter", [SC_METRIC_GAUGE] = "gauge", [SC_METRIC_HISTOGRAM] = "histogram",
                                        [SC_METRIC_INFO] = "info"};
    struct sc_str name = sc_str_c(m->name), total = SC_STR("_total"), info = SC_STR("_info");
    if (openmetrics && m->type == SC_METRIC_COUNTER && sc_str_ends(name, total)) name.n -= total.n; /* there it belongs to the sample */
    if (openmetrics && m->type == SC_METRIC_INFO && sc_str_ends(name, info)) name.n -= info.n;
    sc_put_fmt(b, "# HELP " SC_STR_FMT " ", SC_STR_ARG(name));
    put_text(b, sc_str_c(m->help), openmetrics);
    sc_put_fmt(b, "\n# TYPE " SC_STR_FMT " %s\n", SC_STR_ARG(name), m->type == SC_METRIC_INFO && !openmetrics ? "gauge" : types[m->type]);
    if (openmetrics && m->unit[0]) sc_put_fmt(b, "# UNIT " SC_STR_FMT " %s\n", SC_STR_ARG(name), m->unit);
}

void sc_prometheus_write(struct sc_buf *b, const struct sc_snapshot *s, bool openmetrics) {
    for (uint32_t i = 0; i < SC_M_COUNT; i++) {
        const struct sc_metric_info *m = sc_metric_info(i);
        if (s->of[i].first) put_head(b, m, openmetrics);
        for (const struct sc_sample *x = s->of[i].first; x; x = x->next)
            if (x->buckets)
                put_histogram(b, m, x);
            else
                put_line(b, m, "", x, NULL, x->value);
    }
    if (openmetrics) sc_put_fmt(b, "# EOF\n");
}

/* The q of one range of an Accept header (RFC 9110, 12.5.1): 1 unless it says otherwise. */
static double quality(struct sc_str range) {
    for (const char *semi; (semi = memchr(range.p, ';', range.n));) {
        range = sc_str_trim(sc_str_sub(range, (size_t)(semi - range.p) + 1, range.n));
        if (range.n > 2 && sc_lower(range.p[0]) == 'q' && range.p[1] == '=') {
            char text[8] = {0};
            memcpy(text, range.p + 2, SC_MIN(range.n - 2, sizeof text - 1));
            return strtod(text, NULL);
        }
    }
    return 1;
}

bool sc_prometheus_wants_openmetrics(const char *accept) {
    double open = 0, plain = 0;
    for (struct sc_str s = sc_str_c(accept); s.n;) {
        const char *comma = memchr(s.p, ',', s.n);
        struct sc_str range = {s.p, comma ? (size_t)(comma - s.p) : s.n};
        s = sc_str_sub(s, range.n + 1, s.n);
        range = sc_str_trim(range);
        const char *semi = memchr(range.p, ';', range.n);
        struct sc_str type = sc_str_trim((struct sc_str){range.p, semi ? (size_t)(semi - range.p) : range.n});
        if (sc_str_ieqc(type, "application/openmetrics-text")) open = SC_MAX(open, quality(range));
        if (sc_str_ieqc(type, "text/plain") || sc_str_ieqc(type, "text/*")) plain = SC_MAX(plain, quality(range));
    }
    return open > 0 && open >= plain;
}

static struct sc_error *answer(void *arg, const struct sc_http_request *q, struct sc_http_response *ret) {
    struct sc_snapshot s = {0};
    bool openmetrics = sc_prometheus_wants_openmetrics(sc_http_header(q, "Accept"));
    ret->content_type = openmetrics ? "application/openmetrics-text; version=1.0.0; charset=utf-8" : SC_PROMETHEUS_TEXT;
    sc_registry_look(arg, &s);
    sc_prometheus_write(&ret->body, &s, openmetrics);
    sc_snapshot_free(&s);
    return NULL; /* the server sees that the body has failed */
}

struct sc_error *sc_prometheus_serve(struct sc_http_server *s, const struct sc_registry *r) {
    static const struct sc_http_route routes[] = {{"GET", "/metrics", answer, true, 0}};
    return sc_http_add(s, routes, SC_COUNTOF(routes), (void *)(uintptr_t)r);
}
