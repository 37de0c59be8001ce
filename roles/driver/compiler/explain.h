/* EXPLAIN beyond a plain tree of nodes. */
#ifndef SC_COMPILER_EXPLAIN_H
#define SC_COMPILER_EXPLAIN_H

#include "compile.h"
#include "parser/ast.h"

/* A mode that Spark lacks: runs the query and tells what each operator did. */
enum { SC_EXPLAIN_ANALYZE = SC_EXPLAIN_CODEGEN + 1 };

/* A logical plan with the size and the rows that each node is expected to give, as EXPLAIN COST prints them. For plans without subqueries. */
struct sc_error *sc_logical_explain_cost(struct sc_arena *a, const struct sc_logical *plan, const struct sc_compile_env *env, const char **ret);
const char *sc_opt_fired_rules(struct sc_arena *a, uint64_t fired); /* the names for sc_compile_env.fired; NULL: out of memory */

#endif
