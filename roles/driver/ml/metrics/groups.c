/* Sums of vectors by a key, for the silhouette and the analysis of variance. See shared.h. */
#include "shared.h"

struct sc_buf *sc_metrics_groups_model(struct sc_buf *b, const struct sc_metrics_groups *g) {
    sc_put_array(b, &g->shape, 1, sizeof g->shape);
    sc_metrics_numbers(b, g->keys, g->n);
    return sc_metrics_numbers(b, g->sums, g->sums ? g->n * g->stride : 0);
}

struct sc_error *sc_metrics_groups(struct sc_ml_call *c, const struct sc_ast_rel *rows, struct sc_metrics_groups *g) {
    struct sc_df_planner *p = c->p;
    *g = (struct sc_metrics_groups){g->shape, .stride = (size_t)g->shape.size + SC_GROUP_VECTOR};
    const size_t n_max = SC_MIN(SC_ML_CLASSES_MAX, SC_NATIVE_FOLD_MAX / g->stride);
    struct sc_plan_rows keys;
    SC_TRY(sc_plan_collect(p,
                           sc_job_query(p, "SELECT DISTINCT key FROM t0 ORDER BY key LIMIT :a", &rows, 1,
                                        SC_TREE_ARGS(sc_tree_int(p, (int32_t)n_max + 1))),
                           &keys));
    if (keys.n > n_max)
        return sc_ml_data_error(c, "there are more than %zu classes or clusters, the limit for vectors of size %u",
                                n_max, g->shape.size);
    g->n = keys.n;
    double *sums = SC_NEW_N(p->a, double, g->n * g->stride);
    SC_TRY_ALLOC(sums);
    SC_TRY_ALLOC(g->keys = SC_NEW_N(p->a, double, g->n));
    for (size_t i = 0; i < g->n; i++)
        g->keys[i] = keys.v[i][0].f;
    struct sc_buf *model = sc_metrics_groups_model(&(struct sc_buf){0}, g);
    g->sums = sums;
    return sc_job_fold(p, &sc_native_group_sums, model, rows, sums, g->n * g->stride);
}
