/* Taking the outer query's columns out of a subquery's plan. Private to the decorrelation rule. */
#ifndef SC_OPTIMIZER_UNNEST_H
#define SC_OPTIMIZER_UNNEST_H

#include "roles/driver/compiler/optimizer/properties/properties.h"

struct sc_unnest {
    struct sc_opt *o;
    const struct sc_logical *outer; /* whose rows the subquery is asked for */
    struct sc_ids ids;              /* its output */
    /* Spark's legacy handling of aggregates, for outer rows that have no input: */
    bool drops_empty;  /* one without groups gives no row (EXISTS and IN) */
    bool fills_groups; /* one with groups gives a row (scalar subqueries) */
};

/* The subquery without references to `outer`: for an outer row the subquery gives those rows of `plan` for which all of
 * `preds` hold (columns: of plan; SC_X_OUTER: of the outer row). */
struct sc_unnested {
    const struct sc_logical *plan; /* its output has the subquery's, and what preds need */
    struct sc_exprs preds;
    /* Outer attributes that are also columns of the plan: from[i] equals to.v[i] in the rows that count. */
    SC_VEC(struct sc_attr) from;
    struct sc_exprs to;
    /* The subquery gives one row always (an aggregate without groups), but `plan` has none for outer rows without input:
     * empty[i] is then the value of the subquery's column i, over SC_X_OUTER. NULL: nothing of the kind. */
    const struct sc_expr **empty;
};

struct sc_error *sc_unnest_init(struct sc_unnest *u, struct sc_opt *o, const struct sc_logical *outer);
/* `value`: the caller takes the subquery's value and heeds `empty`; otherwise the missing rows are put into the plan. */
struct sc_error *sc_unnest(struct sc_unnest *u, const struct sc_logical *subquery, bool value, struct sc_unnested *ret);

/* lateral.c: a join whose right side refers to the left one; *ret_done: it is such, and *ret does without. */
struct sc_error *sc_lateral_join(struct sc_opt *o, const struct sc_logical *n, bool *ret_done, const struct sc_logical **ret);

/* unnest_limit.c: of the rows of `plan` that agree in `ties`, those that `limit` lets through in the order of `keys`. `from`: the columns
 * that are limited, which become limit's; the ties come out before them. */
struct sc_error *sc_unnest_limit(struct sc_opt *o, const struct sc_logical *plan, const struct sc_sort_key *keys, uint32_t n_keys, const struct sc_logical *from,
                                 const struct sc_logical *limit, const struct sc_exprs *ties, const struct sc_attr *tie_out, const struct sc_logical **ret);

/* null_patterns.c: the join of an IN for one choice of `nulls`, a bit for each of the first equalities (left = column of *plan) that is to
 * have a null instead of holding. Those beyond are "equal or unknown". Adds all that to *on, which may be NULL. */
#define SC_NULL_PATTERN_COLUMNS 4u
struct sc_error *sc_null_pattern(struct sc_opt *o, const struct sc_exprs *equalities, uint32_t nulls, const struct sc_logical **plan,
                                 const struct sc_expr **on);

#endif
