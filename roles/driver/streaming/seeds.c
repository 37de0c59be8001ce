/* Random functions above a streaming source get new seeds in each micro-batch, as in Spark even if they have one:
 * a client chooses the seed of rand() itself, and another when it is restarted. The seeds follow from the checkpoint's
 * ID and the batch's, so a replayed batch repeats its values. Calls with equal seeds keep equal ones. */
#include <xxhash.h>

#include "private.h"
#include "roles/driver/compiler/subplan.h"

struct reseeding {
    struct sc_rewriter rewriter;
    uint64_t base;
    uint64_t n_streams;        /* references to sources that were passed */
    struct sc_map streaming;   /* the shared subplans that have any */
    SC_VEC(int64_t) old_seeds; /* in the order in which they were met */
};

static const struct sc_expr *reseed_call(struct sc_arena *a, const struct sc_expr *e, void *arg) {
    struct reseeding *r = arg;
    const struct sc_expr *seed = sc_node_is_positional(e) && e->n_args ? e->args[e->n_args - 1] : NULL;
    if (!seed || !sc_type_is_integral(seed->type))
        return e;
    const int64_t old = seed->kind == SC_X_LITERAL ? seed->value->i : e->call_site;
    size_t rank = 0;
    while (rank < r->old_seeds.n && r->old_seeds.v[rank] != old)
        rank++;
    struct sc_expr *call = SC_NEW(a, struct sc_expr);
    const struct sc_expr **args = SC_NEW_N(a, const struct sc_expr *, e->n_args);
    if (!call || !args || (rank == r->old_seeds.n && !sc_vec_push(a, &r->old_seeds, old)))
        return NULL;
    *call = *e;
    call->args = args;
    for (uint32_t i = 0; i + 1 < e->n_args; i++)
        args[i] = e->args[i];
    const struct sc_value value = {.i = (int64_t)(sc_mix64(r->base + rank) >> 1)};
    args[e->n_args - 1] = sc_expr_literal(a, sc_type_of(SC_T_LONG), value);
    return args[e->n_args - 1] ? call : NULL;
}

static struct sc_error *reseed_expr(const struct sc_expr *e, void *arg, const struct sc_expr **ret) {
    struct reseeding *r = arg;
    SC_TRY_ALLOC(*ret = sc_expr_map(r->rewriter.a, e, reseed_call, r));
    return NULL;
}

static struct sc_error *reseed_node(struct sc_rewriter *w, const struct sc_logical *n, const struct sc_logical **ret) {
    struct reseeding *r = SC_CONTAINER_OF(w, struct reseeding, rewriter);
    const struct sc_subplan *subplan = sc_subplan_of(n);
    const uint64_t before = r->n_streams;
    r->n_streams += n->op == SC_L_RELATION &&
                    (n->relation.rel->backing.stream || sc_map_get(&r->streaming, SC_ADDRESS_KEY(subplan)));
    SC_TRY(sc_rewrite_below(w, n, ret));
    if (r->n_streams == before)
        return NULL;
    struct sc_logical *copy = SC_NEW(w->a, struct sc_logical);
    if (!copy || (subplan && !sc_map_put(w->a, &r->streaming, SC_ADDRESS_KEY(subplan), r)))
        return sc_error_no_memory();
    *copy = **ret;
    *ret = copy;
    return sc_logical_map_exprs(w->a, copy, reseed_expr, r);
}

struct sc_error *sc_stream_reseed(struct sc_arena *a, const char *id, int64_t batch, const struct sc_logical **plan) {
    struct reseeding r = {{a, reseed_node, .enters_subplans = true}};
    r.base = sc_mix64(XXH3_64bits_withSeed(id, strlen(id), (uint64_t)batch));
    return sc_rewrite(&r.rewriter, *plan, plan);
}
