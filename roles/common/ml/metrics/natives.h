/* The native functions of predictions, evaluators and statistics. Each comment states the columns, the model and the
 * result. Arrays in models are those of sc_put_array. */
#ifndef SC_ML_METRICS_NATIVES_H
#define SC_ML_METRICS_NATIVES_H

#include "roles/common/native/native.h"

/* A model that is one array of doubles. */
struct sc_metric_numbers {
    size_t n;
    const double *v;
};
struct sc_error *sc_numbers_load(struct sc_arena *a, struct sc_reader *r, const void **ret);
/* The same for one or two of them; a missing one is 0. */
struct sc_error *sc_numbers_load_pair(struct sc_arena *a, struct sc_reader *r, const void **ret_doubles);

/* The position of x in an ascending array, or n. NaN is the greatest value, as in SQL. */
size_t sc_numbers_find(const double *v, size_t n, double x);

/* ---- prediction.c: scalars of a raw prediction ---- */

extern const struct sc_native sc_native_softmax, sc_native_normalized;
extern const struct sc_native sc_native_logistic;   /* model: {scale} */
extern const struct sc_native sc_native_best_class; /* model: the thresholds to divide by, or an empty array */

/* ---- evaluation.c: scalars ---- */

/* A boolean. True, or else ML_INVALID_DATA; the model has its operator and its reason, as strings. */
extern const struct sc_native sc_native_require;
extern const struct sc_native sc_native_element;    /* a vector and an index, as a double */
extern const struct sc_native sc_native_residuals;  /* prediction, label: the vector of label, error, prediction */
extern const struct sc_native sc_native_normal_cdf; /* model: {mean, standard deviation} */

enum sc_ranking_metric { SC_RANK_MAP, SC_RANK_MAP_AT_K, SC_RANK_PRECISION, SC_RANK_NDCG, SC_RANK_RECALL };
/* The ranked items and the relevant ones, which are distinct and ascending. Model: {metric, k}. */
extern const struct sc_native sc_native_ranking;

/* ---- groups.c: folds of a vector, its group and a weight ---- */

struct sc_metric_groups { /* the model is this, the ascending keys, and the sums (an empty array for
                             sc_native_group_sums) */
    uint32_t size;
    uint32_t normalizes; /* vectors are scaled to length 1 */
};
/* The sums of a group, which those of its weighted vectors follow. */
enum { SC_GROUP_WEIGHT, SC_GROUP_SQUARED_NORM, SC_GROUP_VECTOR };
extern const struct sc_native sc_native_group_sums;
extern const struct sc_native sc_native_silhouette; /* the weighted sum of the coefficients, and the sum of weights */

/* ---- statistics.c ---- */

/* A fold of vectors: their count, their mean, and the upper triangle of their scatter matrix. Model: {size}. */
extern const struct sc_native sc_native_scatter;
/* A map of a vector and a tag to rows of index, value and tag. Model: {size, is_sparse}. If is_sparse, zeros are left
 * out and each vector has one more row with the index -1. */
extern const struct sc_native sc_native_cells;

/* ---- summarizer.c: scalars around the aggregate of functions/aggregate/agg_vectors.h ---- */

enum sc_summarizer_metric {
    SC_SUMMARIZER_MEAN,
    SC_SUMMARIZER_SUM,
    SC_SUMMARIZER_VARIANCE,
    SC_SUMMARIZER_STD,
    SC_SUMMARIZER_COUNT,
    SC_SUMMARIZER_NONZEROS,
    SC_SUMMARIZER_MAX,
    SC_SUMMARIZER_MIN,
    SC_SUMMARIZER_NORM_L2,
    SC_SUMMARIZER_NORM_L1,
};
extern const struct sc_native sc_native_summarizer_row; /* its argument, from a vector and a weight */
/* From its result to a struct with a field for each metric in the model: a long for the count, or else a vector. */
extern const struct sc_native sc_native_summarizer_metrics;

#endif
