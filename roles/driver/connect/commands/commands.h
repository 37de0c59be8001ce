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

#endif
