/* Executor pods, in three files that share this state:
 *
 *   executors.c  sc_executor_ops: the start, the stop, and the requests of the driver's loop
 *   allocator.c  a thread that creates and deletes pods, and gives up on those that do not start
 *   tracker.c    a thread that watches the pods and reports their ends
 *
 * No request is sent and no event is reported while `lock` is held. */
#ifndef SC_KUBERNETES_EXECUTORS_H
#define SC_KUBERNETES_EXECUTORS_H

#include "cleanup.h"
#include "pod.h"
#include "roles/driver/cluster/manager.h"
#include "state.h"
#include "watchdog.h"

#define SC_K8S_UID_CHARS 64u

enum sc_k8s_request_state { SC_K8S_QUEUED, SC_K8S_CREATING, SC_K8S_CREATED };

/* Only the allocator frees these, so its own pointers stay valid without the lock. */
struct sc_k8s_executor {
    struct sc_k8s_executor *next;
    uint32_t id;
    enum sc_k8s_request_state request;
    bool was_sent;                                  /* its pod may exist although no response has said so */
    bool is_unwanted;                               /* removed by the driver, or ended */
    bool is_deleted;                                /* we have asked for that, or decided to keep the pod */
    bool is_gone;                                   /* from the API server */
    bool is_reported;                               /* as exited */
    bool is_preempting;                             /* reported as that */
    uint64_t listed_in;                             /* the last list that it need not be missing from */
    sc_ms scheduled_at, events_read_at, deleted_at; /* 0: not yet */
    char uid[SC_K8S_UID_CHARS];
    struct sc_k8s_state state;
};

struct sc_k8s_limits {
    int64_t batch_size, pending_max;
    sc_ms batch_delay_ms, start_timeout_ms;
    sc_ms grace_ms; /* -1: the template's, or Kubernetes' default */
};

struct sc_k8s_executors {
    /* Constant once the threads run. */
    struct sc_manager_context context;
    const struct sc_executor_spec *spec;
    const struct sc_manager_events *events;
    struct sc_k8s_builder held; /* the strings and values below */
    struct sc_k8s_names names;
    struct sc_k8s_limits limits;
    struct sc_k8s_cleanup cleanup;
    const json_t *template, *driver_pod, *owner; /* may be NULL */
    int64_t started_s;                           /* since 1970 */
    struct sc_k8s_client client;
    struct sc_k8s_watchdog watchdog;
    pthread_t allocator, tracker;
    bool has_allocator, has_tracker;
    bool omits_seccomp;                  /* pod.h; only the allocator uses it */
    struct sc_cancel stopping, aborting; /* the second interrupts the allocator's request */

    pthread_mutex_t lock;
    pthread_cond_t changed;
    struct sc_k8s_executor *first; /* in the order of their launch */
    uint64_t n_lists;              /* begun by the tracker */
    bool has_started_any, has_failed;
};

extern const struct sc_executor_ops sc_k8s_executor_ops;

struct sc_k8s_executor *sc_k8s_find_executor(const struct sc_k8s_executors *m, uint32_t id); /* under the lock */
const char *sc_k8s_executor_pod_name(const struct sc_k8s_executors *m, struct sc_k8s_builder *b, uint32_t id);
struct sc_k8s_pod sc_k8s_executor_pod(const struct sc_k8s_executors *m, struct sc_k8s_builder *b, uint32_t id);

/* Reports the executor's end, unless that was done, and has its pod deleted. */
void sc_k8s_report_exit(struct sc_k8s_executors *m, uint32_t id, enum sc_executor_exit how, const char *reason);
/* Fails the application if no executor has ever started; otherwise returns false. Owns `why` only in the first case. */
bool sc_k8s_report_hopeless(struct sc_k8s_executors *m, struct sc_error *why);
void sc_k8s_warn_error(const struct sc_k8s_executors *m, const struct sc_error *e, const char *consequence);

void *sc_k8s_run_allocator(void *executors);
void *sc_k8s_run_tracker(void *executors);

#endif
