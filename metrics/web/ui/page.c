#include "metrics/web/ui/page.h"

#include "base/utf8.h"
#include "html.h"
#include "web_assets.h"

/* ---- text --------------------------------------------------------------------------------------------------------------- */

static void put_text(struct sc_buf *b, struct sc_str s) {
    for (size_t n; s.n; s = sc_str_sub(s, SC_MAX(n, (size_t)1), s.n)) {
        unsigned char c = (unsigned char)s.p[0];
        n = sc_utf8_char(s);
        if (!n || (c < 0x20 && c != '\n' && c != '\t'))
            sc_put_bytes(b, "\xef\xbf\xbd", 3);
        else if (strchr("&<>\"'", c))
            sc_put_fmt(b, "&#%d;", c);
        else
            sc_put_bytes(b, s.p, n);
    }
}

void sc_page_text(struct sc_buf *b, struct sc_str text) { put_text(b, text); }

static void put_fmt(struct sc_buf *b, const char *fmt, va_list ap) {
    char text[2048]; /* longer ones are cut */
    int n = vsnprintf(text, sizeof text, fmt, ap);
    put_text(b, (struct sc_str){text, n < 0 ? 0 : SC_MIN((size_t)n, sizeof text - 1)});
}

const char *sc_page_bytes(char buf[SC_PAGE_TEXT], uint64_t bytes) {
    static const char *const units[] = {"B", "KiB", "MiB", "GiB", "TiB", "PiB", "EiB"};
    double v = (double)bytes;
    size_t u = 0;
    while (v >= 1000 && u + 1 < SC_COUNTOF(units)) v /= 1024, u++; /* three digits at most */
    return sc_fmt_into(buf, SC_PAGE_TEXT, u && v < 9.95 ? "%.1f %s" : "%.0f %s", v, units[u]);
}

const char *sc_page_time(char buf[SC_PAGE_TEXT], sc_ms ms) {
    int64_t s = ms / 1000;
    if (ms < 1000) return sc_fmt_into(buf, SC_PAGE_TEXT, "%" PRId64 " ms", SC_MAX(ms, (sc_ms)0));
    if (s < 60) return sc_fmt_into(buf, SC_PAGE_TEXT, "%.1f s", (double)(ms / 100) / 10);
    if (s < 3600) return sc_fmt_into(buf, SC_PAGE_TEXT, "%" PRId64 " min %" PRId64 " s", s / 60, s % 60);
    if (s < 86400) return sc_fmt_into(buf, SC_PAGE_TEXT, "%" PRId64 " h %" PRId64 " min", s / 3600, s / 60 % 60);
    return sc_fmt_into(buf, SC_PAGE_TEXT, "%" PRId64 " d %" PRId64 " h", s / 86400, s / 3600 % 24);
}

/* ---- the page ----------------------------------------------------------------------------------------------------------- */

static void put_badge(struct sc_buf *b, enum sc_page_tone tone, const char *text) {
    sc_put_fmt(b, "<span class=\"badge t%d\">", tone);
    put_text(b, sc_str_c(text));
    sc_put_fmt(b, "</span>");
}

void sc_page_begin(struct sc_buf *b, const char *role, const char *name, enum sc_page_tone tone, const char *status) {
    sc_page_begin_with(b, role, name, tone, status, true);
}

void sc_page_begin_with(struct sc_buf *b, const char *role, const char *name, enum sc_page_tone tone, const char *status, bool reloads) {
    sc_put_fmt(b, "<!DOCTYPE html>\n<html lang=\"en\"><head><meta charset=\"utf-8\"><meta name=\"viewport\" content=\"width=device-width\">"
                  "%s"
                  "<meta http-equiv=\"Content-Security-Policy\" content=\"default-src 'none'; style-src 'unsafe-inline'; "
                  "script-src 'self'; form-action 'self'; base-uri 'none'\"><title>sparkc ",
               reloads ? "<meta http-equiv=\"refresh\" content=\"5\">" : "");
    put_text(b, sc_str_c(role));
    sc_put_fmt(b, ": ");
    put_text(b, sc_str_c(name));
    sc_put_fmt(b, "</title><style>%s</style></head>\n<body><header><h1><b>sparkc</b> ", SC_ASSET_PAGE_CSS);
    put_text(b, sc_str_c(role));
    sc_put_fmt(b, "</h1>");
    put_badge(b, tone, status);
    sc_put_fmt(b, "<code>");
    put_text(b, sc_str_c(name));
    sc_put_fmt(b, "</code></header>\n<main>");
}

void sc_page_end(struct sc_buf *b, bool has_json) {
    sc_put_fmt(b, "</main>\n<footer><a href=\"/metrics\">/metrics</a>%ssparkc " SC_VERSION "</footer></body></html>\n", has_json ? "<a href=\"/json\">/json</a>" : "");
}

static void put_meter(struct sc_buf *b, double part) {
    sc_put_fmt(b, "<span class=\"bar\"><i style=\"width:%.1f%%\"></i></span>", part > 0 ? SC_MIN(part, 1.0) * 100 : 0.0);
}

void sc_page_tiles(struct sc_buf *b) { sc_put_fmt(b, "<div class=\"tiles\">"); }
void sc_page_tiles_end(struct sc_buf *b) { sc_put_fmt(b, "</div>\n"); }

void sc_page_tile(struct sc_buf *b, const char *label, double part, const char *fmt, ...) {
    va_list ap;
    sc_put_fmt(b, "<div class=\"tile\"><span>");
    put_text(b, sc_str_c(label));
    sc_put_fmt(b, "</span><p>");
    va_start(ap, fmt);
    put_fmt(b, fmt, ap);
    va_end(ap);
    sc_put_fmt(b, "</p>");
    if (part >= 0) put_meter(b, part);
    sc_put_fmt(b, "</div>");
}

/* ---- tables ------------------------------------------------------------------------------------------------------------- */

bool sc_page_table(struct sc_buf *b, const char *heading, size_t n, const char *none, const char *columns) {
    sc_put_fmt(b, "<h2>");
    put_text(b, sc_str_c(heading));
    sc_put_fmt(b, n ? "<small>%zu</small></h2>\n<div class=\"table\">" : "</h2>\n<div class=\"table\">", n);
    if (!n) {
        sc_put_fmt(b, "<p class=\"none\">");
        put_text(b, sc_str_c(none));
        sc_put_fmt(b, "</p></div>\n");
        return false;
    }
    sc_put_fmt(b, "<table><tr>");
    for (struct sc_str s = sc_str_c(columns); s.n;) {
        const char *end = memchr(s.p, '|', s.n);
        struct sc_str one = {s.p, end ? (size_t)(end - s.p) : s.n};
        bool number = one.n && one.p[0] == '#';
        s = sc_str_sub(s, one.n + 1, s.n);
        sc_put_fmt(b, number ? "<th class=\"n\">" : "<th>");
        put_text(b, sc_str_sub(one, number, one.n));
        sc_put_fmt(b, "</th>");
    }
    return true;
}

void sc_page_row(struct sc_buf *b) { sc_put_fmt(b, "</tr>\n<tr>"); }
void sc_page_table_end(struct sc_buf *b) { sc_put_fmt(b, "</tr></table></div>\n"); }

#define PUT_CELL(begin, end)              \
    do {                                  \
        va_list ap;                       \
        sc_put_fmt(b, "%s", begin);       \
        va_start(ap, fmt);                \
        put_fmt(b, fmt, ap);              \
        va_end(ap);                       \
        sc_put_fmt(b, "%s", end);         \
    } while (0)

void sc_page_cell(struct sc_buf *b, const char *fmt, ...) { PUT_CELL("<td>", "</td>"); }
void sc_page_name(struct sc_buf *b, const char *href, const char *text) {
    if (href)
        sc_html(b, "<td class=\"b\"><a href=\"%s\">%s</a></td>", href, text);
    else
        sc_html(b, "<td class=\"b\">%s</td>", text);
}
void sc_page_date(struct sc_buf *b, sc_us time) { sc_html(b, "<td class=\"f\">%s</td>", SC_DATE_TEXT(time / 1000)); }
void sc_page_long(struct sc_buf *b, const char *fmt, ...) { PUT_CELL("<td class=\"w\"><div>", "</div></td>"); }
void sc_page_number(struct sc_buf *b, const char *fmt, ...) { PUT_CELL("<td class=\"n\">", "</td>"); }

void sc_page_bar(struct sc_buf *b, double part, const char *fmt, ...) {
    PUT_CELL("<td>", "");
    put_meter(b, part);
    sc_put_fmt(b, "</td>");
}

void sc_page_kill_script(struct sc_buf *b) { sc_put_fmt(b, "<script src=\"" SC_PAGE_KILL_SCRIPT "\"></script>"); }

void sc_page_kill_button(struct sc_buf *b, const char *what, const char *id) {
    sc_html(b, "<form method=\"post\" action=\"/%s/kill/?id=%s\" data-question=\"Kill %s?\"><button>Kill</button></form>", what, id, id);
}

struct sc_error *sc_page_answer_kill_script(void *arg, const struct sc_http_request *q, struct sc_http_response *ret) {
    (void)arg, (void)q;
    ret->content_type = "text/javascript; charset=utf-8";
    sc_put_fmt(&ret->body, "%s", SC_ASSET_KILL_JS);
    return NULL;
}

void sc_page_state(struct sc_buf *b, enum sc_page_tone tone, const char *text, const char *what, const char *id) {
    sc_put_fmt(b, "<td>");
    put_badge(b, tone, text);
    if (id) sc_page_kill_button(b, what, id);
    sc_put_fmt(b, "</td>");
}

void sc_page_badge(struct sc_buf *b, enum sc_page_tone tone, const char *text) { sc_page_state(b, tone, text, NULL, NULL); }

void sc_page_logs(struct sc_buf *b, const char *stdout_href, const char *stderr_href) {
    if (stdout_href && stderr_href)
        sc_html(b, "<td class=\"f\"><a href=\"%s\">stdout</a> <a href=\"%s\">stderr</a></td>", stdout_href, stderr_href);
    else
        sc_put_fmt(b, "<td></td>");
}

void sc_page_link(struct sc_buf *b, const char *href, const char *fmt, ...) {
    sc_put_fmt(b, "<td>");
    if (href) {
        sc_put_fmt(b, "<a href=\"");
        put_text(b, sc_str_c(href));
        sc_put_fmt(b, "\">");
    }
    PUT_CELL("", href ? "</a></td>" : "</td>");
}

void sc_page_usage(struct sc_buf *b, const struct sc_usage_track *u, uint32_t cores, uint64_t memory_bytes) {
    if (!u->known) {
        for (int i = 0; i < 8; i++) sc_page_cell(b, "–");
        return;
    }
    double cpus = sc_usage_speed(u, u->now.cpu_us, u->before.cpu_us), waits = sc_usage_speed(u, u->now.waited_us, u->before.waited_us);
    sc_page_bar(b, cores ? cpus / cores : 0, "%.1f of %" PRIu32 " cores", cpus, cores);
    sc_page_number(b, "%.1f threads", waits);
    const double disk = sc_usage_speed(u, u->now.off_cpu_us[SC_USAGE_DISK], u->before.off_cpu_us[SC_USAGE_DISK]);
    sc_page_number(b, "%.1f threads", disk);
    sc_page_bar(b, memory_bytes ? (double)u->now.resident_bytes / (double)memory_bytes : 0, "%s of %s", SC_BYTES_TEXT(u->now.resident_bytes),
                SC_BYTES_TEXT(memory_bytes));
    sc_page_number(b, "%s", SC_BYTES_TEXT(u->now.read_bytes));
    sc_page_number(b, "%s", SC_BYTES_TEXT(u->now.written_bytes));
    sc_page_number(b, "%s", SC_BYTES_TEXT(u->now.received_bytes));
    sc_page_number(b, "%s", SC_BYTES_TEXT(u->now.sent_bytes));
}
