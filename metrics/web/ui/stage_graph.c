/* The DAG of a job's stages. */
#include "dag.h"

enum {
    MAX_LINES = 7,
    LINE_HEIGHT = 17,
    FRAME_HEIGHT = 58, /* of a node without operators */
};

static const struct sc_status_stage *stage_of(const struct sc_dag *g, uint32_t node) {
    return g->nodes[node].record;
}

static size_t count_lines(const char *text) {
    size_t n = text != NULL;
    for (; text && (text = strchr(text, '\n')); text++)
        n++;
    return n;
}

static void find_edges(struct sc_dag *g) {
    for (uint32_t to = 0; to < g->n_nodes; to++) {
        const struct sc_status_stage *stage = stage_of(g, to);
        for (uint32_t i = 0; i < SC_MIN(stage->n_parents, (uint32_t)SC_DAG_MAX_EDGES); i++)
            for (uint32_t from = 0; from < g->n_nodes && g->n_edges < SC_DAG_MAX_EDGES; from++)
                if (from != to && stage_of(g, from)->entry.key == stage->parents[i])
                    g->edges[g->n_edges++] = (struct sc_dag_edge){from, to};
    }
}

/* Of a long pipeline, the first operators and the last ones. */
static void put_operators(struct sc_ui_view *v, const char *operators) {
    size_t n = count_lines(operators), n_hidden = n > MAX_LINES ? n - MAX_LINES + 1 : 0, first_hidden = MAX_LINES / 2;
    for (size_t i = 0; i < n; i++) {
        size_t length = strcspn(operators, "\n");
        if (i < first_hidden || i >= first_hidden + n_hidden) {
            sc_html(v->out, "<div>");
            sc_page_text(v->out, (struct sc_str){operators, length});
            sc_html(v->out, "</div>");
        } else if (i == first_hidden) {
            sc_html(v->out, "<div class=\"soft\">%zu more</div>", n_hidden);
        }
        operators += length + 1;
    }
}

static void put_node(struct sc_ui_view *v, const struct sc_dag *g, uint32_t node, bool is_current) {
    const struct sc_status_stage *stage = stage_of(g, node);
    const struct sc_status_attempt *attempt = stage->latest;
    bool has_run = attempt->run.start != SC_TIME_UNKNOWN;
    sc_dag_begin_node(v, g, node, is_current ? "here" : has_run ? "" : "skipped");
    sc_html(v->out, "<div class=\"row\">");
    sc_ui_stage_href(v, attempt);
    sc_html(v->out, "><b>Stage %" PRIu64 "</b></a>", stage->entry.key);
    if (attempt->finding && attempt->run.state == SC_RUN_SUCCEEDED)
        sc_ui_cause(v, attempt->finding->cause);
    else
        sc_ui_state(v, attempt->run.state);
    sc_html(v->out, "</div><div class=\"row head soft\">");
    if (has_run)
        sc_html(v->out, "%s task%s · %s", SC_COUNT_TEXT(attempt->n_tasks), attempt->n_tasks == 1 ? "" : "s",
                SC_TIME_TEXT(sc_run_duration(&attempt->run, v->now)));
    sc_html(v->out, "</div>");
    put_operators(v, stage->operators);
    sc_html(v->out, "</div>\n");
}

void sc_ui_stage_graph(struct sc_ui_view *v, const struct sc_status_rows *stages,
                       const struct sc_status_stage *current) {
    if (!stages->n)
        return;
    struct sc_dag g = {0};
    size_t n_lines = 0;
    for (size_t i = stages->n - SC_MIN(stages->n, (size_t)SC_DAG_MAX_NODES); i < stages->n; i++) {
        const struct sc_status_stage *stage = stages->items[i].record;
        size_t n = count_lines(stage->operators);
        g.nodes[g.n_nodes++].record = stage;
        n_lines = SC_MAX(n_lines, SC_MIN(n, (size_t)MAX_LINES));
    }
    g.node_height = FRAME_HEIGHT + (double)n_lines * LINE_HEIGHT;
    find_edges(&g);
    sc_ui_heading(v, "DAG",
                  stages->n > SC_DAG_MAX_NODES ? SC_F("the last %d of %zu stages", SC_DAG_MAX_NODES, stages->n) : NULL);
    sc_dag_begin(v, &g);
    for (uint32_t i = 0; i < g.n_nodes; i++)
        put_node(v, &g, i, stage_of(&g, i) == current);
    sc_dag_end(v);
}
