/* Functions of KLL sketches. Those of one kind stand together in functions.def: of bigints, floats and doubles. */
#include "roles/common/sketch/kll.h"
#include "roles/common/expr/eval/nested.h"
#include "roles/common/value/text.h"

static enum sc_kll_kind kind_of(const struct sc_call *c) { return (enum sc_kll_kind)((c->e->fn - SC_F_KLL_SKETCH_GET_N_BIGINT) % 3); }

static struct sc_error *sketch_at(struct sc_call *c, uint32_t k, uint32_t i, struct sc_kll **ret) {
    bool no_memory = false;
    *ret = SC_NEW(c->heap, struct sc_kll);
    SC_TRY_ALLOC(*ret);
    if (sc_kll_read(c->heap, kind_of(c), sc_arg_str(c, k, i), *ret, &no_memory)) return NULL;
    if (no_memory) return sc_error_no_memory();
    return sc_error_at(SC_ERR(KLL_INVALID, {"function", SC_F("`%s`", sc_fn_info((enum sc_fn)c->e->fn)->name)}), c->e->at);
}

static struct sc_error *k_n(struct sc_call *c) {
    SC_EACH(c, i) {
        struct sc_kll *s;
        SC_TRY(sketch_at(c, 0, i, &s));
        ((int64_t *)c->out)[i] = (int64_t)s->n;
    }
    return NULL;
}

/* One answer, for the value in row `at` of v. */
static struct sc_error *answer(struct sc_call *c, const struct sc_kll *s, const struct sc_vec *v, uint32_t row, union sc_kll_item *ret) {
    const void *p = sc_vec_values(v);
    uint32_t at = sc_vec_index(v, row);
    union sc_kll_item x = {0};
    if (v->phys == SC_P_I64)
        x.i = ((const int64_t *)p)[at];
    else
        x.d = v->phys == SC_P_F32 ? (double)((const float *)p)[at] : ((const double *)p)[at];
    if (c->e->fn >= SC_F_KLL_SKETCH_GET_RANK_BIGINT) {
        ret->d = sc_kll_rank(s, x);
        return NULL;
    }
    if (x.d >= 0 && x.d <= 1) return sc_kll_quantile(s, x.d, ret);
    return sc_error_at(SC_ERR(KLL_QUANTILE, {"functionName", SC_F("`%s`", sc_fn_info((enum sc_fn)c->e->fn)->name)}), c->e->at);
}

static struct sc_error *k_ask(struct sc_call *c) { /* quantiles and ranks; of an empty sketch null */
    bool array = c->e->phys == SC_P_LIST;
    unsigned phys = array ? sc_phys_of(c->e->type->fields[0].type) : c->e->phys;
    SC_EACH(c, i) {
        struct sc_kll *s;
        union sc_kll_item r;
        SC_TRY(sketch_at(c, 0, i, &s));
        if (!s->n) {
            sc_call_null(c, i);
            continue;
        }
        struct sc_items l = array ? sc_call_items(c, 1, i) : (struct sc_items){&c->args[1], NULL, i, 1};
        struct sc_build *to = array ? sc_call_open(c, i) : NULL;
        for (uint32_t k = l.off; k < l.off + l.n; k++) {
            if (sc_vec_is_null(l.v, k)) {
                if (to) sc_build_null(to);
                continue;
            }
            SC_TRY(answer(c, s, l.v, k, &r));
            void *p = to ? sc_build_slot(to) : (char *)c->out + (size_t)i * sc_phys_size((enum sc_phys)phys);
            if (!p) break;
            if (phys == SC_P_I64) *(int64_t *)p = r.i;
            else if (phys == SC_P_F32) *(float *)p = (float)r.d;
            else *(double *)p = r.d;
        }
    }
    return NULL;
}

static struct sc_error *merge(struct sc_call *c, uint32_t i, struct sc_buf *b) {
    struct sc_agg_lent heap = {{sc_agg_lent_keep}, c->heap};
    struct sc_kll *x, *y;
    SC_TRY(sketch_at(c, 0, i, &x));
    SC_TRY(sketch_at(c, 1, i, &y));
    SC_TRY(sc_kll_merge(x, y, &heap.base));
    sc_kll_write(x, b);
    return NULL;
}
SC_TEXTS(k_merge, merge)

static void put_real_item(struct sc_buf *b, const char *name, double value, enum sc_kll_kind kind) {
    char text[SC_TEXT_MAX];
    size_t n = kind == SC_KLL_FLOAT ? sc_text_f32(text, (float)value) : sc_text_f64(text, value);
    sc_put_fmt(b, "   %-23s: %.*s\n", name, (int)n, text);
}

static struct sc_error *to_string(struct sc_call *c, uint32_t i, struct sc_buf *b) {
    static const char *const names[] = {"Longs", "Floats", "Doubles"};
    struct sc_kll *s;
    uint32_t kept = 0;
    SC_TRY(sketch_at(c, 0, i, &s));
    for (uint32_t l = 0; l < s->levels; l++) kept += s->level[l].n;
    sc_put_fmt(b, "\n### KllKll%sSketch Summary:\n   K                      : %u\n   N                      : %" PRIu64 "\n   Levels                 : %u\n   Retained Items         : %u\n",
               names[kind_of(c)], s->k, s->n, s->levels, kept);
    if (s->n && kind_of(c) == SC_KLL_LONG) sc_put_fmt(b, "   Min Item               : %" PRId64 "\n   Max Item               : %" PRId64 "\n", s->min.i, s->max.i);
    if (s->n && kind_of(c) != SC_KLL_LONG) {
        put_real_item(b, "Min Item", s->min.d, kind_of(c));
        put_real_item(b, "Max Item", s->max.d, kind_of(c));
    }
    return NULL;
}
SC_TEXTS(k_to_string, to_string)

#define EACH(name, k) {.fn = SC_F_##name##_BIGINT, .run = k}, {.fn = SC_F_##name##_FLOAT, .run = k}, {.fn = SC_F_##name##_DOUBLE, .run = k}
static const struct sc_kernel sc_kernels_kll_table[] = {
    EACH(KLL_SKETCH_GET_N, k_n), EACH(KLL_SKETCH_GET_QUANTILE, k_ask), EACH(KLL_SKETCH_GET_RANK, k_ask), EACH(KLL_SKETCH_MERGE, k_merge),
    EACH(KLL_SKETCH_TO_STRING, k_to_string),
};
SC_KERNELS(sc_kernels_kll);
