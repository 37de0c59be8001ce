/* ALS and its model, whose state is two struct sc_als_side. Threading and lifetimes are those of core/ml.h. */
#ifndef SC_ML_ALS_H
#define SC_ML_ALS_H

#include "roles/common/ml/recommendation/als.h"
#include "roles/driver/ml/core/columns.h"

enum sc_als_role { SC_ALS_USERS, SC_ALS_ITEMS };

extern const struct sc_ml_class sc_ml_als, sc_ml_als_model;

/* ---- model.c ---- */

/* The column userCol or itemCol, checked and cast to INT. */
struct sc_error *sc_als_id_column(struct sc_ml_call *c, const struct sc_plan_input *in, enum sc_als_role role,
                                  sc_tree_expr *ret);
/* Makes a side in the model from ascending IDs, which are the first column of `rows`. Its factors are zeros. */
struct sc_error *sc_als_read_ids(struct sc_ml_call *c, struct sc_ml_object *model, const struct sc_ast_rel *rows,
                                 int64_t rank, struct sc_als_side *ret);
/* Overwrites the side's factors with those in rows of an ID and an ARRAY<FLOAT>. */
struct sc_error *sc_als_read_factors(struct sc_ml_call *c, struct sc_df_planner *p, const struct sc_ast_rel *rows,
                                     const struct sc_als_side *side);
/* In enough partitions for every core, and in at least n_min. The column `id` is the key. */
struct sc_error *sc_als_distribute(struct sc_df_planner *p, const struct sc_ast_rel *rows, uint64_t n_min,
                                   const struct sc_ast_rel **ret);
struct sc_error *sc_als_publish(struct sc_ml_object *model); /* sets the attributes */

#endif
