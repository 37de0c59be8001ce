/* Estimates: how many rows a node gives and what its columns hold, from the statistics of files. */
#ifndef SC_OPTIMIZER_STATS_H
#define SC_OPTIMIZER_STATS_H

#include "optimizer.h"

struct sc_attr_stats {
    bool known;        /* the members below are set */
    bool has_range;    /* min and max count: numbers, dates and times as a double, decimals with their scale */
    double min, max;
    bool has_exact;    /* lo and hi bound the values as stored: integers, decimals without their point. Proven, not estimated */
    sc_i128 lo, hi;
    bool aggregate;    /* the result of an aggregate function */
    double distinct;   /* at least 1 */
    double filtered_rows, filtered_distinct; /* as of_rows and distinct, after a filter right above that; 0: there is none */
    double of_rows;    /* rows of the relation or aggregate that it comes from */
    double null_share;
    double bytes;      /* of one value */
};

/* Rows that n gives, at least 1. Also makes the statistics of its attributes. Results are kept by node. */
struct sc_error *sc_stats_rows(struct sc_opt *o, const struct sc_logical *n, double *ret);
double sc_stats_width(const struct sc_type *t); /* bytes of a value, as far as its type tells */
double sc_stats_list_length(const struct sc_expr *list, double if_unknown); /* of an array or map; at least 1 */
/* rows × width of the output. */
struct sc_error *sc_stats_bytes(struct sc_opt *o, const struct sc_logical *n, double *ret);
/* Never NULL; `known` is false for attributes nobody made statistics for. */
const struct sc_attr_stats *sc_stats_attr(const struct sc_opt *o, uint32_t id);

/* For each column of n, which has `rows` rows, the number of its distinct values; 0: unknown, or as many as rows. A number
 * above `rows` is that of the values which its own were chosen from, and lets a join with them be seen as selective. */
void sc_stats_count_distinct(const struct sc_opt *o, const struct sc_logical *n, double rows, uint64_t *ret);

/* range.c: a literal's value as stored, and bounds of an expression's values likewise; false: none are proven. */
bool sc_stats_exact(const struct sc_value *v, const struct sc_type *t, sc_i128 *ret);
bool sc_stats_range(const struct sc_opt *o, const struct sc_expr *e, sc_i128 *lo, sc_i128 *hi);

/* Distinct values of a column that are left after the filter on its relation. */
double sc_stats_distinct_left(const struct sc_attr_stats *s);
/* The share of rows that satisfy a condition. */
double sc_stats_share(const struct sc_opt *o, const struct sc_expr *e);
/* The share of all pairs that have equal keys; `left` and `right` hold n expressions each. */
double sc_stats_equal_share(const struct sc_opt *o, const struct sc_expr *const *left, const struct sc_expr *const *right, size_t n, double left_rows,
                            double right_rows);
/* The share of left rows that have a partner among right_rows rows. */
double sc_stats_match_share(const struct sc_opt *o, const struct sc_expr *const *left, const struct sc_expr *const *right, size_t n, double right_rows);

#endif
