#include "pool.h"

#include "cleanup.h"
#include "decommission.h"

#define REASON_WAIT_MS 10000 /* for the manager to report why an executor's link has ended */
#define BACKOFF_MAX_MS 32000
#define STREAK_MS 60000 /* a failure this long after the last one is replaced at once again */
#define LAUNCHES_PER_TICK 1024u
#define HOSTS_MAX 8u

struct launched { /* an executor that the manager has, as far as we know */
    struct launched *next;
    uint32_t id, told_below;
    bool has_registered, is_disconnected;
    sc_ms disconnected;
};

struct pool {
    struct sc_backend backend;
    struct sc_roster *roster;
    struct sc_pool_options o;
    struct sc_shuffle_cleanup cleanup;
    struct launched *first; /* the newest first */
    uint32_t streak;        /* of failures */
    uint64_t tasks_done;    /* at the last of them */
    sc_ms last_failure, resume;
    sc_ms *failures; /* when those that count happened, oldest first */
    size_t n_failures;
    bool is_over;
};

static struct pool *pool_of(struct sc_backend *b) {
    return SC_CONTAINER_OF(b, struct pool, backend);
}

static struct launched **link_to(struct pool *p, uint32_t id) {
    struct launched **at = &p->first;
    while (*at && (*at)->id != id)
        at = &(*at)->next;
    return at;
}

static void unlink_executor(struct launched **at) {
    struct launched *l = *at;
    *at = l->next;
    free(l);
}

static void remove_executor(struct pool *p, struct launched **at, const char *reason, bool at_fault) {
    struct sc_roster_entry *x = sc_roster_find(p->roster, (*at)->id);
    p->o.ops->remove(p->o.manager, (*at)->id);
    unlink_executor(at);
    if (x && x->phase != SC_EXECUTOR_GONE)
        sc_roster_lose(p->roster, x, reason, at_fault);
}

/* ---- keeping the number ---- */

static bool launch(struct pool *p, const struct sc_host_preferences *preferred) {
    struct launched *l = calloc(1, sizeof *l);
    const struct sc_roster_entry *x = l ? sc_roster_grant(p->roster, SC_MAX(p->roster->next_executor, 1u)) : NULL;
    if (!x) {
        free(l);
        return false;
    }
    *l = (struct launched){.next = p->first, .id = x->id};
    p->first = l;
    p->o.ops->launch(p->o.manager, l->id, preferred);
    return true;
}

static void launch_some(struct pool *p, uint32_t n) {
    struct sc_arena scratch = {0};
    const char *hosts[HOSTS_MAX];
    const struct sc_host_preferences preferred = {hosts,
                                                  sc_sched_wanted_hosts(p->roster->sched, &scratch, hosts, HOSTS_MAX)};
    while (n && launch(p, &preferred))
        n--;
    sc_arena_free(&scratch);
}

static void reconcile(struct pool *p) {
    const uint32_t wanted = SC_MIN(p->o.total, p->o.most);
    uint32_t n = 0;
    if (p->is_over)
        return;
    for (const struct launched *l = p->first; l; l = l->next) {
        const struct sc_roster_entry *x = sc_roster_find(p->roster, l->id);
        n += x && !x->is_draining && !l->is_disconnected;
    }
    for (struct launched **at = &p->first; *at && n > wanted;) {
        const struct sc_roster_entry *x = sc_roster_find(p->roster, (*at)->id);
        if (x && x->phase == SC_EXECUTOR_GRANTED) {
            remove_executor(p, at, "it is no longer needed", false);
            n--;
        } else {
            at = &(*at)->next;
        }
    }
    if (n < wanted && p->roster->now.ms >= p->resume)
        launch_some(p, SC_MIN(wanted - n, LAUNCHES_PER_TICK));
}

/* ---- failures ---- */

static void back_off(struct pool *p, bool had_started) {
    const sc_ms now = p->roster->now.ms;
    const uint64_t tasks_done = sc_sched_counts(p->roster->sched).tasks_done;
    if (now - p->last_failure >= STREAK_MS || (had_started && tasks_done > p->tasks_done))
        p->streak = 0;
    p->tasks_done = tasks_done;
    /* Executors that were launched together and fail together are one attempt. */
    if (now >= p->resume && p->streak++)
        p->resume = now + SC_MIN((sc_ms)250 << SC_MIN(p->streak, 10u), (sc_ms)BACKOFF_MAX_MS);
    p->last_failure = now;
}

static void abort_application(struct pool *p, struct sc_error *why) {
    p->is_over = true;
    while (p->first)
        remove_executor(p, &p->first, "the application has failed", false);
    sc_roster_abort(p->roster, why);
}

/* The error that ends the application, if this failure is one too many. */
static struct sc_error *count_failure(struct pool *p, uint32_t id, const char *reason) {
    const sc_ms now = p->roster->now.ms;
    size_t expired = 0;
    while (p->o.failure_validity_ms && expired < p->n_failures &&
           now - p->failures[expired] >= p->o.failure_validity_ms)
        expired++;
    p->n_failures -= expired;
    if (expired)
        memmove(p->failures, p->failures + expired, p->n_failures * sizeof *p->failures);
    sc_ms *failures = realloc(p->failures, (p->n_failures + 1) * sizeof *failures);
    SC_TRY_ALLOC(failures);
    p->failures = failures;
    failures[p->n_failures++] = now;
    const uint64_t usual = SC_MAX((uint64_t)2 * SC_MIN(p->o.total, p->o.most), (uint64_t)3);
    if (p->n_failures < (p->o.max_failures ? p->o.max_failures : usual))
        return NULL;
    return sc_error_because(SC_ERR(JOB_ABORTED, {"reason", SC_F("%zu executors failed on %s "
                                                                "(spark.executor.maxNumFailures)",
                                                                p->n_failures, p->o.manager_name)}),
                            SC_ERR(EXECUTOR_LOST, {"executor", SC_F("%" PRIu32, id)}, {"reason", reason}));
}

static void note_registrations(struct pool *p) {
    for (struct launched *l = p->first; l; l = l->next) {
        const struct sc_roster_entry *x = sc_roster_find(p->roster, l->id);
        if (l->has_registered || !x || x->phase != SC_EXECUTOR_UP)
            continue;
        l->has_registered = true;
        if (!p->o.max_failures)
            p->n_failures = 0;
    }
}

void sc_pool_exited(struct sc_backend *b, struct sc_when now, uint32_t executor, enum sc_executor_exit how,
                    const char *reason) {
    struct pool *p = pool_of(b);
    struct launched **at = link_to(p, executor);
    struct sc_roster_entry *x = sc_roster_find(p->roster, executor);
    p->roster->now = now;
    if (p->is_over || !*at || !x)
        return;
    note_registrations(p);
    const bool has_registered = (*at)->has_registered;
    const bool has_failed = how == SC_EXIT_FAILED && !x->is_draining;
    unlink_executor(at);
    sc_warn(p->roster->warner, "Executor %" PRIu32 " %s: %s", executor, has_registered ? "was lost" : "failed to start",
            reason);
    if (x->phase != SC_EXECUTOR_GONE)
        sc_roster_lose(p->roster, x, reason, has_failed);
    else if (!has_failed)
        sc_roster_forgive(p->roster, x);
    if (has_failed || !has_registered)
        back_off(p, has_registered);
    const bool counts = has_failed && (p->o.max_failures || !has_registered);
    struct sc_error *why = counts ? count_failure(p, executor, reason) : NULL;
    if (why)
        abort_application(p, why);
    reconcile(p);
}

void sc_pool_preempting(struct sc_backend *b, struct sc_when now, uint32_t executor) {
    struct sc_roster *r = pool_of(b)->roster;
    struct sc_roster_entry *x = sc_roster_find(r, executor);
    r->now = now;
    if (x && r->decommission && !pool_of(b)->is_over)
        sc_decommission_executor(r->decommission, x);
}

void sc_pool_failed(struct sc_backend *b, struct sc_when now, struct sc_error *why) {
    struct pool *p = pool_of(b);
    p->roster->now = now;
    if (p->is_over)
        sc_error_free(why);
    else
        abort_application(p, why);
}

/* ---- the backend ---- */

static void request(struct sc_backend *b, uint32_t total) {
    pool_of(b)->o.total = total;
    reconcile(pool_of(b));
}

static void release(struct sc_backend *b, uint32_t executor) {
    struct pool *p = pool_of(b);
    struct launched **at = link_to(p, executor);
    if (*at)
        remove_executor(p, at, "it was released", false);
}

/* Removing the executor now could erase the reason. Its tasks are rerun at once, unless this end would fail their job:
 * then the error should have the reason, which may also clear them. */
static void disconnected(struct sc_backend *b, struct sc_roster_entry *x) {
    struct pool *p = pool_of(b);
    struct sc_roster *r = p->roster;
    struct launched *l = *link_to(p, x->id);
    note_registrations(p);
    if (l) {
        l->is_disconnected = true;
        l->disconnected = r->now.ms;
    }
    if (l && !x->is_draining && sc_sched_runs_last_attempt(r->sched, x->id))
        sc_sched_storage(r->sched, r->now.ms, x->storage_id, SC_STORAGE_SUSPECT);
    else
        sc_roster_lose(r, x, "its connection was closed", true);
    reconcile(p);
}

static void forget(struct sc_backend *b, uint32_t first_stage, uint32_t n) {
    sc_cleanup_add(&pool_of(b)->cleanup, pool_of(b)->roster->now.ms, first_stage, n);
}

static void tick(struct sc_backend *b) {
    struct pool *p = pool_of(b);
    struct sc_roster *r = p->roster;
    note_registrations(p);
    sc_cleanup_advance(&p->cleanup, r);
    for (struct launched **at = &p->first; *at;) {
        struct launched *l = *at;
        const struct sc_roster_entry *x = sc_roster_find(r, l->id);
        if (l->is_disconnected && r->now.ms - l->disconnected >= REASON_WAIT_MS) {
            sc_warn(r->warner, "Executor %" PRIu32 " was lost: its connection was closed, and %s reports no reason.",
                    l->id, p->o.manager_name);
            remove_executor(p, at, "its connection was closed", true);
            continue;
        }
        sc_cleanup_send(&p->cleanup, r, x ? x->peer : 0, &l->told_below);
        at = &l->next;
    }
    reconcile(p);
}

static void finish(struct sc_backend *b, const char *outcome) {
    struct pool *p = pool_of(b);
    (void)outcome; /* the manager's `stop` removes everything */
    p->is_over = true;
    for (const struct launched *l = p->first; l; l = l->next) {
        const struct sc_roster_entry *x = sc_roster_find(p->roster, l->id);
        if (!x || x->phase != SC_EXECUTOR_UP) /* it gets no shutdown message, so `stop` must not wait for it */
            p->o.ops->remove(p->o.manager, l->id);
    }
}

static void free_pool(struct sc_backend *b) {
    struct pool *p = pool_of(b);
    while (p->first)
        unlink_executor(&p->first);
    sc_cleanup_free(&p->cleanup);
    free(p->failures);
    free(p);
}

struct sc_error *sc_pool_backend_new(struct sc_roster *r, const struct sc_pool_options *o) {
    static const struct sc_backend_ops ops = {.request = request,
                                              .release = release,
                                              .disconnected = disconnected,
                                              .forget = forget,
                                              .tick = tick,
                                              .finish = finish,
                                              .free = free_pool,
                                              .executors_serve_blocks = true,
                                              .grants_first = true};
    struct pool *p = calloc(1, sizeof *p);
    SC_TRY_ALLOC(p);
    *p = (struct pool){.backend = {&ops}, .roster = r, .o = *o};
    snprintf(r->app_id, sizeof r->app_id, "%s", o->app_id);
    r->backend = &p->backend;
    return NULL;
}
