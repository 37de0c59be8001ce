#include "sasl.h"

#include "net/http/client/text.h"
#include "net/sasl/kerberos.h"

static Hadoop__SaslMethod *find_method(const Hadoop__Sasl *offers, const char *name, enum sc_sasl_mechanism mechanism) {
    for (size_t i = 0; offers && i < offers->n_methods; i++)
        if (!strcmp(offers->methods[i]->method, name) &&
            !strcmp(offers->methods[i]->mechanism, sc_sasl_mechanism_name(mechanism)))
            return offers->methods[i];
    return NULL;
}

static struct sc_error *use_token(struct sc_text *t, const Hadoop__Token *token, const Hadoop__SaslMethod *offer,
                                  struct sc_sasl_options *o) {
    if (!offer)
        return SC_ERR(PROTOCOL, {"peer", o->peer},
                      {"reason", "it does not offer authentication by token with DIGEST-MD5"});
    o->user = sc_text_base64(t, token->identifier.data, token->identifier.len);
    o->password = sc_text_base64(t, token->password.data, token->password.len);
    o->service = offer->protocol ? offer->protocol : "";
    o->host = offer->server_id ? offer->server_id : "default";
    return t->failed ? sc_error_no_memory() : NULL;
}

/* The offer names a principal too, but so could that of any other service of the realm in this one's place. */
static struct sc_error *use_kerberos(struct sc_text *t, const struct sc_hadoop_service *service, const char *host,
                                     const Hadoop__SaslMethod *offer, struct sc_sasl_options *o) {
    struct sc_principal principal = {0};
    if (!offer)
        return SC_ERR(IO, {"action", "authenticate to"}, {"path", o->peer},
                      {"reason", "it does not offer Kerberos; set hadoop.security.authentication as on the server"});
    SC_TRY(sc_kerberos_service_principal(&t->mem, service->principal, host, "the server's principal", &principal));
    o->service = principal.service;
    o->host = principal.host;
    return NULL;
}

struct sc_error *sc_hadoop_sasl_new(const struct sc_hadoop_service *service, const char *host, const char *peer,
                                    const Hadoop__Sasl *offers, Hadoop__SaslMethod **ret_method, struct sc_sasl **ret) {
    struct sc_sasl_options o = {.mechanism = service->token ? SC_SASL_DIGEST_MD5 : SC_SASL_GSSAPI,
                                .protections = service->protections ? service->protections : SC_SASL_AUTH,
                                .peer = peer,
                                .protection_setting = "hadoop.rpc.protection"};
    struct sc_text t = {0};
    *ret_method = find_method(offers, service->token ? "TOKEN" : "KERBEROS", o.mechanism);
    struct sc_error *e = service->token ? use_token(&t, service->token, *ret_method, &o)
                                        : use_kerberos(&t, service, host, *ret_method, &o);
    e = e ? e : sc_sasl_new(&o, ret);
    sc_arena_free(&t.mem);
    return e;
}
