/* The random sequences of the JVM and of Spark, for results that must follow from a seed as they do there. Where that
 * does not matter, base/rand.h is better. One thread at a time. */
#ifndef SC_JVM_RANDOM_H
#define SC_JVM_RANDOM_H

#include <stdbool.h>
#include <stdint.h>

struct sc_jvm_random {
    uint64_t state;
    bool is_xorshift, has_gaussian;
    double gaussian;
};

struct sc_jvm_random sc_java_random(int64_t seed);     /* java.util.Random and scala.util.Random */
struct sc_jvm_random sc_xorshift_random(int64_t seed); /* Spark's XORShiftRandom */

void sc_java_skip(struct sc_jvm_random *r, uint64_t n); /* as n calls of sc_jvm_next_int on a java.util.Random */
int32_t sc_jvm_next_int(struct sc_jvm_random *r);
int32_t sc_jvm_next_below(struct sc_jvm_random *r, int32_t bound); /* bound > 0 */
int64_t sc_jvm_next_long(struct sc_jvm_random *r);
float sc_jvm_next_float(struct sc_jvm_random *r);
double sc_jvm_next_double(struct sc_jvm_random *r);
double sc_jvm_next_gaussian(struct sc_jvm_random *r);

/* The generators of Apache Commons Math, seeded as there. */
#define SC_COMMONS_RANDOM_WORDS 624u
#define SC_POISSON_MEAN_MAX 10000.0

struct sc_commons_random {
    uint32_t (*next)(struct sc_commons_random *g);
    uint32_t v[SC_COMMONS_RANDOM_WORDS], at;
    bool has_gaussian;
    double gaussian;
};

void sc_commons_seed_well(struct sc_commons_random *g, uint64_t seed);    /* Well19937c */
void sc_commons_seed_twister(struct sc_commons_random *g, uint64_t seed); /* MersenneTwister */
double sc_commons_next_double(struct sc_commons_random *g);
double sc_commons_next_gaussian(struct sc_commons_random *g);
/* Takes time in proportion to the mean. From a mean of 40, Commons Math draws other numbers. */
uint32_t sc_commons_next_poisson(struct sc_commons_random *g, double mean);

#endif
