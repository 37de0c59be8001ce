/* A cluster manager: Kubernetes, YARN, Mesos or the standalone master. managers.def lists them.
 *
 * A manager starts and removes single executors when it is told to, and reports their ends. How many there are, their
 * IDs, and their replacement are decided above it (pool.h). It may also run a whole driver (cluster deploy mode). */
#ifndef SC_CLUSTER_MANAGER_H
#define SC_CLUSTER_MANAGER_H

#include "base/cancel.h"
#include "base/storage.h"
#include "base/warn.h"
#include "net/secure/keys.h"
#include "roles/common/conf/conf.h"
#include "roles/common/conf/option.h"

#define SC_APP_ID_CHARS 64 /* with the NUL; letters, digits, '-', '_' and '.' */

/* A token of Hadoop's kind, for a driver in the cluster. */
struct sc_driver_token {
    const char *alias, *kind, *service;
    struct sc_str identifier, password;
};

/* Borrowed for the call, or from `start` until `stop` has returned. */
struct sc_manager_context {
    const struct sc_conf *conf;
    const char *master;               /* spark.master */
    const char *app_name;             /* any text */
    const struct sc_storage *storage; /* bound to `conf` */
    const struct sc_warner *warner;   /* any thread; may be NULL */
    const struct sc_cancel *cancel;   /* of the blocking calls, except `stop`; may be NULL */
    const char *binary;               /* the absolute path of this installation's sparkc; NULL: it was not found */
    bool uses_python;                 /* the driver is a Python program, a JAR or a Connect server */
    /* For sc_driver_ops.submit, on YARN only. The driver finds them with sc_hadoop_own_token; executors get none. */
    const struct sc_driver_token *tokens;
    size_t n_tokens;
};

/* ---- executors ---- */

/* All executors of an application are alike. Each runs `sparkc executor APP_ID/EXECUTOR_ID` with the variables of
 * sc_executor_environment and those that the manager adds (roles/common/proto/environment.h). */
struct sc_executor_spec {
    const char *driver_host;
    uint16_t driver_port;
    const char *web_url; /* of the driver's UI; NULL: there is none */
    uint32_t cores;
    uint64_t memory_bytes; /* spark.executor.memory; the manager adds sc_executor_overhead_bytes */
    unsigned char key[SC_KEY_BYTES];
};

enum sc_executor_exit {
    SC_EXIT_FAILED,  /* it crashed, ran out of memory or could not start: counts towards the limits on failures */
    SC_EXIT_REMOVED, /* it was preempted, evicted, deleted or released, or its node is gone */
};

/* Any thread, until `stop` has returned; they do not block. Strings are copied. */
struct sc_manager_events {
    /* Once for each `launch`; it is optional after `remove`. `reason` completes "Executor 3 was lost: ". */
    void (*exited)(void *arg, uint32_t executor, enum sc_executor_exit how, const char *reason);
    /* The manager will take this executor away soon. */
    void (*preempting)(void *arg, uint32_t executor);
    /* No executor will ever come, so the application's jobs fail. Owns `why`. */
    void (*failed)(void *arg, struct sc_error *why);
    void *arg;
};

/* Hosts that have the input of pending tasks, the most wanted first. */
struct sc_host_preferences {
    const char *const *hosts;
    uint32_t n;
};

struct sc_manager; /* each manager defines its own */

struct sc_executor_ops {
    /* The address of the manager, in `a`: the driver announces the address from which it reaches that one. */
    struct sc_error *(*endpoint)(const struct sc_manager_context *c, struct sc_arena *a, const char **ret_host,
                                 uint16_t *ret_port);
    /* Registers the application. May block on requests, but does not wait for resources. `spec` and `events` are
     * borrowed like the context. */
    struct sc_error *(*start)(const struct sc_manager_context *c, const struct sc_executor_spec *spec,
                              const struct sc_manager_events *events, char ret_app_id[SC_APP_ID_CHARS],
                              struct sc_manager **ret);
    /* These two come on the driver's loop thread and must not block. An ID is launched once; it waits as long as there
     * are no resources for it. `remove` withdraws the request or stops the executor; unknown IDs are ignored. */
    void (*launch)(struct sc_manager *m, uint32_t executor, const struct sc_host_preferences *preferred);
    void (*remove)(struct sc_manager *m, uint32_t executor);
    /* Removes all that the application has in the cluster, within a deadline, and frees `m`. `diagnostics` is NULL
     * after a success. */
    void (*stop)(struct sc_manager *m, const char *diagnostics);
};

/* The variables of one executor, with those of spark.executorEnv.*, but without the key. NUL-terminated, in `a`. */
struct sc_error *sc_executor_environment(struct sc_arena *a, const struct sc_conf *conf,
                                         const struct sc_executor_spec *spec, const char *app_id, uint32_t executor,
                                         struct sc_option **ret, uint32_t *ret_n);

/* The memory to reserve beside spark.driver.memory and spark.executor.memory. Spark reserves more for Python only on
 * Kubernetes, so other managers pass false. */
uint64_t sc_driver_overhead_bytes(const struct sc_conf *conf, bool uses_python);
uint64_t sc_executor_overhead_bytes(const struct sc_conf *conf, bool uses_python);
/* What Spark adds to an executor's container beyond that: its off-heap memory, and that for a Python program. */
uint64_t sc_executor_extra_bytes(const struct sc_conf *conf, bool uses_python);

/* ---- cluster deploy mode ---- */

enum sc_driver_state { SC_DRIVER_PENDING, SC_DRIVER_RUNNING, SC_DRIVER_FINISHED, SC_DRIVER_FAILED, SC_DRIVER_KILLED };

struct sc_driver_status {
    enum sc_driver_state state;
    int exit_code;      /* of the application; -1: not known */
    const char *detail; /* where it runs, why it waits or why it failed; may be NULL. A change is shown to the user */
};

/* All block. Results are in `a`. A submission's ID is what --status and --kill take. */
struct sc_driver_ops {
    /* `argv` is the application's path, then its arguments, NULL-terminated. The manager packs them (bundle.h) and has
     * `sparkc driver` run the bundle. */
    struct sc_error *(*submit)(const struct sc_manager_context *c, char *const *argv, struct sc_arena *a,
                               const char **ret_id);
    struct sc_error *(*status)(const struct sc_manager_context *c, const char *id, struct sc_arena *a,
                               struct sc_driver_status *ret);
    struct sc_error *(*kill)(const struct sc_manager_context *c, const char *id);
    /* The words that schedulers such as Airflow look for in the output of spark-submit: after the submission if `s` is
     * NULL, else with a status. The function and its result may be NULL. */
    const char *(*spark_line)(struct sc_arena *a, const char *id, const struct sc_driver_status *s);
    const char *wait_key; /* the boolean setting that makes `sparkc submit` wait for the end */
    bool waits_by_default;
};

/* ---- the table ---- */

struct sc_manager_class {
    const char *name;                        /* for messages: "Kubernetes" */
    const struct sc_executor_ops *executors; /* NULL: the standalone master, which has a backend of its own */
    const struct sc_driver_ops *drivers;     /* NULL: client deploy mode only */
};

#define SC_MANAGER(prefix, symbol) extern const struct sc_manager_class symbol;
#include "managers.def"
#undef SC_MANAGER

/* NULL: `master` is local or not valid. */
const struct sc_manager_class *sc_manager_find(const char *master);

#endif
