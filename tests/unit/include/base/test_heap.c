/* Trimming releases the free ends of all heaps, whether their threads wait or have ended. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <malloc.h>
#include <pthread.h>
#include <stdlib.h>

#include "base/heap.h"

#define CORES 4u
#define THREADS 6u
#define BLOCK_BYTES ((size_t)8 << 20)

static pthread_barrier_t filled, trimmed;

static void *fill_heap(void *waits) {
    void *volatile block = malloc(BLOCK_BYTES);
    free(block);
    pthread_barrier_wait(&filled);
    if (waits)
        pthread_barrier_wait(&trimmed);
    return NULL;
}

static void the_ends_of_heaps_are_released(void **state) {
    (void)state;
    pthread_t threads[THREADS];
    sc_heap_share(CORES);
    pthread_barrier_init(&filled, NULL, THREADS + 1);
    pthread_barrier_init(&trimmed, NULL, THREADS / 2 + 1);
    for (size_t i = 0; i < THREADS; i++)
        assert_int_equal(pthread_create(&threads[i], NULL, fill_heap, i % 2 ? threads : NULL), 0);
    pthread_barrier_wait(&filled);
    for (size_t i = 0; i < THREADS; i += 2)
        pthread_join(threads[i], NULL);
    const size_t before = mallinfo2().arena;
    sc_heap_trim();
    const size_t after = mallinfo2().arena;
    pthread_barrier_wait(&trimmed);
    for (size_t i = 1; i < THREADS; i += 2)
        pthread_join(threads[i], NULL);
    if (before < BLOCK_BYTES) /* a sanitizer has replaced malloc */
        skip();
    assert_true(before >= THREADS * BLOCK_BYTES);
    assert_true(after < BLOCK_BYTES / 2);
}

int main(void) {
    const struct CMUnitTest tests[] = {cmocka_unit_test(the_ends_of_heaps_are_released)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
