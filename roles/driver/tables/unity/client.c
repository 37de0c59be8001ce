/* What all requests share: the address, authentication, names, refusals and paging. */
#include "base/map.h"
#include "base/uri.h"
#include "net/http/client/text.h"
#include "private.h"
#include "roles/common/conf/catalogs.h"
#include "roles/common/conf/storage.h"
#include "roles/common/serde/forms.h"

#define API_PATH "/api/2.1/unity-catalog"
#define DELTA_PATH "/delta/v1" /* below that */
#define OAUTH_SCOPE "all-apis"
#define NAME_BYTES_MAX 1024u
#define PAGES_MAX 100000u
#define ITEMS_MAX 10000000u

/* ---- errors ---- */

static struct sc_error *invalid_option(const struct sc_unity *u, const char *reason) {
    return SC_ERR(INVALID_ARGUMENT, {"what", SC_F("Cannot use the catalog %s", u->catalog->name.p)},
                  {"reason", reason});
}

struct sc_error *sc_unity_failure(const struct sc_unity *u, const char *action, const char *reason) {
    SC_TRY_ALLOC(reason);
    return SC_ERR(STORAGE_FAILED, {"action", action}, {"path", u->service.name}, {"reason", reason});
}

struct sc_error *sc_unity_unsupported(const struct sc_unity *u, const char *feature) {
    return SC_ERR(UNSUPPORTED_FEATURE, {"feature", SC_F("in the Unity Catalog %s, %s", u->catalog->name.p, feature)});
}

static struct sc_error *refused(const struct sc_unity *u, const char *action, const struct sc_web_service_response *r,
                                const char *remedy) {
    return sc_unity_failure(u, action,
                            sc_arena_printf(u->x->a, "it answered with HTTP %ld%s%s%s%s%s", r->status,
                                            r->type.n ? ", " : "", r->type.p, r->reason.n ? ": " : "", r->reason.p,
                                            remedy));
}

struct sc_error *sc_unity_require_done(const struct sc_unity *u, const char *action,
                                       const struct sc_unity_reply *reply) {
    return reply->outcome == SC_UNITY_DONE ? NULL : refused(u, action, &reply->response, "");
}

/* ---- options ---- */

/* NULL if it is absent or empty. */
static const char *option(const struct sc_unity *u, const char *key) {
    const struct sc_option *o = sc_option_find(u->catalog->options, u->catalog->n_options, key);
    return o && o->value.n ? o->value.p : NULL;
}

/* The connector has had these both with and without the prefix. */
static const char *auth_option(const struct sc_unity *u, const char *key) {
    const char *value = option(u, SC_F("auth.%s", key));
    return value ? value : option(u, key);
}

/* The value is not shown, since it may hold a password. */
static struct sc_error *check_url(const struct sc_unity *u, const char *key, const char *url) {
    const struct sc_uri uri = sc_uri_split(url ? url : "");
    const bool is_web = sc_str_ieqc(uri.scheme, "http") || sc_str_ieqc(uri.scheme, "https");
    if (url && is_web && uri.host.n && !strpbrk(url, "@#? \t\r\n"))
        return NULL;
    return invalid_option(u, SC_F("its option %s must be an http:// or https:// URL without a user or a query", key));
}

static struct sc_error *authenticate(struct sc_unity *u) {
    struct sc_web_service *s = &u->service;
    const char *type = option(u, "auth.type"), *url = auth_option(u, "oauth.uri");
    const char *id = auth_option(u, "oauth.clientId"), *secret = auth_option(u, "oauth.clientSecret");
    const bool is_oauth = type ? !strcasecmp(type, "oauth") : url || id || secret;
    if (type && !is_oauth && strcasecmp(type, "static") != 0)
        return invalid_option(u, "its option auth.type must be static or oauth");
    s->token = auth_option(u, "token");
    s->credential_settings = "its option token, and the user's privileges";
    if (is_oauth ? s->token != NULL : url || id || secret)
        return invalid_option(u, "it has options of both a static token and OAuth; remove one kind");
    if (!is_oauth)
        return NULL;
    if (!id || !secret)
        return invalid_option(u, "OAuth needs its options auth.oauth.uri, .clientId and .clientSecret");
    s->oauth.url = url;
    s->oauth.client_id = id;
    s->oauth.client_secret = secret;
    s->oauth.scope = OAUTH_SCOPE;
    s->credential_settings = "its options auth.oauth.uri, .clientId and .clientSecret, and the client's privileges";
    return check_url(u, "auth.oauth.uri", url);
}

/* Those of Iceberg's catalogs get no warning when they are set, since the class may not be known by then. */
static struct sc_error *check_options(const struct sc_unity *u) {
    for (uint32_t i = 0; i < u->catalog->n_options; i++) {
        const struct sc_option *o = &u->catalog->options[i];
        const char *key = SC_F(SC_CATALOG_PREFIX "%s.%s", u->catalog->name.p, o->key.p);
        if (!sc_is_unity_catalog_option(o->key) && sc_is_known_catalog_setting(sc_str_c(key), o->value))
            return invalid_option(u, SC_F("its option %s is only for Iceberg's catalogs; remove it", o->key.p));
    }
    return NULL;
}

struct sc_error *sc_unity_open(struct sc_run *x, const struct sc_open_catalog *catalog, struct sc_unity *ret) {
    *ret = (struct sc_unity){x, catalog, {.cancel = x->r->cancel, .uri_setting = "its option uri"}};
    struct sc_web_service *s = &ret->service;
    const char *given = option(ret, "uri"), *warehouse = option(ret, "warehouse");
    SC_TRY(check_url(ret, "uri", given));
    SC_TRY(check_options(ret));
    if (warehouse && !sc_str_ieqc(catalog->name, warehouse))
        return invalid_option(ret, "its option warehouse differs from its name, which must be that on the server");
    struct sc_str uri = sc_str_c(given);
    while (sc_str_ends(uri, SC_STR("/")))
        uri.n--;
    s->uri = sc_arena_printf(x->a, "%.*s%s", (int)uri.n, uri.p, sc_str_ends(uri, SC_STR(API_PATH)) ? "" : API_PATH);
    s->name = sc_arena_printf(x->a, "the catalog %s at %.*s", catalog->name.p, (int)uri.n, uri.p);
    if (!s->uri || !s->name)
        return sc_error_no_memory();
    SC_TRY(sc_storage_with_conf(x->a, x->s->env.storage, &x->s->conf, x->r->cancel, &s->storage));
    return authenticate(ret);
}

/* ---- names ---- */

/* Dots join the parts of a full name, and nothing escapes them. */
bool sc_unity_is_name(struct sc_str name) {
    for (size_t i = 0; i < name.n; i++)
        if ((unsigned char)name.p[i] <= ' ' || name.p[i] == '.' || name.p[i] == '/' || name.p[i] == 0x7f)
            return false;
    return name.n && name.n <= NAME_BYTES_MAX;
}

bool sc_unity_is_schema(const struct sc_namespace *ns) {
    return ns->name.n == 1 && sc_unity_is_name(ns->name.v[0]);
}

/* Appends `before` and the percent-encoded value to *text. */
static struct sc_error *append(struct sc_arena *a, const char **text, const char *before, struct sc_str value) {
    struct sc_text t = {0};
    *text = sc_arena_printf(a, "%s%s%s", *text, before, sc_text_encode(&t, value));
    sc_arena_free(&t.mem);
    return *text && !t.failed ? NULL : sc_error_no_memory();
}

struct sc_error *sc_unity_resource(const struct sc_unity *u, const struct sc_namespace *ns, const struct sc_str *table,
                                   const char **ret) {
    *ret = table ? "/tables" : "/schemas";
    SC_TRY(append(u->x->a, ret, "/", u->catalog->name));
    SC_TRY(append(u->x->a, ret, ".", ns->name.v[0]));
    return table ? append(u->x->a, ret, ".", *table) : NULL;
}

struct sc_error *sc_unity_delta_resource(const struct sc_unity *u, const struct sc_namespace *ns,
                                         const char *collection, const struct sc_str *table, const char **ret) {
    *ret = DELTA_PATH;
    SC_TRY(append(u->x->a, ret, "/catalogs/", u->catalog->name));
    SC_TRY(append(u->x->a, ret, "/schemas/", ns->name.v[0]));
    SC_TRY(append(u->x->a, ret, "/", sc_str_c(collection)));
    return table ? append(u->x->a, ret, "/", *table) : NULL;
}

/* ---- sending ---- */

static struct sc_error *exchange(const struct sc_unity *u, const struct sc_web_service_request *request,
                                 struct sc_unity_reply *ret) {
    *ret = (struct sc_unity_reply){0};
    struct sc_error *e = sc_web_service_send(u->x->a, &u->service, request, &ret->response);
    if (e && ret->response.is_uncertain) {
        const char *reason = sc_error_param(e, SC_STR("reason"));
        const char *what = sc_arena_printf(u->x->a, "the change to %s (%s)", u->service.name,
                                           reason ? reason : "the request was interrupted");
        sc_error_free(e);
        return SC_ERR(STORAGE_OUTCOME_UNKNOWN, {"path", what ? what : u->service.name});
    }
    if (e || ret->response.status >= 300 || !strcmp(request->method, "DELETE"))
        return e;
    SC_TRY(sc_json_tree_parse(u->x->a, ret->response.body, &ret->json));
    return ret->json && ret->json->kind == JK_OBJECT
               ? NULL
               : sc_unity_failure(u, request->action, "the response is not a JSON object; check its option uri");
}

/* Servers answer alike for a missing table and for a missing catalog, which must not look like an empty one. */
static struct sc_error *check_catalog_exists(const struct sc_unity *u) {
    struct sc_web_service_request request = {"find", "GET", "/catalogs"};
    struct sc_unity_reply reply;
    SC_TRY(append(u->x->a, &request.resource, "/", u->catalog->name));
    SC_TRY(exchange(u, &request, &reply));
    return reply.json ? NULL
                      : refused(u, request.action, &reply.response,
                                "; check its option uri, and that the server has a catalog of this name");
}

struct sc_error *sc_unity_send(const struct sc_unity *u, struct sc_web_service_request request, struct sc_buf *body,
                               struct sc_unity_reply *ret) {
    *ret = (struct sc_unity_reply){0};
    if (body)
        SC_TRY(sc_buf_finish(body, u->x->a, &request.json));
    bool is_answered = false;
    if (sc_trial_directory(u->x->reader.storage))
        SC_TRY(sc_unity_trial_answer(u, &request, ret, &is_answered));
    if (is_answered)
        return NULL;
    SC_TRY(exchange(u, &request, ret));
    const struct sc_web_service_response *r = &ret->response;
    if (r->status < 300)
        return NULL;
    if (r->status == 404)
        SC_TRY(check_catalog_exists(u));
    if (r->status == 404 && r->type.n && !sc_str_starts(r->type, SC_STR("ENDPOINT"))) /* a gateway's has no code */
        ret->outcome = SC_UNITY_MISSING;
    else if (sc_str_ends(r->type, SC_STR("ALREADY_EXISTS")) || sc_str_eqc(r->type, "AlreadyExistsException"))
        ret->outcome = SC_UNITY_EXISTS;
    else if (r->status == 404 && sc_str_starts(sc_str_c(request.resource), SC_STR(DELTA_PATH)))
        return refused(u, request.action, r,
                       "; managed tables need a server with the API " DELTA_PATH ", so upgrade it or use a LOCATION");
    else
        return refused(u, request.action, r, "");
    return NULL;
}

/* ---- lists ---- */

static int by_name(const void *a, const void *b) {
    return sc_str_cmp(sc_json_get_text(*(const struct sc_json_tree *const *)a, "name"),
                      sc_json_get_text(*(const struct sc_json_tree *const *)b, "name"));
}

static struct sc_error *fetch_page(const struct sc_unity *u, const char *collection, const struct sc_namespace *ns,
                                   struct sc_str *token, struct sc_unity_items *to) {
    struct sc_web_service_request request = {SC_F("list the %s of", collection), "GET", SC_F("/%s", collection), ""};
    struct sc_arena *a = u->x->a;
    struct sc_unity_reply reply;
    SC_TRY(append(a, &request.query, "catalog_name=", u->catalog->name));
    SC_TRY(append(a, &request.query, "&max_results=", SC_STR("0"))); /* pages of the server's own size */
    if (token->n)
        SC_TRY(append(a, &request.query, "&page_token=", *token));
    if (ns->name.n)
        SC_TRY(append(a, &request.query, "&schema_name=", ns->name.v[0]));
    SC_TRY(sc_unity_send(u, request, NULL, &reply));
    if (ns->name.n && reply.outcome == SC_UNITY_MISSING)
        return sc_namespace_error(u->x, SC_E_SCHEMA_NOT_FOUND, ns);
    SC_TRY(sc_unity_require_done(u, request.action, &reply));
    const struct sc_json_tree *page = sc_json_get(reply.json, collection);
    if (page && page->kind != JK_ARRAY)
        return sc_unity_failure(u, request.action, "the response is not a list");
    for (const struct sc_json_tree *item = page ? page->first : NULL; item; item = item->next) {
        if (!sc_json_get_text(item, "name").n)
            return sc_unity_failure(u, request.action, "an item of the response has no name");
        SC_TRY_ALLOC(sc_vec_push(a, &to->all, item));
    }
    *token = sc_json_get_text(reply.json, "next_page_token");
    return NULL;
}

static struct sc_error *fetch_pages(const struct sc_unity *u, const char *collection, const struct sc_namespace *ns,
                                    struct sc_unity_items *ret) {
    struct sc_map seen = {0};
    struct sc_str token = {0};
    *ret = (struct sc_unity_items){0};
    do {
        SC_TRY(fetch_page(u, collection, ns, &token, ret));
        if (token.n && (sc_map_get(&seen, token) || seen.n >= PAGES_MAX || ret->all.n > ITEMS_MAX))
            return sc_unity_failure(u, SC_F("list the %s of", collection), "its pages repeat or do not end");
        if (token.n && !sc_map_put(u->x->a, &seen, token, ret))
            return sc_error_no_memory();
    } while (token.n);
    return NULL;
}

struct sc_error *sc_unity_list(const struct sc_unity *u, const char *collection, const struct sc_namespace *ns,
                               struct sc_unity_items *ret) {
    struct sc_error *e = fetch_pages(u, collection, ns, ret);
    SC_TRY(sc_trial_directory(u->x->reader.storage) ? sc_unity_trial_merge(u, ns, e, ret) : e);
    if (ret->all.n)
        qsort((void *)ret->all.v, ret->all.n, sizeof(const struct sc_json_tree *), by_name);
    return NULL;
}

/* ---- properties ---- */

struct sc_error *sc_unity_read_properties(struct sc_arena *a, const struct sc_json_tree *object, struct sc_option **ret,
                                          uint32_t *ret_n) {
    const struct sc_json_tree *first = sc_json_get_first(object, "properties");
    *ret_n = 0;
    SC_TRY_ALLOC(*ret = SC_NEW_N(a, struct sc_option, sc_json_count(first)));
    for (const struct sc_json_tree *p = first; p; p = p->next)
        if (p->key.p && p->text.p)
            (*ret)[(*ret_n)++] = (struct sc_option){p->key, p->text};
    return NULL;
}

void sc_unity_write_properties(struct sc_buf *out, const struct sc_option *properties, uint32_t n) {
    sc_json_open(out, "properties", '{');
    for (uint32_t i = 0; i < n; i++) {
        sc_json_key(out, properties[i].key);
        sc_json_str(out, NULL, properties[i].value);
    }
    sc_json_close(out, '}');
}
