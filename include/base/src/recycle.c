#include "base/recycle.h"

#include <pthread.h>
#include <stdlib.h>

#include "base/checked.h"

#define ALIGNMENT 64u
#define LEAST_BITS 16
#define MOST_BITS 23
#define STEPS 4 /* sizes for each power of two */
#define CLASSES ((size_t)(MOST_BITS - LEAST_BITS) * STEPS)

struct waiting {
    struct waiting *next;
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct waiting *young[CLASSES], *old[CLASSES];
static size_t waiting_bytes, limit_bytes;

/* CLASSES: it is not recycled. The checked builds find more if every buffer goes back to malloc. */
static size_t class_of(size_t bytes) {
    if (SC_ASAN || bytes <= (size_t)1 << LEAST_BITS || bytes > (size_t)1 << MOST_BITS)
        return CLASSES;
    const size_t bits = 63 - (size_t)__builtin_clzll(bytes - 1);
    return (bits - LEAST_BITS) * STEPS + ((bytes - 1) >> (bits - 2)) % STEPS;
}

static size_t bytes_of(size_t size_class) {
    return (STEPS + 1 + size_class % STEPS) << (LEAST_BITS - 2 + size_class / STEPS);
}

void *sc_recycle_alloc_aligned(size_t bytes) {
    const size_t size_class = class_of(bytes);
    if (size_class == CLASSES)
        return aligned_alloc(ALIGNMENT, bytes);
    pthread_mutex_lock(&lock);
    struct waiting **list = young[size_class] ? &young[size_class] : &old[size_class], *found = *list;
    if (found) {
        *list = found->next;
        waiting_bytes -= bytes_of(size_class);
    }
    pthread_mutex_unlock(&lock);
    return found ? found : aligned_alloc(ALIGNMENT, bytes_of(size_class));
}

void *sc_recycle_alloc(size_t bytes) {
    return class_of(bytes) == CLASSES ? malloc(bytes) : sc_recycle_alloc_aligned(bytes);
}

void sc_recycle_free(void *p, size_t bytes) {
    const size_t size_class = class_of(bytes);
    if (p && size_class < CLASSES) {
        struct waiting *w = p;
        pthread_mutex_lock(&lock);
        if (waiting_bytes + bytes_of(size_class) <= limit_bytes) {
            w->next = young[size_class];
            young[size_class] = w;
            waiting_bytes += bytes_of(size_class);
            p = NULL;
        }
        pthread_mutex_unlock(&lock);
    }
    free(p);
}

void sc_recycle_expire(void) {
    struct waiting *expired[CLASSES];
    pthread_mutex_lock(&lock);
    for (size_t size_class = 0; size_class < CLASSES; size_class++) {
        expired[size_class] = old[size_class];
        old[size_class] = young[size_class];
        young[size_class] = NULL;
        for (const struct waiting *w = expired[size_class]; w; w = w->next)
            waiting_bytes -= bytes_of(size_class);
    }
    pthread_mutex_unlock(&lock);
    for (size_t size_class = 0; size_class < CLASSES; size_class++)
        for (struct waiting *w = expired[size_class], *next; w; w = next) {
            next = w->next;
            free(w);
        }
}

void sc_recycle_set_limit(size_t bytes) {
    pthread_mutex_lock(&lock);
    limit_bytes = bytes;
    pthread_mutex_unlock(&lock);
    sc_recycle_expire();
    sc_recycle_expire();
}
