/* Comparisons, tests for null, the greatest and least. Two relations suffice: a > b is b < a, a >= b is not a < b; floats
 * have a total order here (NaN is the greatest and equals itself). */
#include "roles/common/value/decimal.h"
#include "roles/common/expr/eval/nested.h"
#include "roles/common/column/bitmap.h"
#include "roles/common/column/collation.h"

/* ---- relations ---- */

#define ORDER(T)                                                    \
    static inline uint8_t eq_##T(T x, T y) { return x == y; }       \
    static inline uint8_t lt_##T(T x, T y) { return x < y; }
ORDER(uint8_t)
ORDER(int8_t)
ORDER(int16_t)
ORDER(int32_t)
ORDER(int64_t)
ORDER(sc_i128)
#undef ORDER
#define ORDER(T)                                                                              \
    static inline uint8_t eq_##T(T x, T y) { return (x == y) | ((x != x) & (y != y)); }       \
    static inline uint8_t lt_##T(T x, T y) { return (x < y) | ((x == x) & (y != y)); }
ORDER(float)
ORDER(double)
#undef ORDER

typedef struct sc_strv strv;
static inline uint8_t eq_strv(strv x, strv y) { return sc_strv_eq(&x, &y); }
static inline uint8_t lt_strv(strv x, strv y) { return sc_strv_less(&x, &y); }

/* ---- loops ---- */

struct sides {
    const void *a, *b;
    uint32_t ma, mb;
    uint8_t flip; /* 1: the relation's opposite */
};

static struct sides sides_of(const struct sc_call *c) {
    struct sides s = {c->v[0], c->v[1], c->mask[0], c->mask[1], 0};
    unsigned fn = c->e->fn;
    if (fn == SC_F_GT || fn == SC_F_LE) s = (struct sides){s.b, s.a, s.mb, s.ma, 0};
    s.flip = fn == SC_F_NE || fn == SC_F_LE || fn == SC_F_GE;
    return s;
}

#define COMPARE(T, rel, target)                                                                 \
    target static struct sc_error *k_##rel##_##T(struct sc_call *c) {                         \
        const struct sides s = sides_of(c);                                                   \
        const T *restrict a = s.a, *restrict b = s.b;                                         \
        uint8_t *restrict o = c->out;                                                         \
        const uint32_t n = c->n;                                                              \
        const uint8_t flip = s.flip;                                                          \
        if (c->rows) {                                                                        \
            for (uint32_t k = 0; k < n; k++) {                                                \
                uint32_t i = c->rows[k];                                                      \
                o[i] = rel##_##T(a[i & s.ma], b[i & s.mb]) ^ flip;                            \
            }                                                                                 \
        } else if (!s.ma) {                                                                   \
            const T x = a[0];                                                                 \
            for (uint32_t i = 0; i < n; i++) o[i] = rel##_##T(x, b[i]) ^ flip;                \
        } else if (!s.mb) {                                                                   \
            const T y = b[0];                                                                 \
            for (uint32_t i = 0; i < n; i++) o[i] = rel##_##T(a[i], y) ^ flip;                \
        } else {                                                                              \
            for (uint32_t i = 0; i < n; i++) o[i] = rel##_##T(a[i], b[i]) ^ flip;             \
        }                                                                                     \
        return NULL;                                                                          \
    }                                                                                         \
    static uint32_t s_##rel##_##T(const struct sc_call *c, uint32_t *restrict sel) {          \
        const struct sides s = sides_of(c);                                                   \
        const T *a = s.a, *b = s.b;                                                           \
        const uint32_t *rows = c->rows;                                                       \
        uint32_t m = 0;                                                                       \
        for (uint32_t k = 0; k < c->n; k++) {                                                 \
            uint32_t i = rows ? rows[k] : k;                                                  \
            sel[m] = i;                                                                       \
            m += rel##_##T(a[i & s.ma], b[i & s.mb]) ^ s.flip;                                \
        }                                                                                     \
        return m;                                                                             \
    }
#define BOTH(T, target) COMPARE(T, eq, target) COMPARE(T, lt, target)
BOTH(uint8_t, )
BOTH(int8_t, )
BOTH(int16_t, )
BOTH(int32_t, SC_WIDE)
BOTH(int64_t, SC_WIDE)
BOTH(sc_i128, )
BOTH(float, )
BOTH(double, SC_WIDE)
BOTH(strv, )
#undef BOTH
#undef COMPARE

static bool holds(unsigned fn, int order) {
    switch (fn) {
    case SC_F_EQ: return order == 0;
    case SC_F_NE: return order != 0;
    case SC_F_LT: return order < 0;
    case SC_F_LE: return order <= 0;
    case SC_F_GT: return order > 0;
    default: return order >= 0;
    }
}

/* Lists, structs and calendar intervals. */
static struct sc_error *k_compare_any(struct sc_call *c) {
    uint8_t *o = c->out;
    SC_EACH(c, i)
    o[i] = holds(c->e->fn, sc_vec_compare(&c->args[0], i, &c->args[1], i));
    return NULL;
}

static sc_i128 decimal_at(const struct sc_call *c, uint32_t k, uint32_t i) {
    return c->args[k].phys == SC_P_I64 ? SC_ARG(c, int64_t, k, i) : SC_ARG(c, sc_i128, k, i);
}
static struct sc_error *k_compare_scales(struct sc_call *c) {
    uint8_t *o = c->out;
    unsigned sa = c->e->args[0]->type->scale, sb = c->e->args[1]->type->scale;
    SC_EACH(c, i)
    o[i] = holds(c->e->fn, sc_decimal_compare(decimal_at(c, 0, i), sa, decimal_at(c, 1, i), sb));
    return NULL;
}

/* ---- choice ---- */

struct pair {
    sc_kernel_fn run;
    sc_select_fn select;
};

static struct pair typed(const struct sc_expr *e) {
#define ROW(p, T) [SC_P_##p] = {{k_eq_##T, s_eq_##T}, {k_lt_##T, s_lt_##T}}
    static const struct pair table[SC_P_COUNT][2] = {ROW(BOOL, uint8_t), ROW(I8, int8_t),    ROW(I16, int16_t), ROW(I32, int32_t), ROW(I64, int64_t),
                                                     ROW(I128, sc_i128), ROW(F32, float), ROW(F64, double),  ROW(STR, strv)};
#undef ROW
    const struct sc_expr *a = e->args[0], *b = e->args[1];
    bool alike = a->phys == b->phys && a->type->scale == b->type->scale;
    return alike ? table[a->phys][e->fn != SC_F_EQ && e->fn != SC_F_NE && e->fn != SC_F_EQ_NULL] : (struct pair){0};
}

static bool comparable(const struct sc_type *a, const struct sc_type *b) {
    if (a->id == SC_T_MAP || a->id == SC_T_VARIANT || !sc_collation_is_binary(a->collation) || !sc_collation_is_binary(b->collation)) return false;
    if (sc_type_is_string(a) && sc_type_is_string(b)) return true;
    return a->id == b->id && (a->id == SC_T_DECIMAL || !a->n_fields || sc_type_eq(a, b));
}

static sc_kernel_fn choose_compare(const struct sc_expr *e, uint8_t *flags) {
    const struct sc_expr *a = e->args[0], *b = e->args[1];
    if (!comparable(a->type, b->type)) return NULL;
    struct pair p = typed(e);
    if (p.run) {
        if (a->phys != SC_P_STR) *flags |= SC_K_DENSE;
        return p.run;
    }
    return a->type->id == SC_T_DECIMAL ? k_compare_scales : k_compare_any;
}

static sc_select_fn choose_select(const struct sc_expr *e) {
    return typed(e).select;
}

/* ---- nulls ---- */

static struct sc_error *k_eq_null_any(struct sc_call *c) {
    uint8_t *o = c->out;
    SC_EACH(c, i) {
        bool x = sc_vec_is_null(&c->args[0], i), y = sc_vec_is_null(&c->args[1], i);
        o[i] = x || y ? x == y : sc_vec_compare(&c->args[0], i, &c->args[1], i) == 0;
    }
    return NULL;
}
static struct sc_error *k_eq_null(struct sc_call *c) {
    const sc_kernel_fn equal = c->args[0].phys == SC_P_STR ? NULL : typed(c->e).run;
    return equal ? sc_call_patch_nulls(c, equal, k_eq_null_any) : k_eq_null_any(c);
}
static sc_kernel_fn choose_eq_null(const struct sc_expr *e, uint8_t *flags) {
    (void)flags;
    const struct sc_type *a = e->args[0]->type, *b = e->args[1]->type;
    if (a->id == SC_T_DECIMAL && a->scale != b->scale) return NULL;
    return comparable(a, b) || a->id == SC_T_VOID || b->id == SC_T_VOID ? k_eq_null : NULL;
}

static struct sc_error *k_is_null(struct sc_call *c) {
    uint8_t *o = c->out;
    const struct sc_vec *v = &c->args[0];
    uint8_t on_null = c->e->fn == SC_F_IS_NULL;
    if (!v->valid && v->phys != SC_P_NONE) {
        memset(o, !on_null, c->rows ? c->rows[c->n - 1] + 1 : c->n); /* never called without rows */
        return NULL;
    }
    if (!c->rows && v->form != SC_CONST && v->phys != SC_P_NONE) {
        for (uint32_t i = 0; i < c->n; i += 64) sc_bitmap_unpack(on_null ? ~v->valid[i / 64] : v->valid[i / 64], c->n - i, o + i);
        return NULL;
    }
    SC_EACH(c, i) o[i] = sc_vec_is_null(v, i) == on_null;
    return NULL;
}

static inline int8_t not_bool(uint8_t x, uint8_t *r) {
    *r = x ^ 1;
    return 0;
}
static struct sc_error *never(const struct sc_call *c, uint32_t i) {
    (void)c;
    (void)i;
    return NULL;
}
SC_UNARY(k_not, uint8_t, uint8_t, int8_t, not_bool, never)

/* ---- greatest, least ---- */

static struct sc_error *k_extreme(struct sc_call *c) {
    int want = c->e->fn == SC_F_GREATEST ? 1 : -1;
    uint32_t size = sc_phys_size((enum sc_phys)c->e->phys);
    SC_EACH(c, i) {
        const struct sc_vec *best = NULL;
        for (uint32_t k = 0; k < c->n_args; k++) {
            const struct sc_vec *v = &c->args[k];
            if (sc_vec_is_null(v, i)) continue;
            int order = best ? sc_vec_compare(v, i, best, i) : want;
            if (order * want > 0) best = v;
        }
        if (best && c->e->type->n_fields)
            sc_call_copy(c, i, best, i);
        else if (best)
            memcpy((char *)c->out + (size_t)i * size, (const char *)best->data + (size_t)sc_vec_index(best, i) * size, size);
        else
            sc_call_null(c, i);
    }
    return NULL;
}
#define EXTREME(T)                                                                                  \
    static inline T extreme_##T(T best, T x, bool greatest) { return (greatest ? lt_##T(best, x) : lt_##T(x, best)) ? x : best; } \
    SC_WIDE static struct sc_error *k_plain_extreme_##T(struct sc_call *c) {                        \
        const bool greatest = c->e->fn == SC_F_GREATEST;                                            \
        const uint32_t n = c->n;                                                                    \
        T *restrict o = c->out;                                                                     \
        sc_vec_gather(c->args, c->rows, n, o, false);                                               \
        for (const struct sc_vec *arg = c->args + 1; arg < c->args + c->n_args; arg++) {            \
            const T *restrict v = arg->data;                                                        \
            if (c->rows) SC_EACH(c, i) o[i] = extreme_##T(o[i], v[sc_vec_index(arg, i)], greatest); \
            else if (arg->form == SC_CONST) for (uint32_t i = 0; i < n; i++) o[i] = extreme_##T(o[i], v[0], greatest); \
            else for (uint32_t i = 0; i < n; i++) o[i] = extreme_##T(o[i], v[i], greatest);         \
        }                                                                                           \
        return NULL;                                                                                \
    }                                                                                               \
    static struct sc_error *k_extreme_##T(struct sc_call *c) { return sc_call_patch_nulls(c, k_plain_extreme_##T, k_extreme); }
EXTREME(int32_t)
EXTREME(int64_t)
EXTREME(double)
#undef EXTREME

static sc_kernel_fn choose_extreme(const struct sc_expr *e, uint8_t *flags) {
    (void)flags;
    for (uint32_t i = 0; i < e->n_args; i++)
        if (e->args[i]->phys != e->phys || e->args[i]->type->scale != e->type->scale || !comparable(e->type, e->args[i]->type)) return NULL;
    return e->phys == SC_P_I32 ? k_extreme_int32_t : e->phys == SC_P_I64 ? k_extreme_int64_t : e->phys == SC_P_F64 ? k_extreme_double : k_extreme;
}

#define CMP(fn) {SC_F_##fn, 0, {SC_M_ANY, SC_M_ANY}, SC_M(BOOLEAN), .choose = choose_compare, .choose_select = choose_select}
static const struct sc_kernel sc_kernels_compare_table[] = {
    CMP(EQ), CMP(NE), CMP(LT), CMP(LE), CMP(GT), CMP(GE),
    {SC_F_EQ_NULL, SC_K_NULLS, {SC_M_ANY, SC_M_ANY}, SC_M(BOOLEAN), .choose = choose_eq_null},
    {SC_F_IS_NULL, SC_K_NULLS | SC_K_ANY_FORM, {SC_M_ANY}, SC_M(BOOLEAN), k_is_null},
    {SC_F_IS_NOT_NULL, SC_K_NULLS | SC_K_ANY_FORM, {SC_M_ANY}, SC_M(BOOLEAN), k_is_null},
    {SC_F_NOT, SC_K_DENSE, {SC_M(BOOLEAN)}, SC_M(BOOLEAN), k_not},
    {SC_F_GREATEST, SC_K_NULLS | SC_K_VARIADIC, {SC_M_ANY, SC_M_ANY}, SC_M_ANY, .choose = choose_extreme},
    {SC_F_LEAST, SC_K_NULLS | SC_K_VARIADIC, {SC_M_ANY, SC_M_ANY}, SC_M_ANY, .choose = choose_extreme},
};
SC_KERNELS(sc_kernels_compare);
