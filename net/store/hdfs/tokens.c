#include "tokens.h"

#include "base/uri.h"
#include "hdfs.h"
#include "net/hadoop/credentials.h"
#include "net/loop/socket.h"
#include "user.h"

static const struct scheme {
    const char *name, *kind;
    uint16_t port;
} schemes[] = {{"hdfs", "HDFS_DELEGATION_TOKEN", 8020},
               {"webhdfs", "WEBHDFS delegation", 9870},
               {"swebhdfs", "SWEBHDFS delegation", 9871}};

struct endpoint {
    const struct scheme *scheme;
    const char *host;
    uint16_t port;
};

static struct endpoint endpoint_of(struct sc_remote_call *c) {
    const struct sc_uri uri = sc_uri_split(sc_text_printf(&c->text, "hdfs://%s/", c->client->authority));
    struct endpoint e = {schemes, sc_text_copy(&c->text, uri.host)};
    uint64_t port = 0;
    for (size_t i = 0; i < SC_COUNTOF(schemes); i++)
        e.scheme = sc_str_ieqc(sc_str_c(c->client->scheme), schemes[i].name) ? &schemes[i] : e.scheme;
    e.port = sc_text_number(uri.port, &port) && port <= UINT16_MAX ? (uint16_t)port : e.scheme->port;
    return e;
}

static const char *alias_of(struct sc_remote_call *c) {
    const struct endpoint e = endpoint_of(c);
    return sc_text_printf(&c->text, "sparkc:%s://%s:%u", e.scheme->name, e.host, e.port);
}

/* The name under which a NodeManager looks the token up, and by which the ResourceManager finds its NameNode. */
static struct sc_error *name_service(struct sc_remote_call *c, const char **ret) {
    const struct endpoint e = endpoint_of(c);
    struct sc_addresses all;
    char name[SC_PEER_CHARS];
    size_t chosen = 0;
    if (sc_remote_setting(c->client, SC_F("dfs.ha.namenodes.%s", e.host))) {
        *ret = sc_text_printf(&c->text, "ha-%s:%s", e.scheme->name, e.host);
        return NULL;
    }
    *ret = sc_text_printf(&c->text, "%s:%u", e.host, e.port);
    if (sc_setting_is_false(sc_remote_setting(c->client, "hadoop.security.token.service.use_ip")))
        return NULL;
    SC_TRY(sc_resolve(e.host, e.port, false, &all));
    for (size_t i = all.n; i--;) /* Java prefers IPv4 */
        chosen = all.v[i].addr.ss_family == AF_INET ? i : chosen;
    if (all.n)
        *ret = sc_text_copy(&c->text, sc_str_c(sc_address_name(name, &all.v[chosen])));
    return NULL;
}

/* Only a renewal tells how long a token lasts without the next one. */
static struct sc_error *ask_expiry(struct sc_remote_call *c, const char *text, int64_t *ret_ms) {
    const char *query =
        sc_text_printf(&c->text, "op=RENEWDELEGATIONTOKEN&token=%s", sc_text_encode(&c->text, sc_str_c(text)));
    json_t *body = NULL;
    SC_TRY(sc_namenode_negotiate(c, "PUT", query, &body));
    *ret_ms = json_integer_value(json_object_get(body, "long"));
    json_decref(body);
    return NULL;
}

struct sc_error *sc_hdfs_issue_token(struct sc_remote_call *c, const char *renewer, struct sc_arena *a,
                                     struct sc_delegation *ret) {
    const char *text = NULL;
    const char *service = NULL;
    int64_t issued_ms = 0;
    int64_t expires_ms = 0;
    SC_TRY(sc_namenode_token(c, renewer, &text));
    Hadoop__Token *token = sc_hadoop_token_from_text(a, sc_str_c(text));
    if (!token || !sc_hadoop_token_dates(token, &issued_ms, &expires_ms))
        return sc_store_call_invalid_response(c);
    if (!renewer)
        SC_TRY(ask_expiry(c, text, &expires_ms));
    if (expires_ms <= issued_ms)
        return sc_store_call_invalid_response(c);
    SC_TRY(name_service(c, &service));
    token->kind = sc_hadoop_chars(endpoint_of(c).scheme->kind);
    SC_TRY_ALLOC(token->service = sc_arena_strdup(a, service));
    SC_TRY_ALLOC(ret->credential = sc_hadoop_credential(a, alias_of(c), token));
    ret->life_ms = expires_ms - issued_ms;
    return NULL;
}

const char *sc_hdfs_issued_token(struct sc_remote_call *c, struct sc_str file) {
    const Hadoop__Credentials *all = sc_hadoop_parse_credentials(&c->text.mem, file);
    const char *alias = alias_of(c);
    for (size_t i = 0; all && i < all->n_tokens; i++)
        if (all->tokens[i]->token && sc_str_ieqc(sc_str_c(all->tokens[i]->alias), alias))
            return sc_hadoop_token_text(&c->text, all->tokens[i]->token);
    return NULL;
}
