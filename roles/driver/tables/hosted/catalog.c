/* A named catalog whose class is in a JAR. contrib/java/sparkc/connector/Catalog.java is the other end. */
#include "base/json.h"
#include "hosted.h"
#include "net/store/trial/trial.h"
#include "roles/common/column/json.h"
#include "roles/common/formats/options/options.h"
#include "roles/driver/cache/cache.h"
#include "roles/driver/compiler/logical.h"
#include "roles/driver/session/catalogs.h"
#include "roles/driver/tables/define/define.h"

#define IDENTIFIER_OPTION "sparkc.identifier"
#define STAGED_OPTION "sparkc.staged"

static struct sc_error *refuse(const struct sc_namespace *ns, const char *feature) {
    return SC_ERR(UNSUPPORTED_FEATURE, {"feature", SC_F("%s in the catalog " SC_STR_FMT
                                                        ", which is a plug-in; use its database's own client",
                                                        feature, SC_STR_ARG(ns->catalog->name))});
}

/* A JSON array of the catalog's name, the namespace's parts, and the table's name unless that is NULL. */
static struct sc_error *identify(struct sc_arena *a, const struct sc_namespace *ns, const struct sc_str *table,
                                 struct sc_str *ret) {
    struct sc_buf json = {0};
    sc_put_u8(&json, '[');
    sc_put_json(&json, ns->catalog->name);
    for (uint32_t i = 0; i < ns->name.n + (table != NULL); i++) {
        sc_put_u8(&json, ',');
        sc_put_json(&json, table && i == ns->name.n ? *table : ns->name.v[i]);
    }
    sc_put_u8(&json, ']');
    return sc_buf_finish(&json, a, ret);
}

struct request {
    const char *method;
    const struct sc_str *table; /* NULL: it is about the namespace */
    struct sc_str fields;
    bool cleans_up; /* it has no reply */
};

static struct sc_error *ask(struct sc_run *x, const struct sc_namespace *ns, struct request r, struct sc_str *ret) {
    struct sc_buf record = {0};
    struct sc_str identifier;
    SC_TRY(identify(x->a, ns, r.table, &identifier));
    sc_record_put(&record, SC_JAVA_WORK, SC_STR("connector"));
    sc_record_put(&record, "name", ns->catalog->name);
    sc_record_put(&record, "method", sc_str_c(r.method));
    sc_record_put(&record, "identifier", identifier);
    sc_put_bytes(&record, r.fields.p, r.fields.n);
    if (r.cleans_up)
        return sc_source_clean_up(x, SC_SOURCE_CATALOG, ns->catalog->name, &record);
    SC_TRY(sc_source_call(x, SC_SOURCE_CATALOG, ns->catalog->name, &record, ret));
    const enum sc_error_class cls = sc_record_number(*ret, "no namespace")       ? SC_E_SCHEMA_NOT_FOUND
                                    : sc_record_number(*ret, "namespace exists") ? SC_E_SCHEMA_EXISTS
                                    : sc_record_number(*ret, "not empty")        ? SC_E_SCHEMA_NOT_EMPTY
                                                                                 : SC_E_NONE;
    return cls ? sc_namespace_error(x, cls, ns) : NULL;
}

static struct sc_error *check_changeable(struct sc_run *x, const struct sc_namespace *ns) {
    return sc_trial_refuse(x->reader.storage,
                           SC_F("change a definition in the catalog " SC_STR_FMT, SC_STR_ARG(ns->catalog->name)));
}

static struct sc_error *change(struct sc_run *x, const struct sc_namespace *ns, struct request r) {
    struct sc_str reply;
    SC_TRY(check_changeable(x, ns));
    return ask(x, ns, r, &reply);
}

struct names { /* as SC_VEC */
    struct sc_str *v;
    size_t n, cap;
};

static struct sc_error *list(struct sc_run *x, const struct sc_namespace *ns, const char *method, struct names *ret) {
    struct sc_str reply;
    SC_TRY(ask(x, ns, (struct request){method}, &reply));
    for (struct sc_str name; sc_record_find(&reply, "name", &name);) {
        SC_TRY_ALLOC((name = sc_arena_str(x->a, name)).p);
        SC_TRY_ALLOC(sc_vec_push(x->a, ret, name));
    }
    return NULL;
}

static void put_properties(struct sc_buf *record, const char *prefix, const struct sc_option *v, uint32_t n) {
    for (uint32_t i = 0; i < n; i++) {
        struct sc_buf key = {0};
        sc_put_fmt(&key, "%s" SC_STR_FMT, prefix, SC_STR_ARG(v[i].key));
        sc_record_move(record, "option", &key);
        sc_record_put(record, "value", v[i].value);
    }
}

static void put_reserved(struct sc_buf *record, const char *key, struct sc_str value) {
    put_properties(record, "", &(struct sc_option){sc_str_c(key), value}, value.n > 0);
}

/* ---- namespaces ---- */

static struct sc_error *list_namespaces(struct sc_run *x, const struct sc_namespace *ns, struct sc_name_parts *ret) {
    struct names names = {0};
    SC_TRY(list(x, ns, "listNamespaces", &names));
    *ret = sc_sorted_names(names.v, names.n);
    return NULL;
}

static struct sc_error *default_namespace(struct sc_run *x, const struct sc_namespace *root,
                                          struct sc_name_parts *ret) {
    struct names names = {0};
    SC_TRY(list(x, root, "defaultNamespace", &names));
    *ret = (struct sc_name_parts){names.v, (uint32_t)names.n};
    return NULL;
}

static struct sc_error *describe_namespace(struct sc_run *x, const struct sc_namespace *ns,
                                           struct sc_schema_info *ret) {
    struct sc_str reply;
    *ret = (struct sc_schema_info){sc_name_join(x->a, ns->name, false), .location = SC_STR("")};
    SC_TRY_ALLOC(ret->name.p);
    SC_TRY(ask(x, ns, (struct request){"loadNamespace"}, &reply));
    for (struct sc_str key, value; sc_record_find(&reply, "option", &key) && sc_record_find(&reply, "value", &value);) {
        if (sc_str_eqc(key, "comment") || sc_str_eqc(key, "location"))
            SC_TRY_ALLOC(
                (*(sc_str_eqc(key, "comment") ? &ret->comment : &ret->location) = sc_arena_str(x->a, value)).p);
        else
            SC_TRY(sc_options_append(x->a, &ret->properties, &ret->n_properties, key, value));
    }
    return NULL;
}

static struct sc_error *create_namespace(struct sc_run *x, const struct sc_namespace *ns,
                                         const struct sc_schema_info *info) {
    struct request r = {"createNamespace"};
    struct sc_buf fields = {0};
    if (info->collation)
        return refuse(ns, "DEFAULT COLLATION");
    put_properties(&fields, "", info->properties, info->n_properties);
    put_reserved(&fields, "comment", info->comment);
    put_reserved(&fields, "location", info->location);
    SC_TRY(sc_buf_finish(&fields, x->a, &r.fields));
    return change(x, ns, r);
}

static struct sc_error *alter_namespace(struct sc_run *x SC_UNUSED, const struct sc_namespace *ns,
                                        const struct sc_ast_alter *how SC_UNUSED) {
    return refuse(ns, "ALTER NAMESPACE");
}

static struct sc_error *drop_namespace(struct sc_run *x, const struct sc_namespace *ns, bool cascade) {
    return change(x, ns, (struct request){cascade ? "dropNamespaceCascade" : "dropNamespace"});
}

/* ---- tables ---- */

static struct sc_error *list_tables(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table ***ret,
                                    uint32_t *ret_n) {
    struct names names = {0};
    SC_TRY(list(x, ns, "listTables", &names));
    return sc_namespace_tables(x, ns, names.v, names.n, false, ret, ret_n);
}

static struct sc_error *look_up(struct sc_run *x, const struct sc_namespace *ns, struct sc_str name,
                                struct sc_table *ret, struct sc_str *ret_reply) {
    const struct sc_table *named;
    struct sc_str identifier;
    SC_TRY(ask(x, ns, (struct request){"tableExists", &name}, ret_reply));
    SC_TRY(sc_namespace_table(x, ns, name, &named));
    SC_TRY(identify(x->a, ns, &name, &identifier));
    *ret = sc_table_borrow(named);
    return sc_options_append(x->a, &ret->options, &ret->n_options, SC_STR(IDENTIFIER_OPTION), identifier);
}

static struct sc_error *find_table(struct sc_run *x, const struct sc_namespace *ns, struct sc_str name,
                                   const struct sc_table **ret) {
    struct sc_table *t = SC_NEW(x->a, struct sc_table);
    struct sc_str reply;
    SC_TRY_ALLOC(t);
    SC_TRY(look_up(x, ns, name, t, &reply));
    *ret = sc_record_number(reply, "exists") ? t : NULL;
    return NULL;
}

static struct sc_error *refresh_table(struct sc_run *x, const struct sc_namespace *ns, struct sc_str name) {
    struct sc_str reply;
    return ask(x, ns, (struct request){"invalidateTable", &name}, &reply);
}

static struct sc_error *alter_table(struct sc_run *x SC_UNUSED, const struct sc_namespace *ns,
                                    const struct sc_table *t SC_UNUSED, const struct sc_ast_statement *s SC_UNUSED,
                                    const char *operation) {
    return refuse(ns, operation);
}

static struct sc_error *drop_table(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *t,
                                   bool purge) {
    return change(x, ns, (struct request){purge ? "purgeTable" : "dropTable", &t->name});
}

static struct sc_error *rename_table(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *t,
                                     const struct sc_namespace *to, const struct sc_ast_name *name) {
    struct request r = {"renameTable", &t->name};
    struct sc_str target;
    SC_TRY(identify(x->a, to, &name->parts[name->n - 1], &target));
    SC_TRY(sc_record_append(x->a, &r.fields, "target", target));
    return change(x, ns, r);
}

/* ---- CREATE TABLE ---- */

/* NULL if there is none. */
static const char *unsupported_clause(const struct sc_ast_create *c) {
    bool is_plain = !c->n_partition_columns && !c->buckets.n_columns && !c->n_cluster;
    for (uint32_t i = 0; i < c->n_partition; i++)
        is_plain &= c->partition[i]->kind == SC_A_COLUMN && c->partition[i]->name.n == 1;
    for (uint32_t i = 0; i < c->n_columns; i++)
        if (c->columns[i].default_value || sc_ast_column_beyond(&c->columns[i]))
            return "defaults, constraints and generated columns";
    if (c->beyond || c->collation || c->like.n || c->clone || c->stored_as.n)
        return "constraints, DEFAULT COLLATION, STORED AS, LIKE and CLONE";
    return is_plain ? NULL : "other layouts than PARTITIONED BY names of columns";
}

/* Its options are those of the write, and may be credentials, so they are not stored. */
static bool is_of_dataframe(const struct sc_ast_create *c) {
    return c->query && c->query->body->kind == SC_R_RESOLVED;
}

/* As in Spark, an option is a property both with and without its prefix. `rows` may be NULL. */
static struct sc_error *define(struct sc_run *x, const struct sc_ast_create *c, const struct sc_table *t,
                               const struct sc_logical *rows, struct sc_str *ret) {
    const uint32_t n_options = is_of_dataframe(c) ? 0 : c->n_options;
    struct sc_buf fields = {0}, json = {0};
    struct sc_schema schema;
    SC_TRY(sc_source_declared_schema(x->a, t, &schema));
    for (uint32_t i = 0; i < schema.n; i++)
        schema.fields[i].nullable = rows ? rows->out[i].nullable : !c->columns[i].not_null;
    sc_record_put_number(&fields, "has query", rows != NULL);
    sc_schema_json(&json, &schema);
    sc_record_move(&fields, "schema", &json);
    for (uint32_t i = 0; i < c->n_partition; i++)
        sc_record_put(&fields, "partition by", c->partition[i]->name.parts[0]);
    put_properties(&fields, "", c->properties, c->n_properties);
    put_properties(&fields, "", c->options, n_options);
    put_properties(&fields, "option.", c->options, n_options);
    put_reserved(&fields, "comment", c->comment);
    put_reserved(&fields, "location", c->location);
    put_reserved(&fields, "provider", c->format);
    return sc_buf_finish(&fields, x->a, ret);
}

/* The table appears, or replaces the old one, together with its rows. `rows` may be NULL. */
static struct sc_error *stage(struct sc_run *x, const struct sc_namespace *ns, const struct sc_ast_create *c,
                              struct request r, struct sc_table *t, const struct sc_logical *rows) {
    struct sc_str reply, id;
    r.method = c->must_exist ? "stageReplace" : c->or_replace ? "stageCreateOrReplace" : "stageCreate";
    SC_TRY(check_changeable(x, ns));
    SC_TRY(ask(x, ns, r, &reply));
    SC_TRY(sc_source_field(reply, "staged", &id));
    r = (struct request){"commitStagedChanges", r.table, reply};
    struct sc_error *e = sc_options_append(x->a, &t->options, &t->n_options, SC_STR(STAGED_OPTION), id);
    if (!e && rows)
        e = sc_run_write_provided(x, rows, t, c->or_replace, true);
    if (!e)
        e = ask(x, ns, r, &reply);
    if (e)
        sc_error_free(ask(x, ns, (struct request){"abortStagedChanges", r.table, r.fields, true}, &reply));
    return e;
}

static struct sc_error *create_table(struct sc_run *x, const struct sc_namespace *ns, const struct sc_ast_create *c) {
    struct request r = {"createTable", &c->name.parts[c->name.n - 1]};
    struct sc_ast_create unpartitioned = *c; /* so that its columns keep their order */
    const struct sc_logical *rows = NULL;
    struct sc_table t;
    struct sc_str reply;
    unpartitioned.n_partition = 0;
    if (unsupported_clause(c))
        return refuse(ns, unsupported_clause(c));
    SC_TRY(look_up(x, ns, *r.table, &t, &reply));
    const bool exists = sc_record_number(reply, "exists"), stages = sc_record_number(reply, "stages");
    if (exists && c->or_replace && !stages) /* it would be gone if the new one failed */
        return refuse(ns, "replacing a table, instead of INSERT OVERWRITE or DROP TABLE,");
    if (exists && !c->or_replace)
        return c->if_not_exists ? NULL : SC_ERR(TABLE_EXISTS, {"relationName", sc_table_name(x->a, &t)});
    if (!exists && c->must_exist)
        return sc_run_not_found(x, &c->name);
    SC_TRY(c->query ? sc_run_analyze_rows(x, &unpartitioned, &t, &rows) : sc_run_typed_columns(x, &unpartitioned, &t));
    SC_TRY(define(x, c, &t, rows, &r.fields));
    for (uint32_t i = 0; is_of_dataframe(c) && i < c->n_options; i++)
        SC_TRY(sc_options_append(x->a, &t.options, &t.n_options, c->options[i].key, c->options[i].value));
    if (stages && (rows || c->or_replace)) {
        SC_TRY(stage(x, ns, c, r, &t, rows));
        if (exists)
            sc_error_free(sc_run_refresh_table(x, &c->name)); /* it may have been dropped since */
        return NULL;
    }
    SC_TRY(change(x, ns, r));
    return rows ? sc_run_fill_provided(x, ns, &t, rows, true) : NULL;
}

static struct sc_error *call(struct sc_run *x SC_UNUSED, const struct sc_namespace *ns,
                             const struct sc_ast_procedure_call *procedure SC_UNUSED) {
    return refuse(ns, "CALL");
}

void sc_connector_catalog_open(struct sc_open_catalog *catalog) {
    static const struct sc_catalog_ops ops = {
        .capabilities = SC_CATALOG_ALTERS,
        .list_namespaces = list_namespaces,
        .describe_namespace = describe_namespace,
        .create_namespace = create_namespace,
        .alter_namespace = alter_namespace,
        .drop_namespace = drop_namespace,
        .list_tables = list_tables,
        .find_table = find_table,
        .create_table = create_table,
        .alter_table = alter_table,
        .drop_table = drop_table,
        .rename_table = rename_table,
        .default_namespace = default_namespace,
        .refresh_table = refresh_table,
    };
    catalog->ops = &ops;
    catalog->call = call;
    catalog->format = SC_STR(SC_PLUGIN_FORMAT);
}
