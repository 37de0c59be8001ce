/* Bearer tokens of an OpenID Connect issuer: signed JSON Web Tokens, which libjose checks against the keys that the
 * issuer publishes. A thread fetches those every five minutes, and sooner after a token with an unknown key. Any
 * thread. */
#ifndef SC_NET_SECURE_OIDC_H
#define SC_NET_SECURE_OIDC_H

#include "base/error.h"
#include "base/warn.h"

#define SC_OIDC_TOKEN_BYTES_MAX ((size_t)16 << 10)

struct sc_oidc_options {
    const char *issuer, *audience;
    const char *user_claim, *groups_claim; /* a name, or a path with dots */
    const char *ca_file;                   /* NULL: the system's authorities */
    const struct sc_warner *warner;        /* says why a token was refused; may be NULL */
};

struct sc_oidc_claims {
    struct sc_str user, subject;
    struct sc_str groups; /* each followed by a newline */
    int64_t expiry_s;     /* since 1970 */
};

struct sc_oidc;

/* The options outlive it. Fetches the keys, for up to 10 s; an issuer that cannot be reached is a warning. Free *ret
 * even after an error. */
struct sc_error *sc_oidc_open(const struct sc_oidc_options *o, struct sc_oidc **ret);
void sc_oidc_free(struct sc_oidc *o); /* NULL is fine */
/* Never waits for the issuer. The claims are in `a`. */
bool sc_oidc_verify(struct sc_oidc *o, struct sc_arena *a, struct sc_str token, struct sc_oidc_claims *ret);

#endif
