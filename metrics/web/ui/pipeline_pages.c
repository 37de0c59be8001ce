/* /pipelines/: the graph and the flows of one run, the newest unless the parameter `id` names another. */
#include "dag.h"
#include "table.h"

#define FLOW(field) offsetof(struct sc_status_flow, field)

enum { NODE_HEIGHT = 75, MAX_RUNS = 20 };

static void put_state(struct sc_ui_view *v, const struct sc_status_flow *flow) {
    if (flow->state == SC_FLOW_UNCHANGED || flow->state == SC_FLOW_EXCLUDED)
        sc_html(v->out, "<span class=\"badge t0\">%s</span>", sc_flow_state_name(flow->state));
    else
        sc_ui_state(v, flow->run.state);
}

static void put_state_cell(struct sc_ui_view *v, const void *record) {
    sc_html(v->out, "<td>");
    put_state(v, record);
    sc_html(v->out, "</td>");
}

static void put_node(struct sc_ui_view *v, const struct sc_dag *g, uint32_t node) {
    const struct sc_status_flow *flow = g->nodes[node].record;
    const char *name = flow->name ? flow->name : "";
    const char *dot = strrchr(name, '.');
    sc_dag_begin_node(v, g, node, flow->run.state == SC_RUN_SKIPPED ? "skipped" : "");
    sc_html(v->out, "<div title=\"%s\"><b>%s</b></div><div class=\"row soft\"><span>%s</span>", name,
            dot ? dot + 1 : name, flow->kind ? flow->kind : "");
    put_state(v, flow);
    sc_html(v->out, "</div><div class=\"soft\">");
    if (flow->run.start != SC_TIME_UNKNOWN && flow->state != SC_FLOW_RUNNING)
        sc_html(v->out, "%s row%s · ", SC_COUNT_TEXT(flow->rows), flow->rows == 1 ? "" : "s");
    if (flow->run.start != SC_TIME_UNKNOWN)
        sc_html(v->out, "%s", SC_TIME_TEXT(sc_run_duration(&flow->run, v->now)));
    sc_html(v->out, "</div></div>\n");
}

static void put_graph(struct sc_ui_view *v, const struct sc_status_rows *flows) {
    struct sc_dag g = {.node_height = NODE_HEIGHT};
    for (; g.n_nodes < SC_MIN(flows->n, (size_t)SC_DAG_MAX_NODES); g.n_nodes++) {
        const struct sc_status_flow *flow = g.nodes[g.n_nodes].record = flows->items[g.n_nodes].record;
        for (uint32_t i = 0; i < flow->n_inputs; i++)
            for (uint32_t from = 0; from < g.n_nodes && g.n_edges < SC_DAG_MAX_EDGES; from++)
                if (flows->items[from].key == flow->inputs[i])
                    g.edges[g.n_edges++] = (struct sc_dag_edge){from, g.n_nodes};
    }
    sc_ui_heading(v, "Graph", flows->n > g.n_nodes ? SC_F("the first %u of %zu flows", g.n_nodes, flows->n) : NULL);
    sc_dag_begin(v, &g);
    for (uint32_t i = 0; i < g.n_nodes; i++)
        put_node(v, &g, i);
    sc_dag_end(v);
}

/* The first flow of each run stands for it. */
static void put_runs(struct sc_ui_view *v, const struct sc_status_rows *runs, uint64_t shown) {
    if (runs->n < 2)
        return;
    sc_ui_heading(v, "Runs", "newest first");
    sc_html(v->out, "<div class=\"card\">");
    for (size_t i = 0; i < SC_MIN(runs->n, (size_t)MAX_RUNS); i++) {
        const struct sc_status_flow *first = runs->items[i].record;
        sc_html(v->out, "<div><a href=\"%s/pipelines/?id=%" PRIu64 "\">%s</a> <small>run %s%s</small></div>", v->base,
                first->entry.key, first->target ? first->target : "", first->run_id ? first->run_id : "",
                first->entry.key == shown ? ", shown above" : "");
    }
    sc_html(v->out, "</div>\n");
}

void sc_ui_pipelines_page(struct sc_ui_view *v) {
    static const struct sc_ui_column columns[] = {
        {"Flow", SC_COLUMN_TEXT, FLOW(name)},
        {"Target", SC_COLUMN_TEXT, FLOW(target)},
        {"Kind", SC_COLUMN_TEXT, FLOW(kind)},
        {"State", SC_COLUMN_CUSTOM, .cell = put_state_cell},
        {"Rows written", SC_COLUMN_COUNT, FLOW(rows)},
        {"Started", SC_COLUMN_START, FLOW(run)},
        {"Duration", SC_COLUMN_DURATION, FLOW(run)},
        {"Error", SC_COLUMN_LONG_TEXT, FLOW(run.error), .is_optional = true},
    };
    const struct sc_collection *all = &v->status->flows;
    struct sc_status_rows runs = {0};
    struct sc_status_rows flows = {0};
    uint64_t shown = 0;
    for (const struct sc_status_flow *flow = sc_collection_first(all); flow; flow = sc_collection_next(all, flow))
        if (!flow->number)
            sc_status_rows_add(&runs, (uint64_t)flow->queued, flow);
    sc_status_rows_sort(&runs);
    sc_status_rows_reverse(&runs);
    if (!sc_ui_number(v, "id", &shown) && runs.n)
        shown = ((const struct sc_status_flow *)runs.items[0].record)->entry.key;
    for (const struct sc_status_flow *flow = sc_collection_first(all); flow; flow = sc_collection_next(all, flow))
        if (flow->entry.key - flow->number == shown)
            sc_status_rows_add(&flows, flow->number, flow);
    sc_status_rows_sort(&flows);
    sc_ui_begin(v, "Pipelines", true);
    if (flows.n)
        put_graph(v, &flows);
    sc_ui_table(v,
                &(struct sc_ui_table){"flows", "Flows", .empty = "No run of a pipeline is known.", columns,
                                      SC_COUNTOF(columns)},
                &flows);
    put_runs(v, &runs, shown);
    sc_ui_free_rows(v, &runs);
}
