/* Whether a call or cast can be null, and whether Spark says so. Spark's schemas, which programs compare, declare some
 * nullable that never are. Pure. */
#ifndef SC_EXPR_NULLABILITY_H
#define SC_EXPR_NULLABILITY_H

#include "expr.h"

/* Of a CALL or AGG; of a CAST. False is a proof. */
bool sc_call_is_nullable(const struct sc_expr *e);
bool sc_cast_is_nullable(const struct sc_expr *e);

/* Is the CALL null only through its arguments? Then it raises its failures outside ANSI mode too, as in Spark. */
bool sc_call_only_passes_nulls(const struct sc_expr *e);

/* Whatever the arguments are. */
bool sc_fn_is_declared_nullable(enum sc_fn fn);
bool sc_cast_is_declared_nullable(const struct sc_type *from, const struct sc_type *to, enum sc_expr_mode mode);

#endif
