/* Unnesting: a plan that refers to an outer row becomes one that does not, and conditions that tie its rows to outer
 * rows. After Neumann and Kemper, "Unnesting Arbitrary Queries" (BTW 2015).
 *
 *   SELECT sum(x) FROM b WHERE b.k = outer(a.k)
 *
 *   Aggregate sum(x) over Filter b.k = outer(a.k)   ->   Aggregate sum(x) by b.k, tied by b.k = outer(a.k)
 *
 * Conditions with outer columns are pulled up. Through an aggregate only equalities can pass, whose inner columns join
 * its groups. Where an outer value is needed below, an equality often says which inner column has it. If none does,
 * the plan is joined with the domain: the distinct outer values. */
#include "unnest.h"

#include "base/warn.h"
#include "roles/common/functions/aggregate/aggregate.h"

struct place {          /* of a node in the subquery */
    struct sc_ids need; /* outer attributes that must be columns of the result */
    bool is_grouped;    /* only equalities with a plain inner column may be pulled out */
    bool is_top;        /* of a value, with nothing but projections above */
};

static struct sc_unnested pull(const struct sc_unnest *u, const struct sc_logical *n, struct place at);

static struct sc_unnested fail(const struct sc_unnest *u, struct sc_error *e) {
    sc_opt_note(u->o, e);
    return (struct sc_unnested){sc_made_plan(u->o, NULL)};
}

static struct sc_unnested unsupported(const struct sc_unnest *u, const char *reason) {
    return fail(u, SC_ERR(UNSUPPORTED_SUBQUERY, {"reason", reason}));
}

const struct sc_expr *sc_unnest_bind(struct sc_opt *o, const struct sc_logical *outer, const struct sc_expr *e) {
    const struct sc_exprs columns = sc_columns_of(o, outer);
    return sc_make_replaced(o, e, (struct sc_subst){outer->out, columns.v, (uint32_t)columns.n, true});
}

static const struct sc_expr *outer_column(struct sc_opt *o, const struct sc_attr *t) {
    struct sc_expr e = *sc_make_column(o, t);
    e.kind = SC_X_OUTER;
    return sc_make_expr(o, &e);
}

/* Those of `ids` that are of our outer row, not of one farther out. */
static struct sc_ids ours(const struct sc_unnest *u, struct sc_ids ids) {
    for (uint32_t i = 0; i < ids.n; i++)
        ids.w[i] &= i < u->ids.n ? u->ids.w[i] : 0;
    return ids;
}

/* Adds the outer attributes in these expressions. */
static void add_taken(const struct sc_unnest *u, const struct sc_expr *const *v, size_t n, struct sc_ids *ret) {
    for (size_t i = 0; i < n; i++)
        sc_ids_insert_all(u->o, ret, ours(u, sc_outer_refs_of(u->o, v[i])));
}

static bool takes_outer(const struct sc_unnest *u, const struct sc_expr *e) {
    const struct sc_ids taken = ours(u, sc_outer_refs_of(u->o, e));
    return !sc_ids_empty(&taken);
}

static bool is_correlated(const struct sc_unnest *u, const struct sc_logical *n) {
    const struct sc_ids taken = ours(u, sc_plan_outer_of(u->o, n));
    return !sc_ids_empty(&taken);
}

/* The place of the input of a node that has these expressions. */
static struct place below(const struct sc_unnest *u, struct place at, const struct sc_expr *const *v, size_t n) {
    at = (struct place){sc_ids_copy(u->o, &at.need), at.is_grouped};
    add_taken(u, v, n, &at.need);
    return at;
}

static void know(struct sc_opt *o, struct sc_column_list *known, const struct sc_expr *inner, struct sc_attr outer) {
    for (size_t i = 0; i < known->out.n; i++)
        if (known->out.v[i].id == outer.id)
            return;
    sc_list_keep(o, known, inner, outer);
}

static void know_all(struct sc_opt *o, struct sc_unnested *r, const struct sc_column_list *more) {
    for (size_t i = 0; i < more->out.n; i++)
        know(o, &r->known, more->exprs.v[i], more->out.v[i]);
}

/* e over the inner columns that have its outer values. */
static const struct sc_expr *inside(struct sc_opt *o, const struct sc_expr *e, void *unnested) {
    const struct sc_column_list *known = &((const struct sc_unnested *)unnested)->known;
    return sc_make_replaced(o, e, (struct sc_subst){known->out.v, known->exprs.v, (uint32_t)known->out.n, true});
}

static void add_inside(struct sc_opt *o, struct sc_unnested *r, const struct sc_exprs *from, struct sc_exprs *to) {
    for (size_t i = 0; i < from->n; i++)
        sc_exprs_add(o, to, inside(o, from->v[i], r));
}

/* Says that the column `inner` has the outer attribute t. */
static void tie(struct sc_opt *o, struct sc_unnested *r, const struct sc_attr *t, const struct sc_attr *inner) {
    sc_exprs_add(o, &r->preds, sc_make_test(o, SC_F_EQ_NULL, outer_column(o, t), sc_make_column(o, inner)));
    know(o, &r->known, sc_make_column(o, inner), *t);
}

/* Passes on the columns of r->plan that its conditions and known values need. */
static void carry(struct sc_opt *o, const struct sc_unnested *r, struct sc_column_list *l) {
    struct sc_ids used = sc_refs_of(o, sc_make_condition(o, &r->preds)), present = {0};
    for (size_t i = 0; i < r->known.exprs.n; i++)
        sc_ids_insert_refs(o, &used, r->known.exprs.v[i]);
    for (size_t i = 0; i < l->out.n; i++)
        sc_ids_insert(o, &present, l->out.v[i].id);
    for (uint32_t i = 0; i < r->plan->n_out; i++)
        if (sc_ids_has(&used, r->plan->out[i].id) && !sc_ids_has(&present, r->plan->out[i].id))
            sc_list_pass(o, l, &r->plan->out[i]);
}

/* ---- the domain ---- */

static struct sc_unnested domain(const struct sc_unnest *u, const struct sc_ids *need) {
    struct sc_opt *o = u->o;
    struct sc_unnested r = {0};
    struct sc_column_list groups = {0};
    if (!sc_is_repeatable(u->outer))
        return unsupported(u, "it would evaluate the outer query twice, and the outer query is non-deterministic");
    const struct sc_logical *copy = sc_make_fresh(o, u->outer);
    for (uint32_t i = 0; i < copy->n_out; i++) {
        struct sc_attr t = copy->out[i];
        if (!sc_ids_has(need, u->outer->out[i].id))
            continue;
        t.id = o->next_id++;
        sc_list_keep(o, &groups, sc_make_column(o, &copy->out[i]), t);
        tie(o, &r, &u->outer->out[i], &t);
        groups.n_groups++;
    }
    r.plan = sc_make_aggregate(o, copy, &groups);
    return r;
}

/* Of a plan that does not refer to the outer row. */
static struct sc_unnested with_domain(const struct sc_unnest *u, const struct sc_logical *n,
                                      const struct sc_ids *need) {
    struct sc_unnested r = sc_ids_empty(need) ? (struct sc_unnested){0} : domain(u, need);
    r.plan = r.plan ? sc_make_join(u->o, SC_JOIN_INNER, r.plan, n, NULL) : n;
    return r;
}

/* ---- filters ---- */

struct filter {
    struct sc_exprs kept, pulled, inside; /* without outer columns; to pull out; to keep with inner values */
    struct sc_column_list computed;       /* inner sides that must become columns */
    struct sc_column_list known;          /* what the equalities tell */
};

static void sort_out(const struct sc_unnest *u, const struct sc_expr *e, const struct sc_ids *inner, bool is_grouped,
                     struct filter *f) {
    struct sc_opt *o = u->o;
    const bool is_tie = takes_outer(u, e);
    struct sc_equi k = is_tie ? sc_equi_of(o, e, &u->ids, inner) : (struct sc_equi){0};
    if (k.left && is_grouped && k.right->kind != SC_X_COLUMN) {
        k.right = sc_list_put(o, &f->computed, k.right, (struct sc_attr){o->next_id++, k.right->name, k.right->type});
        e = sc_make_test(o, k.null_safe ? SC_F_EQ_NULL : SC_F_EQ, k.left, k.right);
    }
    /* Equal values that can be told apart, as 0.0 and -0.0, do not stand for one another. */
    if (k.left && k.left->kind == SC_X_OUTER && k.right->kind == SC_X_COLUMN && k.left->phys != SC_P_F32 &&
        k.left->phys != SC_P_F64 && !k.left->type->collation)
        know(o, &f->known, k.right, (struct sc_attr){k.left->col});
    sc_exprs_add(o, !is_tie ? &f->kept : !k.left && is_grouped ? &f->inside : &f->pulled, e);
}

static struct sc_unnested pull_filter(const struct sc_unnest *u, const struct sc_logical *n, struct place at) {
    struct sc_opt *o = u->o;
    const struct sc_exprs all = sc_predicates_of(o, n);
    const struct sc_ids inner = sc_output_ids(o, n->children[0]);
    struct sc_ids known = {0};
    struct sc_unnested r;
    struct filter f = {0};
    for (size_t i = 0; i < all.n; i++)
        sort_out(u, all.v[i], &inner, at.is_grouped, &f);
    for (size_t i = 0; i < f.known.out.n; i++)
        sc_ids_insert(o, &known, f.known.out.v[i].id);
    struct place input = below(u, at, f.inside.v, f.inside.n);
    sc_ids_remove(&input.need, &known);
    if (!sc_ids_empty(&input.need) && !is_correlated(u, n->children[0])) {
        /* The domain is needed anyway, so it brings all that the filter compares, and is joined by that. */
        input = below(u, at, all.v, all.n);
        r = with_domain(u, n->children[0], &input.need);
        f = (struct filter){.inside = all};
    } else {
        r = pull(u, n->children[0], input);
    }
    know_all(o, &r, &f.known);
    add_inside(o, &r, &f.inside, &f.kept);
    r.plan = sc_make_filter_all(o, sc_make_extended(o, r.plan, &f.computed), &f.kept);
    sc_exprs_add_all(o, &r.preds, &f.pulled);
    return r;
}

/* ---- projections and aggregates ---- */

static struct sc_unnested pull_project(const struct sc_unnest *u, const struct sc_logical *n, struct place at) {
    struct sc_opt *o = u->o;
    struct place input = below(u, at, n->exprs.exprs, n->n_out);
    input.is_top = at.is_top;
    struct sc_unnested r = pull(u, n->children[0], input);
    struct sc_column_list columns = {0};
    struct sc_exprs empty = {0};
    for (uint32_t i = 0; i < n->n_out; i++) {
        sc_list_keep(o, &columns, inside(o, n->exprs.exprs[i], &r), n->out[i]);
        if (r.empty.n)
            sc_exprs_add(o, &empty, sc_make_subst(o, n->exprs.exprs[i], n->children[0], &r.empty));
    }
    carry(o, &r, &columns);
    r.plan = sc_make_project(o, r.plan, &columns);
    r.empty = empty;
    return r;
}

static const struct sc_expr *of_no_rows(struct sc_opt *o, const struct sc_expr *call) {
    if (!o->error)
        sc_opt_note(o, sc_agg_fold_empty(o->a, call, &call));
    return sc_made_expr(o, call);
}

/* An aggregate without groups gives a row for every outer row, also for those without input: the domain keeps them.
 * `r` has the aggregate n by its ties, and in r.empty its columns. */
static struct sc_unnested keep_empty(const struct sc_unnest *u, const struct sc_logical *n, struct place at,
                                     struct sc_unnested r) {
    struct sc_opt *o = u->o;
    const struct place tied = below(u, at, r.preds.v, r.preds.n);
    struct sc_unnested d = domain(u, &tied.need);
    struct sc_column_list columns = {0};
    const struct sc_expr *missing = sc_make_missing(o, &r.plan);
    d.plan = sc_make_join(o, SC_JOIN_LEFT, d.plan, r.plan, inside(o, sc_make_condition(o, &r.preds), &d));
    for (size_t i = 0; i < r.empty.n; i++) {
        const struct sc_expr *nothing = of_no_rows(o, n->exprs.exprs[i]), *value = r.empty.v[i];
        sc_list_keep(o, &columns, nothing->value->null ? value : sc_make_if(o, missing, nothing, value), n->out[i]);
    }
    carry(o, &d, &columns);
    d.plan = sc_make_project(o, d.plan, &columns);
    return d;
}

static struct sc_unnested pull_aggregate(const struct sc_unnest *u, const struct sc_logical *n, struct place at) {
    struct sc_opt *o = u->o;
    const uint32_t n_groups = n->exprs.n_groups;
    const bool is_total = n_groups ? at.is_top && u->fills_groups : !u->drops_empty; /* a row for each outer row */
    struct sc_unnested r = pull(u, n->children[0], below(u, (struct place){at.need, true}, n->exprs.exprs, n->n_out));
    struct sc_column_list columns = {0};
    for (uint32_t i = 0; i < n_groups; i++) {
        sc_list_keep(o, &columns, inside(o, n->exprs.exprs[i], &r), n->out[i]);
        if (is_total)
            sc_exprs_add(o, &r.empty, sc_make_null(o, n->out[i].type));
    }
    carry(o, &r, &columns);
    columns.n_groups = (uint32_t)columns.out.n;
    for (uint32_t i = n_groups; i < n->n_out; i++) {
        const struct sc_expr *e = inside(o, n->exprs.exprs[i], &r);
        struct sc_attr t = n->out[i];
        t.id = is_total && !at.is_top ? o->next_id++ : t.id; /* keep_empty makes the subquery's own */
        sc_list_keep(o, &columns, e, t);
        t.nullable = true; /* above the outer join */
        if (is_total)
            sc_exprs_add(o, &r.empty, at.is_top ? of_no_rows(o, e) : sc_make_column(o, &t));
    }
    r.plan = sc_make_aggregate(o, r.plan, &columns);
    return is_total && !at.is_top ? keep_empty(u, n, at, r) : r;
}

/* ---- limits and windows: each outer row has its own ---- */

/* The rows of r->plan are numbered within what ties them to an outer row, which makes a top-N by key. */
static const struct sc_logical *limit_each(struct sc_opt *o, const struct sc_unnested *r, const struct sc_logical *n,
                                           const struct sc_logical *sort, const struct sc_exprs *ties) {
    const struct sc_type *t = sc_type_of(SC_T_INT);
    const uint64_t offset = SC_MIN(n->limit.offset, (uint64_t)INT32_MAX);
    const bool is_sorted = sort->op == SC_L_SORT;
    struct sc_column_list fns = {0};
    struct sc_exprs bounds = {0};
    const struct sc_expr *number =
        sc_make_running(o, sc_make_call(o, SC_F_ROW_NUMBER, t, NULL, NULL), ties, is_sorted ? sort->sort.keys : NULL,
                        is_sorted ? sort->sort.n_keys : 0);
    number = sc_list_add(o, &fns, number);
    if (offset)
        sc_exprs_add(o, &bounds, sc_make_test(o, SC_F_GT, number, sc_make_integer(o, t, (int64_t)offset)));
    if (n->limit.limit < INT32_MAX - offset)
        sc_exprs_add(o, &bounds,
                     sc_make_test(o, SC_F_LE, number, sc_make_integer(o, t, (int64_t)(offset + n->limit.limit))));
    return sc_make_filter_all(o, sc_make_window(o, r->plan, &fns), &bounds);
}

static struct sc_unnested pull_limit(const struct sc_unnest *u, const struct sc_logical *n, struct place at) {
    struct sc_opt *o = u->o;
    if (!n->limit.offset && n->limit.limit && sc_is_one_row(n->children[0]))
        return pull(u, n->children[0], (struct place){at.need, false, at.is_top});
    const struct sc_logical *copy = sc_make_fresh(o, n->children[0]); /* the subquery's own attributes are made last */
    const bool is_sorted = copy->op == SC_L_SORT, takes_any = !is_sorted && !n->limit.offset && n->limit.limit == 1;
    struct place input = {sc_ids_copy(o, &at.need), true};
    struct sc_column_list columns = {0};
    for (uint32_t i = 0; is_sorted && i < copy->sort.n_keys; i++)
        add_taken(u, &copy->sort.keys[i].expr, 1, &input.need);
    struct sc_unnested r = pull(u, is_sorted ? copy->children[0] : copy, input);
    carry(o, &r, &columns);
    columns.n_groups = (uint32_t)columns.out.n;
    if (!takes_any)
        r.plan = limit_each(o, &r, n, is_sorted ? sc_make_with_exprs(o, copy, inside, &r) : copy, &columns.exprs);
    for (uint32_t i = 0; i < copy->n_out; i++) {
        const struct sc_expr *e = sc_make_column(o, &copy->out[i]);
        sc_list_put(o, &columns, takes_any ? sc_make_call(o, SC_F_FIRST, e->type, e, NULL) : e, n->out[i]);
    }
    r.plan = (takes_any ? sc_make_aggregate : sc_make_project)(o, r.plan, &columns);
    return r;
}

static const struct sc_expr *partition_by(struct sc_opt *o, const struct sc_expr *fn, void *keys) {
    const struct sc_exprs *ties = keys;
    const uint32_t head = fn->window->n_args + fn->window->n_partition;
    struct sc_window_spec *spec = SC_MAKE_N(o, struct sc_window_spec, 1);
    struct sc_exprs args = {0};
    struct sc_expr x = *fn;
    for (size_t i = 0; i < fn->n_args + ties->n; i++)
        sc_exprs_add(o, &args, i < head ? fn->args[i] : i < head + ties->n ? ties->v[i - head] : fn->args[i - ties->n]);
    if (spec) {
        *spec = *fn->window;
        spec->n_partition += (uint32_t)ties->n;
    }
    x.window = spec;
    return sc_make_with_arguments(o, &x, &args);
}

static struct sc_unnested pull_window(const struct sc_unnest *u, const struct sc_logical *n, struct place at) {
    struct sc_unnested r = pull(u, n->children[0], (struct place){at.need, true});
    struct sc_column_list ties = {0};
    carry(u->o, &r, &ties);
    r.plan = sc_make_with_children(u->o, sc_make_with_exprs(u->o, n, partition_by, &ties.exprs), &r.plan);
    return r;
}

/* ---- joins ---- */

/* Where both sides are tied to the same outer value, they are tied to each other. */
static struct sc_unnested pull_inner_join(const struct sc_unnest *u, const struct sc_logical *n, struct place at) {
    struct sc_opt *o = u->o;
    const struct place places[] = {{.is_grouped = at.is_grouped}, {at.need, at.is_grouped}};
    const bool left_has_need = is_correlated(u, n->children[0]);
    struct sc_unnested l = pull(u, n->children[0], places[left_has_need]);
    const struct sc_unnested r = pull(u, n->children[1], places[!left_has_need]);
    const struct sc_ids ids[] = {sc_output_ids(o, l.plan), sc_output_ids(o, r.plan)};
    struct sc_exprs on = sc_conjuncts_of(o, n->join.condition);
    for (size_t i = 0; i < l.preds.n; i++) {
        const struct sc_equi a = sc_equi_of(o, l.preds.v[i], &u->ids, &ids[0]);
        for (size_t k = 0; a.left && k < r.preds.n; k++) {
            const struct sc_equi b = sc_equi_of(o, r.preds.v[k], &u->ids, &ids[1]);
            if (b.left && sc_expr_eq(a.left, b.left))
                sc_exprs_add(o, &on,
                             sc_make_test(o, a.null_safe && b.null_safe ? SC_F_EQ_NULL : SC_F_EQ, a.right, b.right));
        }
    }
    l.plan = sc_make_join(o, SC_JOIN_INNER, l.plan, r.plan, sc_make_condition(o, &on));
    sc_exprs_add_all(o, &l.preds, &r.preds);
    know_all(o, &l, &r.known);
    return l;
}

/* Of a join that preserves its left side: what ties the right side to the outer row becomes part of its condition. */
static struct sc_unnested pull_left_join(const struct sc_unnest *u, const struct sc_logical *n, struct place at) {
    struct sc_opt *o = u->o;
    struct sc_exprs all = sc_conjuncts_of(o, n->join.condition), on = {0};
    if (sc_opt_compares_nulls(n) && is_correlated(u, n->children[1])) /* it takes no further condition */
        return unsupported(u, "a NOT IN inside it refers to two enclosing queries");
    at = below(u, at, all.v, all.n);
    sc_ids_insert_all(o, &at.need, ours(u, sc_plan_outer_of(o, n->children[1])));
    struct sc_unnested l = pull(u, n->children[0], at);
    const struct sc_unnested r = pull(u, n->children[1], (struct place){0});
    sc_exprs_add_all(o, &all, &r.preds);
    add_inside(o, &l, &all, &on);
    l.plan = sc_make_rejoined(o, n, (const struct sc_logical *[]){l.plan, r.plan}, sc_make_condition(o, &on));
    return l;
}

static struct sc_unnested pull_join(const struct sc_unnest *u, const struct sc_logical *n, struct place at) {
    const struct sc_logical *left = n->children[0], *right = n->children[1];
    const struct sc_expr *on = n->join.condition;
    if (n->join.type == SC_JOIN_INNER && takes_outer(u, on))
        return pull(u, sc_make_filter(u->o, sc_make_join(u->o, SC_JOIN_INNER, left, right, NULL), on), at);
    if (n->join.type == SC_JOIN_RIGHT)
        return pull(u, sc_make_join(u->o, SC_JOIN_LEFT, right, left, on), at);
    if (n->join.type == SC_JOIN_FULL || n->join.type == SC_JOIN_RIGHT_SEMI || n->join.type == SC_JOIN_RIGHT_ANTI)
        return unsupported(u, "a FULL JOIN inside it refers to the outer query");
    return n->join.type == SC_JOIN_INNER ? pull_inner_join(u, n, at) : pull_left_join(u, n, at);
}

/* ---- unions ---- */

/* One input, with the outer attributes of `need` as further columns. */
static const struct sc_logical *pull_input(const struct sc_unnest *u, const struct sc_logical *n,
                                           const struct sc_ids *need) {
    struct sc_opt *o = u->o;
    struct sc_unnested r = pull(u, n, (struct place){*need, true});
    struct sc_column_list columns = {0};
    struct sc_exprs kept = {0};
    for (size_t i = 0; i < r.preds.n; i++) {
        const struct sc_expr *e = inside(o, r.preds.v[i], &r);
        if (!sc_expr_is_call(e, SC_F_EQ_NULL) || !sc_expr_eq(e->args[0], e->args[1]))
            sc_exprs_add(o, &kept, e);
    }
    for (uint32_t i = 0; i < n->n_out; i++)
        sc_list_pass(o, &columns, &n->out[i]);
    for (const struct sc_attr *t = u->outer->out; t < u->outer->out + u->outer->n_out; t++)
        if (sc_ids_has(need, t->id))
            sc_list_keep(o, &columns, inside(o, outer_column(o, t), &r),
                         (struct sc_attr){o->next_id++, t->name, t->type, true});
    return sc_make_project(o, sc_make_filter_all(o, r.plan, &kept), &columns);
}

static struct sc_unnested pull_union(const struct sc_unnest *u, const struct sc_logical *n, struct place at) {
    struct sc_opt *o = u->o;
    struct sc_ids need = ours(u, sc_plan_outer_of(o, n));
    struct sc_column_list columns = {0};
    struct sc_unnested r = {0};
    struct sc_logical x = *n;
    sc_ids_insert_all(o, &need, at.need);
    x.children = SC_MAKE_N(o, const struct sc_logical *, n->n_children);
    for (uint32_t i = 0; x.children && i < n->n_children; i++)
        x.children[i] = pull_input(u, n->children[i], &need);
    for (uint32_t i = 0; i < n->n_out; i++)
        sc_list_pass(o, &columns, &n->out[i]);
    for (const struct sc_attr *t = u->outer->out; t < u->outer->out + u->outer->n_out; t++) {
        if (!sc_ids_has(&need, t->id))
            continue;
        const struct sc_attr inner = {o->next_id++, t->name, t->type, true};
        sc_list_pass(o, &columns, &inner);
        tie(o, &r, t, &inner);
    }
    x.out = columns.out.v;
    x.n_out = (uint32_t)columns.out.n;
    r.plan = sc_make_node(o, &x);
    return r;
}

static struct sc_unnested pull_generate(const struct sc_unnest *u, const struct sc_logical *n, struct place at) {
    struct sc_unnested r = pull(u, n->children[0], below(u, at, &n->generate.list, 1));
    r.plan = sc_make_with_children(u->o, sc_make_with_exprs(u->o, n, inside, &r), &r.plan);
    return r;
}

/* Its conditions may hide rows, so they stay below it and join the domain there. */
static struct sc_unnested pull_barrier(const struct sc_unnest *u, const struct sc_logical *n, struct place at) {
    const struct sc_unnested input = pull(u, n->children[0], (struct place){0});
    at = below(u, at, input.preds.v, input.preds.n);
    struct sc_unnested r = domain(u, &at.need);
    struct sc_exprs ties = {0};
    add_inside(u->o, &r, &input.preds, &ties);
    r.plan = sc_make_filter_all(u->o, sc_make_join(u->o, SC_JOIN_INNER, r.plan, input.plan, NULL), &ties);
    r.plan = sc_make_with_children(u->o, n, &r.plan);
    return r;
}

static struct sc_unnested pull(const struct sc_unnest *u, const struct sc_logical *n, struct place at) {
    static struct sc_unnested (*const by_operator[])(const struct sc_unnest *, const struct sc_logical *,
                                                     struct place) = {
        [SC_L_FILTER] = pull_filter, [SC_L_PROJECT] = pull_project,   [SC_L_AGGREGATE] = pull_aggregate,
        [SC_L_LIMIT] = pull_limit,   [SC_L_WINDOW] = pull_window,     [SC_L_JOIN] = pull_join,
        [SC_L_UNION] = pull_union,   [SC_L_GENERATE] = pull_generate, [SC_L_BARRIER] = pull_barrier,
    };
    if (!is_correlated(u, n) || u->o->error)
        return with_domain(u, n, &at.need);
    if (n->op < SC_COUNTOF(by_operator) && by_operator[n->op])
        return by_operator[n->op](u, n, at);
    if (n->op == SC_L_REPARTITION || n->op == SC_L_HINT)
        sc_warn(u->o->env->warner, "A correlated subquery ignores %s above its references to the outer query.",
                n->op == SC_L_HINT ? SC_F("the hint %s", n->hint.text) : "repartitioning");
    if (n->op == SC_L_REPARTITION || n->op == SC_L_HINT || n->op == SC_L_SORT)
        return pull(u, n->children[0], at);
    if (!n->n_children)
        return fail(u, SC_ERR(INTERNAL_ERROR, {"message", "A plan leaf refers to an outer query."}));
    return fail(u,
                SC_ERR(UNSUPPORTED_FEATURE, {"feature", SC_F("%s in a correlated subquery", sc_logical_info(n)->sql)}));
}

struct sc_unnested sc_unnest(struct sc_unnest u, const struct sc_logical *subquery) {
    u.ids = sc_output_ids(u.o, u.outer);
    return pull(&u, subquery, (struct place){.is_top = u.is_value});
}
