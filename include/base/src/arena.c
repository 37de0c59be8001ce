#include "base/arena.h"

#include "base/recycle.h"
#include "base/vec.h"

static void arena_free_blocks(struct sc_arena *a, struct sc_arena_block *b) {
    for (struct sc_arena_block *next; b; b = next) {
        next = b->next;
        if (a->bank && b->cap >= SC_ARENA_BLOCK_MAX)
            a->bank->give(a->bank, b->cap);
        sc_mark(SC_MARK_FREED, b->data, b->used);
        sc_recycle_free(b, sizeof *b + b->cap);
    }
}

void sc_arena_free(struct sc_arena *a) {
    for (struct sc_arena_child *c = a->children; c; c = c->next)
        sc_arena_free(&c->arena);
    arena_free_blocks(a, a->head);
    *a = (struct sc_arena){.bank = a->bank};
}

void sc_arena_reset(struct sc_arena *a) {
    struct sc_arena_block *keep = a->head;
    for (struct sc_arena_child *c = a->children; c; c = c->next)
        sc_arena_free(&c->arena);
    a->children = NULL;
    if (!keep)
        return;
    if (keep->cap > SC_ARENA_KEEP_MAX ||
        SC_CHECKED) { /* a stale pointer into a kept block would soon look valid again */
        sc_arena_free(a);
        return;
    }
    arena_free_blocks(a, keep->next);
    keep->next = NULL;
    sc_mark(SC_MARK_FREED, keep->data, keep->used);
    keep->used = 0;
    a->total = keep->cap;
}

void *sc_arena_zalloc(struct sc_arena *a, size_t count, size_t each) {
    size_t n;
    if (!sc_size_mul(count, each, &n))
        return NULL;
    void *p = sc_arena_alloc(a, n);
    if (p)
        memset(p, 0, n);
    return p;
}

struct sc_arena *sc_arena_child(struct sc_arena *a) {
    struct sc_arena_child *c = sc_arena_zalloc(a, 1, sizeof *c);
    if (!c)
        return NULL;
    c->next = a->children;
    c->arena.bank = a->bank;
    a->children = c;
    return &c->arena;
}

char *sc_arena_strndup(struct sc_arena *a, const char *s, size_t n) {
    size_t size;
    if (!sc_size_add(n, 1, &size))
        return NULL;
    char *p = sc_arena_alloc(a, size);
    if (!p)
        return NULL;
    if (n)
        memcpy(p, s, n);
    p[n] = 0;
    return p;
}

char *sc_arena_strdup(struct sc_arena *a, const char *s) {
    return sc_arena_strndup(a, s, strlen(s));
}

struct sc_str sc_arena_str(struct sc_arena *a, struct sc_str s) {
    char *p = sc_arena_strndup(a, s.p, s.n);
    return (struct sc_str){p, p ? s.n : 0};
}

struct sc_str sc_arena_lower(struct sc_arena *a, struct sc_str s) {
    char *p = sc_arena_strndup(a, s.p, s.n);
    for (size_t i = 0; p && i < s.n; i++)
        p[i] = sc_lower(p[i]);
    return (struct sc_str){p, p ? s.n : 0};
}

char *sc_arena_printf(struct sc_arena *a, const char *fmt, ...) {
    va_list ap;
    va_start(ap, fmt);
    int n = vsnprintf(NULL, 0, fmt, ap);
    va_end(ap);
    if (n < 0)
        return NULL;
    char *p = sc_arena_alloc(a, (size_t)n + 1);
    if (!p)
        return NULL;
    va_start(ap, fmt);
    vsnprintf(p, (size_t)n + 1, fmt, ap);
    va_end(ap);
    return p;
}

struct sc_arena_block *sc_arena_grow_(struct sc_arena *a, size_t need) {
    struct sc_arena_block *b = a->head;
    size_t size;
    size_t cap = b ? SC_MIN(b->cap * 2, SC_ARENA_BLOCK_MAX) : SC_ARENA_BLOCK_MIN;
    if (cap < need)
        cap = need;
    if (!sc_size_add(cap, sizeof *b, &size))
        return NULL;
    bool asks = a->bank && cap >= SC_ARENA_BLOCK_MAX;
    if (asks && !a->bank->take(a->bank, cap))
        return NULL;
    b = sc_recycle_alloc(size);
    if (!b) {
        if (asks)
            a->bank->give(a->bank, cap);
        return NULL;
    }
    b->cap = cap;
    b->used = 0;
    sc_mark(SC_MARK_NO_ACCESS, b->data, cap);
    b->next = a->head;
    a->head = b;
    a->total += cap;
    return b;
}

void *sc_vec_grow_(struct sc_arena *a, void *v, size_t n, size_t *cap, size_t each) {
    size_t want = *cap ? *cap * 2 : 8, bytes;
    if (want < *cap || !sc_size_mul(want, each, &bytes))
        return NULL;
    void *p = sc_arena_alloc(a, bytes);
    if (!p)
        return NULL;
    if (n)
        memcpy(p, v, n * each);
    *cap = want;
    return p;
}
