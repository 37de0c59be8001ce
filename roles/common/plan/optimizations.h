/* The rows of optimizations.def. They are not in plan.h, so that a new row compiles only the files that test one. */
#ifndef SC_PLAN_OPTIMIZATIONS_H
#define SC_PLAN_OPTIMIZATIONS_H

#include "base/attr.h"

enum sc_optimization {
#define SC_OPTIMIZATION(id, name, doc) SC_OPTIMIZE_##id,
#include "optimizations.def"
#undef SC_OPTIMIZATION
};

/* `excluded` is that of a struct sc_stage. */
static inline bool sc_optimizes(uint32_t excluded, enum sc_optimization what) {
    return !(excluded >> what & 1);
}

#endif
