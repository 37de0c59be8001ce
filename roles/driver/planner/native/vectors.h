/* The functions of pyspark.ml.functions, as constructors of tree.h. */
#ifndef SC_ML_FUNCTIONS_H
#define SC_ML_FUNCTIONS_H

#include "job.h"

sc_tree_expr sc_plan_vector_to_array(struct sc_df_planner *p, const sc_tree_expr *args, size_t n);
sc_tree_expr sc_plan_array_to_vector(struct sc_df_planner *p, const sc_tree_expr *args, size_t n);

#endif
