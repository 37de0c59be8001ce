/* The steps of planning in which providers estimate their scans, and then choose the splits. */
#include "frequent.h"
#include "provider.h"
#include "roles/driver/compiler/optimizer/make.h"
#include "roles/driver/session/run.h"

struct walk {
    struct sc_run *x;
    struct sc_opt opt;
    struct sc_ids used; /* the attributes of relations that the query needs */
    bool keeps_layout;  /* of the node at hand, as in sc_scan_request */
};

static bool needs_splits(const struct sc_logical *n) {
    return n->op == SC_L_RELATION && n->relation.rel->backing.provider;
}

static const struct sc_expr *by_position(struct sc_arena *a, const struct sc_expr *e, void *arg) {
    const struct sc_logical *relation = ((const struct sc_scan_request *)arg)->relation;
    for (uint32_t i = 0; e->kind == SC_X_COLUMN && i < relation->n_out; i++)
        if (relation->out[i].id == e->col)
            return sc_expr_column(a, i, relation->out[i].type, relation->out[i].nullable, e->name);
    return e;
}

static struct sc_error *make_request(struct walk *w, const struct sc_logical *relation,
                                     const struct sc_expr *const *preds, uint32_t n, struct sc_scan_request *ret) {
    const struct sc_expr **filters = SC_NEW_N(w->x->a, const struct sc_expr *, n);
    SC_TRY_ALLOC(filters);
    *ret = (struct sc_scan_request){relation, filters, n, SC_SCAN_NO_LIMIT, &w->opt, .keeps_layout = w->keeps_layout};
    for (uint32_t i = 0; i < n; i++)
        SC_TRY_ALLOC(filters[i] = sc_expr_map(w->x->a, preds[i], by_position, ret));
    return NULL;
}

/* ---- estimates ---- */

static bool wants_estimate(const struct sc_logical *n) {
    return needs_splits(n) && n->relation.rel->backing.provider->estimate;
}

static bool any_wants_estimate(const struct sc_logical *n) {
    for (uint32_t i = 0; i < n->n_children; i++)
        if (any_wants_estimate(n->children[i]))
            return true;
    return wants_estimate(n);
}

static struct sc_error *note_used(struct sc_opt *o, const struct sc_logical *n, void *used,
                                  const struct sc_logical **ret) {
    *ret = n;
    return n->op != SC_L_RELATION || sc_ids_add_out(o->a, used, n) ? NULL : sc_error_no_memory();
}

/* `filter` is n's parent if that is a FILTER, else NULL. */
static struct sc_error *estimate(struct walk *w, const struct sc_logical *n, const struct sc_logical *filter,
                                 const struct sc_logical **ret) {
    struct sc_logical *copy = SC_NEW(w->opt.a, struct sc_logical);
    struct sc_scan_request request;
    SC_TRY_ALLOC(*ret = copy);
    *copy = *n;
    SC_TRY_ALLOC(copy->children = SC_NEW_N(w->opt.a, const struct sc_logical *, n->n_children));
    const bool keeps_layout = sc_logical_pins_input(n, w->keeps_layout);
    for (uint32_t i = 0; i < n->n_children; i++) {
        w->keeps_layout = keeps_layout;
        SC_TRY(estimate(w, n->children[i], n->op == SC_L_FILTER ? n : NULL, &copy->children[i]));
    }
    if (!wants_estimate(n))
        return NULL;
    SC_TRY(make_request(w, n, filter ? filter->filter.preds : NULL, filter ? filter->filter.n_preds : 0, &request));
    bool *used = SC_NEW_N(w->x->a, bool, n->n_out);
    SC_TRY_ALLOC(request.used = used);
    for (uint32_t i = 0; i < n->n_out; i++)
        used[i] = sc_ids_has(&w->used, n->out[i].id);
    return n->relation.rel->backing.provider->estimate(w->x, &request, &copy->relation.rel);
}

struct sc_error *sc_run_estimate_scans(void *run, struct sc_opt *o, const struct sc_logical **plan) {
    const struct sc_logical *pruned = *plan;
    if (!any_wants_estimate(*plan))
        return sc_run_find_frequent(run, o, plan);
    struct walk w = {run, *o, .keeps_layout = true};
    SC_TRY(sc_opt_apply(&w.opt, sc_opt_prune_columns, &pruned));
    SC_TRY(sc_opt_map_plan(&w.opt, pruned, note_used, &w.used, &pruned));
    SC_TRY(estimate(&w, *plan, NULL, plan));
    if (!sc_opt_is_excluded(o->env, "RefineNullability"))
        SC_TRY(sc_opt_apply(o, sc_opt_refine_nullability, plan));
    return sc_run_find_frequent(run, o, plan);
}

/* ---- splits ---- */

/* *ret is the relation's rows that pass all of `preds`. */
static struct sc_error *plan_scan(struct walk *w, const struct sc_logical *relation, const struct sc_expr *const *preds,
                                  uint32_t n, uint64_t limit, const struct sc_logical **ret) {
    struct sc_arena *a = w->x->a;
    struct sc_scan_request request;
    struct sc_scan_reply reply = {.applied = SC_NEW_N(a, bool, n)};
    struct sc_exprs remaining = {0};
    SC_TRY_ALLOC(reply.applied);
    SC_TRY(make_request(w, relation, preds, n, &request));
    request.limit = limit;
    SC_TRY(relation->relation.rel->backing.provider->scan(w->x, &request, &reply));
    for (uint32_t i = 0; i < n; i++)
        if (!reply.applied[i])
            SC_TRY_ALLOC(sc_vec_push(a, &remaining, preds[i]));
    SC_TRY_ALLOC(*ret = remaining.n ? sc_opt_filter(&w->opt, reply.plan, remaining.v, remaining.n) : reply.plan);
    return NULL;
}

/* How many rows of its child n reads at most. */
static uint64_t rows_read(const struct sc_logical *n) {
    bool is_bounded = n->op == SC_L_LIMIT && n->limit.limit < SC_SCAN_NO_LIMIT - n->limit.offset;
    return is_bounded ? n->limit.limit + n->limit.offset : SC_SCAN_NO_LIMIT;
}

static struct sc_error *visit(struct walk *w, const struct sc_logical *n, uint64_t limit,
                              const struct sc_logical **ret) {
    if (needs_splits(n))
        return plan_scan(w, n, NULL, 0, limit, ret);
    if (n->op == SC_L_FILTER && needs_splits(n->children[0]))
        return plan_scan(w, n->children[0], n->filter.preds, n->filter.n_preds, SC_SCAN_NO_LIMIT, ret);
    struct sc_logical *copy = SC_NEW(w->x->a, struct sc_logical);
    SC_TRY_ALLOC(*ret = copy);
    *copy = *n;
    SC_TRY_ALLOC(copy->children = SC_NEW_N(w->x->a, const struct sc_logical *, n->n_children));
    const bool keeps_layout = sc_logical_pins_input(n, w->keeps_layout);
    for (uint32_t i = 0; i < n->n_children; i++) {
        w->keeps_layout = keeps_layout;
        SC_TRY(visit(w, n->children[i], rows_read(n), &copy->children[i]));
    }
    return NULL;
}

struct sc_error *sc_run_plan_scans(struct sc_run *x, const struct sc_logical **plan) {
    struct walk w = {.x = x, .keeps_layout = true};
    SC_TRY(sc_opt_init(&w.opt, x->a, &x->env, *plan));
    const struct sc_logical *root = *plan;
    SC_TRY(visit(&w, root, SC_SCAN_NO_LIMIT, plan));
    return *plan == root || (*plan)->n_out != root->n_out ? NULL : sc_opt_name_output(&w.opt, root, plan);
}
