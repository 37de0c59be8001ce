/* Characters of UTF-8. Damaged text is read as Spark does: by the first byte of each character, never past the end. */
#ifndef SC_EXPR_CHARS_H
#define SC_EXPR_CHARS_H

#include "base/buf.h"
#include "base/utf8.h"

/* Bytes of the character at p < end. */
static inline size_t sc_char_bytes(const char *p, const char *end) {
    unsigned char b = (unsigned char)*p;
    size_t n = b < 0xc2 ? 1 : b < 0xe0 ? 2 : b < 0xf0 ? 3 : b < 0xf5 ? 4 : 1;
    return SC_MIN(n, (size_t)(end - p));
}

static inline size_t sc_chars_beyond_ascii(struct sc_str s) {
    const uint64_t ones = UINT64_C(0x0101010101010101);
    uint64_t announced = 0; /* continuation bytes of the next word */
    size_t n = 0, i = 0;
    for (uint64_t word; i + 8 <= s.n; i += 8) { /* as long as first bytes and continuation bytes agree */
        memcpy(&word, s.p + i, 8);
        const uint64_t high = word >> 7 & ones, two = high & word >> 6, three = two & word >> 5, four = three & word >> 4;
        if (!(high | announced)) {
            n += 8;
            continue;
        }
        if ((high ^ two) != (announced | two << 8 | three << 16 | four << 24)) break;
        announced = two >> 56 | three >> 48 | four >> 40;
        n += (high ^ two ^ ones) * ones >> 56;
    }
    n -= announced != 0; /* the last character again, from its first byte */
    while (announced && ((unsigned char)s.p[--i] & 0xc0) == 0x80) {}
    for (; i < s.n; n++) i += sc_char_bytes(s.p + i, s.p + s.n);
    return n;
}

static inline size_t sc_chars(struct sc_str s) { return sc_is_ascii(s) ? s.n : sc_chars_beyond_ascii(s); }

/* Bytes before character `at`, or s.n. */
static inline size_t sc_skip_chars(struct sc_str s, int64_t at) {
    size_t i = 0;
    if (at >= (int64_t)s.n) return s.n;
    if (at > 0 && sc_is_ascii((struct sc_str){s.p, (size_t)at})) return (size_t)at;
    while (at > 0 && i + 8 <= s.n) { /* eight ASCII characters at a time */
        uint64_t w;
        memcpy(&w, s.p + i, 8);
        if (w & UINT64_C(0x8080808080808080) || at < 8) break;
        i += 8;
        at -= 8;
    }
    for (; at > 0 && i < s.n; at--) i += sc_char_bytes(s.p + i, s.p + s.n);
    return i;
}

/* SQL's substring: position from 1, or from the end when negative; `bytes` counts bytes instead of characters. */
static inline struct sc_str sc_substring(struct sc_str s, int64_t pos, int64_t len, bool bytes) {
    int64_t from = pos > 0 ? pos - 1 : pos < 0 ? pos + (int64_t)(bytes ? s.n : sc_chars(s)) : 0, to = from + len;
    if (to <= from || to <= 0) return (struct sc_str){"", 0};
    if (from < 0) from = 0;
    size_t a = bytes ? SC_MIN((size_t)from, s.n) : sc_skip_chars(s, from);
    struct sc_str rest = {s.p + a, s.n - a};
    return (struct sc_str){rest.p, bytes ? SC_MIN((size_t)(to - from), rest.n) : sc_skip_chars(rest, to - from)};
}

/* Cuts the first character off s, which is not empty, and gives its code point; what is no UTF-8 gives U+FFFD. */
static inline uint32_t sc_next_char(struct sc_str *s) {
    const unsigned char *p = (const unsigned char *)s->p;
    size_t n = sc_char_bytes(s->p, s->p + s->n);
    static const unsigned char first[] = {0, 0x7f, 0x1f, 0x0f, 0x07};
    uint32_t c = p[0] & first[n];
    bool ok = n == 1 ? p[0] < 0x80 : true;
    for (size_t i = 1; i < n; i++) {
        ok &= (p[i] & 0xc0) == 0x80;
        c = c << 6 | (p[i] & 0x3f);
    }
    s->p += n;
    s->n -= n;
    return ok ? c : 0xfffd;
}

/* n bytes at `to` that repeat s, of at least one byte; returns their end. */
static inline char *sc_repeat(char *to, struct sc_str s, size_t n) {
    if (s.n == 1) return (char *)memset(to, s.p[0], n) + n;
    size_t have = SC_MIN(s.n, n);
    memcpy(to, s.p, have);
    for (size_t k; have < n; have += k) {
        k = SC_MIN(have, n - have);
        memcpy(to + have, to, k);
    }
    return to + n;
}

#endif
