#include <pthread.h>

#include "client.h"
#include "net/loop/loop.h"

#define IDLE_MAX 4u /* each holds a thread of the server */
/* A load balancer forgets an idle connection without a word, and a change on it would have an unknown outcome. */
#define IDLE_MS_MAX 30000

struct idle {
    struct sc_thrift_connection *connection; /* NULL: the slot is free */
    char *identity;
    sc_ms since;
};

struct sc_metastore_pool {
    pthread_mutex_t lock;
    struct idle slots[IDLE_MAX];
};

static void discard(struct idle *slot) {
    sc_thrift_close(slot->connection);
    free(slot->identity);
    *slot = (struct idle){0};
}

struct sc_error *sc_metastore_pool_new(struct sc_metastore_pool **ret) {
    SC_TRY_ALLOC(*ret = calloc(1, sizeof **ret));
    (*ret)->lock = (pthread_mutex_t)PTHREAD_MUTEX_INITIALIZER;
    return NULL;
}

void sc_metastore_pool_free(struct sc_metastore_pool *pool) {
    if (!pool)
        return;
    for (size_t i = 0; i < IDLE_MAX; i++)
        discard(&pool->slots[i]);
    pthread_mutex_destroy(&pool->lock);
    free(pool);
}

struct sc_thrift_connection *sc_hive_pool_take(struct sc_metastore_pool *pool, const char *identity) {
    struct sc_thrift_connection *found = NULL;
    const sc_ms now = sc_now(sc_system_clock());
    pthread_mutex_lock(&pool->lock);
    for (struct idle *slot = pool->slots; slot < pool->slots + IDLE_MAX; slot++) {
        if (slot->connection && (now - slot->since > IDLE_MS_MAX || !sc_thrift_is_idle(slot->connection)))
            discard(slot);
        if (found || !slot->connection || strcmp(slot->identity, identity) != 0)
            continue;
        found = slot->connection;
        slot->connection = NULL;
        discard(slot);
    }
    pthread_mutex_unlock(&pool->lock);
    return found;
}

void sc_hive_pool_give(struct sc_metastore_pool *pool, const char *identity, struct sc_thrift_connection *connection) {
    struct idle given = {connection, strdup(identity), sc_now(sc_system_clock())};
    struct idle *oldest = pool->slots;
    if (!given.identity) {
        discard(&given);
        return;
    }
    pthread_mutex_lock(&pool->lock);
    for (struct idle *slot = pool->slots; slot < pool->slots + IDLE_MAX; slot++)
        oldest = slot->since < oldest->since ? slot : oldest;
    discard(oldest);
    *oldest = given;
    pthread_mutex_unlock(&pool->lock);
}
