/* Hands the accumulator updates of a job to the action that started it. */
#include "private.h"
#include "roles/common/plan/sources/connector.h"
#include "roles/common/plan/state/stateful.h"
#include "side_data.h"

struct sc_app *sc_app_of_runner(struct sc_runner *r) {
    return r->retain == sc_app_retain ? SC_CONTAINER_OF(r, struct sc_app, runner) : NULL;
}

static void add_collector(struct sc_app *app, struct sc_update_collector *ret) {
    if (!app)
        return;
    pthread_mutex_lock(&app->lock);
    ret->id = ++app->n_collectors;
    ret->next = app->collectors;
    app->collectors = ret;
    pthread_mutex_unlock(&app->lock);
}

void sc_app_collect_begin(struct sc_app *app, const struct sc_cancel *cancel, struct sc_update_collector *ret) {
    *ret = (struct sc_update_collector){.cancel = cancel};
    add_collector(app, ret);
}

void sc_app_collect_state(struct sc_app *app, const char *run_id, struct sc_update_collector *ret) {
    *ret = (struct sc_update_collector){.run_id = run_id};
    add_collector(app, ret);
}

void sc_app_collect_commits(struct sc_app *app, const char *write_id, struct sc_update_collector *ret) {
    *ret = (struct sc_update_collector){.write_id = write_id};
    add_collector(app, ret);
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

/* False: it is another kind of update. */
static bool deliver_commit(struct sc_app *a, struct sc_str update) {
    if (!sc_str_starts(update, SC_STR(SC_COMMIT_REPORT_MARK)))
        return false;
    update = sc_str_sub(update, strlen(SC_COMMIT_REPORT_MARK), update.n);
    for (struct sc_update_collector *c = a->collectors; c; c = c->next) {
        if (!c->write_id || !sc_str_starts(update, sc_str_c(c->write_id)))
            continue;
        const struct sc_str message = sc_str_sub(update, strlen(c->write_id), update.n);
        sc_put_u32(&c->updates, (uint32_t)message.n);
        sc_put_bytes(&c->updates, message.p, message.n);
    }
    return true;
}

static void deliver(struct sc_app *a, uint64_t collector, struct sc_str updates, bool has_succeeded) {
    for (struct sc_reader r = sc_reader(updates.p, updates.n); sc_get_left(&r);) {
        const uint32_t length = sc_get_u32(&r);
        const char *bytes = (const char *)sc_get_bytes(&r, length);
        struct sc_state_report report;
        if (!bytes)
            return;
        if (deliver_commit(a, (struct sc_str){bytes, length}) || !has_succeeded)
            continue;
        const bool is_report = sc_state_report_decode((struct sc_str){bytes, length}, &report);
        for (struct sc_update_collector *c = a->collectors; c; c = c->next) {
            if (is_report ? !c->run_id || !sc_str_eqc(report.run_id, c->run_id) : c->id != collector)
                continue;
            sc_put_u32(&c->updates, length);
            sc_put_bytes(&c->updates, bytes, length);
        }
    }
}

void sc_app_deliver_updates(struct sc_app *a, const struct wait *w) {
    size_t n;
    const struct sc_str *updates = sc_sched_accumulator_updates(sc_core_sched(a->core), w->job, &n);
    const bool has_succeeded = n > 0;
    if (!has_succeeded)
        updates = sc_sched_updates_before_failure(sc_core_sched(a->core), w->job, &n);
    if (!n)
        return;
    pthread_mutex_lock(&a->lock);
    for (size_t i = 0; i < n; i++)
        deliver(a, w->collector, updates[i], has_succeeded);
    pthread_mutex_unlock(&a->lock);
}
