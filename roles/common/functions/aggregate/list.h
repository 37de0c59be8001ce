/* Private: the state of collect_list, which is items in chunks of the operator's heap. Saved, it is all their bytes. */
#ifndef SC_FUNCTIONS_AGGREGATE_LIST_H
#define SC_FUNCTIONS_AGGREGATE_LIST_H

#include "aggregate.h"

#define SC_LIST_CHUNK_MIN 64u
#define SC_LIST_PREFETCH_ROWS 6u

struct sc_list_chunk { /* whole items only */
    struct sc_list_chunk *next;
    uint32_t used, cap;
    char bytes[];
};

struct sc_agg_list {
    struct sc_list_chunk *first, *last;
    uint64_t bytes;
};

/* Copies whole items. Fails only when out of memory. */
struct sc_error *sc_list_append(struct sc_agg_list *l, const char *p, size_t n, struct sc_agg_heap *heap);

/* With many groups, the list, its last chunk's header and that chunk's end are three cache misses, each found through
 * the one before. GCC drops calls of a function that only prefetches. */
static inline __attribute__((always_inline)) void sc_list_prefetch_ends(void *const *states, uint32_t i, uint32_t n) {
    if (n - i <= 3 * SC_LIST_PREFETCH_ROWS)
        return;
    const struct sc_agg_list *later = states[i + 2 * SC_LIST_PREFETCH_ROWS], *soon = states[i + SC_LIST_PREFETCH_ROWS];
    __builtin_prefetch(states[i + 3 * SC_LIST_PREFETCH_ROWS]);
    __builtin_prefetch(later->last);
    if (soon->last)
        __builtin_prefetch(soon->last->bytes + SC_MIN(soon->last->used + 16, soon->last->cap), 1);
}

/* The same for reading lists from their start. */
static inline __attribute__((always_inline)) void sc_list_prefetch_starts(void *const *states, uint32_t i, uint32_t n) {
    if (n - i <= 3 * SC_LIST_PREFETCH_ROWS)
        return;
    const struct sc_agg_list *later = states[i + 2 * SC_LIST_PREFETCH_ROWS], *soon = states[i + SC_LIST_PREFETCH_ROWS];
    __builtin_prefetch(states[i + 3 * SC_LIST_PREFETCH_ROWS]);
    __builtin_prefetch(later->first);
    __builtin_prefetch(later->last);
    if (soon->first)
        __builtin_prefetch(soon->first->bytes + SC_LIST_CHUNK_MIN - 1);
    if (soon->first)
        __builtin_prefetch(soon->last->bytes + soon->last->used);
}

#endif
