/* Neighbouring branches of a UNION ALL that read one table. Each row of their merged plan is repeated for each branch,
 * kept where it is that branch's own, and sorted back into the order of the branches if anybody sees that. */
#include "branch.h"
#include "roles/driver/compiler/optimizer/stats.h"

#define BRANCHES_MIN 3u
#define SCANNED_ROWS_MIN 65536.0
#define SORT_COST 20.0 /* of a row, in rows scanned */

/* The branch's value for its own rows, and anything that costs nothing for the others. */
static struct sc_error *guard(struct sc_opt *o, const struct sc_expr *is_own, const struct sc_expr **e) {
    if (!is_own || (*e)->kind == SC_X_COLUMN || (*e)->kind == SC_X_LITERAL)
        return NULL;
    const struct sc_expr *null = sc_opt_null(o->a, (*e)->type);
    SC_TRY_ALLOC(*e = null ? sc_opt_case(o->a, is_own, *e, null) : NULL);
    return NULL;
}

/* The columns of the union, the branch's number, and whether the row is its own. */
static struct sc_error *expand(struct sc_opt *o, const struct sc_logical *like, const struct sc_merged *m, uint32_t n,
                               const struct sc_logical **ret) {
    const uint32_t width = like->n_out + 2;
    const struct sc_expr **exprs = SC_NEW_N(o->a, const struct sc_expr *, (size_t)n *width), **e = exprs;
    struct sc_attr *out = SC_NEW_N(o->a, struct sc_attr, width);
    if (!exprs || !out)
        return sc_error_no_memory();
    for (uint32_t i = 0; i < like->n_out; i++)
        out[i] = (struct sc_attr){o->next_id++, like->out[i].name, like->out[i].type};
    out[width - 2] = (struct sc_attr){o->next_id++, SC_STR("branch"), sc_type_of(SC_T_INT)};
    out[width - 1] = (struct sc_attr){o->next_id++, SC_STR("is_own"), sc_type_of(SC_T_BOOLEAN)};
    for (uint32_t k = 0; k < n; k++, e += width) {
        for (uint32_t i = 0; i < like->n_out; i++) {
            e[i] = m->of[k].columns[i];
            SC_TRY(guard(o, m->of[k].is_own, &e[i]));
        }
        SC_TRY_ALLOC(e[width - 2] = sc_expr_literal(o->a, out[width - 2].type, (struct sc_value){.i = k}));
        SC_TRY_ALLOC(e[width - 1] = m->of[k].is_own ? m->of[k].is_own : sc_expr_bool(o->a, true));
        for (uint32_t i = 0; i < width; i++)
            out[i].nullable |= e[i]->nullable;
    }
    SC_TRY_ALLOC(*ret = sc_opt_expand(o, m->plan, exprs, n, out, width));
    return NULL;
}

static struct sc_error *keep_own_rows(struct sc_opt *o, const struct sc_logical *like, bool sorts,
                                      const struct sc_logical **plan) {
    const struct sc_attr *columns = (*plan)->out;
    const struct sc_expr *is_own = sc_opt_attr(o->a, &columns[like->n_out + 1]);
    const struct sc_expr **exprs = SC_NEW_N(o->a, const struct sc_expr *, like->n_out);
    struct sc_attr *out = SC_NEW_N(o->a, struct sc_attr, like->n_out);
    struct sc_sort_key *key = SC_NEW(o->a, struct sc_sort_key);
    if (!is_own || !exprs || !out || !key)
        return sc_error_no_memory();
    SC_TRY_ALLOC(key->expr = sc_opt_attr(o->a, &columns[like->n_out]));
    SC_TRY_ALLOC(*plan = sc_opt_filter(o, *plan, &is_own, 1));
    if (sorts)
        SC_TRY(sc_opt_put_above(o, (struct sc_logical){.op = SC_L_SORT, .sort = {key, 1}}, plan));
    for (uint32_t i = 0; i < like->n_out; i++) {
        SC_TRY_ALLOC(exprs[i] = sc_opt_attr(o->a, &columns[i]));
        out[i] = (struct sc_attr){o->next_id++, columns[i].name, columns[i].type, like->out[i].nullable};
    }
    SC_TRY_ALLOC(*plan = sc_opt_project(o, *plan, exprs, out, like->n_out));
    return NULL;
}

/* Branches without a condition or an aggregate share little, since each has columns of its own to read. */
static struct sc_error *pays(struct sc_opt *o, const struct sc_scan_branch *branches, uint32_t n, bool sorts,
                             bool *ret) {
    double scanned, rows, results = 0;
    *ret = n >= BRANCHES_MIN;
    if (!*ret)
        return NULL;
    SC_TRY(sc_stats_rows(o, branches->scan, &scanned));
    for (uint32_t i = 0; i < n; i++) {
        SC_TRY(sc_stats_rows(o, branches[i].plan, &rows));
        results += sorts || !(branches[i].condition || branches[i].aggregate) ? rows : 0;
    }
    *ret = scanned >= SCANNED_ROWS_MIN && results * SORT_COST < scanned * (n - 1);
    return NULL;
}

static bool has_types_of(const struct sc_logical *a, const struct sc_logical *b) {
    bool is_same = true;
    for (uint32_t i = 0; i < a->n_out; i++)
        is_same &= sc_type_eq(a->out[i].type, b->out[i].type);
    return is_same;
}

/* Reads the branches from `first` on that can be merged with it; *ret_n is at least 1. */
static struct sc_error *read_run(struct sc_opt *o, const struct sc_logical *n, uint32_t first,
                                 struct sc_scan_branch *run, uint32_t *ret_n) {
    *ret_n = 0;
    for (struct sc_scan_branch *b = run; first + *ret_n < n->n_children; b++, ++*ret_n) {
        SC_TRY(sc_branch_read(o, n->children[first + *ret_n], b == run ? NULL : run->scan, b));
        if (!b->scan || !sc_branch_groups_alike(b, run) || !has_types_of(b->plan, n))
            break;
    }
    *ret_n = SC_MAX(*ret_n, 1u);
    return NULL;
}

struct sc_error *sc_share_in_union(struct sc_opt *o, bool is_order_seen, const struct sc_logical **plan) {
    const struct sc_logical *n = *plan;
    if (n->n_children < BRANCHES_MIN)
        return NULL;
    struct sc_scan_branch *run = SC_NEW_N(o->a, struct sc_scan_branch, n->n_children);
    const struct sc_logical **children = SC_NEW_N(o->a, const struct sc_logical *, n->n_children);
    struct sc_logical *x = SC_NEW(o->a, struct sc_logical);
    if (!run || !children || !x)
        return sc_error_no_memory();
    *x = (struct sc_logical){.op = SC_L_UNION, .n_out = n->n_out, .out = n->out, .children = children};
    for (uint32_t first = 0, length; first < n->n_children; first += length) {
        struct sc_merged m = {0};
        bool is_worth;
        SC_TRY(read_run(o, n, first, run, &length));
        SC_TRY(pays(o, run, length, is_order_seen, &is_worth));
        if (is_worth)
            SC_TRY(sc_branches_merge(o, run, length, &m));
        for (uint32_t i = 0; !m.plan && i < length; i++)
            children[x->n_children++] = n->children[first + i];
        if (!m.plan)
            continue;
        SC_TRY(expand(o, n, &m, length, &children[x->n_children]));
        SC_TRY(keep_own_rows(o, n, is_order_seen && !sc_opt_is_one_row(m.plan), &children[x->n_children++]));
    }
    if (x->n_children == 1)
        SC_TRY_ALLOC(*plan = sc_opt_project(o, children[0]->children[0], children[0]->exprs.exprs, n->out, n->n_out));
    else if (x->n_children < n->n_children)
        *plan = x;
    return NULL;
}
