/* What is known of a logical node: statistics, bounds, keys, order, partitions and determinacy. Its nullability is in
 * its attributes.
 *
 * A property follows from the node and what is below it, so no rule can leave anything behind for a later one. Those
 * that are costly are remembered by the node's address, in the arena of `o`. Errors are noted as in make.h, and the
 * answer is then a harmless one. */
#ifndef SC_OPTIMIZER_PROPERTIES_H
#define SC_OPTIMIZER_PROPERTIES_H

#include "roles/driver/compiler/frequent.h"
#include "roles/driver/compiler/optimizer/make.h"

/* ---- statistics.c: estimates, from those of files ---- */

struct sc_attr_stats {
    bool known;      /* the members below are set */
    bool has_range;  /* min and max count: numbers, dates and times as a double, decimals with their scale */
    bool has_exact;  /* lo and hi bound the values as stored, so decimals without their point. Proven, not estimated */
    bool aggregate;  /* the result of an aggregate function */
    bool is_counted; /* it comes straight from files with statistics; for any other, `distinct` is a guess */
    bool is_bound;   /* nothing has counted its values, so `distinct` is the most that there can be */
    double min, max;
    sc_i128 lo, hi;
    double distinct;                         /* at least 1 */
    double of_rows;                          /* of the relation or aggregate that it comes from */
    double filtered_rows, filtered_distinct; /* as these two, after a filter right above that; 0: there is none */
    double null_share;
    double stored_bytes; /* of a value in its files, encoded but not compressed */
    /* NULL: no values are known to stand out. */
    const struct sc_frequent *frequent;
};

struct sc_plan_stats {
    double rows; /* at least 1 */
    const struct sc_attr_stats *own;
    struct sc_hash_index by_id;            /* of `own` */
    const struct sc_plan_stats *inputs[2]; /* which have the other columns; NULL: none */
};

const struct sc_plan_stats *sc_stats_of(struct sc_opt *o, const struct sc_logical *n);
/* The columns of two nodes, as a join's condition sees them. */
const struct sc_plan_stats *sc_stats_of_both(struct sc_opt *o, const struct sc_plan_stats *a,
                                             const struct sc_plan_stats *b);
/* Never NULL; `known` is false for a column that the node does not have. */
const struct sc_attr_stats *sc_stats_attr(const struct sc_plan_stats *s, uint32_t id);
double sc_stats_rows(struct sc_opt *o, const struct sc_logical *n);
double sc_stats_bytes(struct sc_opt *o, const struct sc_logical *n);        /* of all rows */
double sc_stats_width(const struct sc_type *t);                             /* bytes of a value */
double sc_stats_list_length(const struct sc_expr *list, double if_unknown); /* of an array or map; at least 1 */
double sc_stats_distinct_left(const struct sc_attr_stats *s);               /* after the filter on its relation */
const struct sc_expr *sc_stats_uncast(const struct sc_expr *e); /* below a cast from one integer type to another */
/* For each column of n, the number of its distinct values; 0: unknown, or as many as rows. A number above the rows is
 * that of the values which its own were chosen from, and lets a join with them be seen as selective. */
void sc_stats_count_distinct(struct sc_opt *o, const struct sc_logical *n, uint64_t *ret);

/* ---- selectivity.c; `in` has the columns that the expressions read ---- */

/* The share of rows that satisfy all of these conditions. */
double sc_selectivity(const struct sc_plan_stats *in, const struct sc_expr *const *v, size_t n);
/* The share of all pairs that have equal keys; keys[0] are of the rows[0] rows of one side. */
double sc_key_selectivity(const struct sc_plan_stats *in, const struct sc_exprs keys[2], const double rows[2]);
/* The share of the rows with keys[0] that have a match among so many rows with keys[1]. */
double sc_match_selectivity(const struct sc_plan_stats *in, const struct sc_exprs keys[2], double rows);

/* ---- bounds.c: proven from statistics and literals; false: none are ---- */

struct sc_exact_range {
    sc_i128 lo, hi; /* as stored */
};

bool sc_bounds_of(const struct sc_plan_stats *in, const struct sc_expr *e, struct sc_exact_range *ret);
bool sc_value_as_stored(const struct sc_value *v, const struct sc_type *t, sc_i128 *ret);
bool sc_value_as_double(const struct sc_value *v, const struct sc_type *t, double *ret);

/* ---- keys.c ---- */

struct sc_join_keys {
    struct sc_ids sides[2];  /* the columns of each child */
    struct sc_exprs keys[2]; /* the sides of the equalities between them */
    SC_VEC(bool) null_safe;
    struct sc_exprs rest; /* the other conjuncts of the condition */
};

struct sc_join_keys sc_join_keys_of(struct sc_opt *o, const struct sc_logical *join);
/* No two rows agree in all of these expressions. Nulls count as equal. */
bool sc_is_unique(struct sc_opt *o, const struct sc_logical *n, const struct sc_expr *const *keys, size_t n_keys);
bool sc_is_one_row(const struct sc_logical *n); /* exactly one, always */

/* ---- order.c ---- */

/* False if its rows have no order but that of their values. */
bool sc_has_order(const struct sc_logical *n);
/* Has each row a position that follows from those in the sources? A reader can repeat a total sort. */
bool sc_is_ordered_throughout(const struct sc_conf *conf, const struct sc_logical *n);
/* Does a sort or a stated repartitioning decide the layout of its rows? */
bool sc_ends_ordered(const struct sc_logical *n);
/* The partitions of a relation; a guess if its splits are not known yet. */
uint32_t sc_count_splits(const struct sc_relation *r);
/* Are its rows those of a single split, so that one thread gets them all, in their order? */
bool sc_is_one_split(const struct sc_logical *n);
/* The plan whose rows n reads from a cache or a shared subplan; NULL: it is another node. */
const struct sc_logical *sc_lineage_of(const struct sc_logical *n);
bool sc_is_loose(const struct sc_logical *n);     /* it is such a node, and they were stored in no fixed layout */
bool sc_states_order(const struct sc_logical *n); /* of such a node: its lineage ends ordered */

/* ---- partitioning.c ---- */

struct sc_stated {
    /* A Repartition or a total Sort, with keys over the node's columns, that has its partitions; NULL: none does. */
    const struct sc_logical *by;
    bool is_stored; /* in a cache, whose reader need not keep them */
    int side;       /* the input of the last join that has them */
};

struct sc_stated sc_stated_of(struct sc_opt *o, const struct sc_logical *n);
/* The input of a join whose rows each look up a small table, or -1. */
int sc_streamed_side(struct sc_opt *o, const struct sc_logical *join);
/* A loose node has its rows as threads and tasks left them. This is the node below the sorts and repartitionings that
 * end its lineage; NULL if their keys are not among its columns. */
const struct sc_logical *sc_restored_order(struct sc_opt *o, const struct sc_logical *n);

/* ---- content.c ---- */

struct sc_content {
    double bytes; /* of the sources */
    /* Columns that may differ between two runs, as a sum of doubles or the current time does, or that are there for
     * some consumers only. */
    struct sc_ids unstable;
};

struct sc_content sc_content_of(struct sc_opt *o, const struct sc_logical *n);
bool sc_is_stable(struct sc_content *s, const struct sc_expr *e);

/* ---- determinacy.c ---- */

/* The same rows whenever it runs: no volatile function that is not pinned, and no limit that cuts an undefined order.
 */
bool sc_is_repeatable(const struct sc_logical *n);
/* That, and a rule may read it twice: it calls no user's function, and skips no files that fail. */
bool sc_can_read_twice(const struct sc_logical *n);

#endif
