/* ExtractPythonFunctions: expressions cannot call Python, so each call becomes a column that an operator below
 * computes. As in Spark, it is then computed for every row, also inside a CASE branch that the row does not take;
 * a Java or Scala function is not (guards.h).
 *
 *   SELECT f(x) + 1 FROM t
 *
 *   Project f(x) + 1   ->   Project r + 1 over PythonEval f(x) AS r */
#include "roles/common/expr/parameters.h"
#include "roles/driver/compiler/python.h"

#include "guards.h"
#include "java.h"

enum { PICKLED_ROWS = 100, ARROW_ROWS }; /* families, numbered as PySpark's PythonEvalType */

struct extraction {          /* the calls that one operator will compute */
    struct sc_ids available; /* the columns of its input */
    struct sc_column_list calls;
    bool is_of_join; /* whose conditions may be computed in any order */
    bool is_closed;  /* it takes no more calls */
};

static bool is_python(const struct sc_expr *e) {
    return sc_expr_is_call(e, SC_F_PYTHON);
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

/* A call whose guard needs the result of another one waits for a later operator. */
static const struct sc_expr *replace(struct sc_opt *o, const struct sc_expr *e, const struct sc_expr *guarded,
                                     void *extraction) {
    struct extraction *x = extraction;
    const struct sc_exprs *calls = &x->calls.exprs;
    for (size_t i = 0; i < calls->n; i++)
        if (sc_expr_same_value(calls->v[i], e) || sc_expr_same_value(calls->v[i], guarded))
            return sc_make_column(o, &x->calls.out.v[i]);
    if (x->is_closed || find_python(guarded) != guarded)
        return e;
    if (sc_expr_has_free_parameter(guarded, UINT32_MAX))
        sc_opt_note(o, in_lambda(guarded));
    const bool may_share = !calls->n || (guarded->col > SC_PYTHON_OF_LISTS && guarded->col == calls->v[0]->col);
    if (!may_share || !sc_reads_only(o, guarded, &x->available))
        return e;
    return sc_list_put(o, &x->calls, guarded, (struct sc_attr){o->next_id++, e->name, e->type, true});
}

static const struct sc_expr *replace_in(struct sc_opt *o, const struct sc_expr *e, void *extraction) {
    return sc_opt_map_calls(o, e, ((struct extraction *)extraction)->is_of_join, replace, extraction);
}

/* Its output is that of a window with these functions. */
static const struct sc_logical *make_operator(struct sc_opt *o, const struct sc_logical *input,
                                              const struct sc_column_list *calls) {
    const struct sc_logical *like = sc_make_window(o, input, calls);
    return sc_make_node(o, &(struct sc_logical){SC_L_PYTHON_EVAL, like->n_out, like->out, 1, like->children,
                                                .python_eval = {calls->exprs.v, (uint32_t)calls->exprs.n}});
}

/* Moves the calls that need only one child's columns below n: innermost first, an operator for each family. */
static const struct sc_logical *extract_over(struct sc_opt *o, const struct sc_logical *n, uint32_t child) {
    while (!o->error) {
        const struct sc_logical *input = n->children[child];
        struct extraction x = {sc_output_ids(o, input), .is_of_join = n->op == SC_L_JOIN};
        n = sc_make_with_exprs(o, n, replace_in, &x);
        if (!x.calls.out.n)
            break;
        n = sc_make_with_child(o, n, child, make_operator(o, input, &x.calls));
    }
    return n;
}

/* Each function gets only the rows that earlier conditions leave, and later ones that cannot fail. Conditions that
 * share a call read its column, so it is made once. */
static const struct sc_logical *filter(struct sc_opt *o, const struct sc_logical *input, struct sc_exprs conjuncts) {
    struct sc_exprs early = {0}, late = {0};
    bool may_overtake = true;
    for (size_t i = 0; i < conjuncts.n; i++) {
        const struct sc_expr *e = conjuncts.v[i];
        sc_exprs_add(o, find_python(e) || (late.n && !(may_overtake && sc_expr_is_safe(e))) ? &late : &early, e);
        may_overtake &= sc_expr_is_deterministic(e);
    }
    input = sc_make_filter_all(o, input, &early);
    struct extraction x = {sc_output_ids(o, input)};
    for (size_t i = 0; i < late.n; i++) {
        late.v[i] = replace_in(o, late.v[i], &x);
        x.is_closed = true;
    }
    if (late.n && !x.calls.out.n)
        sc_opt_note(o,
                    SC_ERR(INTERNAL_ERROR, {"message", "A Python function refers to a column that its filter lacks."}));
    return late.n && !o->error ? filter(o, make_operator(o, input, &x.calls), late) : input;
}

static const struct sc_logical *join(struct sc_opt *o, const struct sc_logical *n) {
    static const char *const names[SC_JOIN_TYPE_COUNT] = {[SC_JOIN_LEFT] = "LEFT OUTER",
                                                          [SC_JOIN_RIGHT] = "RIGHT OUTER",
                                                          [SC_JOIN_FULL] = "FULL OUTER",
                                                          [SC_JOIN_SEMI] = "LEFT SEMI",
                                                          [SC_JOIN_ANTI] = "LEFT ANTI"};
    n = extract_over(o, extract_over(o, n, 0), 1);
    if (o->error || !find_python(n->join.condition))
        return n;
    if (n->join.type != SC_JOIN_INNER)
        sc_opt_note(o, SC_ERR(PYTHON_IN_JOIN, {"joinType", names[n->join.type] ? names[n->join.type] : "subquery's"}));
    const struct sc_exprs all = sc_conjuncts_of(o, n->join.condition);
    struct sc_exprs parts[2] = {{0}};
    for (size_t i = 0; i < all.n; i++)
        sc_exprs_add(o, &parts[find_python(all.v[i]) != NULL], all.v[i]);
    return filter(o, sc_make_rejoined(o, n, n->children, sc_make_condition(o, &parts[0])), parts[1]);
}

/* As in Spark, a function whose only argument is a call of its own kind gets that call's result unconverted. */
static const struct sc_expr *chain(struct sc_opt *o, const struct sc_expr *e, void *unused) {
    (void)unused;
    if (!is_python(e) || e->n_args != 2 || !is_python(e->args[1]) || e->args[1]->col != e->col || e->args[1]->distinct)
        return e;
    const struct sc_expr *inner = e->args[1];
    struct sc_str outer = e->args[0]->value->s, rest = outer, keyword = {0};
    if ((e->col != PICKLED_ROWS && e->col != ARROW_ROWS) || !sc_record_find(&rest, "keyword", &keyword) || keyword.n)
        return e;
    const char *name =
        sc_arena_printf(o->a, SC_STR_FMT "(" SC_STR_FMT ")", SC_STR_ARG(e->name), SC_STR_ARG(inner->name));
    const struct sc_expr *chained = sc_make_with_argument(o, inner, 0, sc_opt_record_with(o, inner, "then", outer));
    struct sc_expr both = *e;
    both.name = sc_opt_has_memory(o, name) && name ? sc_str_c(name) : e->name;
    both.args = chained->args;
    both.n_args = chained->n_args;
    return sc_make_expr(o, &both);
}

static const struct sc_logical *extract(struct sc_opt *o, const struct sc_logical *n) {
    if (!sc_logical_any_expr(n, sc_opt_calls_python))
        return n;
    const struct sc_logical *x = sc_make_mapped(o, sc_make_mapped(o, n, chain, NULL), sc_opt_lift_java_calls, NULL);
    if (x->op == SC_L_FILTER)
        return sc_make_shape(o, filter(o, x->children[0], sc_predicates_of(o, x)), n);
    return sc_make_shape(o, x->op == SC_L_JOIN ? join(o, x) : extract_over(o, x, 0), n);
}

const struct sc_logical *sc_opt_extract_python(struct sc_opt *o, const struct sc_logical *n) {
    return sc_make_bottom_up(o, sc_make_bottom_up(o, n, sc_opt_combine_java_rows), extract);
}
