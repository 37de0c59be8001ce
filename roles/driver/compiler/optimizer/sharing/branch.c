#include "branch.h"

#include "roles/driver/compiler/optimizer/grouping/calls.h"
#include "roles/driver/compiler/subplan.h"

/* ---- reading ---- */

static bool is_inlinable(const struct sc_logical *n) {
    return sc_logical_is_deterministic(n) && !sc_logical_any_expr(n, sc_opt_calls_python);
}

static bool can_fail(const struct sc_expr *e) {
    return !sc_expr_is_safe(e);
}

static bool is_same_table(const struct sc_logical *a, const struct sc_logical *b) {
    return a->relation.rel == b->relation.rel && a->n_out == b->n_out &&
           memcmp(a->relation.columns, b->relation.columns, a->n_out * sizeof *a->relation.columns) == 0;
}

static const struct sc_logical *scan_below(const struct sc_logical *n) {
    while ((n->op == SC_L_PROJECT || (n->op == SC_L_FILTER && !sc_logical_any_expr(n, can_fail))) && is_inlinable(n))
        n = n->children[0];
    const bool is_table = n->op == SC_L_RELATION && !n->relation.splits && !n->relation.lineage && !sc_subplan_of(n);
    return is_table && !sc_relation_is_stream(n->relation.rel) && !n->relation.rel->pinned ? n : NULL;
}

/* n expressions over the child of `node`, whose columns have `values`. *ret is NULL if they would grow too large. */
static struct sc_error *inline_all(struct sc_opt *o, const struct sc_logical *node, const struct sc_expr *const *exprs,
                                   uint32_t n, const struct sc_expr *const *values, const struct sc_expr ***ret) {
    const struct sc_subst by = {node->children[0]->out, values, node->children[0]->n_out};
    SC_TRY_ALLOC(*ret = SC_NEW_N(o->a, const struct sc_expr *, n));
    for (uint32_t i = 0; i < n && *ret; i++) {
        SC_TRY(sc_opt_subst(o, exprs[i], &by, &(*ret)[i]));
        if (sc_opt_outgrows(exprs[i], (*ret)[i]))
            *ret = NULL;
    }
    return NULL;
}

/* The columns of n, given those of `bottom`, which is below it. NULL as above, or if a condition could fail. */
static struct sc_error *columns_of(struct sc_opt *o, const struct sc_logical *n, const struct sc_logical *bottom,
                                   struct sc_exprs *conditions, const struct sc_expr ***values) {
    const struct sc_expr **preds;
    if (n == bottom)
        return NULL;
    SC_TRY(columns_of(o, n->children[0], bottom, conditions, values));
    if (!*values || n->op != SC_L_FILTER)
        return *values ? inline_all(o, n, n->exprs.exprs, n->n_out, *values, values) : NULL;
    SC_TRY(inline_all(o, n, n->filter.preds, n->filter.n_preds, *values, &preds));
    for (uint32_t i = 0; i < n->filter.n_preds && *values; i++) {
        if (!preds || can_fail(preds[i]))
            *values = NULL;
        else
            SC_TRY_ALLOC(sc_vec_push(o->a, conditions, preds[i]));
    }
    return NULL;
}

struct sc_error *sc_branch_read(struct sc_opt *o, const struct sc_logical *plan, const struct sc_logical *like,
                                struct sc_scan_branch *ret) {
    const struct sc_logical *top = plan;
    struct sc_exprs conditions = {0};
    while (top->op == SC_L_PROJECT && is_inlinable(top))
        top = top->children[0];
    *ret = (struct sc_scan_branch){plan, .aggregate = top->op == SC_L_AGGREGATE && is_inlinable(top) ? top : NULL};
    const struct sc_logical *scan = scan_below(ret->aggregate ? top->children[0] : top);
    if (!scan || (like && !is_same_table(scan, like)))
        return NULL;
    like = like ? like : scan;
    SC_TRY_ALLOC(ret->exprs = SC_NEW_N(o->a, const struct sc_expr *, like->n_out));
    for (uint32_t i = 0; i < like->n_out; i++)
        SC_TRY_ALLOC(ret->exprs[i] = sc_opt_attr(o->a, &like->out[i]));
    SC_TRY(columns_of(o, ret->aggregate ? top : plan, scan, &conditions, &ret->exprs));
    if (conditions.n)
        SC_TRY_ALLOC(ret->condition = sc_opt_join_bool(o->a, SC_F_AND, conditions.v, conditions.n));
    ret->scan = ret->exprs ? like : NULL;
    return NULL;
}

bool sc_branch_groups_alike(const struct sc_scan_branch *a, const struct sc_scan_branch *b) {
    if (!a->aggregate || !b->aggregate)
        return !a->aggregate && !b->aggregate;
    bool is_same = a->aggregate->exprs.n_groups == b->aggregate->exprs.n_groups;
    for (uint32_t i = 0; is_same && i < a->aggregate->exprs.n_groups; i++)
        is_same = sc_expr_eq(a->exprs[i], b->exprs[i]) && sc_opt_is_plain_key(a->exprs[i]->type);
    return is_same;
}

/* ---- merging ---- */

/* The rows that any branch reads. *ret_is_common: all have the same condition. */
static struct sc_error *scan_for_all(struct sc_opt *o, const struct sc_scan_branch *branches, uint32_t n,
                                     const struct sc_logical **ret, bool *ret_is_common) {
    const struct sc_expr **conditions = SC_NEW_N(o->a, const struct sc_expr *, n), *any;
    uint32_t n_conditions = 0;
    SC_TRY_ALLOC(conditions);
    *ret_is_common = true;
    for (uint32_t i = 0; i < n; i++) {
        const struct sc_expr *own = conditions[i] = branches[i].condition;
        n_conditions += own != NULL;
        *ret_is_common &= own && conditions[0] ? sc_expr_eq(own, conditions[0]) : own == conditions[0];
    }
    *ret = branches->scan;
    if (n_conditions < n)
        return NULL;
    SC_TRY_ALLOC(any = sc_opt_join_bool(o->a, SC_F_OR, conditions, *ret_is_common ? 1 : n));
    SC_TRY(sc_opt_simplify(o, any, &any));
    SC_TRY_ALLOC(*ret = sc_opt_filter(o, *ret, &any, 1));
    SC_TRY(sc_opt_extract_common_conjuncts(o, *ret, ret));
    return sc_opt_simplify_expressions(o, *ret, ret);
}

static struct sc_error *add_call(struct sc_calls *calls, const struct sc_expr *e, const struct sc_expr *condition,
                                 const struct sc_expr **ret) {
    struct sc_arena *a = calls->o->a;
    if (!condition)
        return sc_calls_add(calls, e, ret);
    struct sc_expr *call = SC_NEW(a, struct sc_expr);
    const struct sc_expr *no = sc_expr_bool(a, false);
    if (!call || !no)
        return sc_error_no_memory();
    *call = *e;
    call->nullable |= e->fn != SC_F_COUNT;
    SC_TRY_ALLOC(call->filter = e->filter ? sc_opt_case(a, condition, e->filter, no) : condition);
    return sc_calls_add(calls, call, ret);
}

static struct sc_error *add_aggregates(struct sc_calls *calls, const struct sc_scan_branch *b, bool is_common,
                                       const struct sc_expr *const *keys, struct sc_branch_rows *ret) {
    struct sc_opt *o = calls->o;
    const struct sc_expr *condition = is_common ? NULL : b->condition, *zero;
    const struct sc_expr **own = SC_NEW_N(o->a, const struct sc_expr *, b->aggregate->n_out);
    SC_TRY_ALLOC(ret->columns = own);
    for (uint32_t i = 0; i < b->aggregate->n_out; i++) {
        if (i < b->aggregate->exprs.n_groups)
            own[i] = keys[i];
        else
            SC_TRY(add_call(calls, b->exprs[i], condition, &own[i]));
    }
    SC_TRY(columns_of(o, b->plan, b->aggregate, NULL, &ret->columns));
    if (!condition || !calls->n_groups)
        return NULL;
    SC_TRY(sc_calls_count(calls, condition, &ret->is_own));
    SC_TRY_ALLOC(zero = sc_expr_literal(o->a, ret->is_own->type, (struct sc_value){0}));
    SC_TRY_ALLOC(ret->is_own = sc_expr_call2(o->a, SC_F_GT, sc_type_of(SC_T_BOOLEAN), ret->is_own, zero));
    return NULL;
}

struct sc_error *sc_branches_merge(struct sc_opt *o, const struct sc_scan_branch *branches, uint32_t n,
                                   struct sc_merged *ret) {
    const uint32_t n_groups = branches->aggregate ? branches->aggregate->exprs.n_groups : 0;
    struct sc_calls calls = {.o = o};
    bool is_common;
    SC_TRY_ALLOC(ret->of = SC_NEW_N(o->a, struct sc_branch_rows, n));
    SC_TRY_ALLOC(ret->keys = SC_NEW_N(o->a, const struct sc_expr *, n_groups));
    SC_TRY(scan_for_all(o, branches, n, &ret->plan, &is_common));
    for (uint32_t i = 0; i < n_groups; i++)
        SC_TRY(sc_calls_group(&calls, branches->exprs[i], &ret->keys[i]));
    for (uint32_t i = 0; i < n; i++) {
        if (branches->aggregate)
            SC_TRY(add_aggregates(&calls, &branches[i], is_common, ret->keys, &ret->of[i]));
        else
            ret->of[i] = (struct sc_branch_rows){is_common ? NULL : branches[i].condition, branches[i].exprs};
        if (!ret->of[i].columns) {
            ret->plan = NULL;
            return NULL;
        }
    }
    return branches->aggregate ? sc_calls_finish(&calls, ret->plan, &ret->plan) : NULL;
}

/* ---- the rule ---- */

bool sc_continues_joins(const struct sc_logical *n) {
    return n->op == SC_L_JOIN &&
           (n->join.type == SC_JOIN_INNER || n->join.type == SC_JOIN_LEFT || n->join.type == SC_JOIN_SINGLE);
}

struct place {
    bool is_in_chain; /* which is looked at once, from its top */
    bool is_order_seen;
};

static bool sees_order(const struct sc_logical *n, bool is_own_seen) {
    if (!sc_logical_is_deterministic(n))
        return true;
    if (n->op == SC_L_AGGREGATE)
        return !sc_logical_ignores_order(n);
    return is_own_seen || sc_logical_info(n)->order == SC_L_ORDER_NEEDS || n->op == SC_L_SORT;
}

static struct sc_error *visit(struct sc_opt *o, const struct sc_logical *n, struct place at,
                              const struct sc_logical **ret) {
    const struct sc_logical **children = SC_NEW_N(o->a, const struct sc_logical *, n->n_children);
    SC_TRY_ALLOC(children);
    for (uint32_t i = 0; i < n->n_children; i++) {
        const struct place below = {!i && sc_continues_joins(n), sees_order(n, at.is_order_seen)};
        SC_TRY(visit(o, n->children[i], below, &children[i]));
    }
    SC_TRY_ALLOC(*ret = sc_opt_with_children(o, n, children));
    if (n->op == SC_L_UNION)
        return sc_share_in_union(o, at.is_order_seen, ret);
    return sc_continues_joins(n) && !at.is_in_chain ? sc_share_in_joins(o, ret) : NULL;
}

struct sc_error *sc_opt_share_scans(struct sc_opt *o, const struct sc_logical *in, const struct sc_logical **ret) {
    return visit(o, in, (struct place){.is_order_seen = true}, ret);
}
