/* Markup and short texts for the pages of an application. */
#ifndef SC_METRICS_UI_HTML_H
#define SC_METRICS_UI_HTML_H

#include "metrics/events/task_metrics.h"
#include "page.h"

/* As printf, where the format is markup and every %s is text, which is escaped; NULL is empty. A precision (%.80s)
 * counts characters, and an ellipsis marks the cut. Supports %s, %d, %u, %f and %%. */
void sc_html(struct sc_buf *out, const char *format, ...) SC_PRINTF(2, 3);
void sc_html_query_value(struct sc_buf *out, const char *text); /* percent-encoded */

const char *sc_html_count(char text[SC_PAGE_TEXT], uint64_t n);                                /* "1,234,567" */
const char *sc_html_amount(char text[SC_PAGE_TEXT], enum sc_metric_unit unit, uint64_t value); /* "0.3 ms" */
const char *sc_html_date(char text[SC_PAGE_TEXT], int64_t unix_ms); /* "2026-01-31 12:00:00" */
#define SC_COUNT_TEXT(n) sc_html_count((char[SC_PAGE_TEXT]){0}, n)
#define SC_AMOUNT_TEXT(unit, value) sc_html_amount((char[SC_PAGE_TEXT]){0}, unit, value)
#define SC_DATE_TEXT(unix_ms) sc_html_date((char[SC_PAGE_TEXT]){0}, unix_ms)

#endif
