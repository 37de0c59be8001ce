/* DROP of namespaces, tables and views. */
#include "roles/common/conf/flag.h"
#include "roles/driver/commands/shared.h"
#include "roles/driver/tables/objects.h"

/* What CASCADE is about to remove, for the statement's record. Catalogs do not tell. */
static uint32_t list_contents(struct sc_run *x, const struct sc_namespace *ns, struct sc_data_object **ret) {
    const struct sc_table **tables;
    uint32_t n = 0;
    struct sc_error *e = ns->catalog->ops->list_tables(x, ns, &tables, &n);
    n = e ? 0 : SC_MIN(n, SC_EFFECTS_CHANGES_MAX); /* with the schema, that many make the record incomplete */
    *ret = n ? SC_NEW_N(x->a, struct sc_data_object, n) : NULL;
    if ((e && e->cls != SC_E_SCHEMA_NOT_FOUND) || (n && !*ret))
        sc_run_note_incomplete(x);
    sc_error_free(e);
    for (uint32_t i = 0; *ret && i < n; i++)
        (*ret)[i] = sc_object_in(x, tables[i]->is_view ? SC_OBJECT_VIEW : SC_OBJECT_TABLE, ns, tables[i]->name);
    return *ret ? n : 0;
}

static struct sc_error *drop_namespace(struct sc_run *x, const struct sc_ast_statement *s) {
    const struct sc_ast_name *n = &s->drop.name;
    struct sc_namespace ns;
    struct sc_str name;
    SC_TRY(sc_run_namespace(x, n, &ns));
    if (sc_namespace_has(&ns, SC_CATALOG_FLAT))
        SC_TRY(sc_run_schema_name(x, n, SC_E_DATABASE_NAME, &name));
    const struct sc_data_object object = sc_object_in(x, SC_OBJECT_SCHEMA, &ns, SC_STR(""));
    struct sc_data_object *contents = NULL;
    const uint32_t n_contents = s->drop.cascade && sc_run_is_recorded(x) ? list_contents(x, &ns, &contents) : 0;
    SC_TRY(sc_change_begin(x, SC_OPERATION_DROP, &object));
    struct sc_error *e = sc_change_end(x, ns.catalog->ops->drop_namespace(x, &ns, s->drop.cascade));
    for (uint32_t i = 0; !e && i < n_contents; i++) {
        SC_TRY(sc_change_begin(x, SC_OPERATION_DROP, &contents[i]));
        sc_error_free(sc_change_end(x, NULL));
    }
    if (!e || e->cls != SC_E_SCHEMA_NOT_FOUND || !s->drop.if_exists)
        return e;
    sc_error_free(e);
    return NULL;
}

static struct sc_error *drop_table(struct sc_run *x, const struct sc_table *t, bool purge) {
    struct sc_namespace ns;
    if (!t->schema.n) {
        sc_table_set_remove(&x->s->temporary, t->name);
        return NULL;
    }
    if (t->temporary)
        return sc_catalog_remove(x->s->env.catalog, t->schema, t->name, NULL);
    SC_TRY(sc_run_namespace_of(x, t, &ns));
    SC_TRY(ns.catalog->ops->drop_table(x, &ns, t, purge));
    sc_run_forget_table(x, t->path);
    return NULL;
}

struct sc_error *sc_run_drop(struct sc_run *x, const struct sc_ast_statement *s) {
    const struct sc_ast_name *n = &s->drop.name;
    const struct sc_table *t;
    struct sc_str schema, name;
    if (s->drop.what == SC_O_SCHEMA)
        return sc_error_at(drop_namespace(x, s), n->at);
    bool is_flat = false;
    if (n->n > 1 && !sc_names_session(n->parts, n->n))
        SC_TRY(sc_run_catalog_has(x, n, SC_CATALOG_FLAT, &is_flat));
    if (is_flat)
        SC_TRY(sc_run_split(x, n, &schema, &name));
    SC_TRY(sc_run_lookup(x, &x->scope, n->parts, n->n, &t));
    if (t && !t->temporary && sc_table_catalog_has(t, SC_CATALOG_LOCKS)) {
        SC_TRY(sc_txn_lock(&x->txn));
        SC_TRY(sc_run_lookup(x, &x->scope, n->parts, n->n, &t));
    }
    if (!t)
        return s->drop.if_exists ? NULL : sc_run_not_found(x, n);
    SC_TRY(sc_run_require_whole(x, t, "DROP"));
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
    SC_TRY(sc_change_begin_table(x, SC_OPERATION_DROP, t));
    return sc_change_end(x, drop_table(x, t, s->drop.purge));
}
