/* (a, b) IN (SELECT x, y …) is unknown where each column is equal or null on some side. As one condition that leaves a
 * join no key. But for each choice of the columns that are equal, such as a = x AND (b IS NULL OR y IS NULL), these are
 * keys, and the subquery has few distinct rows for each. */
#include "unnest.h"

struct sc_error *sc_null_pattern(struct sc_opt *o, const struct sc_exprs *equalities, uint32_t nulls,
                                 const struct sc_logical **plan, const struct sc_expr **on) {
    struct sc_exprs all = sc_conjuncts_of(o, *on);
    for (size_t i = 0; i < equalities->n; i++) {
        const struct sc_expr *e = equalities->v[i], *own = e->args[1];
        if (i >= SC_NULL_PATTERN_COLUMNS) {
            e = sc_make_test(o, SC_F_COALESCE, e, sc_make_bool(o, true));
        } else if (nulls >> i & 1) {
            e = sc_make_test(o, SC_F_IS_NULL, e->args[0], NULL);
            if (own->nullable)
                e = sc_make_test(o, SC_F_OR, e, sc_make_extension(o, plan, sc_make_test(o, SC_F_IS_NULL, own, NULL)));
        }
        sc_exprs_add(o, &all, e);
    }
    *on = sc_make_junction(o, SC_F_AND, &all);
    *plan = nulls ? sc_make_distinct(o, *plan, *on) : *plan;
    return sc_opt_take_error(o);
}
