/* Finding, registering and dropping tables, their credentials, and the catalog's methods. */
#include "base/uri.h"
#include "private.h"
#include "roles/common/serde/forms.h"
#include "unity.h"

static struct sc_error *cannot(struct sc_run *x, const struct sc_table *t, const char *operation) {
    return SC_ERR(TABLE_OPERATION, {"tableName", sc_table_name(x->a, t)}, {"operation", operation});
}

static bool is_valid_in_path(unsigned char byte) {
    return sc_uri_is_unreserved_or_slash(byte) || byte >= 0x80 || (byte && strchr(":@!$&'()*+,;=", byte));
}

/* Servers know S3 only as s3://. */
struct sc_str sc_unity_url(struct sc_arena *a, struct sc_str path) {
    const bool is_s3 = sc_str_starts(path, SC_STR("s3a://")) || sc_str_starts(path, SC_STR("s3n://"));
    const char *scheme = is_s3 ? "s3" : sc_str_starts(path, SC_STR("/")) ? "file://" : "";
    const struct sc_str rest = sc_str_sub(path, is_s3 ? strlen("s3a") : 0, path.n);
    char *url = sc_arena_alloc(a, strlen(scheme) + 3 * rest.n + 1);
    if (url)
        sc_uri_encode(stpcpy(url, scheme), rest, is_valid_in_path);
    return sc_str_c(url);
}

/* ---- finding ---- */

static struct sc_error *list_tables(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table ***ret,
                                    uint32_t *ret_n) {
    struct sc_unity_items items;
    struct sc_unity u;
    SC_TRY(sc_unity_open(x, ns->catalog, &u));
    if (!ns->name.n)
        return sc_unity_unsupported(&u, "listing tables without a schema; name one, or choose it with USE");
    if (!sc_unity_is_schema(ns))
        return sc_namespace_error(x, SC_E_SCHEMA_NOT_FOUND, ns);
    SC_TRY(sc_unity_list(&u, "tables", ns, &items));
    struct sc_table *tables = SC_NEW_N(x->a, struct sc_table, items.all.n);
    if (!tables || !(*ret = SC_NEW_N(x->a, const struct sc_table *, items.all.n)))
        return sc_error_no_memory();
    for (*ret_n = 0; *ret_n < items.all.n; ++*ret_n) {
        SC_TRY(sc_unity_read_summary(x, ns, items.all.v[*ret_n], &tables[*ret_n]));
        (*ret)[*ret_n] = &tables[*ret_n];
    }
    return NULL;
}

static struct sc_error *find_table(struct sc_run *x, const struct sc_namespace *ns, struct sc_str name,
                                   const struct sc_table **ret) {
    struct sc_web_service_request request = {"load a table of", "GET"};
    struct sc_unity_reply reply;
    struct sc_unity u;
    *ret = NULL;
    SC_TRY(sc_unity_open(x, ns->catalog, &u));
    if (!sc_unity_is_schema(ns) || !sc_unity_is_name(name))
        return NULL;
    SC_TRY(sc_unity_resource(&u, ns, &name, &request.resource));
    SC_TRY(sc_unity_send(&u, request, NULL, &reply));
    if (reply.outcome == SC_UNITY_MISSING)
        return NULL;
    SC_TRY(sc_unity_require_done(&u, request.action, &reply));
    struct sc_table *t = SC_NEW(x->a, struct sc_table);
    SC_TRY_ALLOC(t);
    SC_TRY(sc_unity_read_table(&u, ns, reply.json, t));
    *ret = t;
    return NULL;
}

/* ---- credentials ---- */

static struct sc_str option_of(const struct sc_table *t, const char *key) {
    const struct sc_option *o = sc_option_find(t->options, t->n_options, key);
    return o ? o->value : SC_STR("");
}

/* A table that had credentials may since have been dropped, or have got a row filter. */
static struct sc_error *find_again(struct sc_run *x, const struct sc_namespace *ns, struct sc_str name,
                                   const struct sc_table **t) {
    const struct sc_table *held = *t, *named;
    SC_TRY(find_table(x, ns, name, t));
    if (*t && sc_str_eq(option_of(*t, SC_UNITY_ID_OPTION), option_of(held, SC_UNITY_ID_OPTION)))
        return NULL;
    SC_TRY(sc_namespace_table(x, ns, name, &named));
    const char *whole = sc_table_name(x->a, named);
    SC_TRY_ALLOC(whole);
    return SC_ERR(INVALID_ARGUMENT, {"what", SC_F("Cannot get credentials for %s", whole)},
                  {"reason", "the table was dropped or replaced; read it again"});
}

static struct sc_error *vend(struct sc_run *x, const struct sc_namespace *ns, struct sc_str name,
                             const struct sc_table *held, enum sc_access access, struct sc_vended *ret) {
    const struct sc_table *t = held;
    struct sc_unity u;
    SC_TRY(sc_unity_open(x, ns->catalog, &u));
    const bool is_fresh = t->catalog.n && !option_of(t, SC_VENDED_ACCESS).n && option_of(t, SC_UNITY_ID_OPTION).n;
    if (!is_fresh && !option_of(t, SC_UNITY_STAGING_OPTION).n)
        SC_TRY(find_again(x, ns, name, &t));
    if (access == SC_ACCESS_WRITE && !t->external && !option_of(t, SC_VENDED_COMMITS).n)
        return cannot(x, t, "writing to a managed table without catalogManaged; copy it with CREATE TABLE AS SELECT");
    return sc_unity_table_credentials(&u, option_of(t, SC_UNITY_ID_OPTION), t->path.n ? t->path : option_of(t, "path"),
                                      access, ret);
}

struct sc_error *sc_unity_check_new(const struct sc_unity *u, const struct sc_namespace *ns, const struct sc_table *t) {
    struct sc_run *x = u->x;
    struct sc_schema_info schema;
    if (!ns->name.n)
        return cannot(x, t, "a table outside a schema; name one, or choose it with USE");
    if (!sc_unity_is_name(t->name))
        return cannot(x, t, "a name with dots, slashes or spaces");
    if (!sc_unity_format_name(t->format))
        return cannot(
            x, t,
            SC_F("the format " SC_STR_FMT "; use delta, parquet, csv, json, orc, avro or text", SC_STR_ARG(t->format)));
    return sc_unity_describe_schema(x, ns, &schema);
}

struct sc_error *sc_unity_vend_location(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *t,
                                        struct sc_vended *ret) {
    struct sc_unity u;
    SC_TRY(sc_unity_open(x, ns->catalog, &u));
    SC_TRY(sc_unity_check_new(&u, ns, t));
    const struct sc_str url = sc_unity_url(x->a, t->path);
    SC_TRY_ALLOC(url.p);
    if (strchr(url.p, '%'))
        sc_warn(x->s->env.warner,
                "Unity Catalog gets the location %s. Its connector for Spark does not decode that, and "
                "will not find the files; prefer a path without spaces or percent signs.",
                url.p);
    return sc_unity_path_credentials(&u, t->path, ret);
}

/* ---- changing ---- */

struct sc_error *sc_unity_register_table(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *t) {
    struct sc_web_service_request request = {NULL, "POST", "/tables", .is_change = true};
    struct sc_unity_reply reply;
    struct sc_buf b = {0};
    struct sc_unity u;
    SC_TRY(sc_unity_open(x, ns->catalog, &u));
    SC_TRY_ALLOC(request.action = sc_arena_printf(x->a, "register the table at " SC_STR_FMT ", whose files stay, in",
                                                  SC_STR_ARG(t->path)));
    struct sc_error *e = sc_unity_write_table(x, ns, t, &b);
    if (e) {
        sc_buf_free(&b);
        return e;
    }
    SC_TRY(sc_unity_send(&u, request, &b, &reply));
    return reply.outcome == SC_UNITY_EXISTS ? SC_ERR(TABLE_EXISTS, {"relationName", sc_table_name(x->a, t)})
                                            : sc_unity_require_done(&u, request.action, &reply);
}

static struct sc_error *drop_table(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *t,
                                   bool purge) {
    struct sc_web_service_request request = {"drop a table of", "DELETE", .is_change = true};
    struct sc_unity_reply reply;
    struct sc_unity u;
    if (!t->external && !option_of(t, SC_VENDED_COMMITS).n)
        return cannot(x, t, "dropping a managed table without catalogManaged; use the catalog's own tools");
    if (purge)
        return cannot(x, t,
                      t->external ? "PURGE; dropping an external table never removes its files"
                                  : "PURGE; drop it without that, and the catalog decides when its files are removed");
    SC_TRY(sc_unity_open(x, ns->catalog, &u));
    SC_TRY(sc_unity_resource(&u, ns, &t->name, &request.resource));
    SC_TRY(sc_unity_send(&u, request, NULL, &reply));
    return reply.outcome == SC_UNITY_MISSING ? NULL : sc_unity_require_done(&u, request.action, &reply);
}

static struct sc_error *rename_table(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *t,
                                     const struct sc_namespace *to, const struct sc_ast_name *name) {
    (void)ns;
    (void)to;
    (void)name;
    return cannot(x, t, "RENAME TO, which Unity Catalog's API lacks; copy it with CREATE TABLE … AS SELECT");
}

void sc_unity_catalog_open(struct sc_open_catalog *catalog) {
    static const struct sc_catalog_ops ops = {
        .capabilities = SC_CATALOG_DESCRIBES,
        .list_namespaces = sc_unity_list_schemas,
        .describe_namespace = sc_unity_describe_schema,
        .create_namespace = sc_unity_create_schema,
        .alter_namespace = sc_unity_alter_schema,
        .drop_namespace = sc_unity_drop_schema,
        .list_tables = list_tables,
        .find_table = find_table,
        .create_table = sc_unity_create_table,
        .alter_table = sc_unity_alter_table,
        .drop_table = drop_table,
        .rename_table = rename_table,
        .vend = vend,
        .list_commits = sc_unity_list_commits,
        .ratify = sc_unity_ratify,
        .note_published = sc_unity_note_published,
    };
    catalog->ops = &ops;
}
