#include "places.h"

#include <limits.h>
#include <sys/stat.h>

#include "base/remote.h"
#include "roles/common/storage/path.h"

/* One store has several schemes. */
static struct sc_str remote_place(struct sc_arena *a, struct sc_str path) {
    static const char *const aliases[][2] = {
        {"s3a:", "s3:"}, {"s3n:", "s3:"}, {"abfss:", "abfs:"}, {"wasbs:", "wasb:"}};
    while (sc_str_ends(path, SC_STR("/")))
        path.n--;
    for (size_t i = 0; i < SC_COUNTOF(aliases); i++) {
        const struct sc_str rest = sc_str_sub(path, strlen(aliases[i][0]), path.n);
        if (sc_str_starts(path, sc_str_c(aliases[i][0])))
            return sc_str_c(sc_arena_printf(a, "%s" SC_STR_FMT, aliases[i][1], SC_STR_ARG(rest)));
    }
    return path;
}

struct sc_error *sc_place_of(struct sc_arena *a, const struct sc_storage *s, struct sc_str path, struct sc_str *ret) {
    char real[PATH_MAX];
    if (sc_storage_is_remote(s, path)) {
        SC_TRY_ALLOC((*ret = remote_place(a, path)).p);
        return NULL;
    }
    SC_TRY(sc_path_normalize(a, &path));
    *ret = path;
    for (struct sc_str above = path; above.n > 1; above = sc_path_parent(above)) {
        const char *name = sc_arena_str(a, above).p;
        SC_TRY_ALLOC(name);
        if (!realpath(name, real))
            continue;
        *ret = sc_str_c(sc_arena_printf(a, "%s" SC_STR_FMT, real, SC_STR_ARG(sc_str_sub(path, above.n, path.n))));
        return ret->p ? NULL : sc_error_no_memory();
    }
    return NULL;
}

struct sc_error *sc_place_is_same(struct sc_arena *a, const struct sc_storage *s, struct sc_str x, struct sc_str y,
                                  bool *ret) {
    struct stat first, second;
    if ((*ret = sc_str_eq(x, y)))
        return NULL;
    SC_TRY(sc_place_of(a, s, x, &x));
    SC_TRY(sc_place_of(a, s, y, &y));
    /* A directory that is mounted twice has two real paths. */
    *ret = sc_str_eq(x, y) || (sc_str_starts(x, SC_STR("/")) && sc_str_starts(y, SC_STR("/")) && !stat(x.p, &first) &&
                               !stat(y.p, &second) && first.st_dev == second.st_dev && first.st_ino == second.st_ino);
    return NULL;
}

struct sc_error *sc_place_is_within(struct sc_arena *a, const struct sc_storage *s, struct sc_str path,
                                    struct sc_str directory, bool *ret, struct sc_str *ret_rest) {
    SC_TRY(sc_place_of(a, s, path, &path));
    SC_TRY(sc_place_of(a, s, directory, &directory));
    *ret = sc_path_is_within(path, directory, ret_rest);
    return NULL;
}
