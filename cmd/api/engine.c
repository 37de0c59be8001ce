#include "engine.h"

#include <stdlib.h>
#include <unistd.h>

#include "installation.h"
#include "net/loop/pair.h"
#include "net/store/trial/trial.h"
#include "roles/common/conf/machine.h"
#include "roles/common/storage/storage.h"
#include "roles/driver/cache/cache.h"
#include "roles/executor/executor.h"
#include "scratch.h"
#include "trial.h"

#define LOCAL_DIRS_MAX 16u
#define SLOTS_MAX 65536u
#define LONG_MS 1000 /* an engine that ran so long may take a moment to look for what others left */

struct sc_engine {
    struct sc_arena mem;
    struct sc_app *app;
    struct sc_keyring *keys;
    /* local mode */
    uint32_t slots;
    struct sc_pool *statements; /* of `memory` */
    struct sc_memory *memory;
    struct sc_stores *stores;
    const struct sc_storage *storage;
    struct sc_executor *executor;
    const char **python_env;
    const char *dirs[LOCAL_DIRS_MAX + 1];  /* spark.local.dir */
    const char *roots[LOCAL_DIRS_MAX + 1]; /* a folder of ours in each */
    struct sc_scratch scratch[LOCAL_DIRS_MAX];
    size_t n_dirs;
    sc_ms started;
};

uint32_t sc_engine_local_slots(const char *master, uint32_t *ret_failures) {
    unsigned n = strchr(master, '*') ? sc_machine_cores(NULL) : 0, f = 0;
    char end = 0;
    *ret_failures = 0;
    if (!strcmp(master, "local"))
        return 1;
    bool known = !strcmp(master, "local[*]") || (sscanf(master, "local[*,%u%c", &f, &end) == 2 && end == ']') ||
                 (sscanf(master, "local[%u,%u%c", &n, &f, &end) == 3 && end == ']') ||
                 (f = 0, sscanf(master, "local[%u%c", &n, &end) == 2 && end == ']');
    if (!known || n > SLOTS_MAX)
        return 0;
    *ret_failures = f;
    return n;
}

/* spark.local.dir: folders parted by commas. */
static struct sc_error *find_dirs(struct sc_engine *e, const struct sc_conf *conf) {
    struct sc_str s = sc_str_c(sc_conf_str(conf, SC_K_LOCAL_DIR));
    while (s.n && e->n_dirs < LOCAL_DIRS_MAX) {
        const char *comma = memchr(s.p, ',', s.n);
        struct sc_str one = sc_str_trim((struct sc_str){s.p, comma ? (size_t)(comma - s.p) : s.n});
        s = sc_str_sub(s, comma ? (size_t)(comma - s.p) + 1 : s.n, s.n);
        if (!one.n)
            continue;
        e->dirs[e->n_dirs] = sc_arena_strndup(&e->mem, one.p, one.n);
        SC_TRY_ALLOC(e->dirs[e->n_dirs]);
        e->roots[e->n_dirs] = e->dirs[e->n_dirs]; /* on a cluster nothing is read or written below */
        struct sc_scratch *mine = &e->scratch[e->n_dirs++];
        *mine = (struct sc_scratch){.lock = -1};
        if (!e->slots) { /* the setting may be meant for the executors' machines alone */
            sc_error_free(sc_local_dir_create(e->dirs[e->n_dirs - 1]));
            continue;
        }
        SC_TRY(sc_local_dir_create(e->dirs[e->n_dirs - 1]));
        SC_TRY(sc_scratch_make(&e->mem, e->dirs[e->n_dirs - 1], mine));
        e->roots[e->n_dirs - 1] = mine->path;
    }
    return e->n_dirs ? NULL
                     : SC_ERR(CONFIG_INVALID, {"confValue", ""}, {"confName", "spark.local.dir"},
                              {"source", "configuration"}, {"reason", "expected at least one directory"});
}

/* In local mode the only processes that spark.executorEnv.NAME can reach are Python workers. */
static struct sc_error *find_python_env(struct sc_engine *e, const struct sc_conf *conf) {
    const struct sc_str prefix = SC_STR("spark.executorEnv.");
    const char **to = e->python_env = SC_NEW_N(&e->mem, const char *, conf->values.n + 1);
    SC_TRY_ALLOC(to);
    for (uint32_t i = 0; i < conf->values.n; i++) {
        const struct sc_map_entry *entry = &conf->values.entries[i];
        if (!entry->value || !sc_str_starts(entry->key, prefix))
            continue;
        const struct sc_str name = sc_str_sub(entry->key, prefix.n, entry->key.n);
        SC_TRY_ALLOC(*to++ = sc_arena_printf(&e->mem, SC_STR_FMT "=%s", SC_STR_ARG(name), (const char *)entry->value));
    }
    return NULL;
}

static void driver_gone(void *arg, struct sc_error *why) {
    (void)arg;
    sc_error_free(why); /* the driver is this very process: it ends the link when it stops */
}

static struct sc_error *start_executor(void *arg, struct sc_loop *loop, const char *app_id, struct sc_link *driver) {
    struct sc_engine *e = arg;
    const struct sc_executor_options o = {
        .loop = loop,
        .storage = sc_stores_root(e->stores),
        .memory = e->memory,
        .local_dirs = e->dirs,
        .host = "localhost",
        .blocks_host = "localhost",
        .shuffle = {.app_id = app_id, .storage_id = "local", .roots = e->roots, .n_roots = e->n_dirs},
        .python_env = e->python_env,
        .slots = e->slots,
        .closed = driver_gone,
        .arg = e};
    SC_TRY(sc_executor_new(&o, &e->executor));
    sc_pair_listen(driver, &sc_executor_events, e->executor);
    sc_executor_attach(e->executor, driver);
    return NULL;
}

static void stop_executor(void *arg) {
    sc_executor_stop(((struct sc_engine *)arg)->executor);
}

/* Beyond the cgroup's limit the kernel would kill the process before anything spills. */
static size_t driver_memory(const struct sc_conf *conf, bool is_local, const struct sc_warner *warner) {
    uint64_t configured = (uint64_t)sc_conf_int(conf, SC_K_DRIVER_MEMORY), limit = sc_machine_memory_limit(NULL);
    uint64_t usable = sc_machine_usable_memory(limit);
    const bool is_set = sc_conf_explicit(conf, sc_conf_info(SC_K_DRIVER_MEMORY)->key) != NULL;
    if (is_local && !is_set)
        configured = sc_machine_memory_share(limit, configured);
    if (configured <= usable)
        return (size_t)configured;
    if (is_set)
        sc_warn(warner,
                "spark.driver.memory is reduced to %" PRIu64 " MiB to fit the cgroup's limit of %" PRIu64 " MiB.",
                usable >> 20, limit >> 20);
    return (size_t)usable;
}

static struct sc_error *open_storage(struct sc_engine *e, const struct sc_conf *conf) {
    SC_TRY(sc_trial_storage(&e->mem, sc_stores_root(e->stores), conf, &e->storage));
    if (!sc_trial_directory(e->storage))
        return NULL;
    SC_TRY(sc_trial_open(e->storage, false));
    const struct sc_str events = sc_str_c(sc_conf_str(conf, SC_K_EVENT_LOG_DIR));
    if (!sc_conf_bool(conf, SC_K_EVENT_LOG_ENABLED))
        return NULL;
    return e->storage->remote->mark_directory(e->storage->self, events);
}

static struct sc_error *start(struct sc_engine *e, const struct sc_conf *conf,
                              const struct sc_engine_options *options) {
    const struct sc_warner *warner = options->warner;
    const char *master = sc_conf_str(conf, SC_K_MASTER);
    uint32_t failures;
    struct sc_app_options o = {.conf = conf,
                               .name = options->app_name,
                               .bus = options->bus,
                               .warner = warner,
                               .arg = e,
                               .uses_python = options->uses_python,
                               .is_shared = options->is_shared,
                               .cancel = options->cancel};
    e->started = sc_now(sc_system_clock());
    e->slots = sc_engine_local_slots(master, &failures);
    SC_TRY(find_dirs(e, conf));
    o.shuffle =
        (struct sc_shuffle_env){.storage_id = "local", .roots = e->roots, .n_roots = e->n_dirs, .local_dirs = e->dirs};
    SC_TRY(sc_memory_new(driver_memory(conf, e->slots > 0, warner), &e->memory));
    SC_TRY(sc_pool_new(e->memory, NULL, NULL, &e->statements));
    const struct sc_storage *local = options->local_files ? options->local_files : sc_storage_local();
    SC_TRY(sc_stores_new(&(struct sc_stores_options){local, e->dirs[0], sc_memory_limit(e->memory)}, &e->stores));
    SC_TRY(open_storage(e, conf));
    o.storage = e->storage;
    if (e->slots) {
        SC_TRY(find_python_env(e, conf));
        o.start_executor = start_executor;
        o.stop_executor = stop_executor;
        o.executor_memory_bytes = sc_memory_limit(e->memory);
        o.max_failures = failures;
        o.fails_fast = !failures;
    } else {
        if (sc_str_starts(sc_str_c(master), SC_STR("spark://")))
            SC_TRY(sc_keyring_default(sc_conf_str(conf, SC_K_KEY_FILE), &e->keys));
        o.binary = sc_find_binary(&e->mem);
        o.master = master;
        o.keys = e->keys;
    }
    SC_TRY(sc_app_start(&o, &e->app));
    return sc_cache_new(sc_engine_runner(e), &sc_engine_runner(e)->cache);
}

struct sc_error *sc_engine_start(const struct sc_conf *conf, const struct sc_engine_options *options,
                                 struct sc_engine **ret) {
    struct sc_engine *e = calloc(1, sizeof *e);
    SC_TRY_ALLOC(e);
    struct sc_error *err = start(e, conf, options);
    if (err)
        sc_engine_stop(e, true);
    else
        *ret = e;
    return err;
}

struct sc_runner *sc_engine_runner(struct sc_engine *e) {
    return sc_app_runner(e->app);
}
const struct sc_storage *sc_engine_storage(struct sc_engine *e) {
    return e->storage;
}
struct sc_app *sc_engine_app(struct sc_engine *e) {
    return e->app;
}
struct sc_python_pool *sc_engine_workers(struct sc_engine *e) {
    return e->executor ? sc_executor_workers(e->executor) : NULL;
}
struct sc_arena_bank *sc_engine_memory(struct sc_engine *e) {
    return sc_pool_bank(e->statements);
}
const char *sc_engine_app_id(const struct sc_engine *e) {
    return sc_app_id(e->app);
}
const char *sc_engine_local_dir(const struct sc_engine *e) {
    return e->dirs[0];
}

void sc_engine_stop(struct sc_engine *e, bool failed) {
    if (!e)
        return;
    if (e->app)
        sc_cache_free(sc_engine_runner(e)->cache);
    sc_app_stop(e->app, failed);
    sc_executor_free(e->executor);
    sc_stores_free(e->stores);
    for (size_t i = 0; i < e->n_dirs; i++)
        sc_scratch_remove(&e->scratch[i], sc_now(sc_system_clock()) - e->started > LONG_MS);
    sc_pool_free(e->statements);
    sc_memory_free(e->memory);
    sc_keyring_unref(e->keys);
    sc_arena_free(&e->mem);
    free(e);
}
