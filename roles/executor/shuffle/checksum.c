/* The hashes of joins do not serve here: they make values collide that compare as equal, such as 'a' and 'A' under a
 * collation. */
#include "checksum.h"

#include <xxhash.h>

#include "base/map.h"

#define NULL_MARK 0x9e3779b97f4a7c15ULL

static uint64_t add_value(uint64_t hash, const struct sc_chunk_column *column, uint32_t row, size_t size) {
    const void *value = (const char *)column->values + row * size;
    uint64_t word = 0;
    if (column->has_null && !column->is_valid[row])
        return sc_mix64(sc_mix64(hash) + NULL_MARK);
    if (column->phys == SC_P_STR)
        return XXH3_64bits_withSeed(sc_strv_ptr(value), ((const struct sc_strv *)value)->n, hash);
    if (size == sizeof(uint64_t))
        memcpy(&word, value, sizeof(uint64_t));
    else if (size == sizeof(uint32_t))
        memcpy(&word, value, sizeof(uint32_t));
    else
        return XXH3_64bits_withSeed(value, size, hash);
    return sc_mix64(hash ^ word) + 1;
}

uint64_t sc_shuffle_checksum(const struct sc_shuffle_chunk *c, uint32_t from, uint64_t *scratch) {
    const uint32_t n = c->n - from;
    uint64_t sum = 0;
    for (uint32_t i = 0; i < n; i++)
        scratch[i] = sc_mix64(c->partitions[from + i] + NULL_MARK);
    for (const struct sc_chunk_column *column = c->cols; column < c->cols + c->n_cols; column++) {
        const size_t size = sc_phys_size((enum sc_phys)column->phys);
        for (uint32_t i = 0; i < n; i++)
            scratch[i] = add_value(scratch[i], column, from + i, size);
    }
    for (uint32_t i = 0; i < n; i++)
        sum += scratch[i];
    return sum;
}
