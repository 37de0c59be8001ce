#include "net/http/gate.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <unistd.h>

#include <sodium.h>

#include "net/loop/peer.h"

/* ---- headers ---- */

static bool equals_secret(const char *secret, const char *p, size_t n) {
    return n == strlen(secret) && sodium_memcmp(p, secret, n) == 0;
}

static bool is_token(const struct gate *g, const char *p, size_t n) {
    bool found = g->token && equals_secret(g->token, p, n);
    for (size_t i = 0; i < g->n_derived; i++) found |= equals_secret(g->derived[i], p, n);
    return found;
}

static bool has_scheme(const char *authorization, const char *scheme, const char **ret_rest) {
    size_t n = strlen(scheme);
    if (!authorization || !sc_str_ieqc(sc_str_sub(sc_str_c(authorization), 0, n), scheme) || authorization[n] != ' ') return false;
    *ret_rest = authorization + n + strspn(authorization + n, " ");
    return true;
}

static bool shows_bearer(const struct gate *g, const char *authorization) {
    const char *p;
    return has_scheme(authorization, "Bearer", &p) && is_token(g, p, strlen(p));
}

enum { BASIC_BYTES = 512 };

/* Basic's password, in `text`; .p NULL: there is none. */
static struct sc_str password_of(const char *authorization, unsigned char text[BASIC_BYTES]) {
    const char *p;
    size_t n = 0;
    if (!has_scheme(authorization, "Basic", &p) ||
        sodium_base642bin(text, BASIC_BYTES, p, strlen(p), NULL, &n, NULL, sodium_base64_VARIANT_ORIGINAL))
        return (struct sc_str){0};
    const unsigned char *colon = memchr(text, ':', n);
    return colon ? (struct sc_str){(const char *)colon + 1, n - (size_t)(colon + 1 - text)} : (struct sc_str){0};
}

static bool shows_password(const struct gate *g, const char *authorization) {
    unsigned char text[BASIC_BYTES];
    const struct sc_str password = password_of(authorization, text);
    return password.p && is_token(g, password.p, password.n);
}

/* Without the port; brackets of IPv6 taken off. */
static struct sc_str host_of(const char *header) {
    struct sc_str h = sc_str_c(header);
    if (h.n && h.p[0] == '[') {
        const char *end = memchr(h.p, ']', h.n);
        return end ? sc_str_sub(h, 1, (size_t)(end - h.p)) : (struct sc_str){"", 0};
    }
    const char *colon = h.n ? memchr(h.p, ':', h.n) : NULL;
    return colon ? sc_str_sub(h, 0, (size_t)(colon - h.p)) : h;
}

static bool is_ours(const struct gate *g, const char *header) {
    char text[INET6_ADDRSTRLEN];
    unsigned char addr[16];
    if (!header) return false;
    struct sc_str h = host_of(header);
    if (sc_str_ieqc(h, "localhost")) return true;
    for (const char *const *name = g->hosts; name && *name; name++)
        if (sc_str_ieqc(h, *name)) return true;
    if (!h.n || h.n >= sizeof text) return false;
    memcpy(text, h.p, h.n);
    text[h.n] = 0;
    return inet_pton(AF_INET, text, addr) == 1 || inet_pton(AF_INET6, text, addr) == 1;
}

/* A page of ours, or no page at all. */
static bool origin_fits(const struct gate *g, const struct gate_request *r) {
    const char *scheme = g->tls ? "https://" : "http://";
    struct sc_str o = sc_str_c(r->origin);
    return !r->origin || (sc_str_starts(o, sc_str_c(scheme)) && sc_str_ieqc(sc_str_sub(o, strlen(scheme), o.n), r->host));
}

bool gate_accepts_token(const struct gate *g, const struct gate_request *r) {
    return g->tls || g->access.plaintext_token || sc_peer_is_local(&r->peer, &r->own);
}

static bool is_logged_in(const struct gate *g, const char *cookie) {
    return cookie && g->session[0] && equals_secret(g->session, cookie, strlen(cookie));
}

static bool is_our_form(const struct gate *g, const struct gate_request *r) {
    return g->forms && r->writes && r->origin && r->form_key && is_logged_in(g, r->cookie) &&
           equals_secret(g->form_key, r->form_key, strlen(r->form_key));
}

static bool is_own_user(const struct gate_request *r) {
    unsigned uid;
    return sc_peer_uid(&r->peer, &r->own, &uid) && (uid == geteuid() || uid == 0);
}

static bool may_read_without_token(const struct gate *g, const struct gate_request *r) {
    if (r->open ? !g->access.protect_metrics : g->access.public_pages && !r->confidential) return true;
    return is_own_user(r);
}

static unsigned authenticate(const struct gate *g, const struct gate_request *r, const char **ret_why) {
    bool accepted = gate_accepts_token(g, r);
    bool login = accepted && r->login && is_token(g, r->login, strlen(r->login));
    const char *rest;
    bool bearer = r->caller.user ? has_scheme(r->authorization, "Bearer", &rest) : accepted && shows_bearer(g, r->authorization);
    bool token = bearer || r->caller.user || (accepted && (shows_password(g, r->authorization) || is_our_form(g, r)));
    /* DNS rebinding cannot supply these credentials, and scrapers on other machines use names that we do not know. */
    bool any_host = bearer || login || (accepted && is_logged_in(g, r->cookie)) ||
                    (r->open && !g->access.protect_metrics && !sc_peer_is_local(&r->peer, &r->own));
    if (any_host && !r->writes && (login || !r->login)) return 0;
    if (!is_ours(g, r->host)) {
        *ret_why = "The Host header does not match this server. Use the server's IP address.";
        return 403;
    }
    if (r->writes && !origin_fits(g, r)) {
        *ret_why = "Cross-origin requests are not allowed.";
        return 403;
    }
    if (!r->login && (token || (!r->writes && may_read_without_token(g, r)))) return 0;
    if (!accepted) {
        *ret_why = "Authentication required, but this server has no TLS and accepts its token only from its own "
                   "machine. Set spark.sparkc.ui.tls.certificateFile and spark.sparkc.ui.tls.keyFile, or, on a "
                   "trusted network, spark.sparkc.ui.allowPlaintextToken or spark.sparkc.ui.public.";
        return r->authorization || r->login ? 403 : 401;
    }
    if (g->purpose && !strcmp(g->purpose, SC_HTTP_SUBMISSIONS)) {
        *ret_why = "Authentication required: send the token that `sparkc token --submit` prints (Authorization: Bearer).";
        return 401;
    }
    *ret_why = "Authentication required: send the token that `sparkc token` prints (Authorization: Bearer), or open "
               "the login link that `sparkc token URL` prints.";
    return 401;
}

/* ---- access control lists ---- */

/* A credential decides alone, so that a proxy or a tunnel of our own user lends nothing to those behind it. */
void gate_identify(const struct gate *g, struct gate_request *r, char name[SC_USER_CHARS]) {
    unsigned char text[BASIC_BYTES];
    const char *bearer;
    struct sc_user user;
    if (g->access.acl_mode == SC_ACLS_OFF) return;
    r->caller.is_own = !r->authorization && is_own_user(r);
    const struct sc_str token = has_scheme(r->authorization, "Bearer", &bearer) ? sc_str_c(bearer) : password_of(r->authorization, text);
    if (gate_accepts_token(g, r) && sc_users_find(g->users, token, &user)) r->caller.user = memcpy(name, user.name, SC_USER_CHARS);
}

static bool is_listed(const char *list, const char *user) {
    for (const char *p = list; p && *(p += strspn(p, ",")); p += strcspn(p, ",")) {
        const struct sc_str item = sc_str_trim((struct sc_str){p, strcspn(p, ",")});
        if (sc_str_eqc(item, "*") || sc_str_eqc(item, user)) return true;
    }
    return false;
}

bool sc_http_admits(const struct sc_web_acls *acls, struct sc_http_caller caller, bool writes) {
    if (!caller.user) return caller.is_own;
    return (acls->owner && !strcmp(acls->owner, caller.user)) || is_listed(acls->admins, caller.user) ||
           is_listed(writes ? acls->modifiers : acls->viewers, caller.user);
}

unsigned sc_http_denial(struct sc_http_caller caller, const char **ret_why) {
    *ret_why = caller.user ? "This user is not the owner, and is not listed in spark.admin.acls, or in spark.ui.view.acls to "
                             "view and spark.modify.acls to kill."
                           : "Access control lists are enabled: send the token that `sparkc token --user NAME` has added to "
                             "spark.sparkc.usersFile (Authorization: Bearer, or as the password).";
    return caller.user ? 403 : 401;
}

unsigned gate_check(const struct gate *g, const struct gate_request *r, const char **ret_why) {
    const unsigned status = authenticate(g, r, ret_why);
    if (status == 403 || g->access.acl_mode != SC_ACLS_OF_SERVER || r->open) return status;
    /* A login is the cluster token's, so it is refused too. */
    if (!r->login && sc_http_admits(&g->access.acls, r->caller, r->writes) && !status) return 0;
    return sc_http_denial(r->caller, ret_why);
}

/* ---- tokens ---- */

void sc_http_token_for(const unsigned char *cluster_key, const char *purpose, char ret[SC_HTTP_TOKEN_CHARS]) {
    unsigned char derived[SC_KEY_BYTES];
    sc_key_derive(cluster_key, purpose, derived);
    sodium_bin2hex(ret, SC_HTTP_TOKEN_CHARS, derived, sizeof derived);
    sodium_memzero(derived, sizeof derived);
}

void gate_rekey(struct gate *g, const struct sc_keyring *keys) {
    struct gate before = *g;
    for (g->n_derived = 0; keys && g->n_derived < SC_KEYS_MAX && sc_keyring_key(keys, g->n_derived); g->n_derived++)
        sc_http_token_for(sc_keyring_key(keys, g->n_derived), g->purpose ? g->purpose : SC_HTTP_PAGES, g->derived[g->n_derived]);
    bool renew = !g->session[0];
    for (size_t i = 0; i < before.n_derived; i++) renew |= !is_token(g, before.derived[i], SC_HTTP_TOKEN_CHARS - 1);
    sodium_memzero(&before, sizeof before);
    if (!renew) return;
    unsigned char random[SC_KEY_BYTES];
    randombytes_buf(random, sizeof random);
    sodium_bin2hex(g->session, sizeof g->session, random, sizeof random);
    randombytes_buf(random, sizeof random);
    sodium_bin2hex(g->form_key, sizeof g->form_key, random, sizeof random);
}
