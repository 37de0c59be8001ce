#include "agg.h"
#include "roles/common/expr/eval/program.h"

static bool find(const struct sc_expr *agg, struct sc_agg_fn *ret) {
    switch (agg->order) {
    case SC_ORDER_BY_POSITION: return agg->fn == SC_F_MODE ? sc_agg_tally(agg, ret) : sc_agg_picking(agg, ret) || sc_agg_sequence(agg, ret);
    case SC_ORDER_SAME_ROW: return sc_agg_picking(agg, ret);
    case SC_ORDER_EXACT_SUM: return sc_agg_exact_sum(agg, ret);
    default:
        return sc_agg_percentile(agg, ret) || sc_agg_number(agg, ret) || sc_agg_value(agg, ret) || sc_agg_nested(agg, ret) || sc_agg_moments(agg, ret) || sc_agg_by(agg, ret) ||
               sc_agg_ordered(agg, ret) || sc_agg_tally(agg, ret) || sc_agg_distinct(agg, ret) || sc_agg_sketch(agg, ret) || sc_agg_whole(agg, ret) || sc_agg_product(agg, ret) ||
               sc_agg_ewm(agg, ret);
    }
}

struct sc_error *sc_agg_fn_get(const struct sc_expr *agg, struct sc_agg_fn *ret) {
    *ret = (struct sc_agg_fn){.agg = agg};
    if (agg->kind == SC_X_AGG && find(agg, ret)) return NULL;
    struct sc_arena a = {0};
    const char *text = sc_expr_sql(&a, agg);
    struct sc_error *e = sc_error_at(SC_ERR(UNSUPPORTED_FEATURE, {"feature", SC_F("the aggregate function %s", text ? text : "")}), agg->at);
    sc_arena_free(&a);
    return e;
}

struct sc_error *sc_agg_value_of(struct sc_arena *a, const struct sc_agg_fn *f, void *state, struct sc_value *ret) {
    sc_i128 data = 0;
    uint64_t valid = 1;
    struct sc_vec out = {.type = f->agg->type, .phys = f->agg->phys, .data = &data, .valid = &valid};
    SC_TRY(sc_agg_finish_states(f, &state, 1, a, 0, &out));
    return sc_value_read(a, &out, 0, ret);
}

struct sc_error *sc_agg_fold_empty(struct sc_arena *a, const struct sc_expr *agg, const struct sc_expr **ret) {
    struct sc_agg_fn fn;
    struct sc_value v;
    SC_TRY(sc_agg_fn_get(agg, &fn));
    void *state = sc_arena_zalloc(a, 1, fn.state_size);
    SC_TRY_ALLOC(state);
    fn.init(state);
    SC_TRY(sc_agg_value_of(a, &fn, state, &v));
    SC_TRY_ALLOC(*ret = sc_expr_literal(a, agg->type, v));
    return NULL;
}
