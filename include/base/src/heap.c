#include "base/heap.h"

#include <malloc.h>
#include <stdlib.h>

#include "base/condition.h"

#define HEAPS_PER_CORE 2u
/* What glibc's own limits grow to. They stop growing once one is set. */
#define MAPPED_BYTES (32 << 20)
#define KEPT_BYTES (64 << 20)
#define SHRINKING_BYTES ((size_t)64 << 10) /* freeing a smaller block does not shrink its heap */

static uint32_t heaps;

void sc_heap_share(uint32_t cores) {
    const uint32_t count = HEAPS_PER_CORE * SC_MAX(cores, 2u);
    if (mallopt(M_ARENA_MAX, (int)count) && mallopt(M_MMAP_THRESHOLD, MAPPED_BYTES) &&
        mallopt(M_TRIM_THRESHOLD, KEPT_BYTES))
        heaps = count;
}

/* Frees a block in this thread's heap, and holds on to that heap while `*left` more threads do the same. */
static void *shrink_heaps(void *left) {
    void *volatile block = malloc(SHRINKING_BYTES);
    free(block);
    pthread_t next;
    if ((*(uint32_t *)left)-- && !sc_thread_create_masked(&next, shrink_heaps, left))
        pthread_join(next, NULL);
    return NULL;
}

void sc_heap_trim(void) {
    malloc_trim(0);
    if (!heaps)
        return;
    /* New threads take the heaps that have no thread, and then all of them in turn. */
    uint32_t left = 2 * heaps;
    mallopt(M_TRIM_THRESHOLD, 0);
    shrink_heaps(&left);
    mallopt(M_TRIM_THRESHOLD, KEPT_BYTES);
}
