/* The bytes, little-endian: 0 words before the data, 1 version 1, 2 family 7, 3 lg_k, 4 log2 of the places for coupons, 5 flags, 6 coupons of a list,
 * 7 mode, and 8 for registers of a byte. A list's coupons follow at 8, a table's at 12, behind their number. Registers follow at 40, behind
 * the running estimate, the sums of 2^-register for those under 32 and the rest, and how many are 0.
 * A coupon has 26 bits of a value's hash, which tell the register, and above them 1 + the leading zeros of its other half.
 *
 * The running estimate is that of historic inverse probability (Cohen, "All-distances sketches, revisited", 2015; Ting, "Streamed approximate
 * counting of distinct elements", 2014). It ends when registers are merged; then Ertl's counts
 * ("New cardinality estimation algorithms for HyperLogLog sketches", 2017, algorithm 6). */
#include <math.h>

#include "hll.h"
#include "theta.h"

enum { LG_K = 3, LG_PLACES, FLAGS, LIST_COUNT, MODE, TABLE_COUNT, HIP = 8, LOW_SUM = 16, HIGH_SUM = 24, ZEROS = 32, REGISTERS = 40 };
enum { LIST, TABLE, REGISTER, MODES = 3, BYTES = 8 };
enum { EMPTY = 4, COMPACT = 8, MERGED = 16 };
#define ADDRESS_BITS 26u
#define LIST_LG 3u
#define TABLE_LG 5u

static uint32_t word_at(const unsigned char *p) {
    uint32_t v;
    memcpy(&v, p, 4);
    return v;
}
static void put_word(unsigned char *p, uint32_t v) { memcpy(p, &v, 4); }
static double real_at(const unsigned char *p) {
    double v;
    memcpy(&v, p, 8);
    return v;
}
static void put_real(unsigned char *p, double v) { memcpy(p, &v, 8); }

static uint32_t head_of(unsigned mode) { return mode == LIST ? 8 : mode == TABLE ? 12 : REGISTERS; }
static unsigned mode_of(const unsigned char *p) { return p[MODE] & MODES; }
/* Places for coupons, and their number. */
static uint32_t places_of(const unsigned char *p) {
    if (p[FLAGS] & COMPACT) return mode_of(p) == LIST ? p[LIST_COUNT] : word_at(p + TABLE_COUNT);
    return 1u << p[LG_PLACES];
}
static uint32_t count_of(const unsigned char *p) {
    uint32_t n = 0;
    for (uint32_t i = 0; i < places_of(p); i++) n += word_at(p + head_of(mode_of(p)) + 4 * (size_t)i) != 0;
    return n;
}

static struct sc_error *make(struct sc_hll *s, unsigned lg_k, unsigned mode, unsigned lg_places, struct sc_agg_heap *heap) {
    uint32_t n = head_of(mode) + (mode == REGISTER ? 1u << lg_k : 4u << lg_places);
    const unsigned char head[8] = {(unsigned char)(head_of(mode) / 4), 1, 7, (unsigned char)lg_k, (unsigned char)lg_places, 0, 0, (unsigned char)(mode | BYTES)};
    unsigned char *p = (unsigned char *)(uintptr_t)heap->keep(heap, NULL, n);
    SC_TRY_ALLOC(p);
    memset(p, 0, n);
    memcpy(p, head, sizeof head);
    if (mode == REGISTER) {
        put_real(p + LOW_SUM, (double)(1u << lg_k));
        put_word(p + ZEROS, 1u << lg_k);
    }
    *s = (struct sc_hll){p, n};
    return NULL;
}

struct sc_error *sc_hll_init(struct sc_hll *s, unsigned lg_k, struct sc_agg_heap *heap) {
    SC_TRY(make(s, lg_k, LIST, LIST_LG, heap));
    s->p[FLAGS] = EMPTY;
    return NULL;
}

/* ---- registers ---- */

static void set_register(unsigned char *p, uint32_t address, unsigned v) {
    unsigned char *r = p + REGISTERS + (address & ((1u << p[LG_K]) - 1));
    if (v <= *r) return;
    double low = real_at(p + LOW_SUM), high = real_at(p + HIGH_SUM);
    if (!(p[FLAGS] & MERGED)) put_real(p + HIP, real_at(p + HIP) + (double)(1u << p[LG_K]) / (low + high));
    *(*r < 32 ? &low : &high) -= ldexp(1, -*r);
    *(v < 32 ? &low : &high) += ldexp(1, -(int)v);
    put_real(p + LOW_SUM, low);
    put_real(p + HIGH_SUM, high);
    if (!*r) put_word(p + ZEROS, word_at(p + ZEROS) - 1);
    *r = (unsigned char)v;
}

/* How many values make so many different coupons, on average: some coincide. */
static double values_of(uint32_t coupons) {
    double n = coupons;
    return n + n * n / (6 * (double)(1u << ADDRESS_BITS));
}

static struct sc_error *to_registers(struct sc_hll *s, struct sc_agg_heap *heap) {
    const unsigned char *old = s->p;
    SC_TRY(make(s, old[LG_K], REGISTER, 0, heap));
    for (uint32_t i = 0; i < places_of(old); i++) {
        uint32_t c = word_at(old + head_of(mode_of(old)) + 4 * (size_t)i);
        if (c) set_register(s->p, c, c >> ADDRESS_BITS);
    }
    put_real(s->p + HIP, values_of(count_of(old)));
    return NULL;
}

/* ---- coupons ---- */

static unsigned char *find(unsigned char *p, uint32_t coupon) {
    uint32_t lg = p[LG_PLACES], mask = (1u << lg) - 1, step = (coupon & ((1u << ADDRESS_BITS) - 1)) >> lg | 1;
    for (uint32_t at = coupon & mask;; at = (at + step) & mask) {
        unsigned char *place = p + 12 + 4 * (size_t)at;
        if (!word_at(place) || word_at(place) == coupon) return place;
    }
}

static struct sc_error *to_table(struct sc_hll *s, unsigned lg, struct sc_agg_heap *heap) {
    const unsigned char *old = s->p;
    SC_TRY(make(s, old[LG_K], TABLE, lg, heap));
    for (uint32_t i = 0; i < places_of(old); i++) {
        uint32_t c = word_at(old + head_of(mode_of(old)) + 4 * (size_t)i);
        if (c) put_word(find(s->p, c), c);
    }
    put_word(s->p + TABLE_COUNT, count_of(old));
    return NULL;
}

static struct sc_error *add_to_list(struct sc_hll *s, uint32_t coupon, struct sc_agg_heap *heap) {
    unsigned char *p = s->p;
    uint32_t n = p[LIST_COUNT];
    for (uint32_t i = 0; i < n; i++)
        if (word_at(p + 8 + 4 * (size_t)i) == coupon) return NULL;
    put_word(p + 8 + 4 * (size_t)n, coupon);
    p[LIST_COUNT] = (unsigned char)++n;
    p[FLAGS] &= (unsigned char)~EMPTY;
    if (n < 1u << LIST_LG) return NULL;
    return p[LG_K] < 8 ? to_registers(s, heap) : to_table(s, TABLE_LG, heap);
}

static struct sc_error *add(struct sc_hll *s, uint32_t coupon, struct sc_agg_heap *heap) {
    unsigned char *p = s->p;
    if (mode_of(p) == LIST) return add_to_list(s, coupon, heap);
    if (mode_of(p) == REGISTER) {
        set_register(p, coupon, coupon >> ADDRESS_BITS);
        return NULL;
    }
    unsigned char *place = find(p, coupon);
    if (word_at(place)) return NULL;
    uint32_t n = word_at(p + TABLE_COUNT) + 1;
    put_word(place, coupon);
    put_word(p + TABLE_COUNT, n);
    if (4 * n <= 3u << p[LG_PLACES]) return NULL;
    return p[LG_PLACES] + 3u >= p[LG_K] ? to_registers(s, heap) : to_table(s, p[LG_PLACES] + 1u, heap);
}

struct sc_error *sc_hll_add(struct sc_hll *s, const void *p, size_t n, struct sc_agg_heap *heap) {
    uint64_t h[2];
    sc_sketch_hash(p, n, h);
    uint32_t zeros = h[1] ? (uint32_t)__builtin_clzll(h[1]) : 64;
    return add(s, (SC_MIN(zeros, 62u) + 1) << ADDRESS_BITS | ((uint32_t)h[0] & ((1u << ADDRESS_BITS) - 1)), heap);
}

/* ---- whole sketches ---- */

bool sc_hll_check(struct sc_str s) {
    const unsigned char *p = (const unsigned char *)s.p;
    if (s.n < 8 || p[1] != 1 || p[2] != 7 || p[LG_K] < SC_HLL_LG_MIN || p[LG_K] > SC_HLL_LG_MAX || mode_of(p) > REGISTER) return false;
    uint32_t head = head_of(mode_of(p));
    if (p[0] != head / 4 || s.n < head) return false;
    if (mode_of(p) != REGISTER) return p[LG_PLACES] <= SC_HLL_LG_MAX && places_of(p) <= (s.n - head) / 4;
    if ((p[MODE] & ~MODES) != BYTES || s.n - head < 1u << p[LG_K]) return false;
    for (uint32_t i = 0; i < 1u << p[LG_K]; i++)
        if (p[REGISTERS + i] > 63) return false;
    return real_at(p + HIP) >= 0 && real_at(p + HIP) < 0x1p62;
}

/* Registers in a new sketch, of which each takes those that share its low bits. */
static struct sc_error *fold(struct sc_hll *s, const unsigned char *from, unsigned lg_k, struct sc_agg_heap *heap) {
    SC_TRY(make(s, lg_k, REGISTER, 0, heap));
    for (uint32_t i = 0; i < 1u << from[LG_K]; i++) set_register(s->p, i, from[REGISTERS + i]);
    put_real(s->p + HIP, real_at(from + HIP));
    s->p[FLAGS] = from[FLAGS] & MERGED;
    return NULL;
}

static struct sc_error *add_coupons(struct sc_hll *s, const unsigned char *from, struct sc_agg_heap *heap) {
    for (uint32_t i = 0; i < places_of(from); i++) {
        uint32_t c = word_at(from + head_of(mode_of(from)) + 4 * (size_t)i);
        if (c) SC_TRY(add(s, c, heap));
    }
    return NULL;
}

struct sc_error *sc_hll_merge(struct sc_hll *s, struct sc_str other, struct sc_agg_heap *heap) {
    const unsigned char *from = (const unsigned char *)other.p, *old = s->p;
    if (mode_of(from) != REGISTER) return add_coupons(s, from, heap);
    unsigned lg_k = SC_MIN(from[LG_K], old[LG_K]);
    if (mode_of(old) != REGISTER) {
        SC_TRY(fold(s, from, lg_k, heap));
        return add_coupons(s, old, heap);
    }
    if (lg_k < old[LG_K]) SC_TRY(fold(s, old, lg_k, heap));
    s->p[FLAGS] |= MERGED;
    put_real(s->p + HIP, 0);
    for (uint32_t i = 0; i < 1u << from[LG_K]; i++) set_register(s->p, i, from[REGISTERS + i]);
    return NULL;
}

static double of_empty(double x) { /* sigma */
    double sum = x, before, y = 1;
    do {
        x *= x;
        before = sum;
        sum += x * y;
        y += y;
    } while (sum != before);
    return sum;
}
static double of_full(double x) { /* tau */
    double sum = 1 - x, before, y = 1;
    if (x == 0 || x == 1) return 0;
    do {
        x = sqrt(x);
        before = sum;
        y /= 2;
        sum -= (1 - x) * (1 - x) * y;
    } while (sum != before);
    return sum / 3;
}

double sc_hll_estimate(struct sc_str s) {
    const unsigned char *p = (const unsigned char *)s.p;
    if (mode_of(p) != REGISTER) return values_of(count_of(p));
    if (!(p[FLAGS] & MERGED)) return real_at(p + HIP);
    uint32_t count[64] = {0};
    double m = 1u << p[LG_K];
    for (uint32_t i = 0; i < 1u << p[LG_K]; i++) count[p[REGISTERS + i]]++;
    if (count[0] == m) return 0;
    double z = m * of_full(1 - count[63] / m);
    for (unsigned k = 62; k; k--) z = (z + count[k]) / 2;
    return m * m / (2 * M_LN2 * (z + m * of_empty(count[0] / m)));
}
