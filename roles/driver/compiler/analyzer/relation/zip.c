/* DataFrame.zip: two chains of projections over equal relations become one chain over the left relation. Each
 * projection also passes on what the other side has made, or still needs. */
#include "relation.h"

/* Projects `exprs` as `out`, followed by the columns of `carried`. */
static struct sc_error *project(struct sc_an *an, const struct sc_expr *const *exprs, const struct sc_logical *out,
                                const struct sc_logical *carried, const struct sc_logical **plan) {
    uint32_t n = out->n_out + carried->n_out;
    const struct sc_expr **all = SC_NEW_N(an->a, const struct sc_expr *, n);
    struct sc_attr *attrs = SC_NEW_N(an->a, struct sc_attr, n);
    if (!all || !attrs)
        return sc_error_no_memory();
    for (uint32_t i = 0; i < n; i++) {
        attrs[i] = i < out->n_out ? out->out[i] : carried->out[i - out->n_out];
        SC_TRY_ALLOC(all[i] = i < out->n_out ? exprs[i] : sc_an_column(an, &attrs[i]));
    }
    return sc_an_project(an, *plan, all, attrs, n, plan);
}

static struct sc_error *replay(struct sc_an *an, const struct sc_logical *chain, const struct sc_logical *carried,
                               const struct sc_logical **plan) {
    if (chain->op != SC_L_PROJECT)
        return NULL;
    SC_TRY(replay(an, chain->children[0], carried, plan));
    return project(an, chain->exprs.exprs, chain, carried, plan);
}

/* The left base's columns, also under the ids of the right one's. */
static struct sc_error *share_base(struct sc_an *an, const struct sc_logical *left, const struct sc_logical *right,
                                   const struct sc_logical **ret) {
    const struct sc_expr **exprs = SC_NEW_N(an->a, const struct sc_expr *, left->n_out);
    SC_TRY_ALLOC(exprs);
    if (left->n_out != right->n_out)
        return SC_ERR(ZIP_NOT_MERGEABLE, {NULL, NULL});
    for (uint32_t i = 0; i < left->n_out; i++) {
        if (!sc_type_eq(left->out[i].type, right->out[i].type))
            return SC_ERR(ZIP_NOT_MERGEABLE, {NULL, NULL});
        SC_TRY_ALLOC(exprs[i] = sc_an_column(an, &left->out[i]));
    }
    *ret = left;
    return project(an, exprs, right, left, ret);
}

struct sc_error *sc_an_zip(struct sc_an *an, const struct sc_around *around, const struct sc_ast_rel *r,
                           struct sc_source *ret) {
    struct sc_source left;
    struct sc_source right;
    size_t first_input = an->inputs.n;
    SC_TRY(sc_an_relation(an, around, r->join.left, &left));
    size_t after_left = an->inputs.n;
    SC_TRY(sc_an_relation(an, around, r->join.right, &right));
    const struct sc_logical *left_base = sc_logical_below_projections(left.plan);
    const struct sc_logical *right_base = sc_logical_below_projections(right.plan);
    /* As in Spark Connect, the sides' own columns (left.a) no longer resolve, unless the left side is the base. */
    an->inputs.n = left.plan == left_base ? after_left : first_input;
    *ret = (struct sc_source){.n = left.n + right.n};
    SC_TRY_ALLOC(ret->cols = SC_NEW_N(an->a, struct sc_column, ret->n));
    for (uint32_t i = 0; i < ret->n; i++)
        ret->cols[i] = i < left.n ? left.cols[i] : right.cols[i - left.n];
    SC_TRY(share_base(an, left_base, right_base, &ret->plan));
    SC_TRY(replay(an, left.plan, right_base, &ret->plan));
    return replay(an, right.plan, left.plan, &ret->plan);
}
