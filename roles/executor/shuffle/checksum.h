/* A checksum of map output, by which the driver learns whether a rerun has returned the same rows. */
#ifndef SC_EXECUTOR_SHUFFLE_CHECKSUM_H
#define SC_EXECUTOR_SHUFFLE_CHECKSUM_H

#include "roles/executor/memory/rows.h"

/* The sum of a hash of each row's exact values and its partition, so neither the order of rows nor the bounds of
 * batches matter. `scratch` has n entries. */
uint64_t sc_shuffle_checksum(const struct sc_layout *layout, unsigned char *const *rows, const uint32_t *partitions,
                             uint32_t n, uint64_t *scratch);

#endif
