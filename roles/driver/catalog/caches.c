#include "caches.h"

struct sc_catalog_cache_entry {
    struct sc_catalog_cache_entry *next;
    const struct sc_catalog_cache_kind *kind;
    void *cache;
};

static struct sc_error *find_or_create(struct sc_catalog_caches *caches, const struct sc_catalog_cache_kind *kind,
                                       void **ret) {
    struct sc_catalog_cache_entry *entry = caches->first;
    while (entry && entry->kind != kind)
        entry = entry->next;
    if (entry) {
        *ret = entry->cache;
        return NULL;
    }
    void *cache;
    SC_TRY(kind->create(&cache));
    entry = malloc(sizeof *entry);
    if (!entry) {
        kind->destroy(cache);
        return sc_error_no_memory();
    }
    *entry = (struct sc_catalog_cache_entry){caches->first, kind, cache};
    caches->first = entry;
    *ret = cache;
    return NULL;
}

struct sc_error *sc_catalog_cache(struct sc_catalog *c, const struct sc_catalog_cache_kind *kind, void **ret) {
    struct sc_catalog_caches *caches = sc_catalog_caches(c);
    pthread_mutex_lock(&caches->lock);
    struct sc_error *e = find_or_create(caches, kind, ret);
    pthread_mutex_unlock(&caches->lock);
    return e;
}

void sc_catalog_refresh(struct sc_catalog *c) {
    struct sc_catalog_caches *caches = sc_catalog_caches(c);
    pthread_mutex_lock(&caches->lock);
    for (const struct sc_catalog_cache_entry *entry = caches->first; entry; entry = entry->next)
        entry->kind->refresh(entry->cache);
    pthread_mutex_unlock(&caches->lock);
}

void sc_catalog_forget(struct sc_catalog *c, struct sc_str directory) {
    struct sc_catalog_caches *caches = sc_catalog_caches(c);
    pthread_mutex_lock(&caches->lock);
    for (const struct sc_catalog_cache_entry *entry = caches->first; entry; entry = entry->next)
        if (entry->kind->forget)
            entry->kind->forget(entry->cache, directory);
    pthread_mutex_unlock(&caches->lock);
}

void sc_catalog_caches_destroy(struct sc_catalog_caches *caches) {
    while (caches->first) {
        struct sc_catalog_cache_entry *entry = caches->first;
        caches->first = entry->next;
        entry->kind->destroy(entry->cache);
        free(entry);
    }
    pthread_mutex_destroy(&caches->lock);
}
