/* Reading remote files through blocks, each the bytes of one request.
 *
 * A prefetch holds blocks. They start to load in the order in which they were announced, while their memory fits the
 * budget; one that a reader needs starts at once. A read that no block covers makes one that nobody holds, somewhat
 * longer than it needs, and longer still when reads are sequential. Those stay for a while, so that a footer is fetched
 * once. All handles of one version of a file share its blocks, so nothing stale can be read.
 *
 * One mutex guards everything here; requests and copies run without it. */
#include <errno.h>
#include <unistd.h>

#include "base/condition.h"
#include "base/map.h"
#include "metrics/account/wait.h"
#include "private.h"

#define BLOCK_BYTES ((uint64_t)8 << 20)
#define UNANNOUNCED_MIN ((uint64_t)64 << 10)
#define TAIL_SHARE 256u /* of a file, read at once: Parquet's page indexes lie before its footer */
#define UNANNOUNCED_GROWTH 4u
#define KEPT_BYTES ((uint64_t)32 << 20) /* of blocks that nobody holds */
#define KEPT_BLOCK_MAX ((uint64_t)1 << 20)
#define KEPT_ANNOUNCED_MAX ((uint64_t)256 << 10) /* its request costs more than its bytes */
#define PREFETCH_BLOCKS_MAX 1024u
#define URGENT_FOLLOWERS 4u
#define BUCKETS 4096u

enum block_state { EMPTY, LOADING, READY };

struct block_list {
    struct block *first, *last;
};

struct link {
    struct block *previous, *next;
};

enum { IN_FILE, IN_QUEUE };

struct block {
    struct sc_io_job job;
    struct sc_remote_file *file;
    struct sc_remote_client *client;
    struct sc_byte_range range;
    char *bytes;
    enum block_state state;
    struct sc_error *failure; /* of a load that nobody waited for */
    struct sc_cancel cancel;
    uint32_t holders, users;  /* prefetches; readers and the loader */
    uint64_t read_to;         /* bytes from its start that have been read, without a hole */
    bool is_worth_keeping;    /* it is small, or was not announced */
    bool is_retired;          /* no reader finds it, and its last user frees it */
    struct block_list *queue; /* the cache's `waiting` or `kept`, or NULL */
    struct link links[2];
};

struct sc_remote_file {
    struct sc_read_cache *cache;
    struct sc_remote_file *next; /* in its bucket */
    struct sc_file_info info;
    uint64_t hash;
    uint32_t references; /* handles and blocks */
    struct block_list blocks;
    struct sc_byte_range last_unannounced;
    pthread_mutex_t download_lock;
    atomic_int download; /* a local copy, where the server has no ranges; else -1 */
    char path[];
};

struct sc_read_cache {
    struct sc_stores *stores;
    pthread_mutex_t lock;
    pthread_cond_t loaded;
    uint64_t budget, used, kept_bytes; /* `used` includes the kept */
    struct block_list waiting, kept;
    struct sc_remote_file *files[BUCKETS];
};

struct sc_prefetch {
    size_t n;
    struct block *blocks[PREFETCH_BLOCKS_MAX];
};

/* ---- lists ---- */

static void append(struct block_list *list, struct block *b, int which) {
    b->links[which] = (struct link){list->last, NULL};
    *(list->last ? &list->last->links[which].next : &list->first) = b;
    list->last = b;
}

static void unlink_block(struct block_list *list, struct block *b, int which) {
    const struct link l = b->links[which];
    *(l.previous ? &l.previous->links[which].next : &list->first) = l.next;
    *(l.next ? &l.next->links[which].previous : &list->last) = l.previous;
}

static void set_queue(struct block *b, struct block_list *queue) {
    struct sc_read_cache *cache = b->file->cache;
    if (b->queue)
        unlink_block(b->queue, b, IN_QUEUE);
    if (queue)
        append(queue, b, IN_QUEUE);
    cache->kept_bytes -= b->queue == &cache->kept ? b->range.len : 0;
    cache->kept_bytes += queue == &cache->kept ? b->range.len : 0;
    b->queue = queue;
}

static uint64_t end_of(struct sc_byte_range r) {
    return r.off + r.len;
}

/* ---- lifetimes, under the lock ---- */

static void release_file(struct sc_remote_file *f) {
    if (--f->references)
        return;
    struct sc_remote_file **at = &f->cache->files[f->hash % BUCKETS];
    while (*at != f)
        at = &(*at)->next;
    *at = f->next;
    if (f->download >= 0)
        close(f->download);
    free(f);
}

static void drop_bytes(struct block *b) {
    b->file->cache->used -= b->state == EMPTY ? 0 : b->range.len;
    free(b->bytes);
    b->bytes = NULL;
    b->state = EMPTY;
}

static void free_block(struct block *b) {
    drop_bytes(b);
    sc_error_free(b->failure);
    sc_clients_release(b->file->cache->stores, b->client);
    release_file(b->file);
    free(b);
}

static void retire(struct block *b) {
    set_queue(b, NULL);
    unlink_block(&b->file->blocks, b, IN_FILE);
    b->is_retired = true;
    sc_cancel_set(&b->cancel, SC_CANCEL_SHUTDOWN);
    if (!b->users)
        free_block(b);
}

static void load(struct sc_io_job *job);

static struct block *new_block(struct sc_remote_file *f, struct sc_remote_client *client, struct sc_byte_range range) {
    struct block *b = malloc(sizeof *b);
    if (!b)
        return NULL;
    *b = (struct block){{load}, f, client, range};
    sc_clients_hold(f->cache->stores, client);
    f->references++;
    append(&f->blocks, b, IN_FILE);
    return b;
}

/* From here on the block counts against the budget, and its loader is a user. */
static void begin_loading(struct block *b) {
    set_queue(b, NULL);
    b->state = LOADING;
    b->users++;
    b->file->cache->used += b->range.len;
}

static void load_in_background(struct block *b) {
    begin_loading(b);
    if (sc_io_submit_detached(&b->file->cache->stores->pool, &b->job))
        return;
    b->users--;
    drop_bytes(b);
}

static void start_waiting(struct sc_read_cache *cache) {
    while (cache->waiting.first && cache->used - cache->kept_bytes + cache->waiting.first->range.len <= cache->budget)
        load_in_background(cache->waiting.first);
}

static void keep_at_most(struct sc_read_cache *cache, uint64_t bytes) {
    while (cache->kept_bytes > bytes)
        retire(cache->kept.first); /* NOLINT(clang-analyzer-unix.Malloc): it unlinks the block */
}

/* A user or a holder has gone. */
static void settle(struct block *b) {
    struct sc_read_cache *cache = b->file->cache;
    bool is_needed = b->users > (b->state == LOADING);
    if (b->is_retired) {
        if (!b->users)
            free_block(b);
    } else if (!is_needed && !b->holders && b->state == READY && b->is_worth_keeping) {
        set_queue(b, &cache->kept);
    } else if (!is_needed && !b->holders) {
        if (b->state == LOADING && sc_io_withdraw(&cache->stores->pool, &b->job))
            b->users--;
        retire(b);
    }
    keep_at_most(cache, KEPT_BYTES);
    start_waiting(cache);
}

/* ---- requests, without the lock ---- */

static struct sc_error *download(struct sc_remote_file *f, struct sc_remote_call *c) {
    struct sc_error *e = NULL;
    int fd = -1;
    pthread_mutex_lock(&f->download_lock);
    if (f->download < 0)
        e = sc_store_call_temporary_file(f->cache->stores, c, &fd);
    if (!e && fd >= 0)
        e = c->client->backend->download(c, &f->info, fd);
    if (e && fd >= 0)
        close(fd);
    else if (fd >= 0)
        f->download = fd;
    pthread_mutex_unlock(&f->download_lock);
    return e;
}

static struct sc_error *read_range(struct sc_remote_file *f, struct sc_remote_call *c, struct sc_byte_range range,
                                   char *to) {
    if (f->download < 0) {
        struct sc_error *e = c->client->backend->read(c, &f->info, range, to);
        if (!e || !c->ignores_ranges || !c->client->backend->download)
            return e;
        sc_error_free(e);
        SC_TRY(download(f, c));
    }
    ssize_t got = SC_WAIT(DISK, pread(f->download, to, (size_t)range.len, (off_t)range.off));
    if (got >= 0 && (uint64_t)got == range.len)
        return NULL;
    return sc_store_call_fail(c, SC_E_STORAGE_FAILED, "its local copy cannot be read (%s)",
                              strerror(got < 0 ? errno : EIO));
}

static struct sc_error *fetch(const struct block *b, const struct sc_cancel *cancel, char **ret) {
    struct sc_str path = b->file->info.path;
    struct sc_remote_call c = {b->client, cancel, "read", path, sc_key_of(path)};
    SC_TRY_ALLOC(*ret = malloc((size_t)b->range.len));
    struct sc_error *e = read_range(b->file, &c, b->range, *ret);
    sc_store_call_free(&c);
    return e;
}

/* Under the lock. The loader is still a user. */
static void end_loading(struct block *b, char *bytes, bool has_failed) {
    b->bytes = bytes;
    b->state = READY;
    if (has_failed)
        drop_bytes(b);
    pthread_cond_broadcast(&b->file->cache->loaded);
}

static void load(struct sc_io_job *job) {
    struct block *b = SC_CONTAINER_OF(job, struct block, job);
    struct sc_read_cache *cache = b->file->cache;
    char *bytes = NULL;
    struct sc_error *e = fetch(b, &b->cancel, &bytes);
    pthread_mutex_lock(&cache->lock);
    end_loading(b, bytes, e != NULL);
    b->failure = e;
    b->users--;
    settle(b);
    pthread_mutex_unlock(&cache->lock);
}

/* ---- reading ---- */

static struct block *find_block(const struct sc_remote_file *f, struct sc_byte_range range) {
    struct block *b = f->blocks.first;
    while (b && (range.off < b->range.off || end_of(range) > end_of(b->range)))
        b = b->links[IN_FILE].next;
    return b;
}

static struct sc_byte_range widen(struct sc_remote_file *f, struct sc_byte_range wanted) {
    uint64_t tail = SC_MIN(SC_MAX(f->info.size / TAIL_SHARE, UNANNOUNCED_MIN), SC_MIN(KEPT_BLOCK_MAX, f->info.size));
    if (wanted.off >= f->info.size - tail)
        return (struct sc_byte_range){f->info.size - tail, tail};
    bool is_sequential = f->last_unannounced.len && wanted.off == end_of(f->last_unannounced);
    uint64_t ahead = is_sequential ? f->last_unannounced.len * UNANNOUNCED_GROWTH : UNANNOUNCED_MIN;
    wanted.len = SC_MIN(SC_MIN(SC_MAX(wanted.len, ahead), BLOCK_BYTES), f->info.size - wanted.off);
    f->last_unannounced = wanted;
    return wanted;
}

/* The budget is spent, perhaps on other files, and this one is needed now: so will its next blocks be. */
static void hasten_followers(const struct block *b) {
    struct block *next = b->links[IN_FILE].next;
    for (unsigned i = 0; next && i < URGENT_FOLLOWERS; i++, next = next->links[IN_FILE].next)
        if (next->queue == &b->file->cache->waiting)
            load_in_background(next);
}

/* Under the lock, which it releases meanwhile; the caller is a user. */
static struct sc_error *await_block(struct block *b, const struct sc_cancel *cancel) {
    struct sc_read_cache *cache = b->file->cache;
    while (b->state != READY) {
        struct sc_error *e = b->failure;
        char *bytes = NULL;
        b->failure = NULL;
        SC_TRY(e ? e : sc_cancel_check(cancel));
        if (b->state == LOADING && !sc_io_withdraw(&cache->stores->pool, &b->job)) {
            sc_io_wait(&cache->loaded, &cache->lock, SC_IO_WAIT_MS);
            continue;
        }
        if (b->queue == &cache->waiting)
            hasten_followers(b);
        if (b->state == EMPTY)
            begin_loading(b);
        pthread_mutex_unlock(&cache->lock);
        e = fetch(b, cancel, &bytes);
        pthread_mutex_lock(&cache->lock);
        end_loading(b, bytes, e != NULL);
        b->users--;
        SC_TRY(e);
    }
    return NULL;
}

/* So that a long file needs few blocks at a time. It waits for a read that starts in the next block, because readers
 * look ahead for a header and then come back. */
static void drop_previous(const struct block *next) {
    struct block *b = next->links[IN_FILE].previous;
    if (!b || end_of(b->range) != next->range.off || b->state != READY || b->users || b->holders > 1 ||
        b->read_to < b->range.len || b->range.len <= KEPT_BLOCK_MAX)
        return;
    if (b->holders)
        drop_bytes(b);
    else
        retire(b);
    start_waiting(next->file->cache);
}

/* Under the lock. Reads as much of *left as one block has. */
static struct sc_error *read_some(const struct sc_storage_view *v, struct sc_remote_file *f, struct sc_byte_range *left,
                                  bool is_start, char *to, const struct sc_cancel *cancel) {
    struct sc_read_cache *cache = f->cache;
    struct block *b = find_block(f, (struct sc_byte_range){left->off, 1});
    if (!b) {
        struct sc_remote_call c;
        struct sc_error *e = sc_store_call_begin(v, "read", f->info.path, &c);
        b = e ? NULL : new_block(f, c.client, widen(f, *left));
        SC_TRY(sc_store_call_end(v->stores, &c, e));
        SC_TRY_ALLOC(b);
        b->is_worth_keeping = true;
    }
    uint64_t n = SC_MIN(left->len, end_of(b->range) - left->off);
    b->users++;
    if (b->queue == &cache->kept)
        set_queue(b, NULL);
    if (is_start)
        drop_previous(b);
    struct sc_error *e = await_block(b, cancel);
    if (!e) {
        pthread_mutex_unlock(&cache->lock);
        memcpy(to, b->bytes + (left->off - b->range.off), (size_t)n);
        pthread_mutex_lock(&cache->lock);
        if (left->off - b->range.off <= b->read_to)
            b->read_to = SC_MAX(b->read_to, left->off - b->range.off + n);
        *left = (struct sc_byte_range){left->off + n, left->len - n};
    }
    b->users--;
    settle(b);
    return e;
}

struct sc_error *sc_remote_read(const struct sc_storage_view *v, struct sc_remote_file *f, struct sc_byte_range range,
                                void *to, const struct sc_cancel *cancel) {
    struct sc_error *e = NULL;
    if (range.off > f->info.size || range.len > f->info.size - range.off)
        return SC_ERR(FILE_CORRUPT, {"path", SC_F(SC_STR_FMT, SC_STR_ARG(sc_uri_without_query(f->info.path)))},
                      {"offset", SC_F("%" PRIu64, range.off)}, {"reason", "unexpected end of file"});
    pthread_mutex_lock(&f->cache->lock);
    for (struct sc_byte_range left = range; left.len && !e;)
        e = read_some(v, f, &left, left.off == range.off, (char *)to + (left.off - range.off),
                      cancel ? cancel : v->cancel);
    pthread_mutex_unlock(&f->cache->lock);
    return e;
}

/* ---- prefetching ---- */

static int by_offset(const void *left, const void *right) {
    uint64_t a = ((const struct sc_byte_range *)left)->off;
    uint64_t b = ((const struct sc_byte_range *)right)->off;
    return (a > b) - (a < b);
}

/* Under the lock. */
static struct sc_error *hold(struct sc_prefetch *p, struct sc_remote_file *f, struct sc_remote_client *client,
                             struct sc_byte_range range) {
    if (!range.len || p->n == PREFETCH_BLOCKS_MAX) /* the rest is read unannounced */
        return NULL;
    struct block *b = find_block(f, range);
    if (!b) {
        SC_TRY_ALLOC(b = new_block(f, client, range));
        b->is_worth_keeping = range.len <= KEPT_ANNOUNCED_MAX;
        set_queue(b, &f->cache->waiting);
    } else if (b->queue == &f->cache->kept) {
        set_queue(b, NULL);
    }
    b->holders++;
    p->blocks[p->n++] = b;
    return NULL;
}

/* The ranges are sorted. */
static struct sc_error *coalesce(struct sc_prefetch *p, struct sc_remote_file *f, struct sc_remote_client *client,
                                 const struct sc_byte_range *ranges, size_t n, uint64_t gap) {
    struct sc_byte_range open = {0};
    for (size_t i = 0; i < n; i++) {
        uint64_t off = SC_MIN(ranges[i].off, f->info.size);
        uint64_t end = off + SC_MIN(ranges[i].len, f->info.size - off);
        for (off = SC_MAX(off, end_of(open)); off < end && p->n < PREFETCH_BLOCKS_MAX; off = end_of(open)) {
            if (!open.len || off - end_of(open) > gap || off - open.off >= BLOCK_BYTES) {
                SC_TRY(hold(p, f, client, open));
                open = (struct sc_byte_range){off, 0};
            }
            open.len = SC_MIN(end - open.off, BLOCK_BYTES);
        }
    }
    return hold(p, f, client, open);
}

struct sc_error *sc_remote_prefetch(const struct sc_storage_view *v, struct sc_remote_file *f,
                                    const struct sc_byte_range *ranges, size_t n, uint64_t gap,
                                    struct sc_prefetch **ret) {
    struct sc_remote_call c;
    *ret = NULL;
    struct sc_error *e = sc_store_call_begin(v, "read", f->info.path, &c);
    struct sc_byte_range *sorted = SC_NEW_N(&c.text.mem, struct sc_byte_range, n);
    if (e || !n || !sorted)
        return sc_store_call_end(v->stores, &c, e || !n ? e : sc_error_no_memory());
    struct sc_prefetch *p = malloc(sizeof *p);
    if (!p)
        return sc_store_call_end(v->stores, &c, sc_error_no_memory());
    p->n = 0;
    qsort(memcpy(sorted, ranges, n * sizeof *sorted), n, sizeof *sorted, by_offset);
    pthread_mutex_lock(&f->cache->lock);
    e = coalesce(p, f, c.client, sorted, n, gap);
    start_waiting(f->cache);
    pthread_mutex_unlock(&f->cache->lock);
    if (e)
        sc_remote_release((void *)(uintptr_t)v, p);
    else
        *ret = p;
    return sc_store_call_end(v->stores, &c, e);
}

void sc_remote_release(void *self, struct sc_prefetch *p) {
    struct sc_read_cache *cache = ((const struct sc_storage_view *)self)->stores->reads;
    if (!p)
        return;
    pthread_mutex_lock(&cache->lock);
    while (p->n) { /* the last first, or the memory of one would start the next */
        struct block *b = p->blocks[--p->n];
        b->holders--;
        settle(b);
    }
    pthread_mutex_unlock(&cache->lock);
    free(p);
}

/* ---- files ---- */

static bool is_same(const struct sc_remote_file *f, const struct sc_file_info *info, uint64_t hash) {
    return f->hash == hash && info->version && f->info.version == info->version && f->info.size == info->size &&
           (info->version != SC_VERSION_IMMUTABLE || f->info.mtime_us == info->mtime_us) &&
           sc_str_eq(f->info.path, info->path);
}

struct sc_error *sc_remote_open(const struct sc_storage_view *v, const struct sc_file_info *file,
                                struct sc_remote_file **ret) {
    struct sc_read_cache *cache = v->stores->reads;
    uint64_t hash = sc_hash_bytes(file->path.p, file->path.n) ^ v->identity;
    pthread_mutex_lock(&cache->lock);
    struct sc_remote_file *f = cache->files[hash % BUCKETS];
    while (f && !is_same(f, file, hash))
        f = f->next;
    if (!f && (f = malloc(sizeof *f + file->path.n))) {
        *f = (struct sc_remote_file){
            cache,         cache->files[hash % BUCKETS], *file, hash, .download_lock = PTHREAD_MUTEX_INITIALIZER,
            .download = -1};
        f->info.path.p = memcpy(f->path, file->path.p, file->path.n);
        cache->files[hash % BUCKETS] = f;
    }
    if (f)
        f->references++;
    pthread_mutex_unlock(&cache->lock);
    *ret = f;
    return f ? NULL : sc_error_no_memory();
}

void sc_remote_close(struct sc_remote_file *f) {
    struct sc_read_cache *cache = f->cache;
    pthread_mutex_lock(&cache->lock);
    release_file(f);
    pthread_mutex_unlock(&cache->lock);
}

struct sc_str sc_remote_path(const struct sc_remote_file *f) {
    return f->info.path;
}

uint64_t sc_remote_size(const struct sc_remote_file *f) {
    return f->info.size;
}

struct sc_error *sc_read_cache_new(struct sc_stores *s, uint64_t budget_bytes, struct sc_read_cache **ret) {
    SC_TRY_ALLOC(*ret = calloc(1, sizeof **ret));
    (*ret)->stores = s;
    (*ret)->lock = (pthread_mutex_t)PTHREAD_MUTEX_INITIALIZER;
    sc_cond_init(&(*ret)->loaded);
    (*ret)->budget = budget_bytes;
    return NULL;
}

void sc_read_cache_free(struct sc_read_cache *cache) {
    if (cache)
        keep_at_most(cache, 0);
    free(cache);
}
