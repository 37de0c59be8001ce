/* Private to the analyzer: a call of a Python table function (UDTF). All lies in the statement's arena. */
#ifndef SC_ANALYZER_PYTHON_TABLE_H
#define SC_ANALYZER_PYTHON_TABLE_H

#include "relation.h"
#include "roles/driver/compiler/python.h"

/* How the rows of a table argument reach the function, as the call or the function's `analyze` requests. */
struct sc_table_layout {
    bool single_partition;
    SC_VEC(const struct sc_ast_expr *) partition;
    SC_VEC(struct sc_ast_sort) order;
    SC_VEC(const struct sc_ast_expr *) select; /* ALIAS or COLUMN; none: all columns */
};

struct sc_table_argument {
    const struct sc_ast_expr *ast; /* without its keyword */
    struct sc_source table;        /* plan NULL: it is a scalar */
    const struct sc_expr *value;   /* of a table: the struct of a row */
};

struct sc_table_call {
    struct sc_frame *frame;
    const struct sc_ast_expr *ast;
    const struct sc_python_function *function;
    struct sc_str record; /* for the worker; it grows as the call is resolved */
    const struct sc_type *returns;
    struct sc_table_argument *args; /* as many as ast->n_args */
    uint32_t n_tables;
    struct sc_table_layout requested; /* by `analyze` */
};

/* python_analyze.c: sets `returns` and `requested`, and extends the record. If the session has not called `analyze`
 * with these arguments yet, it adds to an->needs and fails. */
struct sc_error *sc_an_python_analyze(struct sc_table_call *c);

/* table_argument.c */
/* Resolves the query of arg->ast; arg->value has all its columns. */
struct sc_error *sc_an_table_argument(struct sc_table_call *c, struct sc_table_argument *arg);
/* Partitions, sorts and projects it. The last *ret_n_keys fields of arg->value are then the partition keys. */
struct sc_error *sc_an_lay_out_table(struct sc_table_call *c, struct sc_table_argument *arg, uint32_t *ret_n_keys);

#endif
