#include "dag.h"

enum { NODE_WIDTH = 216, COLUMN_GAP = 56, ROW_GAP = 16 };

/* Bellman-Ford; the cap ends it if a log describes a cycle. */
static void assign_levels(struct sc_dag *g) {
    g->n_levels = 1;
    for (bool has_changed = true; has_changed;) {
        has_changed = false;
        for (size_t at = 0; at < g->n_edges; at++) {
            const struct sc_dag_edge *edge = &g->edges[at];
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
static double preferred_row(const struct sc_dag *g, uint32_t node) {
    double sum = 0, n = 0;
    for (size_t at = 0; at < g->n_edges; at++) {
        const struct sc_dag_edge *edge = &g->edges[at];
        if (edge->from != node)
            continue;
        sum += g->nodes[edge->to].row + (g->nodes[node].level > g->nodes[edge->to].level + 1);
        n++;
    }
    return n > 0 ? sum / n : 0;
}

/* The barycentre heuristic, level by level. */
static void assign_rows(struct sc_dag *g) {
    for (uint32_t level = 0; level < g->n_levels; level++) {
        struct sc_dag_node *order[SC_DAG_MAX_NODES];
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

static double x_of(const struct sc_dag *g, const struct sc_dag_node *node) {
    return (double)(g->n_levels - 1 - node->level) * (NODE_WIDTH + COLUMN_GAP);
}

static double y_of(const struct sc_dag *g, const struct sc_dag_node *node) {
    return node->row * (g->node_height + ROW_GAP);
}

static void put_edge(struct sc_ui_view *v, const struct sc_dag *g, const struct sc_dag_edge *edge) {
    const struct sc_dag_node *from = &g->nodes[edge->from], *to = &g->nodes[edge->to];
    double x1 = x_of(g, from) + NODE_WIDTH, y1 = y_of(g, from) + g->node_height / 2;
    double x2 = x_of(g, to) - 8, y2 = y_of(g, to) + g->node_height / 2, bend = x2 - (COLUMN_GAP - 8) / 2.0;
    sc_html(v->out, "<path class=\"edge\" stroke-width=\"2\" d=\"M%.0f %.0fH%.0fC%.0f %.0f %.0f %.0f %.0f %.0f\"/>", x1,
            y1, x2 - COLUMN_GAP + 8, bend, y1, bend, y2, x2, y2);
    sc_html(v->out, "<path class=\"arrow\" d=\"M%.0f %.0fv10l8-5z\"/>", x2, y2 - 5);
}

void sc_dag_begin(struct sc_ui_view *v, struct sc_dag *g) {
    assign_levels(g);
    assign_rows(g);
    const double width = (double)g->n_levels * (NODE_WIDTH + COLUMN_GAP) - COLUMN_GAP;
    const double height = g->n_rows * (g->node_height + ROW_GAP) - ROW_GAP;
    sc_html(v->out,
            "<div class=\"card\"><div class=\"graph\" style=\"width:%.0fpx;height:%.0fpx\">"
            "<svg width=\"%.0f\" height=\"%.0f\" aria-hidden=\"true\">",
            width, height, width, height);
    for (uint32_t i = 0; i < g->n_edges; i++)
        put_edge(v, g, &g->edges[i]);
    sc_html(v->out, "</svg>\n");
}

void sc_dag_begin_node(struct sc_ui_view *v, const struct sc_dag *g, uint32_t node, const char *css_class) {
    sc_html(v->out, "<div class=\"node %s\" style=\"left:%.0fpx;top:%.0fpx;width:%dpx;height:%.0fpx\">", css_class,
            x_of(g, &g->nodes[node]), y_of(g, &g->nodes[node]), NODE_WIDTH, g->node_height);
}

void sc_dag_end(struct sc_ui_view *v) {
    sc_html(v->out, "</div></div>\n");
}
