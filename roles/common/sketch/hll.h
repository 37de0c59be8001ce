/* HyperLogLog sketches as Apache DataSketches has them: up to 8 values as a list, then a hash table of coupons, then a register for each of
 * 2^lg_k parts. They are updated in the bytes that the library writes (its updatable form with registers of 8 bits; hll.c). */
#ifndef SC_EXPR_HLL_H
#define SC_EXPR_HLL_H

#include "heap.h"

struct sc_hll {
    unsigned char *p; /* in the heap given */
    uint32_t n;
};
#define SC_HLL_LG 12
#define SC_HLL_LG_MIN 4
#define SC_HLL_LG_MAX 21

struct sc_error *sc_hll_init(struct sc_hll *s, unsigned lg_k, struct sc_agg_heap *heap);
/* Counts a value by its bytes. */
struct sc_error *sc_hll_add(struct sc_hll *s, const void *p, size_t n, struct sc_agg_heap *heap);
/* Are these the bytes of such a sketch? The others rely on it. */
bool sc_hll_check(struct sc_str s);
static inline unsigned sc_hll_lg(struct sc_str s) { return (unsigned char)s.p[3]; }
/* Adds what `other` has seen; a sketch with fewer registers leaves s with as many. */
struct sc_error *sc_hll_merge(struct sc_hll *s, struct sc_str other, struct sc_agg_heap *heap);
double sc_hll_estimate(struct sc_str s);

#endif
