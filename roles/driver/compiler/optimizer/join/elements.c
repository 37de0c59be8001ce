/* JoinOnElements: a join without keys on array_contains(a.list, b.x) is one on equal keys, with a row of a for each
 * distinct element. A pair still matches at most once, so only a side whose unmatched rows are kept cannot have the
 * list. */
#include "roles/driver/compiler/optimizer/optimizer.h"

static bool may_repeat(const struct sc_logical *join, uint32_t side) {
    switch (join->join.type) {
    case SC_JOIN_INNER:
        return true;
    case SC_JOIN_RIGHT:
        return side == 0;
    case SC_JOIN_LEFT:
    case SC_JOIN_SEMI:
    case SC_JOIN_ANTI:
    case SC_JOIN_MARK:
        return side == 1 && !join->join.null_aware;
    default:
        return false;
    }
}

/* The list is computed even if the other side has no rows. A split cannot fail if its pattern splits some string. */
static struct sc_error *is_safe_list(struct sc_opt *o, const struct sc_expr *e, bool *ret) {
    const bool is_split = e->kind == SC_X_CALL && e->fn == SC_F_SPLIT;
    *ret = sc_expr_is_safe(is_split ? e->args[0] : e);
    if (!is_split || !*ret)
        return NULL;
    struct sc_expr *trial = SC_NEW(o->a, struct sc_expr);
    const struct sc_expr **args = SC_NEW_N(o->a, const struct sc_expr *, e->n_args), *folded;
    if (!trial || !args)
        return sc_error_no_memory();
    *trial = *e;
    trial->args = memcpy(args, e->args, e->n_args * sizeof *args);
    SC_TRY_ALLOC(args[0] = sc_expr_literal(o->a, args[0]->type, (struct sc_value){.s = SC_STR("a")}));
    SC_TRY(sc_opt_simplify(o, trial, &folded));
    *ret = folded->kind == SC_X_LITERAL;
    return NULL;
}

static bool is_search(const struct sc_expr *e) {
    return e->kind == SC_X_CALL && e->fn == SC_F_ARRAY_CONTAINS && e->args[0]->type->id == SC_T_ARRAY &&
           sc_opt_is_plain_key(e->args[1]->type) && sc_type_eq(e->args[0]->type->fields[0].type, e->args[1]->type) &&
           sc_expr_is_safe(e->args[1]) && !sc_opt_calls_python(e);
}

/* *ret: the side that has the list of a search whose value is of the other; else -1. */
static struct sc_error *side_of_list(struct sc_opt *o, const struct sc_expr *e, const struct sc_ids *sides, int *ret) {
    struct sc_ids list = {0}, value = {0};
    bool is_safe = false;
    *ret = -1;
    if (is_search(e))
        SC_TRY(is_safe_list(o, e->args[0], &is_safe));
    if (!is_safe)
        return NULL;
    SC_TRY(sc_opt_refs(o, e->args[0], &list, NULL));
    SC_TRY(sc_opt_refs(o, e->args[1], &value, NULL));
    for (int side = 0; side < 2 && !sc_ids_empty(&list) && !sc_ids_empty(&value); side++)
        if (sc_ids_within(&list, &sides[side]) && sc_ids_within(&value, &sides[!side]))
            *ret = side;
    return NULL;
}

static struct sc_error *explode(struct sc_opt *o, const struct sc_logical *n, int side, struct sc_exprs *on, size_t at,
                                const struct sc_logical **ret) {
    const struct sc_expr *list = on->v[at]->args[0], *value = on->v[at]->args[1];
    const struct sc_attr own[] = {{o->next_id++, SC_STR("pos"), sc_type_of(SC_T_INT)},
                                  {o->next_id++, SC_STR("element"), value->type, list->type->fields[0].nullable}};
    const struct sc_logical *children[] = {n->children[0], n->children[1]};
    const struct sc_expr *element = sc_opt_attr(o->a, &own[1]);
    struct sc_logical *join = SC_NEW(o->a, struct sc_logical);
    list = sc_expr_call(o->a, SC_F_ARRAY_DISTINCT, list->type, &list, 1);
    if (!element || !join || !list)
        return sc_error_no_memory();
    SC_TRY_ALLOC(children[side] = sc_opt_generate(o, children[side], list, false, own, SC_COUNTOF(own)));
    SC_TRY_ALLOC(on->v[at] = sc_expr_call2(o->a, SC_F_EQ, on->v[at]->type, element, value));
    *join = *n;
    SC_TRY_ALLOC(join->join.condition = sc_opt_join_bool(o->a, SC_F_AND, on->v, on->n));
    SC_TRY_ALLOC(*ret = sc_opt_with_children(o, join, children));
    SC_TRY_ALLOC(*ret = sc_opt_shape(o, *ret, n));
    return NULL;
}

static struct sc_error *rewrite_join(struct sc_opt *o, const struct sc_logical *n, const struct sc_logical **ret) {
    struct sc_ids sides[2] = {{0}, {0}};
    struct sc_exprs on = {0};
    bool has_search = false;
    *ret = n;
    if (!n->join.condition)
        return NULL;
    if (!sc_opt_split(o->a, n->join.condition, &on))
        return sc_error_no_memory();
    for (size_t i = 0; i < on.n; i++)
        has_search |= is_search(on.v[i]);
    if (!has_search)
        return NULL;
    if (!sc_ids_add_out(o->a, &sides[0], n->children[0]) || !sc_ids_add_out(o->a, &sides[1], n->children[1]))
        return sc_error_no_memory();
    for (size_t i = 0; i < on.n; i++) {
        struct sc_equi key;
        SC_TRY(sc_opt_equi(o, on.v[i], &sides[0], &sides[1], &key));
        if (key.left)
            return NULL;
    }
    for (size_t i = 0; i < on.n; i++) {
        int side;
        SC_TRY(side_of_list(o, on.v[i], sides, &side));
        if (side >= 0 && may_repeat(n, (uint32_t)side))
            return explode(o, n, side, &on, i, ret);
    }
    return NULL;
}

/* A condition with a split counts as one that can fail, so it has stayed above its inner join. */
static struct sc_error *rewrite_filter(struct sc_opt *o, const struct sc_logical *n, const struct sc_logical **ret) {
    const struct sc_logical *join = n->children[0], *with, *rewritten;
    const struct sc_expr *on = n->filter.preds[0];
    if (join->op != SC_L_JOIN || join->join.type != SC_JOIN_INNER || !is_search(on))
        return NULL;
    if (join->join.condition)
        SC_TRY_ALLOC(on = sc_expr_call2(o->a, SC_F_AND, on->type, join->join.condition, on));
    SC_TRY_ALLOC(with = sc_opt_join(o, SC_JOIN_INNER, join->children[0], join->children[1], on));
    SC_TRY(rewrite_join(o, with, &rewritten));
    if (rewritten != with)
        SC_TRY_ALLOC(*ret = sc_opt_filter(o, rewritten, n->filter.preds + 1, n->filter.n_preds - 1));
    return NULL;
}

static struct sc_error *visit(struct sc_opt *o, const struct sc_logical *n, void *ctx, const struct sc_logical **ret) {
    (void)ctx;
    *ret = n;
    if (n->op == SC_L_FILTER && n->filter.n_preds)
        return rewrite_filter(o, n, ret);
    return n->op == SC_L_JOIN ? rewrite_join(o, n, ret) : NULL;
}

struct sc_error *sc_opt_join_on_elements(struct sc_opt *o, const struct sc_logical *in, const struct sc_logical **ret) {
    return sc_opt_map_plan(o, in, visit, NULL, ret);
}
