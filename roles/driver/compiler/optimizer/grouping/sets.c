#include "sets.h"

static const struct sc_expr *in_set(struct sc_opt *o, const struct sc_grouping_sets *s, uint32_t set, uint32_t column) {
    const struct sc_exprs values = {s->expand->expand.exprs + (size_t)set * s->expand->n_out, s->expand->n_out};
    return sc_make_subst(o, s->aggregate->exprs.exprs[column], s->expand, &values);
}

struct sc_grouping_sets sc_grouping_sets_of(struct sc_opt *o, const struct sc_logical *n) {
    struct sc_grouping_sets s = {n, sc_opt_below_passing(n->children[0])};
    struct sc_column_list finest = {0};
    struct sc_exprs by_set = {0};
    size_t most = 0;
    if (!n->exprs.n_groups || s.expand->op != SC_L_EXPAND || s.expand->expand.n_sets < 2)
        return s;
    for (uint32_t set = 0; set < s.expand->expand.n_sets; set++) {
        struct sc_exprs own = {0};
        for (uint32_t i = 0; i < n->exprs.n_groups; i++) {
            const struct sc_expr *key = in_set(o, &s, set, i);
            sc_exprs_add(o, &by_set, key);
            if (key->kind == SC_X_LITERAL || sc_opt_contains(&own, key))
                continue;
            sc_exprs_add(o, &own, key);
            sc_list_add_key(o, &finest, key);
        }
        most = SC_MAX(most, own.n);
    }
    for (uint32_t i = n->exprs.n_groups; i < n->n_out; i++) { /* each function must see the same values in each set */
        const struct sc_expr *call = in_set(o, &s, 0, i);
        for (uint32_t set = 1; set < s.expand->expand.n_sets; set++)
            if (!sc_expr_eq(in_set(o, &s, set, i), call))
                return s;
        sc_list_put(o, &finest, call, (struct sc_attr){o->next_id++, n->out[i].name, call->type});
    }
    const struct sc_logical *groups = sc_make_aggregate(o, s.expand->children[0], &finest);
    bool is_possible = finest.n_groups && !o->error; /* without keys it would make a row of no input */
    for (size_t i = 0; is_possible && i < finest.exprs.n; i++)
        is_possible = sc_expr_is_deterministic(finest.exprs.v[i]);
    if (!is_possible)
        return s;
    return (struct sc_grouping_sets){n,
                                     s.expand,
                                     groups,
                                     {finest.exprs.v, finest.n_groups},
                                     by_set.v,
                                     finest.exprs.v + finest.n_groups,
                                     most == finest.n_groups};
}

uint32_t sc_grouping_sets_column(const struct sc_grouping_sets *s, uint32_t set, uint32_t i) {
    uint32_t n_groups = s->aggregate->exprs.n_groups;
    if (i >= n_groups)
        return (uint32_t)s->keys.n + i - n_groups;
    for (uint32_t k = 0; k < s->keys.n; k++)
        if (sc_expr_eq(s->keys.v[k], s->by_set[(size_t)set * n_groups + i]))
            return k;
    return UINT32_MAX;
}
