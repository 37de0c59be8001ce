/* Heartbeats, with the progress of running tasks. Their size does not grow with the slots: tasks take turns. */
#include "private.h"
#include "roles/common/proto/messages.h"

#define TASKS_MAX 16u
#define FIGURES_MAX 1000u /* of all tasks together, at most 64 bytes each */
#define QUIET_MS 500      /* a task that is younger, or was reported since, is left out */

void sc_executor_show_task(struct task *t, const struct task_view *view) {
    pthread_mutex_lock(&t->x->lock);
    t->view = view;
    pthread_mutex_unlock(&t->x->lock);
}

/* Under x->lock. NULL: its pipelines do not run, or memory is exhausted. */
static Sc__TaskProgress *describe(struct sc_arena *a, const struct task *t) {
    const struct sc_task_spec *spec = t->view->spec;
    Sc__TaskProgress *m = SC_NEW(a, Sc__TaskProgress);
    struct sc_task_metrics *metrics = SC_NEW(a, struct sc_task_metrics);
    struct sc_op_metrics *ops = SC_NEW_N(a, struct sc_op_metrics, spec->n_metrics);
    struct sc_task_position position;
    if (!m || !metrics || !ops || !sc_task_watch_read(spec->watch, ops, &position))
        return NULL;
    sc__task_progress__init(m);
    sc_error_free(sc_executor_list_figures(a, ops, spec->n_metrics, &m->figures, &m->n_figures));
    sc_executor_add_data_metrics(t->view, ops, metrics);
    if (t->view->map)
        sc_map_writer_add_progress(t->view->map, metrics);
    sc_account_read(t->account, metrics);
    m->stage = t->wire;
    m->stage_attempt = t->stage_attempt;
    m->task = t->index;
    m->attempt = t->attempt;
    m->share = position.share;
    m->splits_done = position.splits_done;
    m->splits = position.splits;
    m->metrics = metrics->v;
    m->n_metrics = SC_TM_COUNT;
    return m;
}

/* Under x->lock. The one that has waited longest; NULL: none is due. */
static struct task *next_in_turn(const struct sc_executor *x, sc_ms now) {
    struct task *next = NULL;
    for (struct task *t = x->running; t; t = t->next)
        if (t->view && t->reports_progress && now - t->reported >= QUIET_MS && (!next || t->reported < next->reported))
            next = t;
    return next;
}

static void add_tasks(struct sc_executor *x, struct sc_arena *a, Sc__ExecutorHeartbeat *m) {
    const sc_ms now = sc_now(sc_loop_clock(x->o.loop));
    size_t room = FIGURES_MAX;
    pthread_mutex_lock(&x->lock);
    for (struct task *t; m->n_tasks < TASKS_MAX && (t = next_in_turn(x, now));) {
        Sc__TaskProgress *progress = describe(a, t);
        if (progress && progress->n_figures > room && m->n_tasks)
            break;
        t->reported = now;
        if (!progress)
            continue;
        progress->n_figures = SC_MIN(progress->n_figures, room);
        room -= progress->n_figures;
        m->tasks[m->n_tasks++] = progress;
    }
    pthread_mutex_unlock(&x->lock);
}

void sc_executor_heartbeat(struct sc_executor *x) {
    Sc__ExecutorHeartbeat m = SC__EXECUTOR_HEARTBEAT__INIT;
    Sc__TaskProgress *tasks[TASKS_MAX];
    struct sc_arena a = {0};
    if (!x->driver)
        return;
    m.epoch = x->epoch;
    m.tasks = tasks;
    add_tasks(x, &a, &m);
    (void)sc_msg_send(x->driver, SC_MSG_ExecutorHeartbeat, &m.base); /* a link that fails says so itself */
    sc_arena_free(&a);
}

/* ---- local mode, in which an idle process should not wake up ---- */

static void on_pulse(void *arg) {
    struct sc_executor *x = arg;
    pthread_mutex_lock(&x->lock);
    x->has_pulse = !x->stopping && (x->running || x->queue);
    pthread_mutex_unlock(&x->lock);
    if (x->has_pulse)
        sc_executor_heartbeat(x);
    else
        sc_timer_stop(x->pulse);
}

/* Without memory for the timer there is no progress to see, and nothing else is lost. */
void sc_executor_start_pulse(struct sc_executor *x) {
    const bool is_local = !x->o.shuffle.remote.fetch;
    if (!is_local || x->has_pulse || !(x->pulse || (x->pulse = sc_timer_new(x->o.loop, on_pulse, x))))
        return;
    x->has_pulse = true;
    sc_timer_start(x->pulse, SC_EXECUTOR_HEARTBEAT_MS, SC_EXECUTOR_HEARTBEAT_MS);
}
