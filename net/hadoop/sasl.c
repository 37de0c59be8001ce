#include "sasl.h"

#include <gsasl.h>

#include "base/lazy.h"
#include "net/http/client/text.h"
#include "sonames.h"

struct library {
#define SC_FN(name) __typeof__(name) *name; /* NOLINT(bugprone-macro-parentheses) */
#include "net/lazy/gsasl.def"
#undef SC_FN
};

struct sc_hadoop_sasl {
    struct library fn;
    const char *peer;
    Gsasl *context;
    Gsasl_session *session;
};

static struct sc_error *load(struct library *ret) {
    static const char *const names[] = {
#define SC_FN(name) #name,
#include "net/lazy/gsasl.def"
#undef SC_FN
    };
    struct sc_error *e = sc_lazy_load(SC_SONAME_GSASL, names, SC_COUNTOF(names), ret);
    return e ? sc_error_because(SC_ERR(UNSUPPORTED_FEATURE, {"feature", "YARN without libgsasl; install it"}), e)
             : NULL;
}

static struct sc_error *failure(const struct sc_hadoop_sasl *s, int code) {
    return SC_ERR(PROTOCOL, {"peer", s->peer},
                  {"reason", SC_F("SASL authentication failed (%s)", s->fn.gsasl_strerror(code))});
}

struct sc_error *sc_hadoop_sasl_new(const Hadoop__Token *token, const Hadoop__SaslMethod *offer, const char *peer,
                                    struct sc_hadoop_sasl **ret) {
    struct sc_hadoop_sasl *s = *ret = calloc(1, sizeof *s);
    SC_TRY_ALLOC(s);
    s->peer = peer;
    SC_TRY(load(&s->fn));
    int code = s->fn.gsasl_init(&s->context);
    if (code == GSASL_OK)
        code = s->fn.gsasl_client_start(s->context, SC_HADOOP_SASL_MECHANISM, &s->session);
    if (code != GSASL_OK)
        return failure(s, code);
    struct sc_text t = {0};
    const char *server = offer->server_id ? offer->server_id : "default";
    const struct {
        Gsasl_property property;
        const char *value;
    } properties[] = {
        {GSASL_AUTHID, sc_text_base64(&t, token->identifier.data, token->identifier.len)},
        {GSASL_PASSWORD, sc_text_base64(&t, token->password.data, token->password.len)},
        {GSASL_SERVICE, offer->protocol ? offer->protocol : ""},
        {GSASL_HOSTNAME, server},
        {GSASL_REALM, server},
    };
    for (size_t i = 0; i < SC_COUNTOF(properties); i++) /* a missing one fails the next step */
        (void)s->fn.gsasl_property_set(s->session, properties[i].property, properties[i].value);
    sc_arena_free(&t.mem);
    return t.failed ? sc_error_no_memory() : NULL;
}

static struct sc_error *step(struct sc_hadoop_sasl *s, struct sc_str input, int expected, struct sc_arena *a,
                             struct sc_str *ret) {
    char *output = NULL;
    size_t n = 0;
    if (!input.n) /* libgsasl would take it for a server that has yet to speak */
        return failure(s, GSASL_MECHANISM_PARSE_ERROR);
    int code = s->fn.gsasl_step(s->session, input.p, input.n, &output, &n);
    if (code != GSASL_OK && code != GSASL_NEEDS_MORE)
        return failure(s, code);
    *ret = sc_arena_str(a, (struct sc_str){output, n});
    s->fn.gsasl_free(output);
    SC_TRY_ALLOC(ret->p);
    return code == expected ? NULL : failure(s, GSASL_AUTHENTICATION_ERROR);
}

struct sc_error *sc_hadoop_sasl_respond(struct sc_hadoop_sasl *s, struct sc_str challenge, struct sc_arena *a,
                                        struct sc_str *ret) {
    return step(s, challenge, GSASL_NEEDS_MORE, a, ret);
}

struct sc_error *sc_hadoop_sasl_verify(struct sc_hadoop_sasl *s, struct sc_str proof) {
    struct sc_arena a = {0};
    struct sc_str nothing;
    struct sc_error *e = step(s, proof, GSASL_OK, &a, &nothing);
    sc_arena_free(&a);
    return e;
}

void sc_hadoop_sasl_free(struct sc_hadoop_sasl *s) {
    if (s && s->session)
        s->fn.gsasl_finish(s->session);
    if (s && s->context)
        s->fn.gsasl_done(s->context);
    free(s);
}
