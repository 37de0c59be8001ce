#include "drivers.h"

enum {
    BACKOFF_FIRST_MS = 1000,
    BACKOFF_MAX_MS = 60000,
    RAN_WELL_MS = 60000, /* an attempt that lasts so long resets the backoff */
};

struct driver *driver_find(const struct sc_master *m, const char *id) {
    struct driver *d = m->drivers;
    while (d && strcmp(d->s.id, id) != 0)
        d = d->next;
    return d;
}

struct driver *driver_add(struct sc_master *m, const struct sc_submission *s) {
    struct driver *d = calloc(1, sizeof *d);
    if (!d)
        return NULL;
    d->s = *s;
    d->highest_attempt = s->attempt;
    struct driver **end = &m->drivers;
    while (*end)
        end = &(*end)->next;
    *end = d;
    m->dirty = true;
    return d;
}

static void driver_remove(struct sc_master *m, struct driver *d) {
    struct driver **p = &m->drivers;
    while (*p != d)
        p = &(*p)->next;
    *p = d->next;
    sc_buf_free(&d->bundle);
    free(d);
}

void drivers_clear_completed(struct sc_master *m) {
    m->leadership.version += m->o.is_elected;
    for (struct driver *d = m->drivers, *next; d; d = next) {
        next = d->next;
        if (sc_submission_is_over(&d->s))
            driver_remove(m, d);
    }
}

void drivers_free(struct sc_master *m) {
    drivers_drop_answers(m);
    while (m->drivers)
        driver_remove(m, m->drivers);
}

/* ---- attempts ---- */

/* The margin covers the time that killing takes, and clocks that run at different rates. */
sc_ms driver_lease_with_margin_ms(const struct driver *d) {
    return (sc_ms)d->s.lease_ms + d->s.lease_ms / 10 + 1000;
}

void driver_renew(const struct sc_master *m, struct driver *d) {
    d->give_up_at = d->s.supervise ? m->now.ms + driver_lease_with_margin_ms(d) : SC_NEVER;
}

void driver_place(struct sc_master *m, struct driver *d, struct worker *w, uint32_t attempt) {
    if (!d->placed) {
        d->placed_at = m->now.ms;
        m->drivers_placed++;
    }
    if (!d->worker) {
        w->cores_used += d->s.cores;
        w->memory_used += d->s.memory_bytes;
    }
    d->placed = true;
    d->worker = w;
    d->s.attempt = attempt;
    d->s.exit_code = -1;
    d->highest_attempt = SC_MAX(d->highest_attempt, attempt);
    snprintf(d->worker_id, sizeof d->worker_id, "%s", w->id);
    driver_renew(m, d);
}

void driver_unplace(struct sc_master *m, struct driver *d, bool may_be_alive) {
    if (d->worker) {
        d->worker->cores_used -= d->s.cores;
        d->worker->memory_used -= d->s.memory_bytes;
    }
    if (may_be_alive && d->placed && d->s.supervise)
        d->not_before = SC_MAX(d->not_before, d->give_up_at);
    m->drivers_placed -= d->placed;
    d->worker = NULL;
    d->placed = d->launch_pending = false;
    m->dirty = true;
}

void driver_send_kill(struct sc_master *m, const struct driver *d, const struct worker *w) {
    Sc__KillDriver kill = SC__KILL_DRIVER__INIT;
    kill.epoch = m->epoch;
    kill.driver_id = (char *)(uintptr_t)d->s.id;
    sc_outbox_send(&m->out, w->peer, SC_MSG_KillDriver, &kill.base);
}

void driver_send_forget(struct sc_master *m, const struct driver *d, const struct worker *w, uint32_t attempt) {
    Sc__ForgetDriver forget = SC__FORGET_DRIVER__INIT;
    forget.epoch = m->epoch;
    forget.driver_id = (char *)(uintptr_t)d->s.id;
    forget.attempt = attempt;
    sc_outbox_send(&m->out, w->peer, SC_MSG_ForgetDriver, &forget.base);
}

void driver_forget_elsewhere(struct sc_master *m, const struct driver *d) {
    if (!d->s.supervise || d->highest_attempt < 2)
        return;
    for (const struct worker *w = m->workers; w; w = w->next)
        if (strcmp(w->id, d->worker_id) != 0)
            driver_send_forget(m, d, w, d->highest_attempt);
}

void driver_end(struct sc_master *m, struct driver *d, enum sc_submission_state state, const char *reason) {
    d->s.state = state;
    d->ended = m->now.of_day;
    snprintf(d->s.reason, sizeof d->s.reason, "%s", reason);
    sc_buf_free(&d->bundle);
    if (state != SC_SUBMISSION_KILLED) {
        driver_forget_elsewhere(m, d);
        return;
    }
    /* Workers that keep an attempt for a restart remember the kill, and tell the next master. */
    for (const struct worker *w = m->workers; w && d->s.supervise; w = w->next)
        driver_send_kill(m, d, w);
}

void driver_retry(struct sc_master *m, struct driver *d, bool started, const char *reason) {
    if (d->kill_requested) {
        driver_end(m, d, SC_SUBMISSION_KILLED, "killed on request");
        return;
    }
    if (started && !d->s.supervise) {
        driver_end(m, d, SC_SUBMISSION_FAILED, reason);
        return;
    }
    if (m->now.ms - d->placed_at >= RAN_WELL_MS)
        d->failures = 0;
    sc_ms backoff_ms = SC_MIN(BACKOFF_FIRST_MS << SC_MIN(d->failures, 16u), BACKOFF_MAX_MS);
    d->failures++;
    d->not_before = SC_MAX(d->not_before, m->now.ms + backoff_ms);
    if (started)
        d->s.state = SC_SUBMISSION_RELAUNCHING;
    snprintf(d->s.reason, sizeof d->s.reason, "%s", reason);
}

void driver_kill(struct sc_master *m, struct driver *d) {
    if (sc_submission_is_over(&d->s))
        return;
    d->kill_requested = true;
    if (d->launch_pending)
        driver_unplace(m, d, false);
    if (!d->placed)
        driver_end(m, d, SC_SUBMISSION_KILLED, "killed on request");
    else if (d->worker)
        driver_send_kill(m, d, d->worker);
}

/* ---- placement ---- */

static bool has_capacity(const struct worker *w, const struct driver *d) {
    return worker_takes_work(w) && w->cores >= w->cores_used + d->s.cores && w->memory >= w->memory_used &&
           w->memory - w->memory_used >= d->s.memory_bytes;
}

/* The one with the most free cores. That of the last attempt comes last, since it may be why the attempt failed. */
static struct worker *choose_worker(const struct sc_master *m, const struct driver *d) {
    struct worker *best = NULL, *previous = NULL;
    for (struct worker *w = m->workers; w; w = w->next) {
        if (!has_capacity(w, d))
            continue;
        if (!strcmp(w->id, d->worker_id))
            previous = w;
        else if (!best || w->cores - w->cores_used > best->cores - best->cores_used)
            best = w;
    }
    return best ? best : previous;
}

static void launch_if_saved(struct sc_master *m, struct driver *d) {
    struct sc_submission_message info;
    Sc__LaunchDriver message = SC__LAUNCH_DRIVER__INIT;
    driver_record(m, d);
    if (!d->launch_pending || !d->worker || !driver_placement_is_saved(m, d))
        return;
    d->launch_pending = false;
    message.epoch = m->epoch;
    message.driver = sc_submission_to_proto(&d->s, &info);
    message.bundle = (ProtobufCBinaryData){d->bundle.n, d->bundle.p};
    sc_outbox_send(&m->out, d->worker->peer, SC_MSG_LaunchDriver, &message.base);
}

static void launch(struct sc_master *m, struct driver *d, struct worker *w) {
    driver_place(m, d, w, d->highest_attempt + 1);
    d->launched_here = d->launch_pending = true;
    launch_if_saved(m, d);
}

void drivers_schedule(struct sc_master *m) {
    for (struct driver *d = m->drivers; d && m->drivers_placed < m->o.max_drivers; d = d->next) {
        struct worker *w = driver_is_waiting(d) && !d->not_before && d->bundle.n ? choose_worker(m, d) : NULL;
        if (w)
            launch(m, d, w);
    }
}

/* ---- time ---- */

static void give_up(struct sc_master *m, struct driver *d) {
    if (d->worker && d->worker->peer) { /* it is silent, so the next attempt must not go there */
        sc_outbox_close(&m->out, d->worker->peer);
        worker_disconnected(m, d->worker);
    }
    const bool may_have_started = !d->launch_pending;
    driver_unplace(m, d, false);
    driver_retry(m, d, may_have_started, "its worker was lost");
}

static void drop_oldest_completed(struct sc_master *m) {
    struct driver *oldest = NULL;
    for (struct driver *d = m->drivers; d; d = d->next)
        if (sc_submission_is_over(&d->s) && (!oldest || d->ended < oldest->ended))
            oldest = d;
    if (oldest)
        driver_remove(m, oldest);
}

void drivers_settle(struct sc_master *m) {
    uint32_t completed = 0;
    for (struct driver *d = m->drivers; d; d = d->next) {
        if (d->placed && m->now.ms >= d->give_up_at)
            give_up(m, d);
        if (d->not_before && m->now.ms >= d->not_before) {
            d->not_before = 0;
            m->dirty = true;
        }
        launch_if_saved(m, d);
        completed += sc_submission_is_over(&d->s);
    }
    drivers_answer_saved(m);
    for (; completed > m->o.retained_drivers; completed--)
        drop_oldest_completed(m);
}

sc_ms drivers_deadline(const struct sc_master *m) {
    sc_ms at = SC_NEVER;
    for (const struct driver *d = m->drivers; d; d = d->next) {
        if (d->placed)
            at = SC_MIN(at, d->give_up_at);
        else if (d->not_before)
            at = SC_MIN(at, d->not_before);
    }
    return at;
}
