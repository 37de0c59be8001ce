/* Spark Connect's commands that change storage or the catalog. Each runs to its end on the planner's session. */
#ifndef SC_CONNECT_COMMANDS_H
#define SC_CONNECT_COMMANDS_H

#include "roles/common/proto/connect/commands.pb-c.h"
#include "roles/driver/planner/planner.h"

/* *ret_input is the DataFrame that was written, for its observations; the planner holds it. */
struct sc_error *sc_connect_write(struct sc_df_planner *p, const Connect__WriteOperation *m,
                                  struct sc_dataframe **ret_input);
struct sc_error *sc_connect_write_v2(struct sc_df_planner *p, const Connect__WriteOperationV2 *m,
                                     struct sc_dataframe **ret_input);
struct sc_error *sc_connect_create_view(struct sc_df_planner *p, const Connect__CreateDataFrameViewCommand *m);

struct sc_error *sc_connect_merge_into(struct sc_df_planner *p, const Connect__MergeIntoTableCommand *m,
                                       struct sc_dataframe **ret_input);

/* ---- their parts, for extensions; results are in p->a ---- */

/* After the partitions and buckets of c are set. */
struct sc_error *sc_connect_set_clustering(struct sc_df_planner *p, char *const *columns, size_t n,
                                           struct sc_ast_create *c);
struct sc_error *sc_connect_clause(struct sc_df_planner *p, const Connect__MergeAction *m, enum sc_ast_match match,
                                   struct sc_ast_clause *ret);
/* Sets the source and the condition of a MERGE. */
struct sc_error *sc_connect_set_source(struct sc_df_planner *p, const Connect__Relation *source,
                                       const Connect__Expression *condition, struct sc_ast_modify *to,
                                       struct sc_dataframe **ret_input);
/* Runs it, unless the planner has noted an error. `ret_rows` may be NULL. */
struct sc_error *sc_connect_run(struct sc_df_planner *p, struct sc_ast_statement s, struct sc_plan_rows **ret_rows);

#endif
