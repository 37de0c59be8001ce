/* EagerAggregate: an aggregate over a join that reads only one of its sides for its functions lets that side be grouped by the
 * join's keys first, and by its columns that the groups use. The join then meets one row for each of these, and the aggregate above puts the parts together.
 * Yan and Larson, "Eager Aggregation and Lazy Aggregation" (VLDB 1995). */
#include "eager.h"

/* Grouping early is worth it when it leaves at most one row in so many … */
#define LEAST_SAVING 4.0
/* … in a table of at most so many groups, and the join does not drop most rows anyway. */
#define MOST_GROUPS 2e6
#define LEAST_JOINED 0.1
/* Relative costs of a row, for cases where the early groups have more keys than the join. */
#define COST_JOIN 4.0
#define COST_KEY 2.0
#define COST_STRING_KEY 8.0
#define COST_CACHE_MISS 6.0
#define CACHED_GROUPS 5e4

/* Does putting sums of parts together give what the whole sum gives, also where rows were summed that the join drops? An
 * overflow would be an error that nobody should see. */
static bool is_summable(const struct sc_opt *o, const struct sc_expr *arg) {
    sc_i128 lo, hi;
    if (arg->type->id == SC_T_DECIMAL) return arg->type->precision + 10u <= SC_DECIMAL_MAX;
    if (arg->type->id == SC_T_FLOAT || arg->type->id == SC_T_DOUBLE) return true;
    if (arg->type->id == SC_T_BYTE || arg->type->id == SC_T_SHORT || arg->type->id == SC_T_INT) return true;
    return arg->type->id == SC_T_LONG && sc_stats_range(o, arg, &lo, &hi) && lo > INT32_MIN && hi < INT32_MAX;
}

struct sc_error *sc_eager_has_parts(struct sc_opt *o, const struct sc_eager *x, const struct sc_expr *e, bool *ret) {
    struct sc_ids refs = {0};
    bool inner = !x->join || x->join->join.type == SC_JOIN_INNER;
    *ret = !e->distinct && (e->fn == SC_F_SUM || e->fn == SC_F_COUNT || e->fn == SC_F_MIN || e->fn == SC_F_MAX);
    *ret = *ret && (inner || (e->n_args == 1 && e->args[0]->kind == SC_X_COLUMN && !e->filter));
    for (uint32_t i = 0; *ret && i < e->n_args; i++) {
        SC_TRY(sc_opt_refs(o, e->args[i], &refs, NULL));
        *ret = sc_expr_is_safe(e->args[i]) && (e->fn != SC_F_SUM || is_summable(o, e->args[i]));
    }
    if (*ret && e->filter) {
        SC_TRY(sc_opt_refs(o, e->filter, &refs, NULL));
        *ret = sc_expr_is_safe(e->filter);
    }
    *ret = *ret && sc_ids_within(&refs, &x->ids) && (inner || !sc_ids_empty(&refs));
    return NULL;
}

static struct sc_error *find_keys(struct sc_opt *o, struct sc_eager *x, bool *ret) {
    struct sc_exprs on = {0};
    struct sc_ids other = {0};
    *ret = x->join->join.condition != NULL;
    if (!*ret) return NULL;
    SC_TRY_ALLOC(sc_opt_split(o->a, x->join->join.condition, &on) ? x : NULL);
    SC_TRY_ALLOC(sc_ids_add_out(o->a, &other, x->join->children[1 - x->side]) ? x : NULL);
    for (size_t i = 0; *ret && i < on.n; i++) {
        struct sc_equi k;
        SC_TRY(sc_opt_equi(o, on.v[i], &x->ids, &other, &k));
        *ret = k.left && k.left->kind == SC_X_COLUMN;
        if (!*ret || sc_opt_contains(&x->keys, k.left)) continue;
        SC_TRY_ALLOC(sc_vec_push(o->a, &x->keys, k.left));
        SC_TRY_ALLOC(sc_vec_push(o->a, &x->others, k.null_safe ? NULL : k.right));
    }
    return NULL;
}

/* ---- conditional functions ---- */

static bool is_zero(const struct sc_expr *e) {
    sc_i128 value;
    return e->kind == SC_X_LITERAL && sc_stats_exact(e->value, e->type, &value) && value == 0;
}

/* sum(CASE WHEN c THEN x END), maybe with ELSE 0, is the same over the parts of sum(x), if c is equal within a part.
 * *ret is that sum(x), or NULL if e has another form. */
static struct sc_error *without_condition(struct sc_opt *o, const struct sc_expr *e, const struct sc_expr **ret) {
    const struct sc_expr *arg = e->fn == SC_F_SUM && !e->filter ? e->args[0] : NULL;
    *ret = NULL;
    if (!arg || arg->kind != SC_X_CASE || arg->n_args > 3 || !sc_expr_is_deterministic(arg))
        return NULL;
    const struct sc_expr *otherwise = arg->n_args == 3 ? arg->args[2] : NULL;
    if (otherwise && !is_zero(otherwise) && !(otherwise->kind == SC_X_LITERAL && otherwise->value->null))
        return NULL;
    struct sc_expr *sum = SC_NEW(o->a, struct sc_expr);
    SC_TRY_ALLOC(*ret = sum);
    *sum = *e;
    sum->args = &arg->args[1];
    return NULL;
}

static struct sc_error *with_condition(struct sc_opt *o, const struct sc_expr *e, const struct sc_attr *part,
                                       const struct sc_attr *out, struct sc_eager_whole *p) {
    const struct sc_expr *arg = e->args[0];
    bool has_zero = arg->n_args == 3 && is_zero(arg->args[2]);
    const struct sc_expr *sum = sc_opt_attr(o->a, part);
    const struct sc_expr *otherwise = sc_expr_literal(o->a, e->type, (struct sc_value){.null = !has_zero});
    SC_TRY_ALLOC(sum && otherwise ? sum : NULL);
    SC_TRY_ALLOC(sum = sc_opt_case(o->a, arg->args[0], sum, otherwise));
    SC_TRY_ALLOC(sum = sc_expr_call(o->a, SC_F_SUM, e->type, &sum, 1));
    return sc_eager_group(o, sum, out, p);
}

/* The function whose parts make e: itself, or that without its condition. NULL: there is none. */
static struct sc_error *partial_of(struct sc_opt *o, const struct sc_eager *x, const struct sc_expr *e,
                                   const struct sc_expr **ret) {
    bool ok;
    SC_TRY(sc_eager_has_parts(o, x, e, &ok));
    *ret = ok ? e : NULL;
    if (ok || x->join->join.type != SC_JOIN_INNER)
        return NULL;
    SC_TRY(without_condition(o, e, ret));
    if (*ret)
        SC_TRY(sc_eager_has_parts(o, x, *ret, &ok));
    *ret = ok ? *ret : NULL;
    return NULL;
}

/* ---- deciding ---- */

/* Sets x->kept and x->is_simple; *ret: all functions can be computed from parts. */
static struct sc_error *find_kept(struct sc_opt *o, struct sc_eager *x, bool *ret) {
    const struct sc_logical *side = x->join->children[x->side];
    struct sc_ids refs = {0};
    *ret = true;
    x->is_simple = x->agg->n_out > x->agg->exprs.n_groups;
    for (uint32_t i = 0; *ret && i < x->agg->n_out; i++) {
        const struct sc_expr *e = x->agg->exprs.exprs[i];
        const struct sc_expr *partial = e;
        if (i >= x->agg->exprs.n_groups)
            SC_TRY(partial_of(o, x, e, &partial));
        *ret = partial && sc_expr_is_deterministic(e);
        x->is_simple &= partial == e;
        if (*ret && (i < x->agg->exprs.n_groups || partial != e))
            SC_TRY(sc_opt_refs(o, partial == e ? e : e->args[0]->args[0], &refs, NULL));
    }
    for (size_t i = 0; i < x->keys.n; i++)
        SC_TRY_ALLOC(sc_ids_add(o->a, &x->kept, x->keys.v[i]->col) ? x : NULL);
    for (uint32_t i = 0; *ret && i < side->n_out; i++) {
        if (!sc_ids_has(&refs, side->out[i].id) || sc_ids_has(&x->kept, side->out[i].id))
            continue;
        *ret = sc_opt_is_plain_key(side->out[i].type);
        x->is_simple = false;
        SC_TRY_ALLOC(sc_ids_add(o->a, &x->kept, side->out[i].id) ? x : NULL);
    }
    return NULL;
}

static double key_cost(const struct sc_type *t) {
    return sc_phys_of(t) == SC_P_STR ? COST_STRING_KEY : COST_KEY;
}

/* Of a row that is joined and then aggregated, as it would be without this rule. */
static double late_cost(const struct sc_eager *x) {
    double cost = COST_JOIN;
    for (uint32_t i = 0; i < x->agg->n_out; i++) {
        const struct sc_expr *e = x->agg->exprs.exprs[i];
        if (i < x->agg->exprs.n_groups)
            cost += key_cost(e->type);
        else if (e->n_args && e->args[0]->kind == SC_X_CASE)
            cost += COST_STRING_KEY;
    }
    return cost;
}

enum worth { NOT_WORTH_IT, WORTH_IT, WORTH_IT_FURTHER_DOWN };

static struct sc_error *judge(struct sc_opt *o, const struct sc_eager *x, enum worth *ret) {
    const struct sc_logical *side = x->join->children[x->side];
    double rows, joined, groups = 1, early_cost = 0;
    SC_TRY(sc_stats_rows(o, x->join, &joined));
    SC_TRY(sc_stats_rows(o, side, &rows));
    for (uint32_t i = 0; i < side->n_out; i++) {
        const struct sc_attr_stats *s = sc_stats_attr(o, side->out[i].id);
        if (!sc_ids_has(&x->kept, side->out[i].id))
            continue;
        groups *= s->known ? sc_stats_distinct_left(s) : rows;
        early_cost += key_cost(side->out[i].type);
    }
    bool reduces = groups <= MOST_GROUPS && groups * LEAST_SAVING <= rows && joined >= LEAST_JOINED * rows;
    if (groups > CACHED_GROUPS)
        early_cost += COST_CACHE_MISS;
    bool is_cheaper = x->is_simple || 2 * early_cost < late_cost(x);
    *ret = !reduces ? NOT_WORTH_IT : is_cheaper ? WORTH_IT : WORTH_IT_FURTHER_DOWN;
    return NULL;
}

/* ---- building ---- */

struct sc_error *sc_eager_merge(struct sc_opt *o, const struct sc_expr *e, const struct sc_attr *part, const struct sc_attr *out, struct sc_eager_whole *p) {
    const struct sc_expr *column = sc_opt_attr(o->a, part);
    enum sc_fn fn = e->fn == SC_F_COUNT ? SC_F_SUM : (enum sc_fn)e->fn;
    SC_TRY_ALLOC(column);
    struct sc_expr *whole = sc_expr_call(o->a, fn, e->type, &column, 1);
    SC_TRY_ALLOC(whole);
    struct sc_attr t = *out;
    if (e->fn == SC_F_COUNT) t = (struct sc_attr){o->next_id++, out->name, e->type, true};
    SC_TRY_ALLOC(sc_vec_push(o->a, &p->exprs, whole));
    SC_TRY_ALLOC(sc_vec_push(o->a, &p->out, t));
    const struct sc_expr *last = sc_opt_attr(o->a, &t);
    SC_TRY_ALLOC(last);
    if (e->fn == SC_F_COUNT) { /* where no part came, the sum is null and the count 0 */
        const struct sc_expr *zero = sc_expr_literal(o->a, e->type, (struct sc_value){.i = 0});
        SC_TRY_ALLOC(zero);
        SC_TRY_ALLOC(last = sc_expr_call2(o->a, SC_F_COALESCE, e->type, last, zero));
    }
    SC_TRY_ALLOC(sc_vec_push(o->a, &p->last, last));
    return NULL;
}

struct sc_error *sc_eager_group(struct sc_opt *o, const struct sc_expr *e, const struct sc_attr *out, struct sc_eager_whole *p) {
    const struct sc_expr *column = sc_opt_attr(o->a, out);
    SC_TRY_ALLOC(column);
    SC_TRY_ALLOC(sc_vec_push(o->a, &p->exprs, e));
    SC_TRY_ALLOC(sc_vec_push(o->a, &p->out, *out));
    SC_TRY_ALLOC(sc_vec_push(o->a, &p->last, column));
    return NULL;
}

struct sc_error *sc_eager_finish(struct sc_opt *o, const struct sc_eager *x, const struct sc_logical *in, const struct sc_eager_whole *p,
                                 const struct sc_logical **ret) {
    SC_TRY_ALLOC(in = sc_opt_aggregate(o, in, p->exprs.v, p->out.v, (uint32_t)p->exprs.n, x->agg->exprs.n_groups));
    SC_TRY_ALLOC(*ret = sc_opt_project(o, in, p->last.v, x->agg->out, x->agg->n_out));
    return NULL;
}

struct early { /* the aggregate below the join */
    struct sc_exprs exprs;
    SC_VEC(struct sc_attr) out;
};

static struct sc_error *add_function(struct sc_opt *o, const struct sc_eager *x, uint32_t i, struct early *below,
                                     struct sc_eager_whole *whole) {
    const struct sc_expr *e = x->agg->exprs.exprs[i];
    const struct sc_expr *partial;
    size_t at = 0;
    SC_TRY(partial_of(o, x, e, &partial));
    while (at < below->exprs.n && !sc_expr_eq(below->exprs.v[at], partial))
        at++;
    if (at == below->exprs.n) {
        const struct sc_attr part = {o->next_id++, x->agg->out[i].name, e->type, e->nullable};
        SC_TRY_ALLOC(sc_vec_push(o->a, &below->exprs, partial));
        SC_TRY_ALLOC(sc_vec_push(o->a, &below->out, part));
    }
    return (partial == e ? sc_eager_merge : with_condition)(o, e, &below->out.v[at], &x->agg->out[i], whole);
}

static struct sc_error *visit(struct sc_opt *o, const struct sc_logical *n, void *ctx, const struct sc_logical **ret);

static struct sc_error *rewrite(struct sc_opt *o, const struct sc_eager *x, enum worth worth, const struct sc_logical **ret) {
    const struct sc_logical *agg = x->agg, *join = x->join, *side = join->children[x->side], *children[2] = {join->children[0], join->children[1]};
    struct sc_eager_whole whole = {0};
    struct early below = {0};
    for (uint32_t i = 0; i < side->n_out; i++) {
        if (!sc_ids_has(&x->kept, side->out[i].id)) continue;
        const struct sc_expr *column = sc_opt_attr(o->a, &side->out[i]);
        SC_TRY_ALLOC(column);
        SC_TRY_ALLOC(sc_vec_push(o->a, &below.exprs, column));
        SC_TRY_ALLOC(sc_vec_push(o->a, &below.out, side->out[i]));
    }
    uint32_t n_keys = (uint32_t)below.exprs.n;
    for (uint32_t i = 0; i < agg->n_out; i++)
        SC_TRY(i < agg->exprs.n_groups ? sc_eager_group(o, agg->exprs.exprs[i], &agg->out[i], &whole) : add_function(o, x, i, &below, &whole));
    SC_TRY_ALLOC(side = sc_opt_aggregate(o, side, below.exprs.v, below.out.v, (uint32_t)below.exprs.n, n_keys));
    SC_TRY(visit(o, side, NULL, &children[x->side])); /* it may go below the next join too */
    if (worth == WORTH_IT_FURTHER_DOWN && children[x->side] == side) return NULL;
    SC_TRY_ALLOC(join = sc_opt_join(o, (enum sc_join_type)join->join.type, children[0], children[1], join->join.condition));
    return sc_eager_finish(o, x, join, &whole, ret);
}

static struct sc_error *try_side(struct sc_opt *o, const struct sc_logical *agg, const struct sc_logical *join, int side, const struct sc_logical **ret) {
    struct sc_eager x = {.agg = agg, .join = join, .side = side};
    bool ok = true;
    double rows;
    SC_TRY_ALLOC(sc_ids_add_out(o->a, &x.ids, join->children[side]) ? agg : NULL);
    SC_TRY(sc_stats_rows(o, join, &rows)); /* makes the statistics of what the functions read */
    SC_TRY(find_keys(o, &x, &ok));
    if (ok) SC_TRY(find_kept(o, &x, &ok));
    if (!ok) return NULL;
    if (x.is_simple) SC_TRY(sc_eager_reuse(o, &x, ret));
    if (*ret != agg) return NULL;
    enum worth worth;
    SC_TRY(judge(o, &x, &worth));
    return worth == NOT_WORTH_IT ? NULL : rewrite(o, &x, worth, ret);
}

/* A semi or anti join needs only the distinct values of its right side, so a DISTINCT may go below the joins there. */
static struct sc_error *visit_existence(struct sc_opt *o, const struct sc_logical *n, const struct sc_logical **ret) {
    const struct sc_logical *children[] = {n->children[0], n->children[1]};
    struct sc_ids refs = {0};
    struct early keys = {0};
    SC_TRY(sc_opt_refs(o, n->join.condition, &refs, NULL));
    for (uint32_t i = 0; i < children[1]->n_out; i++) {
        const struct sc_attr *t = &children[1]->out[i];
        if (!sc_ids_has(&refs, t->id))
            continue;
        if (!sc_opt_is_plain_key(t->type))
            return NULL;
        const struct sc_expr *column = sc_opt_attr(o->a, t);
        SC_TRY_ALLOC(column ? sc_vec_push(o->a, &keys.exprs, column) : NULL);
        SC_TRY_ALLOC(sc_vec_push(o->a, &keys.out, *t));
    }
    uint32_t n_keys = (uint32_t)keys.out.n;
    if (!n_keys)
        return NULL;
    const struct sc_logical *distinct = sc_opt_aggregate(o, children[1], keys.exprs.v, keys.out.v, n_keys, n_keys);
    SC_TRY_ALLOC(distinct);
    SC_TRY(visit(o, distinct, NULL, &children[1]));
    if (children[1] != distinct)
        SC_TRY_ALLOC(*ret = sc_opt_with_children(o, n, children));
    return NULL;
}

static struct sc_error *visit(struct sc_opt *o, const struct sc_logical *n, void *ctx, const struct sc_logical **ret) {
    (void)ctx;
    *ret = n;
    if (n->op == SC_L_JOIN && (n->join.type == SC_JOIN_SEMI || n->join.type == SC_JOIN_ANTI)) return visit_existence(o, n, ret);
    if (n->op != SC_L_AGGREGATE) return NULL;
    const struct sc_logical *join = n->children[0];
    while (sc_opt_passes_on(join)) join = join->children[0];
    if (join->op != SC_L_JOIN) return NULL;
    bool inner = join->join.type == SC_JOIN_INNER;
    if (inner || join->join.type == SC_JOIN_RIGHT) SC_TRY(try_side(o, n, join, 0, ret));
    if (*ret == n && (inner || join->join.type == SC_JOIN_LEFT)) SC_TRY(try_side(o, n, join, 1, ret));
    return NULL;
}

struct sc_error *sc_opt_eager_aggregate(struct sc_opt *o, const struct sc_logical *in, const struct sc_logical **ret) {
    return sc_opt_map_plan(o, in, visit, NULL, ret);
}
