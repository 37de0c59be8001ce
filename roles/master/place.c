/* Placement, as Spark's standalone master does it: applications in order of arrival; each gets cores up to its bound, one by one
 * from every worker that has room (spread out), or from one worker after another (packed). An application that names no cores
 * per executor gets one executor a worker, with all the cores it was given there. Unlike Spark, it begins with the workers
 * under the least pressure. */
#include "drivers.h"

struct offer {
    struct worker *w;
    uint32_t cores, executors; /* taken now */
    uint32_t level;            /* of its pressure */
};

static bool usable(const struct app *a, const struct worker *w) {
    return worker_takes_work(w) && worker_suits(w, a) && !is_passed_over(a, w) && w->cores > w->cores_used && w->cores - w->cores_used >= SC_MAX(a->cores_each, 1u) &&
           w->memory > w->memory_used && w->memory - w->memory_used >= a->memory_each;
}

static uint32_t cores_free(const struct offer *o) { return o->w->cores - o->w->cores_used - o->cores; }

static uint32_t least_pressure(const struct sc_master *m, const struct app *a) {
    uint32_t least = SC_PRESSURE_UNKNOWN;
    for (const struct worker *w = m->workers; w; w = w->next)
        if (usable(a, w)) least = SC_MIN(least, sc_pressure_get(&w->pressure, m->now.ms));
    return least;
}

static bool is_better(const struct offer *a, const struct offer *b) {
    return a->level != b->level ? a->level < b->level : cores_free(a) > cores_free(b);
}

/* Least pressure first, then most free cores, else in order of registration: insertion keeps equals in order, and workers mostly arrive sorted. */
static size_t collect(const struct sc_master *m, const struct app *a, struct offer *offers) {
    const uint32_t least = least_pressure(m, a);
    size_t n = 0;
    for (struct worker *w = m->workers; w; w = w->next) {
        if (!usable(a, w)) continue;
        struct offer o = {.w = w, .level = sc_pressure_level(sc_pressure_get(&w->pressure, m->now.ms), least)};
        size_t i = n++;
        for (; i > 0 && is_better(&o, &offers[i - 1]); i--) offers[i] = offers[i - 1];
        offers[i] = o;
    }
    return n;
}

static bool can_take(const struct app *a, const struct offer *o, uint32_t cores_left, uint32_t executors_left) {
    uint32_t each = SC_MAX(a->cores_each, 1u);
    if (cores_left < each || cores_free(o) < each) return false;
    if (!a->cores_each && o->executors) return true; /* one more core for the executor there */
    return executors_left > 0 && (o->w->memory - o->w->memory_used) / a->memory_each > o->executors;
}

struct demand {
    uint32_t cores, executors;
};

/* What the application may still get. Executors on decommissioning workers are replaced before they end. */
static struct demand demand_of(const struct app *a) {
    struct demand left = {a->cores_max, a->executors_max};
    for (const struct executor *e = a->executors; e; e = e->next) {
        if (!executor_active(e) || e->worker->decommissioning) continue;
        if (e->phase == EXECUTOR_ENDING && e->worker->state != SC_MEMBER_ALIVE) continue; /* it may never report the end */
        left.cores -= SC_MIN(left.cores, e->cores);
        left.executors -= SC_MIN(left.executors, 1u);
    }
    return left;
}

static void divide(const struct sc_master *m, const struct app *a, struct demand left, struct offer *offers, size_t n) {
    uint32_t each = SC_MAX(a->cores_each, 1u), cores_left = left.cores, executors_left = left.executors;
    for (bool taken = true; taken;) {
        taken = false;
        for (size_t i = 0; i < n; i++)
            while (can_take(a, &offers[i], cores_left, executors_left)) {
                if (a->cores_each || !offers[i].executors) offers[i].executors++, executors_left--;
                offers[i].cores += each;
                cores_left -= each;
                taken = true;
                if (!m->o.pack) break;
            }
    }
}

static void launch(struct sc_master *m, struct app *a, struct worker *w, uint32_t cores) {
    struct executor *e = executor_add(a, w, a->next_executor, cores, a->memory_each);
    if (!e) return;
    e->epoch = m->epoch;
    e->since = m->now.ms;
    Sc__Resources res = SC__RESOURCES__INIT;
    res.cores = cores, res.memory = a->memory_each;
    Sc__LaunchExecutor l = SC__LAUNCH_EXECUTOR__INIT;
    l.epoch = m->epoch, l.app_id = a->id, l.executor_id = e->id, l.resources = &res;
    l.driver = &a->driver, l.app_key.data = a->key, l.app_key.len = sizeof a->key;
    l.n_conf = a->n_conf, l.conf = a->conf;
    l.app_name = (char *)(uintptr_t)a->name, l.user = (char *)(uintptr_t)a->user;
    l.driver_release = a->release, l.web = &a->web;
    sc_outbox_send(&m->out, w->peer, SC_MSG_LaunchExecutor, &l.base);
    tell_granted(m, a, e);
    a->state = APP_RUNNING;
}

void schedule(struct sc_master *m) {
    if (!m->dirty || awaiting(m, NULL)) return;
    m->dirty = false;
    drivers_schedule(m); /* before executors, as in Spark */
    size_t n = 0;
    for (const struct worker *w = m->workers; w; w = w->next) n++;
    struct offer *offers = calloc(n + 1, sizeof *offers);
    if (!offers) {
        m->dirty = true;
        return;
    }
    for (struct app *a = m->apps; a; a = a->next) {
        const struct demand left = demand_of(a);
        if (app_over(a) || !a->peer || !left.cores || !left.executors || a->not_before > m->now.ms || awaiting(m, a)) continue;
        n = collect(m, a, offers);
        if (!n && !app_executors(a) && end_backoffs(a, SC_NEVER)) n = collect(m, a, offers);
        divide(m, a, left, offers, n);
        for (size_t i = 0; i < n; i++)
            for (uint32_t k = 0; k < offers[i].executors; k++)
                launch(m, a, offers[i].w, a->cores_each ? a->cores_each : offers[i].cores);
    }
    free(offers);
    report_shortages(m);
}
