/* What a trained model does: prediction, and the attributes that clients fetch. */
#include "model.h"

#include <inttypes.h>

#include "roles/common/value/text.h"
#include "roles/driver/ml/core/attributes.h"

/* ---- the model of roles/common/ml/tree/ensemble.c ---- */

enum output { RAW_PREDICTION, MARGIN, LEAF_NUMBER, VARIANCE };

/* Spark keeps the smaller of the two sets, so an unknown category goes with the larger one. */
static void put_categories(struct sc_buf *b, const struct sc_dtree_node *node) {
    sc_put_f64(b, node->n_split);
    sc_put_f64(b, 1);
    sc_put_bytes(b, node->split, node->n_split * sizeof(double));
}

static void put_other_categories(struct sc_buf *b, const struct sc_dtree_node *node) {
    sc_put_f64(b, (uint32_t)node->n_categories - node->n_split);
    sc_put_f64(b, 0);
    for (uint32_t category = 0, k = 0; category < (uint32_t)node->n_categories; category++) {
        if (k < node->n_split && node->split[k] == category)
            k++;
        else
            sc_put_f64(b, category);
    }
}

static struct sc_dtree_test test_of(const struct sc_dtree *t, uint32_t i, uint32_t root, struct sc_buf *categories) {
    const struct sc_dtree_node *node = &t->nodes[i];
    const uint32_t feature = (uint32_t)node->feature;
    if (!node->right)
        return (struct sc_dtree_test){NAN, 0, root + i};
    if (node->n_categories < 0)
        return (struct sc_dtree_test){node->split[0], feature, root + node->right};
    const size_t position = categories->n / sizeof(double);
    if (node->n_split <= (uint32_t)node->n_categories / 2)
        put_categories(categories, node);
    else
        put_other_categories(categories, node);
    return (struct sc_dtree_test){(double)position, feature | SC_DTREE_CATEGORICAL, root + node->right};
}

static void put_raw_prediction(struct sc_buf *b, const struct sc_dtree_model *m, const struct sc_dtree_node *node,
                               double margin) {
    if (!sc_dtree_leaf_classes(m)) {
        if (m->n_classes)
            sc_put_f64(b, -margin);
        sc_put_f64(b, margin);
        return;
    }
    const double total = m->family == SC_DTREE_FOREST ? sc_dtree_weight_of(node->stats, m->n_classes) : 1;
    for (uint32_t k = 0; k < m->n_classes; k++)
        sc_put_f64(b, total == 0 ? 0 : node->stats[k] / total);
}

static void put_outputs(struct sc_buf *b, const struct sc_dtree_model *m, const struct sc_dtree *t,
                        enum output output) {
    uint32_t n_leaves = 0;
    for (const struct sc_dtree_node *node = t->nodes; node < t->nodes + t->n; node++) {
        const double margin = m->family == SC_DTREE_BOOSTED ? node->prediction * t->weight : node->prediction;
        if (output == RAW_PREDICTION)
            put_raw_prediction(b, m, node, margin);
        else
            sc_put_f64(b, output == MARGIN ? margin : output == VARIANCE ? sc_dtree_variance(node->stats) : n_leaves);
        n_leaves += !node->right;
    }
}

static void put_part(struct sc_buf *b, struct sc_buf *part, size_t each) {
    sc_put_array(b, part->p, part->n / each, each);
    b->failed |= part->failed;
    sc_buf_free(part);
}

static struct sc_buf serialize(const struct sc_dtree_model *m, enum output output, enum sc_dtree_loss loss) {
    const struct sc_dtree_ensemble head = {m->n_features, output == RAW_PREDICTION && m->n_classes ? m->n_classes : 1,
                                           loss, m->family == SC_DTREE_FOREST ? m->n_trees : 1};
    struct sc_buf b = {0}, roots = {0}, tests = {0}, categories = {0}, outputs = {0};
    uint32_t root = 0;
    for (const struct sc_dtree *t = m->trees; t < m->trees + m->n_trees; root += t++->n) {
        sc_put_u32(&roots, root);
        for (uint32_t i = 0; i < t->n; i++) {
            const struct sc_dtree_test test = test_of(t, i, root, &categories);
            sc_put_bytes(&tests, &test, sizeof test);
        }
        put_outputs(&outputs, m, t, output);
    }
    sc_put_array(&b, &head, 1, sizeof head);
    put_part(&b, &roots, sizeof(uint32_t));
    put_part(&b, &tests, sizeof(struct sc_dtree_test));
    put_part(&b, &categories, sizeof(double));
    put_part(&b, &outputs, sizeof(double));
    return b;
}

/* ---- prediction ---- */

static sc_tree_expr output_of(struct sc_df_planner *p, const struct sc_dtree_model *m, enum output output,
                              sc_tree_expr features) {
    struct sc_buf model = serialize(m, output, SC_DTREE_NO_LOSS);
    if (m->family == SC_DTREE_SINGLE)
        return sc_job_scalar(p, &sc_dtree_predict, &model, sc_type_of(SC_T_DOUBLE), &features, 1);
    return sc_job_scalar(p, &sc_dtree_predict_each, &model, sc_vector_type(), &features, 1);
}

static struct sc_str leaf_metadata(struct sc_df_planner *p, const struct sc_dtree_model *m) {
    struct sc_ml_attribute *leaves = SC_TREE_NEW(p, struct sc_ml_attribute, m->n_trees);
    if (!leaves)
        return (struct sc_str){0};
    for (uint32_t i = 0; i < m->n_trees; i++)
        leaves[i] = (struct sc_ml_attribute){.kind = SC_ML_NOMINAL, .n_values = (m->trees[i].n + 1) / 2};
    if (m->family == SC_DTREE_SINGLE)
        return sc_ml_attribute_json(p, leaves[0]);
    return sc_ml_attributes_json(p, (struct sc_ml_attributes){m->n_trees, leaves});
}

static const char *optional_column(const struct sc_ml_call *c, const char *param) {
    return sc_ml_has(c, param) && sc_ml_is_defined(c, param) ? sc_ml_string(c, param) : "";
}

static struct sc_error *append_columns(struct sc_ml_call *c, struct sc_ml_object *o, const struct sc_plan_input *in,
                                       const struct sc_ast_rel **ret) {
    struct sc_ml_output columns[] = {{optional_column(c, "varianceCol")}, {optional_column(c, "leafCol")}};
    struct sc_ml_column features;
    struct sc_plan_input out = *in;
    SC_TRY(sc_ml_param_column(c, in, "featuresCol", SC_ML_VECTOR, &features));
    if (*columns[0].name) {
        columns[0].x = output_of(c->p, o->state, VARIANCE, features.x);
        columns[0].metadata = sc_ml_attribute_json(c->p, (struct sc_ml_attribute){.kind = SC_ML_NUMERIC});
    }
    if (*columns[1].name) {
        columns[1].x = output_of(c->p, o->state, LEAF_NUMBER, features.x);
        columns[1].metadata = leaf_metadata(c->p, o->state);
    }
    if (*columns[0].name || *columns[1].name)
        SC_TRY(sc_ml_append(c, in, columns, SC_COUNTOF(columns), &out));
    *ret = out.rel;
    return NULL;
}

struct sc_error *sc_dtree_predictor(struct sc_ml_call *c, struct sc_ml_object *o, struct sc_ml_predictor *ret) {
    const struct sc_dtree_model *m = o->state;
    (void)c;
    ret->raw = m->n_classes ? &sc_dtree_predict_vector : &sc_dtree_predict;
    ret->model = serialize(m, RAW_PREDICTION, SC_DTREE_NO_LOSS);
    ret->n_features = m->n_features;
    ret->n_classes = m->n_classes;
    if (m->n_classes)
        ret->probability = m->family == SC_DTREE_BOOSTED ? SC_ML_LOGISTIC : SC_ML_NORMALIZED;
    ret->scale = 2;
    ret->predict_ignores_thresholds = m->family == SC_DTREE_SINGLE;
    ret->append = append_columns;
    return NULL;
}

static struct sc_error *predict_leaf(struct sc_ml_call *c, struct sc_ml_object *o, const struct sc_ml_result *args,
                                     uint32_t n_args, struct sc_ml_result *ret) {
    const sc_tree_expr leaf =
        output_of(c->p, o->state, LEAF_NUMBER, sc_tree_literal(c->p, args->value.type, args->value.v));
    struct sc_plan_rows rows;
    (void)n_args;
    SC_TRY(sc_plan_collect(c->p, sc_tree_project(c->p, NULL, &leaf, 1), &rows));
    ret->value = (struct sc_ml_value){rows.schema.fields[0].type, rows.v[0][0]};
    return NULL;
}

static struct sc_error *evaluate_each_iteration(struct sc_ml_call *c, struct sc_ml_object *o,
                                                const struct sc_ml_result *args, uint32_t n_args,
                                                struct sc_ml_result *ret) {
    const struct sc_dtree_model *m = o->state;
    enum sc_dtree_loss loss = SC_DTREE_LOGISTIC;
    if (!m->n_classes) {
        const struct sc_str name = n_args > 1 ? args[1].value.v.s : SC_STR("");
        loss = sc_str_eqc(name, "squared") ? SC_DTREE_SQUARED : SC_DTREE_ABSOLUTE;
        if (loss == SC_DTREE_ABSOLUTE && !sc_str_eqc(name, "absolute"))
            return sc_ml_input_error(c, "the loss must be squared or absolute, not '" SC_STR_FMT "'", SC_STR_ARG(name));
    }
    struct sc_plan_input data;
    struct sc_ml_column features, label;
    sc_tree_expr weight;
    SC_TRY(sc_plan_analyze(c->p, args[0].frame, &data));
    SC_TRY(sc_ml_param_column(c, &data, "featuresCol", SC_ML_VECTOR, &features));
    SC_TRY(sc_ml_param_column(c, &data, "labelCol", SC_ML_NUMBER, &label));
    SC_TRY(sc_ml_weight(c, &data, &weight));
    double *sums = SC_NEW_N(c->p->a, double, m->n_trees + 1);
    SC_TRY_ALLOC(sums);
    struct sc_buf model = serialize(m, MARGIN, loss);
    const struct sc_ast_rel *rows = sc_tree_project(c->p, data.rel, SC_TREE_ARGS(features.x, weight, label.x));
    SC_TRY(sc_job_fold(c->p, &sc_dtree_losses, &model, rows, sums, m->n_trees + 1));
    if (sums[m->n_trees] == 0)
        return sc_ml_data_error(c, "there are no rows of positive weight to evaluate");
    for (uint32_t i = 0; i < m->n_trees; i++)
        sums[i] /= sums[m->n_trees];
    ret->value = sc_ml_doubles_value(c->p->a, sums, m->n_trees);
    return NULL;
}

/* ---- importances ---- */

struct importance {
    int32_t feature;
    uint32_t position; /* makes the order of additions definite */
    double value;
};

static int compare_importances(const void *a, const void *b) {
    const struct importance *x = a, *y = b;
    return x->feature != y->feature ? x->feature - y->feature
                                    : (x->position > y->position) - (x->position < y->position);
}

static void normalize(struct importance *v, size_t n) {
    double sum = 0;
    for (size_t i = 0; i < n; i++)
        sum += v[i].value;
    for (size_t i = 0; i < n && sum != 0; i++)
        v[i].value /= sum;
}

static size_t count_nodes(const struct sc_dtree_model *m) {
    size_t n = 0;
    for (uint32_t i = 0; i < m->n_trees; i++)
        n += m->trees[i].n;
    return n;
}

static struct sc_error *feature_importances(struct sc_ml_call *c, struct sc_ml_object *o,
                                            const struct sc_ml_result *args, uint32_t n_args,
                                            struct sc_ml_result *ret) {
    const struct sc_dtree_model *m = o->state;
    struct importance *v = SC_NEW_N(c->p->a, struct importance, count_nodes(m) / 2);
    uint32_t n = 0, n_used = 0;
    (void)args, (void)n_args;
    SC_TRY_ALLOC(v);
    for (const struct sc_dtree *t = m->trees; t < m->trees + m->n_trees; t++) {
        const uint32_t first = n;
        for (const struct sc_dtree_node *node = t->nodes; node < t->nodes + t->n; node++) {
            if (!node->right)
                continue;
            v[n] = (struct importance){node->feature, n,
                                       node->gain * sc_dtree_weight_of(node->stats, sc_dtree_leaf_classes(m))};
            n++;
        }
        if (m->family == SC_DTREE_FOREST)
            normalize(v + first, n - first);
    }
    qsort(v, n, sizeof *v, compare_importances);
    for (uint32_t i = 0; i < n; i++) {
        if (n_used && v[n_used - 1].feature == v[i].feature)
            v[n_used - 1].value += v[i].value;
        else
            v[n_used++] = v[i];
    }
    normalize(v, n_used);
    int32_t *indices = SC_NEW_N(c->p->a, int32_t, n_used);
    double *values = SC_NEW_N(c->p->a, double, n_used);
    if (!indices || !values)
        return sc_error_no_memory();
    for (uint32_t i = 0; i < n_used; i++) {
        indices[i] = v[i].feature;
        values[i] = v[i].value;
    }
    ret->value = sc_ml_vector_value(c->p->a, (struct sc_vector){m->n_features, n_used, indices, values});
    return NULL;
}

/* ---- descriptions ---- */

static void put_double(struct sc_buf *b, double x) {
    char text[SC_TEXT_MAX];
    sc_put_bytes(b, text, sc_text_f64(text, x));
}

static void put_summary_line(struct sc_buf *b, const struct sc_ml_object *o) {
    const struct sc_dtree_model *m = o->state;
    const char *equals = o->cls == &sc_ml_gbt_classifier_model ? " = " : "=";
    sc_put_fmt(b, "%s: uid%s%s", sc_ml_class_name(o->cls), equals, o->params.uid);
    if (m->family == SC_DTREE_SINGLE)
        sc_put_fmt(b, ", depth=%u, numNodes=%u", m->trees->depth, m->trees->n);
    else
        sc_put_fmt(b, ", numTrees=%u", m->n_trees);
    if (m->n_classes)
        sc_put_fmt(b, ", numClasses=%u", m->n_classes);
    sc_put_fmt(b, ", numFeatures=%u", m->n_features);
}

static void put_condition(struct sc_buf *b, const struct sc_dtree_node *node, bool left, uint32_t indent) {
    static const char *const relations[2][2] = {{"> ", "<= "}, {"not in {", "in {"}};
    const bool is_categorical = node->n_categories >= 0;
    sc_put_fmt(b, "%*s%s (feature %d %s", (int)(indent + node->depth), "", left ? "If" : "Else", node->feature,
               relations[is_categorical][left]);
    for (uint32_t k = 0; k < node->n_split; k++) {
        if (k)
            sc_put_u8(b, ',');
        put_double(b, node->split[k]);
    }
    sc_put_fmt(b, "%s)\n", is_categorical ? "}" : "");
}

/* `open` has room for a node of each level: those whose right child is still to come. */
static void put_tree(struct sc_buf *b, const struct sc_dtree *t, uint32_t indent, uint32_t *open) {
    for (uint32_t i = 0, n_open = 0; i < t->n && !b->failed; i++) {
        const struct sc_dtree_node *node = &t->nodes[i];
        if (node->right) {
            put_condition(b, node, true, indent);
            open[n_open++] = i;
            continue;
        }
        sc_put_fmt(b, "%*sPredict: ", (int)(indent + node->depth), "");
        put_double(b, node->prediction);
        sc_put_u8(b, '\n');
        if (n_open)
            put_condition(b, &t->nodes[open[--n_open]], false, indent);
    }
}

static struct sc_ml_value string_of(struct sc_arena *a, struct sc_buf *b) {
    const struct sc_ml_value v =
        b->failed ? (struct sc_ml_value){0} : sc_ml_string_value(a, (struct sc_str){(char *)b->p, b->n});
    sc_buf_free(b);
    return v;
}

static struct sc_error *to_debug_string(struct sc_ml_call *c, struct sc_ml_object *o, const struct sc_ml_result *args,
                                        uint32_t n_args, struct sc_ml_result *ret) {
    const struct sc_dtree_model *m = o->state;
    uint32_t depth = 0;
    (void)args, (void)n_args;
    for (uint32_t i = 0; i < m->n_trees; i++)
        depth = SC_MAX(depth, m->trees[i].depth);
    uint32_t *open = SC_NEW_N(c->p->a, uint32_t, depth);
    SC_TRY_ALLOC(open);
    struct sc_buf b = {0};
    put_summary_line(&b, o);
    sc_put_u8(&b, '\n');
    for (uint32_t i = 0; i < m->n_trees; i++) {
        if (m->family != SC_DTREE_SINGLE) {
            sc_put_fmt(&b, "  Tree %u (weight ", i);
            put_double(&b, m->trees[i].weight);
            sc_put_fmt(&b, "):\n");
        }
        put_tree(&b, &m->trees[i], m->family == SC_DTREE_SINGLE ? 2 : 4, open);
    }
    ret->value = string_of(c->p->a, &b);
    SC_TRY_ALLOC(ret->value.type);
    return NULL;
}

/* ---- objects ---- */

static void set_depths(struct sc_dtree *t) {
    t->depth = 0;
    t->nodes[0].depth = 0;
    for (uint32_t i = 0; i < t->n; i++) {
        const struct sc_dtree_node *node = &t->nodes[i];
        t->depth = SC_MAX(t->depth, node->depth);
        if (node->right)
            t->nodes[i + 1].depth = t->nodes[node->right].depth = node->depth + 1;
    }
}

struct sc_error *sc_dtree_publish(struct sc_ml_object *o) {
    const struct sc_dtree_model *m = o->state;
    double *weights = SC_NEW_N(&o->shared.mem, double, m->n_trees);
    SC_TRY_ALLOC(weights);
    for (uint32_t i = 0; i < m->n_trees; i++) {
        set_depths(&m->trees[i]);
        weights[i] = m->trees[i].weight;
    }
    struct sc_buf line = {0};
    put_summary_line(&line, o);
    SC_TRY(sc_ml_set(o, "toString", string_of(&o->shared.mem, &line)));
    if (m->family == SC_DTREE_SINGLE) {
        SC_TRY(sc_ml_set(o, "depth", sc_ml_int_value((int32_t)m->trees->depth)));
        return sc_ml_set(o, "numNodes", sc_ml_int_value((int32_t)m->trees->n));
    }
    SC_TRY(sc_ml_set(o, "getNumTrees", sc_ml_int_value((int32_t)m->n_trees)));
    SC_TRY(sc_ml_set(o, "totalNumNodes", sc_ml_int_value((int32_t)count_nodes(m))));
    return sc_ml_set(o, "treeWeights", sc_ml_doubles_value(&o->shared.mem, weights, m->n_trees));
}

struct sc_error *sc_dtree_member(struct sc_ml_call *c, struct sc_ml_object *o, uint32_t i, struct sc_ml_object **ret) {
    const struct sc_dtree_model *m = o->state;
    const uint32_t n_classes = sc_dtree_leaf_classes(m);
    const uint64_t hash = sc_mix64(sc_hash_bytes(o->params.uid, strlen(o->params.uid)) + i);
    struct sc_dtree_model *member;
    SC_TRY(sc_ml_object_new(c, n_classes ? &sc_ml_tree_classifier_model : &sc_ml_tree_regressor_model, ret));
    SC_TRY(sc_ml_keep(*ret, o));
    SC_TRY(sc_dtree_model_new(*ret, &member));
    *member = (struct sc_dtree_model){SC_DTREE_SINGLE, m->n_features, n_classes, 1, &m->trees[i]};
    (*ret)->params.uid = sc_arena_printf(&(*ret)->shared.mem, "dt%c_%012" PRIx64, n_classes ? 'c' : 'r', hash >> 16);
    SC_TRY_ALLOC((*ret)->params.uid);
    return sc_dtree_publish(*ret);
}

static struct sc_error *trees(struct sc_ml_call *c, struct sc_ml_object *o, const struct sc_ml_result *args,
                              uint32_t n_args, struct sc_ml_result *ret) {
    const struct sc_dtree_model *m = o->state;
    (void)args, (void)n_args;
    SC_TRY_ALLOC(ret->objects = SC_NEW_N(c->p->a, struct sc_ml_object *, m->n_trees));
    for (uint32_t i = 0; i < m->n_trees; i++)
        SC_TRY(sc_dtree_member(c, o, i, &ret->objects[i]));
    ret->n_objects = m->n_trees;
    ret->is_list = true;
    return NULL;
}

static const struct sc_ml_method tree_methods[] = {
    {"featureImportances", "", feature_importances},
    {"predictLeaf", "v", predict_leaf},
    {"toDebugString", "", to_debug_string},
    {0},
};
static const struct sc_ml_method ensemble_methods[] = {{"trees", "", trees}, {0}};
const struct sc_ml_method sc_dtree_boosting_methods[] = {{"evaluateEachIteration", "t|s", evaluate_each_iteration},
                                                         {0}};

const struct sc_ml_class sc_dtree_methods = {.name = "tree.DecisionTreeModel", .methods = tree_methods};
const struct sc_ml_class sc_dtree_ensemble_methods = {
    .name = "tree.TreeEnsembleModel", .methods = ensemble_methods, .base = &sc_dtree_methods};
