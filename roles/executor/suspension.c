#include "suspension.h"

#include "base/condition.h"
#include "metrics/account/wait.h"
#include "private.h"
#include "roles/common/proto/messages.h"

#define WAIT_MS 20          /* how soon a cancelled token is seen */
#define DEADLINE_MS 3600000 /* after which the task ends, and is run again */

/* ---- the loop's thread ---- */

static void send_reports(void *arg) {
    struct sc_executor *x = arg;
    for (;;) {
        Sc__StatusUpdate m = SC__STATUS_UPDATE__INIT;
        pthread_mutex_lock(&x->lock);
        struct task *t = x->running;
        while (t && t->suspension.phase != SC_SUSPENSION_WANTED)
            t = t->next;
        Sc__TaskStatus report = t ? *t->suspension.report : (Sc__TaskStatus)SC__TASK_STATUS__INIT, *list = &report;
        if (t)
            t->suspension.phase = SC_SUSPENSION_SENT;
        pthread_mutex_unlock(&x->lock);
        if (!t)
            return;
        m.epoch = x->o.epoch;
        m.tasks = &list;
        m.n_tasks = 1;
        if (x->driver && !sc_msg_send(x->driver, SC_MSG_StatusUpdate, &m.base))
            x->driver->close(x->driver);
    }
}

/* The task's thread is waiting, so its arena is free to use. False: out of memory. */
static bool renew_places(const struct sc_executor *x, struct task *t) {
    for (size_t i = 0; i < x->places.n; i++) {
        const uint32_t stage = x->places.v[i]->stage - t->first_stage;
        struct sc_suspension grown = t->suspension; /* a vector that fails to grow is unusable */
        if (stage >= t->n_places || t->places[stage] == x->places.v[i])
            continue;
        if (!sc_vec_push(&t->mem, &grown.superseded, t->places[stage]))
            return false;
        t->suspension = grown;
        t->places[stage] = sc_places_ref(x->places.v[i]);
    }
    if (!t->skewed)
        return true;
    struct sc_places *piece =
        sc_places_slice(&t->mem, t->places[t->skew_input], t->skewed->map_from, t->skewed->map_to);
    t->skewed = piece ? piece : t->skewed;
    return piece != NULL;
}

void sc_executor_take_resume(struct sc_executor *x, const Sc__ResumeTask *m) {
    pthread_mutex_lock(&x->lock);
    for (struct task *t = x->running; t; t = t->next) {
        if (t->wire != m->stage || t->index != m->task || t->attempt != m->attempt ||
            t->suspension.phase != SC_SUSPENSION_SENT)
            continue;
        const bool resumes = !m->is_refused && renew_places(x, t);
        t->suspension.phase = resumes ? SC_SUSPENSION_RESUMED : SC_SUSPENSION_NONE;
        if (resumes)
            atomic_store(&t->fetches.why, SC_CANCEL_NONE);
    }
    pthread_cond_broadcast(&x->answered);
    pthread_mutex_unlock(&x->lock);
}

/* ---- the task's thread ---- */

void sc_executor_describe_loss(struct task *t, const struct sc_lost *lost, Sc__TaskStatus *to) {
    uint32_t *numbers = lost->set ? SC_NEW_N(&t->mem, uint32_t, 2) : NULL;
    char *storage = numbers ? sc_arena_strdup(&t->mem, lost->storage_id) : NULL;
    if (!storage)
        return;
    numbers[0] = lost->map;
    numbers[1] = lost->attempt;
    to->lost_stage = lost->stage;
    to->lost_place = lost->unreachable;
    to->lost_storage = storage;
    to->lost_maps = numbers;
    to->lost_attempts = numbers + 1;
    to->n_lost_maps = to->n_lost_attempts = 1;
}

bool sc_executor_suspend(struct task *t, const struct sc_lost *lost, const struct sc_error *why) {
    struct sc_executor *x = t->x;
    struct sc_suspension *s = &t->suspension;
    const struct sc_clock *clock = sc_loop_clock(x->o.loop);
    const sc_ms deadline = sc_now(clock) + DEADLINE_MS;
    Sc__TaskStatus report = t->status;
    report.state = SC__TASK_STATE__TASK_RUNNING;
    report.error = sc_error_to_proto(&t->mem, why);
    sc_executor_describe_loss(t, lost, &report);
    if (!report.error || (lost->set && !report.n_lost_maps))
        return false;
    pthread_mutex_lock(&x->lock);
    s->report = &report;
    s->phase = sc_loop_post(x->o.loop, send_reports, x) ? SC_SUSPENSION_WANTED : SC_SUSPENSION_NONE;
    while ((s->phase == SC_SUSPENSION_WANTED || s->phase == SC_SUSPENSION_SENT) && !sc_cancelled(&t->cancel) &&
           sc_now(clock) < deadline)
        SC_WAIT(NETWORK, sc_cond_wait_for(&x->answered, &x->lock, WAIT_MS));
    const bool is_resumed = s->phase == SC_SUSPENSION_RESUMED;
    s->phase = SC_SUSPENSION_NONE;
    s->report = NULL;
    pthread_mutex_unlock(&x->lock);
    return is_resumed;
}
