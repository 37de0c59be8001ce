/* Keeps a query from reading the files that it writes. */
#ifndef SC_TABLES_FILES_STREAM_OVERLAP_H
#define SC_TABLES_FILES_STREAM_OVERLAP_H

#include "roles/driver/tables/source.h"

/* INVALID_ARGUMENT if a file source of the plan lists `directory`, which is normalized. `role`: what the query keeps
 * there. Patterns and symbolic links are not followed. */
struct sc_error *sc_file_sources_check_apart(struct sc_arena *a, const struct sc_logical *plan, struct sc_str directory,
                                             const char *role);

#endif
