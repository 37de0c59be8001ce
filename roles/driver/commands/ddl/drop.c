/* DROP of schemas, tables and views. Only the files of managed tables are removed. */
#include "roles/common/conf/flag.h"
#include "roles/common/storage/path.h"
#include "roles/driver/commands/shared.h"

static struct sc_error *add_table(struct sc_run *x, const struct sc_table *t, struct sc_change *change) {
    SC_TRY_ALLOC(sc_vec_push(x->a, &change->entries, ((struct sc_entry){SC_ENTRY_TABLE, t->schema, t->name})));
    if (t->is_view || t->external)
        return NULL;
    SC_TRY_ALLOC(sc_vec_push(x->a, &change->obsolete, t->path));
    for (uint32_t i = 0; i < t->n_partitions; i++)
        if (sc_path_is_absolute(t->partitions[i].location))
            SC_TRY_ALLOC(sc_vec_push(x->a, &change->obsolete, t->partitions[i].location));
    return NULL;
}

static struct sc_error *drop_table(struct sc_run *x, const struct sc_table *t) {
    struct sc_change change = {0};
    SC_TRY(add_table(x, t, &change));
    return sc_txn_commit(&x->txn, &change);
}

static struct sc_error *drop_schema(struct sc_run *x, const struct sc_ast_statement *s, struct sc_str name) {
    struct sc_catalog *catalog = x->s->env.catalog;
    struct sc_change change = {0};
    struct sc_schema_info info;
    const struct sc_table **tables;
    struct sc_str *functions;
    uint32_t n_tables, n_functions;
    SC_TRY(sc_txn_lock(&x->txn));
    struct sc_error *e = sc_catalog_schema(catalog, x->a, name, &info);
    if (e && e->cls == SC_E_SCHEMA_NOT_FOUND && s->drop.if_exists) {
        sc_error_free(e);
        return NULL;
    }
    SC_TRY(e);
    SC_TRY(sc_catalog_tables(catalog, x->a, &x->r->hold, name, &tables, &n_tables));
    SC_TRY(sc_catalog_functions(catalog, x->a, name, &functions, &n_functions));
    if ((n_tables || n_functions) && !s->drop.cascade)
        return sc_catalog_drop_schema(catalog, name, false, false); /* the error for it */
    for (uint32_t i = 0; i < n_tables; i++)
        SC_TRY(add_table(x, tables[i], &change));
    for (uint32_t i = 0; i < n_functions; i++)
        SC_TRY_ALLOC(
            sc_vec_push(x->a, &change.entries, ((struct sc_entry){SC_ENTRY_FUNCTION, info.name, functions[i]})));
    SC_TRY_ALLOC(sc_vec_push(x->a, &change.entries, ((struct sc_entry){SC_ENTRY_SCHEMA, info.name, SC_STR("")})));
    /* What else is in the directory may be an external table's, or another catalog's. One that the user named stays
     * anyway. */
    if (!info.location.n)
        SC_TRY(sc_run_schema_path(x, &info, &change.remove_if_empty));
    return sc_txn_commit(&x->txn, &change);
}

struct sc_error *sc_run_drop(struct sc_run *x, const struct sc_ast_statement *s) {
    const struct sc_ast_name *n = &s->drop.name;
    const struct sc_table *t;
    struct sc_str schema, name;
    if (s->drop.what == SC_O_SCHEMA) {
        SC_TRY(sc_run_schema_name(x, n, SC_E_DATABASE_NAME, &name));
        if (sc_str_ieqc(name, "default"))
            return sc_error_at(SC_ERR(DROP_DEFAULT_SCHEMA, {"database", "`" SC_CATALOG_NAME "`.`default`"}), n->at);
        return sc_error_at(drop_schema(x, s, name), n->at);
    }
    if (!sc_names_session(n->parts, n->n))
        SC_TRY(sc_run_split(x, n, &schema, &name));
    SC_TRY(sc_catalog_find(x->s->env.catalog, &x->scope, &x->r->hold, n->parts, n->n, &t));
    if (t && !t->temporary) {
        SC_TRY(sc_txn_lock(&x->txn));
        SC_TRY(sc_catalog_find(x->s->env.catalog, &x->scope, &x->r->hold, n->parts, n->n, &t));
    }
    if (!t)
        return s->drop.if_exists ? NULL : sc_run_not_found(x, n);
    bool table = !t->is_view && !t->temporary;
    bool loose = sc_conf_flag(&x->s->conf, "spark.sql.dropTableOnView.enabled", true);
    if (s->drop.what == SC_O_TABLE && !table && !loose)
        return sc_error_at(SC_ERR(WRONG_COMMAND, {"operation", "DROP TABLE"}, {"requiredType", "EXTERNAL or MANAGED"},
                                  {"objectName", sc_table_name(x->a, t)}, {"foundType", "VIEW"},
                                  {"alternative", "DROP VIEW"}),
                           n->at);
    if (s->drop.what == SC_O_VIEW && table)
        return sc_error_at(SC_ERR(WRONG_COMMAND, {"operation", "DROP VIEW"}, {"requiredType", "VIEW"},
                                  {"objectName", sc_table_name(x->a, t)},
                                  {"foundType", t->external ? "EXTERNAL" : "MANAGED"}, {"alternative", "DROP TABLE"}),
                           n->at);
    if (!t->schema.n) {
        sc_session_remove_view(x->s, t->name);
        return NULL;
    }
    return t->temporary ? sc_catalog_remove(x->s->env.catalog, t->schema, t->name, NULL) : drop_table(x, t);
}
