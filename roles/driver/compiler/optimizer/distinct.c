/* RewriteDistinctAggregates: operators aggregate rows, never distinct values, so duplicates are removed by grouping first.
 *
 *   one set of distinct arguments   GROUP BY g, x below, with the other aggregates half done; GROUP BY g above
 *   one value under conditions      likewise, and the aggregate below counts for each condition the rows that satisfy it
 *   several sets, or aggregates     each row once for each set and once for the others; then the same, in one pass
 *   that cannot be done in halves */
#include <float.h>

#include "optimizer.h"
#include "roles/common/value/decimal.h"
#include "roles/common/functions/aggregate/aggregate.h"
#include "roles/driver/compiler/excluded.h"

struct list {
    struct sc_exprs exprs;
    SC_VEC(struct sc_attr) out;
};

static struct sc_error *add(struct sc_opt *o, struct list *l, const struct sc_expr *e, struct sc_attr t) {
    SC_TRY_ALLOC(sc_vec_push(o->a, &l->exprs, e));
    SC_TRY_ALLOC(sc_vec_push(o->a, &l->out, t));
    return NULL;
}

/* Adds e under a new attribute and gives the column that refers to it. */
static struct sc_error *add_new(struct sc_opt *o, struct list *l, const struct sc_expr *e, const struct sc_expr **ret) {
    const char *name = sc_expr_sql(o->a, e);
    SC_TRY_ALLOC(name);
    const struct sc_attr t = {o->next_id++, sc_str_c(name), e->type, e->nullable};
    SC_TRY(add(o, l, e, t));
    SC_TRY_ALLOC(*ret = sc_opt_attr(o->a, &t));
    return NULL;
}

static const struct sc_expr *cast(struct sc_arena *a, const struct sc_expr *e, const struct sc_type *t) {
    return sc_type_eq(e->type, t) ? e : sc_expr_cast(a, e, t, SC_ANSI);
}

/* DISTINCT says nothing to these. Of the others a filter moves into the argument, which then is null where it does not hold. */
static struct sc_error *normalize(struct sc_opt *o, const struct sc_expr *e, const struct sc_expr **ret) {
    *ret = e;
    if (!e->distinct) return NULL;
    bool idle = e->fn == SC_F_MIN || e->fn == SC_F_MAX || e->fn == SC_F_ANY_VALUE || e->fn == SC_F_FIRST || e->fn == SC_F_LAST || e->n_args == 0;
    struct sc_expr *x = SC_NEW(o->a, struct sc_expr);
    SC_TRY_ALLOC(x);
    *x = *e;
    x->distinct = !idle;
    *ret = x;
    if (idle || !e->filter) return NULL;
    const struct sc_expr **args = SC_NEW_N(o->a, const struct sc_expr *, e->n_args), *none = sc_opt_null(o->a, e->args[0]->type);
    SC_TRY_ALLOC(args);
    SC_TRY_ALLOC(none);
    memcpy(args, e->args, e->n_args * sizeof *args);
    SC_TRY_ALLOC(args[0] = sc_opt_case(o->a, e->filter, e->args[0], none));
    x->args = args;
    x->filter = NULL;
    return NULL;
}

static bool same_set(const struct sc_expr *a, const struct sc_expr *b) {
    if (sc_expr_own_args(a) != sc_expr_own_args(b)) return false;
    for (uint32_t i = 0; i < sc_expr_own_args(a); i++)
        if (!sc_expr_eq(a->args[i], b->args[i])) return false;
    return true;
}

static bool has_halves(const struct sc_expr *e) {
    if (sc_opt_overflows_to_null(e)) return false;
    if (e->fn == SC_F_AVG && e->type->id != SC_T_DOUBLE && (e->type->id != SC_T_DECIMAL || e->args[0]->type->precision + 10u > SC_DECIMAL_MAX)) return false;
    return e->fn == SC_F_COUNT || e->fn == SC_F_SUM || e->fn == SC_F_MIN || e->fn == SC_F_MAX || (e->fn == SC_F_ANY_VALUE && e->n_args == 1) || e->fn == SC_F_AVG;
}

/* The aggregate over columns that hold its arguments, each value once. Literals stay what they are. If it has a position, that
 * becomes the first one of each value: `below` computes it from `position`. */
static struct sc_error *over(struct sc_opt *o, const struct sc_expr *e, const struct sc_expr *const *values, const struct sc_expr *const *position,
                             struct list *below, struct sc_expr **ret) {
    struct sc_expr *x = *ret = SC_NEW(o->a, struct sc_expr);
    const struct sc_expr **args = SC_NEW_N(o->a, const struct sc_expr *, e->n_args);
    if (!x || !args) return sc_error_no_memory();
    for (uint32_t i = 0, own = sc_expr_own_args(e); i < e->n_args; i++) {
        args[i] = e->args[i];
        if (args[i]->kind == SC_X_LITERAL) continue;
        SC_TRY_ALLOC(args[i] = i < own ? values[i] : sc_opt_first_by_position(o->a, position[i - own], position));
        if (i >= own) SC_TRY(add_new(o, below, args[i], &args[i]));
    }
    *x = *e;
    x->args = args;
    x->distinct = false;
    return NULL;
}

/* ---- one set ---- */

struct halves {
    struct list below, above, last; /* aggregate, aggregate, projection */
};

/* A partial aggregate below and what puts the parts together above. */
static struct sc_error *half(struct sc_opt *o, struct halves *h, const struct sc_expr *part, enum sc_fn fn, const struct sc_expr **ret) {
    const struct sc_expr *column;
    SC_TRY(add_new(o, &h->below, part, &column));
    struct sc_expr *merge = sc_expr_call(o->a, fn, part->type, &column, 1);
    SC_TRY_ALLOC(merge);
    sc_expr_set_mode(merge, (enum sc_expr_mode)part->mode);
    merge->at = part->at;
    return add_new(o, &h->above, merge, ret);
}

static struct sc_error *partial(struct sc_opt *o, const struct sc_expr *like, enum sc_fn fn, const struct sc_type *t, const struct sc_expr *arg,
                                const struct sc_expr **ret) {
    struct sc_expr *x = arg ? sc_expr_call(o->a, fn, t, &arg, 1) : sc_expr_call(o->a, fn, t, like->args, like->n_args);
    SC_TRY_ALLOC(x);
    sc_expr_set_mode(x, (enum sc_expr_mode)like->mode);
    x->filter = like->filter;
    x->at = like->at;
    *ret = x;
    return NULL;
}

static const struct sc_type *sum_type(struct sc_opt *o, const struct sc_type *t) {
    return t->id == SC_T_DECIMAL ? sc_type_decimal(o->a, SC_MIN(t->precision + 10u, (unsigned)SC_DECIMAL_MAX), t->scale) : sc_type_of(SC_T_DOUBLE);
}

/* As the kernel of avg does for narrow decimals: the unscaled sum by the count, and then by the unit. */
static struct sc_error *divide_as_doubles(struct sc_opt *o, const struct sc_expr *sum, const struct sc_expr *n, const struct sc_type *to,
                                          const struct sc_expr **ret) {
    const struct sc_type *real = sc_type_of(SC_T_DOUBLE), *unit_type = sc_type_decimal(o->a, DBL_DIG, 0), *wide = sc_type_decimal(o->a, SC_DECIMAL_MAX, sum->type->scale);
    const struct sc_expr *unit = unit_type ? sc_expr_literal(o->a, unit_type, (struct sc_value){.i = (int64_t)sc_pow10[sum->type->scale]}) : NULL;
    SC_TRY_ALLOC(*ret = unit && wide ? sc_expr_call2(o->a, SC_F_MUL, wide, sum, unit) : NULL);
    SC_TRY_ALLOC(*ret = cast(o->a, *ret, real));
    for (int i = 0; i < 2; i++) {
        const struct sc_expr *by = cast(o->a, i ? unit : n, real);
        struct sc_expr *ratio = by ? sc_expr_call2(o->a, SC_F_DIV, real, *ret, by) : NULL;
        SC_TRY_ALLOC(*ret = ratio);
        sc_expr_set_mode(ratio, SC_LEGACY);
    }
    SC_TRY_ALLOC(*ret = cast(o->a, *ret, to));
    return NULL;
}

static struct sc_error *average(struct sc_opt *o, struct halves *h, const struct sc_expr *e, const struct sc_expr **ret) {
    const struct sc_type *t = sum_type(o, e->args[0]->type), *n_type = sc_type_of(SC_T_LONG);
    SC_TRY_ALLOC(t);
    const struct sc_expr *arg = t->id == SC_T_DECIMAL ? e->args[0] : cast(o->a, e->args[0], t), *sum, *n;
    SC_TRY_ALLOC(arg);
    SC_TRY(partial(o, e, SC_F_SUM, t, arg, &sum));
    SC_TRY(partial(o, e, SC_F_COUNT, n_type, arg, &n));
    SC_TRY(half(o, h, sum, SC_F_SUM, &sum));
    SC_TRY(half(o, h, n, SC_F_SUM, &n));
    if (t->id == SC_T_DECIMAL && e->type->precision <= DBL_DIG) return divide_as_doubles(o, sum, n, e->type, ret);
    if (t->id == SC_T_DECIMAL) SC_TRY_ALLOC(t = sc_type_decimal(o->a, 20, 0));
    SC_TRY_ALLOC(n = cast(o->a, n, t));
    struct sc_expr *ratio = sc_expr_call2(o->a, SC_F_DIV, e->type, sum, n);
    SC_TRY_ALLOC(ratio);
    sc_expr_set_mode(ratio, SC_LEGACY); /* of no rows: null */
    *ret = ratio;
    return NULL;
}

static struct sc_error *split_plain(struct sc_opt *o, struct halves *h, const struct sc_expr *e, const struct sc_expr **ret) {
    if (e->fn == SC_F_AVG) return average(o, h, e, ret);
    SC_TRY(half(o, h, e, e->fn == SC_F_COUNT ? SC_F_SUM : (enum sc_fn)e->fn, ret));
    if (e->fn != SC_F_COUNT) return NULL;
    const struct sc_expr *args[] = {*ret, sc_expr_literal(o->a, e->type, (struct sc_value){0})};
    SC_TRY_ALLOC(args[1]);
    SC_TRY_ALLOC(*ret = sc_expr_call(o->a, SC_F_COALESCE, e->type, args, 2));
    return NULL;
}

/* Makes the filter of a distinct call one over the groups below: has any row of the value satisfied it? */
static struct sc_error *filter_values(struct sc_opt *o, struct list *below, struct sc_expr *call) {
    struct sc_expr *count = sc_expr_call(o->a, SC_F_COUNT, sc_type_of(SC_T_LONG), NULL, 0);
    const struct sc_expr *rows, *zero = sc_expr_literal(o->a, sc_type_of(SC_T_LONG), (struct sc_value){0});
    if (!count || !zero) return sc_error_no_memory();
    count->filter = call->filter;
    SC_TRY(add_new(o, below, count, &rows));
    SC_TRY_ALLOC(call->filter = sc_expr_call2(o->a, SC_F_GT, sc_type_of(SC_T_BOOLEAN), rows, zero));
    return NULL;
}

/* aggs: normalised, or from share_values; those that are distinct have the same arguments. */
static struct sc_error *one_set(struct sc_opt *o, const struct sc_logical *n, const struct sc_expr *const *aggs, const struct sc_expr *set,
                                const struct sc_logical **ret) {
    struct halves h = {0};
    const struct sc_expr *column, **values = SC_NEW_N(o->a, const struct sc_expr *, sc_expr_own_args(set));
    SC_TRY_ALLOC(values);
    uint32_t groups = n->exprs.n_groups;
    for (uint32_t i = 0; i < groups; i++) {
        SC_TRY(add_new(o, &h.below, n->exprs.exprs[i], &column));
        SC_TRY(add(o, &h.above, column, n->out[i]));
        SC_TRY_ALLOC(column = sc_opt_attr(o->a, &n->out[i]));
        SC_TRY(add(o, &h.last, column, n->out[i]));
    }
    for (uint32_t i = 0; i < sc_expr_own_args(set); i++) SC_TRY(add_new(o, &h.below, set->args[i], &values[i]));
    for (uint32_t i = groups; i < n->n_out; i++) {
        const struct sc_expr *e = aggs[i];
        if (e->distinct) {
            struct sc_expr *x;
            SC_TRY(over(o, e, values, e->args + sc_expr_own_args(e), &h.below, &x));
            if (x->filter) SC_TRY(filter_values(o, &h.below, x));
            SC_TRY(add_new(o, &h.above, x, &e));
        } else {
            SC_TRY(split_plain(o, &h, e, &e));
        }
        SC_TRY(add(o, &h.last, e, n->out[i]));
    }
    const struct sc_logical *x = sc_opt_aggregate(o, n->children[0], h.below.exprs.v, h.below.out.v, (uint32_t)h.below.out.n, groups + sc_expr_own_args(set));
    SC_TRY_ALLOC(x);
    SC_TRY_ALLOC(x = sc_opt_aggregate(o, x, h.above.exprs.v, h.above.out.v, (uint32_t)h.above.out.n, groups));
    SC_TRY_ALLOC(*ret = sc_opt_project(o, x, h.last.exprs.v, h.last.out.v, (uint32_t)h.last.out.n));
    return NULL;
}

/* ---- one value under conditions ---- */

static bool is_conditional(const struct sc_expr *e) {
    return e->kind == SC_X_CASE && (e->n_args == 2 || (e->n_args == 3 && e->args[2]->kind == SC_X_LITERAL && e->args[2]->value->null));
}

const struct sc_expr *sc_opt_distinct_value(const struct sc_opt *o, const struct sc_expr *call) {
    if (!call->distinct || call->fn != SC_F_COUNT || call->n_args != 1 || !sc_expr_is_deterministic(call) || sc_opt_calls_python(call) ||
        sc_excludes(o->env->conf, SC_OPTIMIZE_DISTINCT_VALUES))
        return NULL;
    return !call->filter && is_conditional(call->args[0]) ? call->args[0]->args[1] : call->args[0];
}

/* If all distinct calls of n count one value, they get it as their argument and their conditions as filters. In rows that satisfy none
 * of these it is null instead. *ret: one of the calls; NULL: nothing has changed. */
static struct sc_error *share_values(struct sc_opt *o, const struct sc_logical *n, const struct sc_expr **aggs, const struct sc_expr **ret) {
    const struct sc_expr *value = NULL, **arg = SC_NEW(o->a, const struct sc_expr *);
    struct sc_exprs conditions = {0};
    uint32_t n_calls = 0;
    SC_TRY_ALLOC(arg);
    *ret = NULL;
    for (uint32_t i = n->exprs.n_groups; i < n->n_out; i++) {
        const struct sc_expr *e = n->exprs.exprs[i], *own = sc_opt_distinct_value(o, e);
        if (!aggs[i]->distinct) continue;
        if (!own || (value && !sc_expr_eq(own, value))) return NULL;
        value = own;
        n_calls++;
        if (e->filter || own != e->args[0]) SC_TRY_ALLOC(sc_vec_push(o->a, &conditions, e->filter ? e->filter : e->args[0]->args[0]));
    }
    const struct sc_expr *any = sc_opt_join_bool(o->a, SC_F_OR, conditions.v, conditions.n), *null = sc_opt_null(o->a, value->type);
    SC_TRY_ALLOC(*arg = conditions.n < n_calls ? value : any && null ? sc_opt_case(o->a, any, value, null) : NULL);
    for (uint32_t i = n->exprs.n_groups, k = 0; i < n->n_out; i++) {
        const struct sc_expr *e = n->exprs.exprs[i];
        if (!aggs[i]->distinct) continue;
        struct sc_expr *call = SC_NEW(o->a, struct sc_expr);
        SC_TRY_ALLOC(*ret = aggs[i] = call);
        *call = *e;
        call->args = arg;
        if (e->filter || sc_opt_distinct_value(o, e) != e->args[0]) call->filter = conditions.v[k++];
    }
    return NULL;
}

/* ---- several sets ---- */

/* An Expand gives each row once for the plain aggregates (set 0) and once for each set of distinct arguments, the others' arguments
 * null. Grouped by groups, arguments and set, the plain aggregates are done in one row of each group and every distinct value is one row;
 * the second aggregate takes from these what is its own. */
struct wide {
    struct list in, below, above, last; /* Expand's columns (exprs: as in their own set), aggregate, aggregate, projection */
    SC_VEC(uint32_t) set_of;            /* of each column of `in`: which set has it; UINT32_MAX: all */
    struct sc_exprs args;               /* distinct arguments, columns of the first aggregate */
    const struct sc_expr *set;          /* the number, likewise */
};

static struct sc_error *is_set(struct sc_opt *o, const struct wide *w, uint32_t set, const struct sc_expr **ret) {
    const struct sc_expr *number = sc_expr_literal(o->a, sc_type_of(SC_T_INT), (struct sc_value){.i = set});
    SC_TRY_ALLOC(number);
    SC_TRY_ALLOC(*ret = sc_expr_call2(o->a, SC_F_EQ, sc_type_of(SC_T_BOOLEAN), w->set, number));
    return NULL;
}

/* A column of the Expand: e in one set, or in all. */
static struct sc_error *spread(struct sc_opt *o, struct wide *w, const struct sc_expr *e, uint32_t set, const struct sc_expr **ret) {
    SC_TRY(add_new(o, &w->in, e, ret));
    SC_TRY_ALLOC(sc_vec_push(o->a, &w->set_of, set));
    if (set != UINT32_MAX) {
        w->in.out.v[w->in.out.n - 1].nullable = true;
        SC_TRY_ALLOC(*ret = sc_opt_attr(o->a, &w->in.out.v[w->in.out.n - 1]));
    }
    return NULL;
}

static struct sc_error *expansion(struct sc_opt *o, const struct wide *w, const struct sc_logical *child, uint32_t n_sets, const struct sc_logical **ret) {
    uint32_t n = (uint32_t)w->in.out.n;
    const struct sc_expr **exprs = SC_NEW_N(o->a, const struct sc_expr *, (size_t)n * n_sets);
    SC_TRY_ALLOC(exprs);
    for (uint32_t s = 0; s < n_sets; s++)
        for (uint32_t i = 0; i < n; i++) {
            const struct sc_expr **e = &exprs[(size_t)s * n + i], *own = w->in.exprs.v[i];
            bool has = w->set_of.v[i] == UINT32_MAX || w->set_of.v[i] == s;
            *e = i == n - 1 ? sc_expr_literal(o->a, own->type, (struct sc_value){.i = s}) : has ? own : sc_opt_null(o->a, own->type);
            SC_TRY_ALLOC(*e);
        }
    SC_TRY_ALLOC(*ret = sc_opt_expand(o, child, exprs, n_sets, w->in.out.v, n));
    return NULL;
}

/* A plain aggregate: below over its own rows, above the one result. Of no rows at all there is none, where some have a value. */
static struct sc_error *whole(struct sc_opt *o, struct wide *w, const struct sc_expr *e, const struct sc_expr **ret) {
    const struct sc_expr **args = SC_NEW_N(o->a, const struct sc_expr *, e->n_args), *column;
    struct sc_expr *x = SC_NEW(o->a, struct sc_expr), *some;
    SC_TRY_ALLOC(args);
    SC_TRY_ALLOC(x);
    *x = *e;
    x->args = args;
    for (uint32_t i = 0; i < e->n_args; i++) {
        args[i] = e->args[i];
        if (args[i]->kind != SC_X_LITERAL) SC_TRY(spread(o, w, e->args[i], 0, &args[i]));
    }
    if (e->filter) SC_TRY(spread(o, w, e->filter, 0, &x->filter));
    SC_TRY(add_new(o, &w->below, x, &column));
    SC_TRY_ALLOC(some = sc_expr_call(o->a, SC_F_ANY_VALUE, column->type, &column, 1));
    SC_TRY(is_set(o, w, 0, &some->filter));
    some->order = SC_ORDER_SETTLED;
    SC_TRY(add_new(o, &w->above, some, ret));
    const struct sc_expr *either[] = {*ret, NULL};
    SC_TRY(sc_agg_fold_empty(o->a, e, &either[1]));
    if (either[1]->value->null) return NULL;
    SC_TRY_ALLOC(*ret = sc_expr_call(o->a, SC_F_COALESCE, e->type, either, 2));
    return NULL;
}

static struct sc_error *distinct(struct sc_opt *o, struct wide *w, const struct sc_expr *e, const struct sc_exprs *sets, const struct sc_expr **ret) {
    uint32_t set = 0, at = 0;
    for (; !same_set(sets->v[set], e); set++) at += sc_expr_own_args(sets->v[set]);
    const struct sc_expr *position[SC_POSITION_ARGS] = {0};
    struct sc_expr *x;
    for (uint32_t i = 0, own = sc_expr_own_args(e); own + i < e->n_args; i++) {
        position[i] = e->args[own + i];
        if (position[i]->kind != SC_X_LITERAL) SC_TRY(spread(o, w, position[i], set + 1, &position[i]));
    }
    SC_TRY(over(o, e, w->args.v + at, position, &w->below, &x));
    SC_TRY(is_set(o, w, set + 1, &x->filter));
    return add_new(o, &w->above, x, ret);
}

static struct sc_error *several_sets(struct sc_opt *o, const struct sc_logical *n, const struct sc_expr *const *aggs, const struct sc_exprs *sets,
                                     const struct sc_logical **ret) {
    struct wide w = {0};
    const struct sc_expr *column, *zero = sc_expr_literal(o->a, sc_type_of(SC_T_INT), (struct sc_value){0});
    const struct sc_logical *x;
    uint32_t groups = n->exprs.n_groups, keys = groups;
    SC_TRY_ALLOC(zero);
    for (uint32_t i = 0; i < groups; i++) {
        SC_TRY(spread(o, &w, n->exprs.exprs[i], UINT32_MAX, &column));
        SC_TRY(add_new(o, &w.below, column, &column));
        SC_TRY(add(o, &w.above, column, n->out[i]));
        SC_TRY_ALLOC(column = sc_opt_attr(o->a, &n->out[i]));
        SC_TRY(add(o, &w.last, column, n->out[i]));
    }
    for (uint32_t k = 0; k < sets->n; k++)
        for (uint32_t i = 0; i < sc_expr_own_args(sets->v[k]); i++, keys++) {
            SC_TRY(spread(o, &w, sets->v[k]->args[i], k + 1, &column));
            SC_TRY(add_new(o, &w.below, column, &column));
            SC_TRY_ALLOC(sc_vec_push(o->a, &w.args, column));
        }
    const struct sc_attr number = {o->next_id++, SC_STR("set"), zero->type, false}; /* the last column, once all are known */
    SC_TRY_ALLOC(column = sc_opt_attr(o->a, &number));
    SC_TRY(add_new(o, &w.below, column, &w.set));
    keys++;
    for (uint32_t i = groups; i < n->n_out; i++) {
        const struct sc_expr *e;
        SC_TRY(aggs[i]->distinct ? distinct(o, &w, aggs[i], sets, &e) : whole(o, &w, aggs[i], &e));
        SC_TRY(add(o, &w.last, e, n->out[i]));
    }
    SC_TRY(add(o, &w.in, zero, number));
    SC_TRY_ALLOC(sc_vec_push(o->a, &w.set_of, UINT32_MAX));
    SC_TRY(expansion(o, &w, n->children[0], (uint32_t)sets->n + 1, &x));
    SC_TRY_ALLOC(x = sc_opt_aggregate(o, x, w.below.exprs.v, w.below.out.v, (uint32_t)w.below.out.n, keys));
    SC_TRY_ALLOC(x = sc_opt_aggregate(o, x, w.above.exprs.v, w.above.out.v, (uint32_t)w.above.out.n, groups));
    SC_TRY_ALLOC(*ret = sc_opt_project(o, x, w.last.exprs.v, w.last.out.v, (uint32_t)w.last.out.n));
    return NULL;
}

static struct sc_error *rewrite(struct sc_opt *o, const struct sc_logical *n, void *ctx, const struct sc_logical **ret) {
    (void)ctx;
    *ret = n;
    if (n->op != SC_L_AGGREGATE) return NULL;
    struct sc_exprs sets = {0};
    const struct sc_expr **aggs = SC_NEW_N(o->a, const struct sc_expr *, SC_MAX(n->n_out, 1u));
    SC_TRY_ALLOC(aggs);
    bool halves = true, any = false;
    for (uint32_t i = n->exprs.n_groups; i < n->n_out; i++) {
        any |= n->exprs.exprs[i]->distinct;
        SC_TRY(normalize(o, n->exprs.exprs[i], &aggs[i]));
        halves &= aggs[i]->distinct || has_halves(aggs[i]);
        bool known = !aggs[i]->distinct;
        for (size_t k = 0; k < sets.n; k++) known |= same_set(sets.v[k], aggs[i]);
        if (!known) SC_TRY_ALLOC(sc_vec_push(o->a, &sets, aggs[i]));
    }
    if (!any) return NULL;
    const struct sc_expr *one = sets.n == 1 && halves ? sets.v[0] : NULL;
    if (sets.n > 1 && halves) SC_TRY(share_values(o, n, aggs, &one));
    if (one) return one_set(o, n, aggs, one, ret);
    if (sets.n) return several_sets(o, n, aggs, &sets, ret);
    memcpy(aggs, n->exprs.exprs, n->exprs.n_groups * sizeof *aggs);
    SC_TRY_ALLOC(*ret = sc_opt_aggregate(o, n->children[0], aggs, n->out, n->n_out, n->exprs.n_groups));
    return NULL;
}

struct sc_error *sc_opt_rewrite_distinct_aggregates(struct sc_opt *o, const struct sc_logical *in, const struct sc_logical **ret) {
    return sc_opt_map_plan(o, in, rewrite, NULL, ret);
}
