#include "bloom.h"

#include <math.h>

/* Share of absent values that pass: in every word the bit asked for has to be set. */
static double false_rate(const uint32_t *words, uint32_t blocks) {
    double sum = 0;
    for (uint32_t b = 0; b < blocks; b++) {
        double pass = 1;
        for (unsigned i = 0; i < 8; i++) pass *= __builtin_popcount(words[(size_t)b * 8 + i]) / 32.0;
        sum += pass;
    }
    return sum / blocks;
}

uint32_t sc_pq_bloom_shrink(uint32_t *words, uint32_t blocks, double fpp) {
    /* a bit that is set with chance p is so with 1 - (1 - p)^2 after halving, and there are eight of them */
    while (blocks > 1) {
        double p = pow(false_rate(words, blocks), 1.0 / 8), next = 1 - (1 - p) * (1 - p);
        if (pow(next, 8) > fpp) break;
        blocks /= 2;
        for (uint32_t b = 0; b < blocks; b++)
            for (unsigned i = 0; i < 8; i++) words[(size_t)b * 8 + i] = words[(size_t)b * 16 + i] | words[(size_t)b * 16 + 8 + i];
    }
    return blocks;
}
