/* The column `_metadata` of relations that are read from files. */
#ifndef SC_ANALYZER_ORIGIN_H
#define SC_ANALYZER_ORIGIN_H

#include "roles/driver/compiler/compile.h"

/* Replaces *rel by a copy in `a` that has `origin` as its last column, which is in no file. */
struct sc_error *sc_relation_append_origin(struct sc_arena *a, struct sc_field origin, const struct sc_relation **rel);

#endif
