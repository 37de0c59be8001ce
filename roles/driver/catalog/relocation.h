/* Private to the directory: following a warehouse that was copied or moved.
 *
 * Stored paths are absolute, and each entry and intent records its home: where the warehouse was when it was written.
 * What is read elsewhere has its paths below that home translated, in memory only, so a read-only copy works too and
 * nothing has to be migrated. Releases up to 0.3.0 recorded no home; it is then inferred from the paths, or taken from
 * the other entries. */
#ifndef SC_CATALOG_RELOCATION_H
#define SC_CATALOG_RELOCATION_H

#include "base/map.h"
#include "store.h"

/* The other homes that a warehouse's entries have shown. Zeroed is empty; the owner frees `mem`. Not thread-safe. */
struct sc_origins {
    struct sc_arena mem;
    struct sc_map homes;
};

/* Where the warehouse is now, spelled as in the paths of new managed tables; in `a`. */
struct sc_error *sc_warehouse_home(struct sc_arena *a, const struct sc_store *s, struct sc_str *ret);
/* As sc_store_read, with the paths that are right for this warehouse. INVALID_ARGUMENT for a table that cannot be used
 * here without changing the files of the warehouse that this one was copied from. It adds the entry's home to
 * `origins`. *ret_is_in_doubt: it has none and lies outside, so it may read otherwise once more origins are known. */
struct sc_error *sc_relocation_read(struct sc_arena *a, const struct sc_store *s, struct sc_origins *origins,
                                    struct sc_str path, struct sc_entry *e, bool *ret_is_in_doubt);
/* Translates the paths of an intent that was written at `home` (empty: unknown), and drops the removals that are the
 * original's business. Its entries stay as they are, and belong to `home`. */
struct sc_error *sc_relocate_change(struct sc_arena *a, const struct sc_store *s, struct sc_str home,
                                    struct sc_change *c);

#endif
