#include "kernel.h"

#include "base/buf.h"
#include "roles/common/column/bitmap.h"
#include "roles/common/column/short_string.h"
#include "roles/common/expr/signature.h"
#include "roles/common/value/datetime/zone.h"

struct sc_error *sc_env_zone(struct sc_program_env *env, const struct sc_zone **ret) {
    if (!env->zone_loaded) SC_TRY(sc_zone_load(env->a, sc_str_c(env->zone_name), &env->zone));
    env->zone_loaded = true;
    *ret = env->zone;
    return NULL;
}

struct sc_error *sc_call_texts(struct sc_call *c, struct sc_error *(*f)(struct sc_call *c, uint32_t row, struct sc_buf *b)) {
    struct sc_buf b = {.limit = c->heap->bank ? SC_MIN(c->heap->bank->left / 2, SC_TEXT_BYTES_MAX) : 0}; /* and as much for the copy */
    struct sc_error *e = NULL;
    SC_EACH(c, i) {
        b.n = 0;
        if ((e = f(c, i, &b))) break;
        if (!sc_bit(c->valid, i)) continue;
        if (!b.failed && b.n && b.n <= SC_STRV_INLINE) {
            sc_strv_store((struct sc_strv *)c->out + i, (const char *)b.p, (uint32_t)b.n, (const char *)b.p + b.cap);
        } else if (b.failed || !sc_call_text(c, i, b.n ? (const char *)b.p : "", b.n)) {
            e = sc_error_no_memory();
            break;
        }
    }
    sc_buf_free(&b);
    return e;
}

bool sc_merge_valid(const struct sc_vec *args, uint32_t n, uint32_t rows, uint64_t *valid) {
    size_t words = SC_BITS_WORDS(rows);
    bool any = false;
    for (uint32_t i = 0; i < n; i++) {
        if (!args[i].valid || args[i].form == SC_CONST) continue;
        if (any)
            for (size_t w = 0; w < words; w++) valid[w] &= args[i].valid[w];
        else
            memcpy(valid, args[i].valid, words * 8);
        any = true;
    }
    if (!any) memset(valid, 0xff, words * 8);
    return any;
}

struct sc_error *sc_call_patch_nulls(struct sc_call *c, sc_kernel_fn plain, sc_kernel_fn general) {
    uint64_t valid[SC_BITS_WORDS(SC_BATCH_ROWS_MAX)];
    for (uint32_t k = 0; k < c->n_args; k++)
        if (c->args[k].phys == SC_P_NONE || (c->args[k].valid && (c->args[k].form == SC_CONST || c->rows))) return general(c);
    SC_TRY(plain(c));
    if (!sc_merge_valid(c->args, c->n_args, c->total, valid)) return NULL;
    uint32_t *rows = sc_arena_alloc(c->heap, ((size_t)c->n + SC_BITMAP_SLACK) * sizeof *rows);
    SC_TRY_ALLOC(rows);
    c->n = sc_bitmap_select(NULL, valid, c->n, false, rows);
    c->rows = rows;
    return general(c);
}

static bool types_fit(const struct sc_kernel *k, const struct sc_expr *e) {
    if (!k->result) return sc_sig_fits(sc_fn_info((enum sc_fn)e->fn)->sig, e);
    uint32_t n = e->kind == SC_X_IN ? 1 : e->n_args, last = 0;
    for (uint32_t i = 0; i < n; i++) {
        if (i < 3 && k->args[i])
            last = k->args[i];
        else if (!(k->flags & SC_K_VARIADIC))
            return false;
        if (!(last >> e->args[i]->type->id & 1)) return false;
    }
    return (n >= 3 || !k->args[n] || k->flags & SC_K_VARIADIC) && k->result >> e->type->id & 1;
}

bool sc_kernel_find(const struct sc_expr *e, struct sc_kernel *ret) {
    static const struct sc_kernels *const tables[] = {
#define SC_KERNEL_FILE(name) &sc_kernels_##name,
#include "kernels.def"
#undef SC_KERNEL_FILE
    };
    unsigned fn = e->kind == SC_X_CAST ? SC_K_CAST : e->kind == SC_X_IN ? SC_K_IN : e->fn;
    for (size_t t = 0; t < SC_COUNTOF(tables); t++)
        for (size_t i = 0; i < tables[t]->n; i++) {
            const struct sc_kernel *k = &tables[t]->v[i];
            if (k->fn != fn || !types_fit(k, e)) continue;
            *ret = *k;
            if (k->choose) ret->run = k->choose(e, &ret->flags);
            if (ret->run) return true;
        }
    return false;
}

struct sc_error *sc_prepare_named_zone(struct sc_arena *a, const struct sc_expr *e, struct sc_program_env *env, const void **ret) {
    (void)a, (void)e;
    const struct sc_zone *zone;
    SC_TRY(sc_env_zone(env, &zone));
    *ret = zone;
    return NULL;
}

struct sc_error *sc_prepare_zone_if(bool is_needed, struct sc_program_env *env, const void **ret) {
    const struct sc_zone *zone = NULL;
    if (is_needed) SC_TRY(sc_env_zone(env, &zone));
    *ret = sc_zone_unless_utc(zone);
    return NULL;
}

struct sc_error *sc_prepare_zone(struct sc_arena *a, const struct sc_expr *e, struct sc_program_env *env, const void **ret) {
    (void)a, (void)e;
    return sc_prepare_zone_if(true, env, ret);
}

struct sc_error *sc_prepare_argument_zone(struct sc_arena *a, const struct sc_expr *e, struct sc_program_env *env, const void **ret) {
    (void)a;
    return sc_prepare_zone_if(e->args[0]->type->id == SC_T_TIMESTAMP, env, ret);
}
