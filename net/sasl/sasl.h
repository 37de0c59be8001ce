/* A SASL client (RFC 4422) with security layers, and the server's side of GSSAPI, for any protocol. Its libraries are
 * loaded on first use. One thread at a time. A step of GSSAPI may wait for the KDC, within the timeouts of the Kerberos
 * library.
 *
 * A failure is IO with a `reason` that names the remedy and never holds a secret; a missing library is
 * UNSUPPORTED_FEATURE. After any error the client can only be freed. */
#ifndef SC_SASL_SASL_H
#define SC_SASL_SASL_H

#include "base/arena.h"
#include "base/error.h"

#define SC_SASL_MESSAGE_BYTES_MAX 0xffffffu /* of what is received: the most that SASL can announce */

enum sc_sasl_mechanism { SC_SASL_GSSAPI, SC_SASL_DIGEST_MD5 };

/* Qualities of protection, with the bits of RFC 4752. */
enum sc_sasl_protection { SC_SASL_AUTH = 1, SC_SASL_AUTH_INT = 2, SC_SASL_AUTH_CONF = 4 };

/* Strings are copied. */
struct sc_sasl_options {
    enum sc_sasl_mechanism mechanism; /* GSSAPI uses the process's default credentials (kerberos.h) */
    const char *service, *host;       /* of the server's principal, or of DIGEST-MD5's digest-uri */
    const char *user, *password;      /* DIGEST-MD5 only */
    unsigned protections;             /* those accepted; the strongest that the server offers too is chosen */
    const char *peer;                 /* for messages: "the metastore at host:9083" */
    const char *protection_setting;   /* for messages: where `protections` come from */
    const char *principal, *keytab;   /* make it a server of GSSAPI, which offers all `protections` */
};

struct sc_sasl;

const char *sc_sasl_mechanism_name(enum sc_sasl_mechanism mechanism);
/* A comma-separated list of auth, auth-int and auth-conf, or of authentication, integrity and privacy. 0: not valid. */
unsigned sc_sasl_parse_protections(struct sc_str list);

/* Free *ret even after an error. */
struct sc_error *sc_sasl_new(const struct sc_sasl_options *o, struct sc_sasl **ret);
void sc_sasl_free(struct sc_sasl *s); /* NULL is fine */

/* Answers a challenge, in `a`. An empty first challenge gives the initial response, which is empty for DIGEST-MD5.
 * The step that completes GSSAPI has a response to send; the one that completes DIGEST-MD5 has none. */
struct sc_error *sc_sasl_step(struct sc_sasl *s, struct sc_str challenge, struct sc_arena *a, struct sc_str *ret);
/* True once the server has proved who it is. Do not accept a server's word of success before. */
bool sc_sasl_is_complete(const struct sc_sasl *s);

/* For a server: the client's principal, which the first step proves, or else NULL. That step also takes the token of
 * HTTP's Negotiate. Its name is the first component, unless it is of another realm. Both live as long as `s`. */
const char *sc_sasl_client_principal(const struct sc_sasl *s, struct sc_str *ret_name);

/* The rest is for a complete client or server, and wrapping for a protection other than SC_SASL_AUTH. */
enum sc_sasl_protection sc_sasl_protection(const struct sc_sasl *s);
size_t sc_sasl_wrap_bytes_max(const struct sc_sasl *s); /* of the plain text of one message; at least 1 */
/* One message each, without a length before it. Results are in `a`. */
struct sc_error *sc_sasl_wrap(struct sc_sasl *s, struct sc_str plain, struct sc_arena *a, struct sc_str *ret);
struct sc_error *sc_sasl_unwrap(struct sc_sasl *s, struct sc_str wrapped, struct sc_arena *a, struct sc_str *ret);

/* What DIGEST-MD5 loads by path, relative to the directory of Cyrus SASL's library. A copy of sparkc must keep this
 * layout. The ciphers exist only with OpenSSL 3, and serve only auth-conf. */
#define SC_SASL_PLUGIN "sasl2/libdigestmd5.so"
#define SC_SASL_CIPHERS "ossl-modules/legacy.so"
/* The path of one of them, in `a`, whether or not it exists. */
struct sc_error *sc_sasl_module_path(struct sc_arena *a, const char *module, const char **ret);
/* For such a copy: points OPENSSL_MODULES to the ciphers, if they exist and it is not set. Before any thread starts. */
void sc_sasl_use_own_modules(void);

#endif
