/* The statements other than queries, and what they share. They follow session/run.h. */
#ifndef SC_COMMANDS_COMMANDS_H
#define SC_COMMANDS_COMMANDS_H

#include "roles/driver/session/catalogs.h"

/* ---- views ---- */
/* What was analysed last is to outlive the session: it cannot refer to the session's own variables, views and
 * functions. */
struct sc_error *sc_run_check_lasting(struct sc_run *x, const char *obj, const char *name, struct sc_error_place at);
/* After the new query of the view `old` was analysed: RECURSIVE_VIEW when it reads it. */
struct sc_error *sc_run_check_cycle(struct sc_run *x, const struct sc_table *old, struct sc_error_place at);
/* What CREATE VIEW … WITH METRICS says, into t, and the query for the view's columns. */
struct sc_error *sc_run_metric_view(struct sc_run *x, const struct sc_ast_create *c, struct sc_table *t,
                                    const struct sc_ast_query **ret);

/* ---- commands ---- */
struct sc_error *sc_run_create(struct sc_run *x, const struct sc_ast_statement *s);
struct sc_error *sc_run_convert(struct sc_run *x, const struct sc_ast_create *c);
struct sc_error *sc_run_maintain(struct sc_run *x, const struct sc_ast_maintenance *m);
struct sc_error *sc_run_drop(struct sc_run *x, const struct sc_ast_statement *s);
/* The last part of a schema's name; an error of class `cls` if more than the catalog precedes it. */
struct sc_error *sc_run_schema_name(struct sc_run *x, const struct sc_ast_name *n, enum sc_error_class cls,
                                    struct sc_str *ret);
struct sc_error *sc_run_insert(struct sc_run *x, const struct sc_ast_statement *s);
/* EXPLAIN of INSERT, of MERGE, UPDATE and DELETE, and of all other commands. It changes nothing. `mode` is not
 * SC_EXPLAIN_ANALYZE. */
struct sc_error *sc_run_explain_command(struct sc_run *x, const struct sc_ast_statement *s, uint8_t mode);
struct sc_error *sc_run_explain_insert(struct sc_run *x, const struct sc_ast_statement *s, uint8_t mode);
struct sc_error *sc_run_explain_modify(struct sc_run *x, const struct sc_ast_statement *s, uint8_t mode);
struct sc_error *sc_run_truncate(struct sc_run *x, const struct sc_ast_statement *s);
struct sc_error *sc_run_alter(struct sc_run *x, const struct sc_ast_statement *s);
struct sc_error *sc_run_modify(struct sc_run *x, const struct sc_ast_statement *s);
struct sc_error *sc_run_analyze_table(struct sc_run *x, const struct sc_ast_statement *s);
struct sc_error *sc_run_show(struct sc_run *x, const struct sc_ast_statement *s);
struct sc_error *sc_run_describe(struct sc_run *x, const struct sc_ast_statement *s);
/* What that SHOW FUNCTIONS lists, in the run's arena. */
struct sc_error *sc_run_function_names(struct sc_run *x, const struct sc_ast_statement *s, const char ***ret,
                                       size_t *ret_n);
/* "signature - description" of a built-in function; .p NULL: there is none of that name. */
struct sc_error *sc_run_function_usage(struct sc_run *x, struct sc_str name, struct sc_str *ret);
struct sc_error *sc_run_describe_function(struct sc_run *x, const struct sc_ast_statement *s);
struct sc_error *sc_run_create_function(struct sc_run *x, const struct sc_ast_statement *s);
struct sc_error *sc_run_drop_function(struct sc_run *x, const struct sc_ast_statement *s);
struct sc_error *sc_run_refresh_function(struct sc_run *x, const struct sc_ast_name *n);
struct sc_error *sc_run_routine_fact(struct sc_run *x, const struct sc_fact_request *what, struct sc_fact *ret);
/* The query for a column's histogram; NULL: it gets none. */
const char *sc_run_histogram_query(struct sc_run *x, const struct sc_table *t, const struct sc_table_column *c);
/* What descriptions share: how a view follows its tables, and the kind of a table. */
const char *sc_run_view_mode(const struct sc_table *t);
struct sc_str sc_run_table_type(const struct sc_table *t);
/* What SHOW TABLE EXTENDED tells of one. */
struct sc_error *sc_run_table_information(struct sc_run *x, const struct sc_table *t, struct sc_str *ret);
struct sc_error *sc_run_partition_information(struct sc_run *x, const struct sc_ast_statement *s,
                                              const struct sc_table *t, struct sc_str *ret);
struct sc_error *sc_run_show_create(struct sc_run *x, const struct sc_table *t);
struct sc_error *sc_run_show_serde(struct sc_run *x, const struct sc_table *t); /* t has a SerDe */
bool sc_run_needs_serde_syntax(const struct sc_table *t); /* would USING and OPTIONS describe another table? */
struct sc_error *sc_run_load(struct sc_run *x, const struct sc_ast_load *s);
struct sc_error *sc_run_resources(struct sc_run *x, const struct sc_ast_resources *s);
/* As ADD JAR, but it must exist. *path becomes absolute. */
struct sc_error *sc_run_use_jar(struct sc_run *x, struct sc_str *path);
struct sc_error *sc_run_refresh(struct sc_run *x, const struct sc_ast_statement *s);

/* PERMISSION_DENIED for the paths, data sources, options and properties of a CREATE or of a DataFrame's writer. */
struct sc_error *sc_run_check_create(struct sc_run *x, const struct sc_ast_create *c);
struct sc_error *sc_run_grant(struct sc_run *x, const struct sc_ast_statement *s);

#endif
