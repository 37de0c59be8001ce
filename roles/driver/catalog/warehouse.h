/* Private to the directory: what the transactions on one catalog share, and keeping its memory equal to its directory.
 *
 * Beside the entries (store.h) the directory has the files `lock`, `changes` (changes.h) and, during a commit of
 * several steps, `intent` (intent.h). */
#ifndef SC_CATALOG_WAREHOUSE_H
#define SC_CATALOG_WAREHOUSE_H

#include <pthread.h>

#include "base/map.h"
#include "changes.h"
#include "relocation.h"

struct sc_warehouse {
    struct sc_store store;                /* folder NULL: the catalog is only in memory */
    const struct sc_conf *metastore_conf; /* set if a metastore has the entries, and then `store` has no folder */
    int metastore_kind;
    bool is_transient;       /* transient.h */
    pthread_rwlock_t access; /* the catalog's lock within the process */
    pthread_mutex_t mutex;   /* of what follows */
    struct sc_changes changes;
    bool loaded; /* the memory is the directory as of `changes` */
    struct sc_arena mem;
    struct sc_map unreadable; /* paths of entries that could not be loaded */
    struct sc_origins origins;
};

/* ---- catalog.c ---- */
struct sc_warehouse *sc_catalog_warehouse(struct sc_catalog *c);
/* In memory only. Removing a schema removes what is in it. SCHEMA_NOT_FOUND for a table without its schema. */
struct sc_error *sc_catalog_set(struct sc_catalog *c, const struct sc_entry *e);
/* Exchanges the schemas with their tables and functions, at once for those who use c. */
void sc_catalog_swap(struct sc_catalog *c, struct sc_catalog *other);

/* ---- warehouse.c ---- */
struct sc_error *sc_warehouse_init(struct sc_warehouse *w);
void sc_warehouse_destroy(struct sc_warehouse *w);
/* Of one of the directory's own files, in `a`; .p NULL: out of memory. */
struct sc_str sc_warehouse_file(struct sc_arena *a, const struct sc_warehouse *w, const char *name);
/* Needs no lock. */
struct sc_error *sc_warehouse_is_current(struct sc_warehouse *w, bool *ret);
/* Under the catalog's lock. An entry that cannot be read is left out, with a warning. */
struct sc_error *sc_warehouse_refresh(struct sc_catalog *c, const struct sc_warner *warner);
/* With the mutex held. */
struct sc_error *sc_warehouse_save_changes(struct sc_warehouse *w);
/* The next refresh reads everything. */
void sc_warehouse_invalidate(struct sc_warehouse *w);
/* FILE_CORRUPT if the table is missing only because its entry was left out. */
struct sc_error *sc_warehouse_check_missing(struct sc_warehouse *w, struct sc_str schema, struct sc_str name);
/* The number of the last commit that has begun. */
struct sc_error *sc_warehouse_last_announced(struct sc_warehouse *w, uint64_t *ret);
/* Invalidates it if it has loaded a later commit than that, which may have been incomplete. */
void sc_warehouse_distrust_after(struct sc_warehouse *w, uint64_t commit);

#endif
