/* Aggregates of one or two columns of doubles: correlation, covariance, regression, skewness, kurtosis; bits of whole numbers. Updated and
 * merged one value after another, by the formulas that Spark uses, so that the last digits agree. A state travels as its bytes. */
#include <math.h>

#include "agg.h"
#include "roles/common/expr/signature.h"

struct moments {
    double n, x, y, xy, xx, yy; /* count, means, and sums of products of distances from them; of one column: mean, 2nd, 3rd and 4th sum in x, xx, xy, yy */
};

static void init(void *s) { memset(s, 0, sizeof(struct moments)); }

static bool is_single(const struct sc_expr *e) { return e->fn == SC_F_SKEWNESS || e->fn == SC_F_KURTOSIS; }
static bool is_pearson(const struct sc_expr *e) { return e->fn == SC_F_CORR || e->fn == SC_F_REGR_R2; }

/* Those that Spark gives the independent variable first: x then. */
static bool is_turned(const struct sc_expr *e) { return e->fn == SC_F_REGR_SLOPE || e->fn == SC_F_REGR_INTERCEPT; }

static void add_one(struct moments *m, double x) {
    double n = m->n + 1, d = x - m->x, dn = d / n, d2 = d * d, dn2 = dn * dn;
    m->n = n;
    m->x += dn;
    m->xx += d * (d - dn);
    m->xy = m->xy - 3 * dn * m->xx + d * (d2 - dn2);
    m->yy = m->yy - 4 * dn * m->xy - 6 * dn2 * m->xx + d * (d * d2 - dn * dn2);
}

static void merge_one(struct moments *a, const struct moments *b) {
    double n1 = a->n, n2 = b->n, n = n1 + n2, d = b->x - a->x, dn = n == 0 ? 0 : d / n;
    double m2 = a->xx + b->xx + d * dn * n1 * n2;
    double m3 = a->xy + b->xy + dn * dn * d * n1 * n2 * (n1 - n2) + 3 * dn * (n1 * b->xx - n2 * a->xx);
    double m4 = a->yy + b->yy + dn * dn * dn * d * n1 * n2 * (n1 * n1 - n1 * n2 + n2 * n2) + 6 * dn * dn * (n1 * n1 * b->xx + n2 * n2 * a->xx) + 4 * dn * (n1 * b->xy - n2 * a->xy);
    *a = (struct moments){n, a->x + dn * n2, 0, m3, m2, m4};
}

static void add_pair(struct moments *m, double x, double y, bool pearson) {
    double n = m->n + 1, dx = x - m->x, dy = y - m->y, dxn = dx / n, dyn = dy / n;
    m->n = n;
    m->x += dxn;
    m->y += dyn;
    m->xy += dx * (y - m->y);
    m->xx += pearson ? dx * (x - m->x) : dx * (dx - dxn);
    m->yy += pearson ? dy * (y - m->y) : dy * (dy - dyn);
}

static void merge_pair(struct moments *a, const struct moments *b) {
    double n1 = a->n, n2 = b->n, n = n1 + n2, dx = b->x - a->x, dy = b->y - a->y, dxn = n == 0 ? 0 : dx / n, dyn = n == 0 ? 0 : dy / n;
    a->n = n;
    a->x += dxn * n2;
    a->y += dyn * n2;
    a->xy += b->xy + dx * dyn * n1 * n2;
    a->xx += b->xx + dx * dxn * n1 * n2;
    a->yy += b->yy + dy * dyn * n1 * n2;
}

static double at(const struct sc_vec *v, uint32_t row) { return ((const double *)sc_vec_values(v))[sc_vec_index(v, row)]; }

static struct sc_error *update(const struct sc_agg_fn *f, void *const *states, const struct sc_vec *args, uint32_t n_args, const uint32_t *sel, uint32_t n,
                               struct sc_agg_heap *heap) {
    (void)heap;
    bool pearson = is_pearson(f->agg);
    uint32_t x = is_turned(f->agg), y = 1 - x;
    for (uint32_t i = 0; i < n; i++) {
        uint32_t row = sel ? sel[i] : i;
        if (sc_vec_is_null(&args[0], row) || (n_args > 1 && sc_vec_is_null(&args[1], row))) continue;
        if (n_args == 1)
            add_one(states[i], at(&args[0], row));
        else
            add_pair(states[i], at(&args[x], row), at(&args[y], row), pearson);
    }
    return NULL;
}

static struct sc_error *merge(const struct sc_agg_fn *f, void *const *states, const struct sc_vec *cols, const uint32_t *sel, uint32_t n, struct sc_agg_heap *heap) {
    (void)heap;
    for (uint32_t i = 0; i < n; i++) {
        uint32_t row = sel ? sel[i] : i;
        if (sc_vec_is_null(&cols[0], row)) continue;
        const struct sc_strv *s = &((const struct sc_strv *)sc_vec_values(&cols[0]))[sc_vec_index(&cols[0], row)];
        struct moments m;
        if (s->n != sizeof m) return SC_ERR(INTERNAL_ERROR, {"message", "An aggregation state has an unexpected length."});
        memcpy(&m, sc_strv_ptr(s), sizeof m);
        if (!m.n) continue;
        if (!((struct moments *)states[i])->n) /* the formulas would round, and make NaN of an infinite sum */
            memcpy(states[i], &m, sizeof m);
        else if (is_single(f->agg))
            merge_one(states[i], &m);
        else
            merge_pair(states[i], &m);
    }
    return NULL;
}

static void save(const struct sc_agg_fn *f, void *const *states, uint32_t n, struct sc_vec *cols) {
    for (uint32_t i = 0; i < n; i++) {
        char *p = sc_arena_alloc(f->heap, sizeof(struct moments));
        if (!p) {
            *f->failed = true;
            return;
        }
        memcpy(p, states[i], sizeof(struct moments));
        ((struct sc_strv *)cols[0].data)[i] = sc_strv_make(p, sizeof(struct moments));
    }
}

/* The first argument is x, the second y: in regr_* these are the dependent and the independent variable, unless turned. */
static double result(const struct moments *m, enum sc_fn fn, bool *null) {
    *null = m->n == 0;
    if (*null) return 0;
    double zero = 0;
    switch (fn) {
    case SC_F_SKEWNESS: zero = m->xx; return (*null = zero == 0) ? 0 : sqrt(m->n) * m->xy / sqrt(m->xx * m->xx * m->xx);
    case SC_F_KURTOSIS: zero = m->xx; return (*null = zero == 0) ? 0 : m->n * m->yy / (m->xx * m->xx) - 3;
    case SC_F_CORR: return (*null = m->n == 1 || m->xx * m->yy == 0) ? 0 : m->xy / sqrt(m->xx * m->yy);
    case SC_F_COVAR_POP: return m->xy / m->n;
    case SC_F_COVAR_SAMP: return (*null = m->n == 1) ? 0 : m->xy / (m->n - 1);
    case SC_F_REGR_AVGX: return m->y;
    case SC_F_REGR_AVGY: return m->x;
    case SC_F_REGR_SXX: return m->yy;
    case SC_F_REGR_SYY: return m->xx;
    case SC_F_REGR_SXY: return m->xy;
    case SC_F_REGR_SLOPE: return (*null = m->xx == 0) ? 0 : m->xy / m->xx;
    case SC_F_REGR_INTERCEPT: return (*null = m->xx == 0) ? 0 : m->y - m->xy / m->xx * m->x;
    default: /* regr_r2 */
        if ((*null = m->yy == 0)) return 0;
        return m->xx == 0 ? 1 : m->xy / sqrt(m->xx * m->yy) * (m->xy / sqrt(m->xx * m->yy));
    }
}

static struct sc_error *finish(const struct sc_agg_fn *f, void *const *states, uint32_t n, struct sc_vec *out) {
    for (uint32_t i = 0; i < n; i++) {
        const struct moments *m = states[i];
        bool null, constant = f->agg->fn == SC_F_CORR && m->n > 1 && m->xx * m->yy == 0;
        if (constant && f->agg->mode == SC_ANSI) return sc_error_at(SC_ERR(DIVIDE_BY_ZERO, {"config", "\"spark.sql.ansi.enabled\""}), f->agg->at);
        ((double *)out->data)[i] = result(m, (enum sc_fn)f->agg->fn, &null);
        if (null && f->agg->legacy && m->n > 0 && !constant) ((double *)out->data)[i] = NAN;
        else if (null) sc_bit_clear(out->valid, i);
    }
    return NULL;
}

/* ---- bit_and, bit_or, bit_xor ---- */

struct bits {
    int64_t v;
    int64_t has;
};
static void init_bits(void *s) { memset(s, 0, sizeof(struct bits)); }

static struct sc_error *update_bits(const struct sc_agg_fn *f, void *const *states, const struct sc_vec *args, uint32_t n_args, const uint32_t *sel, uint32_t n,
                                    struct sc_agg_heap *heap) {
    (void)n_args;
    (void)heap;
    const struct sc_vec arg = args[0];
    const unsigned fn = f->agg->fn;
    for (uint32_t i = 0; i < n;) {
        struct bits *state = states[i], s = *state;
        for (; i < n && states[i] == state; i++) {
            const uint32_t row = sel ? sel[i] : i;
            if (sc_vec_is_null(&arg, row)) continue;
            const int64_t v = (int64_t)sc_int_at(sc_vec_values(&arg), arg.phys, sc_vec_index(&arg, row));
            s = (struct bits){!s.has ? v : fn == SC_F_BIT_AND ? s.v & v : fn == SC_F_BIT_OR ? s.v | v : s.v ^ v, 1};
        }
        *state = s;
    }
    return NULL;
}
static struct sc_error *merge_bits(const struct sc_agg_fn *f, void *const *states, const struct sc_vec *cols, const uint32_t *sel, uint32_t n, struct sc_agg_heap *heap) {
    return update_bits(f, states, cols, 1, sel, n, heap);
}
static void save_bits(const struct sc_agg_fn *f, void *const *states, uint32_t n, struct sc_vec *cols) {
    (void)f;
    for (uint32_t i = 0; i < n; i++) {
        const struct bits *s = states[i];
        ((int64_t *)cols[0].data)[i] = s->v;
        if (!s->has) sc_bit_clear(cols[0].valid, i);
    }
}
static struct sc_error *finish_bits(const struct sc_agg_fn *f, void *const *states, uint32_t n, struct sc_vec *out) {
    for (uint32_t i = 0; i < n; i++) {
        const struct bits *s = states[i];
        if (!s->has) sc_bit_clear(out->valid, i);
        if (f->agg->phys == SC_P_I8) ((int8_t *)out->data)[i] = (int8_t)s->v;
        else if (f->agg->phys == SC_P_I16) ((int16_t *)out->data)[i] = (int16_t)s->v;
        else if (f->agg->phys == SC_P_I32) ((int32_t *)out->data)[i] = (int32_t)s->v;
        else ((int64_t *)out->data)[i] = s->v;
    }
    return NULL;
}

/* ---- sum and avg of intervals, by their months or microseconds ---- */

struct span {
    int64_t sum, n;
    bool overflow;
};
static void init_span(void *s) { memset(s, 0, sizeof(struct span)); }

static void add_span(struct span *s, int64_t v, int64_t n) {
    s->overflow |= __builtin_add_overflow(s->sum, v, &s->sum);
    s->n += n;
}
static struct sc_error *update_span(const struct sc_agg_fn *f, void *const *states, const struct sc_vec *args, uint32_t n_args, const uint32_t *sel, uint32_t n,
                                    struct sc_agg_heap *heap) {
    (void)f;
    (void)n_args;
    (void)heap;
    for (uint32_t i = 0; i < n; i++) {
        uint32_t row = sel ? sel[i] : i;
        if (!sc_vec_is_null(&args[0], row)) add_span(states[i], (int64_t)sc_int_at(sc_vec_values(&args[0]), args[0].phys, sc_vec_index(&args[0], row)), 1);
    }
    return NULL;
}
/* Columns: the sum, null when it was too large; and how many. */
static struct sc_error *merge_span(const struct sc_agg_fn *f, void *const *states, const struct sc_vec *cols, const uint32_t *sel, uint32_t n, struct sc_agg_heap *heap) {
    (void)f;
    (void)heap;
    for (uint32_t i = 0; i < n; i++) {
        uint32_t row = sel ? sel[i] : i;
        bool lost = sc_vec_is_null(&cols[0], row);
        int64_t count = (int64_t)sc_int_at(sc_vec_values(&cols[1]), cols[1].phys, sc_vec_index(&cols[1], row));
        add_span(states[i], lost ? 0 : (int64_t)sc_int_at(sc_vec_values(&cols[0]), cols[0].phys, sc_vec_index(&cols[0], row)), count);
        ((struct span *)states[i])->overflow |= lost;
    }
    return NULL;
}
static void save_span(const struct sc_agg_fn *f, void *const *states, uint32_t n, struct sc_vec *cols) {
    (void)f;
    for (uint32_t i = 0; i < n; i++) {
        const struct span *s = states[i];
        ((int64_t *)cols[0].data)[i] = s->sum;
        ((int64_t *)cols[1].data)[i] = s->n;
        if (s->overflow) sc_bit_clear(cols[0].valid, i);
    }
}
static struct sc_error *finish_span(const struct sc_agg_fn *f, void *const *states, uint32_t n, struct sc_vec *out) {
    bool months = f->agg->type->id == SC_T_INTERVAL_YM, mean = f->agg->fn == SC_F_AVG;
    for (uint32_t i = 0; i < n; i++) {
        const struct span *s = states[i];
        int64_t v = s->sum, half = s->n / 2;
        bool lost = s->overflow || (months && v != (int32_t)v); /* a mean is that of a sum which must fit, too */
        if (mean && s->n && !lost) v = (int64_t)(((sc_i128)v + (v < 0 ? -half : half)) / s->n);
        if (lost && f->agg->mode != SC_TRY) return sc_error_at(SC_ERR(INTERVAL_ARITHMETIC_TRY, {"functionName", mean ? "`try_avg`" : "`try_sum`"}), f->agg->at);
        if (lost || !s->n) sc_bit_clear(out->valid, i);
        if (months)
            ((int32_t *)out->data)[i] = (int32_t)v;
        else
            ((int64_t *)out->data)[i] = v;
    }
    return NULL;
}

bool sc_agg_moments(const struct sc_expr *agg, struct sc_agg_fn *ret) {
    bool interval = agg->n_args == 1 && (agg->args[0]->type->id == SC_T_INTERVAL_YM || agg->args[0]->type->id == SC_T_INTERVAL_DT);
    if (interval && (agg->fn == SC_F_SUM || agg->fn == SC_F_AVG) && agg->type->id == agg->args[0]->type->id) {
        const struct sc_type *t = sc_type_of(SC_T_LONG);
        *ret = (struct sc_agg_fn){.state_size = sizeof(struct span), .n_cols = 2, .cols = {t, t}, .col_phys = {SC_P_I64, SC_P_I64}, .init = init_span, .update = update_span,
                                  .merge = merge_span, .save = save_span, .finish = finish_span, .agg = agg};
        return true;
    }
    const char *sig = sc_fn_info((enum sc_fn)agg->fn)->sig;
    if (agg->fn < SC_F_BIT_AND || agg->fn > SC_F_SKEWNESS || !sc_sig_fits(sig, agg)) return false;
    if (agg->fn <= SC_F_BIT_XOR)
        *ret = (struct sc_agg_fn){.state_size = sizeof(struct bits), .n_cols = 1, .cols = {sc_type_of(SC_T_LONG)}, .col_phys = {SC_P_I64}, .init = init_bits,
                                  .update = update_bits, .merge = merge_bits, .save = save_bits, .finish = finish_bits, .agg = agg};
    else
        *ret = (struct sc_agg_fn){.state_size = sizeof(struct moments), .n_cols = 1, .cols = {sc_type_of(SC_T_BINARY)}, .col_phys = {SC_P_STR}, .init = init,
                                  .update = update, .merge = merge, .save = save, .finish = finish, .agg = agg};
    return true;
}
