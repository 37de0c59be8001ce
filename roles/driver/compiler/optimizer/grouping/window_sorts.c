/* ShareWindowSorts: two windows over the same partitions, of which neither reads the other's results.
 *
 *   the same order                        one operator computes both
 *   one aggregates whole partitions       it takes the other's order, and likewise
 *   one's order begins with the other's   the longer one goes first, and the shorter one finds its input sorted */
#include "roles/driver/compiler/optimizer/optimizer.h"

static const struct sc_window_spec *spec_of(const struct sc_logical *window) {
    return window->window.fns[0]->window;
}

/* The partition keys, then the order's. */
static const struct sc_expr *const *keys_of(const struct sc_logical *window) {
    return window->window.fns[0]->args + spec_of(window)->n_args;
}

static const struct sc_attr *results_of(const struct sc_logical *window) {
    return window->out + window->n_out - window->window.n;
}

static bool keys_agree(const struct sc_logical *a, const struct sc_logical *b) {
    const struct sc_window_spec *x = spec_of(a), *y = spec_of(b);
    uint32_t n_order = SC_MIN(x->n_order, y->n_order);
    bool same = x->n_partition == y->n_partition && (!n_order || memcmp(x->order, y->order, n_order) == 0);
    for (uint32_t i = 0; same && i < x->n_partition + n_order; i++)
        same = sc_expr_eq(keys_of(a)[i], keys_of(b)[i]);
    return same;
}

/* Are its results the same in whatever order peers come? Without ORDER BY all rows of a partition are peers. */
static bool ignores_order_of_peers(const struct sc_logical *window) {
    for (uint32_t i = 0; i < window->window.n; i++) {
        const struct sc_expr *e = window->window.fns[i];
        const struct sc_frame_spec *f = &e->window->frame;
        bool whole = f->start == SC_BOUND_UNBOUNDED_PRECEDING && f->end == SC_BOUND_UNBOUNDED_FOLLOWING;
        bool ranks = e->fn == SC_F_RANK || e->fn == SC_F_DENSE_RANK || e->fn == SC_F_PERCENT_RANK;
        bool commutes =
            e->fn == SC_F_COUNT || e->fn == SC_F_SUM || e->fn == SC_F_AVG || e->fn == SC_F_MIN || e->fn == SC_F_MAX;
        if (!(commutes && whole) && !(e->window->n_order && (ranks || (commutes && !f->rows))))
            return false;
    }
    return true;
}

/* A function of whole partitions as one of `ordered`. */
static struct sc_error *adopt_order(struct sc_opt *o, const struct sc_logical *ordered, const struct sc_expr **fn) {
    const struct sc_window_spec *like = spec_of(ordered);
    uint32_t n_own = (*fn)->window->n_args, n_keys = like->n_partition + like->n_order;
    const struct sc_expr **args = SC_NEW_N(o->a, const struct sc_expr *, n_own + n_keys);
    struct sc_window_spec *spec = SC_NEW(o->a, struct sc_window_spec);
    struct sc_expr *e = SC_NEW(o->a, struct sc_expr);
    if (!args || !spec || !e)
        return sc_error_no_memory();
    for (uint32_t i = 0; i < n_own + n_keys; i++)
        args[i] = i < n_own ? (*fn)->args[i] : keys_of(ordered)[i - n_own];
    *spec = *(*fn)->window;
    spec->n_order = like->n_order;
    spec->order = like->order;
    *e = **fn;
    e->args = args;
    e->n_args = n_own + n_keys;
    e->window = spec;
    *fn = e;
    return NULL;
}

static struct sc_error *merge(struct sc_opt *o, const struct sc_logical *lower, const struct sc_logical *upper,
                              const struct sc_logical **ret) {
    const struct sc_logical *ordered = spec_of(lower)->n_order ? lower : upper;
    uint32_t n_lower = lower->window.n, n = n_lower + upper->window.n;
    const struct sc_expr **fns = SC_NEW_N(o->a, const struct sc_expr *, n);
    struct sc_attr *results = SC_NEW_N(o->a, struct sc_attr, n);
    SC_TRY_ALLOC(fns);
    SC_TRY_ALLOC(results);
    for (uint32_t i = 0; i < n; i++) {
        fns[i] = i < n_lower ? lower->window.fns[i] : upper->window.fns[i - n_lower];
        results[i] = i < n_lower ? results_of(lower)[i] : results_of(upper)[i - n_lower];
        if (fns[i]->window->n_order < spec_of(ordered)->n_order)
            SC_TRY(adopt_order(o, ordered, &fns[i]));
    }
    SC_TRY_ALLOC(*ret = sc_opt_window(o, lower->children[0], fns, results, n));
    return NULL;
}

/* The columns of `lower` and the results of `upper` at less cost; NULL: there is no such plan. */
static struct sc_error *share(struct sc_opt *o, const struct sc_logical *lower, const struct sc_logical *upper,
                              const struct sc_logical **ret) {
    uint32_t n_lower = spec_of(lower)->n_order, n_upper = spec_of(upper)->n_order;
    *ret = NULL;
    if (n_lower != n_upper && !ignores_order_of_peers(n_lower < n_upper ? lower : upper))
        return NULL;
    if (n_lower == n_upper || !n_lower || !n_upper)
        return merge(o, lower, upper, ret);
    if (n_lower > n_upper)
        return NULL;
    SC_TRY_ALLOC(*ret = sc_opt_window(o, lower->children[0], upper->window.fns, results_of(upper), upper->window.n));
    SC_TRY_ALLOC(*ret = sc_opt_window(o, *ret, lower->window.fns, results_of(lower), lower->window.n));
    return NULL;
}

static struct sc_error *is_independent(struct sc_opt *o, const struct sc_logical *lower, const struct sc_logical *upper,
                                       bool *ret) {
    struct sc_ids read = {0}, input = {0};
    *ret = true;
    for (uint32_t i = 0; i < upper->window.n; i++) {
        SC_TRY(sc_opt_refs(o, upper->window.fns[i], &read, NULL));
        *ret &= sc_expr_is_deterministic(upper->window.fns[i]);
    }
    if (!sc_ids_add_out(o->a, &input, lower->children[0]))
        return sc_error_no_memory();
    *ret &= sc_ids_within(&read, &input);
    return NULL;
}

/* The output of `upper` from `shared`, through the projection that may have stood between the two windows. */
static struct sc_error *restore_output(struct sc_opt *o, const struct sc_logical *upper,
                                       const struct sc_logical *shared, const struct sc_logical **ret) {
    const struct sc_logical *between = upper->children[0];
    const struct sc_expr **exprs = SC_NEW_N(o->a, const struct sc_expr *, upper->n_out);
    SC_TRY_ALLOC(exprs);
    for (uint32_t i = 0; i < upper->n_out; i++) {
        bool is_computed = between->op == SC_L_PROJECT && i < between->n_out;
        SC_TRY_ALLOC(exprs[i] = is_computed ? between->exprs.exprs[i] : sc_opt_attr(o->a, &upper->out[i]));
    }
    SC_TRY_ALLOC(*ret = sc_opt_project(o, shared, exprs, upper->out, upper->n_out));
    return NULL;
}

static struct sc_error *visit(struct sc_opt *o, const struct sc_logical *n, void *ctx, const struct sc_logical **ret) {
    (void)ctx;
    const struct sc_logical *shared = NULL;
    bool independent;
    *ret = n;
    if (n->op != SC_L_WINDOW || n->window.most)
        return NULL;
    const struct sc_logical *lower = n->children[0];
    if (lower->op == SC_L_PROJECT && sc_logical_is_deterministic(lower))
        lower = lower->children[0];
    if (lower->op != SC_L_WINDOW || lower->window.most || !keys_agree(lower, n))
        return NULL;
    SC_TRY(is_independent(o, lower, n, &independent));
    if (independent)
        SC_TRY(share(o, lower, n, &shared));
    return shared ? restore_output(o, n, shared, ret) : NULL;
}

struct sc_error *sc_opt_share_window_sorts(struct sc_opt *o, const struct sc_logical *in,
                                           const struct sc_logical **ret) {
    return sc_opt_map_plan(o, in, visit, NULL, ret);
}
