/* What all requests share: names in their paths, paging and errors. */
#include "base/map.h"
#include "net/http/client/text.h"
#include "rest.h"
#include "roles/driver/tables/iceberg/metadata/metadata.h"

#define DEFAULT_SEPARATOR "%1F"
#define DEPTH_MAX 64u
#define PAGES_MAX 100000u
#define ITEMS_MAX 10000000u

/* ---- errors ---- */

struct sc_error *sc_iceberg_rest_invalid_option(const struct sc_iceberg_rest *r, const char *reason) {
    return SC_ERR(INVALID_ARGUMENT, {"what", SC_F("Cannot use the catalog %s", r->catalog.name.p)}, {"reason", reason});
}

struct sc_error *sc_iceberg_rest_unsupported(const struct sc_iceberg_rest *r, const char *feature) {
    return SC_ERR(UNSUPPORTED_FEATURE, {"feature", SC_F("in the REST catalog %s, %s", r->catalog.name.p, feature)});
}

struct sc_error *sc_iceberg_rest_failure(const struct sc_iceberg_rest *r, const char *action, const char *reason) {
    SC_TRY_ALLOC(reason);
    return SC_ERR(STORAGE_FAILED, {"action", action}, {"path", r->service.name}, {"reason", reason});
}

struct sc_error *sc_iceberg_rest_refused(const struct sc_iceberg_rest *r, const char *action,
                                         const struct sc_iceberg_rest_reply *reply) {
    const struct sc_web_service_response *p = &reply->response;
    return sc_iceberg_rest_failure(r, action,
                                   sc_arena_printf(r->x->a, "it answered with HTTP %ld%s%s%s%s", p->status,
                                                   p->type.n ? ", " : "", p->type.p, p->reason.n ? ": " : "",
                                                   p->reason.p));
}

/* Servers name the types freely, but a gateway's 404 has none. */
bool sc_iceberg_rest_is_missing(const struct sc_iceberg_rest_reply *reply) {
    const struct sc_str type = reply->response.type;
    return reply->response.status == 404 && type.n && !strcasestr(type.p, "warehouse");
}

/* ---- names ---- */

struct sc_error *sc_iceberg_rest_encode(const struct sc_iceberg_rest *r, struct sc_str name, const char **ret) {
    struct sc_text t = {0};
    *ret = sc_arena_str(r->x->a, sc_str_c(sc_text_encode(&t, name))).p;
    sc_arena_free(&t.mem);
    return *ret && !t.failed ? NULL : sc_error_no_memory();
}

static struct sc_error *invalid_name(const struct sc_iceberg_rest *r, struct sc_str name, const char *reason) {
    return SC_ERR(INVALID_ARGUMENT,
                  {"what", SC_F("Invalid name `%.*s` in the catalog %s", (int)SC_MIN(name.n, (size_t)100), name.p,
                                r->catalog.name.p)},
                  {"reason", reason});
}

/* Servers and proxies would take these for steps in the path. */
static struct sc_error *encode_part(const struct sc_iceberg_rest *r, struct sc_str part, const char **ret) {
    if (!part.n || sc_str_eqc(part, ".") || sc_str_eqc(part, "..") || memchr(part.p, 0, part.n))
        return invalid_name(r, part, "it is empty, . or .., or has a NUL byte");
    return sc_iceberg_rest_encode(r, part, ret);
}

static struct sc_error *find_separator(const struct sc_iceberg_rest *r, struct sc_str *ret) {
    const char *given = sc_iceberg_rest_option(r, "namespace-separator");
    struct sc_text t = {0};
    *ret = sc_arena_str(r->x->a, sc_text_decode(&t, sc_str_c(given ? given : DEFAULT_SEPARATOR), false));
    sc_arena_free(&t.mem);
    return ret->p && !t.failed ? NULL : sc_error_no_memory();
}

struct sc_error *sc_iceberg_rest_encode_namespace(const struct sc_iceberg_rest *r, struct sc_name_parts name,
                                                  const char **ret) {
    struct sc_str separator;
    const char *joint, *part;
    if (name.n > DEPTH_MAX)
        return invalid_name(r, name.v[0], SC_F("a namespace has at most %u parts", DEPTH_MAX));
    SC_TRY(find_separator(r, &separator));
    SC_TRY(sc_iceberg_rest_encode(r, separator, &joint));
    *ret = "";
    for (uint32_t i = 0; i < name.n; i++) {
        SC_TRY(encode_part(r, name.v[i], &part));
        if (memmem(name.v[i].p, name.v[i].n, separator.p, separator.n))
            return invalid_name(r, name.v[i], "it contains the separator of namespaces");
        SC_TRY_ALLOC(*ret = sc_arena_printf(r->x->a, "%s%s%s", *ret, i ? joint : "", part));
    }
    return NULL;
}

struct sc_error *sc_iceberg_rest_resource(const struct sc_iceberg_rest *r, struct sc_name_parts name,
                                          const char *collection, const struct sc_str *item, const char **ret) {
    const char *namespace, *last = "";
    if (!name.n)
        return sc_iceberg_rest_unsupported(r,
                                           "this use of the root namespace; name a namespace, or choose one with USE");
    SC_TRY(sc_iceberg_rest_encode_namespace(r, name, &namespace));
    if (item)
        SC_TRY(encode_part(r, *item, &last));
    *ret = sc_arena_printf(r->x->a, "%s/namespaces/%s%s%s%s%s", r->root, namespace, collection ? "/" : "",
                           collection ? collection : "", item ? "/" : "", last);
    return *ret ? NULL : sc_error_no_memory();
}

void sc_iceberg_rest_write_namespace(struct sc_buf *out, struct sc_name_parts name) {
    sc_json_open(out, "namespace", '[');
    for (uint32_t i = 0; i < name.n; i++)
        sc_json_str(out, NULL, name.v[i]);
    sc_json_close(out, ']');
}

/* ---- sending ---- */

static struct sc_error *outcome_unknown(const struct sc_iceberg_rest *r, struct sc_error *cause) {
    const char *reason = sc_error_param(cause, SC_STR("reason"));
    const char *what = sc_arena_printf(r->x->a, "the change to %s (%s)", r->service.name,
                                       reason ? reason : "the request was interrupted");
    sc_error_free(cause);
    return sc_commit_unknown(what ? what : r->service.name, NULL);
}

struct sc_error *sc_iceberg_rest_send(const struct sc_iceberg_rest *r, const struct sc_web_service_request *request,
                                      struct sc_iceberg_rest_reply *ret) {
    ret->json = NULL;
    struct sc_error *e = sc_web_service_send(r->replies, &r->service, request, &ret->response);
    /* A server that cannot vend credentials, such as Polaris without STS, refuses a request for them. */
    if (!e && ret->response.status == 400 && sc_str_eqc(request->extra.key, SC_ICEBERG_REST_DELEGATION_HEADER)) {
        struct sc_web_service_request plain = *request;
        plain.extra = (struct sc_setting){0};
        e = sc_web_service_send(r->replies, &r->service, &plain, &ret->response);
    }
    if (!e && ret->response.body.n)
        e = r->wants_outline ? sc_iceberg_outline(r->replies, ret->response.body, 1, &ret->json)
                             : sc_json_tree_parse(r->replies, ret->response.body, &ret->json);
    if (ret->json && ret->json->kind != JK_OBJECT)
        ret->json = NULL;
    return e && ret->response.is_uncertain ? outcome_unknown(r, e) : e;
}

/* An empty token asks for the first page. */
static struct sc_error *page_query(const struct sc_iceberg_rest *r, struct sc_str token, const char *last,
                                   const char **ret) {
    const char *size = sc_iceberg_rest_option(r, "rest-page-size"), *encoded;
    uint64_t number;
    if (size && (!sc_text_number(sc_str_c(size), &number) || !number || number > INT32_MAX))
        return sc_iceberg_rest_invalid_option(r, "its option rest-page-size must be a positive integer");
    SC_TRY(sc_iceberg_rest_encode(r, token, &encoded));
    *ret = sc_arena_printf(r->x->a, "%s%s%spageToken=%s%s%s", size ? "pageSize=" : "", size ? size : "",
                           size ? "&" : "", encoded, last ? "&" : "", last ? last : "");
    return *ret ? NULL : sc_error_no_memory();
}

struct sc_error *sc_iceberg_rest_list(const struct sc_iceberg_rest *r, const struct sc_namespace *ns,
                                      struct sc_web_service_request request, const char *member,
                                      struct sc_iceberg_rest_items *ret) {
    const char *parent = request.query;
    struct sc_map seen = {0};
    *ret = (struct sc_iceberg_rest_items){0};
    for (struct sc_str token = SC_STR("");;) {
        struct sc_iceberg_rest_reply reply;
        SC_TRY(page_query(r, token, parent, &request.query));
        SC_TRY(sc_iceberg_rest_send(r, &request, &reply));
        if (ns->name.n && sc_iceberg_rest_is_missing(&reply))
            return sc_namespace_error(r->x, SC_E_SCHEMA_NOT_FOUND, ns);
        if (!sc_iceberg_rest_is_ok(&reply))
            return sc_iceberg_rest_refused(r, request.action, &reply);
        const struct sc_json_tree *page = sc_json_get(reply.json, member);
        if (!reply.json || (page && page->kind != JK_ARRAY))
            return sc_iceberg_rest_failure(r, request.action, "the response is not a list");
        SC_JSON_EACH(item, reply.json, member)
            SC_TRY_ALLOC(sc_vec_push(r->x->a, ret, item));
        if (!(token = sc_json_get_text(reply.json, "next-page-token")).n)
            return NULL;
        if (sc_map_get(&seen, token) || seen.n >= PAGES_MAX || ret->n > ITEMS_MAX)
            return sc_iceberg_rest_failure(r, request.action, "its pages repeat or do not end");
        if (!sc_map_put(r->x->a, &seen, token, ret))
            return sc_error_no_memory();
    }
}
