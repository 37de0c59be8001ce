/* The exponentially weighted mean of pandas-on-Spark, over a window's rows in their order. The arguments are a value,
 * the smoothing factor alpha, and whether a null leaves the weights of earlier rows as they are. */
#include "agg.h"
#include "roles/common/expr/signature.h"

/* Rows after the last value do not change the mean. Their decay waits in `pending`, or a long gap would give 0 / 0. */
enum { SUM, WEIGHT, DECAY, PENDING, N_PARTS };
struct ewm {
    double part[N_PARTS];
};

static void init(void *state) {
    *(struct ewm *)state = (struct ewm){{[DECAY] = 1, [PENDING] = 1}};
}

static void append(struct ewm *s, struct ewm later) {
    if (!(later.part[WEIGHT] > 0)) {
        s->part[PENDING] *= later.part[PENDING];
        return;
    }
    const double decay = s->part[PENDING] * later.part[DECAY];
    s->part[SUM] = s->part[SUM] * decay + later.part[SUM];
    s->part[WEIGHT] = s->part[WEIGHT] * decay + later.part[WEIGHT];
    s->part[DECAY] *= decay;
    s->part[PENDING] = later.part[PENDING];
}

static struct sc_error *update(const struct sc_agg_fn *f, void *const *states, const struct sc_vec *args,
                               uint32_t n_args, const uint32_t *sel, uint32_t n, struct sc_agg_heap *heap) {
    const double decay = 1 - f->agg->args[1]->value->f;
    const struct ewm gap = {{[DECAY] = 1, [PENDING] = f->agg->args[2]->value->i ? 1 : decay}};
    (void)n_args;
    (void)heap;
    for (uint32_t i = 0; i < n; i++) {
        const uint32_t row = sel ? sel[i] : i;
        append(states[i], sc_vec_is_null(args, row) ? gap : (struct ewm){{sc_agg_real(args, row), 1, decay, 1}});
    }
    return NULL;
}

static struct sc_error *merge(const struct sc_agg_fn *f, void *const *states, const struct sc_vec *cols,
                              const uint32_t *sel, uint32_t n, struct sc_agg_heap *heap) {
    (void)f;
    (void)heap;
    for (uint32_t i = 0; i < n; i++) {
        struct ewm later;
        for (int k = 0; k < N_PARTS; k++)
            later.part[k] = sc_agg_real(&cols[k], sel ? sel[i] : i);
        append(states[i], later);
    }
    return NULL;
}

static void save(const struct sc_agg_fn *f, void *const *states, uint32_t n, struct sc_vec *cols) {
    (void)f;
    for (uint32_t i = 0; i < n; i++)
        for (int k = 0; k < N_PARTS; k++)
            ((double *)cols[k].data)[i] = ((const struct ewm *)states[i])->part[k];
}

static struct sc_error *finish(const struct sc_agg_fn *f, void *const *states, uint32_t n, struct sc_vec *out) {
    (void)f;
    for (uint32_t i = 0; i < n; i++) {
        const struct ewm *s = states[i];
        const bool has_value = s->part[WEIGHT] > 0;
        ((double *)out->data)[i] = has_value ? s->part[SUM] / s->part[WEIGHT] : 0;
        if (!has_value)
            sc_bit_clear(out->valid, i);
    }
    return NULL;
}

bool sc_agg_ewm(const struct sc_expr *agg, struct sc_agg_fn *ret) {
    if (agg->fn != SC_F_EWM || !sc_sig_fits(sc_fn_info(SC_F_EWM)->sig, agg) || !sc_agg_literals_from(agg, 1))
        return false;
    *ret = (struct sc_agg_fn){.state_size = sizeof(struct ewm),
                              .n_cols = N_PARTS,
                              .cols = {agg->type, agg->type, agg->type, agg->type},
                              .col_phys = {SC_P_F64, SC_P_F64, SC_P_F64, SC_P_F64},
                              .init = init,
                              .update = update,
                              .merge = merge,
                              .save = save,
                              .finish = finish,
                              .agg = agg};
    return true;
}
