/* One commit replaces all files by ones that have the columns' own names. */
#include "downgrade.h"
#include "roles/driver/tables/delta/write/replace.h"
#include "roles/driver/tables/delta/write/rows.h"

static struct sc_error *unmap_columns(struct sc_delta_transaction *t) {
    static const char *const keys[] = {SC_DELTA_FIELD_ID, SC_DELTA_PHYSICAL_NAME, "delta.columnMapping.nested.ids"};
    struct sc_delta_columns all = {0};
    SC_TRY(sc_delta_descendants(t->a, t->row, &all));
    SC_DELTA_EACH(c, all) {
        if (sc_delta_needs_mapping(c->name))
            return SC_DELTA_COLUMN_ERR(t, UNMAPPED_CHARACTERS, c);
        for (size_t i = 0; i < SC_COUNTOF(keys); i++)
            sc_json_remove(&c->metadata, sc_str_c(keys[i]));
    }
    sc_json_remove(&t->properties, SC_STR(SC_DELTA_MAX_COLUMN_ID));
    t->is_redefined = true;
    t->is_reclustered = t->clustering.n > 0; /* its domain has physical names */
    return sc_delta_finish_definition(t);
}

struct sc_error *sc_delta_remove_mapping(struct sc_delta_transaction *t) {
    const struct sc_delta_output to = {t->table.options.v, (uint32_t)t->table.options.n};
    struct sc_sql_list hidden = {0};
    const struct sc_logical *plan;
    struct sc_ast_rel mapped;
    t->operation = "REMOVE COLUMN MAPPING";
    t->reads_all = t->only_rearranges = true;
    t->removed = sc_delta_live_files(t);
    SC_TRY(sc_delta_rows_of(t, t->removed, &mapped));
    SC_TRY(unmap_columns(t));
    if (!t->removed.n)
        return NULL;
    if (sc_delta_is_enabled(&t->snapshot->metadata, "delta.enableRowTracking"))
        SC_TRY(sc_delta_row_tracking_columns(t, &hidden));
    SC_TRY(sc_delta_select_stored(t, mapped, sc_sql_true(t->a), hidden, &plan));
    SC_TRY(sc_delta_write_files(t, plan, to));
    return sc_delta_check_row_count(t, t->removed, 0);
}
