/* See memory.h. States of a page, guarded by the manager's lock:
 *
 *     PINNED --unpin--> IDLE (in the LRU list) --evict--> WRITING --> ON_DISK --pin--> READING --> PINNED
 *
 * WRITING and READING belong to one thread that does the I/O without the lock; others wait on `changed`. Memory counts
 * in `used` from PINNED to the end of WRITING. Cached blocks (regions.h) are given back to the kernel when they do not
 * fit under the limit, and by a thread of the manager once they have not been needed for SC_MEM_IDLE_MS.
 *
 * All threads of the process share the lock, so it guards only lists and counters: no system call runs under it.
 * A function that is "called with the lock" may therefore release it in between. */
#include "memory.h"

#include <fcntl.h>
#include <pthread.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/condition.h"
#include "regions.h"
#include "spill.h"

#include "base/recycle.h"

#ifndef MADV_POPULATE_WRITE
#define MADV_POPULATE_WRITE 23
#endif

#define KEPT_HEAP_BYTES ((size_t)8 << 20)
#define RECYCLED_PARTS 16 /* of the limit, for base/recycle.h */
#define KEPT_HEAP_PARTS 64u /* of the limit, of which that is at most one */
#define WAIT_MS 20
#define WAITS 500u /* ten seconds for other tasks to give back memory */
#define SMALL_TABLE SC_PAGE_BYTES /* smaller ones come from malloc */
#define OVERHEAD_MIN ((size_t)24 << 20) /* what an executor with a few running tasks has besides pages and tables */
#define SAMPLE_BYTES ((size_t)2 << 20)  /* taken between two looks at the resident size */
#define MARGIN ((size_t)8 << 20)        /* for what grows between them, and huge pages that are not full */
#define STRICT_MIN ((size_t)256 << 20)  /* a smaller budget is exceeded, up to the limit, before a task fails */

enum { PINNED, IDLE, WRITING, ON_DISK, READING };

struct sc_memory {
    pthread_mutex_t lock;
    pthread_cond_t changed; /* a page left WRITING or READING, or a region was mapped */
    uint32_t waiters;       /* on `changed` */
    size_t limit, used, idle;
    size_t trimming;      /* bytes of cached blocks on their way back to the kernel */
    size_t least_cached;  /* bytes, since `releaser` last looked */
    atomic_size_t held;   /* used - idle. Operators ask for it at every batch, so it and `budget` are read without the lock */
    atomic_size_t budget; /* for pages and tables: the limit, less what else the process needs */
    size_t overhead;  /* that rest, as last measured */
    size_t unsampled; /* bytes taken since */
    int statm;        /* /proc/self/statm; -1: the rest is not measured */
    bool is_short;    /* memory has gone back to the kernel for the limit's sake, since `releaser` last found most of it free */
    bool mapping;     /* a thread is adding a region */
    uint32_t writing;
    atomic_uint threads;  /* of all pools */
    atomic_uint next_dir; /* where the next pool begins to spill */
    struct sc_page *lru_head, *lru_tail; /* IDLE pages whose pool can spill, oldest first */
    struct sc_regions regions;
    pthread_t releaser;
    pthread_cond_t ending;
    bool ends;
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

/* glibc keeps twice as much free heap as the largest mapped block that it has freed (mallopt(3)). Until that is large, each statement
 * gives its arenas back to the kernel and the next one waits for fresh pages. mallopt itself would stop the limit from growing further. */
static void keep_freed_heap(size_t limit_bytes) {
    void *volatile block = malloc(SC_MIN(limit_bytes / KEPT_HEAP_PARTS, KEPT_HEAP_BYTES));
    free(block);
}

static void *release_idle_blocks(void *arg);

struct sc_error *sc_memory_new(size_t limit_bytes, struct sc_memory **ret) {
    struct sc_memory *m = calloc(1, sizeof *m);
    SC_TRY_ALLOC(m);
    if (!limit_bytes) limit_bytes = (size_t)sysconf(_SC_PHYS_PAGES) / 4 * 3 * (size_t)sysconf(_SC_PAGESIZE);
    keep_freed_heap(limit_bytes);
    sc_recycle_set_limit(limit_bytes / RECYCLED_PARTS);
    m->budget = m->limit = limit_bytes;
    m->statm = -1;
    pthread_mutex_init(&m->lock, NULL);
    sc_cond_init(&m->changed);
    sc_cond_init(&m->ending);
    if (sc_thread_create_masked(&m->releaser, release_idle_blocks, m)) {
        free(m);
        return sc_error_no_memory();
    }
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

static size_t counted_bytes(const struct sc_memory *m) { return m->used + m->regions.cached_bytes + m->trimming; }

/* Memory that is counted but not yet touched hides as much of the rest, so the estimate falls only slowly. Called with the lock. */
static void measure_overhead(struct sc_memory *m, size_t taken) {
    const size_t before = counted_bytes(m);
    m->unsampled += taken;
    if (m->statm < 0 || m->unsampled < SAMPLE_BYTES || before + taken < m->limit / 2) return;
    m->unsampled = 0;
    pthread_mutex_unlock(&m->lock);
    sc_recycle_expire();
    const size_t resident = resident_bytes(m->statm);
    pthread_mutex_lock(&m->lock);
    const size_t counted = SC_MAX(before, counted_bytes(m));
    set_overhead(m, SC_MAX(resident - SC_MIN(resident, counted), m->overhead - m->overhead / 256));
}

void sc_memory_free(struct sc_memory *m) {
    if (!m) return;
    pthread_mutex_lock(&m->lock);
    m->ends = true;
    pthread_mutex_unlock(&m->lock);
    pthread_cond_signal(&m->ending);
    pthread_join(m->releaser, NULL);
    sc_recycle_set_limit(0);
    sc_regions_unmap(&m->regions);
    if (m->statm >= 0) close(m->statm);
    pthread_cond_destroy(&m->changed);
    pthread_cond_destroy(&m->ending);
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

/* One call is cheaper than a fault for every 4 KiB. Linux before 5.14 refuses it, and takes the faults. */
static void populate(const struct sc_page *p) { madvise(p->mem, p->bytes, MADV_POPULATE_WRITE); }

static struct sc_error *read_back(const struct sc_memory *m, struct sc_spill *s, struct sc_page *p) {
    SC_TRY(sc_spill_read(s, (uint32_t)p->file, p->file_off, p->mem, p->bytes));
    if (m->encrypts && !sc_cipher_decrypt(&m->cipher, p->mem, p->bytes, p->file_off, &p->seal)) return sc_spill_tag_error(s, (uint32_t)p->file);
    if (p->move.relocate) p->move.relocate(p, p->written_at);
    return NULL;
}

/* Writes a WRITING page to the place that it has, or else to the next folder that has room. */
static struct sc_error *page_write(const struct sc_memory *m, struct sc_page *p) {
    struct sc_spill *s = &p->account->pool->spill;
    const uint32_t first = p->file >= 0 ? (uint32_t)p->file : sc_spill_turn(s, p->bytes);
    struct sc_error *e = NULL;
    for (uint32_t k = 0, i = first; k < s->n; k++, i = sc_spill_next(s, i)) {
        struct sc_error *failure = p->file < 0 ? sc_spill_take(s, i, p->bytes, &p->file_off) : NULL;
        if (!failure) {
            p->file = (int16_t)i;
            failure = write_out(m, s, p);
        }
        if (!failure) {
            sc_error_free(e);
            p->written_at = (uintptr_t)p->mem;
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
    const struct sc_region *first = m->regions.first, *last = m->regions.last;
    m->is_short = true;
    if (!m->regions.has_huge_pages) return;
    m->regions.has_huge_pages = false;
    pthread_mutex_unlock(&m->lock);
    sc_regions_stop_huge_pages(first, last);
    pthread_mutex_lock(&m->lock);
}

/* Takes the memory of a page that is on disk. That of a fixed one has gone back to the kernel. Called with the lock. */
static void vacate(struct sc_memory *m, struct sc_page *p) {
    use(p->account->pool, p->bytes, false);
    if (!p->move.relocate) return;
    sc_mark(SC_MARK_FREED, p->mem, p->bytes);
    sc_regions_give(&m->regions, p->mem, p->bytes, true);
    p->mem = NULL;
}

/* Moves a page of the LRU list to disk. Called with the lock. */
static struct sc_error *evict(struct sc_memory *m, struct sc_page *p) {
    lru_remove(m, p);
    p->state = WRITING;
    m->writing++;
    if (!p->move.relocate) stop_huge_pages(m);
    pthread_mutex_unlock(&m->lock);
    sc_mark(SC_MARK_ACCESSIBLE, p->mem, p->bytes);
    struct sc_error *e = p->clean ? NULL : page_write(m, p);
    sc_mark(SC_MARK_NO_ACCESS, p->mem, p->bytes);
    if (!e && !p->move.relocate) madvise(p->mem, p->bytes, MADV_DONTNEED);
    pthread_mutex_lock(&m->lock);
    if (e) {
        p->state = IDLE;
        lru_push(m, p);
    } else {
        p->clean = true;
        p->state = ON_DISK;
        vacate(m, p);
    }
    m->writing--;
    announce_change(m);
    return e;
}

/* Gives some cached blocks, of about `bytes` at most, back to the kernel. Called with the lock. */
static void release_blocks(struct sc_memory *m, size_t bytes) {
    const struct sc_span s = sc_regions_take_cached(&m->regions, bytes);
    if (!s.region) return;
    m->least_cached -= SC_MIN(m->least_cached, s.bytes);
    m->trimming += s.bytes;
    pthread_mutex_unlock(&m->lock);
    madvise(s.mem, s.bytes, MADV_DONTNEED);
    pthread_mutex_lock(&m->lock);
    m->trimming -= s.bytes;
    sc_regions_give(&m->regions, s.mem, s.bytes, false);
}

static void *release_idle_blocks(void *arg) {
    struct sc_memory *m = arg;
    pthread_setname_np(pthread_self(), "memory");
    pthread_mutex_lock(&m->lock);
    while (!m->ends) {
        m->least_cached = m->regions.cached_bytes;
        m->is_short &= m->used > m->budget / 2;
        sc_cond_wait_for(&m->ending, &m->lock, SC_MEM_IDLE_MS);
        while (!m->ends && m->least_cached) release_blocks(m, m->least_cached);
        pthread_mutex_unlock(&m->lock);
        sc_recycle_expire();
        pthread_mutex_lock(&m->lock);
    }
    pthread_mutex_unlock(&m->lock);
    return NULL;
}

/* Leaves no more cached than fits under the limit. Called with the lock. */
static void trim(struct sc_memory *m) {
    for (size_t all; m->regions.cached_bytes && (all = m->used + m->regions.cached_bytes) > m->budget;) {
        const size_t excess = all - SC_MIN(all, m->budget);
        stop_huge_pages(m);
        release_blocks(m, excess);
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
    trim(p->m);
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

/* Blocks for bytes that have been counted; none when the kernel has no address space. Called with the lock. */
static struct sc_span place(struct sc_memory *m, size_t bytes) {
    struct sc_span s;
    while (!(s = sc_regions_take(&m->regions, bytes)).region) {
        if (m->mapping) {
            await_change(m);
            continue;
        }
        const size_t mapped = m->regions.mapped_bytes;
        const bool has_huge_pages = mapped && !m->is_short; /* small queries stay small */
        m->mapping = true;
        pthread_mutex_unlock(&m->lock);
        struct sc_region *r = sc_region_map(bytes, mapped, has_huge_pages);
        pthread_mutex_lock(&m->lock);
        m->mapping = false;
        m->regions.has_huge_pages |= has_huge_pages;
        if (r) sc_regions_add(&m->regions, r);
        announce_change(m);
        if (!r) break;
    }
    m->least_cached = SC_MIN(m->least_cached, m->regions.cached_bytes);
    trim(m);
    return s;
}

/* Frees blocks, which count for the pool if they are resident. Called with the lock. */
static void recycle(struct sc_pool *pool, void *mem, size_t bytes, bool resident) {
    if (resident) {
        use(pool, bytes, false);
        sc_mark(SC_MARK_FREED, mem, bytes);
    }
    sc_regions_give(&pool->m->regions, mem, bytes, resident);
    trim(pool->m);
}

struct sc_error *sc_page_new(struct sc_account *a, size_t bytes, struct sc_page **ret) {
    struct sc_memory *m = a->pool->m;
    SC_TRY(sc_cancel_check(a->pool->cancel));
    if (bytes > (size_t)1 << 40) return sc_error_no_memory();
    bytes = bytes ? sc_round_up(bytes, SC_PAGE_BYTES) : SC_PAGE_BYTES;
    struct sc_page *p = malloc(sizeof *p);
    SC_TRY_ALLOC(p);
    bool ok;
    pthread_mutex_lock(&m->lock);
    struct sc_error *e = take(a->pool, bytes, true, &ok);
    const struct sc_span s = e ? (struct sc_span){0} : place(m, bytes);
    unsigned char *mem = s.mem;
    const bool faults = mem && m->is_short && sc_span_has_empty_blocks(&s);
    if (mem) {
        struct sc_page *first = a->pool->pages;
        *p = (struct sc_page){.mem = mem, .bytes = bytes, .account = a, .next = first, .pins = 1, .state = PINNED, .file = -1};
        if (first) first->prev = p;
        a->pool->pages = p;
    } else if (!e) {
        use(a->pool, bytes, false);
    }
    pthread_mutex_unlock(&m->lock);
    if (!mem) {
        free(p);
        return e ? e : sc_error_no_memory();
    }
    if (faults) populate(p);
    account_add(a, bytes);
    sc_mark(SC_MARK_ALLOCATED, p->mem, p->bytes);
    *ret = p;
    return NULL;
}

void sc_page_free(struct sc_page *p) {
    if (!p) return;
    struct sc_pool *pool = p->account->pool;
    struct sc_memory *m = pool->m;
    account_sub(p->account, p->bytes);
    pthread_mutex_lock(&m->lock);
    while (p->state == WRITING || p->state == READING) await_change(m);
    if (p->state == IDLE && pool->spill.n) lru_remove(m, p);
    *(p->prev ? &p->prev->next : &pool->pages) = p->next;
    if (p->next) p->next->prev = p->prev;
    if (p->mem) recycle(pool, p->mem, p->bytes, p->state != ON_DISK);
    pthread_mutex_unlock(&m->lock);
    if (p->file >= 0) sc_spill_give(&pool->spill, (uint32_t)p->file, p->file_off, p->bytes);
    free(p);
}

/* Of a READING page. Called with the lock. */
static struct sc_error *bring_back(struct sc_memory *m, struct sc_page *p) {
    struct sc_pool *pool = p->account->pool;
    bool ok, faults = true;
    SC_TRY(take(pool, p->bytes, true, &ok));
    if (p->move.relocate) {
        const struct sc_span s = place(m, p->bytes);
        if (!s.region) {
            use(pool, p->bytes, false);
            return sc_error_no_memory();
        }
        p->mem = s.mem;
        faults = m->is_short && sc_span_has_empty_blocks(&s);
        sc_mark(SC_MARK_ACCESSIBLE, p->mem, p->bytes);
    }
    trim(m);
    pthread_mutex_unlock(&m->lock);
    if (faults) populate(p);
    struct sc_error *e = read_back(m, &pool->spill, p);
    if (e && !p->move.relocate) madvise(p->mem, p->bytes, MADV_DONTNEED); /* the blocks of a page on disk are empty */
    pthread_mutex_lock(&m->lock);
    if (e) vacate(m, p);
    return e;
}

struct sc_error *sc_page_pin(struct sc_page *p) {
    struct sc_pool *pool = p->account->pool;
    struct sc_memory *m = pool->m;
    struct sc_error *e = NULL;
    pthread_mutex_lock(&m->lock);
    while (p->state == WRITING || p->state == READING) await_change(m);
    const bool reads = p->state == ON_DISK;
    if (!p->pins && p->mem) sc_mark(SC_MARK_ACCESSIBLE, p->mem, p->bytes);
    if (p->state == IDLE) {
        if (pool->spill.n) lru_remove(m, p);
        p->state = PINNED;
    } else if (p->state == ON_DISK && !(e = sc_cancel_check(pool->cancel))) {
        p->state = READING;
        e = bring_back(m, p);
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

static size_t table_bytes(size_t bytes) { return bytes < SMALL_TABLE ? bytes : sc_round_up(bytes, SC_PAGE_BYTES); }

static struct sc_error *table_alloc(struct sc_account *a, size_t wanted, bool must, bool clears, void **ret) {
    struct sc_memory *m = a->pool->m;
    struct sc_span s = {0};
    bool ok;
    *ret = NULL;
    if (wanted > (size_t)1 << 44) return must ? sc_error_no_memory() : NULL;
    const size_t bytes = table_bytes(wanted);
    pthread_mutex_lock(&m->lock);
    struct sc_error *e = take(a->pool, bytes, must, &ok);
    if (ok && bytes >= SMALL_TABLE) s = place(m, bytes);
    else trim(m);
    const bool wants_huge_pages = s.bytes >= SC_HUGE_PAGE_BYTES && sc_span_has_empty_blocks(&s);
    m->regions.has_huge_pages |= wants_huge_pages;
    pthread_mutex_unlock(&m->lock);
    if (!ok) return e;
    *ret = bytes >= SMALL_TABLE ? s.mem : clears ? calloc(1, SC_MAX(bytes, 1)) : malloc(SC_MAX(bytes, 1));
    if (!*ret) {
        give_back(a->pool, bytes);
        return sc_error_no_memory();
    }
    if (wants_huge_pages) madvise(s.mem, s.bytes, MADV_HUGEPAGE);
    sc_mark(clears ? SC_MARK_ACCESSIBLE : SC_MARK_ALLOCATED, *ret, wanted);
    if (clears && s.region) sc_span_clear(&s, wanted);
    account_add(a, bytes);
    return NULL;
}

struct sc_error *sc_mem_try_alloc(struct sc_account *a, size_t bytes, void **ret) { return table_alloc(a, bytes, false, true, ret); }
struct sc_error *sc_mem_alloc(struct sc_account *a, size_t bytes, void **ret) { return table_alloc(a, bytes, true, true, ret); }
struct sc_error *sc_mem_alloc_uncleared(struct sc_account *a, size_t bytes, void **ret) { return table_alloc(a, bytes, true, false, ret); }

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
    account_sub(a, table_bytes(bytes));
    if (bytes < SMALL_TABLE) {
        free(p);
        give_back(a->pool, bytes);
        return;
    }
    pthread_mutex_lock(&a->pool->m->lock);
    recycle(a->pool, p, table_bytes(bytes), true);
    pthread_mutex_unlock(&a->pool->m->lock);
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
