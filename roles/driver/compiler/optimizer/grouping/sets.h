/* An Aggregate over an Expand, seen as grouping sets: several groupings of the same rows, each by some of one list of
 * keys. All of them can be computed from the groups by that whole list. Everything lives in the query's arena. */
#ifndef SC_OPTIMIZER_GROUPING_SETS_H
#define SC_OPTIMIZER_GROUPING_SETS_H

#include "roles/driver/compiler/optimizer/make.h"

struct sc_grouping_sets {
    const struct sc_logical *aggregate, *expand;
    const struct sc_logical *finest; /* `calls` by `keys`; NULL: these are no grouping sets, and the rest is unset */
    struct sc_exprs keys;            /* of all sets, over the Expand's input; no literals */
    const struct sc_expr **by_set;   /* the aggregate's keys in each set: literals, or members of `keys` */
    const struct sc_expr **calls;    /* the aggregate functions over the Expand's input */
    bool has_finest;                 /* some set has all of `keys` */
};

/* Of an aggregate. Errors are noted as in make.h. */
struct sc_grouping_sets sc_grouping_sets_of(struct sc_opt *o, const struct sc_logical *n);

/* The aggregate's key or function i in a set, as a position among the columns of `finest`; UINT32_MAX for a literal. */
uint32_t sc_grouping_sets_column(const struct sc_grouping_sets *s, uint32_t set, uint32_t i);

#endif
