#include "web_service.h"

#include "base/map.h"
#include "base/uri.h"
#include "net/loop/loop.h"
#include "private.h"
#include "retry.h"
#include "s3/s3.h"

/* A client outlives the request, and fetches tokens by its settings alone. */
#define TOKEN_URL_KEY "sparkc.service.token.url"
#define TOKEN_FORM_KEY "sparkc.service.token.form"
#define TOKEN_HEADER_PREFIX "sparkc.service.token.header."
#define URI_SETTING_KEY "sparkc.service.uriSetting"
#define CREDENTIAL_SETTINGS_KEY "sparkc.service.credentialSettings"
#define OWN_SETTINGS_MAX (SC_WEB_SERVICE_HEADERS_MAX + 4u)
#define SIGNER_PATH "s3a://sparkc-signer" /* for S3's credentials and region; no request goes there */
#define REASON_BYTES_MAX 600u
#define SECRET_HEADER_BYTES_MIN 6u /* masking a shorter value would only garble words */
#define STATUS_EXPIRED 419

/* The call comes first, so that `judge` finds the rest. */
struct exchange {
    struct sc_remote_call call, signer;
    const struct sc_web_service *service;
    const struct sc_web_service_request *request;
    struct sc_storage_view view;
    struct sc_retries retries;
    const char *proof, *session_token; /* those of the last attempt; may be NULL */
    struct sc_str type, reason;
};

/* ---- clients ---- */

static struct sc_error *open_service(struct sc_remote_call *c) {
    c->client->endpoint_setting = sc_remote_setting(c->client, URI_SETTING_KEY);
    c->client->credential_settings = sc_remote_setting(c->client, CREDENTIAL_SETTINGS_KEY);
    return NULL;
}

static const struct sc_store_backend backend = {.open = open_service};

static void add_setting(struct sc_storage_view *v, const char *key, const char *value) {
    const struct sc_setting s = {sc_str_c(key), sc_str_c(value)};
    v->settings[v->n_settings++] = s;
    v->identity =
        sc_mix64(sc_mix64(v->identity ^ sc_hash_bytes(s.key.p, s.key.n)) ^ sc_hash_bytes(s.value.p, s.value.n));
}

static const char *token_form(struct sc_text *t, const struct sc_web_service *s) {
    const char *const fields[][2] = {{"client_id", s->oauth.client_id},
                                     {"client_secret", s->oauth.client_secret},
                                     {"scope", s->oauth.scope},
                                     {"audience", s->oauth.audience},
                                     {"resource", s->oauth.resource}};
    const char *form = "grant_type=client_credentials";
    for (size_t i = 0; i < SC_COUNTOF(fields); i++)
        if (fields[i][1])
            form = sc_text_printf(t, "%s&%s=%s", form, fields[i][0], sc_text_encode(t, sc_str_c(fields[i][1])));
    return form;
}

/* Not by `bind`, which would expand ${…} in a secret. */
static struct sc_error *extend_view(struct sc_text *t, const struct sc_web_service *s, struct sc_storage_view *v) {
    struct sc_setting *all = SC_NEW_N(&t->mem, struct sc_setting, v->n_settings + OWN_SETTINGS_MAX);
    SC_TRY_ALLOC(all);
    for (size_t i = 0; i < v->n_settings; i++)
        all[i] = v->settings[i];
    v->settings = all;
    add_setting(v, URI_SETTING_KEY, s->uri_setting);
    add_setting(v, CREDENTIAL_SETTINGS_KEY, s->credential_settings);
    if (!s->oauth.client_secret)
        return NULL;
    add_setting(v, TOKEN_URL_KEY, s->oauth.url);
    add_setting(v, TOKEN_FORM_KEY, token_form(t, s));
    const bool is_same_host = sc_str_ieq(sc_uri_root(sc_str_c(s->oauth.url)), sc_uri_root(sc_str_c(s->uri)));
    for (uint32_t i = 0; is_same_host && i < s->n_headers; i++)
        add_setting(v, sc_text_printf(t, TOKEN_HEADER_PREFIX "%s", s->headers[i].key.p), s->headers[i].value.p);
    return t->failed ? sc_error_no_memory() : NULL;
}

static struct sc_error *begin(struct sc_text *scratch, struct exchange *x) {
    const struct sc_web_service *s = x->service;
    const char *action = x->request->action;
    x->view.cancel = s->cancel;
    if (s->aws.service && (!s->aws.key_id || !s->aws.region))
        SC_TRY(sc_store_call_begin(&x->view, action, SC_STR(SIGNER_PATH), &x->signer));
    SC_TRY(extend_view(scratch, s, &x->view));
    SC_TRY(sc_store_call_begin_with(&x->view, &backend, action, sc_str_c(s->uri), &x->call));
    x->call.path = x->signer.path = sc_str_c(s->name);
    x->call.purpose = x->signer.purpose = x->request->is_brief ? SC_CALL_CLEANUP : SC_CALL_WORK;
    return NULL;
}

/* ---- authentication ---- */

static struct sc_error *fetch_token(struct sc_remote_call *c, struct sc_credential *ret) {
    const struct sc_remote_client *client = c->client;
    struct sc_remote_operation o =
        sc_form_operation(sc_remote_setting(client, TOKEN_URL_KEY), sc_remote_setting(client, TOKEN_FORM_KEY));
    for (const struct sc_setting *s = client->settings; s < client->settings + client->n_settings; s++)
        if (sc_str_starts(s->key, SC_STR(TOKEN_HEADER_PREFIX)))
            sc_add_header(&o.request, s->key.p + strlen(TOKEN_HEADER_PREFIX), s->value.p);
    return sc_oauth_request(c, client->credential_settings, &o, ret);
}

/* *ret is NULL if there is nothing to send. */
static struct sc_error *authorize(struct exchange *x, const char **ret) {
    const struct sc_web_service *s = x->service;
    struct sc_text *t = &x->call.text;
    struct sc_credential fetched = {.token = s->token};
    if (s->oauth.client_secret)
        SC_TRY(sc_credential_get(&x->call, fetch_token, &fetched));
    x->proof = fetched.token;
    if (!fetched.token && s->basic.user) {
        const char *pair = sc_text_printf(t, "%s:%s", s->basic.user, s->basic.password);
        x->proof = sc_text_base64(t, pair, strlen(pair));
    }
    *ret = x->proof ? sc_text_printf(t, "%s %s", fetched.token ? "Bearer" : "Basic", x->proof) : NULL;
    return NULL;
}

/* For all services but S3, the path is encoded once more. */
static struct sc_error *sign(struct exchange *x, struct sc_aws_scope scope, struct sc_remote_request *request) {
    const struct sc_web_service *s = x->service;
    struct sc_credential key = {s->aws.key_id, s->aws.secret_key, s->aws.session_token};
    if (!key.id)
        SC_TRY(sc_credential_get(&x->signer, sc_aws_find_service_credential, &key));
    if (!key.id)
        return sc_store_call_fail(&x->call, SC_E_STORAGE_SETTING, "anonymous AWS credentials cannot sign; check %s",
                                  s->credential_settings);
    x->session_token = key.token;
    scope.service = s->aws.service;
    scope.region = s->aws.region ? s->aws.region : sc_s3_region(&x->signer);
    scope.resource = sc_text_encode_path(&x->call.text, sc_str_c(scope.resource));
    scope.time_us = sc_when(sc_system_clock()).of_day;
    return sc_aws_sign(x->call.client->libraries, &x->call.text, &key, &scope, request);
}

/* Only Amazon's own are signed: a signature covers a header's value with its spaces folded. */
static void add_own_headers(const struct sc_web_service *s, bool wants_signed, struct sc_remote_request *request) {
    for (uint32_t i = 0; i < s->n_headers; i++) {
        const struct sc_setting *h = &s->headers[i];
        if (sc_str_starts(h->key, SC_STR("x-amz")) == wants_signed && !sc_str_eqc(h->key, "authorization"))
            sc_add_header(request, h->key.p, h->value.p);
    }
}

static struct sc_error *prepare(struct sc_remote_call *c, const struct sc_remote_operation *o,
                                struct sc_remote_request *request) {
    struct exchange *x = (struct exchange *)c;
    const struct sc_web_service *s = x->service;
    const struct sc_web_service_request *r = x->request;
    struct sc_aws_scope scope = {.query = o->query};
    const char *scheme, *base, *authorization;
    sc_aws_split_endpoint(&c->text, s->uri, "https", &scheme, &scope.host, &base);
    scope.resource = sc_text_printf(&c->text, "%s%s", base, o->resource);
    request->url = sc_text_printf(&c->text, "%s://%s%s%s%s", scheme, scope.host, scope.resource, o->query ? "?" : "",
                                  o->query ? o->query : "");
    SC_TRY(authorize(x, &authorization));
    for (uint32_t i = 0; i < s->n_headers; i++)
        if (sc_str_eqc(s->headers[i].key, "authorization"))
            x->proof = authorization = s->headers[i].value.p;
    sc_add_header(request, "content-type", !r->json.n ? NULL : r->content_type ? r->content_type : "application/json");
    sc_add_header(request, s->aws.service ? "original-authorization" : "authorization", authorization);
    add_own_headers(s, true, request);
    if (s->aws.service)
        SC_TRY(sign(x, scope, request));
    add_own_headers(s, false, request);
    sc_add_header(request, r->extra.key.p, r->extra.key.n ? r->extra.value.p : NULL);
    return NULL;
}

/* ---- responses ---- */

static void mask(char *text, const char *secret) {
    for (char *at = text; secret && *secret && (at = strstr(at, secret)); at += strlen(secret))
        memset(at, '*', strlen(secret));
}

/* A service may quote the request. */
static struct sc_str without_secrets(struct exchange *x, const char *text) {
    const struct sc_web_service *s = x->service;
    const char *bare = x->proof ? strrchr(x->proof, ' ') : NULL;
    const char *const secrets[] = {bare ? bare + 1 : x->proof, x->session_token, s->oauth.client_secret,
                                   s->basic.password, s->aws.secret_key};
    char *copy = sc_arena_printf(&x->call.text.mem, "%s", text ? text : "");
    if (!copy)
        return SC_STR("");
    for (size_t i = 0; i < SC_COUNTOF(secrets); i++)
        mask(copy, secrets[i]);
    for (uint32_t i = 0; i < s->n_headers; i++)
        if (s->headers[i].value.n >= SECRET_HEADER_BYTES_MIN)
            mask(copy, s->headers[i].value.p);
    size_t n = strnlen(copy, REASON_BYTES_MAX);
    while (n && ((unsigned char)copy[n] & 0xc0) == 0x80)
        n--;
    copy[n] = 0;
    return (struct sc_str){copy, n};
}

/* AWS has "__type", perhaps after a namespace, and Unity Catalog "error_code". */
static const char *type_of(const json_t *error) {
    static const char *const members[] = {"type", "error_code", "__type"};
    for (size_t i = 0; i < SC_COUNTOF(members); i++) {
        const char *type = json_string_value(json_object_get(error, members[i]));
        if (type)
            return strchr(type, '#') ? strchr(type, '#') + 1 : type;
    }
    return NULL;
}

static void read_refusal(struct exchange *x, struct sc_str body) {
    json_t *root = sc_json_of(body);
    const json_t *error = json_is_object(json_object_get(root, "error")) ? json_object_get(root, "error") : root;
    const char *type = type_of(error);
    const json_t *message = json_object_get(error, json_object_get(error, "Message") ? "Message" : "message");
    const bool is_name = type && !type[strspn(type, "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz")] &&
                         sc_str_ends(sc_str_c(type), SC_STR("Exception"));
    x->type = is_name ? sc_str_c(sc_text_printf(&x->call.text, "%.100s", type)) : without_secrets(x, type);
    x->reason = without_secrets(x, json_string_value(message));
    json_decref(root);
}

static struct sc_error *judge(struct sc_remote_call *c, const struct sc_remote_operation *o) {
    struct exchange *x = (struct exchange *)c;
    const long status = o->response.status;
    if (sc_response_is_ok(&o->response))
        return NULL;
    read_refusal(x, o->response.body);
    const char *answer = sc_text_printf(&c->text, "it answered with HTTP %ld%s%s%s%s", status, x->type.n ? ", " : "",
                                        x->type.p, x->reason.n ? ": " : "", x->reason.p);
    if (status < 400)
        return sc_store_call_fail(c, SC_E_STORAGE_SETTING, "%s, and redirects are not followed; check %s", answer,
                                  x->service->uri_setting);
    if (status != 403 && x->service->oauth.client_secret && !x->retries.refreshes)
        c->retry = status == 401 || status == STATUS_EXPIRED ? SC_RETRY_CREDENTIAL : SC_RETRY_NEVER;
    if (status == 401 || status == 403 || status == STATUS_EXPIRED)
        return sc_store_call_fail(c, SC_E_STORAGE_DENIED, "%s; check %s", answer, x->service->credential_settings);
    if (status == 429 || status == 503 || sc_str_eqc(x->type, "ThrottlingException"))
        c->retry = SC_RETRY_THROTTLED;
    else if (status == 408 || status == 502 || status == 504)
        c->retry = SC_RETRY_LATER;
    else if (status == 500) /* also the answer to whatever a service did not expect */
        c->retry = SC_RETRY_DOUBTFUL;
    return c->retry || status >= 500 ? sc_store_call_fail(c, SC_E_STORAGE_FAILED, "%s", answer) : NULL;
}

static bool may_have_acted(const struct sc_remote_response *r) {
    const bool is_refused = r->transfer == SC_TRANSFER_DONE && r->status >= 300 && r->status < 500 && r->status != 408;
    return r->n_sent > 1 || (r->n_sent && !is_refused);
}

static struct sc_error *exchange(struct sc_arena *a, struct exchange *x, struct sc_web_service_response *ret) {
    static const struct sc_protocol protocol = {prepare, judge};
    const struct sc_web_service_request *r = x->request;
    struct sc_remote_call *c = &x->call;
    struct sc_remote_operation o = {{r->method, .body = sc_body_of(r->json)}, r->resource, r->query};
    o.request.is_sent_once = r->is_change;
    x->retries = sc_retry_begin(c);
    for (c->attempts = 1;; c->attempts++) {
        x->type = x->reason = SC_STR("");
        struct sc_error *e = sc_store_call_attempt(c, &protocol, &o);
        ret->is_uncertain = r->is_change && may_have_acted(&o.response);
        if (e && ret->is_uncertain)
            return e;
        if (sc_retry_again(c, &x->retries, &o.response, &e))
            continue;
        SC_TRY(e);
        break;
    }
    ret->status = o.response.status;
    ret->body = sc_arena_str(a, sc_response_is_ok(&o.response) ? o.response.body : SC_STR(""));
    ret->type = sc_arena_str(a, x->type);
    ret->reason = sc_arena_str(a, x->reason);
    return ret->body.p && ret->type.p && ret->reason.p ? NULL : sc_error_no_memory();
}

/* S3's default region would silently be another catalog. */
static struct sc_error *locate(struct sc_arena *a, struct sc_remote_call *c, struct sc_web_service *s,
                               const char *region_setting) {
    const char *region = s->aws.region, *uri = s->uri;
    char variable[64];
    region = region ? region : sc_remote_variable(c->client, "AWS_REGION");
    region = region ? region : sc_remote_variable(c->client, "AWS_DEFAULT_REGION");
    region = region ? region : sc_aws_profile_value(c, NULL, "region");
    c->path = sc_str_c(s->name);
    if (!region || !sc_s3_is_region(sc_str_c(region)))
        return sc_store_call_fail(c, SC_E_STORAGE_SETTING, "it has no valid region; set %s or AWS_REGION",
                                  region_setting);
    (void)snprintf(variable, sizeof variable, "AWS_ENDPOINT_URL_%s", s->aws.service);
    for (char *p = variable; *p; p++)
        *p = sc_upper(*p);
    uri = uri ? uri : sc_remote_variable(c->client, variable);
    uri = uri ? uri : sc_remote_variable(c->client, "AWS_ENDPOINT_URL");
    uri = uri ? uri : sc_text_printf(&c->text, "%s.%s.%s", s->aws.service, region, sc_s3_domain(region));
    s->uri = sc_arena_printf(a, "%s%s", sc_uri_has_scheme(uri) ? "" : "https://", uri);
    s->aws.region = sc_arena_strdup(a, region);
    return s->uri && s->aws.region ? NULL : sc_error_no_memory();
}

struct sc_error *sc_web_service_locate_aws(struct sc_arena *a, struct sc_web_service *s, const char *region_setting) {
    const struct sc_storage_view *view = sc_view_of(s->storage);
    struct sc_remote_call call = {0};
    if (!view)
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "web services in a session without remote storage"});
    struct sc_storage_view own = *view;
    struct sc_error *e = sc_store_call_begin(&own, "use", SC_STR(SIGNER_PATH), &call);
    return sc_store_call_end(view->stores, &call, e ? e : locate(a, &call, s, region_setting));
}

struct sc_error *sc_web_service_send(struct sc_arena *a, const struct sc_web_service *s,
                                     const struct sc_web_service_request *r, struct sc_web_service_response *ret) {
    const struct sc_storage_view *view = sc_view_of(s->storage);
    struct sc_text scratch = {0};
    *ret = (struct sc_web_service_response){0};
    if (!view)
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "web services in a session without remote storage"});
    if (!r->only_reads && strcmp(r->method, "GET") != 0 && strcmp(r->method, "HEAD") != 0)
        SC_TRY(sc_trial_refuse(s->storage, SC_F("%s %s", r->action, s->name)));
    struct exchange x = {.service = s, .request = r, .view = *view};
    struct sc_error *e = begin(&scratch, &x);
    if (!e)
        e = exchange(a, &x, ret);
    sc_arena_free(&scratch.mem);
    return sc_store_call_end(view->stores, &x.call, sc_store_call_end(view->stores, &x.signer, e));
}
