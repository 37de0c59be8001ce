#include "driver.h"

#include "roles/driver/cluster/standalone/backend.h"

static struct sc_when now(struct sim_node *n) { return sc_when(sim_clock(sim_world(n))); }

void cluster_driver_flush(struct cluster_driver *d) { sc_peers_flush(&d->peers); }

static void on_message(void *arg, uint64_t peer, uint32_t type, const ProtobufCMessage *m) {
    struct cluster_driver *d = arg;
    sc_core_message(d->core, now(d->node), peer, type, m);
}
static void on_closed(void *arg, uint64_t peer, struct sc_error *why) {
    struct cluster_driver *d = arg;
    sc_error_free(why);
    sc_core_closed(d->core, now(d->node), peer);
}
static const struct sc_link_events *executor_opened(void *arg, struct sc_link *l, struct sim_node *peer) {
    uint64_t id;
    (void)peer;
    return sc_peers_add(&((struct cluster_driver *)arg)->peers, l, &id);
}

/* ---- the master -------------------------------------------------------------------------------------------------------- */

static const struct sc_link_events *master_opened(void *arg, struct sc_link *l, struct sim_node *peer) {
    struct cluster_driver *d = arg;
    uint64_t id;
    (void)peer;
    d->connecting = false;
    const struct sc_link_events *events = sc_peers_add(&d->peers, l, &id);
    sc_standalone_master_up(sc_core_backend(d->core), now(d->node), id);
    sc_peers_flush(&d->peers);
    return events;
}
static void no_master(void *arg, struct sc_error *why) {
    ((struct cluster_driver *)arg)->connecting = false;
    sc_error_free(why);
}

static void tick(void *arg) {
    struct cluster_driver *d = arg;
    if (d->leaving) return;
    sc_core_tick(d->core, now(d->node));
    if (!d->connecting && !sc_standalone_has_master(sc_core_backend(d->core))) {
        d->connecting = true;
        sim_connect(d->node, d->in->master.node, master_opened, no_master, d);
    }
    sc_peers_flush(&d->peers);
    sim_after(d->node, 1000, tick, d);
}

/* ---- workers ----------------------------------------------------------------------------------------------------------- */

static const struct sc_link_events *worker_opened(void *arg, struct sc_link *l, struct sim_node *peer) {
    struct cluster_lease *w = arg;
    struct cluster_driver *d = w->driver;
    uint64_t id;
    (void)peer;
    w->connecting = false;
    const struct sc_link_events *events = sc_peers_add(&d->peers, l, &id);
    sc_standalone_worker_up(sc_core_backend(d->core), now(d->node), w->worker_id, id);
    sc_peers_flush(&d->peers);
    return events;
}
static void no_worker(void *arg, struct sc_error *why) {
    ((struct cluster_lease *)arg)->connecting = false;
    sc_error_free(why);
}

static void connect_worker(void *arg, const char *worker_id, const char *host, uint16_t port) {
    struct cluster_driver *d = arg;
    (void)port;
    for (uint32_t i = 0; i < d->in->n_workers; i++) {
        struct cluster_lease *w = &d->leases[i];
        if (strcmp(sim_node_name(d->in->workers[i].node), host) != 0 || w->connecting) continue;
        *w = (struct cluster_lease){.driver = d, .connecting = true};
        snprintf(w->worker_id, sizeof w->worker_id, "%s", worker_id);
        sim_connect(d->node, d->in->workers[i].node, worker_opened, no_worker, w);
    }
}

/* ---- life -------------------------------------------------------------------------------------------------------------- */

static void on_done(void *arg, uint32_t job, const struct sc_job_result *result, struct sc_error *why) {
    struct cluster_driver *d = arg;
    d->done(d, job, result, why);
}
static void on_removed(void *arg, struct sc_error *why) {
    struct cluster_driver *d = arg;
    d->removed(d, why);
}

static void on_warning(void *arg, const char *message) {
    struct cluster_driver *d = arg;
    sim_note(d->in->s, "%s: %s", sim_node_name(d->node), message);
}

static void driver_start(void *arg, struct sim_node *n) {
    struct cluster_driver *d = arg;
    d->node = n;
    d->starts++;
    d->connecting = d->leaving = false;
    memset(d->leases, 0, sizeof d->leases);
    struct sc_standalone_options standalone = {.name = sim_node_name(n), .user = "sim", .host = sim_node_name(n), .port = (uint16_t)(1000 + d->starts), .cores_max = d->cores_max,
                                .executor_cores = d->executor_cores, .executor_memory = (uint64_t)1 << 30, .connect_worker = connect_worker, .arg = d};
    d->warner = (struct sc_warner){on_warning, d};
    struct sc_core_options o = {.done = on_done, .removed = on_removed, .warner = &d->warner, .arg = d, .heartbeat_timeout_ms = CLUSTER_HEARTBEAT_TIMEOUT_MS,
                                .limits = {.max_failures = 4, .max_stage_attempts = 4, .max_partition_bytes = (uint64_t)128 << 20, .coalesce_bytes = (uint64_t)64 << 20}};
    o.limits.exclusion = (struct sc_exclusion_limits){d->excludes ? 300000 : 0, 2, 2};
    o.limits.speculation = (struct sc_speculation_limits){d->speculates, 3, 0.9, 100, 0};
    o.limits.fair.is_on = d->is_fair || d->is_by_user;
    o.limits.fair.is_by_user = d->is_by_user;
    o.limits.merge = (struct sc_merge_limits){d->merges ? UINT64_MAX : 0, 1};
    d->bus = (struct sc_bus){1, {{event_check, &d->events}}};
    o.bus = &d->bus;
    standalone.app_key[0] = (unsigned char)d->number;
    standalone.app_key[1] = (unsigned char)d->starts;
    if (sc_core_new(&o, &d->core) || sc_standalone_backend_new(sc_core_roster(d->core), &standalone)) abort();
    d->peers = (struct sc_peers){.message = on_message, .closed = on_closed, .arg = d, .outbox = sc_core_outbox(d->core)};
    sim_listen(n, executor_opened, d);
    tick(d);
    d->start(d);
}
static void driver_gone(void *arg) {
    struct cluster_driver *d = arg;
    d->gone(d);
    sc_peers_free(&d->peers);
    sc_core_free(d->core);
    event_check_reset(&d->events);
    d->core = NULL;
}
static const struct sim_process driver_process = {driver_start, driver_gone};

void cluster_driver_begin(struct cluster_driver *d, struct cluster *c) {
    char name[32];
    snprintf(name, sizeof name, "driver-%" PRIu32, d->number);
    d->in = c;
    d->node = sim_node(c->s, name, &driver_process, d);
    sim_start(d->node);
}

static void leave(void *arg) { sim_crash(((struct cluster_driver *)arg)->node, false); }

void cluster_driver_finish(struct cluster_driver *d) {
    d->leaving = true;
    sc_core_finish(d->core, "FINISHED");
    sc_peers_flush(&d->peers);
    sc_peers_close_all(&d->peers);
    sim_after(d->node, 100, leave, d);
}
