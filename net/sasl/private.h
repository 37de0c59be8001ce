/* What the mechanisms share. */
#ifndef SC_SASL_PRIVATE_H
#define SC_SASL_PRIVATE_H

#include "sasl.h"

struct sc_sasl_methods {
    struct sc_error *(*start)(struct sc_sasl *s); /* sets `state` */
    struct sc_error *(*step)(struct sc_sasl *s, struct sc_str challenge, struct sc_arena *a, struct sc_str *ret);
    struct sc_error *(*wrap)(struct sc_sasl *s, struct sc_str plain, struct sc_arena *a, struct sc_str *ret);
    struct sc_error *(*unwrap)(struct sc_sasl *s, struct sc_str wrapped, struct sc_arena *a, struct sc_str *ret);
    void (*end)(struct sc_sasl *s); /* only if there is a state */
};

extern const struct sc_sasl_methods sc_sasl_gssapi, sc_sasl_gssapi_server, sc_sasl_digest_md5;

struct sc_sasl {
    struct sc_arena mem;
    struct sc_sasl_options options;
    const struct sc_sasl_methods *methods;
    void *state; /* the mechanism's, in `mem` */
    bool is_complete;
    enum sc_sasl_protection protection;
    size_t wrap_bytes_max;
    const char *client; /* these two: of a server */
    struct sc_str client_name;
};

struct sc_error *sc_sasl_failure(const struct sc_sasl *s, const char *reason);
/* Sets s->protection, from those that the server offers. */
struct sc_error *sc_sasl_choose_protection(struct sc_sasl *s, unsigned offered);
struct sc_error *sc_sasl_copy(struct sc_arena *a, const void *bytes, size_t n, struct sc_str *ret);

#endif
