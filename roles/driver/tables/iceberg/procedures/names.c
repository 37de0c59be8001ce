/* The names of the tables that procedures create, and register_table. */
#include "private.h"
#include "roles/driver/tables/define/define.h"

/* In sparkc's own warehouse, the entry is committed with the table. */
static struct sc_error *place(struct sc_iceberg_invocation *c, struct sc_str location, struct sc_table *t) {
    struct sc_run *x = c->x;
    SC_TRY(sc_run_check_name(t->name, (struct sc_error_place){0}));
    t->format = SC_STR(SC_ICEBERG_FORMAT);
    t->created_us = x->env.now_us;
    t->external = t->in_metastore = x->txn.external != NULL;
    c->change.enters_catalog = !t->in_metastore;
    if (t->in_metastore)
        return NULL;
    SC_TRY(location.n ? sc_run_point_at(x, t, location) : sc_run_managed_path(x, t->schema, t->name, &t->path));
    return sc_run_check_no_files(x, t);
}

struct sc_error *sc_iceberg_name_new_table(struct sc_iceberg_invocation *c, struct sc_str location) {
    const struct sc_ast_name *name = &c->table_name;
    struct sc_table *t = SC_NEW(c->x->a, struct sc_table);
    const struct sc_table *found;
    struct sc_namespace ns;
    SC_TRY_ALLOC(t);
    if (sc_names_table_path(name->parts, name->n))
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", SC_F("%s for a table at a path; give it a name", c->name)});
    SC_TRY(sc_run_namespace_for(c->x, name, &ns));
    SC_TRY(ns.catalog->ops->find_table(c->x, &ns, name->parts[name->n - 1], &found));
    if (found)
        return SC_ERR(TABLE_EXISTS, {"relationName", sc_table_name(c->x->a, found)});
    SC_TRY(sc_namespace_table(c->x, &ns, name->parts[name->n - 1], &found));
    *t = sc_table_borrow(found);
    c->change = (struct sc_table_change){SC_CHANGE_CREATE, t, &c->create};
    return sc_namespace_is_named(&ns) ? NULL : place(c, location, t);
}

static struct sc_value total(const struct sc_iceberg_snapshot *s, const char *key) {
    const int64_t n = s ? sc_json_get_integer(s->summary, key, -1) : -1;
    return (struct sc_value){.i = n, .null = n < 0};
}

struct sc_error *sc_iceberg_register_table(struct sc_iceberg_invocation *c) {
    const struct sc_str file = sc_iceberg_argument(c, "metadata_file")->s;
    struct sc_iceberg_metadata m;
    if (!file.n)
        return SC_ERR(INVALID_ARGUMENT, {"what", "Cannot call register_table"}, {"reason", "metadata_file is empty"});
    SC_TRY(sc_iceberg_name_new_table(c, SC_STR("")));
    SC_TRY(sc_iceberg_register(c->x, c->change.table, file, &m));
    const struct sc_iceberg_snapshot *s = sc_iceberg_head(&m, SC_STR(SC_ICEBERG_MAIN));
    return sc_iceberg_add_result(
        c,
        (struct sc_value[]){{.i = s ? s->id : 0, .null = !s}, total(s, "total-records"), total(s, "total-data-files")});
}
