/* Bulk memory: one manager per process, one pool per running task, one account per operator.
 *
 * Pages are 256 KiB and aligned to their size. The memory of freed pages and tables is used again (regions.h). While a page is pinned it is in memory. Any thread that needs memory
 * beyond the limit evicts unpinned pages, oldest first, whoever owns them: they are written as they are to the owner's
 * spill file and read back by the next pin. A page keeps its address while it is on disk, so rows may hold plain pointers
 * into pages of the same collection; they are followed only while those pages are pinned. A movable page instead leaves its
 * memory to others and comes back anywhere, which saves the kernel from freeing and clearing that memory twice.
 *
 * A limit binds in two steps. Operators ask (sc_mem_try_alloc, sc_mem_available) before they take much and fall back to
 * partitions on disk. What they cannot do without, a page to write to or a read buffer, is granted up to SC_MEM_SLACK
 * beyond the limit when nothing is left to evict. Past that it waits a while for what other tasks hold, and then fails with
 * MEMORY_LIMIT, or at once with DISK_FULL when it was the disk that had no room. Spill files have no name from the moment they exist, so nothing is left behind.
 *
 * Thread-safe; several holders may pin a page, one frees it when it is alone. */
#ifndef SC_EXECUTOR_MEMORY_H
#define SC_EXECUTOR_MEMORY_H

#include <stdatomic.h>

#include "base/arena.h"
#include "base/cancel.h"
#include "roles/common/shuffle/cipher.h"

#define SC_PAGE_BYTES ((size_t)256 << 10)
#define SC_HUGE_PAGE_BYTES ((size_t)2 << 20)
#define SC_MEM_IDLE_MS 2000 /* free memory that nobody took for so long goes back to the kernel */
#define SC_MEM_SLACK ((size_t)32 << 20)

struct sc_memory;
struct sc_pool;

/* `limit_bytes` bounds pages and tables of all tasks together; 0 means three quarters of the machine's memory. */
struct sc_error *sc_memory_new(size_t limit_bytes, struct sc_memory **ret);
/* Makes the limit that of the process's resident memory, which must have no other manager: from now on pages and tables get what is
 * left of it after SC_MEM_SLACK and the measured rest (code, stacks, buffers from malloc), but at least half. Before the first pool. */
void sc_memory_bound_process(struct sc_memory *m);
/* Spilled pages are encrypted with a copy of this key. Before the first page is spilled. */
void sc_memory_encrypt_spills(struct sc_memory *m, const struct sc_cipher *cipher);
void sc_memory_free(struct sc_memory *m); /* all pools are gone */
size_t sc_memory_used(const struct sc_memory *m);   /* bytes in memory now, without what is cached for reuse */
size_t sc_memory_limit(const struct sc_memory *m);

/* dirs: folders for spill files, NULL-terminated, used in turn, a full one passed over; NULL or none: nothing can spill. Once `cancel`
 * (may be NULL) is set, waiting for memory ends and no page is made or read back: so every loop that moves bulk data stops within a page,
 * whether it looks at the token or not. Both are borrowed. */
struct sc_error *sc_pool_new(struct sc_memory *m, const char *const *dirs, const struct sc_cancel *cancel, struct sc_pool **ret);
void sc_pool_free(struct sc_pool *p); /* frees every page that is left; tables are their owners'; NULL is fine */

/* The most rows that a collection in the pool can get, by which the checked build shrinks pages and runs. UINT64_MAX unless it is set,
 * before the pool is used. */
void sc_pool_set_row_bound(struct sc_pool *p, uint64_t rows);
uint64_t sc_pool_row_bound(const struct sc_pool *p);

/* Counts the large blocks of arenas as memory of the pool, evicting pages for them; refuses what does not fit. Thread-safe. */
struct sc_arena_bank *sc_pool_bank(struct sc_pool *p);
struct sc_error *sc_pool_limit_error(struct sc_pool *p, size_t bytes); /* MEMORY_LIMIT, after a refusal that gave no error */

struct sc_account {
    struct sc_pool *pool;
    atomic_size_t bytes, peak, spilled; /* in memory or on disk; most at once; written to disk in all */
};

struct sc_page {
    unsigned char *mem; /* SC_PAGE_BYTES-aligned; its content counts only while pinned */
    size_t bytes;       /* a multiple of SC_PAGE_BYTES */
    struct {            /* set by the owner while it is pinned */
        /* Not NULL: the page is movable. Called when it has been read back, with the address at which it was written. */
        void (*relocate)(const struct sc_page *p, uintptr_t old);
        const void *layout;
        uint32_t rows;
    } move;
    /* The rest is the manager's. */
    uintptr_t written_at;
    struct sc_account *account;
    struct sc_page *next, *prev;         /* among the pool's pages */
    struct sc_page *lru_next, *lru_prev; /* among the unpinned in memory */
    uint32_t pins;
    uint8_t state;
    bool clean; /* the disk has this content */
    int16_t file;      /* of the pool; -1: none */
    uint64_t file_off;
    struct sc_cipher_seal seal; /* of what the disk has; kept here, so that an older version of the page is not accepted */
};

/* A pinned page of at least `bytes`, content undefined. */
struct sc_error *sc_page_new(struct sc_account *a, size_t bytes, struct sc_page **ret);
void sc_page_free(struct sc_page *p); /* pinned or not; NULL is fine */
struct sc_error *sc_page_pin(struct sc_page *p);
void sc_page_unpin(struct sc_page *p, bool written); /* written: its content changed since it was pinned */
/* Moves it to disk now, unless it is pinned or its pool cannot spill. After an error it is still in memory. */
struct sc_error *sc_page_evict(struct sc_page *p);

/* Zeroed memory for tables, never evicted. *ret = NULL when the limit has no room for it (no error: do with less). */
struct sc_error *sc_mem_try_alloc(struct sc_account *a, size_t bytes, void **ret);
/* As above for what cannot be left out: an error when there is no room. */
struct sc_error *sc_mem_alloc(struct sc_account *a, size_t bytes, void **ret);
/* As sc_mem_alloc, with undefined content. */
struct sc_error *sc_mem_alloc_uncleared(struct sc_account *a, size_t bytes, void **ret);
/* Moves the memory of the pointer at `array` (NULL: none yet) to a larger allocation. On error it stays where it was. */
struct sc_error *sc_mem_grow(struct sc_account *a, void *array, size_t bytes, size_t new_bytes);
void sc_mem_free(struct sc_account *a, void *p, size_t bytes); /* NULL is fine */

/* Bytes that could be pinned or allocated now, evicting all that is unpinned. */
size_t sc_mem_available(const struct sc_pool *p);
/* The part of that for this pool, by its threads among those of all pools. Tasks that decide at the same time how much to pin later would
 * each count on all that is available. */
size_t sc_mem_share(const struct sc_pool *p);
void sc_pool_set_threads(struct sc_pool *p, uint32_t threads); /* a pool without any has no bound but sc_mem_available */
/* Do pinned pages and tables take more than half of SC_MEM_SLACK beyond the limit? */
bool sc_mem_is_overdrawn(const struct sc_pool *p);
bool sc_mem_can_spill(const struct sc_pool *p);

#endif
