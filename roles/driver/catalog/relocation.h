/* Private to the directory: following a warehouse that was copied or moved.
 *
 * Stored paths are absolute, and each entry and intent records its home: where the warehouse was when it was written.
 * What is read elsewhere has its paths below that home translated, in memory only, so a read-only copy works too and
 * nothing has to be migrated. Releases up to 0.3.0 recorded no home; it is then inferred from the paths. */
#ifndef SC_CATALOG_RELOCATION_H
#define SC_CATALOG_RELOCATION_H

#include "store.h"

/* Where the warehouse is now, spelled as in the paths of new managed tables; in `a`. */
struct sc_error *sc_warehouse_home(struct sc_arena *a, const struct sc_store *s, struct sc_str *ret);
/* As sc_store_read, with the paths that are right for this warehouse. INVALID_ARGUMENT for a table that cannot be used
 * here without changing the files of the warehouse that this one was copied from. */
struct sc_error *sc_relocation_read(struct sc_arena *a, const struct sc_store *s, struct sc_str path,
                                    struct sc_entry *e);
/* Translates the paths of an intent that was written at `home` (empty: unknown), and drops the removals that are the
 * original's business. Its entries stay as they are, and belong to `home`. */
struct sc_error *sc_relocate_change(struct sc_arena *a, const struct sc_store *s, struct sc_str home,
                                    struct sc_change *c);

#endif
