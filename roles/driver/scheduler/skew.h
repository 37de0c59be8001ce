/* Which inputs of a stage may have a partition divided among tasks by map output. Each such task reads all of that
 * partition from the other inputs, so every row of the divided one must reach the stage's output on its own, and no row
 * of the others without it. The branches of a union do not depend on each other, and are looked at separately. */
#ifndef SC_SCHEDULER_SKEW_H
#define SC_SCHEDULER_SKEW_H

#include "state.h"

struct sc_skew_branch_input {
    uint32_t stage; /* place in the job */
    bool is_divisible;
};

struct sc_skew_branch {
    uint32_t node;                              /* 1 + the id of its root; 0: it is all of the stage */
    SC_VEC(struct sc_skew_branch_input) inputs; /* that it reads by partitions */
    bool has_scan;                              /* whose splits come with the tasks */
};

struct sc_skew_branches {
    struct sc_skew_branch *v;
    size_t n, cap;
};

/* Appends the branches of a stage that has a skew root (sc_task_sizing). They lie in `a`. */
struct sc_error *sc_skew_find_branches(struct sc_arena *a, const struct job *j, const struct stage *st,
                                       struct sc_skew_branches *ret);

#endif
