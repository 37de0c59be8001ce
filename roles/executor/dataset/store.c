#include "store.h"

#include <pthread.h>

#define SHORT_LIST_BYTES ((size_t)64 << 10) /* of chunks; not worth counting */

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

struct sc_error *sc_shard_new(struct sc_shard_group *g, struct sc_shard_id id, bool on_disk, uint32_t n_columns,
                              struct sc_shard **ret) {
    SC_TRY_ALLOC(*ret = calloc(1, sizeof **ret));
    **ret = (struct sc_shard){.id = id, .on_disk = on_disk, .n_columns = n_columns, .account = &g->account};
    (*ret)->mem.bank = sc_pool_bank(g->account.pool);
    return NULL;
}

/* A short list lies in the shard's arena. */
static void free_chunks(struct sc_shard *s) {
    const size_t bytes = s->chunks.cap * sizeof *s->chunks.v;
    if (bytes > SHORT_LIST_BYTES)
        sc_mem_free(s->account, s->chunks.v, bytes);
}

static struct sc_error *grow_chunks(struct sc_shard *s) {
    const size_t cap = s->chunks.cap + s->chunks.cap / 2 + 4, bytes = cap * sizeof *s->chunks.v;
    void *list;
    /* A very long list does not wait for room, which finished datasets may hold for good. */
    if (bytes > SC_MEM_SLACK / 2 && bytes > sc_mem_available(s->account->pool))
        return sc_pool_limit_error(s->account->pool, bytes);
    if (bytes > SHORT_LIST_BYTES)
        SC_TRY(sc_mem_alloc(s->account, bytes, &list));
    else
        SC_TRY_ALLOC(list = sc_arena_alloc(&s->mem, bytes));
    if (s->chunks.n)
        memcpy(list, s->chunks.v, s->chunks.n * sizeof *s->chunks.v);
    free_chunks(s);
    s->chunks.v = list;
    s->chunks.cap = cap;
    return NULL;
}

struct sc_error *sc_shard_add_chunk(struct sc_shard *s, uint64_t order, uint32_t rows, uint64_t bytes,
                                    struct sc_stored_block **ret) {
    if (s->chunks.n == s->chunks.cap)
        SC_TRY(grow_chunks(s));
    if (!(*ret = SC_NEW_N(&s->mem, struct sc_stored_block, s->n_columns))) /* an arena does not tell why */
        return sc_pool_limit_error(s->account->pool, SC_ARENA_BLOCK_MAX);
    s->chunks.v[s->chunks.n] = (struct sc_stored_chunk){order, s->chunks.n, bytes, rows, *ret};
    s->chunks.n++;
    return NULL;
}

void sc_shard_free(struct sc_shard *s) {
    if (!s)
        return;
    for (size_t i = 0; s->pages.v && i < s->pages.n; i++)
        sc_page_free(s->pages.v[i]);
    free_chunks(s);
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
