/* The sizes of a map output's partitions, in a bounded number of entries.
 *
 * If there are too many partitions, those of at least a threshold are exact and the others are sampled in proportion to
 * their size, each entry standing for the threshold. The estimates are unbiased, so their sums over many maps converge,
 * and their sum over adjacent partitions of one map is off by less than the threshold.
 *
 * Encoding: a varint threshold; then for each entry a varint, the partitions skipped times 2, plus 1 if a varint with
 * the exact size follows. */
#ifndef SC_SHUFFLE_SIZES_H
#define SC_SHUFFLE_SIZES_H

#include "base/buf.h"

/* Appends at most max_entries entries, exact ones if n <= max_entries; 0: any number. Maps must differ in `seed`. */
void sc_sizes_encode(struct sc_buf *out, const uint64_t *sizes, uint32_t n, uint32_t max_entries, uint64_t seed);

struct sc_sizes_reader {
    struct sc_reader r;
    uint64_t threshold;
    uint32_t next, n;
};

/* Borrows the bytes. Reading ends where they are malformed or name a partition from n on. */
struct sc_sizes_reader sc_sizes_read(struct sc_str encoded, uint32_t n);
/* The next entry, by rising partition. False: there is none. */
bool sc_sizes_next(struct sc_sizes_reader *r, uint32_t *ret_partition, uint64_t *ret_bytes);

#endif
