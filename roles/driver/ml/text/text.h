/* The operators for text and categorical features that others are made of, and what this directory's files share.
 * Threading and lifetimes are those of core/ml.h. */
#ifndef SC_ML_TEXT_H
#define SC_ML_TEXT_H

#include "roles/common/ml/text/text.h"
#include "roles/driver/ml/core/attributes.h"
#include "roles/driver/ml/core/persist.h"
#include "roles/driver/ml/core/training.h"

extern const struct sc_ml_class sc_ml_string_indexer, sc_ml_string_indexer_model;

/* ---- shared.c ---- */

struct sc_ml_words {
    uint32_t n;
    struct sc_str *v;
};
/* Copies an ARRAY<STRING> into `a`. */
struct sc_error *sc_ml_words_of(struct sc_arena *a, const struct sc_value *array, struct sc_ml_words *ret);
/* The first column of a query, in `a`. */
struct sc_error *sc_ml_collect_words(struct sc_df_planner *p, const struct sc_ast_rel *rel, struct sc_arena *a,
                                     struct sc_ml_words *ret);

/* A scalar native of one argument. Frees the model. */
sc_tree_expr sc_ml_apply(struct sc_df_planner *p, const struct sc_native *f, struct sc_buf model,
                         const char *returns_ddl, sc_tree_expr x);
/* The result of `transform`: the input with x as outputCol. */
struct sc_error *sc_ml_append_output(struct sc_ml_call *c, const struct sc_plan_input *in, sc_tree_expr x,
                                     struct sc_str metadata, const struct sc_ast_rel **ret);
/* The same for vectors of a known size. */
struct sc_error *sc_ml_append_vectors(struct sc_ml_call *c, const struct sc_plan_input *in, sc_tree_expr x,
                                      uint32_t size, const struct sc_ast_rel **ret);
/* SELECT x AS v FROM in */
const struct sc_ast_rel *sc_ml_select_values(struct sc_df_planner *p, const struct sc_plan_input *in, sc_tree_expr x);
/* (i, v, extra): a row for each row of the input and each of n >= 1 values of one type, whose position is i. */
const struct sc_ast_rel *sc_ml_unpivot(struct sc_df_planner *p, const struct sc_plan_input *in,
                                       const sc_tree_expr *values, size_t n, sc_tree_expr extra);
/* Exactly n partitions: by the value of the column `key`, which is below n, or in turn if that is NULL. */
const struct sc_ast_rel *sc_ml_partition(struct sc_df_planner *p, const struct sc_ast_rel *rel, uint32_t n,
                                         const char *key);

/* A model for a helper function: it has no parameters but its uid. The planner holds it. */
struct sc_error *sc_ml_blank_object(struct sc_df_planner *p, const struct sc_ml_class *cls, const char *uid,
                                    struct sc_ml_object **ret);
struct sc_error *sc_ml_return_object(struct sc_df_planner *p, struct sc_ml_object *o, struct sc_ml_result *ret);
/* PREFIX_ and 12 random hexadecimal digits, in p->a; "" with a noted error if there is no memory. */
const char *sc_ml_unique_name(struct sc_df_planner *p, const char *prefix);

#endif
