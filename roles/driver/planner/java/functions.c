#include "java.h"
#include "roles/common/column/json.h"
#include "roles/common/plan/record.h"
#include "roles/driver/planner/step.h"
#include "roles/driver/session/languages/java.h"
#include "roles/common/conf/refusals/refusals.h"

/* Ends the record, which gets the session's JARs. */
static struct sc_error *describe(struct sc_df_planner *p, const char *name, const char *work, struct sc_buf *record,
                                 struct sc_python_function **ret) {
    struct sc_python_function *fn = *ret = SC_NEW(p->a, struct sc_python_function);
    sc_record_put(record, SC_JAVA_WORK, sc_str_c(work));
    struct sc_error *e = sc_session_put_jars(p->session, p->cancel, record);
    if (e || !fn)
        sc_buf_free(record);
    SC_TRY(e);
    SC_TRY_ALLOC(fn);
    SC_TRY(sc_buf_finish(record, p->a, &fn->record));
    fn->kind = !strcmp(work, "scalar")      ? SC_PYTHON_SCALAR
               : !strcmp(work, "aggregate") ? SC_PYTHON_AGGREGATE
                                            : SC_PYTHON_MAP;
    fn->family = fn->kind == SC_PYTHON_AGGREGATE ? SC_PYTHON_OF_LISTS : SC_PYTHON_OF_JVM;
    fn->is_deterministic = true;
    fn->name = sc_tree_copy(p, sc_str_c(name));
    return sc_tree_error(p);
}

static struct sc_error *describe_closure(struct sc_df_planner *p, const Connect__ScalarScalaUDF *m, const char *name,
                                         const char *work, bool takes_row, struct sc_python_function **ret) {
    struct sc_buf record = {0};
    if (!m)
        return sc_plan_invalid("a Java or Scala function is missing");
    sc_record_put(&record, "payload", (struct sc_str){(const char *)m->payload.data, m->payload.len});
    sc_record_put_number(&record, "row", takes_row);
    SC_TRY(describe(p, name, work, &record, ret));
    (*ret)->is_never_null = !m->nullable;
    /* A Catalyst expression is asked for its type, once those of its arguments are known. */
    return m->outputtype || takes_row ? sc_plan_type(p, m->outputtype, &(*ret)->returns) : NULL;
}

/* Spark's client sends no types for a Java lambda. An Aggregator takes the fields of its input as arguments. */
static struct sc_error *plan_parameters(struct sc_df_planner *p, const Connect__ScalarScalaUDF *m,
                                        struct sc_python_function *fn) {
    struct sc_type *all = SC_NEW(p->a, struct sc_type);
    struct sc_field *fields = SC_NEW_N(p->a, struct sc_field, m->n_inputtypes);
    if (!all || !fields)
        return sc_error_no_memory();
    for (size_t i = 0; i < m->n_inputtypes; i++) {
        fields[i] = (struct sc_field){.name = SC_STR("value"), .nullable = true};
        SC_TRY(sc_plan_type(p, m->inputtypes[i], &fields[i].type));
    }
    *all = (struct sc_type){.id = SC_T_STRUCT, .n_fields = (uint32_t)m->n_inputtypes, .fields = fields};
    const bool has_fields = m->aggregate && all->n_fields == 1 && fields[0].type->id == SC_T_STRUCT;
    fn->takes = has_fields ? fields[0].type : all;
    if (!fn->takes->n_fields)
        fn->takes = NULL;
    return NULL;
}

/* Runs a job in which a worker loads the class. */
static struct sc_error *check_class(struct sc_df_planner *p, const char *class_name, const char *name) {
    struct sc_python_function *fn;
    struct sc_plan_input in;
    struct sc_result *rows;
    struct sc_buf record = {0};
    sc_record_put(&record, "class", sc_str_c(class_name));
    sc_record_put_number(&record, "once", 1);
    SC_TRY(describe(p, name, "load", &record, &fn));
    SC_TRY_ALLOC(fn->returns = sc_type_from_json(p->a, SC_STR("{\"type\":\"struct\",\"fields\":[]}")));
    const struct sc_ast_rel *one = sc_tree_project(p, NULL, SC_TREE_ARGS(sc_tree_int(p, 1)));
    SC_TRY(sc_tree_error(p));
    SC_TRY(sc_plan_analyze(
        p, sc_tree_rel(p, (struct sc_ast_rel){.kind = SC_R_PYTHON, .depth = one->depth, .python = {one, fn}}), &in));
    struct sc_error *e = sc_session_collect(p->session, in.df, p->cancel, &rows);
    if (!e)
        sc_result_free(rows);
    if (!e || e->cls != SC_E_JAVA_EXCEPTION)
        return e;
    const char *reason = SC_F("Can not load class %.150s. Name its JAR in --jars or ADD JAR first.", class_name);
    return sc_error_because(
        SC_ERR(JAVA_FUNCTION, {"className", class_name}, {"functionName", name}, {"reason", reason}), e);
}

static struct sc_error *describe_class(struct sc_df_planner *p, const Connect__JavaUDF *m, const char *name,
                                       struct sc_python_function **ret) {
    struct sc_buf record = {0};
    if (m->aggregate)
        return sc_refuse(SC_REFUSAL_JAVA_UDAF);
    SC_TRY(check_class(p, m->class_name ? m->class_name : "", name));
    sc_record_put(&record, "class", sc_str_c(m->class_name));
    SC_TRY(describe(p, name, "scalar", &record, ret));
    return m->output_type ? sc_plan_type(p, m->output_type, &(*ret)->returns) : NULL;
}

struct sc_error *sc_plan_java_function(struct sc_df_planner *p, const sc_udf_message *m,
                                       struct sc_python_function **ret) {
    const Connect__ScalarScalaUDF *closure = sc_java_closure(m);
    const char *name = m->function_name && *m->function_name ? m->function_name : "UDF";
    if (!closure)
        return describe_class(p, m->java_udf, name, ret);
    SC_TRY(describe_closure(p, closure, name, closure->aggregate ? "aggregate" : "scalar", false, ret));
    (*ret)->is_deterministic = m->deterministic;
    return plan_parameters(p, closure, *ret);
}

struct sc_error *sc_plan_java_typed(struct sc_df_planner *p, const Connect__ScalarScalaUDF *m, const char *name,
                                    const char *work, struct sc_python_function **ret) {
    return describe_closure(p, m, name, work, true, ret);
}

const Connect__ScalarScalaUDF *sc_java_of_objects(const Connect__Expression *x) {
    if (!x || x->expr_type_case != CONNECT__EXPRESSION__EXPR_TYPE_COMMON_INLINE_USER_DEFINED_FUNCTION)
        return NULL;
    const sc_udf_message *m = x->common_inline_user_defined_function;
    const Connect__Expression *argument = m->n_arguments == 1 ? m->arguments[0] : NULL;
    const bool takes_all = argument && argument->expr_type_case == CONNECT__EXPRESSION__EXPR_TYPE_UNRESOLVED_STAR &&
                           !argument->unresolved_star->unparsed_target;
    return takes_all && sc_java_closure(m) && sc_java_closure(m)->n_inputtypes == 1 ? sc_java_closure(m) : NULL;
}

struct sc_error *sc_plan_java_row_call(struct sc_df_planner *p, const Connect__ScalarScalaUDF *m, const char *name,
                                       bool aggregates, struct sc_ast_expr **ret) {
    struct sc_python_function *fn;
    SC_TRY(sc_plan_java_typed(p, m, name, aggregates ? "aggregate" : "scalar", &fn));
    return sc_plan_call_of(p, fn, SC_TREE_ARGS(SC_CALL(p, "struct", sc_tree_star(p))), ret);
}
