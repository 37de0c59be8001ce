/* The constants of a statement that decide which rows it replaces. Threading and memory are those of select.h. */
#ifndef SC_SNAPSHOT_CONSTANTS_H
#define SC_SNAPSHOT_CONSTANTS_H

#include "select.h"

/* The value in PARTITION (column = value), as a constant of the column's type. As in Spark, its text is what is cast,
 * and in ANSI mode whatever the settings: a lenient cast would name another partition. */
struct sc_error *sc_constant_of_partition(struct sc_run *x, const struct sc_ast_partition *part,
                                          const struct sc_type *type, sc_sql *ret);
/* The condition over these columns, which are the output of *ret_rows, with its constants folded. *ret is NULL if it is
 * more than an expression of one row. */
struct sc_error *sc_constant_simplify(struct sc_run *x, sc_sql condition, struct sc_schema columns,
                                      const struct sc_logical **ret_rows, const struct sc_expr **ret);
/* Is the condition true whatever the values of these columns? */
struct sc_error *sc_constant_is_true(struct sc_run *x, sc_sql condition, struct sc_schema columns, bool *ret);

#endif
