/* SimplifyExpressions: constants are folded, three-valued logic is shortened, and comparisons take the form that scans,
 * statistics and the other rules know. What would raise an error stays, and raises it when a row gets there.
 *
 *   SELECT * FROM t WHERE NOT (1 + 1 >= x) AND true
 *
 *   Filter NOT (1 + 1 >= x) AND true   ->   Filter x > 2 */
#include "make.h"

#define TWINS_MAX 256u /* looking for a twin costs the square of a list's length, and programs write long ones */

static bool is_literal(const struct sc_expr *e) {
    return e->kind == SC_X_LITERAL;
}

static bool is_null(const struct sc_expr *e) {
    return e->kind == SC_X_LITERAL && e->value->null;
}

/* The literal that e comes to, or e itself if it has none or raises an error. */
static const struct sc_expr *fold(struct sc_opt *o, const struct sc_expr *e) {
    const struct sc_eval_env env = {.time_zone = o->env ? o->env->time_zone : NULL};
    const struct sc_expr *folded = e;
    struct sc_error *error = o->error ? NULL : sc_expr_fold(o->a, e, &env, &folded);
    const bool has_failed = error;
    sc_opt_has_memory(o, !error || error->cls != SC_E_OUT_OF_MEMORY);
    sc_error_free(error);
    return has_failed ? e : folded;
}

/* ---- AND, OR, NOT ---- */

/* x = 1 OR x IN (2, 3) is x IN (1, 2, 3). Unlike IN, = compares decimals of any two scales. */
static bool is_one_of(const struct sc_expr *e) {
    if (!sc_expr_is_call(e, SC_F_EQ))
        return e->kind == SC_X_IN;
    const struct sc_type *t = e->args[0]->type;
    return (t->id != SC_T_DECIMAL || sc_type_eq(t, e->args[1]->type)) && t->id < SC_T_ARRAY && is_literal(e->args[1]) &&
           !is_literal(e->args[0]);
}

static bool has_twin(const struct sc_exprs *l, const struct sc_expr *e) {
    return l->n <= TWINS_MAX && sc_opt_contains(l, e);
}

/* The branch at `first` together with all later ones about the same value, which become NULL in the list. */
static const struct sc_expr *merge_in(struct sc_opt *o, const struct sc_exprs *all, size_t first) {
    const struct sc_expr *x = all->v[first];
    struct sc_exprs args = {0};
    size_t last = first;
    sc_exprs_add(o, &args, x->args[0]);
    for (size_t k = first; k < all->n; k++) {
        const struct sc_expr *y = all->v[k];
        if (!y || !is_one_of(y) || !sc_expr_eq(y->args[0], x->args[0]))
            continue;
        for (uint32_t i = 1; i < y->n_args && !o->error; i++)
            if (!has_twin(&args, y->args[i]))
                sc_exprs_add(o, &args, y->args[i]);
        all->v[last = k] = NULL;
    }
    return last == first || args.n == 2 || o->error ? x : sc_made_expr(o, sc_expr_in(o->a, args.v, (uint32_t)args.n));
}

static const struct sc_expr *junction(struct sc_opt *o, const struct sc_expr *e) {
    const bool is_and = e->fn == SC_F_AND;
    const struct sc_exprs all = is_and ? sc_conjuncts_of(o, e) : sc_disjuncts_of(o, e);
    struct sc_exprs kept = {0};
    for (size_t i = 0; i < all.n && !o->error; i++) {
        const struct sc_expr *x = all.v[i];
        const bool is_known = x && is_literal(x) && !x->value->null;
        if (is_known && (x->value->i != 0) != is_and)
            return x;
        if (x && !is_known && !(sc_expr_is_deterministic(x) && !sc_opt_has_subquery(x) && has_twin(&kept, x)))
            sc_exprs_add(o, &kept, !is_and && is_one_of(x) && sc_expr_is_safe(x->args[0]) ? merge_in(o, &all, i) : x);
    }
    const bool is_same =
        kept.v && kept.n == e->n_args && all.n == kept.n && !memcmp(kept.v, e->args, kept.n * sizeof *kept.v);
    return is_same ? e : sc_make_junction(o, e->fn, &kept);
}

static const struct sc_expr *negation(struct sc_opt *o, const struct sc_expr *e) {
    static const enum sc_fn opposites[] = {SC_F_EQ, SC_F_NE, SC_F_LT,      SC_F_GE,
                                           SC_F_GT, SC_F_LE, SC_F_IS_NULL, SC_F_IS_NOT_NULL};
    const struct sc_expr *x = o->error ? e : e->args[0];
    struct sc_exprs negated = {0};
    if (sc_expr_is_call(x, SC_F_NOT))
        return x->args[0];
    for (size_t i = 0; i < SC_COUNTOF(opposites); i++)
        if (sc_expr_is_call(x, opposites[i]))
            return sc_made_expr(o, sc_expr_call(o->a, opposites[i ^ 1], x->type, x->args, x->n_args));
    if (!sc_expr_is_call(x, SC_F_AND) && !sc_expr_is_call(x, SC_F_OR))
        return e;
    /* An OR of equal tuples stays whole, to become one look-up (eval/compile_shared.c). */
    const struct sc_expr *first = x->args[0];
    if (x->fn == SC_F_OR && sc_expr_is_call(first, SC_F_EQ) && first->args[0]->type->n_fields &&
        is_literal(first->args[1]))
        return e;
    for (uint32_t i = 0; i < x->n_args; i++)
        sc_exprs_add(o, &negated, negation(o, sc_make_test(o, SC_F_NOT, x->args[i], NULL)));
    return sc_make_junction(o, x->fn == SC_F_AND ? SC_F_OR : SC_F_AND, &negated);
}

/* ---- comparisons ---- */

bool sc_opt_widens(const struct sc_type *from, const struct sc_type *to) {
    static const uint8_t digits[] = {[SC_T_BYTE] = 3, [SC_T_SHORT] = 5, [SC_T_INT] = 10, [SC_T_LONG] = 19};
    if (sc_type_is_integral(from) && to->id == SC_T_DECIMAL)
        return to->precision - to->scale >= digits[from->id];
    if (sc_type_is_integral(from))
        return sc_type_is_integral(to) ? to->id >= from->id : to->id == SC_T_DOUBLE && from->id <= SC_T_INT;
    if (from->id == SC_T_FLOAT)
        return to->id == SC_T_DOUBLE;
    return from->id == SC_T_DECIMAL && to->id == SC_T_DECIMAL && to->scale >= from->scale &&
           to->precision - to->scale >= from->precision - from->scale;
}

/* cast(x AS wide) < literal is x < the literal in x's own type, if it has a value there. */
static const struct sc_expr *unwrap_cast(struct sc_opt *o, const struct sc_expr *e) {
    const struct sc_expr *cast = e->args[0], *literal = e->args[1];
    if (cast->kind != SC_X_CAST || !is_literal(literal) || is_null(literal) || cast->zone ||
        !sc_opt_widens(cast->args[0]->type, cast->type))
        return e;
    const struct sc_expr *narrow = fold(o, sc_made_expr(o, sc_expr_cast(o->a, literal, cast->args[0]->type, SC_TRY)));
    if (!is_literal(narrow) || is_null(narrow))
        return e;
    const struct sc_expr *back = sc_made_expr(o, sc_expr_cast(o->a, narrow, literal->type, SC_TRY));
    const bool is_exact = sc_opt_is_true(fold(o, sc_make_test(o, SC_F_EQ, back, literal)));
    return is_exact ? sc_make_test(o, e->fn, cast->args[0], narrow) : e;
}

static const struct sc_expr *comparison(struct sc_opt *o, const struct sc_expr *e) {
    const bool turns = is_literal(e->args[0]) && !is_literal(e->args[1]);
    const struct sc_expr *l = e->args[turns], *r = e->args[!turns];
    e = turns ? sc_make_test(o, sc_fn_mirrored(e->fn), l, r) : e;
    if (e->fn == SC_F_EQ_NULL && is_null(r))
        return sc_make_test(o, SC_F_IS_NULL, l, NULL);
    if (e->fn == SC_F_EQ_NULL && !l->nullable && !r->nullable)
        return sc_make_test(o, SC_F_EQ, l, r);
    if (!l->nullable && sc_expr_is_safe(l) && sc_expr_eq(l, r))
        return sc_make_bool(o, e->fn == SC_F_EQ || e->fn == SC_F_EQ_NULL || e->fn == SC_F_LE || e->fn == SC_F_GE);
    return o->error ? e : unwrap_cast(o, e);
}

/* LIKE without _ and escapes is equality or one of the three searches. */
static const struct sc_expr *like(struct sc_opt *o, const struct sc_expr *e) {
    const struct sc_expr *escape = e->n_args == 3 ? e->args[2] : NULL;
    if (!is_literal(e->args[1]) || is_null(e->args[1]) || e->args[0]->type->collation ||
        (escape && (!is_literal(escape) || is_null(escape) || escape->value->s.n != 1)))
        return e;
    const struct sc_str p = e->args[1]->value->s;
    if (!p.n || memchr(p.p, '_', p.n) || memchr(p.p, escape ? escape->value->s.p[0] : '\\', p.n))
        return e;
    const bool front = p.p[0] == '%', back = p.n > 1 && p.p[p.n - 1] == '%';
    const struct sc_str text = sc_str_sub(p, front, p.n - back);
    if (!text.n || memchr(text.p, '%', text.n))
        return e;
    const enum sc_fn fn = front && back ? SC_F_CONTAINS : front ? SC_F_ENDS_WITH : back ? SC_F_STARTS_WITH : SC_F_EQ;
    return sc_make_test(o, fn, e->args[0],
                        sc_made_expr(o, sc_expr_literal(o->a, e->args[1]->type, (struct sc_value){.s = text})));
}

/* ---- the other nodes ---- */

/* A CASE or coalesce with those of its arguments that a row can reach. */
static const struct sc_expr *with_reachable(struct sc_opt *o, const struct sc_expr *e, const struct sc_exprs *args) {
    if (args->n == e->n_args || o->error)
        return e;
    if (args->n <= 1)
        return args->n ? args->v[0] : sc_make_null(o, e->type);
    return sc_made_expr(o, e->kind == SC_X_CASE ? sc_expr_case(o->a, e->type, args->v, (uint32_t)args->n)
                                                : sc_expr_call(o->a, e->fn, e->type, args->v, (uint32_t)args->n));
}

static const struct sc_expr *coalesce(struct sc_opt *o, const struct sc_expr *e) {
    struct sc_exprs args = {0};
    for (uint32_t i = 0; i < e->n_args && (!i || is_null(e->args[i - 1]) || e->args[i - 1]->nullable); i++)
        if (!is_null(e->args[i]))
            sc_exprs_add(o, &args, e->args[i]);
    return with_reachable(o, e, &args);
}

static const struct sc_expr *case_when(struct sc_opt *o, const struct sc_expr *e) {
    struct sc_exprs args = {0};
    uint32_t i = 0;
    for (; i + 1 < e->n_args && !sc_opt_is_true(e->args[i]); i += 2)
        if (!sc_opt_is_false(e->args[i]))
            sc_exprs_add_all(o, &args, &(struct sc_exprs){(const struct sc_expr *[]){e->args[i], e->args[i + 1]}, 2});
    if (i < e->n_args)
        sc_exprs_add(o, &args, e->args[i + (i + 1 < e->n_args)]);
    return with_reachable(o, e, &args);
}

static const struct sc_expr *call(struct sc_opt *o, const struct sc_expr *e) {
    const struct sc_expr *x = e->n_args ? e->args[0] : e;
    for (uint32_t i = 0; i < e->n_args; i++)
        if (is_null(e->args[i]) && sc_node_is_strict(e))
            return sc_make_null(o, e->type);
    if (e->fn == SC_F_AND || e->fn == SC_F_OR || e->fn == SC_F_NOT)
        return e->fn == SC_F_NOT ? negation(o, e) : junction(o, e);
    if (e->fn == SC_F_EQ || e->fn == SC_F_NE || e->fn == SC_F_EQ_NULL || sc_fn_mirrored(e->fn) != e->fn)
        return comparison(o, e);
    if (e->fn == SC_F_IS_NULL || e->fn == SC_F_IS_NOT_NULL)
        return x->nullable || !sc_expr_is_safe(x) ? e : sc_make_bool(o, e->fn == SC_F_IS_NOT_NULL);
    if (e->fn == SC_F_FIELD) /* the other fields are not computed, and so cannot fail */
        return sc_expr_is_call(x, SC_F_NAMED_STRUCT) && sc_type_eq(x->args[e->col]->type, e->type) ? x->args[e->col]
                                                                                                   : e;
    return e->fn == SC_F_COALESCE ? coalesce(o, e) : e->fn == SC_F_LIKE ? like(o, e) : e;
}

static const struct sc_expr *simplify(struct sc_opt *o, const struct sc_expr *e, void *unused) {
    bool folds = e->kind == SC_X_CALL || e->kind == SC_X_CAST || e->kind == SC_X_CASE || e->kind == SC_X_IN;
    (void)unused;
    for (uint32_t i = 0; folds && i < e->n_args; i++)
        folds = is_literal(e->args[i]);
    const struct sc_expr *folded = folds && sc_expr_is_deterministic(e) && !sc_opt_calls_python(e) ? fold(o, e) : e;
    if (folded != e)
        return folded;
    if (e->kind == SC_X_IN && (is_null(e->args[0]) || e->n_args == 2))
        return is_null(e->args[0]) ? sc_make_null(o, e->type) : sc_make_test(o, SC_F_EQ, e->args[0], e->args[1]);
    if (e->kind == SC_X_CAST)
        return sc_type_eq(e->type, e->args[0]->type) ? e->args[0] : e;
    return e->kind == SC_X_CALL ? call(o, e) : e->kind == SC_X_CASE ? case_when(o, e) : e;
}

const struct sc_expr *sc_make_simplified(struct sc_opt *o, const struct sc_expr *e) {
    return sc_make_transformed(o, e, simplify, NULL);
}

struct sc_error *sc_opt_simplify(struct sc_opt *o, const struct sc_expr *e, const struct sc_expr **ret) {
    *ret = sc_make_simplified(o, e);
    return sc_opt_take_error(o);
}

/* ---- operators without rows ---- */

static bool is_empty(const struct sc_logical *n) {
    return n->op == SC_L_VALUES && !n->values.n_rows;
}

static bool join_gives_nothing(const struct sc_logical *n) {
    const bool left = is_empty(n->children[0]), right = is_empty(n->children[1]);
    const enum sc_join_type t = n->join.type;
    if (t == SC_JOIN_INNER || t == SC_JOIN_SEMI || t == SC_JOIN_RIGHT_SEMI)
        return left || right || (t != SC_JOIN_RIGHT_SEMI && n->join.condition && sc_opt_is_false(n->join.condition));
    return t == SC_JOIN_RIGHT || t == SC_JOIN_RIGHT_ANTI ? right : left && (t != SC_JOIN_FULL || right);
}

static bool gives_nothing(const struct sc_logical *n) {
    if (n->op == SC_L_JOIN)
        return join_gives_nothing(n);
    if (n->op == SC_L_LIMIT || n->op == SC_L_AGGREGATE)
        return n->op == SC_L_LIMIT ? is_empty(n->children[0]) || !n->limit.limit
                                   : is_empty(n->children[0]) && n->exprs.n_groups;
    bool gives = sc_logical_is(n, SC_L_KEEPS_EMPTY);
    for (uint32_t i = 0; gives && i < n->n_children; i++)
        gives = is_empty(n->children[i]);
    return gives;
}

/* Of a union that has rows. */
static const struct sc_logical *without_empty_inputs(struct sc_opt *o, const struct sc_logical *n) {
    SC_VEC(const struct sc_logical *) inputs = {0};
    struct sc_logical x = *n;
    for (uint32_t i = 0; i < n->n_children; i++)
        if (!is_empty(n->children[i]))
            SC_APPEND(o, &inputs, n->children[i]);
    x.children = inputs.v;
    x.n_children = (uint32_t)inputs.n;
    if (inputs.n != 1 || o->error)
        return inputs.n == n->n_children ? n : sc_make_node(o, &x);
    for (uint32_t i = 0; i < n->n_out; i++)
        if (!sc_type_eq(n->out[i].type, inputs.v[0]->out[i].type)) /* in what may be null inside */
            return n;
    const struct sc_exprs columns = sc_columns_of(o, inputs.v[0]);
    return sc_make_results(o, inputs.v[0], &columns, n);
}

const struct sc_logical *sc_opt_simplify_expressions(struct sc_opt *o, const struct sc_logical *n) {
    n = sc_opt_compares_nulls(n) ? n : sc_make_mapped(o, n, simplify, NULL);
    if (n->op == SC_L_FILTER) {
        const struct sc_exprs conjuncts = sc_predicates_of(o, n);
        for (size_t i = 0; i < conjuncts.n; i++)
            if (sc_opt_is_false(conjuncts.v[i]))
                return sc_made_plan(o, sc_opt_empty(o, n));
        n = sc_make_filter_all(o, n->children[0], &conjuncts);
    }
    if (gives_nothing(n))
        return sc_made_plan(o, sc_opt_empty(o, n));
    return n->op == SC_L_UNION ? without_empty_inputs(o, n) : n;
}
