/* AS OF and table_changes, as options of a table's request. Results are in the analysis's arena. */
#ifndef SC_ANALYZER_VERSIONS_H
#define SC_ANALYZER_VERSIONS_H

#include "analyzer.h"

/* Adds the option that the table's AS OF stands for, if it has one. */
struct sc_error *sc_an_time_travel(struct sc_an *an, const struct sc_around *around, const struct sc_ast_rel *table,
                                   struct sc_fact_request *request);
bool sc_an_is_table_changes(struct sc_str name);
/* The table that a call of table_changes or table_changes_by_path reads. NULL for other calls, and until it is known
 * that the user has no function of that name. */
struct sc_error *sc_an_changes_table(struct sc_an *an, const struct sc_around *around, const struct sc_ast_rel *call,
                                     const struct sc_ast_rel **ret);

#endif
