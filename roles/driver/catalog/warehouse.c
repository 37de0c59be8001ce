#include "warehouse.h"

#include <sys/random.h>

#include "roles/common/storage/path.h"
#include "roles/driver/commit/record.h"

#define CHANGES_FILE "changes"
#define CHANGES_MARK "SCV1"

struct sc_error *sc_warehouse_init(struct sc_warehouse *w) {
    if (pthread_rwlock_init(&w->access, NULL) != 0)
        return sc_error_no_memory();
    if (pthread_mutex_init(&w->mutex, NULL) == 0)
        return NULL;
    pthread_rwlock_destroy(&w->access);
    return sc_error_no_memory();
}

void sc_warehouse_destroy(struct sc_warehouse *w) {
    sc_changes_clear(&w->changes);
    sc_arena_free(&w->mem);
    sc_arena_free(&w->origins.mem);
    free(w->store.folder);
    pthread_mutex_destroy(&w->mutex);
    pthread_rwlock_destroy(&w->access);
}

struct sc_str sc_warehouse_file(struct sc_arena *a, const struct sc_warehouse *w, const char *name) {
    return sc_path_join(a, sc_str_c(w->store.folder), sc_str_c(name));
}

void sc_warehouse_invalidate(struct sc_warehouse *w) {
    pthread_mutex_lock(&w->mutex);
    w->loaded = false;
    pthread_mutex_unlock(&w->mutex);
}

/* ---- the list of changes ---- */

/* A file that is missing or corrupt reads as empty, which is epoch 0. */
static struct sc_error *read_changes(struct sc_arena *a, struct sc_warehouse *w, struct sc_reader *ret) {
    struct sc_str file = SC_STR("");
    SC_TRY(sc_ignore_not_found(sc_record_load(a, w->store.storage, sc_warehouse_file(a, w, CHANGES_FILE), &file)));
    if (!sc_record_open(file, CHANGES_MARK, ret))
        *ret = sc_reader("", 0);
    return NULL;
}

static bool is_current(const struct sc_warehouse *w, struct sc_reader r) {
    uint64_t epoch = sc_get_varint(&r);
    return w->loaded && epoch == w->changes.epoch && sc_get_varint(&r) == w->changes.last;
}

struct sc_error *sc_warehouse_is_current(struct sc_warehouse *w, bool *ret) {
    struct sc_arena a = {0};
    struct sc_reader r;
    struct sc_error *e = read_changes(&a, w, &r);
    pthread_mutex_lock(&w->mutex);
    *ret = !e && is_current(w, r);
    pthread_mutex_unlock(&w->mutex);
    sc_arena_free(&a);
    return e;
}

struct sc_error *sc_warehouse_last_announced(struct sc_warehouse *w, uint64_t *ret) {
    struct sc_arena a = {0};
    struct sc_reader r = sc_reader("", 0);
    struct sc_error *e = read_changes(&a, w, &r);
    (void)sc_get_varint(&r); /* the epoch */
    *ret = sc_get_varint(&r);
    sc_arena_free(&a);
    return e;
}

void sc_warehouse_distrust_after(struct sc_warehouse *w, uint64_t commit) {
    pthread_mutex_lock(&w->mutex);
    w->loaded &= w->changes.last <= commit;
    pthread_mutex_unlock(&w->mutex);
}

struct sc_error *sc_warehouse_save_changes(struct sc_warehouse *w) {
    struct sc_arena a = {0};
    struct sc_buf b = {0};
    if (!w->changes.epoch && getrandom(&w->changes.epoch, sizeof w->changes.epoch, 0) != sizeof w->changes.epoch)
        return SC_ERR(IO, {"action", "read"}, {"path", "the system's random number generator"},
                      {"reason", "it returned no data"});
    sc_changes_encode(&w->changes, &b);
    struct sc_error *e =
        sc_record_write(w->store.storage, sc_warehouse_file(&a, w, CHANGES_FILE), CHANGES_MARK, &b, SC_VOLATILE);
    sc_buf_free(&b);
    sc_arena_free(&a);
    return e;
}

/* ---- loading; the mutex is held ---- */

struct loader {
    struct sc_warehouse *w;
    struct sc_catalog *into;
    const struct sc_warner *warner;
    struct sc_arena scratch;
    bool retry; /* an entry may be readable next time */
    struct sc_arena mem;
    SC_VEC(struct sc_entry) in_doubt; /* only their names, in `mem`; see sc_relocation_read */
};

static struct sc_error *leave_out(struct loader *l, struct sc_str path, struct sc_error *why) {
    char reason[1024];
    const bool is_of_original = why->cls == SC_E_INVALID_ARGUMENT;
    if (why->cls != SC_E_FILE_CORRUPT && why->cls != SC_E_IO && !is_of_original)
        return why;
    l->retry |= why->cls == SC_E_IO;
    sc_error_message(why, reason, sizeof reason);
    sc_error_free(why);
    sc_warn(l->warner, "A catalog entry is left out%s. %s",
            is_of_original ? "" : "; restore its file from a backup, or remove it", reason);
    return sc_map_put(&l->w->mem, &l->w->unreadable, path, l->w) ? NULL : sc_error_no_memory();
}

/* Release 0.1.0 could drop a schema under another application's tables. They stay reachable. */
static struct sc_error *add_with_schema(struct loader *l, const struct sc_entry *entry) {
    struct sc_error *e = sc_catalog_set(l->into, entry);
    if (!e || e->cls != SC_E_SCHEMA_NOT_FOUND)
        return e;
    sc_error_free(e);
    sc_warn(l->warner,
            "The catalog has tables of the schema `" SC_STR_FMT
            "` but no entry for it. ALTER SCHEMA writes one; DROP SCHEMA … CASCADE removes them.",
            SC_STR_ARG(entry->schema));
    SC_TRY(sc_catalog_create_schema(l->into, &(struct sc_schema_info){.name = entry->schema}, true));
    return sc_catalog_set(l->into, entry);
}

static struct sc_error *note_doubt(struct loader *l, const struct sc_entry *e) {
    const struct sc_entry names = {e->kind, sc_arena_str(&l->mem, e->schema), sc_arena_str(&l->mem, e->name)};
    return names.schema.p && names.name.p && sc_vec_push(&l->mem, &l->in_doubt, names) ? NULL : sc_error_no_memory();
}

/* Without a file, the entry of these names is removed. */
static struct sc_error *load(struct loader *l, struct sc_str path, struct sc_entry names) {
    struct sc_entry entry = names;
    bool is_in_doubt;
    SC_TRY_ALLOC(path.p);
    struct sc_error *e = sc_relocation_read(&l->scratch, &l->w->store, &l->w->origins, path, &entry, &is_in_doubt);
    if (!e && is_in_doubt && !names.schema.n)
        SC_TRY(note_doubt(l, &entry));
    if (!e)
        return add_with_schema(l, &entry);
    e = sc_ignore_not_found(e);
    if (e && names.kind == SC_ENTRY_SCHEMA)
        return leave_out(l, path, e); /* its tables stay */
    if (e)
        SC_TRY(leave_out(l, path, e));
    return names.schema.n ? sc_catalog_set(l->into, &names) : NULL;
}

static struct sc_error *load_files(struct loader *l, const struct sc_file_info *v, size_t n) {
    const struct sc_storage *s = l->w->store.storage;
    for (enum sc_entry_kind wanted = SC_ENTRY_SCHEMA; wanted <= SC_ENTRY_FUNCTION; wanted++) {
        for (size_t i = 0; i < n; i++) {
            enum sc_entry_kind kind;
            if (!sc_store_kind_of(v[i].path, &kind) || kind != wanted)
                continue;
            sc_arena_reset(&l->scratch);
            SC_TRY(load(l, v[i].path, (struct sc_entry){.kind = kind}));
        }
    }
    for (size_t i = 0; i < l->in_doubt.n && l->w->origins.homes.n; i++) { /* a later entry may have shown the origin */
        sc_arena_reset(&l->scratch);
        SC_TRY(load(l, sc_store_path(&l->scratch, &l->w->store, &l->in_doubt.v[i]), l->in_doubt.v[i]));
    }
    for (size_t i = 0; i < n; i++) /* under the lock nobody is writing, so a temporary file is that of a dead process */
        if (sc_str_starts(sc_path_base(v[i].path), SC_STR(".")) && sc_str_ends(v[i].path, SC_STR(".tmp")))
            sc_error_free(s->remove(s->self, v[i].path));
    return NULL;
}

static struct sc_error *load_all(struct loader *l, struct sc_catalog *c) {
    struct sc_arena a = {0};
    struct sc_file_info *v;
    size_t n;
    sc_arena_free(&l->w->mem);
    l->w->unreadable = (struct sc_map){0};
    SC_TRY(sc_catalog_new(&l->into));
    struct sc_error *e = sc_list_if_exists(&a, l->w->store.storage, sc_str_c(l->w->store.folder), &v, &n);
    if (!e)
        e = load_files(l, v, n);
    if (!e)
        sc_catalog_swap(c, l->into);
    sc_catalog_free(l->into);
    sc_arena_free(&a);
    return e;
}

static struct sc_error *load_since(struct loader *l, uint64_t commit) {
    const struct sc_changes *changes = &l->w->changes;
    for (enum sc_entry_kind kind = SC_ENTRY_SCHEMA; kind <= SC_ENTRY_FUNCTION; kind++) {
        for (uint32_t i = 0; i < changes->n; i++) {
            const struct sc_touched *t = &changes->v[i];
            if (t->entry.kind != kind || t->stamps[SC_STAMP_STORED] <= commit)
                continue;
            sc_arena_reset(&l->scratch);
            SC_TRY(load(l, sc_store_path(&l->scratch, &l->w->store, &t->entry), t->entry));
        }
    }
    return NULL;
}

static struct sc_error *refresh(struct loader *l) {
    struct sc_warehouse *w = l->w;
    struct sc_reader r;
    SC_TRY(read_changes(&l->scratch, w, &r));
    if (is_current(w, r))
        return NULL;
    uint64_t epoch = w->changes.epoch;
    uint64_t seen = w->changes.last;
    bool was_loaded = w->loaded;
    w->loaded = false;
    SC_TRY(sc_changes_decode(&w->changes, r));
    bool continues = was_loaded && epoch == w->changes.epoch && w->changes.floor <= seen && seen < w->changes.last;
    SC_TRY(continues ? load_since(l, seen) : load_all(l, l->into));
    w->loaded = !l->retry;
    return NULL;
}

struct sc_error *sc_warehouse_refresh(struct sc_catalog *c, const struct sc_warner *warner) {
    struct loader l = {.w = sc_catalog_warehouse(c), .into = c, .warner = warner};
    pthread_mutex_lock(&l.w->mutex);
    struct sc_error *e = refresh(&l);
    pthread_mutex_unlock(&l.w->mutex);
    sc_arena_free(&l.scratch);
    sc_arena_free(&l.mem);
    return e;
}

struct sc_error *sc_warehouse_check_missing(struct sc_warehouse *w, struct sc_str schema, struct sc_str name) {
    struct sc_arena a = {0};
    struct sc_entry entry = {SC_ENTRY_TABLE, schema, name};
    if (!w->store.folder)
        return NULL;
    struct sc_str path = sc_store_path(&a, &w->store, &entry);
    pthread_mutex_lock(&w->mutex);
    bool left_out = path.p && sc_map_get(&w->unreadable, path), is_in_doubt;
    struct sc_error *e = left_out ? sc_relocation_read(&a, &w->store, &w->origins, path, &entry, &is_in_doubt) : NULL;
    pthread_mutex_unlock(&w->mutex);
    sc_arena_free(&a);
    if (!left_out || e)
        return sc_ignore_not_found(e);
    sc_warehouse_invalidate(w);
    return SC_ERR(WRITE_CONFLICT, {"table", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(name))},
                  {"reason", "its catalog entry has just been restored"});
}
