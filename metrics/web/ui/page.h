/* Building blocks of status pages: one self-contained page of HTML, light or dark as the reader has it, with no other file
 * and no script but that of the kill buttons.
 *
 * Everything that is written as text is escaped: formats are filled in first. b->failed tells when there was no room. */
#ifndef SC_METRICS_PAGE_H
#define SC_METRICS_PAGE_H

#include <inttypes.h>

#include "base/buf.h"
#include "metrics/registry/usage.h"
#include "net/http/http.h"

enum sc_page_tone { SC_TONE_PLAIN, SC_TONE_GOOD, SC_TONE_WARN, SC_TONE_BAD };

/* `role`: "master"; `name`: which one, as its address; `status`: a word for its badge. Browsers load the page again every 5 s. */
void sc_page_begin(struct sc_buf *b, const char *role, const char *name, enum sc_page_tone tone, const char *status);
void sc_page_begin_with(struct sc_buf *b, const char *role, const char *name, enum sc_page_tone tone, const char *status, bool reloads);
void sc_page_end(struct sc_buf *b, bool has_json);

/* Between begin and end: tiles, then sections. */
void sc_page_tiles(struct sc_buf *b);
/* part: of a bar below the value, 0 to 1; negative: none. */
void sc_page_tile(struct sc_buf *b, const char *label, double part, const char *fmt, ...) SC_PRINTF(4, 5);
void sc_page_tiles_end(struct sc_buf *b);

/* Columns parted by |; one that begins with # holds numbers. With n 0 there is no table, but `none`, and false is returned. */
bool sc_page_table(struct sc_buf *b, const char *heading, size_t n, const char *none, const char *columns);
void sc_page_row(struct sc_buf *b);
void sc_page_cell(struct sc_buf *b, const char *fmt, ...) SC_PRINTF(2, 3);
void sc_page_long(struct sc_buf *b, const char *fmt, ...) SC_PRINTF(2, 3); /* text that takes up to three lines */
/* A name of any length, which breaks where the table needs it. href NULL: text only. */
void sc_page_name(struct sc_buf *b, const char *href, const char *text);
void sc_page_date(struct sc_buf *b, sc_us time); /* UTC */
void sc_page_number(struct sc_buf *b, const char *fmt, ...) SC_PRINTF(2, 3);
void sc_page_badge(struct sc_buf *b, enum sc_page_tone tone, const char *text);
void sc_page_bar(struct sc_buf *b, double part, const char *fmt, ...) SC_PRINTF(3, 4);
/* href NULL: text only. */
void sc_page_link(struct sc_buf *b, const char *href, const char *fmt, ...) SC_PRINTF(3, 4);
/* Links named stdout and stderr; NULL: an empty cell. */
void sc_page_logs(struct sc_buf *b, const char *stdout_href, const char *stderr_href);
void sc_page_table_end(struct sc_buf *b);

/* Kill buttons post to /WHAT/kill/?id=ID. A page that has some includes the script once, and its server has the route. The
 * script sends the form key of net/http/http.h; without that, the browser prompts for the token. */
#define SC_PAGE_KILL_SCRIPT "/static/kill.js"
void sc_page_kill_script(struct sc_buf *b);
void sc_page_kill_button(struct sc_buf *b, const char *what, const char *id);
struct sc_error *sc_page_answer_kill_script(void *arg, const struct sc_http_request *q, struct sc_http_response *ret);
/* A badge with a kill button after it, unless `id` is NULL. */
void sc_page_state(struct sc_buf *b, enum sc_page_tone tone, const char *text, const char *what, const char *id);

/* The columns of SC_PAGE_USAGE_COLUMNS for an executor with these resources. */
#define SC_PAGE_USAGE_COLUMNS "CPU|#Run queue|#Disk wait|Memory|#Disk read|#Disk write|#Received|#Sent"
void sc_page_usage(struct sc_buf *b, const struct sc_usage_track *u, uint32_t cores, uint64_t memory_bytes);

/* For pages with a layout of their own. */
void sc_page_text(struct sc_buf *b, struct sc_str text); /* escaped, for an element or a quoted attribute */

/* Short texts for people: "1.5 GiB", "3.2 s", "2 h 5 min". Cut to the buffer. */
#define SC_PAGE_TEXT 32u
const char *sc_page_bytes(char buf[SC_PAGE_TEXT], uint64_t bytes);
const char *sc_page_time(char buf[SC_PAGE_TEXT], sc_ms ms);
#define SC_BYTES_TEXT(n) sc_page_bytes((char[SC_PAGE_TEXT]){0}, n)
#define SC_TIME_TEXT(ms) sc_page_time((char[SC_PAGE_TEXT]){0}, ms)

#endif
