/* createTempView and its relatives. */
#include "commands.h"
#include "roles/driver/planner/sources/sources.h"

struct sc_error *sc_connect_create_view(struct sc_df_planner *p, const Connect__CreateDataFrameViewCommand *m) {
    const char *text = m->name ? m->name : "";
    struct sc_plan_input in;
    struct sc_ast_name name;
    struct sc_error *e = sc_plan_identifier(p, text, &name);
    if (e)
        return sc_error_because(SC_ERR(VIEW_NAME, {"viewName", text}), e);
    struct sc_str last = name.parts[name.n - 1];
    if (name.n > 1 && (m->is_global || !sc_names_session(name.parts, name.n)))
        return SC_ERR(TEMP_VIEW_QUALIFIED, {"objectType", "VIEW"},
                      {"objectName", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(last))},
                      {"qualifier", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(name.parts[0]))});
    SC_TRY(sc_plan_input(p, m->input, &in));
    e = sc_session_create_view(p->session, in.df, last, m->is_global ? SC_VIEW_GLOBAL : SC_VIEW_OF_SESSION, m->replace,
                               p->cancel);
    sc_plan_cache_invalidate(p->cache);
    return e;
}
