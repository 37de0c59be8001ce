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

static inline void sc_arena_free_blocks_(struct sc_arena *a, struct sc_arena_block *b) {
    for (struct sc_arena_block *next; b; b = next) {
        next = b->next;
        if (a->bank && b->cap >= SC_ARENA_BLOCK_MAX) a->bank->give(a->bank, b->cap);
        sc_mark(SC_MARK_FREED, b->data, b->used);
        free(b);
    }
}

static inline void sc_arena_free(struct sc_arena *a) {
    for (struct sc_arena_child *c = a->children; c; c = c->next) sc_arena_free(&c->arena);
    sc_arena_free_blocks_(a, a->head);
    *a = (struct sc_arena){.bank = a->bank};
}

/* Forgets everything allocated but keeps the newest block, so that a loop that resets does not go back to malloc. */
static inline void sc_arena_reset(struct sc_arena *a) {
    struct sc_arena_block *keep = a->head;
    for (struct sc_arena_child *c = a->children; c; c = c->next) sc_arena_free(&c->arena);
    a->children = NULL;
    if (!keep) return;
    if (keep->cap > SC_ARENA_KEEP_MAX || SC_CHECKED) { /* a stale pointer into a kept block would soon look valid again */
        sc_arena_free(a);
        return;
    }
    sc_arena_free_blocks_(a, keep->next);
    keep->next = NULL;
    sc_mark(SC_MARK_FREED, keep->data, keep->used);
    keep->used = 0;
    a->total = keep->cap;
}

/* `n` bytes aligned to 16, not zeroed. NULL when memory is exhausted or n is absurd. */
static inline void *sc_arena_alloc(struct sc_arena *a, size_t n) {
    size_t need, size;
    if (!sc_size_add(n, 15 + SC_ARENA_RED_ZONE, &need)) return NULL;
    need &= ~(size_t)15;
    struct sc_arena_block *b = a->head;
    if (!b || b->cap - b->used < need) {
        size_t cap = b ? SC_MIN(b->cap * 2, SC_ARENA_BLOCK_MAX) : SC_ARENA_BLOCK_MIN;
        if (cap < need) cap = need;
        if (!sc_size_add(cap, sizeof *b, &size)) return NULL;
        bool asks = a->bank && cap >= SC_ARENA_BLOCK_MAX;
        if (asks && !a->bank->take(a->bank, cap)) return NULL;
        b = malloc(size);
        if (!b) {
            if (asks) a->bank->give(a->bank, cap);
            return NULL;
        }
        b->cap = cap;
        b->used = 0;
        sc_mark(SC_MARK_NO_ACCESS, b->data, cap);
        b->next = a->head;
        a->head = b;
        a->total += cap;
    }
    void *p = b->data + b->used;
    b->used += need;
    sc_mark(SC_MARK_ALLOCATED, p, n);
    return p;
}

static inline void *sc_arena_zalloc(struct sc_arena *a, size_t count, size_t each) {
    size_t n;
    if (!sc_size_mul(count, each, &n)) return NULL;
    void *p = sc_arena_alloc(a, n);
    if (p) memset(p, 0, n);
    return p;
}

/* An arena that is reset for itself and ends with `a`. NULL when memory is exhausted. */
static inline struct sc_arena *sc_arena_child(struct sc_arena *a) {
    struct sc_arena_child *c = sc_arena_zalloc(a, 1, sizeof *c);
    if (!c) return NULL;
    c->next = a->children;
    c->arena.bank = a->bank;
    a->children = c;
    return &c->arena;
}

/* One zeroed T, or an array of them. */
#define SC_NEW(arena, T) ((T *)sc_arena_zalloc((arena), 1, sizeof(T)))
#define SC_NEW_N(arena, T, n) ((T *)sc_arena_zalloc((arena), (n), sizeof(T)))

/* A NUL-terminated copy; NULL when memory is exhausted. */
static inline char *sc_arena_strndup(struct sc_arena *a, const char *s, size_t n) {
    size_t size;
    if (!sc_size_add(n, 1, &size)) return NULL;
    char *p = sc_arena_alloc(a, size);
    if (!p) return NULL;
    if (n) memcpy(p, s, n);
    p[n] = 0;
    return p;
}
static inline char *sc_arena_strdup(struct sc_arena *a, const char *s) { return sc_arena_strndup(a, s, strlen(s)); }

/* A copy that is also NUL-terminated; .p is NULL when memory is exhausted. */
static inline struct sc_str sc_arena_str(struct sc_arena *a, struct sc_str s) {
    char *p = sc_arena_strndup(a, s.p, s.n);
    return (struct sc_str){p, p ? s.n : 0};
}

/* The same, with ASCII letters in lower case. */
static inline struct sc_str sc_arena_lower(struct sc_arena *a, struct sc_str s) {
    char *p = sc_arena_strndup(a, s.p, s.n);
    for (size_t i = 0; p && i < s.n; i++) p[i] = sc_lower(p[i]);
    return (struct sc_str){p, p ? s.n : 0};
}

static inline SC_PRINTF(2, 3) char *sc_arena_printf(struct sc_arena *a, const char *fmt, ...) {
    va_list ap;
    va_start(ap, fmt);
    int n = vsnprintf(NULL, 0, fmt, ap);
    va_end(ap);
    if (n < 0) return NULL;
    char *p = sc_arena_alloc(a, (size_t)n + 1);
    if (!p) return NULL;
    va_start(ap, fmt);
    vsnprintf(p, (size_t)n + 1, fmt, ap);
    va_end(ap);
    return p;
}

#endif
