/* An aggregate in two steps: one below computes partial results, and one above merges them.
 *
 *   sum(x)    sum(sum(x))                 min(x), max(x)   min(min(x)), max(max(x))
 *   count(x)  coalesce(sum(count(x)), 0)  avg(x)           sum(sum(x)) / sum(count(x))
 *
 * The rules differ in what they put between the two. Errors are noted as in make.h. */
#ifndef SC_OPTIMIZER_PARTIAL_H
#define SC_OPTIMIZER_PARTIAL_H

#include "roles/driver/compiler/optimizer/cost.h"

struct sc_two_steps { /* zero is empty */
    struct sc_column_list below, above;
    struct sc_exprs results; /* over `above`, for the columns of the original aggregate */
};

/* Has the call partial results? The second: also over rows of `input` that it would not have seen, without failing? */
bool sc_partial_exists(const struct sc_expr *call);
bool sc_partial_is_safe(struct sc_opt *o, const struct sc_logical *input, const struct sc_expr *call);

/* Each adds the next result: a key of `above`; a call in two steps. `late_filter`, unless NULL, selects the partial
 * results to merge. */
void sc_partial_add_key(struct sc_opt *o, struct sc_two_steps *s, const struct sc_expr *key);
void sc_partial_add_call(struct sc_opt *o, struct sc_two_steps *s, const struct sc_expr *call,
                         const struct sc_expr *late_filter);
/* The upper step over `parts`, with the columns of `aggregate`. */
const struct sc_logical *sc_partial_finish(struct sc_opt *o, const struct sc_two_steps *s,
                                           const struct sc_logical *parts, const struct sc_logical *aggregate);

/* ---- conditional.c ---- */

/* A projection of an aggregate whose conditional calls all have FILTER clauses; the aggregate itself if they have. */
const struct sc_logical *sc_conditions_as_filters(struct sc_opt *o, const struct sc_logical *aggregate);

#endif
