/* ShareWindowSorts: two windows over the same partitions, of which neither reads the other's results.
 *
 *   SELECT rank() OVER (PARTITION BY k ORDER BY t), sum(x) OVER (PARTITION BY k) FROM t
 *
 *   Window sum(x)             ->   Window rank(), sum(x)
 *   +- Window rank()
 *
 *   the same order                        one operator computes both
 *   one aggregates whole partitions       it takes the other's order, and likewise
 *   one's order begins with the other's   the longer one goes first, and the shorter one finds its input sorted */
#include "roles/driver/compiler/optimizer/make.h"

static const struct sc_window_spec *spec_of(const struct sc_logical *window) {
    return window->window.fns[0]->window;
}

/* The partition keys, then the order's. */
static const struct sc_expr *const *keys_of(const struct sc_logical *window) {
    return window->window.fns[0]->args + spec_of(window)->n_args;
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

/* Appends the functions of a window. Those of whole partitions take the order of `ordered`. */
static void add_functions(struct sc_opt *o, struct sc_column_list *to, const struct sc_logical *window,
                          const struct sc_logical *ordered) {
    const struct sc_window_spec *like = spec_of(ordered);
    for (uint32_t i = 0; i < window->window.n; i++) {
        struct sc_expr fn = *window->window.fns[i];
        struct sc_window_spec *spec = SC_MAKE_N(o, struct sc_window_spec, 1);
        struct sc_exprs args = {0};
        if (!spec)
            return;
        *spec = *fn.window;
        spec->n_order = like->n_order;
        spec->order = like->order;
        for (uint32_t k = 0; k < spec->n_args + like->n_partition + like->n_order; k++)
            sc_exprs_add(o, &args, k < spec->n_args ? fn.args[k] : keys_of(ordered)[k - spec->n_args]);
        fn.args = args.v;
        fn.n_args = (uint32_t)args.n;
        fn.window = spec;
        sc_list_put(o, to, sc_make_expr(o, &fn), window->out[sc_logical_first_own(window) + i]);
    }
}

/* The columns of `lower` and the results of `upper` at less cost; NULL: there is no such plan. */
static const struct sc_logical *share(struct sc_opt *o, const struct sc_logical *lower,
                                      const struct sc_logical *upper) {
    const uint32_t n_lower = spec_of(lower)->n_order, n_upper = spec_of(upper)->n_order;
    const bool merges = n_lower == n_upper || !n_lower || !n_upper;
    struct sc_column_list fns = {0};
    if ((n_lower != n_upper && !ignores_order_of_peers(n_lower < n_upper ? lower : upper)) ||
        (!merges && n_lower > n_upper))
        return NULL;
    if (merges)
        add_functions(o, &fns, lower, n_lower ? lower : upper);
    add_functions(o, &fns, upper, merges && n_lower ? lower : upper);
    const struct sc_logical *shared = sc_make_window(o, lower->children[0], &fns);
    return merges ? shared : sc_make_with_child(o, lower, 0, shared);
}

const struct sc_logical *sc_opt_share_window_sorts(struct sc_opt *o, const struct sc_logical *n) {
    const struct sc_logical *between = n->children[0], *lower = between;
    if (between->op == SC_L_PROJECT && sc_logical_is_deterministic(between))
        lower = between->children[0];
    if (n->window.most || lower->op != SC_L_WINDOW || lower->window.most || !keys_agree(lower, n))
        return n;
    const struct sc_ids input = sc_output_ids(o, lower->children[0]);
    for (uint32_t i = 0; i < n->window.n; i++)
        if (!sc_reads_only(o, n->window.fns[i], &input) || !sc_expr_is_deterministic(n->window.fns[i]))
            return n;
    const struct sc_logical *shared = share(o, lower, n);
    const struct sc_exprs results = sc_columns_of(o, n);
    for (uint32_t i = 0; between != lower && i < between->n_out && !o->error; i++)
        results.v[i] = between->exprs.exprs[i];
    return shared ? sc_make_results(o, shared, &results, n) : n;
}
