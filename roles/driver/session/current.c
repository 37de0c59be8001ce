/* The current catalog and namespace: USE and SET CATALOG. */
#include "base/names/name.h"
#include "catalogs.h"
#include "roles/common/conf/catalogs.h"

/* The namespace that is current when the catalog becomes so; `usual` unless a setting names it. */
static struct sc_error *start_of(const struct sc_session *s, struct sc_arena *a, struct sc_str catalog,
                                 struct sc_name_parts usual, struct sc_str *ret) {
    struct sc_name_parts name = {&catalog, 1};
    struct sc_name_parts namespace;
    const char *key = SC_F(SC_CATALOG_PREFIX SC_STR_FMT ".default-namespace", SC_STR_ARG(catalog));
    SC_TRY(sc_name_split(a, sc_str_c(sc_conf_get(&s->conf, key)), &namespace));
    SC_TRY(sc_name_append(a, &name, namespace.n ? namespace : usual));
    *ret = sc_name_mark(a, name);
    return ret->p ? NULL : sc_error_no_memory();
}

struct sc_error *sc_session_current_schema(const struct sc_session *s, struct sc_arena *a, struct sc_str *ret) {
    const struct sc_str usual = sc_str_trim(sc_str_c(sc_conf_get(&s->conf, "spark.sql.defaultCatalog")));
    if (!s->has_chosen_catalog && usual.n && !sc_str_ieqc(usual, SC_CATALOG_NAME))
        return start_of(s, a, usual, (struct sc_name_parts){0}, ret);
    const struct sc_str first =
        sc_str_c(sc_conf_shown(&s->conf, SC_STR("spark.sql.catalog.spark_catalog.defaultDatabase")));
    *ret = s->schema.n ? sc_arena_str(a, s->schema)
                       : sc_name_lower(a, first.n ? first : SC_STR("default")); /* empty: no USE yet */
    return ret->p ? NULL : sc_error_no_memory();
}

struct sc_error *sc_session_current(const struct sc_session *s, struct sc_arena *a, struct sc_str *ret_catalog,
                                    struct sc_str *ret_namespace) {
    struct sc_str schema;
    SC_TRY(sc_session_current_schema(s, a, &schema));
    return sc_schema_show(a, schema, ret_catalog, ret_namespace);
}

static struct sc_error *choose(struct sc_session *s, struct sc_str schema) {
    char *copy = strndup(schema.p, schema.n);
    SC_TRY_ALLOC(copy);
    for (size_t i = 0; !sc_is_marked(schema) && copy[i]; i++)
        copy[i] = sc_lower(copy[i]);
    free((char *)(uintptr_t)s->schema.p);
    s->schema.p = copy;
    s->schema.n = strlen(copy);
    s->has_chosen_catalog |= sc_is_marked(schema);
    return NULL;
}

/* As in Spark, the namespace stays if the catalog does. */
static struct sc_error *use_catalog(struct sc_run *x, struct sc_str name) {
    const bool is_session = sc_str_ieqc(name, SC_CATALOG_NAME);
    const struct sc_open_catalog *catalog;
    struct sc_str schema = SC_STR("");
    struct sc_str current, namespace;
    SC_TRY(sc_schema_show(x->a, x->scope.schema, &current, &namespace));
    if (is_session ? !sc_is_marked(x->scope.schema) : sc_str_eq(name, current))
        return NULL;
    if (!is_session) {
        struct sc_name_parts usual = {0};
        SC_TRY(sc_run_catalog(x, name, &catalog));
        if (catalog->ops->default_namespace)
            SC_TRY(catalog->ops->default_namespace(x, &(struct sc_namespace){catalog}, &usual));
        SC_TRY(start_of(x->s, x->a, name, usual, &schema));
    }
    x->s->has_chosen_catalog = true;
    return choose(x->s, schema);
}

static struct sc_error *use_named(struct sc_run *x, const struct sc_ast_name *n) {
    struct sc_namespace ns;
    SC_TRY(sc_run_find_namespace(x, n, &ns));
    struct sc_name_parts name = {&ns.catalog->name, 1};
    SC_TRY(sc_name_append(x->a, &name, ns.name));
    const struct sc_str schema = sc_name_mark(x->a, name);
    SC_TRY_ALLOC(schema.p);
    return choose(x->s, schema);
}

static struct sc_error *name_error(const struct sc_ast_statement *s, enum sc_error_class cls, const char *parameter) {
    const char *name = SC_F("`" SC_STR_FMT "`", SC_STR_ARG(sc_ast_text(s, s->use.name.at)));
    return sc_error_at(sc_error_new(cls, &(struct sc_param){parameter, name}, 1), s->use.name.at);
}

struct sc_error *sc_session_set_schema(struct sc_session *s, struct sc_str schema) {
    s->has_chosen_catalog = true;
    return choose(s, schema);
}

struct sc_error *sc_run_use(struct sc_run *x, const struct sc_ast_statement *s) {
    const struct sc_ast_name *n = &s->use.name;
    const bool is_session = n->n == 1 && sc_str_ieqc(n->parts[0], SC_CATALOG_NAME);
    struct sc_str name;
    if ((n->n == 1 && sc_conf_is_named_catalog(&x->s->conf, n->parts[0])) ||
        (is_session && s->use.what == SC_O_CATALOG))
        return sc_error_at(use_catalog(x, n->parts[0]), n->at);
    if (s->use.what == SC_O_CATALOG)
        return name_error(s, SC_E_CATALOG_NOT_FOUND, "catalogName");
    if (sc_run_is_named_namespace(x, n))
        return use_named(x, n);
    struct sc_error *e = sc_run_schema(x, n, &name);
    if (e && (is_session || e->cls == SC_E_CATALOG_NOT_FOUND)) {
        sc_error_free(e);
        return is_session ? use_catalog(x, n->parts[0]) : name_error(s, SC_E_SCHEMA_NOT_FOUND, "schemaName");
    }
    SC_TRY(e);
    x->s->has_chosen_catalog |= sc_is_marked(x->scope.schema);
    return choose(x->s, name);
}
