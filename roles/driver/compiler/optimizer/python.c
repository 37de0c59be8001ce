/* ExtractPythonFunctions: expressions cannot call Python, so each call becomes a column that an operator below
 * computes. As in Spark, it is then computed for every row, also inside a CASE branch that the row does not take;
 * a Java or Scala function is not (guards.h). */
#include "roles/common/expr/parameters.h"
#include "roles/driver/compiler/python.h"

#include "guards.h"
#include "java.h"

enum { PICKLED_ROWS = 100, ARROW_ROWS }; /* families, numbered as PySpark's PythonEvalType */

/* The calls that one operator will compute over `input`. */
struct extraction {
    struct sc_opt *o;
    const struct sc_logical *input;
    struct sc_ids available; /* its columns */
    struct sc_exprs calls;
    SC_VEC(struct sc_attr) attrs;
    bool is_of_join;        /* whose conditions may be computed in any order */
    bool is_closed;         /* it takes no more calls */
    struct sc_error *error; /* why `replace` returned NULL */
};

static bool is_python(const struct sc_expr *e) {
    return e->kind == SC_X_CALL && e->fn == SC_F_PYTHON;
}

static bool stop_at_python(const struct sc_expr *e, void *ctx) {
    *(const struct sc_expr **)ctx = is_python(e) ? e : NULL;
    return !is_python(e);
}

/* An innermost call, or NULL. */
static const struct sc_expr *find_python(const struct sc_expr *e) {
    const struct sc_expr *found = NULL;
    sc_expr_walk(e, stop_at_python, &found);
    return found;
}

bool sc_opt_calls_python(const struct sc_expr *e) {
    return find_python(e) != NULL;
}

static struct sc_error *in_lambda(const struct sc_expr *call) {
    const char *name = SC_F("`" SC_STR_FMT "`", SC_STR_ARG(call->name));
    if (!sc_is_java_record(call->args[0]->value->s))
        return SC_ERR(PYTHON_IN_LAMBDA, {"funcName", name});
    return SC_ERR(
        UNSUPPORTED_FEATURE,
        {"feature", SC_F("the Java or Scala function %.60s in a lambda, other than that of transform, filter, "
                         "exists or forall over a deterministic array; pass it the whole array or map",
                         name)});
}

static struct sc_error *can_take(struct extraction *x, const struct sc_expr *call, bool *ret) {
    struct sc_ids columns = {0};
    *ret = false;
    if (x->is_closed || find_python(call) != call)
        return NULL;
    if (sc_expr_has_free_parameter(call, UINT32_MAX))
        return in_lambda(call);
    SC_TRY(sc_opt_refs(x->o, call, &columns, NULL));
    bool may_share = !x->calls.n || (call->col > SC_PYTHON_OF_LISTS && call->col == x->calls.v[0]->col);
    *ret = may_share && sc_ids_within(&columns, &x->available);
    return NULL;
}

/* A call whose guard needs the result of another one waits for a later operator. */
static const struct sc_expr *replace(void *ctx, const struct sc_expr *e, const struct sc_expr *guarded) {
    struct extraction *x = ctx;
    struct sc_arena *a = x->o->a;
    bool takes;
    for (size_t i = 0; i < x->calls.n; i++)
        if (sc_expr_same_value(x->calls.v[i], e) || sc_expr_same_value(x->calls.v[i], guarded))
            return sc_opt_attr(a, &x->attrs.v[i]);
    x->error = can_take(x, guarded, &takes);
    if (x->error || !takes)
        return x->error ? NULL : e;
    const struct sc_attr attr = {.id = x->o->next_id++, .name = e->name, .type = e->type, .nullable = true};
    return sc_vec_push(a, &x->calls, guarded) && sc_vec_push(a, &x->attrs, attr) ? sc_opt_attr(a, &attr) : NULL;
}

static struct sc_error *replace_in(struct sc_opt *o, const struct sc_expr *e, void *ctx, const struct sc_expr **ret) {
    struct extraction *x = ctx;
    *ret = sc_opt_map_calls(o->a, e, x->is_of_join, replace, x);
    return x->error || *ret ? x->error : sc_error_no_memory();
}

static struct sc_error *make_operator(const struct extraction *x, const struct sc_logical **ret) {
    const struct sc_logical *in = x->input;
    struct sc_logical *n = SC_NEW(x->o->a, struct sc_logical);
    SC_TRY_ALLOC(*ret = n);
    *n = (struct sc_logical){.op = SC_L_PYTHON_EVAL, .n_out = in->n_out + (uint32_t)x->calls.n, .n_children = 1};
    SC_TRY_ALLOC(n->out = SC_NEW_N(x->o->a, struct sc_attr, n->n_out));
    SC_TRY_ALLOC(n->children = SC_NEW(x->o->a, const struct sc_logical *));
    for (uint32_t i = 0; i < n->n_out; i++)
        n->out[i] = i < in->n_out ? in->out[i] : x->attrs.v[i - in->n_out];
    n->children[0] = in;
    n->python_eval.calls = x->calls.v;
    n->python_eval.n = (uint32_t)x->calls.n;
    return NULL;
}

/* Moves the calls that need only one child's columns below *n: innermost first, an operator for each family. */
static struct sc_error *extract_over(struct sc_opt *o, uint32_t child, const struct sc_logical **n) {
    for (;;) {
        const struct sc_logical *children[] = {(*n)->children[0], (*n)->children[(*n)->n_children - 1]};
        struct extraction x = {.o = o, .input = children[child], .is_of_join = (*n)->op == SC_L_JOIN};
        if (!sc_ids_add_out(o->a, &x.available, x.input))
            return sc_error_no_memory();
        SC_TRY(sc_opt_map_exprs(o, *n, replace_in, &x, n));
        if (!x.calls.n)
            return NULL;
        SC_TRY(make_operator(&x, &children[child]));
        SC_TRY_ALLOC(*n = sc_opt_with_children(o, *n, children));
    }
}

/* Each function gets only the rows that earlier conditions leave, and later ones that cannot fail. Conditions that
 * share a call read its column, so it is made once. */
static struct sc_error *filter(struct sc_opt *o, const struct sc_logical *input, const struct sc_exprs *preds,
                               const struct sc_logical **ret) {
    struct sc_exprs all = {0}, early = {0}, late = {0};
    bool may_overtake = true;
    for (size_t i = 0; i < preds->n; i++)
        SC_TRY_ALLOC(sc_opt_split(o->a, preds->v[i], &all) ? o : NULL);
    for (size_t i = 0; i < all.n; i++) {
        bool is_late = find_python(all.v[i]) || (late.n && !(may_overtake && sc_expr_is_safe(all.v[i])));
        may_overtake &= sc_expr_is_deterministic(all.v[i]);
        SC_TRY_ALLOC(sc_vec_push(o->a, is_late ? &late : &early, all.v[i]));
    }
    SC_TRY_ALLOC(*ret = sc_opt_filter(o, input, early.v, early.n));
    if (!late.n)
        return NULL;
    struct extraction x = {.o = o, .input = *ret};
    if (!sc_ids_add_out(o->a, &x.available, x.input))
        return sc_error_no_memory();
    for (size_t i = 0; i < late.n; i++) {
        SC_TRY(replace_in(o, late.v[i], &x, &late.v[i]));
        x.is_closed = true;
    }
    if (!x.calls.n)
        return SC_ERR(INTERNAL_ERROR, {"message", "A Python function refers to a column that its filter lacks."});
    SC_TRY(make_operator(&x, &input));
    return filter(o, input, &late, ret);
}

static struct sc_error *join(struct sc_opt *o, const struct sc_logical **n) {
    static const char *const names[SC_JOIN_TYPE_COUNT] = {[SC_JOIN_LEFT] = "LEFT OUTER",
                                                          [SC_JOIN_RIGHT] = "RIGHT OUTER",
                                                          [SC_JOIN_FULL] = "FULL OUTER",
                                                          [SC_JOIN_SEMI] = "LEFT SEMI",
                                                          [SC_JOIN_ANTI] = "LEFT ANTI"};
    struct sc_exprs all = {0}, parts[2] = {{0}};
    SC_TRY(extract_over(o, 0, n));
    SC_TRY(extract_over(o, 1, n));
    const struct sc_logical *j = *n;
    if (!find_python(j->join.condition))
        return NULL;
    if (j->join.type != SC_JOIN_INNER)
        return SC_ERR(PYTHON_IN_JOIN, {"joinType", names[j->join.type] ? names[j->join.type] : "subquery's"});
    if (!sc_opt_split(o->a, j->join.condition, &all))
        return sc_error_no_memory();
    for (size_t i = 0; i < all.n; i++)
        SC_TRY_ALLOC(sc_vec_push(o->a, &parts[find_python(all.v[i]) != NULL], all.v[i]));
    const struct sc_expr *rest = NULL;
    if (parts[0].n)
        SC_TRY_ALLOC(rest = sc_opt_join_bool(o->a, SC_F_AND, parts[0].v, parts[0].n));
    SC_TRY_ALLOC(j = sc_opt_join(o, SC_JOIN_INNER, j->children[0], j->children[1], rest));
    return filter(o, j, &parts[1], n);
}

/* As in Spark, a function whose only argument is a call of its own kind gets that call's result unconverted. */
static const struct sc_expr *chain(struct sc_arena *a, const struct sc_expr *e, void *unused) {
    (void)unused;
    if (!is_python(e) || e->n_args != 2 || !is_python(e->args[1]) || e->args[1]->col != e->col || e->args[1]->distinct)
        return e;
    const struct sc_expr *inner = e->args[1];
    struct sc_str outer = e->args[0]->value->s, rest = outer, keyword = {0};
    if ((e->col != PICKLED_ROWS && e->col != ARROW_ROWS) || !sc_record_find(&rest, "keyword", &keyword) || keyword.n)
        return e;
    struct sc_value record = *inner->args[0]->value;
    struct sc_expr *both = SC_NEW(a, struct sc_expr);
    const struct sc_expr **args = SC_NEW_N(a, const struct sc_expr *, inner->n_args);
    const char *name = sc_arena_printf(a, SC_STR_FMT "(" SC_STR_FMT ")", SC_STR_ARG(e->name), SC_STR_ARG(inner->name));
    struct sc_error *error = sc_record_append(a, &record.s, "then", outer);
    sc_error_free(error);
    if (error || !both || !args || !name)
        return NULL;
    for (uint32_t i = 1; i < inner->n_args; i++)
        args[i] = inner->args[i];
    args[0] = sc_expr_literal(a, inner->args[0]->type, record);
    *both = *e;
    both->name = sc_str_c(name);
    both->args = args;
    both->n_args = inner->n_args;
    return args[0] ? both : NULL;
}

static struct sc_error *chain_in(struct sc_opt *o, const struct sc_expr *e, void *unused, const struct sc_expr **ret) {
    SC_TRY_ALLOC(*ret = sc_expr_map(o->a, e, chain, unused));
    return NULL;
}

static struct sc_error *extract(struct sc_opt *o, const struct sc_logical *n, void *ctx,
                                const struct sc_logical **ret) {
    (void)ctx;
    *ret = n;
    if (!sc_logical_any_expr(n, sc_opt_calls_python))
        return NULL;
    SC_TRY(sc_opt_map_exprs(o, n, chain_in, NULL, ret));
    SC_TRY(sc_opt_map_exprs(o, *ret, sc_opt_lift_java_calls, NULL, ret));
    n = *ret;
    if (n->op == SC_L_FILTER)
        SC_TRY(filter(o, n->children[0], &(struct sc_exprs){n->filter.preds, n->filter.n_preds, 0}, ret));
    else
        SC_TRY(n->op == SC_L_JOIN ? join(o, ret) : extract_over(o, 0, ret));
    SC_TRY_ALLOC(*ret = sc_opt_shape(o, *ret, n));
    return NULL;
}

struct sc_error *sc_opt_extract_python(struct sc_opt *o, const struct sc_logical *in, const struct sc_logical **ret) {
    SC_TRY(sc_opt_map_plan(o, in, sc_opt_combine_java_rows, NULL, &in));
    return sc_opt_map_plan(o, in, extract, NULL, ret);
}
