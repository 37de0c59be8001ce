/* Functions of partitions in barrier mode. Their input is pinned, which fixes the number of their tasks. */
#ifndef SC_COMPILER_BARRIER_H
#define SC_COMPILER_BARRIER_H

#include "logical.h"
#include "roles/common/plan/record.h"

static inline bool sc_logical_is_barrier(const struct sc_logical *n) {
    return n->op == SC_L_PYTHON_MAP && sc_record_number(n->python_map.record, "barrier");
}

#endif
