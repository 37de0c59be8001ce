/* Variables of a session and of scripts. Threading and results are those of run.h. */
#ifndef SC_SESSION_VARIABLES_H
#define SC_SESSION_VARIABLES_H

#include "run.h"

void sc_var_scope_clear(struct sc_var_scope *s);
struct sc_error *sc_vars_of(struct sc_arena *a, const struct sc_var_scope *s, const struct sc_vars **ret);
/* A new variable with a value of type `from`; type NULL: the value's. */
struct sc_error *sc_var_add(struct sc_run *x, struct sc_var_scope *s, struct sc_str name, const struct sc_type *from,
                            const struct sc_value *v, const struct sc_type *type, struct sc_str default_text);
/* Values for the variables named, converted to their types; all are found before the first one changes. */
struct sc_error *sc_vars_assign(struct sc_run *x, const struct sc_ast_name *names, uint32_t n,
                                const struct sc_schema *from, const struct sc_value *v);
struct sc_error *sc_vars_targets(struct sc_run *x, const struct sc_ast_name *names, uint32_t n,
                                 struct sc_variable **ret);

/* The only row of a query for `wanted` variables; nulls when it has none. ASSIGNMENT_ARITY_MISMATCH before it runs,
 * ROW_SUBQUERY_TOO_MANY_ROWS. */
struct sc_error *sc_run_one_row(struct sc_run *x, const struct sc_ast_statement *s, uint32_t wanted,
                                const struct sc_schema **ret_schema, struct sc_value **ret);
/* A row of n expressions. */
struct sc_error *sc_run_values(struct sc_run *x, const struct sc_ast_expr *const *e, uint32_t n,
                               const struct sc_schema **ret_schema, struct sc_value **ret);
struct sc_error *sc_run_declare(struct sc_run *x, const struct sc_ast_statement *s);
struct sc_error *sc_run_assign(struct sc_run *x, const struct sc_ast_statement *s);
struct sc_error *sc_run_drop_variable(struct sc_run *x, const struct sc_ast_statement *s);
bool sc_ast_has_query(const struct sc_ast_expr *e);

#endif
