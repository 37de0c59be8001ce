/* Spans of time that timestamps lie in: the rows of window(), and time_bucket. */
#include "base/calendar.h"
#include "moment.h"
#include "roles/common/expr/eval/nested.h"
#include "roles/common/value/datetime/zone.h"

static struct sc_error *beyond(const struct sc_call *c) { return sc_error_at(SC_ERR(DATETIME_OVERFLOW, {"operation", sc_fn_info((enum sc_fn)c->e->fn)->name}), c->e->at); }

/* (time, length, slide, start), in microseconds: the windows [start + n * slide, … + length) that hold the time, the last one first. */
static struct sc_error *k_time_windows(struct sc_call *c) {
    SC_EACH(c, i) {
        int64_t t = SC_ARG(c, int64_t, 0, i), length = SC_ARG(c, int64_t, 1, i), slide = SC_ARG(c, int64_t, 2, i), start = SC_ARG(c, int64_t, 3, i), from, end;
        int64_t behind = sc_floor_mod(sc_floor_mod(t, slide) - start, slide); /* |start| < slide */
        struct sc_build *row = sc_call_open(c, i);
        for (; behind < length; behind += slide) {
            if (__builtin_sub_overflow(t, behind, &from) || __builtin_add_overflow(from, length, &end)) return beyond(c);
            SC_BUILD_PUT(&row->child[0], int64_t, from);
            SC_BUILD_PUT(&row->child[1], int64_t, end);
            sc_build_close(row);
            if (behind > INT64_MAX - slide) break;
        }
    }
    return NULL;
}

/* ---- time_bucket(length, time [, origin]) ---- */

struct buckets {
    int64_t length; /* months or microseconds */
    bool months;
    int64_t origin;
    const struct sc_zone *zone;
};

static struct sc_error *prepare_zone(struct sc_arena *a, const struct sc_expr *e, struct sc_program_env *env, const void **ret) {
    (void)a;
    return sc_prepare_zone_if(e->args[1]->type->id == SC_T_TIMESTAMP, env, ret);
}

/* Where bucket k begins: the origin moved by k lengths as + does it, days by the wall clock. Shorter buckets are elapsed time. */
static bool begins(const struct buckets *b, int64_t k, int64_t *ret) {
    struct sc_interval v = {0};
    int64_t n;
    if (__builtin_mul_overflow(k, b->length, &n) || (b->months && n != (int32_t)n)) return false;
    if (b->months) {
        v.months = (int32_t)n;
    } else if (b->length < SC_DAY_US) {
        v.micros = n;
    } else {
        v.days = (int32_t)(n / SC_DAY_US);
        v.micros = n % SC_DAY_US;
    }
    return sc_move_timestamp(b->origin, v, b->zone, ret);
}

/* By the wall clock first; how far off that is, changes of the clock and the ends of months tell. */
static bool bucket_of(const struct buckets *b, int64_t t, int64_t *ret) {
    int64_t elapsed;
    if (!b->months && (b->length < SC_DAY_US || !b->zone) && !__builtin_sub_overflow(t, b->origin, &elapsed) && elapsed >= 0) {
        *ret = t - elapsed % b->length;
        return true;
    }
    int64_t local = sc_zone_to_local(b->zone, t), origin = sc_zone_to_local(b->zone, b->origin), guess, off, at;
    if (b->months) {
        struct sc_civil x = sc_civil_of((int32_t)sc_floor_div(local, SC_DAY_US)), y = sc_civil_of((int32_t)sc_floor_div(origin, SC_DAY_US));
        guess = sc_floor_div(((int64_t)x.year - y.year) * 12 + x.month - y.month, b->length);
        off = 2;
    } else {
        if (__builtin_sub_overflow(local, origin, &guess)) return false;
        guess = sc_floor_div(guess, b->length);
        off = 2 * SC_DAY_US / b->length + 2;
    }
    int64_t low, high;
    if (__builtin_sub_overflow(guess, off, &low) || __builtin_add_overflow(guess, off, &high)) return false;
    while (high - low > 1) {
        int64_t mid = low + (high - low) / 2;
        bool before = begins(b, mid, &at) ? at <= t : mid < 0; /* beyond all times */
        if (before) low = mid;
        else high = mid;
    }
    return begins(b, low, ret);
}

static struct sc_error *k_time_bucket(struct sc_call *c) {
    struct buckets b = {.months = c->e->args[0]->type->id == SC_T_INTERVAL_YM, .zone = c->state};
    SC_EACH(c, i) {
        b.length = b.months ? SC_ARG(c, int32_t, 0, i) : SC_ARG(c, int64_t, 0, i);
        b.origin = c->n_args > 2 ? SC_ARG(c, int64_t, 2, i) : sc_zone_to_utc(b.zone, 0);
        if (b.length <= 0)
            return sc_error_at(SC_ERR(VALUE_OUT_OF_RANGE, {"sqlExpr", "time_bucket"}, {"exprName", "`bucketSize`"}, {"valueRange", "(0, 9223372036854775807]"},
                                      {"currentValue", SC_F("%" PRId64, b.length)}), c->e->at);
        if (!bucket_of(&b, SC_ARG(c, int64_t, 1, i), &((int64_t *)c->out)[i])) return beyond(c);
    }
    return NULL;
}

static const struct sc_kernel sc_kernels_span_table[] = {
    {SC_F_TIME_WINDOWS, SC_K_RAISES | SC_K_VARIADIC, {SC_M(TIMESTAMP) | SC_M(TIMESTAMP_NTZ), SC_M(LONG)}, SC_M(ARRAY), k_time_windows, NULL, NULL},
    {.fn = SC_F_TIME_BUCKET, .flags = SC_K_RAISES, .run = k_time_bucket, .prepare = prepare_zone},
};
SC_KERNELS(sc_kernels_span);
