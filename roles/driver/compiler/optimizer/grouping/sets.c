#include "sets.h"

static struct sc_error *in_set(struct sc_opt *o, const struct sc_logical *expand, uint32_t set, const struct sc_expr *e,
                               const struct sc_expr **ret) {
    const struct sc_subst columns = {expand->out, expand->expand.exprs + (size_t)set * expand->n_out, expand->n_out};
    return sc_opt_subst(o, e, &columns, ret);
}

/* Leaves s->calls NULL unless every function sees the same values in each set. */
static struct sc_error *find_calls(struct sc_opt *o, struct sc_grouping_sets *s) {
    uint32_t n_groups = s->aggregate->exprs.n_groups, n = s->aggregate->n_out - n_groups;
    const struct sc_expr **calls = SC_NEW_N(o->a, const struct sc_expr *, SC_MAX(n, 1u));
    SC_TRY_ALLOC(calls);
    for (uint32_t i = 0; i < n; i++) {
        const struct sc_expr *call = s->aggregate->exprs.exprs[n_groups + i], *other;
        SC_TRY(in_set(o, s->expand, 0, call, &calls[i]));
        if (!sc_expr_is_deterministic(calls[i]))
            return NULL;
        for (uint32_t set = 1; set < s->expand->expand.n_sets; set++) {
            SC_TRY(in_set(o, s->expand, set, call, &other));
            if (!sc_expr_eq(other, calls[i]))
                return NULL;
        }
    }
    s->calls = calls;
    return NULL;
}

static struct sc_error *find_keys(struct sc_opt *o, struct sc_grouping_sets *s) {
    uint32_t n_groups = s->aggregate->exprs.n_groups, n_sets = s->expand->expand.n_sets;
    size_t most = 0;
    SC_TRY_ALLOC(s->by_set = SC_NEW_N(o->a, const struct sc_expr *, (size_t)n_groups *n_sets));
    for (uint32_t set = 0; set < n_sets; set++) {
        const struct sc_expr **keys = s->by_set + (size_t)set * n_groups;
        size_t different = 0;
        for (uint32_t i = 0; i < n_groups; i++) {
            SC_TRY(in_set(o, s->expand, set, s->aggregate->exprs.exprs[i], &keys[i]));
            if (keys[i]->kind == SC_X_LITERAL || sc_opt_contains(&(struct sc_exprs){keys, i, i}, keys[i]))
                continue;
            different++;
            if (!sc_opt_contains(&s->keys, keys[i]))
                SC_TRY_ALLOC(sc_vec_push(o->a, &s->keys, keys[i]));
        }
        most = SC_MAX(most, different);
    }
    s->has_finest = most == s->keys.n;
    return NULL;
}

static struct sc_error *make_finest(struct sc_opt *o, struct sc_grouping_sets *s) {
    uint32_t n_keys = (uint32_t)s->keys.n, n_groups = s->aggregate->exprs.n_groups;
    uint32_t n = n_keys + s->aggregate->n_out - n_groups;
    if (!n_keys) /* it would make a row of no input */
        return NULL;
    const struct sc_expr **exprs = SC_NEW_N(o->a, const struct sc_expr *, n);
    struct sc_attr *out = SC_NEW_N(o->a, struct sc_attr, n);
    SC_TRY_ALLOC(exprs);
    SC_TRY_ALLOC(out);
    for (uint32_t i = 0; i < n; i++) {
        const struct sc_expr *e = exprs[i] = i < n_keys ? s->keys.v[i] : s->calls[i - n_keys];
        if (!sc_expr_is_deterministic(e))
            return NULL;
        struct sc_str name = i < n_keys ? e->name : s->aggregate->out[n_groups + i - n_keys].name;
        out[i] = (struct sc_attr){o->next_id++, name, e->type, e->nullable};
    }
    SC_TRY_ALLOC(s->finest = sc_opt_aggregate(o, s->expand->children[0], exprs, out, n, n_keys));
    return NULL;
}

struct sc_error *sc_grouping_sets_find(struct sc_opt *o, const struct sc_logical *n, struct sc_grouping_sets *ret) {
    *ret = (struct sc_grouping_sets){.aggregate = n};
    if (n->op != SC_L_AGGREGATE || !n->exprs.n_groups)
        return NULL;
    ret->expand = n->children[0];
    while (sc_opt_passes_on(ret->expand))
        ret->expand = ret->expand->children[0];
    if (ret->expand->op != SC_L_EXPAND || ret->expand->expand.n_sets < 2)
        return NULL;
    SC_TRY(find_calls(o, ret));
    if (!ret->calls)
        return NULL;
    SC_TRY(find_keys(o, ret));
    return make_finest(o, ret);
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
