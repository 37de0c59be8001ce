#include "run.h"

#include <errno.h>
#include <signal.h>
#include <sodium.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "executor.h"
#include "managed.h"
#include "net/block/block.h"
#include "net/rpc/rpc.h"
#include "roles/common/conf/conf.h"
#include "roles/common/proto/release.h"
#include "roles/common/proto/start.h"
#include "net/store/store.h"
#include "roles/common/storage/storage.h"

struct process {
    struct sc_arena mem;
    Sc__ExecutorStart *start;
    struct sc_keyring *keys;
    struct sc_loop *loop;
    struct sc_watch *lifeline;
    struct sc_block_client *blocks;
    struct sc_memory *memory;
    struct sc_executor *executor;
    struct sc_stores *stores;
    struct sc_shared_counters counters;
    struct sc_managed *managed; /* NULL: a worker started it */
    struct sc_timer *deadline;  /* of decommissioning, once that has begun */
    struct sc_timer *heartbeat;
    struct sc_error *why; /* it ends for */
};

static void stop(struct process *p, struct sc_error *why) {
    if (p->why)
        sc_error_free(why);
    else
        p->why = why;
    sc_loop_stop(p->loop);
}

static void on_deadline(void *arg) { stop(arg, NULL); }

static void on_signal(void *arg, int signum) {
    struct process *p = arg;
    if (p->deadline && signum != SIGINT) return;
    const sc_ms allowed = signum == SIGINT ? 0 : sc_executor_decommission(p->executor);
    if (allowed && (p->deadline = sc_timer_new(p->loop, on_deadline, p)))
        sc_timer_start(p->deadline, allowed, 0);
    else
        stop(p, NULL);
}

/* Nothing is ever sent on it: readable means that the worker is gone, or wants us to stop. */
static void on_lifeline(void *arg, int events) {
    (void)events;
    stop(arg, NULL);
}

static void on_closed(void *arg, struct sc_error *why) { stop(arg, why); }

static void on_heartbeat(void *arg) { sc_executor_heartbeat(((struct process *)arg)->executor); }

static const struct sc_link_events *on_opened(void *arg, struct sc_link *l, const struct sc_rpc_hello *peer) {
    struct process *p = arg;
    if (strcmp(peer->role, "driver") != 0) return NULL;
    l->user = p->executor;
    sc_executor_attach(p->executor, l); /* at once: the driver may close the link with its next frame */
    sc_timer_start(p->heartbeat, SC_EXECUTOR_HEARTBEAT_MS, SC_EXECUTOR_HEARTBEAT_MS);
    return &sc_executor_events;
}

static void on_failed(void *arg, struct sc_error *why) {
    const struct process *p = arg;
    const char *driver = SC_F("the driver at %s from the %s at %s", p->start->launch->driver->host, p->managed ? "executor" : "worker",
                              p->start->blocks->host);
    const char *remedy = "check the firewall, or set spark.driver.host to an address that the cluster's machines can reach";
    if (why->cls == SC_E_UNREACHABLE)
        why = sc_error_because(SC_ERR(UNREACHABLE, {"peer", driver}, {"reason", remedy}), why);
    stop(arg, why);
}

static const char **terminated(struct sc_arena *a, char **v, size_t n) {
    const char **r = SC_NEW_N(a, const char *, n + 1);
    for (size_t i = 0; r && i < n; i++) r[i] = v[i];
    return r;
}

/* ROOT/APP/scratch-N: the worker removes it when we have ended. */
static struct sc_error *make_scratch(const char *path) {
    char app[4096];
    snprintf(app, sizeof app, "%.*s", (int)(strrchr(path, '/') - path), path);
    if ((mkdir(app, 0770) && errno != EEXIST) || (mkdir(path, 0770) && errno != EEXIST))
        return SC_ERR(IO, {"action", "create the directory"}, {"path", path}, {"reason", strerror(errno)});
    return NULL;
}

static struct sc_error *make_executor(struct process *p) {
    const Sc__ExecutorStart *s = p->start;
    const Sc__LaunchExecutor *l = s->launch;
    const char **roots = terminated(&p->mem, s->shuffle_roots, s->n_shuffle_roots), **dirs = terminated(&p->mem, s->scratch_dirs, s->n_scratch_dirs);
    if (!roots || !dirs) return sc_error_no_memory();
    for (size_t i = 0; dirs[i]; i++) SC_TRY(make_scratch(dirs[i]));
    SC_TRY(sc_stores_new(&(struct sc_stores_options){sc_storage_local(), dirs[0] ? dirs[0] : "/tmp", sc_memory_limit(p->memory)}, &p->stores));
    const struct sc_executor_options o = {
        .loop = p->loop, .storage = sc_stores_root(p->stores), .memory = p->memory, .local_dirs = dirs, .host = s->host, .blocks_host = s->blocks->host,
        .blocks_port = (uint16_t)s->blocks->port, .id = l->executor_id, .slots = SC_MAX(l->resources->cores, 1u), .epoch = l->epoch,
        .shuffle = {.app_id = l->app_id, .storage_id = s->storage_id, .roots = roots, .n_roots = s->n_shuffle_roots, .local_dirs = dirs, .remote = {sc_block_fetch_with, p->blocks}},
        .shared_counters = &p->counters, .log_server = s->web, .closed = on_closed, .arg = p};
    return sc_executor_new(&o, &p->executor);
}

static struct sc_error *connect_driver(struct process *p) {
    const Sc__LaunchExecutor *l = p->start->launch;
    unsigned char instance[16];
    struct sc_rpc_options o = {.loop = p->loop, .keys = p->keys, .hello = {.role = "executor", .version = SC_PROTOCOL_VERSION}};
    snprintf(o.hello.name, sizeof o.hello.name, "%s/%u", l->app_id, l->executor_id);
    randombytes_buf(instance, sizeof instance);
    sodium_bin2hex(o.hello.instance, sizeof o.hello.instance, instance, sizeof instance);
    return sc_rpc_connect(&o, l->driver->host, (uint16_t)l->driver->port, on_opened, on_failed, p);
}

/* 0: the default. */
static sc_ms unreachable_ms(const Sc__LaunchExecutor *l) {
    int64_t ms = 0;
    for (size_t i = 0; i < l->n_conf; i++)
        if (!strcmp(l->conf[i]->key, sc_conf_info(SC_K_SHUFFLE_UNREACHABLE)->key) && sc_parse_ms(sc_str_c(l->conf[i]->value), 1000, &ms)) return ms;
    return 0;
}

static struct sc_error *start(struct process *p) {
    if (sodium_init() < 0) return SC_ERR(IO, {"action", "start"}, {"path", "libsodium"}, {"reason", "initialization failed"});
    SC_TRY(sc_loop_new(&p->loop));
    SC_TRY(sc_loop_signal(p->loop, SIGTERM, on_signal, p));
    SC_TRY(sc_loop_signal(p->loop, SIGINT, on_signal, p));
    SC_TRY(sc_loop_signal(p->loop, SIGPWR, on_signal, p)); /* Spark's signal for decommissioning */
    SC_TRY(sc_is_managed() ? sc_managed_start(&p->mem, &p->managed, &p->start) : sc_start_read(&p->mem, SC_START_MESSAGE_FD, &p->start));
    const Sc__LaunchExecutor *l = p->start->launch;
    if (!l || !l->resources || !l->driver || !p->start->blocks || l->app_key.len != SC_KEY_BYTES)
        return SC_ERR(PROTOCOL, {"peer", "the worker"}, {"reason", "the startup message is incomplete"});
    /* The worker's files may have been replaced since it started. */
    if (l->driver_release[0]) SC_TRY(sc_release_check(l->driver_release, SC_VERSION, "this executor"));
    SC_TRY_ALLOC(p->heartbeat = sc_timer_new(p->loop, on_heartbeat, p));
    SC_TRY(sc_keyring_of(l->app_key.data, &p->keys));
    sodium_memzero(l->app_key.data, l->app_key.len);
    if (!p->managed) {
        SC_TRY_ALLOC(p->lifeline = sc_watch_new(p->loop, SC_START_LIFELINE_FD, on_lifeline, p));
        sc_watch_set(p->lifeline, SC_READABLE);
    }
    const struct sc_block_client_options blocks = {.keys = p->keys, .unreachable_ms = unreachable_ms(l)};
    SC_TRY(sc_block_client_new(&blocks, &p->blocks));
    SC_TRY(sc_memory_new((size_t)l->resources->memory, &p->memory));
    sc_memory_bound_process(p->memory);
    SC_TRY(make_executor(p));
    return connect_driver(p);
}

struct sc_error *sc_executor_run(void) {
    struct process p = {0};
    sc_shared_counters_map(SC_START_PAGE_FD, SC_START_TABLE_FD, &p.counters); /* before these numbers are used again */
    struct sc_error *e = start(&p);
    if (!e) {
        sc_loop_run(p.loop);
        e = p.why;
    }
    if (p.executor) sc_executor_stop(p.executor);
    sc_managed_stop(p.managed); /* while the loop still catches SIGTERM, which would leave the directories behind */
    sc_watch_free(p.lifeline);
    sc_timer_free(p.deadline);
    sc_timer_free(p.heartbeat);
    sc_loop_free(p.loop);
    if (p.why != e) sc_error_free(p.why); /* of a link that closed with the loop */
    sc_executor_free(p.executor);
    sc_stores_free(p.stores);
    sc_block_client_free(p.blocks);
    sc_memory_free(p.memory);
    sc_shared_counters_unmap(&p.counters);
    sc_keyring_unref(p.keys);
    sc_arena_free(&p.mem);
    return e;
}
