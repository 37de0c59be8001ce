/* A checksum of map output, by which the driver learns whether a rerun has returned the same rows. */
#ifndef SC_EXECUTOR_SHUFFLE_CHECKSUM_H
#define SC_EXECUTOR_SHUFFLE_CHECKSUM_H

#include "chunk.h"

/* The sum of a hash of each row's exact values and its partition, so neither the order of rows nor the bounds of
 * batches matter. It covers the rows of an unsorted chunk from `from` on, for which `scratch` has room. */
uint64_t sc_shuffle_checksum(const struct sc_shuffle_chunk *c, uint32_t from, uint64_t *scratch);

#endif
