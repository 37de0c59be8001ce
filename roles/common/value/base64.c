#include "base64.h"

static const char alphabet64[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/", alphabet32[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";

/* Digits of `bits` bits, of which `group` make whole bytes. `padded`: the last group is filled up with =. */
static inline __attribute__((always_inline)) void put_base(struct sc_buf *b, struct sc_str s, const char *alphabet, unsigned bits, unsigned group, bool padded) {
    const size_t bytes = bits * group / 8, groups = (s.n + bytes - 1) / bytes, digits = (s.n * 8 + bits - 1) / bits;
    char *to = (char *)sc_buf_reserve(b, groups * group);
    if (!to) return;
    for (size_t g = 0; g < groups; g++) {
        uint64_t all = 0;
        if (s.n >= 8) { /* the last words overlap */
            const size_t at = SC_MIN(g * bytes, s.n - 8);
            memcpy(&all, s.p + at, 8);
            all = __builtin_bswap64(all) << 8 * (g * bytes - at) >> (64 - 8 * bytes);
        }
        for (size_t k = 0; s.n < 8 && k < bytes; k++) all = all << 8 | (g * bytes + k < s.n ? (unsigned char)s.p[g * bytes + k] : 0);
#pragma GCC unroll 8
        for (unsigned k = 0; k < group; k++) to[g * group + k] = alphabet[all >> (group - 1 - k) * bits & ((1u << bits) - 1)];
    }
    for (size_t k = digits; k < groups * group; k++) to[k] = '=';
    b->n += padded ? groups * group : digits;
}

void sc_put_base64(struct sc_buf *b, struct sc_str s, bool padded) { put_base(b, s, alphabet64, 6, 4, padded); }
void sc_put_base32(struct sc_buf *b, struct sc_str s) { put_base(b, s, alphabet32, 5, 8, true); }

#define DIGIT(x) ((x) >= 'A' && (x) <= 'Z' ? (x) - 'A' : (x) >= 'a' && (x) <= 'z' ? (x) - 'a' + 26 : (x) >= '0' && (x) <= '9' ? (x) - '0' + 52 : (x) == '+' ? 62 : (x) == '/' ? 63 : -1)
#define DIGITS_4(x) DIGIT(x), DIGIT((x) + 1), DIGIT((x) + 2), DIGIT((x) + 3)
#define DIGITS_16(x) DIGITS_4(x), DIGITS_4((x) + 4), DIGITS_4((x) + 8), DIGITS_4((x) + 12)
#define DIGITS_64(x) DIGITS_16(x), DIGITS_16((x) + 16), DIGITS_16((x) + 32), DIGITS_16((x) + 48)
static const int16_t digits64[256] = {DIGITS_64(0), DIGITS_64(64), DIGITS_64(128), DIGITS_64(192)};

int sc_base64_digit(char x) { return digits64[(unsigned char)x]; }

size_t sc_base64_read_groups(struct sc_str s, struct sc_buf *b) {
    unsigned char *to = sc_buf_reserve(b, s.n / 4 * 3);
    size_t k = 0;
    for (; to && k + 4 <= s.n; k += 4) {
        uint32_t all = 0; /* -1 sets the highest bit wherever it stands */
        for (unsigned j = 0; j < 4; j++) all |= (uint32_t)sc_base64_digit(s.p[k + j]) << (18 - 6 * j);
        if (all >> 31) break;
        *to++ = (unsigned char)(all >> 16);
        *to++ = (unsigned char)(all >> 8);
        *to++ = (unsigned char)all;
    }
    b->n += k / 4 * 3;
    return k;
}

bool sc_base64_read(struct sc_str s, char *to, size_t *ret_n) {
    uint32_t have = 0, bits = 0;
    *ret_n = 0;
    for (size_t i = 0; i < s.n; i++) {
        int v = sc_base64_digit(s.p[i]);
        if (v < 0) return false;
        have = have << 6 | (uint32_t)v;
        bits += 6;
        if (bits >= 8) to[(*ret_n)++] = (char)(have >> (bits -= 8));
    }
    return bits < 6;
}
