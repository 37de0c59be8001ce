/* One table's definition in a file of its own, outside any catalog. The format is that of an entry (store.h). */
#ifndef SC_CATALOG_DEFINITION_H
#define SC_CATALOG_DEFINITION_H

#include "catalog.h"

/* If its options have a secret, a local file is only for its owner and group. */
struct sc_error *sc_definition_write(const struct sc_storage *s, struct sc_str path, const struct sc_table *t);
/* Into `a`; it is not counted. PATH_NOT_FOUND, FILE_CORRUPT. */
struct sc_error *sc_definition_read(struct sc_arena *a, const struct sc_storage *s, struct sc_str path,
                                    struct sc_table *ret);

#endif
