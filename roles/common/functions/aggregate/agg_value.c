/* min, max, first, last, any_value: states that hold a value. */
#include "agg.h"
#include "roles/common/column/collation.h"

/* has: there is a value; for first: a row was seen, whose value may be null. */
struct value {
    union {
        int64_t i;
        sc_i128u i128;
        double f;
        struct sc_strv s;
        struct sc_interval interval;
    };
    bool has, null;
};

static void init_value(void *s) { memset(s, 0, sizeof(struct value)); }

/* A string as the state keeps it: long ones in the heap of the operator. */
static struct sc_error *keep(struct sc_agg_heap *heap, struct sc_strv v, struct sc_strv *ret) {
    if (v.n > SC_STRV_INLINE) {
        const char *p = heap->keep(heap, v.ptr, v.n);
        SC_TRY_ALLOC(p);
        v = sc_strv_make(p, v.n);
    }
    *ret = v;
    return NULL;
}

/* ---- min, max ---- */

#define LESS(x, y) ((x) < (y))
#define LESS_REAL(x, y) (((x) < (y)) | (((x) == (x)) & ((y) != (y)))) /* NaN is the greatest */

#define EXTREME(name, T, member, less)                                                                                            \
    SC_WIDE static struct sc_error *update_##name(const struct sc_agg_fn *f, void *const *states, const struct sc_vec *args, uint32_t n_args, \
                                          const uint32_t *sel, uint32_t n, struct sc_agg_heap *heap) {                            \
        (void)n_args, (void)heap;                                                                                                 \
        T buf[SC_AGG_CHUNK];                                                                                                      \
        bool nulls = sc_agg_has_nulls(&args[0]), max = f->agg->fn == SC_F_MAX;                                                    \
        if (args[0].phys == SC_P_NONE) return NULL;                                                                               \
        for (uint32_t k = 0, m; k < n; k += m) {                                                                                  \
            m = SC_MIN(n - k, SC_AGG_CHUNK);                                                                                      \
            const T *x = sc_agg_values(&args[0], sel, k, m, buf);                                                                 \
            uint32_t rows = m;                                                                                                    \
            if (!nulls && sc_agg_is_one_state(states + k, m)) { /* only the chunk's own extreme can count */                      \
                T least = x[0], most = x[0];                                                                                      \
                for (uint32_t i = 0; i < m; i++) {                                                                                \
                    least = less(x[i], least) ? x[i] : least;                                                                     \
                    most = less(most, x[i]) ? x[i] : most;                                                                        \
                }                                                                                                                 \
                buf[0] = max ? most : least;                                                                                      \
                x = buf;                                                                                                          \
                rows = 1;                                                                                                         \
            }                                                                                                                     \
            for (uint32_t i = 0; i < rows; i++) {                                                                                 \
                if (nulls && sc_agg_is_null(&args[0], sel, k + i)) continue;                                                      \
                struct value *s = states[k + i];                                                                                  \
                T old = (T)s->member;                                                                                             \
                const T both[2] = {old, x[i]}; /* which wins is hard to predict in small groups */                                \
                s->member = both[(!s->has) | (max ? less(old, x[i]) : less(x[i], old))];                                          \
                s->has = true;                                                                                                    \
            }                                                                                                                     \
        }                                                                                                                         \
        return NULL;                                                                                                              \
    }                                                                                                                             \
    static void save_##name(void *const *states, uint32_t n, struct sc_vec *out) {                                                \
        for (uint32_t i = 0; i < n; i++) ((T *)out->data)[i] = (T)((const struct value *)states[i])->member;                      \
    }
EXTREME(u8, uint8_t, i, LESS)
EXTREME(i8, int8_t, i, LESS)
EXTREME(i16, int16_t, i, LESS)
EXTREME(i32, int32_t, i, LESS)
EXTREME(i64, int64_t, i, LESS)
EXTREME(i128, sc_i128, i128, LESS)
EXTREME(f32, float, f, LESS_REAL)
EXTREME(f64, double, f, LESS_REAL)
#undef EXTREME

static struct sc_error *update_str(const struct sc_agg_fn *f, void *const *states, const struct sc_vec *args, uint32_t n_args, const uint32_t *sel,
                                   uint32_t n, struct sc_agg_heap *heap) {
    (void)n_args;
    bool max = f->agg->fn == SC_F_MAX;
    const struct sc_strv *x = args[0].phys == SC_P_NONE ? NULL : sc_vec_values(&args[0]);
    for (uint32_t i = 0; x && i < n && states[0] != states[n - 1]; i++) { /* the cache misses of the states' strings overlap here */
        const struct value *s = states[i];
        const volatile char *chars = s->has && s->s.n > SC_STRV_INLINE ? s->s.ptr : s->s.prefix;
        (void)chars[0];
        (void)chars[s->has && s->s.n > SC_STRV_INLINE ? SC_MIN(s->s.n - 1, 63u) : 0];
    }
    for (uint32_t i = 0; x && i < n;) { /* of rows in a run only the last that wins is kept: in sorted input all do */
        struct value *s = states[i];
        const struct sc_strv *best = s->has ? &s->s : NULL;
        for (; i < n && states[i] == s; i++) {
            uint32_t row = sel ? sel[i] : i;
            if (sc_vec_is_null(&args[0], row)) continue;
            const struct sc_strv *v = &x[sc_vec_index(&args[0], row)];
            if (!best || (max ? sc_strv_less(best, v) : sc_strv_less(v, best))) best = v;
        }
        if (best && best != &s->s) SC_TRY(keep(heap, *best, &s->s));
        s->has = best != NULL;
    }
    return NULL;
}
static void save_str(void *const *states, uint32_t n, struct sc_vec *out) {
    for (uint32_t i = 0; i < n; i++) ((struct sc_strv *)out->data)[i] = ((const struct value *)states[i])->s;
}
static void save_interval(void *const *states, uint32_t n, struct sc_vec *out) {
    for (uint32_t i = 0; i < n; i++) ((struct sc_interval *)out->data)[i] = ((const struct value *)states[i])->interval;
}

/* ---- first, last ---- */

static struct sc_error *take(struct value *s, const struct sc_vec *v, uint32_t row, struct sc_agg_heap *heap) {
    s->has = true;
    s->null = sc_vec_is_null(v, row);
    if (s->null) return NULL;
    const void *p = sc_vec_values(v);
    uint32_t i = sc_vec_index(v, row);
    switch (v->phys) {
    case SC_P_BOOL: s->i = ((const uint8_t *)p)[i]; break;
    case SC_P_I8: s->i = ((const int8_t *)p)[i]; break;
    case SC_P_I16: s->i = ((const int16_t *)p)[i]; break;
    case SC_P_I32: s->i = ((const int32_t *)p)[i]; break;
    case SC_P_I64: s->i = ((const int64_t *)p)[i]; break;
    case SC_P_I128: s->i128 = ((const sc_i128 *)p)[i]; break;
    case SC_P_F32: s->f = (double)((const float *)p)[i]; break;
    case SC_P_F64: s->f = ((const double *)p)[i]; break;
    case SC_P_INTERVAL: s->interval = ((const struct sc_interval *)p)[i]; break;
    default: return keep(heap, ((const struct sc_strv *)p)[i], &s->s);
    }
    return NULL;
}

static struct sc_error *update_first(const struct sc_agg_fn *f, void *const *states, const struct sc_vec *args, uint32_t n_args, const uint32_t *sel,
                                     uint32_t n, struct sc_agg_heap *heap) {
    (void)n_args;
    bool skip = sc_agg_ignores_nulls(f->agg);
    for (uint32_t i = 0; i < n; i++) {
        uint32_t row = sel ? sel[i] : i;
        if (!((struct value *)states[i])->has && !(skip && sc_vec_is_null(&args[0], row))) SC_TRY(take(states[i], &args[0], row, heap));
    }
    return NULL;
}

/* Of neighbours with the same state only the last one counts: no string is kept in vain. */
static struct sc_error *update_last(const struct sc_agg_fn *f, void *const *states, const struct sc_vec *args, uint32_t n_args, const uint32_t *sel,
                                    uint32_t n, struct sc_agg_heap *heap) {
    (void)n_args;
    bool skip = sc_agg_ignores_nulls(f->agg);
    for (uint32_t i = 0; i < n; i++) {
        uint32_t row = sel ? sel[i] : i;
        if (skip && sc_vec_is_null(&args[0], row)) continue;
        if (!skip && i + 1 < n && states[i + 1] == states[i]) continue;
        SC_TRY(take(states[i], &args[0], row, heap));
    }
    return NULL;
}

/* Columns: the value, and whether there was a row. */
static struct sc_error *merge_first(const struct sc_agg_fn *f, void *const *states, const struct sc_vec *cols, const uint32_t *sel, uint32_t n,
                                    struct sc_agg_heap *heap) {
    bool last = sc_agg_overwrites(f->agg);
    for (uint32_t i = 0; i < n; i++) {
        uint32_t row = sel ? sel[i] : i;
        bool seen = !sc_vec_is_null(&cols[1], row) && ((const uint8_t *)sc_vec_values(&cols[1]))[sc_vec_index(&cols[1], row)];
        if (seen && (last || !((struct value *)states[i])->has)) SC_TRY(take(states[i], &cols[0], row, heap));
    }
    return NULL;
}

/* ---- choice ---- */

typedef struct sc_error *update_fn(const struct sc_agg_fn *f, void *const *states, const struct sc_vec *args, uint32_t n_args, const uint32_t *sel,
                                   uint32_t n, struct sc_agg_heap *heap);
struct kind {
    update_fn *extreme;
    void (*save)(void *const *states, uint32_t n, struct sc_vec *out);
};

/* NULL alone has no type and no data. */
static struct sc_error *update_none(const struct sc_agg_fn *f, void *const *states, const struct sc_vec *args, uint32_t n_args, const uint32_t *sel, uint32_t n,
                                    struct sc_agg_heap *heap) {
    return (void)f, (void)states, (void)args, (void)n_args, (void)sel, (void)n, (void)heap, NULL;
}
static void save_none(void *const *states, uint32_t n, struct sc_vec *out) { (void)states, (void)n, (void)out; }

static const struct kind kinds[SC_P_COUNT] = {
    [SC_P_NONE] = {update_none, save_none},
    [SC_P_BOOL] = {update_u8, save_u8},   [SC_P_I8] = {update_i8, save_i8},       [SC_P_I16] = {update_i16, save_i16}, [SC_P_I32] = {update_i32, save_i32},
    [SC_P_I64] = {update_i64, save_i64},  [SC_P_I128] = {update_i128, save_i128}, [SC_P_F32] = {update_f32, save_f32}, [SC_P_F64] = {update_f64, save_f64},
    [SC_P_STR] = {update_str, save_str},  [SC_P_INTERVAL] = {NULL, save_interval},
};

static void save(const struct sc_agg_fn *f, void *const *states, uint32_t n, struct sc_vec *cols) {
    kinds[f->agg->args[0]->phys].save(states, n, &cols[0]);
    for (uint32_t i = 0; i < n; i++) {
        const struct value *s = states[i];
        if (!s->has || s->null) sc_bit_clear(cols[0].valid, i);
        if (f->n_cols > 1) ((uint8_t *)cols[1].data)[i] = s->has;
    }
}

static struct sc_error *finish(const struct sc_agg_fn *f, void *const *states, uint32_t n, struct sc_vec *out) {
    kinds[f->agg->args[0]->phys].save(states, n, out);
    for (uint32_t i = 0; i < n; i++)
        if (!((const struct value *)states[i])->has || ((const struct value *)states[i])->null) sc_bit_clear(out->valid, i);
    return NULL;
}

/* A state of min and max is an argument like any other. */
static struct sc_error *merge_extreme(const struct sc_agg_fn *f, void *const *states, const struct sc_vec *cols, const uint32_t *sel, uint32_t n,
                                      struct sc_agg_heap *heap) {
    return f->update(f, states, cols, 1, sel, n, heap);
}

bool sc_agg_value(const struct sc_expr *agg, struct sc_agg_fn *ret) {
    bool first = agg->fn == SC_F_FIRST || agg->fn == SC_F_LAST || agg->fn == SC_F_ANY_VALUE;
    if (first && agg->n_args > 1 && (agg->args[1]->kind != SC_X_LITERAL || agg->args[1]->type->id != SC_T_BOOLEAN)) return false;
    if (!first && agg->fn != SC_F_MIN && agg->fn != SC_F_MAX) return false;
    const struct sc_expr *x = agg->args[0];
    const struct kind *k = &kinds[x->phys];
    if (!k->save || (!first && !k->extreme) || x->phys != sc_phys_of(x->type) || (!first && !sc_collation_is_binary(x->type->collation))) return false;
    *ret = (struct sc_agg_fn){.state_size = sizeof(struct value), .n_cols = first ? 2 : 1, .cols = {x->type, sc_type_of(SC_T_BOOLEAN)},
                              .col_phys = {x->phys, SC_P_BOOL}, .init = init_value, .update = sc_agg_overwrites(agg) ? update_last : first ? update_first : k->extreme,
                              .merge = first ? merge_first : merge_extreme, .save = save, .finish = finish, .agg = agg};
    return true;
}

void sc_agg_prefer_row(const struct sc_agg_fn *f, void *state, const struct sc_vec *args, uint32_t row) {
    struct value *s = state;
    if ((f->update != update_f32 && f->update != update_f64) || !s->has || s->f != 0 || sc_vec_is_null(args, row)) return;
    const void *values = sc_vec_values(args);
    const uint32_t i = sc_vec_index(args, row);
    const double x = f->update == update_f32 ? (double)((const float *)values)[i] : ((const double *)values)[i];
    if (x == 0) s->f = x;
}
