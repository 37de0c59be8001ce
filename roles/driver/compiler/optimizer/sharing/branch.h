/* A reader of a table: projections, perhaps an aggregate, and then filters and projections down to the scan. Private to
 * the rule ShareScans. */
#ifndef SC_OPTIMIZER_BRANCH_H
#define SC_OPTIMIZER_BRANCH_H

#include "roles/driver/compiler/optimizer/optimizer.h"

/* Expressions are over the columns of `scan`. */
struct sc_scan_branch {
    const struct sc_logical *plan;
    const struct sc_logical *scan;      /* NULL: the plan has another form */
    const struct sc_logical *aggregate; /* may be NULL */
    const struct sc_expr *condition;    /* safe; NULL: all rows */
    const struct sc_expr **exprs;       /* by column of the aggregate, or else of the plan */
};

/* `like` is NULL, or a scan that is to stand in for the plan's own. Then the two must be of the same table. */
struct sc_error *sc_branch_read(struct sc_opt *o, const struct sc_logical *plan, const struct sc_logical *like,
                                struct sc_scan_branch *ret);
/* Of two that have one scan: do neither aggregate, or both by the same keys? */
bool sc_branch_groups_alike(const struct sc_scan_branch *a, const struct sc_scan_branch *b);

/* A branch's rows as a part of those of a merged plan. */
struct sc_branch_rows {
    const struct sc_expr *is_own;   /* NULL: all are */
    const struct sc_expr **columns; /* of the branch's plan; they may fail on rows that are not its own */
};

struct sc_merged {
    const struct sc_logical *plan;
    const struct sc_expr **keys; /* its columns for the branches' groups */
    struct sc_branch_rows *of;   /* by branch */
};

/* Of branches that group alike. ret->plan is NULL if an expression would grow too large. */
struct sc_error *sc_branches_merge(struct sc_opt *o, const struct sc_scan_branch *branches, uint32_t n,
                                   struct sc_merged *ret);

/* unions.c, subqueries.c: each leaves *plan, a union or a join, as it is if there is nothing to merge. */
struct sc_error *sc_share_in_union(struct sc_opt *o, bool is_order_seen, const struct sc_logical **plan);
struct sc_error *sc_share_in_joins(struct sc_opt *o, const struct sc_logical **plan);
bool sc_continues_joins(const struct sc_logical *n); /* the latter looks at a chain of these, by their left sides */

#endif
