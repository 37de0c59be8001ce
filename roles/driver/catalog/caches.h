/* What providers keep between the statements of all sessions, for as long as the catalog lives. Any thread. */
#ifndef SC_CATALOG_CACHES_H
#define SC_CATALOG_CACHES_H

#include <pthread.h>

#include "catalog.h"

/* Static; its address identifies the cache. The cache itself must be thread-safe. */
struct sc_catalog_cache_kind {
    struct sc_error *(*create)(void **ret);
    void (*refresh)(void *cache); /* for sc_catalog_refresh */
    void (*destroy)(void *cache);
    void (*forget)(void *cache, struct sc_str directory); /* for sc_catalog_forget; may be NULL */
};

/* Creates it on first use. The catalog owns it. An error leaves *ret as it was. */
struct sc_error *sc_catalog_cache(struct sc_catalog *c, const struct sc_catalog_cache_kind *kind, void **ret);
/* Frees what is cached of the table in this directory, which has been dropped. */
void sc_catalog_forget(struct sc_catalog *c, struct sc_str directory);

/* ---- private to the directory ---- */

struct sc_catalog_caches {
    pthread_mutex_t lock;
    struct sc_catalog_cache_entry *first;
};

struct sc_catalog_caches *sc_catalog_caches(struct sc_catalog *c);
void sc_catalog_caches_destroy(struct sc_catalog_caches *caches);

#endif
