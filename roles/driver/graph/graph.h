/* Graph algorithms: GraphFrames' extension of Spark Connect, and table functions of SQL. An algorithm runs while its
 * relation is planned, on the thread that has the session. Invalid graphs and arguments give GRAPH_INVALID_INPUT. */
#ifndef SC_DRIVER_GRAPH_H
#define SC_DRIVER_GRAPH_H

#include "roles/driver/planner/planner.h"

struct sc_graph_call; /* compiler/graph.h */

/* GraphFrames' Relation.extension. It follows sc_job_begin. */
struct sc_error *sc_graph_plan(struct sc_df_planner *p, const Connect__Any *extension, const struct sc_ast_rel **ret);

/* Runs a table function, and makes its result the content of the new DataFrame `df`. What `call` refers to must
 * outlive that. */
struct sc_error *sc_graph_run_call(struct sc_session *s, const struct sc_graph_call *call,
                                   const struct sc_cancel *cancel, struct sc_dataframe *df);

#endif
