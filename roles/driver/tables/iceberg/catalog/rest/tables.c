/* Finding, loading, dropping and renaming tables. The root namespace has none. */
#include "base/remote.h"
#include "rest.h"
#include "roles/common/serde/forms.h"

#define TABLES "tables"
#define LOAD_ACTION "load a table of"
#define HEAD_TABLE "HEAD /v1/{prefix}/namespaces/{namespace}/tables/{table}"
#define GET_VIEW "GET /v1/{prefix}/namespaces/{namespace}/views/{view}"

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

static struct sc_error *list_tables(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table ***ret,
                                    uint32_t *ret_n) {
    struct sc_web_service_request request = {"list the tables of", "GET"};
    struct sc_iceberg_rest_items items = {0};
    struct sc_iceberg_rest r;
    SC_TRY(sc_iceberg_rest_open(x, ns->catalog, &r));
    if (ns->name.n) {
        SC_TRY(sc_iceberg_rest_resource(&r, ns->name, TABLES, NULL, &request.resource));
        SC_TRY(sc_iceberg_rest_list(&r, ns, request, "identifiers", &items));
    }
    struct sc_str *listed = SC_NEW_N(x->a, struct sc_str, items.n);
    SC_TRY_ALLOC(listed);
    for (size_t i = 0; i < items.n; i++)
        if (!(listed[i] = sc_json_get_text(items.v[i], "name")).n)
            return sc_iceberg_rest_failure(&r, request.action, "a table in the response has no name");
    const struct sc_name_parts names = sc_iceberg_rest_sorted(listed, items.n);
    SC_TRY_ALLOC(*ret = SC_NEW_N(x->a, const struct sc_table *, names.n));
    for (*ret_n = 0; *ret_n < names.n; ++*ret_n)
        SC_TRY(sc_namespace_table(x, ns, names.v[*ret_n], &(*ret)[*ret_n]));
    return NULL;
}

/* Whoever may not see views is told what is true for them: that there is no such table. */
static struct sc_error *refuse_view(const struct sc_iceberg_rest *r, const struct sc_namespace *ns,
                                    struct sc_str name) {
    struct sc_iceberg_rest_reply reply;
    if (!sc_iceberg_rest_has_endpoint(r, GET_VIEW))
        return NULL;
    struct sc_error *e =
        send_to(r, ns, "views", name, (struct sc_web_service_request){"load a view of", "GET"}, &reply);
    if (!e && sc_iceberg_rest_is_ok(&reply))
        return sc_iceberg_rest_unsupported(r, SC_F("the view %.*s", (int)SC_MIN(name.n, (size_t)100), name.p));
    if (e && e->cls != SC_E_STORAGE_DENIED)
        return e;
    sc_error_free(e);
    return NULL;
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
    return found ? sc_namespace_table(x, ns, name, ret) : refuse_view(&r, ns, name);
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
    const struct sc_web_service_request request = {"drop a table of", "DELETE",
                                                   .query = purge ? "purgeRequested=true" : NULL, .is_change = true};
    const struct sc_json_tree *found = NULL;
    struct sc_iceberg_rest_reply reply;
    struct sc_iceberg_rest r;
    SC_TRY(sc_iceberg_rest_open(x, ns->catalog, &r));
    if (purge)
        SC_TRY(sc_iceberg_rest_fetch_table(&r, ns, t->name, false, &found));
    if (sc_str_ieqc(sc_json_get_text(sc_json_get(sc_json_get(found, "metadata"), "properties"), "gc.enabled"), "false"))
        return sc_iceberg_rest_unsupported(&r,
                                           "PURGE of a table with gc.enabled=false, whose files may belong to others,");
    SC_TRY(send_to(&r, ns, TABLES, t->name, request, &reply));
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
    SC_TRY_ALLOC(request.resource = sc_arena_printf(x->a, "%s/tables/rename", r.root));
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
    if (sc_str_eqc(reply.response.type, "NoSuchTableException"))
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
    return sc_iceberg_rest_table_storage(r, t, result, v);
}

static struct sc_error *load(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *t,
                             struct sc_iceberg_version *v) {
    struct sc_arena scratch = {.bank = x->a->bank};
    struct sc_iceberg_rest r;
    SC_TRY(sc_iceberg_rest_open(x, ns->catalog, &r));
    r.replies = &scratch;
    struct sc_error *e = take_version(&r, ns, t, v);
    sc_arena_free(&scratch);
    return e;
}

static struct sc_error *configured(struct sc_run *x, const struct sc_open_catalog *catalog,
                                   struct sc_open_catalog *ret) {
    struct sc_iceberg_rest r;
    SC_TRY(sc_iceberg_rest_open(x, catalog, &r));
    *ret = r.catalog;
    return NULL;
}

static const struct sc_catalog_ops ops = {
    .capabilities = SC_CATALOG_ALTERS,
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
};

const struct sc_iceberg_catalog_kind sc_iceberg_rest_catalog = {&ops, load, sc_iceberg_rest_stage, sc_iceberg_rest_swap,
                                                                configured};
