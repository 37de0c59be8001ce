#include "guards.h"

#include "java.h"
#include "roles/common/plan/record.h"
#include "roles/driver/compiler/python.h"

struct walk {
    struct sc_arena *a;
    sc_guarded_call_fn *map;
    void *ctx;
    struct sc_exprs stops; /* in order; a row for which one is true does not reach the current node */
};

static const struct sc_type *boolean(void) {
    return sc_type_of(SC_T_BOOLEAN);
}

static const struct sc_expr *unary(struct sc_arena *a, enum sc_fn fn, const struct sc_expr *x) {
    return x ? sc_expr_call(a, fn, boolean(), &x, 1) : NULL;
}

/* CASE WHEN stop THEN false … ELSE true END */
static const struct sc_expr *make_guard(const struct walk *w, uint32_t n_stops) {
    const uint32_t n = 2 * n_stops + 1;
    const struct sc_expr **args = SC_NEW_N(w->a, const struct sc_expr *, n);
    for (uint32_t i = 0; args && i < n; i++)
        if (!(args[i] = i % 2 == 0 && i + 1 < n ? w->stops.v[i / 2] : sc_expr_bool(w->a, i + 1 == n)))
            return NULL;
    return args ? sc_expr_case(w->a, boolean(), args, n) : NULL;
}

/* An argument that can fail is not computed for the other rows either. */
static const struct sc_expr *with_guard(const struct walk *w, const struct sc_expr *call) {
    struct sc_value record = *call->args[0]->value;
    uint32_t n_stops = 0;
    while (n_stops < w->stops.n && !sc_opt_is_tested_by_element(call, w->stops.v[n_stops]))
        n_stops++;
    if (!n_stops || !sc_is_java_record(record.s) || call->col == SC_PYTHON_OF_LISTS)
        return call;
    const struct sc_expr *guard = make_guard(w, n_stops);
    const struct sc_expr **args = SC_NEW_N(w->a, const struct sc_expr *, (size_t)call->n_args + 1);
    struct sc_expr *copy = SC_NEW(w->a, struct sc_expr);
    struct sc_error *e = sc_record_append(w->a, &record.s, "guarded", SC_STR("1"));
    sc_error_free(e);
    if (e || !guard || !args || !copy || !(args[0] = sc_expr_literal(w->a, call->args[0]->type, record)))
        return NULL;
    for (uint32_t i = 1; i < call->n_args; i++) {
        const struct sc_expr *x = call->args[i], *branch[] = {guard, x};
        if (!(args[i] = sc_expr_is_safe(x) ? x : sc_expr_case(w->a, x->type, branch, SC_COUNTOF(branch))))
            return NULL;
    }
    *copy = *call;
    args[copy->n_args++] = guard;
    copy->args = args;
    return copy;
}

/* A condition that is not deterministic would have another value in a guard, so it guards nothing. */
static bool push_stop(struct walk *w, const struct sc_expr *stop) {
    return stop && (!sc_expr_is_deterministic(stop) || sc_vec_push(w->a, &w->stops, stop));
}

/* After the argument `done`, before the next one. `n_outer` stops come from around e. */
static bool update_stops(struct walk *w, const struct sc_expr *e, const struct sc_expr *const *args, uint32_t done,
                         size_t n_outer) {
    const struct sc_expr *x = args[done];
    if (e->kind == SC_X_CASE && done % 2 == 0) {
        const struct sc_expr *yes = sc_expr_bool(w->a, true);
        return yes && push_stop(w, unary(w->a, SC_F_NOT, sc_expr_call2(w->a, SC_F_EQ_NULL, boolean(), x, yes)));
    }
    if (e->kind == SC_X_CASE) {
        w->stops.n -= w->stops.n > n_outer && sc_expr_is_deterministic(args[done - 1]);
        return push_stop(w, args[done - 1]);
    }
    if (e->kind != SC_X_CALL || (e->fn != SC_F_AND && e->fn != SC_F_OR && e->fn != SC_F_COALESCE))
        return true;
    return push_stop(w, e->fn == SC_F_OR ? x : unary(w->a, e->fn == SC_F_AND ? SC_F_NOT : SC_F_IS_NOT_NULL, x));
}

static const struct sc_expr *walk(struct walk *w, const struct sc_expr *e, bool are_conjuncts_free) {
    if (!sc_opt_calls_python(e))
        return e;
    const size_t n_outer = w->stops.n;
    const struct sc_expr **args = SC_NEW_N(w->a, const struct sc_expr *, e->n_args);
    struct sc_expr *copy = SC_NEW(w->a, struct sc_expr);
    if (!args || !copy)
        return NULL;
    *copy = *e;
    copy->args = args;
    are_conjuncts_free &= e->kind == SC_X_CALL && e->fn == SC_F_AND;
    if (e->filter && !(copy->filter = walk(w, e->filter, false)))
        return NULL;
    if (e->filter && !update_stops(w, &(struct sc_expr){.kind = SC_X_CASE}, &copy->filter, 0, n_outer))
        return NULL;
    for (uint32_t i = 0; i < e->n_args; i++) {
        if (!(args[i] = walk(w, e->args[i], are_conjuncts_free)))
            return NULL;
        if (i + 1 < e->n_args && !are_conjuncts_free && !update_stops(w, e, args, i, n_outer))
            return NULL;
    }
    w->stops.n = n_outer;
    if (e->kind != SC_X_CALL || e->fn != SC_F_PYTHON)
        return copy;
    const struct sc_expr *guarded = with_guard(w, copy);
    return guarded ? w->map(w->ctx, copy, guarded) : NULL;
}

const struct sc_expr *sc_opt_map_calls(struct sc_arena *a, const struct sc_expr *e, bool are_conjuncts_free,
                                       sc_guarded_call_fn *map, void *ctx) {
    return walk(&(struct walk){a, map, ctx}, e, are_conjuncts_free);
}
