/* Cutting a stage into tasks: scans by bytes of files, readers by partitions, small ones together. */
#include "state.h"

/* Bytes that reading a split costs, also for a format whose splits are numbers of row groups: the file's size, shared by
 * its splits. */
static uint64_t split_bytes(const struct sc_split *v, uint32_t n, uint32_t i) {
    uint32_t from = i, to = i + 1;
    while (from > 0 && sc_str_eq(v[from - 1].path, v[i].path)) from--;
    while (to < n && sc_str_eq(v[to].path, v[i].path)) to++;
    return v[i].file_size / (to - from);
}

static bool runs_python(const struct sc_plan *p) {
    for (uint32_t i = 0; i < p->n_children; i++)
        if (runs_python(p->children[i]))
            return true;
    return p->op == SC_OP_PYTHON;
}

uint64_t sc_sched_task_bytes(const struct sc_sched *s, const struct stage *st, uint64_t total, uint64_t least) {
    uint64_t share = total / SC_MAX(s->counts.slots, 1u) + 1;
    return runs_python(st->plan->root) ? share : SC_MAX(share, least);
}

/* As Spark cuts files: at most max_partition_bytes, at least 4 MiB, and enough tasks for every slot. */
static struct sc_error *cut_splits(struct sc_sched *s, struct job *j, const struct stage *st, uint32_t **ret_ends, uint32_t *ret_n) {
    uint64_t total = 0, sum = 0, *bytes = SC_NEW_N(&j->mem, uint64_t, st->n_splits);
    uint32_t *ends = SC_NEW_N(&j->mem, uint32_t, st->n_splits), n = 0;
    SC_TRY_ALLOC(bytes);
    SC_TRY_ALLOC(ends);
    for (uint32_t i = 0; i < st->n_splits; i++) {
        bool same = i > 0 && sc_str_eq(st->splits[i].path, st->splits[i - 1].path);
        bytes[i] = same ? bytes[i - 1] : split_bytes(st->splits, st->n_splits, i);
        total += bytes[i];
    }
    uint64_t each = sc_sched_task_bytes(s, st, total, (uint64_t)4 << 20);
    each = SC_MIN(each, s->limits.max_partition_bytes);
    for (uint32_t i = 0; i < st->n_splits; i++) {
        if (sum > 0 && sum + bytes[i] > each) {
            ends[n++] = i;
            sum = 0;
        }
        sum += bytes[i];
    }
    if (st->n_splits) ends[n++] = st->n_splits;
    *ret_ends = ends;
    *ret_n = n;
    return NULL;
}

/* Neighbouring partitions are read by one task while they stay small together. Every input is cut alike, so both sides of a
 * join meet. */
static struct sc_error *cut_partitions(struct sc_sched *s, struct job *j, const struct stage *st, uint32_t **ret_ends, uint32_t *ret_n) {
    uint32_t parts = 0, n = 0;
    for (uint32_t i = 0; i < st->n_inputs; i++) {
        const struct sc_stage *in = j->stages[st->inputs[i]].plan;
        if (in->output != SC_OUT_BROADCAST) parts = SC_MAX(parts, in->n_partitions);
    }
    uint64_t sum = 0, total = 0, *bytes = SC_NEW_N(&j->mem, uint64_t, parts);
    uint32_t *ends = SC_NEW_N(&j->mem, uint32_t, parts);
    SC_TRY_ALLOC(bytes);
    SC_TRY_ALLOC(ends);
    for (uint32_t i = 0; i < st->n_inputs; i++) {
        const struct stage *in = &j->stages[st->inputs[i]];
        if (in->plan->output == SC_OUT_BROADCAST) continue;
        for (uint32_t p = 0; p < in->plan->n_partitions; p++) bytes[p] += in->part_bytes[p], total += in->part_bytes[p];
    }
    uint64_t each = sc_sched_task_bytes(s, st, total, (uint64_t)1 << 20);
    each = SC_MIN(each, s->limits.coalesce_bytes);
    for (uint32_t p = 0; p < parts; p++) {
        if (p > 0 && sum + bytes[p] > each) {
            ends[n++] = p;
            sum = 0;
        }
        sum += bytes[p];
    }
    if (parts) ends[n++] = parts;
    *ret_ends = ends;
    *ret_n = n;
    return NULL;
}

/* Merges adjacent tasks until there are at most `most` (0: any number). Returns their number. */
static uint32_t limit_tasks(uint32_t *ends, uint32_t n, uint32_t most) {
    if (!most || n <= most)
        return n;
    for (uint32_t i = 0; i < most; i++)
        ends[i] = ends[(i + (uint64_t)1) * n / most - 1];
    return most;
}

static struct sc_error *repeat_share(const struct job *j, struct stage *st, uint32_t i) {
    const struct sc_task_share *share = &j->shares[i];
    struct task *t = &st->tasks[i];
    if (share->split_from > share->split_to || share->split_to > st->n_splits || share->part_from > share->part_to)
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
    uint32_t *split_ends = NULL, *part_ends = NULL, n_split = 0, n_part = 0;
    bool repeats = j->n_shares && st == &j->stages[j->n_stages - 1];
    if (!st->plan->gang && !repeats) {
        SC_TRY((st->dataset ? sc_sched_cut_dataset : cut_splits)(s, j, st, &split_ends, &n_split));
        SC_TRY(cut_partitions(s, j, st, &part_ends, &n_part));
        n_split = limit_tasks(split_ends, n_split, st->plan->max_tasks);
        n_part = limit_tasks(part_ends, n_part, st->plan->max_tasks);
    }
    uint32_t n_tasks = repeats ? j->n_shares : SC_MAX(SC_MAX(n_split, n_part), 1u);
    st->tasks = SC_NEW_N(&j->mem, struct task, n_tasks);
    st->part_bytes = SC_NEW_N(&j->mem, uint64_t, SC_MAX(st->plan->n_partitions, 1u));
    SC_TRY_ALLOC(st->tasks);
    SC_TRY_ALLOC(st->part_bytes);
    st->n_tasks = n_tasks;
    for (uint32_t i = 0; i < st->n_tasks; i++) {
        struct task *t = &st->tasks[i];
        t->executor = t->avoid = SC_NO_EXECUTOR;
        t->blamed = UINT32_MAX;
        if (i < n_split) t->split_from = i ? split_ends[i - 1] : 0, t->split_to = split_ends[i];
        if (i < n_part) t->part_from = i ? part_ends[i - 1] : 0, t->part_to = part_ends[i];
        t->part_bytes = SC_NEW_N(&j->mem, uint64_t, SC_MAX(st->plan->n_partitions, 1u));
        SC_TRY_ALLOC(t->part_bytes);
        if (repeats)
            SC_TRY(repeat_share(j, st, i));
        sc_sched_pin(st, t);
    }
    return NULL;
}
