/* What linear models share: their state, attributes and saved data, and their training. Threading and lifetimes are
 * those of core/ml.h. */
#ifndef SC_ML_LINEAR_MODEL_H
#define SC_ML_LINEAR_MODEL_H

#include "roles/common/ml/linear/linear.h"
#include "roles/driver/ml/core/persist.h"
#include "roles/driver/ml/core/training.h"
#include "roles/driver/ml/metrics/summary.h"
#include "solver.h"

#define SC_ML_CLASS(symbol) extern const struct sc_ml_class symbol;
#include "classes.def"
#undef SC_ML_CLASS

/* ---- model.c ---- */

#define SC_LINEAR_COEFFICIENTS_MAX ((size_t)1 << 26)

struct sc_linear { /* the state of a model */
    uint32_t n_features, n_rows;
    uint32_t n_classes; /* 0: a regressor */
    bool is_multinomial;
    bool is_compressed;   /* clients get sparse coefficients where those are smaller, as they do from Spark */
    double *coefficients; /* n_rows by n_features */
    double *intercepts;   /* n_rows, right after the coefficients */
    double scale;
};

/* Zeros in `a`, with the scale 1. ML_INVALID_DATA beyond the limit above. */
struct sc_error *sc_linear_new(struct sc_ml_call *c, struct sc_arena *a, uint32_t n_rows, uint32_t n_features,
                               struct sc_linear **ret);
/* The same as the state of `model`, which also gets its toString. */
struct sc_error *sc_linear_init(struct sc_ml_call *c, struct sc_ml_object *model, uint32_t n_classes, uint32_t n_rows,
                                uint32_t n_features, struct sc_linear **ret);
struct sc_linear_model sc_linear_view(const struct sc_linear *m, uint32_t kind);
/* The product of the first row of coefficients and a user's vector. */
struct sc_error *sc_linear_margin(struct sc_ml_call *c, const struct sc_linear *m, const struct sc_value *features,
                                  double *ret);
/* These are dense or sparse as Spark's are. */
struct sc_ml_value sc_linear_intercept_vector(struct sc_arena *a, const struct sc_linear *m);
struct sc_ml_value sc_linear_coefficients(struct sc_arena *a, const struct sc_linear *m);
struct sc_ml_value sc_linear_coefficient_matrix(struct sc_arena *a, const struct sc_linear *m);

/* The parts of the classes. Saved data is "coefficients", "intercept" and, if there is one, "scale". */
extern const struct sc_ml_class sc_linear_base; /* coefficients, intercept, scale */
struct sc_error *sc_linear_predictor(struct sc_ml_call *c, struct sc_ml_object *model, struct sc_ml_predictor *ret);
struct sc_error *sc_linear_save(struct sc_ml_call *c, const struct sc_linear *m, bool has_scale);
struct sc_error *sc_linear_read(struct sc_ml_call *c, struct sc_ml_object *model, uint32_t n_classes, bool has_scale);

/* ---- narrow.c ---- */

/* sc_ml_training for sc_linear_minimize. With `may_narrow`, wide rows may lose the features that are always zero, which
 * is only right if their coefficients start at 0 and have no bounds. */
struct sc_error *sc_linear_training(struct sc_ml_call *c, const struct sc_plan_input *data, enum sc_ml_labels labels,
                                    bool may_narrow, struct sc_ml_training *ret);

/* ---- objective.c ---- */

/* Penalized empirical risk. The solver sees features that are scaled to unit variance, and centered if there is an
 * intercept; this changes its steps but not the optimum. */
struct sc_linear_objective {
    const struct sc_ml_training *training;
    enum sc_linear_loss_kind loss;
    double l1, l2;
    bool standardization; /* the penalty applies to the scaled coefficients */
    bool fit_intercept;
    double label_scale; /* of the squared loss, which has no variable for the intercept */
    double epsilon;     /* of the Huber loss */
    /* Of the coefficients and of the intercepts, in the units of the model; NULL: none. */
    const double *lower[2], *upper[2];
};
/* Reads maxIter and tol. The intercepts of `m` are those to start with. */
struct sc_error *sc_linear_minimize(struct sc_ml_call *c, const struct sc_linear_objective *o, struct sc_linear *m,
                                    struct sc_ml_history *ret);

/* ---- least_squares.c ---- */

#define SC_NORMAL_FEATURES_MAX 4096u

struct sc_least_squares {
    const struct sc_ast_rel *rows; /* for sc_linear_gram */
    const double *std;             /* of the features, to tell the constant ones exactly */
    bool is_label_constant;        /* the same; false if it is unknown */
    bool fit_intercept, standardize_features, standardize_label;
    double reg_param, elastic_net;
    int64_t max_iterations; /* of the quasi-Newton method, for an L1 penalty or a singular system */
    double tolerance;
};
struct sc_linear_fit { /* lies in c->p->a */
    /* The diagonal of the inverse of A'WA, with the intercept last; NULL unless the equations were solved directly. */
    const double *inverse_diagonal;
    struct sc_ml_history history;
};
/* Weighted least squares by the normal equations. `gram` describes the response, and may be a view of `m`. */
struct sc_error *sc_least_squares(struct sc_ml_call *c, const struct sc_least_squares *problem,
                                  const struct sc_linear_model *gram, struct sc_linear *m, struct sc_linear_fit *ret);
/* Iteratively reweighted least squares, with the rows, intercept and penalty of `problem`. */
struct sc_error *sc_irls(struct sc_ml_call *c, const struct sc_least_squares *problem, const struct sc_glm *glm,
                         struct sc_linear *m, struct sc_linear_fit *ret, int32_t *ret_iterations);

/* ---- summary.c, glm.c ---- */

/* The summary of a LinearRegressionModel or, with `glm`, of a GeneralizedLinearRegressionModel. `fit` is NULL unless
 * `data` is the training set. The planner holds *ret. */
struct sc_error *sc_linear_summarize(struct sc_ml_call *c, struct sc_ml_object *model, const struct sc_glm *glm,
                                     const struct sc_plan_input *data, const struct sc_linear_fit *fit,
                                     struct sc_ml_object **ret);
/* The method "evaluate" of those, given its argument. */
struct sc_error *sc_linear_evaluate(struct sc_ml_call *c, struct sc_ml_object *model, const struct sc_glm *glm,
                                    const struct sc_ast_rel *frame, struct sc_ml_result *ret);
/* The column offsetCol, or else 0. */
struct sc_error *sc_glm_offset(struct sc_ml_call *c, const struct sc_plan_input *in, sc_tree_expr *ret);
const char *sc_glm_family_name(const struct sc_glm *glm);

#endif
