/* The algorithms as table functions. The vertices are the ends of the edges, and labels are their IDs. */
#include "algorithms.h"
#include "graph.h"
#include "roles/driver/compiler/graph.h"

#define RESET_PROBABILITY 0.15

static sc_tree_expr literal(struct sc_df_planner *p, const struct sc_expr *e) {
    return sc_tree_literal(p, e->type, *e->value);
}

static struct sc_error *page_rank(struct sc_graph *g, const struct sc_expr *const *args,
                                  const struct sc_ast_rel **ret) {
    struct sc_graph_rank how = {RESET_PROBABILITY, .has_tolerance = args[SC_GRAPH_TOL] != NULL};
    if (!args[SC_GRAPH_MAX_ITER] == !args[SC_GRAPH_TOL])
        return sc_graph_invalid(g, "it requires exactly one of the arguments max_iter and tol");
    if (args[SC_GRAPH_TOL])
        how.tolerance = args[SC_GRAPH_TOL]->value->f;
    if (args[SC_GRAPH_MAX_ITER])
        how.iterations = args[SC_GRAPH_MAX_ITER]->value->i;
    if (args[SC_GRAPH_RESET_PROBABILITY])
        how.reset_probability = args[SC_GRAPH_RESET_PROBABILITY]->value->f;
    if (args[SC_GRAPH_SOURCE_ID])
        how.sources = SC_CALL(g->p, "array", literal(g->p, args[SC_GRAPH_SOURCE_ID]));
    SC_TRY(sc_tree_error(g->p));
    return sc_graph_page_rank(g, &how, ret);
}

static struct sc_error *dispatch(struct sc_graph *g, const struct sc_graph_call *call, const struct sc_ast_rel **ret) {
    const struct sc_expr *const *args = call->arguments;
    switch (call->function) {
    case SC_GRAPH_PAGE_RANK:
        return page_rank(g, args, ret);
    case SC_GRAPH_CONNECTED_COMPONENTS:
        return sc_graph_components(g, true, ret);
    case SC_GRAPH_STRONGLY_CONNECTED_COMPONENTS:
        return sc_graph_strong_components(g, true, ret);
    case SC_GRAPH_LABEL_PROPAGATION:
        return sc_graph_label_propagation(g, args[SC_GRAPH_MAX_ITER]->value->i, true, true, ret);
    case SC_GRAPH_SHORTEST_PATHS:
        return sc_graph_shortest_paths(g, literal(g->p, args[SC_GRAPH_LANDMARKS]),
                                       !args[SC_GRAPH_IS_DIRECTED] || args[SC_GRAPH_IS_DIRECTED]->value->i, true, ret);
    case SC_GRAPH_TRIANGLE_COUNT:
        return sc_graph_triangles(g, ret);
    default:
        return sc_graph_cores(g, ret);
    }
}

static struct sc_error *run(struct sc_df_planner *p, const struct sc_graph_call *call, struct sc_dataframe *df) {
    struct sc_graph g = {p, call->name};
    SC_TRY(sc_plan_analyze(p, sc_tree_rel(p, (struct sc_ast_rel){.kind = SC_R_RESOLVED, .resolved = call->edges}),
                           &g.edges));
    SC_TRY(sc_job_begin(p));
    struct sc_error *e = sc_graph_begin(&g);
    if (!e)
        e = dispatch(&g, call, &df->tree);
    sc_graph_end(&g);
    SC_TRY(e);
    SC_TRY(sc_tree_error(p));
    return sc_session_analyze(p->session, df, SC_STR(""), NULL, p->cancel);
}

struct sc_error *sc_graph_run_call(struct sc_session *s, const struct sc_graph_call *call,
                                   const struct sc_cancel *cancel, struct sc_dataframe *df) {
    struct sc_plan_step step = {.df = df, .plan_id = -1};
    struct sc_df_planner p = {.session = s, .cancel = cancel};
    sc_planner_begin(&p);
    p.step = &step;
    p.a = &df->shared.mem;
    struct sc_error *e = run(&p, call, df);
    sc_planner_end(&p);
    return e;
}
