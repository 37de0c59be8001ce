#include "windows.h"

#include "roles/common/expr/properties.h"
#include "roles/common/functions/aggregate/aggregate.h"
#include "roles/common/functions/aggregate/percentile.h"

bool sc_window_is_value(const struct sc_expr *call) {
    return call->fn == SC_F_FIRST || call->fn == SC_F_LAST || call->fn == SC_F_ANY_VALUE ||
           call->fn == SC_F_NTH_VALUE || call->fn == SC_F_LAG || call->fn == SC_F_LEAD;
}

bool sc_window_is_within(const struct sc_frame_spec *frame, uint64_t rows) {
    return frame->rows && frame->start != SC_BOUND_UNBOUNDED_PRECEDING && frame->end != SC_BOUND_UNBOUNDED_FOLLOWING &&
           (sc_i128)frame->end_rows - frame->start_rows < (sc_i128)rows;
}

/* One that can be read from a sorted list of 64-bit keys. */
static bool is_simple_percentile(const struct sc_expr *call) {
    if (call->fn != SC_F_APPROX_PERCENTILE)
        return call->type->id == SC_T_DOUBLE && sc_percentile_share(call) != NULL;
    const bool has_keys = (call->phys >= SC_P_I8 && call->phys <= SC_P_I64) || call->phys == SC_P_F64;
    return has_keys && call->n_args == 3 && call->args[1]->kind == SC_X_LITERAL && !call->args[1]->value->null &&
           call->args[2]->kind == SC_X_LITERAL && !call->args[2]->value->null;
}

static bool has_fixed_state(const struct sc_agg_fn *f) {
    bool is_fixed = !f->large && !f->position;
    for (uint32_t c = 0; c < f->n_cols; c++)
        is_fixed &= f->col_phys[c] != SC_P_STR && !f->cols[c]->n_fields;
    return is_fixed;
}

enum sc_algorithm sc_window_algorithm(const struct sc_window_fn *f, bool slides_states) {
    const struct sc_expr *call = f->call;
    const bool starts_first = f->frame.start == SC_BOUND_UNBOUNDED_PRECEDING;
    const bool is_whole = starts_first && f->frame.end == SC_BOUND_UNBOUNDED_FOLLOWING;
    struct sc_agg_fn agg;
    if (call->kind != SC_X_AGG || sc_window_is_value(call))
        return SC_ALGORITHM_NONE;
    struct sc_error *e = sc_agg_fn_get(call, &agg);
    if (e) {
        sc_error_free(e); /* the executor reports it when it asks for the function */
        return SC_ALGORITHM_NONE;
    }
    if ((call->fn == SC_F_COUNT && call->distinct) || (slides_states && !is_whole && is_simple_percentile(call)))
        return SC_ALGORITHM_SLIDING_MULTISET;
    if (starts_first)
        return is_whole ? SC_ALGORITHM_WHOLE_PARTITION : SC_ALGORITHM_RUNNING_AGGREGATE;
    if (agg.subtract)
        return SC_ALGORITHM_REMOVABLE_AGGREGATE;
    const bool has_stacks = slides_states && has_fixed_state(&agg) && sc_node_ignores_order(call, NULL);
    return has_stacks ? SC_ALGORITHM_TWO_STACKS : SC_ALGORITHM_SEGMENT_TREE;
}

bool sc_window_algorithm_fits(const struct sc_window_fn *f) {
    const enum sc_algorithm plain = sc_window_algorithm(f, false);
    return f->algorithm == plain || f->algorithm == sc_window_algorithm(f, true) ||
           (f->algorithm == SC_ALGORITHM_RECOMPUTATION && plain == SC_ALGORITHM_SEGMENT_TREE);
}
