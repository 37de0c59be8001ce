/* The rows of extensions.def. A handler runs on the request's thread, and borrows its message. */
#ifndef SC_SERVICE_EXTENSIONS_H
#define SC_SERVICE_EXTENSIONS_H

#include "service.h"

/* With the session's lock, after sc_job_begin. */
typedef struct sc_error *sc_relation_extension(struct sc_df_planner *p, const Connect__Any *m,
                                               const struct sc_ast_rel **ret);
/* Without that lock, since it may wait for long. */
typedef struct sc_error *sc_command_extension(struct sc_request *r, const Connect__Any *m);
/* With that lock, for a command, or for a relation that is the whole plan of an execution. A relation gets the rows
 * that the change reports; if *ret stays NULL, it is not a change and is planned as usual. */
typedef struct sc_error *sc_change_extension(struct sc_df_planner *p, const Connect__Any *m, struct sc_plan_rows **ret,
                                             struct sc_dataframe **ret_observed);

/* NULL: the message's type has no such row. */
sc_command_extension *sc_command_extension_of(const Connect__Any *m);
sc_change_extension *sc_change_extension_of(const Connect__Any *m, bool is_relation);

#endif
