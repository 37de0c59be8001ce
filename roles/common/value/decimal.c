#include "decimal.h"

#include "text.h"

#define E18 ((sc_i128)1000000000000000000)
#define P(k) k, (k) * 10, (k) * 100, (k) * 1000, (k) * 10000, (k) * 100000, (k) * 1000000, (k) * 10000000, (k) * 100000000
const sc_i128 sc_pow10[SC_DECIMAL_MAX + 1] = {
    P((sc_i128)1), P((sc_i128)1000000000), P(E18), P(E18 * 1000000000), E18 * E18, E18 * E18 * 10, E18 * E18 * 100,
};
#undef P

/* Magnitudes of up to 256 bits: two 38-digit numbers multiplied have 76 digits, 253 bits. Little-endian. */
struct u256 {
    uint64_t w[4];
};

static struct u256 wide(sc_u128 v) { return (struct u256){{(uint64_t)v, (uint64_t)(v >> 64), 0, 0}}; }
static sc_u128 magnitude(sc_i128 v) { return v < 0 ? -(sc_u128)v : (sc_u128)v; }
static bool is_narrow(const struct u256 *a) { return !(a->w[2] | a->w[3]); }
static sc_u128 narrow(const struct u256 *a) { return (sc_u128)a->w[1] << 64 | a->w[0]; }

static int cmp256(const struct u256 *a, const struct u256 *b) {
    for (int i = 3; i >= 0; i--)
        if (a->w[i] != b->w[i]) return a->w[i] > b->w[i] ? 1 : -1;
    return 0;
}

/* Carry out of the top is returned. */
static bool add256(struct u256 *a, const struct u256 *b) {
    sc_u128 carry = 0;
    for (int i = 0; i < 4; i++) {
        carry += (sc_u128)a->w[i] + b->w[i];
        a->w[i] = (uint64_t)carry;
        carry >>= 64;
    }
    return carry != 0;
}

static void sub256(struct u256 *a, const struct u256 *b) { /* a >= b */
    uint64_t borrow = 0;
    for (int i = 0; i < 4; i++) {
        sc_u128 d = (sc_u128)a->w[i] - b->w[i] - borrow;
        a->w[i] = (uint64_t)d;
        borrow = (uint64_t)(d >> 64) & 1;
    }
}

static bool mul256(struct u256 *a, sc_u128 b) { /* false: more than 256 bits */
    uint64_t y[2] = {(uint64_t)b, (uint64_t)(b >> 64)}, r[6] = {0};
    for (int j = 0; j < 2; j++) {
        sc_u128 carry = 0;
        for (int i = 0; i < 4; i++) {
            carry += (sc_u128)a->w[i] * y[j] + r[i + j];
            r[i + j] = (uint64_t)carry;
            carry >>= 64;
        }
        r[4 + j] = (uint64_t)carry;
    }
    memcpy(a->w, r, sizeof a->w);
    return !(r[4] | r[5]);
}

static bool scale256(struct u256 *a, unsigned digits) { /* a *= 10^digits */
    for (; digits > SC_DECIMAL_MAX; digits -= SC_DECIMAL_MAX)
        if (!mul256(a, (sc_u128)sc_pow10[SC_DECIMAL_MAX])) return false;
    return mul256(a, (sc_u128)sc_pow10[digits]);
}

/* Knuth, The Art of Computer Programming 4.3.1, algorithm D, in digits of 32 bits. d is not 0. */
static void divmod256(struct u256 *n, const struct u256 *d, struct u256 *rem) {
    if (is_narrow(n) && is_narrow(d)) {
        sc_u128 x = narrow(n), y = narrow(d);
        *n = wide(x / y);
        *rem = wide(x % y);
        return;
    }
    uint32_t u[9] = {0}, v[8] = {0}, q[8] = {0};
    int m = 8, k = 8;
    for (int i = 0; i < 8; i++) {
        u[i] = (uint32_t)(n->w[i / 2] >> (i % 2 * 32));
        v[i] = (uint32_t)(d->w[i / 2] >> (i % 2 * 32));
    }
    while (k > 1 && !v[k - 1]) k--;
    while (m > 1 && !u[m - 1]) m--;
    if (k == 1) {
        uint64_t r = 0;
        for (int i = m - 1; i >= 0; i--) {
            r = r << 32 | u[i];
            q[i] = (uint32_t)(r / v[0]);
            r %= v[0];
        }
        *rem = wide(r);
    } else if (m < k) {
        *rem = *n;
    } else {
        int s = __builtin_clz(v[k - 1]);
        for (int i = k - 1; i > 0; i--) v[i] = (uint32_t)(((uint64_t)v[i] << 32 | v[i - 1]) << s >> 32);
        v[0] <<= s;
        u[m] = (uint32_t)((uint64_t)u[m - 1] << s >> 32);
        for (int i = m - 1; i > 0; i--) u[i] = (uint32_t)(((uint64_t)u[i] << 32 | u[i - 1]) << s >> 32);
        u[0] <<= s;
        for (int j = m - k; j >= 0; j--) {
            uint64_t top = (uint64_t)u[j + k] << 32 | u[j + k - 1], qhat = top / v[k - 1], rhat = top % v[k - 1];
            while (qhat >> 32 || qhat * v[k - 2] > (rhat << 32 | u[j + k - 2])) {
                qhat--;
                rhat += v[k - 1];
                if (rhat >> 32) break;
            }
            int64_t borrow = 0;
            for (int i = 0; i < k; i++) {
                uint64_t p = qhat * v[i];
                int64_t t = (int64_t)u[i + j] - borrow - (int64_t)(uint32_t)p;
                u[i + j] = (uint32_t)t;
                borrow = (int64_t)(p >> 32) - (t >> 32);
            }
            int64_t t = (int64_t)u[j + k] - borrow;
            u[j + k] = (uint32_t)t;
            q[j] = (uint32_t)qhat;
            if (t >= 0) continue;
            q[j]--;
            uint64_t carry = 0;
            for (int i = 0; i < k; i++) {
                carry += (uint64_t)u[i + j] + v[i];
                u[i + j] = (uint32_t)carry;
                carry >>= 32;
            }
            u[j + k] += (uint32_t)carry;
        }
        struct u256 r = {{0}};
        for (int i = 0; i < k; i++) {
            uint32_t w = (uint32_t)(((uint64_t)u[i + 1] << 32 | u[i]) >> s);
            r.w[i / 2] |= (uint64_t)w << (i % 2 * 32);
        }
        *rem = r;
    }
    for (int i = 0; i < 4; i++) n->w[i] = (uint64_t)q[2 * i + 1] << 32 | q[2 * i];
}

/* n / d, halves away from zero. */
static void div_half_up(struct u256 *n, const struct u256 *d) {
    struct u256 r, gap = *d, one = wide(1);
    divmod256(n, d, &r);
    sub256(&gap, &r);
    if (cmp256(&r, &gap) >= 0) add256(n, &one);
}

static bool give(const struct u256 *m, bool negative, unsigned precision, sc_i128 *ret) {
    if (!is_narrow(m) || narrow(m) >= (sc_u128)sc_pow10[precision]) return false;
    *ret = negative ? -(sc_i128)narrow(m) : (sc_i128)narrow(m);
    return true;
}

/* m has scale `from`. */
static bool give_scaled(struct u256 *m, bool negative, unsigned from, unsigned to, unsigned precision, sc_i128 *ret) {
    if (to > from && !scale256(m, to - from)) return false;
    while (from > to) { /* in one step wherever the power fits, so that it rounds once */
        unsigned drop = from - to;
        struct u256 p = wide(1);
        if (!scale256(&p, drop)) return false;
        div_half_up(m, &p);
        from = to;
    }
    return give(m, negative, precision, ret);
}

bool sc_decimal_add(sc_i128 a, unsigned sa, sc_i128 b, unsigned sb, unsigned precision, unsigned scale, sc_i128 *ret) {
    unsigned s = SC_MAX(sa, sb);
    sc_i128 x, y, sum;
    if (!__builtin_mul_overflow(a, sc_pow10[s - sa], &x) && !__builtin_mul_overflow(b, sc_pow10[s - sb], &y) &&
        !__builtin_add_overflow(x, y, &sum))
        return sc_decimal_rescale(sum, s, scale, precision, ret);
    struct u256 p = wide(magnitude(a)), q = wide(magnitude(b));
    if (!scale256(&p, s - sa) || !scale256(&q, s - sb)) return false;
    bool negative = a < 0;
    if ((a < 0) == (b < 0)) {
        if (add256(&p, &q)) return false;
    } else if (cmp256(&p, &q) >= 0) {
        sub256(&p, &q);
    } else {
        sub256(&q, &p);
        p = q;
        negative = b < 0;
    }
    return give_scaled(&p, negative, s, scale, precision, ret);
}

bool sc_decimal_mul(sc_i128 a, unsigned sa, sc_i128 b, unsigned sb, unsigned precision, unsigned scale, sc_i128 *ret) {
    sc_i128 r;
    if (!__builtin_mul_overflow(a, b, &r) && sa + sb >= scale && sa + sb - scale <= SC_DECIMAL_MAX)
        return sc_decimal_rescale(r, sa + sb, scale, precision, ret);
    struct u256 m = wide(magnitude(a));
    return mul256(&m, magnitude(b)) && give_scaled(&m, (a < 0) != (b < 0), sa + sb, scale, precision, ret);
}

bool sc_decimal_div(sc_i128 a, unsigned sa, sc_i128 b, unsigned sb, unsigned precision, unsigned scale, sc_i128 *ret) {
    struct u256 n = wide(magnitude(a)), d = wide(magnitude(b));
    /* When the dividend outgrows 256 bits the quotient has more than 38 digits, for the divisor has at most 38. */
    if (scale + sb >= sa ? !scale256(&n, scale + sb - sa) : !scale256(&d, sa - scale - sb)) return false;
    div_half_up(&n, &d);
    return give(&n, (a < 0) != (b < 0), precision, ret);
}

/* Both magnitudes in the greater scale: at most 76 digits. */
static void common(sc_i128 a, unsigned sa, sc_i128 b, unsigned sb, struct u256 *x, struct u256 *y) {
    *x = wide(magnitude(a));
    *y = wide(magnitude(b));
    (void)(sa < sb ? scale256(x, sb - sa) : scale256(y, sa - sb));
}

bool sc_decimal_idiv(sc_i128 a, unsigned sa, sc_i128 b, unsigned sb, int64_t *ret) {
    struct u256 x, y, r;
    common(a, sa, b, sb, &x, &y);
    divmod256(&x, &y, &r);
    bool negative = (a < 0) != (b < 0);
    if (!is_narrow(&x) || narrow(&x) > (sc_u128)INT64_MAX + negative) return false;
    *ret = (int64_t)(negative ? -(uint64_t)x.w[0] : (uint64_t)x.w[0]);
    return true;
}

bool sc_decimal_mod(sc_i128 a, unsigned sa, sc_i128 b, unsigned sb, unsigned precision, unsigned scale, sc_i128 *ret) {
    struct u256 x, y, r;
    common(a, sa, b, sb, &x, &y);
    divmod256(&x, &y, &r);
    return give_scaled(&r, a < 0, SC_MAX(sa, sb), scale, precision, ret);
}

int sc_decimal_compare(sc_i128 a, unsigned sa, sc_i128 b, unsigned sb) {
    if (sa == sb || (a < 0) != (b < 0)) return (a > b) - (a < b);
    struct u256 x, y;
    common(a, sa, b, sb, &x, &y);
    return a < 0 ? cmp256(&y, &x) : cmp256(&x, &y);
}

const double sc_pow10_f64[] = {1e0,  1e1,  1e2,  1e3,  1e4,  1e5,  1e6,  1e7,  1e8,  1e9,  1e10, 1e11,
                               1e12, 1e13, 1e14, 1e15, 1e16, 1e17, 1e18, 1e19, 1e20, 1e21, 1e22};

double sc_decimal_to_f64(sc_i128 v, unsigned scale) {
    if (v <= INT64_MAX && v >= -INT64_MAX && scale < SC_COUNTOF(sc_pow10_f64))
        return sc_digits_to_f64((uint64_t)(v < 0 ? -v : v), scale) * (v < 0 ? -1 : 1);
    char text[SC_TEXT_MAX];
    double d = 0;
    (void)sc_parse_f64((struct sc_str){text, sc_text_decimal(text, v, scale)}, &d); /* its own spelling: always valid */
    return d;
}

bool sc_decimal_from_f64(double v, unsigned precision, unsigned scale, sc_i128 *ret) {
    int64_t nearest;
    if (sc_decimal_nearest(v, scale, &nearest)) return sc_decimal_fits(*ret = nearest, precision);
    if (v >= -0x1p53 && v <= 0x1p53 && (double)(int64_t)v == v) return sc_decimal_rescale((int64_t)v, 0, scale, precision, ret);
    char text[SC_TEXT_MAX];
    bool overflow = false;
    return sc_parse_decimal((struct sc_str){text, sc_text_f64(text, v)}, precision, scale, ret, &overflow);
}
