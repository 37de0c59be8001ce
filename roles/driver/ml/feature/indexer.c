/* VectorIndexer. The data of its model is that of sc_feature_index. */
#include "feature.h"

#define COLUMNS_DDL "numFeatures INT, categoryMaps MAP<INT, MAP<DOUBLE, INT>>"

/* The value of categoryMaps. False: out of memory. */
static bool category_maps(struct sc_arena *a, const struct sc_feature_model *m, struct sc_value *ret) {
    size_t n_categorical = 0;
    for (uint32_t i = 0; i < m->size; i++)
        n_categorical += m->indices[i + 1] > m->indices[i];
    struct sc_value *maps = SC_NEW_N(a, struct sc_value, 2 * n_categorical);
    struct sc_value *entries = SC_NEW_N(a, struct sc_value, 2 * m->n_values);
    if (!maps || !entries)
        return false;
    *ret = (struct sc_value){.items = maps};
    for (uint32_t i = 0; i < m->size; i++) {
        uint32_t n = (uint32_t)(m->indices[i + 1] - m->indices[i]);
        if (!n)
            continue;
        maps[ret->n_items++].i = i;
        maps[ret->n_items++] = (struct sc_value){.items = entries, .n_items = 2 * n};
        for (uint32_t k = 0; k < n; k++, entries += 2) {
            entries[0].f = m->values[(uint32_t)m->indices[i] + k];
            entries[1].i = k;
        }
    }
    return true;
}

/* The value of a feature is a list of its categories, in any order, with `stride` items for each. */
struct categories {
    const struct sc_value **by_feature; /* NULL: continuous */
    uint32_t size, stride;
};

static struct sc_error *complete(struct sc_ml_call *c, struct sc_ml_object *model, const struct categories *all) {
    struct sc_arena *a = &model->shared.mem;
    size_t total = 0;
    for (uint32_t i = 0; i < all->size; i++)
        total += all->by_feature[i] ? all->by_feature[i]->n_items / all->stride : 0;
    if (total > SC_FEATURE_VALUES_MAX)
        return sc_ml_data_error(c, "there are more than %u categories. Lower maxCategories", SC_FEATURE_VALUES_MAX);
    struct sc_feature_state *state = sc_feature_state(model, COLUMNS_DDL);
    int32_t *offsets = SC_NEW_N(a, int32_t, (size_t)all->size + 1);
    double *values = SC_NEW_N(a, double, total);
    if (!state || !offsets || !values)
        return sc_error_no_memory();
    for (uint32_t i = 0; i < all->size; i++) {
        uint32_t n = all->by_feature[i] ? all->by_feature[i]->n_items / all->stride : 0;
        double *categories = values + offsets[i];
        for (size_t k = 0; k < n; k++)
            categories[k] = all->by_feature[i]->items[k * all->stride].f;
        qsort(categories, n, sizeof *categories, sc_feature_compare_categories);
        offsets[i + 1] = offsets[i] + (int32_t)n;
    }
    state->data = (struct sc_feature_model){
        .size = all->size, .n_values = total, .n_indices = (size_t)all->size + 1, .values = values, .indices = offsets};
    SC_TRY(sc_ml_set(model, "numFeatures", sc_ml_int_value((int32_t)all->size)));
    return sc_feature_describe(model, ", numFeatures=%u, handleInvalid=%s", all->size,
                               sc_ml_string(c, "handleInvalid"));
}

static struct sc_error *fit(struct sc_ml_call *c, const struct sc_plan_input *data, struct sc_ml_object *model) {
    static const char sql[] = "SELECT feature, collect_list(value) FROM (SELECT DISTINCT feature, value FROM t0) "
                              "GROUP BY feature HAVING count(*) <= :a";
    struct sc_df_planner *p = c->p;
    int64_t limit = sc_ml_int(c, "maxCategories");
    struct sc_feature_model m = {.parameters = {(double)limit + 1}};
    const struct sc_ast_rel *pairs;
    struct sc_plan_rows rows;
    SC_TRY(sc_feature_pairs(c, data, &sc_feature_distinct, &m, &pairs));
    SC_TRY(sc_plan_collect(p, sc_job_query(p, sql, &pairs, 1, SC_TREE_ARGS(sc_tree_long(p, limit))), &rows));
    struct categories all = {SC_NEW_N(p->a, const struct sc_value *, m.size), m.size, 1};
    SC_TRY_ALLOC(all.by_feature);
    for (uint64_t i = 0; i < rows.n; i++)
        all.by_feature[rows.v[i][0].i] = &rows.v[i][1];
    return complete(c, model, &all);
}

static const struct sc_feature_model *data_of(const struct sc_ml_object *model) {
    return &((const struct sc_feature_state *)model->state)->data;
}

/* Turns the input's attribute into the output's, if the feature is categorical. */
static void describe_feature(struct sc_ml_call *c, const struct sc_feature_model *m, uint32_t feature,
                             struct sc_ml_attribute *a) {
    uint32_t n = (uint32_t)(m->indices[feature + 1] - m->indices[feature]);
    struct sc_str *labels = n ? SC_TREE_NEW(c->p, struct sc_str, (size_t)n + 1) : NULL;
    if (!labels)
        return;
    for (uint32_t k = 0; k < n; k++)
        labels[k] = sc_str_c(sc_feature_number(c, m->values[(uint32_t)m->indices[feature] + k]));
    bool is_binary = n == 2 && m->invalid != SC_FEATURE_KEEP;
    if (m->invalid == SC_FEATURE_KEEP)
        labels[n++] = SC_STR("__unknown");
    *a = (struct sc_ml_attribute){.kind = is_binary ? SC_ML_BINARY : SC_ML_NOMINAL,
                                  .name = a->name,
                                  .has_ordinal = !is_binary,
                                  .n_values = n,
                                  .values = labels};
}

static struct sc_error *transform(struct sc_ml_call *c, struct sc_ml_object *model, const struct sc_plan_input *in,
                                  const struct sc_ast_rel **ret) {
    struct sc_df_planner *p = c->p;
    struct sc_feature_model m = *data_of(model);
    struct sc_ml_column input;
    struct sc_ml_attributes group;
    m.invalid = sc_feature_handle_invalid(c);
    SC_TRY(sc_ml_param_column(c, in, "inputCol", SC_ML_VECTOR, &input));
    SC_TRY(sc_ml_attributes_of(p, input.field, &group));
    if (group.size >= 0 && group.size != m.size)
        return sc_ml_input_error(c, "expected %u features, but the metadata of %s specifies %" PRId64, m.size,
                                 sc_ml_string(c, "inputCol"), group.size);
    struct sc_ml_attribute *v = SC_NEW_N(p->a, struct sc_ml_attribute, m.size);
    SC_TRY_ALLOC(v);
    for (uint32_t i = 0; i < m.size; i++) {
        v[i] = group.v ? group.v[i] : (struct sc_ml_attribute){.kind = SC_ML_NUMERIC};
        describe_feature(c, &m, i, &v[i]);
    }
    struct sc_ml_output output = {sc_ml_string(c, "outputCol"), sc_feature_call(c, &sc_feature_index, m, &input.x, 1),
                                  sc_ml_attributes_json(p, (struct sc_ml_attributes){m.size, v})};
    SC_TRY(sc_feature_append(c, in, &output, 1, ret));
    if (m.invalid == SC_FEATURE_SKIP)
        *ret = sc_tree_filter(p, *ret, SC_CALL(p, "isnotnull", sc_tree_named(p, sc_str_c(output.name))));
    return NULL;
}

static struct sc_error *maps_value(struct sc_df_planner *p, const struct sc_ml_object *model, struct sc_ml_value *ret) {
    ret->type = sc_job_type(p, "MAP<INT, MAP<DOUBLE, INT>>");
    return category_maps(p->a, data_of(model), &ret->v) ? sc_tree_error(p) : sc_error_no_memory();
}

static struct sc_error *maps_frame(struct sc_ml_call *c, struct sc_ml_object *self, const struct sc_ml_result *args,
                                   uint32_t n_args, struct sc_ml_result *ret) {
    static const char sql[] = "SELECT featureIndex, explode(categories) AS (originalValue, categoryIndex) "
                              "FROM (SELECT explode(:a) AS (featureIndex, categories))";
    (void)args;
    (void)n_args;
    struct sc_ml_value maps;
    SC_TRY(maps_value(c->p, self, &maps));
    ret->frame = sc_job_query(c->p, sql, NULL, 0, SC_TREE_ARGS(sc_tree_literal(c->p, maps.type, maps.v)));
    return sc_tree_error(c->p);
}

static struct sc_error *save(struct sc_ml_call *c, struct sc_ml_object *model) {
    struct sc_ml_value row[2] = {sc_ml_int_value((int32_t)data_of(model)->size)};
    SC_TRY(maps_value(c->p, model, &row[1]));
    return sc_ml_write_row(c, COLUMNS_DDL, row);
}

/* Are the saved indices those that follow from the order of the categories? */
static bool is_ordered(const struct sc_feature_model *m, uint32_t feature, const struct sc_value *map) {
    for (uint32_t k = 0; map && k < map->n_items; k += 2) {
        const struct sc_value *index = &map->items[k + 1];
        if (index->null || index->i < 0 || index->i >= map->n_items / 2 ||
            sc_feature_compare_categories(&m->values[m->indices[feature] + index->i], &map->items[k].f) != 0)
            return false;
    }
    return true;
}

static struct sc_error *load(struct sc_ml_call *c, struct sc_ml_object *model) {
    const struct sc_value *row;
    SC_TRY(sc_ml_read_row(c, COLUMNS_DDL, &row));
    if (row[0].i < 0 || row[0].i > SC_FEATURE_NAMES_MAX)
        return sc_ml_corrupt(c, "numFeatures is %" PRId64, row[0].i);
    struct categories all = {SC_NEW_N(c->p->a, const struct sc_value *, (size_t)row[0].i), (uint32_t)row[0].i, 2};
    SC_TRY_ALLOC(all.by_feature);
    for (uint32_t k = 0; k < row[1].n_items; k += 2) {
        const struct sc_value *entry = &row[1].items[k];
        if (entry[0].i < 0 || entry[0].i >= all.size || entry[1].null)
            return sc_ml_corrupt(c, "categoryMaps has an invalid entry for feature %" PRId64, entry[0].i);
        all.by_feature[entry[0].i] = &entry[1];
    }
    SC_TRY(complete(c, model, &all));
    for (uint32_t i = 0; i < all.size; i++)
        if (!is_ordered(data_of(model), i, all.by_feature[i]))
            return sc_ml_corrupt(c, "the categories of feature %u are not numbered in order", i);
    return NULL;
}

static const struct sc_ml_method methods[] = {{"categoryMapsDF", "", maps_frame}, {0}};

const struct sc_ml_class sc_ml_vector_indexer_model = {"feature.VectorIndexerModel", .transform = transform,
                                                       .save = save, .load = load, .methods = methods};
const struct sc_ml_class sc_ml_vector_indexer = {"feature.VectorIndexer", &sc_ml_vector_indexer_model, .fit = fit};
