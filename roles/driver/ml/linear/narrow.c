/* Training sets without the features that are zero in every row, as most of HashingTF's are.
 *
 * Such a feature has the coefficient 0 and adds nothing to any sum of the solver. But each pass costs every partition
 * time for all features, and the solver keeps some 25 arrays of them. */
#include "model.h"
#include "roles/driver/compiler/excluded.h"

/* With fewer features, or fewer than half of them unused, a second copy of the rows costs more than it saves. */
#define NARROWED_FEATURES_MIN (1U << 15)

static struct sc_error *find_occupied(struct sc_df_planner *p, const struct sc_plan_input *rows, uint32_t size,
                                      uint32_t **ret_words) {
    const size_t n_words = sc_occupied_words(size);
    double *sums = SC_NEW_N(p->a, double, n_words + 1);
    uint32_t *words = SC_NEW_N(p->a, uint32_t, n_words);
    struct sc_buf model = {0};
    if (!sums || !words)
        return sc_error_no_memory();
    sc_put_u32(&model, size);
    SC_TRY(sc_job_fold(p, &sc_linear_occupied, &model,
                       sc_tree_project(p, rows->rel, SC_TREE_ARGS(sc_tree_column(p, rows, 0))), sums, n_words + 1));
    for (size_t i = 0; i < n_words; i++)
        words[i] = (uint32_t)sums[i];
    *ret_words = sums[n_words] == 0 ? words : NULL; /* the summary reports what is wrong with the vectors */
    return NULL;
}

static struct sc_error *cache_narrowed(struct sc_df_planner *p, uint32_t size, const uint32_t *words,
                                       struct sc_plan_input *rows) {
    struct sc_buf model = {0};
    struct sc_tree_list items = {0};
    sc_put_u32(&model, size);
    sc_put_array(&model, words, sc_occupied_words(size), sizeof *words);
    sc_tree_expr features =
        sc_job_scalar(p, &sc_linear_narrow, &model, sc_vector_type(), SC_TREE_ARGS(sc_tree_column(p, rows, 0)));
    sc_tree_add(p, &items, sc_tree_alias(p, features, SC_STR("features")));
    for (uint32_t i = 1; i < rows->schema->n; i++)
        sc_tree_add(p, &items, sc_tree_column(p, rows, i));
    return sc_job_cache(p, sc_tree_project(p, rows->rel, items.v, items.n), rows);
}

static struct sc_error *narrow(struct sc_ml_call *c, struct sc_ml_training *t) {
    uint32_t size = 0;
    uint32_t *words = NULL;
    SC_VEC(uint32_t) kept = {0};
    SC_TRY(sc_ml_first_size(c, t->rows.rel, &size));
    if (size < NARROWED_FEATURES_MIN || size > SC_LINEAR_COEFFICIENTS_MAX)
        return NULL;
    SC_TRY(find_occupied(c->p, &t->rows, size, &words));
    for (uint32_t j = 0; words && j < size; j++)
        if (words[j / 32] >> j % 32 & 1)
            SC_TRY_ALLOC(sc_vec_push(c->p->a, &kept, j));
    if (!kept.n || kept.n > size / 2)
        return NULL;
    t->n_features = size;
    t->kept_features = kept.v;
    return cache_narrowed(c->p, size, words, &t->rows);
}

struct sc_error *sc_linear_training(struct sc_ml_call *c, const struct sc_plan_input *data, enum sc_ml_labels labels,
                                    bool may_narrow, struct sc_ml_training *ret) {
    SC_TRY(sc_ml_training_rows(c, data, labels, NULL, 0, ret));
    if (may_narrow && !sc_excludes(sc_session_conf(c->p->session), SC_OPTIMIZE_NARROW_FEATURES))
        SC_TRY(narrow(c, ret));
    return sc_ml_training_summarize(c, labels, ret);
}
