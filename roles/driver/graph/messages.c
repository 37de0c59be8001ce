/* Triplets, and users' expressions over them: aggregateMessages and Pregel. */
#include "algorithms.h"
#include "roles/driver/cache/cache.h"

#define MESSAGE "_pregel_msg_"
#define ACTIVE "_pregel_is_active"

const struct sc_ast_rel *sc_graph_nest_vertices(struct sc_df_planner *p, const struct sc_ast_rel *vertices) {
    return SC_QUERY(p, "SELECT id, struct(*) AS v FROM t0", vertices);
}

const struct sc_ast_rel *sc_graph_nest_edges(struct sc_df_planner *p, const struct sc_ast_rel *edges) {
    return SC_QUERY(p, "SELECT src, dst, struct(*) AS e FROM t0", edges);
}

const struct sc_ast_rel *sc_graph_triplets(struct sc_df_planner *p, const struct sc_ast_rel *vertices,
                                           const struct sc_ast_rel *nested_edges) {
    return SC_QUERY(p,
                    "SELECT s.v AS src, t1.e AS edge, d.v AS dst "
                    "FROM t1 JOIN t0 s ON t1.src = s.id JOIN t0 d ON t1.dst = d.id",
                    sc_graph_nest_vertices(p, vertices), nested_edges);
}

static sc_tree_expr named_id(struct sc_df_planner *p, const char *end) {
    return sc_tree_alias(p, sc_tree_field(p, sc_tree_named(p, sc_str_c(end)), SC_STR("id")), SC_STR("id"));
}

/* An expression's own alias would be an error below another. */
static sc_tree_expr rename_to(struct sc_df_planner *p, sc_tree_expr x, struct sc_str name) {
    return sc_tree_alias(p, x && x->kind == SC_A_ALIAS ? x->args[0] : x, name);
}

/* ---- aggregateMessages ---- */

static const struct sc_ast_rel *send(struct sc_df_planner *p, const struct sc_ast_rel *triplets, const char *end,
                                     const struct sc_tree_list *parts) {
    sc_tree_expr message = parts->n == 1 ? parts->v[0] : sc_tree_call(p, "struct", parts->v, parts->n);
    return sc_tree_project(p, triplets, SC_TREE_ARGS(rename_to(p, message, SC_STR("MSG")), named_id(p, end)));
}

struct sc_error *sc_graph_aggregate(struct sc_graph *g, const struct sc_graph_messages *m,
                                    const struct sc_ast_rel **ret) {
    struct sc_df_planner *p = g->p;
    struct sc_tree_list items = {0};
    if (!m->aggregates.n || (!m->to_src.n && !m->to_dst.n))
        return sc_graph_invalid(g, "it requires an aggregate, and a message to the source or the destination");
    const struct sc_ast_rel *triplets = sc_graph_triplets(p, g->vertices.rel, sc_graph_nest_edges(p, g->edges.rel));
    const struct sc_ast_rel *sent =
        m->to_src.n ? send(p, triplets, "src", &m->to_src) : send(p, triplets, "dst", &m->to_dst);
    if (m->to_src.n && m->to_dst.n)
        sent = SC_QUERY(p, "SELECT * FROM t0 UNION ALL SELECT * FROM t1", sent, send(p, triplets, "dst", &m->to_dst));
    sc_tree_expr id = sc_tree_named(p, SC_STR("id"));
    sc_tree_add(p, &items, id);
    for (size_t i = 0; i < m->aggregates.n; i++)
        sc_tree_add(p, &items, m->aggregates.v[i]);
    *ret = sc_tree_group(p, sent, &id, 1, items.v, items.n);
    return NULL;
}

/* ---- Pregel ---- */

struct pregel {
    const struct sc_graph *g;
    const struct sc_graph_pregel *how;
    const struct sc_ast_rel *edges; /* nested */
    struct sc_dataframe *state;     /* with a reference: the vertices' columns, the active flag, and the user's */
    bool is_done;
};

/* Makes a checkpoint the state, so that nothing of earlier iterations is held. */
static struct sc_error *set_state(struct sc_df_planner *p, struct pregel *s, const struct sc_ast_rel *from,
                                  sc_tree_expr active, sc_tree_expr value) {
    const struct sc_schema *attributes = s->g->vertices.schema;
    const struct sc_checkpoint reliable = {.is_eager = true};
    struct sc_tree_list items = {0};
    struct sc_plan_input in;
    struct sc_dataframe *next;
    for (uint32_t i = 0; i < attributes->n; i++)
        sc_tree_add(p, &items, sc_tree_named(p, attributes->fields[i].name));
    sc_tree_add(p, &items, rename_to(p, active, SC_STR(ACTIVE)));
    sc_tree_add(p, &items, rename_to(p, value, s->how->column));
    const struct sc_ast_rel *rel = sc_tree_project(p, from, items.v, items.n);
    if (s->how->is_reliable) {
        SC_TRY(sc_plan_analyze(p, rel, &in));
        SC_TRY(sc_session_checkpoint(p->session, in.df, &reliable, p->cancel, &next));
    } else {
        SC_TRY(sc_job_checkpoint(p, rel, &in));
        next = sc_shared_ref(in.df);
    }
    sc_shared_unref(s->state);
    s->state = next;
    return NULL;
}

static void add_messages(struct sc_df_planner *p, const char *end, const struct sc_tree_list *messages,
                         struct sc_tree_list *to) {
    for (size_t i = 0; i < messages->n; i++)
        sc_tree_add(p, to, SC_CALL(p, "struct", named_id(p, end), rename_to(p, messages->v[i], SC_STR("msg"))));
}

/* (id, MESSAGE) for each vertex that gets a message other than null. */
static const struct sc_ast_rel *aggregate_messages(struct sc_df_planner *p, const struct pregel *s,
                                                   const struct sc_ast_rel *state) {
    const struct sc_graph_messages *m = &s->how->messages;
    const struct sc_ast_rel *rel = sc_graph_triplets(p, state, s->edges);
    struct sc_tree_list all = {0};
    if (s->how->skips_inactive)
        rel = SC_QUERY(p, "SELECT * FROM t0 WHERE src." ACTIVE " OR dst." ACTIVE, rel);
    add_messages(p, "src", &m->to_src, &all);
    add_messages(p, "dst", &m->to_dst, &all);
    sc_tree_expr each = all.n == 1 ? all.v[0] : SC_CALL(p, "explode", sc_tree_call(p, "array", all.v, all.n));
    rel = sc_tree_project(p, rel, SC_TREE_ARGS(sc_tree_alias(p, each, SC_STR("m"))));
    rel = SC_QUERY(p, "SELECT m.id, m.msg AS " MESSAGE " FROM t0 WHERE m.msg IS NOT NULL", rel);
    sc_tree_expr id = sc_tree_named(p, SC_STR("id"));
    return sc_tree_group(p, rel, &id, 1, SC_TREE_ARGS(id, rename_to(p, m->aggregates.v[0], SC_STR(MESSAGE))));
}

static struct sc_error *is_empty(struct sc_df_planner *p, const struct sc_ast_rel *rel, bool *ret) {
    struct sc_plan_rows rows;
    SC_TRY(sc_plan_collect(p, SC_QUERY(p, "SELECT 1 FROM t0 LIMIT 1", rel), &rows));
    *ret = !rows.n;
    return NULL;
}

static struct sc_error *superstep(struct sc_df_planner *p, struct pregel *s) {
    struct sc_plan_input state;
    struct sc_plan_input received;
    SC_TRY(sc_plan_use(p, s->state, &state));
    received.rel = aggregate_messages(p, s, state.rel);
    if (s->how->stops_without_messages) {
        SC_TRY(sc_job_cache(p, received.rel, &received));
        SC_TRY(is_empty(p, received.rel, &s->is_done));
        if (s->is_done)
            return NULL;
    }
    SC_TRY(set_state(
        p, s, SC_QUERY(p, "SELECT t0.*, t1." MESSAGE " FROM t0 LEFT JOIN t1 ON t0.id = t1.id", state.rel, received.rel),
        s->how->update_active, s->how->update));
    if (!s->how->stops_when_inactive)
        return NULL;
    SC_TRY(sc_plan_use(p, s->state, &state));
    return is_empty(p, SC_QUERY(p, "SELECT * FROM t0 WHERE " ACTIVE, state.rel), &s->is_done);
}

static struct sc_error *run_pregel(struct sc_graph *g, struct pregel *s, const struct sc_ast_rel **ret) {
    struct sc_plan_input in;
    SC_TRY(sc_job_cache(&g->work, g->edges.rel, &in));
    s->edges = sc_graph_nest_edges(&g->work, in.rel);
    SC_TRY(set_state(&g->work, s, g->vertices.rel, s->how->initial_active, s->how->initial));
    for (int32_t i = 0; i < s->how->iterations && !s->is_done; i++) {
        struct sc_df_planner p;
        sc_job_scope(&g->work, &p);
        struct sc_error *e = superstep(&p, s);
        sc_planner_end(&p);
        SC_TRY(e);
    }
    SC_TRY(sc_plan_use(g->p, s->state, &in));
    *ret = SC_QUERY(g->p, "SELECT * EXCEPT (" ACTIVE ") FROM t0", in.rel);
    return NULL;
}

struct sc_error *sc_graph_pregel(struct sc_graph *g, const struct sc_graph_pregel *how, const struct sc_ast_rel **ret) {
    struct pregel s = {g, how};
    SC_TRY(sc_graph_check_iterations(g, how->iterations));
    if (!how->messages.to_src.n && !how->messages.to_dst.n)
        return sc_graph_invalid(g, "no message is sent; call sendMsgToSrc or sendMsgToDst");
    const struct sc_schema *attributes = g->vertices.schema;
    if (sc_plan_find_field(g->p, attributes->fields, attributes->n, how->column) < attributes->n)
        return sc_graph_invalid(g, "the vertices already have a column `" SC_STR_FMT "`", SC_STR_ARG(how->column));
    struct sc_error *e = run_pregel(g, &s, ret);
    sc_shared_unref(s.state);
    return e;
}
