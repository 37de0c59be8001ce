/* From a catalog's options to its address, headers and credentials. */
#include "base/remote.h"
#include "base/uri.h"
#include "rest.h"
#include "roles/common/conf/storage.h"

#define HEADER_PREFIX "header."
#define DEFAULT_SCOPE "catalog"
#define DEFAULT_SIGNING_NAME "execute-api"

/* The value is not shown, since it may hold a password. */
static struct sc_error *check_url(const struct sc_iceberg_rest *r, const char *option, const char *url) {
    const struct sc_uri uri = sc_uri_split(url);
    const bool is_web = sc_str_ieqc(uri.scheme, "http") || sc_str_ieqc(uri.scheme, "https");
    if (is_web && uri.host.n && !strpbrk(url, "@# \t\r\n") && (!strchr(url, '?') || strcmp(option, "uri") != 0))
        return NULL;
    return sc_iceberg_rest_invalid_option(
        r, SC_F("its option %s must be an http:// or https:// URL without a user or a query", option));
}

static struct sc_error *add_header(struct sc_iceberg_rest *r, struct sc_str name, struct sc_str value) {
    static const char *const own[] = {"content-length", "content-type", "host", "transfer-encoding"};
    struct sc_web_service *s = &r->service;
    char *lower = sc_arena_printf(r->x->a, SC_STR_FMT, SC_STR_ARG(name));
    SC_TRY_ALLOC(lower);
    for (char *c = lower; *c; c++)
        *c = sc_lower(*c);
    bool is_valid = name.n && strspn(lower, "abcdefghijklmnopqrstuvwxyz0123456789-_.") == name.n;
    if (!strcmp(lower, "content-type") && sc_str_ieqc(value, "application/json"))
        return NULL;
    for (size_t i = 0; i < SC_COUNTOF(own); i++)
        is_valid &= strcmp(lower, own[i]) != 0;
    if (!is_valid)
        return sc_iceberg_rest_invalid_option(r, SC_F("the header '%.100s' cannot be set", lower));
    if (s->n_headers == SC_WEB_SERVICE_HEADERS_MAX)
        return sc_iceberg_rest_invalid_option(r, SC_F("it has more than %u headers", SC_WEB_SERVICE_HEADERS_MAX));
    s->headers[s->n_headers++] = (struct sc_setting){sc_str_c(lower), value};
    return NULL;
}

static struct sc_error *use_oauth(struct sc_iceberg_rest *r) {
    struct sc_web_service *s = &r->service;
    const char *credential = sc_iceberg_rest_option(r, "credential"),
               *url = sc_iceberg_rest_option(r, "oauth2-server-uri");
    const char *scope = sc_iceberg_rest_option(r, "scope");
    s->token = sc_iceberg_rest_option(r, "token");
    if (!credential)
        return NULL;
    const char *colon = strchr(credential, ':');
    if (colon)
        SC_TRY_ALLOC(s->oauth.client_id = sc_arena_printf(r->x->a, "%.*s", (int)(colon - credential), credential));
    s->oauth.client_secret = colon ? colon + 1 : credential;
    s->oauth.scope = scope ? scope : DEFAULT_SCOPE;
    s->oauth.audience = sc_iceberg_rest_option(r, "audience");
    s->oauth.resource = sc_iceberg_rest_option(r, "resource");
    url = url ? url : "v1/oauth/tokens";
    s->oauth.url = strstr(url, "://") ? url : sc_arena_printf(r->x->a, "%s/%s", s->uri, url + (*url == '/'));
    SC_TRY_ALLOC(s->oauth.url);
    return check_url(r, "oauth2-server-uri", s->oauth.url);
}

static struct sc_error *use_signature(struct sc_iceberg_rest *r) {
    struct sc_web_service *s = &r->service;
    const char *name = sc_iceberg_rest_option(r, "rest.signing-name");
    s->aws.service = name ? name : DEFAULT_SIGNING_NAME;
    s->aws.region = sc_iceberg_rest_option(r, "rest.signing-region");
    s->aws.key_id = sc_iceberg_rest_option(r, "rest.access-key-id");
    s->aws.secret_key = sc_iceberg_rest_option(r, "rest.secret-access-key");
    s->aws.session_token = sc_iceberg_rest_option(r, "rest.session-token");
    s->credential_settings = "its options rest.signing-name, rest.signing-region and rest.access-key-id, or the AWS "
                             "role or profile, and its policy";
    return !s->aws.key_id == !s->aws.secret_key
               ? NULL
               : sc_iceberg_rest_invalid_option(r, "only one of rest.access-key-id and rest.secret-access-key is set");
}

static struct sc_error *use_type(struct sc_iceberg_rest *r, struct sc_str type) {
    struct sc_web_service *s = &r->service;
    if (!type.n || sc_str_ieqc(type, "oauth2"))
        return use_oauth(r);
    if (sc_str_ieqc(type, "none"))
        return NULL;
    if (!sc_str_ieqc(type, "basic"))
        return sc_iceberg_rest_unsupported(r, SC_F("the authentication type %.100s", type.p));
    s->basic.user = sc_iceberg_rest_option(r, "rest.auth.basic.username");
    s->basic.password = sc_iceberg_rest_option(r, "rest.auth.basic.password");
    s->credential_settings = "its options rest.auth.basic.username and rest.auth.basic.password, and the user's rights";
    return s->basic.user && s->basic.password
               ? NULL
               : sc_iceberg_rest_invalid_option(r, "rest.auth.basic.username and rest.auth.basic.password must be set");
}

/* With the user's settings alone. During a write the statement's storage has the table's vended keys, which must not
 * sign requests to the catalog. */
static struct sc_error *bind_storage(const struct sc_iceberg_rest *r, const struct sc_storage **ret) {
    struct sc_run *x = r->x;
    struct sc_iceberg_version files = {0};
    const struct sc_storage *session;
    SC_TRY(sc_iceberg_catalog_storage(x, &r->catalog, &files));
    SC_TRY(sc_storage_with_conf(x->a, x->s->env.storage, &x->s->conf, x->r->cancel, &session));
    return sc_storage_with_options(x->a, session, files.options, files.n_options, x->r->cancel, ret);
}

struct sc_error *sc_iceberg_rest_configure(struct sc_iceberg_rest *r) {
    struct sc_web_service *s = &r->service;
    struct sc_str uri = sc_iceberg_catalog_option(&r->catalog, "uri");
    struct sc_str type = sc_iceberg_catalog_option(&r->catalog, "rest.auth.type");
    while (sc_str_ends(uri, SC_STR("/")))
        uri.n--;
    if (!s->storage)
        SC_TRY(bind_storage(r, &s->storage));
    *s = (struct sc_web_service){
        s->storage, r->x->r->cancel, .uri = sc_arena_str(r->x->a, uri).p, .uri_setting = "its option uri",
        .credential_settings = "its options token, credential, scope and oauth2-server-uri, and the user's rights"};
    SC_TRY_ALLOC(s->uri);
    SC_TRY(check_url(r, "uri", s->uri));
    SC_TRY_ALLOC(s->name = sc_arena_printf(r->x->a, "the catalog %s at %s", r->catalog.name.p, s->uri));
    for (const struct sc_option *o = r->catalog.options; o < r->catalog.options + r->catalog.n_options; o++)
        if (sc_str_starts(o->key, SC_STR(HEADER_PREFIX)) && o->value.n)
            SC_TRY(add_header(r, sc_str_sub(o->key, strlen(HEADER_PREFIX), o->key.n), o->value));
    if (sc_str_ieqc(type, "sigv4") ||
        sc_str_ieqc(sc_iceberg_catalog_option(&r->catalog, "rest.sigv4-enabled"), "true")) {
        SC_TRY(use_signature(r));
        if (!type.n || sc_str_ieqc(type, "sigv4"))
            type = sc_iceberg_catalog_option(&r->catalog, "rest.auth.sigv4.delegate-auth-type");
    }
    return use_type(r, type);
}
