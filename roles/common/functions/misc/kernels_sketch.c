/* Functions of sketches that aggregates have made. */
#include <math.h>

#include "roles/common/sketch/hll.h"
#include "roles/common/expr/eval/kernel.h"
#include "roles/common/sketch/theta.h"
#include "roles/common/value/saturate.h"

static struct sc_error *theta_at(struct sc_call *c, uint32_t k, uint32_t i, struct sc_theta *ret) {
    bool no_memory;
    if (sc_theta_read(c->heap, sc_arg_str(c, k, i), ret, &no_memory)) return NULL;
    if (no_memory) return sc_error_no_memory();
    return sc_error_at(SC_ERR(THETA_INVALID, {"function", SC_F("`%s`", sc_fn_info((enum sc_fn)c->e->fn)->name)}), c->e->at);
}

static struct sc_error *k_estimate(struct sc_call *c) {
    SC_EACH(c, i) {
        struct sc_theta t;
        SC_TRY(theta_at(c, 0, i, &t));
        ((int64_t *)c->out)[i] = sc_saturate_i64(round(sc_theta_estimate(&t)));
    }
    return NULL;
}

static struct sc_error *join(struct sc_call *c, uint32_t i, struct sc_buf *b) {
    enum sc_theta_op op = c->e->fn == SC_F_THETA_UNION ? SC_THETA_UNION : c->e->fn == SC_F_THETA_INTERSECTION ? SC_THETA_INTERSECTION : SC_THETA_DIFFERENCE;
    int64_t lg = c->n_args > 2 ? SC_ARG(c, int32_t, 2, i) : SC_THETA_LG_MAX;
    struct sc_theta x, y, r;
    if (lg < SC_THETA_LG_MIN || lg > SC_THETA_LG_MAX)
        return sc_error_at(SC_ERR(SKETCH_LG, {"function", "`theta_union`"}, {"min", "4"}, {"max", "26"}, {"value", SC_F("%" PRId64, lg)}), c->e->at);
    SC_TRY(theta_at(c, 0, i, &x));
    SC_TRY(theta_at(c, 1, i, &y));
    SC_TRY(sc_theta_join(c->heap, op, &x, &y, (int)lg, &r));
    sc_theta_write(&r, b);
    return NULL;
}
SC_TEXTS(k_join, join)

/* ---- HyperLogLog ---- */

static struct sc_error *hll_at(struct sc_call *c, uint32_t k, uint32_t i, struct sc_str *ret) {
    *ret = sc_arg_str(c, k, i);
    if (sc_hll_check(*ret)) return NULL;
    return sc_error_at(SC_ERR(HLL_INVALID, {"function", SC_F("`%s`", sc_fn_info((enum sc_fn)c->e->fn)->name)}), c->e->at);
}

static struct sc_error *k_hll_estimate(struct sc_call *c) {
    SC_EACH(c, i) {
        struct sc_str s;
        SC_TRY(hll_at(c, 0, i, &s));
        ((int64_t *)c->out)[i] = sc_saturate_i64(floor(sc_hll_estimate(s) + 0.5));
    }
    return NULL;
}

static struct sc_error *hll_union(struct sc_call *c, uint32_t i, struct sc_buf *b) {
    struct sc_agg_lent heap = {{sc_agg_lent_keep}, c->heap};
    struct sc_str x, y;
    struct sc_hll s;
    SC_TRY(hll_at(c, 0, i, &x));
    SC_TRY(hll_at(c, 1, i, &y));
    if (sc_hll_lg(x) != sc_hll_lg(y) && !SC_ARG(c, uint8_t, 2, i))
        return sc_error_at(SC_ERR(HLL_UNION, {"left", SC_F("%u", sc_hll_lg(x))}, {"right", SC_F("%u", sc_hll_lg(y))}, {"function", "`hll_union`"}), c->e->at);
    SC_TRY(sc_hll_init(&s, SC_MIN(sc_hll_lg(x), sc_hll_lg(y)), &heap.base));
    SC_TRY(sc_hll_merge(&s, x, &heap.base));
    SC_TRY(sc_hll_merge(&s, y, &heap.base));
    sc_put_bytes(b, s.p, s.n);
    return NULL;
}
SC_TEXTS(k_hll_union, hll_union)

/* ---- bitmaps: numbers from 1 in buckets of 32,768 ---- */

#define BITMAP_BITS 32768

static struct sc_error *k_bucket(struct sc_call *c) {
    SC_EACH(c, i) {
        int64_t v = SC_ARG(c, int64_t, 0, i), *o = &((int64_t *)c->out)[i];
        if (c->e->fn == SC_F_BITMAP_BUCKET_NUMBER)
            *o = v > 0 ? 1 + (v - 1) / BITMAP_BITS : v / BITMAP_BITS;
        else
            *o = v > 0 ? (v - 1) % BITMAP_BITS : -(v % BITMAP_BITS);
    }
    return NULL;
}

static struct sc_error *k_bitmap_count(struct sc_call *c) {
    SC_EACH(c, i) {
        struct sc_str s = sc_arg_str(c, 0, i);
        int64_t n = 0;
        for (size_t k = 0; k < s.n; k++) n += __builtin_popcount((unsigned char)s.p[k]);
        ((int64_t *)c->out)[i] = n;
    }
    return NULL;
}

#define F(id, k) {.fn = SC_F_##id, .run = k}
static const struct sc_kernel sc_kernels_sketch_table[] = {
    F(THETA_SKETCH_ESTIMATE, k_estimate), F(THETA_UNION, k_join), F(THETA_INTERSECTION, k_join), F(THETA_DIFFERENCE, k_join),
    F(HLL_SKETCH_ESTIMATE, k_hll_estimate), F(HLL_UNION, k_hll_union),
    F(BITMAP_BIT_POSITION, k_bucket), F(BITMAP_BUCKET_NUMBER, k_bucket), F(BITMAP_COUNT, k_bitmap_count),
};
SC_KERNELS(sc_kernels_sketch);
