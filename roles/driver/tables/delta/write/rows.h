/* From a query to the rows that a table takes. It follows transaction.h; the definition must be finished. */
#ifndef SC_WRITE_ROWS_H
#define SC_WRITE_ROWS_H

#include "expressions.h"
#include "files.h"
#include "roles/driver/tables/snapshot/checks.h"
#include "roles/driver/tables/snapshot/row_change.h"

/* Converts the plan's columns, as sc_delta_match has matched them, computes the missing ones, checks the rows and
 * writes them. Each must also meet `predicate`, unless that is NULL. */
struct sc_error *sc_delta_write_rows(struct sc_delta_transaction *t, const struct sc_logical *plan,
                                     const struct sc_delta_expression *predicate, struct sc_delta_output to);
/* Writes the rows of these files that meet the condition again, as they are, with the aliases of `hidden` as further
 * columns. */
struct sc_error *sc_delta_copy_rows(struct sc_delta_transaction *t, struct sc_data_files files, sc_sql condition,
                                    struct sc_sql_list hidden, struct sc_delta_output to);
/* The plan for that, over any relation that has the columns of t->metadata. */
struct sc_error *sc_delta_select_stored(struct sc_delta_transaction *t, struct sc_ast_rel from, sc_sql condition,
                                        struct sc_sql_list hidden, const struct sc_logical **ret);
/* As sc_select_lengths, for such a plan. Constraints then compare CHAR values with padding. */
struct sc_error *sc_delta_apply_lengths(const struct sc_delta_transaction *t, const struct sc_logical **plan);
struct sc_error *sc_delta_rule_of(const struct sc_delta_transaction *t, const struct sc_delta_column *c,
                                  struct sc_row_rule *ret);
/* After so many rows have been numbered by the rules of the columns that have no `source`. */
struct sc_error *sc_delta_advance_identities(struct sc_delta_transaction *t, int64_t rows);

/* ---- addresses.c ---- */

/* Copies that have their index as the constant SC_ROW_FILE. */
struct sc_error *sc_delta_number_files(struct sc_arena *a, struct sc_data_files files, struct sc_data_files *ret);
/* As sc_row_change.scan, of some numbered files and with t->metadata. */
struct sc_error *sc_delta_scan_addressed(struct sc_delta_transaction *t, struct sc_data_files files,
                                         const struct sc_logical **ret);

/* ---- constraints.c ---- */

sc_sql sc_delta_value_of(struct sc_arena *a, const struct sc_delta_column *c); /* which is in no collection */

struct sc_delta_checks {
    struct sc_delta_transaction *t;
    struct sc_row_checks list;
};

/* Makes the plan fail if a row violates a constraint of the table or the predicate, which may be NULL. */
struct sc_error *sc_delta_check_rows(struct sc_delta_transaction *t, const struct sc_delta_expression *predicate,
                                     const struct sc_logical **plan, struct sc_delta_checks *ret);
/* Takes the error of that plan's job, or NULL, and returns the one to report. */
struct sc_error *sc_delta_explain_violation(const struct sc_delta_checks *k, struct sc_error *e);

#endif
