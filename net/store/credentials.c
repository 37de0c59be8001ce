#include "credentials.h"

#include "base/condition.h"
#include "jobs.h"
#include "net/loop/loop.h"
#include "net/http/client/xml.h"

#define MARGIN_MAX_US INT64_C(300000000) /* a credential is renewed so long before it expires, or at half its life */
#define FAILURE_KEPT_US INT64_C(2000000) /* so that waiting threads do not each try in turn */
#define EXPIRED_USE_US INT64_C(600000000)
#define MANAGED_IDENTITY_PATH "/metadata/identity/oauth2/token?"
#define OAUTH_DEFAULT_LIFE_S 3600u

struct sc_credential_cache {
    pthread_mutex_t lock;
    pthread_cond_t fetched;
    struct sc_text text;
    struct sc_credential value;
    uint64_t generation; /* 0: there is no value */
    int64_t renew_at_us;
    bool is_rejected, is_fetching;
    struct sc_error *failure; /* of the last fetch */
    int64_t failed_at_us;
    bool was_optional;            /* that fetch was, so it was hardly retried */
    sc_credential_source *source; /* of a cache that was seeded; constant */
    uint32_t n_sharers;           /* besides the first client; under the lock of the table of clients */
};

struct sc_credential_cache *sc_credential_cache_new(void) {
    struct sc_credential_cache *cache = malloc(sizeof *cache);
    if (cache) {
        *cache = (struct sc_credential_cache){PTHREAD_MUTEX_INITIALIZER};
        sc_cond_init(&cache->fetched);
    }
    return cache;
}

struct sc_credential_cache *sc_credential_cache_share(struct sc_credential_cache *cache) {
    cache->n_sharers++;
    return cache;
}

void sc_credential_cache_free(struct sc_credential_cache *cache) {
    if (!cache || cache->n_sharers--)
        return;
    sc_error_free(cache->failure);
    sc_arena_free(&cache->text.mem);
    free(cache);
}

static int64_t now_us(void) {
    return sc_when(sc_system_clock()).of_day;
}

static struct sc_credential copy(struct sc_text *t, struct sc_credential from) {
    const char **parts[] = {&from.id, &from.secret, &from.token};
    for (size_t i = 0; i < SC_COUNTOF(parts); i++)
        if (*parts[i])
            *parts[i] = sc_text_copy(t, sc_str_c(*parts[i]));
    return from;
}

/* `value` lies in cache->text. */
static void keep(struct sc_credential_cache *cache, struct sc_credential value, int64_t now) {
    cache->value = value;
    cache->generation++;
    cache->is_rejected = false;
    cache->renew_at_us =
        value.expires_us ? value.expires_us - SC_MIN((value.expires_us - now) / 2, MARGIN_MAX_US) : INT64_MAX;
}

struct sc_error *sc_credential_cache_seed(struct sc_credential_cache *cache, struct sc_credential first,
                                          sc_credential_source *source) {
    cache->source = source;
    keep(cache, copy(&cache->text, first), now_us());
    return cache->text.failed ? sc_error_no_memory() : NULL;
}

/* A store's answer does not always tell an expired key from a missing right. So a vended one counts as rejected only
 * for the request that was refused, and the others keep it if it cannot be renewed. */
static bool is_usable(const struct sc_remote_call *c, int64_t now) {
    const struct sc_credential_cache *cache = c->client->credentials;
    const bool is_rejected = cache->source ? c->is_rejected && c->credential == cache->generation : cache->is_rejected;
    return cache->generation && !is_rejected && (!cache->value.expires_us || now < cache->value.expires_us);
}

/* Under the lock, which it releases meanwhile. */
static struct sc_error *renew(struct sc_remote_call *c, sc_credential_source *fetch) {
    struct sc_credential_cache *cache = c->client->credentials;
    struct sc_remote_call own = sc_store_call_for_key(c, c->key);
    struct sc_credential fresh = {0};
    const bool is_optional = is_usable(c, now_us());
    if (is_optional)
        own.purpose = SC_CALL_OPTIONAL;
    cache->is_fetching = true;
    pthread_mutex_unlock(&cache->lock);
    struct sc_error *e = fetch(&own, &fresh);
    if (!e && own.text.failed)
        e = sc_error_no_memory();
    int64_t now = now_us();
    pthread_mutex_lock(&cache->lock);
    cache->is_fetching = false;
    pthread_cond_broadcast(&cache->fetched);
    if (e) {
        sc_store_call_free(&own);
        if (e->cls == SC_E_CANCELLED || !sc_error_param(e, SC_STR("reason")))
            return e;
        sc_error_free(cache->failure);
        cache->failure = e;
        cache->failed_at_us = now;
        cache->was_optional = is_optional;
        return NULL;
    }
    /* In an outage EC2 hands out an expired credential, which S3 still accepts. If not, it is rejected and replaced. */
    if (fresh.expires_us && fresh.expires_us <= now)
        fresh.expires_us = now + EXPIRED_USE_US;
    sc_arena_free(&cache->text.mem);
    cache->text = own.text;
    keep(cache, fresh, now);
    return NULL;
}

/* While one thread renews a credential that is still valid, the others go on with it. */
static struct sc_error *make_current(struct sc_remote_call *c, sc_credential_source *fetch) {
    struct sc_credential_cache *cache = c->client->credentials;
    for (uint64_t seen = cache->generation; seen == cache->generation;) {
        int64_t now = now_us();
        bool has_failed = cache->failure && now - cache->failed_at_us < FAILURE_KEPT_US;
        if (is_usable(c, now) && (now < cache->renew_at_us || cache->is_fetching || has_failed))
            return NULL;
        if (has_failed && !cache->was_optional)
            return sc_store_call_fail(c, cache->failure->cls, "%s", sc_error_param(cache->failure, SC_STR("reason")));
        SC_TRY(sc_cancel_check(c->cancel));
        if (cache->is_fetching)
            sc_io_wait(&cache->fetched, &cache->lock, SC_IO_WAIT_MS);
        else
            SC_TRY(renew(c, fetch));
    }
    return NULL;
}

struct sc_error *sc_credential_get(struct sc_remote_call *c, sc_credential_source *fetch, struct sc_credential *ret) {
    struct sc_credential_cache *cache = c->client->credentials;
    pthread_mutex_lock(&cache->lock);
    struct sc_error *e = make_current(c, cache->source ? cache->source : fetch);
    *ret = copy(&c->text, cache->value);
    c->credential = cache->generation;
    c->is_rejected = false;
    pthread_mutex_unlock(&cache->lock);
    return e;
}

void sc_credential_peek(struct sc_remote_call *c, struct sc_credential *ret) {
    struct sc_credential_cache *cache = c->client->credentials;
    pthread_mutex_lock(&cache->lock);
    *ret = copy(&c->text, cache->value);
    pthread_mutex_unlock(&cache->lock);
}

void sc_credential_expire(struct sc_remote_call *c) {
    struct sc_credential_cache *cache = c->client->credentials;
    pthread_mutex_lock(&cache->lock);
    cache->is_rejected |= c->credential == cache->generation;
    pthread_mutex_unlock(&cache->lock);
    c->is_rejected = true;
}

/* ---- for sources ---- */

json_t *sc_json_of(struct sc_str text) {
    return text.n ? json_loadb(text.p, text.n, 0, NULL) : NULL;
}

const char *sc_json_text(struct sc_text *t, const json_t *object, const char *key) {
    const char *value = json_string_value(json_object_get(object, key));
    return value && *value ? sc_text_copy(t, sc_str_c(value)) : NULL;
}

static enum sc_retry retry_for(const struct sc_remote_operation *o, const char *code) {
    /* STS and OAuth servers send these with the status 400. */
    static const char throttled[] =
        "Throttling ThrottlingException RequestLimitExceeded TooManyRequestsException slow_down";
    static const char failed[] =
        "IDPCommunicationError RequestTimeout temporarily_unavailable server_error internal_failure";
    long status = o->response.status;
    if (status == 429 || sc_text_is_one_of(sc_str_c(code), throttled))
        return SC_RETRY_THROTTLED;
    /* Azure's metadata service answers so while it is being updated. */
    bool is_updating = (status == 404 || status == 410) && strstr(o->request.url, MANAGED_IDENTITY_PATH);
    bool may_pass = status == 408 || (status >= 500 && status != 501) || sc_text_is_one_of(sc_str_c(code), failed);
    return is_updating || may_pass ? SC_RETRY_LATER : SC_RETRY_NEVER;
}

/* Only the code of a refusal is shown, since its description may quote the request. */
static struct sc_error *judge(struct sc_remote_call *c, const struct sc_remote_operation *o) {
    const struct sc_remote_response *r = &o->response;
    const struct sc_element *root = NULL;
    if (sc_response_is_ok(r))
        return NULL;
    json_t *body = sc_json_of(r->body);
    const char *code = sc_json_text(&c->text, body, "error");
    json_decref(body);
    if (!body)
        SC_TRY(sc_element_parse(c->client->libraries, &c->text, r->body, &root));
    if (!code)
        code = sc_element_text(sc_element_child(root, "Error"), "Code").p;
    const char *origin = sc_text_copy(&c->text, sc_uri_root(sc_uri_without_query(sc_str_c(o->request.url))));
    c->retry = retry_for(o, code);
    return sc_store_call_fail(c, c->retry ? SC_E_STORAGE_FAILED : SC_E_STORAGE_DENIED,
                              "%s refused to issue a credential (HTTP %ld%s%.100s); check %s", origin, r->status,
                              *code ? ", " : "", code, c->client->credential_settings);
}

struct sc_error *sc_credential_request(struct sc_remote_call *c, const char *setting, struct sc_remote_operation *o) {
    return sc_store_call_send(c, &(struct sc_protocol){.judge = judge, .endpoint_setting = setting}, o);
}

struct sc_remote_operation sc_form_operation(const char *url, const char *form) {
    struct sc_remote_operation o = {.request = {.method = "POST", .url = url, .body = sc_body_of(sc_str_c(form))}};
    sc_add_header(&o.request, "content-type", "application/x-www-form-urlencoded");
    return o;
}

struct sc_error *sc_oauth_request(struct sc_remote_call *c, const char *setting, struct sc_remote_operation *o,
                                  struct sc_credential *ret) {
    SC_TRY(sc_credential_request(c, setting, o));
    json_t *body = sc_json_of(o->response.body);
    const json_t *life = json_object_get(body, "expires_in"); /* Azure gives a string */
    uint64_t life_s = json_integer_value(life) > 0 ? (uint64_t)json_integer_value(life) : 0;
    if (!life_s && !sc_text_number(sc_str_c(json_string_value(life)), &life_s))
        life_s = OAUTH_DEFAULT_LIFE_S;
    *ret = (struct sc_credential){.token = sc_json_text(&c->text, body, "access_token")};
    ret->expires_us = now_us() + (int64_t)SC_MIN(life_s, (uint64_t)INT32_MAX) * 1000000;
    json_decref(body);
    return ret->token ? NULL
                      : sc_store_call_fail(c, SC_E_STORAGE_SETTING, "no access token was returned; check %s", setting);
}

struct sc_error *sc_credential_read_file(struct sc_remote_call *c, const char *setting, const char *path,
                                         const char **ret) {
    struct sc_str content = SC_STR("");
    int failure = sc_text_read_file(&c->text, path, &content);
    *ret = sc_text_copy(&c->text, sc_str_trim(content));
    if (!failure)
        return NULL;
    /* Without the path: a key's content is easily given in place of its file's name. */
    return sc_store_call_fail(c, SC_E_STORAGE_SETTING, "the file that %s names cannot be read (%s)", setting,
                              strerror(failure));
}

bool sc_machine_is_of(struct sc_text *t, const char *field, const char *name) {
    struct sc_str value;
    return !sc_text_read_file(t, SC_F("/sys/class/dmi/id/%s", field), &value) && sc_str_starts(value, sc_str_c(name));
}

const char *sc_class_name(const char *qualified) {
    const char *dot = strrchr(qualified, '.');
    return dot ? dot + 1 : qualified;
}
