/* The handlers of service/extensions.def. */
#ifndef SC_DELTA_DELTA_H
#define SC_DELTA_DELTA_H

#include "roles/driver/connect/commands/commands.h"

/* Refuses the relations that change a table, so that neither analysis nor a cache of plans can perform one. */
struct sc_error *sc_connect_delta_plan(struct sc_df_planner *p, const Connect__Any *extension,
                                       const struct sc_ast_rel **ret);
struct sc_error *sc_connect_delta_change(struct sc_df_planner *p, const Connect__Any *extension,
                                         struct sc_plan_rows **ret, struct sc_dataframe **ret_observed);
struct sc_error *sc_connect_delta_command(struct sc_df_planner *p, const Connect__Any *extension,
                                          struct sc_plan_rows **ret, struct sc_dataframe **ret_observed);

#endif
