/* From a query to the rows that a table takes. It follows transaction.h; the definition must be finished. */
#ifndef SC_WRITE_ROWS_H
#define SC_WRITE_ROWS_H

#include "expressions.h"
#include "files.h"

/* Converts the plan's columns, as sc_delta_match has matched them, computes the missing ones, checks the rows and
 * writes them. Each must also meet `predicate`, unless that is NULL. */
struct sc_error *sc_delta_write_rows(struct sc_delta_transaction *t, const struct sc_logical *plan,
                                     const struct sc_delta_expression *predicate, struct sc_delta_output to);
/* Writes the rows of these files that meet the condition again, as they are, with the aliases of `hidden` as further
 * columns. */
struct sc_error *sc_delta_copy_rows(struct sc_delta_transaction *t, struct sc_data_files files, sc_sql condition,
                                    struct sc_sql_list hidden, struct sc_delta_output to);

/* ---- constraints.c ---- */

sc_sql sc_delta_value_of(struct sc_arena *a, const struct sc_delta_column *c); /* which is in no collection */
/* As sc_delta_write_files, unless a row violates a constraint of the table or the predicate. */
struct sc_error *sc_delta_write_checked(struct sc_delta_transaction *t, const struct sc_logical *plan,
                                        const struct sc_delta_expression *predicate, struct sc_delta_output to);

#endif
