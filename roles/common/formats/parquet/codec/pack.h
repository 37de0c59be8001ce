/* Encodings as they are written: runs of levels and codes, and the delta encodings of Spark's second writer version. What they look
 * like is told in runs.h and encodings.c, which read them. Everything is appended to b, whose `failed` tells of lacking memory. */
#ifndef SC_PARQUET_PACK_H
#define SC_PARQUET_PACK_H

#include "base/buf.h"

/* Bits that hold every number up to v. */
static inline unsigned sc_pq_bits_for(uint32_t v) { return v ? 32u - (unsigned)__builtin_clz(v) : 0; }

/* v[0, n), each below 2^width, as runs and packed groups. */
void sc_pq_put_runs(struct sc_buf *b, const uint32_t *v, uint32_t n, unsigned width);
void sc_pq_put_levels(struct sc_buf *b, const uint8_t *v, uint32_t n, unsigned width);
/* DELTA_BINARY_PACKED of n plain integers of 4 or 8 bytes. */
void sc_pq_put_delta_ints(struct sc_buf *b, const void *plain, uint32_t n, uint32_t width);
/* DELTA_BYTE_ARRAY of n plain strings (`width` 0) or values of `width` bytes. */
void sc_pq_put_delta_bytes(struct sc_buf *b, const unsigned char *plain, uint32_t n, uint32_t width);

#endif
