#include "lambda.h"
#include "run.h"

struct runs {
    struct sc_local head;
    struct sc_arena taken; /* of one call */
    uint64_t part;         /* of the caller's rows */
    uint32_t n;
    struct sc_run *v[];
};

static void free_runs(struct sc_local *l) {
    struct runs *r = (struct runs *)l;
    for (uint32_t i = 0; i < r->n; i++) sc_run_free(r->v[i]);
    sc_arena_free(&r->taken);
    free(r);
}

static struct sc_error *runs_of(struct sc_call *c, const struct sc_lambdas *l, struct runs **ret) {
    struct runs *r = (struct runs *)*c->local;
    if (!r) {
        r = calloc(1, sizeof *r + l->n * sizeof *r->v);
        SC_TRY_ALLOC(r);
        r->head.free = free_runs;
        r->n = l->n;
        *c->local = &r->head;
    }
    *ret = r;
    return NULL;
}

/* Lends the heap to the run. The caller may itself be the body of a lambda, whose results outlive many calls. */
static struct sc_error *eval_in(struct sc_arena *heap, struct sc_run *run, const struct sc_batch *in, struct sc_vec *ret) {
    const struct sc_arena own = run->heap;
    run->heap = *heap;
    struct sc_error *e = sc_run_eval(run, in, ret);
    *heap = run->heap;
    run->heap = own;
    return e;
}

struct sc_error *sc_lambda_run(struct sc_call *c, uint32_t which, const struct sc_vec *params, const uint32_t *rows, uint32_t n,
                               enum sc_lambda_lifetime lifetime, struct sc_vec *ret) {
    const struct sc_lambdas *all = c->state;
    const struct sc_lambda *l = &all->v[which];
    struct runs *r;
    SC_TRY(runs_of(c, all, &r));
    if (!r->v[which]) {
        SC_TRY(sc_run_new(l->program, &r->v[which]));
        r->v[which]->heap.bank = r->taken.bank = c->heap->bank;
        sc_run_follow(r->v[which], &r->part);
    }
    r->part = c->part;
    r->v[which]->keeps = true;
    sc_arena_reset(&r->taken);
    struct sc_vec *cols = SC_NEW_N(&r->taken, struct sc_vec, (size_t)l->n_params + l->n_outer);
    SC_TRY_ALLOC(cols);
    memcpy(cols, params, l->n_params * sizeof *cols);
    for (uint32_t i = 0; i < l->n_outer; i++) SC_TRY(sc_vec_take(&r->taken, &c->args[l->from + i], rows, n, &cols[l->n_params + i]));
    const struct sc_batch in = {.rows = n, .n_cols = l->n_params + l->n_outer, .cols = cols};
    if (lifetime == SC_LAMBDA_RESULT) return eval_in(c->heap, r->v[which], &in, ret);
    sc_arena_reset(&r->v[which]->heap);
    return sc_run_eval(r->v[which], &in, ret);
}
