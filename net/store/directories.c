/* Creating, moving and removing remote directories and files. */
#include "private.h"

#define BATCH_KEYS 1000u

static bool is_stored_otherwise(const struct sc_remote_call *c) {
    return c->client->backend->drops_trailing_dots && c->key.n &&
           (sc_str_ends(c->key, SC_STR(".")) || memmem(c->key.p, c->key.n, "./", strlen("./")));
}

struct sc_error *sc_store_call_require_creatable(struct sc_remote_call *c) {
    SC_TRY(sc_store_call_require_writable(c));
    if (c->client->unwritable)
        return sc_store_call_fail(c, SC_E_STORAGE_SETTING, "%s", c->client->unwritable);
    if (!is_stored_otherwise(c))
        return NULL;
    return sc_store_call_fail(c, SC_E_STORAGE_SETTING,
                              "a name in it ends with a dot, which the store would drop; choose another name or "
                              "location, or if it is a partition's, drop the partition and write it again");
}

/* Keys below an object's could be written, but readers of the path would get the object. Some tools mark a directory
 * with an empty object of its name, which readers pass over unless the name has a dot. */
static struct sc_error *require_no_object(struct sc_remote_call *c) {
    struct sc_str name = sc_last_name(c->key);
    struct sc_file_info info = {0};
    struct sc_listing below = {0};
    struct sc_error *e = c->key.n ? c->client->backend->stat(c, &info) : NULL;
    if (e && e->cls == SC_E_STORAGE_DENIED) { /* a policy may allow only what is below the prefix */
        sc_error_free(e);
        return NULL;
    }
    if (e || !c->key.n || info.is_dir)
        return sc_ignore_not_found(e);
    if (!info.size && !memchr(name.p, '.', name.n))
        SC_TRY(sc_store_call_list(c, &c->text.mem, &(struct sc_find){SC_STR(""), .limit = 1}, &below, NULL));
    return below.n ? NULL
                   : sc_store_call_fail(c, SC_E_STORAGE_FAILED, "it is a file; delete it, or write to another path");
}

/* A hidden directory, such as the log of a streaming sink, makes its parent one too. */
static struct sc_error *check_prefix(struct sc_remote_call *c) {
    struct sc_str name = sc_last_name(c->key);
    SC_TRY(require_no_object(c));
    if (!sc_name_is_hidden(name, true) || name.n == c->key.n)
        return NULL;
    c->key.n -= name.n + 1;
    c->path.n -= name.n + 1;
    return require_no_object(c);
}

struct sc_error *sc_remote_make_directory(void *self, struct sc_str path) {
    const struct sc_storage_view *v = self;
    struct sc_remote_call c;
    struct sc_error *e = sc_store_call_begin(v, "create the directory", sc_without_trailing_slashes(path), &c);
    if (!e)
        e = sc_store_call_require_creatable(&c);
    if (!e)
        e = c.client->backend->make_directory ? c.client->backend->make_directory(&c) : check_prefix(&c);
    return sc_store_call_end(v->stores, &c, e);
}

static struct sc_str marker_of(struct sc_remote_call *c) {
    return sc_str_c(sc_text_printf(&c->text, SC_STR_FMT "/", SC_STR_ARG(c->key)));
}

static struct sc_error *mark_directory(struct sc_remote_call *c) {
    const struct sc_store_backend *backend = c->client->backend;
    SC_TRY(sc_store_call_require_creatable(c));
    if (backend->make_directory)
        return backend->make_directory(c);
    if (!c->key.n)
        return NULL;
    SC_TRY(require_no_object(c));
    if (backend->put_marker)
        return backend->put_marker(c);
    c->key = marker_of(c);
    return c->text.failed ? sc_error_no_memory() : backend->put(c, sc_body_of(SC_STR("")));
}

struct sc_error *sc_remote_mark_directory(void *self, struct sc_str path) {
    const struct sc_storage_view *v = self;
    struct sc_remote_call c;
    struct sc_error *e = sc_store_call_begin(v, "create the directory", sc_without_trailing_slashes(path), &c);
    return sc_store_call_end(v->stores, &c, e ? e : mark_directory(&c));
}

/* ---- removing ---- */

struct removal {
    struct sc_str *keys;
    size_t n;
    struct sc_stores *stores;
};

static struct sc_error *remove_one(struct sc_remote_call *c, void *arg, size_t i) {
    c->key = ((const struct removal *)arg)->keys[i];
    return c->client->backend->remove(c);
}

static struct sc_error *remove_batch(struct sc_remote_call *c, void *arg, size_t i) {
    const struct removal *r = arg;
    struct removal batch = {r->keys + i * BATCH_KEYS, SC_MIN(r->n - i * BATCH_KEYS, (size_t)BATCH_KEYS)};
    bool is_refused = false;
    SC_TRY(c->client->backend->remove_batch(c, batch.keys, batch.n, &is_refused));
    return is_refused ? sc_store_call_fan_out(r->stores, c, batch.n, remove_one, &batch) : NULL;
}

static size_t depth_of(struct sc_str key) {
    size_t depth = 0;
    for (size_t i = 0; i < key.n; i++)
        depth += key.p[i] == '/';
    return depth;
}

static int deepest_first(const void *left, const void *right) {
    const size_t l = depth_of(*(const struct sc_str *)left), r = depth_of(*(const struct sc_str *)right);
    return (l < r) - (l > r);
}

/* Markers go last and level by level, since Azure's hierarchical namespace removes only empty directories. */
static struct sc_error *remove_keys(struct sc_stores *s, struct sc_remote_call *c, struct sc_str *keys, size_t n) {
    struct removal files = {keys, 0};
    if (n > 1 && c->client->backend->remove_batch)
        return sc_store_call_fan_out(s, c, (n + BATCH_KEYS - 1) / BATCH_KEYS, remove_batch,
                                     &(struct removal){keys, n, s});
    for (size_t i = 0; i < n; i++) {
        struct sc_str key = keys[i];
        if (sc_str_ends(key, SC_STR("/")))
            continue;
        keys[i] = keys[files.n];
        keys[files.n++] = key;
    }
    SC_TRY(sc_store_call_fan_out(s, c, files.n, remove_one, &files));
    if (n > files.n)
        qsort(keys + files.n, n - files.n, sizeof *keys, deepest_first);
    for (size_t from = files.n, to = from; from < n; from = to) {
        while (to < n && depth_of(keys[to]) == depth_of(keys[from]))
            to++;
        SC_TRY(sc_store_call_fan_out(s, c, to - from, remove_one, &(struct removal){keys + from, to - from}));
    }
    return NULL;
}

static struct sc_error *remove_below(struct sc_stores *s, struct sc_remote_call *c, struct sc_str prefix,
                                     const struct sc_str *more_keys, size_t n_more) {
    const struct sc_find how = {prefix, .is_recursive = c->client->backend->kind == SC_STORAGE_OBJECTS};
    struct sc_listing below;
    SC_TRY(sc_store_call_list(c, &c->text.mem, &how, &below, NULL));
    struct sc_str *keys = SC_NEW_N(&c->text.mem, struct sc_str, below.n + n_more);
    SC_TRY_ALLOC(keys);
    for (size_t i = 0; i < below.n + n_more; i++)
        keys[i] = i < below.n ? sc_key_of(below.v[i].path) : more_keys[i - below.n];
    return remove_keys(s, c, keys, below.n + n_more);
}

struct sc_error *sc_store_call_remove_prefix(struct sc_stores *s, struct sc_remote_call *c, struct sc_str prefix) {
    return remove_below(s, c, prefix, NULL, 0);
}

static struct sc_error *remove_tree(struct sc_stores *s, struct sc_remote_call *c) {
    SC_TRY(sc_store_call_require_writable(c));
    if (c->client->backend->kind == SC_STORAGE_FILE_SYSTEM)
        return c->client->backend->remove(c);
    if (!c->key.n || is_stored_otherwise(c)) /* a request for this key would remove another object */
        return remove_below(s, c, SC_STR(""), NULL, 0);
    struct sc_str own[] = {c->key, marker_of(c)};
    if (c->client->backend->remove_batch)
        return remove_below(s, c, SC_STR(""), own, SC_COUNTOF(own));
    SC_TRY(remove_below(s, c, SC_STR(""), NULL, 0));
    return remove_keys(s, c, own, SC_COUNTOF(own));
}

struct sc_error *sc_remote_remove(void *self, struct sc_str path) {
    const struct sc_storage_view *v = self;
    struct sc_remote_call c;
    struct sc_error *e = sc_store_call_begin(v, "remove", sc_without_trailing_slashes(path), &c);
    return sc_store_call_end(v->stores, &c, e ? e : remove_tree(v->stores, &c));
}

static struct sc_error *remove_if_empty(struct sc_stores *s, struct sc_remote_call *c) {
    struct sc_listing entries;
    bool exists = false;
    if (!c->client->backend->put || !c->key.n)
        return NULL;
    if (c->client->backend->remove_empty)
        return c->client->backend->remove_empty(c);
    SC_TRY(sc_store_call_list(c, &c->text.mem, &(struct sc_find){SC_STR(""), .limit = 1}, &entries, &exists));
    return exists && !entries.n ? remove_keys(s, c, (struct sc_str[]){marker_of(c)}, 1) : NULL;
}

struct sc_error *sc_remote_remove_empty(void *self, struct sc_str path) {
    const struct sc_storage_view *v = self;
    struct sc_remote_call c;
    struct sc_error *e = sc_store_call_begin(v, "remove", sc_without_trailing_slashes(path), &c);
    return sc_store_call_end(v->stores, &c, e ? e : remove_if_empty(v->stores, &c));
}

static struct sc_error *remove_paths(struct sc_stores *s, struct sc_remote_call *c, const struct sc_str *paths,
                                     size_t n) {
    struct sc_str *keys = SC_NEW_N(&c->text.mem, struct sc_str, n);
    SC_TRY_ALLOC(keys);
    SC_TRY(sc_store_call_require_writable(c));
    for (size_t i = 0; i < n; i++) {
        keys[i] = sc_key_of(paths[i]);
        if (!keys[i].n || !sc_str_eq(sc_uri_root(paths[i]), sc_uri_root(paths[0])))
            return SC_ERR(INTERNAL_ERROR, {"message", "The files to remove are not those of one bucket."});
    }
    return remove_keys(s, c, keys, n);
}

struct sc_error *sc_remote_remove_files(void *self, const struct sc_str *paths, size_t n) {
    const struct sc_storage_view *v = self;
    struct sc_remote_call c;
    if (!n)
        return NULL;
    struct sc_error *e = sc_store_call_begin(v, "remove", paths[0], &c);
    return sc_store_call_end(v->stores, &c, e ? e : remove_paths(v->stores, &c, paths, n));
}

/* ---- moving ---- */

struct sc_error *sc_stores_cannot_move(void) {
    return SC_ERR(UNSUPPORTED_FEATURE,
                  {"feature", "moving a directory in an object store or between file systems, which cannot be "
                              "atomic; copy the rows with CREATE TABLE … AS SELECT or INSERT instead"});
}

static struct sc_error *move(struct sc_stores *s, struct sc_remote_call *c, struct sc_str to, bool replaces) {
    struct sc_file_info moved = {0};
    if (!c->client->backend->rename || !sc_str_eq(sc_uri_root(c->path), sc_uri_root(to)))
        return sc_stores_cannot_move();
    SC_TRY(c->client->backend->rename(c, sc_key_of(to), replaces));
    if (memchr(sc_last_name(to).p, '.', sc_last_name(to).n)) /* a data file: no table's name has a dot */
        return NULL;
    /* The lease of a directory has moved with it, and would keep others waiting until it expires. */
    c->path = to;
    c->key = sc_key_of(to);
    struct sc_error *e = c->client->backend->stat(c, &moved);
    sc_error_free(e || !moved.is_dir ? e : sc_store_call_remove_prefix(s, c, SC_STR(SC_LEASE_PREFIX)));
    return NULL;
}

struct sc_error *sc_remote_move(void *self, struct sc_str from, struct sc_str to) {
    const struct sc_storage_view *v = self;
    struct sc_remote_call c;
    struct sc_error *e =
        sc_store_call_begin(v, "move", sc_without_trailing_slashes(sc_scheme_of(from).n ? from : to), &c);
    return sc_store_call_end(v->stores, &c, e ? e : move(v->stores, &c, sc_scheme_of(from).n ? to : from, true));
}

struct sc_error *sc_remote_move_new(void *self, struct sc_str from, struct sc_str to) {
    const struct sc_storage_view *v = self;
    struct sc_remote_call c;
    struct sc_error *e = sc_store_call_begin(v, "move", sc_without_trailing_slashes(from), &c);
    return sc_store_call_end(v->stores, &c, e ? e : move(v->stores, &c, to, false));
}
