/* Joins that pair each left row with the nearest right rows: the as-of join and nearestByJoin(). */
#include "step.h"

#define RESULTS_MAX 100000

static struct sc_error *join_type(const char *name, uint8_t *ret) {
    struct sc_str type = sc_str_c(name);
    *ret = sc_str_ieqc(type, "inner") ? SC_JOIN_INNER : SC_JOIN_LEFT;
    if (*ret == SC_JOIN_INNER || sc_str_ieqc(type, "left") || sc_str_ieqc(type, "leftouter") ||
        sc_str_ieqc(type, "left_outer"))
        return NULL;
    return SC_ERR(NEAREST_JOIN_TYPE, {"joinType", name}, {"supported", "'INNER', 'LEFT OUTER'"});
}

/* LATERAL (the `count` rows of the right side that satisfy `where` and come first by `rank`). */
static struct sc_ast_rel *best_rows(struct sc_df_planner *p, const struct sc_ast_rel *right, sc_tree_expr where,
                                    struct sc_ast_sort rank, int32_t count) {
    const struct sc_str name = SC_STR("nearest by: rank");
    const struct sc_ast_rel *r = sc_tree_filter(p, right, where);
    r = sc_tree_project(p, r, SC_TREE_ARGS(sc_tree_star(p), sc_tree_alias(p, rank.expr, name)));
    rank.expr = sc_tree_named(p, name);
    r = sc_tree_limit(p, sc_tree_sort(p, sc_tree_filter(p, r, SC_CALL(p, "isnotnull", rank.expr)), &rank, 1), count);
    struct sc_ast_expr *others = sc_tree_node(p, SC_A_STAR, NULL, 0);
    struct sc_ast_more *more = SC_TREE_NEW(p, struct sc_ast_more, 1);
    if (!others || !more || !rank.expr)
        return NULL;
    *more = (struct sc_ast_more){.n_except = 1, .except = &rank.expr->name};
    others->more = more;
    struct sc_ast_rel *lateral = sc_tree_project(p, r, SC_TREE_ARGS(others));
    if (lateral)
        lateral->lateral = true;
    return lateral;
}

struct sc_error *sc_plan_nearest_by(struct sc_df_planner *p, const Connect__NearestByJoin *m,
                                    const struct sc_ast_rel **ret) {
    struct sc_ast_rel r = {.kind = SC_R_JOIN};
    struct sc_ast_sort rank = {.desc = sc_str_ieqc(sc_str_c(m->direction), "similarity")};
    if (m->num_results < 1 || m->num_results > RESULTS_MAX)
        return SC_ERR(NEAREST_RESULTS, {"numResults", SC_F("%d", m->num_results)}, {"min", "1"},
                      {"max", SC_F("%d", RESULTS_MAX)});
    if (!rank.desc && !sc_str_ieqc(sc_str_c(m->direction), "distance"))
        return sc_plan_invalid("the direction of nearestByJoin() is neither distance nor similarity");
    if (!sc_plan_allows_cross_joins(p))
        return SC_ERR(NEAREST_CROSS_JOIN, {NULL, NULL});
    SC_TRY(join_type(m->join_type, &r.join.type));
    SC_TRY(sc_plan_tree(p, m->left, &r.join.left));
    SC_TRY(sc_plan_tree(p, m->right, &r.join.right));
    SC_TRY(sc_plan_expr(p, m->ranking_expression, &rank.expr));
    rank.nulls_last = rank.desc;
    r.join.right = best_rows(p, r.join.right, NULL, rank, m->num_results);
    *ret = sc_tree_rel(p, r);
    return NULL;
}

static sc_tree_expr both(struct sc_df_planner *p, sc_tree_expr x, sc_tree_expr y) {
    return x ? SC_CALL(p, "and", x, y) : y;
}

static struct sc_error *as_of_condition(struct sc_df_planner *p, const Connect__AsOfJoin *m, struct sc_ast_rel *r) {
    if (m->join_expr)
        return sc_plan_expr(p, m->join_expr, &r->join.on);
    if (m->n_using_columns && !sc_plan_name_sides(p, r))
        return sc_plan_invalid("an as-of join by column names is inside a correlated subquery");
    for (size_t i = 0; i < m->n_using_columns; i++) {
        sc_tree_expr key = sc_tree_named(p, sc_str_c(m->using_columns[i]));
        r->join.on =
            both(p, r->join.on,
                 SC_CALL(p, "=", sc_plan_of_side(p, key, r->join.left), sc_plan_of_side(p, key, r->join.right)));
    }
    return NULL;
}

struct sc_error *sc_plan_as_of_join(struct sc_df_planner *p, const Connect__AsOfJoin *m,
                                    const struct sc_ast_rel **ret) {
    struct sc_ast_rel r = {.kind = SC_R_JOIN};
    struct sc_str direction = sc_str_c(m->direction);
    bool nearest = sc_str_ieqc(direction, "nearest");
    bool forward = sc_str_ieqc(direction, "forward");
    sc_tree_expr *times;
    if (!nearest && !forward && !sc_str_ieqc(direction, "backward"))
        return sc_plan_invalid("the direction of an as-of join is not backward, forward or nearest");
    SC_TRY(join_type(m->join_type, &r.join.type));
    SC_TRY(sc_plan_tree(p, m->left, &r.join.left));
    SC_TRY(sc_plan_tree(p, m->right, &r.join.right));
    SC_TRY(sc_plan_exprs(p, (Connect__Expression *const[]){m->left_as_of, m->right_as_of}, 2, &times));
    SC_TRY(as_of_condition(p, m, &r));
    sc_tree_expr distance = SC_TEMPLATE(p, "CASE WHEN :a > :b THEN :a - :b ELSE :b - :a END", times[0], times[1]);
    if (m->tolerance) {
        sc_tree_expr tolerance;
        SC_TRY(sc_plan_expr(p, m->tolerance, &tolerance));
        r.join.on = both(p, r.join.on, SC_CALL(p, m->allow_exact_matches ? "<=" : "<", distance, tolerance));
    }
    if (nearest) {
        sc_tree_expr where =
            m->allow_exact_matches ? r.join.on : both(p, r.join.on, SC_CALL(p, "!=", times[0], times[1]));
        r.join.right = best_rows(p, r.join.right, where, (struct sc_ast_sort){.expr = distance}, 1);
        r.join.on = NULL;
    } else {
        r.join.match = SC_CALL(p, m->allow_exact_matches ? ">=" : ">", times[forward], times[!forward]);
    }
    *ret = sc_tree_rel(p, r);
    return NULL;
}
