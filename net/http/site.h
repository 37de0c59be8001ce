/* A role's web UI: an HTTP server set up from the role's addresses and the user's settings, with /healthz. */
#ifndef SC_NET_HTTP_SITE_H
#define SC_NET_HTTP_SITE_H

#include "net/http/http.h"

#define SC_SITE_URL_CHARS 320u

struct sc_site {
    /* Set by the owner; borrowed. */
    struct sc_web_settings settings;
    const char *host;        /* to listen on */
    const char *public_host; /* in links */
    const char *option;      /* as in sc_http_options */
    bool forms;              /* so too */
    const char *purpose;     /* likewise */
    bool fixed_port;         /* a port that is in use is an error */

    struct sc_buf certificate, key; /* between sc_site_prepare and sc_site_listen */
    struct sc_users *users;         /* from sc_site_prepare; NULL: no ACLs need them */

    /* Set by sc_site_listen. */
    struct sc_http_server *server;
    uint16_t port;
    bool tls;
    char url[SC_SITE_URL_CHARS];
};

/* Loads the library, the TLS files and the users. May block; any thread. */
struct sc_error *sc_site_prepare(struct sc_site *s);
/* After sc_site_prepare, on the loop's thread. Takes the next free port if `port` is in use. `keys` may be NULL. */
struct sc_error *sc_site_listen(struct sc_site *s, struct sc_loop *loop, const struct sc_keyring *keys, uint16_t port);
/* Before the loop is freed. A zeroed or closed site is fine. */
void sc_site_close(struct sc_site *s);

#endif
