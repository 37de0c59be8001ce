/* An executor ends with its link to the driver and removes its files, so nothing outlives a driver that is killed. */
#include "local_cluster.h"

#include <dirent.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <sodium.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/vec.h"
#include "manager.h"
#include "net/daemon/child.h"
#include "net/loop/loop.h"
#include "roles/common/proto/environment.h"
#include "roles/common/storage/storage.h"

#define LOOPBACK "127.0.0.1"
#define WORKERS_MAX 256
#define CORES_MAX 4096
#define POLL_MS 20
#define GRACE_MS 5000 /* from SIGTERM to SIGKILL */

/* ---- settings ---- */

static struct sc_error *invalid_master(const struct sc_conf *conf, const char *reason) {
    return SC_ERR(CONFIG_INVALID, {"confValue", sc_conf_str(conf, SC_K_MASTER)}, {"confName", "spark.master"},
                  {"source", "configuration"}, {"reason", reason});
}

/* A number and the character after it. 0: they are not there. */
static int64_t take_number(const char **text, int64_t most, char after) {
    char *end;
    const int64_t n = strtoll(*text, &end, 10);
    end += strspn(end, " ");
    if (*end != after || n < 1 || n > most)
        return 0;
    *text = end + 1;
    return n;
}

static int64_t chosen_or(const struct sc_conf *conf, enum sc_conf_key key, int64_t otherwise) {
    const bool is_set = sc_map_get(&conf->values, sc_str_c(sc_conf_info(key)->key)) != NULL;
    return is_set && sc_conf_int(conf, key) > 0 ? sc_conf_int(conf, key) : otherwise;
}

static struct sc_error *set(struct sc_conf *conf, enum sc_conf_key key, int64_t n, const char *unit) {
    return sc_conf_set(conf, sc_str_c(sc_conf_info(key)->key), sc_str_c(SC_F("%" PRId64 "%s", n, unit)),
                       "spark.master");
}

struct sc_error *sc_local_cluster_configure(struct sc_conf *conf) {
    const char *text = sc_conf_str(conf, SC_K_MASTER);
    if (sc_manager_find(text) != &sc_local_cluster_manager)
        return NULL;
    text += strcspn(text, "[") + 1;
    const int64_t workers = take_number(&text, WORKERS_MAX, ',');
    const int64_t worker_cores = take_number(&text, CORES_MAX, ',');
    const int64_t worker_mib = take_number(&text, INT32_MAX, ']');
    if (!workers || !worker_cores || !worker_mib || *text)
        return invalid_master(conf, SC_F("expected local-cluster[N,CORES,MIB] with 1 to %d workers of 1 to %d cores",
                                         WORKERS_MAX, CORES_MAX));
    const int64_t cores = chosen_or(conf, SC_K_EXECUTOR_CORES, worker_cores);
    const int64_t mib = SC_MAX(chosen_or(conf, SC_K_EXECUTOR_MEMORY, worker_mib << 20) >> 20, (int64_t)1);
    const int64_t most = workers * SC_MIN(worker_cores / cores, worker_mib / mib);
    const enum sc_conf_key count =
        sc_conf_bool(conf, SC_K_DYNAMIC_ENABLED) ? SC_K_DYNAMIC_MAX : SC_K_EXECUTOR_INSTANCES;
    if (!most)
        return invalid_master(conf, "a worker has less than spark.executor.cores or spark.executor.memory");
    SC_TRY(set(conf, SC_K_EXECUTOR_CORES, cores, ""));
    SC_TRY(set(conf, SC_K_EXECUTOR_MEMORY, mib, "m"));
    return set(conf, count, SC_MIN(chosen_or(conf, count, most), most), "");
}

/* ---- processes ---- */

struct process {
    struct process *next;
    uint32_t executor;
    pid_t pid;     /* 0: not started yet */
    sc_ms kill_at; /* 0: it has not been told to stop */
    bool is_removed;
};

struct sc_manager {
    const struct sc_manager_context *context;
    const struct sc_executor_spec *spec;
    const struct sc_manager_events *events;
    char app_id[SC_APP_ID_CHARS];
    pthread_t thread;
    pthread_mutex_t lock; /* of all below */
    struct process *processes;
    bool is_stopping;
};

struct variables { /* as SC_VEC */
    const char **v;
    size_t n, cap;
};

/* The first of each name counts. `entry` NULL, and false: out of memory. */
static bool add_variable(struct sc_arena *a, struct variables *all, const char *entry) {
    for (size_t i = 0; entry && i < all->n; i++)
        if (!strncmp(all->v[i], entry, strcspn(entry, "=") + 1))
            return true;
    return entry && sc_vec_push(a, all, entry);
}

static struct sc_error *list_variables(struct sc_arena *a, const struct sc_manager *m, uint32_t executor,
                                       struct variables *ret) {
    const struct sc_conf *conf = m->context->conf;
    char key[2 * SC_KEY_BYTES + 1];
    struct sc_option *own;
    uint32_t n;
    SC_TRY(sc_executor_environment(a, conf, m->spec, m->app_id, executor, &own, &n));
    sodium_bin2hex(key, sizeof key, m->spec->key, SC_KEY_BYTES);
    bool ok = add_variable(a, ret, sc_arena_printf(a, SC_ENV_KEY "=%s", key)) &&
              add_variable(a, ret, SC_ENV_ADDRESS "=" LOOPBACK) &&
              add_variable(a, ret, sc_arena_printf(a, SC_ENV_LOCAL_DIRS "=%s", sc_conf_str(conf, SC_K_LOCAL_DIR)));
    sodium_memzero(key, sizeof key);
    for (uint32_t i = 0; ok && i < n; i++)
        ok = add_variable(a, ret, sc_arena_printf(a, "%s=%s", own[i].key.p, own[i].value.p));
    for (char **entry = environ; ok && *entry; entry++)
        ok = add_variable(a, ret, *entry);
    return ok && sc_vec_push(a, ret, NULL) ? NULL : sc_error_no_memory();
}

/* In a session of its own, so that Ctrl-C cancels a query and leaves the executors. */
static struct sc_error *spawn(const struct sc_manager *m, struct process *p) {
    struct sc_arena a = {0};
    struct variables variables = {0};
    const char *const arguments[] = {m->context->binary, "executor", SC_F("%s/%" PRIu32, m->app_id, p->executor), NULL};
    struct sc_error *e = list_variables(&a, m, p->executor, &variables);
    const struct sc_child child = {arguments, variables.v, SC_CHILD_MAP(SC_CHILD_NULL, STDERR_FILENO),
                                   .group = SC_CHILD_NEW_SESSION};
    const int failure = e ? 0 : sc_child_spawn(&child, &p->pid);
    sc_arena_free(&a);
    return failure
               ? SC_ERR(IO, {"action", "start an executor with"}, {"path", arguments[0]}, {"reason", strerror(failure)})
               : e;
}

static void terminate(struct process *p) {
    const sc_ms now = sc_now(sc_system_clock());
    if (!p->kill_at) {
        p->kill_at = now + GRACE_MS;
        (void)kill(p->pid, SIGTERM);
    } else if (now >= p->kill_at) {
        (void)kill(p->pid, SIGKILL);
    }
}

/* False: it is gone. */
static bool tend(const struct sc_manager *m, struct process *p) {
    const bool is_wanted = !p->is_removed && !m->is_stopping;
    int status = 0;
    if (!p->pid) {
        struct sc_error *e = is_wanted ? spawn(m, p) : NULL;
        if (!e)
            return is_wanted;
        m->events->failed(m->events->arg, e);
        return false;
    }
    if (waitpid(p->pid, &status, WNOHANG) == 0) {
        if (!is_wanted)
            terminate(p);
        return true;
    }
    if (!m->is_stopping)
        m->events->exited(m->events->arg, p->executor, status && is_wanted ? SC_EXIT_FAILED : SC_EXIT_REMOVED,
                          WIFSIGNALED(status) ? SC_F("it was killed by signal %d", WTERMSIG(status))
                                              : SC_F("it exited with status %d", WEXITSTATUS(status)));
    return false;
}

static void remove_matching(struct sc_str parent, const char *prefix) {
    const struct sc_storage *local = sc_storage_local();
    struct sc_arena a = {0};
    const char *name = sc_arena_str(&a, parent).p;
    DIR *directory = name ? opendir(name) : NULL;
    for (const struct dirent *entry; directory && (entry = readdir(directory));) {
        const bool matches = sc_str_starts(sc_str_c(entry->d_name), sc_str_c(prefix));
        const char *path = matches ? sc_arena_printf(&a, "%s/%s", name, entry->d_name) : NULL;
        if (path)
            sc_error_free(local->remove(local->self, sc_str_c(path)));
    }
    if (directory)
        closedir(directory);
    sc_arena_free(&a);
}

/* One that was killed has left them. */
static void remove_directories(const struct sc_manager *m, uint32_t executor) {
    for (const char *p = sc_conf_str(m->context->conf, SC_K_LOCAL_DIR); *p;) {
        const size_t n = strcspn(p, ",");
        remove_matching(sc_str_trim((struct sc_str){p, n}), SC_F(SC_EXECUTOR_DIRECTORY_FMT, m->app_id, executor));
        p += n + (p[n] == ',');
    }
}

static void *supervise(void *arg) {
    struct sc_manager *m = arg;
    for (;; (void)poll(NULL, 0, POLL_MS)) {
        pthread_mutex_lock(&m->lock);
        for (struct process **at = &m->processes, *p; (p = *at);) {
            if (tend(m, p)) {
                at = &p->next;
                continue;
            }
            *at = p->next;
            pthread_mutex_unlock(&m->lock); /* `at` stays valid: others only add to the list */
            remove_directories(m, p->executor);
            free(p);
            pthread_mutex_lock(&m->lock);
        }
        const bool is_over = m->is_stopping && !m->processes;
        pthread_mutex_unlock(&m->lock);
        if (is_over)
            return NULL;
    }
}

/* ---- the manager ---- */

static struct sc_error *endpoint(const struct sc_manager_context *c, struct sc_arena *a, const char **ret_host,
                                 uint16_t *ret_port) {
    (void)a;
    *ret_host = LOOPBACK;
    *ret_port = 0;
    return c->binary ? NULL : invalid_master(c->conf, "the program sparkc, which runs its executors, was not found");
}

static struct sc_error *start(const struct sc_manager_context *c, const struct sc_executor_spec *spec,
                              const struct sc_manager_events *events, char ret_app_id[SC_APP_ID_CHARS],
                              struct sc_manager **ret) {
    struct sc_manager *m = malloc(sizeof *m);
    SC_TRY_ALLOC(m);
    *m = (struct sc_manager){c, spec, events, .lock = PTHREAD_MUTEX_INITIALIZER};
    (void)snprintf(m->app_id, sizeof m->app_id, "app-%" PRId64 "-%d", (int64_t)time(NULL), (int)getpid());
    memcpy(ret_app_id, m->app_id, sizeof m->app_id);
    if (pthread_create(&m->thread, NULL, supervise, m) != 0) {
        free(m);
        return sc_error_no_memory();
    }
    *ret = m;
    return NULL;
}

static void launch(struct sc_manager *m, uint32_t executor, const struct sc_host_preferences *preferred) {
    struct process *p = malloc(sizeof *p);
    (void)preferred;
    if (!p) {
        m->events->exited(m->events->arg, executor, SC_EXIT_FAILED, "the driver is out of memory");
        return;
    }
    pthread_mutex_lock(&m->lock);
    *p = (struct process){m->processes, executor};
    m->processes = p;
    pthread_mutex_unlock(&m->lock);
}

static void remove_executor(struct sc_manager *m, uint32_t executor) {
    pthread_mutex_lock(&m->lock);
    for (struct process *p = m->processes; p; p = p->next)
        p->is_removed |= p->executor == executor;
    pthread_mutex_unlock(&m->lock);
}

static void stop(struct sc_manager *m, const char *diagnostics) {
    (void)diagnostics;
    pthread_mutex_lock(&m->lock);
    m->is_stopping = true;
    pthread_mutex_unlock(&m->lock);
    pthread_join(m->thread, NULL);
    pthread_mutex_destroy(&m->lock);
    free(m);
}

static const struct sc_executor_ops executors = {endpoint, start, launch, remove_executor, stop};
const struct sc_manager_class sc_local_cluster_manager = {"a local cluster", &executors};
