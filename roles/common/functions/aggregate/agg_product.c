/* product(), which only the DataFrame API has: of doubles, or of integers in 64 bits that wrap around. */
#include "agg.h"
#include "roles/common/expr/function.h"
#include "roles/common/expr/signature.h"

struct product {
    union {
        uint64_t whole;
        double real;
    };
    bool has_value;
};

static void init(void *state) {
    *(struct product *)state = (struct product){0};
}

static struct sc_error *update(const struct sc_agg_fn *f, void *const *states, const struct sc_vec *args,
                               uint32_t n_args, const uint32_t *sel, uint32_t n, struct sc_agg_heap *heap) {
    (void)n_args;
    (void)heap;
    const void *values = sc_vec_values(args);
    for (uint32_t i = 0; i < n; i++) {
        uint32_t row = sel ? sel[i] : i;
        struct product *s = states[i];
        if (sc_vec_is_null(args, row))
            continue;
        uint32_t at = sc_vec_index(args, row);
        if (f->agg->phys == SC_P_F64)
            s->real = (s->has_value ? s->real : 1) * ((const double *)values)[at];
        else
            s->whole = (s->has_value ? s->whole : 1) * (uint64_t)sc_int_at(values, args->phys, at);
        s->has_value = true;
    }
    return NULL;
}

static struct sc_error *merge(const struct sc_agg_fn *f, void *const *states, const struct sc_vec *cols,
                              const uint32_t *sel, uint32_t n, struct sc_agg_heap *heap) {
    return update(f, states, cols, 1, sel, n, heap);
}

static void save(const struct sc_agg_fn *f, void *const *states, uint32_t n, struct sc_vec *cols) {
    (void)f;
    for (uint32_t i = 0; i < n; i++) {
        const struct product *s = states[i];
        ((uint64_t *)cols->data)[i] = s->whole;
        if (!s->has_value)
            sc_bit_clear(cols->valid, i);
    }
}

static struct sc_error *finish(const struct sc_agg_fn *f, void *const *states, uint32_t n, struct sc_vec *out) {
    save(f, states, n, out);
    return NULL;
}

bool sc_agg_product(const struct sc_expr *agg, struct sc_agg_fn *ret) {
    if (agg->fn != SC_F_PRODUCT || !sc_sig_fits(sc_fn_info(SC_F_PRODUCT)->sig, agg))
        return false;
    *ret = (struct sc_agg_fn){.state_size = sizeof(struct product),
                              .n_cols = 1,
                              .cols = {agg->type},
                              .col_phys = {agg->phys},
                              .init = init,
                              .update = update,
                              .merge = merge,
                              .save = save,
                              .finish = finish,
                              .agg = agg};
    return true;
}
