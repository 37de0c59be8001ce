/* Binary floating point to decimal digits, as java.lang.Double.toString of the Javas that Spark runs on by default (up to 18) does it:
 * the free-format algorithm of Steele and White ("How to print floating-point numbers accurately", 1990) with half a unit in the last
 * place on both sides as the margin. Its answer always reads back equal, but is at times a digit longer than the shortest, and users
 * compare texts: 2^-44 is 5.6843418860808015E-14, and the float 123456789 is 1.23456792E8. */
#include "float_text.h"

#include <math.h>

#include "decimal.h"
#include "text.h"

enum { BIG_WORDS = 20 }; /* 1,280 bits: 5^324 times a mantissa, and 10^309 */

struct big {
    uint64_t w[BIG_WORDS];
    int n; /* words in use; the top one may be 0 */
};

static void big_mul(struct big *b, uint64_t by) {
    uint64_t carry = 0;
    for (int i = 0; i < b->n; i++) {
        sc_u128 p = (sc_u128)b->w[i] * by + carry;
        b->w[i] = (uint64_t)p;
        carry = (uint64_t)(p >> 64);
    }
    if (carry && b->n < BIG_WORDS) b->w[b->n++] = carry;
}

/* v × 5^five × 2^two */
static struct big big_of(uint64_t v, int five, int two) {
    struct big b = {.w = {v}, .n = 1};
    for (; five >= 27; five -= 27) big_mul(&b, UINT64_C(7450580596923828125));
    uint64_t p = 1;
    for (; five > 0; five--) p *= 5;
    big_mul(&b, p);
    for (; two >= 63; two -= 63) big_mul(&b, UINT64_C(1) << 63);
    big_mul(&b, UINT64_C(1) << two);
    return b;
}

static uint64_t big_word(const struct big *b, int i) { return i < b->n ? b->w[i] : 0; }

static int big_compare(const struct big *x, const struct big *y) {
    for (int i = SC_MAX(x->n, y->n) - 1; i >= 0; i--)
        if (big_word(x, i) != big_word(y, i)) return big_word(x, i) < big_word(y, i) ? -1 : 1;
    return 0;
}

static struct big big_add(const struct big *x, const struct big *y) {
    struct big r = {.n = SC_MIN(SC_MAX(x->n, y->n) + 1, BIG_WORDS)};
    uint64_t carry = 0;
    for (int i = 0; i < r.n; i++) {
        sc_u128 s = (sc_u128)big_word(x, i) + big_word(y, i) + carry;
        r.w[i] = (uint64_t)s;
        carry = (uint64_t)(s >> 64);
    }
    return r;
}

/* x -= y, which is not greater */
static void big_sub(struct big *x, const struct big *y) {
    uint64_t borrow = 0;
    for (int i = 0; i < x->n; i++) {
        sc_u128 d = (sc_u128)x->w[i] - big_word(y, i) - borrow;
        x->w[i] = (uint64_t)d;
        borrow = (uint64_t)(d >> 64) & 1;
    }
}

/* What is written is value ÷ unit, digit by digit; a digit is the last one when what remains is less than the margin. */
struct scaled {
    uint64_t bits;           /* the mantissa without its trailing zeros */
    int value2, value5;      /* value = bits × 2^value2 × 5^value5 */
    int unit2, unit5;        /* unit = 2^unit2 × 5^unit5 */
    int margin2, margin5;
    int exp;                 /* of the first digit; one too high when that one is 0 */
};

enum end { MORE = 0, LOW = 1, HIGH = 2 }; /* what remains is close to this digit, to the next one */

static bool takes_two_digits(int exp) { return exp < -3 || exp >= 8; } /* "1.0E8" */

/* The last digit goes up when the rest is closer to the next one; rest: -1 less than half a unit, 0 half of it, 1 more. */
static void round_last(struct sc_float_digits *r, int end, int rest) {
    bool odd = (r->d[r->n - 1] & 1) != 0;
    if (!(end & HIGH) || ((end & LOW) && (rest < 0 || (rest == 0 && !odd)))) return;
    int i = r->n - 1;
    while (i > 0 && r->d[i] == '9') r->d[i--] = '0';
    if (r->d[i] == '9') {
        r->d[0] = '1';
        r->exp++;
    } else {
        r->d[i]++;
    }
}

static uint64_t power5(int n) {
    return (uint64_t)(sc_pow10[n] >> n);
}

#define E15 UINT64_C(1000000000000000)

static void write_small(const struct scaled *s, struct sc_float_digits *r) {
    uint64_t b = (s->bits * power5(s->value5)) << s->value2, unit = power5(s->unit5) << s->unit2;
    uint64_t margin = power5(s->margin5) << s->margin2, ten = unit * 10;
    int end;
    bool first = true;
    if (margin < ten / E15) { /* fifteen digits by one division; if the last of them does not end it, none before has */
        const sc_u128 scaled = (sc_u128)b * (E15 / 10);
        const uint64_t q = (uint64_t)(scaled / unit), rest = 10 * ((uint64_t)scaled - q * unit), wider = margin * E15;
        if (rest >= wider && rest <= ten - wider && q >= E15 / 100 && q < E15) {
            r->n = (int)sc_text_i64(r->d, (int64_t)q);
            r->exp -= 15 - r->n;
            b = rest;
            margin = wider;
            first = false;
        }
    }
    do {
        uint64_t q = b / unit;
        b = 10 * (b % unit);
        margin *= 10; /* this, and the sum below, overflow in Java too: its digits then depend on it */
        end = (int64_t)margin <= 0 ? LOW | HIGH : (b < margin ? LOW : 0) | ((int64_t)(b + margin) > (int64_t)ten ? HIGH : 0);
        if (first && q == 0 && !(end & HIGH)) {
            r->exp--;
        } else {
            r->d[r->n++] = (char)('0' + q);
        }
        if (first && takes_two_digits(r->exp)) end = MORE;
        first = false;
    } while (end == MORE);
    round_last(r, end, b * 2 < ten ? -1 : b * 2 > ten);
}

static void write_big(const struct scaled *s, struct sc_float_digits *r) {
    struct big b = big_of(s->bits, s->value5, s->value2), unit = big_of(1, s->unit5, s->unit2);
    struct big margin = big_of(1, s->margin5, s->margin2), ten = unit;
    big_mul(&ten, 10);
    int end;
    bool first = true;
    do {
        int q = 0;
        for (; big_compare(&b, &unit) >= 0; q++) big_sub(&b, &unit);
        big_mul(&b, 10);
        big_mul(&margin, 10);
        struct big sum = big_add(&b, &margin);
        end = (big_compare(&b, &margin) < 0 ? LOW : 0) | (big_compare(&sum, &ten) >= 0 ? HIGH : 0);
        if (first && q == 0 && !(end & HIGH)) {
            r->exp--;
        } else {
            r->d[r->n++] = (char)('0' + q);
        }
        if (first && takes_two_digits(r->exp)) end = MORE;
        first = false;
    } while (end == MORE);
    big_mul(&b, 2);
    round_last(r, end, big_compare(&b, &ten));
}

/* Whole numbers below 2^63: all digits, but those that its precision does not carry are rounded away. */
static void write_whole(uint64_t v, int spare_bits, struct sc_float_digits *r) {
    int drop = spare_bits > 1 ? (int)(spare_bits * 0.30102999566398120) : 0; /* log10(2) */
    uint64_t p = 1;
    for (int i = 0; i < drop; i++) p *= 10;
    v = v / p + (drop && v % p >= p / 2);
    char d[20] = "";
    int n = 0;
    for (; v; v /= 10) d[n++] = (char)('0' + v % 10);
    r->exp = drop + n - 1;
    int zeros = 0;
    while (d[zeros] == '0') zeros++;
    while (n > zeros) r->d[r->n++] = d[--n];
}

/* Bits that 5^n has, as the choice between the two ways above counts them. */
static int bits_of_power5(int n) { return n == 0 ? 0 : n < 27 ? (int)(n * 2.321928094887362) + 1 : 3 * n; }

struct sc_float_digits sc_float_digits(double v, bool is_float) {
    struct sc_float_digits r = {.n = 0};
    const bool is_subnormal = v < 0x1p-1022;
    uint64_t bits;
    memcpy(&bits, &(double){is_subnormal ? v * 0x1p54 : v}, sizeof bits);
    const int exp = (int)(bits >> 52) - 1023 - (is_subnormal ? 54 : 0);
    bits = (bits & ((UINT64_C(1) << 52) - 1)) | UINT64_C(1) << 52;
    int least = is_float ? -126 : -1022, precision = (is_float ? 24 : 53) - SC_MAX(0, least - exp);
    int zeros = __builtin_ctzll(bits), used = 53 - zeros, fraction = SC_MAX(0, used - exp - 1);
    if (exp >= -21 && exp <= 62 && fraction == 0) {
        write_whole(exp >= 52 ? bits << (exp - 52) : bits >> (52 - exp), exp - precision - 1, &r);
        return r;
    }
    double part = (double)(int64_t)bits * 0x1p-52; /* 1 to 2 */
    r.exp = (int)floor((part - 1.5) * 0.289529654 + 0.176091259 + exp * 0.301029995663981);
    struct scaled s = {.bits = bits >> zeros, .value5 = SC_MAX(0, -r.exp), .unit5 = SC_MAX(0, r.exp)};
    s.margin5 = s.value5;
    s.value2 = s.value5 + fraction + exp - (used - 1);
    s.unit2 = s.unit5 + fraction;
    s.margin2 = s.value5 + fraction + exp - precision - (used == 1); /* the gap below a power of two is half the one above */
    int common = SC_MIN(SC_MIN(s.value2, s.unit2), s.margin2);
    s.value2 -= common;
    s.unit2 -= common;
    s.margin2 -= common;
    int value_bits = used + s.value2 + bits_of_power5(s.value5), ten_bits = s.unit2 + 1 + bits_of_power5(s.unit5 + 1);
    if (value_bits < 64 && ten_bits < 64) {
        write_small(&s, &r);
    } else {
        write_big(&s, &r);
    }
    return r;
}
