/* DecorrelateSubqueries: every subquery in an expression becomes a join with the node's input.
 *
 *   SELECT * FROM a WHERE EXISTS (SELECT * FROM b WHERE b.k = a.k)
 *
 *   Filter exists(Filter b.k = outer(a.k) over b) over a   ->   Join LeftSemi b.k = a.k
 *
 *   WHERE EXISTS, IN       SEMI; with NOT, ANTI
 *   WHERE x NOT IN         ANTI where no null can be; ANTI_NULL for one uncorrelated column; else ANTI on "equal or
 *                          unknown", once for each pattern of nulls
 *   EXISTS, IN elsewhere   MARK: a boolean column
 *   a value                LEFT where the subquery has at most one row for each outer row, else SINGLE
 *
 * Inner subqueries go first; what they take from queries farther out is then part of their surroundings' plan. */
#include "roles/common/conf/flag.h"
#include "roles/driver/compiler/excluded.h"
#include "unnest.h"

#define NULL_PATTERN_COLUMNS 4u /* further ones are compared as "equal or unknown" */

/* Subqueries of one node are replaced by columns of `plan`, which starts as its input `from` and grows by joins. */
struct rewrite {
    struct sc_opt *o;
    const struct sc_logical *from, *plan;
};

struct right_side { /* of such a join */
    const struct sc_logical *plan;
    const struct sc_expr *on;
};

static void join(struct rewrite *w, enum sc_join_type type, struct right_side r) {
    w->plan = sc_make_join(w->o, type, w->plan, r.plan, r.on);
}

static const struct sc_expr *mark(struct rewrite *w, struct right_side r, bool is_null_aware) {
    const struct sc_expr *column = NULL;
    w->plan = sc_made_plan(w->o, sc_opt_mark_join(w->o, w->plan, r.plan, r.on, is_null_aware, &column));
    return sc_made_expr(w->o, column);
}

static bool has_exists_count_bug(const struct sc_opt *o) {
    const char *key = "spark.sql.optimizer.decorrelateExistsSubqueryLegacyIncorrectCountHandling.enabled";
    return sc_conf_flag(o->env->conf, key, false);
}

static struct sc_unnested unnest(const struct rewrite *w, const struct sc_logical *subquery, bool is_value) {
    const char *key = "spark.sql.optimizer.decorrelateSubqueryLegacyIncorrectCountHandling.enabled";
    return sc_unnest((struct sc_unnest){w->o, w->from, is_value, !is_value && has_exists_count_bug(w->o),
                                        is_value && sc_conf_flag(w->o->env->conf, key, false)},
                     subquery);
}

static struct right_side tied(const struct rewrite *w, const struct sc_unnested *r) {
    return (struct right_side){r->plan, sc_unnest_bind(w->o, w->from, sc_make_condition(w->o, &r->preds))};
}

static bool is_correlated(struct sc_opt *o, const struct sc_logical *n) {
    const struct sc_ids outer = sc_plan_outer_of(o, n);
    return !sc_ids_empty(&outer);
}

/* ---- EXISTS ---- */

/* Whether there are rows does not depend on their columns and order. Without a plan: there always is one. */
static struct right_side exists(const struct rewrite *w, const struct sc_logical *n) {
    for (bool descends = !has_exists_count_bug(w->o); descends;) {
        if (sc_is_one_row(n))
            return (struct right_side){0};
        descends = n->op == SC_L_PROJECT || n->op == SC_L_SORT || n->op == SC_L_AGGREGATE ||
                   (n->op == SC_L_LIMIT && n->limit.limit && !n->limit.offset);
        n = descends ? n->children[0] : n;
    }
    const struct sc_unnested unnested = unnest(w, n, false);
    struct right_side r = tied(w, &unnested);
    r.plan = r.on || is_correlated(w->o, r.plan) ? r.plan : sc_make_limit(w->o, r.plan, 1, 0);
    return r;
}

/* ---- IN ---- */

struct in {
    struct sc_unnested r;   /* with the equalities that cannot be null */
    struct sc_exprs unsure; /* the others */
    bool has_one_key;       /* so a null-aware join can answer */
};

static struct in in(const struct rewrite *w, const struct sc_subquery *s, const struct sc_logical *plan) {
    struct in x = {unnest(w, plan, false), .has_one_key = s->n_left == 1 && !is_correlated(w->o, plan)};
    for (uint32_t i = 0; i < s->n_left && !w->o->error; i++)
        sc_exprs_add(w->o, s->left[i]->nullable || plan->out[i].nullable ? &x.unsure : &x.r.preds,
                     sc_make_test(w->o, SC_F_EQ, s->left[i], sc_make_column(w->o, &plan->out[i])));
    return x;
}

static const struct sc_expr *equal_or_unknown(struct sc_opt *o, const struct sc_expr *e) {
    return sc_make_test(o, SC_F_COALESCE, e, sc_make_bool(o, true));
}

enum answer { EQUAL, UNKNOWN, EQUAL_OR_UNKNOWN };

/* The subquery's rows whose comparison with the outer row has this answer. It uses x up. */
static struct right_side answering(const struct rewrite *w, struct in *x, enum answer what) {
    struct sc_opt *o = w->o;
    const struct sc_expr *unsure = what == EQUAL ? NULL : sc_make_condition(o, &x->unsure);
    if (unsure)
        sc_exprs_add(o, &x->r.preds,
                     what == UNKNOWN ? sc_make_test(o, SC_F_IS_NULL, unsure, NULL) : equal_or_unknown(o, unsure));
    else
        sc_exprs_add_all(o, &x->r.preds, &x->unsure);
    return tied(w, &x->r);
}

/* (a, b) IN (SELECT x, y …) is unknown where each column is equal or null on some side. As one condition that leaves a
 * join no key. But for each choice of the columns that are equal, such as a = x AND (b IS NULL OR y IS NULL), these are
 * keys, and the subquery has few distinct rows for each. `nulls` has a bit for each of the others. */
static struct right_side null_pattern(const struct rewrite *w, const struct sc_subquery *s, uint32_t nulls) {
    struct sc_opt *o = w->o;
    struct in x = in(w, s, sc_make_fresh(o, s->plan));
    for (size_t i = 0; i < x.unsure.n && !o->error; i++) {
        const struct sc_expr *e = x.unsure.v[i], *own = e->args[1];
        if (i >= NULL_PATTERN_COLUMNS) {
            e = equal_or_unknown(o, e);
        } else if (nulls >> i & 1) {
            e = sc_make_test(o, SC_F_IS_NULL, e->args[0], NULL);
            if (own->nullable)
                e = sc_make_test(o, SC_F_OR, e,
                                 sc_make_extension(o, &x.r.plan, sc_make_test(o, SC_F_IS_NULL, own, NULL)));
        }
        sc_exprs_add(o, &x.r.preds, e);
    }
    const struct right_side r = tied(w, &x.r);
    return (struct right_side){nulls ? sc_make_distinct(o, r.plan, r.on) : r.plan, r.on};
}

/* How many patterns there are, each of which reads the subquery again; 0 where one join has to do. If there are any,
 * the values of *s become columns, so that their joins do not each compute them. */
static uint32_t plan_null_patterns(struct rewrite *w, struct sc_subquery *s, const struct in *x) {
    struct sc_opt *o = w->o;
    const uint32_t n = 1u << SC_MIN(x->unsure.n, NULL_PATTERN_COLUMNS);
    bool repeats = !sc_excludes(o->env->conf, SC_OPTIMIZE_NULL_PATTERNS) && sc_is_repeatable(s->plan) &&
                   sc_logical_can_run_again(s->plan) && sc_opt_may_copy(o, s->plan, n);
    for (uint32_t i = 0; i < s->n_left; i++)
        repeats &= sc_expr_is_deterministic(s->left[i]) && !sc_opt_calls_python(s->left[i]);
    const struct sc_expr **left = repeats ? SC_MAKE_N(o, const struct sc_expr *, s->n_left) : NULL;
    for (uint32_t i = 0; left && i < s->n_left; i++)
        left[i] =
            s->left[i]->n_args && sc_expr_is_safe(s->left[i]) ? sc_make_extension(o, &w->plan, s->left[i]) : s->left[i];
    s->left = left ? left : s->left;
    return left ? n : 0;
}

/* True where the comparison with some row is unknown, and false where that with every row is false. */
static const struct sc_expr *in_unknown(struct rewrite *w, struct sc_subquery s, const struct in *x) {
    const uint32_t n = plan_null_patterns(w, &s, x);
    struct sc_exprs marks = {0};
    for (uint32_t nulls = x->unsure.n <= NULL_PATTERN_COLUMNS; nulls < n; nulls++)
        sc_exprs_add(w->o, &marks, mark(w, null_pattern(w, &s, nulls), false));
    if (n)
        return sc_make_junction(w->o, SC_F_OR, &marks);
    struct in again = in(w, &s, sc_make_fresh(w->o, s.plan));
    return mark(w, answering(w, &again, UNKNOWN), false);
}

/* Without a null-aware join it takes two marks: one for a match, and one for "unknown". */
static const struct sc_expr *in_value(struct rewrite *w, const struct sc_subquery *s, bool is_condition) {
    struct sc_opt *o = w->o;
    struct in x = in(w, s, s->plan);
    const bool is_null_aware = !is_condition && x.unsure.n;
    const struct sc_expr *match = mark(w, answering(w, &x, EQUAL), is_null_aware && x.has_one_key);
    if (!is_null_aware || x.has_one_key)
        return match;
    const struct sc_expr *no = sc_make_bool(o, false), *unknown = in_unknown(w, *s, &x);
    return sc_make_if(o, match, sc_make_bool(o, true), sc_make_if(o, unknown, sc_make_null(o, no->type), no));
}

static void keep_in(struct rewrite *w, struct sc_subquery s, bool is_negated) {
    struct in x = in(w, &s, s.plan);
    const bool is_null_aware = is_negated && x.unsure.n, is_compound = is_null_aware && !x.has_one_key;
    const uint32_t n = is_compound ? plan_null_patterns(w, &s, &x) : 0;
    for (uint32_t nulls = 0; nulls < n; nulls++)
        join(w, SC_JOIN_ANTI, null_pattern(w, &s, nulls));
    const enum sc_join_type anti = is_null_aware && !is_compound ? SC_JOIN_ANTI_NULL : SC_JOIN_ANTI;
    if (!n)
        join(w, is_negated ? anti : SC_JOIN_SEMI, answering(w, &x, is_compound ? EQUAL_OR_UNKNOWN : EQUAL));
}

/* ---- values ---- */

/* Do equalities with the outer row leave at most one row of the subquery? */
static bool has_one_row_each(const struct rewrite *w, const struct sc_unnested *r) {
    const struct sc_ids outer = sc_output_ids(w->o, w->from), inner = sc_output_ids(w->o, r->plan);
    struct sc_exprs keys = {0};
    for (size_t i = 0; i < r->preds.n; i++) {
        const struct sc_equi k = sc_equi_of(w->o, r->preds.v[i], &outer, &inner);
        if (k.left)
            sc_exprs_add(w->o, &keys, k.right);
    }
    return r->preds.n && !w->o->error && sc_is_unique(w->o, r->plan, keys.v, keys.n);
}

static const struct sc_expr *value_of(struct rewrite *w, const struct sc_subquery *s) {
    struct sc_opt *o = w->o;
    struct sc_unnested r = unnest(w, s->plan, true);
    const struct sc_attr *t = s->plan->out;
    const struct sc_expr *value = sc_make_column(o, &(struct sc_attr){t->id, t->name, t->type, true});
    const struct sc_expr *empty = r.empty.n ? sc_make_simplified(o, r.empty.v[0]) : NULL;
    const enum sc_join_type type = has_one_row_each(w, &r) ? SC_JOIN_LEFT : SC_JOIN_SINGLE;
    if (empty && !(empty->kind == SC_X_LITERAL && empty->value->null)) /* count() of nothing is 0, not null */
        value = sc_make_if(o, sc_make_missing(o, &r.plan), sc_unnest_bind(o, w->from, empty), value);
    join(w, type, tied(w, &r));
    return value;
}

/* ---- expressions ---- */

/* One subquery may stand in several places, as in (SELECT …) BETWEEN 1 AND 2. Each needs columns of its own. */
static struct sc_subquery occurrence(struct sc_opt *o, const struct sc_expr *e) {
    struct sc_subquery s = *e->sub;
    const struct sc_logical *n = s.plan;
    while (!n->n_out && n->n_children)
        n = n->children[0];
    if (n->n_out && sc_ids_has(&o->unnested, n->out[0].id))
        s.plan = sc_make_fresh(o, s.plan);
    else if (n->n_out)
        sc_opt_has_memory(o, sc_ids_add(o->a, &o->unnested, n->out[0].id));
    return s;
}

/* coalesce(x, false): the analyzer puts it around IN in a select list. */
static bool null_is_false(const struct sc_expr *e) {
    return sc_expr_is_call(e, SC_F_COALESCE) && e->n_args == 2 && sc_opt_is_false(e->args[1]) &&
           !e->args[1]->value->null;
}

/* `is_condition`: null counts as false where e stands. */
static const struct sc_expr *rewrite_expr(struct rewrite *w, const struct sc_expr *e, bool is_condition) {
    struct sc_exprs args = {0};
    if (!sc_opt_has_subquery(e))
        return e;
    if (e->kind != SC_X_SUBQUERY) {
        const bool is_logic = sc_expr_is_call(e, SC_F_AND) || sc_expr_is_call(e, SC_F_OR);
        struct sc_expr x = *e;
        for (uint32_t i = 0; i < e->n_args; i++)
            sc_exprs_add(w->o, &args, rewrite_expr(w, e->args[i], null_is_false(e) || (is_condition && is_logic)));
        x.filter = e->filter ? rewrite_expr(w, e->filter, true) : NULL;
        return sc_make_with_arguments(w->o, &x, &args);
    }
    struct sc_subquery s = occurrence(w->o, e);
    if (s.kind == SC_SUB_SCALAR)
        return value_of(w, &s);
    if (s.kind == SC_SUB_EXISTS) {
        const struct right_side r = exists(w, s.plan);
        return r.plan ? mark(w, r, false) : sc_make_bool(w->o, true);
    }
    for (uint32_t i = 0; i < s.n_left; i++)
        sc_exprs_add(w->o, &args, rewrite_expr(w, s.left[i], false));
    s.left = args.v;
    return w->o->error ? e : in_value(w, &s, is_condition);
}

static const struct sc_expr *rewrite_value(struct sc_opt *o, const struct sc_expr *e, void *rewrite) {
    (void)o;
    return rewrite_expr(rewrite, e, false);
}

/* ---- nodes ---- */

/* Returns what is left of a conjunct of WHERE to check on the joined rows. */
static const struct sc_expr *rewrite_conjunct(struct rewrite *w, const struct sc_expr *e) {
    const bool is_negated = sc_expr_is_call(e, SC_F_NOT);
    const struct sc_expr *test = is_negated ? e->args[0] : e;
    bool is_join = test->kind == SC_X_SUBQUERY && test->sub->kind != SC_SUB_SCALAR;
    for (uint32_t i = 0; is_join && i < test->sub->n_left; i++)
        is_join = !sc_opt_has_subquery(test->sub->left[i]);
    if (!is_join)
        return rewrite_expr(w, e, true);
    if (test->sub->kind == SC_SUB_IN) {
        keep_in(w, occurrence(w->o, test), is_negated);
        return sc_make_bool(w->o, true);
    }
    const struct right_side r = exists(w, occurrence(w->o, test).plan);
    if (r.plan)
        join(w, is_negated ? SC_JOIN_ANTI : SC_JOIN_SEMI, r);
    return sc_make_bool(w->o, r.plan || !is_negated);
}

static const struct sc_logical *rewrite_filter(struct sc_opt *o, const struct sc_logical *input,
                                               struct sc_exprs conjuncts) {
    /* Late are those with a subquery, and later ones that must not see the rows which these remove. */
    struct sc_exprs early = {0}, late = {0}, pending = {0};
    for (size_t i = 0; i < conjuncts.n; i++) {
        const struct sc_expr *e = conjuncts.v[i];
        sc_exprs_add(o, sc_opt_has_subquery(e) || (late.n && !sc_expr_is_safe(e)) ? &late : &early, e);
    }
    input = sc_make_filter_all(o, input, &early);
    struct rewrite w = {o, input, input};
    for (size_t i = 0; i < late.n; i++) {
        if (!sc_opt_is_movable(late.v[i])) {
            w.plan = sc_make_filter_all(o, w.plan, &pending);
            pending.n = 0;
        }
        sc_exprs_add(o, &pending, rewrite_conjunct(&w, late.v[i]));
    }
    return sc_make_filter_all(o, w.plan, &pending);
}

/* A subquery in the ON of an outer join is computed on the side whose columns it takes. */
static const struct sc_expr *on_its_side(struct sc_opt *o, const struct sc_expr *e, void *rewrites) {
    struct rewrite *sides = rewrites;
    if (e->kind != SC_X_SUBQUERY)
        return e;
    const struct sc_ids refs = sc_refs_of(o, e);
    const struct sc_ids left = sc_output_ids(o, sides[0].from), right = sc_output_ids(o, sides[1].from);
    const char *reason = "it is in an outer join condition and refers to columns of both sides";
    if (sc_ids_meet(&refs, &left) && sc_ids_meet(&refs, &right))
        sc_opt_note(o, sc_error_at(SC_ERR(UNSUPPORTED_SUBQUERY, {"reason", reason}), e->at));
    return rewrite_expr(&sides[sc_ids_meet(&refs, &right)], e, false);
}

static const struct sc_logical *decorrelate(struct sc_opt *o, const struct sc_logical *n) {
    return sc_make_bottom_up(o, n, sc_opt_decorrelate_subqueries);
}

static const struct sc_expr *inner_first(struct sc_opt *o, const struct sc_expr *e, void *unused);

static const struct sc_expr *all_inner_first(struct sc_opt *o, const struct sc_expr *e, void *unused) {
    return sc_make_transformed(o, e, inner_first, unused);
}

static const struct sc_expr *inner_first(struct sc_opt *o, const struct sc_expr *e, void *unused) {
    return e->kind == SC_X_SUBQUERY ? sc_make_subquery(o, e, all_inner_first, unused, decorrelate) : e;
}

const struct sc_logical *sc_opt_decorrelate_subqueries(struct sc_opt *o, const struct sc_logical *n) {
    const struct sc_logical *x = n->op == SC_L_JOIN ? sc_unnest_lateral(o, n) : n;
    if (x != n) /* its condition may have subqueries */
        return decorrelate(o, x);
    if (!sc_logical_any_expr(n, sc_opt_has_subquery))
        return n;
    x = sc_make_mapped(o, n, inner_first, NULL);
    const struct sc_logical *left = n->children[0], *right = n->children[n->n_children - 1];
    struct rewrite sides[] = {{o, left, left}, {o, right, right}};
    if (x->op == SC_L_FILTER) {
        x = rewrite_filter(o, left, sc_predicates_of(o, x));
    } else if (x->op == SC_L_JOIN && x->join.type == SC_JOIN_INNER) {
        x = rewrite_filter(o, sc_make_join(o, SC_JOIN_INNER, left, right, NULL), sc_conjuncts_of(o, x->join.condition));
    } else {
        x = x->op == SC_L_JOIN ? sc_make_mapped(o, x, on_its_side, sides)
                               : sc_make_with_exprs(o, x, rewrite_value, sides);
        x = sc_make_with_children(o, x, (const struct sc_logical *[]){sides[0].plan, sides[1].plan});
    }
    return sc_make_shape(o, x, n);
}
