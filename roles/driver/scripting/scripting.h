/* EXECUTE IMMEDIATE and SQL scripts. They follow session/run.h. */
#ifndef SC_SCRIPTING_SCRIPTING_H
#define SC_SCRIPTING_SCRIPTING_H

#include "roles/driver/session/run.h"

struct sc_error *sc_run_execute(struct sc_run *x, const struct sc_ast_statement *s);
struct sc_error *sc_run_script(struct sc_run *x, const struct sc_ast_statement *s);

#endif
