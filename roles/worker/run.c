#include "run.h"

#include <limits.h>
#include <signal.h>
#include <sys/sysinfo.h>
#include <time.h>
#include <unistd.h>

#include "blocks.h"
#include "cleanup.h"
#include "driver_launch.h"
#include "launcher.h"
#include "logs.h"
#include "metering.h"
#include "metrics/prometheus/servlets.h"
#include "net/daemon/daemon.h"
#include "net/gossip/node.h"
#include "net/rpc/rpc.h"
#include "net/secure/driver_key.h"
#include "roles/common/conf/machine.h"
#include "roles/common/proto/master_url.h"
#include "roles/common/shuffle/shuffle_files.h"
#include "storage.h"
#include "worker.h"

struct role {
    struct sc_worker_run o;
    struct sc_daemon d;
    struct sc_master_address masters[SC_MASTERS_MAX];
    uint32_t n_masters;
    struct sc_storage storage;
    struct sc_shuffle_service *blocks;
    struct sc_launcher *launcher;
    struct sc_metering metering;
    struct sc_cleanup cleanup;
    struct sc_registry metrics;
    struct sc_process process;
    struct sc_rpc_traffic traffic;
    struct sc_worker *w;
    struct sc_peers peers;
    struct sc_rpc_server *server;
    struct sc_rpc_hello hello;
    struct sc_node *node;
    struct sc_site web;
    struct sc_timer *timer;
    struct sc_hook flush;
    char program[PATH_MAX];
    bool storage_open, registered, complained, met_standby, stopped, leaves_late;
    struct sc_master_search search;
};

static struct sc_when now(const struct role *r) { return sc_when(sc_loop_clock(r->d.loop)); }

/* ---- the master --------------------------------------------------------------------------------------------------------- */

static struct sc_rpc_options rpc_options(struct role *r) {
    return (struct sc_rpc_options){.loop = r->d.loop, .keys = r->d.keys, .hello = r->hello, .connect_ms = 5000, .traffic = &r->traffic};
}

static const struct sc_link_events *master_opened(void *arg, struct sc_link *l, const struct sc_rpc_hello *peer) {
    struct role *r = arg;
    uint64_t id;
    const struct sc_link_events *events = strcmp(peer->role, "master") == 0 ? sc_peers_add(&r->peers, l, &id) : NULL;
    r->search = (struct sc_master_search){0};
    if (events && peer->gossip_port && peer->gossip_port <= 65535) sc_node_join(r->node, r->masters[sc_worker_master(r->w)].host, (uint16_t)peer->gossip_port);
    if (events)
        sc_worker_opened(r->w, now(r), id);
    else
        sc_worker_unreachable(r->w, now(r));
    sc_loop_soon(r->d.loop, &r->flush);
    return events;
}

static void master_failed(void *arg, struct sc_error *why) {
    struct role *r = arg;
    bool *said = sc_master_is_standby(why) ? &r->met_standby : &r->complained;
    sc_master_search_failed(&r->search, now(r).ms);
    if (!*said) /* once: it goes on trying */
        sc_daemon_say_error(&r->d, said == &r->met_standby ? "looking for the leading master" : "cannot connect to a master, retrying", why);
    else
        sc_error_free(why);
    *said = true;
    sc_worker_unreachable(r->w, now(r));
    sc_loop_soon(r->d.loop, &r->flush);
}

static void connect_master(struct role *r, uint32_t i) {
    struct sc_rpc_options o = rpc_options(r);
    o.connect_ms = sc_master_connect_ms(&r->search, r->n_masters, now(r).ms);
    o.idle_ms = sc_master_idle_ms(r->n_masters);
    struct sc_error *e = sc_rpc_connect(&o, r->masters[i].host, r->masters[i].port, master_opened, master_failed, r);
    if (e) master_failed(r, e);
}

/* ---- executors ---------------------------------------------------------------------------------------------------------- */

/* spark.executorEnv.NAME = VALUE becomes NAME=VALUE. */
static const char *const *environment(struct sc_arena *a, const Sc__LaunchExecutor *l) {
    const struct sc_str prefix = SC_STR("spark.executorEnv.");
    const char **env = SC_NEW_N(a, const char *, l->n_conf + 1);
    size_t n = 0;
    for (size_t i = 0; env && i < l->n_conf; i++) {
        const char *key = l->conf[i]->key;
        if (sc_str_starts(sc_str_c(key), prefix) && key[prefix.n] && !strchr(key, '=')) env[n++] = sc_arena_printf(a, "%s=%s", key + prefix.n, l->conf[i]->value);
    }
    return env;
}

static void launch(struct role *r, const struct sc_worker_order *o) {
    struct sc_arena a = {0};
    ProtobufCMessage *m = NULL;
    struct sc_error *e = sc_msg_decode(&a, SC_MSG_ExecutorStart, o->start, o->start_bytes, "ourselves", &m);
    char *name = sc_arena_printf(&a, "%s/%" PRIu32, o->app_id, o->executor_id), *dir = name ? sc_arena_printf(&a, "%s/%s", r->storage.work_dir, name) : NULL;
    struct sc_launch what = {.child = o->child, .dir = dir, .start = o->start, .start_bytes = o->start_bytes, .meter = r->metering.meter,
                             .argv = (const char *const[]){r->program, "executor", name, NULL}};
    if (!e && dir) what.env = environment(&a, ((Sc__ExecutorStart *)m)->launch);
    if (!e && !(what.env && sc_launcher_start(r->launcher, &what))) e = sc_error_no_memory();
    if (e) sc_worker_ended(r->w, now(r), o->child, 0, e);
    sc_arena_free(&a);
}

static void launch_driver(struct role *r, const struct sc_worker_order *o) {
    const struct sc_driver_launch l = {&r->o, r->d.keys, r->program, r->storage.work_dir, r->launcher};
    sc_daemon_say(&r->d, "launching %s", o->app_id);
    struct sc_error *e = sc_driver_launch(&l, o);
    if (e) sc_worker_ended(r->w, now(r), o->child, 0, e);
}

static void on_running(void *arg, uint64_t child, int pid) {
    struct role *r = arg;
    sc_daemon_say(&r->d, "started %s process %d", sc_worker_is_driver(r->w, child) ? "driver" : "executor", pid);
    sc_worker_running(r->w, now(r), child);
    sc_peers_flush(&r->peers);
}

static void on_last_error(void *arg, uint64_t child, const char *text) {
    struct role *r = arg;
    sc_daemon_say(&r->d, "%s failed: %s", sc_worker_is_driver(r->w, child) ? "a driver" : "an executor", text);
    sc_worker_last_error(r->w, child, text);
}

static void on_ended(void *arg, uint64_t child, int code, struct sc_error *why) {
    struct role *r = arg;
    if (why) {
        char text[512];
        sc_error_message(why, text, sizeof text);
        sc_daemon_say(&r->d, "failed to start %s: %s", sc_worker_is_driver(r->w, child) ? "a driver" : "an executor", text);
    } else if (code < 0 && code != -SIGTERM) {
        sc_daemon_say(&r->d, "%s was terminated by signal %d", sc_worker_is_driver(r->w, child) ? "a driver" : "an executor", -code);
    }
    sc_worker_ended(r->w, now(r), child, code, why);
    sc_peers_flush(&r->peers);
}

static void on_used(void *arg, const struct sc_metered *final) {
    struct role *r = arg;
    sc_worker_measured(r->w, now(r), final, 1, r->metering.host_pressure);
}
static void on_measured(void *arg, const struct sc_metered *v, size_t n) {
    struct role *r = arg;
    sc_worker_measured(r->w, now(r), v, n, r->metering.host_pressure);
    sc_peers_flush(&r->peers);
}
static void on_no_ebpf(void *arg, struct sc_error *why) {
    sc_daemon_say_error(&((struct role *)arg)->d, "eBPF is unavailable; reading executor metrics from /proc, without latency histograms", why);
}

/* ---- files -------------------------------------------------------------------------------------------------------------- */

struct cleaning {
    const struct sc_storage *storage;
    char app_id[64];
    uint32_t executor_id; /* of a scratch directory */
    bool all;
    struct sc_shuffle_stages some;
    uint32_t stages[];
};
static void clean(void *arg) {
    const struct cleaning *c = arg;
    sc_shuffle_remove(c->storage->roots, c->storage->n_roots, c->app_id, c->all ? NULL : &c->some);
    if (c->all) sc_cleanup_mark_finished(c->storage->work_dir, c->app_id);
}

static void clean_later(struct role *r, const struct sc_worker_order *o) {
    if (!o->n_stages && !o->below) sc_shuffle_service_dismiss(r->blocks, o->app_id);
    struct cleaning *c = calloc(1, sizeof *c + o->n_stages * sizeof *c->stages);
    if (!c) return; /* the end of the worker removes them */
    c->storage = &r->storage;
    snprintf(c->app_id, sizeof c->app_id, "%s", o->app_id);
    c->all = !o->n_stages && !o->below;
    c->some = (struct sc_shuffle_stages){c->stages, o->n_stages, o->below};
    if (o->n_stages) memcpy(c->stages, o->stages, o->n_stages * sizeof *c->stages);
    if (!sc_loop_work(r->d.loop, clean, free, c)) free(c);
}

static void clean_scratch(void *arg) {
    const struct cleaning *c = arg;
    char parent[PATH_MAX], name[32];
    snprintf(name, sizeof name, SC_WORKER_SCRATCH_FORMAT, c->executor_id);
    for (size_t i = 0; i < c->storage->n_roots; i++)
        if (snprintf(parent, sizeof parent, "%s/%s", c->storage->roots[i], c->app_id) < PATH_MAX)
            sc_shuffle_remove((const char *const[]){parent}, 1, name, NULL);
}

static void mark_finished(void *arg) {
    const struct cleaning *c = arg;
    sc_cleanup_mark_finished(c->storage->work_dir, c->app_id);
}

static void tidy_later(struct role *r, const struct sc_worker_order *o, void (*tidy)(void *arg)) {
    struct cleaning *c = calloc(1, sizeof *c);
    if (!c)
        return; /* the end of the application removes it */
    c->storage = &r->storage;
    c->executor_id = o->executor_id;
    snprintf(c->app_id, sizeof c->app_id, "%s", o->app_id);
    if (!sc_loop_work(r->d.loop, tidy, free, c))
        free(c);
}

/* ---- events ------------------------------------------------------------------------------------------------------------- */

static void obey(struct role *r, const struct sc_worker_order *o) {
    switch (o->what) {
    case SC_WORKER_NOTHING: break;
    case SC_WORKER_CONNECT: connect_master(r, o->master); break;
    case SC_WORKER_LAUNCH: launch(r, o); break;
    case SC_WORKER_KILL: sc_launcher_end(r->launcher, o->child, o->grace_ms); break;
    case SC_WORKER_LAUNCH_DRIVER: launch_driver(r, o); break;
    case SC_WORKER_RENEW: sc_launcher_tell(r->launcher, o->child, &o->lease_until, sizeof o->lease_until); break;
    case SC_WORKER_DRIVER_ENDED: tidy_later(r, o, mark_finished); break;
    case SC_WORKER_DRAINED: sc_daemon_stop(&r->d, "decommissioned"); break;
    case SC_WORKER_CLEAN: clean_later(r, o); break;
    case SC_WORKER_CLEAN_SCRATCH: tidy_later(r, o, clean_scratch); break;
    case SC_WORKER_ADMIT: (void)sc_shuffle_service_admit(r->blocks, o->app_id, o->key); break; /* without memory its readers are refused, and it reruns */
    case SC_WORKER_STOPPED: /* when what was said last has been sent */
        r->stopped = true;
        sc_peers_close_all(&r->peers);
        break;
    }
}

static void on_time(void *arg) {
    struct role *r = arg;
    sc_worker_tick(r->w, now(r));
    sc_peers_flush(&r->peers);
}

static void on_settled(void *arg) {
    struct role *r = arg;
    for (const struct sc_worker_order *o; (o = sc_worker_orders(r->w));)
        for (; o; o = o->next) obey(r, o);
    bool registered = sc_worker_count(r->w).registered;
    if (registered && !r->registered) sc_daemon_say(&r->d, "registered with a master");
    r->registered = registered;
    r->complained &= !registered;
    r->met_standby &= !registered;
    if (r->stopped && !r->peers.n) sc_loop_stop(r->d.loop);
    sc_ms at = sc_worker_deadline(r->w), t = sc_now(sc_loop_clock(r->d.loop));
    if (at == SC_NEVER)
        sc_timer_stop(r->timer);
    else
        sc_timer_start(r->timer, SC_MAX(at - t, (sc_ms)0), 0);
}

static void on_flush(void *arg) { sc_peers_flush(&((struct role *)arg)->peers); }
static void on_message(void *arg, uint64_t peer, uint32_t type, const ProtobufCMessage *msg) { sc_worker_message(((struct role *)arg)->w, now(arg), peer, type, msg); }
static void on_closed(void *arg, uint64_t peer, struct sc_error *why) {
    struct role *r = arg;
    if (why) sc_daemon_say_error(&r->d, "connection closed", why);
    sc_worker_closed(r->w, now(r), peer);
}
static const struct sc_link_events *on_opened(void *arg, struct sc_link *l, const struct sc_rpc_hello *peer) {
    uint64_t id;
    return strcmp(peer->role, "driver") == 0 ? sc_peers_add(&((struct role *)arg)->peers, l, &id) : NULL;
}

static void on_member(void *arg, const char *instance, const struct sc_swim_member *m) { (void)arg, (void)instance, (void)m; } /* the master judges */

static void on_stop(void *arg) {
    struct role *r = arg;
    /* On this news the master would close the link, over which it has yet to hear that the drivers have ended. */
    r->leaves_late = sc_worker_count(r->w).drivers > 0;
    if (!r->leaves_late) sc_node_leave(r->node);
    sc_worker_stop(r->w, now(r));
    sc_peers_flush(&r->peers);
}
static void on_drain(void *arg) {
    struct role *r = arg;
    sc_worker_decommission(r->w, now(r), r->o.decommission_ms);
    sc_peers_flush(&r->peers);
}
static bool find_driver_key(void *arg, const char *id, unsigned char ret[SC_KEY_BYTES]) {
    return sc_driver_key_find(((struct role *)arg)->d.keys, id, ret);
}
static void on_rekeyed(void *arg) {
    struct role *r = arg;
    sc_rpc_server_rekey(r->server, r->d.keys);
    sc_shuffle_service_rekey(r->blocks, r->d.keys);
    sc_node_rekey(r->node, r->d.keys);
}
static void on_gossip_says(void *arg, const char *text) { sc_daemon_say(&((struct role *)arg)->d, "%s", text); }
static void say(void *arg, const char *text) {
    const struct role *r = arg;
    if (r->o.say) r->o.say(r->o.arg, text);
}

static const char *master_url(const struct role *r, char buf[300]) {
    const struct sc_master_address *m = &r->masters[sc_worker_master(r->w)];
    return sc_fmt_into(buf, 300, "spark://%s:%u", m->host, m->port);
}

static struct sc_error *answer_json(void *arg, const struct sc_http_request *q, struct sc_http_response *ret) {
    const struct role *r = arg;
    char url[300];
    (void)q;
    ret->content_type = "application/json";
    return sc_worker_json(r->w, master_url(r, url), &ret->body);
}
static struct sc_error *answer_page(void *arg, const struct sc_http_request *q, struct sc_http_response *ret) {
    const struct role *r = arg;
    char url[300];
    (void)q;
    ret->content_type = "text/html; charset=utf-8";
    sc_worker_page(r->w, master_url(r, url), &ret->body);
    return NULL;
}
static struct sc_error *answer_spark_metrics(void *arg, const struct sc_http_request *q, struct sc_http_response *ret) {
    const struct role *r = arg;
    const struct sc_worker_counts c = sc_worker_count(r->w);
    const struct sc_spark_gauge gauges[] = {{"worker_executors", c.executors},
                                            {"worker_coresUsed", c.cores_used},
                                            {"worker_coresFree", c.cores - SC_MIN(c.cores, c.cores_used)},
                                            {"worker_memUsed_MB", c.memory_used >> 20},
                                            {"worker_memFree_MB", (c.memory - SC_MIN(c.memory, c.memory_used)) >> 20}};
    (void)q;
    sc_prometheus_answer_as_spark(gauges, SC_COUNTOF(gauges), &r->metrics, ret);
    return NULL;
}
static const struct sc_http_route routes[] = {{"GET", "/metrics/prometheus*", answer_spark_metrics, .open = true},
                                              {"GET", "/", answer_page, false, 0}, {"GET", "/json", answer_json, false, 0}, {"GET", "/json/", answer_json, false, 0}};

static void collect_blocks(void *arg, struct sc_snapshot *s) {
    struct sc_block_figures f = sc_shuffle_service_figures(((struct role *)arg)->blocks);
    SC_SAMPLE(s, BLOCK_CONNECTIONS, f.connections);
    SC_SAMPLE(s, BLOCK_REFUSED, f.refused);
    SC_SAMPLE(s, BLOCKS_SERVED, f.blocks);
    SC_SAMPLE(s, BLOCK_BYTES_SERVED, f.bytes);
}

static struct sc_error *serve(struct role *r) {
    r->process.role = "worker";
    sc_registry_add(&r->metrics, sc_process_collect, &r->process);
    sc_registry_add(&r->metrics, sc_worker_collect, r->w);
    sc_registry_add(&r->metrics, sc_meter_collect, r->metering.meter);
    sc_registry_add(&r->metrics, collect_blocks, r);
    sc_registry_add(&r->metrics, sc_rpc_collect, r->server);
    sc_registry_add(&r->metrics, sc_node_collect, r->node);
    SC_TRY(sc_http_add(r->web.server, routes, SC_COUNTOF(routes), r));
    SC_TRY(sc_logs_serve(r->web.server, r->storage.work_dir));
    return sc_prometheus_serve(r->web.server, &r->metrics);
}

/* ---- life --------------------------------------------------------------------------------------------------------------- */

static uint64_t spare_memory(const struct sc_machine_scope *scope) {
    struct sysinfo i;
    const uint64_t gib = (uint64_t)1 << 30;
    uint64_t total = sysinfo(&i) == 0 ? (uint64_t)i.totalram * i.mem_unit : 0;
    uint64_t usable = sc_machine_usable_memory(sc_machine_memory_limit(scope));
    return SC_MIN(total > 2 * gib ? total - gib : gib, usable);
}

static void find_program(struct role *r) {
    if (r->o.program) {
        snprintf(r->program, sizeof r->program, "%s", r->o.program);
        return;
    }
    ssize_t n = readlink("/proc/self/exe", r->program, sizeof r->program - 1);
    if (n > 0) r->program[n] = 0;
    if (n <= 0 || access(r->program, X_OK) != 0) snprintf(r->program, sizeof r->program, "/proc/self/exe"); /* it was replaced: this still is it */
}

static struct sc_error *new_machine(struct role *r, const char *host, const char *public_host, uint16_t port, uint16_t blocks_port, uint16_t web_port) {
    char id[400], stamp[32] = "";
    time_t at = (time_t)(now(r).of_day / 1000000);
    struct tm tm;
    uint64_t seed;
    if (gmtime_r(&at, &tm)) (void)!strftime(stamp, sizeof stamp, "%Y%m%d%H%M%S", &tm);
    snprintf(id, sizeof id, "worker-%s-%.200s-%u", stamp, public_host, port);
    memcpy(&seed, r->d.instance, sizeof seed);
    /* The launcher service runs executors in its own cgroup, so the limits of the worker's unit do not bind them. */
    const struct sc_machine_scope scope = {.ancestors_only = r->o.launcher != NULL};
    struct sc_worker_options w = {.worker_id = id, .storage_id = r->storage.id, .instance = r->d.instance, .host = host, .rpc = SC__ADDRESS__INIT,
                                  .blocks = SC__ADDRESS__INIT, .web = SC__ADDRESS__INIT, .cores = r->o.cores ? r->o.cores : sc_machine_cores(&scope),
                                  .memory = r->o.memory ? r->o.memory : spare_memory(&scope), .n_masters = r->n_masters, .roots = r->storage.roots,
                                  .n_roots = r->storage.n_roots, .apps_found = r->storage.apps, .n_apps_found = r->storage.n_apps, .seed = seed,
                                  .driver_stop_ms = r->o.driver_stop_ms};
    w.rpc.host = w.blocks.host = (char *)(uintptr_t)public_host;
    w.rpc.port = port, w.blocks.port = blocks_port;
    w.web.host = w.rpc.host;
    w.web.port = web_port;
    w.web.tls = r->web.tls;
    SC_TRY(sc_worker_new(&w, now(r), &r->w));
    sc_daemon_say(&r->d, "starting worker with %" PRIu32 " cores, %.1f GiB RAM; work directory %s", w.cores, (double)w.memory / (1 << 30), r->storage.work_dir);
    const struct sc_gossip_record self = {.name = sc_str_c(id), .role = SC_STR("worker"), .rpc_host = sc_str_c(public_host), .rpc_port = port,
                                          .web_host = sc_str_c(public_host), .web_port = web_port, .cores = w.cores, .memory = w.memory};
    return sc_node_begin(r->node, &self);
}

static bool loopback(const char *host) { return !strncmp(host, "127.", 4) || !strcmp(host, "::1") || !strcmp(host, "localhost"); }

/* A master elsewhere would tell drivers to look for this worker's executors on their own machines. */
static void warn_of_loopback(const struct role *r, const char *host) {
    if (loopback(host) && r->n_masters && !loopback(r->masters[0].host))
        sc_daemon_say(&r->d, "listening on %s, which other machines cannot reach; use --host to set another address", host);
}

static struct sc_error *begin(struct role *r, char address[300]) {
    const char *host = r->o.host ? r->o.host : "127.0.0.1", *public_host = r->o.public_host ? r->o.public_host : host;
    uint16_t port, blocks_port, gossip_port;
    find_program(r);
    SC_TRY(sc_master_url_parse(r->o.masters, "the command line", r->masters, &r->n_masters));
    warn_of_loopback(r, host);
    SC_TRY(sc_storage_open(&r->storage, r->o.work_dir, r->o.local_dirs, r->o.n_local_dirs));
    r->storage_open = true;
    SC_TRY(sc_daemon_begin(&r->d, r->o.key_file));
    r->metering = (struct sc_metering){.measured = on_measured, .without_ebpf = on_no_ebpf, .arg = r, .service = r->o.launcher};
    SC_TRY(sc_metering_begin(&r->metering, r->d.loop));
    const struct sc_launcher_events events = {on_running, on_ended, r, on_used, on_last_error};
    SC_TRY(sc_launcher_new(r->d.loop, r->storage.id, r->o.launcher, &events, &r->launcher));
    SC_TRY(sc_shuffle_service_new(r->d.keys, host, r->storage.roots, r->storage.n_roots, &r->blocks, &blocks_port));
    const struct sc_node_options node = {.loop = r->d.loop, .keys = r->d.keys, .instance = r->d.instance, .host = host, .public_host = public_host,
                                         .port = r->o.gossip_port, .program = r->program, .changed = on_member, .say = on_gossip_says, .arg = r};
    SC_TRY(sc_node_new(&node, &r->node, &gossip_port));
    r->hello = (struct sc_rpc_hello){.role = "worker", .version = SC_PROTOCOL_VERSION, .gossip_port = gossip_port};
    snprintf(r->hello.name, sizeof r->hello.name, "%s", public_host);
    snprintf(r->hello.instance, sizeof r->hello.instance, "%s", r->d.instance);
    struct sc_rpc_options rpc = rpc_options(r);
    rpc.find = find_driver_key; /* only drivers are served on this port */
    rpc.find_arg = r;
    SC_TRY(sc_rpc_listen(&rpc, host, r->o.port, on_opened, r, &r->server, &port));
    r->web = (struct sc_site){.settings = r->o.web, .host = host, .public_host = public_host};
    SC_TRY(sc_daemon_web(&r->d, &r->web, r->o.web_port));
    SC_TRY(new_machine(r, host, public_host, port, blocks_port, r->web.port));
    SC_TRY_ALLOC(r->timer = sc_timer_new(r->d.loop, on_time, r));
    r->peers = (struct sc_peers){.message = on_message, .closed = on_closed, .settled = on_settled, .arg = r, .outbox = sc_worker_outbox(r->w)};
    r->flush = (struct sc_hook){.fn = on_flush, .arg = r};
    sc_timer_start(r->timer, 0, 0);
    r->cleanup = (struct sc_cleanup){.daemon = &r->d, .worker = r->w, .work_dir = r->storage.work_dir,
                                     .ttl_ms = r->o.cleanup_ttl_ms};
    if (r->o.cleanup_interval_ms) SC_TRY(sc_cleanup_start(&r->cleanup, r->o.cleanup_interval_ms));
    snprintf(address, 300, "%s:%u", public_host, port);
    return serve(r);
}

struct sc_error *sc_worker_run(const struct sc_worker_run *o) {
    struct role *r = calloc(1, sizeof *r);
    char address[300];
    SC_TRY_ALLOC(r);
    r->o = *o;
    r->d = (struct sc_daemon){.stop = on_stop, .rekeyed = on_rekeyed, .say = say, .arg = r, .role = "worker",
                              .drain = on_drain, .drain_ms = o->decommission_ms};
    struct sc_error *e = begin(r, address);
    if (!e) {
        sc_daemon_ready(&r->d, "listening at %s, status at %s", address, r->web.url);
        if (o->ready) o->ready(o->arg, address, r->web.url);
        sc_loop_run(r->d.loop);
        if (r->leaves_late) sc_node_leave(r->node);
    }
    r->peers.settled = NULL; /* nothing is ordered any more */
    sc_cleanup_stop(&r->cleanup);
    sc_site_close(&r->web);
    sc_launcher_free(r->launcher);
    sc_rpc_server_free(r->server);
    sc_node_free(r->node);
    sc_shuffle_service_free(r->blocks);
    sc_daemon_end(&r->d); /* closes the link with the master, and waits for files being removed */
    sc_metering_end(&r->metering);
    sc_peers_free(&r->peers);
    sc_worker_free(r->w);
    if (r->storage_open) sc_storage_close(&r->storage);
    free(r);
    return e;
}
