/* Writes the portable format of Roaring bitmaps, since CRoaring aborts if memory is lacking while it builds one.
 * Any thread. https://github.com/RoaringBitmap/RoaringFormatSpec */
#ifndef SC_SNAPSHOT_ROARING_ENCODE_H
#define SC_SNAPSHOT_ROARING_ENCODE_H

#include "roles/common/formats/format.h"

/* Appends the bitmap of at most 2^32 bits. Lack of memory sets to->failed. */
void sc_roaring_encode(const uint64_t *bits, size_t n_words, struct sc_buf *to);

#endif
