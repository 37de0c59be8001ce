/* A file's number is read as one more partition column. */
#include "modify.h"
#include "roles/common/formats/scan/origin.h"

#define OWN_ORIGIN_COLUMN SC_STR("__sparkc_metadata") /* a column of the table that would hide _metadata */

/* A copy with room for one more item; NULL: out of memory. */
static void *extended(struct sc_arena *a, const void *items, size_t n, size_t size) {
    void *copy = sc_arena_zalloc(a, n + 1, size);
    return copy && n ? memcpy(copy, items, n * size) : copy;
}

struct sc_error *sc_delta_number_files(struct sc_delta_modify *m) {
    const struct sc_data_files live = sc_delta_live_files(&m->t);
    struct sc_arena *a = m->t.a;
    for (size_t i = 0; i < live.n; i++) {
        struct sc_delta_file *f = SC_NEW(a, struct sc_delta_file);
        struct sc_option *constants = extended(a, live.v[i]->constants, live.v[i]->n_constants, sizeof *constants);
        const char *number = sc_arena_printf(a, "%zu", i);
        if (!f || !constants || !number || !sc_vec_push(a, &m->numbered, &f->file))
            return sc_error_no_memory();
        *f = *sc_delta_file_of(live.v[i]);
        f->file.constants = constants;
        constants[f->file.n_constants++] = (struct sc_option){SC_ROW_FILE, sc_str_c(number)};
    }
    return NULL;
}

static struct sc_error *add_file_column(struct sc_arena *a, struct sc_delta_metadata *m) {
    SC_TRY_ALLOC(m->schema.fields = extended(a, m->schema.fields, m->schema.n, sizeof *m->schema.fields));
    SC_TRY_ALLOC(m->columns.children = extended(a, m->columns.children, m->schema.n, sizeof *m->columns.children));
    SC_TRY_ALLOC(m->partition = extended(a, m->partition, m->n_partition, sizeof *m->partition));
    for (uint32_t i = 0; i < m->schema.n; i++)
        if (sc_str_ieq(m->schema.fields[i].name, SC_ORIGIN_COLUMN)) {
            m->schema.fields[i].name = m->columns.children[i].name = OWN_ORIGIN_COLUMN;
            m->is_mapped = true;
        }
    m->partition[m->n_partition++] = m->schema.n;
    m->schema.fields[m->schema.n++] = (struct sc_field){SC_ROW_FILE, sc_type_of(SC_T_INT), true};
    m->columns.children[m->columns.n_children++] = (struct sc_column_mapping){SC_ROW_FILE, SC_ROW_FILE, SC_NO_ID};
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
