/* INSERT into a table that may be partitioned by any of its columns, as Spark analyzes it for Data Source V2. Threading
 * and memory are those of select.h. */
#ifndef SC_SNAPSHOT_INSERTION_H
#define SC_SNAPSHOT_INSERTION_H

#include "select.h"

struct sc_insertion {
    const struct sc_logical *plan; /* a projection to the target's columns */
    sc_sql partition;              /* true for the rows of the values in PARTITION; NULL: it has none */
};

/* The statement's query alone, which may be an analyzed plan. `to` is for the word DEFAULT, and may be NULL. */
struct sc_error *sc_insertion_query(struct sc_run *x, const struct sc_ast_insert *s, const struct sc_target *to,
                                    const struct sc_logical **ret);
/* PARTITION may name the columns of `to` that have `is_partition`. REPLACE WHERE is left to the caller. */
struct sc_error *sc_insertion_analyze(struct sc_run *x, const struct sc_ast_insert *s, const struct sc_target *to,
                                      struct sc_insertion *ret);
/* NULL if there is none. An exact match takes precedence. */
const struct sc_target_column *sc_insertion_find(const struct sc_target *to, struct sc_str name);
/* Does this overwrite replace just the partitions that get rows? In Spark the API decides, and only INSERT OVERWRITE
 * and insertInto look at the session's setting. */
bool sc_insertion_is_dynamic(const struct sc_run *x, const struct sc_ast_insert *s, bool is_partitioned);

#endif
