/* Steps over arrays, maps and structs that are no kernels. */
#include "nested.h"
#include "run.h"

/* Values that come from several registers are copied into one vector, row after row. */
struct sc_error *sc_run_merge(struct sc_run *r, const struct step *s) {
    const struct selection *sel = &r->sels[s->sel];
    uint32_t *which = SC_NEW_N(&r->heap, uint32_t, r->rows); /* argument + 1; 0: null */
    struct sc_build b;
    SC_TRY_ALLOC(which);
    SC_TRY(sc_build_init(&b, &r->heap, s->e->type));
    for (uint32_t k = 0; k < s->n_args; k++) {
        const struct selection *of = &r->sels[s->sels[k]];
        for (uint32_t j = 0; j < of->n; j++) which[of->rows ? of->rows[j] : j] = k + 1;
    }
    for (uint32_t j = 0; j < sel->n; j++) {
        uint32_t i = sel->rows ? sel->rows[j] : j;
        while (b.n < i && !b.failed) sc_build_null(&b);
        if (which[i])
            sc_build_copy(&b, &r->regs[s->args[which[i] - 1]], i);
        else
            sc_build_null(&b);
    }
    while (b.n < r->rows && !b.failed) sc_build_null(&b);
    return sc_build_end(&b, &r->regs[s->out]);
}

struct sc_error *sc_run_field(struct sc_run *r, const struct step *s) {
    struct sc_vec *out = &r->regs[s->out];
    SC_TRY(sc_struct_field(&r->heap, &r->regs[s->args[0]], s->e->col, r->rows, out));
    out->type = s->e->type;
    return NULL;
}
