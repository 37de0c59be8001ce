/* Greedy matching through a table of the places where six bytes were seen last, in blocks of 64 KiB, so that every offset fits two
 * bytes. Where nothing matches, steps grow: bytes that do not compress are passed over quickly. Format: snappy.c. */
#include <string.h>

#include "snappy.h"

#define BLOCK ((size_t)1 << 16)
#define TABLE_BITS 14
#define SKIP_SHIFT 4
#define MARGIN 20 /* bytes at a block's end that are not searched: whole words are compared */

static inline uint32_t load32(const unsigned char *p) {
    uint32_t w;
    memcpy(&w, p, 4);
    return w;
}

static inline uint64_t load64(const unsigned char *p) {
    uint64_t w;
    memcpy(&w, p, 8);
    return w;
}

/* Of six bytes: shorter matches save little, and cost as much time as long ones. */
static inline uint32_t slot(uint64_t w) { return (uint32_t)(((w << 16) * UINT64_C(0x9e3779b97f4a7c15)) >> (64 - TABLE_BITS)); }

static unsigned char *put_literal(unsigned char *to, const unsigned char *from, size_t n) {
    size_t len = n - 1;
    if (len < 60) {
        *to++ = (unsigned char)(len << 2);
    } else if (len < 256) {
        *to++ = 60 << 2;
        *to++ = (unsigned char)len;
    } else { /* a block has no more than 65,536 */
        *to++ = 61 << 2;
        *to++ = (unsigned char)len;
        *to++ = (unsigned char)(len >> 8);
    }
    memcpy(to, from, n);
    return to + n;
}

static inline unsigned char *put_copy_of(unsigned char *to, size_t offset, size_t n) {
    size_t is_short = (n - 4 < 8) & (offset < 2048), mask = -is_short; /* no branch could guess it */
    to[0] = (unsigned char)(((1 | (n - 4) << 2 | (offset >> 8) << 5) & mask) | ((2 | (n - 1) << 2) & ~mask));
    to[1] = (unsigned char)offset;
    to[2] = (unsigned char)(offset >> 8);
    return to + 3 - is_short;
}

static unsigned char *put_copy(unsigned char *to, size_t offset, size_t n) {
    while (n >= 68) {
        to = put_copy_of(to, offset, 64);
        n -= 64;
    }
    if (n > 64) { /* leaves at least 4, which take two bytes */
        to = put_copy_of(to, offset, 60);
        n -= 60;
    }
    return put_copy_of(to, offset, n);
}

/* How many bytes at a and b, which lies behind a, are alike; b ends at `end`. */
static size_t match_length(const unsigned char *a, const unsigned char *b, const unsigned char *end) {
    const unsigned char *from = b;
    while (end - b >= 8) {
        uint64_t x, y;
        memcpy(&x, a, 8);
        memcpy(&y, b, 8);
        if (x != y) return (size_t)(b - from) + (size_t)__builtin_ctzll(x ^ y) / 8;
        a += 8;
        b += 8;
    }
    while (b < end && *a == *b) a++, b++;
    return (size_t)(b - from);
}

/* The next place from *at on, below `last`, whose first four bytes stood *offset before it; false: there is none. The offset of the last
 * match is tried too, which is how columns of fixed width repeat. Two places of one word are looked up at a time. */
static inline bool find_match(const unsigned char *from, size_t last, uint16_t *table, size_t *at, size_t *offset) {
    for (size_t i = *at; i < last; i += 2 + ((i - *at) >> SKIP_SHIFT)) {
        uint64_t w = load64(from + i);
        uint32_t s0 = slot(w), s1 = slot(w >> 8);
        size_t seen0 = table[s0], seen1 = table[s1];
        table[s0] = (uint16_t)i;
        table[s1] = (uint16_t)(i + 1);
        if (load32(from + seen0) == (uint32_t)w) {
            *offset = i - seen0;
        } else if (load32(from + seen1) == (uint32_t)(w >> 8)) {
            *offset = ++i - seen1;
        } else if (load32(from + i + 1 - *offset) == (uint32_t)(w >> 8)) {
            i++;
        } else if (load32(from + i + 2 - *offset) == (uint32_t)(w >> 16)) {
            i += 2;
        } else {
            continue;
        }
        *at = i;
        return true;
    }
    return false;
}

static unsigned char *encode_block(const unsigned char *from, size_t n, unsigned char *to, uint16_t *table) {
    size_t done = 0, offset = 1;
    memset(table, 0, sizeof *table << TABLE_BITS);
    for (size_t at = 1; find_match(from, n > MARGIN ? n - MARGIN : 0, table, &at, &offset); at = done) {
        size_t end = at + 4 + match_length(from + at + 4 - offset, from + at + 4, from + n);
        while (at > done && at > offset && from[at - 1] == from[at - 1 - offset]) at--;
        if (at - done - 1 < 16) { /* the margin and the bound leave room for whole words */
            *to = (unsigned char)((at - done - 1) << 2);
            memcpy(to + 1, from + done, 16);
            to += 1 + at - done;
        } else if (at > done) {
            to = put_literal(to, from + done, at - done);
        }
        to = put_copy(to, offset, end - at);
        done = end;
    }
    return done < n ? put_literal(to, from + done, n - done) : to;
}

size_t sc_snappy_encode(const unsigned char *from, size_t n, unsigned char *to) {
    uint16_t table[1 << TABLE_BITS];
    unsigned char *start = to;
    size_t left = n;
    for (; left >= 128; left >>= 7) *to++ = (unsigned char)(left | 128);
    *to++ = (unsigned char)left;
    for (size_t at = 0; at < n; at += BLOCK) to = encode_block(from + at, n - at < BLOCK ? n - at : BLOCK, to, table);
    return (size_t)(to - start);
}
