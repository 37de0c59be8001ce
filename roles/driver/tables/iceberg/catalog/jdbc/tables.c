/* A table or view is a row of iceberg_tables. */
#include "private.h"
#include "roles/common/storage/path.h"
#include "roles/driver/metastore/objects.h"
#include "roles/driver/tables/iceberg/catalog/views.h"

#define OF_TABLE " WHERE catalog_name = ? AND table_namespace = ? AND table_name = ?"

struct row {
    struct sc_str name;
    struct sc_str location; /* as it is stored; .p NULL: there is no such row */
    bool is_view;
};

/* ---- reading ---- */

static const char *type_column(const struct sc_iceberg_jdbc *j) {
    return j->has_types ? "iceberg_type" : "'TABLE'";
}

static struct sc_error *read_row(struct sc_iceberg_jdbc *j, void *arg) {
    struct row *row = arg;
    struct sc_db_texts found;
    j->key[2] = row->name;
    SC_TRY(sc_db_select_texts(j->db, j->x->a,
                              SC_F("SELECT metadata_location, %s FROM iceberg_tables" OF_TABLE, type_column(j)), j->key,
                              2, &found));
    row->location = !found.n ? (struct sc_str){0} : found.v[0].p ? found.v[0] : SC_STR("");
    row->is_view = found.n && sc_str_eqc(found.v[1], "VIEW");
    return NULL;
}

static struct sc_error *find_table(struct sc_run *x, const struct sc_namespace *ns, struct sc_str name,
                                   const struct sc_table **ret) {
    struct row row = {name};
    *ret = NULL;
    SC_TRY(sc_iceberg_jdbc_run(x, ns, read_row, &row));
    return row.location.p ? (row.is_view ? sc_iceberg_find_view : sc_namespace_table)(x, ns, name, ret) : NULL;
}

static struct sc_error *get_pointer(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *t,
                                    struct sc_str *ret) {
    struct row row = {t->name};
    *ret = (struct sc_str){0};
    SC_TRY(sc_iceberg_jdbc_run(x, ns, read_row, &row));
    if (!row.location.p || row.is_view != t->is_view)
        return NULL;
    if (!row.location.n)
        return SC_ERR(ICEBERG_OPERATION, {"operation", "load"}, {"tableName", sc_table_name(x->a, t)},
                      {"reason", "its row in iceberg_tables has no metadata_location"});
    SC_TRY(sc_run_locate(x, &row.location));
    return sc_metastore_path(x->a, row.location, ret);
}

static struct sc_error *read_names(struct sc_iceberg_jdbc *j, void *ret) {
    struct sc_db_texts *rows = ret;
    SC_TRY(sc_db_select_texts(
        j->db, j->x->a,
        SC_F("SELECT table_name, %s FROM iceberg_tables WHERE catalog_name = ? AND table_namespace = ?",
             type_column(j)),
        j->key, 2, rows));
    return rows->n ? NULL : sc_iceberg_jdbc_require(j, j->ns);
}

static struct sc_error *list(struct sc_run *x, const struct sc_namespace *ns, bool wants_views,
                             const struct sc_table ***ret, uint32_t *ret_n) {
    struct sc_db_texts rows = {0};
    size_t n = 0;
    SC_TRY(sc_iceberg_jdbc_run(x, ns, read_names, &rows));
    for (size_t i = 0; i < rows.n; i += 2)
        if (sc_str_eqc(rows.v[i + 1], "VIEW") == wants_views)
            rows.v[n++] = rows.v[i];
    return sc_namespace_tables(x, ns, rows.v, n, wants_views, ret, ret_n);
}

static struct sc_error *list_tables(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table ***ret,
                                    uint32_t *ret_n) {
    return list(x, ns, false, ret, ret_n);
}

static struct sc_error *list_views(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table ***ret,
                                   uint32_t *ret_n) {
    return list(x, ns, true, ret, ret_n);
}

/* ---- the pointer ---- */

static struct sc_error *check_new(struct sc_iceberg_jdbc *j, void *is_view) {
    if (*(bool *)is_view && !j->has_types)
        return sc_iceberg_jdbc_refuse(
            j->ns, "a view without the option jdbc.schema-version=V1, which adds a column to iceberg_tables");
    return sc_str_ieqc(sc_iceberg_catalog_option(j->ns->catalog, "jdbc.strict-mode"), "true")
               ? sc_iceberg_jdbc_require(j, j->ns)
               : NULL;
}

static bool is_plain(struct sc_str name) {
    return name.n && !memchr(name.p, '/', name.n) && !memchr(name.p, 0, name.n) && !sc_str_eqc(name, ".") &&
           !sc_str_eqc(name, "..");
}

static struct sc_error *stage(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *t,
                              struct sc_str wanted, struct sc_str metadata, struct sc_iceberg_version *v) {
    bool names_directory = is_plain(t->name);
    (void)metadata;
    SC_TRY(sc_iceberg_jdbc_run(x, ns, check_new, &(bool){t->is_view}));
    if (wanted.n) {
        SC_TRY(sc_run_locate(x, &wanted));
        return sc_metastore_path(x->a, wanted, &v->path);
    }
    for (uint32_t i = 0; i < ns->name.n; i++)
        names_directory &= is_plain(ns->name.v[i]);
    if (!names_directory)
        return SC_ERR(ICEBERG_OPERATION, {"operation", "create"}, {"tableName", sc_table_name(x->a, t)},
                      {"reason", "its name cannot be that of a directory; give it a LOCATION"});
    SC_TRY(sc_iceberg_jdbc_directory(x, ns, &wanted));
    SC_TRY(sc_iceberg_default_location(x, ns, wanted, t->name, &wanted));
    return sc_metastore_path(x->a, wanted, &v->path);
}

struct moving {
    struct sc_iceberg_move *m;
    bool is_inserting, is_committing; /* when it has ended */
};

/* The row stays locked after an update, so reading it tells whether that has matched. */
static struct sc_error *update_row(struct sc_iceberg_jdbc *j, const struct sc_iceberg_move *m, struct sc_str next,
                                   bool *ret_is_done) {
    struct row row = {m->table->name};
    struct sc_str path;
    SC_TRY(read_row(j, &row));
    if (!(path = row.location).n)
        return NULL;
    SC_TRY(sc_run_locate(j->x, &path));
    SC_TRY(sc_metastore_path(j->x->a, path, &path));
    if (!sc_str_eq(path, m->base->path))
        return NULL;
    SC_TRY(j->db->backend->begin(j->db, SC_DB_READ_COMMITTED));
    SC_TRY(sc_db_update_texts(j->db, j->x->a,
                              "UPDATE iceberg_tables SET metadata_location = ?, previous_metadata_location = ?" OF_TABLE
                              " AND metadata_location = ?",
                              (struct sc_str[]){next, row.location, j->key[0], j->key[1], row.name, row.location}));
    SC_TRY(read_row(j, &row));
    *ret_is_done = sc_str_eq(row.location, next);
    return NULL;
}

static struct sc_error *change_row(struct sc_iceberg_jdbc *j, void *arg) {
    struct moving *moving = arg;
    struct sc_iceberg_move *m = moving->m;
    const struct sc_str next = sc_metastore_location(j->x->a, m->path);
    SC_TRY_ALLOC(next.p);
    if (m->base->json.n) {
        SC_TRY(update_row(j, m, next, &moving->is_committing));
    } else {
        const char *sql = SC_F("INSERT INTO iceberg_tables (catalog_name, table_namespace, table_name, "
                               "metadata_location%s) VALUES (?, ?, ?, ?%s)",
                               j->has_types ? ", iceberg_type" : "", j->has_types ? ", ?" : "");
        SC_TRY(j->db->backend->begin(j->db, SC_DB_READ_COMMITTED));
        moving->is_inserting = true;
        SC_TRY(sc_db_update_texts(j->db, j->x->a, sql,
                                  (struct sc_str[]){j->key[0], j->key[1], m->table->name, next,
                                                    sc_str_c(m->table->is_view ? "VIEW" : "TABLE")}));
        moving->is_committing = true;
    }
    if (!moving->is_committing)
        return NULL;
    SC_TRY(j->db->backend->commit(j->db));
    m->outcome = SC_COMMITTED;
    return NULL;
}

/* Only the COMMIT can have an unknown outcome. An INSERT fails if a rival has taken the name. */
static struct sc_error *move_pointer(struct sc_iceberg_move *m) {
    struct moving moving = {m};
    struct row rival = {m->table->name};
    struct sc_error *e = sc_iceberg_jdbc_run(m->x, m->ns, change_row, &moving);
    if (e && moving.is_committing)
        return sc_commit_resolve(&(struct sc_commit_doubt){SC_F("the table %s", m->after.name), false,
                                                           sc_iceberg_inspect_move, m, m->x->reader.warner},
                                 e, &m->outcome);
    if (e && moving.is_inserting)
        sc_error_free(sc_iceberg_jdbc_run(m->x, m->ns, read_row, &rival));
    if (!rival.location.p)
        return e;
    sc_error_free(e);
    return rival.is_view == m->table->is_view ? NULL : SC_ERR(TABLE_EXISTS, {"relationName", m->after.name});
}

/* ---- dropping and renaming ---- */

static struct sc_error *delete_row(struct sc_iceberg_jdbc *j, void *name) {
    j->key[2] = *(struct sc_str *)name;
    SC_TRY(j->db->backend->begin(j->db, SC_DB_READ_COMMITTED));
    SC_TRY(sc_db_update_texts(j->db, j->x->a, "DELETE FROM iceberg_tables" OF_TABLE, j->key));
    return sc_iceberg_jdbc_commit(j);
}

static struct sc_error *drop_table(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *t,
                                   bool purge) {
    struct sc_str name = t->name;
    if (purge && !t->is_view)
        return sc_provider_iceberg.purge(x, t);
    SC_TRY(sc_iceberg_jdbc_run(x, ns, delete_row, &name));
    return sc_iceberg_remove_view_file(x, ns, t);
}

struct renaming {
    const struct sc_table *from, *to;
    const struct sc_namespace *ns; /* of `from` */
};

/* It runs in the new namespace. */
static struct sc_error *rename_row(struct sc_iceberg_jdbc *j, void *arg) {
    const struct renaming *r = arg;
    struct row target = {r->to->name};
    struct sc_str from;
    SC_TRY(sc_iceberg_jdbc_namespace(j->x, r->ns, &from));
    SC_TRY(sc_iceberg_jdbc_require(j, j->ns));
    SC_TRY(read_row(j, &target));
    if (target.location.p)
        return SC_ERR(TABLE_EXISTS, {"relationName", sc_table_name(j->x->a, r->to)});
    SC_TRY(j->db->backend->begin(j->db, SC_DB_READ_COMMITTED));
    SC_TRY(sc_db_update_texts(j->db, j->x->a, "UPDATE iceberg_tables SET table_namespace = ?, table_name = ?" OF_TABLE,
                              (struct sc_str[]){j->key[1], target.name, j->key[0], from, r->from->name}));
    SC_TRY(read_row(j, &target));
    return target.location.p ? sc_iceberg_jdbc_commit(j)
                             : SC_ERR(TABLE_NOT_FOUND, {"relationName", sc_table_name(j->x->a, r->from)});
}

static struct sc_error *rename_table(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *t,
                                     const struct sc_namespace *to, const struct sc_ast_name *name) {
    struct renaming r = {t, .ns = ns};
    SC_TRY(sc_namespace_table(x, to, name->parts[name->n - 1], &r.to));
    return sc_error_at(sc_iceberg_jdbc_run(x, to, rename_row, &r), name->at);
}

static const struct sc_catalog_ops ops = {
    .capabilities = SC_CATALOG_ALTERS | SC_CATALOG_VIEWS,
    .list_namespaces = sc_iceberg_jdbc_list_namespaces,
    .describe_namespace = sc_iceberg_jdbc_describe_namespace,
    .create_namespace = sc_iceberg_jdbc_create_namespace,
    .alter_namespace = sc_iceberg_jdbc_alter_namespace,
    .drop_namespace = sc_iceberg_jdbc_drop_namespace,
    .list_tables = list_tables,
    .find_table = find_table,
    .create_table = sc_iceberg_create_table,
    .alter_table = sc_iceberg_alter_table,
    .drop_table = drop_table,
    .rename_table = rename_table,
    .put_view = sc_iceberg_put_view,
    .list_views = list_views,
};

static const struct sc_iceberg_pointers pointers = {get_pointer, move_pointer};

const struct sc_iceberg_catalog_kind sc_iceberg_jdbc_catalog = {&ops, .stage = stage,
                                                                SC_ICEBERG_ENTRY_METHODS(pointers)};
