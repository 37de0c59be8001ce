#include "guards.h"

#include "java.h"
#include "roles/common/plan/record.h"
#include "roles/driver/compiler/python.h"

struct walk {
    struct sc_opt *o;
    sc_guarded_call_fn *map;
    void *ctx;
    struct sc_exprs stops; /* in order; a row for which one is true does not reach the current node */
};

const struct sc_expr *sc_opt_record_with(struct sc_opt *o, const struct sc_expr *call, const char *key,
                                         struct sc_str value) {
    struct sc_value record = *call->args[0]->value;
    sc_opt_note(o, sc_record_append(o->a, &record.s, key, value));
    return sc_made_expr(o, o->error ? NULL : sc_expr_literal(o->a, call->args[0]->type, record));
}

static const struct sc_expr *make_case(struct sc_opt *o, const struct sc_type *t, const struct sc_exprs *args) {
    return sc_made_expr(o, o->error ? NULL : sc_expr_case(o->a, t, args->v, (uint32_t)args->n));
}

/* The guard is CASE WHEN stop THEN false … ELSE true END. An argument that can fail is not computed for the other
 * rows either. */
static const struct sc_expr *with_guard(const struct walk *w, const struct sc_expr *call) {
    struct sc_opt *o = w->o;
    struct sc_exprs branches = {0}, args = {0};
    if (!sc_is_java_record(call->args[0]->value->s) || call->col == SC_PYTHON_OF_LISTS)
        return call;
    for (size_t i = 0; i < w->stops.n && !sc_opt_is_tested_by_element(call, w->stops.v[i]); i++) {
        sc_exprs_add(o, &branches, w->stops.v[i]);
        sc_exprs_add(o, &branches, sc_make_bool(o, false));
    }
    if (!branches.n)
        return call;
    sc_exprs_add(o, &branches, sc_make_bool(o, true));
    const struct sc_expr *guard = make_case(o, sc_type_of(SC_T_BOOLEAN), &branches);
    sc_exprs_add(o, &args, sc_opt_record_with(o, call, "guarded", SC_STR("1")));
    for (uint32_t i = 1; i < call->n_args; i++) {
        const struct sc_expr *x = call->args[i], *branch[] = {guard, x};
        sc_exprs_add(o, &args, sc_expr_is_safe(x) ? x : make_case(o, x->type, &(struct sc_exprs){branch, 2}));
    }
    sc_exprs_add(o, &args, guard);
    return sc_make_with_arguments(o, call, &args);
}

/* A condition that is not deterministic would have another value in a guard, so it guards nothing. */
static void push_stop(struct walk *w, const struct sc_expr *stop) {
    if (sc_expr_is_deterministic(stop))
        sc_exprs_add(w->o, &w->stops, stop);
}

static void stop_unless(struct walk *w, const struct sc_expr *condition) {
    const struct sc_expr *holds = sc_make_test(w->o, SC_F_EQ_NULL, condition, sc_make_bool(w->o, true));
    push_stop(w, sc_make_test(w->o, SC_F_NOT, holds, NULL));
}

/* After the argument `done`, before the next one. `n_outer` stops come from around e. */
static void update_stops(struct walk *w, const struct sc_expr *e, uint32_t done, size_t n_outer) {
    const struct sc_expr *x = e->args[done];
    if (e->kind == SC_X_CASE && done % 2 == 0) {
        stop_unless(w, x);
    } else if (e->kind == SC_X_CASE) {
        w->stops.n -= w->stops.n > n_outer && sc_expr_is_deterministic(e->args[done - 1]);
        push_stop(w, e->args[done - 1]);
    } else if (e->kind == SC_X_CALL && (e->fn == SC_F_AND || e->fn == SC_F_OR || e->fn == SC_F_COALESCE)) {
        push_stop(w,
                  e->fn == SC_F_OR ? x : sc_make_test(w->o, e->fn == SC_F_AND ? SC_F_NOT : SC_F_IS_NOT_NULL, x, NULL));
    }
}

static const struct sc_expr *walk(struct walk *w, const struct sc_expr *e, bool are_conjuncts_free) {
    const struct sc_expr **args = sc_opt_calls_python(e) ? SC_MAKE_N(w->o, const struct sc_expr *, e->n_args) : NULL;
    const size_t n_outer = w->stops.n;
    struct sc_expr copy = *e;
    if (!args)
        return e;
    copy.args = args;
    are_conjuncts_free &= sc_expr_is_call(e, SC_F_AND);
    if (e->filter)
        stop_unless(w, copy.filter = walk(w, e->filter, false));
    for (uint32_t i = 0; i < e->n_args; i++) {
        args[i] = walk(w, e->args[i], are_conjuncts_free);
        if (i + 1 < e->n_args && !are_conjuncts_free)
            update_stops(w, &copy, i, n_outer);
    }
    w->stops.n = SC_MIN(w->stops.n, n_outer);
    e = sc_make_expr(w->o, &copy);
    const struct sc_expr *guarded = sc_expr_is_call(e, SC_F_PYTHON) ? with_guard(w, e) : NULL;
    return guarded && !w->o->error ? w->map(w->o, e, guarded, w->ctx) : e;
}

const struct sc_expr *sc_opt_map_calls(struct sc_opt *o, const struct sc_expr *e, bool are_conjuncts_free,
                                       sc_guarded_call_fn *map, void *ctx) {
    return walk(&(struct walk){o, map, ctx}, e, are_conjuncts_free);
}
