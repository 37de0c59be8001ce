/* Private to the directory. Results are in p->a. */
#ifndef SC_DELTA_PRIVATE_H
#define SC_DELTA_PRIVATE_H

#include "delta.h"
#include "roles/common/proto/connect/delta.pb-c.h"
#include "roles/driver/planner/sources/sources.h"
#include "roles/driver/planner/step.h"

#define SC_DELTA_RELATION(name) CONNECT__DELTA_RELATION__KIND_##name
#define SC_DELTA_FORMAT SC_STR("delta")

struct sc_error *sc_connect_delta_unpack(struct sc_df_planner *p, const Connect__Any *extension,
                                         const ProtobufCMessageDescriptor *type, void *ret_message);
struct sc_error *sc_connect_delta_path(struct sc_df_planner *p, const char *path, struct sc_ast_name *ret);
/* As SQL spells it, or an absolute path. */
struct sc_error *sc_connect_delta_identifier(struct sc_df_planner *p, const char *text, struct sc_ast_name *ret);
/* DELTA_MISSING_TABLE unless it is one. */
struct sc_error *sc_connect_delta_table(struct sc_df_planner *p, const Connect__DeltaTable *m, struct sc_ast_name *ret);

#endif
