/* GraphFrames' messages as calls of the algorithms. */
#include "algorithms.h"
#include "graph.h"
#include "roles/common/proto/connect/graphframes.pb-c.h"
#include "roles/driver/planner/unpack.h"

static struct sc_str text_of(ProtobufCBinaryData bytes) {
    return (struct sc_str){bytes.data ? (const char *)bytes.data : "", bytes.len};
}

/* These follow tree.h. */
static sc_tree_expr column(struct sc_df_planner *p, const Connect__Graph__Column *m) {
    sc_tree_expr x = NULL;
    struct sc_error *e = sc_tree_error(p);
    if (!e && !m)
        e = sc_plan_invalid("a call of GraphFrames lacks an expression");
    else if (!e && m->col)
        e = sc_plan_expr(p, m->col, &x);
    else if (!e)
        e = sc_parse_expression(p->a, sc_session_conf(p->session), text_of(m->expr), &x);
    return e ? sc_tree_fail(p, e) : x;
}

static struct sc_tree_list columns(struct sc_df_planner *p, Connect__Graph__Column *const *m, size_t n) {
    struct sc_tree_list list = {0};
    for (size_t i = 0; i < n; i++)
        sc_tree_add(p, &list, column(p, m[i]));
    return list;
}

static sc_tree_expr id_array(const struct sc_graph *g, Connect__Graph__Id *const *m, size_t n) {
    struct sc_df_planner *p = g->p;
    struct sc_tree_list ids = {0};
    for (size_t i = 0; i < n; i++) {
        sc_tree_expr id =
            m[i]->has_string_id ? sc_tree_string(p, text_of(m[i]->string_id)) : sc_tree_long(p, m[i]->long_id);
        sc_tree_add(p, &ids, sc_tree_cast(p, id, g->is_integral ? sc_type_of(SC_T_LONG) : g->id_type));
    }
    return sc_tree_call(p, "array", ids.v, ids.n);
}

/* `choices` is a list such as "exact, approx". */
static struct sc_error *check_algorithm(const struct sc_graph *g, const char *name, const char *choices) {
    const char *item = SC_F(" %s,", name ? name : "");
    if (!strchr(item + 1, ' ') && strstr(SC_F(" %s,", choices), item))
        return NULL;
    return sc_graph_invalid(g, "the algorithm '%.100s' is not one of %s", name ? name : "", choices);
}

static struct sc_error *aggregate_messages(struct sc_graph *g, const Connect__Graph__AggregateMessages *m,
                                           const struct sc_ast_rel **ret) {
    const struct sc_graph_messages messages = {columns(g->p, m->send_to_src, m->n_send_to_src),
                                               columns(g->p, m->send_to_dst, m->n_send_to_dst),
                                               columns(g->p, m->agg_col, m->n_agg_col)};
    SC_TRY(sc_tree_error(g->p));
    return sc_graph_aggregate(g, &messages, ret);
}

static struct sc_error *bfs(struct sc_graph *g, const Connect__Graph__Bfs *m, const struct sc_ast_rel **ret) {
    sc_tree_expr from = column(g->p, m->from_expr);
    sc_tree_expr to = column(g->p, m->to_expr);
    SC_TRY(sc_plan_analyze(g->p, sc_tree_filter(g->p, g->edges.rel, column(g->p, m->edge_filter)), &g->edges));
    return sc_graph_bfs(g, from, to, m->max_path_length, ret);
}

static struct sc_error *components(struct sc_graph *g, const Connect__Graph__Components *m,
                                   const struct sc_ast_rel **ret) {
    SC_TRY(check_algorithm(g, m->algorithm, "graphframes, graphx, two_phase, randomized_contraction"));
    if (!strcmp(m->algorithm, "graphx"))
        SC_TRY(sc_graph_check_iterations(g, m->max_iter));
    return sc_graph_components(g, m->use_labels_as_components && !g->is_integral, ret);
}

static struct sc_error *label_propagation(struct sc_graph *g, const Connect__Graph__LabelPropagation *m,
                                          const struct sc_ast_rel **ret) {
    SC_TRY(check_algorithm(g, m->algorithm, "graphx, graphframes"));
    const bool is_graphx = !strcmp(m->algorithm, "graphx");
    return sc_graph_label_propagation(g, m->max_iter, is_graphx, !is_graphx, ret);
}

static struct sc_error *page_rank(struct sc_graph *g, const Connect__Graph__PageRank *m,
                                  const struct sc_ast_rel **ret) {
    const struct sc_graph_rank how = {m->reset_probability, !m->has_max_iter, m->tol, m->max_iter,
                                      m->source_id ? id_array(g, &m->source_id, 1) : NULL};
    SC_TRY(sc_tree_error(g->p));
    return sc_graph_page_rank(g, &how, ret);
}

static struct sc_error *parallel_page_rank(struct sc_graph *g, const Connect__Graph__ParallelPageRank *m,
                                           const struct sc_ast_rel **ret) {
    const struct sc_graph_rank how = {m->reset_probability, .iterations = m->max_iter,
                                      .sources = id_array(g, m->source_ids, m->n_source_ids), .is_parallel = true};
    SC_TRY(sc_tree_error(g->p));
    return sc_graph_page_rank(g, &how, ret);
}

static struct sc_error *pregel(struct sc_graph *g, const Connect__Graph__Pregel *m, const struct sc_ast_rel **ret) {
    struct sc_df_planner *p = g->p;
    const char *directory = sc_conf_get(sc_session_conf(p->session), "spark.checkpoint.dir");
    const struct sc_graph_pregel how = {
        .messages = {columns(p, m->send_msg_to_src, m->n_send_msg_to_src),
                     columns(p, m->send_msg_to_dst, m->n_send_msg_to_dst), columns(p, &m->agg_msgs, 1)},
        .column = sc_str_c(m->additional_col_name ? m->additional_col_name : ""),
        .initial = column(p, m->additional_col_initial),
        .update = column(p, m->additional_col_upd),
        .initial_active = m->initial_active_expr ? column(p, m->initial_active_expr) : sc_tree_bool(p, true),
        .update_active = m->update_active_expr ? column(p, m->update_active_expr) : sc_tree_bool(p, true),
        .iterations = m->max_iter,
        .stops_without_messages = m->early_stopping,
        .stops_when_inactive = m->stop_if_all_non_active,
        .skips_inactive = m->skip_messages_from_non_active,
        .is_reliable = directory && *directory && m->checkpoint_interval > 0 && !m->use_local_checkpoints};
    SC_TRY(sc_tree_error(p));
    return sc_graph_pregel(g, &how, ret);
}

static struct sc_error *shortest_paths(struct sc_graph *g, const Connect__Graph__ShortestPaths *m,
                                       const struct sc_ast_rel **ret) {
    SC_TRY(check_algorithm(g, m->algorithm, "graphx, graphframes"));
    return sc_graph_shortest_paths(g, id_array(g, m->landmarks, m->n_landmarks), !m->has_is_directed || m->is_directed,
                                   !strcmp(m->algorithm, "graphx"), ret);
}

static struct sc_error *dispatch(struct sc_graph *g, const Connect__Graph *m, const struct sc_ast_rel **ret) {
    struct sc_df_planner *p = g->p;
    switch (m->method_case) {
    case CONNECT__GRAPH__METHOD_AGGREGATE_MESSAGES:
        return aggregate_messages(g, m->aggregate_messages, ret);
    case CONNECT__GRAPH__METHOD_BFS:
        return bfs(g, m->bfs, ret);
    case CONNECT__GRAPH__METHOD_CONNECTED_COMPONENTS:
        return components(g, m->connected_components, ret);
    case CONNECT__GRAPH__METHOD_DROP_ISOLATED_VERTICES:
        *ret = SC_QUERY(p, "SELECT * FROM t0 WHERE id IN (SELECT src FROM t1 UNION ALL SELECT dst FROM t1)",
                        g->vertices.rel, g->edges.rel);
        return NULL;
    case CONNECT__GRAPH__METHOD_FILTER_EDGES:
        *ret = sc_tree_filter(p, g->edges.rel, column(p, m->filter_edges->condition));
        return NULL;
    case CONNECT__GRAPH__METHOD_FILTER_VERTICES:
        *ret = sc_tree_filter(p, g->vertices.rel, column(p, m->filter_vertices->condition));
        return NULL;
    case CONNECT__GRAPH__METHOD_FIND:
        return sc_graph_find_motif(g, text_of(m->find->pattern), ret);
    case CONNECT__GRAPH__METHOD_KCORE:
        return sc_graph_cores(g, ret);
    case CONNECT__GRAPH__METHOD_LABEL_PROPAGATION:
        return label_propagation(g, m->label_propagation, ret);
    case CONNECT__GRAPH__METHOD_PAGE_RANK:
        return page_rank(g, m->page_rank, ret);
    case CONNECT__GRAPH__METHOD_PARALLEL_PERSONALIZED_PAGE_RANK:
        return parallel_page_rank(g, m->parallel_personalized_page_rank, ret);
    case CONNECT__GRAPH__METHOD_PREGEL:
        return pregel(g, m->pregel, ret);
    case CONNECT__GRAPH__METHOD_SHORTEST_PATHS:
        return shortest_paths(g, m->shortest_paths, ret);
    case CONNECT__GRAPH__METHOD_STRONGLY_CONNECTED_COMPONENTS:
        SC_TRY(sc_graph_check_iterations(g, m->strongly_connected_components->max_iter));
        return sc_graph_strong_components(g, false, ret);
    case CONNECT__GRAPH__METHOD_TRIANGLE_COUNT:
        if (m->triangle_count->algorithm)
            SC_TRY(check_algorithm(g, m->triangle_count->algorithm, "exact, approx"));
        return sc_graph_triangles(g, ret);
    case CONNECT__GRAPH__METHOD_TRIPLETS:
        *ret = sc_graph_triplets(p, g->vertices.rel, sc_graph_nest_edges(p, g->edges.rel));
        return NULL;
    default:
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", SC_F("the GraphFrames method %s", g->algorithm)});
    }
}

struct sc_error *sc_graph_plan(struct sc_df_planner *p, const Connect__Any *extension, const struct sc_ast_rel **ret) {
    const Connect__Graph *m;
    SC_TRY(sc_wire_unpack(&p->scratch, &connect__graph__descriptor, text_of(extension->value), (void *)&m));
    const ProtobufCFieldDescriptor *method =
        protobuf_c_message_descriptor_get_field(&connect__graph__descriptor, (unsigned)m->method_case);
    if (!method)
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "a method that is newer than GraphFrames 0.12"});
    struct sc_graph g = {p, method->name};
    SC_TRY(sc_plan_input(p, m->vertices ? m->vertices->root : NULL, &g.vertices));
    SC_TRY(sc_plan_input(p, m->edges ? m->edges->root : NULL, &g.edges));
    struct sc_error *e = sc_graph_begin(&g);
    if (!e)
        e = dispatch(&g, m, ret);
    sc_graph_end(&g);
    return e ? e : sc_tree_error(p);
}
