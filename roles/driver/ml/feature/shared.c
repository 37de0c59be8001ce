#include <math.h>

#include "feature.h"
#include "roles/common/value/text.h"

/* ---- transforming ---- */

enum sc_feature_invalid sc_feature_handle_invalid(const struct sc_ml_call *c) {
    const char *name = sc_ml_string(c, "handleInvalid");
    return strcmp(name, "keep") == 0 ? SC_FEATURE_KEEP : strcmp(name, "skip") == 0 ? SC_FEATURE_SKIP : SC_FEATURE_ERROR;
}

sc_tree_expr sc_feature_call(struct sc_ml_call *c, const struct sc_native *f, struct sc_feature_model m,
                             const sc_tree_expr *args, size_t n) {
    struct sc_buf model = {0};
    sc_feature_put(&model, &m);
    return sc_job_scalar(c->p, f, &model, f == &sc_feature_bucket ? sc_type_of(SC_T_DOUBLE) : sc_vector_type(), args,
                         n);
}

struct sc_str sc_feature_size_json(struct sc_df_planner *p, int64_t size) {
    return size < 0 ? (struct sc_str){0} : sc_ml_attributes_json(p, (struct sc_ml_attributes){.size = size});
}

struct sc_error *sc_feature_transform(struct sc_ml_call *c, const struct sc_plan_input *in, const struct sc_native *f,
                                      struct sc_feature_model m, int64_t size, const struct sc_ast_rel **ret) {
    struct sc_ml_column input;
    struct sc_ml_attributes group = {.size = size};
    SC_TRY(sc_ml_param_column(c, in, "inputCol", SC_ML_VECTOR, &input));
    if (size == SC_FEATURE_INPUT_SIZE)
        SC_TRY(sc_ml_attributes_of(c->p, input.field, &group));
    struct sc_ml_output output = {sc_ml_string(c, "outputCol"), sc_feature_call(c, f, m, &input.x, 1),
                                  sc_feature_size_json(c->p, group.size)};
    return sc_ml_append_one(c, in, output, ret);
}

/* Balanced, because the depth of trees is limited. */
static sc_tree_expr all_of(struct sc_df_planner *p, const sc_tree_expr *conditions, size_t n) {
    if (n <= 1)
        return n ? conditions[0] : sc_tree_bool(p, true);
    return SC_CALL(p, "and", all_of(p, conditions, n / 2), all_of(p, conditions + n / 2, n - n / 2));
}

struct sc_error *sc_feature_drop_missing(struct sc_ml_call *c, const struct sc_plan_input *in,
                                         const struct sc_str *names, uint32_t n, struct sc_plan_input *ret) {
    struct sc_df_planner *p = c->p;
    struct sc_tree_list conditions = {0};
    for (uint32_t i = 0; i < n; i++) {
        struct sc_ml_column column;
        SC_TRY(sc_ml_column(c, in, names[i].p, SC_ML_ANY, &column));
        sc_tree_add(p, &conditions, SC_CALL(p, "isnotnull", column.x));
        if (column.field->type->id == SC_T_DOUBLE || column.field->type->id == SC_T_FLOAT)
            sc_tree_add(p, &conditions, SC_TEMPLATE(p, "NOT isnan(:a)", column.x));
    }
    return sc_plan_analyze(p, sc_tree_filter(p, in->rel, all_of(p, conditions.v, conditions.n)), ret);
}

struct sc_error *sc_feature_replace(struct sc_ml_call *c, const struct sc_plan_input *in,
                                    const struct sc_ml_output *columns, uint32_t n, struct sc_plan_input *ret) {
    struct sc_df_planner *p = c->p;
    struct sc_tree_list items = {0};
    for (uint32_t i = 0; i < in->schema->n; i++)
        sc_tree_add(p, &items, sc_tree_column(p, in, i));
    for (uint32_t i = 0; i < n; i++) {
        struct sc_field *field = SC_NEW(p->a, struct sc_field); /* the alias refers to it */
        SC_TRY_ALLOC(field);
        *field = (struct sc_field){.name = sc_tree_copy(p, sc_str_c(columns[i].name)), .metadata = columns[i].metadata};
        sc_tree_expr x = sc_tree_alias_as(p, columns[i].x, field);
        uint32_t position = sc_plan_find_field(p, in->schema->fields, in->schema->n, field->name);
        SC_TRY(sc_tree_error(p));
        if (position < in->schema->n)
            items.v[position] = x;
        else
            sc_tree_add(p, &items, x);
    }
    return sc_plan_analyze(p, sc_tree_project(p, in->rel, items.v, items.n), ret);
}

struct sc_error *sc_feature_append(struct sc_ml_call *c, const struct sc_plan_input *in,
                                   const struct sc_ml_output *columns, uint32_t n, const struct sc_ast_rel **ret) {
    struct sc_plan_input out;
    SC_TRY(sc_ml_append(c, in, columns, n, &out));
    *ret = out.rel;
    return NULL;
}

/* ---- fitting ---- */

struct sc_error *sc_feature_vectors(struct sc_ml_call *c, const struct sc_plan_input *data, const char *param,
                                    const struct sc_ast_rel **ret) {
    struct sc_ml_column input;
    SC_TRY(sc_ml_param_column(c, data, param, SC_ML_VECTOR, &input));
    *ret = sc_tree_project(c->p, data->rel, &input.x, 1);
    return sc_tree_error(c->p);
}

struct sc_error *sc_feature_summarize(struct sc_ml_call *c, const struct sc_plan_input *data, const char *param,
                                      struct sc_ml_statistics *ret) {
    struct sc_ml_column input;
    SC_TRY(sc_ml_param_column(c, data, param, SC_ML_VECTOR, &input));
    return sc_ml_summarize(c, sc_tree_project(c->p, data->rel, SC_TREE_ARGS(input.x, sc_tree_double(c->p, 1))), ret);
}

struct sc_error *sc_feature_pairs(struct sc_ml_call *c, const struct sc_plan_input *data, const struct sc_native *f,
                                  struct sc_feature_model *m, const struct sc_ast_rel **ret) {
    const struct sc_ast_rel *vectors;
    SC_TRY(sc_feature_vectors(c, data, "inputCol", &vectors));
    SC_TRY(sc_ml_first_size(c, vectors, &m->size));
    if (m->size > SC_FEATURE_NAMES_MAX)
        return sc_ml_data_error(c, "the vectors have %u features, but the limit is %d", m->size, SC_FEATURE_NAMES_MAX);
    struct sc_buf model = {0};
    sc_feature_put(&model, m);
    *ret = sc_job_map(c->p, f, &model, vectors, "feature INT, value DOUBLE");
    return sc_tree_error(c->p);
}

struct sc_error *sc_feature_aggregate(struct sc_ml_call *c, const struct sc_plan_input *data,
                                      const struct sc_tree_list *aggregates, const struct sc_value **ret) {
    struct sc_plan_rows rows;
    SC_TRY(sc_plan_collect(c->p, sc_tree_group(c->p, data->rel, NULL, 0, aggregates->v, aggregates->n), &rows));
    *ret = rows.v[0];
    return NULL;
}

sc_tree_expr sc_feature_accuracy(struct sc_ml_call *c) {
    double error = sc_ml_double(c, "relativeError");
    return sc_tree_int(c->p, error > 1.0 / INT32_MAX ? (int32_t)fmin(ceil(1 / error), INT32_MAX) : INT32_MAX);
}

/* ---- models ---- */

struct sc_feature_state *sc_feature_state(struct sc_ml_object *model, const char *columns_ddl) {
    struct sc_feature_state *state = SC_NEW(&model->shared.mem, struct sc_feature_state);
    if (state)
        state->columns_ddl = columns_ddl;
    model->state = state;
    return state;
}

struct sc_error *sc_feature_save(struct sc_ml_call *c, struct sc_ml_object *model) {
    const struct sc_feature_state *state = model->state;
    return sc_ml_write_row(c, state->columns_ddl, state->columns);
}

struct sc_error *sc_feature_describe(struct sc_ml_object *model, const char *details, ...) {
    char text[256];
    va_list args;
    va_start(args, details);
    vsnprintf(text, sizeof text, details, args);
    va_end(args);
    struct sc_arena *a = &model->shared.mem;
    const char *all = sc_arena_printf(a, "%s: uid=%s%s", sc_ml_class_name(model->cls), model->params.uid, text);
    SC_TRY_ALLOC(all);
    return sc_ml_set(model, "toString", sc_ml_string_value(a, sc_str_c(all)));
}

struct sc_str sc_feature_text(struct sc_ml_call *c, const char *format, ...) {
    va_list args;
    va_start(args, format);
    int n = vsnprintf(NULL, 0, format, args);
    va_end(args);
    char *text = sc_tree_alloc(c->p, (size_t)SC_MAX(n, 0) + 1, 1);
    if (!text || n < 0)
        return SC_STR("");
    va_start(args, format);
    vsnprintf(text, (size_t)n + 1, format, args);
    va_end(args);
    return (struct sc_str){text, (size_t)n};
}

const char *sc_feature_column_counts(struct sc_ml_call *c) {
    uint32_t n_inputs;
    uint32_t n_outputs;
    if (!sc_ml_is_set(c, "inputCols") || !sc_ml_is_set(c, "outputCols"))
        return "";
    sc_ml_strings(c, "inputCols", &n_inputs);
    sc_ml_strings(c, "outputCols", &n_outputs);
    return sc_feature_text(c, ", numInputCols=%u, numOutputCols=%u", n_inputs, n_outputs).p;
}

const char *sc_feature_number(struct sc_ml_call *c, double x) {
    char text[SC_TEXT_MAX];
    size_t n = sc_text_f64(text, x);
    return sc_feature_text(c, "%.*s", (int)n, text).p;
}

const char *sc_feature_flag(const struct sc_ml_call *c, const char *param) {
    return sc_ml_bool(c, param) ? "true" : "false";
}
