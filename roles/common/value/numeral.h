/* Numbers as programs write them into files, read without a branch for each digit: -?D+(.D+)? of up to 18 characters behind the sign.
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
    w = (w * 10 + (w >> 8)) & UINT64_C(0x00ff00ff00ff00ff);
    w = (w * 100 + (w >> 16)) & UINT64_C(0x0000ffff0000ffff);
    ret->digits = (uint32_t)(w * 10000 + (w >> 32));
    return true;
}

SC_NUMERAL_INLINE bool sc_numeral_long_(const char *p, unsigned n, struct sc_numeral *ret) {
    ret->digits = ret->scale = 0;
    for (unsigned i = 0; i < n; i++) {
        unsigned d = (unsigned char)p[i] - (unsigned)'0';
        if (d <= 9) ret->digits = ret->digits * 10 + d;
        else if (p[i] == '.' && !ret->scale && i && i + 1 < n) ret->scale = n - 1 - i;
        else return false;
    }
    return true;
}

/* 8 bytes behind s must be readable. */
SC_NUMERAL_INLINE bool sc_numeral_read(struct sc_str s, struct sc_numeral *ret) {
    ret->minus = s.p[0] == '-';
    size_t n = s.n - ret->minus;
    if (SC_LIKELY(n - 1 < 8)) return sc_numeral_short_(s.p + ret->minus, (unsigned)n, ret);
    return n - 1 < 18 && sc_numeral_long_(s.p + ret->minus, (unsigned)n, ret);
}

/* As a value of the type, unless it would have to be rounded twice or does not fit. id is t's: loops have it as a constant. */
SC_NUMERAL_INLINE bool sc_numeral_store(const struct sc_numeral *x, enum sc_type_id id, const struct sc_type *t, void *to) {
    int64_t v = x->minus ? -(int64_t)x->digits : (int64_t)x->digits;
    switch (id) {
    case SC_T_BYTE: return !x->scale && !__builtin_add_overflow(v, 0, (int8_t *)to);
    case SC_T_SHORT: return !x->scale && !__builtin_add_overflow(v, 0, (int16_t *)to);
    case SC_T_INT: return !x->scale && !__builtin_add_overflow(v, 0, (int32_t *)to);
    case SC_T_LONG: *(int64_t *)to = v; return !x->scale;
    case SC_T_DOUBLE: /* both are exact, so it rounds once (Clinger 1990) */
        *(double *)to = (double)(int64_t)x->digits / (double)(int64_t)sc_pow10[x->scale] * (1 - 2 * x->minus);
        return x->digits <= (uint64_t)1 << 53;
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
