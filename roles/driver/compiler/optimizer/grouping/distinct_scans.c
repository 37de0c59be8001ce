/* SplitDistinctAggregates: several DISTINCT aggregates directly over a Parquet table, or over joins of such.
 *
 * RewriteDistinctAggregates would repeat each row for each of them and group by all their arguments, mostly nulls. A
 * columnar scan reads only what it is asked for, so it is cheaper to give each its own scan and a narrow aggregate. A
 * union of these has every group once from each branch, and a last aggregate puts those rows side by side. */
#include <math.h>

#include "roles/common/functions/aggregate/aggregate.h"
#include "roles/driver/compiler/optimizer/reuse/reuse.h"

#define ROWS_MIN 100000.0
#define SELECTIVITY_MIN 0.25 /* every branch evaluates the filters again */
#define BRANCHES_MAX 256u    /* each has the columns of all */

struct split {
    const struct sc_logical *aggregate;
    uint32_t *branch_of; /* by output column, of the functions */
    uint32_t n_branches, n_distinct;
};

static bool share_branch(const struct sc_opt *o, const struct sc_expr *a, const struct sc_expr *b) {
    if (!a->distinct || !b->distinct)
        return a->distinct == b->distinct;
    const struct sc_expr *x = sc_opt_distinct_value(o, a), *y = sc_opt_distinct_value(o, b);
    if (x && y)
        return sc_expr_eq(x, y);
    bool same = a->n_args == b->n_args;
    same &= a->filter && b->filter ? sc_expr_eq(a->filter, b->filter) : a->filter == b->filter;
    for (uint32_t i = 0; same && i < a->n_args; i++)
        same = sc_expr_eq(a->args[i], b->args[i]);
    return same;
}

static void assign_branches(const struct sc_opt *o, struct split *s) {
    const struct sc_logical *n = s->aggregate;
    for (uint32_t i = n->exprs.n_groups; i < n->n_out && s->n_branches <= BRANCHES_MAX; i++) {
        uint32_t k = n->exprs.n_groups;
        while (k < i && !share_branch(o, n->exprs.exprs[k], n->exprs.exprs[i]))
            k++;
        s->branch_of[i] = k < i ? s->branch_of[k] : s->n_branches++;
        s->n_distinct += k == i && n->exprs.exprs[i]->distinct;
    }
}

/* Adds the rows of its tables to *scanned, or makes that infinite if it does more than filter, project and join. */
static struct sc_error *add_scanned(struct sc_opt *o, const struct sc_logical *n, double *scanned) {
    double rows = INFINITY;
    if (n->op == SC_L_PROJECT || n->op == SC_L_FILTER || n->op == SC_L_JOIN) {
        for (uint32_t i = 0; i < n->n_children; i++)
            SC_TRY(add_scanned(o, n->children[i], scanned));
        return NULL;
    }
    if (n->op == SC_L_RELATION && sc_format_has(n->relation.rel->format, SC_FORMAT_COLUMNAR))
        SC_TRY(sc_stats_rows(o, n, &rows));
    *scanned += rows;
    return NULL;
}

static struct sc_error *is_cheap_to_repeat(struct sc_opt *o, const struct sc_logical *aggregate, uint32_t n_distinct,
                                           bool *ret) {
    double rows, scanned = 0;
    *ret = false;
    SC_TRY(add_scanned(o, aggregate->children[0], &scanned));
    if (isinf(scanned) || !sc_cost_can_read_twice(aggregate))
        return NULL;
    SC_TRY(sc_stats_rows(o, aggregate->children[0], &rows));
    rows *= n_distinct / 2.0; /* the other way costs by the square of their number */
    *ret = rows >= ROWS_MIN && rows >= SELECTIVITY_MIN * scanned;
    return NULL;
}

static struct sc_error *new_attributes(struct sc_opt *o, const struct sc_logical *like, struct sc_attr **ret) {
    SC_TRY_ALLOC(*ret = SC_NEW_N(o->a, struct sc_attr, like->n_out));
    for (uint32_t i = 0; i < like->n_out; i++) {
        const struct sc_attr *t = &like->out[i];
        (*ret)[i] = (struct sc_attr){o->next_id++, t->name, t->type, t->nullable || i >= like->exprs.n_groups};
    }
    return NULL;
}

/* The aggregate with the functions of one branch, and nulls in place of the others. */
static struct sc_error *make_branch(struct sc_opt *o, const struct split *s, uint32_t branch,
                                    const struct sc_logical **ret) {
    const struct sc_logical *n = s->aggregate;
    const struct sc_expr **own = SC_NEW_N(o->a, const struct sc_expr *, n->n_out);
    const struct sc_expr **all = SC_NEW_N(o->a, const struct sc_expr *, n->n_out);
    struct sc_attr *own_out = SC_NEW_N(o->a, struct sc_attr, n->n_out), *all_out;
    uint32_t n_own = 0;
    if (!own || !all || !own_out)
        return sc_error_no_memory();
    SC_TRY(new_attributes(o, n, &all_out));
    for (uint32_t i = 0; i < n->n_out; i++) {
        bool is_own = i < n->exprs.n_groups || s->branch_of[i] == branch;
        SC_TRY_ALLOC(all[i] = is_own ? sc_opt_attr(o->a, &n->out[i]) : sc_opt_null(o->a, n->out[i].type));
        own[n_own] = n->exprs.exprs[i];
        own_out[n_own] = n->out[i];
        n_own += is_own;
    }
    SC_TRY_ALLOC(*ret = sc_opt_aggregate(o, n->children[0], own, own_out, n_own, n->exprs.n_groups));
    SC_TRY_ALLOC(*ret = sc_opt_project(o, *ret, all, all_out, n->n_out));
    return sc_opt_fresh(o, *ret, ret);
}

/* One row for each group of the union: of each function the value that is not null. */
static struct sc_error *combine(struct sc_opt *o, const struct sc_logical *n, const struct sc_logical *branches,
                                const struct sc_logical **ret) {
    const struct sc_expr **picks = SC_NEW_N(o->a, const struct sc_expr *, n->n_out);
    const struct sc_expr **results = SC_NEW_N(o->a, const struct sc_expr *, n->n_out);
    const struct sc_expr *ignore_nulls = sc_expr_bool(o->a, true), *of_nothing;
    struct sc_attr *out;
    if (!picks || !results || !ignore_nulls)
        return sc_error_no_memory();
    SC_TRY(new_attributes(o, n, &out));
    for (uint32_t i = 0; i < n->n_out; i++) {
        const struct sc_type *t = n->out[i].type;
        SC_TRY_ALLOC(picks[i] = sc_opt_attr(o->a, &branches->out[i]));
        SC_TRY_ALLOC(results[i] = sc_opt_attr(o->a, &out[i]));
        if (i < n->exprs.n_groups)
            continue;
        SC_TRY_ALLOC(picks[i] = sc_expr_call2(o->a, SC_F_ANY_VALUE, t, picks[i], ignore_nulls));
        if (n->out[i].nullable)
            continue;
        SC_TRY(sc_agg_fold_empty(o->a, n->exprs.exprs[i], &of_nothing)); /* only keeps the column non-nullable */
        SC_TRY_ALLOC(results[i] = sc_expr_call2(o->a, SC_F_COALESCE, t, results[i], of_nothing));
    }
    SC_TRY_ALLOC(*ret = sc_opt_aggregate(o, branches, picks, out, n->n_out, n->exprs.n_groups));
    SC_TRY_ALLOC(*ret = sc_opt_project(o, *ret, results, n->out, n->n_out));
    return NULL;
}

static struct sc_error *visit(struct sc_opt *o, const struct sc_logical *n, void *ctx, const struct sc_logical **ret) {
    (void)ctx;
    struct split s = {.aggregate = n};
    bool cheap = false;
    *ret = n;
    if (n->op != SC_L_AGGREGATE || n->n_out < n->exprs.n_groups + 2)
        return NULL;
    SC_TRY_ALLOC(s.branch_of = SC_NEW_N(o->a, uint32_t, n->n_out));
    assign_branches(o, &s);
    if (s.n_distinct > 1 && s.n_branches <= BRANCHES_MAX)
        SC_TRY(is_cheap_to_repeat(o, n, s.n_distinct, &cheap));
    if (!cheap)
        return NULL;
    struct sc_logical *branches = SC_NEW(o->a, struct sc_logical);
    SC_TRY_ALLOC(branches);
    *branches = (struct sc_logical){.op = SC_L_UNION, .n_out = n->n_out, .n_children = s.n_branches};
    SC_TRY(new_attributes(o, n, &branches->out));
    SC_TRY_ALLOC(branches->children = SC_NEW_N(o->a, const struct sc_logical *, s.n_branches));
    for (uint32_t i = 0; i < s.n_branches; i++)
        SC_TRY(make_branch(o, &s, i, &branches->children[i]));
    return combine(o, n, branches, ret);
}

struct sc_error *sc_opt_split_distinct_aggregates(struct sc_opt *o, const struct sc_logical *in,
                                                  const struct sc_logical **ret) {
    return sc_opt_map_plan(o, in, visit, NULL, ret);
}
