/* The options of the file system that a session has for single tables at paths, as from DeltaTable.forPath. Every
 * statement of the session that names the path uses them. A set belongs to one thread at a time. */
#ifndef SC_CATALOG_PATH_OPTIONS_H
#define SC_CATALOG_PATH_OPTIONS_H

#include "roles/driver/catalog/catalog.h"

/* Copies them, in place of those that the path had. */
struct sc_error *sc_path_options_put(struct sc_arena *scratch, struct sc_table_set *set, struct sc_str path,
                                     struct sc_option *options, uint32_t n);

/* Appends copies in `a` to t's options. `set` may be NULL. */
struct sc_error *sc_path_options_add(struct sc_arena *a, const struct sc_table_set *set, struct sc_str path,
                                     struct sc_table *t);

#endif
