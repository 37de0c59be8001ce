/* Jobs get slots in the order of their submission, and a local query holds all of them to its end. A small job does not
 * wait for that: it runs one task at a time on an extra thread. Large ones do wait, since running them side by side
 * would only divide the memory and the cores. */
#include "roles/common/proto/messages.h"
#include "state.h"

#define SMALL_ROWS 1e6
#define SMALL_BYTES ((uint64_t)64 << 20)

static bool is_small(const struct sc_plan *p) {
    uint64_t bytes = 0;
    if (p->est_rows > SMALL_ROWS || p->op == SC_OP_RECURSE)
        return false;
    /* A scan's estimate is that of the rows that pass its filters. */
    for (uint32_t i = 0; p->op == SC_OP_SCAN && i < p->scan.n_splits; i++) {
        bytes += SC_MIN(p->scan.splits[i].len, SMALL_BYTES) + 8 * SC_MIN(p->scan.splits[i].rows, SMALL_BYTES);
        if (bytes > SMALL_BYTES)
            return false;
    }
    for (uint32_t i = 0; i < p->n_children; i++)
        if (!is_small(p->children[i]))
            return false;
    return true;
}

bool sc_sched_is_small(const struct sc_query *q) {
    for (uint32_t i = 0; i < q->n_stages; i++)
        if (!is_small(q->stages[i].root))
            return false;
    return true;
}

uint32_t sc_sched_choose_express(const struct sc_sched *s, const struct job *j, const struct task *t) {
    uint32_t found = SC_NO_EXECUTOR;
    if (!j->is_small)
        return found;
    for (uint32_t i = 0; i < j->n_stages; i++)
        if (j->stages[i].n_on)
            return found;
    const uint32_t best_rank = sc_sched_best_rank(s, t);
    if (t->pin.scan && !sc_sched_holds_shards(s, t->pin.executor))
        return found;
    const uint32_t holder = t->affinity.waits ? sc_sched_preferred(s, t) : SC_NO_EXECUTOR;
    for (uint32_t i = 0; i < s->execs.n; i++) {
        const struct executor *e = &s->execs.v[i];
        if (!e->up || e->is_draining || e->express >= SC_EXPRESS_TASKS ||
            s->places.v[e->place].state != SC_STORAGE_ALIVE)
            continue;
        if (holder != SC_NO_EXECUTOR && i != holder)
            continue;
        if (t->pin.scan ? !sc_sched_stands_for(e, t->pin.executor)
                        : !sc_sched_is_available(s, e) || !sc_sched_suits(t, e, best_rank))
            continue;
        if (found == SC_NO_EXECUTOR || found == t->avoid || (i != t->avoid && e->express < s->execs.v[found].express))
            found = i;
    }
    return found;
}
