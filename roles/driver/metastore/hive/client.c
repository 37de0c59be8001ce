#include "client.h"

#include <errno.h>

#include "net/store/trial/trial.h"
#include "net/loop/loop.h"
#include "net/loop/blocking.h"

enum { APPLICATION_MESSAGE = 1, APPLICATION_TYPE, TYPE_UNKNOWN_METHOD = 1 };

static struct sc_thrift_wait new_wait(const struct sc_metastore *m) {
    const struct sc_hive_client *c = m->client;
    return (struct sc_thrift_wait){sc_now(sc_system_clock()) + c->timeout_ms, m->env.cancel};
}

/* ---- connecting ---- */

/* The server then creates directories as that user. One that does not care answers with an exception. */
static struct sc_error *send_user(const struct sc_metastore *m, struct sc_thrift_connection *connection) {
    const struct sc_hive_client *c = m->client;
    struct sc_thrift_message reply;
    struct sc_buf b = {0};
    sc_thrift_put_string(&b, 1, sc_str_c(c->user));
    sc_thrift_begin_list(&b, 2, SC_TTYPE_STRING, 0);
    struct sc_error *e = b.failed ? sc_error_no_memory()
                                  : sc_thrift_call(connection, m->env.a, "set_ugi",
                                                   (struct sc_str){(const char *)b.p, b.n}, new_wait(m), &reply);
    sc_buf_free(&b);
    const char *reason = e && e->cls == SC_E_UNREACHABLE ? sc_error_param(e, SC_STR("reason")) : NULL;
    if (!reason || strcmp(reason, strerror(ECONNRESET)) != 0)
        return e;
    sc_error_free(e);
    return SC_ERR(
        UNREACHABLE, {"peer", m->name},
        {"reason", "it closes the connection at once; if it needs Kerberos, set hive.metastore.sasl.enabled"});
}

static struct sc_error *connect_to(const struct sc_metastore *m, const struct sc_hive_address *address,
                                   struct sc_thrift_connection **ret) {
    const struct sc_hive_client *c = m->client;
    struct sc_sasl_options sasl;
    const struct sc_thrift_server server = {address->host, address->port, m->name, c->is_framed,
                                            c->principal ? &sasl : NULL};
    if (c->principal)
        SC_TRY(sc_hive_sasl_options(m, address->host, &sasl));
    SC_TRY(sc_thrift_connect(&server, new_wait(m), ret));
    return c->sends_user ? send_user(m, *ret) : NULL;
}

/* ---- calling ---- */

static void take_reply(const struct sc_thrift_message *reply, struct sc_hive_call *call) {
    struct sc_thrift_value fields = reply->body, value;
    int16_t id = 0;
    if (reply->kind == SC_THRIFT_EXCEPTION) {
        const bool is_unknown = sc_thrift_integer(sc_thrift_get(fields, APPLICATION_TYPE)) == TYPE_UNKNOWN_METHOD;
        call->thrown = is_unknown ? SC_HIVE_UNKNOWN_METHOD : SC_HIVE_SERVER_ERROR;
        call->message = sc_thrift_string(sc_thrift_get(fields, APPLICATION_MESSAGE));
    } else if (sc_thrift_next_field(&fields, &id, &value) && id) {
        call->thrown = id > 0 ? id : SC_HIVE_SERVER_ERROR;
        call->message = sc_thrift_string(sc_thrift_get(value, 1));
    } else {
        call->result = sc_thrift_get(reply->body, 0);
    }
}

/* Takes over the connection. */
static struct sc_error *call_on(const struct sc_metastore *m, struct sc_thrift_connection *connection,
                                struct sc_hive_call *call) {
    const struct sc_hive_client *c = m->client;
    const struct sc_str arguments = {(const char *)call->arguments.p, call->arguments.n};
    struct sc_thrift_message reply;
    struct sc_error *e = sc_thrift_call(connection, m->env.a, call->method, arguments, new_wait(m), &reply);
    if (e) {
        sc_thrift_close(connection);
        return e;
    }
    take_reply(&reply, call);
    sc_hive_pool_give(m->env.pool, c->identity, connection);
    return NULL;
}

/* `address` NULL: on an idle connection, and without one nothing is sent. */
static struct sc_error *attempt(const struct sc_metastore *m, const struct sc_hive_address *address,
                                struct sc_hive_call *call, bool *ret_is_sent) {
    const struct sc_hive_client *c = m->client;
    struct sc_thrift_connection *connection = address ? NULL : sc_hive_pool_take(m->env.pool, c->identity);
    struct sc_error *e = address ? connect_to(m, address, &connection) : NULL;
    *ret_is_sent = !e && connection;
    if (*ret_is_sent)
        return call_on(m, connection, call);
    sc_thrift_close(connection);
    return e;
}

/* Another round does not mend credentials, and would multiply a timeout. */
static bool may_mend(const struct sc_error *e) {
    const char *reason = sc_error_param(e, SC_STR("reason"));
    return e->cls == SC_E_UNREACHABLE && reason && strcmp(reason, strerror(ETIMEDOUT)) != 0;
}

static struct sc_error *send_with_retries(const struct sc_metastore *m, struct sc_hive_call *call, bool *ret_is_sent) {
    const struct sc_hive_client *c = m->client;
    struct sc_error *e = attempt(m, NULL, call, ret_is_sent);
    for (int64_t round = 0;; round++) {
        for (size_t i = 0; i < c->addresses.n; i++) {
            if ((*ret_is_sent && (!e || call->is_change)) || (e && sc_cancelled(m->env.cancel)))
                return e;
            sc_error_free(e);
            e = attempt(m, &c->addresses.v[i], call, ret_is_sent);
        }
        if (!e || (*ret_is_sent && call->is_change) || round + 1 >= c->rounds || !may_mend(e))
            return e;
        sc_sleep(c->pause_ms, m->env.cancel);
    }
}

struct sc_error *sc_hive_send(const struct sc_metastore *m, struct sc_hive_call *call) {
    bool is_sent = false;
    call->result = (struct sc_thrift_value){0};
    call->thrown = 0;
    struct sc_error *e =
        call->arguments.failed || !call->action ? sc_error_no_memory() : sc_cancel_check(m->env.cancel);
    if (!e && call->is_change && (e = sc_trial_refuse(m->env.storage, SC_F("%s in %s", call->action, m->name)))) {
        sc_buf_free(&call->arguments);
        return e;
    }
    if (!e)
        e = send_with_retries(m, call, &is_sent);
    sc_buf_free(&call->arguments);
    if (!e)
        return NULL;
    if (sc_cancelled(m->env.cancel) && !(is_sent && call->is_change)) {
        sc_error_free(e);
        return sc_cancel_check(m->env.cancel);
    }
    return sc_metastore_failed(m, call->action, is_sent && call->is_change, e);
}

struct sc_error *sc_hive_check(const struct sc_metastore *m, const struct sc_hive_call *call) {
    return call->thrown ? sc_metastore_refused(m, call->action, call->message) : NULL;
}

struct sc_hive_call sc_hive_call_on(const struct sc_metastore *m, const char *method, const char *verb,
                                    struct sc_str database, struct sc_str table) {
    struct sc_hive_call call = {method, sc_metastore_action(m, verb, database, table)};
    sc_thrift_put_string(&call.arguments, 1, database);
    sc_thrift_put_string(&call.arguments, 2, table);
    return call;
}
