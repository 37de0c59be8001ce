/* Where sketches and aggregate states keep their variable-length parts. The caller owns the heap and frees all of it at
 * once; one thread uses it at a time. */
#ifndef SC_SKETCH_HEAP_H
#define SC_SKETCH_HEAP_H

#include "base/arena.h"
#include "base/error.h"

struct sc_agg_heap {
    /* Copies n bytes into the heap; with p NULL it only allocates them. Returns NULL when out of memory. */
    const char *(*keep)(struct sc_agg_heap *h, const char *p, uint32_t n);
};

struct sc_agg_arena { /* a heap with an arena of its own */
    struct sc_agg_heap base;
    struct sc_arena mem;
};
static inline const char *sc_agg_arena_keep(struct sc_agg_heap *h, const char *p, uint32_t n) {
    char *to = sc_arena_alloc(&((struct sc_agg_arena *)h)->mem, n);
    if (to && p && n)
        memcpy(to, p, n);
    return to;
}

struct sc_agg_lent { /* a heap in a borrowed arena */
    struct sc_agg_heap base;
    struct sc_arena *a;
};
static inline const char *sc_agg_lent_keep(struct sc_agg_heap *h, const char *p, uint32_t n) {
    char *to = sc_arena_alloc(((struct sc_agg_lent *)h)->a, n);
    if (to && p && n)
        memcpy(to, p, n);
    return to;
}

/* n zero bytes, aligned to 8. Returns NULL when out of memory or when n is 2 GiB or more. */
static inline void *sc_agg_room(struct sc_agg_heap *h, size_t n) {
    const char *p = n <= INT32_MAX - 7 ? h->keep(h, NULL, (uint32_t)n + 7) : NULL;
    return p ? memset((void *)(((uintptr_t)p + 7) & ~(uintptr_t)7), 0, n) : NULL;
}

#endif
