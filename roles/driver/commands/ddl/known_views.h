/* The analysis of a new view's query, without that of the views below it.
 *
 * CREATE VIEW needs only the columns of the views that it names. So each remembers its own, together with a digest of
 * every answer of the catalog that they follow from. A later CREATE VIEW asks the catalog again, in its own session and
 * with the files that tables have then, and takes the columns if all answers are the same. Otherwise, and for every
 * error, the views are analyzed in full. Any thread; what is remembered belongs to the catalog. */
#ifndef SC_COMMANDS_KNOWN_VIEWS_H
#define SC_COMMANDS_KNOWN_VIEWS_H

#include "roles/driver/session/run.h"

struct sc_view_analysis {
    const struct sc_logical *plan; /* only tells the columns: it cannot be run */
    uint32_t depth;                /* of nested views, at most, the new one included */
};

/* As sc_run_analyze; x->facts then has all that the query depends on, however it was analyzed. */
struct sc_error *sc_run_analyze_view(struct sc_run *x, const struct sc_ast_query *q, struct sc_view_analysis *ret);
/* `view` is the complete definition of what was analyzed last. */
struct sc_error *sc_run_remember_view(struct sc_run *x, const struct sc_table *view, const struct sc_view_analysis *an);

#endif
