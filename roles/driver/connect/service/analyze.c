/* AnalyzePlan: questions about a DataFrame that do not run it. */
#include "service.h"

#define ANALYZE(name) CONNECT__ANALYZE_PLAN_REQUEST__ANALYZE_##name
/* Makes `member` the result, with a new message of the type that has the same name. */
#define ANSWER(r, out, NAME, member)                                         \
    ((out)->result_case = CONNECT__ANALYZE_PLAN_RESPONSE__RESULT_##NAME,     \
     (out)->member = sc_wire_new(&(r)->mem, &connect__analyze_plan_response__##member##__descriptor))

typedef Connect__AnalyzePlanResponse response;

static struct sc_error *relation_of(struct sc_request *r, const Connect__Plan *plan, const Connect__Relation **ret) {
    SC_TRY(sc_wire_plan(r, plan, &plan));
    if (plan->op_type_case != CONNECT__PLAN__OP_TYPE_ROOT)
        return SC_ERR(INVALID_PLAN, {"reason", "only a relation can be analyzed, not a command"});
    *ret = plan->root;
    return NULL;
}

static struct sc_error *dataframe_of(struct sc_request *r, const Connect__Plan *plan, struct sc_dataframe **ret) {
    const Connect__Relation *relation;
    SC_TRY(relation_of(r, plan, &relation));
    return sc_plan_relation(&r->planner, relation, ret);
}

static struct sc_error *schema(struct sc_request *r, const Connect__Plan *plan, response *out) {
    struct sc_dataframe *df;
    SC_TRY(dataframe_of(r, plan, &df));
    SC_TRY_ALLOC(ANSWER(r, out, SCHEMA, schema));
    return sc_plan_schema_message(&r->mem, &df->schema, &out->schema->schema);
}

/* No DataFrame is streaming. Planning it still matters: our Python hook asks this to have mistakes reported. */
static struct sc_error *is_streaming(struct sc_request *r, const Connect__Plan *plan, response *out) {
    struct sc_dataframe *df;
    SC_TRY(dataframe_of(r, plan, &df));
    SC_TRY_ALLOC(ANSWER(r, out, IS_STREAMING, is_streaming));
    return NULL;
}

static struct sc_error *spark_version(struct sc_request *r, response *out) {
    SC_TRY_ALLOC(ANSWER(r, out, SPARK_VERSION, spark_version));
    out->spark_version->version = sc_wire_borrow("4.3.0");
    return NULL;
}

static struct sc_error *ddl_parse(struct sc_request *r, const char *text, response *out) {
    const struct sc_type *type;
    SC_TRY(sc_plan_type_text(&r->planner, sc_str_c(text ? text : ""), &type));
    out->result_case = CONNECT__ANALYZE_PLAN_RESPONSE__RESULT_DDL_PARSE;
    SC_TRY_ALLOC(out->ddl_parse = sc_wire_new(&r->mem, &connect__analyze_plan_response__ddlparse__descriptor));
    return sc_plan_type_message(&r->mem, type, &out->ddl_parse->parsed);
}

static struct sc_error *dispatch(struct sc_request *r, const Connect__AnalyzePlanRequest *m, response *out) {
    const char *name = sc_wire_case_name(&m->base, m->analyze_case);
    switch (m->analyze_case) {
    case ANALYZE(SCHEMA):
        return schema(r, m->schema->plan, out);
    case ANALYZE(IS_STREAMING):
        return is_streaming(r, m->is_streaming->plan, out);
    case ANALYZE(SPARK_VERSION):
        return spark_version(r, out);
    case ANALYZE(DDL_PARSE):
        return ddl_parse(r, m->ddl_parse->ddl_string, out);
    default:
        if (!name)
            return SC_ERR(INVALID_PLAN, {"reason", "AnalyzePlan is empty, or of a kind that is newer than Spark 4.3"});
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", SC_F("the DataFrame operation %s", name)});
    }
}

struct sc_error *sc_rpc_analyze(struct sc_request *r, const Connect__AnalyzePlanRequest *m) {
    response out = CONNECT__ANALYZE_PLAN_RESPONSE__INIT;
    SC_TRY(sc_request_plan(r));
    SC_TRY(dispatch(r, m, &out));
    return sc_request_reply(r, &out.base);
}
