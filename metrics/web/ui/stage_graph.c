/* The DAG of a job's stages, from left to right. A stage stands in the column before its earliest consumer. */
#include "view.h"

enum {
    MAX_NODES = 100,
    MAX_EDGES = 400,
    MAX_LINES = 7,
    NODE_WIDTH = 216,
    COLUMN_GAP = 56,
    ROW_GAP = 16,
    LINE_HEIGHT = 17,
    FRAME_HEIGHT = 58, /* of a node without operators */
};

struct node {
    const struct sc_status_stage *stage;
    uint32_t level; /* the longest path to a stage without consumers */
    double row;
};

struct graph {
    struct node nodes[MAX_NODES];
    struct edge {
        uint32_t from, to;
    } edges[MAX_EDGES];
    uint32_t n_nodes, n_edges, n_levels;
    double n_rows, node_height;
};

static size_t count_lines(const char *text) {
    size_t n = text != NULL;
    for (; text && (text = strchr(text, '\n')); text++)
        n++;
    return n;
}

static void find_edges(struct graph *g) {
    for (uint32_t to = 0; to < g->n_nodes; to++) {
        const struct sc_status_stage *stage = g->nodes[to].stage;
        for (uint32_t i = 0; i < SC_MIN(stage->n_parents, (uint32_t)MAX_EDGES); i++)
            for (uint32_t from = 0; from < g->n_nodes && g->n_edges < MAX_EDGES; from++)
                if (from != to && g->nodes[from].stage->entry.key == stage->parents[i])
                    g->edges[g->n_edges++] = (struct edge){from, to};
    }
}

/* Bellman-Ford; the cap ends it if a log describes a cycle. */
static void assign_levels(struct graph *g) {
    g->n_levels = 1;
    for (bool has_changed = true; has_changed;) {
        has_changed = false;
        for (const struct edge *edge = g->edges; edge < g->edges + g->n_edges; edge++) {
            uint32_t level = g->nodes[edge->to].level + 1;
            if (level <= g->nodes[edge->from].level || level >= g->n_nodes)
                continue;
            g->nodes[edge->from].level = level;
            g->n_levels = SC_MAX(g->n_levels, level + 1);
            has_changed = true;
        }
    }
}

/* The mean row of its consumers, and one row lower if an edge would otherwise pass behind it. */
static double preferred_row(const struct graph *g, uint32_t node) {
    double sum = 0, n = 0;
    for (const struct edge *edge = g->edges; edge < g->edges + g->n_edges; edge++) {
        if (edge->from != node)
            continue;
        sum += g->nodes[edge->to].row + (g->nodes[node].level > g->nodes[edge->to].level + 1);
        n++;
    }
    return n > 0 ? sum / n : 0;
}

/* The barycentre heuristic, level by level. */
static void assign_rows(struct graph *g) {
    for (uint32_t level = 0; level < g->n_levels; level++) {
        struct node *order[MAX_NODES];
        uint32_t n = 0;
        for (uint32_t i = 0; i < g->n_nodes; i++) {
            if (g->nodes[i].level != level)
                continue;
            g->nodes[i].row = preferred_row(g, i);
            uint32_t position = n++;
            for (; position && order[position - 1]->row > g->nodes[i].row; position--)
                order[position] = order[position - 1];
            order[position] = &g->nodes[i];
        }
        for (uint32_t i = 0; i < n; i++) {
            order[i]->row = SC_MAX(order[i]->row, i ? order[i - 1]->row + 1 : 0);
            g->n_rows = SC_MAX(g->n_rows, order[i]->row + 1);
        }
    }
}

static double x_of(const struct graph *g, const struct node *node) {
    return (double)(g->n_levels - 1 - node->level) * (NODE_WIDTH + COLUMN_GAP);
}

static double y_of(const struct graph *g, const struct node *node) {
    return node->row * (g->node_height + ROW_GAP);
}

static void put_edge(struct sc_ui_view *v, const struct graph *g, const struct edge *edge) {
    const struct node *from = &g->nodes[edge->from], *to = &g->nodes[edge->to];
    double x1 = x_of(g, from) + NODE_WIDTH, y1 = y_of(g, from) + g->node_height / 2;
    double x2 = x_of(g, to) - 8, y2 = y_of(g, to) + g->node_height / 2, bend = x2 - (COLUMN_GAP - 8) / 2.0;
    sc_html(v->out, "<path class=\"edge\" stroke-width=\"2\" d=\"M%.0f %.0fH%.0fC%.0f %.0f %.0f %.0f %.0f %.0f\"/>", x1,
            y1, x2 - COLUMN_GAP + 8, bend, y1, bend, y2, x2, y2);
    sc_html(v->out, "<path class=\"arrow\" d=\"M%.0f %.0fv10l8-5z\"/>", x2, y2 - 5);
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

static void put_node(struct sc_ui_view *v, const struct graph *g, const struct node *node, bool is_current) {
    const struct sc_status_attempt *attempt = node->stage->latest;
    bool has_run = attempt->run.start != SC_TIME_UNKNOWN;
    sc_html(v->out,
            "<div class=\"node %s\" style=\"left:%.0fpx;top:%.0fpx;width:%dpx;height:%.0fpx\"><div class=\"row\">",
            is_current ? "here"
            : has_run  ? ""
                       : "skipped",
            x_of(g, node), y_of(g, node), NODE_WIDTH, g->node_height);
    sc_ui_stage_href(v, attempt);
    sc_html(v->out, "><b>Stage %" PRIu64 "</b></a>", node->stage->entry.key);
    if (attempt->finding && attempt->run.state == SC_RUN_SUCCEEDED)
        sc_ui_cause(v, attempt->finding->cause);
    else
        sc_ui_state(v, attempt->run.state);
    sc_html(v->out, "</div><div class=\"row head soft\">");
    if (has_run)
        sc_html(v->out, "%s task%s · %s", SC_COUNT_TEXT(attempt->n_tasks), attempt->n_tasks == 1 ? "" : "s",
                SC_TIME_TEXT(sc_run_duration(&attempt->run, v->now)));
    sc_html(v->out, "</div>");
    put_operators(v, node->stage->operators);
    sc_html(v->out, "</div>\n");
}

void sc_ui_stage_graph(struct sc_ui_view *v, const struct sc_status_rows *stages,
                       const struct sc_status_stage *current) {
    if (!stages->n)
        return;
    struct graph g = {0};
    size_t n_lines = 0;
    for (size_t i = stages->n - SC_MIN(stages->n, (size_t)MAX_NODES); i < stages->n; i++) {
        const struct sc_status_stage *stage = stages->items[i].record;
        size_t n = count_lines(stage->operators);
        g.nodes[g.n_nodes++].stage = stage;
        n_lines = SC_MAX(n_lines, SC_MIN(n, (size_t)MAX_LINES));
    }
    g.node_height = FRAME_HEIGHT + (double)n_lines * LINE_HEIGHT;
    find_edges(&g);
    assign_levels(&g);
    assign_rows(&g);
    double width = (double)g.n_levels * (NODE_WIDTH + COLUMN_GAP) - COLUMN_GAP;
    double height = g.n_rows * (g.node_height + ROW_GAP) - ROW_GAP;
    sc_ui_heading(v, "DAG", stages->n > MAX_NODES ? SC_F("the last %d of %zu stages", MAX_NODES, stages->n) : NULL);
    sc_html(v->out,
            "<div class=\"card\"><div class=\"graph\" style=\"width:%.0fpx;height:%.0fpx\">"
            "<svg width=\"%.0f\" height=\"%.0f\" aria-hidden=\"true\">",
            width, height, width, height);
    for (uint32_t i = 0; i < g.n_edges; i++)
        put_edge(v, &g, &g.edges[i]);
    sc_html(v->out, "</svg>\n");
    for (uint32_t i = 0; i < g.n_nodes; i++)
        put_node(v, &g, &g.nodes[i], g.nodes[i].stage == current);
    sc_html(v->out, "</div></div>\n");
}
