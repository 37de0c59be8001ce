/* The native functions of linear models and naive Bayes. Each takes the model that sc_linear_put writes. */
#ifndef SC_ML_LINEAR_H
#define SC_ML_LINEAR_H

#include "family.h"
#include "roles/common/native/native.h"

struct sc_linear_header {
    uint32_t kind; /* of the function's own enum */
    uint32_t n_features;
    uint32_t n_rows; /* of coefficients */
    uint32_t n_intercepts;
    double scale, epsilon;
    struct sc_glm glm;
};

struct sc_linear_model {
    struct sc_linear_header h;
    const double *coefficients; /* n_rows by n_features */
    const double *intercepts;
};

void sc_linear_put(struct sc_buf *b, const struct sc_linear_model *m);
struct sc_error *sc_linear_load(struct sc_arena *a, struct sc_reader *r, const void **ret_model);

/* ---- loss.c ---- */

enum sc_linear_loss_kind {
    SC_LOSS_LOGISTIC,
    SC_LOSS_MULTINOMIAL,
    SC_LOSS_HINGE,
    SC_LOSS_SQUARED, /* of label / scale */
    SC_LOSS_HUBER,
    SC_LOSS_WEIBULL, /* a fourth column is the censor */
};
/* A fold of (features, weight, label): the weighted sums of the loss's derivatives by the coefficients, by the
 * intercepts and by the scale (Weibull: its logarithm), and then that of the loss. */
extern const struct sc_native sc_linear_loss;

/* ---- occupied.c: these have models of their own, which begin with the size of the vectors as a u32 ---- */

static inline size_t sc_occupied_words(uint32_t size) {
    return ((size_t)size + 31) / 32;
}
/* A fold of (features): words of 32 bits, in which those of the features that are ever nonzero are set; and then 1 if
 * a vector is null or has another size. */
extern const struct sc_native sc_linear_occupied;
/* A scalar of (features), whose model goes on with an array of those words: a sparse vector of the features set. */
extern const struct sc_native sc_linear_narrow;

/* ---- gram.c ---- */

enum sc_linear_gram_kind { SC_GRAM_LABELS, SC_GRAM_GLM_START, SC_GRAM_GLM_STEP };
/* A fold of (features, weight, label, [offset, ...]): the upper triangle of the weighted Gram matrix of the rows
 * (features, 1, response), with the response and the weight of an IRLS step. A model without features ignores them. */
extern const struct sc_native sc_linear_gram;

/* ---- score.c ---- */

enum sc_linear_score_kind {
    SC_SCORE_MARGIN,     /* a double */
    SC_SCORE_MEAN,       /* a double: the inverse link of the margin */
    SC_SCORE_QUANTILES,  /* exp(margin) for each intercept, with one row of coefficients */
    SC_SCORE_BINARY,     /* (-margin, margin) */
    SC_SCORE_CLASSES,    /* a margin for each row of coefficients, as are those below */
    SC_SCORE_COUNTS,     /* features must not be negative */
    SC_SCORE_COMPLEMENT, /* the same, and the margins become log probabilities */
    SC_SCORE_BERNOULLI,  /* features must be 0 or 1 */
    SC_SCORE_GAUSSIAN,   /* each class has two rows: means and inverse variances */
};
/* Scalars of (features) and of (features, offset). */
extern const struct sc_native sc_linear_score, sc_linear_offset_score;
/* A fold of (features, weight, label) with the checks of a kind above: for each of n_intercepts classes the weighted
 * sums of the features; for SC_SCORE_GAUSSIAN they are followed by those of their squares. */
extern const struct sc_native sc_bayes_sums;

/* ---- deviance.c: of (features, weight, label, offset, prediction) ---- */

enum sc_glm_sum {
    SC_GLM_COUNT,
    SC_GLM_WEIGHT,
    SC_GLM_RESPONSE, /* weight * (label - offset) */
    SC_GLM_DEVIANCE,
    SC_GLM_PEARSON,        /* squared residuals */
    SC_GLM_NULL_DEVIANCE,  /* of the model's one intercept */
    SC_GLM_LOG_LIKELIHOOD, /* with `scale` as the dispersion; Gaussian: only the logarithms of the weights */
    SC_GLM_SUMS
};
extern const struct sc_native sc_glm_sums;

enum sc_glm_residual_kind { SC_RESIDUAL_DEVIANCE, SC_RESIDUAL_PEARSON, SC_RESIDUAL_WORKING, SC_RESIDUAL_RESPONSE };
extern const struct sc_native sc_glm_residual;

#endif
