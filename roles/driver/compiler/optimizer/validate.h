/* Looking at what a rule has done. Errors of allocation are noted as in make.h. */
#ifndef SC_OPTIMIZER_VALIDATE_H
#define SC_OPTIMIZER_VALIDATE_H

#include "make.h"

/* An INTERNAL_ERROR that names the rule, unless `after` is well formed and has the columns of `before`. */
struct sc_error *sc_opt_validate(struct sc_opt *o, const char *rule, const struct sc_logical *before,
                                 const struct sc_logical *after);
/* Are they equal in all that a rule can change? */
bool sc_opt_same_plan(struct sc_opt *o, const struct sc_logical *a, const struct sc_logical *b);

#endif
