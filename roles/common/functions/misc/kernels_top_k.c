/* approx_top_k_estimate: the frequent values of a sketch that an aggregate has made (agg_sketch.c). */
#include "roles/common/expr/eval/nested.h"
#include "roles/common/functions/aggregate/agg_sketch.h"

static struct sc_error *k_estimate(struct sc_call *c) {
    const struct sc_vec *s = &c->args[0];
    int64_t k = c->e->args[1]->value->i;
    struct sc_agg_lent heap = {{sc_agg_lent_keep}, c->heap};
    SC_EACH(c, i) {
        uint32_t row = s->form == SC_CONST ? 0 : i;
        if (sc_vec_is_null(&s->child[0], row) || sc_vec_is_null(&s->child[1], row)) {
            sc_call_null(c, i);
            continue;
        }
        int64_t max = (int64_t)sc_int_at(sc_vec_values(&s->child[1]), s->child[1].phys, sc_vec_index(&s->child[1], row));
        if (max < k) return sc_error_at(SC_ERR(TOP_K_LESS, {"maxItemsTracked", SC_F("%" PRId64, max)}, {"k", SC_F("%" PRId64, k)}), c->e->at);
        if (max > SC_TOP_K_MAX) return sc_error_at(SC_ERR(TOP_K_LIMIT, {"maxItemsTracked", SC_F("%" PRId64, max)}, {"limit", "1000000"}), c->e->at);
        struct sc_top t;
        bool known;
        SC_TRY(sc_top_init(&t, s->type->fields[2].type, (uint32_t)max, &heap.base));
        SC_TRY(sc_top_merge(&t, sc_strv_str(&((const struct sc_strv *)sc_vec_values(&s->child[0]))[sc_vec_index(&s->child[0], row)]), &heap.base, &known));
        if (!known) return sc_top_unknown(c->e);
        SC_TRY(sc_top_put(&t, k, sc_call_open(c, i)));
    }
    return NULL;
}

static sc_kernel_fn choose(const struct sc_expr *e, uint8_t *flags) {
    (void)flags;
    return sc_top_fits(e) ? k_estimate : NULL;
}

static const struct sc_kernel sc_kernels_top_k_table[] = {{SC_F_APPROX_TOP_K_ESTIMATE, 0, {SC_M(STRUCT), SC_M(INT)}, SC_M(ARRAY), NULL, choose, NULL}};
SC_KERNELS(sc_kernels_top_k);
