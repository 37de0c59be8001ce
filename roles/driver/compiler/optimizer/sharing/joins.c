/* Aggregates of one table that a tree of joins looks up by the same values, each by all its keys. Scalar subqueries
 * become such joins, and so does `k IN (SELECT k … GROUP BY k HAVING …)`. The lowest join takes the columns of all, and
 * each later one becomes a filter or nothing:
 *
 *   Join Inner o.k = k2                              Filter (is a row of the second)
 *   :- Join LeftSemi o.k = k1                        +- Join Inner o.k = k
 *   :  :- o                                   ->        :- o
 *   :  +- Filter s > 9, Aggregate [k1] s                +- Filter s > 9, Aggregate [k] s, n
 *   +- Aggregate [k2] n */
#include "branch.h"

struct lookup {
    const struct sc_logical *join;
    uint32_t side;                   /* of the aggregate */
    size_t first_below;              /* the lookups from there up to this one are on its other side */
    struct sc_join_keys on;          /* in the order of the aggregate's keys */
    bool is_merged;                  /* then the rest is set */
    const struct sc_logical *merged; /* in place of the aggregate, for the lowest one */
    const struct sc_expr *condition; /* of that join, or else of the filter, for which it may be NULL */
};

struct tree {
    struct sc_opt *o;
    SC_VEC(struct lookup) lookups; /* children before their parents */
    size_t next;                   /* to rebuild */
};

static bool drops_rows(const struct sc_logical *join) {
    return join->join.type == SC_JOIN_INNER || join->join.type == SC_JOIN_SEMI;
}

bool sc_continues_joins(const struct sc_logical *n, uint32_t child) {
    if (n->op != SC_L_JOIN)
        return n->op == SC_L_FILTER || sc_opt_passes_on(n);
    return n->join.type == SC_JOIN_INNER ||
           (!child && (n->join.type == SC_JOIN_SEMI || n->join.type == SC_JOIN_LEFT || n->join.type == SC_JOIN_SINGLE));
}

/* ---- finding lookups ---- */

static const struct sc_logical *below_filters(const struct sc_logical *n) {
    while (n->op == SC_L_PROJECT || n->op == SC_L_FILTER)
        n = n->children[0];
    return n;
}

/* The column of the aggregate below n that e is; UINT32_MAX: none. */
static uint32_t origin_of(const struct sc_logical *n, const struct sc_expr *e) {
    for (; e->kind == SC_X_COLUMN && n->op != SC_L_AGGREGATE; n = n->children[0])
        e = n->op == SC_L_PROJECT ? n->exprs.exprs[sc_logical_position(n, e->col)] : e;
    return e->kind == SC_X_COLUMN ? sc_logical_position(n, e->col) : UINT32_MAX;
}

/* Does the join compare each key of an aggregate on that side once, and nothing else? */
static bool read_lookup(struct sc_opt *o, struct lookup *l) {
    const struct sc_logical *branch = l->join->children[l->side], *aggregate = below_filters(branch);
    if (aggregate->op != SC_L_AGGREGATE)
        return false;
    const struct sc_join_keys j = sc_join_keys_of(o, l->join);
    const uint32_t n_keys = aggregate->exprs.n_groups;
    for (uint32_t key = 0; key < n_keys && j.keys[0].n == n_keys; key++) {
        for (uint32_t i = 0; i < n_keys && l->on.null_safe.n == key; i++) {
            if (origin_of(branch, j.keys[l->side].v[i]) != key)
                continue;
            sc_exprs_add(o, &l->on.keys[0], j.keys[!l->side].v[i]);
            SC_APPEND(o, &l->on.null_safe, j.null_safe.v[i]);
        }
    }
    return !j.rest.n && j.keys[0].n == n_keys && l->on.null_safe.n == n_keys && !o->error;
}

static void find_lookups(struct tree *t, const struct sc_logical *n) {
    struct lookup l = {n, 1, t->lookups.n};
    if (!sc_continues_joins(n, 0))
        return;
    bool is_lookup = n->op == SC_L_JOIN && read_lookup(t->o, &l);
    if (!is_lookup && n->op == SC_L_JOIN && n->join.type == SC_JOIN_INNER) {
        l = (struct lookup){n, 0, t->lookups.n};
        is_lookup = read_lookup(t->o, &l);
    }
    for (uint32_t i = 0; i < n->n_children; i++)
        if (sc_continues_joins(n, i))
            find_lookups(t, n->children[i]);
    if (is_lookup)
        SC_APPEND(t->o, &t->lookups, l);
}

static bool have_same_values(const struct lookup *a, const struct lookup *b) {
    bool is_same = a->on.null_safe.n == b->on.null_safe.n;
    for (size_t i = 0; is_same && i < a->on.null_safe.n; i++)
        is_same = a->on.null_safe.v[i] == b->on.null_safe.v[i] && sc_expr_eq(a->on.keys[0].v[i], b->on.keys[0].v[i]);
    return is_same;
}

/* ---- merging them ---- */

/* A group that is not a branch's own gives nulls, as its join would have without a match. */
static void merge(struct sc_opt *o, struct lookup *const *group, struct sc_scan_branch *branches, size_t n) {
    const struct sc_logical *merged = sc_branches_merge(o, branches, n);
    struct lookup *lowest = group[0];
    struct sc_column_list columns = {0};
    struct sc_exprs on = {0};
    if (!merged)
        return;
    for (size_t i = 0; i < lowest->on.null_safe.n; i++) {
        const enum sc_fn fn = lowest->on.null_safe.v[i] ? SC_F_EQ_NULL : SC_F_EQ;
        sc_exprs_add(o, &on, sc_make_test(o, fn, lowest->on.keys[0].v[i], sc_list_pass(o, &columns, &merged->out[i])));
    }
    if (drops_rows(lowest->join)) {
        merged = sc_make_filter(o, merged, branches->is_own);
        branches->is_own = NULL;
    }
    for (size_t k = 0; k < n; k++) {
        const struct sc_scan_branch *b = &branches[k];
        for (uint32_t i = 0; i < b->columns.n && group[k]->join->join.type != SC_JOIN_SEMI; i++)
            sc_list_put(o, &columns, sc_make_if(o, b->is_own, b->columns.v[i], NULL), b->plan->out[i]);
        if (k && drops_rows(group[k]->join) && (b->is_own || !drops_rows(lowest->join))) {
            const struct sc_expr *is_own = b->is_own ? b->is_own : sc_make_bool(o, true);
            struct sc_attr mark = sc_make_attr(o, is_own);
            mark.nullable = true;
            group[k]->condition = sc_list_put(o, &columns, is_own, mark);
        }
        group[k]->is_merged = true;
    }
    lowest->condition = sc_make_junction(o, SC_F_AND, &on);
    lowest->merged = sc_make_project(o, merged, &columns);
}

/* Projections that only leave columns out are dropped, so that the merged ones reach the joins above. */
static const struct sc_logical *rebuild(struct tree *t, const struct sc_logical *n) {
    struct sc_opt *o = t->o;
    const struct sc_logical *x = n;
    if (!sc_continues_joins(n, 0))
        return n;
    if (n->op == SC_L_PROJECT)
        return rebuild(t, n->children[0]);
    for (uint32_t i = 0; i < n->n_children && !o->error; i++)
        x = sc_continues_joins(n, i) ? sc_make_with_child(o, x, i, rebuild(t, n->children[i])) : x;
    const struct lookup *l =
        t->next < t->lookups.n && t->lookups.v[t->next].join == n ? &t->lookups.v[t->next++] : NULL;
    if (!l || !l->is_merged || o->error)
        return x;
    if (!l->merged)
        return sc_make_filter(o, x->children[!l->side], l->condition);
    return sc_make_join(o, drops_rows(n) ? SC_JOIN_INNER : n->join.type, x->children[!l->side], l->merged,
                        l->condition);
}

const struct sc_logical *sc_share_in_joins(struct sc_opt *o, const struct sc_logical *n) {
    struct tree t = {o};
    bool any = false;
    find_lookups(&t, n);
    struct lookup **group = SC_MAKE_N(o, struct lookup *, t.lookups.n);
    struct sc_scan_branch *branches = SC_MAKE_N(o, struct sc_scan_branch, t.lookups.n);
    for (size_t first = 0; first + 1 < t.lookups.n && !o->error; first++) {
        size_t count = 0;
        for (size_t i = first; i < t.lookups.n && (count || i == first); i++) {
            struct lookup *l = group[count] = &t.lookups.v[i];
            if (l->is_merged || l->first_below > first || !have_same_values(l, group[0]))
                continue;
            branches[count] = sc_branch_read(o, l->join->children[l->side], count ? branches : NULL);
            count += branches[count].scan != NULL;
        }
        if (count > 1)
            merge(o, group, branches, count);
        any |= t.lookups.v[first].is_merged;
    }
    return any ? sc_cheaper(o, sc_make_shape(o, rebuild(&t, n), n), n) : n;
}
