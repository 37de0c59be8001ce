#include "roster.h"

#include "roles/common/proto/release.h"
#include "roles/common/proto/web_url.h"

#define GONE_KEPT_MS 120000
#define EXPECTED_MS 60000 /* a request that has waited longer may never be met, so tasks do not wait for it */
#define SLOTS_MAX 4096u

struct sc_roster_entry *sc_roster_find(struct sc_roster *r, uint32_t id) {
    struct sc_roster_entry *x = r->by_id[id % SC_ROSTER_HINTS];
    if (x && x->id == id)
        return x;
    for (x = r->first; x && x->id != id;)
        x = x->next;
    r->by_id[id % SC_ROSTER_HINTS] = x;
    return x;
}

struct sc_roster_entry *sc_roster_find_registered(struct sc_roster *r, uint64_t peer) {
    struct sc_roster_entry *x = r->by_peer[peer % SC_ROSTER_HINTS];
    if (x && x->peer == peer && x->phase == SC_EXECUTOR_UP)
        return x;
    for (x = r->first; x && (x->peer != peer || x->phase != SC_EXECUTOR_UP);)
        x = x->next;
    r->by_peer[peer % SC_ROSTER_HINTS] = x;
    return x;
}

static void count_expected(struct sc_roster *r) {
    uint32_t n = 0;
    for (const struct sc_roster_entry *x = r->first; x; x = x->next)
        n += x->phase == SC_EXECUTOR_GRANTED && r->now.ms - x->since < EXPECTED_MS;
    sc_sched_expect(r->sched, n);
}

static void set_phase(struct sc_roster *r, struct sc_roster_entry *x, enum sc_executor_phase phase) {
    x->phase = phase;
    x->since = x->active = r->now.ms;
    count_expected(r);
}

struct sc_roster_entry *sc_roster_grant(struct sc_roster *r, uint32_t id) {
    struct sc_roster_entry **at = &r->first;
    while (*at && (*at)->id != id)
        at = &(*at)->next;
    if (*at)
        return *at;
    struct sc_roster_entry *x = *at = calloc(1, sizeof *x);
    if (!x)
        return NULL;
    x->id = id;
    r->next_executor = SC_MAX(r->next_executor, id + 1);
    set_phase(r, x, SC_EXECUTOR_GRANTED);
    return x;
}

static void send_shutdown(struct sc_roster *r, uint64_t peer, const char *reason) {
    Sc__ExecutorShutdown m = SC__EXECUTOR_SHUTDOWN__INIT;
    m.epoch = r->epoch;
    m.reason = (char *)(uintptr_t)reason;
    sc_outbox_send(&r->out, peer, SC_MSG_ExecutorShutdown, &m.base);
}

static struct sc_roster_entry *find_expected(struct sc_roster *r, const Sc__RegisterExecutor *m) {
    if (!m->slots || m->slots > SLOTS_MAX || !m->blocks || m->blocks->port > UINT16_MAX ||
        strcmp(m->app_id, r->app_id) != 0)
        return NULL;
    /* An executor can be faster than the master's word. */
    struct sc_roster_entry *x =
        r->backend->ops->grants_first ? sc_roster_find(r, m->executor_id) : sc_roster_grant(r, m->executor_id);
    return x && x->phase == SC_EXECUTOR_GRANTED ? x : NULL;
}

void sc_roster_register(struct sc_roster *r, uint64_t peer, const Sc__RegisterExecutor *m) {
    struct sc_roster_entry *x = find_expected(r, m);
    if (!x) {
        send_shutdown(r, peer, "the driver does not expect this executor");
        sc_outbox_close(&r->out, peer);
        return;
    }
    x->peer = peer;
    struct sc_error *mismatch =
        sc_release_check(SC_VERSION, m->release, SC_F("executor %" PRIu32 " on %.200s", x->id, m->host));
    if (mismatch) { /* its replacement would be the same */
        sc_roster_release(r, x, sc_error_param(mismatch, SC_STR("reason")));
        sc_roster_abort(r, mismatch);
        return;
    }
    x->slots = m->slots;
    snprintf(x->host, sizeof x->host, "%s", m->host);
    snprintf(x->storage_id, sizeof x->storage_id, "%s", m->storage_id);
    set_phase(r, x, SC_EXECUTOR_UP);
    Sc__ExecutorRegistered ok = SC__EXECUTOR_REGISTERED__INIT;
    ok.epoch = r->epoch;
    ok.decommission_ms = (uint32_t)r->decommission_ms;
    ok.release = (char *)SC_VERSION;
    if (r->cipher)
        ok.io_key = (ProtobufCBinaryData){sizeof r->cipher->key, (uint8_t *)(uintptr_t)r->cipher->key};
    sc_outbox_send(&r->out, peer, SC_MSG_ExecutorRegistered, &ok.base);
    char urls[2][SC_LOG_URL_CHARS];
    struct sc_executor_info info = {r->executor_memory};
    if (m->log_server) {
        info.stdout_url = sc_log_url(m->log_server, r->app_id, x->id, "stdout", urls[0]);
        info.stderr_url = sc_log_url(m->log_server, r->app_id, x->id, "stderr", urls[1]);
    }
    const struct sc_sched_executor e = {.id = x->id,
                                        .slots = x->slots,
                                        .host = m->host,
                                        .storage_id = x->storage_id,
                                        .blocks_host = m->blocks->host,
                                        .blocks_port = (uint16_t)m->blocks->port,
                                        .roots = m->shuffle_roots,
                                        .n_roots = m->n_shuffle_roots,
                                        .info = &info};
    struct sc_error *error = sc_sched_executor_up(r->sched, r->now.ms, &e);
    if (error) {
        sc_error_free(error);
        sc_roster_release(r, x, "the driver is out of memory");
    }
}

void sc_roster_lose(struct sc_roster *r, struct sc_roster_entry *x, const char *reason, bool at_fault) {
    const bool was_up = x->phase == SC_EXECUTOR_UP;
    x->blamed = was_up && at_fault && !x->is_draining;
    set_phase(r, x, SC_EXECUTOR_GONE);
    sc_outbox_close(&r->out, x->peer);
    x->peer = 0;
    if (!was_up)
        return;
    sc_sched_executor_down(r->sched, r->now.ms, x->id, reason, x->blamed);
    if (r->backend->ops->executors_serve_blocks)
        sc_sched_retire_storage(r->sched, r->now.ms, x->storage_id);
}

void sc_roster_forgive(struct sc_roster *r, struct sc_roster_entry *x) {
    if (x->blamed)
        sc_sched_executor_forgive(r->sched, x->id);
    x->blamed = false;
}

void sc_roster_release(struct sc_roster *r, struct sc_roster_entry *x, const char *reason) {
    send_shutdown(r, x->peer, reason);
    sc_roster_lose(r, x, reason, false);
    if (r->backend->ops->release)
        r->backend->ops->release(r->backend, x->id);
}

void sc_roster_abort(struct sc_roster *r, struct sc_error *why) {
    sc_sched_abort(r->sched, r->now.ms, sc_error_copy(why));
    r->aborted(r->arg, why);
}

void sc_roster_broadcast(struct sc_roster *r, uint32_t type, const ProtobufCMessage *m) {
    for (const struct sc_roster_entry *x = r->first; x; x = x->next)
        if (x->phase == SC_EXECUTOR_UP)
            sc_outbox_send(&r->out, x->peer, type, m);
}

static void remove_entry(struct sc_roster *r, struct sc_roster_entry **at) {
    struct sc_roster_entry *x = *at;
    *at = x->next;
    r->by_id[x->id % SC_ROSTER_HINTS] = NULL;
    for (size_t i = 0; i < SC_ROSTER_HINTS; i++)
        if (r->by_peer[i] == x)
            r->by_peer[i] = NULL;
    free(x);
}

/* The kernel of a frozen process keeps its connections open. A task may be the cause, as of a crash. */
static void check_heartbeat(struct sc_roster *r, struct sc_roster_entry *x) {
    x->silent_ms += SC_ROSTER_TICK_MS;
    if (x->silent_ms <= r->heartbeat_timeout_ms)
        return;
    const char *reason =
        SC_F("it sent no heartbeat for %" PRId64 " s (spark.sparkc.heartbeatTimeout)", r->heartbeat_timeout_ms / 1000);
    sc_warn(r->warner, "Executor %" PRIu32 "%s%s was removed: %s.", x->id, x->worker_id[0] ? " on " : "", x->worker_id,
            reason);
    sc_roster_lose(r, x, reason, !x->is_cut_off);
    if (r->backend->ops->release)
        r->backend->ops->release(r->backend, x->id);
}

void sc_roster_tick(struct sc_roster *r) {
    for (struct sc_roster_entry *x = r->first; x && r->heartbeat_timeout_ms; x = x->next)
        if (x->phase == SC_EXECUTOR_UP)
            check_heartbeat(r, x);
    count_expected(r);
    for (struct sc_roster_entry **at = &r->first; *at;) {
        if ((*at)->phase == SC_EXECUTOR_GONE && r->now.ms - (*at)->since >= GONE_KEPT_MS)
            remove_entry(r, at);
        else
            at = &(*at)->next;
    }
}

void sc_roster_clear(struct sc_roster *r) {
    while (r->first) {
        struct sc_roster_entry *x = r->first;
        r->first = x->next;
        free(x);
    }
    sc_outbox_free(&r->out);
}
