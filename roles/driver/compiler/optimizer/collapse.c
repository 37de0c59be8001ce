/* CollapseProjects: projections that only rename or reorder go away, neighbouring ones become one.
 *
 * Ids are unique in the query, so a renamed attribute is replaced by its origin wherever it is used above. */
#include "optimizer.h"

struct collapse {
    struct sc_opt *o;
    const struct sc_expr **origin; /* by attribute id; NULL: itself */
    uint32_t n;
};

static const struct sc_expr *resolve(struct sc_arena *a, const struct sc_expr *e, void *ctx) {
    struct collapse *c = ctx;
    const struct sc_expr *from = e->kind == SC_X_COLUMN && e->col < c->n ? c->origin[e->col] : NULL;
    if (!from) return e;
    /* Where e stands an outer join may have added nulls that the origin did not have. */
    return from->nullable == e->nullable ? from : sc_expr_column(a, from->col, from->type, e->nullable, from->name);
}

static struct sc_error *resolve_expr(struct sc_opt *o, const struct sc_expr *e, void *ctx, const struct sc_expr **ret) {
    *ret = sc_expr_map(o->a, e, resolve, ctx);
    SC_TRY_ALLOC(*ret);
    return NULL;
}

static bool only_columns(const struct sc_logical *n) {
    for (uint32_t i = 0; i < n->n_out; i++)
        if (n->exprs.exprs[i]->kind != SC_X_COLUMN) return false;
    return true;
}

struct uses {
    const struct sc_hash_index *by_id;
    uint32_t *n; /* not counting the first use of each of `fields` */
    const struct sc_logical *lower;
    uint64_t *fields; /* bits, where the lower projection makes a struct */
};

static bool makes_struct(const struct sc_expr *e) { return e->kind == SC_X_CALL && e->fn == SC_F_NAMED_STRUCT; }

static bool count_uses(const struct sc_expr *e, void *ctx) {
    struct uses *u = ctx;
    const bool is_field = e->kind == SC_X_CALL && e->fn == SC_F_FIELD && e->args[0]->kind == SC_X_COLUMN && e->col < 64;
    const uint32_t of = is_field ? sc_hash_index_first(u->by_id, e->args[0]->col) : SC_HASH_INDEX_END;
    if (of != SC_HASH_INDEX_END && makes_struct(u->lower->exprs.exprs[of])) {
        u->n[of] -= !(u->fields[of] >> e->col & 1);
        u->fields[of] |= UINT64_C(1) << e->col;
    }
    if (e->kind != SC_X_COLUMN) return true;
    for (uint32_t i = sc_hash_index_first(u->by_id, e->col); i != SC_HASH_INDEX_END; i = sc_hash_index_next(u->by_id, i)) u->n[i]++;
    return true;
}

/* Most columns of a wide projection stay in their place, and need no search. */
static bool stays(const struct sc_logical *upper, const struct sc_logical *lower, uint32_t i) {
    const struct sc_expr *e = upper->exprs.exprs[i];
    return e->kind == SC_X_COLUMN && i < lower->n_out && lower->out[i].id == e->col;
}

/* Merging must not compute anything twice, nor a volatile value at another time. */
static struct sc_error *may_merge(struct sc_arena *scratch, const struct sc_logical *upper, const struct sc_logical *lower, const struct sc_hash_index *by_id,
                                  bool *ret, bool *ret_takes_fields) {
    struct uses u = {by_id, SC_NEW_N(scratch, uint32_t, SC_MAX(lower->n_out, 1u)), lower, SC_NEW_N(scratch, uint64_t, SC_MAX(lower->n_out, 1u))};
    if (!u.n || !u.fields) return sc_error_no_memory();
    for (uint32_t i = 0; i < upper->n_out; i++) {
        if (stays(upper, lower, i)) u.n[i]++;
        else sc_expr_walk(upper->exprs.exprs[i], count_uses, &u);
    }
    *ret = true;
    for (uint32_t i = 0; i < lower->n_out && *ret; i++) {
        const struct sc_expr *x = lower->exprs.exprs[i];
        if (x->kind == SC_X_COLUMN || x->kind == SC_X_LITERAL) continue;
        *ret = sc_expr_is_deterministic(x) && u.n[i] + (u.fields[i] != 0) <= 1;
        *ret_takes_fields |= u.fields[i] != 0;
    }
    return NULL;
}

/* Projections and aggregates take the expressions of the projection below into their own. */
static struct sc_error *merge_in(struct sc_opt *o, struct sc_arena *scratch, const struct sc_logical *n, uint32_t most, const struct sc_logical **ret) {
    *ret = n;
    while (most-- && (*ret)->children[0]->op == SC_L_PROJECT) {
        const struct sc_logical *upper = *ret, *lower = upper->children[0];
        bool ok, takes_fields = false;
        struct sc_hash_index by_id = {0};
        sc_arena_reset(scratch);
        while (by_id.n < lower->n_out) SC_TRY_ALLOC(sc_hash_index_add(scratch, &by_id, lower->out[by_id.n].id) ? lower : NULL);
        SC_TRY(may_merge(scratch, upper, lower, &by_id, &ok, &takes_fields));
        if (!ok) return NULL;
        const struct sc_expr **exprs = SC_NEW_N(o->a, const struct sc_expr *, SC_MAX(upper->n_out, 1u));
        SC_TRY_ALLOC(exprs);
        const struct sc_subst s = {lower->out, lower->exprs.exprs, lower->n_out, false, &by_id};
        for (uint32_t i = 0; i < upper->n_out; i++) {
            if (stays(upper, lower, i)) {
                exprs[i] = lower->exprs.exprs[i];
                continue;
            }
            SC_TRY(sc_opt_subst(o, upper->exprs.exprs[i], &s, &exprs[i]));
            if (takes_fields) SC_TRY(sc_opt_simplify(o, exprs[i], &exprs[i]));
            if (sc_opt_outgrows(upper->exprs.exprs[i], exprs[i])) return NULL;
        }
        *ret = upper->op == SC_L_PROJECT ? sc_opt_project(o, lower->children[0], exprs, upper->out, upper->n_out)
                                         : sc_opt_aggregate(o, lower->children[0], exprs, upper->out, upper->n_out, upper->exprs.n_groups);
        SC_TRY_ALLOC(*ret);
    }
    return NULL;
}

static struct sc_error *merge(struct sc_opt *o, const struct sc_logical *n, uint32_t most, const struct sc_logical **ret) {
    struct sc_arena scratch = {0};
    struct sc_error *e = merge_in(o, &scratch, n, most, ret);
    sc_arena_free(&scratch);
    return e;
}

/* Where places count: `was`'s output, made of what its attributes are now. */
static struct sc_error *restore(struct collapse *c, const struct sc_logical *n, const struct sc_logical *was, const struct sc_logical **ret) {
    struct sc_opt *o = c->o;
    *ret = n;
    if (sc_opt_same_out(n, was)) return NULL;
    const struct sc_expr **exprs = SC_NEW_N(o->a, const struct sc_expr *, SC_MAX(was->n_out, 1u));
    SC_TRY_ALLOC(exprs);
    for (uint32_t i = 0; i < was->n_out; i++) {
        SC_TRY_ALLOC(exprs[i] = sc_opt_attr(o->a, &was->out[i]));
        SC_TRY_ALLOC(exprs[i] = resolve(o->a, exprs[i], c));
    }
    SC_TRY_ALLOC(*ret = sc_opt_project(o, n, exprs, was->out, was->n_out));
    return merge(o, *ret, UINT32_MAX, ret);
}

static struct sc_error *visit(struct collapse *c, const struct sc_logical *n, const struct sc_logical **ret) {
    struct sc_opt *o = c->o;
    const struct sc_logical_info *info = sc_logical_info(n);
    const struct sc_logical **children = SC_NEW_N(o->a, const struct sc_logical *, SC_MAX(n->n_children, 1u));
    SC_TRY_ALLOC(children);
    for (uint32_t i = 0; i < n->n_children; i++) {
        SC_TRY(visit(c, n->children[i], &children[i]));
        if (info->input == SC_L_INPUT_BY_POSITION) SC_TRY(restore(c, children[i], n->children[i], &children[i]));
    }
    SC_TRY(sc_opt_map_exprs(o, n, resolve_expr, c, &n));
    SC_TRY_ALLOC(n = sc_opt_with_children(o, n, children));
    if (n->op == SC_L_PROJECT || n->op == SC_L_AGGREGATE) SC_TRY(merge(o, n, UINT32_MAX, &n));
    if (n->n_children && info->output == SC_L_OUTPUT_OWN && info->input == SC_L_INPUT_BY_ID)
        for (uint32_t i = 0; i < n->n_out; i++) c->origin[n->out[i].id] = NULL; /* from here on it is this node's, also one that it passes on */
    *ret = n;
    if (n->op != SC_L_PROJECT || !only_columns(n)) return NULL;
    for (uint32_t i = 0; i < n->n_out; i++)
        if (n->out[i].id != n->exprs.exprs[i]->col) c->origin[n->out[i].id] = n->exprs.exprs[i];
    *ret = n->children[0];
    return NULL;
}

struct sc_error *sc_opt_collapse_projects(struct sc_opt *o, const struct sc_logical *in, const struct sc_logical **ret) {
    struct collapse c = {o, SC_NEW_N(o->a, const struct sc_expr *, o->next_id), o->next_id};
    SC_TRY_ALLOC(c.origin);
    const struct sc_logical *x;
    SC_TRY(visit(&c, in, &x));
    return restore(&c, x, in, ret);
}

/* ---- MergeWideProjects ---- */

#define WIDE_COLUMNS 64u

/* Not with a subquery: the columns that it takes from below are not counted as uses. */
static struct sc_error *merge_wide(struct sc_opt *o, const struct sc_logical *n, void *ctx,
                                   const struct sc_logical **ret) {
    (void)ctx;
    bool merges = n->op == SC_L_PROJECT && n->n_out >= WIDE_COLUMNS;
    for (uint32_t i = 0; merges && i < n->n_out; i++)
        merges = n->exprs.exprs[i]->kind == SC_X_COLUMN || !sc_opt_has_subquery(n->exprs.exprs[i]);
    *ret = n;
    return merges ? merge(o, n, 1, ret) : NULL;
}

struct sc_error *sc_opt_merge_wide_projects(struct sc_opt *o, const struct sc_logical *in,
                                            const struct sc_logical **ret) {
    return sc_opt_map_plan(o, in, merge_wide, NULL, ret);
}

/* ---- CombineUnions ---- */

static struct sc_error *combine(struct sc_opt *o, const struct sc_logical *n, void *ctx, const struct sc_logical **ret) {
    (void)ctx;
    uint64_t total = 0;
    *ret = n;
    if (n->op != SC_L_UNION) return NULL;
    for (uint32_t i = 0; i < n->n_children; i++) total += n->children[i]->op == SC_L_UNION ? n->children[i]->n_children : 1;
    if (total == n->n_children || total > UINT32_MAX) return NULL;
    struct sc_logical *x = SC_NEW(o->a, struct sc_logical);
    SC_TRY_ALLOC(x);
    *x = *n;
    x->n_children = 0;
    SC_TRY_ALLOC(x->children = SC_NEW_N(o->a, const struct sc_logical *, total));
    for (uint32_t i = 0; i < n->n_children; i++) {
        const struct sc_logical *c = n->children[i];
        for (uint32_t k = 0; k < (c->op == SC_L_UNION ? c->n_children : 1); k++) x->children[x->n_children++] = c->op == SC_L_UNION ? c->children[k] : c;
    }
    *ret = x;
    return NULL;
}

struct sc_error *sc_opt_combine_unions(struct sc_opt *o, const struct sc_logical *in, const struct sc_logical **ret) {
    return sc_opt_map_plan(o, in, combine, NULL, ret);
}
