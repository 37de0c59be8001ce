/* LIMIT and OFFSET in a correlated subquery count for each outer row: the rows are numbered within what ties them to
 * it, which makes a top-N by key. */
#include "unnest.h"

struct sc_error *sc_unnest_limit(struct sc_opt *o, const struct sc_logical *plan, const struct sc_sort_key *keys,
                                 uint32_t n_keys, const struct sc_logical *from, const struct sc_logical *limit,
                                 const struct sc_exprs *ties, const struct sc_attr *tie_out,
                                 const struct sc_logical **ret) {
    const struct sc_type *t = sc_type_of(SC_T_INT);
    const uint64_t offset = SC_MIN(limit->limit.offset, (uint64_t)INT32_MAX);
    struct sc_column_list fns = {0}, columns = {0};
    const struct sc_expr *number = sc_make_call(o, SC_F_ROW_NUMBER, t, NULL, NULL);
    number = sc_list_add(o, &fns, sc_make_running(o, number, ties, keys, n_keys));
    plan = sc_make_window(o, plan, &fns);
    if (offset)
        plan = sc_make_filter(o, plan, sc_make_test(o, SC_F_GT, number, sc_make_integer(o, t, (int64_t)offset)));
    if (limit->limit.limit < INT32_MAX - offset)
        plan = sc_make_filter(
            o, plan, sc_make_test(o, SC_F_LE, number, sc_make_integer(o, t, (int64_t)(offset + limit->limit.limit))));
    for (size_t i = 0; i < ties->n; i++)
        sc_list_put(o, &columns, ties->v[i], tie_out[i]);
    for (uint32_t i = 0; i < limit->n_out; i++)
        sc_list_put(o, &columns, sc_make_column(o, &from->out[i]), limit->out[i]);
    *ret = sc_make_project(o, plan, &columns);
    return sc_opt_take_error(o);
}
