/* Numbers as programs write them into files, read without a branch for each digit: -?D+(.D+)? of up to 20 characters behind the sign.
 * False says only that the text is not of this kind: the parsers of text.h decide then. Where these answer, those answer the same. */
#ifndef SC_EXPR_NUMERAL_H
#define SC_EXPR_NUMERAL_H

#include "decimal.h"
#include "roles/common/column/vector.h"

struct sc_numeral {
    uint64_t digits; /* without the point */
    uint32_t scale;  /* how many of them are behind it */
    bool minus;
};

#define SC_NUMERAL_INLINE __attribute__((always_inline)) static inline
#define SC_EACH_BYTE(b) (UINT64_C(0x0101010101010101) * (b))

/* The number whose digits are the bytes of w, the lowest first. */
SC_NUMERAL_INLINE uint32_t sc_numeral_eight_(uint64_t w) {
    w = (w * 10 + (w >> 8)) & UINT64_C(0x00ff00ff00ff00ff);
    w = (w * 100 + (w >> 16)) & UINT64_C(0x0000ffff0000ffff);
    return (uint32_t)(w * 10000 + (w >> 32));
}

/* 1 to 8 characters, which are moved to the end of a word: zeros in front change nothing. */
SC_NUMERAL_INLINE bool sc_numeral_short_(const char *p, unsigned n, struct sc_numeral *ret) {
    uint64_t w;
    memcpy(&w, p, sizeof w);
    w = (w ^ SC_EACH_BYTE('0')) << (64 - 8 * n);
    uint64_t others = ((w + SC_EACH_BYTE(0x76)) | w) & SC_EACH_BYTE(0x80);
    ret->scale = 0;
    if (others) {
        ret->scale = 7 - (uint32_t)__builtin_ctzll(others) / 8;
        if (others & (others - 1) || !ret->scale || ret->scale + 1 == n || p[n - 1 - ret->scale] != '.') return false;
        w = (w & ((others >> 7) - 1)) << 8 | (w & (0 - (others << 1)));
    }
    ret->digits = sc_numeral_eight_(w);
    return true;
}

/* 9 to 20 characters: a word at a time, or as much of it as stands before the point or the end. */
static inline bool sc_numeral_long_(const char *p, unsigned n, struct sc_numeral *ret) {
    uint64_t digits = 0;
    uint32_t scale = 0;
    for (unsigned i = 0; i < n;) {
        uint64_t w;
        memcpy(&w, p + i, sizeof w);
        w ^= SC_EACH_BYTE('0');
        const uint64_t others = ((w + SC_EACH_BYTE(0x76)) | w) & SC_EACH_BYTE(0x80);
        const unsigned run = others ? (unsigned)__builtin_ctzll(others) / 8 : 8, k = SC_MIN(run, n - i);
        if (k)
            digits = digits * (uint64_t)sc_pow10[k] + sc_numeral_eight_(w << (64 - 8 * k));
        i += k;
        if (k == 8 || i == n)
            continue;
        if (p[i] != '.' || scale || !i || i + 1 == n)
            return false;
        scale = n - ++i;
    }
    ret->digits = digits;
    ret->scale = scale;
    return digits <= INT64_MAX && (n < 20 || scale);
}

/* 8 bytes behind s must be readable. */
SC_NUMERAL_INLINE bool sc_numeral_read(struct sc_str s, struct sc_numeral *ret) {
    ret->minus = s.p[0] == '-';
    size_t n = s.n - ret->minus;
    if (SC_LIKELY(n - 1 < 8)) return sc_numeral_short_(s.p + ret->minus, (unsigned)n, ret);
    return n - 1 < 20 && sc_numeral_long_(s.p + ret->minus, (unsigned)n, ret);
}

/* As a value of the type, unless it does not fit. id is t's: loops have it as a constant. */
SC_NUMERAL_INLINE bool sc_numeral_store(const struct sc_numeral *x, enum sc_type_id id, const struct sc_type *t, void *to) {
    int64_t v = x->minus ? -(int64_t)x->digits : (int64_t)x->digits;
    switch (id) {
    case SC_T_BYTE: return !x->scale && !__builtin_add_overflow(v, 0, (int8_t *)to);
    case SC_T_SHORT: return !x->scale && !__builtin_add_overflow(v, 0, (int16_t *)to);
    case SC_T_INT: return !x->scale && !__builtin_add_overflow(v, 0, (int32_t *)to);
    case SC_T_LONG: *(int64_t *)to = v; return !x->scale;
    case SC_T_DOUBLE:
        *(double *)to = sc_digits_to_f64(x->digits, x->scale) * (1 - 2 * x->minus);
        return true;
    case SC_T_DECIMAL: {
        uint32_t zeros = t->scale - x->scale;
        if (x->scale > t->scale || zeros > t->precision || (sc_i128)x->digits >= sc_pow10[t->precision - zeros]) return false;
        if (t->precision > 18) *(sc_i128 *)to = v * sc_pow10[zeros];
        else *(int64_t *)to = v * (int64_t)sc_pow10[zeros];
        return true;
    }
    default: return false;
    }
}

#endif
