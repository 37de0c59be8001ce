/* From a path as a user wrote it to the one that is used, as Hadoop's Path does it. */
#include "net/store/hdfs/user.h"
#include "private.h"

/* Resolves . and .., and drops repeated and trailing slashes. */
static void put_normalized(struct sc_buf *b, size_t root, struct sc_str rest) {
    while (rest.n) {
        const char *slash = memchr(rest.p, '/', rest.n);
        struct sc_str name = sc_str_sub(rest, 0, slash ? (size_t)(slash - rest.p) : rest.n);
        rest = sc_str_sub(rest, name.n + 1, rest.n);
        if (sc_str_eqc(name, "..")) {
            while (b->n > root && b->p[--b->n] != '/') {
            }
        } else if (name.n && !sc_str_eqc(name, ".")) {
            sc_put_u8(b, '/');
            sc_put_bytes(b, name.p, name.n);
        }
    }
}

static bool has_file_scheme(struct sc_str path) {
    return path.n > 5 && sc_str_ieqc(sc_str_sub(path, 0, 5), "file:");
}

/* Without a ticket, a token may still serve; else the first request reports it. */
static const char *home_user(const struct sc_storage_view *v, struct sc_text *t) {
    const char *user = NULL;
    sc_error_free(sc_hadoop_home_user(t, sc_view_setting(v, "hadoop.security.authentication"), &user));
    return user ? user : sc_hadoop_user(t);
}

struct sc_error *sc_remote_qualify(void *self, struct sc_arena *a, struct sc_str *path) {
    struct sc_str fallback = sc_view_setting(self, "fs.defaultFS");
    struct sc_str scheme = sc_scheme_of(*path);
    struct sc_str root = sc_uri_root(*path);
    struct sc_text text = {0};
    struct sc_buf b = {0};
    if (!path->n || sc_uri_is_http(*path) || (!scheme.n && (has_file_scheme(*path) || !sc_scheme_of(fallback).n)))
        return NULL;
    struct sc_str rest = scheme.n ? sc_str_sub(*path, SC_MAX(root.n, scheme.n + 1), path->n) : *path;
    bool has_authority = scheme.n && root.n > scheme.n + strlen("://");
    if (!has_authority && (!scheme.n || sc_str_ieq(scheme, sc_scheme_of(fallback))))
        root = sc_uri_root(fallback);
    else if (!has_authority)
        return SC_ERR(STORAGE_SETTING, {"action", "use"}, {"path", SC_F(SC_STR_FMT, SC_STR_ARG(*path))},
                      {"reason", "it names no bucket or host, and fs.defaultFS is not of its scheme"});
    sc_put_bytes(&b, root.p, root.n);
    for (size_t i = 0; i < b.n && b.p[i] != ':'; i++)
        b.p[i] = (unsigned char)sc_lower((char)b.p[i]);
    if (!scheme.n && rest.p[0] != '/')
        sc_put_fmt(&b, "/user/%s", home_user(self, &text));
    put_normalized(&b, root.n, rest);
    *path = b.failed || text.failed ? (struct sc_str){0} : sc_arena_str(a, (struct sc_str){(const char *)b.p, b.n});
    sc_buf_free(&b);
    sc_arena_free(&text.mem);
    return path->p ? NULL : sc_error_no_memory();
}
