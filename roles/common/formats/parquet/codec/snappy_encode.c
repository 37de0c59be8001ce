/* Greedy matching through a table of the places where four bytes were seen last, in blocks of 64 KiB, so that every offset fits two
 * bytes. Where nothing matches, steps grow: bytes that do not compress are passed over quickly. Format: snappy.c. */
#include <string.h>

#include "snappy.h"

#define BLOCK ((size_t)1 << 16)
#define TABLE_BITS 14
#define MARGIN 15 /* bytes at a block's end that are not searched: whole words are compared */

static inline uint32_t load32(const unsigned char *p) {
    uint32_t w;
    memcpy(&w, p, 4);
    return w;
}

static inline uint32_t slot(uint32_t w) { return (w * 0x1e35a7bdu) >> (32 - TABLE_BITS); }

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

static unsigned char *put_copy_of(unsigned char *to, size_t offset, size_t n) {
    if (n >= 4 && n < 12 && offset < 2048) {
        *to++ = (unsigned char)(1 | (n - 4) << 2 | (offset >> 8) << 5);
        *to++ = (unsigned char)offset;
    } else {
        *to++ = (unsigned char)(2 | (n - 1) << 2);
        *to++ = (unsigned char)offset;
        *to++ = (unsigned char)(offset >> 8);
    }
    return to;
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

static unsigned char *encode_block(const unsigned char *from, size_t n, unsigned char *to, uint16_t *table) {
    const unsigned char *ip = from, *literal = from, *end = from + n, *last = n > MARGIN ? end - MARGIN : from;
    memset(table, 0, sizeof *table << TABLE_BITS);
    for (uint32_t skip = 32; ip < last;) {
        uint32_t w = load32(ip), s = slot(w);
        const unsigned char *seen = from + table[s];
        table[s] = (uint16_t)(ip - from);
        if (seen >= ip || load32(seen) != w) {
            ip += skip++ >> 5;
            continue;
        }
        if (ip > literal) to = put_literal(to, literal, (size_t)(ip - literal));
        size_t len = 4 + match_length(seen + 4, ip + 4, end);
        to = put_copy(to, (size_t)(ip - seen), len);
        ip += len;
        literal = ip;
        skip = 32;
        if (ip < last) table[slot(load32(ip - 1))] = (uint16_t)(ip - 1 - from);
    }
    return literal < end ? put_literal(to, literal, (size_t)(end - literal)) : to;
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
