/* Comparisons of the two sides by order. See joins.h. */
#include "joins.h"
#include "roles/common/column/collation.h"

static bool are_comparable(const struct sc_type *a, const struct sc_type *b) {
    if (a->id != b->id || (a->scale != b->scale && a->id != SC_T_DECIMAL))
        return false;
    switch (sc_phys_of(a)) {
    case SC_P_I8:
    case SC_P_I16:
    case SC_P_I32:
    case SC_P_I64:
    case SC_P_I128:
    case SC_P_F32:
    case SC_P_F64:
        return true;
    case SC_P_STR:
        return sc_collation_is_binary(a->collation) && sc_collation_is_binary(b->collation);
    default:
        return false;
    }
}

static bool read_bound(const struct sc_plan *j, const struct sc_expr *e, struct sc_range_bound *ret) {
    const struct sc_expr *or_null = NULL;
    if (sc_expr_is_call(e, SC_F_OR) && e->n_args == 2) {
        uint32_t k = sc_expr_is_call(e->args[1], SC_F_IS_NULL);
        if (!sc_expr_is_call(e->args[k], SC_F_IS_NULL))
            return false;
        or_null = e->args[k]->args[0];
        e = e->args[!k];
    }
    bool less = sc_expr_is_call(e, SC_F_LT) || sc_expr_is_call(e, SC_F_LE);
    if (!less && !sc_expr_is_call(e, SC_F_GT) && !sc_expr_is_call(e, SC_F_GE))
        return false;
    bool build_first = sc_join_reads_only(j, e->args[0], true);
    const struct sc_expr *probe = e->args[build_first], *build = e->args[!build_first];
    if (!sc_join_reads_only(j, probe, false) || !sc_join_reads_only(j, build, true) ||
        !are_comparable(probe->type, build->type) || !sc_expr_is_deterministic(e))
        return false;
    *ret = (struct sc_range_bound){
        {probe, build}, .turned = less != build_first, .strict = e->fn == SC_F_LT || e->fn == SC_F_GT};
    for (int s = 0; or_null && s < 2; s++)
        ret->null_matches[s] = sc_expr_eq(or_null, ret->value[s]);
    return !or_null || ret->null_matches[SC_PROBE] || ret->null_matches[SC_BUILD];
}

/* Two that close in from both ends are the best. */
static void collect(struct sc_arena *a, const struct sc_plan *j, const struct sc_expr *e, struct sc_range_bounds *to) {
    struct sc_range_bound b;
    for (uint32_t i = 0; sc_expr_is_call(e, SC_F_AND) && i < e->n_args; i++)
        collect(a, j, e->args[i], to);
    if (!read_bound(j, e, &b)) {
        const struct sc_expr *solved[2];
        for (uint32_t i = 0, n = sc_range_solve_difference(a, e, solved); i < n; i++)
            collect(a, j, solved[i], to);
        return;
    }
    if (to->n < 2)
        to->v[to->n++] = b;
    else if (to->v[0].turned == to->v[1].turned)
        to->v[1] = b;
}

struct sc_range_bounds sc_range_bounds_find(struct sc_arena *a, const struct sc_plan *j) {
    struct sc_range_bounds bounds = {0};
    collect(a, j, j->join.condition, &bounds);
    return bounds;
}

bool sc_range_is_band(const struct sc_range_bounds *b) {
    return b->n == 2 && b->v[0].turned != b->v[1].turned;
}
