/* LIMIT and OFFSET in a correlated subquery count for each outer row: the rows are numbered within what ties them to it,
 * which makes a top-N by key. */
#include "roles/driver/compiler/optimizer/grouping/calls.h"
#include "unnest.h"

static struct sc_error *keep_numbers(struct sc_opt *o, const struct sc_expr *number, enum sc_fn fn, uint64_t bound,
                                     const struct sc_logical **plan) {
    const struct sc_value value = {.i = (int64_t)SC_MIN(bound, (uint64_t)INT32_MAX)};
    const struct sc_expr *test = sc_expr_literal(o->a, number->type, value);
    SC_TRY_ALLOC(test = test ? sc_expr_call2(o->a, fn, sc_type_of(SC_T_BOOLEAN), number, test) : NULL);
    SC_TRY_ALLOC(*plan = sc_opt_filter(o, *plan, &test, 1));
    return NULL;
}

struct sc_error *sc_unnest_limit(struct sc_opt *o, const struct sc_logical *plan, const struct sc_sort_key *keys,
                                 uint32_t n_keys, const struct sc_logical *from, const struct sc_logical *limit,
                                 const struct sc_expr *const *ties, const struct sc_attr *tie_out, uint32_t n_ties,
                                 const struct sc_logical **ret) {
    const uint32_t n = n_ties + limit->n_out;
    const struct sc_expr **exprs = SC_NEW_N(o->a, const struct sc_expr *, n);
    struct sc_attr *out = SC_NEW_N(o->a, struct sc_attr, n);
    const struct sc_expr *number = sc_expr_call(o->a, SC_F_ROW_NUMBER, sc_type_of(SC_T_INT), NULL, 0);
    if (!exprs || !out || !number)
        return sc_error_no_memory();
    SC_TRY(sc_calls_running(o, &(struct sc_window_keys){ties, n_ties, keys, n_keys}, &number, 1, &plan));
    const uint64_t offset = limit->limit.offset;
    if (offset)
        SC_TRY(keep_numbers(o, number, SC_F_GT, offset, &plan));
    if (offset < INT32_MAX && limit->limit.limit < INT32_MAX - offset)
        SC_TRY(keep_numbers(o, number, SC_F_LE, offset + limit->limit.limit, &plan));
    for (uint32_t i = 0; i < n; i++) {
        SC_TRY_ALLOC(exprs[i] = i < n_ties ? ties[i] : sc_opt_attr(o->a, &from->out[i - n_ties]));
        out[i] = i < n_ties ? tie_out[i] : limit->out[i - n_ties];
        out[i].nullable |= exprs[i]->nullable;
    }
    SC_TRY_ALLOC(*ret = sc_opt_project(o, plan, exprs, out, n));
    return NULL;
}
