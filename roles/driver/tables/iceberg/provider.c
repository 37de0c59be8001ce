/* The provider's row, and the relation that a name or a path stands for. */
#include "catalog/directory.h"
#include "changes/changes.h"
#include "define/define.h"
#include "inspect/inspect.h"
#include "procedures/procedures.h"
#include "read_options.h"
#include "roles/common/conf/storage.h"
#include "roles/common/formats/options/options.h"
#include "roles/common/storage/partition.h"
#include "roles/common/storage/path.h"
#include "stream/stream.h"
#include "write/transaction.h"

/* Each action on a DataFrame reads the snapshot that is the newest then. One that has a name asks by that. */
static struct sc_error *follow_latest(const struct sc_iceberg_table *t, struct sc_relation *r) {
    struct sc_fact_request *request = SC_NEW(t->a, struct sc_fact_request);
    struct sc_option *options = NULL;
    const struct sc_str path = sc_arena_str(t->a, t->table->path.n ? t->table->path : sc_iceberg_option(t, "path"));
    if (!request || !path.p)
        return sc_error_no_memory();
    *request = (struct sc_fact_request){{{0}, sc_str_c(sc_provider_iceberg.name), path}, 2, .is_path = true};
    for (const struct sc_option *o = t->table->options; o && o < t->table->options + t->table->n_options; o++)
        if (!sc_str_ieqc(o->key, "path"))
            SC_TRY(sc_options_append(t->a, &options, &request->n_options, sc_arena_str(t->a, o->key),
                                     sc_arena_str(t->a, o->value)));
    request->options = options;
    r->latest = request;
    return NULL;
}

static struct sc_error *read_snapshot(const struct sc_iceberg_table *t, struct sc_relation **ret, bool *ret_is_fixed) {
    struct sc_iceberg_point point;
    SC_TRY(sc_iceberg_choose_point(t, &point));
    struct sc_iceberg_table then = *t;
    SC_TRY(sc_iceberg_type_specs(t->a, &then.metadata, point.schema));
    SC_TRY(sc_iceberg_relation(&then, (struct sc_iceberg_rows){point.schema, point.snapshot}, ret));
    if ((*ret_is_fixed = point.is_fixed))
        SC_TRY_ALLOC(((*ret)->name = sc_str_c(sc_arena_printf(t->a, "%s@%" PRId64, t->name, point.snapshot->id))).p);
    return NULL;
}

static struct sc_error *open_table(struct sc_run *x, const struct sc_table *table, const struct sc_relation **ret) {
    struct sc_iceberg_table t;
    struct sc_relation *r;
    bool is_fixed;
    SC_TRY(sc_iceberg_table_open(x, table, &t));
    const bool is_of_changes = sc_str_ieqc(t.version.selector, "changes");
    if (!is_of_changes && !sc_iceberg_selects_rows(t.version.selector))
        return sc_iceberg_metadata_table(&t, ret);
    SC_TRY(sc_iceberg_check_read_options(&t, is_of_changes ? SC_ICEBERG_READ_CHANGES : SC_ICEBERG_READ_ROWS));
    if (is_of_changes)
        SC_TRY(sc_iceberg_read_changes(&t, &r, &is_fixed));
    else if (sc_iceberg_option(&t, SC_ICEBERG_START_ID).p || sc_iceberg_option(&t, SC_ICEBERG_END_ID).p)
        SC_TRY(sc_iceberg_read_appends(&t, &r, &is_fixed));
    else
        SC_TRY(read_snapshot(&t, &r, &is_fixed));
    *ret = r;
    return is_fixed || (table->name.n && !table->temporary) ? NULL : follow_latest(&t, r);
}

static struct sc_error *inspect(struct sc_run *x, const struct sc_table *t, enum sc_metadata_table what, uint64_t limit,
                                struct sc_metadata_rows *ret) {
    (void)limit, (void)ret;
    return SC_ERR(TABLE_OPERATION, {"tableName", t->name.n ? sc_table_name(x->a, t) : sc_arena_str(x->a, t->path).p},
                  {"operation", what == SC_TABLE_HISTORY
                                    ? "DESCRIBE HISTORY; query its metadata tables history and snapshots instead"
                                    : "DESCRIBE DETAIL; query its metadata tables files and partitions instead"});
}

static struct sc_error *cannot(const char *operation, const char *table, const char *reason) {
    return SC_ERR(ICEBERG_OPERATION, {"operation", operation}, {"tableName", table}, {"reason", reason});
}

static struct sc_error *refuse(enum sc_table_fault fault, const char *table, const char *detail) {
    switch (fault) {
    case SC_FAULT_OTHER_LOCATION:
        return cannot("write", table, "the statement gives it another location");
    case SC_FAULT_NOT_EMPTY:
        return cannot("create", table, "its directory is not empty");
    case SC_FAULT_HOLDS_TABLE:
        return cannot("create", table,
                      SC_F("its location %s already holds a table. Choose another one, leave out the query to use "
                           "that table, or use CREATE OR REPLACE",
                           detail));
    case SC_FAULT_TRUNCATE_PARTITION:
        return SC_ERR(TABLE_OPERATION, {"tableName", table}, {"operation", "TRUNCATE of a partition; use DELETE"});
    case SC_FAULT_SHARED_FILES:
        return cannot("purge", table,
                      "gc.enabled is false, so its files may belong to other tables. Drop it without PURGE");
    default:
        return cannot("register", table, "it exists, so leave out the columns, partitioning and properties");
    }
}

static bool is_unreadable(const struct sc_error *e) {
    return e->cls == SC_E_ICEBERG_TABLE_NOT_FOUND || e->cls == SC_E_ICEBERG_METADATA ||
           e->cls == SC_E_ICEBERG_UNSUPPORTED;
}

/* gc.enabled=false says that other tables may use the files. */
static struct sc_error *shares_files(struct sc_run *x, const struct sc_table *t, bool *ret) {
    struct sc_table described;
    *ret = false;
    struct sc_error *e = sc_iceberg_describe(x, t, &described);
    if (e && !is_unreadable(e))
        return e;
    for (uint32_t i = 0; !e && i < described.n_properties; i++)
        *ret |= sc_str_eqc(described.properties[i].key, "gc.enabled") &&
                !sc_str_ieqc(described.properties[i].value, "true");
    sc_error_free(e);
    return NULL;
}

static struct sc_error *newest_tasks(struct sc_run *x, struct sc_table directory, struct sc_data_files *ret) {
    const struct sc_storage *storage;
    struct sc_iceberg_table t;
    SC_TRY(sc_storage_with_options(x->a, x->reader.storage, directory.options, directory.n_options, x->r->cancel,
                                   &storage));
    SC_TRY(sc_iceberg_directory_guess_current(x->a, storage, &directory.path));
    SC_TRY(sc_iceberg_table_open(x, &directory, &t));
    return sc_iceberg_numbered_tasks(&t, sc_iceberg_head(&t.metadata, SC_STR(SC_ICEBERG_MAIN)), ret);
}

static struct sc_error *whole_files(struct sc_run *x, const struct sc_table *t, const struct sc_table *plain,
                                    struct sc_map *ret, bool *ret_is_known) {
    struct sc_data_files tasks = {0};
    struct sc_str rest;
    *ret_is_known = false;
    if (plain->name.n && sc_path_is_within(plain->path, t->path, &rest) && !rest.n)
        return NULL; /* the backup that `migrate` leaves shares the directory, and is meant to have the old rows */
    struct sc_error *e = newest_tasks(x, *t, &tasks);
    if (e && !is_unreadable(e) && e->cls != SC_E_PATH_NOT_FOUND)
        return e;
    *ret_is_known = !e;
    sc_error_free(e);
    for (size_t i = 0; i < tasks.n; i++)
        if (!sc_iceberg_task_of(tasks.v[i])->positions.n &&
            !sc_iceberg_has_equalities(sc_iceberg_task_of(tasks.v[i])) &&
            !sc_map_put(x->a, ret, sc_partition_file_key(tasks.v[i]->path), x))
            return sc_error_no_memory();
    return NULL;
}

const struct sc_provider sc_provider_iceberg = {
    .name = "iceberg",
    .open = open_table,
    .scan = sc_iceberg_scan,
    .describe = sc_iceberg_describe,
    .inspect = inspect,
    .change = sc_iceberg_change,
    .refuse = refuse,
    .not_found = SC_E_ICEBERG_TABLE_NOT_FOUND,
    .not_empty = SC_E_ICEBERG_OPERATION,
    .shares_files = shares_files,
    .whole_files = whole_files,
    .purge = sc_iceberg_purge,
    .row_operations = &sc_iceberg_row_operations,
    .estimate = sc_iceberg_estimate,
    .list_deferred = sc_iceberg_list,
    .source = &sc_iceberg_stream_source,
    .table_source = &sc_iceberg_stream_source,
    .open_sink = sc_iceberg_open_sink,
    .open_table_sink = sc_iceberg_open_sink,
};
