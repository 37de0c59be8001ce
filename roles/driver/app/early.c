/* Rows that leave before their job has ended. The waiting thread asks for more only once it has handed on what it has,
 * so a slow reader neither fills the driver's memory nor holds up the job. */
#include "roles/driver/scheduler/early.h"
#include "private.h"

#define FIRST_ASK_MS 100 /* a shorter job has nothing to gain */
#define ASK_INTERVAL_MS 40

struct question {
    struct sc_app *app;
    struct wait *wait;
};

void sc_app_begin_early(struct sc_app *a, struct wait *w, struct sc_cursor *cursor) {
    w->early.cursor = w->origin.early ? cursor : NULL;
    w->early.ask_at = sc_now(sc_loop_clock(a->loop)) + FIRST_ASK_MS;
}

/* The loop gets here before it releases the job, so the wait is still there. */
static void ask_on_loop(void *arg) {
    struct question *q = arg;
    struct sc_app *a = q->app;
    struct wait *w = q->wait;
    free(q);
    pthread_mutex_lock(&a->lock);
    sc_sched_first_parts(sc_core_sched(a->core), w->job, &w->early.parts);
    w->early.is_asking = sc_sched_peek(sc_core_sched(a->core), w->job, w->early.n_blocks);
    pthread_mutex_unlock(&a->lock);
    sc_app_flush(a);
}

static void ask(struct sc_app *a, struct wait *w) {
    struct question *q = malloc(sizeof *q);
    if (q)
        *q = (struct question){a, w};
    w->early.is_asking = q && sc_loop_post(a->loop, ask_on_loop, q);
    if (!w->early.is_asking)
        free(q);
}

void sc_app_take_blocks(struct sc_app *a, const Sc__ResultBlocks *m) {
    pthread_mutex_lock(&a->lock);
    for (struct wait *w = a->waits; w; w = w->next) {
        if (!w->early.is_asking || w->job != m->job)
            continue;
        w->early.is_asking = false;
        sc_put_bytes(&w->early.blocks, m->blocks.data, m->blocks.len);
        if (m->blocks.len)
            pthread_cond_broadcast(&a->changed);
    }
    pthread_mutex_unlock(&a->lock);
}

/* No question is open, so the loop's thread leaves w->early alone. */
static struct sc_error *give(struct wait *w, bool *ret_is_over) {
    struct early *x = &w->early;
    SC_TRY(sc_app_give_parts(x->cursor, &x->parts, ret_is_over));
    SC_TRY(sc_app_give_blocks(x->cursor, &x->blocks, &x->n_blocks));
    sc_buf_free(&x->blocks);
    return w->origin.early->put(w->origin.early, NULL);
}

struct sc_error *sc_app_poll_early(struct sc_app *a, struct wait *w) {
    struct early *x = &w->early;
    if (x->is_asking)
        return NULL;
    const bool has_blocks = x->blocks.n > 0;
    bool is_over = false;
    pthread_mutex_unlock(&a->lock);
    struct sc_error *e = give(w, &is_over);
    pthread_mutex_lock(&a->lock);
    const sc_ms now = sc_now(sc_loop_clock(a->loop));
    if (e || is_over) {
        x->cursor = NULL;
    } else if (has_blocks || now >= x->ask_at) {
        x->ask_at = now + ASK_INTERVAL_MS;
        ask(a, w);
    }
    return e;
}
