/* Idle clients, the latest first. A thread closes those that have been idle for long, since they hold connections and
 * records that were fetched ahead; it starts with the first of them. */
#include <pthread.h>

#include "base/condition.h"
#include "private.h"

#define IDLE_MAX 64u
#define REST_MS 2000 /* after which an idle consumer that gets no records stops asking for them */
#define IDLE_MS ((sc_ms)5 * 60 * 1000)

struct sc_kafka_pool {
    pthread_mutex_t lock;
    pthread_cond_t wake;
    pthread_t thread;
    bool has_thread, is_closing;
    struct sc_kafka_client *idle;
};

struct sc_kafka_pool *sc_kafka_pool_new(void) {
    struct sc_kafka_pool *pool = malloc(sizeof *pool);
    if (pool) {
        *pool = (struct sc_kafka_pool){.lock = PTHREAD_MUTEX_INITIALIZER};
        sc_cond_init(&pool->wake);
    }
    return pool;
}

static void close_all(struct sc_kafka_client *c) {
    for (struct sc_kafka_client *next; c; c = next) {
        next = c->next;
        sc_kafka_close(c);
    }
}

void sc_kafka_pool_free(struct sc_kafka_pool *pool) {
    if (!pool)
        return;
    pthread_mutex_lock(&pool->lock);
    pool->is_closing = true;
    pthread_cond_signal(&pool->wake);
    pthread_mutex_unlock(&pool->lock);
    if (pool->has_thread)
        pthread_join(pool->thread, NULL);
    close_all(pool->idle);
    pthread_cond_destroy(&pool->wake);
    pthread_mutex_destroy(&pool->lock);
    free(pool);
}

/* With the lock. Returns the clients that are too old or too many. */
static struct sc_kafka_client *cut_surplus(struct sc_kafka_pool *pool) {
    sc_ms oldest_ms = sc_kafka_now_ms() - IDLE_MS;
    struct sc_kafka_client **at = &pool->idle;
    for (unsigned n = 0; *at && n < IDLE_MAX && (*at)->idle_since_ms > oldest_ms; n++)
        at = &(*at)->next;
    struct sc_kafka_client *surplus = *at;
    *at = NULL;
    return surplus;
}

static void *expire(void *arg) {
    struct sc_kafka_pool *pool = arg;
    pthread_mutex_lock(&pool->lock);
    while (!pool->is_closing) {
        sc_cond_wait_for(&pool->wake, &pool->lock, pool->idle ? 1000 : 30000);
        for (struct sc_kafka_client *c = pool->idle; c; c = c->next)
            if (sc_kafka_now_ms() - c->idle_since_ms >= REST_MS)
                sc_kafka_cursor_rest(c);
        struct sc_kafka_client *surplus = cut_surplus(pool);
        pthread_mutex_unlock(&pool->lock);
        close_all(surplus);
        pthread_mutex_lock(&pool->lock);
    }
    pthread_mutex_unlock(&pool->lock);
    return NULL;
}

static bool serves(const struct sc_kafka_client *c, struct sc_str settings, const struct sc_kafka_range *range) {
    const struct sc_kafka_range *own = &c->cursor.read.range;
    if (!sc_str_eq(c->settings, settings))
        return false;
    return range ? own->topic && own->partition == range->partition && !strcmp(own->topic, range->topic)
                 : c->role == SC_KAFKA_PRODUCER;
}

/* Prefers a consumer that has stopped where the range begins. */
static struct sc_kafka_client *take_idle(struct sc_kafka_pool *pool, struct sc_str settings,
                                         const struct sc_kafka_range *range) {
    struct sc_kafka_client **best = NULL, *c = NULL;
    pthread_mutex_lock(&pool->lock);
    for (struct sc_kafka_client **at = &pool->idle; *at; at = &(*at)->next)
        if (serves(*at, settings, range) && (!best || (range && (*at)->cursor.read.range.from == range->from)))
            best = at;
    if (best) {
        c = *best;
        *best = c->next;
    }
    pthread_mutex_unlock(&pool->lock);
    return c;
}

struct sc_error *sc_kafka_acquire(struct sc_kafka_pool *pool, struct sc_str settings,
                                  const struct sc_kafka_range *range, struct sc_kafka_client **ret) {
    struct sc_kafka_client *c = pool ? take_idle(pool, settings, range) : NULL;
    *ret = NULL;
    if (c)
        sc_kafka_forget_errors(c);
    if (c && !c->is_refused) {
        *ret = c;
        return NULL;
    }
    sc_kafka_close(c);
    return sc_kafka_open(range ? SC_KAFKA_CONSUMER : SC_KAFKA_PRODUCER, settings, ret);
}

void sc_kafka_release(struct sc_kafka_pool *pool, struct sc_kafka_client *c) {
    if (!pool || !c) {
        sc_kafka_close(c);
        return;
    }
    c->next = NULL;
    pthread_mutex_lock(&pool->lock);
    if (!pool->has_thread)
        pool->has_thread = !pthread_create(&pool->thread, NULL, expire, pool);
    if (pool->has_thread) {
        c->idle_since_ms = sc_kafka_now_ms();
        c->next = pool->idle;
        pool->idle = c;
        c = cut_surplus(pool);
    }
    pthread_mutex_unlock(&pool->lock);
    close_all(c);
}
