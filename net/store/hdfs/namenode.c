/* Reaching a cluster: its NameNodes' addresses, failover, authentication, and the redirection to DataNodes.
 *
 * With Kerberos only the request for a delegation token uses SPNEGO; all others, and executors, use the token. */
#include "base/uri.h"
#include "hdfs.h"
#include "net/loop/loop.h"
#include "net/sasl/kerberos.h"
#include "net/store/protection.h"
#include "tokens.h"
#include "user.h"

#define TOKEN_PREFIX "sparkc.hdfs.token."
#define TOKEN_USE_US (INT64_C(6) * 3600 * 1000000) /* a job that begins with it has most of the default day left */
#define TOKEN_FILE_USE_US INT64_C(2000000)
#define DATANODE_ATTEMPTS 10u /* after failures that are not known to pass */

/* ---- addresses ---- */

/* A wildcard address stands for the host of the file system's name. */
static void add_namenode(struct sc_remote_client *client, bool is_tls, const char *address, const char *host) {
    struct sc_hdfs *h = client->state;
    const char *port = address ? strrchr(address, ':') : NULL;
    if (!address || !strncmp(address, "0.0.0.0", strlen("0.0.0.0")))
        address = sc_text_printf(&client->text, "%.*s%s", (int)strcspn(host, ":"), host,
                                 port     ? port
                                 : is_tls ? ":9871"
                                          : ":9870");
    if (h->n_namenodes < SC_NAMENODES_MAX)
        h->namenodes[h->n_namenodes++] = sc_text_printf(&client->text, "%s://%s", is_tls ? "https" : "http", address);
}

static bool is_same_host(const char *a, const char *b) {
    return sc_str_ieq((struct sc_str){a, strcspn(a, ":")}, (struct sc_str){b, strcspn(b, ":")});
}

/* dfs.namenode.http-address describes the default file system; of another cluster it says nothing. */
static const char *configured_address(struct sc_remote_call *c, const char *key) {
    const struct sc_remote_client *client = c->client;
    const char *own = sc_remote_setting(client, SC_F("%s.%s", key, client->authority));
    const char *common = sc_remote_setting(client, key);
    const char *fallback = sc_remote_setting(client, "fs.defaultFS");
    const char *default_host = fallback && sc_uri_has_scheme(fallback) ? sc_uri_split(fallback).authority.p : "";
    bool is_default = !*default_host || *default_host == '/' ||
                      sc_str_ieq((struct sc_str){default_host, strcspn(default_host, ":/")},
                                 (struct sc_str){client->authority, strcspn(client->authority, ":")});
    return own ? own : common && (is_default || is_same_host(common, client->authority)) ? common : NULL;
}

/* The setting by which Hadoop's own protocols are encrypted; NULL: none. */
static const char *privacy_setting(const struct sc_remote_client *client) {
    static const char *const keys[] = {"hadoop.rpc.protection", "dfs.data.transfer.protection"};
    for (size_t i = 0; i < SC_COUNTOF(keys); i++)
        if (sc_str_ieqc(sc_str_c(sc_remote_setting(client, keys[i])), "privacy"))
            return keys[i];
    return sc_setting_is_true(sc_remote_setting(client, "dfs.encrypt.data.transfer")) ? "dfs.encrypt.data.transfer"
                                                                                      : NULL;
}

/* WebHDFS stands in for those protocols, so it must be encrypted where they would be. */
static struct sc_error *choose_tls(struct sc_remote_call *c, bool *ret) {
    struct sc_str policy = sc_str_c(sc_remote_setting(c->client, "dfs.http.policy"));
    const char *privacy = privacy_setting(c->client);
    *ret = sc_str_ieqc(policy, "HTTPS_ONLY") || (privacy && sc_str_ieqc(policy, "HTTP_AND_HTTPS"));
    if (*ret || !privacy)
        return NULL;
    return sc_store_call_fail(
        c, SC_E_STORAGE_SETTING,
        "%s asks for encryption, but WebHDFS, which serves hdfs://, has no TLS by dfs.http.policy; "
        "enable HTTPS there, or accept plain HTTP with a webhdfs:// path",
        privacy);
}

/* Hadoop's clients for hdfs:// and for webhdfs:// each have keys of their own. */
static struct sc_error *read_retries(struct sc_remote_call *c, bool is_web) {
    static const struct sc_retry_keys keys[] = {
        {"dfs.client.failover.max.attempts", "dfs.client.failover.sleep.base.millis",
         "dfs.client.failover.sleep.max.millis", 500, 15000},
        {"dfs.http.client.failover.max.attempts", "dfs.http.client.failover.sleep.base.millis",
         "dfs.http.client.failover.sleep.max.millis", 500, 15000},
    };
    struct sc_retry_policy *retries = &c->client->retries;
    SC_TRY(sc_retry_read_keys(c, sc_remote_setting, "", &keys[is_web], &retries->failed));
    retries->throttled = retries->failed;
    return NULL;
}

struct sc_error *sc_hdfs_open(struct sc_remote_call *c) {
    struct sc_remote_client *client = c->client;
    struct sc_hdfs *h = SC_NEW(&client->text.mem, struct sc_hdfs);
    SC_TRY_ALLOC(client->state = h);
    bool is_web = strcmp(client->scheme, "hdfs") != 0;
    bool is_tls = client->scheme[0] == 's';
    if (!is_web)
        SC_TRY(choose_tls(c, &is_tls));
    SC_TRY(sc_store_call_umask(c, &h->umask));
    if (sc_remote_variable(client, "HADOOP_PROXY_USER"))
        return sc_store_call_fail(
            c, SC_E_STORAGE_SETTING,
            "HADOOP_PROXY_USER asks for impersonation, which is not supported; unset it to act as yourself");
    const char *key = is_tls ? "dfs.namenode.https-address" : "dfs.namenode.http-address";
    struct sc_str ids = sc_str_c(sc_remote_setting(client, SC_F("dfs.ha.namenodes.%s", client->authority)));
    client->endpoint_setting =
        is_tls ? "dfs.namenode.https-address and HADOOP_CONF_DIR" : "dfs.namenode.http-address and HADOOP_CONF_DIR";
    client->credential_settings = "the path's permissions, and HADOOP_USER_NAME or the Kerberos ticket (kinit)";
    h->is_secured = sc_str_ieqc(sc_str_c(sc_remote_setting(client, "hadoop.security.authentication")), "kerberos");
    if (!*client->authority)
        return sc_store_call_fail(c, SC_E_STORAGE_SETTING, "it names no host, and fs.defaultFS is not of its scheme");
    for (struct sc_str id; sc_text_next(&ids, ',', &id);) {
        const char *suffix = sc_text_printf(&c->text, "%s." SC_STR_FMT, client->authority, SC_STR_ARG(id));
        const char *address = sc_remote_setting(client, SC_F("%s.%s", key, suffix));
        const char *rpc = sc_remote_setting(client, SC_F("dfs.namenode.rpc-address.%s", suffix));
        if (!address && !rpc)
            return sc_store_call_fail(c, SC_E_STORAGE_SETTING, "%s.%s is not set", key, suffix);
        add_namenode(client, is_tls, address, rpc ? rpc : address);
    }
    bool has_port = is_web && strchr(client->authority, ':');
    if (!h->n_namenodes)
        add_namenode(client, is_tls, has_port ? client->authority : configured_address(c, key), client->authority);
    return read_retries(c, is_web);
}

/* Of all threads that find one NameNode down, the first moves on. */
static void fail_over(struct sc_remote_call *c) {
    struct sc_hdfs *h = c->client->state;
    unsigned tried = c->endpoint;
    atomic_compare_exchange_strong(&h->active, &tried, tried + 1);
    if (c->retry == SC_RETRY_LATER && c->attempts < h->n_namenodes)
        c->retry = SC_RETRY_ELSEWHERE;
}

static const char *url_of(struct sc_remote_call *c, const struct sc_remote_operation *o, const char *identity) {
    struct sc_hdfs *h = c->client->state;
    c->endpoint = atomic_load(&h->active);
    return sc_text_printf(&c->text, "%s/webhdfs/v1/%s?%s%s", h->namenodes[c->endpoint % h->n_namenodes], o->resource,
                          o->query, identity);
}

/* ---- errors ---- */

static bool is(const char *exception, const char *name) {
    return exception && !strcmp(exception, name);
}

/* The only NameNode that is known, if it has never served, is more likely the wrong one than about to be active. */
static struct sc_error *fail_on_standby(struct sc_remote_call *c, const char *detail) {
    const struct sc_hdfs *h = c->client->state;
    fail_over(c);
    if (h->n_namenodes > 1 || atomic_load(&c->client->is_understood))
        return sc_store_call_fail(c, SC_E_STORAGE_FAILED, "%.300s", detail);
    c->retry = SC_RETRY_DOUBTFUL;
    return sc_store_call_fail(c, SC_E_STORAGE_FAILED,
                              "%.300s; name the active NameNode, or a name service with its dfs.ha.namenodes", detail);
}

static struct sc_error *judge_exception(struct sc_remote_call *c, const struct sc_remote_operation *o,
                                        bool is_namenode) {
    const struct sc_remote_response *r = &o->response;
    json_t *body = sc_json_of(r->body);
    const char *exception = sc_json_text(&c->text, json_object_get(body, "RemoteException"), "exception");
    const char *message = sc_json_text(&c->text, json_object_get(body, "RemoteException"), "message");
    json_decref(body);
    message = message ? message : "";
    const char *detail =
        exception ? sc_text_printf(&c->text, "%s: %.*s", exception, (int)strcspn(message, "\n"), message) : "";
    /* A standby NameNode wraps its exception when it is asked to check a token. */
    bool is_standby = is(exception, "StandbyException") || strstr(message, "StandbyException");
    if (is_standby || is(exception, "RetriableException") || is(exception, "SafeModeException") ||
        is(exception, "ConnectException") || is(exception, "BlockMissingException")) {
        c->retry = SC_RETRY_LATER;
        if (is_standby && is_namenode)
            return fail_on_standby(c, detail);
        return sc_store_call_fail(c, SC_E_STORAGE_FAILED, "%.300s", detail);
    }
    if (r->status == 400 &&
        (strstr(message, "\"user.name\"") || strstr(message, "does not belong to the domain ^[A-Za-z_]")))
        return sc_store_call_fail(c, SC_E_STORAGE_SETTING,
                                  "WebHDFS does not accept the user's name (%.300s); set HADOOP_USER_NAME, or "
                                  "dfs.webhdfs.user.provider.user.pattern on the NameNodes and DataNodes",
                                  detail);
    if (is(exception, "InvalidToken") || strstr(message, "InvalidToken")) {
        c->retry = SC_RETRY_CREDENTIAL;
        return sc_store_call_fail(c, SC_E_STORAGE_DENIED,
                                  "the delegation token has expired or is not valid; run kinit on the driver, "
                                  "or give --principal and --keytab to an application that outlives its tokens");
    }
    if (r->status == 401)
        atomic_store(&((struct sc_hdfs *)c->client->state)->is_secured, true);
    if (r->status == 404 && !exception)
        return sc_store_call_invalid_response(c);
    if (r->status == 403 && exception && !is(exception, "AccessControlException") &&
        !is(exception, "SecurityException"))
        return sc_store_call_fail(c, SC_E_STORAGE_FAILED, "%.300s", detail); /* the status of every IOException */
    return sc_store_call_fail_status(c, r, detail);
}

static struct sc_error *judge(struct sc_remote_call *c, const struct sc_remote_operation *o) {
    return sc_response_is_ok(&o->response) || o->response.status == 307 ? NULL : judge_exception(c, o, true);
}

/* ---- authentication ---- */

static struct sc_error *prepare_negotiation(struct sc_remote_call *c, const struct sc_remote_operation *o,
                                            struct sc_remote_request *request) {
    request->url = url_of(c, o, "");
    request->negotiates = true;
    return NULL;
}

static struct sc_error *judge_negotiation(struct sc_remote_call *c, const struct sc_remote_operation *o) {
    if (o->response.status != 401)
        return judge(c, o);
    return sc_store_call_fail(c, SC_E_STORAGE_DENIED,
                              "the cluster requires Kerberos, and no valid ticket was found; run kinit, "
                              "or give --principal and --keytab; for a driver on YARN, list the file system in "
                              "spark.kerberos.access.hadoopFileSystems");
}

struct sc_error *sc_namenode_negotiate(struct sc_remote_call *c, const char *method, const char *query,
                                       json_t **ret_body) {
    static const struct sc_protocol protocol = {prepare_negotiation, judge_negotiation, fail_over};
    struct sc_remote_operation o = {{method}, "", query, .expects = SC_DOCUMENT_JSON};
    SC_TRY(sc_store_call_send(c, &protocol, &o));
    *ret_body = o.json;
    return NULL;
}

struct sc_error *sc_namenode_token(struct sc_remote_call *c, const char *renewer, const char **ret) {
    const char *query = sc_text_printf(&c->text, "op=GETDELEGATIONTOKEN%s%s", renewer ? "&renewer=" : "",
                                       renewer ? sc_text_encode(&c->text, sc_str_c(renewer)) : "");
    json_t *body = NULL;
    SC_TRY(sc_namenode_negotiate(c, "GET", query, &body));
    *ret = sc_json_text(&c->text, json_object_get(body, "Token"), "urlString");
    json_decref(body);
    return *ret ? NULL
                : sc_store_call_fail(c, SC_E_STORAGE_SETTING,
                                     "the NameNode issued no delegation token; check hadoop.security.authentication");
}

static struct sc_error *negotiate(struct sc_remote_call *c, struct sc_credential *ret) {
    ret->expires_us = sc_when(sc_system_clock()).of_day + TOKEN_USE_US;
    return sc_namenode_token(c, NULL, &ret->token);
}

/* A token of the application's own outlasts the one that the driver sends with a job, since its file is replaced. */
static bool has_issued_token(struct sc_remote_call *c, const char *path, struct sc_credential *ret) {
    struct sc_str file;
    ret->token = sc_text_read_file(&c->text, path, &file) ? NULL : sc_hdfs_issued_token(c, file);
    if (ret->token)
        ret->expires_us = sc_when(sc_system_clock()).of_day + TOKEN_FILE_USE_US;
    return ret->token != NULL;
}

static struct sc_error *from_token_file(struct sc_remote_call *c, const char *path, struct sc_credential *ret) {
    const char *authority = c->client->authority;
    const char *host = sc_text_printf(&c->text, "%.*s", (int)strcspn(authority, ":"), authority);
    struct sc_str file;
    if (sc_text_read_file(&c->text, path, &file) || !sc_hadoop_find_token(&c->text, file, &host, 1, &ret->token))
        return sc_store_call_fail(c, SC_E_STORAGE_SETTING,
                                  "HADOOP_TOKEN_FILE_LOCATION does not name a valid file of tokens");
    return NULL;
}

/* A delegation token, or else a user's name as the id. */
static struct sc_error *find_credential(struct sc_remote_call *c, struct sc_credential *ret) {
    const struct sc_remote_client *client = c->client;
    const char *file = sc_kerberos_is_logged_in() ? NULL : sc_remote_variable(client, "HADOOP_TOKEN_FILE_LOCATION");
    if (file && has_issued_token(c, file, ret))
        return NULL;
    ret->token = sc_remote_setting(client, SC_F(TOKEN_PREFIX "%s", client->authority));
    if (!ret->token && file)
        SC_TRY(from_token_file(c, file, ret));
    if (ret->token)
        return NULL;
    if (atomic_load(&((struct sc_hdfs *)client->state)->is_secured))
        return negotiate(c, ret);
    ret->id = sc_remote_variable(client, "HADOOP_USER_NAME");
    ret->id = ret->id ? ret->id : sc_hadoop_user(&c->text);
    return NULL;
}

void sc_hdfs_delegate(struct sc_remote_call *c, struct sc_setting *ret) {
    struct sc_credential own;
    sc_credential_peek(c, &own);
    if (own.token)
        *ret = (struct sc_setting){sc_str_c(sc_text_printf(&c->text, TOKEN_PREFIX "%s", c->client->authority)),
                                   sc_str_c(own.token)};
    else
        *ret =
            (struct sc_setting){SC_STR(SC_ENVIRONMENT_PREFIX "HADOOP_USER_NAME"), sc_str_c(sc_hadoop_user(&c->text))};
}

/* ---- requests ---- */

static struct sc_error *prepare(struct sc_remote_call *c, const struct sc_remote_operation *o,
                                struct sc_remote_request *request) {
    struct sc_credential who;
    SC_TRY(sc_credential_get(c, find_credential, &who));
    request->url = url_of(c, o,
                          sc_text_printf(&c->text, "&%s=%s", who.token ? "delegation" : "user.name",
                                         sc_text_encode(&c->text, sc_str_c(who.token ? who.token : who.id))));
    return NULL;
}

static struct sc_error *send_to_namenode(struct sc_remote_call *c, const char *method, const char *query,
                                         struct sc_remote_response *ret, json_t **ret_body) {
    static const struct sc_protocol protocol = {prepare, judge, fail_over};
    struct sc_remote_operation o = {{method}, sc_text_encode_path(&c->text, c->key), query};
    o.expects = ret_body ? SC_DOCUMENT_JSON : SC_DOCUMENT_NONE;
    struct sc_error *e = sc_store_call_send(c, &protocol, &o);
    *ret = o.response;
    if (ret_body)
        *ret_body = o.json;
    return e;
}

struct sc_error *sc_namenode_ask(struct sc_remote_call *c, const char *method, const char *query, json_t **ret_body) {
    struct sc_remote_response r;
    return send_to_namenode(c, method, query, &r, ret_body);
}

/* Whatever goes wrong on one DataNode, another may do better. */
static struct sc_error *judge_datanode(struct sc_remote_call *c, const struct sc_remote_operation *o) {
    const struct sc_remote_response *r = &o->response;
    bool is_whole = !o->request.into || (r->transfer == SC_TRANSFER_DONE && r->received == o->request.capacity);
    struct sc_error *e = !sc_response_is_ok(r) ? judge_exception(c, o, false)
                         : is_whole            ? NULL
                                               : sc_store_call_fail(c, SC_E_STORAGE_FAILED,
                                                                    "a DataNode did not return the bytes that were requested");
    if (e && e->cls == SC_E_STORAGE_FAILED && c->retry == SC_RETRY_NEVER)
        c->retry = SC_RETRY_DOUBTFUL;
    return e;
}

static const char *host_of(struct sc_text *t, const char *url) {
    const struct sc_uri uri = sc_uri_split(url);
    return uri.scheme.p ? sc_text_encode(t, uri.host) : "";
}

struct sc_error *sc_datanode_send(struct sc_remote_call *c, const char *query, struct sc_remote_operation *o) {
    static const struct sc_protocol protocol = {.judge = judge_datanode,
                                                .endpoint_setting = "that DataNodes can be reached by name"};
    const char *excluded = "";
    struct sc_hdfs *h = c->client->state;
    struct sc_retries retries = sc_retry_begin(c);
    retries.doubtful_max = DATANODE_ATTEMPTS;
    retries.is_fenced = strcmp(o->request.method, "GET") != 0;
    for (uint32_t attempt = 1;; attempt++) {
        struct sc_remote_response r;
        const char *ask = *excluded ? sc_text_printf(&c->text, "%s&excludedatanodes=%s", query, excluded) : query;
        struct sc_error *e = send_to_namenode(c, o->request.method, ask, &r, NULL);
        if (e && e->cls == SC_E_STORAGE_FAILED && r.status && *excluded) { /* there is no other one */
            sc_error_free(e);
            excluded = "";
            e = send_to_namenode(c, o->request.method, query, &r, NULL);
        }
        SC_TRY(e);
        o->request.url = sc_text_copy(&c->text, sc_response_header(&r, "location"));
        if (r.status != 307 || !*o->request.url)
            return sc_store_call_fail(c, SC_E_STORAGE_SETTING,
                                      "the server does not redirect to a DataNode; HttpFS is not supported");
        e = sc_store_call_attempt(c, &protocol, o);
        if (o->response.status)
            atomic_store(&h->has_reached_datanode, true);
        else if (c->retry == SC_RETRY_LATER && !atomic_load(&h->has_reached_datanode))
            c->retry = SC_RETRY_DOUBTFUL;
        c->attempts = attempt;
        if (!sc_retry_again(c, &retries, &o->response, &e))
            return e;
        excluded =
            sc_text_printf(&c->text, "%s%s%s", excluded, *excluded ? "," : "", host_of(&c->text, o->request.url));
    }
}
