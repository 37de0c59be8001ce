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
};

/* Creates it on first use. The catalog owns it. */
struct sc_error *sc_catalog_cache(struct sc_catalog *c, const struct sc_catalog_cache_kind *kind, void **ret);

/* ---- private to the directory ---- */

struct sc_catalog_caches {
    pthread_mutex_t lock;
    struct sc_catalog_cache_entry *first;
};

struct sc_catalog_caches *sc_catalog_caches(struct sc_catalog *c);
void sc_catalog_caches_destroy(struct sc_catalog_caches *caches);

#endif
