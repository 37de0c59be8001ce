/* Loading, creating and changing views. */
#include "rest.h"

#define VIEWS "views"
#define VIEWS_OPTION "view-endpoints-supported"

/* Servers that are older than the list of endpoints need the option, as they do with Iceberg's client. */
bool sc_iceberg_rest_has_views(const struct sc_iceberg_rest *r) {
    return r->endpoints ? sc_iceberg_rest_has_endpoint(r, "GET /v1/{prefix}/namespaces/{namespace}/views/{view}")
                        : sc_str_ieqc(sc_iceberg_catalog_option(&r->catalog, VIEWS_OPTION), "true");
}

/* Whoever may not see views is told what is true for them: that there is none. */
struct sc_error *sc_iceberg_rest_load_view(struct sc_iceberg_rest *r, const struct sc_namespace *ns,
                                           const struct sc_table *view, struct sc_iceberg_version *v) {
    struct sc_web_service_request request = {"load a view of", "GET"};
    struct sc_iceberg_rest_reply reply;
    if (!sc_iceberg_rest_has_views(r))
        return sc_iceberg_rest_unsupported(r, r->endpoints
                                                  ? "a view, since the server has none; create it in " SC_CATALOG_NAME
                                                  : "a view without the option " VIEWS_OPTION "=true");
    if (!ns->name.n)
        return sc_namespace_error(r->x, SC_E_SCHEMA_NOT_FOUND, ns);
    SC_TRY(sc_iceberg_rest_resource(r, ns->name, VIEWS, &view->name, &request.resource));
    struct sc_error *e = sc_iceberg_rest_send(r, &request, &reply);
    if (e && e->cls != SC_E_STORAGE_DENIED)
        return e;
    const bool is_missing = e || reply.response.status == 403 || reply.response.status == 404;
    sc_error_free(e);
    if (is_missing)
        return SC_ERR(ICEBERG_TABLE_NOT_FOUND, {"path", sc_table_name(r->x->a, view)});
    if (!sc_iceberg_rest_is_ok(&reply))
        return sc_iceberg_rest_refused(r, request.action, &reply);
    if (!sc_json_get_first(reply.json, "metadata"))
        return sc_iceberg_rest_failure(r, request.action, "the response has no metadata");
    const struct sc_str path = sc_json_get_text(reply.json, "metadata-location");
    SC_TRY_ALLOC((v->path = sc_arena_str(r->x->a, path.n ? path : sc_str_c(r->service.name))).p);
    return sc_json_tree_text(v->a, sc_json_get(reply.json, "metadata"), &v->json);
}

static void write_schema(struct sc_arena *a, struct sc_buf *b, const struct sc_iceberg_schema *s) {
    sc_json_key(b, SC_STR("schema"));
    sc_iceberg_schema_write(a, b, s);
}

static void write_creation(struct sc_buf *b, const struct sc_iceberg_view_change *c) {
    sc_json_str(b, "name", c->view->name);
    if (c->after.location.n)
        sc_json_str(b, "location", c->after.location);
    write_schema(c->base.a, b, c->after.schema);
    sc_json_write_tree(c->base.a, b, "view-version", sc_iceberg_view_version(&c->after));
    sc_json_write_tree(c->base.a, b, "properties", c->after.properties);
}

static void begin_update(struct sc_buf *b, const char *action) {
    sc_json_open(b, NULL, '{');
    sc_json_string(b, "action", action);
}

/* The ID -1 means the one that the request has added last. */
static void write_version(struct sc_buf *b, const struct sc_iceberg_view_change *c) {
    const bool adds_schema =
        !sc_json_equal(sc_json_get(c->before.document, "schemas"), sc_json_get(c->after.document, "schemas"));
    if (adds_schema) {
        begin_update(b, "add-schema");
        write_schema(c->base.a, b, c->after.schema);
        sc_json_close(b, '}');
    }
    begin_update(b, "add-view-version");
    sc_json_open(b, "view-version", '{');
    for (const struct sc_json_tree *member = sc_iceberg_view_version(&c->after)->first; member; member = member->next)
        if (!sc_str_eqc(member->key, "schema-id")) {
            sc_json_key(b, member->key);
            sc_json_write_tree(c->base.a, b, NULL, member);
        }
    sc_json_int(b, "schema-id", adds_schema ? -1 : c->after.schema->id);
    sc_json_close(b, '}');
    sc_json_close(b, '}');
    begin_update(b, "set-current-view-version");
    sc_json_int(b, "view-version-id", -1);
    sc_json_close(b, '}');
}

static void write_changes(struct sc_buf *b, const struct sc_iceberg_view_change *c) {
    sc_json_open(b, "requirements", '[');
    sc_json_open(b, NULL, '{');
    sc_json_string(b, "type", "assert-view-uuid");
    sc_json_str(b, "uuid", sc_json_get_text(c->before.document, "view-uuid"));
    sc_json_close(b, '}');
    sc_json_close(b, ']');
    sc_json_open(b, "updates", '[');
    begin_update(b, "set-properties");
    sc_json_open(b, "updates", '{');
    SC_JSON_EACH(p, c->after.document, "properties") {
        if (sc_json_equal(p, sc_json_member(c->before.properties, p->key)))
            continue;
        sc_json_key(b, p->key);
        sc_json_str(b, NULL, p->text);
    }
    sc_json_close(b, '}');
    sc_json_close(b, '}');
    begin_update(b, "remove-properties");
    sc_json_open(b, "removals", '[');
    SC_JSON_EACH(p, c->before.document, "properties")
        if (!sc_json_member(c->after.properties, p->key))
            sc_json_str(b, NULL, p->key);
    sc_json_close(b, ']');
    sc_json_close(b, '}');
    if (!sc_json_equal(sc_iceberg_view_version(&c->before), sc_iceberg_view_version(&c->after)))
        write_version(b, c);
    sc_json_close(b, ']');
}

struct sc_error *sc_iceberg_rest_swap_view(struct sc_run *x, const struct sc_namespace *ns,
                                           struct sc_iceberg_view_change *c) {
    const bool is_new = !c->base.json.n;
    struct sc_web_service_request request = {is_new ? "create a view in" : "change a view of", "POST",
                                             .is_change = true};
    struct sc_iceberg_rest_reply reply;
    struct sc_buf b = {0};
    struct sc_iceberg_rest r;
    SC_TRY(sc_iceberg_rest_open(x, ns->catalog, &r));
    r.replies = c->base.a;
    SC_TRY(sc_iceberg_rest_resource(&r, ns->name, VIEWS, is_new ? NULL : &c->view->name, &request.resource));
    sc_json_open(&b, NULL, '{');
    (is_new ? write_creation : write_changes)(&b, c);
    sc_json_close(&b, '}');
    SC_TRY(sc_buf_finish(&b, c->base.a, &request.json));
    struct sc_error *e = sc_iceberg_rest_send(&r, &request, &reply);
    if (e && e->cls == SC_E_STORAGE_OUTCOME_UNKNOWN)
        c->outcome = SC_COMMIT_UNKNOWN;
    if (e || reply.response.status == 409 || sc_str_eqc(reply.response.type, "NoSuchViewException"))
        return e;
    if (sc_iceberg_rest_is_missing(&reply))
        return sc_namespace_error(x, SC_E_SCHEMA_NOT_FOUND, ns);
    if (!sc_iceberg_rest_is_ok(&reply))
        return sc_iceberg_rest_refused(&r, request.action, &reply);
    c->outcome = SC_COMMITTED;
    return NULL;
}
