#include "base64.h"

static const char alphabet64[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/", alphabet32[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";

/* Digits of `bits` bits; filled up with = to whole groups. */
static void put_base(struct sc_buf *b, struct sc_str s, const char *alphabet, unsigned bits, size_t group) {
    uint32_t have = 0, n = 0;
    size_t digits = 0;
    for (size_t k = 0; k < s.n; k++) {
        have = have << 8 | (unsigned char)s.p[k];
        for (n += 8; n >= bits; n -= bits, digits++) sc_put_u8(b, (uint8_t)alphabet[have >> (n - bits) & ((1u << bits) - 1)]);
        have &= (1u << n) - 1;
    }
    if (n) sc_put_u8(b, (uint8_t)alphabet[have << (bits - n) & ((1u << bits) - 1)]), digits++;
    while (digits++ % group) sc_put_u8(b, '=');
}

void sc_put_base64(struct sc_buf *b, struct sc_str s, bool padded) { put_base(b, s, alphabet64, 6, padded ? 4 : 1); }
void sc_put_base32(struct sc_buf *b, struct sc_str s) { put_base(b, s, alphabet32, 5, 8); }

int sc_base64_digit(char x) {
    return x >= 'A' && x <= 'Z' ? x - 'A' : x >= 'a' && x <= 'z' ? x - 'a' + 26 : x >= '0' && x <= '9' ? x - '0' + 52 : x == '+' ? 62 : x == '/' ? 63 : -1;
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
