/* WELL19937c (Panneton, L'Ecuyer and Matsumoto, 2006) and MT19937 (Matsumoto and Nishimura, 1998). */
#include <math.h>

#include "jvm_random.h"

#define WORDS SC_COMMONS_RANDOM_WORDS
#define TOP_BIT 0x80000000u
#define POISSON_STEP 40

static uint32_t next_well(struct sc_commons_random *g) {
    const uint32_t last = (g->at + WORDS - 1) % WORDS, before = (g->at + WORDS - 2) % WORDS;
    const uint32_t v0 = g->v[g->at], v1 = g->v[(g->at + 70) % WORDS];
    const uint32_t v2 = g->v[(g->at + 179) % WORDS], v3 = g->v[(g->at + 449) % WORDS];
    const uint32_t z0 = (g->v[last] & TOP_BIT) ^ (g->v[before] & ~TOP_BIT);
    const uint32_t z1 = v0 ^ v0 << 25 ^ v1 ^ v1 >> 27, z2 = v2 >> 9 ^ v3 ^ v3 >> 1, z3 = z1 ^ z2;
    uint32_t z = z0 ^ z1 ^ z1 << 9 ^ z2 ^ z2 << 21 ^ z3 ^ z3 >> 21;
    g->v[g->at] = z3;
    g->v[last] = z;
    g->v[before] &= TOP_BIT;
    g->at = last;
    z ^= z << 7 & 0xe46e1700u;
    return z ^ (z << 15 & 0x9b868000u);
}

void sc_commons_seed_well(struct sc_commons_random *g, uint64_t seed) {
    *g = (struct sc_commons_random){next_well, {(uint32_t)(seed >> 32), (uint32_t)seed}};
    for (uint32_t i = 2; i < WORDS; i++) {
        const int64_t word = (int32_t)g->v[i - 2];
        g->v[i] = 1812433253u * (uint32_t)(word ^ word >> 30) + i;
    }
}

static uint32_t next_twister(struct sc_commons_random *g) {
    const uint32_t after = (g->at + 1) % WORDS, joined = (g->v[g->at] & TOP_BIT) | (g->v[after] & ~TOP_BIT);
    uint32_t y = g->v[(g->at + 397) % WORDS] ^ joined >> 1 ^ (joined & 1 ? 0x9908b0dfu : 0);
    g->v[g->at] = y;
    g->at = after;
    y ^= y >> 11;
    y ^= y << 7 & 0x9d2c5680u;
    y ^= y << 15 & 0xefc60000u;
    return y ^ y >> 18;
}

void sc_commons_seed_twister(struct sc_commons_random *g, uint64_t seed) {
    const uint32_t key[] = {(uint32_t)(seed >> 32), (uint32_t)seed};
    *g = (struct sc_commons_random){next_twister, {19650218u}};
    for (uint32_t i = 1; i < WORDS; i++)
        g->v[i] = 1812433253u * (g->v[i - 1] ^ g->v[i - 1] >> 30) + i;
    for (uint32_t step = 0; step < 2 * WORDS - 1; step++) {
        const uint32_t i = 1 + step % (WORDS - 1), mixed = g->v[i - 1] ^ g->v[i - 1] >> 30;
        g->v[i] = step < WORDS ? (g->v[i] ^ mixed * 1664525u) + key[step % 2] + step % 2
                               : (g->v[i] ^ mixed * 1566083941u) - i;
        g->v[0] = g->v[WORDS - 1];
    }
    g->v[0] = TOP_BIT;
}

double sc_commons_next_double(struct sc_commons_random *g) {
    const uint64_t high = g->next(g) >> 6;
    return (double)(high << 26 | g->next(g) >> 6) * 0x1.0p-52;
}

double sc_commons_next_gaussian(struct sc_commons_random *g) {
    g->has_gaussian = !g->has_gaussian;
    if (!g->has_gaussian)
        return g->gaussian;
    const double angle = 2 * M_PI * sc_commons_next_double(g), radius = sqrt(-2 * log(sc_commons_next_double(g)));
    g->gaussian = radius * sin(angle);
    return radius * cos(angle);
}

/* Knuth's product of uniform numbers, in steps so that it does not underflow. */
uint32_t sc_commons_next_poisson(struct sc_commons_random *g, double mean) {
    uint32_t total = 0;
    for (uint32_t done = 0; done < mean; done += POISSON_STEP) {
        const double part = fmin(mean - done, POISSON_STEP);
        const double least = exp(-part);
        double product = 1;
        for (uint32_t n = 0; n < 1000 * part; n++, total++) {
            product *= sc_commons_next_double(g);
            if (product < least)
                break;
        }
    }
    return total;
}
