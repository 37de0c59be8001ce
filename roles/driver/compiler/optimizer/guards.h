/* Java and Scala functions in conditional expressions.
 *
 * Spark calls them only for the rows that reach them, and programs rely on that: when(c.isNotNull, f(c)). An operator
 * sees all rows, so such a call gets a last argument, its guard, and its worker skips the rows where that is false. */
#ifndef SC_OPTIMIZER_GUARDS_H
#define SC_OPTIMIZER_GUARDS_H

#include "make.h"

/* Returns what takes the place of a call whose arguments are mapped already, or the call itself. `guarded` is the call
 * with its guard, or else the same. */
typedef const struct sc_expr *sc_guarded_call_fn(struct sc_opt *o, const struct sc_expr *call,
                                                 const struct sc_expr *guarded, void *ctx);

/* Maps all calls of Python, Java and Scala functions in e, innermost first. With `are_conjuncts_free`, the operands of
 * an outermost AND do not guard each other. */
const struct sc_expr *sc_opt_map_calls(struct sc_opt *o, const struct sc_expr *e, bool are_conjuncts_free,
                                       sc_guarded_call_fn *map, void *ctx);
/* The first argument of such a call, which describes its function, with one more field. */
const struct sc_expr *sc_opt_record_with(struct sc_opt *o, const struct sc_expr *call, const char *key,
                                         struct sc_str value);

#endif
