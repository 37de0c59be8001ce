#include <time.h>

#include "base/condition.h"
#include "executors.h"
#include "net/loop/loop.h"

#define TICK_MS 250 /* how often deadlines are checked while there are any */
#define IDLE_MS 60000
#define BACKOFF_MS_MIN 500
#define BACKOFF_MS_MAX 5000
#define FORGET_MS 60000 /* a deleted pod's last status may still tell why its executor was lost */

struct allocator {
    struct sc_k8s_executors *m;
    sc_ms batch_ends_at;
    int64_t n_in_batch;
    sc_ms creates_at, deletes_at, backoff_ms; /* after a failure */
};

static sc_ms now_ms(void) {
    return sc_now(sc_system_clock());
}

static sc_ms back_off(struct allocator *a) {
    a->backoff_ms = SC_MIN(SC_MAX(a->backoff_ms * 2, (sc_ms)BACKOFF_MS_MIN), (sc_ms)BACKOFF_MS_MAX);
    return now_ms() + a->backoff_ms;
}

/* ---- actions: each is entered and left with the lock, and releases it meanwhile ---- */

/* Owns `why`. Without the lock. */
static void give_up(struct sc_k8s_executors *m, uint32_t id, struct sc_error *why) {
    char reason[SC_WARNING_MAX_BYTES];
    size_t n = sc_error_message(why, reason, sizeof reason);
    reason[SC_MIN(n, sizeof reason) - 1] = 0; /* the full stop */
    if (!sc_k8s_report_hopeless(m, why))
        sc_error_free(why);
    sc_k8s_report_exit(m, id, SC_EXIT_FAILED, reason);
}

static struct sc_error *send_pod(struct sc_k8s_executors *m, uint32_t id, enum sc_k8s_failure *ret_failure) {
    struct sc_k8s_builder b = {.conf = m->context.conf};
    struct sc_k8s_response response = {0};
    struct sc_k8s_pod pod = sc_k8s_executor_pod(m, &b, id);
    const struct sc_k8s_request request = {
        .action = "create an executor pod", .cancel = &m->aborting, .is_sent_once = true};
    if (sc_k8s_is_ok(&b))
        sc_k8s_check(&b, sc_k8s_create_pod(&m->client, &pod, request, &m->omits_seccomp, &response));
    json_decref(response.body);
    *ret_failure = response.failure;
    return sc_k8s_finish(&b);
}

static void create_pod(struct allocator *a, struct sc_k8s_executor *x) {
    struct sc_k8s_executors *m = a->m;
    enum sc_k8s_failure failure = SC_K8S_PERMANENT;
    x->request = SC_K8S_CREATING;
    pthread_mutex_unlock(&m->lock);
    struct sc_error *e = send_pod(m, x->id, &failure);
    bool is_created = !e;
    if (e && (failure == SC_K8S_QUOTA || failure == SC_K8S_TRANSIENT)) {
        if (!sc_cancelled(&m->stopping))
            sc_k8s_warn_error(m, e, "The request is repeated until it succeeds.");
        sc_error_free(e);
    } else if (e) {
        give_up(m, x->id, e);
    }
    if (is_created)
        a->backoff_ms = 0;
    else
        a->creates_at = back_off(a);
    pthread_mutex_lock(&m->lock);
    a->n_in_batch++;
    x->was_sent |= is_created || failure == SC_K8S_TRANSIENT;
    x->request = is_created || x->uid[0] ? SC_K8S_CREATED : SC_K8S_QUEUED;
    x->listed_in = m->n_lists;
}

/* A pod that is to be kept is stopped by a deadline. One that was never seen is deleted by its labels, since its name
 * may belong to another application. */
static struct sc_error *send_deletion(struct sc_k8s_executors *m, uint32_t id, const char *uid, bool keeps) {
    struct sc_k8s_builder b = {0};
    struct sc_k8s_request request = {"PATCH",
                                     "pods",
                                     sc_k8s_executor_pod_name(m, &b, id),
                                     .action = "delete an executor pod",
                                     .cancel = &m->aborting,
                                     .is_sent_once = true};
    struct sc_error *e = NULL;
    if (keeps) {
        request.body = sc_k8s_keep(&b, json_pack("{s{si}}", "spec", "activeDeadlineSeconds", 1));
        e = sc_k8s_change(&m->client, &request);
    }
    if (!keeps || (e && e->cls == SC_E_MANAGER_DENIED)) {
        sc_error_free(e);
        request.method = "DELETE";
        request.body = NULL;
        struct sc_k8s_cleanup only = {.labels = SC_F("%s," SC_K8S_EXECUTOR_LABEL "=%u", m->cleanup.labels, id)};
        e = *uid ? sc_k8s_change(&m->client, &request) : sc_k8s_delete_executor_pods(&m->client, &only);
    }
    sc_k8s_check(&b, e);
    return sc_k8s_finish(&b);
}

static void delete_pod(struct allocator *a, struct sc_k8s_executor *x) {
    struct sc_k8s_executors *m = a->m;
    char uid[SC_K8S_UID_CHARS];
    bool keeps = m->cleanup.keeps_pods && x->state.phase >= SC_K8S_RUNNING;
    memcpy(uid, x->uid, sizeof uid);
    x->is_deleted = true;
    x->deleted_at = now_ms();
    if (x->is_gone || (keeps && x->state.phase == SC_K8S_ENDED))
        return;
    pthread_mutex_unlock(&m->lock);
    struct sc_error *e = send_deletion(m, x->id, uid, keeps);
    if (e && !sc_cancelled(&m->stopping))
        sc_k8s_warn_error(m, e, "The request is repeated until it succeeds.");
    if (e)
        a->deletes_at = back_off(a);
    pthread_mutex_lock(&m->lock);
    x->is_deleted = !e;
    sc_error_free(e);
}

static void explain(struct allocator *a, struct sc_k8s_executor *x) {
    struct sc_k8s_executors *m = a->m;
    char uid[SC_K8S_UID_CHARS];
    char detail[SC_K8S_DETAIL_CHARS] = "";
    memcpy(uid, x->uid, sizeof uid);
    pthread_mutex_unlock(&m->lock);
    sc_k8s_read_events(&m->client, uid, &m->stopping, detail);
    if (detail[0])
        sc_warn(m->context.warner, "An executor pod has not started: %s.", detail);
    pthread_mutex_lock(&m->lock);
    x->events_read_at = now_ms();
    if (x->state.phase == SC_K8S_STARTING && !x->state.detail[0])
        memcpy(x->state.detail, detail, sizeof detail);
}

static void abandon(struct allocator *a, struct sc_k8s_executor *x) {
    const char *action = x->state.cannot_start
                             ? "start an executor pod"
                             : "start an executor pod within spark.kubernetes.allocation.executor.timeout";
    struct sc_error *why = SC_ERR(MANAGER, {"manager", "Kubernetes"}, {"action", action},
                                  {"reason", x->state.detail[0] ? x->state.detail : "see `kubectl get events`"});
    pthread_mutex_unlock(&a->m->lock);
    give_up(a->m, x->id, why);
    pthread_mutex_lock(&a->m->lock);
}

/* ---- choosing the next action ---- */

static void forget_finished(struct sc_k8s_executors *m, sc_ms now) {
    for (struct sc_k8s_executor **at = &m->first; *at;) {
        struct sc_k8s_executor *x = *at;
        bool is_settled = x->is_deleted && (x->is_reported || now - x->deleted_at > FORGET_MS);
        if (x->is_unwanted && (!x->was_sent || is_settled)) {
            *at = x->next;
            free(x);
        } else {
            at = &x->next;
        }
    }
}

/* The pauses grow with the time that it has waited. */
static bool needs_explanation(const struct sc_k8s_executor *x, sc_ms now) {
    sc_ms last = x->events_read_at ? x->events_read_at : x->scheduled_at;
    return !x->state.detail[0] && now - last > SC_MAX((sc_ms)SC_K8S_EVENTS_AFTER_MS, last - x->scheduled_at);
}

static bool may_create(struct allocator *a, int64_t n_pending, sc_ms now) {
    if (now >= a->batch_ends_at) {
        a->batch_ends_at = now + a->m->limits.batch_delay_ms;
        a->n_in_batch = 0;
    }
    return !a->m->has_failed && now >= a->creates_at && a->n_in_batch < a->m->limits.batch_size &&
           n_pending < a->m->limits.pending_max;
}

/* Returns how long to wait before the next step. */
static sc_ms step(struct allocator *a) {
    struct sc_k8s_executor *queued = NULL;
    struct sc_k8s_executor *unexplained = NULL;
    int64_t n_pending = 0;
    bool has_deadlines = false;
    sc_ms now = now_ms();
    forget_finished(a->m, now);
    for (struct sc_k8s_executor *x = a->m->first; x; x = x->next) {
        has_deadlines |= x->is_unwanted || x->state.phase < SC_K8S_RUNNING;
        if (x->is_unwanted && !x->is_deleted && now >= a->deletes_at) {
            delete_pod(a, x);
            return 0;
        }
        if (x->is_unwanted || x->state.phase >= SC_K8S_RUNNING)
            continue;
        bool is_starting = x->state.phase == SC_K8S_STARTING;
        if (is_starting && (x->state.cannot_start || now - x->scheduled_at > a->m->limits.start_timeout_ms)) {
            abandon(a, x);
            return 0;
        }
        n_pending += x->request != SC_K8S_QUEUED;
        if (!queued && x->request == SC_K8S_QUEUED)
            queued = x;
        if (!unexplained && is_starting && needs_explanation(x, now))
            unexplained = x;
    }
    if (queued && may_create(a, n_pending, now))
        create_pod(a, queued);
    else if (unexplained)
        explain(a, unexplained);
    else
        return has_deadlines ? TICK_MS : IDLE_MS;
    return 0;
}

void *sc_k8s_run_allocator(void *executors) {
    struct allocator a = {.m = executors};
    pthread_mutex_lock(&a.m->lock);
    while (!sc_cancelled(&a.m->stopping)) {
        sc_ms wait_ms = step(&a);
        if (wait_ms)
            sc_cond_wait_for(&a.m->changed, &a.m->lock, wait_ms);
    }
    pthread_mutex_unlock(&a.m->lock);
    return NULL;
}
