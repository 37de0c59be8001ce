#include "request.h"

#include <time.h>

#include "net/rpc/rpc.h"
#include "roles/common/proto/master_url.h"

enum { RETRY_FOR_MS = 10000, RETRY_AFTER_MS = 200, ANSWER_MS = 120000, CANCEL_CHECK_MS = 100 };

/* One connection. */
struct exchange {
    const struct sc_manager_context *context;
    uint32_t type;
    const ProtobufCMessage *request;
    char peer[300];
    struct sc_loop *loop;
    sc_ms connect_ms, idle_ms, deadline;
    bool sent, done;
    bool may_retry; /* with `error` */
    struct sc_error *error;
    struct sc_submission *result;
};

/* The first outcome counts. */
static void finish(struct exchange *x, struct sc_error *e, bool may_retry) {
    if (x->done) {
        sc_error_free(e);
        return;
    }
    x->done = true;
    x->error = e;
    x->may_retry = may_retry;
}

static void on_lost(void *arg, struct sc_error *why) {
    struct exchange *x = arg;
    if (!why)
        why = SC_ERR(PEER_LOST, {"peer", x->peer}, {"reason", "the master closed the connection without responding"});
    if (x->sent && x->type == SC_MSG_SubmitDriver)
        finish(x,
               sc_error_because(SC_ERR(MANAGER, {"manager", "The standalone master"}, {"action", "confirm the driver"},
                                       {"reason", "check its status page before you submit it again"}),
                                why),
               false);
    else
        finish(x, why,
               sc_master_is_standby(why) ||
                   (why->cls != SC_E_PEER_KEY && why->cls != SC_E_PEER_REFUSED && why->cls != SC_E_CANCELLED));
    sc_loop_stop(x->loop);
}

static struct sc_error *read_application(struct exchange *x, const Sc__ApplicationStatus *status) {
    if ((uint32_t)status->state > SC_SUBMISSION_KILLED)
        return SC_ERR(PROTOCOL, {"peer", x->peer}, {"reason", "the answer has no valid state"});
    *x->result = (struct sc_submission){.state = (enum sc_submission_state)status->state, .exit_code = -1};
    snprintf(x->result->reason, sizeof x->result->reason, "%s", status->detail);
    return NULL;
}

static void on_answer(struct exchange *x, const Sc__DriverAnswer *answer) {
    if (answer->error)
        finish(x, sc_error_from_proto(answer->error), answer->recovering);
    else if (answer->application)
        finish(x, read_application(x, answer->application), false);
    else if (!sc_submission_from_proto(answer->driver, x->result))
        finish(x, SC_ERR(PROTOCOL, {"peer", x->peer}, {"reason", "the answer has no valid driver"}), false);
    else
        finish(x, NULL, false);
}

static void on_message(struct sc_link *l, uint32_t type, const void *bytes, size_t n) {
    struct exchange *x = l->user;
    struct sc_arena a = {0};
    ProtobufCMessage *message = NULL;
    if (x->done)
        return;
    struct sc_error *e = sc_msg_decode(&a, type, bytes, n, x->peer, &message);
    if (e)
        finish(x, e, false);
    else if (type == SC_MSG_DriverAnswer)
        on_answer(x, (const Sc__DriverAnswer *)message);
    sc_arena_free(&a);
    if (x->done)
        l->close(l);
}

static void on_closed(struct sc_link *l, struct sc_error *why) {
    on_lost(l->user, why);
}

static const struct sc_link_events *on_opened(void *arg, struct sc_link *l, const struct sc_rpc_hello *peer) {
    static const struct sc_link_events events = {on_message, on_closed};
    struct exchange *x = arg;
    l->user = x;
    if (strcmp(peer->role, "master") != 0) {
        on_lost(x, SC_ERR(PEER_REFUSED, {"peer", x->peer},
                          {"reason", SC_F("the peer's role is %s, not master", peer->role)}));
        return NULL;
    }
    x->sent = sc_msg_send(l, x->type, x->request);
    if (!x->sent)
        on_lost(x, SC_ERR(PEER_LOST, {"peer", x->peer}, {"reason", "the request cannot be sent"}));
    return &events;
}

static void on_time(void *arg) {
    struct exchange *x = arg;
    struct sc_error *e = sc_cancel_check(x->context->cancel);
    if (!e && sc_now(sc_system_clock()) >= x->deadline)
        e = SC_ERR(DEADLINE, {"peer", x->peer}, {"timeout", SC_F("%d s", ANSWER_MS / 1000)},
                   {"what", "the master does not answer"});
    if (e)
        on_lost(x, e);
}

/* The outcome is in `x`. */
static void run_exchange(struct exchange *x, const struct sc_keyring *keys, const struct sc_master_address *master) {
    struct sc_error *e = sc_loop_new(&x->loop);
    if (e) {
        finish(x, e, false);
        return;
    }
    const struct sc_rpc_options o = {.loop = x->loop,
                                     .keys = keys,
                                     .connect_ms = x->connect_ms,
                                     .idle_ms = x->idle_ms,
                                     .hello = {.role = "client", .name = "submit", .version = SC_PROTOCOL_VERSION}};
    struct sc_timer *timer = sc_timer_new(x->loop, on_time, x);
    snprintf(x->peer, sizeof x->peer, "%s:%u", master->host, master->port);
    x->deadline = sc_now(sc_system_clock()) + ANSWER_MS;
    e = timer ? sc_rpc_connect(&o, master->host, master->port, on_opened, on_lost, x) : sc_error_no_memory();
    if (e) {
        finish(x, e, false);
    } else {
        sc_timer_start(timer, CANCEL_CHECK_MS, CANCEL_CHECK_MS);
        sc_loop_run(x->loop);
    }
    sc_loop_free(x->loop);
}

struct sc_error *sc_standalone_request(const struct sc_manager_context *c, uint32_t type,
                                       const ProtobufCMessage *request, struct sc_submission *ret) {
    struct sc_master_address masters[SC_MASTERS_MAX];
    struct sc_keyring *keys = NULL;
    uint32_t n = 0;
    SC_TRY(sc_master_url_parse(c->master, "--master", masters, &n));
    SC_TRY(sc_keyring_default(sc_conf_str(c->conf, SC_K_KEY_FILE), &keys));
    const sc_ms until = sc_now(sc_system_clock()) + (n > 1 ? SC_MASTER_FAILOVER_WAIT_MS : RETRY_FOR_MS);
    struct sc_master_search search = {0};
    struct sc_error *e = NULL;
    for (uint32_t i = 0; !e; i++) {
        struct exchange x = {.context = c, .type = type, .request = request, .result = ret};
        x.connect_ms = sc_master_connect_ms(&search, n, sc_now(sc_system_clock()));
        x.idle_ms = sc_master_idle_ms(n);
        run_exchange(&x, keys, &masters[i % n]);
        e = x.error;
        if (!e || !x.may_retry || (i + 1 >= n && sc_now(sc_system_clock()) >= until))
            break;
        sc_error_free(e);
        sc_master_search_failed(&search, sc_now(sc_system_clock()));
        if ((i + 1) % n == 0)
            nanosleep(&(struct timespec){.tv_nsec = RETRY_AFTER_MS * 1000000L}, NULL);
        e = sc_cancel_check(c->cancel);
    }
    sc_keyring_unref(keys);
    return e;
}
