#include "choices.h"

#include "roles/common/conf/flag.h"

#define HASHED_NODES_MAX 64u

static uint64_t add_shape(uint64_t h, const struct sc_logical *n, uint32_t *budget) {
    --*budget;
    h = sc_mix64(h + n->op);
    for (uint32_t i = 0; i < n->n_out; i++)
        h = sc_mix64(h + sc_hash_bytes(n->out[i].name.p, n->out[i].name.n));
    for (uint32_t i = 0; i < n->n_children && *budget; i++)
        h = add_shape(h, n->children[i], budget);
    return h;
}

uint64_t sc_choices_seed(const struct sc_conf *conf, const struct sc_logical *plan) {
    const int64_t seed = sc_conf_size(conf, "spark.sparkc.testing.distributionSeed", 0);
    uint32_t budget = HASHED_NODES_MAX;
    return seed ? add_shape(sc_mix64((uint64_t)seed), plan, &budget) | 1 : 0;
}
