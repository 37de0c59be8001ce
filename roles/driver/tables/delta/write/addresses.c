/* Rows with the number of their file and their position. */
#include "rows.h"
#include "roles/common/formats/scan/origin.h"
#include "roles/driver/tables/delta/labels.h"
#include "roles/driver/tables/snapshot/compaction.h"

#define OWN_ORIGIN_COLUMN SC_STR("__sparkc_metadata") /* a column of the table that would hide _metadata */

struct sc_error *sc_delta_number_files(struct sc_arena *a, struct sc_data_files files, struct sc_data_files *ret) {
    *ret = (struct sc_data_files){0};
    for (uint32_t i = 0; i < files.n; i++) {
        SC_TRY_ALLOC(sc_vec_push(a, ret, files.v[i]));
        const struct sc_option number = {SC_ROW_FILE, sc_str_c(sc_arena_printf(a, "%" PRIu32, i))};
        SC_TRY(sc_data_file_label(a, sizeof(struct sc_delta_file), &number, 1, &ret->v[i]));
    }
    return NULL;
}

static struct sc_error *add_file_column(struct sc_arena *a, struct sc_delta_metadata *m) {
    SC_TRY(sc_delta_add_label_column(a, SC_ROW_FILE, m));
    for (uint32_t i = 0; i < m->schema.n; i++)
        if (sc_str_ieq(m->schema.fields[i].name, SC_ORIGIN_COLUMN)) {
            m->schema.fields[i].name = m->columns.children[i].name = OWN_ORIGIN_COLUMN;
            m->is_mapped = true;
        }
    return NULL;
}

struct sc_error *sc_delta_scan_addressed(struct sc_delta_transaction *t, struct sc_data_files files,
                                         const struct sc_logical **ret) {
    struct sc_arena *a = t->a;
    struct sc_delta_transaction reader = *t;
    struct sc_sql_list items = {0};
    struct sc_ast_rel from;
    const sc_sql origin = sc_sql_column(a, SC_ORIGIN_COLUMN);
    const sc_sql id = sc_delta_is_on(t, "delta.enableRowTracking") ? SC_SQL(a, FIELD, SC_STR("row_id"), origin)
                                                                   : sc_sql_null(a, sc_type_of(SC_T_LONG));
    SC_TRY(add_file_column(a, &reader.metadata));
    SC_TRY(sc_delta_rows_of(&reader, files, &from));
    for (uint32_t i = 0; i < t->metadata.schema.n; i++)
        SC_TRY(sc_sql_add(a, &items,
                          SC_SQL(a, ALIAS, t->metadata.schema.fields[i].name,
                                 sc_sql_column(a, reader.metadata.schema.fields[i].name))));
    SC_TRY(sc_sql_add(a, &items, sc_sql_column(a, SC_ROW_FILE)));
    SC_TRY(sc_sql_add(a, &items, SC_SQL(a, ALIAS, SC_ROW_POSITION, SC_SQL(a, FIELD, SC_STR("row_index"), origin))));
    SC_TRY(sc_sql_add(a, &items, SC_SQL(a, ALIAS, SC_ROW_ID, id)));
    if (!sc_delta_child(a, t->row, SC_ORIGIN_COLUMN))
        SC_TRY(sc_sql_add(a, &items, origin));
    return sc_select_from(t->x, from, (struct sc_ast_select){.n_items = (uint32_t)items.n, .items = items.v}, ret);
}
