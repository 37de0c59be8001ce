/* Training ALS. The ratings are grouped once by user and once by item, eight bytes each, and cached. Half an iteration
 * sends the factors of one side to the executors and receives those of the other. */
#include "als.h"

#include <math.h>

#include "roles/common/functions/math/jvm_random.h"

#define PARTITION_RATINGS ((uint64_t)1 << 22)

static struct sc_error *read_ratings(struct sc_ml_call *c, const struct sc_plan_input *data, struct sc_plan_input *ret,
                                     uint64_t *ret_count) {
    struct sc_df_planner *p = c->p;
    struct sc_ml_column rating = {sc_tree_double(p, 1)};
    struct sc_plan_rows count;
    sc_tree_expr user, item;
    SC_TRY(sc_als_id_column(c, data, SC_ALS_USERS, &user));
    SC_TRY(sc_als_id_column(c, data, SC_ALS_ITEMS, &item));
    if (*sc_ml_string(c, "ratingCol"))
        SC_TRY(sc_ml_param_column(c, data, "ratingCol", SC_ML_NUMBER, &rating));
    const sc_tree_expr row[] = {sc_tree_alias(p, user, SC_STR("u")), sc_tree_alias(p, item, SC_STR("i")),
                                sc_tree_alias(p, sc_tree_cast(p, rating.x, sc_type_of(SC_T_FLOAT)), SC_STR("r"))};
    SC_TRY(sc_job_cache(p, sc_tree_project(p, data->rel, row, SC_COUNTOF(row)), ret));
    SC_TRY(sc_plan_collect(p, SC_QUERY(p, "SELECT count(*) FROM t0", ret->rel), &count));
    *ret_count = (uint64_t)count.v[0][0].i;
    return *ret_count ? NULL : sc_ml_data_error(c, "there are no ratings");
}

/* A row for each ID of a side. Its entries are sorted so that sums do not depend on the order of the input. */
static struct sc_error *group_ratings(struct sc_df_planner *p, const struct sc_plan_input *ratings, uint64_t count,
                                      enum sc_als_role role, struct sc_als_side other, struct sc_plan_input *ret) {
    static const char sql[] = "SELECT id, sort_array(collect_list(e)) AS entries FROM t0 AS t(id, e) GROUP BY id";
    struct sc_buf ids = {0};
    other.rank = 0;
    sc_als_side_put(&ids, &other);
    const sc_tree_expr entry =
        sc_job_scalar(p, &sc_als_entry, &ids, sc_type_of(SC_T_LONG),
                      SC_TREE_ARGS(sc_tree_column(p, ratings, !role), sc_tree_column(p, ratings, 2)));
    const struct sc_ast_rel *rows =
        SC_QUERY(p, sql, sc_tree_project(p, ratings->rel, SC_TREE_ARGS(sc_tree_column(p, ratings, role), entry)));
    SC_TRY(sc_als_distribute(p, rows, count / PARTITION_RATINGS, &rows));
    return sc_job_cache(p, rows, ret);
}

/* Each factor is a random unit vector that depends only on the seed and its ID. */
static void randomize(const struct sc_als_side *side, uint64_t seed, bool is_nonnegative) {
    for (size_t j = 0; j < side->n; j++) {
        struct sc_jvm_random random = sc_java_random((int64_t)sc_mix64(sc_mix64(seed) + (uint32_t)side->ids[j]));
        float *factor = side->factors + j * side->rank, square = 0;
        for (size_t i = 0; i < side->rank; i++) {
            factor[i] = (float)sc_jvm_next_gaussian(&random);
            factor[i] = is_nonnegative ? fabsf(factor[i]) : factor[i];
            square += factor[i] * factor[i];
        }
        for (size_t i = 0; i < side->rank; i++)
            factor[i] /= sqrtf(square);
    }
}

static struct sc_error *solve_side(struct sc_ml_call *c, struct sc_df_planner *p, const struct sc_als_problem *problem,
                                   const struct sc_plan_input *groups, const struct sc_als_side *side) {
    struct sc_buf bytes = {0};
    SC_TRY(sc_als_problem_put(p->a, &bytes, problem));
    return sc_als_read_factors(c, p, sc_job_map(p, &sc_als_solve, &bytes, groups->rel, "id INT, features ARRAY<FLOAT>"),
                               side);
}

static struct sc_error *fit(struct sc_ml_call *c, const struct sc_plan_input *data, struct sc_ml_object *model) {
    static const char *const ids_sql[] = {"SELECT DISTINCT u FROM t0 ORDER BY 1",
                                          "SELECT DISTINCT i FROM t0 ORDER BY 1"};
    struct sc_als_problem problem = {.is_implicit = sc_ml_bool(c, "implicitPrefs"),
                                     .is_nonnegative = sc_ml_bool(c, "nonnegative"),
                                     .regularization = sc_ml_double(c, "regParam"),
                                     .alpha = sc_ml_double(c, "alpha")};
    const int64_t n_iterations = sc_ml_int(c, "maxIter");
    struct sc_plan_input ratings, groups[2];
    uint64_t count;
    struct sc_als_side *sides = SC_NEW_N(&model->shared.mem, struct sc_als_side, 2);
    SC_TRY_ALLOC(model->state = sides);
    SC_TRY(read_ratings(c, data, &ratings, &count));
    for (enum sc_als_role role = SC_ALS_USERS; role <= SC_ALS_ITEMS; role++) {
        const struct sc_ast_rel *ids = SC_QUERY(c->p, ids_sql[role], ratings.rel);
        SC_TRY(sc_als_read_ids(c, model, ids, sc_ml_int(c, "rank"), &sides[role]));
        if (role == SC_ALS_USERS || !n_iterations)
            randomize(&sides[role], (uint64_t)sc_ml_int(c, "seed") * 2 + role, problem.is_nonnegative);
    }
    for (enum sc_als_role role = SC_ALS_USERS; role <= SC_ALS_ITEMS; role++)
        SC_TRY(group_ratings(c->p, &ratings, count, role, sides[!role], &groups[role]));
    for (int64_t half = 0; half < 2 * n_iterations; half++) {
        const enum sc_als_role role = half % 2 ? SC_ALS_USERS : SC_ALS_ITEMS;
        struct sc_df_planner inner;
        problem.fixed = sides[!role];
        sc_job_scope(c->p, &inner);
        struct sc_error *e = solve_side(c, &inner, &problem, &groups[role], &sides[role]);
        sc_planner_end(&inner);
        SC_TRY(e);
    }
    return sc_als_publish(model);
}

const struct sc_ml_class sc_ml_als = {"recommendation.ALS", &sc_ml_als_model, fit};
