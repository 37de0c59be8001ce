/* PowerIterationClustering (Lin and Cohen, 2010): a truncated power iteration of the row-normalized affinity matrix
 * embeds the vertices in one dimension, where k-means separates them. An iteration is a join and an aggregation. */
#include <math.h>

#include "clustering.h"

#define KMEANS_ITERATIONS 20

enum { DATA, K, MAX_ITERATIONS, INIT_MODE, SOURCE, DESTINATION, WEIGHT };

struct embedding {
    struct sc_ml_call *c;
    int64_t max_iterations;
    bool starts_with_degrees;
    struct sc_plan_input edges;  /* src, dst, w in both directions */
    struct sc_dataframe *values; /* id, degree, x, previous */
    double norm, change, n_vertices;
};

static struct sc_error *read_column(struct sc_ml_call *c, const struct sc_plan_input *in, struct sc_str name,
                                    bool is_id, sc_tree_expr *ret) {
    struct sc_ml_column column;
    const char *text = sc_arena_str(c->p->a, name).p;
    SC_TRY_ALLOC(text);
    SC_TRY(sc_ml_column(c, in, text, is_id ? SC_ML_ANY : SC_ML_NUMBER, &column));
    if (is_id && !sc_type_is_integral(column.field->type))
        return sc_ml_input_error(c, "the column %s must have integer IDs", text);
    *ret = is_id ? sc_tree_cast(c->p, column.x, sc_type_of(SC_T_LONG)) : column.x;
    return NULL;
}

static struct sc_error *read_edges(struct sc_ml_call *c, const struct sc_ml_result *args, struct sc_plan_input *ret) {
    static const char both_ways[] =
        "SELECT inline(array(struct(s AS src, d AS dst, w), struct(d AS src, s AS dst, w))) "
        "FROM t0 AS t(s, d, w) WHERE (s = d AND w >= 0) IS NOT TRUE";
    static const char check[] =
        "SELECT count(*), count_if((src IS NOT NULL AND w >= 0 AND w < double('inf')) IS NOT TRUE) FROM t0";
    struct sc_df_planner *p = c->p;
    struct sc_plan_input in;
    struct sc_plan_rows counts;
    sc_tree_expr columns[] = {NULL, NULL, sc_tree_double(p, 1)};
    SC_TRY(sc_plan_analyze(p, args[DATA].frame, &in));
    for (int i = SOURCE; i <= WEIGHT; i++)
        if (i != WEIGHT || args[i].value.v.s.n)
            SC_TRY(read_column(c, &in, args[i].value.v.s, i != WEIGHT, &columns[i - SOURCE]));
    SC_TRY(sc_job_cache(p, SC_QUERY(p, both_ways, sc_tree_project(p, in.rel, columns, SC_COUNTOF(columns))), ret));
    SC_TRY(sc_plan_collect(p, SC_QUERY(p, check, ret->rel), &counts));
    if (counts.v[0][1].i)
        return sc_ml_data_error(c, "an edge has a null ID, or a weight that is null, negative or not finite");
    return counts.v[0][0].i ? NULL : sc_ml_data_error(c, "there are no edges between different vertices");
}

static const struct sc_ast_rel *next_values(struct embedding *m, struct sc_df_planner *p,
                                            const struct sc_ast_rel *last) {
    static const char start[] = "SELECT src AS id, sum(w) AS degree, if(:a, sum(w), xxhash64(src) / 9.3e18) AS x, "
                                "0d AS previous FROM t0 GROUP BY src";
    static const char step[] =
        "SELECT id, degree, if(degree > 0, total / degree, 0d) / :a AS x, x / :a AS previous FROM t1 JOIN "
        "(SELECT src, sum(w * x) AS total FROM t0 JOIN t1 ON dst = id GROUP BY src) ON src = id";
    if (!last)
        return sc_job_query(p, start, SC_TABLES(m->edges.rel), SC_TREE_ARGS(sc_tree_bool(p, m->starts_with_degrees)));
    return sc_job_query(p, step, SC_TABLES(m->edges.rel, last), SC_TREE_ARGS(sc_tree_double(p, m->norm)));
}

static struct sc_error *iterate(struct embedding *m, struct sc_df_planner *p) {
    static const char measure[] = "SELECT any_value(norm), sum(abs(try_divide(x, norm) - previous)), count(*) "
                                  "FROM t0 CROSS JOIN (SELECT sum(abs(x)) AS norm FROM t0)";
    struct sc_plan_input values = {0};
    struct sc_plan_rows rows;
    if (m->values)
        SC_TRY(sc_plan_use(p, m->values, &values));
    SC_TRY(sc_clustering_advance(p, next_values(m, p, values.rel), &m->values));
    SC_TRY(sc_plan_use(p, m->values, &values));
    SC_TRY(sc_plan_collect(p, SC_QUERY(p, measure, values.rel), &rows));
    m->norm = rows.v[0][0].f;
    m->change = rows.v[0][1].f;
    m->n_vertices = (double)rows.v[0][2].i;
    if (!(m->norm > 0 && m->norm < INFINITY))
        return sc_ml_failure(m->c, "the weights are all zero, or too large");
    return NULL;
}

/* Stops when the change no longer changes: the clusters have converged within, but not yet with each other. */
static struct sc_error *embed(void *arg) {
    struct embedding *m = arg;
    sc_shared_unref(m->values);
    m->values = NULL;
    for (int64_t iteration = 0; iteration <= m->max_iterations; iteration++) {
        const double previous = m->change;
        struct sc_df_planner inner;
        sc_job_scope(m->c->p, &inner);
        struct sc_error *e = iterate(m, &inner);
        sc_planner_end(&inner);
        SC_TRY(e);
        if (iteration > 1 && fabs(m->change - previous) < fmax(1e-5 / m->n_vertices, 1e-8))
            break;
    }
    return NULL;
}

static struct sc_error *cluster_vertices(struct embedding *m, uint32_t k, const struct sc_ast_rel **ret) {
    /* Rounding hides the order of the additions from the hashes that choose the first centers. */
    static const char points_sql[] = "SELECT id, array(double(float(x / :a - 1))) AS point FROM t0";
    struct sc_df_planner *p = m->c->p;
    struct sc_plan_input values, points, rows;
    struct sc_ml_column point;
    struct sc_kmeans job = {k, .size = 1, .n_init_steps = 2, .max_iterations = KMEANS_ITERATIONS};
    SC_TRY(sc_plan_use(p, m->values, &values));
    const sc_tree_expr mean = sc_tree_double(p, m->norm / m->n_vertices);
    SC_TRY(sc_plan_analyze(p, sc_job_query(p, points_sql, SC_TABLES(values.rel), &mean, 1), &points));
    SC_TRY(sc_ml_column(m->c, &points, "point", SC_ML_FEATURES, &point));
    const sc_tree_expr row[] = {sc_tree_alias(p, point.x, SC_STR("features")),
                                sc_tree_alias(p, sc_tree_double(p, 1), SC_STR("weight")),
                                sc_tree_alias(p, sc_tree_double(p, 0), SC_STR("label"))};
    SC_TRY(sc_job_cache(p, sc_tree_project(p, points.rel, row, SC_COUNTOF(row)), &rows));
    SC_TRY(sc_kmeans_run(m->c, rows.rel, p->a, &job));
    const sc_tree_expr cluster = sc_tree_alias(p, sc_centers_expr(m->c, &job.centers, point.x), SC_STR("cluster"));
    *ret = sc_tree_project(p, points.rel, SC_TREE_ARGS(sc_tree_column(p, &points, 0), cluster));
    return sc_tree_error(p);
}

static struct sc_error *assign_clusters(struct sc_ml_call *helper, struct sc_ml_object *self,
                                        const struct sc_ml_result *args, uint32_t n_args, struct sc_ml_result *ret) {
    (void)self;
    (void)n_args;
    static const struct sc_ml_class for_errors = {.name = "clustering.PowerIterationClustering"};
    struct sc_ml_call c = {helper->p, &for_errors, helper->params};
    const struct sc_str mode = args[INIT_MODE].value.v.s;
    struct embedding m = {&c, args[MAX_ITERATIONS].value.v.i, sc_str_eqc(mode, "degree")};
    if (args[K].value.v.i < 2 || m.max_iterations < 0 || !(m.starts_with_degrees || sc_str_eqc(mode, "random")))
        return sc_ml_input_error(&c, "k must be at least 2, maxIter at least 0, and initMode random or degree");
    SC_TRY(read_edges(&c, args, &m.edges));
    struct sc_error *e = sc_clustering_restarting(embed, &m);
    if (!e)
        e = cluster_vertices(&m, (uint32_t)args[K].value.v.i, &ret->frame);
    sc_shared_unref(m.values);
    return e;
}

const struct sc_ml_method sc_ml_power_iteration_assign = {"powerIterationClusteringAssignClusters", "tiissss",
                                                          assign_clusters};
