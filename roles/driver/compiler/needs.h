/* Catalog requests that can be answered before the analyzer makes them. */
#ifndef SC_COMPILER_NEEDS_H
#define SC_COMPILER_NEEDS_H

#include "compile.h"

/* The facts that are missing for the text of `view`, which is one of `facts`; only the needs of *ret are set. Each call
 * of sc_analyze finds one more level of nested views, and parses all levels above it again. */
struct sc_error *sc_view_needs(struct sc_arena *a, const struct sc_fact *view, const struct sc_compile_env *env,
                               const struct sc_facts *facts, struct sc_analysis *ret);

#endif
