#include "oidc.h"

#include <jose/jose.h>
#include <pthread.h>
#include <sodium.h>

#include "base/condition.h"
#include "net/http/client/transport.h"
#include "net/loop/loop.h"
#include "sonames.h"

#define REFRESH_MS ((sc_ms)5 * 60 * 1000)
#define RETRY_MS 2000 /* at least, between two fetches */
#define TIMEOUT_MS 5000
#define DOCUMENT_BYTES_MAX ((size_t)1 << 20)
#define CLOCK_SKEW_S 60

struct sc_oidc {
    struct sc_oidc_options o;
    struct {
#define SC_FN(name) __typeof__(name) *name; /* NOLINT(bugprone-macro-parentheses) */
#include "net/lazy/jose.def"
#undef SC_FN
    } fn;
    struct sc_libraries libraries;
    struct sc_transport transport;
    struct sc_cancel stop;
    pthread_t thread;
    bool has_thread;
    pthread_mutex_t lock; /* of all below */
    pthread_cond_t wake;
    jose_cfg_t *jose;
    json_t *keys; /* a JWK set; NULL: none has been fetched */
    bool wants_keys;
};

/* ---- the issuer's keys ---- */

static struct sc_error *unusable(const char *url, const char *reason) {
    return SC_ERR(IO, {"action", "read the keys for single sign-on from"}, {"path", url}, {"reason", reason});
}

/* Whoever could change the keys on their way could sign in as anybody. */
static bool is_protected(const char *url) {
    static const char *const local[] = {"http://localhost", "http://127.0.0.1", "http://[::1]"};
    for (size_t i = 0; i < SC_COUNTOF(local); i++) {
        const char *rest = sc_str_starts(sc_str_c(url), sc_str_c(local[i])) ? url + strlen(local[i]) : "x";
        if (strchr("/", rest[*rest == ':' ? 1 + strspn(rest + 1, "0123456789") : 0]))
            return true;
    }
    return sc_str_starts(sc_str_c(url), SC_STR("https://"));
}

static struct sc_error *fetch(struct sc_oidc *o, struct sc_text *t, const char *url, json_t **ret) {
    const struct sc_route route = {o->o.ca_file, .connect_timeout_ms = TIMEOUT_MS, .silence_timeout_ms = TIMEOUT_MS};
    const struct sc_remote_request request = {"GET", url, .into = sc_arena_alloc(&t->mem, DOCUMENT_BYTES_MAX),
                                              .capacity = DOCUMENT_BYTES_MAX};
    struct sc_remote_response response;
    SC_TRY_ALLOC(request.into);
    if (!is_protected(url))
        return unusable(url, "it must be an https URL");
    SC_TRY(sc_transport_send(&o->transport, &route, &request, &o->stop, t, &response));
    if (response.transfer != SC_TRANSFER_DONE)
        return unusable(url, response.failure ? response.failure : "the reply is too long");
    if (!sc_response_is_ok(&response))
        return unusable(url, SC_F("the status is %ld", response.status));
    *ret = json_loadb(request.into, response.received, 0, NULL);
    return *ret ? NULL : unusable(url, "the reply is not JSON");
}

static struct sc_error *discover(struct sc_oidc *o, struct sc_text *t, json_t **ret_provider, json_t **ret_keys) {
    const char *slash = sc_str_ends(sc_str_c(o->o.issuer), SC_STR("/")) ? "" : "/";
    const char *url = sc_text_printf(t, "%s%s.well-known/openid-configuration", o->o.issuer, slash);
    SC_TRY(fetch(o, t, url, ret_provider));
    const char *issuer = json_string_value(json_object_get(*ret_provider, "issuer"));
    const char *keys_url = json_string_value(json_object_get(*ret_provider, "jwks_uri"));
    if (!issuer || !keys_url)
        return unusable(url, "the reply lacks issuer or jwks_uri");
    if (strcmp(issuer, o->o.issuer) != 0)
        return unusable(url, SC_F("it calls the issuer %.200s; set spark.sparkc.oidc.issuer to exactly that", issuer));
    SC_TRY(fetch(o, t, keys_url, ret_keys));
    return json_is_array(json_object_get(*ret_keys, "keys")) ? NULL : unusable(keys_url, "the reply has no keys");
}

/* The last keys stay in use while there are no newer ones. */
static void refresh(struct sc_oidc *o) {
    char reason[SC_WARNING_MAX_BYTES / 2];
    struct sc_text t = {0};
    json_t *provider = NULL, *keys = NULL;
    struct sc_error *e = discover(o, &t, &provider, &keys);
    pthread_mutex_lock(&o->lock);
    json_decref(e ? keys : o->keys);
    o->keys = e ? o->keys : keys;
    o->wants_keys = !o->keys;
    pthread_mutex_unlock(&o->lock);
    if (e && !sc_cancelled(&o->stop)) {
        sc_error_message(e, reason, sizeof reason);
        sc_warn(o->o.warner, "%s", reason);
    }
    sc_error_free(e);
    json_decref(provider);
    sc_arena_free(&t.mem);
}

static void *keep_fresh(void *arg) {
    struct sc_oidc *o = arg;
    sc_ms fetched_ms = sc_now(sc_system_clock());
    pthread_mutex_lock(&o->lock);
    while (!sc_cancelled(&o->stop)) {
        const sc_ms left_ms = fetched_ms + (o->wants_keys ? RETRY_MS : REFRESH_MS) - sc_now(sc_system_clock());
        if (left_ms > 0) {
            sc_cond_wait_for(&o->wake, &o->lock, left_ms);
            continue;
        }
        pthread_mutex_unlock(&o->lock);
        refresh(o);
        fetched_ms = sc_now(sc_system_clock());
        pthread_mutex_lock(&o->lock);
    }
    pthread_mutex_unlock(&o->lock);
    return NULL;
}

static void ignore_error(void *misc, const char *file, int line, uint64_t code, const char *format, va_list args) {
    (void)misc;
    (void)file;
    (void)line;
    (void)code;
    (void)format;
    (void)args;
}

struct sc_error *sc_oidc_open(const struct sc_oidc_options *o, struct sc_oidc **ret) {
    static const char *const names[] = {
#define SC_FN(name) #name,
#include "net/lazy/jose.def"
#undef SC_FN
    };
    struct sc_oidc *s = *ret = calloc(1, sizeof *s);
    SC_TRY_ALLOC(s);
    s->o = *o;
    pthread_mutex_init(&s->lock, NULL);
    sc_cond_init(&s->wake);
    sc_libraries_init(&s->libraries);
    sc_transport_init(&s->transport, &s->libraries);
    if (!is_protected(o->issuer))
        return unusable(o->issuer, "it must be an https URL");
    struct sc_error *e = sc_lazy_load(SC_SONAME_JOSE, names, SC_COUNTOF(names), &s->fn);
    if (e)
        return sc_error_because(SC_ERR(UNSUPPORTED_FEATURE, {"feature", "single sign-on without libjose; install it"}),
                                e);
    SC_TRY_ALLOC(s->jose = s->fn.jose_cfg());
    s->fn.jose_cfg_set_err_func(s->jose, ignore_error, NULL);
    refresh(s);
    s->has_thread = !pthread_create(&s->thread, NULL, keep_fresh, s);
    return s->has_thread ? NULL : sc_error_no_memory();
}

void sc_oidc_free(struct sc_oidc *o) {
    if (!o)
        return;
    pthread_mutex_lock(&o->lock);
    sc_cancel_set(&o->stop, SC_CANCEL_SHUTDOWN);
    pthread_cond_signal(&o->wake);
    pthread_mutex_unlock(&o->lock);
    if (o->has_thread)
        pthread_join(o->thread, NULL);
    json_decref(o->keys);
    if (o->jose)
        o->fn.jose_cfg_decref(o->jose);
    sc_transport_destroy(&o->transport);
    sc_libraries_destroy(&o->libraries);
    pthread_cond_destroy(&o->wake);
    pthread_mutex_destroy(&o->lock);
    free(o);
}

/* ---- tokens ---- */

static struct sc_str text_of(const json_t *string) {
    return (struct sc_str){json_string_value(string), json_string_length(string)};
}

/* libjose has another copy of jansson than this program, which hashes the keys of objects with another seed. */
static json_t *copy_for_jose(const struct sc_oidc *o, const json_t *object) {
    char *text = json_is_object(object) ? json_dumps(object, JSON_COMPACT) : NULL;
    json_t *copy = text ? o->fn.json_loads(text, 0, NULL) : NULL;
    free(text);
    return copy;
}

static bool is_signed_with(const struct sc_oidc *o, const json_t *jws, const json_t *key) {
    json_t *copies[] = {copy_for_jose(o, jws), copy_for_jose(o, key)};
    const bool is_right = copies[0] && copies[1] && o->fn.jose_jws_ver(o->jose, copies[0], NULL, copies[1], true);
    for (size_t i = 0; i < SC_COUNTOF(copies); i++)
        if (copies[i])
            o->fn.json_delete(copies[i]);
    return is_right;
}

/* With the lock. Only algorithms with public keys count: a shared secret would be published with the others. */
static bool is_signed(struct sc_oidc *o, const json_t *jws, const json_t *header) {
    const struct sc_str id = text_of(json_object_get(header, "kid"));
    const json_t *keys = json_object_get(o->keys, "keys");
    if (json_object_get(header, "crit") || !sc_text_is_one_of(text_of(json_object_get(header, "alg")),
                                                              "RS256 RS384 RS512 PS256 PS384 PS512 ES256 ES384 ES512"))
        return false;
    for (size_t i = 0; i < json_array_size(keys); i++) {
        const json_t *key = json_array_get(keys, i);
        if ((!id.p || sc_str_eq(id, text_of(json_object_get(key, "kid")))) && is_signed_with(o, jws, key))
            return true;
    }
    o->wants_keys = true;
    pthread_cond_signal(&o->wake);
    return false;
}

static json_t *decode_part(struct sc_str part) {
    unsigned char text[SC_OIDC_TOKEN_BYTES_MAX];
    size_t n;
    if (sodium_base642bin(text, sizeof text, part.p, part.n, NULL, &n, NULL, sodium_base64_VARIANT_URLSAFE_NO_PADDING))
        return NULL;
    return json_loadb((const char *)text, n, JSON_REJECT_DUPLICATES, NULL);
}

/* NULL unless the issuer has signed it. */
static json_t *signed_claims(struct sc_oidc *o, struct sc_str token) {
    struct sc_str parts[3] = {0};
    json_t *claims = NULL;
    for (size_t i = 0; i < SC_COUNTOF(parts); i++)
        if (!sc_text_next(&token, '.', &parts[i]) || !parts[i].n)
            return NULL;
    json_t *jws = token.n ? NULL
                          : json_pack("{s:s%,s:s%,s:s%}", "protected", parts[0].p, parts[0].n, "payload", parts[1].p,
                                      parts[1].n, "signature", parts[2].p, parts[2].n);
    json_t *header = jws ? decode_part(parts[0]) : NULL;
    pthread_mutex_lock(&o->lock);
    if (header && is_signed(o, jws, header))
        claims = decode_part(parts[1]);
    pthread_mutex_unlock(&o->lock);
    json_decref(header);
    json_decref(jws);
    return claims;
}

static const json_t *find_claim(const json_t *claims, const char *name) {
    const json_t *whole = json_object_get(claims, name);
    for (struct sc_str rest = sc_str_c(name), part; !whole && sc_text_next(&rest, '.', &part);)
        claims = json_object_get(claims, SC_F(SC_STR_FMT, SC_STR_ARG(part)));
    return whole ? whole : claims;
}

/* A claim may be one string in place of an array of them. NULL: there are no more. */
static const json_t *item_of(const json_t *claim, size_t i) {
    return json_is_array(claim) ? json_array_get(claim, i) : i ? NULL : claim;
}

/* Why they are not valid here and now; NULL: they are. */
static const char *find_fault(const struct sc_oidc_options *o, const json_t *claims) {
    const double now_s = (double)time(NULL);
    const json_t *audience;
    size_t i = 0;
    if (!sc_str_eqc(text_of(json_object_get(claims, "iss")), o->issuer))
        return "it is from another issuer than spark.sparkc.oidc.issuer";
    while ((audience = item_of(json_object_get(claims, "aud"), i)) && !sc_str_eqc(text_of(audience), o->audience))
        i++;
    if (!audience)
        return "it is for another audience than spark.sparkc.oidc.audience";
    if (json_number_value(json_object_get(claims, "exp")) <= now_s)
        return "it has expired";
    if (json_number_value(json_object_get(claims, "nbf")) > now_s + CLOCK_SKEW_S)
        return "it is not valid yet; check the clocks";
    if (!json_string_length(json_object_get(claims, "sub")) || !json_string_length(find_claim(claims, o->user_claim)))
        return "it lacks the claim sub, or the one that spark.sparkc.oidc.userClaim names";
    const bool is_unverified =
        !strcmp(o->user_claim, "email") && json_is_false(json_object_get(claims, "email_verified"));
    return is_unverified ? "its address has not been verified" : NULL;
}

static bool copy_claims(const struct sc_oidc_options *o, struct sc_arena *a, const json_t *claims,
                        struct sc_oidc_claims *ret) {
    const json_t *all = find_claim(claims, o->groups_claim), *one;
    struct sc_buf groups = {0};
    for (size_t i = 0; (one = item_of(all, i)); i++)
        if (json_string_length(one) && !strchr(json_string_value(one), '\n'))
            sc_put_fmt(&groups, "%s\n", json_string_value(one));
    *ret = (struct sc_oidc_claims){sc_arena_str(a, text_of(find_claim(claims, o->user_claim))),
                                   sc_arena_str(a, text_of(json_object_get(claims, "sub"))), sc_buf_detach(&groups, a),
                                   (int64_t)SC_MIN(json_number_value(json_object_get(claims, "exp")), 1e15)};
    return ret->user.p && ret->subject.p && ret->groups.p;
}

bool sc_oidc_verify(struct sc_oidc *o, struct sc_arena *a, struct sc_str token, struct sc_oidc_claims *ret) {
    if (token.n > SC_OIDC_TOKEN_BYTES_MAX)
        return false;
    json_t *claims = signed_claims(o, token);
    const char *fault = claims ? find_fault(&o->o, claims) : "it is not signed with one of the issuer's keys";
    if (fault)
        sc_warn(o->o.warner, "A token for single sign-on was refused: %s.", fault);
    const bool is_valid = !fault && copy_claims(&o->o, a, claims, ret);
    json_decref(claims);
    return is_valid;
}
