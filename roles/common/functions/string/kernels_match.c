/* LIKE, RLIKE, IN. */
#include <xxhash.h>

#include "base/map.h"
#include "roles/common/column/pack.h"
#include "roles/common/expr/eval/kernel.h"
#include "roles/common/value/string/like.h"

static struct sc_str str_at(const struct sc_call *c, uint32_t k, uint32_t i) {
    return sc_strv_str(&((const struct sc_strv *)c->v[k])[i & c->mask[k]]);
}

/* ---- LIKE ---- */

/* A pattern that differs from row to row: the last one is kept. */
struct like_local {
    struct sc_local base;
    struct sc_arena mem;
    struct sc_str pattern, escape;
    const struct sc_like *like;
};
static void free_like(struct sc_local *l) {
    sc_arena_free(&((struct like_local *)l)->mem);
    free(l);
}

static struct sc_error *pattern_of_row(struct sc_call *c, uint32_t i, const struct sc_like **ret) {
    struct sc_str pattern = str_at(c, 1, i), escape = c->n_args > 2 ? str_at(c, 2, i) : SC_STR("\\");
    struct like_local *l = (struct like_local *)*c->local;
    if (!l) {
        l = calloc(1, sizeof *l);
        SC_TRY_ALLOC(l);
        l->base.free = free_like;
        *c->local = &l->base;
    }
    if (!l->like || !sc_str_eq(pattern, l->pattern) || !sc_str_eq(escape, l->escape)) {
        sc_arena_reset(&l->mem);
        l->like = NULL;
        l->pattern = sc_arena_str(&l->mem, pattern);
        l->escape = sc_arena_str(&l->mem, escape);
        if (!l->pattern.p || !l->escape.p) return sc_error_no_memory();
        SC_TRY(sc_error_at(sc_like_compile(&l->mem, pattern, escape, &l->like), c->e->at));
    }
    *ret = l->like;
    return NULL;
}

static struct sc_error *k_like(struct sc_call *c) {
    const struct sc_like *like = c->state;
    uint8_t *o = c->out;
    SC_EACH(c, i) {
        if (!c->state) SC_TRY(pattern_of_row(c, i, &like));
        o[i] = sc_like_match(like, str_at(c, 0, i));
    }
    return NULL;
}

static struct sc_error *prepare_like(struct sc_arena *a, const struct sc_expr *e, struct sc_program_env *env, const void **ret) {
    (void)env;
    for (uint32_t i = 1; i < e->n_args; i++)
        if (e->args[i]->kind != SC_X_LITERAL || e->args[i]->value->null) return NULL;
    const struct sc_like *like;
    SC_TRY(sc_like_compile(a, e->args[1]->value->s, e->n_args > 2 ? e->args[2]->value->s : SC_STR("\\"), &like));
    *ret = like;
    return NULL;
}

/* ---- IN ---- */

/* An open-addressed table of 64-bit keys, or of strings. Numbers that 64 bits cannot hold are few: they stand in a list. */
struct in_set {
    bool has_null;
    uint32_t mask;         /* slots - 1 */
    int64_t none;          /* marks an empty slot: a key that is not in the set */
    int64_t *keys;
    struct sc_strv *strings; /* n = UINT32_MAX: empty */
    sc_i128 *wide;
    uint32_t n_wide;
};

static uint64_t hash_key(int64_t k) { return (uint64_t)k * UINT64_C(0x9e3779b97f4a7c15) >> 32; }
static uint64_t hash_str(const struct sc_strv *s) {
    uint64_t a, b;
    if (s->n > SC_STRV_INLINE) return XXH3_64bits(s->ptr, s->n);
    memcpy(&a, s, 8);
    memcpy(&b, s->rest, 8);
    return sc_mix64(a ^ b * UINT64_C(0xd6e8feb86659fd93));
}

static int64_t float_key(double v) { /* equal numbers have equal keys */
    int64_t k;
    if (v == 0) v = 0;
    if (v != v) return INT64_C(0x7ff8000000000000);
    memcpy(&k, &v, 8);
    return k;
}

static bool has_key(const struct in_set *s, int64_t k) {
    if (k == s->none) return false;
    for (uint64_t i = hash_key(k);; i++) {
        int64_t x = s->keys[i & s->mask];
        if (x == k) return true;
        if (x == s->none) return false;
    }
}
static bool has_str(const struct in_set *s, const struct sc_strv *v) {
    for (uint64_t i = hash_str(v);; i++) {
        const struct sc_strv *x = &s->strings[i & s->mask];
        if (x->n == UINT32_MAX) return false;
        if (sc_strv_eq(x, v)) return true;
    }
}
static bool has_wide(const struct in_set *s, sc_i128 v) {
    if (v == (int64_t)v) return has_key(s, (int64_t)v);
    for (uint32_t i = 0; i < s->n_wide; i++)
        if (s->wide[i] == v) return true;
    return false;
}

#define IN(name, T, test)                                                                     \
    static struct sc_error *k_in_##name(struct sc_call *c) {                                  \
        const struct in_set *s = c->state;                                                    \
        uint8_t *o = c->out;                                                                  \
        SC_EACH(c, i) {                                                                       \
            const T *v = &((const T *)c->v[0])[i & c->mask[0]];                               \
            o[i] = test;                                                                      \
            if (!o[i] && s->has_null) sc_call_null(c, i);                                     \
        }                                                                                     \
        return NULL;                                                                          \
    }
IN(bool, uint8_t, has_key(s, *v))
IN(i8, int8_t, has_key(s, *v))
IN(i16, int16_t, has_key(s, *v))
IN(i32, int32_t, has_key(s, *v))
IN(i64, int64_t, has_key(s, *v))
IN(i128, sc_i128, has_wide(s, *v))
IN(f32, float, has_key(s, float_key((double)*v)))
IN(f64, double, has_key(s, float_key(*v)))
IN(str, struct sc_strv, has_str(s, v))
#undef IN

#define FEW_LITERALS 8u /* comparing every row with each of them is cheaper than a lookup */
#define IN_FEW(name, T)                                                                       \
    SC_WIDE static struct sc_error *k_in_few_##name(struct sc_call *c) {                      \
        const T *restrict v = c->v[0];                                                        \
        uint8_t *restrict o = c->out;                                                         \
        const uint32_t n = c->n;                                                              \
        if (c->rows) return k_in_##name(c);                                                   \
        memset(o, 0, n);                                                                      \
        for (uint32_t k = 1; k < c->e->n_args; k++) {                                         \
            const T x = (T)c->e->args[k]->value->i;                                           \
            for (uint32_t i = 0; i < n; i++) o[i] |= v[i] == x;                               \
        }                                                                                     \
        return NULL;                                                                          \
    }
IN_FEW(i32, int32_t)
IN_FEW(i64, int64_t)
#undef IN_FEW

/* Arrays and structs, by their bytes as keys. As for =, a null inside one equals a null inside another. */
static struct sc_error *k_in_nested(struct sc_call *c) {
    const struct in_set *s = c->state;
    struct sc_buf b = {0};
    uint8_t *o = c->out;
    SC_EACH(c, i) {
        b.n = 0;
        sc_pack(&b, &c->args[0], i, true);
        if (b.failed) break;
        const struct sc_strv key = sc_strv_make((const char *)b.p, (uint32_t)b.n);
        o[i] = has_str(s, &key);
        if (!o[i] && s->has_null) sc_call_null(c, i);
    }
    bool failed = b.failed;
    sc_buf_free(&b);
    return failed ? sc_error_no_memory() : NULL;
}

static sc_kernel_fn choose_in(const struct sc_expr *e, uint8_t *flags) {
    static const sc_kernel_fn table[SC_P_COUNT] = {[SC_P_BOOL] = k_in_bool, [SC_P_I8] = k_in_i8,     [SC_P_I16] = k_in_i16, [SC_P_I32] = k_in_i32,
                                                   [SC_P_I64] = k_in_i64,   [SC_P_I128] = k_in_i128, [SC_P_F32] = k_in_f32, [SC_P_F64] = k_in_f64,
                                                   [SC_P_STR] = k_in_str,   [SC_P_LIST] = k_in_nested, [SC_P_STRUCT] = k_in_nested};
    const struct sc_type *t = e->args[0]->type;
    const unsigned phys = e->args[0]->phys;
    bool has_few = e->n_args <= 1 + FEW_LITERALS && (phys == SC_P_I32 || phys == SC_P_I64);
    for (uint32_t i = 1; i < e->n_args; i++) {
        const struct sc_type *u = e->args[i]->type;
        if (e->args[i]->kind != SC_X_LITERAL || (t->n_fields && !sc_type_eq(u, t))) return NULL;
        if (!e->args[i]->value->null && !(u->id == t->id && u->scale == t->scale) && !(sc_type_is_string(u) && sc_type_is_string(t))) return NULL;
        has_few &= !e->args[i]->value->null && e->args[i]->phys == phys;
    }
    *flags |= has_few ? SC_K_DENSE : 0;
    return has_few ? (phys == SC_P_I32 ? k_in_few_i32 : k_in_few_i64) : t->collation ? NULL : table[phys];
}

static bool literal_key(const struct sc_expr *x, int64_t *ret) {
    if (x->phys == SC_P_I128) {
        *ret = (int64_t)x->value->i128;
        return x->value->i128 == *ret;
    }
    *ret = x->phys == SC_P_F32 || x->phys == SC_P_F64 ? float_key(x->value->f) : x->value->i;
    return true;
}

static void put_str(struct in_set *s, struct sc_str v) {
    struct sc_strv x = sc_strv_make(v.p, (uint32_t)v.n);
    uint64_t i = hash_str(&x);
    while (s->strings[i & s->mask].n != UINT32_MAX) i++;
    s->strings[i & s->mask] = x;
}
static struct sc_error *put_nested(struct sc_arena *a, struct in_set *s, const struct sc_expr *literal) {
    struct sc_arena scratch = {0};
    struct sc_buf b = {0};
    struct sc_vec v;
    struct sc_error *e = sc_literal_vec(&scratch, literal->type, &literal->value, 1, &v);
    if (!e) sc_pack(&b, &v, 0, true);
    struct sc_str key = e || b.failed ? (struct sc_str){0} : sc_arena_str(a, (struct sc_str){b.p ? (const char *)b.p : "", b.n});
    if (key.p) put_str(s, key);
    sc_buf_free(&b);
    sc_arena_free(&scratch);
    return e || key.p ? e : sc_error_no_memory();
}
static void put_key(struct in_set *s, int64_t k) {
    uint64_t i = hash_key(k);
    while (s->keys[i & s->mask] != s->none && s->keys[i & s->mask] != k) i++;
    s->keys[i & s->mask] = k;
}

/* A key that no literal has: one of n + 1 numbers is free. */
static int64_t free_key(const struct sc_expr *e, const struct in_set *s, uint8_t *taken) {
    int64_t k, base = INT64_MIN + 12345;
    for (uint32_t i = 1; i < e->n_args; i++)
        if (!e->args[i]->value->null && literal_key(e->args[i], &k) && (uint64_t)k - (uint64_t)base <= s->mask) taken[k - base] = 1;
    for (k = 0; taken[k];) k++;
    return base + k;
}

static struct sc_error *prepare_in(struct sc_arena *a, const struct sc_expr *e, struct sc_program_env *env, const void **ret) {
    (void)env;
    struct in_set *s = SC_NEW(a, struct in_set);
    SC_TRY_ALLOC(s);
    uint32_t slots = 4;
    while (slots < SC_MAX(2 * e->n_args, SC_MIN(16 * e->n_args, 1024u))) slots *= 2; /* few collisions, which are mispredicted */
    s->mask = slots - 1;
    bool nested = e->args[0]->phys == SC_P_LIST || e->args[0]->phys == SC_P_STRUCT, strings = nested || e->args[0]->phys == SC_P_STR;
    if (strings) {
        s->strings = SC_NEW_N(a, struct sc_strv, slots);
        SC_TRY_ALLOC(s->strings);
        for (uint32_t i = 0; i < slots; i++) s->strings[i].n = UINT32_MAX;
    } else {
        uint8_t *taken = SC_NEW_N(a, uint8_t, slots);
        s->keys = SC_NEW_N(a, int64_t, slots);
        s->wide = SC_NEW_N(a, sc_i128, e->n_args);
        if (!taken || !s->keys || !s->wide) return sc_error_no_memory();
        s->none = free_key(e, s, taken);
        for (uint32_t i = 0; i < slots; i++) s->keys[i] = s->none;
    }
    for (uint32_t i = 1; i < e->n_args; i++) {
        const struct sc_expr *x = e->args[i];
        int64_t k;
        if (x->value->null)
            s->has_null = true;
        else if (nested)
            SC_TRY(put_nested(a, s, x));
        else if (strings)
            put_str(s, x->value->s);
        else if (literal_key(x, &k))
            put_key(s, k);
        else
            s->wide[s->n_wide++] = x->value->i128;
    }
    *ret = s;
    return NULL;
}

#define S SC_M_STR
#define B SC_M(BOOLEAN)
static const struct sc_kernel sc_kernels_match_table[] = {
    {SC_F_LIKE, 0, {S, S}, B, k_like, .prepare = prepare_like},
    {SC_F_LIKE, 0, {S, S, S}, B, k_like, .prepare = prepare_like},
    {SC_K_IN, 0, {SC_M_ANY}, B, .choose = choose_in, .prepare = prepare_in},
};
SC_KERNELS(sc_kernels_match);
