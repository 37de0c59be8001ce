#include "allocation.h"

#include <math.h>

#include "decommission.h"

#define DEMAND_MS 3000
#define TICK_SLACK_MS 50 /* a tick that comes a little early must not cost a whole second */

void sc_allocation_init(struct sc_allocation *a, struct sc_roster *r, const struct sc_allocation_limits *limits) {
    *a = (struct sc_allocation){
        .limits = *limits, .roster = r, .target = limits->initial, .step = 1, .slots_each = 1, .is_initial = true};
}

static void set_target(struct sc_allocation *a, uint64_t target) {
    struct sc_backend *b = a->roster->backend;
    target = SC_MIN(SC_MAX(target, (uint64_t)a->limits.least), (uint64_t)a->limits.most);
    if (target == a->target)
        return;
    a->target = (uint32_t)target;
    b->ops->request(b, a->target);
}

void sc_allocation_demand(struct sc_allocation *a) {
    if (!a->limits.is_on)
        return;
    a->demanded = a->roster->now.ms + DEMAND_MS;
    set_target(a, SC_MAX(a->target, 1u));
}

static bool is_working(const struct sc_roster_entry *x) {
    return x->phase == SC_EXECUTOR_UP && !x->is_draining;
}

/* Notes who has had tasks since the last tick, and counts the executors. */
static uint32_t observe(struct sc_allocation *a) {
    struct sc_roster *r = a->roster;
    uint32_t n = 0;
    for (struct sc_roster_entry *x = r->first; x; x = x->next) {
        if (!is_working(x))
            continue;
        const struct sc_executor_use use = sc_sched_executor_use(r->sched, x->id);
        if (use.is_busy || use.launches != x->launches)
            x->active = r->now.ms;
        a->is_initial &= !use.launches;
        a->slots_each = n++ ? SC_MAX(a->slots_each, x->slots) : x->slots;
        x->launches = use.launches;
    }
    return n;
}

/* Cached rows that would keep their executor are worth another one when that is taken away. */
static bool needs_successor(const struct sc_allocation *a) {
    const struct sc_roster *r = a->roster;
    for (const struct sc_roster_entry *x = r->first; x; x = x->next)
        if (x->phase == SC_EXECUTOR_UP && x->is_draining && r->now.ms - x->active < a->limits.cached_idle_ms &&
            sc_sched_executor_use(r->sched, x->id).has_shards)
            return true;
    return false;
}

static void adjust_target(struct sc_allocation *a, uint32_t n_executors) {
    const sc_ms now = a->roster->now.ms;
    const struct sc_sched_counts counts = sc_sched_counts(a->roster->sched);
    const double slots = (double)counts.pending + counts.running + (double)counts.extra_slots;
    uint64_t needed = (uint64_t)ceil(slots * a->limits.ratio / a->slots_each);
    if (counts.unfinished_jobs || now < a->demanded || needs_successor(a))
        needed = SC_MAX(needed, (uint64_t)1);
    if (counts.pending && !a->has_backlog)
        a->next_increase = now + a->limits.backlog_ms;
    a->has_backlog = counts.pending > 0;
    if (!a->has_backlog || needed < a->target)
        a->step = 1;
    if (needed < a->target && !a->is_initial) {
        set_target(a, needed);
    } else if (needed && !a->target) {
        set_target(a, 1);
    } else if (a->has_backlog && needed > a->target && now + TICK_SLACK_MS >= a->next_increase) {
        const uint64_t grown = (uint64_t)SC_MAX(a->target, n_executors) + a->step;
        set_target(a, SC_MIN(grown, needed));
        a->step = a->target == grown ? a->step * 2 : 1;
        a->next_increase = now + a->limits.sustained_backlog_ms;
    }
}

static bool has_idled(const struct sc_allocation *a, const struct sc_roster_entry *x) {
    const struct sc_roster *r = a->roster;
    const struct sc_executor_use use = sc_sched_executor_use(r->sched, x->id);
    sc_ms timeout = a->limits.idle_ms;
    if (use.has_shards)
        timeout = SC_MAX(timeout, a->limits.cached_idle_ms);
    if (use.has_output && r->backend->ops->executors_serve_blocks)
        timeout = SC_MAX(timeout, a->limits.shuffle_idle_ms);
    return !use.is_busy && r->now.ms - x->active >= timeout;
}

static void release_idle(struct sc_allocation *a, uint32_t n_executors) {
    struct sc_roster *r = a->roster;
    if (n_executors > a->target)
        sc_sched_survey_output(r->sched);
    for (struct sc_roster_entry *x = r->first; x && n_executors > a->target; x = x->next) {
        if (!is_working(x) || !has_idled(a, x))
            continue;
        n_executors--;
        if (r->decommission)
            sc_decommission_executor(r->decommission, x);
        else
            sc_roster_release(r, x, "it was idle");
    }
}

void sc_allocation_tick(struct sc_allocation *a) {
    const sc_ms now = a->roster->now.ms;
    if (!a->limits.is_on)
        return;
    if (!a->started)
        a->started = now;
    a->is_initial &= now - a->started < a->limits.idle_ms;
    const uint32_t n_executors = observe(a);
    adjust_target(a, n_executors);
    release_idle(a, n_executors);
}
