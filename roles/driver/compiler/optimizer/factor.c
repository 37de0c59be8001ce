/* ExtractCommonConjuncts: what all branches of an OR require can be pushed down, or become the key of a join.
 *
 *   Filter (a AND b) OR (a AND c)               ->   Filter a AND (b OR c)
 *   Join a = b OR (a IS NULL AND b IS NULL)     ->   Join a <=> b */
#include "make.h"

static const struct sc_expr *factor(struct sc_opt *o, const struct sc_expr *e, void *unused) {
    (void)unused;
    if (!sc_expr_is_call(e, SC_F_OR))
        return e;
    const struct sc_exprs all = sc_disjuncts_of(o, e);
    struct sc_exprs *branches = SC_MAKE_N(o, struct sc_exprs, all.n), common = {0}, rest = {0};
    for (size_t i = 0; branches && i < all.n; i++)
        branches[i] = sc_conjuncts_of(o, all.v[i]);
    for (size_t k = 0; branches && k < branches[0].n; k++) {
        const struct sc_expr *x = branches[0].v[k];
        bool is_common = !sc_opt_has_subquery(x) && sc_expr_is_safe(x);
        for (size_t i = 1; i < all.n && is_common; i++)
            is_common = sc_opt_contains(&branches[i], x);
        if (is_common)
            sc_exprs_add(o, &common, x);
    }
    if (!branches || !common.n || o->error)
        return e;
    for (size_t i = 0; i < all.n; i++) {
        struct sc_exprs own = {0};
        for (size_t k = 0; k < branches[i].n; k++)
            if (!sc_opt_contains(&common, branches[i].v[k]))
                sc_exprs_add(o, &own, branches[i].v[k]);
        if (!own.n) /* the common part implies this branch */
            return sc_make_condition(o, &common);
        sc_exprs_add(o, &rest, sc_make_condition(o, &own));
    }
    sc_exprs_add(o, &common, sc_make_junction(o, SC_F_OR, &rest));
    return sc_make_condition(o, &common);
}

static bool is_pair(const struct sc_expr *e, enum sc_fn fn) {
    return sc_expr_is_call(e, fn) && e->n_args == 2;
}

static bool tests_null(const struct sc_expr *test, const struct sc_expr *e) {
    const bool widens = e->kind == SC_X_CAST && sc_opt_widens(e->args[0]->type, e->type);
    return sc_expr_is_call(test, SC_F_IS_NULL) &&
           (sc_expr_eq(test->args[0], e) || (widens && sc_expr_eq(test->args[0], e->args[0])));
}

/* Of a conjunct, for which null and false are the same. */
static const struct sc_expr *null_safe(struct sc_opt *o, const struct sc_expr *e) {
    if (!is_pair(e, SC_F_OR) || !sc_expr_is_deterministic(e) || sc_opt_has_subquery(e))
        return e;
    const uint32_t at = is_pair(e->args[1], SC_F_EQ);
    const struct sc_expr *equal = e->args[at], *nulls = e->args[!at];
    if (!is_pair(equal, SC_F_EQ) || !is_pair(nulls, SC_F_AND) || !sc_expr_is_safe(equal))
        return e;
    const uint32_t first = tests_null(nulls->args[1], equal->args[0]);
    const bool are_both_null =
        tests_null(nulls->args[first], equal->args[0]) && tests_null(nulls->args[!first], equal->args[1]);
    return are_both_null ? sc_make_test(o, SC_F_EQ_NULL, equal->args[0], equal->args[1]) : e;
}

static const struct sc_expr *null_safe_conjuncts(struct sc_opt *o, const struct sc_expr *e, void *unused) {
    const struct sc_exprs all = sc_conjuncts_of(o, e);
    bool has_changed = false;
    (void)unused;
    for (size_t i = 0; i < all.n; i++) {
        const struct sc_expr *was = all.v[i];
        has_changed |= (all.v[i] = null_safe(o, was)) != was;
    }
    return has_changed ? sc_make_condition(o, &all) : e;
}

const struct sc_logical *sc_opt_extract_common_conjuncts(struct sc_opt *o, const struct sc_logical *n) {
    if (n->op != SC_L_FILTER && n->op != SC_L_JOIN)
        return n;
    n = sc_make_mapped(o, n, factor, NULL);
    return sc_opt_compares_nulls(n) ? n : sc_make_with_exprs(o, n, null_safe_conjuncts, NULL);
}
