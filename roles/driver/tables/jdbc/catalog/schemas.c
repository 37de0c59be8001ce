/* A namespace is a schema, and the root is the connection's default one. */
#include "private.h"

static struct sc_error *list(struct sc_jdbc_catalog *c, void *ret) {
    struct sc_db_texts names = {0};
    if (c->sql->schemas)
        SC_TRY(sc_db_select_texts(c->db, c->x->a, c->sql->schemas, NULL, 1, &names));
    *(struct sc_name_parts *)ret = sc_sorted_names(names.v, names.n);
    return NULL;
}

static struct sc_error *exists(struct sc_jdbc_catalog *c, bool *ret) {
    struct sc_name_parts all = {0};
    *ret = !c->ns->name.n;
    if (!*ret)
        SC_TRY(list(c, &all));
    for (uint32_t i = 0; i < all.n; i++)
        *ret |= sc_str_eq(all.v[i], c->ns->name.v[0]);
    return NULL;
}

struct sc_error *sc_jdbc_require_schema(struct sc_jdbc_catalog *c) {
    bool is_there;
    SC_TRY(exists(c, &is_there));
    return is_there ? NULL : sc_namespace_error(c->x, SC_E_SCHEMA_NOT_FOUND, c->ns);
}

static struct sc_error *require(struct sc_jdbc_catalog *c, void *unused) {
    (void)unused;
    return sc_jdbc_require_schema(c);
}

struct sc_error *sc_jdbc_list_schemas(struct sc_run *x, const struct sc_namespace *parent, struct sc_name_parts *ret) {
    *ret = (struct sc_name_parts){0};
    return sc_jdbc_catalog_run(x, parent, NULL, parent->name.n ? require : list, ret);
}

struct sc_error *sc_jdbc_describe_schema(struct sc_run *x, const struct sc_namespace *ns, struct sc_schema_info *ret) {
    *ret = (struct sc_schema_info){sc_name_join(x->a, ns->name, false), .location = SC_STR("")};
    SC_TRY_ALLOC(ret->name.p);
    return ns->name.n ? sc_jdbc_catalog_run(x, ns, NULL, require, NULL) : NULL;
}

static struct sc_error *create(struct sc_jdbc_catalog *c, void *unused) {
    bool is_there;
    (void)unused;
    SC_TRY(exists(c, &is_there));
    if (is_there)
        return sc_namespace_error(c->x, SC_E_SCHEMA_EXISTS, c->ns);
    return c->sql->schemas
               ? sc_jdbc_catalog_execute(c, "CREATE SCHEMA %s", c->o.table)
               : sc_jdbc_catalog_refuse(c->ns, "namespaces, which the database lacks; name tables without one");
}

struct sc_error *sc_jdbc_create_schema(struct sc_run *x, const struct sc_namespace *ns,
                                       const struct sc_schema_info *info) {
    if (ns->name.n > 1)
        return sc_jdbc_catalog_refuse(ns, "a namespace of several parts; name one schema");
    if (info->comment.n || info->location.n || info->n_properties || info->collation)
        return sc_jdbc_catalog_refuse(
            ns, "a comment, location, collation or properties of a namespace; create it without them");
    return sc_jdbc_catalog_run(x, ns, NULL, create, NULL);
}

struct sc_error *sc_jdbc_alter_schema(struct sc_run *x, const struct sc_namespace *ns, const struct sc_ast_alter *how) {
    (void)x;
    (void)how;
    return sc_jdbc_catalog_refuse(ns, "changing a namespace; use the database's own client");
}

static struct sc_error *drop(struct sc_jdbc_catalog *c, void *cascade) {
    const bool cascades = *(bool *)cascade;
    struct sc_db_texts contents = {0};
    SC_TRY(sc_jdbc_require_schema(c));
    if (!cascades)
        SC_TRY(sc_db_select_texts(c->db, c->x->a, c->sql->contents ? c->sql->contents : c->sql->tables, c->ns->name.v,
                                  1, &contents));
    if (contents.n)
        return sc_namespace_error(c->x, SC_E_SCHEMA_NOT_EMPTY, c->ns);
    return sc_jdbc_catalog_execute(c, "DROP SCHEMA %s%s", c->o.table, cascades && !c->sql->contents ? " CASCADE" : "");
}

struct sc_error *sc_jdbc_drop_schema(struct sc_run *x, const struct sc_namespace *ns, bool cascade) {
    return ns->name.n ? sc_jdbc_catalog_run(x, ns, NULL, drop, &cascade)
                      : sc_jdbc_catalog_refuse(ns, "dropping the root namespace; drop the namespaces in it");
}
