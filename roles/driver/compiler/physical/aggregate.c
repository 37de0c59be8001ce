/* Aggregates: complete where all rows of a group are in one task; else partial, an exchange by group, and final. */
#include "physical.h"

#include "roles/common/functions/aggregate/aggregate.h"

#include <math.h>

#define TREE_SLOTS_MIN 8u
#define TREE_ROWS_MIN 1e5

static struct sc_error *aggregate(struct sc_planner *p, const struct sc_logical *n, enum sc_agg_phase phase, const struct sc_expr **groups,
                                  const struct sc_expr **aggs, const struct sc_attr *out, uint32_t n_out, double rows, struct sc_frag *f) {
    SC_TRY(sc_physical_node(p, SC_OP_AGGREGATE, out, n_out, &f->root, 1, rows, f));
    f->root->agg.phase = (uint8_t)phase;
    f->root->agg.n_groups = n->exprs.n_groups;
    f->root->agg.n_aggs = n->n_out - n->exprs.n_groups;
    f->root->agg.groups = groups;
    f->root->agg.aggs = aggs;
    for (uint32_t i = 0; i < n_out; i++) {
        bool *nullable = &f->root->out.fields[i].nullable;
        if (i < n->exprs.n_groups) *nullable = groups[i]->nullable;
        else if (phase == SC_AGG_COMPLETE || phase == SC_AGG_FINAL) *nullable = aggs[i - n->exprs.n_groups]->nullable;
    }
    return NULL;
}

/* Groups, and the columns of the aggregates' states. */
static struct sc_error *partial_out(struct sc_planner *p, const struct sc_logical *n, const struct sc_expr *const *aggs, struct sc_attr **ret, uint32_t *ret_n) {
    SC_VEC(struct sc_attr) out = {0};
    for (uint32_t i = 0; i < n->exprs.n_groups; i++) SC_TRY_ALLOC(sc_vec_push(p->o.a, &out, n->out[i]));
    for (uint32_t i = 0; i < n->n_out - n->exprs.n_groups; i++) {
        struct sc_agg_fn fn;
        SC_TRY(sc_agg_fn_get(aggs[i], &fn));
        for (uint32_t c = 0; c < fn.n_cols; c++) {
            const struct sc_attr t = {p->o.next_id++, n->out[n->exprs.n_groups + i].name, fn.cols[c], true};
            SC_TRY_ALLOC(sc_vec_push(p->o.a, &out, t));
        }
    }
    *ret = out.v;
    *ret_n = (uint32_t)out.n;
    return NULL;
}

bool sc_physical_keys_are_counted(const struct sc_plan *n, const struct sc_expr *const *groups, uint32_t n_groups) {
    for (uint32_t i = 0; i < n_groups; i++) {
        const struct sc_plan *at = groups[i]->kind == SC_X_COLUMN ? n : NULL;
        uint32_t col = groups[i]->col;
        while (at && (at->op == SC_OP_PROJECT || at->op == SC_OP_FILTER)) at = sc_plan_origin(at, &col);
        if (!at || at->op != SC_OP_SCAN || !sc_format_has(at->scan.format, SC_FORMAT_STATISTICS)) return false;
    }
    return true;
}

static bool picks_row(const struct sc_expr *e) { return e->order == SC_ORDER_BY_POSITION && (e->fn == SC_F_FIRST || e->fn == SC_F_LAST); }
static bool takes_any_row(const struct sc_expr *pick) { return !pick->filter && !pick->args[1]->value->i; }

/* Is it the position of a group's first row, for an aggregate above? */
static bool returns_position(const struct sc_expr *e) { return picks_row(e) && (sc_expr_eq(e->args[0], e->args[2]) || sc_expr_eq(e->args[0], e->args[3])); }

static bool picks_same_row(const struct sc_expr *a, const struct sc_expr *b) {
    return a->fn == b->fn && takes_any_row(a) && takes_any_row(b) && sc_expr_same_value(a->args[2], b->args[2]) && sc_expr_same_value(a->args[3], b->args[3]);
}

/* The columns of dropDuplicates share one position, and sums of rows in no fixed order become exact. */
static struct sc_error *choose_orders(struct sc_planner *p, const struct sc_expr **aggs, uint32_t n) {
    const struct sc_expr *leader = NULL;
    for (uint32_t i = 0; i < n; i++) {
        const struct sc_expr *e = aggs[i];
        const bool follows = picks_row(e) && leader && picks_same_row(leader, e);
        if (picks_row(e) && !follows) leader = e;
        if (!follows && (e->order != SC_ORDER_ARRIVAL || !sc_node_is_float_sum(e))) continue;
        struct sc_expr *copy = SC_NEW(p->o.a, struct sc_expr);
        SC_TRY_ALLOC(aggs[i] = copy);
        *copy = *e;
        copy->n_args = sc_expr_own_args(e);
        copy->order = follows ? SC_ORDER_SAME_ROW : SC_ORDER_EXACT_SUM;
    }
    return NULL;
}

static struct sc_error *lower_input(struct sc_planner *p, const struct sc_logical *n, struct sc_frag *f,
                                    const struct sc_expr ***groups, const struct sc_expr ***aggs) {
    uint32_t n_groups = n->exprs.n_groups;
    const struct sc_logical *outer = p->aggregate;
    p->aggregate = n;
    SC_TRY(sc_physical_lower(p, n->children[0], f));
    p->aggregate = outer;
    SC_TRY(sc_physical_bind_all(p, n->exprs.exprs, n_groups, f, groups));
    SC_TRY(sc_physical_bind_all(p, n->exprs.exprs + n_groups, n->n_out - n_groups, f, aggs));
    return choose_orders(p, *aggs, n->n_out - n_groups);
}

/* The keys of rows that are groups with their states. */
static struct sc_error *leading_columns(struct sc_planner *p, const struct sc_frag *f, uint32_t n,
                                        const struct sc_expr ***ret) {
    SC_TRY_ALLOC(*ret = SC_NEW_N(p->o.a, const struct sc_expr *, n));
    for (uint32_t i = 0; i < n; i++) {
        const struct sc_field *field = &f->root->out.fields[i];
        SC_TRY_ALLOC((*ret)[i] = sc_expr_column(p->o.a, i, field->type, field->nullable, field->name));
    }
    return NULL;
}

struct sc_error *sc_physical_partial(struct sc_planner *p, const struct sc_logical *n, double rows, struct sc_frag *ret) {
    const struct sc_expr **groups, **aggs;
    struct sc_attr *out = NULL;
    uint32_t n_out = 0;
    SC_TRY(lower_input(p, n, ret, &groups, &aggs));
    SC_TRY(partial_out(p, n, aggs, &out, &n_out));
    return aggregate(p, n, SC_AGG_PARTIAL, groups, aggs, out, n_out, rows, ret);
}

/* Is it an aggregate of all rows whose sketches, of up to a megabyte from each task, are too many for one task to merge? */
static bool merges_in_tree(const struct sc_planner *p, const struct sc_logical *n, double input_rows) {
    bool has_sketch = false;
    for (uint32_t i = 0; i < n->n_out; i++) has_sketch |= n->exprs.exprs[i]->fn == SC_F_APPROX_PERCENTILE;
    for (uint32_t i = 0; i < n->n_out; i++)
        if (n->exprs.exprs[i]->fn != SC_F_APPROX_PERCENTILE && !sc_node_ignores_order(n->exprs.exprs[i], NULL)) return false;
    return has_sketch && sc_physical_choose(p, SC_CHOICE_MERGE_TREE, sc_physical_slots(p) >= TREE_SLOTS_MIN && input_rows >= TREE_ROWS_MIN);
}

/* A partial aggregate is one more grouping, which leaves groups to shuffle instead of rows. */
static bool pays_to_group_early(struct sc_planner *p, const struct sc_logical *n, const struct sc_frag *f, double n_groups) {
    const struct sc_volume groups = {n_groups, sc_stats_bytes(&p->o, n) / sc_stats_rows(&p->o, n)};
    return sc_cost_of_grouping(&p->o, n, n_groups, groups) + sc_cost_of_shuffling(groups) <= sc_cost_of_shuffling(sc_frag_volume(f));
}

struct sc_error *sc_physical_aggregate(struct sc_planner *p, const struct sc_logical *n, struct sc_frag *ret) {
    struct sc_frag *f = ret;
    uint32_t n_groups = n->exprs.n_groups;
    const struct sc_expr **groups, **aggs;
    double rows = sc_stats_rows(&p->o, n);
    SC_TRY(sc_physical_grouping_sets(p, n, f, &aggs));
    bool from_states = aggs != NULL;
    SC_TRY(from_states ? leading_columns(p, f, n_groups, &groups) : lower_input(p, n, f, &groups, &aggs));
    bool together = sc_frag_is_one(f);
    p->groups_positions = !sc_logical_any_expr(n, returns_position);
    if (!from_states) SC_TRY(sc_frag_keep_together(p, f, n->exprs.exprs, n_groups, &together));
    p->groups_positions = false;
    rows = SC_MIN(rows * SC_MAX(sc_frag_correction(f), 1), p->gang ? rows : f->rows);
    if (!together && !from_states && n_groups && sc_physical_choose(p, SC_CHOICE_NO_PARTIAL, !pays_to_group_early(p, n, f, rows))) {
        enum sc_sharing sharing;
        SC_TRY(sc_physical_share_shuffle(p, p->aggregate, n, groups, f, &sharing));
        together = sharing == SC_SHARING_TOGETHER;
        if (sharing == SC_SHARING_NONE && (p->seed || sc_physical_keys_are_counted(f->root, groups, n_groups))) {
            SC_TRY(sc_exchange_hash(p, f, groups, n->exprs.exprs, n_groups, sc_exchange_parts(p, f->bytes)));
            together = true;
        }
    }
    if (together) {
        SC_TRY(aggregate(p, n, from_states ? SC_AGG_FINAL : SC_AGG_COMPLETE, groups, aggs, n->out, n->n_out, rows, f));
        return sc_physical_keep_hashing(p, n, f);
    }
    struct sc_attr *out = NULL;
    uint32_t n_partial = 0;
    const double input_rows = f->rows;
    SC_TRY(partial_out(p, n, aggs, &out, &n_partial));
    SC_TRY(aggregate(p, n, from_states ? SC_AGG_MERGE : SC_AGG_PARTIAL, groups, aggs, out, n_partial, rows, f));
    if (n_groups) {
        const struct sc_expr **keys = SC_NEW_N(p->o.a, const struct sc_expr *, n_groups), **logical = SC_NEW_N(p->o.a, const struct sc_expr *, n_groups);
        SC_TRY_ALLOC(keys);
        SC_TRY_ALLOC(logical);
        for (uint32_t i = 0; i < n_groups; i++) {
            SC_TRY_ALLOC(keys[i] = sc_expr_column(p->o.a, i, n->out[i].type, groups[i]->nullable, n->out[i].name));
            SC_TRY_ALLOC(logical[i] = sc_opt_attr(p->o.a, &n->out[i]));
        }
        SC_TRY(sc_exchange_hash(p, f, keys, logical, n_groups, sc_exchange_parts(p, f->bytes)));
        groups = keys;
    } else {
        if (merges_in_tree(p, n, input_rows)) {
            SC_TRY(sc_exchange_even(p, f, (uint32_t)ceil(sqrt(sc_physical_tasks(p)))));
            SC_TRY(aggregate(p, n, SC_AGG_MERGE, groups, aggs, out, n_partial, rows, f));
        }
        SC_TRY(sc_exchange_single(p, f));
    }
    return aggregate(p, n, SC_AGG_FINAL, groups, aggs, n->out, n->n_out, rows, f);
}
