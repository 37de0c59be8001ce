/* Hands the accumulator updates of a job to the action that started it. */
#include "private.h"
#include "side.h"

void sc_app_collect_begin(struct sc_app *app, const struct sc_cancel *cancel, struct sc_update_collector *ret) {
    *ret = (struct sc_update_collector){.cancel = cancel};
    if (!app)
        return;
    pthread_mutex_lock(&app->lock);
    ret->id = ++app->n_collectors;
    ret->next = app->collectors;
    app->collectors = ret;
    pthread_mutex_unlock(&app->lock);
}

void sc_app_collect_end(struct sc_app *app, struct sc_update_collector *c) {
    if (!app)
        return;
    pthread_mutex_lock(&app->lock);
    struct sc_update_collector **link = &app->collectors;
    while (*link != c)
        link = &(*link)->next;
    *link = c->next;
    pthread_mutex_unlock(&app->lock);
}

uint64_t sc_app_find_collector(const struct sc_app *a, const struct sc_cancel *cancel) {
    for (; cancel; cancel = cancel->parent)
        for (const struct sc_update_collector *c = a->collectors; c; c = c->next)
            if (c->cancel == cancel)
                return c->id;
    return 0;
}

void sc_app_deliver_updates(struct sc_app *a, const struct wait *w) {
    size_t n;
    const struct sc_str *updates = sc_sched_accumulator_updates(sc_core_sched(a->core), w->job, &n);
    if (!n)
        return;
    pthread_mutex_lock(&a->lock);
    for (struct sc_update_collector *c = a->collectors; c; c = c->next)
        for (size_t i = 0; c->id == w->collector && i < n; i++)
            sc_put_bytes(&c->updates, updates[i].p, updates[i].n);
    pthread_mutex_unlock(&a->lock);
}
