#ifndef SC_ANALYZER_GRAPH_H
#define SC_ANALYZER_GRAPH_H

#include "relation.h"

bool sc_an_is_graph_table(struct sc_str name);
/* The result of the call x, if it names a graph algorithm. Until the session has run that, this adds to an->needs and
 * returns an error. */
struct sc_error *sc_an_graph_table(struct sc_an *an, const struct sc_around *around, const struct sc_ast_expr *x,
                                   struct sc_source *ret, bool *ret_found);

#endif
