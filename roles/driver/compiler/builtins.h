/* The names that the analyzer resolves without the catalog. */
#ifndef SC_COMPILER_BUILTINS_H
#define SC_COMPILER_BUILTINS_H

#include "base/str.h"

/* Of any class, table functions included. Case is ignored. */
bool sc_is_builtin_function(struct sc_str name);

#endif
