/* The YAML of a metric view:
 *
 *     version: 0.1
 *     source: orders            # a table, or a query
 *     filter: price > 0         # may be left out, as may either list
 *     dimensions:
 *       - name: day
 *         expr: date(sold_at)
 *     measures:
 *       - name: revenue
 *         expr: sum(price)
 *
 * Read by libyaml, loaded when first needed. */
#ifndef SC_SESSION_METRIC_TEXT_H
#define SC_SESSION_METRIC_TEXT_H

#include "base/error.h"

#define SC_METRIC_TEXT_MAX ((size_t)1 << 20) /* bytes */
#define SC_METRIC_COLUMNS_MAX 4096u          /* dimensions, and measures */

struct sc_metric_column {
    struct sc_str name, expr;
};

struct sc_metric_text {
    struct sc_str source, filter; /* filter .n 0: none */
    uint32_t n_dimensions, n_measures;
    struct sc_metric_column *dimensions, *measures;
};

/* INVALID_METRIC_VIEW_YAML for anything else; UNSUPPORTED_FEATURE when libyaml is not installed. Texts are copied to the arena. */
struct sc_error *sc_metric_text_read(struct sc_arena *a, struct sc_str text, struct sc_metric_text *ret);

#endif
