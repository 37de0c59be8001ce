#include "path.h"

#include "base/remote.h"

static struct sc_str without_trailing_slashes(struct sc_str path) {
    while (path.n && path.p[path.n - 1] == '/')
        path.n--;
    return path;
}

/* file:/x, file:///x and /x are one path. */
static struct sc_str without_file_scheme(struct sc_str path) {
    if (path.n > 5 && sc_str_ieqc(sc_str_sub(path, 0, 6), "file:/"))
        path = sc_str_sub(path, 5, path.n);
    while (sc_str_starts(path, SC_STR("//")))
        path = sc_str_sub(path, 1, path.n);
    return path;
}

bool sc_path_is_absolute(struct sc_str path) {
    const char *slash = path.n ? memchr(path.p, '/', path.n) : NULL;
    return slash && (slash == path.p || slash[-1] == ':');
}

struct sc_str sc_path_join(struct sc_arena *a, struct sc_str directory, struct sc_str name) {
    if (!name.n)
        return directory;
    if (sc_path_is_absolute(name))
        return name;
    directory = without_trailing_slashes(directory);
    return sc_str_c(sc_arena_printf(a, SC_STR_FMT "/" SC_STR_FMT, SC_STR_ARG(directory), SC_STR_ARG(name)));
}

struct sc_str sc_path_base(struct sc_str path) {
    path = without_trailing_slashes(path);
    const char *slash = path.n ? memrchr(path.p, '/', path.n) : NULL;
    return slash ? sc_str_sub(path, (size_t)(slash - path.p) + 1, path.n) : path;
}

struct sc_str sc_path_parent(struct sc_str path) {
    path = without_trailing_slashes(path);
    const char *slash = path.n ? memrchr(path.p, '/', path.n) : NULL;
    return sc_str_sub(path, 0, !slash ? 0 : SC_MAX((size_t)(slash - path.p), (size_t)1));
}

struct sc_error *sc_path_normalize(struct sc_arena *a, struct sc_str *path) {
    struct sc_str rest = without_file_scheme(*path);
    if (!sc_str_starts(rest, SC_STR("/")))
        return NULL;
    char *out = sc_arena_alloc(a, rest.n + 1);
    size_t n = 0;
    SC_TRY_ALLOC(out);
    while (rest.n) {
        const char *slash = memchr(rest.p, '/', rest.n);
        struct sc_str part = sc_str_sub(rest, 0, slash ? (size_t)(slash - rest.p) : rest.n);
        rest = sc_str_sub(rest, part.n + (slash != NULL), rest.n);
        if (sc_str_eqc(part, "..")) {
            n = n ? (size_t)((char *)memrchr(out, '/', n) - out) : 0;
        } else if (part.n && !sc_str_eqc(part, ".")) {
            out[n++] = '/';
            memcpy(out + n, part.p, part.n);
            n += part.n;
        }
    }
    out[n] = 0;
    *path = n ? (struct sc_str){out, n} : SC_STR("/");
    return NULL;
}

bool sc_path_is_within(struct sc_str path, struct sc_str directory, struct sc_str *ret_rest) {
    path = without_trailing_slashes(without_file_scheme(path));
    directory = without_trailing_slashes(without_file_scheme(directory));
    if (!sc_str_starts(path, directory) || (path.n > directory.n && path.p[directory.n] != '/'))
        return false;
    size_t from = directory.n;
    while (from < path.n && path.p[from] == '/')
        from++;
    if (ret_rest)
        *ret_rest = sc_str_sub(path, from, path.n);
    return true;
}

struct sc_error *sc_list_if_exists(struct sc_arena *a, const struct sc_storage *s, struct sc_str path,
                                   struct sc_file_info **ret, size_t *ret_n) {
    *ret = NULL;
    *ret_n = 0;
    return sc_ignore_not_found(s->list(s->self, a, path, ret, ret_n));
}

struct sc_error *sc_list_dirs_if_exists(struct sc_arena *a, const struct sc_storage *s, struct sc_str path,
                                        struct sc_str known, struct sc_file_info **ret, size_t *ret_n) {
    if (!s->list_dirs)
        return sc_list_if_exists(a, s, path, ret, ret_n);
    *ret = NULL;
    *ret_n = 0;
    return sc_ignore_not_found(s->list_dirs(s->self, a, path, known, ret, ret_n));
}

/* Without listing a whole directory. */
static struct sc_error *exists_remotely(const struct sc_storage *s, struct sc_str path, bool *ret) {
    struct sc_arena a = {0};
    struct sc_file_info file;
    struct sc_listing below = {.is_complete = true};
    struct sc_error *e = s->remote->stat(s->self, path, &file);
    bool has_prefixes = sc_storage_kind(s, path) == SC_STORAGE_OBJECTS;
    *ret = !e;
    if (!e || !has_prefixes || (e->cls != SC_E_PATH_NOT_FOUND && e->cls != SC_E_STORAGE_DENIED))
        return sc_ignore_not_found(e);
    sc_error_free(e); /* a policy may allow only what is below the prefix */
    e = s->remote->find(s->self, &a, path, &(struct sc_find){SC_STR(""), .limit = 1}, &below);
    *ret = below.n || !below.is_complete;
    sc_arena_free(&a);
    return e;
}

struct sc_error *sc_path_exists(const struct sc_storage *s, struct sc_str path, bool *ret) {
    if (sc_storage_is_remote(s, path))
        return exists_remotely(s, path, ret);
    struct sc_arena a = {0};
    struct sc_file_info *v;
    size_t n;
    struct sc_error *e = s->list(s->self, &a, path, &v, &n);
    sc_arena_free(&a);
    *ret = !e;
    return sc_ignore_not_found(e);
}

struct sc_error *sc_storage_locate(struct sc_arena *a, const struct sc_storage *s, struct sc_str *path) {
    return s->remote ? s->remote->qualify(s->self, a, path) : NULL;
}

struct sc_error *sc_error_hide_queries(struct sc_error *e) {
    for (struct sc_error *at = e; at; at = at->cause)
        for (uint32_t i = 0; i < at->n_params; i++) /* the error owns its copies of them */
            if (sc_uri_is_http(sc_str_c(at->params[i].value)))
                ((char *)(uintptr_t)at->params[i].value)[sc_uri_without_query(sc_str_c(at->params[i].value)).n] = 0;
    return e;
}
