#include "table.h"

enum { MS_PER_DAY = 86400000 };

struct order {
    const struct sc_ui_column *column; /* NULL: as given */
    bool is_descending;
    uint64_t page; /* from 1 */
};

static const void *field(const struct sc_ui_column *column, const void *record) {
    return (const char *)record + column->offset;
}

static const char *text_of(const struct sc_ui_column *column, const void *record) {
    return *(char *const *)field(column, record);
}

static uint64_t key_of(const struct sc_ui_view *v, const struct sc_ui_column *column, const void *record) {
    const void *value = field(column, record);
    const struct sc_status_run *run = value;
    switch (column->type) {
    case SC_COLUMN_CUSTOM:
        return column->key ? column->key(v, record) : 1;
    case SC_COLUMN_TEXT:
    case SC_COLUMN_LONG_TEXT:
        return text_of(column, record) != NULL;
    case SC_COLUMN_NUMBER:
    case SC_COLUMN_EXECUTOR:
        return *(const uint32_t *)value;
    case SC_COLUMN_COUNT:
    case SC_COLUMN_BYTES:
        return *(const uint64_t *)value;
    case SC_COLUMN_STATE:
        return run->state;
    case SC_COLUMN_START:
    case SC_COLUMN_TIMELINE:
        return (uint64_t)(run->start - SC_TIME_UNKNOWN);
    case SC_COLUMN_DURATION:
        return (uint64_t)sc_run_duration(run, v->now);
    case SC_COLUMN_TASK_TIME:
        return ((const struct sc_task_totals *)value)->time_ms;
    case SC_COLUMN_MEASURE:
        return sc_status_total_measure(value, column->measure);
    case SC_COLUMN_TASK_MEASURE:
        return sc_status_task_measure(record, column->measure);
    }
    return 0;
}

static bool is_sortable(const struct sc_ui_column *column) {
    if (column->type == SC_COLUMN_CUSTOM)
        return column->key != NULL;
    return column->type != SC_COLUMN_TEXT && column->type != SC_COLUMN_LONG_TEXT;
}

static bool is_number(const struct sc_ui_column *column) {
    enum sc_ui_column_type type = column->type;
    if (column->has_bar)
        return false;
    return column->is_number || column->measure || type == SC_COLUMN_NUMBER || type == SC_COLUMN_EXECUTOR ||
           type == SC_COLUMN_COUNT || type == SC_COLUMN_BYTES || type == SC_COLUMN_DURATION;
}

/* ---- cells ---- */

/* The date is left out if it is today's. */
static void put_start(struct sc_ui_view *v, const struct sc_status_run *run) {
    int64_t unix_ms = sc_status_unix_ms(v->status, run->start);
    const char *date = run->start == SC_TIME_UNKNOWN ? "" : SC_DATE_TEXT(unix_ms), *time = strchr(date, ' ');
    bool is_today = unix_ms / MS_PER_DAY == sc_status_unix_ms(v->status, v->now) / MS_PER_DAY;
    sc_html(v->out, "<td title=\"%s\">%s</td>", date, time && is_today ? time + 1 : date);
}

static void put_timeline(struct sc_ui_view *v, const struct sc_status_run *run) {
    uint64_t span_ms = (uint64_t)sc_run_duration(v->span, v->now);
    double left = sc_ui_ratio((uint64_t)SC_MAX(run->start - v->span->start, (sc_ms)0), span_ms);
    double width = sc_ui_ratio((uint64_t)sc_run_duration(run, v->now), span_ms);
    sc_html(v->out, "<td><span class=\"bar wide\">");
    if (run->start != SC_TIME_UNKNOWN)
        sc_html(v->out, "<i style=\"margin-left:%.1f%%;width:%.1f%%\"></i>", 98 * left, 2 + 98 * width);
    sc_html(v->out, "</span></td>");
}

static void put_number(struct sc_ui_view *v, const struct sc_ui_column *column, const void *record) {
    uint64_t value = key_of(v, column, record);
    const struct sc_status_run *run = field(column, record);
    char buffer[SC_PAGE_TEXT];
    const char *text;
    if (column->measure)
        text = value ? sc_html_amount(buffer, sc_ui_unit(column->measure), value) : "";
    else if (column->type == SC_COLUMN_DURATION)
        text = run->start == SC_TIME_UNKNOWN ? "" : sc_page_time(buffer, (sc_ms)value);
    else if (column->type == SC_COLUMN_EXECUTOR && value == SC_DRIVER_EXECUTOR)
        text = "driver";
    else if (column->type == SC_COLUMN_NUMBER || column->type == SC_COLUMN_EXECUTOR)
        text = sc_fmt_into(buffer, sizeof buffer, "%" PRIu64, value);
    else
        text = sc_html_amount(buffer, column->type == SC_COLUMN_BYTES ? SC_UNIT_BYTES : SC_UNIT_COUNT, value);
    sc_html(v->out, "<td class=\"n\">%s</td>", text);
}

static void put_cell(struct sc_ui_view *v, const struct sc_ui_column *column, const void *record) {
    const struct sc_status_run *run = field(column, record);
    if (column->cell) {
        column->cell(v, record);
    } else if (column->type == SC_COLUMN_TEXT) {
        sc_html(v->out, "<td>%.60s</td>", text_of(column, record));
    } else if (column->type == SC_COLUMN_LONG_TEXT) {
        const char *text = text_of(column, record);
        sc_html(v->out, "<td class=\"w\"><div title=\"%.1000s\">%.300s</div></td>", text, text);
    } else if (column->type == SC_COLUMN_STATE) {
        sc_html(v->out, "<td>");
        sc_ui_state(v, run->state);
        sc_html(v->out, "</td>");
    } else if (column->type == SC_COLUMN_START) {
        put_start(v, run);
    } else if (column->type == SC_COLUMN_TIMELINE) {
        put_timeline(v, run);
    } else if (column->type == SC_COLUMN_TASK_TIME) {
        sc_ui_time_split_cell(v, field(column, record));
    } else {
        put_number(v, column, record);
    }
}

/* ---- order and pages ---- */

static struct order read_order(const struct sc_ui_view *v, const struct sc_ui_table *table, size_t n_pages) {
    const char *title = sc_http_query(v->request, SC_F("%s.sort", table->name));
    const char *descending = sc_http_query(v->request, SC_F("%s.desc", table->name));
    struct order order = {.is_descending = descending && !strcmp(descending, "true")};
    for (size_t i = 0; title && i < table->n_columns; i++)
        if (is_sortable(&table->columns[i]) && !strcmp(table->columns[i].title, title))
            order.column = &table->columns[i];
    if (!sc_ui_number(v, SC_F("%s.page", table->name), &order.page) || !order.page)
        order.page = 1;
    order.page = SC_MIN(order.page, n_pages);
    return order;
}

/* Writes `<a href="…"` for this page with another order of this table. */
static void put_href(struct sc_ui_view *v, const struct sc_ui_table *table, struct order order) {
    const char *own_prefix = SC_F("%s.", table->name);
    sc_html(v->out, "<a href=\"?");
    for (size_t i = 0; i < v->request->n_arguments; i++) {
        const struct sc_http_argument *argument = &v->request->arguments[i];
        if (sc_str_starts(sc_str_c(argument->name), sc_str_c(own_prefix)))
            continue;
        sc_html_query_value(v->out, argument->name);
        sc_html(v->out, "=");
        sc_html_query_value(v->out, argument->value);
        sc_html(v->out, "&amp;");
    }
    if (order.column) {
        sc_html(v->out, "%s.sort=", table->name);
        sc_html_query_value(v->out, order.column->title);
        sc_html(v->out, "&amp;%s.desc=%s&amp;", table->name, order.is_descending ? "true" : "false");
    }
    sc_html(v->out, "%s.page=%" PRIu64 "#%s\"", table->name, order.page, table->name);
}

static void put_header(struct sc_ui_view *v, const struct sc_ui_table *table, const struct sc_ui_column *column,
                       struct order order) {
    bool is_sorted = column == order.column;
    sc_html(v->out, "<th class=\"%s\">", is_number(column) ? "n" : "");
    if (is_sortable(column)) {
        put_href(v, table, (struct order){column, !is_sorted || !order.is_descending, 1});
        sc_html(v->out, " class=\"%s\">%s%s</a></th>", is_sorted ? "here" : "", column->title,
                !is_sorted            ? ""
                : order.is_descending ? "\xc2\xa0▾"
                                      : "\xc2\xa0▴");
    } else {
        sc_html(v->out, "%s</th>", column->title);
    }
}

static void put_pager(struct sc_ui_view *v, const struct sc_ui_table *table, struct order order, size_t n_pages) {
    const struct {
        const char *text;
        uint64_t page;
    } links[] = {{"First", 1}, {"Previous", order.page - 1}, {"Next", order.page + 1}, {"Last", n_pages}};
    sc_html(v->out, "<div class=\"pager\"><span>Page %s of %s</span>", SC_COUNT_TEXT(order.page),
            SC_COUNT_TEXT(n_pages));
    for (size_t i = 0; i < SC_COUNTOF(links); i++) {
        if (!links[i].page || links[i].page > n_pages || links[i].page == order.page)
            continue;
        put_href(v, table, (struct order){order.column, order.is_descending, links[i].page});
        sc_html(v->out, ">%s</a>", links[i].text);
    }
    sc_html(v->out, "</div>\n");
}

/* A bit for each column. Row by row, since a stage's tasks do not fit the cache. */
static uint64_t find_visible(const struct sc_ui_view *v, const struct sc_ui_table *table,
                             const struct sc_status_rows *rows) {
    uint64_t visible = 0, undecided = 0;
    for (size_t i = 0; i < table->n_columns; i++) {
        const struct sc_ui_column *column = &table->columns[i];
        if (column->is_optional || column->measure)
            undecided |= (uint64_t)1 << i;
        else if (column->type != SC_COLUMN_TIMELINE || v->span)
            visible |= (uint64_t)1 << i;
    }
    for (size_t row = 0; row < rows->n && (undecided &= ~visible); row++)
        for (uint64_t rest = undecided; rest; rest &= rest - 1)
            if (key_of(v, &table->columns[__builtin_ctzll(rest)], rows->items[row].record))
                visible |= rest & -rest;
    return visible;
}

static void sort_rows(const struct sc_ui_view *v, struct order order, struct sc_status_rows *rows) {
    if (!order.column)
        return;
    for (size_t i = 0; i < rows->n; i++) {
        uint64_t key = key_of(v, order.column, rows->items[i].record);
        rows->items[i].key = order.is_descending ? ~key : key;
    }
    sc_status_rows_sort(rows);
}

static void put_rows(struct sc_ui_view *v, const struct sc_ui_table *table, struct sc_status_rows *rows) {
    size_t n_pages = (rows->n + SC_UI_PAGE_ROWS - 1) / SC_UI_PAGE_ROWS;
    struct order order = read_order(v, table, n_pages);
    uint64_t visible = find_visible(v, table, rows);
    sort_rows(v, order, rows);
    sc_html(v->out, "<div class=\"table\"><table><tr>");
    for (size_t i = 0; i < table->n_columns; i++)
        if (visible >> i & 1)
            put_header(v, table, &table->columns[i], order);
    for (size_t row = (order.page - 1) * SC_UI_PAGE_ROWS; row < SC_MIN(rows->n, order.page * SC_UI_PAGE_ROWS); row++) {
        sc_page_row(v->out);
        for (size_t i = 0; i < table->n_columns; i++)
            if (visible >> i & 1)
                put_cell(v, &table->columns[i], rows->items[row].record);
    }
    sc_page_table_end(v->out);
    if (n_pages > 1)
        put_pager(v, table, order, n_pages);
}

void sc_ui_table(struct sc_ui_view *v, const struct sc_ui_table *table, struct sc_status_rows *rows) {
    const char *count = rows->n ? SC_COUNT_TEXT(rows->n) : "";
    if (rows->n || table->empty)
        sc_html(v->out, "<h2 id=\"%s\">%s<small>%s</small></h2>\n", table->name, table->title,
                table->note ? table->note : count);
    if (rows->n)
        put_rows(v, table, rows);
    else if (table->empty)
        sc_html(v->out, "<div class=\"table\"><p class=\"none\">%s</p></div>\n", table->empty);
    sc_ui_free_rows(v, rows);
}

struct sc_status_rows sc_ui_newest(const struct sc_collection *c, bool is_finished) {
    struct sc_status_rows rows = {0};
    for (const struct sc_status_entry *entry = sc_collection_first(c); entry; entry = sc_collection_next(c, entry))
        if (entry->is_finished == is_finished)
            sc_status_rows_add(&rows, ~entry->key, entry);
    sc_status_rows_sort(&rows);
    return rows;
}
