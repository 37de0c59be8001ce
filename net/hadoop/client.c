#include "client.h"

#include "net/loop/blocking.h"
#include "net/loop/loop.h"

#define ATTEMPT_MS_MIN 10000
#define ATTEMPT_MS_MAX 60000 /* Hadoop's ipc.ping.interval */
#define BACKOFF_MS_MIN 100
#define BACKOFF_MS_MAX 2000

void sc_hadoop_disconnect(struct sc_hadoop_client *c) {
    sc_hadoop_close(c->connection);
    c->connection = NULL;
}

struct sc_error *sc_hadoop_pause(const struct sc_hadoop_client *c, sc_ms duration_ms) {
    sc_sleep(duration_ms, c->cancel);
    return sc_cancel_check(c->cancel);
}

static struct sc_error *attempt(struct sc_hadoop_client *c, const struct sc_hadoop_call *call) {
    sc_ms limit_ms = SC_MIN(SC_MAX(c->retry_ms, (sc_ms)ATTEMPT_MS_MIN), (sc_ms)ATTEMPT_MS_MAX);
    const struct sc_hadoop_wait wait = {sc_now(sc_system_clock()) + limit_ms, c->cancel};
    struct sc_error *e = sc_cancel_check(c->cancel);
    if (!e && !c->connection)
        e = sc_hadoop_connect(&c->service, c->addresses[c->active], wait, &c->connection);
    if (!e)
        e = sc_hadoop_exchange(c->connection, call, wait);
    if (e)
        sc_hadoop_disconnect(c);
    return e;
}

static bool is_transient(const struct sc_error *e) {
    return e && (e->cls == SC_E_UNREACHABLE || sc_hadoop_threw(e, "StandbyException") ||
                 sc_hadoop_threw(e, "RetriableException") || sc_hadoop_threw(e, "NMNotYetReadyException"));
}

/* Tries each address once, beginning with the active one. */
static struct sc_error *attempt_all(struct sc_hadoop_client *c, const struct sc_hadoop_call *call) {
    bool was_connected = c->connection != NULL;
    struct sc_error *e = attempt(c, call);
    for (size_t tried = !was_connected; is_transient(e) && tried < c->n_addresses; tried++) {
        sc_error_free(e);
        if (tried) /* else the server may only have closed an idle connection */
            c->active = (c->active + 1) % c->n_addresses;
        e = attempt(c, call);
    }
    return e;
}

static struct sc_error *give_up(const struct sc_hadoop_client *c, struct sc_error *last) {
    return sc_error_because(SC_ERR(UNREACHABLE, {"peer", c->service.name}, {"reason", c->remedy}), last);
}

struct sc_error *sc_hadoop_call(struct sc_hadoop_client *c, const struct sc_hadoop_call *call) {
    sc_ms began = sc_now(sc_system_clock());
    for (sc_ms backoff_ms = BACKOFF_MS_MIN;; backoff_ms = SC_MIN(backoff_ms * 2, (sc_ms)BACKOFF_MS_MAX)) {
        char text[512];
        struct sc_error *e = attempt_all(c, call);
        if (!is_transient(e))
            return e;
        if (sc_now(sc_system_clock()) - began >= c->retry_ms)
            return give_up(c, e);
        sc_error_message(e, text, sizeof text);
        sc_error_free(e);
        if (backoff_ms == BACKOFF_MS_MIN)
            sc_warn(c->warner, "%s Retrying for %" PRId64 " s; %s.", text, c->retry_ms / 1000, c->remedy);
        SC_TRY(sc_hadoop_pause(c, backoff_ms));
    }
}
