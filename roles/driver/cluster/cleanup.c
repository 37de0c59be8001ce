#include "cleanup.h"

#define DELAY_MS 1000 /* tasks that were told to stop have stopped writing */

void sc_cleanup_add(struct sc_shuffle_cleanup *c, sc_ms now, uint32_t first_stage, uint32_t n) {
    struct sc_obsolete_stages *last = c->n > c->n_due ? &c->log[c->n - 1] : NULL;
    c->files_end = SC_MAX(c->files_end, first_stage + n);
    if (last && last->at == now && last->first + last->n == first_stage) {
        last->n += n;
        return;
    }
    if (!c->log || c->n == c->capacity) {
        size_t capacity = c->capacity ? c->capacity * 2 : 16;
        struct sc_obsolete_stages *log = realloc(c->log, capacity * sizeof *log);
        if (!log)
            return; /* they go with all older ones */
        c->log = log;
        c->capacity = capacity;
    }
    c->log[c->n++] = (struct sc_obsolete_stages){first_stage, n, now};
}

void sc_cleanup_advance(struct sc_shuffle_cleanup *c, const struct sc_roster *r) {
    c->below = c->below_next;
    c->below_next = SC_MIN(sc_sched_oldest_stage(r->sched), c->files_end);
    c->n -= c->n_due;
    if (c->n_due)
        memmove(c->log, c->log + c->n_due, c->n * sizeof *c->log);
    for (c->n_due = 0; c->n_due < c->n && r->now.ms - c->log[c->n_due].at >= DELAY_MS;)
        c->n_due++;
}

void sc_cleanup_send(const struct sc_shuffle_cleanup *c, struct sc_roster *r, uint64_t peer, uint32_t *told_below) {
    uint32_t stages[256];
    Sc__RemoveBlocks m = SC__REMOVE_BLOCKS__INIT;
    if (!peer)
        return;
    m.app_id = r->app_id;
    m.stages = stages;
    m.below = c->below;
    for (size_t i = 0; i < c->n_due; i++)
        for (uint32_t k = 0; k < c->log[i].n; k++) {
            stages[m.n_stages++] = c->log[i].first + k;
            if (m.n_stages < SC_COUNTOF(stages))
                continue;
            sc_outbox_send(&r->out, peer, SC_MSG_RemoveBlocks, &m.base);
            m.n_stages = 0;
        }
    if (m.n_stages || *told_below < c->below)
        sc_outbox_send(&r->out, peer, SC_MSG_RemoveBlocks, &m.base);
    *told_below = c->below;
}

void sc_cleanup_free(struct sc_shuffle_cleanup *c) {
    free(c->log);
}
