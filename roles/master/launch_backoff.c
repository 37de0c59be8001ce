/* Workers on which an application's executors do not start, for example because their work directory is full. */
#include "state.h"

static bool is_about(const struct trouble *t, const struct worker *w) {
    return t->failures && !strncmp(t->worker_id, w->id, sizeof t->worker_id - 1);
}

/* The worker's entry, or else the one that says least. */
static struct trouble *find_trouble(struct app *a, const struct worker *w) {
    struct trouble *least = a->troubles;
    for (struct trouble *t = a->troubles; t < a->troubles + TROUBLES_MAX; t++) {
        if (is_about(t, w))
            return t;
        if (t->failures < least->failures)
            least = t;
    }
    return least;
}

bool note_start(struct sc_master *m, struct app *a, const struct worker *w, bool failed) {
    struct trouble *t = find_trouble(a, w);
    if (is_about(t, w) && t->until)
        return false;
    if (is_about(t, w) != failed)
        *t = (struct trouble){0};
    if (!failed)
        return true;
    snprintf(t->worker_id, sizeof t->worker_id, "%s", w->id);
    if (++t->failures == WORKER_FAILURES_MAX)
        t->until = m->now.ms + PASSED_OVER_MS;
    return true;
}

bool is_passed_over(const struct app *a, const struct worker *w) {
    for (const struct trouble *t = a->troubles; t < a->troubles + TROUBLES_MAX; t++)
        if (t->until && is_about(t, w))
            return true;
    return false;
}

bool end_troubles(struct app *a, sc_ms by) {
    bool any = false;
    for (struct trouble *t = a->troubles; t < a->troubles + TROUBLES_MAX; t++) {
        if (!t->until || t->until > by)
            continue;
        *t = (struct trouble){0};
        any = true;
    }
    return any;
}
