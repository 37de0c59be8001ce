/* What the rewrites of an aggregate over a join share: eager.c groups one side before the join, regroup.c finds it grouped already. */
#ifndef SC_OPTIMIZER_EAGER_H
#define SC_OPTIMIZER_EAGER_H

#include "stats.h"

struct sc_eager {
    const struct sc_logical *agg, *join;
    int side;                     /* child of the join that all functions read */
    struct sc_ids ids;            /* its output */
    struct sc_exprs keys, others; /* its columns that the join compares, and with what (NULL: null-safely) */
    struct sc_ids kept;           /* those, and its other columns that are needed row by row: what it is grouped by */
    bool is_simple;               /* these are the keys alone, and every function is made of its own parts */
};

/* Can e be computed from parts that are grouped on that side? Rows that an outer join adds there must count for nothing.
 * x->join may be NULL. */
struct sc_error *sc_eager_has_parts(struct sc_opt *o, const struct sc_eager *x, const struct sc_expr *e, bool *ret);

/* The aggregate above, made of parts; and a projection to the old output, since a count becomes a sum that may be null. */
struct sc_eager_whole {
    struct sc_exprs exprs, last;
    SC_VEC(struct sc_attr) out;
};
struct sc_error *sc_eager_group(struct sc_opt *o, const struct sc_expr *e, const struct sc_attr *out, struct sc_eager_whole *p);
/* Aggregate e as the whole of the parts in column `part`. */
struct sc_error *sc_eager_merge(struct sc_opt *o, const struct sc_expr *e, const struct sc_attr *part, const struct sc_attr *out, struct sc_eager_whole *p);
struct sc_error *sc_eager_finish(struct sc_opt *o, const struct sc_eager *x, const struct sc_logical *in, const struct sc_eager_whole *p,
                                 const struct sc_logical **ret);

/* regroup.c. Leaves *ret alone when there is nothing to reuse. */
struct sc_error *sc_eager_reuse(struct sc_opt *o, const struct sc_eager *x, const struct sc_logical **ret);

#endif
