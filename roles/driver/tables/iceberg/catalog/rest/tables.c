/* Finding, loading, dropping and renaming tables. The root namespace has none. */
#include "base/remote.h"
#include "rest.h"
#include "roles/common/serde/forms.h"
#include "roles/driver/metastore/objects.h"

#define TABLES "tables"
#define VIEWS "views"
#define LOAD_ACTION "load a table of"
#define HEAD_TABLE "HEAD /v1/{prefix}/namespaces/{namespace}/tables/{table}"

struct sc_setting sc_iceberg_rest_delegation(const struct sc_iceberg_rest *r) {
    if (sc_option_find(r->catalog.options, r->catalog.n_options, "header." SC_ICEBERG_REST_DELEGATION_HEADER))
        return (struct sc_setting){0};
    return (struct sc_setting){SC_STR(SC_ICEBERG_REST_DELEGATION_HEADER), SC_STR("vended-credentials")};
}

static struct sc_error *send_to(const struct sc_iceberg_rest *r, const struct sc_namespace *ns, const char *collection,
                                struct sc_str name, struct sc_web_service_request request,
                                struct sc_iceberg_rest_reply *ret) {
    SC_TRY(sc_iceberg_rest_resource(r, ns->name, collection, &name, &request.resource));
    return sc_iceberg_rest_send(r, &request, ret);
}

static struct sc_error *take_table(const struct sc_iceberg_rest *r, const struct sc_iceberg_rest_reply *reply,
                                   const struct sc_json_tree **ret) {
    *ret = reply->json;
    if (!sc_iceberg_rest_is_ok(reply))
        return sc_iceberg_rest_is_missing(reply) ? NULL : sc_iceberg_rest_refused(r, LOAD_ACTION, reply);
    return sc_json_get_first(reply->json, "metadata")
               ? NULL
               : sc_iceberg_rest_failure(r, LOAD_ACTION, "the response has no metadata");
}

struct sc_error *sc_iceberg_rest_fetch_table(const struct sc_iceberg_rest *r, const struct sc_namespace *ns,
                                             struct sc_str name, bool is_brief, const struct sc_json_tree **ret) {
    const struct sc_web_service_request request = {LOAD_ACTION, "GET", .extra = sc_iceberg_rest_delegation(r),
                                                   .is_brief = is_brief};
    struct sc_iceberg_rest_reply reply;
    *ret = NULL;
    if (!ns->name.n)
        return NULL;
    SC_TRY(send_to(r, ns, TABLES, name, request, &reply));
    return take_table(r, &reply, ret);
}

static struct sc_error *list(struct sc_run *x, const struct sc_namespace *ns, bool wants_views,
                             const struct sc_table ***ret, uint32_t *ret_n) {
    struct sc_web_service_request request = {wants_views ? "list the views of" : "list the tables of", "GET"};
    struct sc_iceberg_rest_items items = {0};
    struct sc_iceberg_rest r;
    SC_TRY(sc_iceberg_rest_open(x, ns->catalog, &r));
    if (ns->name.n && (!wants_views || sc_iceberg_rest_has_views(&r))) {
        SC_TRY(sc_iceberg_rest_resource(&r, ns->name, wants_views ? VIEWS : TABLES, NULL, &request.resource));
        SC_TRY(sc_iceberg_rest_list(&r, ns, request, "identifiers", &items));
    }
    struct sc_str *listed = SC_NEW_N(x->a, struct sc_str, items.n);
    SC_TRY_ALLOC(listed);
    for (size_t i = 0; i < items.n; i++)
        if (!(listed[i] = sc_json_get_text(items.v[i], "name")).n)
            return sc_iceberg_rest_failure(&r, request.action, "a table in the response has no name");
    return sc_namespace_tables(x, ns, listed, items.n, wants_views, ret, ret_n);
}

static struct sc_error *list_tables(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table ***ret,
                                    uint32_t *ret_n) {
    return list(x, ns, false, ret, ret_n);
}

static struct sc_error *list_views(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table ***ret,
                                   uint32_t *ret_n) {
    return list(x, ns, true, ret, ret_n);
}

/* The answer to HEAD has no body that would tell a missing table from a missing server, so only its yes counts. */
static struct sc_error *ask_for_table(struct sc_run *x, struct sc_arena *scratch, const struct sc_namespace *ns,
                                      struct sc_str name, const struct sc_table **ret) {
    const struct sc_json_tree *found;
    struct sc_iceberg_rest_reply reply = {0};
    struct sc_iceberg_rest r;
    *ret = NULL;
    SC_TRY(sc_iceberg_rest_open(x, ns->catalog, &r));
    if (!ns->name.n)
        return NULL;
    r.replies = scratch;
    r.wants_outline = true;
    if (sc_iceberg_rest_has_endpoint(&r, HEAD_TABLE))
        SC_TRY(send_to(&r, ns, TABLES, name, (struct sc_web_service_request){LOAD_ACTION, "HEAD"}, &reply));
    if (sc_iceberg_rest_is_ok(&reply))
        return sc_namespace_table(x, ns, name, ret);
    SC_TRY(send_to(&r, ns, TABLES, name, (struct sc_web_service_request){LOAD_ACTION, "GET"}, &reply));
    /* db.t.files is first tried as a table of db.t, which a server without nested namespaces calls a bad request. */
    if (reply.response.status == 400 && ns->name.n > 1 && sc_is_table_selector(name))
        return NULL;
    SC_TRY(take_table(&r, &reply, &found));
    if (found)
        return sc_namespace_table(x, ns, name, ret);
    return sc_iceberg_rest_has_views(&r) ? sc_iceberg_find_view(x, ns, name, ret) : NULL;
}

static struct sc_error *find_table(struct sc_run *x, const struct sc_namespace *ns, struct sc_str name,
                                   const struct sc_table **ret) {
    struct sc_arena scratch = {.bank = x->a->bank};
    struct sc_error *e = ask_for_table(x, &scratch, ns, name, ret);
    sc_arena_free(&scratch);
    return e;
}

static struct sc_error *not_found(struct sc_run *x, const struct sc_table *t) {
    return SC_ERR(TABLE_NOT_FOUND, {"relationName", sc_table_name(x->a, t)});
}

static struct sc_error *drop_table(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *t,
                                   bool purge) {
    purge &= !t->is_view;
    const struct sc_web_service_request request = {"drop a table of", "DELETE",
                                                   .query = purge ? "purgeRequested=true" : NULL, .is_change = true};
    const struct sc_json_tree *found = NULL;
    struct sc_iceberg_rest_reply reply;
    struct sc_iceberg_rest r;
    SC_TRY(sc_iceberg_rest_open(x, ns->catalog, &r));
    /* As in Iceberg, since servers such as Polaris refuse to purge by default. */
    if (purge && !sc_str_ieqc(sc_iceberg_catalog_option(&r.catalog, "rest-catalog-purge"), "true"))
        return sc_provider_iceberg.purge(x, t);
    if (purge)
        SC_TRY(sc_iceberg_rest_fetch_table(&r, ns, t->name, false, &found));
    if (sc_str_ieqc(sc_json_get_text(sc_json_get(sc_json_get(found, "metadata"), "properties"), "gc.enabled"), "false"))
        return sc_iceberg_rest_unsupported(
            &r, "PURGE of a table with gc.enabled=false, whose files may belong to others; drop it without PURGE");
    SC_TRY(send_to(&r, ns, t->is_view ? VIEWS : TABLES, t->name, request, &reply));
    if (sc_iceberg_rest_is_missing(&reply))
        return not_found(x, t);
    return sc_iceberg_rest_is_ok(&reply) ? NULL : sc_iceberg_rest_refused(&r, request.action, &reply);
}

static void write_identifier(struct sc_buf *out, const char *member, const struct sc_namespace *ns,
                             struct sc_str name) {
    sc_json_open(out, member, '{');
    sc_iceberg_rest_write_namespace(out, ns->name);
    sc_json_str(out, "name", name);
    sc_json_close(out, '}');
}

static struct sc_error *rename_table(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *t,
                                     const struct sc_namespace *to, const struct sc_ast_name *name) {
    struct sc_web_service_request request = {"rename a table of", "POST", .is_change = true};
    const struct sc_str last = name->parts[name->n - 1];
    const struct sc_table *target;
    struct sc_iceberg_rest_reply reply;
    struct sc_buf b = {0};
    struct sc_iceberg_rest r;
    const char *reachable;
    SC_TRY(sc_iceberg_rest_open(x, ns->catalog, &r));
    SC_TRY(sc_iceberg_rest_resource(&r, to->name, TABLES, &last, &reachable));
    SC_TRY(sc_namespace_table(x, to, last, &target));
    SC_TRY_ALLOC(request.resource = sc_arena_printf(x->a, "%s/%s/rename", r.root, t->is_view ? VIEWS : TABLES));
    sc_json_open(&b, NULL, '{');
    write_identifier(&b, "source", ns, t->name);
    write_identifier(&b, "destination", to, last);
    sc_json_close(&b, '}');
    SC_TRY(sc_buf_finish(&b, x->a, &request.json));
    SC_TRY(sc_iceberg_rest_send(&r, &request, &reply));
    if (reply.response.status == 409)
        return sc_error_at(SC_ERR(TABLE_EXISTS, {"relationName", sc_table_name(x->a, target)}), name->at);
    if (sc_str_eqc(reply.response.type, "NoSuchNamespaceException"))
        return sc_error_at(sc_namespace_error(x, SC_E_SCHEMA_NOT_FOUND, to), name->at);
    if (sc_str_eqc(reply.response.type, "NoSuchTableException") ||
        sc_str_eqc(reply.response.type, "NoSuchViewException"))
        return not_found(x, t);
    return sc_iceberg_rest_is_ok(&reply) ? NULL : sc_iceberg_rest_refused(&r, request.action, &reply);
}

static struct sc_error *take_version(struct sc_iceberg_rest *r, const struct sc_namespace *ns, const struct sc_table *t,
                                     struct sc_iceberg_version *v) {
    struct sc_arena *a = r->x->a;
    const struct sc_json_tree *result;
    SC_TRY(sc_iceberg_rest_fetch_table(r, ns, t->name, false, &result));
    if (!result)
        return SC_ERR(ICEBERG_TABLE_NOT_FOUND, {"path", sc_table_name(a, t)});
    const struct sc_str path = sc_json_get_text(result, "metadata-location");
    SC_TRY_ALLOC((v->path = sc_arena_str(a, path.n ? path : sc_str_c(r->service.name))).p);
    SC_TRY(sc_json_tree_text(v->a, sc_json_get(result, "metadata"), &v->json));
    return sc_iceberg_rest_table_storage(r, ns, t, result, v);
}

static struct sc_error *load(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *t,
                             struct sc_iceberg_version *v) {
    struct sc_arena scratch = {.bank = x->a->bank};
    struct sc_iceberg_rest r;
    SC_TRY(sc_iceberg_rest_open(x, ns->catalog, &r));
    r.replies = &scratch;
    struct sc_error *e = (t->is_view ? sc_iceberg_rest_load_view : take_version)(&r, ns, t, v);
    sc_arena_free(&scratch);
    return e;
}

/* The server reads the file, which sparkc may have no credentials for. */
static struct sc_error *register_table(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *t,
                                       struct sc_iceberg_version *v, struct sc_iceberg_metadata *ret) {
    struct sc_web_service_request request = {"register a table in", "POST", .is_change = true};
    const struct sc_str location = sc_metastore_location(x->a, v->path);
    struct sc_iceberg_rest_reply reply;
    struct sc_buf b = {0};
    struct sc_iceberg_rest r;
    SC_TRY_ALLOC(location.p);
    SC_TRY(sc_iceberg_rest_open(x, ns->catalog, &r));
    SC_TRY(sc_iceberg_rest_resource(&r, ns->name, "register", NULL, &request.resource));
    sc_json_open(&b, NULL, '{');
    sc_json_str(&b, "name", t->name);
    sc_json_str(&b, "metadata-location", location);
    sc_json_close(&b, '}');
    SC_TRY(sc_buf_finish(&b, x->a, &request.json));
    SC_TRY(sc_iceberg_rest_send(&r, &request, &reply));
    if (reply.response.status == 409)
        return NULL;
    if (sc_str_eqc(reply.response.type, "NoSuchNamespaceException"))
        return sc_namespace_error(x, SC_E_SCHEMA_NOT_FOUND, ns);
    if (!sc_iceberg_rest_is_ok(&reply))
        return sc_iceberg_rest_refused(&r, request.action, &reply);
    x->txn.outcome = SC_COMMITTED;
    return sc_iceberg_metadata_of(x->a, v->path.p, ret->name, sc_json_get(reply.json, "metadata"), ret);
}

static struct sc_error *configured(struct sc_run *x, const struct sc_open_catalog *catalog,
                                   struct sc_open_catalog *ret) {
    struct sc_iceberg_rest r;
    SC_TRY(sc_iceberg_rest_open(x, catalog, &r));
    *ret = r.catalog;
    return NULL;
}

static const struct sc_catalog_ops ops = {
    .capabilities = SC_CATALOG_ALTERS | SC_CATALOG_VIEWS,
    .list_namespaces = sc_iceberg_rest_list_namespaces,
    .describe_namespace = sc_iceberg_rest_describe_namespace,
    .create_namespace = sc_iceberg_rest_create_namespace,
    .alter_namespace = sc_iceberg_rest_alter_namespace,
    .drop_namespace = sc_iceberg_rest_drop_namespace,
    .list_tables = list_tables,
    .find_table = find_table,
    .create_table = sc_iceberg_create_table,
    .alter_table = sc_iceberg_alter_table,
    .drop_table = drop_table,
    .rename_table = rename_table,
    .put_view = sc_iceberg_put_view,
    .list_views = list_views,
};

const struct sc_iceberg_catalog_kind sc_iceberg_rest_catalog = {&ops,
                                                                load,
                                                                sc_iceberg_rest_stage,
                                                                sc_iceberg_rest_swap,
                                                                register_table,
                                                                sc_iceberg_rest_swap_view,
                                                                .configured = configured};
