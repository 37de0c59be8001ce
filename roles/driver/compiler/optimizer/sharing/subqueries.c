/* A chain of joins with aggregates of one table, each of which has at most one row for a row of the left side: with no
 * groups and no condition, or as outer joins on all their keys. The first join takes the columns of all. */
#include "branch.h"
#include "roles/driver/compiler/optimizer/stats.h"

#define SCANNED_ROWS_MIN 65536.0

struct link {
    const struct sc_logical *join; /* NULL: it has been merged into an earlier one */
    const struct sc_logical *right;
    const struct sc_expr *condition;
};

/* The key of the branch's aggregate that a column of its plan is; n_groups or more: none. */
static uint32_t key_of(const struct sc_scan_branch *b, const struct sc_expr *e) {
    for (const struct sc_logical *n = b->plan; e->kind == SC_X_COLUMN; n = n->children[0]) {
        uint32_t at = 0;
        while (at < n->n_out && n->out[at].id != e->col)
            at++;
        if (n == b->aggregate || at == n->n_out)
            return n == b->aggregate ? at : UINT32_MAX;
        e = n->exprs.exprs[at];
    }
    return UINT32_MAX;
}

/* *ret: for each key the equality that compares it, or NULL if the join has another form. */
static struct sc_error *read_keys(struct sc_opt *o, const struct sc_logical *join, const struct sc_scan_branch *b,
                                  struct sc_equi **ret) {
    const uint32_t n_groups = b->aggregate->exprs.n_groups;
    struct sc_equi *keys = SC_NEW_N(o->a, struct sc_equi, n_groups);
    struct sc_ids sides[2] = {{0}, {0}};
    struct sc_exprs on = {0};
    if (!keys || (join->join.condition && !sc_opt_split(o->a, join->join.condition, &on)))
        return sc_error_no_memory();
    *ret = on.n == n_groups && !(n_groups && join->join.type == SC_JOIN_INNER) ? keys : NULL;
    for (int i = 0; *ret && n_groups && i < 2; i++)
        if (!sc_ids_add_out(o->a, &sides[i], join->children[i]))
            return sc_error_no_memory();
    for (size_t i = 0; *ret && i < on.n; i++) {
        struct sc_equi k;
        SC_TRY(sc_opt_equi(o, on.v[i], &sides[0], &sides[1], &k));
        const uint32_t at = k.left ? key_of(b, k.right) : UINT32_MAX;
        if (at >= n_groups || keys[at].left)
            *ret = NULL;
        else
            keys[at] = k;
    }
    return NULL;
}

struct group {
    struct sc_scan_branch *branches;
    struct link **links;
    uint32_t n;
    struct sc_equi *keys;
};

static struct sc_error *try_to_add(struct sc_opt *o, struct link *link, struct group *g) {
    struct sc_scan_branch *b = &g->branches[g->n];
    struct sc_equi *keys;
    if (!link->join || (g->n && link->join->join.type != g->links[0]->join->join.type) ||
        sc_logical_below_projections(link->right)->op != SC_L_AGGREGATE)
        return NULL;
    SC_TRY(sc_branch_read(o, link->right, g->n ? g->branches->scan : NULL, b));
    if (!b->scan || !b->aggregate || !sc_branch_groups_alike(b, g->branches))
        return NULL;
    SC_TRY(read_keys(o, link->join, b, &keys));
    if (!g->n)
        g->keys = keys;
    for (uint32_t i = 0; keys && i < b->aggregate->exprs.n_groups; i++)
        if (keys[i].null_safe != g->keys[i].null_safe || !sc_expr_eq(keys[i].left, g->keys[i].left))
            return NULL;
    if (keys)
        g->links[g->n++] = link;
    return NULL;
}

struct columns {
    struct sc_exprs exprs;
    SC_VEC(struct sc_attr) out;
};

static struct sc_error *add_column(struct sc_opt *o, struct columns *c, const struct sc_expr *e, struct sc_attr t) {
    t.nullable |= e->nullable;
    SC_TRY_ALLOC(sc_vec_push(o->a, &c->exprs, e));
    SC_TRY_ALLOC(sc_vec_push(o->a, &c->out, t));
    return NULL;
}

/* A group that is not the branch's own gives nulls, as its join would have without a match. */
static struct sc_error *add_results(struct sc_opt *o, struct columns *c, const struct sc_logical *plan,
                                    const struct sc_branch_rows *rows) {
    for (uint32_t i = 0; i < plan->n_out; i++) {
        const struct sc_expr *e = rows->columns[i], *null = sc_opt_null(o->a, e->type);
        SC_TRY_ALLOC(null);
        if (rows->is_own)
            SC_TRY_ALLOC(e = sc_opt_case(o->a, rows->is_own, e, null));
        SC_TRY(add_column(o, c, e, plan->out[i]));
    }
    return NULL;
}

static struct sc_error *merge(struct sc_opt *o, const struct group *g, bool *ret_is_merged) {
    const uint32_t n_groups = g->branches->aggregate->exprs.n_groups;
    struct link *first = g->links[0];
    struct columns c = {0};
    struct sc_merged m;
    double scanned;
    SC_TRY(sc_stats_rows(o, g->branches->scan, &scanned));
    if (scanned < SCANNED_ROWS_MIN)
        return NULL;
    SC_TRY(sc_branches_merge(o, g->branches, g->n, &m));
    if (!m.plan)
        return NULL;
    for (uint32_t i = 0; i < n_groups; i++) {
        const struct sc_attr t = {o->next_id++, m.keys[i]->name, m.keys[i]->type, m.keys[i]->nullable};
        const struct sc_expr *key = sc_opt_attr(o->a, &t);
        const enum sc_fn fn = g->keys[i].null_safe ? SC_F_EQ_NULL : SC_F_EQ;
        SC_TRY(add_column(o, &c, m.keys[i], t));
        SC_TRY_ALLOC(m.keys[i] = key ? sc_expr_call2(o->a, fn, sc_type_of(SC_T_BOOLEAN), g->keys[i].left, key) : NULL);
    }
    for (uint32_t i = 0; i < g->n; i++) {
        SC_TRY(add_results(o, &c, g->branches[i].plan, &m.of[i]));
        if (i)
            g->links[i]->join = NULL;
    }
    SC_TRY_ALLOC(first->condition = sc_opt_join_bool(o->a, SC_F_AND, m.keys, n_groups));
    SC_TRY_ALLOC(first->right = sc_opt_project(o, m.plan, c.exprs.v, c.out.v, (uint32_t)c.out.n));
    *ret_is_merged = true;
    return NULL;
}

struct sc_error *sc_share_in_joins(struct sc_opt *o, const struct sc_logical **plan) {
    const struct sc_logical *x = *plan;
    uint32_t n = 0;
    bool is_merged = false;
    for (; sc_continues_joins(x); x = x->children[0])
        n++;
    struct link *links = SC_NEW_N(o->a, struct link, n);
    struct group g = {SC_NEW_N(o->a, struct sc_scan_branch, n), SC_NEW_N(o->a, struct link *, n)};
    if (!links || !g.branches || !g.links)
        return sc_error_no_memory();
    x = *plan;
    for (uint32_t i = n; i-- > 0; x = x->children[0])
        links[i] = (struct link){x, x->children[1], x->join.condition};
    for (uint32_t first = 0; first + 1 < n; first++) {
        g.n = 0;
        for (uint32_t i = first; i < n && (g.n || i == first); i++)
            SC_TRY(try_to_add(o, &links[i], &g));
        if (g.n > 1)
            SC_TRY(merge(o, &g, &is_merged));
    }
    for (const struct link *l = links; is_merged && l < links + n; l++)
        if (l->join)
            SC_TRY_ALLOC(x = sc_opt_join(o, (enum sc_join_type)l->join->join.type, x, l->right, l->condition));
    if (is_merged)
        SC_TRY_ALLOC(*plan = sc_opt_shape(o, x, *plan));
    return NULL;
}
