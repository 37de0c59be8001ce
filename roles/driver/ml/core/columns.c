#include "columns.h"

#include "roles/common/ml/basics.h"

#define NAMES_SHOWN_MAX 30u

static struct sc_error *missing(struct sc_ml_call *c, const struct sc_schema *s, const char *name) {
    struct sc_buf names = {0};
    for (uint32_t i = 0; i < SC_MIN(s->n, NAMES_SHOWN_MAX); i++)
        sc_put_fmt(&names, "%s" SC_STR_FMT, i ? ", " : "", SC_STR_ARG(s->fields[i].name));
    sc_put_fmt(&names, "%s", s->n > NAMES_SHOWN_MAX ? ", ..." : "");
    struct sc_error *e =
        sc_ml_input_error(c, "%s does not exist. Available: %s", name, names.failed ? "" : (char *)names.p);
    sc_buf_free(&names);
    return e;
}

/* A column of exactly that name comes first, as in Spark's schemas; else the name is a path. */
static struct sc_error *find(struct sc_ml_call *c, const struct sc_plan_input *in, const char *name,
                             struct sc_ml_column *ret) {
    struct sc_df_planner *p = c->p;
    const struct sc_str whole = sc_str_c(name);
    struct sc_ast_name path = {.n = 1, .parts = &whole};
    const struct sc_field *fields = in->schema->fields;
    uint32_t n = in->schema->n;
    *ret = (struct sc_ml_column){0};
    if (*name && sc_plan_find_field(p, fields, n, whole) == n)
        SC_TRY(sc_plan_name(p, name, &path));
    for (uint32_t part = 0; part < path.n; part++) {
        const uint32_t i = sc_plan_find_field(p, fields, n, path.parts[part]);
        if (i == n)
            break;
        if (sc_plan_find_field(p, fields + i + 1, n - i - 1, path.parts[part]) < n - i - 1)
            return sc_ml_input_error(c, "the column %s is ambiguous: rename or drop one of them", name);
        ret->x = part ? sc_tree_field(p, ret->x, fields[i].name) : sc_tree_column(p, in, i);
        ret->field = &fields[i];
        if (part + 1 == path.n)
            return sc_tree_error(p);
        n = ret->field->type->id == SC_T_STRUCT ? ret->field->type->n_fields : 0;
        fields = ret->field->type->fields;
    }
    return missing(c, in->schema, name);
}

static bool meets(enum sc_ml_need need, const struct sc_type *t) {
    const struct sc_type *element = t->id == SC_T_ARRAY ? t->fields[0].type : NULL;
    switch (need) {
    case SC_ML_NUMBER:
        return sc_type_is_numeric(t);
    case SC_ML_VECTOR:
        return sc_type_is_vector(t);
    case SC_ML_FEATURES:
        return element ? element->id == SC_T_DOUBLE || element->id == SC_T_FLOAT : sc_type_is_vector(t);
    case SC_ML_STRING:
        return sc_type_is_string(t);
    case SC_ML_STRINGS:
        return element && sc_type_is_string(element);
    default:
        return true;
    }
}

struct sc_error *sc_ml_column(struct sc_ml_call *c, const struct sc_plan_input *in, const char *name,
                              enum sc_ml_need need, struct sc_ml_column *ret) {
    static const char *const needs[] = {
        [SC_ML_NUMBER] = "numeric",
        [SC_ML_VECTOR] = "vector (VectorAssembler makes one)",
        [SC_ML_FEATURES] = "vector (VectorAssembler makes one), array<double> or array<float>",
        [SC_ML_STRING] = "string",
        [SC_ML_STRINGS] = "array<string>",
    };
    struct sc_df_planner *p = c->p;
    SC_TRY(sc_tree_error(p));
    SC_TRY(find(c, in, name, ret));
    const struct sc_type *t = ret->field->type;
    if (!meets(need, t)) {
        const char *actual = sc_type_is_vector(t) ? "vector" : sc_type_name(p->a, t);
        SC_TRY_ALLOC(actual);
        return sc_ml_input_error(c, "Column %s must be of type %s but was actually %s", name, needs[need], actual);
    }
    if (need == SC_ML_NUMBER && t->id != SC_T_DOUBLE)
        ret->x = sc_tree_cast(p, ret->x, sc_type_of(SC_T_DOUBLE));
    if (need == SC_ML_FEATURES && t->id == SC_T_ARRAY) {
        sc_tree_expr doubles = sc_tree_cast(p, ret->x, sc_job_type(p, "ARRAY<DOUBLE>"));
        ret->x = sc_job_scalar(p, &sc_native_array_to_vector, NULL, sc_vector_type(), &doubles, 1);
    }
    return sc_tree_error(p);
}

struct sc_error *sc_ml_param_column(struct sc_ml_call *c, const struct sc_plan_input *in, const char *param,
                                    enum sc_ml_need need, struct sc_ml_column *ret) {
    return sc_ml_column(c, in, sc_ml_string(c, param), need, ret);
}

struct sc_error *sc_ml_weight(struct sc_ml_call *c, const struct sc_plan_input *in, sc_tree_expr *ret) {
    struct sc_ml_column weight;
    if (!sc_ml_has(c, "weightCol") || !sc_ml_is_defined(c, "weightCol") || !*sc_ml_string(c, "weightCol")) {
        *ret = sc_tree_double(c->p, 1);
        return sc_tree_error(c->p);
    }
    SC_TRY(sc_ml_param_column(c, in, "weightCol", SC_ML_NUMBER, &weight));
    *ret = sc_job_scalar(c->p, &sc_native_check_weight, NULL, sc_type_of(SC_T_DOUBLE), &weight.x, 1);
    return sc_tree_error(c->p);
}

struct sc_error *sc_ml_column_pairs(struct sc_ml_call *c, struct sc_ml_column_pairs *ret) {
    uint32_t n_outputs = 0;
    *ret = (struct sc_ml_column_pairs){.n = 1, .is_multiple = sc_ml_is_set(c, "inputCols")};
    if (ret->is_multiple == sc_ml_is_set(c, "inputCol"))
        return sc_ml_input_error(c, "exactly one of the parameters inputCol and inputCols must be set");
    if (sc_ml_is_set(c, ret->is_multiple ? "outputCol" : "outputCols"))
        return sc_ml_input_error(c, "outputCol goes with inputCol, and outputCols with inputCols");
    if (ret->is_multiple) {
        ret->inputs = sc_ml_strings(c, "inputCols", &ret->n);
        ret->outputs = sc_ml_strings(c, "outputCols", &n_outputs);
        SC_TRY(sc_tree_error(c->p));
        if (n_outputs == ret->n)
            return NULL;
        return sc_ml_input_error(c, "inputCols has %" PRIu32 " columns, but outputCols has %" PRIu32, ret->n,
                                 n_outputs);
    }
    struct sc_str *names = SC_NEW_N(c->p->a, struct sc_str, 2);
    SC_TRY_ALLOC(names);
    names[0] = sc_str_c(sc_ml_string(c, "inputCol"));
    names[1] = sc_str_c(sc_ml_string(c, "outputCol"));
    ret->inputs = names;
    ret->outputs = names + 1;
    return sc_tree_error(c->p);
}

struct sc_error *sc_ml_append(struct sc_ml_call *c, const struct sc_plan_input *in, const struct sc_ml_output *columns,
                              size_t n, struct sc_plan_input *ret) {
    struct sc_df_planner *p = c->p;
    struct sc_field *fields = SC_TREE_NEW(p, struct sc_field, n);
    struct sc_tree_list items = {0};
    SC_TRY(sc_tree_error(p));
    for (size_t i = 0; i < n; i++) {
        const struct sc_str name = sc_str_c(columns[i].name);
        const uint32_t k = (uint32_t)items.n;
        if (!name.n)
            continue;
        if (sc_plan_find_field(p, in->schema->fields, in->schema->n, name) < in->schema->n ||
            sc_plan_find_field(p, fields, k, name) < k)
            return sc_ml_input_error(c, "Output column %s already exists", columns[i].name);
        fields[k] = (struct sc_field){sc_tree_copy(p, name), .metadata = sc_tree_copy(p, columns[i].metadata)};
        sc_tree_add(p, &items, sc_tree_alias_as(p, columns[i].x, &fields[k]));
        SC_TRY(sc_tree_error(p));
    }
    if (!items.n) {
        *ret = *in;
        return NULL;
    }
    const struct sc_ast_select added = {
        .with_columns = true, .from = in->rel, .items = items.v, .n_items = (uint32_t)items.n};
    return sc_plan_analyze(p, sc_tree_select(p, added), ret);
}

struct sc_error *sc_ml_append_one(struct sc_ml_call *c, const struct sc_plan_input *in, struct sc_ml_output column,
                                  const struct sc_ast_rel **ret) {
    struct sc_plan_input out = {0};
    SC_TRY(sc_ml_append(c, in, &column, 1, &out));
    *ret = out.rel;
    return NULL;
}
