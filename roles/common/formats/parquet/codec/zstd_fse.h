/* The three tables of finite state entropy that code the sequences of a Zstandard block (RFC 8878, 3.1.1.3.2 and 4.1).
 * Nothing here allocates. */
#ifndef SC_PARQUET_ZSTD_FSE_H
#define SC_PARQUET_ZSTD_FSE_H

#include <string.h>

#include "base/attr.h"

#define SC_FSE_STATES_MAX 512u
/* A short sequence has lengths of at most so many bytes, and a state's `short_bits` add up to at most so many bits. */
#define SC_FSE_SHORT_BYTES 16u
#define SC_FSE_SHORT_BITS 56u

enum sc_fse_field { SC_FSE_LITERALS, SC_FSE_OFFSET, SC_FSE_MATCH, SC_FSE_FIELDS };

/* A state stands for `value` plus the next `value_bits` of the stream; the next state is `next` plus the next
 * `next_bits`. The arrays are apart, and as wide as they are, so that each use is an operand of one instruction. */
struct sc_fse_table {
    uint32_t value[SC_FSE_STATES_MAX], next[SC_FSE_STATES_MAX];
    uint32_t short_bits[SC_FSE_STATES_MAX]; /* value_bits + next_bits; above SC_FSE_SHORT_BITS for a long length */
    uint8_t value_bits[SC_FSE_STATES_MAX], next_bits[SC_FSE_STATES_MAX];
    uint8_t log; /* of the number of states */
};

/* Reads the modes and the descriptions at `p`. With `first`, no table may be kept from the block before. Returns what
 * follows them, which is before `end`, or NULL if they are invalid. Eight readable bytes must follow `end`. */
const unsigned char *sc_fse_read_tables(struct sc_fse_table tables[SC_FSE_FIELDS], bool first, const unsigned char *p,
                                        const unsigned char *end);

/* The n bits, at most 32, from bit `at` on. Reads eight bytes. */
static inline uint32_t sc_fse_bits(const unsigned char *p, size_t at, size_t n) {
    uint64_t w;
    memcpy(&w, p + at / 8, sizeof w);
    return (uint32_t)(w >> at % 8 & (((uint64_t)1 << n) - 1));
}

#endif
