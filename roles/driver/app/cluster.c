/* Links with a master, workers and executors: who connects to whom, with which key. */
#include <sodium.h>

#include "private.h"

static struct sc_rpc_options rpc_options(struct sc_app *a, const struct sc_keyring *keys) {
    struct sc_rpc_options o = {.loop = a->loop, .keys = keys, .connect_ms = 5000, .traffic = &a->traffic};
    snprintf(o.hello.role, sizeof o.hello.role, "driver");
    snprintf(o.hello.name, sizeof o.hello.name, "%s", a->o.name);
    snprintf(o.hello.instance, sizeof o.hello.instance, "%s", a->instance);
    o.hello.version = SC_PROTOCOL_VERSION;
    return o;
}

static const struct sc_link_events *executor_opened(void *arg, struct sc_link *l, const struct sc_rpc_hello *peer) {
    struct sc_app *a = arg;
    uint64_t id;
    return strcmp(peer->role, "executor") == 0 ? sc_peers_add(&a->peers, l, &id) : NULL;
}

struct sc_error *sc_app_cluster_start(struct sc_app *a) {
    unsigned char instance[16];
    if (sodium_init() < 0) return SC_ERR(IO, {"action", "start"}, {"path", "libsodium"}, {"reason", "initialization failed"});
    randombytes_buf(a->app_key, sizeof a->app_key);
    randombytes_buf(instance, sizeof instance);
    sodium_bin2hex(a->instance, sizeof a->instance, instance, sizeof instance);
    SC_TRY(sc_keyring_of(a->app_key, &a->app_keys));
    /* The scheduler stops tasks that fetch from a frozen worker, but not the fetch of a result. */
    const sc_ms silent_ms = sc_conf_int(a->o.conf, SC_K_HEARTBEAT_TIMEOUT), unreachable_ms = sc_conf_int(a->o.conf, SC_K_SHUFFLE_UNREACHABLE);
    const struct sc_block_client_options blocks = {.keys = a->app_keys, .unreachable_ms = unreachable_ms, .idle_ms = SC_MAX(silent_ms, unreachable_ms)};
    SC_TRY(sc_block_client_new(&blocks, &a->blocks));
    a->o.shuffle.remote = (struct sc_block_fetch){sc_block_fetch_with, a->blocks};
    const struct sc_rpc_options o = rpc_options(a, a->app_keys);
    uint16_t port = (uint16_t)sc_conf_int(a->o.conf, SC_K_DRIVER_PORT);
    struct sc_error *e = sc_rpc_listen(&o, a->bind_host, port, executor_opened, a, &a->server, &a->port);
    return e && !port ? sc_app_listen_error(a, e) : e; /* with any port allowed, the address is at fault */
}

/* ---- the master ------------------------------------------------------------------------------------------------------- */

static const struct sc_link_events *master_opened(void *arg, struct sc_link *l, const struct sc_rpc_hello *peer) {
    struct sc_app *a = arg;
    uint64_t id;
    a->connecting = false;
    if (strcmp(peer->role, "master") != 0) return NULL;
    const struct sc_link_events *events = sc_peers_add(&a->peers, l, &id);
    if (!events) return NULL;
    a->search = (struct sc_master_search){0};
    pthread_mutex_lock(&a->lock);
    sc_error_free(a->master_error);
    a->master_error = NULL;
    pthread_mutex_unlock(&a->lock);
    sc_standalone_master_up(sc_core_backend(a->core), sc_when(sc_loop_clock(a->loop)), id);
    sc_loop_soon(a->loop, &a->flush);
    return events;
}

static void master_failed(void *arg, struct sc_error *why) {
    struct sc_app *a = arg;
    a->connecting = false;
    sc_master_search_failed(&a->search, sc_now(sc_loop_clock(a->loop)));
    const bool tries_next = a->search.failures % a->n_masters && !a->ending && why->cls != SC_E_CANCELLED; /* else at the next tick */
    pthread_mutex_lock(&a->lock);
    sc_error_free(a->master_error);
    a->master_error = why;
    a->key_refusals = why->cls == SC_E_PEER_KEY ? a->key_refusals + 1 : 0;
    pthread_mutex_unlock(&a->lock);
    if (tries_next) sc_app_master_tick(a);
}

void sc_app_master_tick(struct sc_app *a) {
    if (a->connecting || sc_standalone_has_master(sc_core_backend(a->core))) return;
    const struct sc_master_address *m = &a->masters[a->next_master++ % a->n_masters];
    struct sc_rpc_options o = rpc_options(a, a->o.keys);
    o.connect_ms = sc_master_connect_ms(&a->search, a->n_masters, sc_now(sc_loop_clock(a->loop)));
    o.idle_ms = sc_master_idle_ms(a->n_masters);
    struct sc_error *e = sc_rpc_connect(&o, m->host, m->port, master_opened, master_failed, a);
    if (e)
        master_failed(a, e);
    else
        a->connecting = true;
}

/* ---- workers: leases -------------------------------------------------------------------------------------------------- */

struct lease { /* a connection on its way */
    struct sc_app *app;
    char worker_id[128];
};

static const struct sc_link_events *worker_opened(void *arg, struct sc_link *l, const struct sc_rpc_hello *peer) {
    struct lease *w = arg;
    struct sc_app *a = w->app;
    uint64_t id;
    const struct sc_link_events *events = strcmp(peer->role, "worker") == 0 ? sc_peers_add(&a->peers, l, &id) : NULL;
    if (events) {
        sc_standalone_worker_up(sc_core_backend(a->core), sc_when(sc_loop_clock(a->loop)), w->worker_id, id);
        sc_loop_soon(a->loop, &a->flush);
    }
    free(w);
    return events;
}

static void worker_failed(void *arg, struct sc_error *why) {
    sc_error_free(why); /* the core asks again until the lease is lost */
    free(arg);
}

void sc_app_connect_worker(void *arg, const char *worker_id, const char *host, uint16_t port) {
    struct sc_app *a = arg;
    struct lease *w = calloc(1, sizeof *w);
    if (!w) return;
    w->app = a;
    snprintf(w->worker_id, sizeof w->worker_id, "%s", worker_id);
    const struct sc_rpc_options o = rpc_options(a, a->o.keys);
    struct sc_error *e = sc_rpc_connect(&o, host, port, worker_opened, worker_failed, w);
    if (e) worker_failed(w, e);
}
