/* A directed acyclic graph, drawn from left to right. A node stands in the column before its earliest consumer. */
#ifndef SC_METRICS_UI_DAG_H
#define SC_METRICS_UI_DAG_H

#include "view.h"

enum { SC_DAG_MAX_NODES = 100, SC_DAG_MAX_EDGES = 400 };

struct sc_dag { /* zeroed, and then the caller adds the records and the edges and sets the height */
    struct sc_dag_node {
        const void *record;
        uint32_t level; /* the longest path to a node without consumers */
        double row;
    } nodes[SC_DAG_MAX_NODES];
    struct sc_dag_edge {
        uint32_t from, to;
    } edges[SC_DAG_MAX_EDGES];
    uint32_t n_nodes, n_edges, n_levels;
    double n_rows, node_height;
};

/* Lays it out and draws its edges. Each node follows, with sc_dag_begin_node, its content and </div>, and then
 * sc_dag_end. */
void sc_dag_begin(struct sc_ui_view *v, struct sc_dag *g);
void sc_dag_begin_node(struct sc_ui_view *v, const struct sc_dag *g, uint32_t node, const char *css_class);
void sc_dag_end(struct sc_ui_view *v);

#endif
