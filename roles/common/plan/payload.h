/* Scans that read no storage: each split is one row, whose only column is the split's payload. An operator above makes
 * the table's rows of it. Each split is a partition of its own, and the option SC_DATASET_PARTITIONS counts them. */
#ifndef SC_PLAN_PAYLOAD_H
#define SC_PLAN_PAYLOAD_H

#include "plan.h"

#define SC_PAYLOAD_FORMAT "payload"

static inline bool sc_plan_is_payload_scan(const struct sc_plan *p) {
    return p->op == SC_OP_SCAN && sc_str_eqc(p->scan.format, SC_PAYLOAD_FORMAT);
}

/* Borrows the payload. What the split costs is unknown, so it claims a size at which the scheduler gives it a task of
 * its own, even when SC_REPARTITION_MAX of them share that size. */
static inline struct sc_split sc_payload_split(uint32_t partition, struct sc_str payload) {
    return (struct sc_split){.off = partition, .rows = 1, .file_size = (uint64_t)1 << 60, .payload = payload};
}

#endif
