#include "files.h"

#include <pthread.h>

#include "base/map.h"
#include "roles/common/storage/path.h"

#define BYTES_BEFORE_SPLIT 64u            /* a line end tells whether a record begins with the split */
#define BYTES_AFTER_SPLIT ((uint64_t)1 << 20) /* the last record ends there, and readers read ahead */
#define CACHE_BYTES ((size_t)128 << 20)        /* of footers, unless one alone has more */

struct sc_file_cache {
    bool closes_local_files;
    pthread_mutex_t lock; /* over all below; never held while a file is read */
    uint64_t clock;
    size_t bytes; /* the sum of meta_bytes */
    uint32_t n, cap;
    struct slot {
        uint64_t hash; /* of the path */
        sc_file_load_fn *load;
        struct sc_table_file *file; /* one reference is the cache's */
    } slots[];
};

struct sc_error *sc_file_cache_new(uint32_t max_files, struct sc_file_cache **ret) {
    struct sc_file_cache *c = calloc(1, sizeof *c + sizeof(struct slot) * (size_t)SC_MAX(max_files, 1u));
    SC_TRY_ALLOC(c);
    c->cap = SC_MAX(max_files, 1u);
    if (pthread_mutex_init(&c->lock, NULL) != 0) {
        free(c);
        return sc_error_no_memory();
    }
    *ret = c;
    return NULL;
}

struct sc_error *sc_footer_cache_new(uint32_t max_files, struct sc_file_cache **ret) {
    SC_TRY(sc_file_cache_new(max_files, ret));
    (*ret)->closes_local_files = true;
    return NULL;
}

void sc_file_cache_free(struct sc_file_cache *c) {
    if (!c) return;
    for (uint32_t i = 0; i < c->n; i++) sc_table_file_put(c->slots[i].file);
    pthread_mutex_destroy(&c->lock);
    free(c);
}

void sc_table_file_put(struct sc_table_file *f) {
    if (!f || atomic_fetch_sub_explicit(&f->refs, 1, memory_order_acq_rel) != 1) return;
    if (f->free_meta) f->free_meta(f->meta);
    if (f->file) f->storage->close(f->storage->self, f->file);
    sc_table_file_put(f->footer);
    free(f);
}

static struct slot *find(struct sc_file_cache *c, uint64_t hash, struct sc_str path, sc_file_load_fn *load) {
    for (uint32_t i = 0; i < c->n; i++)
        if (c->slots[i].hash == hash && c->slots[i].load == load && sc_str_eq(c->slots[i].file->path, path)) return &c->slots[i];
    return NULL;
}

/* A file as planned, with a reference for the caller; or NULL. */
static struct sc_table_file *look_up(struct sc_file_cache *c, uint64_t hash, struct sc_file_info file, sc_file_load_fn *load) {
    struct sc_table_file *f = NULL;
    pthread_mutex_lock(&c->lock);
    struct slot *s = find(c, hash, file.path, load);
    if (s && s->file->size == file.size && s->file->mtime_us == file.mtime_us && s->file->version == file.version) {
        f = s->file;
        f->used = ++c->clock;
        atomic_fetch_add_explicit(&f->refs, 1, memory_order_relaxed);
    }
    pthread_mutex_unlock(&c->lock);
    return f;
}

static struct slot *least_used(struct sc_file_cache *c) {
    struct slot *s = c->slots;
    for (uint32_t i = 1; i < c->n; i++)
        if (c->slots[i].file->used < s->file->used) s = &c->slots[i];
    return s;
}

/* Returns the file, with the cache's reference. */
static struct sc_table_file *take_out(struct sc_file_cache *c, struct slot *s) {
    struct sc_table_file *f = s->file;
    c->bytes -= f->meta_bytes;
    *s = c->slots[--c->n];
    c->slots[c->n].file = NULL;
    return f;
}

void sc_file_cache_forget(struct sc_file_cache *c, struct sc_str directory) {
    pthread_mutex_lock(&c->lock);
    for (uint32_t i = c->n; i-- > 0;)
        if (sc_path_is_within(c->slots[i].file->path, directory, NULL)) sc_table_file_put(take_out(c, &c->slots[i]));
    pthread_mutex_unlock(&c->lock);
}

/* Takes out a file, with the cache's reference, while there are too many bytes; else NULL. */
static struct sc_table_file *take_excess(struct sc_file_cache *c) {
    struct sc_table_file *f = NULL;
    pthread_mutex_lock(&c->lock);
    if (c->n > 1 && c->bytes > CACHE_BYTES) f = take_out(c, least_used(c));
    pthread_mutex_unlock(&c->lock);
    return f;
}

/* Puts f in the place of an older state of the file, in a free one, or in that of the file that was not used for longest. */
static void keep(struct sc_file_cache *c, uint64_t hash, sc_file_load_fn *load, struct sc_table_file *f) {
    struct sc_table_file *old = NULL;
    pthread_mutex_lock(&c->lock);
    struct slot *s = find(c, hash, f->path, load);
    if (!s && c->n < c->cap) {
        s = &c->slots[c->n++];
    } else if (!s) {
        s = least_used(c);
    }
    old = s->file;
    c->bytes = c->bytes + f->meta_bytes - (old ? old->meta_bytes : 0);
    f->used = ++c->clock;
    atomic_fetch_add_explicit(&f->refs, 1, memory_order_relaxed);
    *s = (struct slot){hash, load, f};
    pthread_mutex_unlock(&c->lock);
    sc_table_file_put(old);
    while ((old = take_excess(c))) sc_table_file_put(old);
}

static struct sc_error *check_unchanged(const struct sc_reader_env *env, const struct sc_table_file *f) {
    struct sc_arena a = {0};
    struct sc_file_info *info = NULL;
    size_t n = 0;
    struct sc_error *e = env->storage->list(env->storage->self, &a, f->path, &info, &n);
    bool same = !e && n == 1 && info->size == f->size && (info->mtime_us == f->mtime_us || f->version == SC_VERSION_IMMUTABLE) &&
                env->storage->size(env->storage->self, f->file) == f->size;
    sc_arena_free(&a);
    if (e || same) return e;
    return SC_ERR(FILE_CHANGED, {"path", SC_F(SC_STR_FMT, SC_STR_ARG(f->path))});
}

static struct sc_error *open_local(const struct sc_reader_env *env, struct sc_table_file *f) {
    SC_TRY(env->storage->open(env->storage->self, f->path, env->cancel, &f->file));
    return check_unchanged(env, f);
}

/* An open file for an entry of a footer cache. It takes over the caller's reference, and the descriptor of an entry that is not shared yet. */
static struct sc_error *open_entry(const struct sc_reader_env *env, struct sc_table_file *entry, struct sc_table_file **ret) {
    struct sc_table_file *f = malloc(sizeof *f);
    if (!f) {
        sc_table_file_put(entry);
        return sc_error_no_memory();
    }
    *f = (struct sc_table_file){.storage = entry->storage, .file = entry->file, .path = entry->path, .size = entry->size, .mtime_us = entry->mtime_us,
                                .version = entry->version, .meta = entry->meta, .footer = entry, .refs = 1};
    if (f->file) entry->file = NULL;
    struct sc_error *e = f->file ? NULL : open_local(env, f);
    if (e)
        sc_table_file_put(f);
    else
        *ret = f;
    return e;
}

struct sc_error *sc_table_file_get(const struct sc_reader_env *env, struct sc_file_info file, sc_file_load_fn *load, struct sc_table_file **ret) {
    const struct sc_storage *s = env->storage;
    const struct sc_str path = file.path;
    const bool is_remote = sc_storage_is_remote(s, path);
    uint64_t hash = sc_hash_bytes(path.p, path.n);
    struct sc_table_file *f = env->files ? look_up(env->files, hash, file, load) : NULL;
    const bool closes = env->files && env->files->closes_local_files && !is_remote;
    if (f && closes) return open_entry(env, f, ret);
    if (f) {
        *ret = f;
        return NULL;
    }
    f = calloc(1, sizeof *f + path.n + 1);
    SC_TRY_ALLOC(f);
    char *name = (char *)(f + 1);
    if (path.n) memcpy(name, path.p, path.n);
    *f = (struct sc_table_file){.storage = env->storage, .path = {name, path.n}, .size = file.size, .mtime_us = file.mtime_us, .version = file.version, .refs = 1};
    struct sc_error *e = is_remote ? s->remote->open_listed(s->self, &file, &f->file) : open_local(env, f);
    if (!e && load) e = load(f, env->cancel);
    if (s->remote) f->storage = s->remote->root(s->self); /* the file may outlive this view */
    if (e) {
        sc_table_file_put(f);
        return e;
    }
    if (closes)
        SC_TRY(open_entry(env, f, ret));
    else
        *ret = f;
    if (env->files) keep(env->files, hash, load, f);
    return NULL;
}

/* Marks the entries of sc_immutable_file_get in a cache. */
static struct sc_error *load_nothing(struct sc_table_file *f, const struct sc_cancel *cancel) {
    (void)f, (void)cancel;
    return NULL;
}

struct sc_error *sc_immutable_file_get(const struct sc_reader_env *env, struct sc_str path, struct sc_table_file **ret) {
    const struct sc_storage *s = env->storage;
    const bool is_kept = env->files && sc_storage_is_remote(s, path);
    const uint64_t hash = sc_hash_bytes(path.p, path.n);
    if (is_kept && (*ret = look_up(env->files, hash, (struct sc_file_info){path}, load_nothing))) return NULL;
    struct sc_table_file *f = calloc(1, sizeof *f + path.n + 1);
    SC_TRY_ALLOC(f);
    *f = (struct sc_table_file){.storage = s->remote ? s->remote->root(s->self) : s, .path = {memcpy(f + 1, path.p, path.n), path.n}, .refs = 1};
    struct sc_error *e = s->open(s->self, path, env->cancel, &f->file);
    if (e) {
        free(f);
        return e;
    }
    if (is_kept) keep(env->files, hash, load_nothing, f);
    *ret = f;
    return NULL;
}

struct sc_error *sc_prefetch_range(const struct sc_split *split, struct sc_byte_range range, const struct sc_reader_env *env,
                                   struct sc_prefetch **ret) {
    const struct sc_storage *s = env->storage;
    const struct sc_file_info file = sc_split_file(split);
    struct sc_file *f;
    SC_TRY(s->remote->open_listed(s->self, &file, &f));
    struct sc_error *e = s->remote->prefetch(s->self, f, &range, 1, SC_PREFETCH_GAP, ret);
    s->close(s->self, f);
    return e;
}

struct sc_error *sc_prefetch_bytes(const struct sc_split *splits, uint32_t n, const struct sc_reader_env *env,
                                   struct sc_prefetch **ret) {
    uint64_t from = splits->off - SC_MIN(splits->off, (uint64_t)BYTES_BEFORE_SPLIT);
    const struct sc_byte_range range = {from, splits[n - 1].off + splits[n - 1].len + BYTES_AFTER_SPLIT - from};
    return sc_prefetch_range(splits, range, env, ret);
}

struct sc_error *sc_format_prefetch(const struct sc_format *format, const struct sc_scan *scan, const struct sc_split *splits,
                                    uint32_t n, const struct sc_reader_env *env, struct sc_prefetch **ret) {
    *ret = NULL;
    return format->prefetch ? format->prefetch(scan, splits, n, env, ret) : sc_prefetch_bytes(splits, n, env, ret);
}
