/* Validating, repairing and encoding UTF-8 (RFC 3629). Any thread. */
#ifndef SC_BASE_UTF8_H
#define SC_BASE_UTF8_H

#include "base/buf.h"
#include "base/error.h"

#define SC_UTF8_REPLACEMENT "\xef\xbf\xbd"

/* Length of the character at p < end, or minus the number of bytes that Java's decoder replaces by one U+FFFD. */
static inline int sc_utf8_step(const char *p, const char *end) {
    const unsigned char lead = (unsigned char)p[0];
    if (lead < 0x80)
        return 1;
    if (lead < 0xc2 || lead > 0xf4 || end - p < 2)
        return -1;
    const unsigned char second = (unsigned char)p[1];
    if (second < (lead == 0xe0 ? 0xa0 : lead == 0xf0 ? 0x90 : 0x80) || second > (lead == 0xf4 ? 0x8f : 0xbf))
        return -1;
    if (lead < 0xe0)
        return 2;
    if (end - p < 3 || (p[2] & 0xc0) != 0x80)
        return -2;
    if (lead < 0xf0)
        return lead == 0xed && second > 0x9f ? -3 : 3; /* a surrogate */
    return end - p < 4 || (p[3] & 0xc0) != 0x80 ? -3 : 4;
}

/* Length of the character that s begins with; 0: it begins with none. */
static inline size_t sc_utf8_char(struct sc_str s) {
    const int n = s.n ? sc_utf8_step(s.p, s.p + s.n) : 0;
    return n > 0 ? (size_t)n : 0;
}

/* Writes a code point to `out`, which has room for 4 bytes, and returns its length. */
static inline size_t sc_utf8_encode(char *out, uint32_t c) {
    if (c < 0x80) {
        out[0] = (char)c;
        return 1;
    }
    const size_t n = c < 0x800 ? 2 : c < 0x10000 ? 3 : 4;
    for (size_t i = n - 1; i > 0; i--, c >>= 6)
        out[i] = (char)(0x80 | (c & 0x3f));
    out[0] = (char)((0xf00u >> n & 0xff) | c);
    return n;
}

/* Appends a code point. */
void sc_utf8_put(struct sc_buf *out, uint32_t c);

bool sc_utf8_is_valid(struct sc_str s);
/* How many bytes at the end of s, at most 3, begin a character that is not complete. */
size_t sc_utf8_incomplete_tail(struct sc_str s);
/* Appends s as Spark's make_valid_utf8 repairs it: like sc_utf8_repair, but with U+FFFD for each byte of a surrogate.
 */
void sc_utf8_make_valid(struct sc_buf *out, struct sc_str s);
/* Appends s with U+FFFD for each invalid sequence, as Java decodes it. */
void sc_utf8_repair(struct sc_buf *out, struct sc_str s);
/* The same for the contents of `b`, which may set b->failed. */
void sc_utf8_repair_buffer(struct sc_buf *b);
/* If *s is invalid, replaces it by a repaired copy in `a`. Fails only if out of memory. */
struct sc_error *sc_utf8_repair_string(struct sc_arena *a, struct sc_str *s);

/* Compares as Java's strings do, by UTF-16 units: supplementary characters precede U+E000 to U+FFFF. */
static inline int sc_utf16_compare(struct sc_str a, struct sc_str b) {
    size_t i = 0;
    while (i < a.n && i < b.n && a.p[i] == b.p[i])
        i++;
    if (i == a.n || i == b.n)
        return (a.n > b.n) - (a.n < b.n);
    const int x = (unsigned char)a.p[i];
    const int y = (unsigned char)b.p[i];
    return (x == 0xee || x == 0xef ? x + 0x100 : x) - (y == 0xee || y == 0xef ? y + 0x100 : y);
}

/* It reads whole words, of which the last overlaps the one before. */
static inline bool sc_is_ascii(struct sc_str s) {
    typedef uint64_t pair __attribute__((vector_size(16)));
    uint64_t all = 0;
    if (s.n >= 16) {
        pair both, next;
        memcpy(&both, s.p + s.n - 16, 16);
        for (size_t k = 0; k + 16 < s.n; k += 16) {
            memcpy(&next, s.p + k, 16);
            both |= next;
        }
        all = both[0] | both[1];
    } else if (s.n >= 4) {
        const size_t inner = s.n / 8 * 4;
        uint32_t words[4];
        memcpy(&words[0], s.p, 4);
        memcpy(&words[1], s.p + inner, 4);
        memcpy(&words[2], s.p + s.n - 4 - inner, 4);
        memcpy(&words[3], s.p + s.n - 4, 4);
        all = words[0] | words[1] | words[2] | words[3];
    } else if (s.n) {
        all = (unsigned char)(s.p[0] | s.p[s.n / 2] | s.p[s.n - 1]);
    }
    return !(all & UINT64_C(0x8080808080808080));
}

#endif
