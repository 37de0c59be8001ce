#include "shares.h"

#define PARTITION_BYTES_MIN ((uint64_t)1 << 20)
#define SKEW_OVER_TARGET 1.5

struct packing {
    struct sc_arena *a;
    const uint64_t *bytes; /* by item */
    double target;         /* of a share */
    uint64_t most;         /* of a share with several items */
    struct sc_shares *shares;
};

static uint64_t sum(const uint64_t *v, uint32_t from, uint32_t to) {
    uint64_t total = 0;
    for (uint32_t i = from; i < to; i++)
        total += v[i];
    return total;
}

/* Each share ends where it comes closest to an equal part of what is left. */
static struct sc_error *pack(const struct packing *p, uint32_t from, uint32_t to) {
    uint64_t left = sum(p->bytes, from, to);
    uint64_t n_left = (uint64_t)((double)left / p->target + 0.5);
    while (from < to) {
        double goal = (double)left / (double)SC_MAX(n_left, (uint64_t)1);
        uint64_t bytes = p->bytes[from];
        uint32_t end = from + 1;
        for (; end < to; bytes += p->bytes[end++]) {
            uint64_t next = p->bytes[end];
            if (bytes && next && (bytes + next > p->most || (double)bytes + (double)next / 2 > goal))
                break;
        }
        SC_TRY_ALLOC(sc_vec_push(p->a, p->shares, ((struct sc_share){from, end})));
        left -= bytes;
        n_left -= n_left > 0;
        from = end;
    }
    return NULL;
}

/* Python's time per byte can be anything, so its tasks have no least size. Nor have those that retain stated or pinned
 * partitions, which are later read where they lie, by work of any cost. */
static double target_bytes(const struct sc_sched *s, const struct job *j, const struct stage *st, uint64_t total,
                           uint64_t least, uint64_t most) {
    const struct sc_plan *root = st->plan->root;
    bool retains = st->plan->output == SC_OUT_RESULT && j->retention.level != SC_RETAIN_NOTHING &&
                   (sc_plan_partition_count(root) || sc_plan_morsel_source(root)->is_pinned);
    least = (retains || sc_sched_runs_python(root)) && !st->plan->sizing.size_first ? 1 : least;
    return (double)SC_MAX(total, (uint64_t)1) / (double)sc_task_count(total, least, most, sc_sched_planned_slots(s));
}

/* Merges adjacent shares until the stage has no more than it may. */
static void limit_count(const struct stage *st, struct sc_shares *shares) {
    uint32_t most = st->plan->max_tasks;
    if (!most || shares->n <= most)
        return;
    for (uint32_t i = 0; i < most; i++) {
        uint32_t to = shares->v[(i + (uint64_t)1) * shares->n / most - 1].to;
        shares->v[i] = (struct sc_share){i ? shares->v[i - 1].to : 0, to};
    }
    shares->n = most;
}

/* ---- splits ---- */

/* A file's size is shared by its splits, whose own lengths may count rows. */
static void weigh_splits(const struct sc_split *v, uint32_t n, uint64_t *ret) {
    for (uint32_t from = 0, to = 0; from < n; from = to) {
        while (to < n && v[to].scan == v[from].scan && sc_str_eq(v[to].path, v[from].path))
            to++;
        for (uint32_t i = from; i < to; i++)
            ret[i] = v[i].key_range ? 0 : v[i].file_size / (to - from);
    }
}

static struct sc_error *share_files(struct sc_sched *s, struct job *j, const struct stage *st, struct sc_shares *ret) {
    uint64_t *bytes = SC_NEW_N(&j->mem, uint64_t, st->n_splits);
    SC_TRY_ALLOC(bytes);
    weigh_splits(st->splits, st->n_splits, bytes);
    uint64_t most = st->plan->sizing.file_bytes ? st->plan->sizing.file_bytes : s->limits.max_partition_bytes;
    double target = target_bytes(s, j, st, sum(bytes, 0, st->n_splits), SC_FILE_TASK_BYTES_MIN, most);
    for (uint32_t from = 0, to = 0; from < st->n_splits; from = to) {
        while (to < st->n_splits && st->splits[to].key_range == st->splits[from].key_range)
            to++;
        if (st->splits[from].key_range)
            SC_TRY_ALLOC(sc_vec_push(&j->mem, ret, ((struct sc_share){from, to})));
        else
            SC_TRY(pack(&(struct packing){&j->mem, bytes, target, most, ret}, from, to));
    }
    return NULL;
}

struct sc_error *sc_shares_of_splits(struct sc_sched *s, struct job *j, const struct stage *st, struct sc_shares *ret) {
    uint32_t *ends = NULL;
    uint32_t n = 0;
    SC_TRY(st->dataset ? sc_sched_cut_dataset(s, j, st, &ends, &n) : share_files(s, j, st, ret));
    for (uint32_t i = 0; i < n; i++)
        SC_TRY_ALLOC(sc_vec_push(&j->mem, ret, ((struct sc_share){i ? ends[i - 1] : 0, ends[i]})));
    limit_count(st, ret);
    return NULL;
}

/* ---- skew ---- */

static int by_size(const void *left, const void *right) {
    uint64_t a = *(const uint64_t *)left;
    uint64_t b = *(const uint64_t *)right;
    return (a > b) - (a < b);
}

/* A partition of `input` above *ret is skewed. The only partition of a broadcast that turned out too large always is.
 */
static struct sc_error *skew_limit(struct job *j, const struct stage *st, const struct stage *input, double target,
                                   double *ret) {
    const struct sc_task_sizing *sizing = &st->plan->sizing;
    uint32_t n = input->plan->n_partitions;
    *ret = target * SKEW_OVER_TARGET;
    if (input->plan->output == SC_OUT_BROADCAST)
        return NULL;
    uint64_t *sorted = SC_NEW_N(&j->mem, uint64_t, n);
    SC_TRY_ALLOC(sorted);
    memcpy(sorted, input->part_bytes, n * sizeof *sorted);
    qsort(sorted, n, sizeof *sorted, by_size);
    uint64_t median = sorted[n / 2];
    *ret = SC_MAX(sizing->skew_bytes ? (double)sizing->skew_bytes : *ret, (double)median * sizing->skew_factor);
    return NULL;
}

/* Tasks that each read the partition from some map outputs of `input`, and all of it from the other inputs. */
static struct sc_error *divide(const struct packing *p, const struct stage *input, uint32_t partition) {
    uint64_t *bytes = SC_NEW_N(p->a, uint64_t, input->n_tasks);
    SC_TRY_ALLOC(bytes);
    for (uint32_t map = 0; map < input->n_tasks; map++)
        bytes[map] = sc_sched_map_bytes(input, map, partition);
    struct packing by_map = *p;
    size_t first = p->shares->n;
    by_map.bytes = bytes;
    by_map.target = SC_MIN(p->target, (double)SC_MAX(sum(bytes, 0, input->n_tasks), (uint64_t)1) / 2);
    SC_TRY(pack(&by_map, 0, input->n_tasks));
    for (struct sc_share *share = p->shares->v + first; share < p->shares->v + p->shares->n; share++)
        *share = (struct sc_share){partition, partition + 1, share->from, share->to};
    return NULL;
}

/* ---- shuffle partitions ---- */

struct input_sizes {
    uint32_t n;
    uint64_t *bytes; /* as stored, by partition, over all inputs */
    uint64_t total, data_bytes;
};

static struct sc_error *add_up_inputs(struct job *j, const struct stage *st, struct input_sizes *ret) {
    for (uint32_t i = 0; i < st->n_inputs; i++)
        if (st->is_partitioned[i])
            ret->n = SC_MAX(ret->n, j->stages[st->inputs[i]].plan->n_partitions);
    SC_TRY_ALLOC(ret->bytes = SC_NEW_N(&j->mem, uint64_t, ret->n));
    for (uint32_t i = 0; i < st->n_inputs; i++) {
        const struct stage *input = &j->stages[st->inputs[i]];
        if (!st->is_partitioned[i])
            continue;
        for (uint32_t p = 0; p < input->plan->n_partitions; p++)
            ret->bytes[p] += input->part_bytes[p];
        ret->data_bytes += input->output.data_bytes;
    }
    ret->total = sum(ret->bytes, 0, ret->n);
    return NULL;
}

static struct sc_error *coalesce(const struct packing *p, const struct stage *st, uint32_t from, uint32_t to) {
    /* The tasks of streaming state are the same in every batch, whatever its size, so that they can stay in place. */
    const bool is_fixed = st->is_barrier || st->plan->sizing.no_coalescing || sc_sched_state_key(st->plan->root);
    for (; is_fixed && from < to; from++)
        SC_TRY_ALLOC(sc_vec_push(p->a, p->shares, ((struct sc_share){from, from + 1})));
    return pack(p, from, to);
}

struct sc_error *sc_shares_of_partitions(struct sc_sched *s, struct job *j, const struct stage *st,
                                         struct sc_shares *ret) {
    const struct sc_task_sizing *sizing = &st->plan->sizing;
    struct input_sizes in = {0};
    SC_TRY(add_up_inputs(j, st, &in));
    uint64_t most = sizing->max_bytes ? sizing->max_bytes : s->limits.coalesce_bytes;
    double least = (double)(sizing->min_bytes ? sizing->min_bytes : PARTITION_BYTES_MIN);
    if (in.data_bytes > in.total) /* the work is that of the uncompressed rows */
        least *= (double)in.total / (double)in.data_bytes;
    least = sizing->size_first ? (double)most : SC_MIN(least, (double)most);
    double target = target_bytes(s, j, st, in.total, (uint64_t)least, most);
    const struct packing packing = {&j->mem, in.bytes, target, most, ret};
    bool may_divide = sizing->skew_input && j->retention.level == SC_RETAIN_NOTHING; /* sc_task_share has no maps */
    const struct stage *skewed = may_divide ? &j->stages[sizing->skew_input - 1] : NULL;
    double limit = 0;
    uint32_t from = 0;
    if (skewed)
        SC_TRY(skew_limit(j, st, skewed, target, &limit));
    for (uint32_t p = 0; skewed && p < skewed->plan->n_partitions; p++) {
        if ((double)skewed->part_bytes[p] <= limit)
            continue;
        SC_TRY(coalesce(&packing, st, from, p));
        SC_TRY(divide(&packing, skewed, p));
        from = p + 1;
    }
    SC_TRY(coalesce(&packing, st, from, in.n));
    limit_count(st, ret);
    return NULL;
}
