/* Imputer. The state of its model is surrogateDF: one row with a double for each input column, under its name. */
#include "feature.h"

static struct sc_error *read_pairs(struct sc_ml_call *c, struct sc_ml_column_pairs *ret) {
    SC_TRY(sc_ml_column_pairs(c, ret));
    if (!ret->n)
        return sc_ml_param_error(c, "inputCols", "it must not be empty");
    for (uint32_t i = 0; i < ret->n; i++)
        for (uint32_t k = 0; k < i; k++)
            if (sc_str_eq(ret->inputs[i], ret->inputs[k]) || sc_str_eq(ret->outputs[i], ret->outputs[k]))
                return sc_ml_input_error(c, "inputCols and outputCols must not contain duplicates");
    return NULL;
}

static struct sc_error *complete(struct sc_ml_call *c, struct sc_ml_object *model, const struct sc_str *names,
                                 const struct sc_value *surrogates, uint32_t n) {
    struct sc_arena *a = &model->shared.mem;
    struct sc_plan_rows *rows = SC_NEW(a, struct sc_plan_rows);
    struct sc_field *fields = SC_NEW_N(a, struct sc_field, n);
    struct sc_value *values = SC_NEW_N(a, struct sc_value, n);
    const struct sc_value **row = SC_NEW(a, const struct sc_value *);
    if (!rows || !fields || !values || !row)
        return sc_error_no_memory();
    for (uint32_t i = 0; i < n; i++) {
        fields[i] = (struct sc_field){sc_arena_str(a, names[i]), sc_type_of(SC_T_DOUBLE)};
        SC_TRY_ALLOC(fields[i].name.p);
        values[i].f = surrogates[i].f;
    }
    *row = values;
    *rows = (struct sc_plan_rows){{n, fields}, 1, row};
    model->state = rows;
    return sc_feature_describe(model, ", strategy=%s, missingValue=%s%s", sc_ml_string(c, "strategy"),
                               sc_feature_number(c, sc_ml_double(c, "missingValue")), sc_feature_column_counts(c));
}

static struct sc_error *fit(struct sc_ml_call *c, const struct sc_plan_input *data, struct sc_ml_object *model) {
    struct sc_df_planner *p = c->p;
    const char *strategy = sc_ml_string(c, "strategy");
    const char *sql = strcmp(strategy, "mean") == 0     ? "avg(:a)"
                      : strcmp(strategy, "median") == 0 ? "approx_percentile(:a, 0.5D, :b)"
                                                        : "mode(:a, true)"; /* the least of the most frequent */
    struct sc_ml_column_pairs pairs;
    struct sc_tree_list aggregates = {0};
    SC_TRY(read_pairs(c, &pairs));
    for (uint32_t i = 0; i < pairs.n; i++) {
        struct sc_ml_column input;
        SC_TRY(sc_ml_column(c, data, pairs.inputs[i].p, SC_ML_NUMBER, &input));
        sc_tree_expr present = SC_TEMPLATE(p, "CASE WHEN :a != :b AND NOT isnan(:a) THEN :a END", input.x,
                                           sc_tree_double(p, sc_ml_double(c, "missingValue")));
        sc_tree_add(p, &aggregates, SC_TEMPLATE(p, sql, present, sc_feature_accuracy(c)));
    }
    const struct sc_value *surrogates;
    SC_TRY(sc_feature_aggregate(c, data, &aggregates, &surrogates));
    for (uint32_t i = 0; i < pairs.n; i++)
        if (surrogates[i].null)
            return sc_ml_data_error(c, "surrogate cannot be computed: all values in %s are null, NaN or missingValue",
                                    pairs.inputs[i].p);
    return complete(c, model, pairs.inputs, surrogates, pairs.n);
}

static struct sc_error *transform(struct sc_ml_call *c, struct sc_ml_object *model, const struct sc_plan_input *in,
                                  const struct sc_ast_rel **ret) {
    struct sc_df_planner *p = c->p;
    const struct sc_plan_rows *surrogates = model->state;
    struct sc_ml_column_pairs pairs;
    SC_TRY(read_pairs(c, &pairs));
    struct sc_ml_output *outputs = SC_NEW_N(p->a, struct sc_ml_output, pairs.n);
    SC_TRY_ALLOC(outputs);
    for (uint32_t i = 0; i < pairs.n; i++) {
        struct sc_ml_column input;
        SC_TRY(sc_ml_column(c, in, pairs.inputs[i].p, SC_ML_NUMBER, &input));
        uint32_t k = sc_plan_find_field(p, surrogates->schema.fields, surrogates->schema.n, pairs.inputs[i]);
        if (k == surrogates->schema.n)
            return sc_ml_input_error(c, "the model was not fitted to a column %s", pairs.inputs[i].p);
        sc_tree_expr x =
            SC_TEMPLATE(p, "CASE WHEN :a IS NULL OR :a = :b THEN :c ELSE :a END", input.x,
                        sc_tree_double(p, sc_ml_double(c, "missingValue")), sc_tree_double(p, surrogates->v[0][k].f));
        outputs[i] = (struct sc_ml_output){pairs.outputs[i].p, sc_tree_cast(p, x, input.field->type)};
    }
    struct sc_plan_input out;
    SC_TRY(sc_feature_replace(c, in, outputs, pairs.n, &out));
    *ret = out.rel;
    return NULL;
}

static const struct sc_ast_rel *surrogate_rows(struct sc_df_planner *p, struct sc_ml_object *model) {
    struct sc_error *e = sc_plan_hold(p, sc_shared_ref(model)); /* the rows lie in it */
    return e ? sc_tree_fail(p, e) : sc_tree_rows(p, model->state);
}

static struct sc_error *surrogate_frame(struct sc_ml_call *c, struct sc_ml_object *self,
                                        const struct sc_ml_result *args, uint32_t n_args, struct sc_ml_result *ret) {
    (void)args;
    (void)n_args;
    ret->frame = surrogate_rows(c->p, self);
    return sc_tree_error(c->p);
}

static struct sc_error *save(struct sc_ml_call *c, struct sc_ml_object *model) {
    return sc_ml_write(c, "data", surrogate_rows(c->p, model));
}

static struct sc_error *load(struct sc_ml_call *c, struct sc_ml_object *model) {
    struct sc_plan_input data;
    struct sc_plan_rows rows;
    SC_TRY(sc_ml_read(c, "data", NULL, &data));
    SC_TRY(sc_plan_collect(c->p, sc_tree_limit(c->p, data.rel, 1), &rows));
    struct sc_str *names = SC_NEW_N(c->p->a, struct sc_str, rows.schema.n);
    SC_TRY_ALLOC(names);
    if (!rows.n)
        return sc_ml_corrupt(c, "its data has no rows");
    for (uint32_t i = 0; i < rows.schema.n; i++) {
        names[i] = rows.schema.fields[i].name;
        if (rows.schema.fields[i].type->id != SC_T_DOUBLE || rows.v[0][i].null)
            return sc_ml_corrupt(c, "the surrogate for " SC_STR_FMT " is not a double", SC_STR_ARG(names[i]));
    }
    return complete(c, model, names, rows.v[0], rows.schema.n);
}

static const struct sc_ml_method methods[] = {{"surrogateDF", "", surrogate_frame}, {0}};

const struct sc_ml_class sc_ml_imputer_model = {"feature.ImputerModel", .transform = transform, .save = save,
                                                .load = load, .methods = methods};
const struct sc_ml_class sc_ml_imputer = {"feature.Imputer", &sc_ml_imputer_model, .fit = fit};
