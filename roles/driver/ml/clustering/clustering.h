/* What the clustering algorithms share. Threading and lifetimes are those of core/ml.h. */
#ifndef SC_ML_CLUSTERING_H
#define SC_ML_CLUSTERING_H

#include "roles/common/ml/clustering/clustering.h"
#include "roles/driver/ml/core/attributes.h"
#include "roles/driver/ml/core/persist.h"
#include "roles/driver/ml/core/training.h"

extern const struct sc_ml_class sc_ml_kmeans, sc_ml_kmeans_model, sc_ml_bisecting_kmeans, sc_ml_bisecting_kmeans_model,
    sc_ml_gaussian_mixture, sc_ml_gaussian_mixture_model, sc_ml_lda, sc_ml_local_lda_model, sc_ml_distributed_lda_model;
extern const struct sc_ml_method sc_ml_power_iteration_assign;

/* ---- common.c ---- */

/* An error unless k clusters with so many doubles each are within the limit. */
struct sc_error *sc_clustering_check_size(struct sc_ml_call *c, uint64_t k, uint64_t each);
/* Sets model->summary, with the attributes that all summaries have, once the model can transform. */
struct sc_error *sc_clustering_summarize(struct sc_ml_call *c, struct sc_ml_object *model,
                                         const struct sc_plan_input *data, int32_t n_iterations);
/* The output column predictionCol. */
struct sc_ml_output sc_clustering_prediction(struct sc_ml_call *c, sc_tree_expr x, uint32_t k);
/* The value of a constant expression, as a method's result. */
struct sc_error *sc_clustering_evaluate(struct sc_ml_call *c, sc_tree_expr x, struct sc_ml_result *ret);
/* The result of a method that returns a small table; `cells` has its values row after row and lies in c->p->a. */
const struct sc_ast_rel *sc_clustering_table(struct sc_ml_call *c, const char *columns_ddl,
                                             const struct sc_ml_value *cells, size_t n_rows);
/* The rows with the vector and matrix types of spark.mllib, which the older layouts have. */
const struct sc_ast_rel *sc_clustering_as_mllib(struct sc_ml_call *c, const struct sc_ast_rel *rows);
/* Writes the finite values of a saved vector, which must have this size. */
struct sc_error *sc_clustering_read_vector(struct sc_ml_call *c, const struct sc_value *v, uint32_t size, double *out);
/* Replaces *state, which is NULL or has a reference, by a checkpoint of `rel`. */
struct sc_error *sc_clustering_advance(struct sc_df_planner *p, const struct sc_ast_rel *rel,
                                       struct sc_dataframe **state);
/* Runs a job that reads its own checkpoints, and starts it again a few times if one is lost. */
struct sc_error *sc_clustering_restarting(struct sc_error *(*run)(void *arg), void *arg);

/* Dense copies of training rows, in c->p->a. */
struct sc_clustering_sample {
    uint32_t n, capacity, size;
    double *values, *weights;
    double last_key;
};
struct sc_error *sc_clustering_sample_init(struct sc_ml_call *c, uint32_t capacity, uint32_t size,
                                           struct sc_clustering_sample *ret);
/* Appends up to `count` distinct rows: uniformly if `centers` has none, else in proportion to their cost. */
struct sc_error *sc_clustering_draw(struct sc_ml_call *c, const struct sc_ast_rel *rows,
                                    const struct sc_centers *centers, uint64_t seed, uint32_t count,
                                    struct sc_clustering_sample *to);
/* Appends the first rows of positive weight. */
struct sc_error *sc_clustering_take(struct sc_ml_call *c, const struct sc_ast_rel *rows,
                                    struct sc_clustering_sample *to);

/* ---- centers.c: for models whose state starts with a struct sc_centers ---- */

void sc_centers_normalize(double *x, size_t size);
bool sc_centers_are_cosine(const struct sc_ml_call *c);
sc_tree_expr sc_centers_expr(struct sc_ml_call *c, const struct sc_centers *m, sc_tree_expr features);
/* Runs sc_centers_step. */
struct sc_error *sc_centers_sum(struct sc_ml_call *c, const struct sc_centers *m, const struct sc_ast_rel *rows,
                                double *sums);
/* Moves a center to the centroid of its sums, unless they are of no rows, and returns the squared length of the move.
 */
double sc_centers_move(const struct sc_centers *m, const double *sums, double *center);
struct sc_error *sc_centers_publish(struct sc_ml_object *model); /* sets the attributes */
struct sc_error *sc_centers_transform(struct sc_ml_call *c, struct sc_ml_object *model, const struct sc_plan_input *in,
                                      const struct sc_ast_rel **ret);
extern const struct sc_ml_method sc_centers_methods[];

/* ---- kmeans.c ---- */

struct sc_kmeans {
    uint32_t k, size, n_init_steps; /* 0 steps: random rows are the first centers */
    int32_t max_iterations;
    bool cosine;
    double tolerance;
    uint64_t seed;
    /* Results. */
    struct sc_centers centers; /* fewer than k if there are fewer distinct rows */
    int32_t n_iterations;
    double cost;
};
/* The centers go to `a`. */
struct sc_error *sc_kmeans_run(struct sc_ml_call *c, const struct sc_ast_rel *rows, struct sc_arena *a,
                               struct sc_kmeans *job);

/* ---- seeding.c ---- */

/* Writes job->k centers for more weighted candidates than that. */
struct sc_error *sc_kmeans_seed(struct sc_ml_call *c, const struct sc_kmeans *job,
                                const struct sc_clustering_sample *candidates, double *out);

/* ---- sequences.c: the random sequences with which Spark's models start ---- */

/* The positions that RDD.takeSample draws with replacement from one partition of n rows, n < count. */
struct sc_error *sc_sequence_sample(struct sc_arena *a, int64_t seed, uint32_t n, uint32_t count, uint32_t *out);
/* Fills a matrix, column by column, with gamma variates of mean 1 and a shape above 1. */
void sc_sequence_gamma(int64_t seed, double shape, size_t rows, size_t columns, double *out);

#endif
