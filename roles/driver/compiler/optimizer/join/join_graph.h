/* A cluster of inner joins as a graph: the input of join ordering. Errors are noted as in make.h. */
#ifndef SC_OPTIMIZER_JOIN_GRAPH_H
#define SC_OPTIMIZER_JOIN_GRAPH_H

#include "roles/driver/compiler/optimizer/cost.h"

#define SC_JOIN_RELS_MAX 64u

struct sc_join_rel { /* a relation, or a tree of joins made so far */
    const struct sc_logical *plan;
    uint64_t mask; /* of the relations in it */
    double rows;
};

struct sc_join_pred { /* a condition over several relations, other than an equality of two columns */
    const struct sc_expr *expr;
    uint64_t mask;
    bool is_used;
};

struct sc_join_member { /* of a class of columns that are all equal */
    const struct sc_expr *column;
    uint32_t class;
    uint64_t mask;
};

struct sc_join_semi { /* a semi or anti join: it only drops rows, so it may stand anywhere above its relations */
    const struct sc_logical *join;
    uint64_t mask;
    bool is_used;
};

struct sc_join_graph {
    struct sc_opt *o;
    struct sc_ids *used;               /* attributes that operators above read */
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

/* join_search.c: all relations and semi joins in one tree. */
const struct sc_logical *sc_join_search(struct sc_join_graph *g);

#endif
