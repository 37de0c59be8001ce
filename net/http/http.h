/* An HTTP/1.1 server on a role's loop: metrics, status pages, JSON. libmicrohttpd underneath, with its epoll inside ours.
 *
 * Who may ask what (docs/design.md, "Security"), decided before a body is read:
 * - a route that is `open` answers anybody, unless access.protect_metrics;
 * - every other needs the token, or a peer on this machine that runs as our user or as root, unless
 *   access.public_pages;
 * - from another machine the token counts only under TLS, unless access.plaintext_token;
 * - what is not GET or HEAD needs the token, and an Origin that is our own where there is one; GET never changes anything;
 * - the Host must be an address, localhost or one of `hosts`, so that no web page gets here under a name of its own; a GET that shows a
 *   Bearer token or is logged in may use any, as may one from another machine for an open route;
 * - under access.acl_mode a user's token counts like the token, and then the lists decide (sc_http_admits).
 * The token comes as `Authorization: Bearer TOKEN`, or from a browser as Basic's password with any user name.
 * GET /login?token=TOKEN sets a cookie that allows reading. With `forms` it also redirects to /#key=FORM_KEY, for the page
 * to keep in its origin's storage: the cookie, our Origin and ?key=FORM_KEY together stand for the token.
 *
 * All on the loop's thread. Answers are made at once, from what is in memory, or finished on a block thread. */
#ifndef SC_NET_HTTP_HTTP_H
#define SC_NET_HTTP_HTTP_H

#include "base/buf.h"
#include "base/web.h"
#include "net/loop/loop.h"

struct sc_keyring;
struct sc_users;

struct sc_http_caller { /* zeroed unless there are ACLs */
    const char *user;   /* whose token it has shown; NULL: nobody's */
    bool is_own;        /* it has shown no credential, and runs on this machine as our user or as root */
};

struct sc_http_argument { /* of the query, percent-decoded */
    const char *name, *value; /* neither is NULL */
};
#define SC_HTTP_ARGUMENTS_MAX 64u /* a request with more gets status 400 */

struct sc_http_request {
    const char *method; /* "GET" for HEAD too */
    const char *path;   /* percent-decoded, without the query */
    const char *rest;   /* what a route's * stands for, else "" */
    struct sc_str body;
    void *connection; /* for sc_http_header */
    const struct sc_http_argument *arguments;
    size_t n_arguments;
    sc_ms received_at; /* on the loop's clock */
    bool is_anonymous; /* its route is both open and confidential, and it was let in only because of the first */
    struct sc_http_caller caller;
};
/* The first value, or NULL; borrowed. Header names match in any case. */
const char *sc_http_header(const struct sc_http_request *r, const char *name);
const char *sc_http_query(const struct sc_http_request *r, const char *name);
/* A parameter or a segment of a path as a number. False unless it is all digits and fits. */
bool sc_http_number(struct sc_str text, uint64_t *ret);

struct sc_http_response {
    unsigned status;          /* preset to 200 */
    const char *content_type; /* preset to text/plain; copied after the call */
    struct sc_buf body;       /* taken over */
    /* For an answer that needs the disk: finish(job, ret) completes it on a block thread, and may outlive the server. `job`
     * is from malloc and is taken over. The content type must then be a constant. */
    struct sc_error *(*finish)(void *job, struct sc_http_response *ret);
    void *job;
    const char *location; /* with status 303: a constant path; NULL: "/" */
    bool is_postponed;    /* no answer yet: the route is asked again at the next sc_http_retry */
};

/* Sets the status and a line of text. Returns NULL, for a route to return. */
struct sc_error *sc_http_refuse(struct sc_http_response *ret, unsigned status, const char *text);

/* Is it our own user, the owner, an administrator, or in the list for reading or for writing? */
bool sc_http_admits(const struct sc_web_acls *acls, struct sc_http_caller caller, bool writes);
/* The status and the reason for one that is not admitted. */
unsigned sc_http_denial(struct sc_http_caller caller, const char **ret_why);

struct sc_http_route {
    const char *method, *path; /* a path that ends in * matches all that begins like it; the first match counts */
    /* An error becomes status 500 (PATH_NOT_FOUND: 404, INVALID_ARGUMENT: 400) with its message. */
    struct sc_error *(*answer)(void *arg, const struct sc_http_request *r, struct sc_http_response *ret);
    bool open;
    size_t body_max; /* bytes; 0: none is taken */
    bool confidential; /* access.public_pages does not apply */
};

struct sc_http_options {
    struct sc_loop *loop;
    const char *token;             /* NULL: only the peer's user counts, and nothing can be written; copied */
    const char *const *hosts;      /* more names of ours, for Host; ends with NULL; may be NULL; copied */
    const char *certificate, *key; /* PEM text, for HTTPS; NULL: plain HTTP */
    const struct sc_keyring *keys; /* the token of each key is accepted too; may be NULL; not kept */
    const char *purpose;           /* of those tokens (sc_http_token_for); a constant; NULL: SC_HTTP_PAGES */
    struct sc_web_access access;
    bool also_loopback;            /* listens on 127.0.0.1 too, if the host excludes it and the port is free there */
    bool forms;                    /* a browser that used the login link may write */
    unsigned connections_max;      /* 0: 256 */
    const char *option;            /* what the port can be changed with, for errors; NULL: --webui-port */
    struct sc_users *users;        /* for ACLs; borrowed; may be NULL */
};

struct sc_http_server;
/* host NULL: 127.0.0.1. */
struct sc_error *sc_http_listen(const struct sc_http_options *o, const char *host, uint16_t port, struct sc_http_server **ret,
                                uint16_t *ret_port);
/* At the next free port when that one is taken, as Spark does for its pages; after 16 of them at any. */
struct sc_error *sc_http_listen_near(const struct sc_http_options *o, const char *host, uint16_t port, struct sc_http_server **ret,
                                     uint16_t *ret_port);
/* Loads the library that the first server needs, so that its loop does not wait for the disk. Any thread; need not be called. */
struct sc_error *sc_http_prepare(void);
/* Adds routes, which must outlive the server; arg is passed to their functions. */
struct sc_error *sc_http_add(struct sc_http_server *s, const struct sc_http_route *routes, size_t n, void *arg);
/* Asks the routes again for the answers that they postponed. Their owner calls it until each has an answer. Not from a route. */
void sc_http_retry(struct sc_http_server *s);
/* Replaces the keys of the options. */
void sc_http_rekey(struct sc_http_server *s, const struct sc_keyring *keys);
/* The token that a cluster key grants: 64 hexadecimal digits, from which the key cannot be recovered. */
#define SC_HTTP_TOKEN_CHARS 65u
/* Tokens for different purposes are unrelated: one that reads pages cannot run applications. */
#define SC_HTTP_PAGES "web"
#define SC_HTTP_SUBMISSIONS "submit"
void sc_http_token_for(const unsigned char *cluster_key, const char *purpose, char ret[SC_HTTP_TOKEN_CHARS]);
void sc_http_server_free(struct sc_http_server *s); /* not from a route; NULL is fine */

#endif
