/* The functions of pyspark.ml.functions. */
#include "vectors.h"

#include "roles/common/ml/arrays.h"

static const struct sc_type *array_of(struct sc_df_planner *p, enum sc_type_id element) {
    struct sc_type *type = SC_TREE_NEW(p, struct sc_type, 1);
    struct sc_field *field = SC_TREE_NEW(p, struct sc_field, 1);
    if (!type || !field)
        return NULL;
    *field = (struct sc_field){SC_STR("element"), sc_type_of(element), false};
    *type = (struct sc_type){.id = SC_T_ARRAY, .n_fields = 1, .fields = field};
    return type;
}

static bool is_text(sc_tree_expr x, const char *text) {
    return x->kind == SC_A_LITERAL && x->type->id == SC_T_STRING && !x->value.null && sc_str_eqc(x->value.s, text);
}

static sc_tree_expr wrong_arguments(struct sc_df_planner *p, const char *function, const char *reason) {
    return sc_tree_fail(p, SC_ERR(ML_INPUT, {"operator", function}, {"reason", reason}));
}

sc_tree_expr sc_plan_vector_to_array(struct sc_df_planner *p, const sc_tree_expr *args, size_t n) {
    const bool floats = n == 2 && is_text(args[1], "float32");
    if (n != 1 && !floats && !(n == 2 && is_text(args[1], "float64")))
        return wrong_arguments(p, "vector_to_array", "it takes a vector and a dtype, which is float64 or float32");
    return sc_job_scalar(p, floats ? &sc_native_vector_to_floats : &sc_native_vector_to_doubles, NULL,
                         array_of(p, floats ? SC_T_FLOAT : SC_T_DOUBLE), args, 1);
}

sc_tree_expr sc_plan_array_to_vector(struct sc_df_planner *p, const sc_tree_expr *args, size_t n) {
    if (n != 1)
        return wrong_arguments(p, "array_to_vector", "it takes one array of numbers");
    sc_tree_expr doubles = sc_tree_cast(p, args[0], sc_job_type(p, "ARRAY<DOUBLE>"));
    return sc_job_scalar(p, &sc_native_doubles_to_vector, NULL, sc_vector_type(), &doubles, 1);
}
