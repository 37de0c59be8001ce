/* Validation and repair of whole buffers of UTF-8. chars.h has the functions for single characters. */
#ifndef SC_VALUE_UTF8_H
#define SC_VALUE_UTF8_H

#include "base/buf.h"
#include "base/error.h"

#define SC_UTF8_REPLACEMENT "\xef\xbf\xbd"

bool sc_utf8_is_valid(struct sc_str s);
/* Length of the character at p < end, or minus the number of bytes that Java's decoder replaces by one U+FFFD. */
int sc_utf8_step(const char *p, const char *end);
/* How many bytes at the end of s, at most 3, begin a character that is not complete. */
size_t sc_utf8_incomplete_tail(struct sc_str s);
/* Appends s with U+FFFD for each invalid sequence. */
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
    uint64_t all = 0;
    if (s.n >= 8)
        memcpy(&all, s.p + s.n - 8, 8);
    for (size_t k = 0; k + 8 < s.n; k += 8) {
        uint64_t word;
        memcpy(&word, s.p + k, 8);
        all |= word;
    }
    for (size_t k = 0; s.n < 8 && k < s.n; k++)
        all |= (unsigned char)s.p[k];
    return !(all & UINT64_C(0x8080808080808080));
}

#endif
