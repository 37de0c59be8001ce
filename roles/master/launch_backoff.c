/* Workers on which an application's executors do not start, for example because their work directory is full. */
#include "state.h"

static bool is_about(const struct launch_backoff *t, const struct worker *w) {
    return t->failures && !strncmp(t->worker_id, w->id, sizeof t->worker_id - 1);
}

/* The worker's entry, or else the one that says least. */
static struct launch_backoff *find_backoff(struct app *a, const struct worker *w) {
    struct launch_backoff *least = a->backoffs;
    for (struct launch_backoff *t = a->backoffs; t < a->backoffs + BACKOFFS_MAX; t++) {
        if (is_about(t, w))
            return t;
        if (t->failures < least->failures)
            least = t;
    }
    return least;
}

bool note_start(struct sc_master *m, struct app *a, const struct worker *w, bool failed) {
    struct launch_backoff *t = find_backoff(a, w);
    if (is_about(t, w) && t->until)
        return false;
    if (is_about(t, w) != failed)
        *t = (struct launch_backoff){0};
    if (!failed)
        return true;
    snprintf(t->worker_id, sizeof t->worker_id, "%s", w->id);
    if (++t->failures == WORKER_FAILURES_MAX)
        t->until = m->now.ms + PASSED_OVER_MS;
    return true;
}

bool is_passed_over(const struct app *a, const struct worker *w) {
    for (const struct launch_backoff *t = a->backoffs; t < a->backoffs + BACKOFFS_MAX; t++)
        if (t->until && is_about(t, w))
            return true;
    return false;
}

bool end_backoffs(struct app *a, sc_ms by) {
    bool any = false;
    for (struct launch_backoff *t = a->backoffs; t < a->backoffs + BACKOFFS_MAX; t++) {
        if (!t->until || t->until > by)
            continue;
        *t = (struct launch_backoff){0};
        any = true;
    }
    return any;
}
