/* A join while it is planned. Private to join.c, join_exchange.c and join_keyless.c. */
#ifndef SC_PHYSICAL_JOIN_H
#define SC_PHYSICAL_JOIN_H

#include "physical.h"

struct join_input {
    struct sc_frag f;
    uint32_t exchange; /* of its next exchange key: even for the left logical child, odd for the right one */
    struct sc_join_hashing hashing;
};

struct join { /* of each pair the first is probed and the second built */
    enum sc_join_type type;
    bool null_aware;
    const struct sc_logical *child[2];
    double weight[2];        /* what building the side costs */
    struct sc_exprs keys[2]; /* logical */
    struct join_input input[2];
    SC_VEC(bool) null_safe;
    struct sc_exprs rest;
    struct sc_join_choice hinted;
};

static inline bool sc_join_gives_built_rows(enum sc_join_type t) {
    return t == SC_JOIN_RIGHT || t == SC_JOIN_FULL || t == SC_JOIN_RIGHT_SEMI || t == SC_JOIN_RIGHT_ANTI;
}

/* The operator of j over f[0] and f[1], which have met. `n` is the logical join that j is, or is a step of. */
struct sc_error *sc_join_operator(struct sc_planner *p, const struct sc_logical *n, const struct join *j,
                                  struct sc_frag *f, double rows, struct sc_frag *ret);

/* Repeats the exchanges of that input which earlier iterations have submitted. */
struct sc_error *sc_join_resume_exchanges(struct sc_planner *p, struct join *j, int side);
/* Adds the exchanges that are still needed. */
struct sc_error *sc_join_bring_together(struct sc_planner *p, struct join *j);

/* The side of j to pass to sc_join_divide_larger, once its build side is chosen; -1: the join is planned as usual. */
int sc_join_preserved_smaller_side(struct sc_planner *p, const struct join *j);
/* All that is left of planning the join n. */
struct sc_error *sc_join_divide_larger(struct sc_planner *p, const struct sc_logical *n, const struct join *j,
                                       int smaller, double rows, struct sc_frag *ret);

#endif
