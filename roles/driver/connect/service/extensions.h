/* The rows of extensions.def. A handler runs on the request's thread, and borrows its message. */
#ifndef SC_SERVICE_EXTENSIONS_H
#define SC_SERVICE_EXTENSIONS_H

#include "service.h"

/* With the session's lock, after sc_job_begin. */
typedef struct sc_error *sc_relation_extension(struct sc_df_planner *p, const Connect__Any *m,
                                               const struct sc_ast_rel **ret);
/* Without that lock, since it may wait for long. */
typedef struct sc_error *sc_command_extension(struct sc_request *r, const Connect__Any *m);

/* NULL: the message's type has no such row. */
sc_command_extension *sc_command_extension_of(const Connect__Any *m);

#endif
