/* Keeping tasks away from executors and workers on which they fail.
 *
 * A worker is excluded at once when its own directories fail or its peers cannot reach it; an executor when tasks that
 * failed on it succeed elsewhere, which shows that they were not at fault. The last one is never excluded. */
#include "state.h"

enum { MESSAGE_CHARS = 1024 };

bool sc_sched_is_available(const struct sc_sched *s, const struct executor *e) {
    const struct place *p = &s->places.v[e->place];
    return e->up && !e->is_draining && !e->excluded_until && !e->is_stalled && p->state == SC_STORAGE_ALIVE &&
           !p->excluded_until;
}

void sc_sched_refresh(struct sc_sched *s, uint32_t executor) {
    const struct executor *e = &s->execs.v[executor];
    if (e->busy < e->slots && sc_sched_is_available(s, e))
        sc_bit_set(s->has_room.v, executor);
    else
        sc_bit_clear(s->has_room.v, executor);
}

void sc_sched_refresh_all(struct sc_sched *s) {
    for (uint32_t i = 0; i < s->execs.n; i++)
        sc_sched_refresh(s, i);
}

/* Whether tasks can run without this place and this executor, by index. */
static bool has_other(const struct sc_sched *s, uint32_t place, uint32_t executor) {
    for (uint32_t i = 0; i < s->execs.n; i++)
        if (i != executor && s->execs.v[i].place != place && sc_sched_is_available(s, &s->execs.v[i]))
            return true;
    return s->n_expected > 0;
}

/* ---- where a task has failed ---- */

void sc_sched_note_failure(const struct sc_sched *s, struct task *t, uint32_t executor, bool is_strike) {
    const struct executor *e = &s->execs.v[executor];
    memmove(t->failed + 1, t->failed, (SC_FAILURES_KEPT - 1) * sizeof *t->failed);
    t->failed[0] = (struct failure){e->id, e->place, is_strike};
    t->n_failed = (uint8_t)SC_MIN(t->n_failed + 1, SC_FAILURES_KEPT);
}

/* Lower is better: a new worker, a new executor, then the longer ago the better. */
static uint32_t rank(const struct task *t, const struct executor *e) {
    uint32_t worst = 0;
    for (uint32_t i = 0; i < t->n_failed; i++) {
        if (t->failed[i].executor == e->id)
            return 1 + SC_FAILURES_KEPT - i;
        worst |= t->failed[i].place == e->place;
    }
    return worst;
}

uint32_t sc_sched_best_rank(const struct sc_sched *s, const struct task *t) {
    uint32_t best = t->n_failed ? UINT32_MAX : 0;
    for (uint32_t i = 0; i < s->execs.n && best; i++)
        if (sc_sched_is_available(s, &s->execs.v[i]))
            best = SC_MIN(best, rank(t, &s->execs.v[i]));
    return best;
}

bool sc_sched_suits(const struct task *t, const struct executor *e, uint32_t best_rank) {
    return rank(t, e) <= best_rank;
}

/* ---- excluding ---- */

static void announce(const struct sc_sched *s, const char *who, const char *host, const char *reason) {
    char text[MESSAGE_CHARS];
    snprintf(text, sizeof text, "%s on %s gets no tasks for %" PRId64 " s (spark.excludeOnFailure.timeout): %s", who,
             host, (s->limits.exclusion.timeout_ms + 999) / 1000, reason);
    if (s->act.warn)
        s->act.warn(s->act.arg, text);
}

static bool exclude_place(struct sc_sched *s, sc_ms now, uint32_t place, const char *reason) {
    struct place *p = &s->places.v[place];
    if (!s->limits.exclusion.timeout_ms || !has_other(s, place, SC_NO_EXECUTOR))
        return false;
    if (!p->excluded_until)
        announce(s, "The worker", p->host, reason);
    p->excluded_until = now + s->limits.exclusion.timeout_ms;
    sc_sched_refresh_all(s);
    return true;
}

void sc_sched_readmit(struct sc_sched *s, struct place *p) {
    if (!p->excluded_until)
        return;
    p->excluded_until = 0;
    p->is_isolated = p->has_lost_shards = false;
    sc_sched_refresh_all(s);
}

static void strike(struct sc_sched *s, sc_ms now, uint32_t index) {
    const struct sc_exclusion_limits *limits = &s->limits.exclusion;
    struct executor *e = &s->execs.v[index];
    if (now - e->struck >= limits->timeout_ms)
        e->strikes = 0;
    e->struck = now;
    if (++e->strikes < limits->max_failed_tasks || e->excluded_until || !has_other(s, SC_NO_PLACE, index))
        return;
    e->excluded_until = now + limits->timeout_ms;
    announce(s, SC_F("Executor %" PRIu32, e->id), e->host,
             SC_F("%" PRIu32 " tasks failed there and succeeded elsewhere.", e->strikes));
    sc_sched_refresh(s, index);
    uint32_t n_excluded = 0;
    for (const struct executor *o = s->execs.v; o && o < s->execs.v + s->execs.n; o++)
        n_excluded += o->up && o->excluded_until && o->place == e->place;
    if (n_excluded >= limits->max_failed_executors)
        exclude_place(s, now, e->place, SC_F("%" PRIu32 " of its executors are excluded.", n_excluded));
}

void sc_sched_note_success(struct sc_sched *s, sc_ms now, struct task *t) {
    for (uint32_t k = 0; k < t->n_failed && s->limits.exclusion.timeout_ms; k++) {
        const uint32_t index = sc_sched_find_executor(s, t->failed[k].executor);
        if (t->failed[k].is_strike && index != SC_NO_EXECUTOR && index != t->executor)
            strike(s, now, index);
    }
    t->n_failed = 0;
}

/* ---- a worker's disk ---- */

static bool is_below_roots(const struct place *p, const char *path) {
    for (size_t i = 0; i < p->n_roots; i++) {
        const size_t n = strlen(p->roots[i]);
        if (!strncmp(path, p->roots[i], n) && (!path[n] || path[n] == '/'))
            return true;
    }
    return false;
}

static void name_host(struct sc_error *e, const char *path, const char *host) {
    const char *where = sc_arena_printf(&e->mem, "%s on %s", path, host);
    for (uint32_t i = 0; i < e->n_params && where; i++)
        if (e->params[i].value == path)
            e->params[i].value = where;
}

bool sc_sched_judge_disk(struct sc_sched *s, sc_ms now, uint32_t place, struct sc_error *e) {
    const struct place *p = &s->places.v[place];
    const char *path = e->cls == SC_E_DISK_FULL || e->cls == SC_E_IO ? sc_error_param(e, SC_STR("path")) : NULL;
    char text[MESSAGE_CHARS / 2];
    if (!path)
        return true;
    if (p->port) /* local mode has none */
        name_host(e, path, p->host);
    sc_error_message(e, text, sizeof text);
    if (is_below_roots(p, path))
        exclude_place(s, now, place, text);
    return e->cls != SC_E_DISK_FULL || has_other(s, place, SC_NO_EXECUTOR);
}

void sc_sched_forgive_disks(struct sc_sched *s) {
    for (struct place *p = s->places.v; p && p < s->places.v + s->places.n; p++)
        if (!p->is_isolated)
            sc_sched_readmit(s, p);
}

/* ---- a worker's network ---- */

static void evacuate_stage(struct sc_sched *s, sc_ms now, struct job *j, struct stage *st, uint32_t place) {
    for (struct task *t = st->tasks; st->n_on && t < st->tasks + st->n_tasks; t++) {
        if (t->rival.is_on && s->execs.v[t->rival.executor].place == place)
            sc_sched_swap_attempts(t);
        if (t->state == TASK_ON && !t->pin.scan && s->execs.v[t->executor].place == place)
            sc_sched_stop_attempt(s, now, j, st, t, "its worker is excluded");
    }
}

static void isolate(struct sc_sched *s, sc_ms now, uint32_t place, uint32_t accuser, const char *reason) {
    for (struct place *p = s->places.v; p && p < s->places.v + s->places.n; p++)
        if (p->is_isolated && p->accuser == place)
            sc_sched_readmit(s, p);
    if (!exclude_place(s, now, place, reason))
        return;
    s->places.v[place].is_isolated = true;
    s->places.v[place].accuser = accuser;
    s->places.v[place].isolated_since = now;
    for (struct job *j = s->jobs; j; j = j->next)
        for (uint32_t i = 0; i < j->n_stages; i++)
            evacuate_stage(s, now, j, &j->stages[i], place);
    sc_sched_lose_place(s, now, place);
}

/* Whether it alone has failed to reach a worker that has answered the driver since. */
static bool has_accused_before(const struct sc_sched *s, uint32_t place) {
    for (const struct place *p = s->places.v; p && p < s->places.v + s->places.n; p++)
        if (p->is_isolated && p->accuser == place && p->heard > p->isolated_since)
            return true;
    return false;
}

bool sc_sched_judge_link(struct sc_sched *s, sc_ms now, uint32_t from, uint32_t to, const struct sc_error *e) {
    struct place *accused = &s->places.v[to];
    char text[MESSAGE_CHARS / 2], reason[MESSAGE_CHARS * 3 / 4 + 64];
    if (s->places.v[from].is_isolated)
        return false;
    if (accused->is_isolated && accused->accuser != from)
        accused->accuser = SC_NO_PLACE;
    if (from == to || accused->is_isolated || accused->state != SC_STORAGE_ALIVE)
        return true;
    sc_error_message(e, text, sizeof text);
    snprintf(reason, sizeof reason, "On %s: %s", s->places.v[from].host, text);
    if (has_accused_before(s, from))
        isolate(s, now, from, SC_NO_PLACE, reason);
    else
        isolate(s, now, to, from, reason);
    return !s->places.v[from].is_isolated;
}

void sc_sched_give_up_shards(struct sc_sched *s, sc_ms now, uint32_t place) {
    if (!s->places.v[place].excluded_until)
        return;
    s->places.v[place].has_lost_shards = true;
    sc_sched_check_all_pins(s, now);
}

/* ---- the end of an exclusion ---- */

void sc_sched_note_status(struct sc_sched *s, uint32_t id) {
    for (uint32_t i = 0; s->may_have_stalled && i < s->execs.n; i++)
        if (s->execs.v[i].id == id && s->execs.v[i].is_stalled) {
            s->execs.v[i].is_stalled = false;
            sc_sched_refresh(s, i);
        }
}

void sc_sched_expire_exclusions(struct sc_sched *s, sc_ms now) {
    const bool all = !has_other(s, SC_NO_PLACE, SC_NO_EXECUTOR);
    s->may_have_stalled = false;
    for (struct executor *e = s->execs.v; e && e < s->execs.v + s->execs.n; e++) {
        if (all || e->excluded_until <= now)
            e->excluded_until = 0;
        e->is_stalled &= !all;
        s->may_have_stalled |= e->up && e->is_stalled;
    }
    for (struct place *p = s->places.v; p && p < s->places.v + s->places.n; p++)
        if (all || p->excluded_until <= now)
            sc_sched_readmit(s, p);
    sc_sched_refresh_all(s);
}
