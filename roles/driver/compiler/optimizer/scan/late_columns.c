/* LateMaterialization: the first few rows of a wide table in some order.
 *
 *   SELECT * FROM t ORDER BY k LIMIT 10
 *
 *   Limit 10, Sort k          Limit 10, Sort k
 *   +- t                ->    +- Join LeftSemi k = k2
 *                                :- t
 *                                +- Limit 10, Sort k2
 *                                   +- t [k2]
 *
 * A top-N keeps finding better rows all through its input, so it decompresses every column of nearly every row group.
 * Here a first scan reads only the sort key and what the filter needs, and the keys that win let the second one skip
 * all other pages. The top-N stays above it and decides among equal keys as before. */
#include "roles/driver/compiler/optimizer/cost.h"

/* Equality and order agree for these, and joins filter scans by them. */
static bool is_suitable_key(const struct sc_expr *e) {
    const enum sc_type_id id = e->type->id;
    const bool is_time = id == SC_T_DATE || id == SC_T_TIMESTAMP || id == SC_T_TIMESTAMP_NTZ;
    return e->kind == SC_X_COLUMN && !e->nullable && (sc_type_is_integral(e->type) || is_time || id == SC_T_DECIMAL);
}

/* Is it a scan that can skip rows, below filters that cannot fail? */
static bool is_skipping_scan(const struct sc_logical *n) {
    while (sc_opt_passes_on(n) || (n->op == SC_L_FILTER && !sc_logical_any_expr(n, sc_opt_can_fail)))
        n = n->children[0];
    return n->op == SC_L_RELATION && n->relation.rel->n_files &&
           sc_format_has(n->relation.rel->format, SC_FORMAT_COLUMNAR);
}

/* It runs on a pruned plan, and prunes its own scan. */
const struct sc_logical *sc_opt_materialize_late(struct sc_opt *o, const struct sc_logical *n) {
    const struct sc_logical *sort = n->children[0];
    struct sc_column_list key = {0};
    uint64_t count;
    if (sort->op != SC_L_SORT || sort->sort.local || !sort->sort.n_keys || !n->limit.limit ||
        __builtin_add_overflow(n->limit.limit, n->limit.offset, &count) || !is_suitable_key(sort->sort.keys->expr) ||
        !is_skipping_scan(sort->children[0]) || !sc_can_read_twice(n) || !sc_opt_may_copy(o, n, 1))
        return n;
    const struct sc_logical *input = sort->children[0];
    const struct sc_expr *own =
        sc_list_pass(o, &key, &input->out[sc_logical_position(input, sort->sort.keys->expr->col)]);
    const struct sc_logical *winners = sc_make_project(o, input, &key);
    winners = sc_make_above(o, winners, (struct sc_logical){SC_L_SORT, .sort = {sort->sort.keys, 1}});
    winners = sc_make_above(o, winners, (struct sc_logical){SC_L_LIMIT, .limit = {count}});
    winners = sc_opt_prune_columns(o, sc_make_fresh(o, winners));
    if (o->error)
        return n;
    const struct sc_expr *on = sc_make_test(o, SC_F_EQ, own, sc_make_column(o, winners->out));
    sort = sc_make_with_child(o, sort, 0, sc_make_join(o, SC_JOIN_SEMI, input, winners, on));
    return sc_cheaper(o, sc_make_with_child(o, n, 0, sort), n);
}
