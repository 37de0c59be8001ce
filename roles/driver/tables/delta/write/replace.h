/* What an overwrite removes. It follows transaction.h. */
#ifndef SC_WRITE_REPLACE_H
#define SC_WRITE_REPLACE_H

#include "files.h"

struct sc_error *sc_delta_check_removable(const struct sc_delta_transaction *t);
struct sc_error *sc_delta_remove_all(struct sc_delta_transaction *t);
/* Checks a condition for sc_delta_remove_where before rows are written. */
struct sc_error *sc_delta_check_predicate(const struct sc_delta_transaction *t, sc_sql predicate);
/* After the new rows are written. The other rows of a file go to new files. */
struct sc_error *sc_delta_remove_where(struct sc_delta_transaction *t, sc_sql predicate, struct sc_delta_output to);

/* Writes the rows that meet the condition as change data of this type. `from` has the columns of t->metadata. */
struct sc_error *sc_delta_write_changes(struct sc_delta_transaction *t, struct sc_ast_rel from, sc_sql condition,
                                        const char *type, struct sc_delta_output to);
/* Does it use only partition columns? */
struct sc_error *sc_delta_selects_partitions(const struct sc_delta_transaction *t, sc_sql predicate, bool *ret);
/* Adds the live files that meet such a predicate. */
struct sc_error *sc_delta_find_partitions(struct sc_delta_transaction *t, sc_sql predicate, struct sc_data_files *to);
/* The aliases under which rows that move keep their ID and their version; none without row tracking. */
struct sc_error *sc_delta_row_tracking_columns(const struct sc_delta_transaction *t, struct sc_sql_list *ret);

#endif
