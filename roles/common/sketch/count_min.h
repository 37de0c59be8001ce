/* Count-min sketches (Cormode, Muthukrishnan, "An improved data stream summary", 2005), updated in the bytes that Spark gives: big-endian version 1,
 * the number of all values in 8 bytes, rows, columns, a factor for each row in 8 bytes, then the counts row by row in 8 bytes. */
#ifndef SC_EXPR_COUNT_MIN_H
#define SC_EXPR_COUNT_MIN_H

#include "heap.h"

struct sc_count_min {
    unsigned char *p; /* in the heap given */
    uint32_t n;
};

/* Bytes that such a sketch takes; 0: too many. 0 < error, 0 < confidence < 1. */
uint32_t sc_count_min_size(double error, double confidence);
struct sc_error *sc_count_min_init(struct sc_count_min *s, double error, double confidence, int64_t seed, struct sc_agg_heap *heap);
void sc_count_min_add(struct sc_count_min *s, int64_t v);
void sc_count_min_add_bytes(struct sc_count_min *s, struct sc_str v);
/* False: the other one has another form. */
bool sc_count_min_merge(struct sc_count_min *s, struct sc_str other);

#endif
