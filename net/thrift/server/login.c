#include "net/loop/peer.h"
#include "private.h"

#define ANY_USER "token" /* what tools that ask only for a token send as the name */

struct sc_error *sc_thrift_report_refusal(struct sc_thrift_peer *p, struct sc_error *e) {
    char reason[SC_THRIFT_REASON_CHARS];
    if (!e)
        return NULL;
    sc_counter_add(&p->listener->refused, 1);
    sc_error_message(e, reason, sizeof reason);
    sc_warn(p->listener->options.warner, "A client at %s was refused. %s", p->client.address, reason);
    return e;
}

struct sc_error *sc_thrift_refuse(struct sc_thrift_peer *p, const char *reason) {
    return sc_thrift_report_refusal(p, SC_ERR(LOGIN_REFUSED, {"reason", reason}));
}

static struct sc_error *set_name(struct sc_thrift_peer *p, char to[SC_USER_CHARS], struct sc_str name) {
    if (name.n >= SC_USER_CHARS)
        return sc_thrift_refuse(p, SC_F("the name is longer than %u bytes", SC_USER_CHARS - 1));
    if (name.n)
        memcpy(to, name.p, name.n);
    return NULL;
}

struct sc_error *sc_thrift_log_in(struct sc_thrift_client *client, struct sc_str name, struct sc_str password) {
    struct sc_thrift_peer *p = SC_CONTAINER_OF(client, struct sc_thrift_peer, client);
    const struct sc_thrift_options *o = &p->listener->options;
    if (sc_users_find(o->users, password, &client->user) &&
        (!name.n || sc_str_eqc(name, ANY_USER) || sc_str_eqc(name, client->user.name)))
        return sc_thrift_admit(p);
    if (o->users)
        return sc_thrift_refuse(p, "the password is not this user's token; `sparkc token --user NAME` creates one");
    if (o->keytab)
        return sc_thrift_refuse(p, "the server requires Kerberos");
    if (!p->is_admitted && !sc_peer_is_own_user(p->fd, &p->address))
        return sc_thrift_refuse(p,
                                "the server has no --users-file, so it accepts only its own user on its own machine");
    SC_TRY(set_name(p, client->user.name, name));
    return sc_thrift_admit(p);
}

struct sc_error *sc_thrift_new_acceptor(const struct sc_thrift_options *o, bool is_spnego, struct sc_sasl **ret) {
    const struct sc_sasl_options options = {SC_SASL_GSSAPI,
                                            .protections = o->http_path ? 0 : o->protections,
                                            .peer = "a client with Kerberos",
                                            .protection_setting = "hive.server2.thrift.sasl.qop",
                                            .principal = is_spnego ? o->spnego_principal : o->principal,
                                            .keytab = is_spnego ? o->spnego_keytab : o->keytab};
    return sc_sasl_new(&options, ret);
}

struct sc_error *sc_thrift_log_in_principal(struct sc_thrift_peer *p, struct sc_str principal, struct sc_str name) {
    p->client.user = (struct sc_user){SC_USER_KERBEROS};
    SC_TRY(set_name(p, p->client.user.credential, principal));
    SC_TRY(set_name(p, p->client.user.name, name));
    return sc_thrift_admit(p);
}
