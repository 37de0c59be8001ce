#include "catalogs.h"

#include "access/rights.h"
#include "dispatcher.h"
#include "roles/driver/catalog/caches.h"
#include "roles/common/conf/catalogs.h"
#include "roles/common/formats/options/options.h"
#include "roles/common/plan/table_formats.h"
#include "roles/common/conf/security/uses.h"

static struct sc_name_parts one_part(const struct sc_str *part) {
    return (struct sc_name_parts){part, 1};
}

/* ---- catalogs ---- */

struct sc_error *sc_run_catalog(struct sc_run *x, struct sc_str name, const struct sc_open_catalog **ret) {
    struct sc_open_catalog *catalog = SC_NEW(x->a, struct sc_open_catalog);
    SC_TRY_ALLOC(*ret = catalog);
    if (name.n && !sc_conf_is_named_catalog(&x->s->conf, name))
        return SC_ERR(CATALOG_NOT_FOUND, {"catalogName", sc_name_join(x->a, one_part(&name), true).p});
    const struct sc_str key = name.n ? name : SC_STR(SC_CATALOG_NAME);
    const char *class_name = sc_conf_get(&x->s->conf, SC_F(SC_CATALOG_PREFIX SC_STR_FMT, SC_STR_ARG(key)));
    SC_TRY_ALLOC((catalog->name = sc_arena_str(x->a, name)).p);
    if (class_name)
        SC_TRY(sc_conf_with_prefix(x->a, &x->s->conf, sc_str_c(SC_F(SC_CATALOG_PREFIX SC_STR_FMT ".", SC_STR_ARG(key))),
                                   &catalog->options, &catalog->n_options));
    return x->s->dispatcher->open_catalog(x, sc_str_trim(sc_str_c(class_name)), catalog);
}

struct sc_error *sc_run_catalog_names(struct sc_run *x, struct sc_name_parts *ret) {
    SC_VEC(struct sc_str) names = {0};
    struct sc_option *settings;
    uint32_t n;
    SC_TRY(sc_conf_with_prefix(x->a, &x->s->conf, SC_STR(SC_CATALOG_PREFIX), &settings, &n));
    for (uint32_t i = 0; i <= n; i++) {
        const struct sc_str name = i < n ? settings[i].key : SC_STR(SC_CATALOG_NAME);
        if ((i == n || sc_conf_is_named_catalog(&x->s->conf, name)) &&
            sc_run_may_see(x, SC_SECURABLE_CATALOG, one_part(&name)))
            SC_TRY_ALLOC(sc_vec_push(x->a, &names, name));
    }
    *ret = sc_sorted_names(names.v, names.n);
    return NULL;
}

/* ---- names ---- */

/* `current` is a schema or a path. */
static bool is_named(const struct sc_run *x, struct sc_str current, struct sc_name_parts ns) {
    if (!ns.n)
        return sc_path_namespace(current).n > 0;
    return sc_conf_is_named_catalog(&x->s->conf, ns.v[0]) ||
           (sc_path_namespace(current).n && !sc_names_session_catalog(ns.v[0]));
}

/* For a name of which is_named holds. */
static struct sc_error *open_named(struct sc_run *x, struct sc_str current, struct sc_name_parts ns,
                                   struct sc_namespace *ret) {
    struct sc_name_parts whole = ns;
    if (!ns.n || !sc_conf_is_named_catalog(&x->s->conf, ns.v[0])) {
        SC_TRY(sc_name_unmark(x->a, sc_path_namespace(current), &whole));
        whole.n = ns.n ? 1 : whole.n;
        SC_TRY(sc_name_append(x->a, &whole, ns));
    }
    ret->name = (struct sc_name_parts){whole.v + 1, whole.n - 1};
    return sc_run_catalog(x, whole.v[0], &ret->catalog);
}

static struct sc_error *open_schema(struct sc_run *x, struct sc_str schema, struct sc_namespace *ret) {
    ret->name = (struct sc_name_parts){0};
    SC_TRY(sc_name_append(x->a, &ret->name, one_part(&schema)));
    return sc_run_catalog(x, SC_STR(""), &ret->catalog);
}

bool sc_run_is_named_namespace(const struct sc_run *x, const struct sc_ast_name *n) {
    return is_named(x, x->scope.schema, (struct sc_name_parts){n->parts, n->n});
}

bool sc_run_is_named_table(const struct sc_run *x, const struct sc_ast_name *n) {
    return n->n && !sc_names_table_path(n->parts, n->n) &&
           is_named(x, x->scope.schema, (struct sc_name_parts){n->parts, n->n - 1});
}

struct sc_error *sc_run_namespace(struct sc_run *x, const struct sc_ast_name *n, struct sc_namespace *ret) {
    return sc_run_is_named_namespace(x, n) ? open_named(x, x->scope.schema, (struct sc_name_parts){n->parts, n->n}, ret)
                                           : open_schema(x, n->n ? n->parts[n->n - 1] : x->scope.schema, ret);
}

struct sc_error *sc_run_namespace_for(struct sc_run *x, const struct sc_ast_name *table, struct sc_namespace *ret) {
    struct sc_str schema, name;
    if (sc_run_is_named_table(x, table))
        return open_named(x, x->scope.schema, (struct sc_name_parts){table->parts, table->n - 1}, ret);
    SC_TRY(sc_run_split(x, table, &schema, &name));
    SC_TRY(open_schema(x, schema, ret));
    return sc_names_table_path(table->parts, table->n)
               ? NULL
               : sc_use_check(&(struct sc_use){SC_USE_NAMES, &x->s->conf}, SC_STR("table"));
}

struct sc_error *sc_run_catalog_has(struct sc_run *x, const struct sc_ast_name *table,
                                    enum sc_catalog_capability capability, bool *ret) {
    struct sc_namespace ns;
    *ret = !sc_run_is_named_table(x, table);
    if (*ret)
        return NULL;
    SC_TRY(sc_run_namespace_for(x, table, &ns));
    *ret = sc_namespace_has(&ns, capability);
    return NULL;
}

struct sc_error *sc_run_name_in(struct sc_run *x, const struct sc_ast_name *in, struct sc_ast_name *table) {
    const uint32_t first = sc_is_marked(x->scope.schema) || sc_run_is_named_namespace(x, in) ? 0 : in->n - 1;
    struct sc_name_parts whole = {in->parts + first, in->n - first};
    SC_TRY(sc_name_append(x->a, &whole, one_part(&table->parts[table->n - 1])));
    if (!sc_run_is_named_table(x, table) || table->n <= whole.n)
        *table = (struct sc_ast_name){.n = whole.n, .parts = whole.v, .at = table->at};
    return NULL;
}

struct sc_error *sc_run_not_in_catalog(struct sc_run *x, const struct sc_ast_name *n) {
    struct sc_str catalog, namespace;
    SC_TRY(sc_schema_show(x->a, x->scope.schema, &catalog, &namespace));
    if (n->n && sc_conf_is_named_catalog(&x->s->conf, n->parts[0]))
        catalog = n->parts[0];
    return sc_error_at(
        SC_ERR(UNSUPPORTED_FEATURE, {"feature", SC_F("this statement in the catalog " SC_STR_FMT
                                                     "; only " SC_CATALOG_NAME " has functions and statistics",
                                                     SC_STR_ARG(catalog))}),
        n->at);
}

/* ---- finding ---- */

struct sc_error *sc_run_find_namespace(struct sc_run *x, const struct sc_ast_name *n, struct sc_namespace *ret) {
    struct sc_schema_info info;
    SC_TRY(sc_run_namespace(x, n, ret));
    if (sc_namespace_is_named(ret))
        SC_TRY(sc_run_check_namespace(x, ret));
    return sc_namespace_is_named(ret) ? sc_error_at(ret->catalog->ops->describe_namespace(x, ret, &info), n->at)
                                      : sc_run_schema(x, n, &info.name);
}

static struct sc_error *find_in_session_catalog(struct sc_run *x, const struct sc_scope *scope,
                                                const struct sc_str *parts, uint32_t n, const struct sc_table **ret) {
    const struct sc_open_catalog *catalog;
    SC_TRY(sc_catalog_find(x->s->env.catalog, scope, &x->r->hold, parts, n, ret));
    if (*ret && (*ret)->temporary)
        return NULL;
    SC_TRY(sc_run_catalog(x, SC_STR(""), &catalog)); /* it may be set to another */
    if (!*ret || sc_names_table_path(parts, n))
        return NULL;
    return sc_use_check(&(struct sc_use){SC_USE_NAMES, &x->s->conf}, sc_str_c((*ret)->is_view ? "view" : "table"));
}

static struct sc_error *find_named(struct sc_run *x, struct sc_str current, struct sc_name_parts name,
                                   const struct sc_table **ret) {
    struct sc_namespace ns;
    SC_TRY(open_named(x, current, (struct sc_name_parts){name.v, name.n - 1}, &ns));
    return ns.catalog->ops->find_table(x, &ns, name.v[name.n - 1], ret);
}

/* Temporary views first, and those of other sessions last. */
static struct sc_error *search_path(struct sc_run *x, const struct sc_scope *scope, struct sc_str path,
                                    const struct sc_str *name, const struct sc_table **ret) {
    struct sc_scope one = *scope;
    one.path = SC_STR(SC_PATH_PART);
    SC_TRY(sc_catalog_find(x->s->env.catalog, &one, &x->r->hold, name, 1, ret));
    while (!*ret && sc_path_next(&path, &one.path))
        if (one.path.n)
            SC_TRY(sc_is_marked(one.path) ? find_named(x, one.path, one_part(name), ret)
                                          : find_in_session_catalog(x, &one, name, 1, ret));
    one = *scope;
    one.path = SC_STR(SC_PATH_PART);
    return *ret ? NULL : sc_catalog_find(x->s->env.catalog, &one, &x->r->hold, name, 1, ret);
}

static struct sc_error *find_whole(struct sc_run *x, const struct sc_scope *scope, const struct sc_str *parts,
                                   uint32_t n, const struct sc_table **ret) {
    const struct sc_str path = scope->path.n ? scope->path : scope->schema;
    *ret = NULL;
    if (!n)
        return NULL;
    if (!is_named(x, path, (struct sc_name_parts){parts, n - 1}))
        return find_in_session_catalog(x, scope, parts, n, ret);
    if (n == 1)
        return search_path(x, scope, path, parts, ret);
    if (sc_names_session(parts, n)) {
        const struct sc_str view[] = {SC_STR("system"), parts[n - 2], parts[n - 1]};
        SC_TRY(sc_catalog_find(x->s->env.catalog, scope, &x->r->hold, view, SC_COUNTOF(view), ret));
    }
    return *ret ? NULL : find_named(x, path, (struct sc_name_parts){parts, n}, ret);
}

struct sc_error *sc_run_lookup(struct sc_run *x, const struct sc_scope *scope, const struct sc_str *parts, uint32_t n,
                               const struct sc_table **ret) {
    SC_TRY(sc_run_lookup_unchecked(x, scope, parts, n, ret));
    return *ret && (*ret)->schema.n ? sc_run_check_table(x, SC_PRIVILEGE_SELECT, *ret) : NULL;
}

struct sc_error *sc_run_lookup_unchecked(struct sc_run *x, const struct sc_scope *scope, const struct sc_str *parts,
                                         uint32_t n, const struct sc_table **ret) {
    const struct sc_table *whole;
    SC_TRY(find_whole(x, scope, parts, n, ret));
    if (*ret || n < 2 || !sc_is_table_selector(parts[n - 1]))
        return NULL;
    SC_TRY(find_whole(x, scope, parts, n - 1, &whole));
    if (!whole || whole->temporary || !sc_table_format_has(whole->format, SC_TABLE_SELECTORS))
        return NULL;
    struct sc_table *t = SC_NEW(x->a, struct sc_table);
    SC_TRY_ALLOC(*ret = t);
    *t = sc_table_borrow(whole);
    SC_TRY_ALLOC((t->selector = sc_arena_str(x->a, parts[n - 1])).p);
    return NULL;
}

struct sc_error *sc_run_list_partitions(struct sc_run *x, const struct sc_str *names, size_t n, struct sc_table *t) {
    const struct sc_open_catalog *catalog;
    if (!t->partitions.is_pending)
        return NULL;
    SC_TRY(sc_run_catalog(x, t->catalog, &catalog));
    return catalog->ops->list_partitions(x, names, n, t);
}

struct sc_error *sc_run_provenance(struct sc_run *x, const struct sc_table *t, struct sc_provenance *ret) {
    struct sc_namespace ns;
    struct sc_permit of;
    SC_TRY(sc_run_namespace_of(x, t, &ns));
    SC_TRY(ns.catalog->ops->provenance(x, &ns, t, ret));
    SC_TRY(sc_permit_of_table(x->a, SC_PRIVILEGE_SELECT, t, &of));
    return sc_run_owner(x, &of, &ret->owner);
}

struct sc_error *sc_run_require_catalog(struct sc_run *x, const struct sc_table *t,
                                        enum sc_catalog_capability capability, const char *operation) {
    return sc_table_catalog_has(t, capability)
               ? NULL
               : SC_ERR(TABLE_OPERATION, {"tableName", sc_table_name(x->a, t)},
                        {"operation", SC_F("%s, since its catalog cannot record that", operation)});
}

struct sc_error *sc_run_require_whole(struct sc_run *x, const struct sc_table *t, const char *operation) {
    return t->selector.n ? SC_ERR(TABLE_OPERATION, {"tableName", sc_table_name(x->a, t)}, {"operation", operation})
                         : NULL;
}

/* ---- namespaces and their tables ---- */

struct sc_error *sc_run_namespace_of(struct sc_run *x, const struct sc_table *t, struct sc_namespace *ret) {
    if (!t->catalog.n)
        return open_schema(x, t->schema, ret);
    SC_TRY(sc_name_split(x->a, sc_table_namespace(t), &ret->name));
    return sc_run_catalog(x, t->catalog, &ret->catalog);
}

static struct sc_error *name_table(struct sc_run *x, const struct sc_namespace *ns, struct sc_str name,
                                   struct sc_table *t) {
    t->catalog = ns->catalog->name;
    t->catalog_lacks = ~ns->catalog->ops->capabilities;
    if (sc_namespace_is_named(ns))
        t->schema = ns->name.n ? sc_name_join(x->a, ns->name, false) : SC_STR(SC_ROOT_NAMESPACE);
    else
        t->schema = ns->name.v[0];
    t->name = sc_arena_str(x->a, name);
    t->format = ns->catalog->format;
    return t->schema.p && t->name.p ? NULL : sc_error_no_memory();
}

struct sc_error *sc_namespace_table(struct sc_run *x, const struct sc_namespace *ns, struct sc_str name,
                                    const struct sc_table **ret) {
    struct sc_table *t = SC_NEW(x->a, struct sc_table);
    SC_TRY_ALLOC(*ret = t);
    return name_table(x, ns, name, t);
}

struct sc_name_parts sc_sorted_names(struct sc_str *names, size_t n) {
    uint32_t kept = 0;
    if (n)
        qsort(names, n, sizeof *names, sc_str_order);
    for (size_t i = 0; i < n; i++)
        if (!kept || !sc_str_eq(names[kept - 1], names[i]))
            names[kept++] = names[i];
    return (struct sc_name_parts){names, kept};
}

struct sc_error *sc_namespace_tables(struct sc_run *x, const struct sc_namespace *ns, struct sc_str *names, size_t n,
                                     bool are_views, const struct sc_table ***ret, uint32_t *ret_n) {
    const struct sc_name_parts sorted = sc_sorted_names(names, n);
    struct sc_table *tables = SC_NEW_N(x->a, struct sc_table, sorted.n);
    if (!tables || !(*ret = SC_NEW_N(x->a, const struct sc_table *, sorted.n)))
        return sc_error_no_memory();
    for (*ret_n = 0; *ret_n < sorted.n; ++*ret_n) {
        struct sc_table *t = &tables[*ret_n];
        SC_TRY(name_table(x, ns, sorted.v[*ret_n], t));
        t->is_view = are_views;
        t->format = are_views ? SC_STR("") : t->format;
        (*ret)[*ret_n] = t;
    }
    return NULL;
}

struct sc_error *sc_namespace_list(struct sc_run *x, const struct sc_namespace *ns, bool wants_views,
                                   const struct sc_table ***ret, uint32_t *ret_n) {
    const struct sc_catalog_ops *ops = ns->catalog->ops;
    SC_TRY((wants_views && ops->list_views ? ops->list_views : ops->list_tables)(x, ns, ret, ret_n));
    if (!x->rights)
        return NULL;
    const struct sc_table **all = *ret;
    const uint32_t n = *ret_n;
    SC_TRY_ALLOC(*ret = SC_NEW_N(x->a, const struct sc_table *, n));
    *ret_n = 0;
    for (uint32_t i = 0; i < n; i++) {
        struct sc_error *denial = sc_run_check_table(x, SC_PRIVILEGE_SELECT, all[i]);
        if (!denial)
            (*ret)[(*ret_n)++] = all[i];
        sc_error_free(denial);
    }
    return NULL;
}

struct sc_error *sc_namespace_children(struct sc_run *x, const struct sc_namespace *parent, struct sc_name_parts *ret) {
    SC_VEC(struct sc_str) visible = {0};
    const struct sc_str catalog = sc_namespace_catalog(parent);
    SC_TRY(parent->catalog->ops->list_namespaces(x, parent, ret));
    if (!x->rights)
        return NULL;
    for (uint32_t i = 0; i < ret->n; i++) {
        struct sc_name_parts name = one_part(&catalog);
        SC_TRY(sc_name_append(x->a, &name, parent->name));
        SC_TRY(sc_name_append(x->a, &name, one_part(&ret->v[i])));
        if (sc_run_may_see(x, SC_SECURABLE_SCHEMA, name))
            SC_TRY_ALLOC(sc_vec_push(x->a, &visible, ret->v[i]));
    }
    *ret = (struct sc_name_parts){visible.v, (uint32_t)visible.n};
    return NULL;
}

struct sc_error *sc_namespace_error(struct sc_run *x, enum sc_error_class cls, const struct sc_namespace *ns) {
    const struct sc_str catalog = sc_namespace_catalog(ns);
    struct sc_name_parts name = one_part(&catalog);
    SC_TRY(sc_name_append(x->a, &name, ns->name));
    return sc_error_new(cls, &(struct sc_param){"schemaName", sc_name_join(x->a, name, true).p}, 1);
}

void sc_run_forget_table(struct sc_run *x, struct sc_str directory) {
    if (!directory.n)
        return;
    if (x->reader.files)
        sc_file_cache_forget(x->reader.files, directory);
    sc_catalog_forget(x->s->env.catalog, directory);
}
