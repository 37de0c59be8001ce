#include "pages.h"

#include <time.h>

#include "base/uri.h"
#include "metrics/eventlog/layout.h"
#include "metrics/web/ui/page.h"

enum { ROWS_PER_PAGE = 100, SEARCH_BYTES_MAX = 100 };

static bool stays_in_link(unsigned char byte) {
    return byte != '~' && sc_uri_is_unreserved(byte);
}

void sc_history_base(const struct sc_history_app *app, char ret[SC_HISTORY_BASE_CHARS]) {
    _Static_assert(sizeof "/history/" + 3 * (sizeof app->summary.id + sizeof app->attempt) <= SC_HISTORY_BASE_CHARS,
                   "");
    size_t n = (size_t)snprintf(ret, SC_HISTORY_BASE_CHARS, "/history/");
    n += sc_uri_encode(ret + n, sc_str_c(app->summary.id), stays_in_link);
    if (!app->attempt[0])
        return;
    ret[n++] = '/';
    sc_uri_encode(ret + n, sc_str_c(app->attempt), stays_in_link);
}

static void put_paragraph(struct sc_buf *out, const char *text) {
    sc_put_fmt(out, "<p>");
    sc_page_text(out, sc_str_c(text));
    sc_put_fmt(out, "</p>");
}

static void put_time(struct sc_buf *out, int64_t unix_ms) {
    char text[32] = "";
    struct tm parts;
    if (gmtime_r(&(time_t){unix_ms / 1000}, &parts))
        (void)!strftime(text, sizeof text, "%Y-%m-%d %H:%M:%S", &parts);
    sc_page_cell(out, "%s", text);
}

static void put_app(struct sc_buf *out, const struct sc_history_app *app) {
    const struct sc_app_summary *summary = &app->summary;
    char href[1 + SC_HISTORY_BASE_CHARS + sizeof "/jobs/"] = ".";
    sc_history_base(app, href + 1);
    memcpy(href + strlen(href), "/jobs/", sizeof "/jobs/");
    sc_page_row(out);
    sc_page_link(out, href, "%s%s%s", summary->id, app->attempt[0] ? ", attempt " : "", app->attempt);
    sc_page_long(out, "%s%s%s", summary->name, app->problem ? " — " : "", app->problem ? app->problem : "");
    sc_page_badge(out, summary->is_completed && !app->problem ? SC_TONE_GOOD : SC_TONE_WARN,
                  summary->is_completed ? "completed" : "incomplete");
    put_time(out, summary->start_unix_ms);
    sc_ms duration = (summary->is_completed ? summary->end_unix_ms : summary->updated_unix_ms) - summary->start_unix_ms;
    sc_page_number(out, "%s", SC_TIME_TEXT(SC_MAX(duration, (sc_ms)0)));
    sc_page_cell(out, "%s", summary->user);
    sc_page_cell(out, "%s", summary->version);
    sc_page_number(out, "%s", SC_BYTES_TEXT(app->bytes));
}

static bool matches(const struct sc_history_app *app, const char *search) {
    const struct sc_app_summary *summary = &app->summary;
    return strcasestr(summary->id, search) || strcasestr(summary->name, search) || strcasestr(summary->user, search);
}

static void put_search_form(struct sc_buf *out, const char *search) {
    sc_put_fmt(out, "<form action=\"./\"><input type=\"search\" name=\"search\" aria-label=\"Search\" "
                    "placeholder=\"Id, name or user\" value=\"");
    sc_page_text(out, sc_str_c(search));
    sc_put_fmt(out, "\"> <button>Search</button></form>");
}

static void put_pager(struct sc_buf *out, const char *search, size_t page, size_t n_matches) {
    char encoded[3 * SEARCH_BYTES_MAX + 1];
    sc_uri_encode(encoded, sc_str_c(search), stays_in_link);
    sc_put_fmt(out, "<p>");
    if (page)
        sc_put_fmt(out, "<a href=\"?search=%s&amp;page=%zu\">Newer</a> ", encoded, page);
    if ((page + 1) * ROWS_PER_PAGE < n_matches)
        sc_put_fmt(out, "<a href=\"?search=%s&amp;page=%zu\">Older</a>", encoded, page + 2);
    sc_put_fmt(out, "</p>");
}

static void put_apps(struct sc_buf *out, const struct sc_history_list *list) {
    const struct sc_history_catalog *catalog = list->catalog;
    char search[SEARCH_BYTES_MAX + 1];
    snprintf(search, sizeof search, "%s", list->search ? list->search : "");
    size_t n_matches = 0;
    for (size_t i = 0; i < catalog->n_apps; i++)
        n_matches += matches(catalog->apps[i], search);
    size_t page = SC_MIN(list->page, n_matches ? (n_matches - 1) / ROWS_PER_PAGE : 0);
    if (catalog->n_apps)
        put_search_form(out, search);
    const char *none = catalog->n_apps ? "No application matches."
                                       : "No event logs yet. Run applications with spark.eventLog.enabled=true and "
                                         "spark.eventLog.dir set to this directory.";
    if (!sc_page_table(out, "Applications", n_matches, none,
                       "Id|Name|State|Started (UTC)|#Duration|User|Version|#Log size"))
        return;
    for (size_t i = 0, n = 0; i < catalog->n_apps; i++)
        if (matches(catalog->apps[i], search) && n++ / ROWS_PER_PAGE == page)
            put_app(out, catalog->apps[i]);
    sc_page_table_end(out);
    put_pager(out, search, page, n_matches);
}

static void put_unreadable(struct sc_buf *out, const struct sc_history_catalog *catalog) {
    if (!catalog->n_unreadable || !sc_page_table(out, "Unreadable logs", catalog->n_unreadable, "", "File|Problem"))
        return;
    for (size_t i = 0; i < SC_MIN(catalog->n_unreadable, (size_t)ROWS_PER_PAGE); i++) {
        sc_page_row(out);
        sc_page_cell(out, SC_STR_FMT, SC_STR_ARG(sc_log_base_name(catalog->unreadable[i]->source.path)));
        sc_page_long(out, "%s", catalog->unreadable[i]->problem);
    }
    sc_page_table_end(out);
}

void sc_history_put_list(struct sc_buf *out, const struct sc_history_list *list) {
    const struct sc_history_catalog *catalog = list->catalog;
    if (list->failure)
        sc_page_begin(out, "history server", list->directory, SC_TONE_BAD, "outdated");
    else if (!catalog || catalog->is_partial)
        sc_page_begin(out, "history server", list->directory, SC_TONE_WARN, "scanning");
    else /* a reload would clear the search box */
        sc_page_begin_with(out, "history server", list->directory, SC_TONE_GOOD, "up to date", !catalog->n_apps);
    if (list->failure)
        put_paragraph(out, list->failure);
    if (catalog && catalog->n_omitted)
        put_paragraph(out, SC_F("The %zu oldest logs are not listed: at most %u are. Move or delete old logs.",
                                catalog->n_omitted, SC_HISTORY_LOGS_MAX));
    if (catalog) {
        put_apps(out, list);
        put_unreadable(out, catalog);
    }
    sc_page_end(out, false);
}

void sc_history_put_message(struct sc_buf *out, const char *status, const char *sentence) {
    sc_page_begin(out, "history server", "", SC_TONE_WARN, status);
    put_paragraph(out, sentence);
    sc_put_fmt(out, "<p><a href=\"/\">All applications</a></p>");
    sc_page_end(out, false);
}
