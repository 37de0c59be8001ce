/* CountWindowSets: Spark has no count(DISTINCT x) OVER a frame, so people write the size of a set.
 *
 *   SELECT size(collect_set(x) OVER w) FROM t
 *
 *   Project size(s)                          Project int(n)
 *   +- Window collect_set(x) AS s     ->     +- Window collect_set(x) AS s, count(DISTINCT x) AS n
 *
 * PruneColumns then drops the sets, of which there would be one for each row. */
#include "roles/driver/compiler/optimizer/make.h"

static bool is_countable(const struct sc_expr *e, bool may_repeat) {
    return (e->fn == SC_F_COLLECT_SET || (may_repeat && e->fn == SC_F_COLLECT_LIST)) && e->window->n_args == 1 &&
           !e->filter && sc_opt_is_plain_key(e->args[0]->type) && sc_expr_is_deterministic(e);
}

/* n with `count` as a further column if its column `id` is such a set, or with `may_repeat` a list; else n itself. */
static const struct sc_logical *with_count(struct sc_opt *o, const struct sc_logical *n, uint32_t id, bool may_repeat,
                                           const struct sc_attr *count) {
    const uint32_t at = sc_logical_position(n, id);
    const bool is_project = n->op == SC_L_PROJECT;
    if (at == n->n_out ||
        !(is_project ? n->exprs.exprs[at]->kind == SC_X_COLUMN : n->op == SC_L_WINDOW || n->op == SC_L_FILTER))
        return n;
    const struct sc_logical *child = n->children[0];
    const uint32_t first = sc_logical_first_own(n);
    const struct sc_expr *set = n->op == SC_L_WINDOW && at >= first ? n->window.fns[at - first] : NULL;
    if (!set)
        child = with_count(o, child, is_project ? n->exprs.exprs[at]->col : id, may_repeat, count);
    if (set ? !is_countable(set, may_repeat) : !is_project || child == n->children[0])
        return sc_make_with_child(o, n, 0, child);
    struct sc_column_list own = {0};
    for (uint32_t i = first; i < n->n_out; i++)
        sc_list_put(o, &own, is_project ? n->exprs.exprs[i] : n->window.fns[i - first], n->out[i]);
    if (!set) {
        sc_list_pass(o, &own, count);
        return sc_make_project(o, child, &own);
    }
    const struct sc_expr call = {
        SC_X_WINDOW,         SC_P_I64,          .distinct = true,     .fn = SC_F_COUNT, .n_args = set->n_args,
        .type = count->type, .args = set->args, .window = set->window};
    sc_list_put(o, &own, sc_make_expr(o, &call), *count);
    return sc_make_window(o, child, &own);
}

static const struct sc_expr *replace_size(struct sc_opt *o, const struct sc_expr *e, void *plan) {
    const struct sc_logical **input = plan;
    if (!sc_expr_is_call(e, SC_F_SIZE))
        return e;
    const bool may_repeat = sc_expr_is_call(e->args[0], SC_F_ARRAY_DISTINCT);
    const struct sc_expr *array = may_repeat ? e->args[0]->args[0] : e->args[0];
    const struct sc_logical *before = *input;
    const struct sc_attr count = {o->next_id++, SC_STR("size"), sc_type_of(SC_T_LONG), false};
    if (array->kind == SC_X_COLUMN)
        *input = with_count(o, *input, array->col, may_repeat, &count);
    return *input == before ? e : sc_made_expr(o, sc_expr_cast(o->a, sc_make_column(o, &count), e->type, SC_LEGACY));
}

const struct sc_logical *sc_opt_count_window_sets(struct sc_opt *o, const struct sc_logical *n) {
    if (!o->has_window || (n->op != SC_L_PROJECT && n->op != SC_L_FILTER && n->op != SC_L_AGGREGATE))
        return n;
    const struct sc_logical *input = n->children[0];
    const struct sc_logical *x = sc_make_mapped(o, n, replace_size, &input);
    return input == n->children[0] ? n : sc_make_shape(o, sc_make_with_child(o, x, 0, input), n);
}
