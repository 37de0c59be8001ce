/* The pipeline inside an RFormulaModel, and the two stages that exist only there. Threading and lifetimes are those of
 * core/ml.h. */
#ifndef SC_ML_PIPELINE_H
#define SC_ML_PIPELINE_H

#include "text.h"

extern const struct sc_ml_class sc_ml_column_pruner, sc_ml_attribute_rewriter;

struct sc_ml_pipeline {
    struct sc_ml_object *owner; /* holds the stages, and this array */
    SC_VEC(struct sc_ml_object *) stages;
};

struct sc_error *sc_ml_pipeline_add(struct sc_ml_pipeline *pipeline, struct sc_ml_object *stage);
/* Replace *rows by the result of one stage, or of all. */
struct sc_error *sc_ml_stage_apply(struct sc_df_planner *p, struct sc_ml_object *stage, struct sc_plan_input *rows);
struct sc_error *sc_ml_pipeline_apply(struct sc_df_planner *p, const struct sc_ml_pipeline *pipeline,
                                      struct sc_plan_input *rows);
/* As Spark's PipelineModel, in the directory pipelineModel. */
struct sc_error *sc_ml_pipeline_save(struct sc_ml_call *c, const struct sc_ml_pipeline *pipeline);
struct sc_error *sc_ml_pipeline_load(struct sc_ml_call *c, struct sc_ml_pipeline *pipeline);

/* These copy their arguments; the planner holds *ret. The first stage drops columns. The second one replaces strings in
 * the names of a vector's elements: `replacements` has the old and the new one in turn. */
struct sc_error *sc_ml_new_pruner(struct sc_df_planner *p, struct sc_ml_words columns, struct sc_ml_object **ret);
struct sc_error *sc_ml_new_rewriter(struct sc_df_planner *p, struct sc_str column, struct sc_ml_words replacements,
                                    struct sc_ml_object **ret);

#endif
