/* Who may read a role's web UI, and whether it uses TLS: what the settings specify (conf/security/web.h) and the
 * server enforces (net/http/http.h). Zeroed, it holds the defaults. */
#ifndef SC_BASE_WEB_H
#define SC_BASE_WEB_H

#include <stdbool.h>

/* Spark's access control lists: names separated by commas, or * for every user. Each string may be NULL. */
struct sc_web_acls {
    const char *owner; /* one name */
    const char *admins, *viewers, *modifiers;
};

enum sc_web_acl_mode {
    SC_ACLS_OFF,
    SC_ACLS_OF_SERVER, /* `acls` guards every route that is not open */
    SC_ACLS_OF_ROUTES, /* users are let in as with the token, and routes check them (sc_http_admits) */
};

struct sc_web_access {
    bool public_pages;    /* reading requires no token */
    bool protect_metrics; /* open routes require the token too */
    bool plaintext_token; /* the token is accepted from other machines without TLS */
    enum sc_web_acl_mode acl_mode;
    struct sc_web_acls acls; /* borrowed while the server lives */
};

struct sc_web_settings {
    struct sc_web_access access;
    const char *certificate_file, *key_file; /* PEM; borrowed; NULL: plain HTTP */
    const char *users_file;                  /* for ACLs; borrowed; NULL: there are no users */
};

#endif
