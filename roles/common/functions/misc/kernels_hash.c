/* hash(), xxhash64() and crc32(), with the values that Spark gives: tables are bucketed and data is compared by them. */
#include <libdeflate.h>
#include <math.h>
#define XXH_INLINE_ALL
#include <xxhash.h>

#include "hash.h"
#include "roles/common/value/murmur.h"
#include "roles/common/expr/eval/kernel.h"
#include "roles/common/expr/signature.h"

typedef uint64_t (*hash_fn)(const void *p, size_t n, uint64_t seed);

static uint64_t murmur(const void *p, size_t n, uint64_t seed) { return sc_hash_murmur(p, n, (uint32_t)seed); }
static uint64_t xxhash(const void *p, size_t n, uint64_t seed) { return XXH64(p, n, seed); }

static uint64_t of_int(hash_fn f, int32_t v, uint64_t h) { return f(&v, 4, h); }
static uint64_t of_long(hash_fn f, int64_t v, uint64_t h) { return f(&v, 8, h); }

/* As BigInteger writes it: big-endian, no more bytes than the sign needs. */
static uint64_t of_wide(hash_fn f, sc_i128 v, uint64_t h) {
    unsigned char bytes[16];
    size_t n = 16;
    for (size_t i = 0; i < 16; i++) bytes[15 - i] = (unsigned char)((unsigned __int128)v >> (8 * i));
    while (n > 1 && (bytes[16 - n] == (v < 0 ? 0xff : 0)) && (bytes[17 - n] >> 7) == (v < 0)) n--;
    return f(bytes + 16 - n, n, h);
}

static uint64_t of_real(hash_fn f, const struct sc_vec *v, uint32_t at, uint64_t h) {
    if (v->phys == SC_P_F32) {
        float x = ((const float *)sc_vec_values(v))[at];
        return x == 0 ? of_int(f, 0, h) : isnan(x) ? of_int(f, 0x7fc00000, h) : f(&x, 4, h);
    }
    double x = ((const double *)sc_vec_values(v))[at];
    return x == 0 ? of_long(f, 0, h) : isnan(x) ? of_long(f, INT64_C(0x7ff8000000000000), h) : f(&x, 8, h);
}

/* A null changes nothing. */
__attribute__((noinline)) static uint64_t hash_value(hash_fn f, const struct sc_vec *v, uint32_t row, uint64_t h) {
    if (sc_vec_is_null(v, row)) return h;
    const void *p = sc_vec_values(v);
    uint32_t at = sc_vec_index(v, row);
    bool decimal = v->type->id == SC_T_DECIMAL;
    switch (v->phys) {
    case SC_P_BOOL: return of_int(f, ((const uint8_t *)p)[at], h);
    case SC_P_I8: return of_int(f, ((const int8_t *)p)[at], h);
    case SC_P_I16: return of_int(f, ((const int16_t *)p)[at], h);
    case SC_P_I32: return decimal ? of_long(f, ((const int32_t *)p)[at], h) : of_int(f, ((const int32_t *)p)[at], h);
    case SC_P_I64:
        if (decimal && v->type->precision > 18) return of_wide(f, ((const int64_t *)p)[at], h);
        return of_long(f, ((const int64_t *)p)[at], h);
    case SC_P_I128: {
        sc_i128 x = ((const sc_i128 *)p)[at];
        return v->type->precision > 18 ? of_wide(f, x, h) : of_long(f, (int64_t)x, h);
    }
    case SC_P_F32:
    case SC_P_F64: return of_real(f, v, at, h);
    case SC_P_STR: {
        struct sc_str s = sc_strv_str(&((const struct sc_strv *)p)[at]);
        return f(s.p, s.n, h);
    }
    case SC_P_INTERVAL: {
        struct sc_interval x = ((const struct sc_interval *)p)[at];
        return of_int(f, x.months, of_int(f, x.days, of_long(f, x.micros, h)));
    }
    case SC_P_LIST: {
        struct sc_listv l = ((const struct sc_listv *)p)[at];
        for (uint32_t i = l.off; i < l.off + l.n; i++)
            for (uint32_t k = 0; k < v->n_child; k++) h = hash_value(f, &v->child[k], i, h);
        return h;
    }
    default:
        for (uint32_t k = 0; k < v->n_child; k++) h = hash_value(f, &v->child[k], v->form == SC_CONST ? 0 : row, h);
        return h;
    }
}

uint64_t sc_hash_xx(const struct sc_vec *v, uint32_t row, uint64_t seed) { return hash_value(xxhash, v, row, seed); }

/* Mixes one argument into the hash of each row. Inlined, so that `wide` and the sizes of integers are constants in its loops. */
static inline __attribute__((always_inline)) void hash_column(const struct sc_call *c, const struct sc_vec *v, bool wide, uint64_t *h) {
#define MIX(p, n) (h[i] = wide ? XXH64(p, n, h[i]) : sc_hash_murmur(p, n, (uint32_t)h[i]))
    bool plain = v->form == SC_FLAT && !v->valid, decimal = v->type->id == SC_T_DECIMAL;
    if (plain && v->phys == SC_P_I32 && !decimal) {
        SC_EACH(c, i) MIX((const int32_t *)v->data + i, 4);
    } else if (plain && v->phys == SC_P_I64 && !(decimal && v->type->precision > 18)) {
        SC_EACH(c, i) MIX((const int64_t *)v->data + i, 8);
    } else if (v->phys == SC_P_I32 && !decimal) {
        const int32_t *values = sc_vec_values(v);
        SC_EACH(c, i) if (!sc_vec_is_null(v, i)) MIX(values + sc_vec_index(v, i), 4);
    } else if (v->phys == SC_P_I64 && !(decimal && v->type->precision > 18)) {
        const int64_t *values = sc_vec_values(v);
        SC_EACH(c, i) if (!sc_vec_is_null(v, i)) MIX(values + sc_vec_index(v, i), 8);
    } else if (v->phys == SC_P_STR && v->form != SC_CONST) {
        const struct sc_strv *strings = sc_vec_values(v);
        SC_EACH(c, i) {
            if (sc_vec_is_null(v, i)) continue;
            struct sc_str s = sc_strv_str(&strings[sc_vec_index(v, i)]);
            MIX(s.p, s.n);
        }
    } else {
        SC_EACH(c, i) h[i] = hash_value(wide ? xxhash : murmur, v, i, h[i]);
    }
#undef MIX
}

/* Flattened, or the compiler calls the general XXH64 for each integer. */
__attribute__((flatten)) static struct sc_error *k_hash(struct sc_call *c) {
    bool wide = c->e->fn == SC_F_XXHASH64;
    uint64_t *h = wide ? c->out : sc_arena_alloc(c->heap, (size_t)c->total * sizeof *h);
    SC_TRY_ALLOC(h);
    SC_EACH(c, i) h[i] = 42;
    for (uint32_t k = 0; k < c->n_args; k++) {
        if (wide)
            hash_column(c, &c->args[k], true, h);
        else
            hash_column(c, &c->args[k], false, h);
    }
    if (!wide) SC_EACH(c, i) ((int32_t *)c->out)[i] = (int32_t)h[i];
    return NULL;
}

static struct sc_error *prepare_hash(struct sc_arena *a, const struct sc_expr *e, struct sc_program_env *env, const void **ret) {
    (void)env;
    *ret = NULL;
    return sc_sig_check_hashable(a, e); /* partitioning and bucketing make calls that no analyzer has seen */
}

static struct sc_error *k_crc32(struct sc_call *c) {
    SC_EACH(c, i) {
        const struct sc_str s = sc_arg_str(c, 0, i);
        ((int64_t *)c->out)[i] = libdeflate_crc32(0, s.p, s.n);
    }
    return NULL;
}

#define F(id, ...) {.fn = SC_F_##id, __VA_ARGS__}
static const struct sc_kernel sc_kernels_hash_table[] = {
    F(HASH, .run = k_hash, .flags = SC_K_NULLS | SC_K_ANY_FORM, .prepare = prepare_hash), F(XXHASH64, .run = k_hash, .flags = SC_K_NULLS | SC_K_ANY_FORM, .prepare = prepare_hash),
    F(CRC32, .run = k_crc32),
};
SC_KERNELS(sc_kernels_hash);
