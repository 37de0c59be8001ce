/* ExtractCommonConjuncts: (a AND b) OR (a AND c) is a AND (b OR c), which lets a be pushed down or become a join's key.
 * Likewise a = b OR (a IS NULL AND b IS NULL) as a condition is a <=> b. */
#include "optimizer.h"

struct branch {
    struct sc_exprs conjuncts;
};

static const struct sc_expr *factor(struct sc_arena *a, const struct sc_expr *e, void *ctx) {
    (void)ctx;
    if (e->kind != SC_X_CALL || e->fn != SC_F_OR) return e;
    struct sc_exprs all = {0}, common = {0}, rest = {0};
    if (!sc_opt_split_or(a, e, &all)) return NULL;
    struct branch *b = SC_NEW_N(a, struct branch, all.n);
    if (!b) return NULL;
    for (size_t i = 0; i < all.n; i++)
        if (!sc_opt_split(a, all.v[i], &b[i].conjuncts)) return NULL;
    for (size_t k = 0; k < b[0].conjuncts.n; k++) {
        const struct sc_expr *x = b[0].conjuncts.v[k];
        bool everywhere = !sc_opt_has_subquery(x) && sc_expr_is_safe(x);
        for (size_t i = 1; i < all.n && everywhere; i++) everywhere = sc_opt_contains(&b[i].conjuncts, x);
        if (everywhere && !sc_vec_push(a, &common, x)) return NULL;
    }
    if (common.n == 0) return e;
    bool implied = false; /* a branch that has nothing but the common part */
    for (size_t i = 0; i < all.n && !implied; i++) {
        struct sc_exprs own = {0};
        for (size_t k = 0; k < b[i].conjuncts.n; k++)
            if (!sc_opt_contains(&common, b[i].conjuncts.v[k]) && !sc_vec_push(a, &own, b[i].conjuncts.v[k])) return NULL;
        const struct sc_expr *x = sc_opt_join_bool(a, SC_F_AND, own.v, own.n);
        if (!x || !sc_vec_push(a, &rest, x)) return NULL;
        implied = own.n == 0;
    }
    if (!implied) {
        const struct sc_expr *x = sc_opt_join_bool(a, SC_F_OR, rest.v, rest.n);
        if (!x || !sc_vec_push(a, &common, x)) return NULL;
    }
    return sc_opt_join_bool(a, SC_F_AND, common.v, common.n);
}

static bool is_call(const struct sc_expr *e, enum sc_fn fn, uint32_t n_args) { return e->kind == SC_X_CALL && e->fn == fn && e->n_args == n_args; }

static bool tests_null(const struct sc_expr *test, const struct sc_expr *e) {
    if (!is_call(test, SC_F_IS_NULL, 1)) return false;
    return sc_expr_eq(test->args[0], e) || (e->kind == SC_X_CAST && sc_opt_widens(e->args[0]->type, e->type) && sc_expr_eq(test->args[0], e->args[0]));
}

/* Of a conjunct, for which null and false are the same. */
static const struct sc_expr *null_safe(struct sc_arena *a, const struct sc_expr *e) {
    if (!is_call(e, SC_F_OR, 2) || !sc_expr_is_deterministic(e) || sc_opt_has_subquery(e)) return e;
    const uint32_t at = is_call(e->args[1], SC_F_EQ, 2);
    const struct sc_expr *equal = e->args[at], *nulls = e->args[!at];
    if (!is_call(equal, SC_F_EQ, 2) || !is_call(nulls, SC_F_AND, 2) || !sc_expr_is_safe(equal)) return e;
    const uint32_t first = tests_null(nulls->args[1], equal->args[0]);
    if (!tests_null(nulls->args[first], equal->args[0]) || !tests_null(nulls->args[!first], equal->args[1])) return e;
    return sc_expr_call(a, SC_F_EQ_NULL, e->type, equal->args, 2);
}

static struct sc_error *factor_expr(struct sc_opt *o, const struct sc_expr *e, void *ctx, const struct sc_expr **ret) {
    const struct sc_logical *n = ctx;
    struct sc_exprs all = {0};
    bool has_changed = false;
    *ret = sc_expr_map(o->a, e, factor, NULL);
    SC_TRY_ALLOC(*ret);
    if (n->op == SC_L_JOIN && (n->join.null_aware || n->join.type == SC_JOIN_ANTI_NULL)) return NULL;
    if (!sc_opt_split(o->a, *ret, &all)) return sc_error_no_memory();
    for (size_t i = 0; i < all.n; i++) {
        const struct sc_expr *was = all.v[i];
        SC_TRY_ALLOC(all.v[i] = null_safe(o->a, was));
        has_changed |= all.v[i] != was;
    }
    if (has_changed) SC_TRY_ALLOC(*ret = sc_opt_join_bool(o->a, SC_F_AND, all.v, all.n));
    return NULL;
}

static struct sc_error *factor_node(struct sc_opt *o, const struct sc_logical *n, void *ctx, const struct sc_logical **ret) {
    (void)ctx;
    *ret = n;
    return n->op == SC_L_FILTER || n->op == SC_L_JOIN ? sc_opt_map_exprs(o, n, factor_expr, (void *)(uintptr_t)n, ret) : NULL;
}

struct sc_error *sc_opt_extract_common_conjuncts(struct sc_opt *o, const struct sc_logical *in, const struct sc_logical **ret) {
    return sc_opt_map_plan(o, in, factor_node, NULL, ret);
}
