/* Loading manifest lists and manifests. A manifest never changes, so all sessions share what was parsed of it. */
#include "base/remote.h"
#include "roles/common/storage/parallel.h"
#include "roles/common/storage/path.h"
#include "roles/driver/catalog/caches.h"
#include "table.h"

#define FILE_BYTES_MAX ((uint64_t)1 << 30)
#define CACHED_BYTES ((size_t)400 << 20) /* after pruning */
#define CACHED_TABLES 256u
#define CACHED_LISTS 8u /* of one table */
#define PRUNING_SLACK_BYTES ((size_t)1 << 20)
#define FETCHED_FILES_MAX 256u /* that wait to be parsed */
#define FETCHED_BYTES_MAX ((int64_t)64 << 20)

enum kind { LIST, MANIFEST, UNLISTED_MANIFEST };

struct cached {
    struct sc_shared shared;
    struct sc_iceberg_entries entries;
    struct sc_iceberg_manifests manifests;
    enum kind kind;
    struct sc_str root, path; /* the table's, and the file's as it is written */
    uint64_t used_at;         /* under the cache's lock */
};

struct contents {
    struct sc_arena mem;
    struct sc_map files; /* to struct cached, with references */
    size_t bytes;
};

/* Each commit supersedes a list, and sooner or later its manifests. So whenever the cache has grown by a quarter, it
 * keeps only the lists that were used last, the manifests that those name, and what a statement holds. */
struct cache {
    pthread_mutex_t lock;
    struct contents contents;
    size_t pruned_bytes;
    uint64_t uses;
};

static void clear(struct contents *c) {
    for (uint32_t i = 0; i < c->files.n; i++)
        sc_shared_unref(c->files.entries[i].value);
    sc_arena_free(&c->mem);
    *c = (struct contents){0};
}

static struct sc_error *create_cache(void **ret) {
    struct cache *c = calloc(1, sizeof *c);
    SC_TRY_ALLOC(*ret = c);
    c->lock = (pthread_mutex_t)PTHREAD_MUTEX_INITIALIZER;
    return NULL;
}

static void refresh_cache(void *cache) {
    struct cache *c = cache;
    pthread_mutex_lock(&c->lock);
    clear(&c->contents);
    c->pruned_bytes = 0;
    pthread_mutex_unlock(&c->lock);
}

static void destroy_cache(void *cache) {
    refresh_cache(cache);
    pthread_mutex_destroy(&((struct cache *)cache)->lock);
    free(cache);
}

/* Without memory the file is simply not kept. */
static void add(struct contents *c, struct sc_str key, struct cached *file) {
    if (sc_map_get(&c->files, key) || !sc_map_put(&c->mem, &c->files, key, file))
        return;
    sc_shared_ref(file);
    c->bytes += file->shared.mem.total;
}

static void forget_table(void *cache, struct sc_str directory) {
    struct cache *c = cache;
    struct contents kept = {0};
    pthread_mutex_lock(&c->lock);
    for (uint32_t i = 0; i < c->contents.files.n; i++) {
        const struct sc_map_entry *entry = &c->contents.files.entries[i];
        if (!sc_path_is_within(((const struct cached *)entry->value)->root, directory, NULL))
            add(&kept, entry->key, entry->value);
    }
    clear(&c->contents);
    c->contents = kept;
    c->pruned_bytes = SC_MIN(c->pruned_bytes, kept.bytes);
    pthread_mutex_unlock(&c->lock);
}

static const struct sc_catalog_cache_kind cache_kind = {create_cache, refresh_cache, destroy_cache, forget_table};

static int latest_first(const void *x, const void *y) {
    const struct cached *a = ((const struct sc_map_entry *)x)->value, *b = ((const struct sc_map_entry *)y)->value;
    return (a->used_at < b->used_at) - (a->used_at > b->used_at);
}

/* Adds the paths of the lists to keep and of their manifests. `files` has the latest first. False: out of memory. */
static bool find_current(struct sc_arena *a, const struct sc_map_entry *files, uint32_t n, struct sc_map *paths) {
    struct sc_map tables = {0}; /* to the number of their lists */
    for (uint32_t i = 0; i < n; i++) {
        struct cached *list = files[i].value;
        unsigned *n_lists = sc_map_get(&tables, list->root);
        if (list->kind != LIST || (n_lists ? *n_lists == CACHED_LISTS : tables.n == CACHED_TABLES))
            continue;
        if (!n_lists && (!(n_lists = SC_NEW(a, unsigned)) || !sc_map_put(a, &tables, list->root, n_lists)))
            return false;
        ++*n_lists;
        if (!sc_map_put(a, paths, list->path, list))
            return false;
        for (size_t k = 0; k < list->manifests.n; k++)
            if (!sc_map_put(a, paths, list->manifests.v[k].path, list))
                return false;
    }
    return true;
}

static void prune(struct contents *c) {
    struct sc_map_entry *files = c->files.entries;
    struct sc_arena scratch = {0};
    struct sc_map current = {0};
    struct contents kept = {0};
    qsort(files, c->files.n, sizeof *files, latest_first); /* the map is not searched again */
    const bool is_known = find_current(&scratch, files, c->files.n, &current);
    for (uint32_t i = 0; is_known && i < c->files.n && kept.bytes < CACHED_BYTES; i++) {
        struct cached *file = files[i].value;
        if (file->kind == UNLISTED_MANIFEST || atomic_load(&file->shared.refs) > 1 || sc_map_get(&current, file->path))
            add(&kept, files[i].key, file);
    }
    sc_arena_free(&scratch);
    clear(c);
    *c = kept;
}

/* The lock is held. */
static void keep(struct cache *c, struct sc_str key, struct cached *file) {
    file->used_at = ++c->uses;
    add(&c->contents, key, file);
    if (c->contents.bytes <= c->pruned_bytes + c->pruned_bytes / 4 + PRUNING_SLACK_BYTES)
        return;
    prune(&c->contents);
    c->pruned_bytes = c->contents.bytes;
}

struct sc_error *sc_iceberg_read_file(const struct sc_iceberg_table *t, struct sc_arena *a, struct sc_str path,
                                      struct sc_str *ret) {
    const struct sc_storage *s = t->version.storage;
    struct sc_file *f;
    SC_TRY(s->open(s->self, path, t->x->r->cancel, &f));
    const uint64_t size = s->size(s->self, f);
    char *bytes = size <= FILE_BYTES_MAX ? sc_arena_alloc(a, size + 1) : NULL;
    struct sc_error *e = size > FILE_BYTES_MAX ? SC_ICEBERG_LACKS(t, "a metadata file of more than 1 GiB")
                         : !bytes              ? sc_error_no_memory()
                         : size                ? s->read(s->self, f, 0, bytes, size, t->x->r->cancel)
                                               : NULL;
    s->close(s->self, f);
    *ret = (struct sc_str){bytes, size};
    return e;
}

static struct sc_error *parse_manifest(const struct sc_iceberg_table *t, struct sc_iceberg_manifest manifest,
                                       struct sc_str bytes, struct cached *to) {
    struct sc_arena *a = &to->shared.mem;
    int64_t counts[SC_COUNTOF(manifest.files)] = {0};
    SC_TRY(sc_iceberg_manifest_read(a, &t->metadata, &manifest, bytes, &to->entries));
    SC_TRY_ALLOC(sc_vec_push(
        a, &to->manifests,
        ((struct sc_iceberg_manifest){.spec_id = manifest.spec_id, .has_other_types = manifest.has_other_types})));
    for (size_t i = 0; i < to->entries.n; i++) {
        struct sc_iceberg_entry *e = (struct sc_iceberg_entry *)(uintptr_t)to->entries.v[i]; /* not yet shared */
        if (e->key_metadata.n)
            return SC_ICEBERG_LACKS(t, "encryption");
        SC_TRY(sc_iceberg_resolve(t, a, e->path, &e->file.path));
        e->file.statistics = e->path; /* they are read from the entry; this only says that there are some */
        counts[e->status]++;
    }
    /* A file that is cut between two blocks is still valid Avro. */
    if (manifest.length > (int64_t)bytes.n && (manifest.files[SC_ICEBERG_ADDED] != counts[SC_ICEBERG_ADDED] ||
                                               manifest.files[SC_ICEBERG_EXISTING] != counts[SC_ICEBERG_EXISTING]))
        return SC_ERR(ICEBERG_METADATA, {"path", manifest.path.p}, {"reason", "it is shorter than its list says"});
    return NULL;
}

struct source {
    const struct sc_iceberg_manifest *manifest; /* NULL: the file is a list */
    struct cache *cache;
    struct sc_str key, written, path, bytes;
};

/* Completes the source, except for its bytes, unless the file is cached; else *ret is NULL. */
static struct sc_error *find_cached(const struct sc_iceberg_table *t, struct sc_str written, struct source *s,
                                    const struct cached **ret) {
    const struct sc_iceberg_manifest facts = s->manifest ? *s->manifest : (struct sc_iceberg_manifest){.length = -1};
    s->key = sc_str_c(sc_arena_printf(
        t->a, "%s %" PRId64 " %" PRId64 " %" PRId64 " %" PRId64 " %" PRId64 " " SC_STR_FMT " " SC_STR_FMT, t->root.p,
        t->metadata.typing_schema_id, facts.length, facts.sequence, facts.snapshot_id, facts.first_row_id,
        SC_STR_ARG(sc_json_get_text(t->metadata.document, "table-uuid")), SC_STR_ARG(written)));
    SC_TRY_ALLOC(s->key.p);
    s->written = written;
    SC_TRY(sc_cancel_check(t->x->r->cancel));
    SC_TRY(sc_catalog_cache(t->x->s->env.catalog, &cache_kind, (void **)&s->cache));
    pthread_mutex_lock(&s->cache->lock);
    struct cached *file = sc_map_get(&s->cache->contents.files, s->key);
    if (file) {
        sc_shared_ref(file);
        keep(s->cache, s->key, file);
    }
    pthread_mutex_unlock(&s->cache->lock);
    *ret = file;
    return file ? sc_hold_add(&t->x->r->hold, file) : sc_iceberg_resolve(t, t->a, written, &s->path);
}

static struct sc_error *load_new(const struct sc_iceberg_table *t, const struct source *s, const struct cached **ret) {
    struct cached *file = sc_shared_new(sizeof *file, NULL);
    SC_TRY_ALLOC(*ret = file);
    SC_TRY(sc_hold_add(&t->x->r->hold, file));
    file->kind = !s->manifest ? LIST : s->manifest->length ? MANIFEST : UNLISTED_MANIFEST;
    SC_TRY_ALLOC((file->root = sc_arena_str(&file->shared.mem, t->root)).p);
    SC_TRY_ALLOC((file->path = sc_arena_str(&file->shared.mem, s->written)).p);
    SC_TRY(s->manifest ? parse_manifest(t, *s->manifest, s->bytes, file)
                       : sc_iceberg_list_read(&file->shared.mem, s->path.p, s->bytes, &file->manifests));
    pthread_mutex_lock(&s->cache->lock);
    keep(s->cache, s->key, file);
    pthread_mutex_unlock(&s->cache->lock);
    return NULL;
}

static struct sc_error *load(const struct sc_iceberg_table *t, struct sc_str written,
                             const struct sc_iceberg_manifest *manifest, const struct cached **ret) {
    struct source source = {manifest};
    struct sc_arena temporary = {0};
    SC_TRY(find_cached(t, written, &source, ret));
    if (*ret)
        return NULL;
    struct sc_error *e = sc_iceberg_read_file(t, &temporary, source.path, &source.bytes);
    if (!e)
        e = load_new(t, &source, ret);
    sc_arena_free(&temporary);
    return e;
}

/* Version 1 may name the manifests in the snapshot itself. */
static struct sc_error *add_unlisted(const struct sc_iceberg_table *t, const struct sc_iceberg_snapshot *snapshot,
                                     struct sc_str path, struct sc_iceberg_manifests *to) {
    const int64_t none = SC_ICEBERG_NONE;
    struct sc_iceberg_manifest m = {sc_arena_str(t->a, path),    .spec_id = none,
                                    .snapshot_id = snapshot->id, .first_row_id = none,
                                    .files = {none, none, none}, .rows = {none, none, none}};
    const struct cached *file;
    SC_TRY_ALLOC(m.path.p);
    SC_TRY(load(t, m.path, &m, &file));
    m.spec_id = file->manifests.v->spec_id;
    SC_TRY_ALLOC(sc_vec_push(t->a, to, m));
    return NULL;
}

struct sc_error *sc_iceberg_manifests_of(const struct sc_iceberg_table *t, const struct sc_iceberg_snapshot *snapshot,
                                         struct sc_iceberg_manifests *ret) {
    const struct sc_str list = snapshot ? sc_json_get_text(snapshot->json, "manifest-list") : SC_STR("");
    const struct cached *file;
    *ret = (struct sc_iceberg_manifests){0};
    if (snapshot && !list.n && !sc_json_get(snapshot->json, "manifests"))
        return SC_ERR(ICEBERG_METADATA, {"path", t->metadata.path}, {"reason", "a snapshot has no manifest list"});
    SC_JSON_EACH(path, snapshot && !list.n ? snapshot->json : NULL, "manifests")
        SC_TRY(add_unlisted(t, snapshot, path->text, ret));
    if (!list.n)
        return NULL;
    SC_TRY(load(t, list, NULL, &file));
    for (const struct sc_iceberg_manifest *m = file->manifests.v; ret->n < file->manifests.n; m++) {
        if (m->key_metadata.n)
            return SC_ICEBERG_LACKS(t, "encryption");
        if (!sc_iceberg_spec_by_id(&t->metadata, m->spec_id))
            return SC_ERR(ICEBERG_METADATA, {"path", m->path.p}, {"reason", "the table lacks its partition spec"});
        SC_TRY_ALLOC(sc_vec_push(t->a, ret, *m));
    }
    /* Likewise, a list that is cut after its header would make the table look empty. */
    return !ret->n && sc_json_get_integer(snapshot->summary, "total-data-files", 0) > 0
               ? SC_ERR(ICEBERG_METADATA, {"path", sc_arena_str(t->a, list).p},
                        {"reason", "it has no manifest, but its snapshot has files"})
               : NULL;
}

struct sc_error *sc_iceberg_entries_of(const struct sc_iceberg_table *t, const struct sc_iceberg_manifest *manifest,
                                       struct sc_iceberg_entries *ret) {
    const struct cached *file;
    SC_TRY(load(t, manifest->path, manifest, &file));
    *ret = file->entries;
    return file->manifests.v->has_other_types
               ? SC_ICEBERG_ERR(t, "use",
                                "the snapshot has files from before REPLACE TABLE changed the type of a partition "
                                "column. Read them with VERSION AS OF the snapshot's ID, or with a tag")
               : NULL;
}

struct sc_error *sc_iceberg_any_entries_of(const struct sc_iceberg_table *t, const struct sc_iceberg_manifest *manifest,
                                           struct sc_iceberg_entries *ret) {
    const struct cached *file;
    SC_TRY(load(t, manifest->path, manifest, &file));
    *ret = file->entries;
    return NULL;
}

/* ---- many files at once ---- */

struct fetch {
    struct sc_iceberg_table table; /* with `mem` as its arena */
    struct sc_arena mem;
    SC_VEC(struct source) files;
    int64_t bytes;
};

static struct sc_error *read_one(struct sc_arena *a, void *arg, size_t i) {
    const struct fetch *f = arg;
    return sc_iceberg_read_file(&f->table, a, f->files.v[i].path, &f->files.v[i].bytes);
}

/* Parsing resolves paths, which only the statement's thread may do. */
static struct sc_error *finish_fetch(struct fetch *f) {
    const struct cached *unused;
    SC_TRY(sc_storage_for_each(&f->mem, f->table.version.storage, f->table.root, f->files.n, read_one, f));
    for (size_t i = 0; i < f->files.n; i++)
        SC_TRY(load_new(&f->table, &f->files.v[i], &unused));
    sc_arena_free(&f->mem);
    *f = (struct fetch){f->table};
    return NULL;
}

static struct sc_error *add_to_fetch(struct fetch *f, struct sc_str written, const struct sc_iceberg_manifest *m) {
    struct source source = {.manifest = m};
    const struct cached *file;
    f->table.a = &f->mem;
    SC_TRY(find_cached(&f->table, written, &source, &file));
    if (file)
        return NULL;
    SC_TRY_ALLOC(sc_vec_push(&f->mem, &f->files, source));
    f->bytes += m ? SC_MIN(SC_MAX(m->length, 0), FETCHED_BYTES_MAX) : 0;
    return f->files.n < FETCHED_FILES_MAX && f->bytes < FETCHED_BYTES_MAX ? NULL : finish_fetch(f);
}

static struct sc_error *end_fetch(struct fetch *f, struct sc_error *e) {
    e = e ? e : finish_fetch(f);
    sc_arena_free(&f->mem);
    return e;
}

struct sc_error *sc_iceberg_fetch_manifests(const struct sc_iceberg_table *t, struct sc_iceberg_manifests manifests) {
    struct fetch f = {*t};
    struct sc_error *e = NULL;
    if (manifests.n < 2 || !sc_storage_is_remote(t->version.storage, t->root))
        return NULL;
    for (size_t i = 0; i < manifests.n && !e; i++)
        e = add_to_fetch(&f, manifests.v[i].path, &manifests.v[i]);
    return end_fetch(&f, e);
}

static struct sc_error *fetch_lists(const struct sc_iceberg_table *t, const struct sc_iceberg_snapshot *const *v,
                                    size_t n) {
    struct fetch f = {*t};
    struct sc_error *e = NULL;
    for (size_t i = 0; i < n && !e; i++) {
        const struct sc_str list = v[i] ? sc_json_get_text(v[i]->json, "manifest-list") : SC_STR("");
        e = list.n ? add_to_fetch(&f, list, NULL) : NULL;
    }
    return end_fetch(&f, e);
}

struct sc_error *sc_iceberg_fetch_snapshots(const struct sc_iceberg_table *t,
                                            const struct sc_iceberg_snapshot *const *snapshots, size_t n,
                                            sc_iceberg_manifest_test *test, const void *arg) {
    struct sc_iceberg_manifests wanted = {0}, listed;
    struct sc_map seen = {0};
    if (!sc_storage_is_remote(t->version.storage, t->root))
        return NULL;
    SC_TRY(fetch_lists(t, snapshots, n));
    for (size_t i = 0; test && i < n; i++) {
        SC_TRY(sc_iceberg_manifests_of(t, snapshots[i], &listed));
        for (size_t k = 0; k < listed.n; k++)
            if (!sc_map_get(&seen, listed.v[k].path) && test(arg, snapshots[i], &listed.v[k]) &&
                (!sc_map_put(t->a, &seen, listed.v[k].path, &seen) || !sc_vec_push(t->a, &wanted, listed.v[k])))
                return sc_error_no_memory();
    }
    return sc_iceberg_fetch_manifests(t, wanted);
}

/* ---- live files ---- */

struct sc_error *sc_iceberg_files_of(const struct sc_iceberg_table *t, struct sc_iceberg_manifests manifests,
                                     struct sc_iceberg_files *ret) {
    struct sc_iceberg_manifests live = {0};
    *ret = (struct sc_iceberg_files){0};
    for (size_t i = 0; i < manifests.n; i++)
        if (manifests.v[i].files[SC_ICEBERG_ADDED] || manifests.v[i].files[SC_ICEBERG_EXISTING])
            SC_TRY_ALLOC(sc_vec_push(t->a, &live, manifests.v[i]));
    SC_TRY(sc_iceberg_fetch_manifests(t, live));
    for (size_t i = 0; i < live.n; i++) {
        struct sc_iceberg_entries entries, *to = live.v[i].content ? &ret->deletes : &ret->data;
        SC_TRY(sc_iceberg_entries_of(t, &live.v[i], &entries));
        for (size_t k = 0; k < entries.n; k++)
            if (entries.v[k]->status != SC_ICEBERG_DELETED)
                SC_TRY_ALLOC(sc_vec_push(t->a, to, entries.v[k]));
    }
    return NULL;
}

struct sc_error *sc_iceberg_live_files(const struct sc_iceberg_table *t, const struct sc_iceberg_snapshot *snapshot,
                                       struct sc_iceberg_files *ret) {
    struct sc_iceberg_manifests manifests;
    SC_TRY(sc_iceberg_manifests_of(t, snapshot, &manifests));
    return sc_iceberg_files_of(t, manifests, ret);
}
