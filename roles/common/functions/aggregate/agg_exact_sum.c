/* sum and avg of floating-point numbers that do not depend on the order of the rows.
 *
 * The exponent range is cut into fixed bins of 63 bits. A state adds up, as integers, the bits of its values in the
 * highest bin that any of them reaches and in the one below. No carry passes between the two, so a state that moves up
 * drops exactly the bits that it would never have taken had the large value come first. These are worth less than
 * 2^-63 of that value. The binning is that of Demmel and Nguyen, "Parallel reproducible summation" (2015). */
#include <float.h>
#ifdef __x86_64__
#include <immintrin.h>
#endif

#include "agg.h"
#include "roles/common/expr/properties.h"

#define VECTOR_VALUES_MIN 16u
#define BIN_BITS 63
#define BIN_SIZE 0x1p63
#define LOWEST_UNIT (DBL_MIN_EXP - 1) /* the exponent of bin 0. One bin then has all from 2^-14 to 2^49 */
#define USUAL_BIN 16u                 /* that one */
#define USUAL_SCALE 0x1p14
#define EXPONENT_BIAS (DBL_MAX_EXP - 1)
#define FRACTION_BITS (DBL_MANT_DIG - 1)

enum { /* the parts of `tally` */
       BIN_MASK = 0x3f,
       SAW_POSITIVE_INFINITY = 0x40,
       SAW_NEGATIVE_INFINITY = 0x80,
       SAW_NAN = SAW_POSITIVE_INFINITY | SAW_NEGATIVE_INFINITY,
       ONE_VALUE = 0x100,
};

struct sum {
    sc_i128u high, low;
    uint64_t tally;
};

static void init(void *state) {
    memset(state, 0, sizeof(struct sum));
}

static int bin_of(const struct sum *s) {
    return (int)(s->tally & BIN_MASK);
}

static double power_of_two(int exponent) {
    const uint64_t bits = (uint64_t)(EXPONENT_BIAS + exponent) << FRACTION_BITS;
    double power;
    memcpy(&power, &bits, sizeof power);
    return power;
}

static int unit_exponent(const struct sum *s) {
    return LOWEST_UNIT + BIN_BITS * bin_of(s);
}

/* What turns a value into units of the high bin. */
static double scale_of(const struct sum *s) {
    return power_of_two(-unit_exponent(s));
}

static inline void move_up(struct sum *s, int bin) {
    const int steps = bin - bin_of(s);
    if (steps <= 0)
        return;
    s->low = steps == 1 ? s->high : 0;
    s->high = 0;
    s->tally += (unsigned)steps;
}

/* Returns x in the units that s has afterwards. */
static inline double make_room(struct sum *s, double x) {
    uint64_t bits;
    if (!isfinite(x)) {
        s->tally |= isnan(x) ? SAW_NAN : x > 0 ? SAW_POSITIVE_INFINITY : SAW_NEGATIVE_INFINITY;
        return 0;
    }
    memcpy(&bits, &x, sizeof bits);
    move_up(s, ((int)(bits << 1 >> (FRACTION_BITS + 1)) - EXPONENT_BIAS - LOWEST_UNIT) / BIN_BITS);
    return x * scale_of(s);
}

/* In halves, which gcc keeps in registers. */
static inline void add_integer(sc_i128u *to, int64_t x) {
    uint64_t halves[2];
    memcpy(halves, to, sizeof halves);
    halves[0] += (uint64_t)x;
    halves[1] += (uint64_t)(x >> 63) + (halves[0] < (uint64_t)x);
    memcpy(to, &halves[0], sizeof *halves);
    memcpy((char *)to + sizeof *halves, &halves[1], sizeof *halves);
}

static inline void add_units(struct sum *s, double units) {
    const int64_t whole = (int64_t)units;
    add_integer(&s->high, whole);
    add_integer(&s->low, (int64_t)((units - (double)whole) * BIN_SIZE));
}

static void add_in_any_bin(struct sum *s, double x) {
    const double units = x * scale_of(s);
    add_units(s, SC_UNLIKELY(!(fabs(units) < BIN_SIZE)) ? make_room(s, x) : units);
    s->tally += ONE_VALUE;
}

/* The units of the usual bin do not wait for the state, and a group's first value takes no other branch. */
static inline void add(struct sum *s, double x) {
    const double units = x * USUAL_SCALE;
    const uint64_t tally = s->tally | (USUAL_BIN & -(uint64_t)((s->tally == 0) & (fabs(units) >= 1)));
    if (SC_UNLIKELY((tally & BIN_MASK) != USUAL_BIN || !(fabs(units) < BIN_SIZE))) {
        add_in_any_bin(s, x);
        return;
    }
    add_units(s, units);
    s->tally = tally + ONE_VALUE;
}

#ifdef __x86_64__
/* As add_units, four values at a time. Each is cut into four integers of at most 32 bits, which doubles add exactly.
 * Returns how many it has taken: none if one needs a higher bin. */
__attribute__((target("avx2"))) static uint32_t add_all_avx2(struct sum *s, const double *x, uint32_t n) {
    enum { TRUNCATE = _MM_FROUND_TO_ZERO | _MM_FROUND_NO_EXC };
    const __m256d scale = _mm256_set1_pd(scale_of(s)), zero = _mm256_setzero_pd();
    __m256d sums[4] = {zero, zero, zero, zero}, is_too_large = zero;
    uint32_t i = 0;
    for (; i + 4 <= n; i += 4) {
        const __m256d units = _mm256_loadu_pd(x + i) * scale, top = _mm256_round_pd(units * 0x1p-32, TRUNCATE);
        const __m256d whole = _mm256_round_pd(units, TRUNCATE), fraction = (units - whole) * 0x1p31;
        const __m256d upper = _mm256_round_pd(fraction, TRUNCATE);
        const __m256d size = _mm256_andnot_pd(_mm256_set1_pd(-0.0), units);
        is_too_large = _mm256_or_pd(is_too_large, _mm256_cmp_pd(size, _mm256_set1_pd(BIN_SIZE), _CMP_NLT_UQ));
        sums[0] += top;
        sums[1] += whole - top * 0x1p32;
        sums[2] += upper;
        sums[3] += _mm256_round_pd((fraction - upper) * 0x1p32, TRUNCATE);
    }
    if (_mm256_movemask_pd(is_too_large))
        return 0;
    sc_i128 totals[4];
    for (int k = 0; k < 4; k++)
        totals[k] = (int64_t)(sums[k][0] + sums[k][1] + sums[k][2] + sums[k][3]);
    s->high += totals[0] * ((sc_i128)1 << 32) + totals[1];
    s->low += totals[2] * ((sc_i128)1 << 32) + totals[3];
    s->tally += (uint64_t)i * ONE_VALUE;
    return i;
}
#endif

static void add_all(struct sum *s, const double *x, uint32_t n) {
    uint32_t i = 0;
#ifdef __x86_64__
    if (n >= VECTOR_VALUES_MIN && __builtin_cpu_supports("avx2"))
        i = add_all_avx2(s, x, n);
#endif
    while (i < n) {
        add(s, x[i++]);
        const double scale = scale_of(s);
        struct sum run = *s; /* in registers, until a value needs a higher bin */
        for (; i < n && fabs(x[i] * scale) < BIN_SIZE; i++, run.tally += ONE_VALUE)
            add_units(&run, x[i] * scale);
        *s = run;
    }
}

static const double *doubles_of(const struct sc_vec *v, const uint32_t *sel, uint32_t from, uint32_t n,
                                double *buffer) {
    float narrow[SC_AGG_CHUNK];
    if (v->phys == SC_P_F64)
        return sc_agg_values(v, sel, from, n, buffer);
    const float *x = sc_agg_values(v, sel, from, n, narrow);
    for (uint32_t i = 0; i < n; i++)
        buffer[i] = (double)x[i];
    return buffer;
}

static struct sc_error *update(const struct sc_agg_fn *f, void *const *states, const struct sc_vec *args,
                               uint32_t n_args, const uint32_t *sel, uint32_t n, struct sc_agg_heap *heap) {
    const bool has_nulls = sc_agg_has_nulls(args);
    double buffer[SC_AGG_CHUNK];
    (void)f, (void)n_args, (void)heap;
    for (uint32_t from = 0; from < n && args->phys != SC_P_NONE; from += SC_AGG_CHUNK) {
        const uint32_t count = SC_MIN(n - from, SC_AGG_CHUNK);
        const double *x = doubles_of(args, sel, from, count, buffer);
        if (!has_nulls && sc_agg_is_one_state(states + from, count)) {
            add_all(states[from], x, count);
            continue;
        }
        for (uint32_t i = 0; i < count; i++)
            if (!has_nulls || !sc_agg_is_null(args, sel, from + i))
                add(states[from + i], x[i]);
    }
    return NULL;
}

static sc_i128 integer_at(const struct sc_vec *v, uint32_t row) {
    return sc_int_at(sc_vec_values(v), v->phys, sc_vec_index(v, row));
}

static struct sc_error *merge(const struct sc_agg_fn *f, void *const *states, const struct sc_vec *cols,
                              const uint32_t *sel, uint32_t n, struct sc_agg_heap *heap) {
    (void)f, (void)heap;
    for (uint32_t i = 0; i < n; i++) {
        const uint32_t row = sel ? sel[i] : i;
        struct sum *s = states[i];
        struct sum other = {integer_at(&cols[0], row), integer_at(&cols[1], row), (uint64_t)integer_at(&cols[2], row)};
        move_up(s, bin_of(&other));
        move_up(&other, bin_of(s));
        s->high += other.high;
        s->low += other.low;
        s->tally = (s->tally | (other.tally & SAW_NAN)) + other.tally / ONE_VALUE * ONE_VALUE;
    }
    return NULL;
}

static void save(const struct sc_agg_fn *f, void *const *states, uint32_t n, struct sc_vec *cols) {
    (void)f;
    for (uint32_t i = 0; i < n; i++) {
        const struct sum *s = states[i];
        ((sc_i128 *)cols[0].data)[i] = s->high;
        ((sc_i128 *)cols[1].data)[i] = s->low;
        ((uint64_t *)cols[2].data)[i] = s->tally;
    }
}

/* Rounded once. Where bits are left out, the last one says whether any of them was set. */
static double total_of(const struct sum *s) {
    const uint64_t specials = s->tally & SAW_NAN;
    if (specials)
        return (double)(specials == SAW_NAN ? NAN : specials == SAW_POSITIVE_INFINITY ? INFINITY : -INFINITY);
    const double unit = power_of_two(unit_exponent(s));
    sc_i128 whole = s->high + (s->low >> BIN_BITS);
    const int64_t fraction = (int64_t)(s->low & INT64_MAX);
    if (whole != (int64_t)whole)
        return (double)(whole | (fraction != 0)) * unit;
    const int shift = __builtin_clrsbll((int64_t)whole);
    if (shift == BIN_BITS)
        return (double)(whole ? fraction + INT64_MIN : fraction) / BIN_SIZE * unit;
    const uint64_t top = (uint64_t)whole << shift | (uint64_t)fraction >> (BIN_BITS - shift);
    return (double)(int64_t)(top | ((uint64_t)fraction << (shift + 1) != 0)) * power_of_two(-shift) * unit;
}

static struct sc_error *finish(const struct sc_agg_fn *f, void *const *states, uint32_t n, struct sc_vec *out) {
    for (uint32_t i = 0; i < n; i++) {
        const struct sum *s = states[i];
        const uint64_t count = s->tally / ONE_VALUE;
        ((double *)out->data)[i] = f->agg->fn == SC_F_AVG && count ? total_of(s) / (double)count : total_of(s);
        if (!count)
            sc_bit_clear(out->valid, i);
    }
    return NULL;
}

bool sc_agg_exact_sum(const struct sc_expr *agg, struct sc_agg_fn *ret) {
    static const struct sc_type wide = {.id = SC_T_DECIMAL, .precision = SC_DECIMAL_MAX};
    *ret = (struct sc_agg_fn){
        .state_size = sizeof(struct sum),
        .n_cols = 3,
        .cols = {&wide, &wide, sc_type_of(SC_T_LONG)},
        .col_phys = {SC_P_I128, SC_P_I128, SC_P_I64},
        .init = init,
        .update = update,
        .merge = merge,
        .save = save,
        .finish = finish,
        .agg = agg,
    };
    return sc_node_is_float_sum(agg);
}
