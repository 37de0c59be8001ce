/* Private: Spark's generator, so that the same seed gives the same numbers: Marsaglia's xorshift ("Xorshift RNGs", 2003) under the rules
 * of java.util.Random. */
#ifndef SC_EXPR_RANDOM_H
#define SC_EXPR_RANDOM_H

#include "jvm_random.h"
#include "roles/common/expr/eval/kernel.h"

struct sc_random {
    uint64_t state;
    int64_t seed;
    struct sc_commons_random commons; /* seeded when the first number is drawn from it: .next is NULL until then */
    bool has_next;
    double next; /* normal numbers come in pairs */
    uint64_t rows; /* given out in this part */
};

static inline int32_t sc_xorshift_bits(uint64_t *state, unsigned bits) {
    *state ^= *state << 21;
    *state ^= *state >> 35;
    *state ^= *state << 4;
    return (int32_t)(*state & ((UINT64_C(1) << bits) - 1));
}

void sc_random_seed(struct sc_random *r, int64_t seed);
int32_t sc_random_bits(struct sc_random *r, unsigned bits); /* 1 … 32 */
double sc_random_double(struct sc_random *r);               /* [0, 1) */

/* uuid and shuffle draw from another one: MT19937 (Matsumoto and Nishimura, 1998), seeded as Apache Commons Math does. */
uint32_t sc_random_twist(struct sc_random *r);                /* 32 bits */
uint32_t sc_random_below(struct sc_random *r, uint32_t n);    /* 0 … n - 1, n at most INT32_MAX */

/* The generator of this call, seeded by argument `seed` (null counts as 0) and the number of the part that the rows belong to. */
struct sc_error *sc_call_random(struct sc_call *c, uint32_t seed, struct sc_random **ret);

#endif
