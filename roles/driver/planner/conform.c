/* Matching columns and fields by name, for unionByName() and to(). */
#include "step.h"

#include "base/names/name.h"

bool sc_plan_is_named(const struct sc_df_planner *p, const struct sc_field *fields, uint32_t n, uint32_t i,
                      struct sc_str name) {
    return sc_tree_same_name(p, fields[i].name, name) && !sc_names_yield(SC_NAMES(fields, n, name), i, name);
}

uint32_t sc_plan_find_field(const struct sc_df_planner *p, const struct sc_field *fields, uint32_t n,
                            struct sc_str name) {
    uint32_t i = 0;
    while (i < n && !sc_plan_is_named(p, fields, n, i, name))
        i++;
    return i;
}

uint32_t sc_plan_pair_field(const struct sc_df_planner *p, const struct sc_field *fields, uint32_t n,
                            const struct sc_field *wanted, uint32_t n_wanted, uint32_t i) {
    const uint32_t k = sc_plan_find_field(p, fields, n, wanted[i].name);
    return k < n && sc_names_yield(SC_NAMES(wanted, n_wanted, name), i, fields[k].name) ? n : k;
}

struct sc_error *sc_plan_no_column(struct sc_df_planner *p, const struct sc_schema *s, struct sc_str name) {
    struct sc_buf names = {0};
    for (uint32_t i = 0; i < s->n; i++)
        sc_put_fmt(&names, "%s" SC_STR_FMT, i ? ", " : "", SC_STR_ARG(s->fields[i].name));
    sc_put_u8(&names, 0);
    struct sc_error *e = names.failed ? sc_error_no_memory()
                                      : SC_ERR(COLUMN_NOT_AMONG, {"colName", sc_tree_copy(p, name).p},
                                               {"fieldNames", (const char *)names.p});
    sc_buf_free(&names);
    return e;
}

struct sc_error *sc_plan_check_distinct(struct sc_df_planner *p, const struct sc_field *fields, uint32_t n) {
    for (uint32_t i = 1; i < n; i++)
        if (sc_plan_find_field(p, fields, n, fields[i].name) < i)
            return SC_ERR(COLUMN_EXISTS, {"columnName", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(fields[i].name))});
    return NULL;
}

static bool conforms(const struct sc_type *from, const struct sc_type *to) {
    if (from->id != to->id)
        return true; /* for the analyzer to convert or refuse */
    if (from->n_fields != to->n_fields)
        return false;
    for (uint32_t i = 0; i < to->n_fields; i++)
        if ((to->id == SC_T_STRUCT && !sc_str_eq(from->fields[i].name, to->fields[i].name)) ||
            !conforms(from->fields[i].type, to->fields[i].type))
            return false;
    return true;
}

static sc_tree_expr conform_struct(struct sc_df_planner *p, sc_tree_expr x, bool nullable, const struct sc_type *from,
                                   const struct sc_type *to) {
    struct sc_tree_list args = {0};
    for (uint32_t i = 0; i < to->n_fields; i++) {
        const struct sc_field *wanted = &to->fields[i];
        uint32_t k = sc_plan_pair_field(p, from->fields, from->n_fields, to->fields, to->n_fields, i);
        sc_tree_add(p, &args, sc_tree_string(p, wanted->name));
        if (k == from->n_fields) {
            sc_tree_add(p, &args, sc_tree_null(p, wanted->type));
            continue;
        }
        sc_tree_expr field = sc_tree_field(p, x, from->fields[k].name);
        sc_tree_add(
            p, &args,
            sc_plan_conform(p, field, nullable || from->fields[k].nullable, from->fields[k].type, wanted->type));
    }
    sc_tree_expr made = sc_tree_call(p, "named_struct", args.v, args.n);
    return nullable ? SC_CASE(p, SC_CALL(p, "isnotnull", x), made) : made;
}

static sc_tree_expr conform_elements(struct sc_df_planner *p, sc_tree_expr array, const struct sc_field *from,
                                     const struct sc_type *to) {
    sc_tree_expr element = sc_tree_named(p, SC_STR("element"));
    struct sc_ast_expr *each =
        sc_tree_node(p, SC_A_LAMBDA, SC_TREE_ARGS(sc_plan_conform(p, element, from->nullable, from->type, to)));
    if (each)
        each->name = element->name;
    return SC_CALL(p, "transform", array, each);
}

sc_tree_expr sc_plan_conform(struct sc_df_planner *p, sc_tree_expr x, bool nullable, const struct sc_type *from,
                             const struct sc_type *to) {
    if (conforms(from, to))
        return x;
    if (to->id == SC_T_STRUCT)
        return conform_struct(p, x, nullable, from, to);
    if (to->id == SC_T_ARRAY)
        return conform_elements(p, x, &from->fields[0], to->fields[0].type);
    return SC_CALL(p, "map_from_arrays",
                   conform_elements(p, SC_CALL(p, "map_keys", x), &from->fields[0], to->fields[0].type),
                   conform_elements(p, SC_CALL(p, "map_values", x), &from->fields[1], to->fields[1].type));
}
