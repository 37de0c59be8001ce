/* What a statement needs for its own clauses: paths, code and the server itself. The tables that it reads and changes
 * are checked where it finds them (../session/access). */
#ifndef SC_DISPATCH_CLASSIFY_H
#define SC_DISPATCH_CLASSIFY_H

#include "roles/driver/session/run.h"

/* The statement's names are computed (sc_run_names). PERMISSION_DENIED. */
struct sc_error *sc_run_check_statement(struct sc_run *x, const struct sc_ast_statement *s);

#endif
