/* Conditions that choose among comparisons, as the disjunctions that they imply. See joins.h. */
#include "joins.h"

#define BRANCHES_MAX 32u

static bool is_choice(const struct sc_plan *j, const struct sc_expr *e) {
    return (e->kind == SC_X_CASE || sc_expr_is_call(e, SC_F_COALESCE)) && e->n_args <= 2 * BRANCHES_MAX &&
           !sc_join_reads_only(j, e, false) && !sc_join_reads_only(j, e, true);
}

/* Either may be NULL for "always". */
static struct sc_error *add_conjunct(struct sc_arena *a, const struct sc_expr *e, const struct sc_expr **all) {
    if (e)
        SC_TRY_ALLOC(*all = *all ? sc_expr_call2(a, SC_F_AND, sc_type_of(SC_T_BOOLEAN), *all, e) : e);
    return NULL;
}

struct branches {
    struct sc_arena *a;
    const struct sc_expr *compared; /* with the value that is chosen; NULL: that is the condition */
    const struct sc_expr *v[2 * BRANCHES_MAX];
    uint32_t n;
    bool has_tautology;
};

static struct sc_error *add_branch(struct branches *b, const struct sc_expr *when, const struct sc_expr *then) {
    const bool is_literal = then->kind == SC_X_LITERAL;
    if (is_literal && (then->value->null || (!b->compared && !then->value->i)))
        return NULL;
    if (b->compared)
        SC_TRY_ALLOC(then = sc_expr_call2(b->a, SC_F_EQ, sc_type_of(SC_T_BOOLEAN), b->compared, then));
    SC_TRY(add_conjunct(b->a, is_literal && !b->compared ? NULL : then, &when));
    b->has_tautology |= !when;
    b->v[b->n++] = when;
    return NULL;
}

static struct sc_error *add_branches(struct branches *b, const struct sc_expr *choice) {
    const struct sc_expr *nulls = NULL, *test;
    for (uint32_t i = 0; choice->kind == SC_X_CASE && i < choice->n_args; i += 2) {
        const bool is_else = i + 1 == choice->n_args;
        SC_TRY(add_branch(b, is_else ? NULL : choice->args[i], choice->args[i + !is_else]));
    }
    for (uint32_t i = 0; choice->kind != SC_X_CASE && i < choice->n_args; i++) {
        SC_TRY(add_branch(b, nulls, choice->args[i]));
        SC_TRY_ALLOC(test = sc_expr_call(b->a, SC_F_IS_NULL, sc_type_of(SC_T_BOOLEAN), &choice->args[i], 1));
        SC_TRY(add_conjunct(b->a, test, &nulls));
    }
    return NULL;
}

struct sc_error *sc_disjuncts_of_choice(struct sc_arena *a, const struct sc_plan *j, const struct sc_expr **e) {
    const struct sc_expr *choice = *e;
    struct branches b = {a};
    if (sc_expr_is_call(*e, SC_F_EQ)) {
        const bool is_second = is_choice(j, (*e)->args[1]);
        choice = (*e)->args[is_second];
        b.compared = (*e)->args[!is_second];
    }
    if (!is_choice(j, choice) || !sc_expr_is_deterministic(*e) || (b.compared && is_choice(j, b.compared)))
        return NULL;
    SC_TRY(add_branches(&b, choice));
    if (!b.n || b.has_tautology)
        return NULL;
    const struct sc_expr *any = b.v[0];
    for (uint32_t i = 1; i < b.n; i++)
        SC_TRY_ALLOC(any = sc_expr_call2(a, SC_F_OR, sc_type_of(SC_T_BOOLEAN), any, b.v[i]));
    *e = any;
    return NULL;
}
