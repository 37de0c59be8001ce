/* Equalities of which every match satisfies one. See joins.h. */
#include "joins.h"

static bool add_guard(const struct sc_plan *j, const struct sc_expr *e, struct sc_disjunct *d) {
    for (int side = SC_PROBE; side <= SC_BUILD; side++) {
        struct sc_disjunct_half *h = &d->of[side];
        if (h->n_guards == SC_DISJUNCT_TERMS_MAX || !sc_join_reads_only(j, e, side == SC_BUILD) ||
            !sc_expr_is_deterministic(e))
            continue;
        h->guards[h->n_guards++] = e;
        return true;
    }
    return false;
}

static bool add_equality(const struct sc_plan *j, const struct sc_expr *e, struct sc_disjunct *d) {
    if (d->n_keys == SC_DISJUNCT_TERMS_MAX || !(sc_expr_is_call(e, SC_F_EQ) || sc_expr_is_call(e, SC_F_EQ_NULL)))
        return false;
    const bool is_build_first = sc_join_reads_only(j, e->args[0], true);
    const struct sc_expr *probe = e->args[is_build_first];
    const struct sc_expr *build = e->args[!is_build_first];
    if (!sc_join_reads_only(j, probe, false) || !sc_join_reads_only(j, build, true) ||
        !sc_type_eq(probe->type, build->type) || !sc_expr_is_deterministic(e))
        return false;
    d->of[SC_PROBE].keys[d->n_keys] = probe;
    d->of[SC_BUILD].keys[d->n_keys] = build;
    d->null_safe[d->n_keys++] = e->fn == SC_F_EQ_NULL;
    return true;
}

/* Returns whether it has taken all. */
static bool add_conjuncts(const struct sc_plan *j, const struct sc_expr *e, struct sc_disjunct *d) {
    bool are_taken = true;
    for (uint32_t i = 0; sc_expr_is_call(e, SC_F_AND) && i < e->n_args; i++)
        are_taken &= add_conjuncts(j, e->args[i], d);
    return sc_expr_is_call(e, SC_F_AND) ? are_taken : add_equality(j, e, d) || add_guard(j, e, d);
}

struct search {
    const struct sc_plan *join;
    struct sc_arena *a;
    struct sc_disjuncts *found;
};

static struct sc_error *split(const struct search *s, const struct sc_expr *e, const struct sc_disjunct *around,
                              bool *ret);

/* Splits the first conjunct of e that is an OR of both sides and can be split. */
static struct sc_error *split_conjunct(const struct search *s, const struct sc_expr *e,
                                       const struct sc_disjunct *around, bool *ret) {
    *ret = false;
    for (uint32_t i = 0; sc_expr_is_call(e, SC_F_AND) && i < e->n_args && !*ret; i++)
        SC_TRY(split_conjunct(s, e->args[i], around, ret));
    SC_TRY(sc_disjuncts_of_choice(s->a, s->join, &e));
    if (!sc_expr_is_call(e, SC_F_OR))
        return NULL;
    const size_t first = s->found->all.n;
    bool has_equality = false;
    SC_TRY(split(s, e, around, ret));
    for (size_t i = first; i < s->found->all.n; i++)
        has_equality |= s->found->all.v[i].n_keys > around->n_keys;
    *ret &= has_equality;
    if (!*ret)
        s->found->all.n = first;
    return NULL;
}

/* Adds disjuncts of which every pair that satisfies e satisfies one. *ret false: some pairs cannot be looked up. */
static struct sc_error *split(const struct search *s, const struct sc_expr *e, const struct sc_disjunct *around,
                              bool *ret) {
    struct sc_disjunct d = *around;
    *ret = true;
    if (!add_guard(s->join, e, &d)) { /* with one, as in OR b IS NULL, every pair that is proposed satisfies e */
        for (uint32_t i = 0; sc_expr_is_call(e, SC_F_OR) && i < e->n_args && *ret; i++)
            SC_TRY(split(s, e->args[i], around, ret));
        if (sc_expr_is_call(e, SC_F_OR))
            return NULL;
        const bool is_exact = add_conjuncts(s->join, e, &d);
        SC_TRY(split_conjunct(s, e, &d, ret));
        if (*ret)
            return NULL;
        *ret = d.n_keys > 0 || is_exact;
    }
    if (*ret)
        SC_TRY_ALLOC(sc_vec_push(s->a, &s->found->all, d));
    return NULL;
}

struct sc_error *sc_disjuncts_find(struct sc_arena *a, const struct sc_plan *j, struct sc_disjuncts *ret) {
    struct sc_disjunct around = {0};
    bool is_split;
    *ret = (struct sc_disjuncts){0};
    add_conjuncts(j, j->join.condition, &around);
    return split_conjunct(&(struct search){j, a, ret}, j->join.condition, &around, &is_split);
}
