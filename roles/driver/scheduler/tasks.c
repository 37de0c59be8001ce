/* The tasks of a stage: each has a share of its splits and one of its shuffle partitions (shares.h). */
#include "audit/audit.h"
#include "shares.h"

bool sc_sched_runs_python(const struct sc_plan *p) {
    for (uint32_t i = 0; i < p->n_children; i++)
        if (sc_sched_runs_python(p->children[i]))
            return true;
    return p->op == SC_OP_PYTHON;
}

static bool runs_native(const struct sc_plan *p) {
    return p->op == SC_OP_NATIVE || (p->n_children && runs_native(p->children[0]));
}

uint32_t sc_sched_planned_slots(const struct sc_sched *s) {
    const uint64_t n = SC_MAX(s->counts.executors, 1u);
    const uint64_t grown = SC_MIN(SC_MAX(2 * n, (uint64_t)4), (uint64_t)s->limits.growth_limit);
    return (uint32_t)SC_MIN(s->counts.slots * SC_MAX(n + s->n_expected, grown) / n, (uint64_t)UINT32_MAX);
}

static bool runs_python_on_stated_partitions(const struct sc_plan *p) {
    bool does = p->op == SC_OP_PYTHON && sc_plan_partition_count(p);
    for (uint32_t i = 0; i < p->n_children && !does; i++)
        does = runs_python_on_stated_partitions(p->children[i]);
    return does;
}

uint64_t sc_sched_wanted_tasks(const struct sc_sched *s, const struct stage *st) {
    return (uint64_t)sc_sched_planned_slots(s) * (runs_python_on_stated_partitions(st->plan->root) ? SC_USER_CODE_WAVES : 1);
}

uint64_t sc_sched_task_bytes(const struct sc_sched *s, const struct stage *st, uint64_t total, uint64_t least) {
    if (st->plan->sizing.forced_tasks) return total / st->plan->sizing.forced_tasks + 1;
    uint64_t share = total / SC_MAX(sc_sched_wanted_tasks(s, st), (uint64_t)1) + 1;
    return sc_sched_runs_python(st->plan->root) || runs_native(st->plan->root) ? share : SC_MAX(share, least);
}

struct sc_task_share sc_sched_share_of(const struct job *j, const struct task *t) {
    struct sc_task_share share = {t->split_from, t->split_to, t->part_from, t->part_to, t->piece.branch, t->piece.input};
    if (t->piece.input) {
        const struct task *maps = j->stages[t->piece.input - 1].tasks;
        share.skew_from = maps[t->piece.map_from].split_from;
        share.skew_to = maps[t->piece.map_to - 1].split_to;
    }
    return share;
}

/* How many tasks of the stage begin before that split. */
static uint32_t tasks_before(const struct stage *st, uint32_t split) {
    uint32_t low = 0, high = st->n_tasks;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        if (st->tasks[middle].split_from < split) low = middle + 1;
        else high = middle;
    }
    return low;
}

/* The maps of its input end where the piece does (sc_shares_of_splits). False: it is not a piece of this job. */
static bool repeat_piece(const struct job *j, const struct sc_task_share *share, struct task *t) {
    t->piece = (struct skew_piece){share->union_branch, share->skew_input};
    if (!share->skew_input) return true;
    if (share->skew_input >= j->n_stages) return false;
    const struct stage *input = &j->stages[share->skew_input - 1];
    t->piece.map_from = tasks_before(input, share->skew_from);
    t->piece.map_to = tasks_before(input, share->skew_to);
    return t->piece.map_from < t->piece.map_to;
}

static struct sc_error *repeat_share(const struct job *j, struct stage *st, uint32_t i) {
    const struct sc_task_share *share = &j->shares[i];
    struct task *t = &st->tasks[i];
    if (share->split_from > share->split_to || share->split_to > st->n_splits || share->part_from > share->part_to ||
        !repeat_piece(j, share, t))
        return SC_ERR(INTERNAL_ERROR, {"message", "The tasks of an earlier job do not fit this one's last stage."});
    t->split_from = share->split_from;
    t->split_to = share->split_to;
    t->part_from = share->part_from;
    t->part_to = share->part_to;
    if (j->wanted[i])
        return NULL;
    t->state = TASK_DONE;
    t->place = SC_NO_PLACE;
    st->n_done++;
    return NULL;
}

struct sc_error *sc_sched_cut(struct sc_sched *s, struct job *j, struct stage *st) {
    struct sc_shares splits = {0}, parts = {0};
    bool repeats = j->n_shares && st == &j->stages[j->n_stages - 1];
    sc_sched_find_needs(s, st);
    if (!st->plan->gang && !repeats) {
        SC_TRY(sc_shares_of_splits(s, j, st, &splits));
        SC_TRY(sc_shares_of_partitions(s, j, st, &parts));
    }
    const size_t first_part = parts.n && parts.v->piece.branch ? splits.n : 0; /* it would skip the scans of others */
    uint32_t n_tasks = repeats ? j->n_shares : (uint32_t)SC_MAX(SC_MAX(splits.n, first_part + parts.n), (size_t)1);
    st->tasks = SC_NEW_N(&j->mem, struct task, n_tasks);
    st->part_bytes = SC_NEW_N(&j->mem, uint64_t, SC_MAX(st->plan->n_partitions, 1u));
    SC_TRY_ALLOC(st->tasks);
    SC_TRY_ALLOC(st->part_bytes);
    st->n_tasks = n_tasks;
    for (uint32_t i = 0; i < st->n_tasks; i++) {
        struct task *t = &st->tasks[i];
        t->executor = t->avoid = SC_NO_EXECUTOR;
        t->blamed = UINT32_MAX;
        if (i < splits.n) t->split_from = splits.v[i].from, t->split_to = splits.v[i].to;
        if (i >= first_part && i - first_part < parts.n) {
            const struct sc_share *share = &parts.v[i - first_part];
            t->part_from = share->from;
            t->part_to = share->to;
            t->piece = share->piece;
        }
        if (repeats)
            SC_TRY(repeat_share(j, st, i));
        sc_sched_pin(st, t);
        sc_sched_find_affinity(s, st, t);
    }
    return sc_audit_shares(j, st);
}
