/* Python functions: calls, table functions, mapInPandas and mapInArrow, and functions of groups and cogroups.
 *
 * A group travels as one row with the list of its rows, so grouping is an ordinary aggregation and a cogroup a join. */
#include "roles/driver/compiler/python.h"

#include "roles/common/column/json.h"
#include "roles/common/plan/record.h"
#include "step.h"

enum { MAP_IN_PANDAS = 205, MAP_IN_ARROW = 207 };

/* PySpark's PythonEvalType. */
static const struct eval_type {
    int32_t number;
    enum sc_python_kind kind;
    bool takes_iterator; /* of a scalar function, which then has the worker's input to itself */
} eval_types[] = {
    {100, SC_PYTHON_SCALAR},    {101, SC_PYTHON_SCALAR},       {200, SC_PYTHON_SCALAR},
    {250, SC_PYTHON_SCALAR},    {204, SC_PYTHON_SCALAR, true}, {251, SC_PYTHON_SCALAR, true},
    {202, SC_PYTHON_AGGREGATE}, {217, SC_PYTHON_AGGREGATE},    {252, SC_PYTHON_AGGREGATE},
    {254, SC_PYTHON_AGGREGATE}, {201, SC_PYTHON_MAP},          {205, SC_PYTHON_MAP},
    {206, SC_PYTHON_MAP},       {207, SC_PYTHON_MAP},          {209, SC_PYTHON_MAP},
    {210, SC_PYTHON_MAP},       {215, SC_PYTHON_MAP},          {216, SC_PYTHON_MAP},
    {208, SC_PYTHON_MAP},       {211, SC_PYTHON_MAP},          {212, SC_PYTHON_MAP},
    {213, SC_PYTHON_MAP},       {214, SC_PYTHON_MAP},
};

static struct sc_error *find_eval_type(const Connect__CommonInlineUserDefinedFunction *m,
                                       const struct eval_type **ret) {
    if (!m || m->function_case != CONNECT__COMMON_INLINE_USER_DEFINED_FUNCTION__FUNCTION_PYTHON_UDF)
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "user-defined functions in Scala or Java"});
    for (*ret = eval_types; *ret < eval_types + SC_COUNTOF(eval_types); ++*ret)
        if ((*ret)->number == m->python_udf->eval_type)
            return NULL;
    return SC_ERR(UNSUPPORTED_FEATURE,
                  {"feature", SC_F("Python functions of type %" PRId32, m->python_udf->eval_type)});
}

static struct sc_error *check_result_type(struct sc_planner *p, const struct sc_python_function *fn) {
    if (sc_type_has_length(fn->returns))
        return SC_ERR(UNSUPPORTED_FEATURE,
                      {"feature", SC_F("a Python function that returns %s (use STRING for CHAR and VARCHAR)",
                                       sc_type_sql(&p->scratch, fn->returns))});
    if (fn->kind == SC_PYTHON_MAP && fn->returns->id != SC_T_STRUCT)
        return sc_plan_invalid("the schema of a function of partitions or groups is not a struct");
    return NULL;
}

static struct sc_error *describe(struct sc_planner *p, int32_t eval_type, const char *python_version,
                                 ProtobufCBinaryData command, struct sc_str *ret) {
    struct sc_buf record = {0};
    sc_record_put_number(&record, "type", eval_type);
    sc_record_put(&record, "python", sc_str_c(python_version));
    sc_record_put(&record, "command", (struct sc_str){(const char *)command.data, command.len});
    return sc_record_end(&record, p->a, ret);
}

static struct sc_error *make_call(struct sc_planner *p, const struct sc_python_function *fn,
                                  Connect__Expression *const *arguments, size_t n, struct sc_ast_expr **ret) {
    sc_tree_expr *args;
    struct sc_ast_more *more = SC_NEW(p->a, struct sc_ast_more);
    SC_TRY_ALLOC(more);
    SC_TRY(sc_plan_exprs(p, arguments, n, &args));
    *ret = sc_tree_call(p, "python function", args, n);
    SC_TRY(sc_tree_error(p));
    more->python = fn;
    (*ret)->more = more;
    return NULL;
}

struct sc_error *sc_plan_python_function(struct sc_planner *p, const Connect__CommonInlineUserDefinedFunction *m,
                                         struct sc_python_function **ret) {
    const struct eval_type *type;
    SC_TRY(find_eval_type(m, &type));
    const Connect__PythonUDF *udf = m->python_udf;
    struct sc_python_function *fn = *ret = SC_NEW(p->a, struct sc_python_function);
    SC_TRY_ALLOC(fn);
    fn->name = sc_tree_copy(p, sc_str_c(m->function_name));
    fn->kind = type->kind;
    fn->family = type->kind == SC_PYTHON_AGGREGATE ? SC_PYTHON_OF_LISTS
                 : type->takes_iterator            ? SC_PYTHON_ALONE
                                                   : (uint32_t)type->number;
    fn->is_deterministic = m->deterministic;
    SC_TRY(sc_tree_error(p));
    SC_TRY(sc_plan_type(p, udf->output_type, &fn->returns));
    SC_TRY(check_result_type(p, fn));
    return describe(p, type->number, udf->python_ver, udf->command, &fn->record);
}

struct sc_error *sc_plan_python_call(struct sc_planner *p, const Connect__CommonInlineUserDefinedFunction *m,
                                     struct sc_ast_expr **ret) {
    struct sc_python_function *fn;
    SC_TRY(sc_plan_python_function(p, m, &fn));
    if (fn->kind == SC_PYTHON_MAP)
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "a function of groups or partitions as a column"});
    SC_TRY(make_call(p, fn, m->arguments, m->n_arguments, ret));
    (*ret)->distinct = m->is_distinct;
    return NULL;
}

/* ---- table functions ---- */

enum { PICKLED_UDTF = 300, ARROW_CONVERTING_UDTF, ARROW_UDTF }; /* eval types */

struct sc_error *sc_plan_python_table_function(struct sc_planner *p,
                                               const Connect__CommonInlineUserDefinedTableFunction *m,
                                               struct sc_python_function **ret) {
    if (m->function_case != CONNECT__COMMON_INLINE_USER_DEFINED_TABLE_FUNCTION__FUNCTION_PYTHON_UDTF)
        return sc_plan_invalid("a table function is missing");
    const Connect__PythonUDTF *udtf = m->python_udtf;
    if (udtf->eval_type < PICKLED_UDTF || udtf->eval_type > ARROW_UDTF)
        return SC_ERR(UNSUPPORTED_FEATURE,
                      {"feature", SC_F("Python table functions of type %" PRId32, udtf->eval_type)});
    struct sc_python_function *fn = *ret = SC_NEW(p->a, struct sc_python_function);
    SC_TRY_ALLOC(fn);
    fn->name = sc_tree_copy(p, sc_str_c(m->function_name));
    fn->kind = SC_PYTHON_TABLE;
    fn->family = SC_PYTHON_ALONE;
    fn->is_deterministic = m->deterministic;
    fn->takes_batches = udtf->eval_type == ARROW_UDTF;
    SC_TRY(sc_tree_error(p));
    if (udtf->return_type)
        SC_TRY(sc_plan_type(p, udtf->return_type, &fn->returns));
    if (fn->returns && fn->returns->id != SC_T_STRUCT)
        return sc_plan_invalid(SC_F("Invalid return type %s of a table function: it must be a struct",
                                    sc_type_sql(&p->scratch, fn->returns)));
    return describe(p, udtf->eval_type, udtf->python_ver, udtf->command, &fn->record);
}

struct sc_error *sc_plan_python_table(struct sc_planner *p, const Connect__CommonInlineUserDefinedTableFunction *m,
                                      const struct sc_ast_rel **ret) {
    struct sc_python_function *fn;
    struct sc_ast_expr *call;
    SC_TRY(sc_plan_python_table_function(p, m, &fn));
    SC_TRY(make_call(p, fn, m->arguments, m->n_arguments, &call));
    *ret = sc_tree_rel(p, (struct sc_ast_rel){.kind = SC_R_FUNCTION, .depth = call->depth, .function = call});
    return NULL;
}

/* ---- functions of partitions and groups ---- */

/* `schemas` are those of the DataFrames whose rows the function gets: plans keep no names. */
static struct sc_error *map_rows(struct sc_planner *p, const Connect__CommonInlineUserDefinedFunction *m,
                                 const struct sc_ast_rel *input, const struct sc_schema *const *schemas, size_t n,
                                 const struct sc_ast_rel **ret) {
    struct sc_python_function *fn;
    struct sc_buf record = {0};
    SC_TRY(sc_tree_error(p));
    SC_TRY(sc_plan_python_function(p, m, &fn));
    if (fn->kind != SC_PYTHON_MAP)
        return sc_plan_invalid("a function of columns is applied to partitions or groups");
    sc_put_bytes(&record, fn->record.p, fn->record.n);
    if (m->python_udf->eval_type != MAP_IN_PANDAS && m->python_udf->eval_type != MAP_IN_ARROW)
        sc_record_put_number(&record, "groups", 1);
    for (size_t i = 0; i < n; i++) {
        struct sc_buf json = {0};
        sc_schema_json(&json, schemas[i]);
        sc_record_move(&record, "input", &json);
    }
    SC_TRY(sc_record_end(&record, p->a, &fn->record));
    *ret = sc_tree_rel(p, (struct sc_ast_rel){.kind = SC_R_PYTHON, .depth = input->depth, .python = {input, fn}});
    return NULL;
}

struct sc_error *sc_plan_map_partitions(struct sc_planner *p, const Connect__MapPartitions *m,
                                        const struct sc_ast_rel **ret) {
    struct sc_plan_input in;
    if (m->is_barrier || m->has_profile_id)
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", m->is_barrier ? "barrier execution" : "resource profiles"});
    SC_TRY(sc_plan_input(p, m->input, &in));
    return map_rows(p, m->func, in.rel, &in.schema, 1, ret);
}

struct groups {
    const struct sc_schema *schema; /* of the rows */
    struct sc_plan_input lists;     /* the keys, and then the list of the rows */
};

/* Fields are named by position, since a DataFrame may repeat a name. */
static sc_tree_expr numbered(struct sc_planner *p, sc_tree_expr x, const char *prefix, size_t number) {
    return sc_tree_alias(p, x, sc_str_c(SC_F("%s%zu", prefix, number)));
}

static struct sc_error *collect_groups(struct sc_planner *p, const Connect__Relation *input,
                                       Connect__Expression *const *keys, size_t n_keys, const char *prefix,
                                       struct groups *ret) {
    struct sc_plan_input in;
    struct sc_tree_list fields = {0}, items = {0}, grouped = {0};
    sc_tree_expr *key_exprs;
    SC_TRY(sc_plan_input(p, input, &in));
    SC_TRY(sc_plan_exprs(p, keys, n_keys, &key_exprs));
    ret->schema = in.schema;
    for (uint32_t i = 0; i < in.schema->n; i++)
        sc_tree_add(p, &fields, numbered(p, sc_tree_column(p, &in, i), "_", i));
    for (size_t i = 0; i < SC_MAX(n_keys, (size_t)1); i++) /* no keys: one group, but none without rows */
        sc_tree_add(p, &items, numbered(p, n_keys ? key_exprs[i] : sc_tree_bool(p, true), prefix, i));
    sc_tree_add(p, &items, sc_tree_alias(p, sc_tree_call(p, "struct", fields.v, fields.n), SC_STR("row")));
    SC_TRY(sc_plan_analyze(p, sc_tree_project(p, in.rel, items.v, items.n), &in));
    for (uint32_t i = 0; i + 1 < in.schema->n; i++)
        sc_tree_add(p, &grouped, sc_tree_column(p, &in, i));
    sc_tree_add(p, &grouped, SC_CALL(p, "collect_list", sc_tree_column(p, &in, in.schema->n - 1)));
    SC_TRY(sc_tree_error(p));
    grouped.v[grouped.n - 1] = numbered(p, grouped.v[grouped.n - 1], prefix, grouped.n - 1);
    return sc_plan_analyze(p, sc_tree_group(p, in.rel, grouped.v, grouped.n - 1, grouped.v, grouped.n), &ret->lists);
}

static sc_tree_expr column_of(struct sc_planner *p, const struct groups *g, size_t i) {
    return sc_tree_named(p, g->lists.schema->fields[i].name);
}

/* The worker gets the keys, and then the list. */
struct sc_error *sc_plan_group_map(struct sc_planner *p, const Connect__GroupMap *m, const struct sc_ast_rel **ret) {
    struct groups g;
    struct sc_tree_list items = {0};
    if (m->transform_with_state_info)
        return sc_plan_transform_with_state(p, m, ret);
    if (m->initial_input || m->n_sorting_expressions)
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "flatMapGroupsWithState and sorted groups of Scala and Java"});
    SC_TRY(collect_groups(p, m->input, m->grouping_expressions, m->n_grouping_expressions, "key", &g));
    for (size_t i = m->n_grouping_expressions ? 0 : 1; i < g.lists.schema->n; i++)
        sc_tree_add(p, &items, column_of(p, &g, i));
    return map_rows(p, m->func, sc_tree_project(p, g.lists.rel, items.v, items.n), &g.schema, 1, ret);
}

/* The worker gets the keys, and then both lists, either of which may be null. */
struct sc_error *sc_plan_cogroup_map(struct sc_planner *p, const Connect__CoGroupMap *m,
                                     const struct sc_ast_rel **ret) {
    const size_t n_keys = m->n_input_grouping_expressions;
    struct groups left, right;
    struct sc_tree_list equal = {0}, items = {0};
    if (n_keys != m->n_other_grouping_expressions)
        return sc_plan_invalid(
            SC_F("Cogroup keys must have same size: %zu != %zu", n_keys, m->n_other_grouping_expressions));
    if (m->n_input_sorting_expressions || m->n_other_sorting_expressions)
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "sorted cogroups"});
    SC_TRY(collect_groups(p, m->input, m->input_grouping_expressions, n_keys, "left", &left));
    SC_TRY(collect_groups(p, m->other, m->other_grouping_expressions, n_keys, "right", &right));
    const size_t list = left.lists.schema->n - 1;
    for (size_t i = 0; i < list; i++)
        sc_tree_add(p, &equal, SC_CALL(p, "<=>", column_of(p, &left, i), column_of(p, &right, i)));
    for (size_t i = 0; i < n_keys; i++)
        sc_tree_add(p, &items, SC_CALL(p, "coalesce", column_of(p, &left, i), column_of(p, &right, i)));
    sc_tree_add(p, &items, column_of(p, &left, list));
    sc_tree_add(p, &items, column_of(p, &right, list));
    SC_TRY(sc_tree_error(p));
    struct sc_ast_rel join = {.kind = SC_R_JOIN, .depth = 2};
    join.join.type = SC_JOIN_FULL;
    join.join.left = left.lists.rel;
    join.join.right = right.lists.rel;
    join.join.on = equal.n == 1 ? equal.v[0] : sc_tree_call(p, "and", equal.v, equal.n);
    const struct sc_ast_rel *input = sc_tree_project(p, sc_tree_rel(p, join), items.v, items.n);
    return map_rows(p, m->func, input, (const struct sc_schema *const[]){left.schema, right.schema}, 2, ret);
}
