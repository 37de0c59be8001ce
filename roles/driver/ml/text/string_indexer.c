/* StringIndexer and its inverse, IndexToString. */
#include "text.h"

struct indexer {
    uint32_t n_columns;
    struct sc_ml_words *labels; /* of each column */
};

/* From an ARRAY<ARRAY<STRING>>. */
static struct sc_error *set_labels(struct sc_ml_call *c, struct sc_ml_object *model, const struct sc_value *arrays) {
    struct sc_arena *a = &model->shared.mem;
    struct indexer *m = model->state = SC_NEW(a, struct indexer);
    SC_TRY_ALLOC(m);
    *m = (struct indexer){arrays->n_items, SC_NEW_N(a, struct sc_ml_words, arrays->n_items)};
    SC_TRY_ALLOC(m->labels);
    for (uint32_t i = 0; i < m->n_columns; i++)
        SC_TRY(sc_ml_words_of(a, &arrays->items[i], &m->labels[i]));
    return sc_tree_error(c->p);
}

static struct sc_error *label_column(struct sc_ml_call *c, const struct sc_plan_input *in, const char *name,
                                     struct sc_ml_column *ret) {
    SC_TRY(sc_ml_column(c, in, name, SC_ML_ANY, ret));
    const struct sc_type *t = ret->field->type;
    if (!sc_type_is_string(t) && !sc_type_is_numeric(t))
        return sc_ml_input_error(c, "The input column %s must be either string type or numeric type, but got %s", name,
                                 sc_type_name(c->p->a, t));
    return NULL;
}

static struct sc_error *fit(struct sc_ml_call *c, const struct sc_plan_input *data, struct sc_ml_object *model) {
    struct sc_df_planner *p = c->p;
    struct sc_ml_column_pairs columns;
    struct sc_tree_list values = {0};
    struct sc_plan_rows rows;
    SC_TRY(sc_ml_column_pairs(c, &columns));
    for (uint32_t i = 0; i < columns.n; i++) {
        struct sc_ml_column column;
        SC_TRY(label_column(c, data, columns.inputs[i].p, &column));
        const bool may_be_nan = column.field->type->id == SC_T_FLOAT || column.field->type->id == SC_T_DOUBLE;
        sc_tree_expr x = may_be_nan ? SC_TEMPLATE(p, "if(isnan(:a), NULL, :a)", column.x) : column.x;
        sc_tree_add(p, &values, sc_tree_cast(p, x, sc_type_of(SC_T_STRING)));
    }
    SC_TRY(sc_tree_error(p));
    if (!values.n)
        return sc_ml_param_error(c, "inputCols", "it requires at least one column");
    const char *order = sc_ml_string(c, "stringOrderType");
    const int sign = !strcmp(order, "frequencyDesc") ? -1 : !strcmp(order, "frequencyAsc");
    const char *sql = strcmp(order, "alphabetDesc")
                          ? "SELECT i, v FROM t0 WHERE v IS NOT NULL GROUP BY i, v ORDER BY i, count(*) * :a, v"
                          : "SELECT DISTINCT i, v FROM t0 WHERE v IS NOT NULL ORDER BY i, v DESC";
    const struct sc_ast_rel *pairs = sc_ml_unpivot(p, data, values.v, values.n, sc_tree_int(p, 0));
    SC_TRY(sc_plan_collect(p, sc_job_query(p, sql, SC_TABLES(pairs), SC_TREE_ARGS(sc_tree_int(p, sign))), &rows));

    struct sc_value *labels = SC_NEW_N(p->a, struct sc_value, rows.n);
    struct sc_value *arrays = SC_NEW_N(p->a, struct sc_value, columns.n);
    SC_TRY_ALLOC(labels);
    SC_TRY_ALLOC(arrays);
    for (uint64_t row = 0; row < rows.n; row++) {
        struct sc_value *array = &arrays[rows.v[row][0].i];
        labels[row] = rows.v[row][1];
        if (!array->n_items++)
            array->items = &labels[row];
    }
    return set_labels(c, model, &(struct sc_value){.items = arrays, .n_items = columns.n});
}

static struct sc_str nominal_metadata(struct sc_df_planner *p, struct sc_str name, struct sc_ml_words labels,
                                      bool keep) {
    struct sc_str *values = SC_TREE_NEW(p, struct sc_str, (size_t)labels.n + 1);
    if (!values)
        return (struct sc_str){0};
    memcpy(values, labels.v, labels.n * sizeof *values);
    values[labels.n] = SC_STR("__unknown");
    return sc_ml_attribute_json(
        p,
        (struct sc_ml_attribute){.kind = SC_ML_NOMINAL, .name = name, .n_values = labels.n + keep, .values = values});
}

static bool has_column(struct sc_ml_call *c, const struct sc_plan_input *in, const char *name) {
    struct sc_ml_column column;
    struct sc_error *e = sc_ml_column(c, in, name, SC_ML_ANY, &column);
    const bool missing = e && e->cls == SC_E_ML_INPUT;
    sc_error_free(e);
    return !missing;
}

static struct sc_error *transform(struct sc_ml_call *c, struct sc_ml_object *model, const struct sc_plan_input *in,
                                  const struct sc_ast_rel **ret) {
    const struct indexer *m = model->state;
    struct sc_df_planner *p = c->p;
    struct sc_ml_column_pairs columns;
    struct sc_tree_list conditions = {0};
    struct sc_plan_input kept = *in, out;
    SC_TRY(sc_ml_column_pairs(c, &columns));
    if (columns.n > m->n_columns)
        return sc_ml_input_error(c, "there are %u input columns, but labels for only %u", columns.n, m->n_columns);
    const bool keep = !strcmp(sc_ml_string(c, "handleInvalid"), "keep");
    const bool skip = !strcmp(sc_ml_string(c, "handleInvalid"), "skip");
    const enum sc_ml_unseen unseen = keep ? SC_ML_UNSEEN_KEEP : skip ? SC_ML_UNSEEN_NULL : SC_ML_UNSEEN_ERROR;
    struct sc_ml_output *outputs = SC_NEW_N(p->a, struct sc_ml_output, columns.n);
    size_t n = 0;
    SC_TRY_ALLOC(outputs);
    for (uint32_t i = 0; i < columns.n; i++) {
        struct sc_ml_column column;
        if (!has_column(c, in, columns.inputs[i].p)) /* so that a pipeline can score rows that have no label */
            continue;
        SC_TRY(label_column(c, in, columns.inputs[i].p, &column));
        sc_tree_expr index =
            sc_ml_apply(p, &sc_ml_label_index, sc_ml_lookup_model(unseen, 0, m->labels[i].v, m->labels[i].n), "DOUBLE",
                        sc_tree_cast(p, column.x, sc_type_of(SC_T_STRING)));
        sc_tree_add(p, &conditions, SC_CALL(p, "isnotnull", index));
        outputs[n++] = (struct sc_ml_output){columns.outputs[i].p, SC_TEMPLATE(p, "coalesce(:a, 0D)", index),
                                             nominal_metadata(p, columns.outputs[i], m->labels[i], keep)};
    }
    for (size_t i = 0; skip && i < conditions.n; i++)
        SC_TRY(sc_plan_analyze(p, sc_tree_filter(p, kept.rel, conditions.v[i]), &kept));
    SC_TRY(sc_ml_append(c, &kept, outputs, n, &out));
    *ret = out.rel;
    return NULL;
}

static struct sc_ml_value labels_array(struct sc_df_planner *p, const struct indexer *m) {
    struct sc_ml_value *arrays = SC_TREE_NEW(p, struct sc_ml_value, m->n_columns);
    const struct sc_type *element = sc_job_type(p, "ARRAY<STRING>");
    if (!arrays || !element)
        return (struct sc_ml_value){0};
    for (uint32_t i = 0; i < m->n_columns; i++)
        arrays[i] = sc_ml_strings_value(p->a, m->labels[i].v, m->labels[i].n);
    return sc_ml_array_value(p->a, element, arrays, m->n_columns);
}

#define SAVED_COLUMNS "labelsArray ARRAY<ARRAY<STRING>>"

static struct sc_error *save(struct sc_ml_call *c, struct sc_ml_object *model) {
    const struct sc_ml_value labels = labels_array(c->p, model->state);
    return sc_ml_write_row(c, SAVED_COLUMNS, &labels);
}

static struct sc_error *load(struct sc_ml_call *c, struct sc_ml_object *model) {
    const struct sc_value *row;
    SC_TRY(sc_ml_read_row(c, SAVED_COLUMNS, &row));
    return set_labels(c, model, &row[0]);
}

static SC_ML_CALLBACK(get_labels_array) {
    ret->value = labels_array(c->p, self->state);
    return NULL;
}

static SC_ML_CALLBACK(get_labels) {
    const struct indexer *m = self->state;
    if (m->n_columns != 1)
        return sc_ml_input_error(c, "This StringIndexerModel is fit on multiple columns. Call `labelsArray` instead");
    ret->value = sc_ml_strings_value(c->p->a, m->labels[0].v, m->labels[0].n);
    return NULL;
}

static const char *describe_count(struct sc_ml_call *c, const char *param, const char *title) {
    uint32_t n = 0;
    if (!sc_ml_is_set(c, param))
        return "";
    sc_ml_strings(c, param, &n);
    const char *text = sc_tree_copy(c->p, sc_str_c(SC_F(", %s=%u", title, n))).p;
    return text ? text : "";
}

static SC_ML_CALLBACK(describe) {
    const bool has_order = sc_ml_is_set(c, "stringOrderType");
    return sc_ml_return_description(
        c,
        SC_F("handleInvalid=%s%s%s%s%s", sc_ml_string(c, "handleInvalid"), has_order ? ", stringOrderType=" : "",
             has_order ? sc_ml_string(c, "stringOrderType") : "", describe_count(c, "inputCols", "numInputCols"),
             describe_count(c, "outputCols", "numOutputCols")),
        ret);
}

const struct sc_ml_class sc_ml_string_indexer_model = {
    .name = "feature.StringIndexerModel",
    .transform = transform,
    .save = save,
    .load = load,
    .methods =
        (const struct sc_ml_method[]){
            {"labels", "", get_labels}, {"labelsArray", "", get_labels_array}, {"toString", "", describe}, {0}},
};
const struct sc_ml_class sc_ml_string_indexer = {"feature.StringIndexer", &sc_ml_string_indexer_model, fit};

/* ---- models from labels ---- */

static struct sc_error *from_arrays(struct sc_ml_call *c, struct sc_str uid, const struct sc_value *arrays,
                                    struct sc_ml_result *ret) {
    struct sc_ml_object *model;
    SC_TRY(sc_ml_blank_object(c->p, &sc_ml_string_indexer_model, sc_arena_str(c->p->a, uid).p, &model));
    SC_TRY(set_labels(c, model, arrays));
    return sc_ml_return_object(c->p, model, ret);
}

static SC_ML_CALLBACK(from_labels) {
    return from_arrays(c, args[0].value.v.s, &(struct sc_value){.items = &args[1].value.v, .n_items = 1}, ret);
}

static SC_ML_CALLBACK(from_labels_array) {
    const struct sc_type *t = args[1].value.type;
    for (int depth = 0; depth < 2 && t; depth++)
        t = t->id == SC_T_ARRAY ? t->fields[0].type : NULL;
    if (!t || !sc_type_is_string(t))
        return sc_plan_invalid("the labels of a StringIndexerModel must be arrays of strings");
    return from_arrays(c, args[0].value.v.s, &args[1].value.v, ret);
}

const struct sc_ml_method sc_ml_string_indexer_from_labels = {"stringIndexerModelFromLabels", "sS", from_labels};
const struct sc_ml_method sc_ml_string_indexer_from_labels_array = {"stringIndexerModelFromLabelsArray", "sa",
                                                                    from_labels_array};

/* ---- IndexToString ---- */

static struct sc_error *index_to_string(struct sc_ml_call *c, struct sc_ml_object *model SC_UNUSED,
                                        const struct sc_plan_input *in, const struct sc_ast_rel **ret) {
    struct sc_ml_column column;
    struct sc_ml_attribute labels = {0};
    SC_TRY(sc_ml_param_column(c, in, "inputCol", SC_ML_NUMBER, &column));
    if (sc_ml_is_defined(c, "labels"))
        labels.values = sc_ml_strings(c, "labels", &labels.n_values);
    if (!labels.n_values)
        SC_TRY(sc_ml_attribute_of(c->p, column.field, &labels));
    if (!labels.values)
        return sc_ml_input_error(c, "the metadata of the column %s has no labels. Set the parameter labels",
                                 sc_ml_string(c, "inputCol"));
    const struct sc_buf lookup = sc_ml_lookup_model(0, 0, labels.values, labels.n_values);
    return sc_ml_append_output(c, in, sc_ml_apply(c->p, &sc_ml_index_label, lookup, "STRING", column.x), SC_STR(""),
                               ret);
}

const struct sc_ml_class sc_ml_index_to_string = {"feature.IndexToString", .transform = index_to_string};
