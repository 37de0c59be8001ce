/* Arenas: memory with a named lifetime.
 *
 * An arena belongs to one owner and one thread at a time. Everything allocated from it lives until the arena is reset
 * or freed; nothing is freed singly. Name the lifetime in the variable (`query_arena`, `batch_arena`), so that a
 * reader sees what must not outlive what. Bulk column data does not come from arenas but from the memory manager.
 *
 * Allocation returns NULL when memory is exhausted; callers turn that into SC_E_OUT_OF_MEMORY (SC_TRY_ALLOC in error.h). */
#ifndef SC_BASE_ARENA_H
#define SC_BASE_ARENA_H

#include <stdlib.h>

#include "base/check.h"
#include "base/checked.h"
#include "base/str.h"

struct sc_arena_block {
    struct sc_arena_block *next;
    size_t cap, used; /* bytes of data[] */
    _Alignas(16) unsigned char data[];
};

struct sc_arena_child;

/* Who bounds an arena: asked for every block of SC_ARENA_BLOCK_MAX bytes and more, told when one is freed. */
struct sc_arena_bank {
    bool (*take)(struct sc_arena_bank *b, size_t bytes); /* false: refused, and the allocation gives NULL */
    void (*give)(struct sc_arena_bank *b, size_t bytes);
    size_t most, left; /* bytes it gives in all, for messages; and now */
};

struct sc_arena {
    struct sc_arena_block *head; /* the block being filled, then the full ones */
    size_t total;                /* bytes held from malloc, for metering */
    struct sc_arena_child *children;
    struct sc_arena_bank *bank;  /* set while the arena is empty, kept by sc_arena_free; NULL: unbounded */
};

struct sc_arena_child { /* lies in its parent */
    struct sc_arena arena;
    struct sc_arena_child *next;
};

#define SC_ARENA_BLOCK_MIN ((size_t)4096)
#define SC_ARENA_BLOCK_MAX ((size_t)1 << 20)
#define SC_ARENA_KEEP_MAX ((size_t)8 << 20) /* a block that held one huge value does not stay */
#define SC_ARENA_RED_ZONE (SC_ASAN ? 16 : 0) /* bytes behind each allocation */

static inline void sc_arena_init(struct sc_arena *a) { *a = (struct sc_arena){0}; }

void sc_arena_free(struct sc_arena *a);

/* Forgets everything allocated but keeps the newest block, so that a loop that resets does not go back to malloc. */
void sc_arena_reset(struct sc_arena *a);

/* Adds a block of at least `need` bytes, and returns it. NULL: out of memory. */
struct sc_arena_block *sc_arena_grow_(struct sc_arena *a, size_t need);

/* `n` bytes aligned to 16, not zeroed. NULL when memory is exhausted or n is absurd. */
static inline void *sc_arena_alloc(struct sc_arena *a, size_t n) {
    size_t need;
    if (!sc_size_add(n, 15 + SC_ARENA_RED_ZONE, &need)) return NULL;
    need &= ~(size_t)15;
    struct sc_arena_block *b = a->head;
    if (SC_UNLIKELY(!b || b->cap - b->used < need) && !(b = sc_arena_grow_(a, need))) return NULL;
    void *p = b->data + b->used;
    b->used += need;
    sc_mark(SC_MARK_ALLOCATED, p, n);
    return p;
}

void *sc_arena_zalloc(struct sc_arena *a, size_t count, size_t each);

/* An arena that is reset for itself and ends with `a`. NULL when memory is exhausted. */
struct sc_arena *sc_arena_child(struct sc_arena *a);

/* One zeroed T, or an array of them. */
#define SC_NEW(arena, T) ((T *)sc_arena_zalloc((arena), 1, sizeof(T)))
#define SC_NEW_N(arena, T, n) ((T *)sc_arena_zalloc((arena), (n), sizeof(T)))

/* A NUL-terminated copy; NULL when memory is exhausted. */
char *sc_arena_strndup(struct sc_arena *a, const char *s, size_t n);
char *sc_arena_strdup(struct sc_arena *a, const char *s);

/* A copy that is also NUL-terminated; .p is NULL when memory is exhausted. */
struct sc_str sc_arena_str(struct sc_arena *a, struct sc_str s);

/* The same, with ASCII letters in lower case. */
struct sc_str sc_arena_lower(struct sc_arena *a, struct sc_str s);

SC_PRINTF(2, 3) char *sc_arena_printf(struct sc_arena *a, const char *fmt, ...);

#endif
