/* Express tasks run beyond an executor's slots, on extra threads.
 *
 * Jobs get slots in the order of their submission, and a local query holds all of them to its end. A small job does not
 * wait for that: it runs one express task at a time. Large ones do wait, since running them side by side would only
 * divide the memory and the cores. On a server that is the lesser evil: a job that has no comparable one of the same
 * user before it starts at once, and the kernel divides the cores until slots become free. */
#include "roles/common/proto/messages.h"
#include "state.h"

#define SMALL_ROWS 1e6
#define MUCH_LESS 8 /* times the work, for a job to overtake */
#define SMALL_BYTES ((uint64_t)64 << 20)

static void estimate(struct job *j, const struct sc_plan *p) {
    double bytes = 0;
    /* A scan's estimate is that of the rows that pass its filters. */
    for (uint32_t i = 0; p->op == SC_OP_SCAN && i < p->scan.n_splits; i++)
        bytes += (double)p->scan.splits[i].len + 8 * (double)p->scan.splits[i].rows;
    j->is_small &= p->est_rows <= SMALL_ROWS && p->op != SC_OP_RECURSE && bytes <= SMALL_BYTES;
    j->work += SC_MAX(p->est_rows, bytes / 8);
    for (uint32_t i = 0; i < p->n_children; i++)
        estimate(j, p->children[i]);
}

void sc_sched_estimate(struct job *j, const struct sc_query *q) {
    j->is_small = true;
    for (uint32_t i = 0; i < q->n_stages; i++)
        estimate(j, q->stages[i].root);
}

static bool follows_comparable(const struct sc_sched *s, const struct job *j, bool of_same_user) {
    for (const struct job *earlier = s->jobs; earlier != j; earlier = earlier->next)
        if (!earlier->ended && (!of_same_user || earlier->pool == j->pool) && earlier->work <= MUCH_LESS * j->work)
            return true;
    return false;
}

void sc_sched_set_allowances(struct sc_sched *s) {
    uint32_t n_leading = 0;
    if (!s->limits.fair.is_by_user)
        return;
    uint32_t n_live = 0;
    for (const struct job *j = s->jobs; j; j = j->next)
        n_live += !j->ended;
    s->is_contended = n_live > 1;
    for (struct job *j = s->jobs; j; j = j->next) {
        j->allowance = !j->ended && s->is_contended && !follows_comparable(s, j, true);
        n_leading += j->allowance;
    }
    bool is_first = true;
    for (struct job *j = s->jobs; j && n_leading; j = j->next) {
        if (!j->allowance)
            continue;
        const bool is_shortest = !is_first && !follows_comparable(s, j, false);
        j->allowance = is_shortest ? s->counts.slots : (s->counts.slots + n_leading - 1) / n_leading;
        is_first = false;
    }
}

bool sc_sched_may_overtake(const struct job *j) {
    return j->is_small || j->usage.n_running < j->allowance;
}

/* How many express tasks an executor may have for it to get one more of this stage. Small jobs have some to themselves.
 */
static uint32_t express_limit(const struct sc_sched *s, const struct job *j, const struct stage *st,
                              const struct executor *e) {
    uint32_t running = 0;
    for (uint32_t i = 0; i < j->n_stages; i++)
        running += j->stages[i].n_on;
    if (j->is_small && !running)
        return SC_EXPRESS_TASKS + (s->limits.fair.is_by_user ? SC_EXPRESS_TASKS + e->slots : 0);
    if (running >= j->allowance || (st->plan->gang && running))
        return 0;
    return SC_EXPRESS_TASKS + (st->plan->gang ? 0 : e->slots);
}

uint32_t sc_sched_choose_express(const struct sc_sched *s, const struct job *j, const struct stage *st,
                                 const struct task *t) {
    uint32_t found = SC_NO_EXECUTOR;
    if (!j->is_small && !j->allowance)
        return found;
    const uint32_t best_rank = sc_sched_best_rank(s, t);
    if (t->pin.scan && !sc_sched_holds_shards(s, t->pin.executor))
        return found;
    const uint32_t holder = t->affinity.waits ? sc_sched_preferred(s, t) : SC_NO_EXECUTOR;
    for (uint32_t i = 0; i < s->execs.n; i++) {
        const struct executor *e = &s->execs.v[i];
        if (!e->up || e->is_draining || e->express >= express_limit(s, j, st, e) ||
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
