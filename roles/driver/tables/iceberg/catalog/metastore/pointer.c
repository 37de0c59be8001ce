#include "base/names/name.h"
#include "private.h"
#include "roles/common/storage/path.h"

#define LOCK_SETTING "iceberg.engine.hive.lock-enabled"
#define LOCK_PROPERTY "engine.hive.lock-enabled"

/* ---- loading ---- */

static struct sc_error *pointer_of(struct sc_run *x, const struct sc_metastore_table *stored, struct sc_str *ret) {
    return sc_metastore_path(x->a, sc_parameters_get(&stored->parameters, SC_METASTORE_METADATA), ret);
}

static struct sc_error *get_pointer(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *t,
                                    struct sc_str *ret) {
    const struct sc_metastore_table *stored;
    struct sc_iceberg_database d;
    *ret = (struct sc_str){0};
    SC_TRY(sc_iceberg_database_open(x, ns, &d));
    SC_TRY(sc_iceberg_database_find(&d, t->name, &stored));
    if (!stored || sc_iceberg_is_view_entry(stored) != t->is_view)
        return NULL;
    SC_TRY(pointer_of(x, stored, ret));
    return sc_path_is_absolute(*ret)
               ? NULL
               : SC_ERR(METASTORE_TABLE, {"tableName", sc_table_name(x->a, t)}, {"metastore", d.metastore->name},
                        {"reason", "it has no absolute " SC_METASTORE_METADATA});
}

struct sc_error *sc_iceberg_metastore_stage(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *t,
                                            struct sc_str wanted, struct sc_str metadata,
                                            struct sc_iceberg_version *v) {
    struct sc_iceberg_database d;
    struct sc_str directory;
    (void)metadata;
    SC_TRY(sc_iceberg_database_open(x, ns, &d));
    SC_TRY(sc_iceberg_database_directory(x, ns, &d, &directory));
    if (!sc_metastore_is_name(t->name) || (!wanted.n && !directory.n))
        return SC_ERR(ICEBERG_OPERATION, {"operation", "create"}, {"tableName", sc_table_name(x->a, t)},
                      {"reason", sc_metastore_is_name(t->name)
                                     ? "give it or its namespace a LOCATION, or its catalog a warehouse"
                                     : "a metastore cannot have its name"});
    if (wanted.n)
        SC_TRY(sc_run_locate(x, &wanted));
    else
        SC_TRY(sc_iceberg_default_location(x, ns, directory, sc_arena_lower(x->a, t->name), &wanted));
    return sc_metastore_path(x->a, wanted, &v->path);
}

/* ---- the entry ---- */

static const struct sc_iceberg_database *database_of(const struct sc_iceberg_move *s) {
    return s->connection;
}

static struct sc_error *properties_of(struct sc_arena *a, const struct sc_iceberg_metadata *m,
                                      struct sc_parameters *ret) {
    for (const struct sc_json_tree *p = m->properties ? m->properties->first : NULL; p; p = p->next)
        if (p->text.p && !sc_str_ieqc(p->key, "EXTERNAL") && !sc_str_eqc(p->key, "transactional"))
            SC_TRY_ALLOC(sc_vec_push(a, ret, ((struct sc_option){p->key, p->text})));
    return NULL;
}

/* Hive's entry has the table's properties too. Its summaries of the last version would be outdated. */
static struct sc_error *mirror_properties(const struct sc_iceberg_move *s, struct sc_parameters *p) {
    static const char *const summaries[] = {"COLUMN_STATS_ACCURATE",
                                            "current-schema",
                                            "current-snapshot-id",
                                            "current-snapshot-summary",
                                            "default-partition-spec",
                                            "default-sort-order",
                                            "snapshot-count",
                                            "current-snapshot-timestamp-ms",
                                            "metadata_hash",
                                            "numFiles",
                                            "numRows",
                                            "totalSize"};
    struct sc_parameters before = {0}, after = {0};
    SC_TRY(properties_of(s->x->a, &s->before, &before));
    SC_TRY(properties_of(s->x->a, &s->after, &after));
    SC_TRY(sc_parameters_patch(s->x->a, p, &before, &after));
    for (size_t i = 0; i < SC_COUNTOF(summaries); i++)
        sc_parameters_remove(p, sc_str_c(summaries[i]));
    SC_TRY(sc_parameters_set(s->x->a, p, SC_STR("uuid"), sc_iceberg_uuid_of(s->after.document)));
    return s->table->is_view ? NULL : sc_parameters_set(s->x->a, p, SC_STR("EXTERNAL"), SC_STR("TRUE"));
}

/* They are only for display. */
static struct sc_error *columns_of(struct sc_arena *a, const struct sc_iceberg_metadata *m,
                                   struct sc_metastore_columns *ret) {
    *ret = (struct sc_metastore_columns){0};
    for (uint32_t i = 0; m->schema && i < m->schema->columns.n; i++) {
        const struct sc_field *f = &m->schema->columns.fields[i];
        struct sc_metastore_column c = {sc_name_lower(a, f->name), .comment = f->comment};
        bool is_known;
        SC_TRY(sc_external_hive_type(a, f->type, &c.type, &is_known));
        if (!is_known)
            c.type = sc_str_c(f->type->id == SC_T_TIMESTAMP_NTZ ? "timestamp" : "string");
        SC_TRY_ALLOC(c.name.p ? sc_vec_push(a, ret, c) : NULL);
    }
    return NULL;
}

static struct sc_error *describe(const struct sc_iceberg_move *s, struct sc_metastore_table *t) {
    struct sc_arena *a = s->x->a;
    const struct sc_str previous = sc_parameters_get(&t->parameters, SC_METASTORE_METADATA);
    const struct sc_str pointer = sc_metastore_location(a, s->path);
    struct sc_metastore_columns old;
    SC_TRY_ALLOC(pointer.p);
    SC_TRY(sc_parameters_copy(a, &t->parameters));
    if (database_of(s)->metastore->kind == SC_METASTORE_HIVE)
        SC_TRY(mirror_properties(s, &t->parameters));
    const struct sc_str comment = sc_iceberg_property(&s->after, "comment", "");
    if (!sc_str_eq(comment, sc_iceberg_property(&s->before, "comment", "")))
        t->description = comment;
    SC_TRY(sc_parameters_set(a, &t->parameters, SC_STR(SC_METASTORE_TABLE_TYPE),
                             sc_str_c(s->table->is_view ? SC_ICEBERG_VIEW_TYPE : "ICEBERG")));
    if (s->table->is_view)
        t->original_text = t->expanded_text = s->table->view.text;
    SC_TRY(sc_parameters_set(a, &t->parameters, SC_STR(SC_METASTORE_METADATA), pointer));
    if (previous.n)
        SC_TRY(sc_parameters_set(a, &t->parameters, SC_STR("previous_" SC_METASTORE_METADATA), previous));
    if (!sc_str_eq(s->before.location, s->after.location))
        SC_TRY_ALLOC((t->storage.location = sc_metastore_location(a, s->after.location)).p);
    SC_TRY(columns_of(a, &s->before, &old));
    SC_TRY(columns_of(a, &s->after, &t->storage.columns));
    t->storage.keeps_columns = sc_metastore_columns_equal(&old, &t->storage.columns);
    return NULL;
}

/* Takes the error of the call that moves the pointer. */
static struct sc_error *conclude(struct sc_iceberg_move *s, struct sc_error *e) {
    e = sc_metastore_resolve(database_of(s)->metastore, e, sc_iceberg_inspect_move, s, &s->outcome);
    if (!e || (e->cls != SC_E_WRITE_CONFLICT && e->cls != SC_E_TABLE_EXISTS))
        return e;
    sc_error_free(e);
    return NULL;
}

static struct sc_error *create_entry(struct sc_iceberg_move *s) {
    const struct sc_metastore *m = database_of(s)->metastore;
    struct sc_metastore_table t = {database_of(s)->name, sc_arena_lower(s->x->a, s->table->name),
                                   sc_str_c(s->table->is_view ? SC_METASTORE_VIEW : SC_METASTORE_EXTERNAL)};
    SC_TRY_ALLOC(t.name.p);
    if (m->kind == SC_METASTORE_HIVE) {
        t.storage.serde = SC_STR("org.apache.hadoop.hive.serde2.lazy.LazySimpleSerDe");
        t.storage.input_format = SC_STR("org.apache.hadoop.mapred.FileInputFormat");
        t.storage.output_format = SC_STR("org.apache.hadoop.mapred.FileOutputFormat");
    }
    SC_TRY(describe(s, &t));
    return conclude(s, m->ops->create_table(m, &t));
}

/* Hive's server compares old and new columns by position, and may refuse what Iceberg allows. */
static struct sc_error *alter_entry(struct sc_iceberg_move *s) {
    const struct sc_metastore *m = database_of(s)->metastore;
    const struct sc_metastore_table *stored;
    struct sc_str current = {0};
    SC_TRY(sc_iceberg_database_find(database_of(s), s->table->name, &stored));
    if (stored)
        SC_TRY(pointer_of(s->x, stored, &current));
    if (!stored || !sc_str_eq(current, s->base->path))
        return NULL;
    struct sc_metastore_table t = *stored;
    const struct sc_metastore_alteration change = {stored, &t, SC_METASTORE_METADATA};
    SC_TRY(describe(s, &t));
    struct sc_error *e = conclude(s, m->ops->alter_table(m, &change));
    if (!e || e->cls != SC_E_METASTORE_REFUSED || t.storage.keeps_columns)
        return e;
    sc_error_free(e);
    t.storage.keeps_columns = true;
    return conclude(s, m->ops->alter_table(m, &change));
}

/* Every writer of the table must agree on this, so the table's own word counts first. */
static bool takes_lock(const struct sc_iceberg_move *s) {
    const struct sc_metastore *m = database_of(s)->metastore;
    const char *setting = sc_metastore_option(m, NULL, LOCK_SETTING);
    return m->ops->lock && !sc_str_ieqc(sc_iceberg_property(&s->before, LOCK_PROPERTY, setting), "false");
}

static struct sc_error *update_entry(struct sc_iceberg_move *s) {
    const struct sc_metastore *m = database_of(s)->metastore;
    const struct sc_str name = sc_arena_lower(s->x->a, s->table->name);
    int64_t lock;
    SC_TRY_ALLOC(name.p);
    if (!takes_lock(s))
        return alter_entry(s);
    SC_TRY(m->ops->lock(m, database_of(s)->name, name, &lock));
    struct sc_error *e = alter_entry(s);
    m->ops->unlock(m, lock);
    return e;
}

static struct sc_error *move_pointer(struct sc_iceberg_move *s) {
    struct sc_iceberg_database d;
    SC_TRY(sc_iceberg_database_open(s->x, s->ns, &d));
    s->connection = &d;
    struct sc_error *e = s->base->json.n ? update_entry(s) : create_entry(s);
    s->connection = NULL;
    if (s->x->txn.external)
        sc_external_forget(s->x->txn.external);
    return e;
}

const struct sc_iceberg_pointers sc_iceberg_metastore_pointers = {get_pointer, move_pointer};
