/* Taking the outer query's columns out of a subquery's plan. Private to the directory; errors are noted as in make.h.
 */
#ifndef SC_OPTIMIZER_UNNEST_H
#define SC_OPTIMIZER_UNNEST_H

#include "roles/driver/compiler/optimizer/properties/properties.h"

struct sc_unnest {
    struct sc_opt *o;
    const struct sc_logical *outer; /* whose rows the subquery is asked for */
    bool is_value;                  /* the caller heeds `empty`; otherwise the missing rows are put into the plan */
    /* Spark's legacy handling of aggregates, for outer rows that have no input: */
    bool drops_empty;  /* one without groups gives no row (EXISTS and IN) */
    bool fills_groups; /* one with groups gives a row (scalar subqueries) */
    struct sc_ids ids; /* of `outer`; set by sc_unnest */
};

/* The subquery without references to `outer`. For an outer row it gives those rows of `plan` for which all of `preds`
 * hold, in which SC_X_OUTER stands for that row. */
struct sc_unnested {
    const struct sc_logical *plan; /* its output has the subquery's, and what `preds` need */
    struct sc_exprs preds;
    struct sc_column_list known; /* outer attributes, and the columns of the plan that have them in those rows */
    /* The subquery always gives one row, as an aggregate without groups does, but `plan` has none for outer rows
     * without input: the values of its columns then, over SC_X_OUTER. Otherwise there are none. */
    struct sc_exprs empty;
};

struct sc_unnested sc_unnest(struct sc_unnest u, const struct sc_logical *subquery);
/* e with the columns of `outer` in place of its outer references to them. */
const struct sc_expr *sc_unnest_bind(struct sc_opt *o, const struct sc_logical *outer, const struct sc_expr *e);

/* lateral.c: a join whose right side refers to the left one, without that; n itself if it is another join. */
const struct sc_logical *sc_unnest_lateral(struct sc_opt *o, const struct sc_logical *n);

#endif
