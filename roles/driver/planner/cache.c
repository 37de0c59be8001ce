/* The DataFrames that a session keeps between requests: those that a client refers to by ID, and the most recently
 * used others by their digest. */
#include <pthread.h>

#include "step.h"

#define RECENT_MAX 128u
#define KEPT_MAX 1000000u

struct recent {
    struct sc_plan_digest digest;
    struct sc_dataframe *df; /* NULL: the entry is free */
    uint64_t used;
};

struct sc_plan_cache {
    struct sc_plan_cache *home; /* whose `kept` is used: itself, or one that sessions share */
    pthread_mutex_t lock;       /* of the next three */
    struct sc_arena mem;        /* of `kept` */
    struct sc_map kept;
    size_t n_removed; /* since `mem` was new */
    uint64_t clock;
    struct recent recent[RECENT_MAX];
};

struct sc_error *sc_plan_cache_new(struct sc_plan_cache *common, struct sc_plan_cache **ret) {
    SC_TRY_ALLOC(*ret = calloc(1, sizeof **ret));
    (*ret)->home = common ? common : *ret;
    pthread_mutex_init(&(*ret)->lock, NULL);
    return NULL;
}

void sc_plan_cache_invalidate(struct sc_plan_cache *c) {
    for (size_t i = 0; i < RECENT_MAX; i++) {
        sc_shared_unref(c->recent[i].df);
        c->recent[i] = (struct recent){0};
    }
}

void sc_plan_cache_free(struct sc_plan_cache *c) {
    if (!c)
        return;
    sc_plan_cache_invalidate(c);
    for (uint32_t i = 0; i < c->kept.n; i++) /* oldest first, so that no release cascades far */
        sc_shared_unref(c->kept.entries[i].value);
    sc_arena_free(&c->mem);
    pthread_mutex_destroy(&c->lock);
    free(c);
}

struct sc_dataframe *sc_plan_cache_recent(struct sc_plan_cache *c, const struct sc_plan_digest *d) {
    for (size_t i = 0; i < RECENT_MAX; i++) {
        if (c->recent[i].df && !memcmp(&c->recent[i].digest, d, sizeof *d)) {
            c->recent[i].used = ++c->clock;
            return c->recent[i].df;
        }
    }
    return NULL;
}

void sc_plan_cache_remember(struct sc_plan_cache *c, const struct sc_plan_digest *d, struct sc_dataframe *df) {
    struct recent *oldest = &c->recent[0];
    for (size_t i = 1; i < RECENT_MAX; i++)
        if (c->recent[i].used < oldest->used)
            oldest = &c->recent[i];
    sc_shared_unref(oldest->df);
    *oldest = (struct recent){*d, sc_shared_ref(df), ++c->clock};
}

struct sc_dataframe *sc_plan_cache_find(struct sc_plan_cache *c, struct sc_str id) {
    c = c->home;
    pthread_mutex_lock(&c->lock);
    struct sc_dataframe *df = sc_map_get(&c->kept, id);
    if (df)
        sc_shared_ref(df);
    pthread_mutex_unlock(&c->lock);
    return df;
}

struct sc_error *sc_plan_find_kept(struct sc_df_planner *p, struct sc_str id, struct sc_dataframe **ret) {
    *ret = sc_plan_cache_find(p->cache, id);
    return *ret ? sc_hold_add(&p->hold, *ret) : NULL;
}

struct sc_error *sc_plan_cache_keep(struct sc_plan_cache *c, struct sc_str id, struct sc_dataframe *df) {
    c = c->home;
    pthread_mutex_lock(&c->lock);
    struct sc_dataframe *old = sc_map_get(&c->kept, id);
    const bool has_room = old || c->kept.live < KEPT_MAX;
    const bool is_kept = has_room && sc_map_put(&c->mem, &c->kept, id, df);
    if (is_kept)
        sc_shared_ref(df);
    pthread_mutex_unlock(&c->lock);
    if (!has_room)
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", SC_F("more than %u live DataFrames in a session", KEPT_MAX)});
    if (!is_kept)
        return sc_error_no_memory();
    sc_shared_unref(old);
    return NULL;
}

/* Removed keys stay in the arena, so a long session moves the live ones to a new one now and then. */
static void compact(struct sc_plan_cache *c) {
    struct sc_arena mem = {0};
    struct sc_map kept = {0};
    for (uint32_t i = 0; i < c->kept.n; i++) {
        const struct sc_map_entry *e = &c->kept.entries[i];
        if (e->value && !sc_map_put(&mem, &kept, e->key, e->value)) {
            sc_arena_free(&mem);
            return;
        }
    }
    sc_arena_free(&c->mem);
    c->mem = mem;
    c->kept = kept;
    c->n_removed = 0;
}

void sc_plan_cache_remove(struct sc_plan_cache *c, struct sc_str id) {
    c = c->home;
    pthread_mutex_lock(&c->lock);
    struct sc_dataframe *df = sc_map_remove(&c->kept, id);
    if (++c->n_removed > (size_t)c->kept.live + RECENT_MAX)
        compact(c);
    pthread_mutex_unlock(&c->lock);
    sc_shared_unref(df);
}
