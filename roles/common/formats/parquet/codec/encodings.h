/* The less common encodings. A page in one of them is rewritten to PLAIN when it is loaded, so that the rest of the reader
 * knows two kinds of pages only: plain values and codes of a dictionary.
 * https://github.com/apache/parquet-format/blob/master/Encodings.md */
#ifndef SC_PARQUET_ENCODINGS_H
#define SC_PARQUET_ENCODINGS_H

#include "base/buf.h"
#include "buffer.h"

/* Numbers of the specification's enum Encoding. */
enum sc_pq_encoding { SC_PQ_PLAIN = 0, SC_PQ_PLAIN_DICT = 2, SC_PQ_RLE = 3, SC_PQ_BIT_PACKED = 4, SC_PQ_DELTA_BINARY = 5,
                      SC_PQ_DELTA_LENGTH = 6, SC_PQ_DELTA_BYTES = 7, SC_PQ_RLE_DICT = 8, SC_PQ_SPLIT = 9 };

enum sc_pq_rewritten { SC_PQ_REWRITTEN, SC_PQ_DAMAGED, SC_PQ_NO_MEMORY, SC_PQ_NO_SUCH };

/* Writes the page's values to `to`, plain, and their size to ret_n. `width`: bytes of a plain value, 0 for BYTE_ARRAY; `ints`: the
 * type is INT32 or INT64. `most`: values that the page may have. SC_PQ_SLACK bytes must follow the n of `from`. */
enum sc_pq_rewritten sc_pq_rewrite(enum sc_pq_encoding e, const unsigned char *from, size_t n, uint32_t width, bool ints, uint32_t most,
                                   struct sc_pq_buf *to, size_t *ret_n);

#endif
