#include "agg.h"

struct sc_error *sc_agg_fn_get(const struct sc_expr *agg, struct sc_agg_fn *ret) {
    *ret = (struct sc_agg_fn){.agg = agg};
    if (agg->kind == SC_X_AGG && (sc_agg_percentile(agg, ret) || sc_agg_number(agg, ret) || sc_agg_value(agg, ret) || sc_agg_nested(agg, ret) || sc_agg_moments(agg, ret) || sc_agg_by(agg, ret) ||
                                    sc_agg_ordered(agg, ret) || sc_agg_tally(agg, ret) || sc_agg_distinct(agg, ret) || sc_agg_sketch(agg, ret) || sc_agg_whole(agg, ret))) return NULL;
    struct sc_arena a = {0};
    const char *text = sc_expr_sql(&a, agg);
    struct sc_error *e = sc_error_at(SC_ERR(UNSUPPORTED_FEATURE, {"feature", SC_F("the aggregate %s", text ? text : "")}), agg->at);
    sc_arena_free(&a);
    return e;
}
