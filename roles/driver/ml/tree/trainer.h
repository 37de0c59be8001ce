/* Private to training: what its files share. Arrays lie in the planner's arena unless noted. */
#ifndef SC_ML_TREE_TRAINER_H
#define SC_ML_TREE_TRAINER_H

#include "model.h"
#include "roles/common/functions/math/jvm_random.h"
#include "roles/driver/ml/core/training.h"

enum sc_dtree_impurity { SC_DTREE_VARIANCE, SC_DTREE_GINI, SC_DTREE_ENTROPY };

/* A tree in training, as executors get it. */
struct sc_dtree_rules {
    SC_VEC(struct sc_dtree_rule) rules;
    SC_VEC(uint8_t) goes_left;
};

struct sc_dtree_trainer {
    struct sc_ml_call *c;
    struct sc_arena *model_arena;
    struct sc_dtree_pass pass; /* the settings that executors need too */
    enum sc_dtree_impurity impurity;
    uint32_t width;                  /* sc_dtree_width */
    uint32_t n_features, n_per_node; /* features */
    double min_rows, min_weight, min_gain;
    size_t pass_size; /* doubles */
    bool prunes;

    /* bins.c */
    uint64_t n_rows; /* without those for validation */
    double weight_sum;
    uint32_t max_bins;
    uint32_t max_unordered; /* features with up to this many categories are split into any two subsets */
    SC_VEC(struct sc_dtree_column) columns;
    SC_VEC(double) thresholds;
    uint32_t *column_of; /* by feature; SC_DTREE_NONE: it has none */
    struct sc_plan_input blocks;

    /* bagging.c */
    double rate;
    struct sc_jvm_random random; /* of the feature subsets */
    SC_VEC(uint64_t) listed_keys;
    struct sc_commons_random well;

    /* grow.c, when boosting */
    SC_VEC(struct sc_dtree_rules) finished;
    uint32_t n_stale_passes;
    bool resends_all; /* margins are lost so often that every pass carries all trees */
};

/* bins.c. `rows` has the columns of sc_dtree_bin, the last of them named held_out. */
struct sc_error *sc_dtree_make_blocks(struct sc_dtree_trainer *t, const struct sc_ast_rel *rows,
                                      const struct sc_field *features);

/* bagging.c */
struct sc_error *sc_dtree_begin_bagging(struct sc_dtree_trainer *t, enum sc_dtree_family family, uint32_t n_trees);
/* How often the next n_trees trees draw each of listed_keys, row after row. */
void sc_dtree_draw_listed(struct sc_dtree_trainer *t, uint32_t n_trees, uint8_t *counts);
void sc_dtree_draw_features(struct sc_dtree_trainer *t, uint32_t *features); /* n_per_node of them */

/* split.c */
struct sc_dtree_split {
    double gain; /* -DBL_MAX: no split is valid */
    double impurity;
    uint32_t column, bound;
    double *parent, *left, *right; /* statistics */
    uint8_t *goes_left;            /* by category */
    /* For the search. */
    bool has_parent;
    double *sum, *rest, *total;
    struct sc_dtree_category *order;
};
struct sc_error *sc_dtree_split_init(const struct sc_dtree_trainer *t, struct sc_arena *a, struct sc_dtree_split *s);
/* `parent` has the node's statistics, or is NULL for a root. */
void sc_dtree_find_split(const struct sc_dtree_trainer *t, const double *histogram, const struct sc_dtree_term *terms,
                         uint32_t n_terms, const double *parent, struct sc_dtree_split *s);
double sc_dtree_impurity(const struct sc_dtree_trainer *t, const double *stats);
double sc_dtree_prediction(const struct sc_dtree_trainer *t, const double *stats);

/* grow.c. Grows the next n trees of the ensemble, whose weights are set, into the model's arena. */
struct sc_error *sc_dtree_grow(struct sc_dtree_trainer *t, struct sc_dtree *trees, uint32_t n);
/* The mean loss of the trees so far on the validation rows. */
struct sc_error *sc_dtree_validate(struct sc_dtree_trainer *t, double *ret);

#endif
