/* The classes of the numeric and vector features, and what they share. Threading and lifetimes are those of
 * core/ml.h. */
#ifndef SC_DRIVER_ML_FEATURE_H
#define SC_DRIVER_ML_FEATURE_H

#include "roles/common/ml/feature/feature.h"
#include "roles/driver/ml/core/attributes.h"
#include "roles/driver/ml/core/persist.h"
#include "roles/driver/ml/core/training.h"

#define SC_ML_CLASS(symbol) extern const struct sc_ml_class symbol;
#include "classes.def"
#undef SC_ML_CLASS

#define SC_FEATURE_NAMES_MAX (1 << 22) /* features that a result's metadata describes one by one */

/* ---- transforming ---- */

enum sc_feature_invalid sc_feature_handle_invalid(const struct sc_ml_call *c);
/* A scalar that returns a vector, or for sc_feature_bucket a double. Fails as tree.h does. */
sc_tree_expr sc_feature_call(struct sc_ml_call *c, const struct sc_native *f, struct sc_feature_model m,
                             const sc_tree_expr *args, size_t n);
/* Adds outputCol = f(inputCol), with vectors of that size: -1 if it is unknown, or that of the input. */
#define SC_FEATURE_INPUT_SIZE (-2)
struct sc_error *sc_feature_transform(struct sc_ml_call *c, const struct sc_plan_input *in, const struct sc_native *f,
                                      struct sc_feature_model m, int64_t size, const struct sc_ast_rel **ret);
struct sc_str sc_feature_size_json(struct sc_df_planner *p, int64_t size); /* empty if it is negative */
/* The rows in which none of these columns is null or NaN. */
struct sc_error *sc_feature_drop_missing(struct sc_ml_call *c, const struct sc_plan_input *in,
                                         const struct sc_str *names, uint32_t n, struct sc_plan_input *ret);
/* As sc_ml_append, but a column replaces one of the same name. */
struct sc_error *sc_feature_replace(struct sc_ml_call *c, const struct sc_plan_input *in,
                                    const struct sc_ml_output *columns, uint32_t n, struct sc_plan_input *ret);
/* The input with the columns, as the result of `transform`. */
struct sc_error *sc_feature_append(struct sc_ml_call *c, const struct sc_plan_input *in,
                                   const struct sc_ml_output *columns, uint32_t n, const struct sc_ast_rel **ret);

/* ---- fitting ---- */

/* The column of vectors that a parameter names, alone. */
struct sc_error *sc_feature_vectors(struct sc_ml_call *c, const struct sc_plan_input *data, const char *param,
                                    const struct sc_ast_rel **ret);
struct sc_error *sc_feature_summarize(struct sc_ml_call *c, const struct sc_plan_input *data, const char *param,
                                      struct sc_ml_statistics *ret);
/* Runs a map over inputCol, after setting m->size. The result has the columns feature and value. */
struct sc_error *sc_feature_pairs(struct sc_ml_call *c, const struct sc_plan_input *data, const struct sc_native *f,
                                  struct sc_feature_model *m, const struct sc_ast_rel **ret);
/* The values of aggregate expressions over all rows, in c->p->a. */
struct sc_error *sc_feature_aggregate(struct sc_ml_call *c, const struct sc_plan_input *data,
                                      const struct sc_tree_list *aggregates, const struct sc_value **ret);
sc_tree_expr sc_feature_accuracy(struct sc_ml_call *c); /* relativeError, for approx_percentile */

/* ---- models ---- */

struct sc_feature_state { /* of a model that is saved as one row; all lies in its arena */
    const char *columns_ddl;
    struct sc_ml_value columns[2];
    struct sc_feature_model data;
};
/* Sets model->state. NULL: out of memory. */
struct sc_feature_state *sc_feature_state(struct sc_ml_object *model, const char *columns_ddl);
struct sc_error *sc_feature_save(struct sc_ml_call *c, struct sc_ml_object *model);
/* Sets toString to the class, the uid and these details. */
SC_PRINTF(2, 3) struct sc_error *sc_feature_describe(struct sc_ml_object *model, const char *details, ...);
/* Parts of the details, in c->p->a. */
const char *sc_feature_column_counts(struct sc_ml_call *c);
const char *sc_feature_number(struct sc_ml_call *c, double x); /* as the JVM prints it */
const char *sc_feature_flag(const struct sc_ml_call *c, const char *param);
/* printf into c->p->a. Out of memory is noted in c->p, and the result is then empty. */
SC_PRINTF(2, 3) struct sc_str sc_feature_text(struct sc_ml_call *c, const char *format, ...);

#endif
