/* Each POST carries one call and its own credentials, since a proxy may send those of many users over one connection.
 */
#include "net/http/client/text.h"
#include "net/http/exchange.h"
#include "private.h"

#define COOKIE "hive.server2.auth"

struct connection {
    struct sc_http_exchange exchange;
    struct sc_thrift_peer *peer;
    /* Of the current request: */
    struct sc_text text;
    struct sc_buf body;
    const char *cookie, *server_token; /* for its reply; may be NULL */
};

/* ---- the cookie, which saves a client a new Kerberos authenticator for each call ---- */

struct cookie {
    struct {
        sc_ms expiry;
        char principal[SC_USER_CHARS], name[SC_USER_CHARS];
    } claim;
    unsigned char signature[crypto_auth_BYTES];
};

static const char *new_cookie(struct connection *c) {
    const struct sc_thrift_listener *l = c->peer->listener;
    struct cookie cookie = {{sc_now(sc_system_clock()) + l->options.cookie_ms}};
    memcpy(cookie.claim.principal, c->peer->client.user.credential, SC_USER_CHARS);
    memcpy(cookie.claim.name, c->peer->client.user.name, SC_USER_CHARS);
    crypto_auth(cookie.signature, (const unsigned char *)&cookie.claim, sizeof cookie.claim, l->cookie_key);
    return sc_text_base64url(&c->text, &cookie, sizeof cookie);
}

static bool find_cookie(struct connection *c, struct sc_str header, struct cookie *ret) {
    for (struct sc_str pair, name; sc_text_next(&header, ';', &pair);) {
        size_t n = 0;
        if (!sc_text_next(&pair, '=', &name) || !sc_str_eqc(name, COOKIE) || !pair.n ||
            sodium_base642bin((unsigned char *)ret, sizeof *ret, pair.p, pair.n, "\"", &n, NULL,
                              sodium_base64_VARIANT_URLSAFE_NO_PADDING))
            continue;
        if (n == sizeof *ret && ret->claim.expiry > sc_now(sc_system_clock()) &&
            !crypto_auth_verify(ret->signature, (const unsigned char *)&ret->claim, sizeof ret->claim,
                                c->peer->listener->cookie_key))
            return true;
    }
    return false;
}

/* ---- authentication ---- */

static struct sc_error *accept_ticket(struct connection *c, struct sc_str token, bool is_spnego) {
    struct sc_sasl *acceptor;
    struct sc_str answer = {0}, name;
    struct sc_error *e = sc_thrift_new_acceptor(&c->peer->listener->options, is_spnego, &acceptor);
    if (!e)
        e = sc_sasl_step(acceptor, token, &c->text.mem, &answer);
    if (!e) {
        const char *principal = sc_sasl_client_principal(acceptor, &name);
        e = sc_thrift_log_in_principal(c->peer, sc_str_c(principal), name);
    }
    if (!e && answer.n)
        c->server_token = sc_text_base64(&c->text, answer.p, answer.n);
    sc_sasl_free(acceptor);
    return e;
}

static struct sc_error *negotiate(struct connection *c, struct sc_str token) {
    struct sc_thrift_listener *l = c->peer->listener;
    struct sc_error *e = accept_ticket(c, token, false);
    if (e && e->cls == SC_E_IO && l->options.spnego_keytab) {
        sc_error_free(e);
        e = accept_ticket(c, token, true);
    }
    if (e && e->cls == SC_E_IO)
        return sc_thrift_report_refusal(c->peer, e);
    if (!e && l->options.cookie_ms)
        c->cookie = new_cookie(c);
    return e;
}

/* Hive's JDBC driver puts a colon between the two, with or without a space before it. */
static struct sc_str split_authorization(const char *header, struct sc_str *ret_scheme) {
    *ret_scheme = (struct sc_str){header, strcspn(header, " :")};
    header += ret_scheme->n;
    return sc_str_trim(sc_str_c(header + strspn(header, " :")));
}

static struct sc_error *authenticate(struct connection *c, const struct sc_http_request *r) {
    struct sc_thrift_peer *p = c->peer;
    const char *authorization = sc_http_header(r, "Authorization");
    struct sc_str scheme, decoded = {0}, name = {0};
    struct cookie cookie;
    if (find_cookie(c, sc_str_c(sc_http_header(r, "Cookie")), &cookie)) {
        /* Python's client keeps only the cookies of the last reply. */
        c->cookie = sc_text_base64url(&c->text, &cookie, sizeof cookie);
        return sc_thrift_log_in_principal(p, sc_str_c(cookie.claim.principal), sc_str_c(cookie.claim.name));
    }
    const struct sc_str value = split_authorization(authorization ? authorization : "", &scheme);
    if (!value.n || sc_str_ieqc(scheme, "Bearer"))
        return sc_thrift_log_in(&p->client, name, value);
    if (!sc_text_from_base64(&c->text, value, &decoded))
        return sc_thrift_refuse(p, "the Authorization header is not valid base64");
    if (p->listener->options.keytab && sc_str_ieqc(scheme, "Negotiate"))
        return negotiate(c, decoded);
    if (!sc_str_ieqc(scheme, "Basic"))
        return sc_thrift_refuse(p, "the server does not offer this scheme of authorization");
    sc_text_next(&decoded, ':', &name);
    return sc_thrift_log_in(&p->client, name, decoded);
}

/* ---- requests ---- */

static void refuse(struct sc_http_reply *ret, unsigned status, const char *text) {
    *ret = (struct sc_http_reply){status, .headers = {{"Content-Type", "text/plain; charset=utf-8"}}};
    sc_put_fmt(&ret->body, "%s\n", text);
}

static bool is_below(const char *path, const char *own) {
    const size_t n = strlen(own);
    path += strspn(path, "/");
    return !n || (!strncmp(path, own, n) && (!path[n] || path[n] == '/'));
}

static void admit(struct connection *c, const struct sc_http_request *r, struct sc_http_reply *ret) {
    char reason[SC_THRIFT_REASON_CHARS];
    uint64_t length = 0;
    struct sc_error *e = authenticate(c, r);
    if (e) {
        const unsigned status = e->cls == SC_E_THRIFT_LIMIT ? 503 : 401;
        refuse(ret, status, sc_thrift_take_reason(e, reason));
        ret->headers[1] = (struct sc_http_argument){
            "WWW-Authenticate", c->peer->listener->options.keytab ? "Negotiate" : "Basic realm=\"sparkc\""};
        return;
    }
    sc_http_number(sc_str_c(sc_http_header(r, "Content-Length")), &length);
    e = sc_thrift_check_size(c->peer, length);
    if (e)
        refuse(ret, 413, sc_thrift_take_reason(e, reason));
}

static void begin(struct sc_http_exchange *x, const struct sc_http_request *r, struct sc_http_reply *ret) {
    struct connection *c = SC_CONTAINER_OF(x, struct connection, exchange);
    const char *path = c->peer->listener->options.http_path;
    if (!is_below(r->path, path))
        refuse(ret, 404, SC_F("Not found. The Thrift server's HTTP path is /%.200s.", path));
    else if (strcmp(r->method, "POST") != 0)
        refuse(ret, 405, "This is a Thrift server, which requires POST.");
    else if (sc_http_header(r, "Origin")) /* a browser would lend any page its user's uid or ticket */
        refuse(ret, 403, "The Thrift server does not accept requests from web pages.");
    else
        admit(c, r, ret);
}

static bool receive(struct sc_http_exchange *x, struct sc_str piece) {
    struct connection *c = SC_CONTAINER_OF(x, struct connection, exchange);
    struct sc_error *e = sc_thrift_check_size(c->peer, c->body.n + piece.n);
    if (!e)
        e = sc_thrift_reserve(&c->peer->client, c->body.n + piece.n);
    c->body.failed |= e != NULL;
    sc_error_free(e);
    sc_put_bytes(&c->body, piece.p, piece.n);
    return !c->body.failed;
}

static void answer(struct sc_http_exchange *x, struct sc_http_reply *ret) {
    struct connection *c = SC_CONTAINER_OF(x, struct connection, exchange);
    const struct sc_thrift_options *o = &c->peer->listener->options;
    struct sc_thrift_input input = {{(const char *)c->body.p, c->body.n}, .peer = "the client"};
    char reason[SC_THRIFT_REASON_CHARS];
    struct sc_thrift_message call;
    struct sc_error *e = sc_thrift_scan_message(&input, &call);
    if (e) {
        refuse(ret, 400, sc_thrift_take_reason(e, reason));
        return;
    }
    *ret = (struct sc_http_reply){200, .headers = {{"Content-Type", "application/x-thrift"}}};
    struct sc_http_argument *header = &ret->headers[1];
    if (c->cookie)
        *header++ =
            (struct sc_http_argument){"Set-Cookie", sc_text_printf(&c->text, COOKIE "=%s; HttpOnly%s", c->cookie,
                                                                   o->certificate ? "; Secure" : "")};
    if (c->server_token)
        *header =
            (struct sc_http_argument){"WWW-Authenticate", sc_text_printf(&c->text, "Negotiate %s", c->server_token)};
    o->answer(o->arg, &c->peer->client, &call, &ret->body);
}

static void end(struct sc_http_exchange *x) {
    struct connection *c = SC_CONTAINER_OF(x, struct connection, exchange);
    sc_buf_free(&c->body);
    sc_arena_free(&c->text.mem);
    sc_thrift_release(c->peer);
    c->cookie = c->server_token = NULL;
    c->peer->client.is_authenticated = false;
}

static sc_ms deadline(struct sc_http_exchange *x, bool is_in_request) {
    return sc_thrift_deadline(SC_CONTAINER_OF(x, struct connection, exchange)->peer, is_in_request);
}

void sc_thrift_serve_http(struct sc_thrift_peer *p) {
    const struct sc_site *pem = &p->listener->site;
    struct connection c = {
        {(const char *)pem->certificate.p, (const char *)pem->key.p, begin, receive, answer, end, deadline}, p};
    sc_http_exchange(&c.exchange, p->fd, &p->address);
}
