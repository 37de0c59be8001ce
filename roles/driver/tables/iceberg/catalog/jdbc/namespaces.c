/* A namespace exists while it has a property or a table, or one below it has. */
#include "private.h"
#include "roles/common/storage/path.h"
#include "roles/driver/metastore/objects.h"

#define PROPERTIES "iceberg_namespace_properties"
#define OF_NAMESPACE " WHERE catalog_name = ? AND namespace = ?"
#define MARK "exists"

/* The namespaces of the rows that are this one or lie below it, without its name and the dot after that. */
static struct sc_error *find_below(struct sc_iceberg_jdbc *j, struct sc_str name, struct sc_db_texts *ret) {
    const struct sc_str values[] = {j->key[0], j->key[0]};
    struct sc_db_texts all;
    *ret = (struct sc_db_texts){0};
    SC_TRY(sc_db_select_texts(j->db, j->x->a,
                              "SELECT table_namespace FROM iceberg_tables WHERE catalog_name = ? "
                              "UNION SELECT namespace FROM " PROPERTIES " WHERE catalog_name = ?",
                              values, 1, &all));
    for (size_t i = 0; i < all.n; i++) {
        const struct sc_str rest = sc_str_sub(all.v[i], name.n, all.v[i].n);
        if (sc_str_starts(all.v[i], name) && (!name.n || !rest.n || rest.p[0] == '.'))
            SC_TRY_ALLOC(sc_vec_push(j->x->a, ret, sc_str_sub(rest, name.n > 0, rest.n)));
    }
    return NULL;
}

struct sc_error *sc_iceberg_jdbc_require(struct sc_iceberg_jdbc *j, const struct sc_namespace *ns) {
    struct sc_db_texts below;
    struct sc_str name;
    SC_TRY(sc_iceberg_jdbc_namespace(j->x, ns, &name));
    SC_TRY(find_below(j, name, &below));
    return below.n || !name.n ? NULL : sc_namespace_error(j->x, SC_E_SCHEMA_NOT_FOUND, ns);
}

struct sc_error *sc_iceberg_jdbc_directory(struct sc_run *x, const struct sc_namespace *ns, struct sc_str *ret) {
    *ret = sc_iceberg_catalog_option(ns->catalog, "warehouse");
    if (!ret->n)
        return SC_ERR(INVALID_ARGUMENT, {"what", SC_F("Cannot use the catalog %s", ns->catalog->name.p)},
                      {"reason", "its option warehouse is not set"});
    SC_TRY(sc_run_locate(x, ret));
    for (uint32_t i = 0; i < ns->name.n; i++)
        SC_TRY_ALLOC((*ret = sc_path_join(x->a, *ret, ns->name.v[i])).p);
    return sc_metastore_path(x->a, *ret, ret);
}

/* ---- reading ---- */

static struct sc_error *list(struct sc_iceberg_jdbc *j, void *ret) {
    struct sc_db_texts below;
    size_t n = 0;
    SC_TRY(find_below(j, j->key[1], &below));
    if (!below.n && j->key[1].n)
        return sc_namespace_error(j->x, SC_E_SCHEMA_NOT_FOUND, j->ns);
    for (size_t i = 0; i < below.n; i++) {
        const struct sc_str rest = below.v[i];
        const char *dot = rest.n ? memchr(rest.p, '.', rest.n) : NULL;
        if (rest.n)
            below.v[n++] = sc_str_sub(rest, 0, dot ? (size_t)(dot - rest.p) : rest.n);
    }
    *(struct sc_name_parts *)ret = sc_sorted_names(below.v, n);
    return NULL;
}

struct sc_error *sc_iceberg_jdbc_list_namespaces(struct sc_run *x, const struct sc_namespace *parent,
                                                 struct sc_name_parts *ret) {
    return sc_iceberg_jdbc_run(x, parent, list, ret);
}

static struct sc_error *describe(struct sc_iceberg_jdbc *j, void *ret) {
    struct sc_schema_info *info = ret;
    SC_VEC(struct sc_option) properties = {0};
    struct sc_db_texts rows;
    SC_TRY(sc_db_select_texts(j->db, j->x->a, "SELECT property_key, property_value FROM " PROPERTIES OF_NAMESPACE,
                              j->key, 2, &rows));
    if (!rows.n)
        SC_TRY(sc_iceberg_jdbc_require(j, j->ns));
    for (size_t i = 0; i < rows.n; i += 2) {
        const struct sc_option p = {rows.v[i], rows.v[i + 1]};
        if (sc_str_eqc(p.key, "comment"))
            info->comment = p.value;
        else if (sc_str_eqc(p.key, "location"))
            info->location = p.value;
        else if (p.key.p && p.value.p && !sc_str_eqc(p.key, MARK))
            SC_TRY_ALLOC(sc_vec_push(j->x->a, &properties, p));
    }
    info->properties = properties.v;
    info->n_properties = (uint32_t)properties.n;
    return info->location.n ? NULL : sc_iceberg_jdbc_directory(j->x, j->ns, &info->location);
}

struct sc_error *sc_iceberg_jdbc_describe_namespace(struct sc_run *x, const struct sc_namespace *ns,
                                                    struct sc_schema_info *ret) {
    *ret = (struct sc_schema_info){sc_name_join(x->a, ns->name, false)};
    SC_TRY_ALLOC(ret->name.p);
    return sc_iceberg_jdbc_run(x, ns, describe, ret);
}

/* ---- changing ---- */

struct change {
    const struct sc_option *properties; /* a value with .p NULL removes one */
    uint32_t n;
    bool creates;
};

static struct sc_error *insert(struct sc_iceberg_jdbc *j, struct sc_option p) {
    return sc_db_update_texts(j->db, j->x->a,
                              "INSERT INTO " PROPERTIES
                              " (catalog_name, namespace, property_key, property_value) VALUES (?, ?, ?, ?)",
                              (struct sc_str[]){j->key[0], j->key[1], p.key, p.value});
}

static struct sc_error *change_properties(struct sc_iceberg_jdbc *j, void *arg) {
    const struct change *c = arg;
    struct sc_db_texts below;
    SC_TRY(find_below(j, j->key[1], &below));
    if (c->creates == (below.n || !j->key[1].n))
        return sc_namespace_error(j->x, c->creates ? SC_E_SCHEMA_EXISTS : SC_E_SCHEMA_NOT_FOUND, j->ns);
    SC_TRY(j->db->backend->begin(j->db, SC_DB_READ_COMMITTED));
    if (c->creates)
        SC_TRY(insert(j, (struct sc_option){SC_STR(MARK), SC_STR("true")}));
    for (const struct sc_option *p = c->properties; c->n && p < c->properties + c->n; p++) {
        if (sc_str_eqc(p->key, MARK))
            return sc_iceberg_jdbc_refuse(j->ns, "the reserved property " MARK);
        j->key[2] = p->key;
        SC_TRY(
            sc_db_update_texts(j->db, j->x->a, "DELETE FROM " PROPERTIES OF_NAMESPACE " AND property_key = ?", j->key));
        if (p->value.p)
            SC_TRY(insert(j, *p));
    }
    return sc_iceberg_jdbc_commit(j);
}

struct sc_error *sc_iceberg_jdbc_create_namespace(struct sc_run *x, const struct sc_namespace *ns,
                                                  const struct sc_schema_info *info) {
    SC_VEC(struct sc_option) all = {0};
    if (info->collation)
        return sc_iceberg_jdbc_refuse(ns, "a namespace's collation; leave it out");
    for (uint32_t i = 0; i < info->n_properties; i++)
        SC_TRY_ALLOC(sc_vec_push(x->a, &all, info->properties[i]));
    if (info->comment.n)
        SC_TRY_ALLOC(sc_vec_push(x->a, &all, ((struct sc_option){SC_STR("comment"), info->comment})));
    if (info->location.n)
        SC_TRY_ALLOC(sc_vec_push(x->a, &all, ((struct sc_option){SC_STR("location"), info->location})));
    struct sc_error *e = sc_iceberg_jdbc_run(x, ns, change_properties, &(struct change){all.v, (uint32_t)all.n, true});
    if (!e || e->cls != SC_E_JDBC)
        return e;
    struct sc_error *missing =
        sc_iceberg_jdbc_describe_namespace(x, ns, &(struct sc_schema_info){0}); /* a rival's mark */
    sc_error_free(missing ? missing : e);
    return missing ? e : sc_namespace_error(x, SC_E_SCHEMA_EXISTS, ns);
}

struct sc_error *sc_iceberg_jdbc_alter_namespace(struct sc_run *x, const struct sc_namespace *ns,
                                                 const struct sc_ast_alter *how) {
    const bool sets = how->action == SC_ALTER_SET_PROPERTIES;
    struct sc_option *all = SC_NEW_N(x->a, struct sc_option, (size_t)how->n_options + 1);
    struct change c = {all};
    SC_TRY_ALLOC(all);
    if (how->action == SC_ALTER_COMMENT || how->action == SC_ALTER_SET_LOCATION)
        all[c.n++] = (struct sc_option){sc_str_c(how->action == SC_ALTER_COMMENT ? "comment" : "location"), how->text};
    else if (!sets && how->action != SC_ALTER_UNSET_PROPERTIES)
        return sc_iceberg_jdbc_refuse(ns, "this form of ALTER NAMESPACE; set its properties, comment or location");
    for (uint32_t i = 0; i < how->n_options; i++)
        all[c.n++] = (struct sc_option){how->options[i].key, sets ? how->options[i].value : (struct sc_str){0}};
    return sc_iceberg_jdbc_run(x, ns, change_properties, &c);
}

/* As in Iceberg, CASCADE drops no table. */
static struct sc_error *drop(struct sc_iceberg_jdbc *j, void *cascade) {
    struct sc_name_parts children;
    struct sc_db_texts used;
    SC_TRY(list(j, &children));
    if (!j->key[1].n)
        return sc_iceberg_jdbc_refuse(j->ns, "dropping the root namespace; drop the namespaces in it");
    SC_TRY(sc_db_select_texts(
        j->db, j->x->a,
        "SELECT DISTINCT table_namespace FROM iceberg_tables WHERE catalog_name = ? AND table_namespace = ?", j->key, 1,
        &used));
    if (children.n || used.n)
        return *(bool *)cascade
                   ? sc_iceberg_jdbc_refuse(
                         j->ns, "dropping a namespace that is not empty, even with CASCADE; drop its contents first")
                   : sc_namespace_error(j->x, SC_E_SCHEMA_NOT_EMPTY, j->ns);
    SC_TRY(j->db->backend->begin(j->db, SC_DB_READ_COMMITTED));
    SC_TRY(sc_db_update_texts(j->db, j->x->a, "DELETE FROM " PROPERTIES OF_NAMESPACE, j->key));
    return sc_iceberg_jdbc_commit(j);
}

struct sc_error *sc_iceberg_jdbc_drop_namespace(struct sc_run *x, const struct sc_namespace *ns, bool cascade) {
    return sc_iceberg_jdbc_run(x, ns, drop, &cascade);
}
