/* Recycled memory for pages: grows, never shrinks, and has SC_PQ_SLACK readable bytes behind what was asked for. */
#ifndef SC_PARQUET_BUFFER_H
#define SC_PARQUET_BUFFER_H

#include <stdlib.h>

#include "base/check.h"
#include "base/recycle.h"
#include "unpack.h"

struct sc_pq_buf {
    unsigned char *p; /* aligned to 64 */
    size_t cap;       /* without the slack */
};

/* Room for n bytes; what was there is lost when it has to grow. False when memory is exhausted. */
static inline bool sc_pq_buf_reserve(struct sc_pq_buf *b, size_t n) {
    if (n <= b->cap && b->p) return true;
    size_t size;
    if (!sc_size_add(n, n / 4 + SC_PQ_SLACK + 4096, &size)) return false;
    size = size & ~(size_t)4095;
    sc_recycle_free(b->p, b->cap + SC_PQ_SLACK);
    b->p = sc_recycle_alloc_aligned(size);
    b->cap = b->p ? size - SC_PQ_SLACK : 0;
    if (b->p) __builtin_memset(b->p + b->cap, 0, SC_PQ_SLACK);
    return b->p != NULL;
}

static inline void sc_pq_buf_free(struct sc_pq_buf *b) {
    sc_recycle_free(b->p, b->cap + SC_PQ_SLACK);
    *b = (struct sc_pq_buf){0};
}

#endif
