/* REPLACE ON and REPLACE USING remove the rows that match a new one. It follows transaction.h. */
#ifndef SC_WRITE_MATCHES_H
#define SC_WRITE_MATCHES_H

#include "files.h"

struct sc_delta_new_column {
    struct sc_str name, target; /* in the query, and in the table */
};

struct sc_delta_matches {
    SC_VEC(struct sc_delta_new_column) columns; /* the caller lists those of the query */
    /* Private. */
    struct sc_delta_transaction *t;
    struct sc_delta_columns keys; /* of USING */
    sc_sql condition;
    struct sc_str table_alias, query_alias;
};

/* Checks the clause before rows are written. The definition must be finished. */
struct sc_error *sc_delta_prepare_matches(struct sc_delta_transaction *t, const struct sc_ast_replace *clause,
                                          struct sc_delta_matches *m);
/* After the new rows are written. The other rows of a file go to new files. */
struct sc_error *sc_delta_remove_matches(const struct sc_delta_matches *m, struct sc_delta_output to);
/* For the history. */
struct sc_error *sc_delta_describe_matches(const struct sc_delta_matches *m, struct sc_str condition_text);

#endif
