/* Which function runs each kind of statement. */
#include "dispatch.h"

#include "catalogs.h"
#include "classify.h"
#include "facts.h"
#include "roles/driver/cache/cache.h"
#include "roles/driver/commands/commands.h"
#include "roles/driver/compiler/explain.h"
#include "roles/driver/compiler/statement_kinds.h"
#include "roles/driver/query/query.h"
#include "roles/driver/scripting/scripting.h"
#include "roles/driver/session/catalogs.h"
#include "roles/driver/session/dispatcher.h"
#include "roles/driver/session/variables.h"
#include "roles/driver/tables/warehouse/warehouse.h"
#include "roles/driver/trial/targets.h"

static void begin(struct sc_run *x) {
    x->cache_clock = sc_cache_clock(x->s->env.runner->cache);
    x->scope.open = sc_provider_open;
    x->scope.open_arg = x;
    x->env.estimate = sc_run_estimate_scans;
    x->env.estimate_arg = x;
}

static struct sc_error *call(struct sc_run *x, const struct sc_ast_statement *s) {
    const struct sc_str name = sc_ast_text(s, s->call.name.at);
    struct sc_namespace ns = {0};
    struct sc_error *e = s->call.name.n ? sc_run_namespace_for(x, &s->call.name, &ns) : NULL;
    if (e && e->cls != SC_E_ONE_PART_SCHEMA) /* which only says that there is no such catalog */
        return e;
    if (!e && ns.catalog && ns.catalog->call)
        return ns.catalog->call(x, &ns, &s->call);
    sc_error_free(e);
    return sc_error_at(
        SC_ERR(ROUTINE_NOT_FOUND, {"routineName", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(name))}, {"searchPath", "[]"}),
        s->call.name.at);
}

static struct sc_error *explain(struct sc_run *x, const struct sc_ast_statement *s) {
    const struct sc_ast_statement *of = s->explain.of;
    if (of->kind == SC_S_QUERY)
        return sc_run_explain(x, of->query, s->explain.mode);
    if (s->explain.mode == SC_EXPLAIN_ANALYZE)
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "EXPLAIN ANALYZE of commands; leave out ANALYZE"});
    SC_TRY(sc_run_names(x, &of));
    SC_TRY(sc_run_check_statement(x, of));
    if (of->kind == SC_S_INSERT)
        return sc_run_explain_insert(x, of, s->explain.mode);
    return (of->kind == SC_S_MODIFY ? sc_run_explain_modify : sc_run_explain_command)(x, of, s->explain.mode);
}

static struct sc_error *choose(struct sc_run *x, const struct sc_ast_statement *s) {
    SC_TRY(sc_run_names(x, &s));
    SC_TRY(sc_run_check_statement(x, s));
    switch (s->kind) {
    case SC_S_QUERY:
        return sc_run_query(x, s->query);
    case SC_S_CREATE_VIEW:
    case SC_S_CREATE_TABLE:
    case SC_S_CREATE_SCHEMA:
        return sc_run_uncaching(x, s, sc_run_create);
    case SC_S_DROP:
        if (s->drop.what == SC_O_VARIABLE)
            return sc_run_drop_variable(x, s);
        return s->drop.what == SC_O_FUNCTION ? sc_run_drop_function(x, s) : sc_run_uncaching(x, s, sc_run_drop);
    case SC_S_CREATE_FUNCTION:
        return sc_run_create_function(x, s);
    case SC_S_CONVERT:
        return sc_run_convert(x, &s->create);
    case SC_S_MAINTAIN:
        return sc_run_maintain(x, &s->maintenance);
    case SC_S_CALL:
        return sc_run_committing(x, s, call);
    case SC_S_INSERT:
        return sc_run_insert(x, s);
    case SC_S_TRUNCATE:
        return sc_run_truncate(x, s);
    case SC_S_LOAD:
        return sc_run_load(x, &s->load);
    case SC_S_RESOURCES:
        return sc_run_resources(x, &s->resources);
    case SC_S_ALTER:
        return sc_run_uncaching(x, s, sc_run_alter);
    case SC_S_MODIFY:
        return sc_run_committing(x, s, sc_run_modify);
    case SC_S_SHOW:
        return sc_run_show(x, s);
    case SC_S_DESCRIBE:
        return sc_run_describe(x, s);
    case SC_S_EXPLAIN:
        return explain(x, s);
    case SC_S_SET:
        return sc_run_set(x, s);
    case SC_S_RESET:
        return sc_run_reset(x, s);
    case SC_S_USE:
        return sc_run_use(x, s);
    case SC_S_REFRESH:
        return sc_run_refresh(x, s);
    case SC_S_UNCACHE:
        return sc_run_uncache(x, s);
    case SC_S_CACHE:
        return sc_run_cache(x, s);
    case SC_S_ANALYZE:
        return sc_run_analyze_table(x, s);
    case SC_S_DECLARE:
        return sc_run_declare(x, s);
    case SC_S_ASSIGN:
        return sc_run_assign(x, s);
    case SC_S_EXECUTE:
        return sc_run_execute(x, s);
    case SC_S_GRANT:
        return sc_run_grant(x, s);
    case SC_S_DEFINE:
        return SC_ERR(PIPELINE_DATASET, {"pipelineDatasetType", sc_statement_kind(s) + strlen("CREATE ")});
    case SC_S_SCRIPT:
        return sc_run_script(x, s);
    default:
        return SC_ERR(INTERNAL_ERROR, {"message", "Unknown statement kind."});
    }
}

static struct sc_error *run(struct sc_run *x, const struct sc_ast_statement *s) {
    return sc_warehouse_explain_error(x, choose(x, s));
}

struct sc_error *sc_session_new(const struct sc_session_env *env, struct sc_session **ret) {
    static const struct sc_dispatcher dispatcher = {begin, run, sc_run_find_facts, sc_run_open_catalog,
                                                    sc_trial_record};
    return sc_session_create(env, &dispatcher, ret);
}
