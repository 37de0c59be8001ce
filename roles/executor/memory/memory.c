/* See memory.h. States of a page, guarded by the manager's lock:
 *
 *     PINNED --unpin--> IDLE (in the LRU list) --evict--> WRITING --> ON_DISK --pin--> READING --> PINNED
 *
 * WRITING and READING belong to one thread that does the I/O without the lock; others wait on `changed`. Memory counts
 * in `used` from PINNED to the end of WRITING. Free pages of the usual size are recycled with their struct: `hot` ones
 * still have physical memory and are given back to the kernel before anything is evicted.
 *
 * All threads of the process share the lock, so it guards only lists and counters: no system call runs under it.
 * A function that is "called with the lock" may therefore release it in between. */
#include "memory.h"

#include <fcntl.h>
#include <pthread.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/condition.h"
#include "spill.h"

#define REGION_BYTES ((size_t)32 << 20)
#define HUGE_BYTES ((size_t)2 << 20)
#define WAIT_MS 20
#define WAITS 500u /* ten seconds for other tasks to give back memory */
#define SMALL_TABLE ((size_t)128 << 10) /* below: from malloc, a mapping of its own costs more */
#define OVERHEAD_MIN ((size_t)24 << 20) /* what an executor with a few running tasks has besides pages and tables */
#define SAMPLE_BYTES ((size_t)2 << 20)  /* taken between two looks at the resident size */
#define MARGIN ((size_t)8 << 20)        /* for what grows between them, and huge pages that are not full */
#define STRICT_MIN ((size_t)256 << 20)  /* a smaller budget is exceeded, up to the limit, before a task fails */

enum { PINNED, IDLE, WRITING, ON_DISK, READING };

struct region {
    struct region *next;
    void *p; /* REGION_BYTES */
    struct sc_page pages[REGION_BYTES / SC_PAGE_BYTES];
};

struct sc_memory {
    pthread_mutex_t lock;
    pthread_cond_t changed; /* a page left WRITING or READING, or a region was mapped */
    uint32_t waiters;       /* on `changed` */
    size_t limit, used, idle, hot_bytes;
    size_t trimming;      /* bytes of free pages on their way back to the kernel */
    atomic_size_t held;   /* used - idle. Operators ask for it at every batch, so it and `budget` are read without the lock */
    atomic_size_t budget; /* for pages and tables: the limit, less what else the process needs */
    size_t overhead;  /* that rest, as last measured */
    size_t unsampled; /* bytes taken since */
    int statm;        /* /proc/self/statm; -1: the rest is not measured */
    bool huge;        /* some regions ask for huge pages */
    bool mapping;     /* a thread is adding a region */
    uint32_t writing;
    atomic_uint threads;  /* of all pools */
    atomic_uint next_dir; /* where the next pool begins to spill */
    struct sc_page *hot, *cold;         /* free pages, linked by next */
    struct sc_page *lru_head, *lru_tail; /* IDLE pages whose pool can spill, oldest first */
    struct region *regions;              /* newest first; the links never change */
    bool encrypts;
    struct sc_cipher cipher;
};

struct sc_pool {
    struct sc_memory *m;
    const struct sc_cancel *cancel;
    size_t used; /* its part of the manager's */
    struct sc_spill spill;
    struct sc_page *pages;
    struct sc_arena_bank bank;
    uint64_t row_bound;
    atomic_uint threads;
};

struct sc_error *sc_memory_new(size_t limit_bytes, struct sc_memory **ret) {
    struct sc_memory *m = calloc(1, sizeof *m);
    SC_TRY_ALLOC(m);
    if (!limit_bytes) limit_bytes = (size_t)sysconf(_SC_PHYS_PAGES) / 4 * 3 * (size_t)sysconf(_SC_PAGESIZE);
    m->budget = m->limit = limit_bytes;
    m->statm = -1;
    pthread_mutex_init(&m->lock, NULL);
    sc_cond_init(&m->changed);
    *ret = m;
    return NULL;
}

static void set_overhead(struct sc_memory *m, size_t bytes) {
    m->overhead = SC_MAX(bytes, OVERHEAD_MIN);
    m->budget = m->limit - SC_MIN(m->limit / 2, m->overhead + MARGIN + SC_MEM_SLACK);
}

void sc_memory_bound_process(struct sc_memory *m) {
    m->statm = open("/proc/self/statm", O_RDONLY | O_CLOEXEC);
    set_overhead(m, 0);
}

static size_t resident_bytes(int statm) {
    char text[128];
    ssize_t n = pread(statm, text, sizeof text - 1, 0);
    text[SC_MAX(n, 0)] = 0;
    const char *second = strchr(text, ' ');
    return second ? strtoull(second, NULL, 10) * (size_t)sysconf(_SC_PAGESIZE) : 0;
}

static size_t counted_bytes(const struct sc_memory *m) { return m->used + m->hot_bytes + m->trimming; }

/* Memory that is counted but not yet touched hides as much of the rest, so the estimate falls only slowly. Called with the lock. */
static void measure_overhead(struct sc_memory *m, size_t taken) {
    const size_t before = counted_bytes(m);
    m->unsampled += taken;
    if (m->statm < 0 || m->unsampled < SAMPLE_BYTES || before + taken < m->limit / 2) return;
    m->unsampled = 0;
    pthread_mutex_unlock(&m->lock);
    const size_t resident = resident_bytes(m->statm);
    pthread_mutex_lock(&m->lock);
    const size_t counted = SC_MAX(before, counted_bytes(m));
    set_overhead(m, SC_MAX(resident - SC_MIN(resident, counted), m->overhead - m->overhead / 256));
}

void sc_memory_free(struct sc_memory *m) {
    if (!m) return;
    for (struct region *r = m->regions, *next; r; r = next) {
        next = r->next;
        sc_mark(SC_MARK_ACCESSIBLE, r->p, REGION_BYTES);
        munmap(r->p, REGION_BYTES);
        free(r);
    }
    if (m->statm >= 0) close(m->statm);
    pthread_cond_destroy(&m->changed);
    sc_cipher_wipe(&m->cipher);
    pthread_mutex_destroy(&m->lock);
    free(m);
}

size_t sc_memory_used(const struct sc_memory *m) {
    struct sc_memory *w = (struct sc_memory *)(uintptr_t)m;
    pthread_mutex_lock(&w->lock);
    size_t n = m->used;
    pthread_mutex_unlock(&w->lock);
    return n;
}
size_t sc_memory_limit(const struct sc_memory *m) { return m->limit; }

static bool bank_take(struct sc_arena_bank *b, size_t bytes);
static void bank_give(struct sc_arena_bank *b, size_t bytes);

struct sc_error *sc_pool_new(struct sc_memory *m, const char *const *dirs, const struct sc_cancel *cancel, struct sc_pool **ret) {
    struct sc_pool *p = calloc(1, sizeof *p);
    SC_TRY_ALLOC(p);
    p->m = m;
    p->cancel = cancel;
    p->row_bound = UINT64_MAX;
    sc_spill_init(&p->spill, dirs, &m->next_dir);
    p->bank = (struct sc_arena_bank){bank_take, bank_give, m->limit, m->limit};
    *ret = p;
    return NULL;
}

void sc_pool_free(struct sc_pool *p) {
    if (!p) return;
    while (p->pages) sc_page_free(p->pages);
    if (p->threads) sc_pool_set_threads(p, 0);
    sc_spill_free(&p->spill);
    free(p);
}

void sc_pool_set_row_bound(struct sc_pool *p, uint64_t rows) { p->row_bound = rows; }
uint64_t sc_pool_row_bound(const struct sc_pool *p) { return p->row_bound; }

bool sc_mem_can_spill(const struct sc_pool *p) { return p->spill.n > 0; }

static void account_add(struct sc_account *a, size_t bytes) {
    size_t now = atomic_fetch_add_explicit(&a->bytes, bytes, memory_order_relaxed) + bytes;
    size_t peak = atomic_load_explicit(&a->peak, memory_order_relaxed);
    while (now > peak && !atomic_compare_exchange_weak_explicit(&a->peak, &peak, now, memory_order_relaxed, memory_order_relaxed)) {
    }
}
static void account_sub(struct sc_account *a, size_t bytes) { atomic_fetch_sub_explicit(&a->bytes, bytes, memory_order_relaxed); }

static void publish(struct sc_memory *m) { atomic_store_explicit(&m->held, m->used - m->idle, memory_order_relaxed); }

static void await_change(struct sc_memory *m) {
    m->waiters++;
    pthread_cond_wait(&m->changed, &m->lock);
    m->waiters--;
}

/* Waking is a system call too. Called with the lock. */
static void announce_change(struct sc_memory *m) {
    if (!m->waiters) return;
    pthread_mutex_unlock(&m->lock);
    pthread_cond_broadcast(&m->changed);
    pthread_mutex_lock(&m->lock);
}

static void lru_push(struct sc_memory *m, struct sc_page *p) {
    p->lru_next = NULL;
    p->lru_prev = m->lru_tail;
    *(m->lru_tail ? &m->lru_tail->lru_next : &m->lru_head) = p;
    m->lru_tail = p;
    m->idle += p->bytes;
    publish(m);
}
static void lru_remove(struct sc_memory *m, struct sc_page *p) {
    *(p->lru_prev ? &p->lru_prev->lru_next : &m->lru_head) = p->lru_next;
    *(p->lru_next ? &p->lru_next->lru_prev : &m->lru_tail) = p->lru_prev;
    m->idle -= p->bytes;
    publish(m);
}

/* Counts memory of a pool. */
static void use(struct sc_pool *p, size_t bytes, bool more) {
    p->used = more ? p->used + bytes : p->used - bytes;
    p->m->used = more ? p->m->used + bytes : p->m->used - bytes;
    publish(p->m);
}

static void give_back(struct sc_pool *p, size_t bytes) {
    pthread_mutex_lock(&p->m->lock);
    use(p, bytes, false);
    pthread_mutex_unlock(&p->m->lock);
}

void sc_memory_encrypt_spills(struct sc_memory *m, const struct sc_cipher *cipher) {
    pthread_mutex_lock(&m->lock);
    m->cipher = *cipher;
    m->encrypts = true;
    pthread_mutex_unlock(&m->lock);
}

/* Nobody looks at a page that is being written, and it leaves memory next, so it is encrypted in place. */
static struct sc_error *write_out(const struct sc_memory *m, struct sc_spill *s, struct sc_page *p) {
    if (m->encrypts) sc_cipher_encrypt(&m->cipher, p->mem, p->bytes, p->file_off, &p->seal);
    struct sc_error *e = sc_spill_write(s, (uint32_t)p->file, p->file_off, p->mem, p->bytes);
    if (e && m->encrypts) (void)sc_cipher_decrypt(&m->cipher, p->mem, p->bytes, p->file_off, &p->seal);
    return e;
}

struct sc_spill *sc_pool_spill(struct sc_pool *p) { return &p->spill; }
const struct sc_cipher *sc_pool_cipher(const struct sc_pool *p) { return p->m->encrypts ? &p->m->cipher : NULL; }

static struct sc_error *read_back(const struct sc_memory *m, struct sc_spill *s, struct sc_page *p) {
    SC_TRY(sc_spill_read(s, (uint32_t)p->file, p->file_off, p->mem, p->bytes));
    if (!m->encrypts || sc_cipher_decrypt(&m->cipher, p->mem, p->bytes, p->file_off, &p->seal)) return NULL;
    return sc_spill_tag_error(s, (uint32_t)p->file);
}

/* Writes a WRITING page to the place that it has, or else to the next folder that has room. */
static struct sc_error *page_write(const struct sc_memory *m, struct sc_page *p) {
    struct sc_spill *s = &p->account->pool->spill;
    const uint32_t first = p->file >= 0 ? (uint32_t)p->file : sc_spill_turn(s, p->bytes);
    struct sc_error *e = NULL;
    for (uint32_t k = 0; k < s->n; k++) {
        const uint32_t i = (first + k) % s->n;
        struct sc_error *failure = p->file < 0 ? sc_spill_take(s, i, p->bytes, &p->file_off) : NULL;
        if (!failure) {
            p->file = (int16_t)i;
            failure = write_out(m, s, p);
        }
        if (!failure) {
            sc_error_free(e);
            atomic_fetch_add_explicit(&p->account->spilled, p->bytes, memory_order_relaxed);
            return NULL;
        }
        if (p->file >= 0) sc_spill_give(s, i, p->file_off, p->bytes);
        p->file = -1;
        sc_spill_pass_over(s, i);
        e = sc_error_because(failure, e);
    }
    return e;
}

/* Before pages go back to the kernel, which would fill the gaps again to make huge pages. Called with the lock. */
static void stop_huge_pages(struct sc_memory *m) {
    const struct region *r = m->regions;
    if (!m->huge) return;
    m->huge = false;
    pthread_mutex_unlock(&m->lock);
    for (; r; r = r->next) madvise(r->p, REGION_BYTES, MADV_NOHUGEPAGE);
    pthread_mutex_lock(&m->lock);
}

/* Moves a page of the LRU list to disk. Called with the lock. */
static struct sc_error *evict(struct sc_memory *m, struct sc_page *p) {
    lru_remove(m, p);
    p->state = WRITING;
    m->writing++;
    stop_huge_pages(m);
    pthread_mutex_unlock(&m->lock);
    sc_mark(SC_MARK_ACCESSIBLE, p->mem, p->bytes);
    struct sc_error *e = p->clean ? NULL : page_write(m, p);
    sc_mark(SC_MARK_NO_ACCESS, p->mem, p->bytes);
    if (!e) madvise(p->mem, p->bytes, MADV_DONTNEED);
    pthread_mutex_lock(&m->lock);
    if (e) {
        p->state = IDLE;
        lru_push(m, p);
    } else {
        p->clean = true;
        p->state = ON_DISK;
        use(p->account->pool, p->bytes, false);
    }
    m->writing--;
    announce_change(m);
    return e;
}

/* Gives free pages back to the kernel until `bytes` more fit under the limit. Called with the lock. */
static void trim(struct sc_memory *m, size_t bytes) {
    while (m->hot && m->used + m->hot_bytes + bytes > m->budget) {
        struct sc_page *p = m->hot;
        m->hot = p->next;
        m->hot_bytes -= SC_PAGE_BYTES;
        m->trimming += SC_PAGE_BYTES;
        stop_huge_pages(m);
        pthread_mutex_unlock(&m->lock);
        madvise(p->mem, SC_PAGE_BYTES, MADV_DONTNEED);
        pthread_mutex_lock(&m->lock);
        m->trimming -= SC_PAGE_BYTES;
        p->next = m->cold;
        m->cold = p;
    }
}

/* Evicts until `bytes` more fit under the limit, or nothing is left to evict. Called with the lock. */
static struct sc_error *make_room(struct sc_memory *m, size_t bytes, bool must) {
    while (bytes > m->budget || m->used > m->budget - bytes) {
        if (m->lru_head && (must || m->used - m->idle + bytes <= m->budget))
            SC_TRY(evict(m, m->lru_head));
        else if (m->writing && must)
            await_change(m);
        else
            break;
    }
    return NULL;
}

/* Lets others go on for a moment. */
static struct sc_error *wait_for_others(struct sc_pool *p) {
    struct sc_memory *m = p->m;
    m->waiters++;
    sc_cond_wait_for(&m->changed, &m->lock, WAIT_MS);
    m->waiters--;
    return sc_cancel_check(p->cancel);
}

/* Called with the lock. */
static struct sc_error *limit_error(struct sc_memory *m, size_t bytes) {
    const size_t used = m->used;
    pthread_mutex_unlock(&m->lock);
    struct sc_error *e = SC_ERR(MEMORY_LIMIT, {"requestedBytes", SC_F("%zu", bytes)}, {"usedBytes", SC_F("%zu", used)},
                                {"limitBytes", SC_F("%zu", m->limit)});
    pthread_mutex_lock(&m->lock);
    return e;
}

/* Counts `bytes` as used, evicting as needed. Without `must`: *ret false when they do not fit the limit. Called with the lock. */
static struct sc_error *take(struct sc_pool *p, size_t bytes, bool must, bool *ret) {
    struct sc_memory *m = p->m;
    measure_overhead(m, bytes);
    for (uint32_t waits = 0;; waits++) {
        struct sc_error *disk = make_room(m, bytes, must);
        size_t most = must ? SC_MIN(m->limit, SC_MAX(m->budget, STRICT_MIN)) + SC_MEM_SLACK : m->budget;
        *ret = bytes <= most && m->used <= most - bytes;
        if (*ret || !must) {
            sc_error_free(disk);
            if (*ret) use(p, bytes, true);
            trim(m, 0);
            return NULL;
        }
        if (disk) return disk;
        if (bytes > most || m->used == p->used || waits == WAITS) return limit_error(m, bytes);
        SC_TRY(wait_for_others(p));
    }
}

/* Blocks are small enough to go beyond the limit, as pages may, or so large that it is better to do without. */
static bool bank_take(struct sc_arena_bank *b, size_t bytes) {
    struct sc_pool *p = SC_CONTAINER_OF(b, struct sc_pool, bank);
    bool ok = false;
    pthread_mutex_lock(&p->m->lock);
    struct sc_error *e = take(p, bytes, bytes <= SC_MEM_SLACK / 8, &ok);
    pthread_mutex_unlock(&p->m->lock);
    sc_error_free(e);
    return ok;
}

static void bank_give(struct sc_arena_bank *b, size_t bytes) { give_back(SC_CONTAINER_OF(b, struct sc_pool, bank), bytes); }

struct sc_arena_bank *sc_pool_bank(struct sc_pool *p) { return &p->bank; }

struct sc_error *sc_pool_limit_error(struct sc_pool *p, size_t bytes) {
    pthread_mutex_lock(&p->m->lock);
    struct sc_error *e = limit_error(p->m, bytes);
    pthread_mutex_unlock(&p->m->lock);
    return e;
}

/* Address space of n bytes, aligned to `align`. */
static void *map_aligned(size_t n, size_t align) {
    size_t all;
    if (!sc_size_add(n, align, &all)) return NULL;
    unsigned char *p = mmap(NULL, all, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    if (p == MAP_FAILED) return NULL;
    unsigned char *from = (unsigned char *)sc_round_up((uintptr_t)p, align);
    if (from > p) munmap(p, (size_t)(from - p));
    if (p + all > from + n) munmap(from + n, (size_t)(p + all - (from + n)));
    return from;
}

/* Its pages are linked in the order of their addresses. NULL when memory is exhausted. */
static struct region *region_new(bool huge) {
    struct region *r = calloc(1, sizeof *r);
    if (!r || !(r->p = map_aligned(REGION_BYTES, HUGE_BYTES))) {
        free(r);
        return NULL;
    }
    if (huge) madvise(r->p, REGION_BYTES, MADV_HUGEPAGE);
    for (size_t i = 0; i < SC_COUNTOF(r->pages); i++) {
        r->pages[i].mem = (unsigned char *)r->p + i * SC_PAGE_BYTES;
        if (i) r->pages[i - 1].next = &r->pages[i];
    }
    return r;
}

/* Adds a region's pages to the cold ones. Called with the lock; false when memory is exhausted. */
static bool add_region(struct sc_memory *m) {
    const bool huge = m->regions != NULL; /* small queries stay small */
    m->mapping = true;
    pthread_mutex_unlock(&m->lock);
    struct region *r = region_new(huge);
    pthread_mutex_lock(&m->lock);
    m->mapping = false;
    if (r) {
        m->huge |= huge;
        r->next = m->regions;
        m->regions = r;
        r->pages[SC_COUNTOF(r->pages) - 1].next = m->cold;
        m->cold = r->pages;
    }
    announce_change(m);
    return r != NULL;
}

/* A free page of the usual size, preferably one that has been touched. Called with the lock; NULL when memory is exhausted. */
static struct sc_page *page_get(struct sc_memory *m) {
    while (!m->hot && !m->cold) {
        if (m->mapping)
            await_change(m);
        else if (!add_region(m))
            return NULL;
    }
    struct sc_page **list = m->hot ? &m->hot : &m->cold, *p = *list;
    if (m->hot) m->hot_bytes -= SC_PAGE_BYTES;
    *list = p->next;
    return p;
}

/* A mapping of its own. Called with the lock; NULL when memory is exhausted. */
static struct sc_page *page_get_large(struct sc_memory *m, size_t bytes) {
    pthread_mutex_unlock(&m->lock);
    struct sc_page *p = calloc(1, sizeof *p);
    if (p && !(p->mem = map_aligned(bytes, SC_PAGE_BYTES))) {
        free(p);
        p = NULL;
    }
    pthread_mutex_lock(&m->lock);
    return p;
}

struct sc_error *sc_page_new(struct sc_account *a, size_t bytes, struct sc_page **ret) {
    struct sc_memory *m = a->pool->m;
    SC_TRY(sc_cancel_check(a->pool->cancel));
    if (bytes > (size_t)1 << 40) return sc_error_no_memory();
    bytes = bytes ? sc_round_up(bytes, SC_PAGE_BYTES) : SC_PAGE_BYTES;
    bool ok;
    pthread_mutex_lock(&m->lock);
    struct sc_error *e = take(a->pool, bytes, true, &ok);
    struct sc_page *p = e ? NULL : bytes == SC_PAGE_BYTES ? page_get(m) : page_get_large(m, bytes);
    if (p) {
        struct sc_page *first = a->pool->pages;
        *p = (struct sc_page){.mem = p->mem, .bytes = bytes, .account = a, .next = first, .pins = 1, .state = PINNED, .file = -1};
        if (first) first->prev = p;
        a->pool->pages = p;
    } else if (!e) {
        use(a->pool, bytes, false);
        e = sc_error_no_memory();
    }
    pthread_mutex_unlock(&m->lock);
    if (e) return e;
    account_add(a, bytes);
    sc_mark(SC_MARK_ALLOCATED, p->mem, p->bytes);
    *ret = p;
    return NULL;
}

/* It counts until it is unmapped, or it would be measured as overhead meanwhile. */
static void page_free_large(struct sc_pool *pool, struct sc_page *p, bool resident) {
    sc_mark(SC_MARK_ACCESSIBLE, p->mem, p->bytes);
    munmap(p->mem, p->bytes);
    if (resident) give_back(pool, p->bytes);
    free(p);
}

/* Called with the lock. */
static void page_recycle(struct sc_pool *pool, struct sc_page *p, bool resident) {
    struct sc_memory *m = pool->m;
    struct sc_page **list = resident ? &m->hot : &m->cold;
    if (resident) {
        use(pool, SC_PAGE_BYTES, false);
        sc_mark(SC_MARK_FREED, p->mem, SC_PAGE_BYTES);
        m->hot_bytes += SC_PAGE_BYTES;
    }
    p->next = *list;
    *list = p;
    trim(m, 0);
}

void sc_page_free(struct sc_page *p) {
    if (!p) return;
    struct sc_pool *pool = p->account->pool;
    struct sc_memory *m = pool->m;
    const size_t bytes = p->bytes;
    account_sub(p->account, bytes);
    pthread_mutex_lock(&m->lock);
    while (p->state == WRITING || p->state == READING) await_change(m);
    if (p->state == IDLE && pool->spill.n) lru_remove(m, p);
    const bool resident = p->state != ON_DISK;
    const int file = p->file;
    const uint64_t file_off = p->file_off;
    *(p->prev ? &p->prev->next : &pool->pages) = p->next;
    if (p->next) p->next->prev = p->prev;
    if (bytes == SC_PAGE_BYTES) page_recycle(pool, p, resident);
    pthread_mutex_unlock(&m->lock);
    if (bytes > SC_PAGE_BYTES) page_free_large(pool, p, resident);
    if (file >= 0) sc_spill_give(&pool->spill, (uint32_t)file, file_off, bytes);
}

struct sc_error *sc_page_pin(struct sc_page *p) {
    struct sc_pool *pool = p->account->pool;
    struct sc_memory *m = pool->m;
    struct sc_error *e = NULL;
    pthread_mutex_lock(&m->lock);
    while (p->state == WRITING || p->state == READING) await_change(m);
    const bool reads = p->state == ON_DISK;
    if (!p->pins) sc_mark(SC_MARK_ACCESSIBLE, p->mem, p->bytes);
    if (p->state == IDLE) {
        if (pool->spill.n) lru_remove(m, p);
        p->state = PINNED;
    } else if (p->state == ON_DISK && !(e = sc_cancel_check(pool->cancel))) {
        bool ok;
        p->state = READING;
        e = take(pool, p->bytes, true, &ok);
        if (!e) {
            pthread_mutex_unlock(&m->lock);
            e = read_back(m, &pool->spill, p);
            pthread_mutex_lock(&m->lock);
            if (e) use(pool, p->bytes, false);
        }
        p->state = e ? ON_DISK : PINNED;
    }
    if (!e) p->pins++;
    if (reads) announce_change(m);
    pthread_mutex_unlock(&m->lock);
    return e;
}

void sc_page_unpin(struct sc_page *p, bool written) {
    struct sc_pool *pool = p->account->pool;
    struct sc_memory *m = pool->m;
    pthread_mutex_lock(&m->lock);
    if (written) p->clean = false;
    if (--p->pins == 0) {
        p->state = IDLE;
        sc_mark(SC_MARK_NO_ACCESS, p->mem, p->bytes); /* it could be evicted at any time */
        if (pool->spill.n) lru_push(m, p);
    }
    pthread_mutex_unlock(&m->lock);
}

struct sc_error *sc_page_evict(struct sc_page *p) {
    struct sc_pool *pool = p->account->pool;
    pthread_mutex_lock(&pool->m->lock);
    struct sc_error *e = p->state == IDLE && pool->spill.n ? evict(pool->m, p) : NULL;
    pthread_mutex_unlock(&pool->m->lock);
    return e;
}

static struct sc_error *table_alloc(struct sc_account *a, size_t bytes, bool must, void **ret) {
    struct sc_memory *m = a->pool->m;
    bool ok;
    *ret = NULL;
    if (bytes > (size_t)1 << 44) return must ? sc_error_no_memory() : NULL;
    pthread_mutex_lock(&m->lock);
    trim(m, bytes);
    struct sc_error *e = take(a->pool, bytes, must, &ok);
    pthread_mutex_unlock(&m->lock);
    if (!ok) return e;
    void *p;
    if (bytes < SMALL_TABLE) {
        p = calloc(1, SC_MAX(bytes, 1));
    } else {
        p = mmap(NULL, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
        if (p == MAP_FAILED) p = NULL;
        if (p && bytes >= HUGE_BYTES) madvise(p, bytes, MADV_HUGEPAGE);
    }
    if (!p) {
        give_back(a->pool, bytes);
        return sc_error_no_memory();
    }
    account_add(a, bytes);
    *ret = p;
    return NULL;
}

struct sc_error *sc_mem_try_alloc(struct sc_account *a, size_t bytes, void **ret) { return table_alloc(a, bytes, false, ret); }
struct sc_error *sc_mem_alloc(struct sc_account *a, size_t bytes, void **ret) { return table_alloc(a, bytes, true, ret); }

struct sc_error *sc_mem_grow(struct sc_account *a, void *array, size_t bytes, size_t new_bytes) {
    void *old, *fresh;
    SC_TRY(sc_mem_alloc(a, new_bytes, &fresh));
    memcpy(&old, array, sizeof old);
    if (old) memcpy(fresh, old, bytes);
    sc_mem_free(a, old, bytes);
    memcpy(array, &fresh, sizeof fresh);
    return NULL;
}

void sc_mem_free(struct sc_account *a, void *p, size_t bytes) {
    if (!p) return;
    if (bytes < SMALL_TABLE)
        free(p);
    else
        munmap(p, bytes);
    account_sub(a, bytes);
    give_back(a->pool, bytes);
}

bool sc_mem_is_overdrawn(const struct sc_pool *p) { return p->m->held > p->m->budget + SC_MEM_SLACK / 2; }

size_t sc_mem_available(const struct sc_pool *p) {
    const size_t held = p->m->held, budget = p->m->budget;
    return held < budget ? budget - held : 0;
}

void sc_pool_set_threads(struct sc_pool *p, uint32_t threads) {
    atomic_fetch_add(&p->m->threads, threads - atomic_exchange(&p->threads, threads));
}

size_t sc_mem_share(const struct sc_pool *p) {
    const size_t available = sc_mem_available(p);
    const uint32_t own = p->threads, all = p->m->threads;
    return own ? SC_MIN(available, p->m->budget / SC_MAX(all, own) * own) : available;
}
