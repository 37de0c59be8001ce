/* SimplifyExpressions: constants folded, three-valued logic shortened, comparisons brought to the forms that scans, statistics
 * and the other rules know: column on the left, literal on the right. What would raise an error stays and raises it when a
 * row gets there. */
#include "optimizer.h"

#define TWINS_MAX 256u

struct simplify {
    struct sc_opt *o;
    struct sc_error *err; /* out of memory inside folding */
};

static bool is_literal(const struct sc_expr *e) { return e->kind == SC_X_LITERAL; }
static bool is_null(const struct sc_expr *e) { return e->kind == SC_X_LITERAL && e->value->null; }

static const struct sc_expr *call2(struct sc_arena *a, enum sc_fn fn, const struct sc_expr *l, const struct sc_expr *r) {
    return sc_expr_call2(a, fn, sc_type_of(SC_T_BOOLEAN), l, r);
}

/* The literal that e comes to, or e itself when it has none or raises an error. */
static const struct sc_expr *fold(struct simplify *s, const struct sc_expr *e) {
    const struct sc_eval_env env = {.time_zone = s->o->env ? s->o->env->time_zone : NULL};
    const struct sc_expr *x = e;
    struct sc_error *err = sc_expr_fold(s->o->a, e, &env, &x);
    if (!err) return x;
    if (err->cls == SC_E_OUT_OF_MEMORY) {
        s->err = err;
        return NULL;
    }
    sc_error_free(err); /* raised again where a row reaches the expression */
    return e;
}

static bool all_literal(const struct sc_expr *e) {
    for (uint32_t i = 0; i < e->n_args; i++)
        if (!is_literal(e->args[i])) return false;
    return true;
}

/* ---- AND, OR, NOT ---- */

/* x = 1 OR x IN (2, 3) is x IN (1, 2, 3). */
static bool one_of(const struct sc_expr *e) {
    if (e->kind == SC_X_IN) return true;
    if (e->kind != SC_X_CALL || e->fn != SC_F_EQ) return false;
    const struct sc_type *t = e->args[0]->type;
    /* = compares decimals of any two scales, but IN requires one type. */
    if (t->id == SC_T_DECIMAL && !sc_type_eq(t, e->args[1]->type)) return false;
    return t->id < SC_T_ARRAY && is_literal(e->args[1]) && !is_literal(e->args[0]);
}

/* Looking for a twin costs the square of a list's length, and programs write long ones. */
static bool has_twin(const struct sc_exprs *l, const struct sc_expr *e) { return l->n <= TWINS_MAX && sc_opt_contains(l, e); }

/* The branch at `first` together with all later ones about the same value, which become NULL in the list. */
static const struct sc_expr *merge_in(struct sc_arena *a, struct sc_exprs *all, size_t first) {
    const struct sc_expr *x = all->v[first];
    struct sc_exprs args = {0};
    size_t last = first;
    if (!sc_vec_push(a, &args, x->args[0])) return NULL;
    for (size_t k = first; k < all->n; k++) {
        const struct sc_expr *y = all->v[k];
        if (!y || !one_of(y) || !sc_expr_eq(y->args[0], x->args[0])) continue;
        for (uint32_t i = 1; i < y->n_args; i++)
            if (!has_twin(&args, y->args[i]) && !sc_vec_push(a, &args, y->args[i])) return NULL;
        all->v[last = k] = NULL;
    }
    return last == first || args.n == 2 ? x : sc_expr_in(a, args.v, (uint32_t)args.n);
}

static const struct sc_expr *and_or(struct sc_arena *a, const struct sc_expr *e) {
    bool is_and = e->fn == SC_F_AND;
    struct sc_exprs all = {0}, keep = {0};
    if (!(is_and ? sc_opt_split(a, e, &all) : sc_opt_split_or(a, e, &all))) return NULL;
    for (size_t i = 0; i < all.n; i++) {
        const struct sc_expr *x = all.v[i];
        if (!x) continue;
        if (is_literal(x) && !x->value->null) {
            if ((x->value->i != 0) == is_and) continue;
            return x;
        }
        if (sc_expr_is_deterministic(x) && !sc_opt_has_subquery(x) && has_twin(&keep, x)) continue;
        if (!is_and && one_of(x) && sc_expr_is_safe(x->args[0])) x = merge_in(a, &all, i);
        if (!x || !sc_vec_push(a, &keep, x)) return NULL;
    }
    if (keep.n == e->n_args && all.n == keep.n && memcmp(keep.v, e->args, keep.n * sizeof *keep.v) == 0) return e;
    return sc_opt_join_bool(a, e->fn, keep.v, keep.n);
}

static int negated(uint16_t fn) {
    switch (fn) {
    case SC_F_EQ: return SC_F_NE;
    case SC_F_NE: return SC_F_EQ;
    case SC_F_LT: return SC_F_GE;
    case SC_F_GE: return SC_F_LT;
    case SC_F_GT: return SC_F_LE;
    case SC_F_LE: return SC_F_GT;
    case SC_F_IS_NULL: return SC_F_IS_NOT_NULL;
    case SC_F_IS_NOT_NULL: return SC_F_IS_NULL;
    default: return -1;
    }
}

static const struct sc_expr *not(struct sc_arena *a, const struct sc_expr *e) {
    const struct sc_expr *x = e->args[0];
    if (x->kind != SC_X_CALL) return e;
    if (x->fn == SC_F_NOT) return x->args[0];
    if (negated(x->fn) >= 0) return sc_expr_call(a, (enum sc_fn)negated(x->fn), x->type, x->args, x->n_args);
    if (x->fn != SC_F_AND && x->fn != SC_F_OR) return e;
    const struct sc_expr *first = x->args[0]; /* an OR of equal tuples stays whole, to become one look-up (eval/compile_shared.c) */
    if (x->fn == SC_F_OR && first->kind == SC_X_CALL && first->fn == SC_F_EQ && first->args[0]->type->n_fields && is_literal(first->args[1])) return e;
    const struct sc_expr **args = SC_NEW_N(a, const struct sc_expr *, x->n_args);
    if (!args) return NULL;
    for (uint32_t i = 0; i < x->n_args; i++) {
        const struct sc_expr *n = sc_expr_call(a, SC_F_NOT, x->type, &x->args[i], 1);
        if (!n || !(args[i] = not(a, n))) return NULL;
    }
    return sc_opt_join_bool(a, x->fn == SC_F_AND ? SC_F_OR : SC_F_AND, args, x->n_args);
}

/* ---- comparisons ---- */

bool sc_opt_widens(const struct sc_type *from, const struct sc_type *to) {
    static const uint8_t digits[] = {[SC_T_BYTE] = 3, [SC_T_SHORT] = 5, [SC_T_INT] = 10, [SC_T_LONG] = 19};
    if (sc_type_is_integral(from)) {
        if (sc_type_is_integral(to)) return to->id >= from->id;
        if (to->id == SC_T_DECIMAL) return to->precision - to->scale >= digits[from->id];
        return to->id == SC_T_DOUBLE && from->id <= SC_T_INT;
    }
    if (from->id == SC_T_FLOAT) return to->id == SC_T_DOUBLE;
    return from->id == SC_T_DECIMAL && to->id == SC_T_DECIMAL && to->scale >= from->scale &&
           to->precision - to->scale >= from->precision - from->scale;
}

/* cast(x as wide) < literal is x < the literal in x's own type, when it has it there. */
static const struct sc_expr *unwrap_cast(struct simplify *s, const struct sc_expr *e) {
    struct sc_arena *a = s->o->a;
    const struct sc_expr *cast = e->args[0], *lit = e->args[1];
    if (cast->kind != SC_X_CAST || !is_literal(lit) || is_null(lit) || !sc_opt_widens(cast->args[0]->type, cast->type)) return e;
    if (cast->zone) return e;
    const struct sc_expr *narrow = sc_expr_cast(a, lit, cast->args[0]->type, SC_TRY);
    if (!narrow || !(narrow = fold(s, narrow))) return NULL;
    if (!is_literal(narrow) || is_null(narrow)) return e;
    const struct sc_expr *back = sc_expr_cast(a, narrow, lit->type, SC_TRY), *same = back ? call2(a, SC_F_EQ, back, lit) : NULL;
    if (!same || !(same = fold(s, same))) return NULL;
    return sc_opt_is_true(same) ? call2(a, e->fn, cast->args[0], narrow) : e;
}

static const struct sc_expr *compare(struct simplify *s, const struct sc_expr *e) {
    struct sc_arena *a = s->o->a;
    const struct sc_expr *l = e->args[0], *r = e->args[1];
    if (is_literal(l) && !is_literal(r)) {
        e = call2(a, sc_fn_mirrored(e->fn), r, l);
        if (!e) return NULL;
        l = e->args[0], r = e->args[1];
    }
    if (e->fn == SC_F_EQ_NULL) {
        if (is_null(r)) return sc_expr_call(a, SC_F_IS_NULL, e->type, &l, 1);
        if (!l->nullable && !r->nullable) return call2(a, SC_F_EQ, l, r);
    }
    if (!l->nullable && sc_expr_is_safe(l) && sc_expr_eq(l, r))
        return sc_expr_bool(a, e->fn == SC_F_EQ || e->fn == SC_F_EQ_NULL || e->fn == SC_F_LE || e->fn == SC_F_GE);
    return unwrap_cast(s, e);
}

/* LIKE without _ and escapes is equality or one of the three searches. */
static const struct sc_expr *like(struct sc_arena *a, const struct sc_expr *e) {
    if (!is_literal(e->args[1]) || is_null(e->args[1]) || e->args[0]->type->collation) return e;
    char escape = '\\';
    if (e->n_args == 3) {
        if (!is_literal(e->args[2]) || is_null(e->args[2]) || e->args[2]->value->s.n != 1) return e;
        escape = e->args[2]->value->s.p[0];
    }
    struct sc_str p = e->args[1]->value->s;
    if (p.n == 0 || memchr(p.p, '_', p.n) || memchr(p.p, escape, p.n)) return e;
    bool front = p.p[0] == '%', back = p.n > 1 && p.p[p.n - 1] == '%';
    struct sc_str text = sc_str_sub(p, front, p.n - back);
    if (text.n == 0 || memchr(text.p, '%', text.n)) return e;
    const struct sc_expr *lit = sc_expr_literal(a, e->args[1]->type, (struct sc_value){.s = text});
    if (!lit) return NULL;
    return call2(a, front && back ? SC_F_CONTAINS : front ? SC_F_ENDS_WITH : back ? SC_F_STARTS_WITH : SC_F_EQ, e->args[0], lit);
}

/* ---- the other nodes ---- */

static const struct sc_expr *coalesce(struct sc_arena *a, const struct sc_expr *e) {
    struct sc_exprs keep = {0};
    for (uint32_t i = 0; i < e->n_args; i++) {
        if (is_null(e->args[i])) continue;
        if (!sc_vec_push(a, &keep, e->args[i])) return NULL;
        if (!e->args[i]->nullable) break;
    }
    if (keep.n == e->n_args) return e;
    return keep.n == 0 ? sc_opt_null(a, e->type) : keep.n == 1 ? keep.v[0] : sc_expr_call(a, SC_F_COALESCE, e->type, keep.v, (uint32_t)keep.n);
}

static const struct sc_expr *simplify_case(struct sc_arena *a, const struct sc_expr *e) {
    struct sc_exprs keep = {0};
    bool done = false;
    for (uint32_t i = 0; i + 1 < e->n_args && !done; i += 2) {
        if (sc_opt_is_false(e->args[i])) continue;
        done = sc_opt_is_true(e->args[i]);
        if (!done && !sc_vec_push(a, &keep, e->args[i])) return NULL;
        if (!sc_vec_push(a, &keep, e->args[i + 1])) return NULL;
    }
    if (!done && e->n_args % 2 && !sc_vec_push(a, &keep, e->args[e->n_args - 1])) return NULL;
    if (keep.n == e->n_args) return e;
    return keep.n == 0 ? sc_opt_null(a, e->type) : keep.n == 1 ? keep.v[0] : sc_expr_case(a, e->type, keep.v, (uint32_t)keep.n);
}

/* The other fields are not computed, and so cannot fail. */
static const struct sc_expr *field(const struct sc_expr *e) {
    const struct sc_expr *of = e->args[0];
    return of->kind == SC_X_CALL && of->fn == SC_F_NAMED_STRUCT && sc_type_eq(of->args[e->col]->type, e->type) ? of->args[e->col] : e;
}

static const struct sc_expr *call(struct simplify *s, const struct sc_expr *e) {
    struct sc_arena *a = s->o->a;
    if (sc_node_is_strict(e))
        for (uint32_t i = 0; i < e->n_args; i++)
            if (is_null(e->args[i])) return sc_opt_null(a, e->type);
    switch (e->fn) {
    case SC_F_AND:
    case SC_F_OR: return and_or(a, e);
    case SC_F_NOT: return not(a, e);
    case SC_F_EQ:
    case SC_F_NE:
    case SC_F_LT:
    case SC_F_LE:
    case SC_F_GT:
    case SC_F_GE:
    case SC_F_EQ_NULL: return compare(s, e);
    case SC_F_IS_NULL:
    case SC_F_IS_NOT_NULL: return e->args[0]->nullable || !sc_expr_is_safe(e->args[0]) ? e : sc_expr_bool(a, e->fn == SC_F_IS_NOT_NULL);
    case SC_F_COALESCE: return coalesce(a, e);
    case SC_F_FIELD: return field(e);
    case SC_F_LIKE: return like(a, e);
    default: return e;
    }
}

static const struct sc_expr *simplify(struct sc_arena *a, const struct sc_expr *e, void *ctx) {
    struct simplify *s = ctx;
    if (s->err) return NULL;
    bool folds = (e->kind == SC_X_CALL || e->kind == SC_X_CAST || e->kind == SC_X_CASE || e->kind == SC_X_IN) && sc_expr_is_deterministic(e);
    if (folds && all_literal(e) && !sc_opt_calls_python(e)) {
        const struct sc_expr *x = fold(s, e);
        if (x != e) return x;
    }
    switch (e->kind) {
    case SC_X_CALL: return call(s, e);
    case SC_X_CAST: return sc_type_eq(e->type, e->args[0]->type) ? e->args[0] : e;
    case SC_X_CASE: return simplify_case(a, e);
    case SC_X_IN: return is_null(e->args[0]) ? sc_opt_null(a, e->type) : e->n_args == 2 ? call2(a, SC_F_EQ, e->args[0], e->args[1]) : e;
    default: return e;
    }
}

struct sc_error *sc_opt_simplify(struct sc_opt *o, const struct sc_expr *e, const struct sc_expr **ret) {
    struct simplify s = {o, NULL};
    const struct sc_expr *x = sc_expr_map(o->a, e, simplify, &s);
    if (s.err) return s.err;
    SC_TRY_ALLOC(x);
    *ret = x;
    return NULL;
}

/* ---- the rule ---- */

static struct sc_error *simplify_expr(struct sc_opt *o, const struct sc_expr *e, void *ctx, const struct sc_expr **ret) {
    (void)ctx;
    return sc_opt_simplify(o, e, ret);
}

/* A filter that drops everything or nothing. */
static struct sc_error *simplify_filter(struct sc_opt *o, const struct sc_logical *n, const struct sc_logical **ret) {
    struct sc_exprs preds = {0};
    for (uint32_t i = 0; i < n->filter.n_preds; i++) SC_TRY_ALLOC(sc_opt_split(o->a, n->filter.preds[i], &preds) ? n : NULL);
    for (size_t i = 0; i < preds.n; i++) {
        if (!sc_opt_is_false(preds.v[i])) continue;
        *ret = sc_opt_empty(o, n);
        SC_TRY_ALLOC(*ret);
        return NULL;
    }
    *ret = sc_opt_filter(o, n->children[0], preds.v, preds.n);
    SC_TRY_ALLOC(*ret);
    return NULL;
}

static bool is_empty(const struct sc_logical *n) { return n->op == SC_L_VALUES && n->values.n_rows == 0; }

/* What is known to give no rows is replaced by nothing at all. */
static bool gives_nothing(const struct sc_logical *n) {
    switch (n->op) {
    case SC_L_LIMIT: return is_empty(n->children[0]) || n->limit.limit == 0;
    case SC_L_AGGREGATE: return n->exprs.n_groups > 0 && is_empty(n->children[0]);
    case SC_L_JOIN:
        switch (n->join.type) {
        case SC_JOIN_INNER:
        case SC_JOIN_SEMI:
        case SC_JOIN_RIGHT_SEMI: return is_empty(n->children[0]) || is_empty(n->children[1]);
        case SC_JOIN_RIGHT:
        case SC_JOIN_RIGHT_ANTI: return is_empty(n->children[1]);
        case SC_JOIN_FULL: return is_empty(n->children[0]) && is_empty(n->children[1]);
        default: return is_empty(n->children[0]);
        }
    default:
        for (uint32_t i = 0; i < n->n_children; i++)
            if (!is_empty(n->children[i])) return false;
        return sc_logical_is(n, SC_L_KEEPS_EMPTY);
    }
}

/* Of a union that has rows. */
static struct sc_error *drop_empty_inputs(struct sc_opt *o, const struct sc_logical *n, const struct sc_logical **ret) {
    struct sc_logical *x = SC_NEW(o->a, struct sc_logical);
    SC_TRY_ALLOC(*ret = x);
    *x = *n;
    x->n_children = 0;
    SC_TRY_ALLOC(x->children = SC_NEW_N(o->a, const struct sc_logical *, n->n_children));
    for (uint32_t i = 0; i < n->n_children; i++)
        if (!is_empty(n->children[i]))
            x->children[x->n_children++] = n->children[i];
    if (x->n_children > 1)
        return NULL;
    const struct sc_expr **columns = SC_NEW_N(o->a, const struct sc_expr *, n->n_out);
    SC_TRY_ALLOC(columns);
    for (uint32_t i = 0; i < n->n_out; i++) {
        if (!sc_type_eq(n->out[i].type, x->children[0]->out[i].type)) { /* in what may be null inside */
            *ret = n;
            return NULL;
        }
        SC_TRY_ALLOC(columns[i] = sc_opt_attr(o->a, &x->children[0]->out[i]));
    }
    SC_TRY_ALLOC(*ret = sc_opt_project(o, x->children[0], columns, n->out, n->n_out));
    return NULL;
}

static struct sc_error *simplify_node(struct sc_opt *o, const struct sc_logical *n, void *ctx, const struct sc_logical **ret) {
    /* The comparison of a null-aware join is no condition: it must stay one, also with a null. */
    bool compares = n->op == SC_L_JOIN && (n->join.null_aware || n->join.type == SC_JOIN_ANTI_NULL);
    if (!compares) SC_TRY(sc_opt_map_exprs(o, n, simplify_expr, ctx, &n));
    if (n->op == SC_L_FILTER) SC_TRY(simplify_filter(o, n, &n));
    if (n->op == SC_L_JOIN && (n->join.type == SC_JOIN_INNER || n->join.type == SC_JOIN_SEMI) && n->join.condition && sc_opt_is_false(n->join.condition))
        SC_TRY_ALLOC(n = sc_opt_empty(o, n));
    if (gives_nothing(n)) SC_TRY_ALLOC(n = sc_opt_empty(o, n));
    *ret = n;
    return n->op == SC_L_UNION ? drop_empty_inputs(o, n, ret) : NULL;
}

struct sc_error *sc_opt_simplify_expressions(struct sc_opt *o, const struct sc_logical *in, const struct sc_logical **ret) {
    return sc_opt_map_plan(o, in, simplify_node, NULL, ret);
}
