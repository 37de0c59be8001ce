/* Unnesting: a plan that refers to an outer row becomes one that does not, and conditions that tie its rows to outer rows.
 *
 * Conditions with outer columns are pulled up: through an aggregate only equalities can pass, their inner columns joining the
 * groups. Where an outer value is needed below (in a projection, in another comparison under an aggregate, in a union), an
 * equality often says which inner column has it; if none does, the plan is joined with the domain: the distinct outer values.
 * After Neumann and Kemper, "Unnesting Arbitrary Queries" (BTW 2015). */
#include "unnest.h"
#include "base/warn.h"
#include "roles/common/functions/aggregate/aggregate.h"

#define ALLOC(ok) SC_TRY_ALLOC((ok) ? (void *)u : NULL)

/* `need`: outer attributes that must be columns of the result. `grouped`: only equalities with a plain inner column may be
 * pulled out. `top`: nothing but projections stands between here and the subquery's root. */
static struct sc_error *pull(struct sc_unnest *u, const struct sc_logical *n, const struct sc_ids *need, bool grouped, bool top, struct sc_unnested *r);

static struct sc_error *unsupported(const char *reason) { return SC_ERR(UNSUPPORTED_SUBQUERY, {"reason", reason}); }

static const struct sc_attr *outer_attr(const struct sc_unnest *u, uint32_t id) {
    for (uint32_t i = 0; i < u->outer->n_out; i++)
        if (u->outer->out[i].id == id) return &u->outer->out[i];
    return NULL;
}

static const struct sc_expr *outer_column(struct sc_unnest *u, const struct sc_attr *t) {
    struct sc_expr *e = sc_expr_column(u->o->a, t->id, t->type, t->nullable, t->name);
    if (e) e->kind = SC_X_OUTER;
    return e;
}

/* The outer attributes in e. */
static struct sc_error *taken_by(struct sc_unnest *u, const struct sc_expr *e, struct sc_ids *ret) {
    struct sc_ids columns = {0}, outer = {0};
    SC_TRY(sc_opt_refs(u->o, e, &columns, &outer));
    for (uint32_t i = 0; i < SC_MIN(outer.n, u->ids.n); i++) outer.w[i] &= u->ids.w[i];
    outer.n = SC_MIN(outer.n, u->ids.n);
    ALLOC(sc_ids_add_all(u->o->a, ret, &outer));
    return NULL;
}

static struct sc_error *taken_by_plan(struct sc_unnest *u, const struct sc_logical *n, struct sc_ids *ret) {
    struct sc_ids outer = {0};
    SC_TRY(sc_opt_plan_outer(u->o, n, &outer));
    outer.n = SC_MIN(outer.n, u->ids.n);
    for (uint32_t i = 0; i < outer.n; i++) outer.w[i] &= u->ids.w[i];
    ALLOC(sc_ids_add_all(u->o->a, ret, &outer));
    return NULL;
}

static struct sc_error *known(struct sc_unnest *u, struct sc_unnested *r, const struct sc_attr *from, const struct sc_expr *to) {
    for (size_t i = 0; i < r->from.n; i++)
        if (r->from.v[i].id == from->id) return NULL;
    SC_TRY_ALLOC(sc_vec_push(u->o->a, &r->from, *from));
    SC_TRY_ALLOC(sc_vec_push(u->o->a, &r->to, to));
    return NULL;
}

static struct sc_subst inner_values(const struct sc_unnested *r) { return (struct sc_subst){r->from.v, r->to.v, (uint32_t)r->from.n, true}; }

/* ---- the domain ---- */

/* The distinct values of some outer attributes; each becomes a column and an equality with the outer row. */
static struct sc_error *domain(struct sc_unnest *u, const struct sc_ids *need, struct sc_unnested *r) {
    struct sc_opt *o = u->o;
    if (!sc_is_repeatable(u->outer)) return unsupported("it would evaluate the outer query twice, and the outer query is non-deterministic");
    const struct sc_logical *copy;
    SC_TRY(sc_opt_fresh(o, u->outer, &copy));
    struct sc_exprs groups = {0};
    SC_VEC(struct sc_attr) out = {0};
    for (uint32_t i = 0; i < u->outer->n_out; i++) {
        const struct sc_attr *t = &u->outer->out[i];
        if (!sc_ids_has(need, t->id)) continue;
        const struct sc_expr *x = sc_opt_attr(o->a, &copy->out[i]), *outside = outer_column(u, t);
        struct sc_attr mine = copy->out[i];
        mine.id = o->next_id++;
        SC_TRY_ALLOC(x ? sc_vec_push(o->a, &groups, x) : NULL);
        SC_TRY_ALLOC(sc_vec_push(o->a, &out, mine));
        const struct sc_expr *inside = sc_opt_attr(o->a, &mine);
        SC_TRY_ALLOC(outside);
        SC_TRY_ALLOC(inside);
        const struct sc_expr *same_value = sc_expr_call2(o->a, SC_F_EQ_NULL, sc_type_of(SC_T_BOOLEAN), outside, inside);
        SC_TRY_ALLOC(same_value ? sc_vec_push(o->a, &r->preds, same_value) : NULL);
        SC_TRY(known(u, r, t, inside));
    }
    r->plan = sc_opt_aggregate(o, copy, groups.v, out.v, (uint32_t)out.n, (uint32_t)out.n);
    SC_TRY_ALLOC(r->plan);
    return NULL;
}

static struct sc_error *pull_nothing(struct sc_unnest *u, const struct sc_logical *n, const struct sc_ids *need, struct sc_unnested *r) {
    if (sc_ids_empty(need)) {
        r->plan = n;
        return NULL;
    }
    SC_TRY(domain(u, need, r));
    r->plan = sc_opt_join(u->o, SC_JOIN_INNER, r->plan, n, NULL);
    SC_TRY_ALLOC(r->plan);
    return NULL;
}

/* ---- filters ---- */

struct tied { /* an equality between the outer row and a column */
    const struct sc_expr *outer, *inner;
    bool null_safe;
};

static struct sc_error *tie(struct sc_unnest *u, const struct sc_expr *e, const struct sc_ids *inner, struct tied *ret) {
    struct sc_equi k;
    SC_TRY(sc_opt_equi(u->o, e, &u->ids, inner, &k));
    *ret = (struct tied){k.left, k.right, k.null_safe};
    return NULL;
}

/* Equal values that can be told apart (0.0 and -0.0) do not stand for one another. */
static bool stands_for(const struct tied *t) {
    return t->outer->kind == SC_X_OUTER && t->inner->kind == SC_X_COLUMN && t->outer->phys != SC_P_F32 && t->outer->phys != SC_P_F64 &&
           t->outer->type->collation == 0;
}

struct filter {
    struct sc_exprs keep, pulled, inside; /* without outer columns; to pull out; to keep with inner values */
    struct sc_exprs computed;             /* inner sides that must become columns */
    SC_VEC(struct sc_attr) columns;
    struct sc_unnested known;             /* from, to: what the equalities tell */
};

static struct sc_error *sort_out(struct sc_unnest *u, const struct sc_expr *e, const struct sc_ids *inner, bool grouped, struct filter *f) {
    struct sc_arena *a = u->o->a;
    struct sc_ids taken = {0};
    struct tied t;
    SC_TRY(taken_by(u, e, &taken));
    if (sc_ids_empty(&taken)) return sc_vec_push(a, &f->keep, e) ? NULL : sc_error_no_memory();
    SC_TRY(tie(u, e, inner, &t));
    if (!t.outer) return sc_vec_push(a, grouped ? &f->inside : &f->pulled, e) ? NULL : sc_error_no_memory();
    if (grouped && t.inner->kind != SC_X_COLUMN) {
        const struct sc_attr c = {u->o->next_id++, t.inner->name, t.inner->type, t.inner->nullable};
        SC_TRY_ALLOC(sc_vec_push(a, &f->computed, t.inner));
        SC_TRY_ALLOC(sc_vec_push(a, &f->columns, c));
        SC_TRY_ALLOC(t.inner = sc_opt_attr(a, &c));
        SC_TRY_ALLOC(e = sc_expr_call2(a, t.null_safe ? SC_F_EQ_NULL : SC_F_EQ, e->type, t.outer, t.inner));
    }
    if (stands_for(&t)) SC_TRY(known(u, &f->known, outer_attr(u, t.outer->col), t.inner));
    SC_TRY_ALLOC(sc_vec_push(a, &f->pulled, e));
    return NULL;
}

/* When outer values are needed that no equality has, the domain brings all that the filter compares, and is joined by it. */
static struct sc_error *join_domain(struct sc_unnest *u, const struct sc_logical *n, const struct sc_ids *need, const struct sc_exprs *preds,
                                    struct sc_unnested *r) {
    struct sc_ids all = {0};
    ALLOC(sc_ids_add_all(u->o->a, &all, need));
    for (size_t i = 0; i < preds->n; i++) SC_TRY(taken_by(u, preds->v[i], &all));
    SC_TRY(pull_nothing(u, n->children[0], &all, r));
    const struct sc_subst values = inner_values(r);
    for (size_t i = 0; i < preds->n; i++) SC_TRY(sc_opt_subst(u->o, preds->v[i], &values, &preds->v[i]));
    SC_TRY_ALLOC(r->plan = sc_opt_filter(u->o, r->plan, preds->v, preds->n));
    return NULL;
}

static struct sc_error *pull_filter(struct sc_unnest *u, const struct sc_logical *n, const struct sc_ids *need, bool grouped, struct sc_unnested *r) {
    struct sc_opt *o = u->o;
    struct filter f = {0};
    struct sc_exprs all = {0};
    struct sc_ids inner = {0}, below = {0}, deeper = {0};
    ALLOC(sc_ids_add_out(o->a, &inner, n->children[0]));
    for (uint32_t i = 0; i < n->filter.n_preds; i++) ALLOC(sc_opt_split(o->a, n->filter.preds[i], &all));
    for (size_t i = 0; i < all.n; i++) SC_TRY(sort_out(u, all.v[i], &inner, grouped, &f));
    ALLOC(sc_ids_add_all(o->a, &below, need));
    for (size_t i = 0; i < f.inside.n; i++) SC_TRY(taken_by(u, f.inside.v[i], &below));
    for (size_t i = 0; i < f.known.from.n; i++) {
        struct sc_ids one = {0};
        ALLOC(sc_ids_add(o->a, &one, f.known.from.v[i].id));
        sc_ids_remove(&below, &one);
    }
    SC_TRY(taken_by_plan(u, n->children[0], &deeper));
    if (!sc_ids_empty(&below) && sc_ids_empty(&deeper)) return join_domain(u, n, need, &all, r);
    SC_TRY(pull(u, n->children[0], &below, grouped, false, r));
    SC_TRY(sc_opt_extend(o, r->plan, f.computed.v, f.columns.v, f.computed.n, &r->plan));
    for (size_t i = 0; i < f.known.from.n; i++) SC_TRY(known(u, r, &f.known.from.v[i], f.known.to.v[i]));
    const struct sc_subst values = inner_values(r);
    for (size_t i = 0; i < f.inside.n; i++) {
        const struct sc_expr *e;
        SC_TRY(sc_opt_subst(o, f.inside.v[i], &values, &e));
        SC_TRY_ALLOC(sc_vec_push(o->a, &f.keep, e));
    }
    SC_TRY_ALLOC(r->plan = sc_opt_filter(o, r->plan, f.keep.v, f.keep.n));
    for (size_t i = 0; i < f.pulled.n; i++) SC_TRY_ALLOC(sc_vec_push(o->a, &r->preds, f.pulled.v[i]));
    return NULL;
}

/* ---- projections and aggregates ---- */

struct list {
    struct sc_exprs exprs;
    SC_VEC(struct sc_attr) out;
};

static struct sc_error *add(struct sc_unnest *u, struct list *l, const struct sc_expr *e, const struct sc_attr *t) {
    SC_TRY_ALLOC(sc_vec_push(u->o->a, &l->exprs, e));
    SC_TRY_ALLOC(sc_vec_push(u->o->a, &l->out, *t));
    return NULL;
}

/* Passes on the columns of r->plan that its conditions and known values need. */
static struct sc_error *carry(struct sc_unnest *u, const struct sc_unnested *r, struct list *l) {
    struct sc_ids used = {0}, have = {0};
    for (size_t i = 0; i < r->preds.n; i++) SC_TRY(sc_opt_refs(u->o, r->preds.v[i], &used, NULL));
    for (size_t i = 0; i < r->to.n; i++) SC_TRY(sc_opt_refs(u->o, r->to.v[i], &used, NULL));
    for (size_t i = 0; i < l->out.n; i++) ALLOC(sc_ids_add(u->o->a, &have, l->out.v[i].id));
    for (uint32_t i = 0; i < r->plan->n_out; i++) {
        const struct sc_attr *t = &r->plan->out[i];
        if (!sc_ids_has(&used, t->id) || sc_ids_has(&have, t->id)) continue;
        const struct sc_expr *x = sc_opt_attr(u->o->a, t);
        SC_TRY_ALLOC(x);
        SC_TRY(add(u, l, x, t));
    }
    return NULL;
}

static struct sc_error *need_exprs(struct sc_unnest *u, const struct sc_logical *n, const struct sc_ids *need, struct sc_ids *ret) {
    ALLOC(sc_ids_add_all(u->o->a, ret, need));
    for (uint32_t i = 0; i < n->n_out; i++) SC_TRY(taken_by(u, n->exprs.exprs[i], ret));
    return NULL;
}

static struct sc_error *pull_project(struct sc_unnest *u, const struct sc_logical *n, const struct sc_ids *need, bool grouped, bool top,
                                     struct sc_unnested *r) {
    struct sc_opt *o = u->o;
    struct sc_ids below = {0};
    struct list l = {0};
    SC_TRY(need_exprs(u, n, need, &below));
    SC_TRY(pull(u, n->children[0], &below, grouped, top, r));
    const struct sc_subst values = inner_values(r);
    for (uint32_t i = 0; i < n->n_out; i++) {
        const struct sc_expr *e;
        SC_TRY(sc_opt_subst(o, n->exprs.exprs[i], &values, &e));
        SC_TRY(add(u, &l, e, &n->out[i]));
    }
    SC_TRY(carry(u, r, &l));
    if (r->empty) {
        const struct sc_subst empty = {n->children[0]->out, r->empty, n->children[0]->n_out, false};
        r->empty = SC_NEW_N(o->a, const struct sc_expr *, n->n_out);
        SC_TRY_ALLOC(r->empty);
        for (uint32_t i = 0; i < n->n_out; i++) SC_TRY(sc_opt_subst(o, n->exprs.exprs[i], &empty, &r->empty[i]));
    }
    SC_TRY_ALLOC(r->plan = sc_opt_project(o, r->plan, l.exprs.v, l.out.v, (uint32_t)l.out.n));
    return NULL;
}

/* An aggregate without groups gives a row for every outer row, also for those without input: the domain keeps them. */
static struct sc_error *keep_empty(struct sc_unnest *u, const struct sc_logical *n, const struct sc_ids *need, struct sc_unnested *r) {
    struct sc_opt *o = u->o;
    struct sc_unnested d = {0};
    struct sc_ids outer = {0};
    ALLOC(sc_ids_add_all(o->a, &outer, need));
    for (size_t i = 0; i < r->preds.n; i++) SC_TRY(taken_by(u, r->preds.v[i], &outer));
    SC_TRY(domain(u, &outer, &d));
    const struct sc_subst values = inner_values(&d);
    const struct sc_expr *condition = sc_opt_join_bool(o->a, SC_F_AND, r->preds.v, r->preds.n), *yes = sc_expr_bool(o->a, true);
    SC_TRY_ALLOC(condition);
    SC_TRY_ALLOC(yes);
    SC_TRY(sc_opt_subst(o, condition, &values, &condition));
    const struct sc_attr found = {o->next_id++, SC_STR("found"), yes->type, false};
    SC_TRY(sc_opt_extend(o, r->plan, &yes, &found, 1, &r->plan));
    SC_TRY_ALLOC(d.plan = sc_opt_join(o, SC_JOIN_LEFT, d.plan, r->plan, condition));
    struct sc_attr maybe = found;
    maybe.nullable = true;
    const struct sc_expr *flag = sc_opt_attr(o->a, &maybe), *missing = flag ? sc_expr_call(o->a, SC_F_IS_NULL, yes->type, &flag, 1) : NULL;
    SC_TRY_ALLOC(missing);
    struct list l = {0};
    for (uint32_t i = 0; i < n->n_out; i++) {
        const struct sc_expr *value = r->empty[i]; /* the aggregate's column until here: see pull_aggregate */
        const struct sc_expr *nothing;
        SC_TRY(sc_agg_fold_empty(o->a, n->exprs.exprs[i], &nothing));
        if (!nothing->value->null) SC_TRY_ALLOC(value = sc_opt_case(o->a, missing, nothing, value));
        SC_TRY(add(u, &l, value, &n->out[i]));
    }
    SC_TRY(carry(u, &d, &l));
    SC_TRY_ALLOC(d.plan = sc_opt_project(o, d.plan, l.exprs.v, l.out.v, (uint32_t)l.out.n));
    *r = d;
    return NULL;
}

static struct sc_error *pull_aggregate(struct sc_unnest *u, const struct sc_logical *n, const struct sc_ids *need, bool top, struct sc_unnested *r) {
    struct sc_opt *o = u->o;
    struct sc_ids below = {0};
    struct list l = {0};
    bool global = n->exprs.n_groups == 0 ? !u->drops_empty : top && u->fills_groups;
    SC_TRY(need_exprs(u, n, need, &below));
    SC_TRY(pull(u, n->children[0], &below, true, false, r));
    const struct sc_subst values = inner_values(r);
    uint32_t n_groups = n->exprs.n_groups;
    if (global) SC_TRY_ALLOC(r->empty = SC_NEW_N(o->a, const struct sc_expr *, SC_MAX(n->n_out, 1u)));
    for (uint32_t i = 0; i <= n->n_out; i++) {
        if (i == n->exprs.n_groups) {
            SC_TRY(carry(u, r, &l));
            n_groups = (uint32_t)l.out.n;
        }
        if (i == n->n_out) break;
        const struct sc_expr *e;
        struct sc_attr t = n->out[i];
        SC_TRY(sc_opt_subst(o, n->exprs.exprs[i], &values, &e));
        if (global && !top) t.id = o->next_id++; /* the subquery's own attribute is made above, with the value for no rows */
        SC_TRY(add(u, &l, e, &t));
        t.nullable = true; /* above the outer join */
        if (global && i < n->exprs.n_groups) SC_TRY_ALLOC(r->empty[i] = sc_opt_null(o->a, t.type));
        else if (global && top) SC_TRY(sc_agg_fold_empty(o->a, e, &r->empty[i]));
        else if (global) SC_TRY_ALLOC(r->empty[i] = sc_opt_attr(o->a, &t));
    }
    SC_TRY_ALLOC(r->plan = sc_opt_aggregate(o, r->plan, l.exprs.v, l.out.v, (uint32_t)l.out.n, n_groups));
    return global && !top ? keep_empty(u, n, need, r) : NULL;
}

/* ---- LIMIT: of each outer row's rows ---- */

static struct sc_error *pull_limit(struct sc_unnest *u, const struct sc_logical *n, const struct sc_ids *need, bool top, struct sc_unnested *r) {
    struct sc_opt *o = u->o;
    if (n->limit.offset == 0 && n->limit.limit > 0 && sc_is_one_row(n->children[0])) return pull(u, n->children[0], need, false, top, r);
    const struct sc_logical *from, *sort = n->children[0]->op == SC_L_SORT ? n->children[0] : NULL;
    SC_TRY(sc_opt_fresh(o, n->children[0], &from)); /* the aggregate below makes the subquery's own attributes */
    struct sc_ids below = {0};
    ALLOC(sc_ids_add_all(o->a, &below, need));
    if (sort) {
        sort = from;
        from = from->children[0];
        for (uint32_t i = 0; i < sort->sort.n_keys; i++) SC_TRY(taken_by(u, sort->sort.keys[i].expr, &below));
    }
    SC_TRY(pull(u, from, &below, true, false, r));
    if (sort || n->limit.offset || n->limit.limit != 1) {
        const struct sc_subst values = inner_values(r);
        uint32_t n_keys = sort ? sort->sort.n_keys : 0;
        struct sc_sort_key *keys = SC_NEW_N(o->a, struct sc_sort_key, SC_MAX(n_keys, 1u));
        struct list ties = {0};
        SC_TRY_ALLOC(keys);
        for (uint32_t i = 0; i < n_keys; i++) {
            keys[i] = sort->sort.keys[i];
            SC_TRY(sc_opt_subst(o, sort->sort.keys[i].expr, &values, &keys[i].expr));
        }
        SC_TRY(carry(u, r, &ties));
        return sc_unnest_limit(o, r->plan, keys, n_keys, from, n, &ties.exprs, ties.out.v, &r->plan);
    }
    struct list l = {0};
    SC_TRY(carry(u, r, &l));
    uint32_t n_groups = (uint32_t)l.out.n;
    for (uint32_t i = 0; i < n->n_out; i++) {
        const struct sc_expr *x = sc_opt_attr(o->a, &from->out[i]);
        SC_TRY_ALLOC(x);
        SC_TRY_ALLOC(x = sc_expr_call(o->a, SC_F_FIRST, x->type, &x, 1));
        SC_TRY(add(u, &l, x, &n->out[i]));
    }
    SC_TRY_ALLOC(r->plan = sc_opt_aggregate(o, r->plan, l.exprs.v, l.out.v, (uint32_t)l.out.n, n_groups));
    return NULL;
}

/* ---- joins ---- */

/* Both sides are tied to the same outer value: so they are tied to each other. */
static struct sc_error *tie_sides(struct sc_unnest *u, const struct sc_unnested *l, const struct sc_unnested *r, struct sc_exprs *on) {
    struct sc_ids ids[2] = {{0}, {0}};
    ALLOC(sc_ids_add_out(u->o->a, &ids[0], l->plan) && sc_ids_add_out(u->o->a, &ids[1], r->plan));
    for (size_t i = 0; i < l->preds.n; i++) {
        struct tied a, b;
        SC_TRY(tie(u, l->preds.v[i], &ids[0], &a));
        for (size_t k = 0; a.outer && k < r->preds.n; k++) {
            SC_TRY(tie(u, r->preds.v[k], &ids[1], &b));
            if (!b.outer || !sc_expr_eq(a.outer, b.outer)) continue;
            const struct sc_expr *e = sc_expr_call2(u->o->a, a.null_safe && b.null_safe ? SC_F_EQ_NULL : SC_F_EQ, sc_type_of(SC_T_BOOLEAN), a.inner, b.inner);
            SC_TRY_ALLOC(e ? sc_vec_push(u->o->a, on, e) : NULL);
        }
    }
    return NULL;
}

static struct sc_error *pull_inner(struct sc_unnest *u, const struct sc_logical *n, const struct sc_ids *need, bool grouped, struct sc_unnested *r) {
    struct sc_opt *o = u->o;
    struct sc_ids taken = {0}, none = {0};
    struct sc_unnested right = {0};
    struct sc_exprs on = {0};
    SC_TRY(taken_by_plan(u, n->children[0], &taken));
    bool to_left = !sc_ids_empty(&taken);
    SC_TRY(pull(u, n->children[0], to_left ? need : &none, grouped, false, r));
    SC_TRY(pull(u, n->children[1], to_left ? &none : need, grouped, false, &right));
    if (n->join.condition) ALLOC(sc_opt_split(o->a, n->join.condition, &on));
    SC_TRY(tie_sides(u, r, &right, &on));
    const struct sc_expr *condition = on.n ? sc_opt_join_bool(o->a, SC_F_AND, on.v, on.n) : NULL;
    if (on.n) SC_TRY_ALLOC(condition);
    SC_TRY_ALLOC(r->plan = sc_opt_join(o, SC_JOIN_INNER, r->plan, right.plan, condition));
    for (size_t i = 0; i < right.preds.n; i++) SC_TRY_ALLOC(sc_vec_push(o->a, &r->preds, right.preds.v[i]));
    for (size_t i = 0; i < right.from.n; i++) SC_TRY(known(u, r, &right.from.v[i], right.to.v[i]));
    return NULL;
}

/* Joins that keep rows of the left side: what ties the right side to the outer row becomes part of their condition. */
static struct sc_error *pull_left(struct sc_unnest *u, const struct sc_logical *n, const struct sc_ids *need, bool grouped, struct sc_unnested *r) {
    struct sc_opt *o = u->o;
    struct sc_ids below = {0}, none = {0};
    struct sc_unnested right = {0};
    struct sc_exprs on = {0};
    SC_TRY(taken_by_plan(u, n->children[1], &below));
    /* A null-aware join takes no further condition; subquery.c only makes it over subqueries without correlation. */
    if (!sc_ids_empty(&below) && (n->join.type == SC_JOIN_ANTI_NULL || n->join.null_aware)) return unsupported("a NOT IN inside it refers to two enclosing queries");
    if (n->join.condition) SC_TRY(taken_by(u, n->join.condition, &below));
    ALLOC(sc_ids_add_all(o->a, &below, need));
    SC_TRY(pull(u, n->children[0], &below, grouped, false, r));
    SC_TRY(pull(u, n->children[1], &none, false, false, &right));
    if (n->join.condition) ALLOC(sc_opt_split(o->a, n->join.condition, &on));
    for (size_t i = 0; i < right.preds.n; i++) SC_TRY_ALLOC(sc_vec_push(o->a, &on, right.preds.v[i]));
    const struct sc_subst values = inner_values(r);
    for (size_t i = 0; i < on.n; i++) SC_TRY(sc_opt_subst(o, on.v[i], &values, &on.v[i]));
    struct sc_logical *x = SC_NEW(o->a, struct sc_logical);
    SC_TRY_ALLOC(x);
    *x = *n;
    x->join.condition = on.n ? sc_opt_join_bool(o->a, SC_F_AND, on.v, on.n) : NULL;
    if (on.n) SC_TRY_ALLOC(x->join.condition);
    const struct sc_logical *children[] = {r->plan, right.plan};
    SC_TRY_ALLOC(r->plan = sc_opt_with_children(o, x, children));
    return NULL;
}

static struct sc_error *pull_join(struct sc_unnest *u, const struct sc_logical *n, const struct sc_ids *need, bool grouped, struct sc_unnested *r) {
    struct sc_opt *o = u->o;
    struct sc_ids taken = {0};
    switch (n->join.type) {
    case SC_JOIN_INNER:
        if (n->join.condition) SC_TRY(taken_by(u, n->join.condition, &taken));
        if (sc_ids_empty(&taken)) return pull_inner(u, n, need, grouped, r);
        const struct sc_logical *cross = sc_opt_join(o, SC_JOIN_INNER, n->children[0], n->children[1], NULL);
        SC_TRY_ALLOC(cross);
        SC_TRY_ALLOC(cross = sc_opt_filter(o, cross, &n->join.condition, 1));
        return pull(u, cross, need, grouped, false, r);
    case SC_JOIN_RIGHT: {
        const struct sc_logical *turned = sc_opt_join(o, SC_JOIN_LEFT, n->children[1], n->children[0], n->join.condition);
        SC_TRY_ALLOC(turned);
        return pull_left(u, turned, need, grouped, r);
    }
    case SC_JOIN_LEFT:
    case SC_JOIN_SEMI:
    case SC_JOIN_ANTI:
    case SC_JOIN_ANTI_NULL:
    case SC_JOIN_MARK:
    case SC_JOIN_SINGLE: return pull_left(u, n, need, grouped, r);
    default: return unsupported("a FULL JOIN inside it refers to the outer query");
    }
}

/* ---- windows: each outer row has its own ---- */

static struct sc_error *pull_window(struct sc_unnest *u, const struct sc_logical *n, const struct sc_ids *need, struct sc_unnested *r) {
    struct sc_arena *a = u->o->a;
    struct list ties = {0};
    SC_TRY(pull(u, n->children[0], need, true, false, r));
    SC_TRY(carry(u, r, &ties));
    struct sc_logical *x = SC_NEW(a, struct sc_logical);
    SC_TRY_ALLOC(x);
    *x = *n;
    SC_TRY_ALLOC(x->window.fns = SC_NEW_N(a, const struct sc_expr *, n->window.n));
    for (uint32_t i = 0; i < n->window.n; i++) {
        const struct sc_expr *fn = n->window.fns[i];
        uint32_t n_ties = (uint32_t)ties.exprs.n, head = fn->window->n_args + fn->window->n_partition;
        struct sc_window_spec *spec = SC_NEW(a, struct sc_window_spec);
        struct sc_expr *copy = SC_NEW(a, struct sc_expr);
        const struct sc_expr **args = SC_NEW_N(a, const struct sc_expr *, (size_t)fn->n_args + n_ties);
        SC_TRY_ALLOC(spec && copy && args ? u : NULL);
        memcpy(args, fn->args, head * sizeof *args);
        if (n_ties) memcpy(args + head, ties.exprs.v, n_ties * sizeof *args);
        memcpy(args + head + n_ties, fn->args + head, (fn->n_args - head) * sizeof *args);
        *spec = *fn->window;
        spec->n_partition += n_ties;
        *copy = *fn;
        copy->args = args;
        copy->n_args += n_ties;
        copy->window = spec;
        x->window.fns[i] = copy;
    }
    SC_TRY_ALLOC(r->plan = sc_opt_with_children(u->o, x, &r->plan));
    return NULL;
}

/* ---- lists ---- */

static struct sc_error *pull_generate(struct sc_unnest *u, const struct sc_logical *n, const struct sc_ids *need, bool grouped, struct sc_unnested *r) {
    struct sc_ids below = {0};
    ALLOC(sc_ids_add_all(u->o->a, &below, need));
    SC_TRY(taken_by(u, n->generate.list, &below));
    SC_TRY(pull(u, n->children[0], &below, grouped, false, r));
    const struct sc_subst values = inner_values(r);
    struct sc_logical *x = SC_NEW(u->o->a, struct sc_logical);
    SC_TRY_ALLOC(x);
    *x = *n;
    SC_TRY(sc_opt_subst(u->o, n->generate.list, &values, &x->generate.list));
    SC_TRY_ALLOC(r->plan = sc_opt_with_children(u->o, x, &r->plan));
    return NULL;
}

/* ---- unions ---- */

/* One branch: all ties to the outer row become columns, in the order of u->outer->out. */
static struct sc_error *pull_branch(struct sc_unnest *u, const struct sc_logical *n, const struct sc_ids *need, const struct sc_logical **ret) {
    struct sc_opt *o = u->o;
    struct sc_unnested r = {0};
    SC_TRY(pull(u, n, need, true, false, &r));
    const struct sc_subst values = inner_values(&r);
    struct sc_exprs still = {0};
    for (size_t i = 0; i < r.preds.n; i++) {
        const struct sc_expr *e;
        SC_TRY(sc_opt_subst(o, r.preds.v[i], &values, &e));
        if (e->fn != SC_F_EQ_NULL || !sc_expr_eq(e->args[0], e->args[1])) SC_TRY_ALLOC(sc_vec_push(o->a, &still, e));
    }
    SC_TRY_ALLOC(r.plan = sc_opt_filter(o, r.plan, still.v, still.n));
    struct list l = {0};
    for (uint32_t i = 0; i < n->n_out; i++) {
        const struct sc_expr *x = sc_opt_attr(o->a, &n->out[i]);
        SC_TRY_ALLOC(x);
        SC_TRY(add(u, &l, x, &n->out[i]));
    }
    for (uint32_t i = 0; i < u->outer->n_out; i++) {
        if (!sc_ids_has(need, u->outer->out[i].id)) continue;
        const struct sc_expr *x = outer_column(u, &u->outer->out[i]);
        SC_TRY_ALLOC(x);
        SC_TRY(sc_opt_subst(o, x, &values, &x));
        struct sc_attr t = u->outer->out[i];
        t.id = o->next_id++;
        t.nullable = true;
        SC_TRY(add(u, &l, x, &t));
    }
    SC_TRY_ALLOC(*ret = sc_opt_project(o, r.plan, l.exprs.v, l.out.v, (uint32_t)l.out.n));
    return NULL;
}

static struct sc_error *pull_union(struct sc_unnest *u, const struct sc_logical *n, const struct sc_ids *need, struct sc_unnested *r) {
    struct sc_opt *o = u->o;
    struct sc_ids all = {0};
    ALLOC(sc_ids_add_all(o->a, &all, need));
    SC_TRY(taken_by_plan(u, n, &all));
    struct sc_logical *x = SC_NEW(o->a, struct sc_logical);
    SC_TRY_ALLOC(x);
    *x = *n;
    SC_TRY_ALLOC(x->children = SC_NEW_N(o->a, const struct sc_logical *, n->n_children));
    for (uint32_t i = 0; i < n->n_children; i++) SC_TRY(pull_branch(u, n->children[i], &all, &x->children[i]));
    x->n_out = x->children[0]->n_out;
    SC_TRY_ALLOC(x->out = SC_NEW_N(o->a, struct sc_attr, x->n_out));
    memcpy(x->out, n->out, n->n_out * sizeof *x->out);
    for (uint32_t i = 0, at = n->n_out; i < u->outer->n_out; i++) {
        const struct sc_attr *t = &u->outer->out[i];
        if (!sc_ids_has(&all, t->id)) continue;
        x->out[at] = *t;
        x->out[at].id = o->next_id++;
        x->out[at].nullable = true;
        const struct sc_expr *inside = sc_opt_attr(o->a, &x->out[at++]), *outside = outer_column(u, t);
        SC_TRY_ALLOC(inside);
        SC_TRY_ALLOC(outside);
        const struct sc_expr *same = sc_expr_call2(o->a, SC_F_EQ_NULL, sc_type_of(SC_T_BOOLEAN), outside, inside);
        SC_TRY_ALLOC(same ? sc_vec_push(o->a, &r->preds, same) : NULL);
        SC_TRY(known(u, r, t, inside));
    }
    r->plan = x;
    return NULL;
}

static struct sc_error *pull(struct sc_unnest *u, const struct sc_logical *n, const struct sc_ids *need, bool grouped, bool top, struct sc_unnested *r) {
    struct sc_ids taken = {0};
    SC_TRY(taken_by_plan(u, n, &taken));
    if (sc_ids_empty(&taken)) return pull_nothing(u, n, need, r);
    switch (n->op) {
    case SC_L_FILTER: return pull_filter(u, n, need, grouped, r);
    case SC_L_PROJECT: return pull_project(u, n, need, grouped, top, r);
    case SC_L_AGGREGATE: return pull_aggregate(u, n, need, top, r);
    case SC_L_SORT: return pull(u, n->children[0], need, grouped, top, r);
    case SC_L_REPARTITION:
    case SC_L_HINT:
        sc_warn(u->o->env->warner, "A correlated subquery ignores %s above its references to the outer query.",
                n->op == SC_L_HINT ? SC_F("the hint %s", n->hint.text) : "repartitioning");
        return pull(u, n->children[0], need, grouped, top, r);
    case SC_L_LIMIT: return pull_limit(u, n, need, top, r);
    case SC_L_JOIN: return pull_join(u, n, need, grouped, r);
    case SC_L_UNION: return pull_union(u, n, need, r);
    case SC_L_WINDOW: return pull_window(u, n, need, r);
    case SC_L_GENERATE: return pull_generate(u, n, need, grouped, r);
    default:
        if (!n->n_children) return SC_ERR(INTERNAL_ERROR, {"message", "A plan leaf refers to an outer query."});
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", SC_F("%s in a correlated subquery", sc_logical_info(n)->sql)});
    }
}

struct sc_error *sc_unnest_init(struct sc_unnest *u, struct sc_opt *o, const struct sc_logical *outer) {
    *u = (struct sc_unnest){.o = o, .outer = outer};
    ALLOC(sc_ids_add_out(o->a, &u->ids, outer));
    return NULL;
}

struct sc_error *sc_unnest(struct sc_unnest *u, const struct sc_logical *subquery, bool value, struct sc_unnested *ret) {
    *ret = (struct sc_unnested){0};
    return pull(u, subquery, &(struct sc_ids){0}, false, value, ret);
}
