/* Who may ask: the checks that http.h promises, apart from the server so that they are read in one place. */
#ifndef SC_NET_HTTP_GATE_H
#define SC_NET_HTTP_GATE_H

#include "net/http/http.h"
#include "net/loop/socket.h"
#include "net/secure/keys.h"
#include "net/secure/users.h"

struct gate {
    const char *token;        /* NULL: none */
    const char *const *hosts; /* ends with NULL */
    const char *purpose;      /* of the derived tokens; NULL: SC_HTTP_PAGES */
    bool tls;
    struct sc_web_access access;
    char derived[SC_KEYS_MAX][SC_HTTP_TOKEN_CHARS]; /* further tokens, one for each cluster key */
    size_t n_derived;
    /* The login cookie's value. Browsers send a cookie to every port of its host, so it must not be the token. */
    char session[SC_HTTP_TOKEN_CHARS];
    /* For the same reason the cookie alone must not write: no page shows this key, only the answer to a login does. */
    bool forms;
    char form_key[SC_HTTP_TOKEN_CHARS];
    struct sc_users *users; /* may be NULL */
};

struct gate_request {
    bool writes, open; /* not GET; the route is open */
    const char *host, *origin, *authorization; /* headers; NULL: absent */
    const char *login, *cookie;                /* the token of a login link; the login cookie; NULL: absent */
    struct sc_address peer, own;               /* the connection's two ends */
    bool confidential;                         /* the route is */
    const char *form_key;                      /* NULL: absent */
    struct sc_http_caller caller;              /* from gate_identify */
};

/* Sets r->caller, whose name lies in `name`. */
void gate_identify(const struct gate *g, struct gate_request *r, char name[SC_USER_CHARS]);

/* 0: let in; else the status (401, 403) and *ret_why in a few words. */
unsigned gate_check(const struct gate *g, const struct gate_request *r, const char **ret_why);

/* Whether a token may travel over this connection. */
bool gate_accepts_token(const struct gate *g, const struct gate_request *r);
/* Replaces the derived tokens; keys may be NULL. Logins end when one of the tokens is withdrawn. */
void gate_rekey(struct gate *g, const struct sc_keyring *keys);

#endif
