/* Databases and tables. */
#include "base/vec.h"
#include "client.h"
#include "roles/driver/metastore/changes.h"
#include "shapes.h"

#define NO_TABLE SC_STR("")

static struct sc_glue_call new_call(const struct sc_metastore *m, const char *operation, const char *verb,
                                    struct sc_str database, struct sc_str table, bool is_change) {
    return (struct sc_glue_call){operation, sc_metastore_action(m, verb, database, table), is_change};
}

/* The outcome of a call on a database or, unless `table` is empty, on a table. */
static struct sc_error *judge(const struct sc_metastore *m, const struct sc_glue_call *call, struct sc_str database,
                              struct sc_str table) {
    if (sc_str_eqc(call->thrown, SC_GLUE_MISSING))
        return sc_metastore_error(m, table.n ? SC_E_TABLE_NOT_FOUND : SC_E_SCHEMA_NOT_FOUND, database, table);
    if (sc_str_eqc(call->thrown, SC_GLUE_EXISTS))
        return sc_metastore_error(m, table.n ? SC_E_TABLE_EXISTS : SC_E_SCHEMA_EXISTS, database, table);
    return sc_glue_check(m, call);
}

static struct sc_error *send_on(const struct sc_metastore *m, struct sc_glue_call *call, struct sc_str database,
                                struct sc_str table) {
    SC_TRY(sc_glue_send(m, call));
    return judge(m, call, database, table);
}

/* ---- databases ---- */

static struct sc_error *list_databases(const struct sc_metastore *m, struct sc_metastore_names *ret) {
    struct sc_glue_call call = {"GetDatabases", "list the databases"};
    const struct sc_json_tree *item;
    *ret = (struct sc_metastore_names){0};
    SC_TRY(sc_glue_list(m, &call, "DatabaseList", &item));
    SC_TRY(sc_glue_check(m, &call));
    for (; item; item = item->next)
        if (sc_json_get_text(item, "Name").n)
            SC_TRY_ALLOC(sc_vec_push(m->env.a, ret, sc_json_get_text(item, "Name")));
    return NULL;
}

static struct sc_error *get_database(const struct sc_metastore *m, struct sc_str name,
                                     struct sc_metastore_database *ret) {
    struct sc_glue_call call = new_call(m, "GetDatabase", "look up", name, NO_TABLE, false);
    sc_json_str(&call.members, "Name", name);
    SC_TRY(send_on(m, &call, name, NO_TABLE));
    SC_TRY(sc_glue_read_database(m->env.a, sc_json_get(call.result, "Database"), ret));
    return ret->name.n ? NULL : sc_metastore_refused(m, call.action, SC_STR("its answer has no database"));
}

static struct sc_error *create_database(const struct sc_metastore *m, const struct sc_metastore_database *d) {
    struct sc_glue_call call = new_call(m, "CreateDatabase", "create", d->name, NO_TABLE, true);
    sc_glue_put_database(m->env.a, &call.members, "DatabaseInput", d);
    return send_on(m, &call, d->name, NO_TABLE);
}

static struct sc_error *alter_database(const struct sc_metastore *m, const struct sc_metastore_database *d) {
    struct sc_glue_call call = new_call(m, "UpdateDatabase", "change", d->name, NO_TABLE, true);
    sc_json_str(&call.members, "Name", d->name);
    sc_glue_put_database(m->env.a, &call.members, "DatabaseInput", d);
    return send_on(m, &call, d->name, NO_TABLE);
}

static struct sc_error *drop_database(const struct sc_metastore *m, struct sc_str name, bool cascade) {
    struct sc_glue_call call = new_call(m, "DeleteDatabase", "drop", name, NO_TABLE, true);
    (void)cascade; /* it always does */
    sc_json_str(&call.members, "Name", name);
    return send_on(m, &call, name, NO_TABLE);
}

/* ---- tables ---- */

/* Through a resource link, a table has the names that it was asked for by, and not its owner's. */
static struct sc_error *read_table(const struct sc_metastore *m, const struct sc_glue_call *call,
                                   const struct sc_json_tree *json, struct sc_str database,
                                   struct sc_metastore_table *ret) {
    if (!sc_json_get_text(json, "Name").n)
        return sc_metastore_refused(m, call->action, SC_STR("its answer has no table"));
    SC_TRY(sc_glue_read_table(m->env.a, json, ret));
    ret->database = database;
    return NULL;
}

static struct sc_error *list_tables(const struct sc_metastore *m, struct sc_str database,
                                    struct sc_metastore_tables *ret) {
    struct sc_glue_call call = new_call(m, "GetTables", "list", database, NO_TABLE, false);
    const struct sc_json_tree *item;
    *ret = (struct sc_metastore_tables){0};
    sc_json_str(&call.members, "DatabaseName", database);
    SC_TRY(sc_glue_list(m, &call, "TableList", &item));
    SC_TRY(judge(m, &call, database, NO_TABLE));
    for (; item; item = item->next) {
        struct sc_metastore_table t;
        SC_TRY(read_table(m, &call, item, database, &t));
        SC_TRY_ALLOC(sc_vec_push(m->env.a, ret, t));
    }
    return NULL;
}

static struct sc_error *get_table(const struct sc_metastore *m, struct sc_str database, struct sc_str name,
                                  const struct sc_metastore_table **ret) {
    struct sc_glue_call call = new_call(m, "GetTable", "look up", database, name, false);
    *ret = NULL;
    sc_json_str(&call.members, "DatabaseName", database);
    sc_json_str(&call.members, "Name", name);
    SC_TRY(sc_glue_send(m, &call));
    if (sc_str_eqc(call.thrown, SC_GLUE_MISSING))
        return NULL;
    SC_TRY(sc_glue_check(m, &call));
    struct sc_metastore_table *t = SC_NEW(m->env.a, struct sc_metastore_table);
    SC_TRY_ALLOC(*ret = t);
    SC_TRY(read_table(m, &call, sc_json_get(call.result, "Table"), database, t));
    t->name = name;
    return NULL;
}

static struct sc_error *create_table(const struct sc_metastore *m, const struct sc_metastore_table *t) {
    struct sc_glue_call call = new_call(m, "CreateTable", "create", t->database, t->name, true);
    sc_json_str(&call.members, "DatabaseName", t->database);
    sc_glue_put_table(m->env.a, &call.members, "TableInput", t);
    SC_TRY(sc_glue_send(m, &call));
    return judge(m, &call, t->database, sc_str_eqc(call.thrown, SC_GLUE_MISSING) ? NO_TABLE : t->name);
}

static struct sc_error *alter_table(const struct sc_metastore *m, const struct sc_metastore_alteration *change) {
    const struct sc_metastore_table *t = change->from;
    struct sc_glue_call call = new_call(m, "UpdateTable", "change", t->database, t->name, true);
    const struct sc_str version = sc_json_get_text(t->origin, "VersionId");
    if (!version.n && change->guard)
        return sc_metastore_refused(m, call.action, SC_STR("it has no VersionId, without which commits could be lost"));
    sc_json_str(&call.members, "DatabaseName", t->database);
    sc_glue_put_table(m->env.a, &call.members, "TableInput", change->to);
    if (version.n)
        sc_json_str(&call.members, "VersionId", version);
    sc_json_bool(&call.members, "SkipArchive",
                 change->is_minor || ((const struct sc_glue_client *)m->client)->skips_archive);
    SC_TRY(sc_glue_send(m, &call));
    return sc_str_eqc(call.thrown, "ConcurrentModificationException") ? sc_metastore_conflict(m, t)
                                                                      : judge(m, &call, t->database, t->name);
}

static struct sc_error *drop_table(const struct sc_metastore *m, const struct sc_metastore_table *t, bool discards) {
    struct sc_glue_call call = new_call(m, "DeleteTable", "drop", t->database, t->name, true);
    (void)discards;
    sc_json_str(&call.members, "DatabaseName", t->database);
    sc_json_str(&call.members, "Name", t->name);
    return send_on(m, &call, t->database, t->name);
}

/* Glue cannot rename, so the table gets a second entry and loses the first. */
static struct sc_error *move_entry(const struct sc_metastore *m, const struct sc_metastore_table *from,
                                   const struct sc_metastore_table *to) {
    enum sc_commit_outcome created = SC_NOT_COMMITTED, dropped = SC_NOT_COMMITTED;
    SC_TRY(sc_metastore_create_table(m, to, &created));
    struct sc_error *e = sc_metastore_drop_table(m, from, false, &dropped);
    if (dropped == SC_NOT_COMMITTED) {
        struct sc_metastore steadfast = *m;
        steadfast.env.cancel = NULL;
        struct sc_error *kept = sc_metastore_drop_table(&steadfast, to, false, &dropped);
        e = kept ? sc_commit_unknown(SC_F("the new name in %s", m->name), e) : e;
        sc_error_free(kept);
    }
    return e;
}

static struct sc_error *rename_table(const struct sc_metastore *m, const struct sc_metastore_table *from,
                                     const struct sc_metastore_table *to) {
    if (from->partition_keys.n || sc_str_ieqc(from->type, SC_METASTORE_MANAGED))
        return SC_ERR(TABLE_OPERATION, {"tableName", sc_metastore_table_name(m, from->database, from->name)},
                      {"operation", "RENAME in Glue, since it is managed or has partitions"});
    struct sc_error *e = move_entry(m, from, to);
    if (!e || e->cls != SC_E_STORAGE_OUTCOME_UNKNOWN)
        return e;
    struct sc_error *explained =
        sc_commit_unknown("the new name in Glue (if the table now has both names, drop one without PURGE)", NULL);
    return sc_error_because(explained, e);
}

const struct sc_metastore_ops sc_glue_ops = {
    .list_databases = list_databases,
    .get_database = get_database,
    .create_database = create_database,
    .alter_database = alter_database,
    .drop_database = drop_database,
    .list_tables = list_tables,
    .get_table = get_table,
    .create_table = create_table,
    .alter_table = alter_table,
    .rename_table = rename_table,
    .drop_table = drop_table,
    .list_partitions = sc_glue_list_partitions,
    .add_partitions = sc_glue_add_partitions,
    .alter_partitions = sc_glue_alter_partitions,
    .drop_partitions = sc_glue_drop_partitions,
};
