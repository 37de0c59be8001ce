/* A reader of a table: perhaps an aggregate, with filters and projections above and below it, and then the scan. Errors
 * are noted as in make.h. */
#ifndef SC_OPTIMIZER_BRANCH_H
#define SC_OPTIMIZER_BRANCH_H

#include "roles/driver/compiler/optimizer/cost.h"

/* Expressions are over the columns of `scan`. */
struct sc_scan_branch {
    const struct sc_logical *plan;
    const struct sc_logical *scan;      /* NULL: the plan has another form */
    const struct sc_logical *aggregate; /* may be NULL */
    const struct sc_expr *condition;    /* safe; NULL: all rows */
    struct sc_exprs exprs;              /* by column of the aggregate, or else of the plan */
    /* Set by sc_branches_merge, over the merged plan: */
    const struct sc_expr *is_own; /* true of the branch's rows; NULL: all are */
    struct sc_exprs columns;      /* of `plan`; they may fail on other rows */
};

/* `like` is NULL, or a branch that this one is to be merged with. Then its `scan` stays NULL unless both read the same
 * table, and neither or both aggregate, by the same keys. */
struct sc_scan_branch sc_branch_read(struct sc_opt *o, const struct sc_logical *plan,
                                     const struct sc_scan_branch *like);
/* A plan with the rows of all, whose first columns are their keys if they have any. NULL: an expression would grow too
 * large. */
const struct sc_logical *sc_branches_merge(struct sc_opt *o, struct sc_scan_branch *branches, size_t n);

/* unions.c, joins.c: each returns n, a union or a tree of joins, unless merging its branches is cheaper. */
const struct sc_logical *sc_share_in_union(struct sc_opt *o, const struct sc_logical *n, bool is_order_seen);
const struct sc_logical *sc_share_in_joins(struct sc_opt *o, const struct sc_logical *n);
bool sc_continues_joins(const struct sc_logical *n, uint32_t child); /* is that child part of the same tree? */

#endif
