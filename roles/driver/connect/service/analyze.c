/* AnalyzePlan: questions about a DataFrame that do not run it. */
#include "roles/common/conf/spark3.h"
#include "roles/driver/cache/fingerprint.h"
#include "roles/driver/connect/commands/caching.h"
#include "roles/driver/streaming/query.h"
#include "service.h"

#define ANALYZE(name) CONNECT__ANALYZE_PLAN_REQUEST__ANALYZE_##name
#define EXPLAIN_MODE(name) CONNECT__ANALYZE_PLAN_REQUEST__EXPLAIN__EXPLAIN_MODE__EXPLAIN_MODE_##name
/* Makes `member` the result, with a new message of the type that has the same name. */
#define ANSWER(r, out, NAME, member)                                     \
    ((out)->result_case = CONNECT__ANALYZE_PLAN_RESPONSE__RESULT_##NAME, \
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

static struct sc_error *explain(struct sc_request *r, const Connect__AnalyzePlanRequest__Explain *m, response *out) {
    static const enum sc_ast_explain modes[] = {
        [EXPLAIN_MODE(SIMPLE)] = SC_EXPLAIN_SIMPLE,       [EXPLAIN_MODE(EXTENDED)] = SC_EXPLAIN_EXTENDED,
        [EXPLAIN_MODE(CODEGEN)] = SC_EXPLAIN_CODEGEN,     [EXPLAIN_MODE(COST)] = SC_EXPLAIN_COST,
        [EXPLAIN_MODE(FORMATTED)] = SC_EXPLAIN_FORMATTED,
    };
    struct sc_dataframe *df;
    if (m->explain_mode == EXPLAIN_MODE(UNSPECIFIED) || (size_t)m->explain_mode >= SC_COUNTOF(modes))
        return sc_request_invalid("the mode of explain is not simple, extended, codegen, cost or formatted");
    SC_TRY(dataframe_of(r, m->plan, &df));
    SC_TRY_ALLOC(ANSWER(r, out, EXPLAIN, explain));
    return sc_describe_plan(r, df, modes[m->explain_mode], &out->explain->explain_string);
}

static struct sc_error *tree_string(struct sc_request *r, const Connect__AnalyzePlanRequest__TreeString *m,
                                    response *out) {
    struct sc_dataframe *df;
    SC_TRY(dataframe_of(r, m->plan, &df));
    SC_TRY_ALLOC(ANSWER(r, out, TREE_STRING, tree_string));
    return sc_describe_tree(&r->mem, &df->schema, m->level, &out->tree_string->tree_string);
}

/* Rows that the client sent or a command answered, with nothing done to them. */
static struct sc_error *is_local(struct sc_request *r, const Connect__Plan *plan, response *out) {
    const Connect__Relation *relation;
    struct sc_dataframe *df;
    SC_TRY(relation_of(r, plan, &relation));
    SC_TRY(sc_plan_relation(&r->planner, relation, &df));
    SC_TRY_ALLOC(ANSWER(r, out, IS_LOCAL, is_local));
    out->is_local->has_is_local = true;
    out->is_local->is_local =
        relation->rel_type_case == CONNECT__RELATION__REL_TYPE_LOCAL_RELATION || df->plan->op == SC_L_VALUES;
    return NULL;
}

static struct sc_error *input_files(struct sc_request *r, const Connect__Plan *plan, response *out) {
    struct sc_dataframe *df;
    SC_TRY(dataframe_of(r, plan, &df));
    SC_TRY_ALLOC(ANSWER(r, out, INPUT_FILES, input_files));
    return sc_describe_files(r, df, &out->input_files->files, &out->input_files->n_files);
}

static struct sc_error *fingerprint_of(struct sc_request *r, const Connect__Plan *plan, struct sc_fingerprint *ret) {
    struct sc_dataframe *df;
    SC_TRY(dataframe_of(r, plan, &df));
    return sc_fingerprint(df->plan, NULL, NULL, ret);
}

static struct sc_error *same_semantics(struct sc_request *r, const Connect__AnalyzePlanRequest__SameSemantics *m,
                                       response *out) {
    struct sc_fingerprint target, other;
    SC_TRY(fingerprint_of(r, m->target_plan, &target));
    SC_TRY(fingerprint_of(r, m->other_plan, &other));
    SC_TRY_ALLOC(ANSWER(r, out, SAME_SEMANTICS, same_semantics));
    out->same_semantics->has_result = true;
    out->same_semantics->result = !memcmp(&target, &other, sizeof target);
    return NULL;
}

static struct sc_error *semantic_hash(struct sc_request *r, const Connect__Plan *plan, response *out) {
    struct sc_fingerprint fingerprint;
    SC_TRY(fingerprint_of(r, plan, &fingerprint));
    SC_TRY_ALLOC(ANSWER(r, out, SEMANTIC_HASH, semantic_hash));
    out->semantic_hash->has_result = true;
    out->semantic_hash->result = (int32_t)fingerprint.plan.low;
    return NULL;
}

/* Our Python hook also asks this of every new DataFrame, to have mistakes reported. */
static struct sc_error *is_streaming(struct sc_request *r, const Connect__Plan *plan, response *out) {
    const Connect__Relation *relation;
    struct sc_dataframe *df;
    bool is_only_parsed;
    SC_TRY(relation_of(r, plan, &relation));
    SC_TRY_ALLOC(ANSWER(r, out, IS_STREAMING, is_streaming));
    SC_TRY(sc_plan_check_syntax(&r->planner, relation, &is_only_parsed));
    if (is_only_parsed)
        return NULL;
    SC_TRY(sc_plan_relation(&r->planner, relation, &df));
    out->is_streaming->is_streaming = out->is_streaming->has_is_streaming = sc_dataframe_is_streaming(df);
    return NULL;
}

static struct sc_error *spark_version(struct sc_request *r, response *out) {
    SC_TRY_ALLOC(ANSWER(r, out, SPARK_VERSION, spark_version));
    out->spark_version->version = sc_wire_borrow(sc_conf_spark_version(r->server->options.env.conf));
    return NULL;
}

static struct sc_error *ddl_parse(struct sc_request *r, const char *text, response *out) {
    const struct sc_type *type;
    SC_TRY(sc_plan_type_text(&r->planner, sc_str_c(text ? text : ""), &type));
    out->result_case = CONNECT__ANALYZE_PLAN_RESPONSE__RESULT_DDL_PARSE;
    SC_TRY_ALLOC(out->ddl_parse = sc_wire_new(&r->mem, &connect__analyze_plan_response__ddlparse__descriptor));
    return sc_plan_type_message(&r->mem, type, &out->ddl_parse->parsed);
}

static struct sc_error *json_to_ddl(struct sc_request *r, const char *json, response *out) {
    const struct sc_type *type;
    SC_TRY(sc_plan_type_text(&r->planner, sc_str_c(json ? json : ""), &type));
    SC_TRY_ALLOC(ANSWER(r, out, JSON_TO_DDL, json_to_ddl));
    return sc_describe_ddl(&r->mem, type, &out->json_to_ddl->ddl_string);
}

static struct sc_error *persist(struct sc_request *r, const Connect__AnalyzePlanRequest__Persist *m, response *out) {
    SC_TRY_ALLOC(ANSWER(r, out, PERSIST, persist));
    return sc_connect_persist(&r->planner, m->relation, m->storage_level);
}

static struct sc_error *unpersist(struct sc_request *r, const Connect__Relation *relation, response *out) {
    SC_TRY_ALLOC(ANSWER(r, out, UNPERSIST, unpersist));
    return sc_connect_unpersist(&r->planner, relation);
}

static struct sc_error *storage_level(struct sc_request *r, const Connect__Relation *relation, response *out) {
    SC_TRY_ALLOC(ANSWER(r, out, GET_STORAGE_LEVEL, get_storage_level));
    SC_TRY_ALLOC(out->get_storage_level->storage_level = sc_wire_new(&r->mem, &connect__storage_level__descriptor));
    return sc_connect_storage_level(&r->planner, relation, out->get_storage_level->storage_level);
}

static struct sc_error *dispatch(struct sc_request *r, const Connect__AnalyzePlanRequest *m, response *out) {
    const char *name = sc_wire_case_name(&m->base, m->analyze_case);
    switch (m->analyze_case) {
    case ANALYZE(SCHEMA):
        return schema(r, m->schema->plan, out);
    case ANALYZE(EXPLAIN):
        return explain(r, m->explain, out);
    case ANALYZE(TREE_STRING):
        return tree_string(r, m->tree_string, out);
    case ANALYZE(IS_LOCAL):
        return is_local(r, m->is_local->plan, out);
    case ANALYZE(INPUT_FILES):
        return input_files(r, m->input_files->plan, out);
    case ANALYZE(SAME_SEMANTICS):
        return same_semantics(r, m->same_semantics, out);
    case ANALYZE(SEMANTIC_HASH):
        return semantic_hash(r, m->semantic_hash->plan, out);
    case ANALYZE(JSON_TO_DDL):
        return json_to_ddl(r, m->json_to_ddl->json_string, out);
    case ANALYZE(IS_STREAMING):
        return is_streaming(r, m->is_streaming->plan, out);
    case ANALYZE(PERSIST):
        return persist(r, m->persist, out);
    case ANALYZE(UNPERSIST):
        return unpersist(r, m->unpersist->relation, out);
    case ANALYZE(GET_STORAGE_LEVEL):
        return storage_level(r, m->get_storage_level->relation, out);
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
    if (m->analyze_case != ANALYZE(DDL_PARSE) && m->analyze_case != ANALYZE(JSON_TO_DDL) &&
        m->analyze_case != ANALYZE(SPARK_VERSION))
        SC_TRY(sc_pipelines_screen_action(r, m->user_context));
    SC_TRY(sc_request_plan(r));
    SC_TRY(dispatch(r, m, &out));
    return sc_request_reply(r, &out.base);
}
