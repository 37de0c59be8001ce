/* Forced distribution, for tests: with spark.sparkc.testing.distributionSeed, what sizes usually decide is decided at
 * random, so that ten rows get the plans of ten billion. Only choices that are legal at any size pass through here.
 *
 * A choice is a pure function of the seed, its kind and its site, so every iteration of adaptive planning makes it
 * alike. The seed 0 leaves all to the sizes. */
#ifndef SC_COMPILER_CHOICES_H
#define SC_COMPILER_CHOICES_H

#include "base/map.h"
#include "logical.h"
#include "roles/common/conf/conf.h"

enum sc_choice {
    SC_CHOICE_REPLANNING,
    SC_CHOICE_ITERATIONS,
    SC_CHOICE_REUSE_STAGES,
    SC_CHOICE_REUSE_SUBPLAN,
    SC_CHOICE_RECURSION_JOBS,
    SC_CHOICE_SAMPLED_SORT,
    SC_CHOICE_LEAF,
    SC_CHOICE_PARTITIONS,
    SC_CHOICE_BUILD_SIDE,
    SC_CHOICE_BROADCAST,
    SC_CHOICE_DIVIDED_JOIN,
    SC_CHOICE_KEY_RANGES,
    SC_CHOICE_RUNTIME_FILTER,
    SC_CHOICE_NO_PARTIAL,
    SC_CHOICE_SHARED_SHUFFLE,
    SC_CHOICE_SHARED_SKEW,
    SC_CHOICE_MERGE_TREE,
    SC_CHOICE_EARLY_CUT,
    SC_CHOICE_EVEN_RANGES,
    SC_CHOICE_DIVISION,
    SC_CHOICE_TASKS,
    SC_CHOICE_COALESCING,
    SC_CHOICE_SKEW,
    SC_CHOICE_MERGED_OUTPUTS,
    SC_CHOICE_REWRITE,
};

/* The seed of one plan. It follows from the setting and the plan's shape, so that statements differ in their choices.
 */
uint64_t sc_choices_seed(const struct sc_conf *conf, const struct sc_logical *plan);

/* A number below n. The seed is not 0. */
static inline uint32_t sc_choose_below(uint64_t seed, enum sc_choice kind, uint64_t site, uint32_t n) {
    return (uint32_t)(sc_mix64(sc_mix64(seed + kind) + site) % n);
}

static inline bool sc_choose(uint64_t seed, enum sc_choice kind, uint64_t site, bool by_size) {
    return seed ? sc_choose_below(seed, kind, site, 2) : by_size;
}

#endif
