/* Lateral joins: each row of the left side is joined with what the right side makes of it. A right side that begins
 * with one row can begin with the left side's rows instead.
 *
 *   SELECT * FROM t, LATERAL explode(t.list)
 *
 *   Join of t and (Generate outer(list) over one row)   ->   Generate list over t */
#include "unnest.h"

static bool is_one_row(const struct sc_logical *n) {
    return n->op == SC_L_VALUES && n->values.n_rows == 1 && !n->n_out;
}

/* For an outer join it has one generator, and projections that make nulls of nulls. */
static bool can_graft(const struct sc_logical *n, bool is_outer) {
    uint32_t n_generators = 0;
    for (; !is_one_row(n); n = n->children[0]) {
        if (n->op != SC_L_GENERATE && n->op != SC_L_PROJECT && (n->op != SC_L_FILTER || is_outer))
            return false;
        n_generators += n->op == SC_L_GENERATE;
        for (uint32_t i = 0; is_outer && n->op == SC_L_PROJECT && i < n->n_out; i++) {
            const struct sc_expr *e = n->exprs.exprs[i];
            while (sc_expr_is_call(e, SC_F_FIELD))
                e = e->args[0];
            if (e->kind != SC_X_COLUMN)
                return false;
        }
    }
    return !is_outer || n_generators == 1;
}

/* A column or one of its fields, for a row in which the generator had no element. */
static const struct sc_expr *nullable_path(struct sc_opt *o, const struct sc_expr *e) {
    if (e->kind == SC_X_COLUMN)
        return sc_make_column(o, &(struct sc_attr){e->col, e->name, e->type, true});
    const struct sc_expr *whole = nullable_path(o, e->args[0]);
    return sc_made_expr(o, o->error ? NULL : sc_expr_field(o->a, whole, e->col));
}

static const struct sc_expr *bind(struct sc_opt *o, const struct sc_expr *e, void *left) {
    return sc_unnest_bind(o, *(const struct sc_logical **)left, e);
}

static const struct sc_logical *graft(struct sc_opt *o, const struct sc_logical *n, const struct sc_logical *left,
                                      bool is_outer) {
    if (is_one_row(n))
        return left;
    const struct sc_logical *input = graft(o, n->children[0], left, is_outer);
    struct sc_logical x = *sc_make_with_exprs(o, n, bind, &left);
    if (x.op == SC_L_PROJECT) {
        struct sc_column_list more = {0}; /* what it passes on is there already */
        for (uint32_t i = 0; i < x.n_out; i++) {
            const struct sc_expr *e = x.exprs.exprs[i];
            if (e->kind != SC_X_COLUMN || e->col != x.out[i].id)
                sc_list_put(o, &more, is_outer ? nullable_path(o, e) : e, x.out[i]);
        }
        return sc_make_extended(o, input, &more);
    }
    if (x.op == SC_L_GENERATE && is_outer) {
        x.generate.outer = true;
        x.out = SC_MAKE_N(o, struct sc_attr, n->n_out);
        for (uint32_t i = 0; x.out && i < n->n_out; i++) {
            x.out[i] = n->out[i];
            x.out[i].nullable = true;
        }
    }
    return sc_make_with_children(o, sc_make_node(o, &x), &input);
}

const struct sc_logical *sc_unnest_lateral(struct sc_opt *o, const struct sc_logical *n) {
    const struct sc_logical *left = n->children[0], *right = n->children[1];
    const struct sc_ids outer = sc_plan_outer_of(o, right), ids = sc_output_ids(o, left);
    const bool is_outer = n->join.type == SC_JOIN_LEFT;
    if (!sc_ids_meet(&outer, &ids))
        return n;
    if (can_graft(right, is_outer) && (!is_outer || !n->join.condition))
        return sc_make_shape(o, sc_make_filter(o, graft(o, right, left, is_outer), n->join.condition), n);
    struct sc_unnested r = sc_unnest((struct sc_unnest){o, left}, right);
    if (n->join.condition)
        sc_exprs_add(o, &r.preds, n->join.condition);
    const struct sc_expr *on = sc_unnest_bind(o, left, sc_make_condition(o, &r.preds));
    return sc_make_shape(o, sc_make_join(o, n->join.type, left, r.plan, on), n);
}
