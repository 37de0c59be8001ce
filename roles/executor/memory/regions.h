/* The address space of the memory manager, in blocks of SC_PAGE_BYTES. Private to memory/.
 *
 * Pages and tables are spans of blocks in the same regions, so that what one has freed serves the other. A free block
 * is either cached, when it still has physical memory, or empty, when it reads as zeros. Cached blocks are handed out
 * first: a page fault costs several times as much as the work that most operators do in that memory.
 *
 * The manager's lock guards all of it, except where a function says otherwise. Regions last as long as the manager. */
#ifndef SC_EXECUTOR_REGIONS_H
#define SC_EXECUTOR_REGIONS_H

#include "memory.h"

struct sc_region;

struct sc_regions {
    struct sc_region *first, *last;
    size_t mapped_bytes, cached_bytes;
    bool has_huge_pages; /* some range asks for them */
};

struct sc_span {
    struct sc_region *region; /* NULL: none */
    unsigned char *mem;
    size_t bytes;
};

/* Without the lock. A region with room for `bytes`, which grows with what is mapped already; NULL if the kernel
 * refuses. */
struct sc_region *sc_region_map(size_t bytes, size_t mapped_bytes, bool has_huge_pages);
void sc_regions_add(struct sc_regions *all, struct sc_region *r);
void sc_regions_unmap(struct sc_regions *all);

/* The free span of `bytes`, a multiple of SC_PAGE_BYTES, that has the most cached blocks; or none. */
struct sc_span sc_regions_take(struct sc_regions *all, size_t bytes);
/* Some cached blocks that will be needed last, at most `bytes` rounded up; or none. */
struct sc_span sc_regions_take_cached(struct sc_regions *all, size_t bytes);
void sc_regions_give(struct sc_regions *all, void *mem, size_t bytes, bool is_resident);

/* Without the lock, for a span as it was taken. */
bool sc_span_has_empty_blocks(const struct sc_span *s);
void sc_span_clear(const struct sc_span *s, size_t bytes); /* the first `bytes`; empty blocks stay untouched */

/* Without the lock: no more huge pages are made in the regions from `first` to `last`. */
void sc_regions_stop_huge_pages(const struct sc_region *first, const struct sc_region *last);

#endif
