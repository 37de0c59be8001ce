/* What is at a remote path: directories of object stores by prefix, and those of file systems level by level. */
#include "private.h"

#define DEPTH_MAX 64u
#define ENTRIES_PER_DIRECTORY 64u /* what listing one more directory counts as, against a limit */

struct sc_str sc_without_trailing_slashes(struct sc_str path) {
    size_t least = sc_uri_root(path).n;
    while (path.n > least && path.p[path.n - 1] == '/' && !sc_uri_is_http(path))
        path.n--;
    return path;
}

struct sc_str sc_last_name(struct sc_str path) {
    const char *slash = memrchr(path.p, '/', path.n);
    return sc_str_sub(path, slash ? (size_t)(slash - path.p) + 1 : 0, path.n);
}

struct sc_error *sc_remote_stat(void *self, struct sc_str path, struct sc_file_info *ret) {
    const struct sc_storage_view *v = self;
    struct sc_remote_call c;
    struct sc_error *e = sc_store_call_begin(v, "read", path, &c);
    *ret = (struct sc_file_info){0};
    if (!e && c.client->backend->kind == SC_STORAGE_OBJECTS && (!c.key.n || sc_str_ends(path, SC_STR("/"))))
        e = sc_store_call_not_found(&c);
    if (!e)
        e = c.client->backend->stat(&c, ret);
    ret->path = path;
    return sc_store_call_end(v->stores, &c, e);
}

/* ---- pages ---- */

static int by_path(const void *left, const void *right) {
    const struct sc_file_info *a = left;
    const struct sc_file_info *b = right;
    int order = sc_str_cmp(a->path, b->path);
    return order ? order : a->is_dir - b->is_dir;
}

static void sort_listing(struct sc_listing *l) {
    size_t n = 0;
    if (l->n)
        qsort(l->v, l->n, sizeof *l->v, by_path);
    for (size_t i = 0; i < l->n; i++) /* Azure reports a directory as a blob and as a prefix */
        if (!n || by_path(&l->v[n - 1], &l->v[i]))
            l->v[n++] = l->v[i];
    l->n = n;
}

struct sc_error *sc_store_call_list(struct sc_remote_call *c, struct sc_arena *a, const struct sc_find *how,
                                    struct sc_listing *ret, bool *ret_exists) {
    struct sc_list_page page = {.mem = a, .how = how, .token = SC_STR("")};
    uint64_t pages = 0;
    while (c->client->backend->list) {
        struct sc_remote_call one = sc_store_call_for_key(c, c->key);
        struct sc_str before = page.token;
        struct sc_error *e = c->client->backend->list(&one, &page);
        page.token = e ? before : sc_arena_str(a, page.token);
        if (!e && (one.text.failed || !page.token.p))
            e = sc_error_no_memory();
        c->server_time_us = one.server_time_us;
        sc_store_call_free(&one);
        SC_TRY(e);
        pages++;
        if (page.token.n && sc_str_eq(page.token, before))
            return sc_store_call_invalid_response(c);
        if (!page.token.n || (how->limit && page.entries.n >= how->limit))
            break;
    }
    *ret = (struct sc_listing){page.entries.v, page.entries.n, .is_complete = !page.token.n, .is_atomic = pages == 1};
    sort_listing(ret);
    if (ret_exists)
        *ret_exists = page.exists;
    return NULL;
}

static void hide_leases(struct sc_listing *l) {
    size_t n = 0;
    for (size_t i = 0; i < l->n; i++)
        if (!sc_str_starts(sc_last_name(l->v[i].path), SC_STR(SC_LEASE_PREFIX)))
            l->v[n++] = l->v[i];
    l->n = n;
}

/* ---- a file system's tree ---- */

struct branch {
    struct sc_str path;
    struct sc_arena *mem;
    struct sc_listing entries;
};

struct tree {
    struct sc_arena *mem;
    SC_VEC(struct sc_file_info) found;
    SC_VEC(struct branch) next;
};

static struct sc_error *list_branch(struct sc_remote_call *c, void *arg, size_t i) {
    struct branch *b = (struct branch *)arg + i;
    c->path = b->path;
    c->key = sc_key_of(b->path);
    return sc_store_call_list(c, b->mem, &(struct sc_find){.prefix = SC_STR("")}, &b->entries, NULL);
}

static struct sc_error *take_entries(struct tree *t, const struct sc_listing *l) {
    for (size_t i = 0; i < l->n; i++) {
        if (!l->v[i].is_dir || sc_name_is_hidden(sc_last_name(l->v[i].path), true)) {
            SC_TRY_ALLOC(sc_vec_push(t->mem, &t->found, l->v[i]));
            continue;
        }
        const struct branch b = {l->v[i].path, sc_arena_child(t->mem)};
        SC_TRY_ALLOC(b.mem);
        SC_TRY_ALLOC(sc_vec_push(t->mem, &t->next, b));
    }
    return NULL;
}

/* *l holds the top level at first. */
static struct sc_error *descend(struct sc_stores *s, struct sc_remote_call *c, struct sc_arena *a, size_t limit,
                                struct sc_listing *l) {
    struct tree t = {a};
    SC_TRY(take_entries(&t, l));
    for (unsigned depth = 1; t.next.n && l->is_complete; depth++) {
        struct branch *level = t.next.v;
        size_t n = t.next.n;
        if (depth > DEPTH_MAX)
            return sc_store_call_fail(c, SC_E_STORAGE_FAILED, "its directories are nested more than %u deep",
                                      DEPTH_MAX);
        l->is_complete = !limit || t.found.n + n * ENTRIES_PER_DIRECTORY <= limit;
        if (!l->is_complete)
            break;
        l->is_atomic = false;
        memset(&t.next, 0, sizeof t.next);
        SC_TRY(sc_store_call_fan_out(s, c, n, list_branch, level));
        for (size_t i = 0; i < n; i++)
            SC_TRY(take_entries(&t, &level[i].entries));
    }
    l->v = t.found.v;
    l->n = t.found.n;
    sort_listing(l);
    return NULL;
}

/* ---- the interface ---- */

static struct sc_error *find(const struct sc_storage_view *v, struct sc_arena *a, struct sc_str directory,
                             const struct sc_find *how, struct sc_listing *ret, bool *ret_exists) {
    struct sc_remote_call c;
    struct sc_find level = *how;
    *ret = (struct sc_listing){0};
    struct sc_error *e = sc_store_call_begin(v, "list", sc_without_trailing_slashes(directory), &c);
    bool has_directories = !e && c.client->backend->kind == SC_STORAGE_FILE_SYSTEM;
    level.is_recursive &= !has_directories;
    if (!e)
        e = sc_store_call_list(&c, a, &level, ret, ret_exists);
    if (!e && has_directories && how->is_recursive)
        e = descend(v->stores, &c, a, how->limit, ret);
    hide_leases(ret);
    return sc_store_call_end(v->stores, &c, e);
}

struct sc_error *sc_remote_find(void *self, struct sc_arena *a, struct sc_str directory, const struct sc_find *how,
                                struct sc_listing *ret) {
    return find(self, a, directory, how, ret, NULL);
}

struct sc_error *sc_remote_list(void *self, struct sc_arena *a, struct sc_str path, struct sc_file_info **ret,
                                size_t *ret_n) {
    struct sc_listing entries;
    struct sc_file_info file;
    bool exists = false;
    struct sc_error *e = find(self, a, path, &(struct sc_find){.prefix = SC_STR("")}, &entries, &exists);
    *ret = entries.v;
    *ret_n = entries.n;
    if (e ? e->cls != SC_E_STORAGE_DENIED : exists || (!sc_key_of(path).n && !sc_uri_is_http(path)))
        return e;
    /* One may be allowed to read a file but not to list. */
    struct sc_error *absent = sc_remote_stat(self, path, &file);
    if (absent && e) {
        sc_error_free(absent);
        return e;
    }
    sc_error_free(e);
    SC_TRY(absent);
    SC_TRY_ALLOC(*ret = SC_NEW(a, struct sc_file_info));
    SC_TRY_ALLOC((file.path = sc_arena_str(a, path)).p);
    **ret = file;
    *ret_n = !file.is_dir;
    return NULL;
}
