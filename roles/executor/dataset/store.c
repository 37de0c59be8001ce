#include "store.h"

#include <pthread.h>

struct sc_shard_group {
    struct sc_shard_group *next;
    struct sc_shard_store *store;
    atomic_uint refs;
    uint32_t stage;
    struct sc_account account;
    struct sc_scratch_table scratch;
    struct sc_shard *shards; /* under the store's lock */
};

struct sc_shard_store {
    struct sc_memory *memory;
    const char *const *dirs;
    pthread_mutex_t lock;
    struct sc_shard_group *groups; /* each with one reference */
};

void sc_shard_free(struct sc_shard *s) {
    if (!s)
        return;
    for (size_t i = 0; s->pages.v && i < s->pages.n; i++)
        sc_page_free(s->pages.v[i]);
    sc_arena_free(&s->mem);
    free(s);
}

struct sc_error *sc_shard_store_new(struct sc_memory *memory, const char *const *dirs, struct sc_shard_store **ret) {
    struct sc_shard_store *s = calloc(1, sizeof *s);
    SC_TRY_ALLOC(s);
    s->memory = memory;
    s->dirs = dirs;
    pthread_mutex_init(&s->lock, NULL);
    *ret = s;
    return NULL;
}

void sc_shard_store_free(struct sc_shard_store *s) {
    if (!s)
        return;
    while (s->groups)
        sc_shard_store_drop(s, s->groups->stage);
    pthread_mutex_destroy(&s->lock);
    free(s);
}

/* The link that points, or would point, to the stage's group. With the lock. */
static struct sc_shard_group **link_of(struct sc_shard_store *s, uint32_t stage) {
    struct sc_shard_group **at = &s->groups;
    while (*at && (*at)->stage != stage)
        at = &(*at)->next;
    return at;
}

static struct sc_error *new_group(struct sc_shard_store *s, uint32_t stage, struct sc_shard_group **ret) {
    struct sc_shard_group *g = calloc(1, sizeof *g);
    SC_TRY_ALLOC(g);
    struct sc_error *e = sc_pool_new(s->memory, s->dirs, NULL, &g->account.pool);
    if (e) {
        free(g);
        return e;
    }
    pthread_mutex_init(&g->scratch.lock, NULL);
    g->store = s;
    g->stage = stage;
    atomic_init(&g->refs, 1);
    *ret = g;
    return NULL;
}

struct sc_error *sc_shard_store_open(struct sc_shard_store *s, uint32_t stage, struct sc_shard_group **ret) {
    pthread_mutex_lock(&s->lock);
    struct sc_shard_group **at = link_of(s, stage);
    struct sc_error *e = *at ? NULL : new_group(s, stage, at);
    if (*at) {
        atomic_fetch_add(&(*at)->refs, 1);
        *ret = *at;
    }
    pthread_mutex_unlock(&s->lock);
    return e;
}

void sc_shard_store_drop(struct sc_shard_store *s, uint32_t stage) {
    pthread_mutex_lock(&s->lock);
    struct sc_shard_group **at = link_of(s, stage);
    struct sc_shard_group *g = *at;
    if (g)
        *at = g->next;
    pthread_mutex_unlock(&s->lock);
    sc_shard_group_unref(g);
}

const struct sc_shard *sc_shard_store_find(struct sc_shard_store *s, const struct sc_shard_id *id,
                                           struct sc_shard_group **ret_group) {
    pthread_mutex_lock(&s->lock);
    struct sc_shard_group *g = *link_of(s, id->stage);
    const struct sc_shard *shard = g ? g->shards : NULL;
    while (shard && !sc_shard_id_eq(&shard->id, id))
        shard = shard->next;
    if (shard) {
        atomic_fetch_add(&g->refs, 1);
        *ret_group = g;
    }
    pthread_mutex_unlock(&s->lock);
    return shard;
}

const struct sc_shard *sc_shard_store_list(struct sc_shard_store *s, uint32_t stage,
                                           struct sc_shard_group **ret_group) {
    pthread_mutex_lock(&s->lock);
    struct sc_shard_group *g = *link_of(s, stage);
    const struct sc_shard *first = g ? g->shards : NULL;
    if (first) {
        atomic_fetch_add(&g->refs, 1);
        *ret_group = g;
    }
    pthread_mutex_unlock(&s->lock);
    return first;
}

void sc_shard_group_unref(struct sc_shard_group *g) {
    if (!g || atomic_fetch_sub(&g->refs, 1) != 1)
        return;
    while (g->shards) {
        struct sc_shard *shard = g->shards;
        g->shards = shard->next;
        sc_shard_free(shard);
    }
    sc_pool_free(g->account.pool);
    sc_arena_free(&g->scratch.mem);
    pthread_mutex_destroy(&g->scratch.lock);
    free(g);
}

struct sc_account *sc_shard_group_account(struct sc_shard_group *g) {
    return &g->account;
}

struct sc_scratch_table *sc_shard_group_scratch(struct sc_shard_group *g) {
    return &g->scratch;
}

void sc_shard_group_add(struct sc_shard_group *g, struct sc_shard *shard) {
    pthread_mutex_lock(&g->store->lock);
    shard->next = g->shards;
    g->shards = shard;
    pthread_mutex_unlock(&g->store->lock);
}
