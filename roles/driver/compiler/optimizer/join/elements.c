/* JoinOnElements: a join without keys on array_contains is one on equal keys, with a row for each distinct element.
 *
 *   SELECT * FROM a JOIN b ON array_contains(a.list, b.x)
 *
 *   Join array_contains(list, x)   ->   Join element = x
 *   :- a                                :- Generate explode(array_distinct(list))
 *   +- b                                :  +- a
 *                                       +- b
 *
 * A pair still matches at most once, so only a side whose unmatched rows are kept cannot have the list. */
#include "roles/driver/compiler/optimizer/properties/properties.h"

static bool may_repeat(const struct sc_logical *join, uint32_t side) {
    const enum sc_join_type t = join->join.type;
    const bool keeps_left = t == SC_JOIN_LEFT || t == SC_JOIN_SEMI || t == SC_JOIN_ANTI || t == SC_JOIN_MARK;
    return t == SC_JOIN_INNER || (side ? keeps_left && !join->join.null_aware : t == SC_JOIN_RIGHT);
}

/* The list is computed even if the other side has no rows. A split cannot fail if its pattern splits some string. */
static bool is_safe_list(struct sc_opt *o, const struct sc_expr *e) {
    if (!sc_expr_is_call(e, SC_F_SPLIT))
        return sc_expr_is_safe(e);
    const struct sc_expr *text =
        sc_made_expr(o, sc_expr_literal(o->a, e->args[0]->type, (struct sc_value){.s = SC_STR("a")}));
    return sc_expr_is_safe(e->args[0]) &&
           sc_make_simplified(o, sc_make_with_argument(o, e, 0, text))->kind == SC_X_LITERAL;
}

static bool is_search(const struct sc_expr *e) {
    return sc_expr_is_call(e, SC_F_ARRAY_CONTAINS) && e->args[0]->type->id == SC_T_ARRAY &&
           sc_opt_is_plain_key(e->args[1]->type) && sc_type_eq(e->args[0]->type->fields[0].type, e->args[1]->type) &&
           sc_expr_is_safe(e->args[1]) && !sc_opt_calls_python(e);
}

static bool has_no_search(const struct sc_expr *e, void *unused) {
    (void)unused;
    return !is_search(e);
}

static bool is_of(struct sc_opt *o, const struct sc_expr *e, const struct sc_ids *side) {
    return sc_reads_only(o, e, side) && !sc_reads_only(o, e, &(struct sc_ids){0});
}

/* on->v[at] is the search, whose list is of that side. */
static const struct sc_logical *explode(struct sc_opt *o, const struct sc_logical *n, uint32_t side,
                                        struct sc_exprs *on, size_t at) {
    const struct sc_expr *list = on->v[at]->args[0], *value = on->v[at]->args[1];
    const struct sc_attr own[] = {{o->next_id++, SC_STR("pos"), sc_type_of(SC_T_INT)},
                                  {o->next_id++, SC_STR("element"), value->type, list->type->fields[0].nullable}};
    struct sc_logical join = *n;
    on->v[at] = sc_make_test(o, SC_F_EQ, sc_make_column(o, &own[1]), value);
    join.join.condition = sc_make_junction(o, SC_F_AND, on);
    list = sc_make_call(o, SC_F_ARRAY_DISTINCT, list->type, list, NULL);
    const struct sc_logical *elements =
        sc_made_plan(o, sc_opt_generate(o, n->children[side], list, false, own, SC_COUNTOF(own)));
    return sc_make_shape(o, sc_make_with_child(o, &join, side, elements), n);
}

static const struct sc_logical *of_join(struct sc_opt *o, const struct sc_logical *n) {
    if (n->op != SC_L_JOIN || !n->join.condition || sc_expr_walk(n->join.condition, has_no_search, NULL))
        return n;
    struct sc_join_keys j = sc_join_keys_of(o, n);
    for (size_t i = 0; i < j.rest.n && !j.keys[0].n; i++) {
        const struct sc_expr *e = j.rest.v[i];
        for (uint32_t side = 0; side < 2 && is_search(e); side++)
            if (may_repeat(n, side) && is_of(o, e->args[0], &j.sides[side]) && is_of(o, e->args[1], &j.sides[!side]) &&
                is_safe_list(o, e->args[0]))
                return explode(o, n, side, &j.rest, i);
    }
    return n;
}

/* A condition with a split counts as one that can fail, so it has stayed above its inner join. */
const struct sc_logical *sc_opt_join_on_elements(struct sc_opt *o, const struct sc_logical *n) {
    if (n->op != SC_L_FILTER || !n->filter.n_preds)
        return of_join(o, n);
    const struct sc_logical *join = n->children[0];
    const struct sc_expr *on = n->filter.preds[0];
    if (join->op != SC_L_JOIN || join->join.type != SC_JOIN_INNER || !is_search(on))
        return n;
    on = join->join.condition ? sc_make_test(o, SC_F_AND, join->join.condition, on) : on;
    join = sc_make_join(o, SC_JOIN_INNER, join->children[0], join->children[1], on);
    const struct sc_logical *rewritten = of_join(o, join);
    return rewritten == join ? n
                             : sc_made_plan(o, sc_opt_filter(o, rewritten, n->filter.preds + 1, n->filter.n_preds - 1));
}
