#include "shares.h"

#include "base/uri.h"
#include "skew.h"

#define PARTITION_BYTES_MIN ((uint64_t)1 << 20)
#define LOCAL_OPEN_BYTES ((uint64_t)32 << 10)
#define REMOTE_OPEN_BYTES ((uint64_t)1 << 20)
#define SKEW_OVER_TARGET 1.5
#define TARGET_GROWTH 1.25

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
    if (st->plan->sizing.forced_tasks)
        return (double)SC_MAX(total, (uint64_t)1) / st->plan->sizing.forced_tasks;
    bool retains = st->plan->output == SC_OUT_RESULT && j->retention.level != SC_RETAIN_NOTHING &&
                   (sc_plan_partition_count(root) || sc_plan_morsel_source(root)->is_pinned);
    least = (retains || sc_sched_runs_python(root)) && !st->plan->sizing.size_first ? 1 : least;
    return (double)SC_MAX(total, (uint64_t)1) / (double)sc_task_count(total, least, most, sc_sched_wanted_tasks(s, st));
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

/* Opening a file takes about as long as reading so many bytes of it. */
static uint64_t open_cost(struct sc_str path) {
    const bool is_remote = sc_uri_root(path).n && !sc_str_starts(path, SC_STR("file:"));
    return is_remote ? REMOTE_OPEN_BYTES : LOCAL_OPEN_BYTES;
}

/* A file's size is shared by its splits, whose own lengths may count rows. */
static void weigh_splits(const struct sc_split *v, uint32_t n, uint64_t *ret) {
    for (uint32_t from = 0, to = 0; from < n; from = to) {
        while (to < n && v[to].scan == v[from].scan && sc_str_eq(v[to].path, v[from].path))
            to++;
        for (uint32_t i = from; i < to; i++)
            ret[i] = v[i].key_range ? 0 : SC_MAX(v[i].file_size, open_cost(v[i].path)) / (to - from);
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

/* A job that repeats pieces of the stage's output may have other slots than the first one had. So that each piece has
 * the same rows, no share reaches across the splits at which one begins or ends. */
static struct sc_error *cut_at_pieces(struct job *j, const struct stage *st, struct sc_shares *shares) {
    const struct sc_shares uncut = *shares;
    bool *is_bound = SC_NEW_N(&j->mem, bool, st->n_splits + (size_t)1);
    SC_TRY_ALLOC(is_bound);
    for (const struct sc_task_share *piece = j->shares; piece < j->shares + j->n_shares; piece++)
        if (piece->skew_input == (uint32_t)(st - j->stages) + 1 && piece->skew_from < piece->skew_to &&
            piece->skew_to <= st->n_splits)
            is_bound[piece->skew_from] = is_bound[piece->skew_to] = true;
    *shares = (struct sc_shares){0};
    for (size_t i = 0; i < uncut.n; i++) {
        for (uint32_t from = uncut.v[i].from, to = from + 1; to <= uncut.v[i].to; to++) {
            if (!is_bound[to] && to < uncut.v[i].to)
                continue;
            SC_TRY_ALLOC(sc_vec_push(&j->mem, shares, ((struct sc_share){from, to})));
            from = to;
        }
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
    return j->n_shares ? cut_at_pieces(j, st, ret) : NULL;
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

/* ---- skew ---- */

struct division {
    struct sc_arena scratch;
    const struct job *j;
    const struct stage *st;
    struct packing packing;
    double *limits; /* by stage of the job: a larger partition of it is skewed */
    uint32_t n_divided;
};

static int by_size(const void *left, const void *right) {
    uint64_t a = *(const uint64_t *)left;
    uint64_t b = *(const uint64_t *)right;
    return (a > b) - (a < b);
}

/* The only partition of a broadcast that turned out too large is always skewed. */
static struct sc_error *skew_limit(struct division *d, const struct stage *input, double *ret) {
    const struct sc_task_sizing *sizing = &d->st->plan->sizing;
    uint32_t n = input->plan->n_partitions;
    *ret = sizing->skew_bytes == UINT64_MAX ? (double)UINT64_MAX : d->packing.target * SKEW_OVER_TARGET;
    if (input->plan->output == SC_OUT_BROADCAST)
        return NULL;
    uint64_t *sorted = SC_NEW_N(&d->scratch, uint64_t, n);
    SC_TRY_ALLOC(sorted);
    memcpy(sorted, input->part_bytes, n * sizeof *sorted);
    qsort(sorted, n, sizeof *sorted, by_size);
    uint64_t median = sorted[n / 2];
    *ret = SC_MAX(sizing->skew_bytes ? (double)sizing->skew_bytes : *ret, (double)median * sizing->skew_factor);
    return NULL;
}

static struct sc_error *find_limits(struct division *d, bool *ret_is_exceeded) {
    SC_TRY_ALLOC(d->limits = SC_NEW_N(&d->scratch, double, d->j->n_stages));
    for (uint32_t i = 0; i < d->st->n_inputs; i++) {
        const struct stage *input = &d->j->stages[d->st->inputs[i]];
        double *limit = &d->limits[d->st->inputs[i]];
        if (!d->st->is_partitioned[i])
            continue;
        SC_TRY(skew_limit(d, input, limit));
        for (uint32_t p = 0; p < input->plan->n_partitions; p++)
            *ret_is_exceeded |= (double)input->part_bytes[p] > *limit;
    }
    return NULL;
}

/* The largest of the inputs whose partition is skewed and may be divided; NULL: there is none. */
static const struct stage *skewed_input(const struct division *d, const struct sc_skew_branch *b, uint32_t partition) {
    const struct stage *largest = NULL;
    for (size_t i = 0; i < b->inputs.n; i++) {
        const struct stage *input = &d->j->stages[b->inputs.v[i].stage];
        const uint64_t bytes = partition < input->plan->n_partitions ? input->part_bytes[partition] : 0;
        if (b->inputs.v[i].is_divisible && (double)bytes > d->limits[b->inputs.v[i].stage] &&
            (!largest || bytes > largest->part_bytes[partition]))
            largest = input;
    }
    return largest;
}

/* Tasks that each read the partition from some map outputs of `input`, and all of it from the other inputs. */
static struct sc_error *divide(struct division *d, const struct stage *input, uint32_t partition) {
    struct packing by_map = d->packing;
    struct sc_shares *shares = by_map.shares;
    const size_t first = shares->n;
    uint64_t *bytes = SC_NEW_N(&d->scratch, uint64_t, input->n_tasks);
    SC_TRY_ALLOC(by_map.bytes = bytes);
    for (uint32_t map = 0; map < input->n_tasks; map++)
        bytes[map] = sc_sched_map_bytes(input, map, partition);
    by_map.target = SC_MIN(by_map.target, (double)SC_MAX(sum(bytes, 0, input->n_tasks), (uint64_t)1) / 2);
    SC_TRY(pack(&by_map, 0, input->n_tasks));
    for (struct sc_share *share = shares->v + first; share < shares->v + shares->n; share++) {
        const struct skew_piece piece = {0, (uint32_t)(input - d->j->stages) + 1, share->from, share->to};
        *share = (struct sc_share){partition, partition + 1, piece};
    }
    d->n_divided++;
    return NULL;
}

static struct sc_error *share_branch(struct division *d, const struct sc_skew_branch *b) {
    struct packing whole = d->packing;
    const size_t first = whole.shares->n;
    uint32_t n = 0, from = 0;
    for (size_t i = 0; i < b->inputs.n; i++)
        n = SC_MAX(n, d->j->stages[b->inputs.v[i].stage].plan->n_partitions);
    uint64_t *bytes = SC_NEW_N(&d->scratch, uint64_t, n);
    SC_TRY_ALLOC(whole.bytes = bytes);
    for (size_t i = 0; i < b->inputs.n; i++) {
        const struct stage *input = &d->j->stages[b->inputs.v[i].stage];
        for (uint32_t p = 0; p < input->plan->n_partitions; p++)
            bytes[p] += input->part_bytes[p];
    }
    for (uint32_t p = 0; p < n; p++) {
        const struct stage *skewed = skewed_input(d, b, p);
        if (!skewed)
            continue;
        SC_TRY(coalesce(&whole, d->st, from, p));
        SC_TRY(divide(d, skewed, p));
        from = p + 1;
    }
    SC_TRY(coalesce(&whole, d->st, from, n));
    if (!b->inputs.n && !b->has_scan) /* constants and broadcasts, for which no other task is made */
        SC_TRY_ALLOC(sc_vec_push(whole.a, whole.shares, (struct sc_share){0}));
    for (size_t i = first; i < whole.shares->n; i++)
        whole.shares->v[i].piece.branch = b->node;
    return NULL;
}

/* Pieces cannot be merged as whole partitions are, so a stage with too many is cut again into larger ones. */
static void enlarge_tasks(struct division *d) {
    d->packing.target *= TARGET_GROWTH;
    d->packing.most = SC_MAX(d->packing.most, (uint64_t)(d->packing.target * SKEW_OVER_TARGET));
    for (uint32_t i = 0; i < d->st->n_inputs; i++)
        d->limits[d->st->inputs[i]] = SC_MAX(d->limits[d->st->inputs[i]], d->packing.target * SKEW_OVER_TARGET);
}

/* May it read sorted rows? These stay in order through a union only if each branch has tasks of its own. */
static bool reads_in_order(const struct division *d) {
    bool does = false;
    for (uint32_t i = 0; i < d->st->n_inputs; i++) {
        const uint8_t output = d->j->stages[d->st->inputs[i]].plan->output;
        does |= d->st->is_partitioned[i] && (output == SC_OUT_RANGE || output == SC_OUT_SINGLE);
    }
    return does;
}

/* Leaves no shares if nothing is divided, and no branches must stay apart. */
static struct sc_error *share_skewed(struct division *d) {
    struct sc_shares *shares = d->packing.shares;
    struct sc_skew_branches branches = {0};
    const uint32_t most = d->st->plan->max_tasks;
    bool is_skewed = false;
    SC_TRY(find_limits(d, &is_skewed));
    const bool is_ordered = reads_in_order(d);
    if (is_skewed || is_ordered)
        SC_TRY(sc_skew_find_branches(&d->scratch, d->j, d->st, &branches));
    for (;; enlarge_tasks(d)) {
        d->n_divided = 0;
        for (size_t i = 0; i < branches.n; i++)
            SC_TRY(share_branch(d, &branches.v[i]));
        if ((d->n_divided || (is_ordered && branches.n > 1)) && (!most || shares->n <= most))
            return NULL;
        shares->n = 0;
        if (!d->n_divided)
            return NULL;
    }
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
    if (sizing->skew_root) {
        struct division d = {.j = j, .st = st, .packing = packing};
        struct sc_error *e = share_skewed(&d);
        sc_arena_free(&d.scratch);
        if (e || ret->n)
            return e;
    }
    SC_TRY(coalesce(&packing, st, 0, in.n));
    limit_count(st, ret);
    return NULL;
}
