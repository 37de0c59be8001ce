/* Repartitioning. A projection computes each row's partition id; with several executors a shuffle brings ranges of ids
 * to tasks; in each task the Repartition operator sorts by id and makes a morsel of each partition. So the scheduler
 * may give a task any adjacent shuffle partitions, and the files written stay the same.
 *
 * An adaptive repartitioning merges small partitions: in the operator when one task has all rows, else by making one
 * partition of whatever the scheduler gives a task, which for a rebalancing may be a piece of a skewed one. */
#include "physical.h"
#include "roles/common/conf/flag.h"
#include "roles/driver/compiler/shuffle.h"

#define SHUFFLE_PARTITIONS_PER_SLOT 8u
#define SHUFFLE_PARTITIONS_MAX 4096u

/* ---- partition ids; these return NULL when out of memory, and pass NULL on ---- */

static const struct sc_expr *binary(struct sc_arena *a, enum sc_fn fn, const struct sc_expr *left,
                                    const struct sc_expr *right) {
    return left && right ? sc_expr_call2(a, fn, left->type, left, right) : NULL;
}

static const struct sc_expr *with_number(struct sc_arena *a, enum sc_fn fn, const struct sc_expr *e, int64_t number) {
    return e ? binary(a, fn, e, sc_expr_literal(a, e->type, (struct sc_value){.i = number})) : NULL;
}

static const struct sc_expr *cast(struct sc_arena *a, const struct sc_expr *e, enum sc_type_id to) {
    return e ? sc_expr_cast(a, e, sc_type_of(to), SC_ANSI) : NULL;
}

static const struct sc_expr *current_partition(struct sc_arena *a) {
    return sc_expr_call(a, SC_F_SPARK_PARTITION_ID, sc_type_of(SC_T_INT), NULL, 0);
}

static const struct sc_expr *positive_modulo(struct sc_arena *a, const struct sc_expr *e, uint32_t n) {
    return with_number(a, SC_F_MOD, with_number(a, SC_F_ADD, with_number(a, SC_F_MOD, e, n), n), n);
}

/* Spark's pmod(hash(keys), n). */
static const struct sc_expr *hash_id(struct sc_arena *a, const struct sc_expr *const *keys, uint32_t n_keys,
                                     uint32_t n) {
    return positive_modulo(a, sc_expr_call(a, SC_F_HASH, sc_type_of(SC_T_INT), keys, n_keys), n);
}

/* Every n consecutive rows go to all n partitions. Each round starts at a pseudo-random one, so that periodic data does
 * not end up sorted into partitions. */
static const struct sc_expr *round_robin_id(struct sc_arena *a, const struct sc_expr *row_id, uint32_t n) {
    const struct sc_expr *turn =
        with_number(a, SC_F_MOD, with_number(a, SC_F_MOD, row_id, SC_ROW_IDS_PER_PARTITION), n);
    const struct sc_expr *round = binary(a, SC_F_SUB, row_id, turn);
    if (!round)
        return NULL;
    return with_number(a, SC_F_MOD, binary(a, SC_F_ADD, cast(a, turn, SC_T_INT), hash_id(a, &round, 1, n)), n);
}

/* New partition i has the old ones from i * had / n on. */
static const struct sc_expr *coalesced_id(struct sc_arena *a, uint32_t had, uint32_t n) {
    const struct sc_expr *old = cast(a, current_partition(a), SC_T_LONG);
    const struct sc_expr *scaled = with_number(a, SC_F_ADD, with_number(a, SC_F_MUL, old, n), n - 1);
    return cast(a, with_number(a, SC_F_IDIV, scaled, had), SC_T_INT);
}

/* Makes f the columns of `n`, then e. *ret refers to the new column by its attribute. */
static struct sc_error *append_column(struct sc_planner *p, const struct sc_logical *n, const struct sc_expr *e,
                                      struct sc_str name, struct sc_frag *f, const struct sc_expr **ret) {
    const struct sc_logical *wider;
    SC_TRY_ALLOC(e);
    const struct sc_attr column = {.id = p->o.next_id++, .name = name, .type = e->type, .nullable = e->nullable};
    SC_TRY(sc_opt_extend(&p->o, n, &e, &column, 1, &wider));
    SC_TRY_ALLOC(*ret = sc_opt_attr(p->o.a, &column));
    return sc_physical_project(p, wider->exprs.exprs, wider->out, wider->n_out, f);
}

static struct sc_error *id_of_row(struct sc_planner *p, const struct sc_logical *n, uint32_t count, struct sc_frag *f,
                                  const struct sc_expr **ret) {
    const struct sc_logical_repartition *r = &n->repartition;
    struct sc_arena *a = p->o.a;
    if (r->how == SC_PARTITIONING_ROUND_ROBIN) {
        const struct sc_expr *row_id =
            sc_expr_call(a, SC_F_MONOTONICALLY_INCREASING_ID, sc_type_of(SC_T_LONG), NULL, 0);
        SC_TRY(append_column(p, n, row_id, SC_STR("row_id"), f, &row_id));
        SC_TRY_ALLOC(*ret = round_robin_id(a, row_id, count));
        return NULL;
    }
    if (r->how == SC_PARTITIONING_BY_ID) {
        SC_TRY_ALLOC(*ret = positive_modulo(a, with_number(a, SC_F_COALESCE, r->keys[0].expr, 0), count));
        return NULL;
    }
    const struct sc_expr **keys = SC_NEW_N(a, const struct sc_expr *, r->n_keys);
    SC_TRY_ALLOC(keys);
    for (uint32_t i = 0; i < r->n_keys; i++)
        keys[i] = r->keys[i].expr;
    SC_TRY_ALLOC(*ret = hash_id(a, keys, r->n_keys, count));
    return NULL;
}

/* Appends the id to f; *ret sorts by it. */
static struct sc_error *append_id(struct sc_planner *p, const struct sc_logical *n, const struct sc_expr *id,
                                  struct sc_frag *f, struct sc_sort_key **ret) {
    SC_TRY(append_column(p, n, id, SC_STR("partition_id"), f, &id));
    SC_TRY_ALLOC(*ret = SC_NEW(p->o.a, struct sc_sort_key));
    return sc_physical_bind(p, id, f, NULL, &(*ret)->expr);
}

/* ---- the operator ---- */

/* Puts the operator on f, and leaves f with the columns of n. */
static struct sc_error *add_operator(struct sc_planner *p, const struct sc_logical *n, struct sc_repartition how,
                                     struct sc_frag *f) {
    struct sc_plan *x = SC_NEW(p->o.a, struct sc_plan);
    SC_TRY_ALLOC(x);
    *x = (struct sc_plan){.op = SC_OP_REPARTITION, .id = p->next_id++, .out = f->root->out, .n_children = 1};
    x->est_rows = f->rows;
    x->repartition = how;
    x->repartition.is_implicit |= n->op == SC_L_REPARTITION && n->repartition.is_implicit;
    SC_TRY_ALLOC(x->children = SC_NEW(p->o.a, struct sc_plan *));
    x->children[0] = f->root;
    f->root = x;
    return sc_physical_arrange(p, n->out, n->n_out, f);
}

/* Ids 0 … count - 1 in `parts` shuffle partitions, as sc_repartition_first_id says. No bound is close to an id. */
static struct sc_error *shuffle_by_id(struct sc_planner *p, struct sc_sort_key *id, uint32_t count, uint32_t parts,
                                      struct sc_frag *f) {
    const double margin = 0.5 / parts;
    return parts > 1 ? sc_exchange_range(p, f, id, 1, -margin, count - margin, parts) : sc_exchange_single(p, f);
}

static struct sc_error *by_id(struct sc_planner *p, const struct sc_logical *n, const struct sc_expr *id,
                              uint32_t count, struct sc_frag *f) {
    struct sc_repartition how = {.cut = SC_CUT_BY_ID, .n = count, .n_keys = 1};
    uint64_t slots = sc_physical_slots(p);
    uint64_t parts = SC_MIN(slots * SHUFFLE_PARTITIONS_PER_SLOT, (uint64_t)SC_MIN(count, SHUFFLE_PARTITIONS_MAX));
    SC_TRY(append_id(p, n, id, f, &how.keys));
    if (!p->gang) {
        how.shuffle_partitions = parts > 1 ? (uint32_t)parts : 0;
        SC_TRY(shuffle_by_id(p, how.keys, count, (uint32_t)parts, f));
    }
    return add_operator(p, n, how, f);
}

static struct sc_repartition ranges(const struct sc_planner *p, uint32_t count, bool adaptive) {
    struct sc_repartition how = {.cut = SC_CUT_RANGES, .n = count};
    if (adaptive) {
        how.min_bytes = (uint64_t)SC_MAX(sc_conf_int(p->env->conf, SC_K_MIN_PARTITION_BYTES), 0);
        how.target_bytes = (uint64_t)SC_MAX(sc_conf_int(p->env->conf, SC_K_ADVISORY_PARTITION_BYTES), 1);
        how.min_bytes = SC_MIN(how.min_bytes, how.target_bytes);
    }
    return how;
}

/* Gathers the rows of a single partition; or sorts and cuts ranges that could not be sampled (cache/ranges.h). */
static struct sc_error *in_one_task(struct sc_planner *p, const struct sc_logical *n, struct sc_repartition how,
                                    struct sc_frag *f) {
    const struct sc_logical_repartition *r = &n->repartition;
    if (!sc_frag_is_one(f))
        SC_TRY(sc_exchange_single(p, f));
    how.n_keys = r->how == SC_PARTITIONING_RANGE && how.n > 1 ? r->n_keys : 0;
    SC_TRY_ALLOC(how.keys = SC_NEW_N(p->o.a, struct sc_sort_key, how.n_keys));
    for (uint32_t i = 0; i < how.n_keys; i++) {
        how.keys[i] = r->keys[i];
        SC_TRY(sc_physical_bind(p, r->keys[i].expr, f, NULL, &how.keys[i].expr));
    }
    return add_operator(p, n, how, f);
}

static struct sc_error *adaptively(struct sc_planner *p, const struct sc_logical *n, uint32_t count,
                                   struct sc_frag *f) {
    struct sc_repartition how = ranges(p, count, true);
    const struct sc_expr *id;
    const bool splits_skew =
        n->repartition.rebalance &&
        sc_conf_flag(p->env->conf, "spark.sql.adaptive.optimizeSkewsInRebalancePartitions.enabled", true);
    if (sc_frag_is_one(f) && n->repartition.how == SC_PARTITIONING_ROUND_ROBIN)
        return add_operator(p, n, how, f);
    SC_TRY(id_of_row(p, n, count, f, &id));
    SC_TRY(append_id(p, n, id, f, &how.keys));
    if (sc_frag_is_one(f)) {
        how.n_keys = 1;
        how.split_skew = splits_skew;
        return add_operator(p, n, how, f);
    }
    uint32_t parts = SC_MIN(count, SHUFFLE_PARTITIONS_MAX);
    SC_TRY(shuffle_by_id(p, how.keys, count, parts, f));
    how = (struct sc_repartition){.cut = SC_CUT_TASK, .n = parts, .split_skew = splits_skew};
    if (splits_skew && !n->repartition.n) /* the pieces of a partition may outnumber the partitions */
        how.n = SC_MAX(parts, (uint32_t)SC_MIN(sc_physical_slots(p), (uint64_t)SHUFFLE_PARTITIONS_MAX));
    return add_operator(p, n, how, f);
}

static struct sc_error *coalesce_dataset(struct sc_planner *p, const struct sc_logical *n, struct sc_frag *f) {
    const struct sc_plan *source = sc_plan_morsel_source(f->root);
    uint32_t had = sc_plan_is_dataset_scan(source) ? source->scan.n_splits : 0;
    uint32_t count = had ? SC_MIN(had, n->repartition.n) : n->repartition.n;
    if (had && count > 1)
        return by_id(p, n, coalesced_id(p->o.a, had, count), count, f);
    SC_TRY(count > 1 ? sc_exchange_even(p, f, sc_exchange_parts(p, f->bytes)) : sc_exchange_single(p, f));
    return add_operator(p, n, (struct sc_repartition){.cut = SC_CUT_TASK, .n = count}, f);
}

static struct sc_error *coalesce(struct sc_planner *p, const struct sc_logical *n, struct sc_frag *f) {
    const struct sc_plan *before = sc_plan_partitioning(f->root);
    uint32_t count = n->repartition.n;
    uint32_t had = sc_plan_partition_count(f->root);
    /* An implicit one only limits how many threads take rows at once, and gathering would copy them all. */
    if (n->repartition.is_implicit && p->gang && p->topology.slots_each <= count)
        return NULL;
    if (n->children[0]->op == SC_L_PIN) {
        had = SC_MAX(sc_plan_morsel_count(f->root), 1u);
        return by_id(p, n, coalesced_id(p->o.a, had, SC_MIN(had, count)), SC_MIN(had, count), f);
    }
    /* Spark divides local rows among its cores, so a program that allows several partitions of them expects several. */
    const struct sc_plan *source = sc_plan_morsel_source(f->root);
    if (!had && !n->repartition.is_implicit && source->op == SC_OP_VALUES && sc_frag_is_one(f)) {
        const uint64_t most = SC_MIN(sc_physical_slots(p), SC_MAX(source->values.n_rows, 1u));
        if (count > 1 && most > 1)
            return add_operator(p, n, ranges(p, (uint32_t)SC_MIN(most, count), false), f);
    }
    if (had && had <= count)
        return NULL;
    if (had && (!before || before->repartition.cut == SC_CUT_BY_ID))
        return by_id(p, n, coalesced_id(p->o.a, had, count), count, f);
    /* The scheduler cannot merge tasks that read a dataset, since they are tied to their executors. */
    if (!sc_frag_is_one(f) && sc_plan_reads_dataset(f->root))
        return coalesce_dataset(p, n, f);
    enum sc_cut cut = sc_frag_is_one(f) ? SC_CUT_MORSELS : SC_CUT_TASK;
    return add_operator(p, n, (struct sc_repartition){.cut = (uint8_t)cut, .n = count}, f);
}

/* Unless their source numbers them, the morsels of one of several tasks all have the task's partition ID. */
struct sc_error *sc_physical_whole_partitions(struct sc_planner *p, const struct sc_logical *n, struct sc_frag *f) {
    if (p->gang || p->is_pinned || sc_plan_partition_count(f->root))
        return NULL;
    return add_operator(p, n, (struct sc_repartition){.cut = SC_CUT_TASK, .n = SC_REPARTITION_MAX}, f);
}

uint32_t sc_repartition_count(const struct sc_conf *conf, const struct sc_logical_repartition *r) {
    int64_t wanted = r->n ? r->n : sc_conf_int(conf, SC_K_SHUFFLE_PARTITIONS);
    return (uint32_t)SC_MIN(SC_MAX(wanted, 1), (int64_t)SC_REPARTITION_MAX);
}

bool sc_repartition_is_adaptive(const struct sc_conf *conf, const struct sc_logical_repartition *r) {
    return (!r->n || r->rebalance) && sc_repartition_count(conf, r) > 1 &&
           sc_conf_flag(conf, "spark.sql.adaptive.enabled", true) &&
           sc_conf_flag(conf, "spark.sql.adaptive.coalescePartitions.enabled", true);
}

struct sc_error *sc_physical_repartition(struct sc_planner *p, const struct sc_logical *n, struct sc_frag *ret) {
    const struct sc_logical_repartition *r = &n->repartition;
    uint32_t count = sc_repartition_count(p->env->conf, r);
    bool adaptive = sc_repartition_is_adaptive(p->env->conf, r);
    const struct sc_expr *id;
    SC_TRY(sc_physical_lower(p, n->children[0], ret));
    if (r->how == SC_PARTITIONING_COALESCE)
        return coalesce(p, n, ret);
    if (r->how == SC_PARTITIONING_RANGE || count == 1)
        return in_one_task(p, n, ranges(p, count, adaptive), ret);
    if (adaptive)
        return adaptively(p, n, count, ret);
    SC_TRY(id_of_row(p, n, count, ret, &id));
    return by_id(p, n, id, count, ret);
}

/* ---- one partition on several cores ---- */

struct sc_error *sc_physical_append_position(struct sc_planner *p, const struct sc_logical *n, struct sc_frag *f,
                                             struct sc_sort_key **ret) {
    return append_id(p, n, sc_expr_call(p->o.a, SC_F_PHYSICAL_ROW_ID, sc_type_of(SC_T_LONG), NULL, 0), f, ret);
}

struct sc_error *sc_physical_scatter(struct sc_planner *p, const struct sc_logical *n, struct sc_frag *f) {
    uint32_t count = (uint32_t)SC_MIN(sc_physical_slots(p), (uint64_t)SHUFFLE_PARTITIONS_MAX);
    SC_TRY(add_operator(p, n, ranges(p, count, false), f));
    return p->gang ? NULL : by_id(p, n, current_partition(p->o.a), count, f);
}

struct sc_error *sc_physical_reunite(struct sc_planner *p, const struct sc_logical *n, struct sc_frag *f) {
    struct sc_repartition how = {.cut = SC_CUT_RANGES, .n = 1, .is_implicit = true};
    if (!p->gang) {
        how.n_keys = 1;
        SC_TRY(sc_physical_append_position(p, n, f, &how.keys));
        SC_TRY(sc_exchange_single(p, f));
    }
    return add_operator(p, n, how, f);
}

/* ---- barrier stages, which hold nothing else: no limit, union or cache can then leave out or add a task ---- */

struct sc_error *sc_physical_enter_barrier(struct sc_planner *p, const struct sc_logical *n, struct sc_frag *f) {
    const uint32_t stated = sc_plan_partition_count(f->root);
    const uint32_t count = stated ? stated : SC_MAX(sc_plan_morsel_count(f->root), 1u);
    struct sc_sort_key *id;
    if (p->gang)
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "barrier mode inside a recursive query"});
    if (count > SHUFFLE_PARTITIONS_MAX)
        return SC_ERR(UNSUPPORTED_FEATURE,
                      {"feature", SC_F("a barrier stage of over %u partitions", SHUFFLE_PARTITIONS_MAX)});
    SC_TRY(append_id(p, n, current_partition(p->o.a), f, &id));
    SC_TRY(shuffle_by_id(p, id, count, count, f));
    return sc_physical_arrange(p, n->out, n->n_out, f);
}

struct sc_error *sc_physical_leave_barrier(struct sc_planner *p, const struct sc_logical *n, struct sc_frag *f) {
    return by_id(p, n, current_partition(p->o.a), f->n_parts, f);
}

/* ---- sorting within partitions ---- */

/* A key over a projection's output as one over its input, if it is a column or a cast of one on both sides. */
static const struct sc_expr *key_below(const struct sc_plan *project, const struct sc_expr *key, struct sc_arena *a) {
    bool is_cast = key->kind == SC_X_CAST;
    const struct sc_expr *column = is_cast ? key->args[0] : key;
    if (column->kind != SC_X_COLUMN)
        return NULL;
    const struct sc_expr *e = project->project.exprs[column->col];
    if (!is_cast)
        return e->kind == SC_X_COLUMN || e->kind == SC_X_LITERAL || e->kind == SC_X_CAST ? e : NULL;
    return e->kind == SC_X_COLUMN ? sc_expr_cast(a, e, key->type, (enum sc_expr_mode)key->mode) : NULL;
}

/* The Repartition below `input` that can sort by the keys as well, which then refer to its columns; NULL: none can. */
static struct sc_plan *find_sorter(struct sc_arena *a, struct sc_plan *input, struct sc_sort_key *keys, uint32_t n) {
    for (; input->op == SC_OP_PROJECT; input = input->children[0]) {
        for (uint32_t i = 0; i < input->out.n; i++)
            if (!sc_expr_is_deterministic(input->project.exprs[i]))
                return NULL;
        for (uint32_t i = 0; i < n; i++) {
            keys[i].expr = key_below(input, keys[i].expr, a);
            if (!keys[i].expr)
                return NULL;
        }
    }
    if (input->op != SC_OP_REPARTITION)
        return NULL;
    for (uint32_t i = 0; i < n; i++)
        if (!sc_expr_is_deterministic(keys[i].expr))
            return NULL;
    const struct sc_repartition *r = &input->repartition;
    return r->cut == SC_CUT_BY_ID || r->cut == SC_CUT_TASK || r->n == 1 ? input : NULL;
}

/* The new keys go before those that order a partition so far, as a second, stable sort would have it. */
static struct sc_error *insert_keys(struct sc_arena *a, struct sc_repartition *r, const struct sc_sort_key *keys,
                                    uint32_t n) {
    uint32_t at = r->cut == SC_CUT_BY_ID ? 1 : 0;
    struct sc_sort_key *all = SC_NEW_N(a, struct sc_sort_key, (size_t)r->n_keys + n);
    SC_TRY_ALLOC(all);
    for (uint32_t i = 0; i < r->n_keys; i++)
        all[i < at ? i : i + n] = r->keys[i];
    memcpy(all + at, keys, n * sizeof *keys);
    r->keys = all;
    r->n_keys += n;
    if (r->cut == SC_CUT_MORSELS) /* it has one partition */
        r->cut = SC_CUT_RANGES;
    return NULL;
}

struct sc_error *sc_physical_sort_partitions(struct sc_arena *a, bool is_pinned, struct sc_plan **sort) {
    struct sc_plan *node = *sort, *input = node->children[0];
    const uint32_t stated = sc_plan_partition_count(input);
    const uint32_t partitions = is_pinned && !stated ? sc_plan_morsel_count(input) : stated;
    const struct sc_sort_key *keys = node->sort.keys;
    uint32_t n = node->sort.n_keys;
    if (!partitions)
        return NULL;
    struct sc_sort_key *moved = SC_NEW_N(a, struct sc_sort_key, n);
    SC_TRY_ALLOC(moved);
    memcpy(moved, keys, n * sizeof *keys);
    struct sc_plan *sorter = find_sorter(a, input, moved, n);
    if (sorter) {
        *sort = input;
        return insert_keys(a, &sorter->repartition, moved, n);
    }
    struct sc_sort_key id = {.expr = current_partition(a)};
    SC_TRY_ALLOC(id.expr);
    struct sc_repartition how = {
        .cut = SC_CUT_BY_ID, .n = partitions, .keys = &id, .n_keys = 1, .is_implicit = !stated};
    SC_TRY(insert_keys(a, &how, keys, n));
    node->op = SC_OP_REPARTITION;
    node->repartition = how;
    return NULL;
}
