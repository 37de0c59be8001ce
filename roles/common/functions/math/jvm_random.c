#include "jvm_random.h"

#include <math.h>

#include "random.h"

/* The linear congruential generator that the documentation of java.util.Random specifies. */
#define MULTIPLIER UINT64_C(0x5DEECE66D)
#define INCREMENT 11u
#define STATE_BITS 48u
#define STATE_MASK ((UINT64_C(1) << STATE_BITS) - 1)

struct sc_jvm_random sc_java_random(int64_t seed) {
    return (struct sc_jvm_random){.state = ((uint64_t)seed ^ MULTIPLIER) & STATE_MASK};
}

struct sc_jvm_random sc_xorshift_random(int64_t seed) {
    struct sc_random seeded;
    sc_random_seed(&seeded, seed);
    return (struct sc_jvm_random){.state = seeded.state, .is_xorshift = true};
}

static int32_t next_bits(struct sc_jvm_random *r, unsigned bits) {
    if (r->is_xorshift)
        return sc_xorshift_bits(&r->state, bits);
    r->state = (r->state * MULTIPLIER + INCREMENT) & STATE_MASK;
    return (int32_t)(uint32_t)(r->state >> (STATE_BITS - bits));
}

void sc_java_skip(struct sc_jvm_random *r, uint64_t n) {
    uint64_t multiplier = MULTIPLIER;
    uint64_t increment = INCREMENT;
    for (; n; n >>= 1) {
        if (n & 1)
            r->state = (r->state * multiplier + increment) & STATE_MASK;
        increment *= multiplier + 1;
        multiplier *= multiplier;
    }
}

int32_t sc_jvm_next_int(struct sc_jvm_random *r) {
    return next_bits(r, 32);
}

int32_t sc_jvm_next_below(struct sc_jvm_random *r, int32_t bound) {
    int64_t bits = next_bits(r, 31);
    if (!(bound & (bound - 1)))
        return (int32_t)(bound * bits >> 31);
    while (bits - bits % bound + bound - 1 > INT32_MAX)
        bits = next_bits(r, 31);
    return (int32_t)(bits % bound);
}

int64_t sc_jvm_next_long(struct sc_jvm_random *r) {
    const uint64_t high = (uint64_t)(int64_t)next_bits(r, 32) << 32;
    return (int64_t)(high + (uint64_t)(int64_t)next_bits(r, 32));
}

float sc_jvm_next_float(struct sc_jvm_random *r) {
    return (float)next_bits(r, 24) * 0x1.0p-24F;
}

double sc_jvm_next_double(struct sc_jvm_random *r) {
    const int64_t high = (int64_t)next_bits(r, 26) << 27;
    return (double)(high + next_bits(r, 27)) * 0x1.0p-53;
}

/* Marsaglia's polar method. */
double sc_jvm_next_gaussian(struct sc_jvm_random *r) {
    r->has_gaussian = !r->has_gaussian;
    while (r->has_gaussian) {
        const double x = 2 * sc_jvm_next_double(r) - 1;
        const double y = 2 * sc_jvm_next_double(r) - 1;
        const double s = x * x + y * y;
        if (s >= 1 || s == 0)
            continue;
        const double factor = sqrt(-2 * log(s) / s);
        r->gaussian = y * factor;
        return x * factor;
    }
    return r->gaussian;
}
