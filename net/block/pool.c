#include "pool.h"

#include <sys/resource.h>
#include <unistd.h>

#include "base/condition.h"
#include "base/map.h"
#include "block.h"
#include "metrics/account/wait.h"
#include "net/loop/socket.h"

enum {
    BUCKETS = 512,
    EXTRA_MAX = 64,   /* connections beyond the first of each peer, to all peers together */
    IDLE_MS = 240000, /* a little less than a server waits */
    SWEEP_MS = 30000,
    LOOK_MS = 20, /* cancel tokens wake nobody */
};

struct idle {
    struct sc_block_link link;
    sc_ms since;
};

struct peer {
    struct peer *next;
    pthread_cond_t returned;
    unsigned n_open, n_waiting, n_idle;
    struct idle idle[SC_BLOCK_PEER_CONNECTIONS]; /* the last used at the end */
    char name[SC_PEER_CHARS];
};

struct sc_block_pool {
    const struct sc_clock *clock;
    unsigned capacity;
    pthread_mutex_t lock; /* of all below */
    unsigned n_open, n_extra;
    sc_ms swept;
    struct peer *buckets[BUCKETS];
};

unsigned sc_block_descriptor_limit(void) {
    struct rlimit limit;
    return getrlimit(RLIMIT_NOFILE, &limit) ? 1024 : (unsigned)SC_MIN(limit.rlim_cur, (rlim_t)1 << 17);
}

void sc_block_link_close(struct sc_block_link *link) {
    sc_tls_free(link->tls);
    if (link->fd >= 0)
        close(link->fd);
    *link = (struct sc_block_link){.fd = -1};
}

static struct peer **find_peer(struct sc_block_pool *pool, const char *name) {
    struct peer **at = &pool->buckets[sc_hash_bytes(name, strlen(name)) % BUCKETS];
    while (*at && strcmp((*at)->name, name) != 0)
        at = &(*at)->next;
    return at;
}

static struct peer *need_peer(struct sc_block_pool *pool, const char *name) {
    struct peer **at = find_peer(pool, name);
    if (!*at && (*at = calloc(1, sizeof **at))) {
        sc_cond_init(&(*at)->returned);
        snprintf((*at)->name, sizeof(*at)->name, "%s", name);
    }
    return *at;
}

static void count_closed(struct sc_block_pool *pool, struct peer *peer) {
    pool->n_open--;
    pool->n_extra -= --peer->n_open > 0;
}

static void close_oldest(struct sc_block_pool *pool, struct peer *peer) {
    sc_block_link_close(&peer->idle[0].link);
    memmove(peer->idle, peer->idle + 1, --peer->n_idle * sizeof *peer->idle);
    count_closed(pool, peer);
}

/* Machines come and go, so neither connections nor entries may stay for ever. */
static void sweep(struct sc_block_pool *pool, sc_ms idle_before) {
    for (size_t i = 0; i < BUCKETS; i++) {
        for (struct peer **at = &pool->buckets[i], *peer; (peer = *at);) {
            while (peer->n_idle && peer->idle[0].since < idle_before)
                close_oldest(pool, peer);
            if (peer->n_open || peer->n_waiting) {
                at = &peer->next;
                continue;
            }
            *at = peer->next;
            pthread_cond_destroy(&peer->returned);
            free(peer);
        }
    }
}

/* Readers visit all peers in turn, so the one that was used last is needed again last. */
static void evict(struct sc_block_pool *pool) {
    struct peer *latest = NULL;
    for (size_t i = 0; i < BUCKETS; i++)
        for (struct peer *peer = pool->buckets[i]; peer; peer = peer->next)
            if (peer->n_idle && (!latest || peer->idle[0].since > latest->idle[0].since))
                latest = peer;
    if (latest)
        close_oldest(pool, latest);
}

static bool try_take(struct sc_block_pool *pool, struct peer *peer, struct sc_block_link *ret) {
    if (peer->n_idle) {
        *ret = peer->idle[--peer->n_idle].link;
        return true;
    }
    if (peer->n_open && (peer->n_open == SC_BLOCK_PEER_CONNECTIONS || pool->n_extra == EXTRA_MAX))
        return false;
    if (!peer->n_open && pool->n_open == pool->capacity)
        evict(pool);
    if (pool->n_open == pool->capacity)
        return false;
    pool->n_open++;
    pool->n_extra += peer->n_open++ > 0;
    return true;
}

struct sc_error *sc_block_pool_take(struct sc_block_pool *pool, const char *name, const struct sc_cancel *cancel,
                                    sc_ms deadline, struct sc_block_link *ret, bool *ret_is_late) {
    const sc_ms now = sc_now(pool->clock);
    *ret = (struct sc_block_link){.fd = -1};
    *ret_is_late = false;
    pthread_mutex_lock(&pool->lock);
    if (now - pool->swept >= SWEEP_MS) {
        pool->swept = now;
        sweep(pool, now - IDLE_MS);
    }
    struct peer *peer = need_peer(pool, name);
    struct sc_error *e = peer ? NULL : sc_error_no_memory();
    while (peer && !try_take(pool, peer, ret)) {
        e = sc_cancel_check(cancel);
        *ret_is_late = !e && sc_now(pool->clock) >= deadline;
        if (e || *ret_is_late)
            break;
        peer->n_waiting++;
        SC_WAIT(NETWORK, sc_cond_wait_for(&peer->returned, &pool->lock, LOOK_MS));
        peer->n_waiting--;
    }
    pthread_mutex_unlock(&pool->lock);
    return e;
}

void sc_block_pool_return(struct sc_block_pool *pool, const char *name, struct sc_block_link link) {
    pthread_mutex_lock(&pool->lock);
    struct peer *peer = *find_peer(pool, name);
    if (link.fd >= 0)
        peer->idle[peer->n_idle++] = (struct idle){link, sc_now(pool->clock)};
    else
        count_closed(pool, peer);
    pthread_cond_signal(&peer->returned);
    pthread_mutex_unlock(&pool->lock);
}

struct sc_error *sc_block_pool_new(unsigned capacity, const struct sc_clock *clock, struct sc_block_pool **ret) {
    SC_TRY_ALLOC(*ret = calloc(1, sizeof **ret));
    (*ret)->clock = clock;
    (*ret)->capacity = capacity ? capacity : SC_MAX(sc_block_descriptor_limit() / 4, 1U);
    pthread_mutex_init(&(*ret)->lock, NULL);
    return NULL;
}

void sc_block_pool_free(struct sc_block_pool *pool) {
    if (!pool)
        return;
    sweep(pool, SC_NEVER);
    pthread_mutex_destroy(&pool->lock);
    free(pool);
}
