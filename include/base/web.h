/* Who may read a role's web UI, and whether it uses TLS: what the settings specify (roles/common/conf/web.h) and the
 * server enforces (net/http/http.h). Zeroed, it holds the defaults. */
#ifndef SC_BASE_WEB_H
#define SC_BASE_WEB_H

#include <stdbool.h>

struct sc_web_access {
    bool public_pages;    /* reading requires no token */
    bool protect_metrics; /* open routes require the token too */
    bool plaintext_token; /* the token is accepted from other machines without TLS */
};

struct sc_web_settings {
    struct sc_web_access access;
    const char *certificate_file, *key_file; /* PEM; borrowed; NULL: plain HTTP */
};

#endif
