/* INTERSECT ALL and EXCEPT ALL: equal rows of both sides are counted by grouping, then each comes out as often as it should.
 *
 * Copies are made by joins with short ranges, one for each digit of the number of copies (base 16, highest first): a row that
 * stands for n copies becomes up to 16 rows that stand for at most `unit` of them, until each stands for one. So a row that
 * comes once costs a few comparisons, and none can come more than 16^10 times. */
#include "relation.h"

#define BASE 16
#define UNIT_MAX (INT64_C(1) << 36) /* 16^9 */

static const struct sc_expr *whole(struct sc_an *an, int64_t v) { return sc_expr_literal(an->a, sc_type_of(SC_T_LONG), (struct sc_value){.i = v}); }

/* Arithmetic on counts, which never overflow. */
static const struct sc_expr *op(struct sc_an *an, enum sc_fn fn, const struct sc_expr *x, const struct sc_expr *y) {
    struct sc_expr *e = x && y ? sc_expr_call2(an->a, fn, sc_type_of(fn == SC_F_LT || fn == SC_F_GT ? SC_T_BOOLEAN : SC_T_LONG), x, y) : NULL;
    if (e) e->mode = SC_LEGACY;
    return e;
}

/* The child's first n columns and further ones made by `more`. */
static struct sc_error *append(struct sc_an *an, const struct sc_logical *child, uint32_t n, const struct sc_expr *const *more, uint32_t n_more,
                               const struct sc_logical **ret) {
    const struct sc_expr **exprs = SC_NEW_N(an->a, const struct sc_expr *, (size_t)n + n_more);
    struct sc_attr *out = SC_NEW_N(an->a, struct sc_attr, (size_t)n + n_more);
    if (!exprs || !out) return sc_error_no_memory();
    for (uint32_t i = 0; i < n + n_more; i++) {
        exprs[i] = i < n ? sc_an_column(an, &child->out[i]) : more[i - n];
        SC_TRY_ALLOC(exprs[i]);
        out[i] = i < n ? child->out[i] : sc_an_attr(an, SC_STR("copies"), sc_type_of(SC_T_LONG), false);
    }
    return sc_an_project(an, child, exprs, out, n + n_more, ret);
}

/* Each distinct row with the number of times that it is in either side. */
static struct sc_error *count_rows(struct sc_an *an, const struct sc_source *in, uint32_t n, const struct sc_logical **ret) {
    struct sc_source sides[2];
    for (int i = 0; i < 2; i++) {
        const struct sc_expr *ones[] = {whole(an, i == 0), whole(an, i == 1)};
        sides[i].n = n + 2;
        SC_TRY(append(an, in[i].plan, n, ones, 2, &sides[i].plan));
    }
    const struct sc_logical *all;
    SC_TRY(sc_an_unite(an, sides, 2, &all));
    struct sc_grouping g = {.an = an};
    for (uint32_t i = 0; i < n + 2; i++) {
        const struct sc_expr *e = sc_an_column(an, &all->out[i]);
        SC_TRY_ALLOC(e);
        if (i >= n) SC_TRY_ALLOC(e = sc_expr_call(an->a, SC_F_SUM, sc_type_of(SC_T_LONG), &e, 1));
        struct sc_attr a = i < n ? all->out[i] : sc_an_attr(an, SC_STR("copies"), e->type, e->nullable);
        if (!sc_vec_push(an->a, &g.exprs, e) || !sc_vec_push(an->a, &g.out, a)) return sc_error_no_memory();
    }
    g.n_groups = n;
    return sc_an_aggregate(&g, all, ret);
}

/* Splits rows that stand for up to 16 × unit copies into rows that stand for up to `unit`; the count is the last column. */
static struct sc_error *split(struct sc_an *an, const struct sc_logical *child, uint32_t n, int64_t unit, const struct sc_logical **ret) {
    struct sc_attr id = sc_an_attr(an, SC_STR("id"), sc_type_of(SC_T_LONG), false);
    struct sc_logical *range = sc_an_node(an, SC_L_RANGE, NULL, 0, &id, 1);
    SC_TRY_ALLOC(range);
    range->range.end = BASE;
    range->range.step = 1;
    const struct sc_expr *copies = sc_an_column(an, &child->out[n]), *taken = op(an, SC_F_MUL, sc_an_column(an, &id), whole(an, unit));
    const struct sc_expr *more = op(an, SC_F_LT, taken, copies), *rest = op(an, SC_F_LEAST, op(an, SC_F_SUB, copies, taken), whole(an, unit));
    if (!more || !rest) return sc_error_no_memory();
    const struct sc_logical *joined;
    SC_TRY(sc_an_join_on(an, SC_JOIN_INNER, child, range, more, &joined));
    return append(an, joined, n, &rest, 1, ret);
}

struct sc_error *sc_an_multiset(struct sc_an *an, bool except, const struct sc_source *in, const struct sc_logical **ret) {
    uint32_t n = in[0].n;
    const struct sc_logical *plan;
    SC_TRY(count_rows(an, in, n, &plan));
    const struct sc_expr *copies = op(an, except ? SC_F_SUB : SC_F_LEAST, sc_an_column(an, &plan->out[n]), sc_an_column(an, &plan->out[n + 1]));
    SC_TRY(append(an, plan, n, &copies, 1, &plan));
    const struct sc_expr *some = op(an, SC_F_GT, sc_an_column(an, &plan->out[n]), whole(an, 0));
    SC_TRY_ALLOC(some);
    SC_TRY(sc_an_filter(an, plan, some, &plan));
    for (int64_t unit = UNIT_MAX; unit; unit /= BASE) SC_TRY(split(an, plan, n, unit, &plan));
    return append(an, plan, n, NULL, 0, ret);
}
