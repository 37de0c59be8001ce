#include "net/loop/thread_pool.h"

#include <sys/queue.h>

#include "base/condition.h"
#include "net/loop/loop.h"

/* Plans are unpacked and analyzed by recursion. Only the pages that are touched cost memory. */
#define STACK_BYTES ((size_t)256 << 20)
#define IDLE_MS 60000

struct worker {
    LIST_ENTRY(worker) link;
    struct sc_thread_pool *pool;
    pthread_t thread;
    pthread_cond_t wake;
    void (*fn)(void *arg); /* NULL: idle */
    void *arg;
};

struct sc_thread_pool {
    const char *name;
    pthread_mutex_t lock;
    pthread_cond_t empty;
    LIST_HEAD(, worker) idle;
    struct worker *ended; /* the last one that ended: the next one joins it */
    uint32_t threads, threads_max;
    bool stopping;
};

static void join(struct worker *w) {
    if (!w)
        return;
    pthread_join(w->thread, NULL);
    pthread_cond_destroy(&w->wake);
    free(w);
}

/* With the lock held. */
static void await_work(struct worker *w) {
    struct sc_thread_pool *p = w->pool;
    sc_ms deadline = sc_now(sc_system_clock()) + IDLE_MS;
    w->fn = NULL;
    LIST_INSERT_HEAD(&p->idle, w, link);
    while (!w->fn && !p->stopping && sc_now(sc_system_clock()) < deadline)
        sc_cond_wait_until(&w->wake, &p->lock, deadline);
    if (!w->fn)
        LIST_REMOVE(w, link);
}

static void *work(void *arg) {
    struct worker *w = arg;
    struct sc_thread_pool *p = w->pool;
    pthread_setname_np(pthread_self(), p->name);
    pthread_mutex_lock(&p->lock);
    while (w->fn) {
        pthread_mutex_unlock(&p->lock);
        w->fn(w->arg);
        pthread_mutex_lock(&p->lock);
        await_work(w);
    }
    struct worker *previous = p->ended;
    p->ended = w;
    if (--p->threads == 0)
        pthread_cond_signal(&p->empty);
    pthread_mutex_unlock(&p->lock);
    join(previous);
    return NULL;
}

static bool start_worker(struct sc_thread_pool *p, void (*fn)(void *arg), void *arg) {
    struct worker *w = malloc(sizeof *w);
    if (!w)
        return false;
    *w = (struct worker){.pool = p, .fn = fn, .arg = arg};
    sc_cond_init(&w->wake);
    pthread_attr_t attr;
    pthread_attr_init(&attr);
    bool started = !pthread_attr_setstacksize(&attr, STACK_BYTES) && !pthread_create(&w->thread, &attr, work, w);
    pthread_attr_destroy(&attr);
    if (started) {
        p->threads++;
    } else {
        pthread_cond_destroy(&w->wake);
        free(w);
    }
    return started;
}

bool sc_thread_pool_run(struct sc_thread_pool *p, void (*fn)(void *arg), void *arg) {
    pthread_mutex_lock(&p->lock);
    struct worker *w = LIST_FIRST(&p->idle);
    if (w) {
        LIST_REMOVE(w, link);
        w->fn = fn;
        w->arg = arg;
        pthread_cond_signal(&w->wake);
    }
    bool runs = w || (p->threads < p->threads_max && start_worker(p, fn, arg));
    pthread_mutex_unlock(&p->lock);
    return runs;
}

struct sc_error *sc_thread_pool_new(const char *name, uint32_t threads_max, struct sc_thread_pool **ret) {
    struct sc_thread_pool *p = calloc(1, sizeof *p);
    SC_TRY_ALLOC(p);
    pthread_mutex_init(&p->lock, NULL);
    pthread_cond_init(&p->empty, NULL);
    p->name = name;
    p->threads_max = threads_max;
    *ret = p;
    return NULL;
}

void sc_thread_pool_free(struct sc_thread_pool *p) {
    if (!p)
        return;
    pthread_mutex_lock(&p->lock);
    p->stopping = true;
    for (struct worker *w = LIST_FIRST(&p->idle); w; w = LIST_NEXT(w, link))
        pthread_cond_signal(&w->wake);
    while (p->threads)
        pthread_cond_wait(&p->empty, &p->lock);
    pthread_mutex_unlock(&p->lock);
    join(p->ended);
    pthread_cond_destroy(&p->empty);
    pthread_mutex_destroy(&p->lock);
    free(p);
}
