/* DecorrelateSubqueries: every subquery in an expression becomes a join with the node's input.
 *
 *   WHERE EXISTS, IN                    SEMI            WHERE NOT EXISTS    ANTI
 *   WHERE x NOT IN                      ANTI where no null can be; ANTI_NULL for one uncorrelated column; else ANTI on
 *                                       "equal or unknown", once for each pattern of nulls (null_patterns.c)
 *   EXISTS, IN elsewhere                MARK: a boolean column
 *   a value                             LEFT where the subquery has at most one row for each outer row, else SINGLE
 *
 *   lateral joins                       what their right side takes from the left becomes part of the condition
 *
 * Inner subqueries go first; what they take from queries farther out is then part of their surroundings' plan. */
#include "unnest.h"
#include "roles/common/conf/flag.h"
#include "roles/driver/compiler/excluded.h"

/* Subqueries of one node are replaced by columns of `plan`, which starts as its child and grows by joins. */
struct rewrite {
    struct sc_opt *o;
    const struct sc_logical *from, *plan;
};

#define ALLOC(ok) SC_TRY_ALLOC((ok) ? (void *)w : NULL)

static bool has_exists_count_bug(const struct sc_opt *o) {
    const char *key = "spark.sql.optimizer.decorrelateExistsSubqueryLegacyIncorrectCountHandling.enabled";
    return sc_conf_flag(o->env->conf, key, false);
}

static struct sc_error *unnest(struct rewrite *w, const struct sc_logical *subquery, bool value, struct sc_unnested *ret) {
    struct sc_unnest u;
    SC_TRY(sc_unnest_init(&u, w->o, w->from));
    u.drops_empty = !value && has_exists_count_bug(w->o);
    const char *legacy = "spark.sql.optimizer.decorrelateSubqueryLegacyIncorrectCountHandling.enabled";
    u.fills_groups = value && sc_conf_flag(w->o->env->conf, legacy, false);
    return sc_unnest(&u, subquery, value, ret);
}

/* Outer columns in an unnested subquery's conditions are columns of the join's left side. */
static struct sc_error *bind(struct rewrite *w, const struct sc_expr **e) {
    const struct sc_expr **to = SC_NEW_N(w->o->a, const struct sc_expr *, SC_MAX(w->from->n_out, 1u));
    SC_TRY_ALLOC(to);
    for (uint32_t i = 0; i < w->from->n_out; i++) SC_TRY_ALLOC(to[i] = sc_opt_attr(w->o->a, &w->from->out[i]));
    return sc_opt_subst(w->o, *e, &(struct sc_subst){w->from->out, to, w->from->n_out, true}, e);
}

static struct sc_error *conjunction(struct rewrite *w, struct sc_exprs *all, const struct sc_expr **ret) {
    *ret = NULL;
    if (all->n == 0) return NULL;
    SC_TRY_ALLOC(*ret = sc_opt_join_bool(w->o->a, SC_F_AND, all->v, all->n));
    return bind(w, ret);
}

static const struct sc_expr *call(struct sc_arena *a, enum sc_fn fn, const struct sc_expr *x) { return sc_expr_call(a, fn, sc_type_of(SC_T_BOOLEAN), &x, 1); }

/* ---- EXISTS ---- */

/* Whether there are rows does not depend on their columns and order. *ret_always: there is one whatever the outer row. */
static const struct sc_logical *existence(const struct sc_logical *n, bool *ret_always) {
    for (;;) {
        if (sc_is_one_row(n)) {
            *ret_always = true;
            return n;
        }
        bool same = n->op == SC_L_PROJECT || n->op == SC_L_SORT || n->op == SC_L_AGGREGATE || (n->op == SC_L_LIMIT && n->limit.limit > 0 && n->limit.offset == 0);
        if (!same) return n;
        n = n->children[0];
    }
}

static struct sc_error *exists(struct rewrite *w, const struct sc_subquery *s, struct sc_unnested *r, const struct sc_expr **ret_on, bool *ret_always) {
    *ret_always = false;
    const struct sc_logical *plan = has_exists_count_bug(w->o) ? s->plan : existence(s->plan, ret_always);
    if (*ret_always) return NULL;
    SC_TRY(unnest(w, plan, false, r));
    SC_TRY(conjunction(w, &r->preds, ret_on));
    struct sc_ids farther = {0};
    SC_TRY(sc_opt_plan_outer(w->o, r->plan, &farther));
    if (!*ret_on && sc_ids_empty(&farther)) ALLOC(r->plan = sc_opt_limit(w->o, r->plan, 1, 0)); /* one row answers for all */
    return NULL;
}

/* ---- IN ---- */

struct in {
    struct sc_unnested r;
    struct sc_exprs certain, unsure; /* equalities that cannot, and that can, be null */
    bool plain;                      /* not correlated with any query */
};

static struct sc_error *in(struct rewrite *w, const struct sc_subquery *s, const struct sc_logical *plan, struct in *ret) {
    *ret = (struct in){0};
    struct sc_ids outer = {0};
    SC_TRY(sc_opt_plan_outer(w->o, plan, &outer));
    ret->plain = sc_ids_empty(&outer);
    SC_TRY(unnest(w, plan, false, &ret->r));
    for (uint32_t i = 0; i < s->n_left; i++) {
        const struct sc_expr *column = sc_opt_attr(w->o->a, &plan->out[i]);
        SC_TRY_ALLOC(column);
        const struct sc_expr *same = sc_expr_call2(w->o->a, SC_F_EQ, sc_type_of(SC_T_BOOLEAN), s->left[i], column);
        SC_TRY_ALLOC(same ? sc_vec_push(w->o->a, s->left[i]->nullable || column->nullable ? &ret->unsure : &ret->certain, same) : NULL);
    }
    return NULL;
}

enum answer { EQUAL, UNKNOWN, EQUAL_OR_UNKNOWN };

/* Holds for the subquery's rows whose comparison with the outer row has this answer. */
static struct sc_error *in_condition(struct rewrite *w, const struct in *x, enum answer what, const struct sc_expr **ret) {
    struct sc_arena *a = w->o->a;
    struct sc_exprs all = {0};
    for (size_t i = 0; i < x->r.preds.n; i++) SC_TRY_ALLOC(sc_vec_push(a, &all, x->r.preds.v[i]));
    for (size_t i = 0; i < x->certain.n; i++) SC_TRY_ALLOC(sc_vec_push(a, &all, x->certain.v[i]));
    if (what == EQUAL || x->unsure.n == 0) {
        for (size_t i = 0; i < x->unsure.n; i++) SC_TRY_ALLOC(sc_vec_push(a, &all, x->unsure.v[i]));
        return conjunction(w, &all, ret);
    }
    const struct sc_expr *e = sc_opt_join_bool(a, SC_F_AND, x->unsure.v, x->unsure.n);
    SC_TRY_ALLOC(e);
    if (what == UNKNOWN) {
        SC_TRY_ALLOC(e = call(a, SC_F_IS_NULL, e));
    } else {
        const struct sc_expr *args[] = {e, sc_expr_bool(a, true)};
        SC_TRY_ALLOC(args[1]);
        SC_TRY_ALLOC(e = sc_expr_call(a, SC_F_COALESCE, e->type, args, 2));
    }
    SC_TRY_ALLOC(sc_vec_push(a, &all, e));
    return conjunction(w, &all, ret);
}

/* How many patterns of nulls there are, each of which reads the subquery again; 0 where one join has to do. */
static uint32_t null_patterns(const struct rewrite *w, const struct sc_subquery *s, const struct in *x) {
    const uint32_t n = 1u << SC_MIN(x->unsure.n, SC_NULL_PATTERN_COLUMNS);
    bool repeats = !sc_excludes(w->o->env->conf, SC_OPTIMIZE_NULL_PATTERNS) && sc_is_repeatable(s->plan) && sc_logical_can_run_again(s->plan);
    for (uint32_t i = 0; i < s->n_left; i++) repeats &= sc_expr_is_deterministic(s->left[i]) && !sc_opt_calls_python(s->left[i]);
    return repeats && sc_opt_may_copy(w->o, s->plan, n) ? n : 0;
}

/* The same IN over columns, so that its joins do not each compute the values. */
static struct sc_error *compute_left(struct rewrite *w, const struct sc_subquery **s) {
    struct sc_subquery *x = SC_NEW(w->o->a, struct sc_subquery);
    SC_TRY_ALLOC(x);
    *x = **s;
    SC_TRY_ALLOC(x->left = SC_NEW_N(w->o->a, const struct sc_expr *, x->n_left));
    for (uint32_t i = 0; i < x->n_left; i++) {
        const struct sc_expr *e = x->left[i] = (*s)->left[i];
        if (!e->n_args || !sc_expr_is_safe(e)) continue;
        const struct sc_attr value = {w->o->next_id++, SC_STR("value"), e->type, e->nullable};
        SC_TRY(sc_opt_extend(w->o, w->plan, &e, &value, 1, &w->plan));
        SC_TRY_ALLOC(x->left[i] = sc_opt_attr(w->o->a, &value));
    }
    *s = x;
    return NULL;
}

/* The right side and condition of the join for one of them. */
static struct sc_error *null_pattern(struct rewrite *w, const struct sc_subquery *s, uint32_t nulls, const struct sc_logical **ret, const struct sc_expr **ret_on) {
    struct in x;
    SC_TRY(sc_opt_fresh(w->o, s->plan, ret));
    SC_TRY(in(w, s, *ret, &x));
    const struct sc_exprs unsure = x.unsure;
    x.unsure.n = 0;
    SC_TRY(in_condition(w, &x, EQUAL, ret_on));
    *ret = x.r.plan;
    return sc_null_pattern(w->o, &unsure, nulls, ret, ret_on);
}

/* True where the comparison with some row is unknown, and false where that with every row is false. */
static struct sc_error *in_unknown(struct rewrite *w, const struct sc_subquery *s, struct in *x, const struct sc_expr **ret) {
    const uint32_t n = null_patterns(w, s, x);
    const struct sc_logical *again;
    const struct sc_expr *on, *marks[1u << SC_NULL_PATTERN_COLUMNS];
    uint32_t n_marks = 0;
    if (n) SC_TRY(compute_left(w, &s));
    for (uint32_t nulls = x->unsure.n <= SC_NULL_PATTERN_COLUMNS; nulls < n; nulls++) {
        SC_TRY(null_pattern(w, s, nulls, &again, &on));
        SC_TRY_ALLOC(w->plan = sc_opt_mark_join(w->o, w->plan, again, on, false, &marks[n_marks++]));
    }
    if (n) {
        SC_TRY_ALLOC(*ret = sc_opt_join_bool(w->o->a, SC_F_OR, marks, n_marks));
        return NULL;
    }
    SC_TRY(sc_opt_fresh(w->o, s->plan, &again));
    SC_TRY(in(w, s, again, x));
    SC_TRY(in_condition(w, x, UNKNOWN, &on));
    SC_TRY_ALLOC(w->plan = sc_opt_mark_join(w->o, w->plan, x->r.plan, on, false, ret));
    return NULL;
}

/* IN as a value. Without a null-aware join of the right form, two marks: one for a match, one for "unknown". */
static struct sc_error *in_value(struct rewrite *w, const struct sc_subquery *s, bool condition, const struct sc_expr **ret) {
    struct sc_arena *a = w->o->a;
    struct in x;
    const struct sc_expr *on, *match, *maybe;
    SC_TRY(in(w, s, s->plan, &x));
    SC_TRY(in_condition(w, &x, EQUAL, &on));
    bool aware = !condition && x.unsure.n > 0, one_key = x.plain && s->n_left == 1;
    SC_TRY_ALLOC(w->plan = sc_opt_mark_join(w->o, w->plan, x.r.plan, on, aware && one_key, &match));
    *ret = match;
    if (!aware || one_key) return NULL;
    SC_TRY(in_unknown(w, s, &x, &maybe));
    const struct sc_expr *yes = sc_expr_bool(a, true), *no = sc_expr_bool(a, false), *null = sc_opt_null(a, sc_type_of(SC_T_BOOLEAN));
    SC_TRY_ALLOC(yes && no && null ? w : NULL);
    const struct sc_expr *otherwise = sc_opt_case(a, maybe, null, no);
    SC_TRY_ALLOC(otherwise);
    SC_TRY_ALLOC(*ret = sc_opt_case(a, match, yes, otherwise));
    return NULL;
}

/* ---- values ---- */

/* Do equalities with the outer row leave at most one row of the subquery? */
static struct sc_error *has_one_row_each(struct rewrite *w, const struct sc_unnested *r, bool *ret) {
    struct sc_ids outer = {0}, inner = {0};
    struct sc_exprs keys = {0};
    ALLOC(sc_ids_add_out(w->o->a, &outer, w->from) && sc_ids_add_out(w->o->a, &inner, r->plan));
    for (size_t i = 0; i < r->preds.n; i++) {
        struct sc_equi k;
        SC_TRY(sc_opt_equi(w->o, r->preds.v[i], &outer, &inner, &k));
        if (k.left) sc_exprs_add(w->o, &keys, k.right);
    }
    *ret = !w->o->error && sc_is_unique(w->o, r->plan, keys.v, keys.n);
    return sc_opt_take_error(w->o);
}

static struct sc_error *value_of(struct rewrite *w, const struct sc_subquery *s, const struct sc_expr **ret) {
    struct sc_opt *o = w->o;
    struct sc_unnested r;
    SC_TRY(unnest(w, s->plan, true, &r));
    struct sc_attr t = s->plan->out[0];
    t.nullable = true;
    SC_TRY_ALLOC(*ret = sc_opt_attr(o->a, &t));
    const struct sc_expr *on, *empty = NULL, *missing = NULL;
    if (r.empty) SC_TRY(sc_opt_simplify(o, r.empty[0], &empty));
    bool once = false;
    if (r.preds.n > 0) SC_TRY(has_one_row_each(w, &r, &once));
    if (empty && !(empty->kind == SC_X_LITERAL && empty->value->null)) { /* count() of nothing is 0, not null */
        const struct sc_expr *yes = sc_expr_bool(o->a, true);
        SC_TRY_ALLOC(yes);
        struct sc_attr found = {o->next_id++, SC_STR("found"), yes->type, false};
        SC_TRY(sc_opt_extend(o, r.plan, &yes, &found, 1, &r.plan));
        found.nullable = true;
        SC_TRY_ALLOC(missing = sc_opt_attr(o->a, &found));
        SC_TRY_ALLOC(missing = call(o->a, SC_F_IS_NULL, missing));
    }
    SC_TRY(conjunction(w, &r.preds, &on));
    SC_TRY_ALLOC(w->plan = sc_opt_join(o, once ? SC_JOIN_LEFT : SC_JOIN_SINGLE, w->plan, r.plan, on));
    if (!missing) return NULL;
    SC_TRY(bind(w, &empty));
    SC_TRY_ALLOC(*ret = sc_opt_case(o->a, missing, empty, *ret));
    return NULL;
}

/* ---- expressions ---- */

static struct sc_error *rewrite_expr(struct rewrite *w, const struct sc_expr *e, bool condition, const struct sc_expr **ret);

static struct sc_error *subquery_value(struct rewrite *w, const struct sc_subquery *s, bool condition, const struct sc_expr **ret) {
    if (s->kind == SC_SUB_SCALAR) return value_of(w, s, ret);
    if (s->kind == SC_SUB_IN) {
        struct sc_subquery plain = *s;
        SC_TRY_ALLOC(plain.left = SC_NEW_N(w->o->a, const struct sc_expr *, SC_MAX(s->n_left, 1u)));
        for (uint32_t i = 0; i < s->n_left; i++) SC_TRY(rewrite_expr(w, s->left[i], false, &plain.left[i]));
        return in_value(w, &plain, condition, ret);
    }
    struct sc_unnested r;
    const struct sc_expr *on;
    bool always;
    SC_TRY(exists(w, s, &r, &on, &always));
    if (always)
        SC_TRY_ALLOC(*ret = sc_expr_bool(w->o->a, true));
    else
        SC_TRY_ALLOC(w->plan = sc_opt_mark_join(w->o, w->plan, r.plan, on, false, ret));
    return NULL;
}

/* coalesce(x, false): the analyzer puts it around IN in a select list. */
static bool null_is_false(const struct sc_expr *e) {
    return e->kind == SC_X_CALL && e->fn == SC_F_COALESCE && e->n_args == 2 && sc_opt_is_false(e->args[1]) && !e->args[1]->value->null;
}

/* `condition`: null counts as false where e stands. */
static struct sc_error *rewrite_expr(struct rewrite *w, const struct sc_expr *e, bool condition, const struct sc_expr **ret) {
    struct sc_arena *a = w->o->a;
    *ret = e;
    if (!sc_opt_has_subquery(e)) return NULL;
    if (e->kind == SC_X_SUBQUERY) return subquery_value(w, e->sub, condition, ret);
    struct sc_expr *x = SC_NEW(a, struct sc_expr);
    const struct sc_expr **args = SC_NEW_N(a, const struct sc_expr *, SC_MAX(e->n_args, 1u));
    SC_TRY_ALLOC(x);
    SC_TRY_ALLOC(args);
    bool logic = e->kind == SC_X_CALL && (e->fn == SC_F_AND || e->fn == SC_F_OR);
    for (uint32_t i = 0; i < e->n_args; i++) SC_TRY(rewrite_expr(w, e->args[i], null_is_false(e) || (condition && logic), &args[i]));
    *x = *e;
    x->args = args;
    if (e->filter) SC_TRY(rewrite_expr(w, e->filter, true, &x->filter));
    *ret = x;
    return NULL;
}

static struct sc_error *rewrite_one(struct sc_opt *o, const struct sc_expr *e, void *ctx, const struct sc_expr **ret) {
    (void)o;
    return rewrite_expr(ctx, e, false, ret);
}

/* ---- nodes ---- */

/* A conjunct of WHERE. *ret is what is left of it to check on the joined rows, or NULL. */
static struct sc_error *rewrite_conjunct(struct rewrite *w, const struct sc_expr *e, const struct sc_expr **ret) {
    struct sc_opt *o = w->o;
    bool negated = e->kind == SC_X_CALL && e->fn == SC_F_NOT && e->args[0]->kind == SC_X_SUBQUERY, always = false;
    const struct sc_subquery *s = (negated ? e->args[0] : e)->sub;
    *ret = NULL;
    if ((!negated && e->kind != SC_X_SUBQUERY) || s->kind == SC_SUB_SCALAR) return rewrite_expr(w, e, true, ret);
    const struct sc_expr *on;
    if (s->kind == SC_SUB_EXISTS) {
        struct sc_unnested r;
        SC_TRY(exists(w, s, &r, &on, &always));
        if (always)
            SC_TRY_ALLOC(*ret = sc_expr_bool(o->a, !negated));
        else
            SC_TRY_ALLOC(w->plan = sc_opt_join(o, negated ? SC_JOIN_ANTI : SC_JOIN_SEMI, w->plan, r.plan, on));
        return NULL;
    }
    for (uint32_t i = 0; i < s->n_left; i++)
        if (sc_opt_has_subquery(s->left[i])) return rewrite_expr(w, e, true, ret);
    struct in x;
    SC_TRY(in(w, s, s->plan, &x));
    bool aware = negated && x.unsure.n > 0, one_key = x.plain && s->n_left == 1;
    const uint32_t n_patterns = aware && !one_key ? null_patterns(w, s, &x) : 0;
    if (n_patterns) SC_TRY(compute_left(w, &s));
    for (uint32_t nulls = 0; nulls < n_patterns; nulls++) {
        SC_TRY(null_pattern(w, s, nulls, &x.r.plan, &on));
        SC_TRY_ALLOC(w->plan = sc_opt_join(o, SC_JOIN_ANTI, w->plan, x.r.plan, on));
    }
    if (n_patterns) return NULL;
    SC_TRY(in_condition(w, &x, aware && !one_key ? EQUAL_OR_UNKNOWN : EQUAL, &on));
    enum sc_join_type type = !negated ? SC_JOIN_SEMI : aware && one_key ? SC_JOIN_ANTI_NULL : SC_JOIN_ANTI;
    SC_TRY_ALLOC(w->plan = sc_opt_join(o, type, w->plan, x.r.plan, on));
    return NULL;
}

static struct sc_error *rewrite_filter(struct sc_opt *o, const struct sc_logical *n, const struct sc_logical **ret) {
    struct sc_exprs all = {0}, plain = {0}, after = {0};
    for (uint32_t i = 0; i < n->filter.n_preds; i++) SC_TRY_ALLOC(sc_opt_split(o->a, n->filter.preds[i], &all) ? n : NULL);
    struct sc_exprs late = {0}; /* those with a subquery, and later ones that must not see the rows which these remove */
    for (size_t i = 0; i < all.n; i++) {
        bool is_late = sc_opt_has_subquery(all.v[i]) || (late.n && !sc_expr_is_safe(all.v[i]));
        SC_TRY_ALLOC(sc_vec_push(o->a, is_late ? &late : &plain, all.v[i]));
    }
    struct rewrite w = {.o = o, .from = sc_opt_filter(o, n->children[0], plain.v, plain.n)};
    SC_TRY_ALLOC(w.plan = w.from);
    for (size_t i = 0; i < late.n; i++) {
        const struct sc_expr *left = late.v[i];
        if (!sc_opt_is_movable(left)) {
            SC_TRY_ALLOC(w.plan = sc_opt_filter(o, w.plan, after.v, after.n));
            after.n = 0;
        }
        if (sc_opt_has_subquery(left)) SC_TRY(rewrite_conjunct(&w, late.v[i], &left));
        if (left) SC_TRY_ALLOC(sc_vec_push(o->a, &after, left));
    }
    SC_TRY_ALLOC(w.plan = sc_opt_filter(o, w.plan, after.v, after.n));
    SC_TRY_ALLOC(*ret = sc_opt_shape(o, w.plan, n));
    return NULL;
}

/* Each subquery in e becomes a column of the side that it refers to. */
static struct sc_error *on_its_side(struct sc_opt *o, struct rewrite side[2], const struct sc_ids *left, const struct sc_ids *right, const struct sc_expr *e,
                                    const struct sc_expr **ret) {
    *ret = e;
    if (!sc_opt_has_subquery(e)) return NULL;
    if (e->kind == SC_X_SUBQUERY) {
        struct sc_ids refs = {0};
        SC_TRY(sc_opt_refs(o, e, &refs, NULL));
        bool l = sc_ids_meet(&refs, left), r = sc_ids_meet(&refs, right);
        if (l && r) return sc_error_at(SC_ERR(UNSUPPORTED_SUBQUERY, {"reason", "it is in an outer join condition and refers to columns of both sides"}), e->at);
        return rewrite_expr(&side[r], e, false, ret);
    }
    struct sc_expr *x = SC_NEW(o->a, struct sc_expr);
    const struct sc_expr **args = SC_NEW_N(o->a, const struct sc_expr *, SC_MAX(e->n_args, 1u));
    SC_TRY_ALLOC(x && args ? o : NULL);
    for (uint32_t i = 0; i < e->n_args; i++) SC_TRY(on_its_side(o, side, left, right, e->args[i], &args[i]));
    *x = *e;
    x->args = args;
    *ret = x;
    return NULL;
}

/* A subquery in the ON of an outer join is computed on the side whose columns it takes. */
static struct sc_error *rewrite_on(struct sc_opt *o, const struct sc_logical *n, const struct sc_logical **ret) {
    struct sc_exprs all = {0};
    struct rewrite side[2] = {{o, n->children[0], n->children[0]}, {o, n->children[1], n->children[1]}};
    struct sc_ids right = {0}, left = {0};
    SC_TRY_ALLOC(sc_ids_add_out(o->a, &left, n->children[0]) && sc_ids_add_out(o->a, &right, n->children[1]) ? n : NULL);
    SC_TRY_ALLOC(sc_opt_split(o->a, n->join.condition, &all) ? n : NULL);
    for (size_t i = 0; i < all.n; i++) SC_TRY(on_its_side(o, side, &left, &right, all.v[i], &all.v[i]));
    const struct sc_logical *children[] = {side[0].plan, side[1].plan};
    struct sc_logical *x = SC_NEW(o->a, struct sc_logical);
    SC_TRY_ALLOC(x);
    *x = *n;
    SC_TRY_ALLOC(x->join.condition = sc_opt_join_bool(o->a, SC_F_AND, all.v, all.n));
    const struct sc_logical *joined = sc_opt_with_children(o, x, children);
    SC_TRY_ALLOC(joined);
    SC_TRY_ALLOC(*ret = sc_opt_shape(o, joined, n));
    return NULL;
}

static struct sc_error *any_subquery(struct sc_opt *o, const struct sc_expr *e, void *ctx, const struct sc_expr **ret) {
    (void)o;
    *ret = e;
    *(bool *)ctx |= sc_opt_has_subquery(e);
    return NULL;
}

static struct sc_error *decorrelate(struct sc_opt *o, const struct sc_logical *n, const struct sc_logical **ret);

/* The plans of a node's subqueries first lose their own subqueries. */
struct inner {
    struct sc_opt *o;
    struct sc_error *err;
};

static struct sc_error *inner_expr(struct sc_opt *o, const struct sc_expr *e, void *ctx, const struct sc_expr **ret);

static struct sc_error *inner_plan(struct sc_opt *o, const struct sc_logical *n, void *ctx, const struct sc_logical **ret) {
    (void)ctx;
    return decorrelate(o, n, ret);
}

static const struct sc_expr *inner_first(struct sc_arena *a, const struct sc_expr *e, void *ctx) {
    (void)a;
    struct inner *c = ctx;
    if (e->kind == SC_X_SUBQUERY && !c->err) c->err = sc_opt_map_subquery(c->o, e, inner_expr, inner_plan, NULL, &e);
    return e;
}

static struct sc_error *inner_expr(struct sc_opt *o, const struct sc_expr *e, void *ctx, const struct sc_expr **ret) {
    (void)ctx;
    struct inner c = {o, NULL};
    *ret = sc_expr_map(o->a, e, inner_first, &c);
    if (c.err) return c.err;
    SC_TRY_ALLOC(*ret);
    return NULL;
}

static struct sc_error *rewrite_node(struct sc_opt *o, const struct sc_logical *n, void *ctx, const struct sc_logical **ret) {
    (void)ctx;
    bool any = false, lateral;
    *ret = n;
    if (n->op == SC_L_JOIN) {
        SC_TRY(sc_lateral_join(o, n, &lateral, &n));
        if (lateral) return decorrelate(o, n, ret); /* its condition may have subqueries */
    }
    SC_TRY(sc_opt_map_exprs(o, n, any_subquery, &any, &n));
    if (!any) return NULL;
    SC_TRY(sc_opt_map_exprs(o, n, inner_expr, NULL, &n));
    if (n->op == SC_L_FILTER) return rewrite_filter(o, n, ret);
    if (n->op == SC_L_JOIN && n->join.type == SC_JOIN_INNER) {
        const struct sc_logical *cross = sc_opt_join(o, SC_JOIN_INNER, n->children[0], n->children[1], NULL);
        SC_TRY_ALLOC(cross);
        SC_TRY_ALLOC(cross = sc_opt_filter(o, cross, &n->join.condition, 1));
        return rewrite_filter(o, cross, ret);
    }
    if (n->op == SC_L_JOIN) return rewrite_on(o, n, ret);
    struct rewrite w = {o, n->children[0], n->children[0]};
    const struct sc_logical *x;
    SC_TRY(sc_opt_map_exprs(o, n, rewrite_one, &w, &x));
    SC_TRY_ALLOC(x = sc_opt_with_children(o, x, &w.plan));
    SC_TRY_ALLOC(*ret = sc_opt_shape(o, x, n));
    return NULL;
}

static struct sc_error *decorrelate(struct sc_opt *o, const struct sc_logical *n, const struct sc_logical **ret) {
    return sc_opt_map_plan(o, n, rewrite_node, NULL, ret);
}

struct sc_error *sc_opt_decorrelate_subqueries(struct sc_opt *o, const struct sc_logical *in, const struct sc_logical **ret) { return decorrelate(o, in, ret); }
