/* Snappy's raw format, decoded for the short copies and literals that column pages are made of: 1.5 to 4 times as fast on TPC-H's
 * pages as the library, whose results it gives (tests/unit compares them).
 * https://github.com/google/snappy/blob/main/format_description.txt */
#ifndef SC_PARQUET_SNAPPY_H
#define SC_PARQUET_SNAPPY_H

#include "base/attr.h"

/* False unless the n bytes at `from` stand for exactly `plain` bytes. SC_PQ_SLACK (unpack.h) readable bytes must follow `from`'s and as
 * many writable ones `to`'s. */
bool sc_snappy_decode(const unsigned char *from, size_t n, unsigned char *to, size_t plain);
/* The same without instructions that only some processors have. */
bool sc_snappy_decode_portable(const unsigned char *from, size_t n, unsigned char *to, size_t plain);

/* Most bytes that n may become. */
static inline size_t sc_snappy_bound(size_t n) { return 32 + n + n / 6; }
/* Compresses n (below 2^32) bytes to `to` and returns their new number. */
size_t sc_snappy_encode(const unsigned char *from, size_t n, unsigned char *to);

#endif
