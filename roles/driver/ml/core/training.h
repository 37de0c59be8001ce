/* Training sets: validated, summarized and cached. Threading and lifetimes are those of ml.h. */
#ifndef SC_ML_TRAINING_H
#define SC_ML_TRAINING_H

#include "columns.h"

#define SC_ML_CLASSES_MAX 100000u

/* Of a column of vectors, as Spark's Summarizer computes them: rows of weight 0 do not count, and variances are
 * unbiased. Arrays have `size` values and lie in c->p->a. NaN and infinities propagate to all but min and max. */
struct sc_ml_statistics {
    uint32_t size;
    uint64_t count;
    double weight_sum, weight_square_sum;
    double *mean, *variance, *std, *min, *max, *nonzeros, *norm_l1, *norm_l2;
};
/* `rows` has two columns: a vector and a weight. ML_INVALID_DATA if there are no rows, or vectors differ in size or are
 * null. */
struct sc_error *sc_ml_summarize(struct sc_ml_call *c, const struct sc_ast_rel *rows, struct sc_ml_statistics *ret);
/* The size of the first vector of the first column; ML_INVALID_DATA if there is none. */
struct sc_error *sc_ml_first_size(struct sc_ml_call *c, const struct sc_ast_rel *rows, uint32_t *ret);

enum sc_ml_labels {
    SC_ML_UNLABELED,   /* the label is 0 */
    SC_ML_REAL_LABELS, /* finite */
    SC_ML_CLASS_LABELS /* integers from 0, below the number of classes that the column's metadata specifies */
};

struct sc_ml_training {
    /* Cached, by the user or here: features VECTOR, weight DOUBLE, label DOUBLE and then the extra columns. Nothing in
     * the first three is null, NaN or infinite, no weight is negative, and all vectors have one size. Natives should
     * still check sizes: a lost partition is computed again from a source that may have changed. */
    struct sc_plan_input rows;
    struct sc_ml_statistics features;
    const struct sc_field *features_field, *label_field; /* of the input; the second is NULL without labels */
    double label_mean, label_variance;                   /* weighted; unbiased */
    uint32_t n_classes;          /* SC_ML_CLASS_LABELS: by the metadata, or else the greatest label + 1 */
    const double *class_weights; /* the sum of the weights of each */
    uint32_t n_features;         /* of the user's vectors */
    /* If `rows` and `features` have only some of those: the user's index of each, ascending. Else NULL. */
    const uint32_t *kept_features;
};
/* Reads featuresCol, labelCol and, if the class has it, weightCol. ML_INVALID_DATA names what is wrong with the rows,
 * or that there are none of positive weight. */
struct sc_error *sc_ml_training(struct sc_ml_call *c, const struct sc_plan_input *data, enum sc_ml_labels labels,
                                const sc_tree_expr *extra, size_t n_extra, struct sc_ml_training *ret);
/* The same in two steps. After the first, only the fields and the rows are set, and these are not validated. */
struct sc_error *sc_ml_training_rows(struct sc_ml_call *c, const struct sc_plan_input *data, enum sc_ml_labels labels,
                                     const sc_tree_expr *extra, size_t n_extra, struct sc_ml_training *ret);
struct sc_error *sc_ml_training_summarize(struct sc_ml_call *c, enum sc_ml_labels labels, struct sc_ml_training *t);

#endif
