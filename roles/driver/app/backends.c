/* From the settings to a backend (roles/driver/cluster/backend.h), and a cluster manager's events onto the loop. */
#include "net/loop/socket.h"
#include "net/store/trial/trial.h"
#include "private.h"
#include "roles/common/conf/storage.h"
#include "roles/driver/cluster/local.h"

#define DEFAULT_EXECUTORS 2u

static uint32_t count_of(const struct sc_app *a, enum sc_conf_key key) {
    return (uint32_t)sc_conf_int(a->o.conf, key);
}

static sc_ms duration_or(const struct sc_app *a, enum sc_conf_key key, sc_ms otherwise) {
    return sc_conf_str(a->o.conf, key) ? sc_conf_int(a->o.conf, key) : otherwise;
}

static struct sc_error *invalid(const struct sc_app *a, enum sc_conf_key key, const char *reason) {
    return SC_ERR(CONFIG_INVALID, {"confValue", sc_conf_str(a->o.conf, key)}, {"confName", sc_conf_info(key)->key},
                  {"source", "configuration"}, {"reason", reason});
}

struct sc_error *sc_app_choose_backend(struct sc_app *a) {
    const struct sc_str master = sc_str_c(a->o.master);
    if (sc_conf_str(a->o.conf, SC_K_PYSPARK_MEMORY) && !sc_str_starts(master, SC_STR("k8s://")) &&
        !sc_str_eqc(master, "yarn"))
        sc_warn(a->o.warner,
                "spark.executor.pyspark.memory is ignored: it enlarges containers on Kubernetes and YARN, and "
                "the memory of Python workers is not limited.");
    if (!a->o.master)
        return NULL;
    const struct sc_manager_class *manager = sc_manager_find(a->o.master);
    if (!manager)
        return invalid(a, SC_K_MASTER,
                       "expected local, local[N], local[*], local-cluster[N,CORES,MIB], spark://HOST:PORT[,HOST:PORT], "
                       "k8s://HOST:PORT, yarn or mesos://HOST:PORT");
    a->manager_ops = manager->executors;
    if (!a->manager_ops)
        return sc_master_url_parse(a->o.master, "the application", a->masters, &a->n_masters);
    a->context = (struct sc_manager_context){.conf = a->o.conf,
                                             .master = a->o.master,
                                             .app_name = a->o.name,
                                             .warner = a->o.warner,
                                             .cancel = a->o.cancel,
                                             .binary = a->o.binary,
                                             .uses_python = a->o.uses_python};
    /* The manager itself reads what is staged for it, so that is outside a trial. */
    const struct sc_storage *s =
        sc_trial_directory(a->o.storage) ? a->o.storage->remote->root(a->o.storage->self) : a->o.storage;
    SC_TRY(sc_storage_with_conf(&a->mem, s, a->o.conf, NULL, &a->context.storage));
    const char *host = NULL;
    SC_TRY(a->manager_ops->endpoint(&a->context, &a->mem, &host, &a->masters[0].port));
    snprintf(a->masters[0].host, sizeof a->masters[0].host, "%s", host);
    a->n_masters = 1;
    return NULL;
}

/* ---- dynamic allocation and decommissioning ---- */

static struct sc_error *read_allocation(struct sc_app *a, const struct sc_decommission_limits *decommission,
                                        struct sc_allocation_limits *ret) {
    const struct sc_conf *c = a->o.conf;
    const bool tracks = sc_conf_bool(c, SC_K_DYNAMIC_TRACKING);
    *ret = (struct sc_allocation_limits){
        .is_on = true,
        .least = count_of(a, SC_K_DYNAMIC_MIN),
        .most = count_of(a, SC_K_DYNAMIC_MAX),
        .initial = SC_MAX(count_of(a, SC_K_DYNAMIC_INITIAL), count_of(a, SC_K_EXECUTOR_INSTANCES)),
        .ratio = sc_conf_double(c, SC_K_DYNAMIC_RATIO),
        .backlog_ms = sc_conf_int(c, SC_K_DYNAMIC_BACKLOG),
        .sustained_backlog_ms = duration_or(a, SC_K_DYNAMIC_SUSTAINED_BACKLOG, sc_conf_int(c, SC_K_DYNAMIC_BACKLOG)),
        .idle_ms = sc_conf_int(c, SC_K_DYNAMIC_IDLE),
        .cached_idle_ms = duration_or(a, SC_K_DYNAMIC_CACHED_IDLE, SC_NEVER),
        .shuffle_idle_ms = tracks ? duration_or(a, SC_K_DYNAMIC_TRACKING_TIMEOUT, SC_NEVER) : 0};
    ret->initial = SC_MAX(ret->initial, ret->least);
    ret->backlog_ms = SC_MIN(ret->backlog_ms, (sc_ms)INT32_MAX);
    ret->sustained_backlog_ms = SC_MIN(ret->sustained_backlog_ms, (sc_ms)INT32_MAX);
    if (!(ret->ratio > 0 && ret->ratio <= 1))
        return invalid(a, SC_K_DYNAMIC_RATIO, "it must be above 0 and at most 1");
    if (ret->initial > ret->most)
        return invalid(a, SC_K_DYNAMIC_MAX,
                       "it is below spark.dynamicAllocation.minExecutors, spark.dynamicAllocation.initialExecutors or "
                       "spark.executor.instances");
    if (a->manager_ops && !tracks && !(decommission->timeout_ms && decommission->moves_shuffle))
        return invalid(a, SC_K_DYNAMIC_TRACKING,
                       "shuffle output would be lost with idle executors; leave it on, or set "
                       "spark.decommission.enabled=true");
    /* A query that is planned for one executor is one task, which would never ask for a second. */
    a->planned_executors = SC_MIN(ret->most, 2u);
    return NULL;
}

struct sc_error *sc_app_read_scaling(struct sc_app *a, struct sc_core_options *o) {
    const struct sc_conf *c = a->o.conf;
    const bool moves = sc_conf_bool(c, SC_K_DECOMMISSION_STORAGE);
    if (!a->o.master)
        return NULL;
    if (sc_conf_bool(c, SC_K_DECOMMISSION_ENABLED))
        o->decommission = (struct sc_decommission_limits){sc_conf_int(c, SC_K_DECOMMISSION_TIMEOUT),
                                                          moves && sc_conf_bool(c, SC_K_DECOMMISSION_SHUFFLE),
                                                          moves && sc_conf_bool(c, SC_K_DECOMMISSION_CACHED)};
    return sc_conf_bool(c, SC_K_DYNAMIC_ENABLED) ? read_allocation(a, &o->decommission, &o->allocation) : NULL;
}

/* ---- local mode, where no worker removes files ---- */

struct removal {
    struct sc_app *app;
    uint32_t first, n;
};

static void remove_files(void *arg) {
    const struct removal *r = arg;
    const struct sc_shuffle_env *env = &r->app->o.shuffle;
    for (uint32_t i = 0; i < r->n; i++) {
        const uint32_t stage = r->first + i;
        const struct sc_shuffle_stages one = {&stage, 1, 0};
        sc_shuffle_remove(env->roots, env->n_roots, r->app->app_id, &one);
    }
}

static void remove_files_later(void *arg, uint32_t first, uint32_t n) {
    struct sc_app *a = arg;
    struct removal *r = malloc(sizeof *r);
    if (!r)
        return; /* they go when the process ends */
    *r = (struct removal){a, first, n};
    if (!sc_loop_work(a->loop, remove_files, free, r))
        free(r);
}

/* ---- the standalone master ---- */

/* The spark.executorEnv.* settings and the timeout of fetches. */
static struct sc_error *list_executor_settings(struct sc_app *a, struct sc_standalone_options *o) {
    const struct sc_str prefix = SC_STR("spark.executorEnv.");
    const struct sc_map *values = &a->o.conf->values;
    struct sc_option *found = SC_NEW_N(&a->mem, struct sc_option, values->n + 1);
    SC_TRY_ALLOC(found);
    o->conf = found;
    found[o->n_conf++] = (struct sc_option){sc_str_c(sc_conf_info(SC_K_SHUFFLE_UNREACHABLE)->key),
                                            sc_str_c(sc_conf_str(a->o.conf, SC_K_SHUFFLE_UNREACHABLE))};
    for (uint32_t i = 0; i < values->n; i++) {
        const struct sc_map_entry *entry = &values->entries[i];
        if (!entry->value || !sc_str_starts(entry->key, prefix))
            continue;
        struct sc_str key = sc_arena_str(&a->mem, entry->key);
        SC_TRY_ALLOC(key.p);
        if (key.n == prefix.n || strchr(key.p, '='))
            return SC_ERR(INVALID_ARGUMENT, {"what", key.p}, {"reason", "not a valid environment variable name"});
        found[o->n_conf++] = (struct sc_option){key, sc_str_c(entry->value)};
    }
    return NULL;
}

static struct sc_error *start_standalone(struct sc_app *a, const struct sc_allocation_limits *allocation) {
    const char *user = getenv("USER");
    struct sc_standalone_options o = {.name = a->o.name,
                                      .user = user ? user : "root",
                                      .driver_id = sc_conf_str(a->o.conf, SC_K_DRIVER_ID),
                                      .host = a->host,
                                      .port = a->port,
                                      .web_port = sc_app_web_port(a),
                                      .web_tls = sc_conf_str(a->o.conf, SC_K_UI_CERTIFICATE) != NULL,
                                      .cores_max = count_of(a, SC_K_CORES_MAX),
                                      .executor_cores = count_of(a, SC_K_EXECUTOR_CORES),
                                      .executors_max = allocation->is_on ? allocation->initial
                                                                         : count_of(a, SC_K_EXECUTOR_INSTANCES),
                                      .executor_memory = (uint64_t)sc_conf_int(a->o.conf, SC_K_EXECUTOR_MEMORY),
                                      .alone_ms = sc_conf_int(a->o.conf, SC_K_NETWORK_TIMEOUT),
                                      .connect_worker = sc_app_connect_worker,
                                      .arg = a};
    o.limits_executors = allocation->is_on || o.executors_max;
    memcpy(o.app_key, a->app_key, sizeof o.app_key);
    SC_TRY(list_executor_settings(a, &o));
    return sc_standalone_backend_new(sc_core_roster(a->core), &o);
}

/* ---- other managers ---- */

struct event {
    struct sc_app *app;
    enum { EXITED, PREEMPTING, FAILED } type;
    uint32_t executor;
    enum sc_executor_exit how;
    struct sc_error *why;
    char reason[1024];
};

static void deliver(void *arg) {
    struct event *e = arg;
    struct sc_app *a = e->app;
    struct sc_backend *b = sc_core_backend(a->core);
    const struct sc_when now = sc_when(sc_loop_clock(a->loop));
    if (a->ending)
        sc_error_free(e->why);
    else if (e->type == EXITED)
        sc_pool_exited(b, now, e->executor, e->how, e->reason);
    else if (e->type == PREEMPTING)
        sc_pool_preempting(b, now, e->executor);
    else
        sc_pool_failed(b, now, e->why);
    free(e);
    if (!a->ending)
        sc_app_flush(a);
}

/* An event that is dropped for lack of memory only delays things: the executor's link ends too. */
static void post_event(const struct event *event) {
    struct event *copy = malloc(sizeof *copy);
    if (copy)
        *copy = *event;
    if (copy && sc_loop_post(event->app->loop, deliver, copy))
        return;
    sc_error_free(event->why);
    free(copy);
}

static void on_exited(void *arg, uint32_t executor, enum sc_executor_exit how, const char *reason) {
    struct event e = {.app = arg, .type = EXITED, .executor = executor, .how = how};
    snprintf(e.reason, sizeof e.reason, "%s", reason);
    post_event(&e);
}

static void on_preempting(void *arg, uint32_t executor) {
    post_event(&(struct event){.app = arg, .type = PREEMPTING, .executor = executor});
}

static void on_failed(void *arg, struct sc_error *why) {
    post_event(&(struct event){.app = arg, .type = FAILED, .why = why});
}

static struct sc_error *describe_executors(struct sc_app *a) {
    a->spec = (struct sc_executor_spec){.driver_host = a->host,
                                        .driver_port = a->port,
                                        .cores = SC_MAX(count_of(a, SC_K_EXECUTOR_CORES), 1u),
                                        .memory_bytes = (uint64_t)sc_conf_int(a->o.conf, SC_K_EXECUTOR_MEMORY)};
    memcpy(a->spec.key, a->app_key, sizeof a->spec.key);
    if (sc_app_web_port(a)) {
        char address[SC_PEER_CHARS];
        const char *scheme = sc_conf_str(a->o.conf, SC_K_UI_CERTIFICATE) ? "https" : "http";
        sc_peer_name(address, a->host, sc_app_web_port(a));
        SC_TRY_ALLOC(a->spec.web_url = sc_arena_printf(&a->mem, "%s://%s", scheme, address));
    }
    struct sc_option *variables;
    uint32_t n;
    return sc_executor_environment(&a->mem, a->o.conf, &a->spec, "", 0, &variables, &n); /* refuses bad ones early */
}

static struct sc_error *start_pool(struct sc_app *a, const struct sc_allocation_limits *allocation) {
    SC_TRY(describe_executors(a));
    const uint32_t cores_max = count_of(a, SC_K_CORES_MAX);
    struct sc_pool_options o = {.app_id = a->app_id,
                                .manager_name = sc_manager_find(a->o.master)->name,
                                .total = allocation->is_on ? allocation->initial : count_of(a, SC_K_EXECUTOR_INSTANCES),
                                .most = cores_max ? cores_max / a->spec.cores : UINT32_MAX,
                                .max_failures = count_of(a, SC_K_EXECUTOR_MAX_FAILURES),
                                .failure_validity_ms = duration_or(a, SC_K_EXECUTOR_FAILURES_INTERVAL, 0),
                                .ops = a->manager_ops};
    if (!o.most)
        return invalid(a, SC_K_CORES_MAX, "it is below spark.executor.cores, so no executor fits");
    if (!o.total && !allocation->is_on)
        o.total = cores_max ? o.most : DEFAULT_EXECUTORS;
    a->events = (struct sc_manager_events){on_exited, on_preempting, on_failed, a};
    SC_TRY(a->manager_ops->start(&a->context, &a->spec, &a->events, a->app_id, &a->manager));
    o.manager = a->manager;
    return sc_pool_backend_new(sc_core_roster(a->core), &o);
}

struct sc_error *sc_app_start_backend(struct sc_app *a, const struct sc_core_options *o) {
    if (!a->o.master)
        return sc_local_backend_new(sc_core_roster(a->core), a->app_id, remove_files_later, a);
    return a->manager_ops ? start_pool(a, &o->allocation) : start_standalone(a, &o->allocation);
}

void sc_app_stop_backend(struct sc_app *a, bool failed) {
    char diagnostics[1024] = "The application failed; the driver's output has the error.";
    a->ending = true;
    if (a->removed)
        sc_error_message(a->removed, diagnostics, sizeof diagnostics);
    if (a->manager)
        a->manager_ops->stop(a->manager, failed || a->removed ? diagnostics : NULL);
    a->manager = NULL;
}
