/* A cluster of inner joins as a graph: the input of join ordering, whatever the algorithm. */
#ifndef SC_OPTIMIZER_JOIN_GRAPH_H
#define SC_OPTIMIZER_JOIN_GRAPH_H

#include "roles/driver/compiler/optimizer/cost.h"

#define SC_JOIN_RELS_MAX 64u

struct sc_join_rel { /* something joined: a relation, or a tree of joins made so far */
    const struct sc_logical *plan;
    uint64_t mask; /* of the relations in it */
    double rows;
};

struct sc_join_pred { /* a condition over several relations that is no equality of two columns */
    const struct sc_expr *expr;
    uint64_t mask;
    bool used;
};

struct sc_join_member { /* of a class of columns that are all equal */
    const struct sc_expr *column;
    uint32_t class;
    uint64_t mask;
};

struct sc_join_semi { /* a semi or anti join on top of some relations: it only drops rows, so it may stand anywhere above them */
    const struct sc_logical *join;
    uint64_t mask;
    bool used;
};

struct sc_join_graph {
    struct sc_opt *o;
    struct sc_ids *used; /* attributes that operators above read */
    const struct sc_plan_stats *stats; /* of all relations */
    struct sc_ids ids[SC_JOIN_RELS_MAX];
    double widths[SC_JOIN_RELS_MAX]; /* bytes of those in a row */
    SC_VEC(struct sc_join_rel) rels;
    SC_VEC(struct sc_join_pred) preds;
    SC_VEC(struct sc_join_member) members;
    SC_VEC(struct sc_join_semi) semis;
    struct sc_exprs last; /* conditions that may fail: checked on the joined rows */
    uint32_t n_classes;
    uint64_t *class_masks;    /* by class: the relations that have a member */
    struct sc_arena *scratch; /* of one estimate */
};

/* The rows that joining a and b gives; *ret_linked: some equality ties them. */
struct sc_error *sc_join_estimate(struct sc_join_graph *g, const struct sc_join_rel *a, const struct sc_join_rel *b, double *ret, bool *ret_linked);
/* Joins them with all conditions that can be checked then, the larger side on the left. */
struct sc_error *sc_join_make(struct sc_join_graph *g, const struct sc_join_rel *a, const struct sc_join_rel *b, struct sc_join_rel *ret);
/* Applies one semi join to r. */
struct sc_error *sc_join_semi_apply(struct sc_join_graph *g, struct sc_join_semi *s, struct sc_join_rel *r);

/* join_greedy.c: semi joins on r that drop most of its rows; and a join of two that is to give so many rows, with the semi joins that
 * are worth their work before and after it. */
struct sc_error *sc_join_drop_early(struct sc_join_graph *g, struct sc_join_rel *r);
struct sc_error *sc_join_pair(struct sc_join_graph *g, struct sc_join_rel *a, struct sc_join_rel *b, double rows, struct sc_join_rel *ret);

/* Joins everything: the algorithms. The best tree, for at most SC_JOIN_DP_MAX relations (join_dp.c); or always the pair that gives fewest
 * rows (join_greedy.c). */
#define SC_JOIN_DP_MAX 12u
struct sc_error *sc_join_order_best(struct sc_join_graph *g, struct sc_join_rel *ret);
struct sc_error *sc_join_order_greedy(struct sc_join_graph *g, struct sc_join_rel *ret);

#endif
