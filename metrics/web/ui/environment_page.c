/* /environment/. */
#include "table.h"

static void put_key(struct sc_ui_view *v, const void *record) {
    const struct sc_property *property = record;
    sc_html(v->out, "<td style=\"width:35%%\">%s</td>", property->key);
}

static void put_value(struct sc_ui_view *v, const void *record) {
    const struct sc_property *property = record;
    sc_html(v->out, "<td class=\"full\">%s</td>", property->value);
}

static void put_properties(struct sc_ui_view *v, const char *name, const char *title,
                           const struct sc_status_properties *properties) {
    static const struct sc_ui_column columns[] = {
        {"Name", SC_COLUMN_CUSTOM, .cell = put_key},
        {"Value", SC_COLUMN_CUSTOM, .cell = put_value},
    };
    struct sc_status_rows rows = {0};
    for (size_t i = 0; i < properties->n; i++)
        sc_status_rows_add(&rows, 0, &properties->items[i]);
    sc_ui_table(v, &(struct sc_ui_table){name, title, NULL, "None.", columns, SC_COUNTOF(columns)}, &rows);
}

void sc_ui_environment_page(struct sc_ui_view *v) {
    sc_ui_begin(v, "Environment", false);
    sc_html(v->out, "<div class=\"facts\">");
    sc_ui_fact(v, "User", v->status->app.user);
    sc_ui_fact(v, "Version", v->status->app.version);
    sc_html(v->out, "</div>\n");
    put_properties(v, "runtime", "Runtime", &v->status->runtime);
    put_properties(v, "settings", "Settings", &v->status->settings);
}
