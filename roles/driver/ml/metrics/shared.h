/* Private: what the files of this directory share. Threading and lifetimes are those of core/ml.h. */
#ifndef SC_ML_METRICS_SHARED_H
#define SC_ML_METRICS_SHARED_H

#include "roles/common/ml/metrics/natives.h"
#include "roles/driver/ml/core/training.h"

/* ---- shared.c ---- */

#define SC_METRICS_DOUBLE sc_type_of(SC_T_DOUBLE)
/* A temporary model of sc_numbers_load. */
struct sc_buf *sc_metrics_numbers(struct sc_buf *b, const double *v, size_t n);
#define SC_METRICS_PAIR(x, y) sc_metrics_numbers(&(struct sc_buf){0}, (const double[]){(x), (y)}, 2)

/* x, but ML_INVALID_DATA where it is null. `what` is a phrase: "a label". */
sc_tree_expr sc_metrics_not_null(const struct sc_ml_call *c, sc_tree_expr x, const char *what);
/* A column by its name, which is checked in the same way. */
struct sc_error *sc_metrics_column(struct sc_ml_call *c, const struct sc_plan_input *in, const char *name,
                                   enum sc_ml_need need, sc_tree_expr *ret);
sc_tree_expr sc_metrics_element(struct sc_df_planner *p, sc_tree_expr vector, sc_tree_expr index);
/* A projection whose columns have these names, which are separated by spaces. */
const struct sc_ast_rel *sc_metrics_select(struct sc_df_planner *p, const struct sc_ast_rel *from, const char *names,
                                           const sc_tree_expr *items, size_t n);
#define SC_METRICS_SELECT(p, from, names, ...) sc_metrics_select((p), (from), (names), SC_TREE_ARGS(__VA_ARGS__))
/* The n doubles of a query with one row. A null is an error that reports an empty input. */
struct sc_error *sc_metrics_read(struct sc_ml_call *c, const struct sc_ast_rel *query, double *out, uint32_t n);
struct sc_error *sc_metrics_no_rows(const struct sc_ml_call *c);

/* ---- groups.c ---- */

struct sc_metrics_groups {
    struct sc_metric_groups shape;
    size_t n, stride;
    double *keys, *sums; /* sums: `stride` for each group, as sc_native_group_sums makes them */
};
/* `rows` has the columns vector, key and weight, and is read twice. The caller sets g->shape. */
struct sc_error *sc_metrics_groups(struct sc_ml_call *c, const struct sc_ast_rel *rows, struct sc_metrics_groups *g);
/* The model of the folds of groups. */
struct sc_buf *sc_metrics_groups_model(struct sc_buf *b, const struct sc_metrics_groups *g);

/* ---- multiclass.c ---- */

struct sc_metrics_class { /* sums of weights */
    double label, actual, true_positives, false_positives;
};
struct sc_metrics_confusion {
    size_t n;
    struct sc_metrics_class *classes; /* those that occur as labels, ascending */
    double total;
};
enum sc_metrics_measure { SC_MEASURE_RECALL, SC_MEASURE_PRECISION, SC_MEASURE_FALSE_POSITIVE_RATE, SC_MEASURE_F };

/* `rows` has the doubles prediction, label and weight. The result lies in `a`. */
struct sc_error *sc_metrics_confusion(struct sc_ml_call *c, const struct sc_ast_rel *rows, struct sc_arena *a,
                                      struct sc_metrics_confusion *ret);
double sc_metrics_of_class(const struct sc_metrics_confusion *m, size_t i, enum sc_metrics_measure measure,
                           double beta);
/* The mean over the classes, weighted by their frequency. The accuracy is that of the recall. */
double sc_metrics_weighted(const struct sc_metrics_confusion *m, enum sc_metrics_measure measure, double beta);

/* ---- binary.c ---- */

/* From the doubles score, label and weight to the points of the curves: position (from 1), threshold, fpr, recall and
 * precision. Unless n_bins is 0, they are thinned out to fewer than twice that many. *ret NULL: no rows. */
struct sc_error *sc_metrics_curve(struct sc_ml_call *c, const struct sc_ast_rel *rows, int64_t n_bins,
                                  const struct sc_ast_rel **ret);
struct sc_error *sc_metrics_area(struct sc_ml_call *c, const struct sc_ast_rel *curve, bool is_roc, double *ret);

/* ---- predictor.c ---- */

struct sc_metrics_outputs { /* names of columns; empty: left out */
    const char *raw, *probability, *prediction;
};
struct sc_metrics_outputs sc_metrics_outputs(const struct sc_ml_call *c);
/* sc_ml_predict with other names. */
struct sc_error *sc_metrics_predict(struct sc_ml_call *c, struct sc_ml_object *model, const struct sc_plan_input *in,
                                    struct sc_metrics_outputs names, const struct sc_ast_rel **ret,
                                    uint32_t *ret_n_classes);

#endif
