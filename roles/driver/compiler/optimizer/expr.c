/* Expressions as the rules see them: what they refer to, taking them apart, putting others in their place. */
#include "optimizer.h"

struct refs {
    struct sc_opt *o;
    struct sc_ids *columns, *outer;
    struct sc_error *err;
};

static bool visit_refs(const struct sc_expr *e, void *ctx) {
    struct refs *r = ctx;
    bool ok = true;
    if (e->kind == SC_X_COLUMN) {
        ok = sc_ids_add(r->o->a, r->columns, e->col);
    } else if (e->kind == SC_X_OUTER) {
        ok = !r->outer || sc_ids_add(r->o->a, r->outer, e->col);
    } else if (e->kind == SC_X_SUBQUERY) {
        for (uint32_t i = 0; i < e->sub->n_left && !r->err; i++) r->err = sc_opt_refs(r->o, e->sub->left[i], r->columns, r->outer);
        if (!r->err) r->err = sc_opt_plan_outer(r->o, e->sub->plan, r->columns);
    }
    if (!ok) r->err = sc_error_no_memory();
    return !r->err;
}

struct sc_error *sc_opt_refs(struct sc_opt *o, const struct sc_expr *e, struct sc_ids *columns, struct sc_ids *outer) {
    struct refs r = {o, columns, outer, NULL};
    if (e) sc_expr_walk(e, visit_refs, &r);
    return r.err;
}

static bool no_subquery(const struct sc_expr *e, void *ctx) {
    (void)ctx;
    return e->kind != SC_X_SUBQUERY;
}

bool sc_opt_has_subquery(const struct sc_expr *e) { return !sc_expr_walk(e, no_subquery, NULL); }

/* False also when out of memory. */
static bool is_uncorrelated(const struct sc_logical *plan) {
    struct sc_arena a = {0};
    struct sc_ids outer = {0};
    struct sc_error *e = sc_opt_plan_outer(&(struct sc_opt){.a = &a}, plan, &outer);
    bool ret = !e && sc_ids_empty(&outer);
    sc_error_free(e);
    sc_arena_free(&a);
    return ret;
}

/* A subquery becomes a join, which runs it whole wherever it stands; only "more than one row" would then come from other rows.
 * Spark raises that for an uncorrelated one before it reads any. */
static bool subquery_is_movable(const struct sc_subquery *s) {
    for (uint32_t i = 0; i < s->n_left; i++)
        if (!sc_opt_is_movable(s->left[i])) return false;
    if (s->kind != SC_SUB_SCALAR) return true;
    const struct sc_logical *p = s->plan;
    while (p->op == SC_L_PROJECT || p->op == SC_L_SORT) p = p->children[0];
    return (p->op == SC_L_AGGREGATE && p->exprs.n_groups == 0) || is_uncorrelated(s->plan);
}

bool sc_opt_is_movable(const struct sc_expr *e) {
    if (!sc_opt_has_subquery(e)) return sc_expr_is_safe(e);
    if (e->kind == SC_X_SUBQUERY) return subquery_is_movable(e->sub);
    for (uint32_t i = 0; i < e->n_args; i++)
        if (!sc_opt_is_movable(e->args[i])) return false;
    /* The node itself, over columns instead of its arguments. */
    struct sc_expr column[8], node = *e;
    const struct sc_expr *args[SC_COUNTOF(column)];
    if (e->n_args > SC_COUNTOF(column)) return false;
    for (uint32_t i = 0; i < e->n_args; i++) {
        const struct sc_expr *x = e->args[i];
        column[i] = (struct sc_expr){.kind = SC_X_COLUMN, .phys = x->phys, .type = x->type, .nullable = true};
        args[i] = x->kind == SC_X_LITERAL ? x : &column[i];
    }
    node.args = args;
    return sc_expr_is_safe(&node);
}

static bool split(struct sc_arena *a, const struct sc_expr *e, enum sc_fn fn, struct sc_exprs *to) {
    if (e->kind != SC_X_CALL || e->fn != fn) return sc_vec_push(a, to, e) != NULL;
    for (uint32_t i = 0; i < e->n_args; i++)
        if (!split(a, e->args[i], fn, to)) return false;
    return true;
}

bool sc_opt_split(struct sc_arena *a, const struct sc_expr *e, struct sc_exprs *to) { return split(a, e, SC_F_AND, to); }
bool sc_opt_split_or(struct sc_arena *a, const struct sc_expr *e, struct sc_exprs *to) { return split(a, e, SC_F_OR, to); }

const struct sc_expr *sc_opt_join_bool(struct sc_arena *a, enum sc_fn fn, const struct sc_expr *const *v, size_t n) {
    if (n == 0) return sc_expr_bool(a, fn == SC_F_AND);
    if (n == 1) return v[0];
    if (n <= 255) return sc_expr_call(a, fn, sc_type_of(SC_T_BOOLEAN), v, (uint32_t)n);
    const struct sc_expr *half[2] = {sc_opt_join_bool(a, fn, v, n / 2), sc_opt_join_bool(a, fn, v + n / 2, n - n / 2)};
    return half[0] && half[1] ? sc_expr_call(a, fn, sc_type_of(SC_T_BOOLEAN), half, 2) : NULL;
}

bool sc_opt_contains(const struct sc_exprs *l, const struct sc_expr *e) {
    for (size_t i = 0; i < l->n; i++)
        if (sc_expr_eq(l->v[i], e)) return true;
    return false;
}

static bool spend_step(const struct sc_expr *e, void *ctx) { return (*(int64_t *)ctx -= e->n_args > 0) >= 0; }

bool sc_opt_outgrows(const struct sc_expr *was, const struct sc_expr *now) {
    enum { STEPS_MAX = 500 };
    int64_t left = INT64_MAX;
    sc_expr_walk(was, spend_step, &left);
    left = SC_MAX(INT64_MAX - left, (int64_t)STEPS_MAX);
    return !sc_expr_walk(now, spend_step, &left);
}

bool sc_opt_is_true(const struct sc_expr *e) {
    return e->kind == SC_X_LITERAL && e->type->id == SC_T_BOOLEAN && !e->value->null && e->value->i != 0;
}

bool sc_opt_is_false(const struct sc_expr *e) {
    return e->kind == SC_X_LITERAL && (e->value->null || (e->type->id == SC_T_BOOLEAN && e->value->i == 0));
}

const struct sc_expr *sc_opt_attr(struct sc_arena *a, const struct sc_attr *t) { return sc_expr_column(a, t->id, t->type, t->nullable, t->name); }

const struct sc_expr *sc_opt_null(struct sc_arena *a, const struct sc_type *t) { return sc_expr_literal(a, t, (struct sc_value){.null = true}); }

const struct sc_expr *sc_opt_case(struct sc_arena *a, const struct sc_expr *when, const struct sc_expr *then, const struct sc_expr *otherwise) {
    return sc_expr_case(a, then->type, (const struct sc_expr *[]){when, then, otherwise}, 3);
}

bool sc_opt_may_be_key(const struct sc_expr *e) {
    if (e->kind != SC_X_CALL || (e->fn != SC_F_EQ && e->fn != SC_F_EQ_NULL)) return false;
    return e->args[0]->kind != SC_X_LITERAL && e->args[1]->kind != SC_X_LITERAL && !sc_opt_has_subquery(e);
}

struct sc_error *sc_opt_equi(struct sc_opt *o, const struct sc_expr *e, const struct sc_ids *left, const struct sc_ids *right, struct sc_equi *ret) {
    *ret = (struct sc_equi){0};
    if (e->kind != SC_X_CALL || (e->fn != SC_F_EQ && e->fn != SC_F_EQ_NULL) || e->n_args != 2) return NULL;
    if (!sc_expr_is_deterministic(e) || sc_opt_has_subquery(e) || !sc_type_eq(e->args[0]->type, e->args[1]->type)) return NULL;
    struct sc_ids side[2] = {{0}, {0}};
    for (int i = 0; i < 2; i++) {
        SC_TRY(sc_opt_refs(o, e->args[i], &side[i], &side[i]));
        if (sc_ids_empty(&side[i])) return NULL;
    }
    int l = sc_ids_within(&side[0], left) && sc_ids_within(&side[1], right) ? 0 : 1;
    if (l == 1 && !(sc_ids_within(&side[1], left) && sc_ids_within(&side[0], right))) return NULL;
    *ret = (struct sc_equi){e->args[l], e->args[1 - l], e->fn == SC_F_EQ_NULL};
    return NULL;
}

struct sc_error *sc_opt_map_subquery(struct sc_opt *o, const struct sc_expr *e, sc_opt_expr_fn left, sc_opt_node_fn plan, void *ctx, const struct sc_expr **ret) {
    struct sc_subquery *s = SC_NEW(o->a, struct sc_subquery);
    struct sc_expr *x = SC_NEW(o->a, struct sc_expr);
    SC_TRY_ALLOC(s);
    SC_TRY_ALLOC(x);
    *s = *e->sub;
    *x = *e;
    x->sub = s;
    SC_TRY_ALLOC(s->left = SC_NEW_N(o->a, const struct sc_expr *, SC_MAX(s->n_left, 1u)));
    for (uint32_t i = 0; i < s->n_left; i++) SC_TRY(left(o, e->sub->left[i], ctx, &s->left[i]));
    SC_TRY(plan(o, e->sub->plan, ctx, &s->plan));
    *ret = x;
    return NULL;
}

/* ---- substitution ---- */

struct subst {
    struct sc_opt *o;
    const struct sc_subst *s;
    struct sc_error *err; /* of a plan in a subquery */
};

static const struct sc_expr *find(const struct sc_subst *s, uint32_t id) {
    for (uint32_t i = s->by_id ? sc_hash_index_first(s->by_id, id) : 0; i < s->n; i++)
        if (s->from[i].id == id) return s->to[i];
    return NULL;
}

static const struct sc_expr *to_outer(struct sc_arena *a, const struct sc_expr *e, void *ctx) {
    (void)ctx;
    if (e->kind != SC_X_COLUMN) return e;
    struct sc_expr *x = SC_NEW(a, struct sc_expr);
    if (x) {
        *x = *e;
        x->kind = SC_X_OUTER;
    }
    return x;
}

/* Inside a subquery our columns are SC_X_OUTER, at any depth: ids are unique in the query. */
static const struct sc_expr *inside(struct sc_arena *a, const struct sc_expr *e, void *ctx);

static struct sc_error *inside_expr(struct sc_opt *o, const struct sc_expr *e, void *ctx, const struct sc_expr **ret) {
    struct subst *s = ctx;
    *ret = sc_expr_map(o->a, e, inside, s);
    if (s->err) return s->err;
    SC_TRY_ALLOC(*ret);
    return NULL;
}

static struct sc_error *inside_node(struct sc_opt *o, const struct sc_logical *n, void *ctx, const struct sc_logical **ret) {
    return sc_opt_map_exprs(o, n, inside_expr, ctx, ret);
}

static struct sc_error *inside_plan(struct sc_opt *o, const struct sc_logical *n, void *ctx, const struct sc_logical **ret) {
    return sc_opt_map_plan(o, n, inside_node, ctx, ret);
}

static struct sc_error *here_expr(struct sc_opt *o, const struct sc_expr *e, void *ctx, const struct sc_expr **ret);

static const struct sc_expr *with_subquery(struct subst *s, const struct sc_expr *e, sc_opt_expr_fn left) {
    const struct sc_expr *x = NULL;
    if (!s->err) s->err = sc_opt_map_subquery(s->o, e, left, inside_plan, s, &x);
    return s->err ? NULL : x;
}

static const struct sc_expr *inside(struct sc_arena *a, const struct sc_expr *e, void *ctx) {
    struct subst *s = ctx;
    if (e->kind == SC_X_SUBQUERY) return with_subquery(s, e, inside_expr);
    const struct sc_expr *to = e->kind == SC_X_OUTER ? find(s->s, e->col) : NULL;
    return to ? sc_expr_map(a, to, to_outer, NULL) : e;
}

static const struct sc_expr *here(struct sc_arena *a, const struct sc_expr *e, void *ctx) {
    (void)a;
    struct subst *s = ctx;
    if (e->kind == SC_X_SUBQUERY) return with_subquery(s, e, here_expr);
    const struct sc_expr *to = e->kind == (s->s->outer ? SC_X_OUTER : SC_X_COLUMN) ? find(s->s, e->col) : NULL;
    return to ? to : e;
}

static struct sc_error *here_expr(struct sc_opt *o, const struct sc_expr *e, void *ctx, const struct sc_expr **ret) {
    struct subst *s = ctx;
    *ret = sc_expr_map(o->a, e, here, s);
    if (s->err) return s->err;
    SC_TRY_ALLOC(*ret);
    return NULL;
}

struct sc_error *sc_opt_subst(struct sc_opt *o, const struct sc_expr *e, const struct sc_subst *s, const struct sc_expr **ret) {
    struct subst ctx = {o, s, NULL};
    return here_expr(o, e, &ctx, ret);
}

struct sc_expr *sc_opt_first_by_position(struct sc_arena *a, const struct sc_expr *value, const struct sc_expr *const *position) {
    const struct sc_expr *args[] = {value, sc_expr_bool(a, false), position[0], position[1]};
    struct sc_expr *first = args[1] ? sc_expr_call(a, SC_F_FIRST, value->type, args, SC_COUNTOF(args)) : NULL;
    if (first) first->order = SC_ORDER_BY_POSITION;
    return first;
}
