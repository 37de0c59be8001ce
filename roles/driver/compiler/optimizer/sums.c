/* FactorSums: sum(x + 1) is sum(x) + 1 * count(x), so any number of sums that differ by a constant need two functions of x.
 * Only where it leaves fewer functions, and where neither x + 1 nor either sum can overflow: an error stays one. */
#include "roles/common/expr/expr_index.h"
#include "stats.h"

struct sums {
    struct sc_exprs exprs;
    struct sc_hash_index index; /* of exprs */
    SC_VEC(struct sc_attr) out;
    struct sc_exprs last; /* over `out`, one for each of the aggregate's own columns */
    bool any;
};

bool sc_opt_overflows_to_null(const struct sc_expr *call) {
    if ((call->fn != SC_F_SUM && call->fn != SC_F_AVG) || call->mode == SC_ANSI) return false;
    const struct sc_type *t = call->args[0]->type;
    if (t->id == SC_T_DECIMAL) return t->precision + 10u > SC_DECIMAL_MAX; /* else the sum has ten further digits */
    return call->mode == SC_TRY && call->type->id != SC_T_DOUBLE;
}

/* x without casts that only widen it: sums of both are the same, of the same type. */
static const struct sc_expr *narrow(const struct sc_expr *x) {
    while (x->kind == SC_X_CAST && sc_type_is_integral(x->type) && sc_type_is_integral(x->args[0]->type) && x->args[0]->type->id <= x->type->id)
        x = x->args[0];
    return x;
}

static void bounds(const struct sc_opt *o, const struct sc_expr *x, sc_i128 *lo, sc_i128 *hi) {
    if (sc_stats_range(o, x, lo, hi)) return;
    unsigned bits = x->type->id == SC_T_BYTE ? 7 : x->type->id == SC_T_SHORT ? 15 : x->type->id == SC_T_INT ? 31 : 63;
    *hi = ((sc_i128)1 << bits) - 1;
    *lo = -*hi - 1;
}

/* Is e the sum of a column and a constant, far from every limit? */
static bool is_shifted(const struct sc_opt *o, const struct sc_expr *e, const struct sc_expr **ret_x, int64_t *ret_c) {
    if (e->kind != SC_X_AGG || e->fn != SC_F_SUM || e->distinct || e->type->id != SC_T_LONG) return false;
    const struct sc_expr *add = narrow(e->args[0]);
    if (add->kind != SC_X_CALL || (add->fn != SC_F_ADD && add->fn != SC_F_SUB) || !sc_type_is_integral(add->type)) return false;
    bool swap = add->fn == SC_F_ADD && narrow(add->args[0])->kind == SC_X_LITERAL;
    const struct sc_expr *x = narrow(add->args[swap]), *by = narrow(add->args[!swap]);
    sc_i128 c, lo, hi, limit = add->type->id == SC_T_BYTE ? INT8_MAX : add->type->id == SC_T_SHORT ? INT16_MAX : INT32_MAX;
    if (x->kind != SC_X_COLUMN || !sc_type_is_integral(x->type) || by->kind != SC_X_LITERAL || !sc_stats_exact(by->value, by->type, &c)) return false;
    if (add->fn == SC_F_SUB) c = -c;
    bounds(o, x, &lo, &hi);
    if (c < -limit || c > limit || lo < -limit || hi > limit || lo + c < -limit || hi + c > limit) return false;
    *ret_x = x;
    *ret_c = (int64_t)c;
    return true;
}

/* The column of an aggregate function, which is computed once however often it is asked for. */
static struct sc_error *column(struct sc_opt *o, struct sums *s, const struct sc_expr *e, const struct sc_expr **ret) {
    size_t at = sc_expr_find(o->a, &s->index, s->exprs.v, s->exprs.n, e);
    if (at == s->exprs.n) {
        const char *name = sc_expr_sql(o->a, e);
        SC_TRY_ALLOC(name);
        const struct sc_attr t = {o->next_id++, sc_str_c(name), e->type, e->nullable};
        SC_TRY_ALLOC(sc_vec_push(o->a, &s->exprs, e));
        SC_TRY_ALLOC(sc_vec_push(o->a, &s->out, t));
    }
    SC_TRY_ALLOC(*ret = sc_opt_attr(o->a, &s->out.v[at]));
    return NULL;
}

static struct sc_error *over(struct sc_opt *o, const struct sc_expr *like, enum sc_fn fn, const struct sc_expr *x, const struct sc_expr **ret) {
    struct sc_expr *e = sc_expr_call(o->a, fn, sc_type_of(SC_T_LONG), &x, 1);
    SC_TRY_ALLOC(e);
    if (fn == SC_F_SUM) sc_expr_set_mode(e, (enum sc_expr_mode)like->mode);
    e->filter = like->filter;
    e->at = like->at;
    *ret = e;
    return NULL;
}

static struct sc_error *take(struct sc_opt *o, struct sums *s, const struct sc_expr *e) {
    const struct sc_expr *x, *sum, *n, *by;
    int64_t c;
    if (is_shifted(o, e, &x, &c)) {
        const struct sc_type *t = sc_type_of(SC_T_LONG);
        SC_TRY(over(o, e, SC_F_SUM, x, &sum));
        SC_TRY(over(o, e, SC_F_COUNT, x, &n));
        SC_TRY(column(o, s, sum, &sum));
        SC_TRY(column(o, s, n, &n));
        SC_TRY_ALLOC(by = sc_expr_literal(o->a, t, (struct sc_value){.i = c}));
        SC_TRY_ALLOC(n = sc_expr_call2(o->a, SC_F_MUL, t, n, by));
        SC_TRY_ALLOC(e = sc_expr_call2(o->a, SC_F_ADD, t, sum, n));
        s->any = true;
    } else {
        SC_TRY(column(o, s, e, &e));
    }
    SC_TRY_ALLOC(sc_vec_push(o->a, &s->last, e));
    return NULL;
}

static struct sc_error *rewrite(struct sc_opt *o, const struct sc_logical *n, void *ctx, const struct sc_logical **ret) {
    (void)ctx;
    *ret = n;
    uint32_t groups = n->op == SC_L_AGGREGATE ? n->exprs.n_groups : 0;
    if (n->op != SC_L_AGGREGATE || n->n_out < groups + 3) return NULL; /* two functions instead of two are no gain */
    struct sums s = {0};
    double rows;
    SC_TRY(sc_stats_rows(o, n->children[0], &rows)); /* makes the statistics that is_shifted reads */
    for (uint32_t i = 0; i < groups; i++) {
        const struct sc_expr *key = sc_opt_attr(o->a, &n->out[i]);
        SC_TRY_ALLOC(key);
        SC_TRY_ALLOC(sc_vec_push(o->a, &s.exprs, n->exprs.exprs[i]));
        SC_TRY_ALLOC(sc_vec_push(o->a, &s.out, n->out[i]));
        SC_TRY_ALLOC(sc_vec_push(o->a, &s.last, key));
    }
    for (uint32_t i = groups; i < n->n_out; i++) SC_TRY(take(o, &s, n->exprs.exprs[i]));
    if (!s.any || s.exprs.n >= n->n_out) return NULL;
    const struct sc_logical *x = sc_opt_aggregate(o, n->children[0], s.exprs.v, s.out.v, (uint32_t)s.exprs.n, groups);
    SC_TRY_ALLOC(x);
    SC_TRY_ALLOC(*ret = sc_opt_project(o, x, s.last.v, n->out, n->n_out));
    return NULL;
}

struct sc_error *sc_opt_factor_sums(struct sc_opt *o, const struct sc_logical *in, const struct sc_logical **ret) {
    return sc_opt_map_plan(o, in, rewrite, NULL, ret);
}
