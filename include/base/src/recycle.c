#include "base/recycle.h"

#include <malloc.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>

#include "base/checked.h"

#define ALIGNMENT 64u
#define LEAST_BITS 16
#define MOST_BITS 23
#define LIMIT_PARTS 16 /* under a small limit, rounding a large buffer up would waste too much */
#define STEPS 4        /* sizes for each power of two */
#define CLASSES ((size_t)(MOST_BITS - LEAST_BITS) * STEPS)

struct waiting {
    struct waiting *next;
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct waiting *young[CLASSES], *old[CLASSES];
static size_t waiting_bytes;
static atomic_size_t limit_bytes;

/* CLASSES: it is not recycled. The checked builds find more if every buffer goes back to malloc. */
static size_t class_of(size_t bytes) {
    if (SC_ASAN || bytes <= (size_t)1 << LEAST_BITS || bytes > (size_t)1 << MOST_BITS ||
        bytes > limit_bytes / LIMIT_PARTS)
        return CLASSES;
    const size_t bits = 63 - (size_t)__builtin_clzll(bytes - 1);
    return (bits - LEAST_BITS) * STEPS + ((bytes - 1) >> (bits - 2)) % STEPS;
}

static size_t bytes_of(size_t size_class) {
    return (STEPS + 1 + size_class % STEPS) << (LEAST_BITS - 2 + size_class / STEPS);
}

/* Takes buffers of at least so many bytes in all, or all there are, as a list. The caller holds the lock. */
static struct waiting *evict(size_t bytes) {
    struct waiting *evicted = NULL;
    for (size_t i = 0, taken = 0; i < 2 * CLASSES && taken < bytes;) {
        struct waiting **list = i < CLASSES ? &old[i] : &young[i - CLASSES], *w = *list;
        if (!w) {
            i++;
            continue;
        }
        *list = w->next;
        w->next = evicted;
        evicted = w;
        taken += bytes_of(i % CLASSES);
        waiting_bytes -= bytes_of(i % CLASSES);
    }
    return evicted;
}

static void free_list(struct waiting *w) {
    for (struct waiting *next; w; w = next) {
        next = w->next;
        free(w);
    }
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
    struct waiting *evicted = found ? NULL : evict(bytes_of(size_class)); /* so that waiting buffers raise no peak */
    pthread_mutex_unlock(&lock);
    free_list(evicted);
    return found ? found : aligned_alloc(ALIGNMENT, bytes_of(size_class));
}

void *sc_recycle_alloc(size_t bytes) {
    return class_of(bytes) == CLASSES ? malloc(bytes) : sc_recycle_alloc_aligned(bytes);
}

void sc_recycle_free(void *p, size_t bytes) {
    const size_t size_class = class_of(bytes);
    /* The limit may have been lower when it was allocated. */
    if (p && size_class < CLASSES && (uintptr_t)p % ALIGNMENT == 0 && malloc_usable_size(p) >= bytes_of(size_class)) {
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
        free_list(expired[size_class]);
}

void sc_recycle_set_limit(size_t bytes) {
    pthread_mutex_lock(&lock);
    limit_bytes = bytes;
    pthread_mutex_unlock(&lock);
    sc_recycle_expire();
    sc_recycle_expire();
}
