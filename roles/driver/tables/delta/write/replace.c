#include "definition.h"
#include "replace.h"
#include "roles/driver/tables/delta/changes.h"
#include "rows.h"

struct sc_error *sc_delta_check_removable(const struct sc_delta_transaction *t) {
    const bool is_refused = sc_delta_live_files(t).n && !t->only_rearranges &&
                            sc_delta_is_enabled(&t->snapshot->metadata, "delta.appendOnly");
    return is_refused ? SC_DELTA_ERR(t, APPEND_ONLY, NULL) : NULL;
}

struct sc_error *sc_delta_remove_all(struct sc_delta_transaction *t) {
    t->reads_all = t->snapshot != NULL;
    t->removed = sc_delta_live_files(t);
    return sc_delta_check_removable(t);
}

struct sc_error *sc_delta_selects_partitions(const struct sc_delta_transaction *t, sc_sql predicate, bool *ret) {
    struct sc_delta_columns used = {0};
    SC_TRY(sc_delta_references(t, predicate, &used));
    *ret = true;
    SC_DELTA_EACH(c, used)
        *ret &= sc_delta_is_among(t->partition, c);
    return NULL;
}

struct sc_error *sc_delta_check_predicate(const struct sc_delta_transaction *t, sc_sql predicate) {
    const struct sc_expr *analyzed;
    bool is_by_partition;
    SC_TRY(sc_delta_analyze(t, predicate, &analyzed));
    if (!sc_expr_is_deterministic(analyzed))
        return SC_DELTA_ERR(t, PREDICATE_RANDOM, NULL);
    if (analyzed->type->id != SC_T_BOOLEAN)
        return SC_DELTA_ERR(t, OPTION, "replaceWhere", "a boolean expression");
    SC_TRY(sc_delta_selects_partitions(t, predicate, &is_by_partition));
    return t->only_rearranges && !is_by_partition ? SC_DELTA_ERR(t, PREDICATE_DATA_CHANGE, NULL) : NULL;
}

/* ---- whole partitions, which are judged without opening a file ---- */

struct partitions {
    struct sc_map files;                  /* a struct sc_data_files for each key */
    SC_VEC(const struct sc_value *) rows; /* for each of its entries: the index, then the values */
};

static struct sc_error *add_to_partition(const struct sc_delta_transaction *t, const struct sc_data_file *file,
                                         struct partitions *all) {
    struct sc_str key;
    SC_TRY(sc_delta_partition_key(t, file, &key));
    struct sc_data_files *files = sc_map_get(&all->files, key);
    if (!files) {
        struct sc_value *row = SC_NEW_N(t->a, struct sc_value, t->partition.n + 1);
        if (!row || !(files = SC_NEW(t->a, struct sc_data_files)) || !sc_map_put(t->a, &all->files, key, files))
            return sc_error_no_memory();
        row->i = (int64_t)all->rows.n;
        SC_TRY(sc_delta_partition_values(t, file, row + 1));
        SC_TRY_ALLOC(sc_vec_push(t->a, &all->rows, row));
    }
    return sc_vec_push(t->a, files, file) ? NULL : sc_error_no_memory();
}

struct sc_error *sc_delta_find_partitions(struct sc_delta_transaction *t, sc_sql predicate, struct sc_data_files *to) {
    struct sc_schema schema = {1, SC_NEW_N(t->a, struct sc_field, t->partition.n + 1)};
    struct partitions all = {0};
    struct sc_ast_rel rows = {SC_R_PLAN}; /* whose CHAR columns are compared with padding */
    struct sc_texts chosen;
    SC_TRY_ALLOC(schema.fields);
    schema.fields[0] = (struct sc_field){sc_str_c(t->id.text), sc_type_of(SC_T_LONG)};
    SC_DELTA_EACH(c, t->partition)
        SC_TRY_ALLOC((schema.fields[schema.n++] = sc_delta_column_field(t->a, c, SC_DELTA_AS_SIZED)).type);
    for (uint32_t i = 0; i < t->snapshot->n_files; i++)
        SC_TRY(add_to_partition(t, t->snapshot->files[i], &all));
    SC_TRY(sc_select_from(t->x, (struct sc_ast_rel){SC_R_LOCAL, .local = {schema, all.rows.n, all.rows.v}},
                          (struct sc_ast_select){0}, &rows.plan));
    SC_TRY(sc_select_texts(t->x, rows, sc_sql_column(t->a, schema.fields->name), predicate, &chosen));
    for (size_t i = 0; all.files.n && i < chosen.n; i++) {
        const struct sc_data_files *files = all.files.entries[strtoul(chosen.v[i].p, NULL, 10)].value;
        for (size_t k = 0; k < files->n; k++)
            SC_TRY_ALLOC(sc_vec_push(t->a, to, files->v[k]));
    }
    return NULL;
}

/* ---- rows ---- */

static struct sc_error *remove_touched_files(struct sc_delta_transaction *t, struct sc_ast_rel table,
                                             sc_sql predicate) {
    struct sc_map touched = {0};
    struct sc_texts uris;
    struct sc_str path;
    SC_TRY(sc_select_texts(t->x, table, sc_sql_node(t->a, SC_A_CALL, SC_STR("input_file_name"), NULL, 0), predicate,
                           &uris));
    for (size_t i = 0; i < uris.n; i++) {
        SC_TRY(sc_delta_resolve(t->a, t->table.log.root, uris.v[i], &path));
        if (path.p && !sc_map_put(t->a, &touched, path, t))
            return sc_error_no_memory();
    }
    for (uint32_t i = 0; i < t->snapshot->n_files; i++)
        if (sc_map_get(&touched, t->snapshot->files[i]->path))
            SC_TRY_ALLOC(sc_vec_push(t->a, &t->removed, t->snapshot->files[i]));
    return t->removed.n == uris.n
               ? NULL
               : SC_DELTA_ERR(t, NOT_ALLOWED,
                              "replacing rows of a file that its log lists twice, or with . or .. in its path");
}

struct sc_error *sc_delta_write_changes(struct sc_delta_transaction *t, struct sc_ast_rel from, sc_sql condition,
                                        const char *type, struct sc_delta_output to) {
    sc_sql column = SC_SQL(t->a, ALIAS, SC_STR(SC_DELTA_CHANGE_TYPE), sc_sql_string(t->a, sc_str_c(type)));
    const struct sc_logical *plan;
    to.is_change_data = true;
    SC_TRY(sc_delta_select_stored(t, from, condition, (struct sc_sql_list){&column, 1}, &plan));
    return sc_delta_write_files(t, plan, to);
}

static struct sc_error *write_changes(struct sc_delta_transaction *t, struct sc_data_files files, sc_sql condition,
                                      const char *type, struct sc_delta_output to) {
    struct sc_ast_rel from;
    SC_TRY(sc_delta_rows_of(t, files, &from));
    return files.n ? sc_delta_write_changes(t, from, condition, type, to) : NULL;
}

struct sc_error *sc_delta_row_tracking_columns(const struct sc_delta_transaction *t, struct sc_sql_list *ret) {
    static const char *const columns[][2] = {{SC_DELTA_ROW_ID_COLUMN, "row_id"},
                                             {SC_DELTA_ROW_VERSION_COLUMN, "row_commit_version"}};
    *ret = (struct sc_sql_list){0};
    for (size_t i = 0; i < SC_COUNTOF(columns) && sc_delta_is_on(t, "delta.enableRowTracking"); i++) {
        const struct sc_str name = sc_json_get_text(&t->properties, columns[i][0]);
        const sc_sql value = SC_SQL(t->a, FIELD, sc_str_c(columns[i][1]), sc_sql_column(t->a, SC_STR("_metadata")));
        if (!name.n || sc_delta_child(t->a, t->row, name) || sc_delta_child(t->a, t->row, SC_STR("_metadata")))
            return SC_DELTA_ERR(t, PROPERTY_VALUE, columns[i][0], "set, and no column may have that name or _metadata");
        SC_TRY(sc_sql_add(t->a, ret, SC_SQL(t->a, ALIAS, name, value)));
    }
    return NULL;
}

struct sc_error *sc_delta_remove_where(struct sc_delta_transaction *t, sc_sql predicate, struct sc_delta_output to) {
    const struct sc_logical *read;
    struct sc_ast_rel table;
    bool is_by_partition;
    if (!t->snapshot)
        return NULL;
    SC_TRY(sc_delta_rows_of(t, sc_delta_live_files(t), &table));
    SC_TRY(sc_select_from(t->x, table, (struct sc_ast_select){.where = predicate}, &read));
    SC_TRY_ALLOC(sc_vec_push(t->a, &t->queries, read));
    SC_TRY(sc_delta_selects_partitions(t, predicate, &is_by_partition));
    if (is_by_partition)
        return sc_delta_find_partitions(t, predicate, &t->removed);
    SC_TRY(remove_touched_files(t, table, predicate));
    if (!t->removed.n)
        return NULL;
    /* A commit with change files has all its changes in them. The new rows are read back, since their query need not be
     * deterministic. */
    if (sc_delta_is_on(t, "delta.enableChangeDataFeed")) {
        SC_TRY(write_changes(t, t->removed, predicate, "delete", to));
        SC_TRY(write_changes(t, t->added, sc_sql_true(t->a), "insert", to));
    }
    struct sc_sql_list hidden;
    SC_TRY(sc_delta_row_tracking_columns(t, &hidden));
    return sc_delta_copy_rows(t, t->removed, sc_sql_is_not_true(t->a, predicate), hidden, to);
}
