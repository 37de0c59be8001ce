/* Analysis of a statement's queries. Threading and results are those of run.h. */
#ifndef SC_SESSION_ANALYZE_H
#define SC_SESSION_ANALYZE_H

#include "run.h"

/* Analyses a query, asking the catalog as often as the analyzer needs. */
struct sc_error *sc_run_analyze(struct sc_run *x, const struct sc_ast_query *q, const struct sc_logical **ret);
/* The same for a relation that is to be kept (sc_analyze_relation). */
struct sc_error *sc_run_analyze_relation(struct sc_run *x, const struct sc_ast_rel *r, struct sc_analysis *ret);
/* The same for an INSERT, whose rows become those of the table. */
struct sc_error *sc_run_analyze_insert(struct sc_run *x, const struct sc_ast_statement *s, const struct sc_target *to,
                                       const struct sc_logical **ret);
/* The table's column that column i of a plan is: its comment, and its type where that is char(n) or varchar(n), which
 * queries see as a string. Both as column i has them when it is none. */
struct sc_str sc_run_comment(const struct sc_logical *plan, uint32_t i);
const struct sc_type *sc_run_declared_type(const struct sc_logical *plan, uint32_t i);
/* The columns of the view t, as its query gives them; `given`: names and comments that were said for them, or NULL. */
struct sc_error *sc_run_view_columns(struct sc_run *x, const struct sc_ast_column *given, const struct sc_logical *plan,
                                     struct sc_error_place at, struct sc_table *t);
/* SELECT * FROM t, analysed. */
struct sc_error *sc_run_analyze_whole(struct sc_run *x, const struct sc_table *t, const struct sc_logical **ret);

#endif
