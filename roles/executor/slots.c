/* Slots: threads that take tasks from a queue. A thread is made when a task waits and no thread is idle. */
#include "metrics/account/thread.h"
#include "private.h"
#include "roles/common/proto/messages.h"

#define YIELDS 256u /* of each thread, for one express task */

/* Moves a task from those that run to those that are done, and has the loop report them. Under x->lock. */
static void finish(struct sc_executor *x, struct task *t) {
    struct task **at = &x->running;
    while (*at != t) at = &(*at)->next;
    *at = t->next;
    x->n_running--;
    x->n_express -= t->express;
    x->n_beyond -= t->express;
    t->next = x->done;
    x->done = t;
    /* When the loop is gone, nobody waits for the report: sc_executor_free frees the task. */
    if (x->flushing) return;
    x->report = (struct sc_post){.fn = sc_executor_report, .arg = x};
    x->flushing = sc_loop_post_borrowed(x->o.loop, &x->report);
}

static void *slot(void *arg) {
    struct sc_executor *x = arg;
    pthread_mutex_lock(&x->lock);
    while (!x->stopping) {
        struct task *t = x->queue;
        if (!t || (!t->express && x->n_running - x->n_express >= x->o.slots)) {
            x->n_idle++;
            pthread_cond_wait(&x->wake, &x->lock);
            x->n_idle--;
            continue;
        }
        x->queue = t->next;
        x->n_queued--;
        if (!x->queue) x->queue_end = &x->queue;
        t->next = x->running;
        x->running = t;
        x->n_running++;
        x->n_express += t->express;
        pthread_mutex_unlock(&x->lock);
        sc_executor_run_task(t);
        pthread_mutex_lock(&x->lock);
        finish(x, t);
    }
    pthread_mutex_unlock(&x->lock);
    sc_thread_finish();
    return NULL;
}

/* A short query passes from thread to thread, and would wait for the end of a time slice each time. The yields are
 * counted since they favor all other processes too. Under x->lock. */
static void ask_to_yield(const struct sc_executor *x, const struct task *express) {
    for (struct task *t = x->running; t; t = t->next)
        if (t->job != express->job) atomic_store_explicit(&t->yields, (int)(YIELDS * t->width), memory_order_relaxed);
}

void sc_executor_enqueue(struct sc_executor *x, struct task *t) {
    pthread_mutex_lock(&x->lock);
    if (t->express) ask_to_yield(x, t);
    struct task **at = t->express ? &x->queue : x->queue_end;
    t->next = *at;
    *at = t;
    if (!t->next) x->queue_end = &t->next;
    x->n_queued++;
    x->n_beyond += t->express;
    uint32_t most = x->o.slots + SC_MIN(x->n_beyond, 2 * (x->o.slots + SC_EXPRESS_TASKS));
    if (x->n_queued > x->n_idle && x->n_threads < most && pthread_create(&x->threads[x->n_threads], NULL, slot, x) == 0) x->n_threads++;
    bool served = x->n_threads > 0;
    pthread_cond_signal(&x->wake);
    pthread_mutex_unlock(&x->lock);
    if (served) return;
    x->queue = NULL; /* no thread at all: nobody else looks at the queue, which held this task alone */
    x->queue_end = &x->queue;
    x->n_queued = 0;
    sc_executor_fail_task(t, SC_ERR(OUT_OF_MEMORY, {"what", "no thread could be started"}));
    pthread_mutex_lock(&x->lock);
    t->next = x->running;
    x->running = t;
    x->n_running++;
    x->n_express += t->express;
    finish(x, t);
    pthread_mutex_unlock(&x->lock);
}
