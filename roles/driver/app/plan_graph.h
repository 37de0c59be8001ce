/* A query's plan as events carry it: a text and its nodes, both of bounded size and without credentials. Pure. */
#ifndef SC_DRIVER_APP_PLAN_GRAPH_H
#define SC_DRIVER_APP_PLAN_GRAPH_H

#include "metrics/events/details.h"
#include "roles/common/plan/explain.h"

/* A plan is cut off where it reaches either of the first two. */
#define SC_GRAPH_NODES_MAX 1000u
#define SC_GRAPH_TEXT_BYTES ((size_t)64 << 10)
#define SC_GRAPH_LINE_BYTES ((size_t)1024)

struct sc_plan_graph {
    const char *text;
    uint32_t n_nodes;
    struct sc_plan_node *nodes;
    struct sc_graph_source {
        uint32_t stage;     /* index in the query */
        uint32_t op;        /* id */
        bool has_only_rows; /* a broadcast, which shows its input's: executors read it outside of any pipeline */
        uint32_t rows_op;   /* whose rows it shows: a write's own are its files, so it shows its input's */
        uint32_t files_op;  /* of a write of files: the root of its stage, whose tasks count bytes; else UINT32_MAX */
    } * sources;            /* by node */
};

/* In `a`, and independent of the query. `hidden` is the pattern of a sc_redactor. False: out of memory. */
bool sc_plan_graph_make(struct sc_arena *a, const struct sc_query *q, const char *hidden, struct sc_plan_graph *ret);
/* After the query has run. `first_stage`: the number that the scheduler gave to its first one. */
void sc_plan_graph_measure(struct sc_plan_graph *g, uint32_t first_stage, const struct sc_op_figures *figures,
                           uint32_t n_figures);

#endif
