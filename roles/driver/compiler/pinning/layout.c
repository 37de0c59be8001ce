/* Each operator's layout, in terms of those of its inputs. Execution keeps a layout only from a leaf, sort, limit or
 * repartitioning up through row-by-row operators. Across any other, rows carry their position and are sorted by it. */
#include "private.h"
#include "roles/common/plan/morsels.h"
#include "roles/driver/compiler/shuffle.h"

#define PYTHON_PARTITION_BYTES 1048576.0
#define HASH_VALUES 4294967296.0

static struct sc_error *arrange(struct sc_pinner *p, const struct sc_logical *n, struct sc_pinned *ret);
static struct sc_error *settle(struct sc_pinner *p, const struct sc_logical *n, const struct sc_logical **ret);

/* ---- building blocks ---- */

static struct sc_error *replace_child(struct sc_pinner *p, const struct sc_logical *n, const struct sc_logical **plan) {
    SC_TRY_ALLOC(*plan = sc_opt_with_children(&p->o, n, plan));
    return NULL;
}

/* Arranges n and appends each row's position, which is also appended to `keys`. */
static struct sc_error *number(struct sc_pinner *p, const struct sc_logical *n, struct sc_keys *keys,
                               struct sc_pinned *ret) {
    const struct sc_expr *id = sc_expr_call(p->o.a, SC_F_MONOTONICALLY_INCREASING_ID, sc_type_of(SC_T_LONG), NULL, 0);
    SC_TRY(arrange(p, n, ret));
    SC_TRY(sc_pin_seal(p, ret));
    SC_TRY(sc_pin_add_column(p, id, &ret->plan, &id));
    return sc_pin_add_key(p, keys, id);
}

/* The rows of n in any layout; appends keys that order them totally. */
static struct sc_error *break_ties(struct sc_pinner *p, const struct sc_logical *n, struct sc_keys *keys,
                                   struct sc_pinned *ret) {
    if (sc_has_order(n))
        return number(p, n, keys, ret);
    SC_TRY(settle(p, n, &ret->plan));
    return sc_pin_content_keys(p, ret->plan, keys);
}

static struct sc_error *sort_by(struct sc_pinner *p, const struct sc_keys *keys, bool local, struct sc_pinned *rows) {
    const struct sc_logical sort = {.op = SC_L_SORT, .sort = {keys->v, (uint32_t)keys->n, local}};
    return keys->n ? sc_opt_put_above(&p->o, sort, &rows->plan) : NULL;
}

static struct sc_error *shuffle(struct sc_pinner *p, struct sc_logical_repartition how, const struct sc_keys *order,
                                struct sc_pinned *rows) {
    rows->count = how.n;
    SC_TRY(sc_opt_put_above(&p->o, (struct sc_logical){.op = SC_L_REPARTITION, .repartition = how}, &rows->plan));
    SC_TRY(sort_by(p, order, true, rows));
    return sc_pin_seal(p, rows);
}

static struct sc_error *shuffle_by_hash(struct sc_pinner *p, const struct sc_keys *together,
                                        const struct sc_keys *order, struct sc_pinned *rows) {
    struct sc_logical_repartition how;
    SC_TRY(sc_pin_hashing(p, rows->plan, together, &how));
    return shuffle(p, how, order, rows);
}

/* Into rows->count partitions; `id` is a BIGINT. */
static struct sc_error *shuffle_by_id(struct sc_pinner *p, const struct sc_expr *id, const struct sc_keys *order,
                                      struct sc_pinned *rows) {
    struct sc_keys key = {0};
    SC_TRY_ALLOC(id = sc_pin_arithmetic(p, SC_F_LEAST, id, rows->count - 1));
    SC_TRY(sc_pin_add_key(p, &key, sc_expr_cast(p->o.a, id, sc_type_of(SC_T_INT), SC_ANSI)));
    const struct sc_logical_repartition how = {SC_PARTITIONING_BY_ID, rows->count, .keys = key.v, .n_keys = 1,
                                               .is_implicit = true};
    return shuffle(p, how, order, rows);
}

static const struct sc_expr *partition_of(struct sc_pinner *p, const struct sc_keys *position) {
    return sc_pin_arithmetic(p, SC_F_IDIV, position->v->expr, SC_ROW_IDS_PER_PARTITION);
}

static struct sc_error *add_keys(struct sc_pinner *p, struct sc_keys *keys, const struct sc_expr *const *v, size_t n) {
    for (size_t i = 0; i < n; i++)
        SC_TRY(sc_pin_add_key(p, keys, v[i]));
    return NULL;
}

/* ---- operators whose rows depend on the order of their input ---- */

/* Returns its rows in any layout. One thread gets all rows with equal `together`, in the order of `ties`. */
static struct sc_error *feed_in_order(struct sc_pinner *p, const struct sc_logical *n, struct sc_keys *together,
                                      struct sc_keys *ties, struct sc_pinned *ret) {
    const struct sc_expr *fn = n->op == SC_L_WINDOW ? n->window.fns[0] : NULL;
    SC_TRY(fn ? add_keys(p, together, fn->args + fn->window->n_args, fn->window->n_partition)
              : add_keys(p, together, n->exprs.exprs, n->exprs.n_groups));
    SC_TRY(break_ties(p, n->children[0], ties, ret));
    if (!sc_logical_ignores_order(n))
        SC_TRY(shuffle_by_hash(p, together, ties, ret));
    return replace_child(p, n, &ret->plan);
}

/* A lateral input must keep a shape that can be decorrelated. */
static struct sc_error *settle_input(struct sc_pinner *p, const struct sc_logical *n, uint32_t i,
                                     const struct sc_logical **ret) {
    struct sc_ids outer = {0};
    *ret = n->children[i];
    if (n->op == SC_L_JOIN && i)
        SC_TRY(sc_opt_plan_outer(&p->o, *ret, &outer));
    return sc_ids_empty(&outer) ? settle(p, *ret, ret) : NULL;
}

/* Makes n return the same rows in every run, in any layout. */
static struct sc_error *settle(struct sc_pinner *p, const struct sc_logical *n, const struct sc_logical **ret) {
    struct sc_pinned rows = {n};
    if (n->op == SC_L_LIMIT) {
        SC_TRY(arrange(p, n, &rows));
        SC_TRY(sc_pin_seal(p, &rows));
    } else if (!sc_logical_ignores_order(n)) {
        SC_TRY(feed_in_order(p, n, &(struct sc_keys){0}, &(struct sc_keys){0}, &rows));
    } else if (n->op != SC_L_PIN && n->op != SC_L_RECURSE) {
        const struct sc_logical **children = SC_NEW_N(p->o.a, const struct sc_logical *, n->n_children);
        SC_TRY_ALLOC(children);
        for (uint32_t i = 0; i < n->n_children; i++)
            SC_TRY(settle_input(p, n, i, &children[i]));
        SC_TRY_ALLOC(rows.plan = sc_opt_with_children(&p->o, n, children));
    }
    SC_TRY_ALLOC(*ret = sc_opt_shape(&p->o, rows.plan, n));
    return NULL;
}

/* ---- layouts; these may append columns ---- */

static struct sc_error *by_content(struct sc_pinner *p, const struct sc_logical *n, struct sc_keys order,
                                   struct sc_pinned *ret) {
    struct sc_keys content = {0};
    SC_TRY(break_ties(p, n, &order, ret));
    SC_TRY(sc_pin_content_keys(p, ret->plan, &content));
    return shuffle_by_hash(p, &content, &order, ret);
}

static struct sc_error *of_relation(struct sc_pinner *p, const struct sc_logical *n, struct sc_pinned *ret) {
    const struct sc_logical *restated = sc_is_loose(n) ? sc_restored_order(&p->o, n) : NULL;
    if (restated)
        return arrange(p, restated, ret);
    ret->count = sc_count_splits(n->relation.rel);
    return NULL;
}

/* A number in [0, 1) that is the same for a row in every run. NULL when out of memory. */
static const struct sc_expr *sample_key(struct sc_pinner *p, const struct sc_logical_repartition *hashing) {
    struct sc_arena *a = p->o.a;
    const struct sc_type *real = sc_type_of(SC_T_DOUBLE);
    const struct sc_expr **args = SC_NEW_N(a, const struct sc_expr *, hashing->n_keys);
    const struct sc_expr *scale = sc_expr_literal(a, real, (struct sc_value){.f = 1 / HASH_VALUES});
    const struct sc_expr *half = sc_expr_literal(a, real, (struct sc_value){.f = 0.5});
    if (!args || !scale || !half)
        return NULL;
    for (uint32_t i = 0; i < hashing->n_keys; i++)
        args[i] = hashing->keys[i].expr;
    const struct sc_expr *e = sc_expr_call(a, SC_F_HASH, sc_type_of(SC_T_INT), args, hashing->n_keys);
    e = e ? sc_expr_cast(a, e, real, SC_ANSI) : NULL;
    e = e ? sc_expr_call2(a, SC_F_MUL, real, e, scale) : NULL;
    return e ? sc_expr_call2(a, SC_F_ADD, real, e, half) : NULL;
}

/* A large input is cut into ranges of the sort's own keys, which are the first of `order`. The sample that gives their
 * bounds is chosen by a hash of each row's position or values, so no thread or task has a say in it. */
static struct sc_error *sort_totally(struct sc_pinner *p, const struct sc_logical *n, struct sc_keys *order,
                                     struct sc_pinned *ret) {
    const bool may_divide =
        n != p->limited && !sc_logical_any_expr(n, sc_opt_has_subquery) && sc_logical_can_run_again(n);
    struct sc_logical_repartition hashing = {.n = 1};
    struct sc_keys ranged = {0};
    SC_TRY(break_ties(p, n->children[0], order, ret));
    if (may_divide)
        SC_TRY(sc_pin_hashing(p, ret->plan, order, &hashing));
    ret->count = 1;
    if (hashing.n == 1)
        return sort_by(p, order, false, ret);
    for (uint32_t i = 0; i < n->sort.n_keys; i++) {
        if (order->v[i].expr->kind != SC_X_COLUMN)
            SC_TRY(sc_pin_add_column(p, order->v[i].expr, &ret->plan, &order->v[i].expr));
        SC_TRY_ALLOC(sc_vec_push(p->o.a, &ranged, order->v[i]));
    }
    SC_TRY(sc_pin_add_key(p, &ranged, sample_key(p, &hashing)));
    const struct sc_logical_repartition how = {SC_PARTITIONING_RANGE, hashing.n, .keys = ranged.v,
                                               .n_keys = (uint32_t)ranged.n, .has_sample_key = true};
    return shuffle(p, how, order, ret);
}

static struct sc_error *of_sort(struct sc_pinner *p, const struct sc_logical *n, struct sc_pinned *ret) {
    struct sc_keys keys = {0};
    for (uint32_t i = 0; i < n->sort.n_keys; i++)
        SC_TRY_ALLOC(sc_vec_push(p->o.a, &keys, n->sort.keys[i]));
    if (!n->sort.local || sc_logical_any_expr(n, sc_opt_has_subquery))
        return sort_totally(p, n, &keys, ret);
    if (!sc_has_order(n->children[0]))
        return by_content(p, n->children[0], keys, ret);
    SC_TRY(arrange(p, n->children[0], ret));
    SC_TRY(sc_pin_seal(p, ret));
    return sort_by(p, &keys, true, ret);
}

static struct sc_error *of_limit(struct sc_pinner *p, const struct sc_logical *n, struct sc_pinned *ret) {
    struct sc_keys keys = {0};
    if (sc_has_order(n->children[0])) {
        p->limited = sc_logical_below_projections(n->children[0]);
        SC_TRY(arrange(p, n->children[0], ret));
    } else {
        SC_TRY(break_ties(p, n->children[0], &keys, ret));
        SC_TRY(keys.n ? sort_by(p, &keys, false, ret) : shuffle_by_hash(p, &keys, &keys, ret));
    }
    ret->count = 1;
    return replace_child(p, n, &ret->plan);
}

static struct sc_error *of_repartition(struct sc_pinner *p, const struct sc_logical *n, struct sc_pinned *ret) {
    struct sc_logical_repartition how = n->repartition;
    struct sc_keys ties = {0};
    uint32_t most = SC_REPARTITION_MAX;
    if (sc_repartition_is_adaptive(p->o.env->conf, &how))
        SC_TRY(sc_pin_adaptive_count(p, n, &most));
    how.n = SC_MIN(sc_repartition_count(p->o.env->conf, &how), most);
    how.rebalance = false;
    if (how.how != SC_PARTITIONING_HASH && how.how != SC_PARTITIONING_BY_ID) {
        SC_TRY(number(p, n->children[0], &ties, ret)); /* where a row goes depends on positions */
        SC_TRY(sc_pin_seal(p, ret));
    } else {
        SC_TRY(break_ties(p, n->children[0], &ties, ret));
    }
    return shuffle(p, how, &ties, ret);
}

static struct sc_error *of_window(struct sc_pinner *p, const struct sc_logical *n, struct sc_pinned *ret) {
    const struct sc_expr *fn = n->window.fns[0];
    const struct sc_window_spec *w = fn->window;
    struct sc_keys together = {0}, ties = {0}, order = {0};
    SC_TRY(feed_in_order(p, n, &together, &ties, ret));
    for (uint32_t i = 0; i < w->n_partition + w->n_order; i++) {
        const uint8_t direction = i < w->n_partition ? 0 : w->order[i - w->n_partition];
        const struct sc_sort_key key = {fn->args[w->n_args + i], direction & 1, direction & 2};
        if (!sc_opt_has_subquery(key.expr) && sc_expr_is_deterministic(key.expr))
            SC_TRY_ALLOC(sc_vec_push(p->o.a, &order, key));
    }
    for (size_t i = 0; i < ties.n; i++)
        SC_TRY_ALLOC(sc_vec_push(p->o.a, &order, ties.v[i]));
    if (!sc_has_order(n->children[0])) /* equal rows may have got different numbers */
        SC_TRY(sc_pin_content_keys(p, ret->plan, &order));
    return shuffle_by_hash(p, &together, &order, ret);
}

struct branches { /* each with two more columns: its position, and its partition in the union */
    SC_VEC(const struct sc_logical *) plans;
    uint64_t count;
};

static struct sc_error *add_branches(struct sc_pinner *p, const struct sc_logical *n, struct branches *b) {
    if (n->op == SC_L_UNION) {
        for (uint32_t i = 0; i < n->n_children; i++)
            SC_TRY(add_branches(p, n->children[i], b));
        return NULL;
    }
    struct sc_keys position = {0};
    struct sc_pinned rows;
    SC_TRY(number(p, n, &position, &rows));
    const struct sc_expr *id = sc_pin_arithmetic(p, SC_F_LEAST, partition_of(p, &position), rows.count - 1);
    SC_TRY(sc_pin_add_column(p, sc_pin_arithmetic(p, SC_F_ADD, id, (int64_t)b->count), &rows.plan, &id));
    SC_TRY_ALLOC(sc_vec_push(p->o.a, &b->plans, rows.plan));
    b->count += rows.count;
    return NULL;
}

static struct sc_error *of_union(struct sc_pinner *p, const struct sc_logical *n, struct sc_pinned *ret) {
    struct branches b = {0};
    struct sc_keys order = {0};
    struct sc_logical *wider = SC_NEW(p->o.a, struct sc_logical);
    struct sc_attr *out = SC_NEW_N(p->o.a, struct sc_attr, (size_t)n->n_out + 2);
    if (!wider || !out)
        return sc_error_no_memory();
    SC_TRY(add_branches(p, n, &b));
    for (uint32_t i = 0; i < n->n_out; i++)
        out[i] = n->out[i];
    out[n->n_out] = (struct sc_attr){p->o.next_id++, SC_STR("position"), sc_type_of(SC_T_LONG)};
    out[n->n_out + 1] = (struct sc_attr){p->o.next_id++, SC_STR("partition"), sc_type_of(SC_T_LONG)};
    *wider = (struct sc_logical){SC_L_UNION, n->n_out + 2, out, (uint32_t)b.plans.n, b.plans.v};
    *ret = (struct sc_pinned){wider, (uint32_t)SC_MIN(b.count, (uint64_t)SC_REPARTITION_MAX)};
    const struct sc_expr *partition = sc_opt_attr(p->o.a, &out[n->n_out + 1]);
    if (b.count > ret->count)
        SC_TRY(sc_pin_add_key(p, &order, partition));
    SC_TRY(sc_pin_add_key(p, &order, sc_opt_attr(p->o.a, &out[n->n_out])));
    return shuffle_by_id(p, partition, &order, ret);
}

/* A program gets all rows of its task, so there must be one task. */
static struct sc_error *of_script(struct sc_pinner *p, const struct sc_logical *n, struct sc_pinned *ret) {
    struct sc_keys order = {0};
    SC_TRY(break_ties(p, n->children[0], &order, ret));
    SC_TRY(shuffle(p, (struct sc_logical_repartition){.n = 1, .is_implicit = true}, &order, ret));
    SC_TRY_ALLOC(ret->plan = sc_opt_shape(&p->o, ret->plan, n->children[0]));
    return replace_child(p, n, &ret->plan);
}

/* Its iterations follow each other in one partition. */
static struct sc_error *of_recursion(struct sc_pinner *p, const struct sc_logical *n, struct sc_pinned *ret) {
    const struct sc_logical *children[2];
    for (int i = 0; i < 2; i++) {
        struct sc_pinned rows;
        SC_TRY(arrange(p, n->children[i], &rows));
        SC_TRY(sc_pin_seal(p, &rows));
        children[i] = rows.plan;
    }
    SC_TRY_ALLOC(ret->plan = sc_opt_with_children(&p->o, n, children));
    return NULL;
}

/* Replaces *plan by n over it, such that n passes the position on. */
static struct sc_error *carry(struct sc_pinner *p, const struct sc_logical *n, const struct sc_expr *position,
                              const struct sc_logical **plan) {
    const struct sc_attr column = {position->col, position->name, position->type};
    const struct sc_logical *wider = n;
    if (n->op == SC_L_PROJECT)
        SC_TRY(sc_opt_extend(&p->o, n, &position, &column, 1, &wider));
    for (uint32_t i = 0; wider != n && i < n->n_out; i++)
        wider->exprs.exprs[i] = n->exprs.exprs[i];
    return replace_child(p, wider, plan);
}

/* Numbers the rows that a chain of lookups starts with, and carries that up. ret->plan is NULL for any other n.
 */
static struct sc_error *across_lookups(struct sc_pinner *p, const struct sc_logical *n, struct sc_keys *position,
                                       struct sc_pinned *ret) {
    int side = n->op == SC_L_PROJECT || n->op == SC_L_FILTER || sc_logical_is(n, SC_L_ANNOTATES) ? 0 : -1;
    ret->plan = NULL;
    if (sc_has_order(n))
        return number(p, n, position, ret);
    if (n->op == SC_L_JOIN)
        side = sc_streamed_side(&p->o, n);
    if (side >= 0)
        SC_TRY(across_lookups(p, n->children[side], position, ret));
    if (!ret->plan)
        return NULL;
    if (n->op != SC_L_JOIN)
        return carry(p, n, position->v->expr, &ret->plan);
    const struct sc_logical *children[] = {ret->plan, ret->plan};
    SC_TRY(settle_input(p, n, !side, &children[!side]));
    SC_TRY_ALLOC(ret->plan = sc_opt_with_children(&p->o, n, children));
    return NULL;
}

/* The columns of a chain of lookups that are equal wherever the position is. */
static struct sc_error *find_decided(struct sc_pinner *p, const struct sc_logical *n, uint32_t position,
                                     struct sc_ids *ret) {
    if (n->op == SC_L_PIN)
        return sc_ids_add_out(p->o.a, ret, n) ? NULL : sc_error_no_memory();
    const bool is_right = n->op == SC_L_JOIN && sc_logical_position(n->children[1], position) < n->children[1]->n_out;
    SC_TRY(find_decided(p, n->children[is_right], position, ret));
    for (uint32_t i = 0; n->op == SC_L_PROJECT && i < n->n_out; i++) {
        struct sc_ids refs = {0};
        SC_TRY(sc_opt_refs(&p->o, n->exprs.exprs[i], &refs, NULL));
        if (sc_ids_within(&refs, ret) && !sc_ids_add(p->o.a, ret, n->out[i].id))
            return sc_error_no_memory();
    }
    return NULL;
}

/* The large side's columns can then be pruned. The first key is the position. */
static struct sc_error *drop_decided_keys(struct sc_pinner *p, const struct sc_logical *n, struct sc_keys *keys) {
    struct sc_ids decided = {0};
    size_t kept = 1;
    SC_TRY(find_decided(p, n, keys->v->expr->col, &decided));
    for (size_t i = 1; i < keys->n; i++) {
        const struct sc_expr *e = keys->v[i].expr;
        if (!sc_ids_has(&decided, (e->kind == SC_X_CAST ? e->args[0] : e)->col))
            keys->v[kept++] = keys->v[i];
    }
    keys->n = kept;
    return NULL;
}

/* A join with a small table keeps the layout of its other side, as Spark's broadcast join does. */
static struct sc_error *of_join(struct sc_pinner *p, const struct sc_logical *n, struct sc_pinned *ret) {
    struct sc_keys order = {0};
    SC_TRY(across_lookups(p, n, &order, ret));
    if (!ret->plan)
        return by_content(p, n, order, ret);
    SC_TRY(sc_pin_content_keys(p, ret->plan, &order));
    SC_TRY(drop_decided_keys(p, ret->plan, &order));
    return shuffle_by_id(p, partition_of(p, &order), &order, ret);
}

/* Subqueries become joins, which lose the layout. */
static struct sc_error *across_subqueries(struct sc_pinner *p, const struct sc_logical *n, struct sc_pinned *ret) {
    struct sc_keys position = {0};
    SC_TRY(number(p, n->children[0], &position, ret));
    SC_TRY(carry(p, n, position.v->expr, &ret->plan));
    if (n->op == SC_L_GENERATE)
        SC_TRY(sc_pin_add_key(p, &position, sc_opt_attr(p->o.a, &n->out[sc_logical_first_own(n)])));
    return shuffle_by_id(p, partition_of(p, &position), &position, ret);
}

/* Is it a projection of a join of large tables? Sorting all columns of these would cost many times the join. Smaller
 * ones are sorted whole, so that all their projections have the same order. */
static struct sc_error *narrows_large_join(struct sc_pinner *p, const struct sc_logical *n, bool *ret) {
    uint32_t count = 1;
    int side = 0;
    *ret = false;
    if (n->op != SC_L_PROJECT)
        return NULL;
    while (side >= 0 && (n->op == SC_L_PROJECT || n->op == SC_L_FILTER || n->op == SC_L_JOIN)) {
        side = n->op == SC_L_JOIN ? sc_streamed_side(&p->o, n) : 0;
        if (side < 0)
            SC_TRY(sc_pin_partition_count(p, n, &count));
        n = n->children[side > 0];
    }
    *ret = count > 1;
    return NULL;
}

static struct sc_error *row_by_row(struct sc_pinner *p, const struct sc_logical *n, struct sc_pinned *ret) {
    const double partition_bytes = p->partition_bytes;
    bool narrows;
    SC_TRY(narrows_large_join(p, n, &narrows));
    if (narrows)
        return by_content(p, n, (struct sc_keys){0}, ret);
    if (n->op != SC_L_EXPAND && sc_logical_any_expr(n, sc_opt_has_subquery))
        return across_subqueries(p, n, ret);
    if (n->op == SC_L_PYTHON_MAP) /* even little input may be much work */
        p->partition_bytes = SC_MIN(partition_bytes, PYTHON_PARTITION_BYTES);
    SC_TRY(arrange(p, n->children[0], ret));
    p->partition_bytes = partition_bytes;
    return replace_child(p, n, &ret->plan);
}

static struct sc_error *of_node(struct sc_pinner *p, const struct sc_logical *n, struct sc_pinned *ret) {
    switch (n->op) {
    case SC_L_PIN:
        ret->count = n->pin.n_partitions;
        return NULL;
    case SC_L_VALUES:
        ret->count = sc_values_morsels(n->values.n_rows);
        return NULL;
    case SC_L_RANGE:
        ret->count = sc_range_morsels(sc_range_count(n->range.start, n->range.end, n->range.step), n->range.partitions);
        return NULL;
    case SC_L_SORT:
        return of_sort(p, n, ret);
    case SC_L_LIMIT:
        return of_limit(p, n, ret);
    case SC_L_REPARTITION:
        return of_repartition(p, n, ret);
    case SC_L_WINDOW:
        return of_window(p, n, ret);
    case SC_L_RECURSE:
        return of_recursion(p, n, ret);
    case SC_L_SCRIPT:
        return of_script(p, n, ret);
    case SC_L_JOIN:
        return of_join(p, n, ret);
    case SC_L_UNION:
        return of_union(p, n, ret);
    default:
        if (n->op == SC_L_RELATION && sc_has_order(n))
            return of_relation(p, n, ret);
        return sc_logical_keeps_layout(n) ? row_by_row(p, n, ret) : by_content(p, n, (struct sc_keys){0}, ret);
    }
}

/* The rows and columns of n, in a layout that is fixed once a Pin stands above. */
static struct sc_error *arrange(struct sc_pinner *p, const struct sc_logical *n, struct sc_pinned *ret) {
    *ret = (struct sc_pinned){n};
    SC_TRY(of_node(p, n, ret));
    ret->count = SC_MAX(ret->count, 1u);
    SC_TRY_ALLOC(ret->plan = sc_opt_shape(&p->o, ret->plan, n));
    return NULL;
}

/* The input's own filters cannot pass the operators that are added, so they go down first. That decides which files
 * are numbered, and so it cannot be turned off. */
struct sc_error *sc_pin(struct sc_pinner *p, const struct sc_logical *n, struct sc_pinned *ret) {
    if (sc_logical_below_projections(n)->op != SC_L_PIN) {
        n = sc_make_bottom_up(&p->o, n, sc_opt_simplify_expressions);
        SC_TRY(sc_opt_apply(&p->o, sc_opt_push_down_predicates, &n));
    }
    SC_TRY(arrange(p, n, ret));
    return sc_pin_seal(p, ret);
}
