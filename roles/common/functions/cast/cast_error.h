/* Private: errors of casts, shared by the files that have them. */
#ifndef SC_EXPR_CAST_ERROR_H
#define SC_EXPR_CAST_ERROR_H

#include "roles/common/expr/eval/kernel.h"

/* The value of row i does not fit the type: CAST_OVERFLOW, or NUMERIC_OUT_OF_RANGE for decimals. */
struct sc_error *sc_cast_overflow(const struct sc_call *c, uint32_t i);
/* A text that is no value of the type. */
struct sc_error *sc_cast_invalid(const struct sc_call *c, struct sc_str text);

#endif
