/* Adjacent branches of a UNION ALL that read one table. Each row of their merged plan is repeated for each branch, kept
 * where it is that branch's own, and sorted back into the order of the branches if anybody sees that. */
#include "branch.h"

enum { BRANCH, IS_OWN, FIRST_COLUMN }; /* of the Expand */

static const struct sc_logical *merge(struct sc_opt *o, struct sc_scan_branch *branches, uint32_t n,
                                      bool is_order_seen) {
    const struct sc_logical *merged = sc_branches_merge(o, branches, n);
    struct sc_sort_key *key = SC_MAKE_N(o, struct sc_sort_key, 1);
    struct sc_exprs all = {0};
    for (const struct sc_scan_branch *b = branches; merged && b < branches + n; b++) {
        sc_exprs_add(o, &all, sc_make_integer(o, sc_type_of(SC_T_INT), b - branches));
        sc_exprs_add(o, &all, b->is_own ? b->is_own : sc_make_bool(o, true));
        for (size_t i = 0; i < b->columns.n; i++) /* only its own rows may see an expression */
            sc_exprs_add(o, &all, sc_make_if(o, b->columns.v[i]->n_args ? b->is_own : NULL, b->columns.v[i], NULL));
    }
    const struct sc_logical *rows = merged ? sc_make_expand(o, merged, &all, n) : NULL;
    if (!merged || o->error)
        return NULL;
    const struct sc_logical result = {.n_out = rows->n_out - FIRST_COLUMN, .out = rows->out + FIRST_COLUMN};
    key->expr = sc_make_column(o, &rows->out[BRANCH]);
    rows = sc_make_filter(o, rows, sc_make_column(o, &rows->out[IS_OWN]));
    if (is_order_seen && !sc_is_one_row(merged))
        rows = sc_make_above(o, rows, (struct sc_logical){SC_L_SORT, .sort = {key, 1}});
    return sc_make_shape(o, rows, &result);
}

/* Reads the branches from `first` on that can be merged with it, and returns their number. */
static uint32_t read_run(struct sc_opt *o, const struct sc_logical *n, uint32_t first, struct sc_scan_branch *run) {
    uint32_t length = 0;
    for (bool fits = true; fits && first + length < n->n_children; length += fits) {
        run[length] = sc_branch_read(o, n->children[first + length], length ? run : NULL);
        fits = run[length].scan;
        for (uint32_t i = 0; fits && i < n->n_out; i++)
            fits = sc_type_eq(run[length].plan->out[i].type, n->out[i].type);
    }
    return length;
}

const struct sc_logical *sc_share_in_union(struct sc_opt *o, const struct sc_logical *n, bool is_order_seen) {
    struct sc_scan_branch *run = SC_MAKE_N(o, struct sc_scan_branch, n->n_children);
    SC_VEC(const struct sc_logical *) branches = {0};
    for (uint32_t first = 0, length; run && first < n->n_children; first += length) {
        length = read_run(o, n, first, run);
        const struct sc_logical *merged = length > 1 ? merge(o, run, length, is_order_seen) : NULL;
        if (merged && sc_cost_prefers(o, merged, sc_make_union(o, n->children + first, length)))
            SC_APPEND(o, &branches, merged);
        else
            for (uint32_t i = 0; i < SC_MAX(length, 1u); i++)
                SC_APPEND(o, &branches, n->children[first + i]);
        length = SC_MAX(length, 1u);
    }
    if (o->error || !branches.n || branches.n == n->n_children)
        return n;
    const struct sc_logical *all = branches.n > 1 ? sc_make_union(o, branches.v, branches.n) : branches.v[0];
    const struct sc_exprs columns = sc_columns_of(o, all);
    return sc_make_results(o, all, &columns, n);
}
