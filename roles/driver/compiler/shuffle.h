/* What the physical planner has decided about shuffles, for steps that run before it. */
#ifndef SC_COMPILER_SHUFFLE_H
#define SC_COMPILER_SHUFFLE_H

#include "logical.h"
#include "roles/common/conf/conf.h"

/* Of a shuffle of about so many bytes in memory; at least 1. */
uint32_t sc_plan_shuffle_partitions(const struct sc_conf *conf, double bytes);
/* The same, but several for each slot that the bytes can keep busy. */
uint32_t sc_plan_partitions_for_slots(const struct sc_conf *conf, uint64_t slots, double bytes);

/* How many partitions a repartitioning makes at most, and whether it merges small ones. */
uint32_t sc_repartition_count(const struct sc_conf *conf, const struct sc_logical_repartition *r);
bool sc_repartition_is_adaptive(const struct sc_conf *conf, const struct sc_logical_repartition *r);

#endif
