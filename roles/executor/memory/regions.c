#include "regions.h"

#include <sys/mman.h>

#define FIRST_REGION_BYTES ((size_t)32 << 20)
#define DOUBLING_BYTES_MAX ((size_t)1 << 30)

/* A taken block remembers what it was, for sc_span_clear. */
enum block { EMPTY = 0, CACHED = 1, TAKEN = 2 };

struct sc_region {
    struct sc_region *next;
    unsigned char *mem;
    size_t n, n_free, n_cached; /* blocks */
    uint8_t blocks[];
};

/* Address space of n bytes, aligned to a huge page. */
static unsigned char *map_aligned(size_t n) {
    const size_t all = n + SC_HUGE_PAGE_BYTES;
    unsigned char *p = mmap(NULL, all, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    if (p == MAP_FAILED)
        return NULL;
    unsigned char *from = p + (sc_round_up((uintptr_t)p, SC_HUGE_PAGE_BYTES) - (uintptr_t)p);
    if (from > p)
        munmap(p, (size_t)(from - p));
    munmap(from + n, (size_t)(p + all - (from + n)));
    return from;
}

struct sc_region *sc_region_map(size_t bytes, size_t mapped_bytes, bool has_huge_pages) {
    size_t size = FIRST_REGION_BYTES;
    while (size < SC_MAX(bytes, SC_MIN(mapped_bytes, DOUBLING_BYTES_MAX)))
        size *= 2;
    unsigned char *mem = map_aligned(size);
    if (!mem) /* the address space may be limited */
        mem = map_aligned(size = sc_round_up(bytes, FIRST_REGION_BYTES));
    struct sc_region *r = mem ? calloc(1, sizeof *r + size / SC_PAGE_BYTES) : NULL;
    if (!r) {
        if (mem)
            munmap(mem, size);
        return NULL;
    }
    if (has_huge_pages)
        madvise(mem, size, MADV_HUGEPAGE);
    r->mem = mem;
    r->n = r->n_free = size / SC_PAGE_BYTES;
    return r;
}

void sc_regions_add(struct sc_regions *all, struct sc_region *r) {
    *(all->last ? &all->last->next : &all->first) = r;
    all->last = r;
    all->mapped_bytes += r->n * SC_PAGE_BYTES;
}

void sc_regions_unmap(struct sc_regions *all) {
    for (struct sc_region *r = all->first, *next; r; r = next) {
        next = r->next;
        sc_mark(SC_MARK_ACCESSIBLE, r->mem, r->n * SC_PAGE_BYTES);
        munmap(r->mem, r->n * SC_PAGE_BYTES);
        free(r);
    }
}

void sc_regions_stop_huge_pages(const struct sc_region *first, const struct sc_region *last) {
    for (const struct sc_region *r = first; r; r = r == last ? NULL : r->next)
        madvise(r->mem, r->n * SC_PAGE_BYTES, MADV_NOHUGEPAGE);
}

static struct sc_span take(struct sc_regions *all, struct sc_region *r, size_t first, size_t n) {
    for (uint8_t *block = r->blocks + first; block < r->blocks + first + n; block++) {
        r->n_cached -= *block == CACHED;
        all->cached_bytes -= *block == CACHED ? SC_PAGE_BYTES : 0;
        *block |= TAKEN;
    }
    r->n_free -= n;
    return (struct sc_span){r, r->mem + first * SC_PAGE_BYTES, n * SC_PAGE_BYTES};
}

/* The first of the region's runs of n free blocks that has the most cached ones. False: there is no such run. */
static bool find_run(const struct sc_region *r, size_t n, size_t *ret_first, size_t *ret_cached) {
    const size_t enough = SC_MIN(n, r->n_cached);
    bool found = false;
    if (n == 1) {
        *ret_first = (size_t)((const uint8_t *)memchr(r->blocks, enough ? CACHED : EMPTY, r->n) - r->blocks);
        *ret_cached = enough;
        return true;
    }
    for (size_t i = 0, length = 0, cached = 0; i < r->n && !(found && *ret_cached == enough); i++) {
        if (r->blocks[i] & TAKEN) {
            length = cached = 0;
            continue;
        }
        cached += r->blocks[i];
        if (++length > n)
            cached -= r->blocks[i - n];
        if (length < n || (found && cached <= *ret_cached))
            continue;
        found = true;
        *ret_first = i + 1 - n;
        *ret_cached = cached;
    }
    return found;
}

struct sc_span sc_regions_take(struct sc_regions *all, size_t bytes) {
    const size_t n = bytes / SC_PAGE_BYTES;
    struct sc_region *best = NULL;
    size_t best_first = 0, best_cached = 0, first = 0, cached = 0;
    for (struct sc_region *r = all->first; r && best_cached < n; r = r->next) {
        if (r->n_free < n || (best && r->n_cached <= best_cached) || !find_run(r, n, &first, &cached))
            continue;
        if (best && cached <= best_cached)
            continue;
        best = r;
        best_first = first;
        best_cached = cached;
    }
    return best ? take(all, best, best_first, n) : (struct sc_span){0};
}

struct sc_span sc_regions_take_cached(struct sc_regions *all, size_t bytes) {
    struct sc_region *last = NULL;
    for (struct sc_region *r = all->first; r; r = r->next)
        last = r->n_cached ? r : last;
    if (!last)
        return (struct sc_span){0};
    const size_t end = (size_t)((const uint8_t *)memrchr(last->blocks, CACHED, last->n) - last->blocks) + 1;
    size_t n = 1;
    while (n < end && n * SC_PAGE_BYTES < bytes && last->blocks[end - n - 1] == CACHED)
        n++;
    return take(all, last, end - n, n);
}

void sc_regions_give(struct sc_regions *all, void *mem, size_t bytes, bool is_resident) {
    const size_t n = bytes / SC_PAGE_BYTES;
    struct sc_region *r = all->first;
    while ((uintptr_t)mem - (uintptr_t)r->mem >= r->n * SC_PAGE_BYTES)
        r = r->next;
    memset(r->blocks + (size_t)((unsigned char *)mem - r->mem) / SC_PAGE_BYTES, is_resident ? CACHED : EMPTY, n);
    r->n_free += n;
    r->n_cached += is_resident ? n : 0;
    all->cached_bytes += is_resident ? bytes : 0;
}

static const uint8_t *blocks_of(const struct sc_span *s) {
    return s->region->blocks + (size_t)(s->mem - s->region->mem) / SC_PAGE_BYTES;
}

bool sc_span_has_empty_blocks(const struct sc_span *s) {
    return memchr(blocks_of(s), TAKEN | EMPTY, s->bytes / SC_PAGE_BYTES) != NULL;
}

void sc_span_clear(const struct sc_span *s, size_t bytes) {
    const uint8_t *block = blocks_of(s);
    for (size_t at = 0; at < bytes; at += SC_PAGE_BYTES)
        if (*block++ & CACHED)
            memset(s->mem + at, 0, SC_MIN(bytes - at, SC_PAGE_BYTES));
}
