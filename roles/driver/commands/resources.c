/* ADD and LIST of JARs, files and archives. The session keeps their paths; files are for TRANSFORM, and JARs for Java
 * and Scala functions. */
#include "commands.h"
#include "roles/common/conf/coordinates.h"
#include "roles/common/conf/security/redact.h"

#define RESOURCES_MAX 4096u

static struct sc_str base_name(struct sc_str path) {
    size_t at = path.n;
    while (at && path.p[at - 1] != '/')
        at--;
    return sc_str_sub(path, at, path.n);
}

/* Absolute, without the scheme of local files and without a slash at its end. */
static struct sc_error *normalize(struct sc_run *x, struct sc_str *path) {
    if (sc_str_starts(*path, SC_STR("file:///")))
        *path = sc_str_sub(*path, strlen("file://"), path->n);
    else if (sc_str_starts(*path, SC_STR("file:/")) && !sc_str_starts(*path, SC_STR("file://")))
        *path = sc_str_sub(*path, strlen("file:"), path->n);
    while (sc_str_starts(*path, SC_STR("./")) && path->n > 2)
        *path = sc_str_sub(*path, 2, path->n);
    while (path->n > 1 && path->p[path->n - 1] == '/')
        path->n--;
    return sc_run_absolute(x, path);
}

static struct sc_error *check_exists(struct sc_run *x, struct sc_str path) {
    const struct sc_storage *storage = x->reader.storage;
    struct sc_file_info *files;
    size_t n;
    return storage->list(storage->self, x->a, path, &files, &n);
}

static struct sc_error *remember(struct sc_run *x, unsigned kind, struct sc_str path) {
    struct sc_resources *r = &x->s->resources;
    for (size_t i = 0; i < r->paths[kind].n; i++) {
        struct sc_str other = r->paths[kind].v[i];
        if (sc_str_eq(other, path))
            return NULL;
        if (kind == SC_RESOURCE_FILE && sc_str_eq(base_name(other), base_name(path)))
            return SC_ERR(INVALID_ARGUMENT, {"what", SC_F("ADD FILE " SC_STR_FMT, SC_STR_ARG(path))},
                          {"reason", SC_F(SC_STR_FMT " was added under that name; rename one", SC_STR_ARG(other))});
    }
    if (r->paths[kind].n == RESOURCES_MAX)
        return SC_ERR(INVALID_ARGUMENT, {"what", "ADD"},
                      {"reason", SC_F("a session holds at most %u resources of a kind", RESOURCES_MAX)});
    path = sc_arena_str(&r->mem, path);
    SC_TRY_ALLOC(path.p);
    SC_TRY_ALLOC(sc_vec_push(&r->mem, &r->paths[kind], path));
    return NULL;
}

/* As in Spark, a JAR that is missing does not fail the statement. */
static struct sc_error *add_jar(struct sc_run *x, struct sc_str path) {
    struct sc_error *e = check_exists(x, path);
    bool missing = e && e->cls == SC_E_PATH_NOT_FOUND;
    sc_error_free(e);
    if (missing)
        sc_warn(x->s->env.warner, "ADD JAR " SC_STR_FMT " has no effect: the file does not exist.", SC_STR_ARG(path));
    return missing ? NULL : remember(x, SC_RESOURCE_JAR, path);
}

struct sc_error *sc_run_use_jar(struct sc_run *x, struct sc_str *path) {
    if (sc_is_ivy_uri(*path))
        return remember(x, SC_RESOURCE_JAR, *path);
    SC_TRY(normalize(x, path));
    struct sc_error *e = check_exists(x, *path);
    if (!e || e->cls != SC_E_PATH_NOT_FOUND)
        return e ? e : remember(x, SC_RESOURCE_JAR, *path);
    sc_error_free(e);
    return SC_ERR(JAR_NOT_FOUND, {"path", SC_F(SC_STR_FMT, SC_STR_ARG(*path))}, {"source", "USING JAR"});
}

static struct sc_error *add_archive(struct sc_run *x, struct sc_str path) {
    const char *alias = memchr(path.p, '#', path.n);
    SC_TRY(check_exists(x, alias ? (struct sc_str){path.p, (size_t)(alias - path.p)} : path));
    sc_warn(x->s->env.warner,
            "ADD ARCHIVE " SC_STR_FMT " has no effect: sparkc does not unpack archives. If a TRANSFORM program needs "
            "its contents, unpack it and add the directory with ADD FILE.",
            SC_STR_ARG(path));
    return remember(x, SC_RESOURCE_ARCHIVE, path);
}

static struct sc_error *add(struct sc_run *x, unsigned kind, struct sc_str path) {
    if (kind == SC_RESOURCE_JAR && sc_is_ivy_uri(path)) /* resolved when Java code is needed */
        return remember(x, kind, path);
    SC_TRY(normalize(x, &path));
    if (kind == SC_RESOURCE_JAR)
        return add_jar(x, path);
    if (kind == SC_RESOURCE_ARCHIVE)
        return add_archive(x, path);
    struct sc_str name = base_name(path);
    if (!name.n || sc_str_eqc(name, ".") || sc_str_eqc(name, ".."))
        return SC_ERR(INVALID_ARGUMENT, {"what", SC_F("ADD FILE " SC_STR_FMT, SC_STR_ARG(path))},
                      {"reason", "the path must end with the name of a file or directory"});
    SC_TRY(check_exists(x, path));
    return remember(x, kind, path);
}

static struct sc_error *list(struct sc_run *x, const struct sc_ast_resources *s) {
    const struct sc_resources *r = &x->s->resources;
    struct sc_str *wanted = SC_NEW_N(x->a, struct sc_str, s->n_paths);
    SC_TRY_ALLOC(wanted);
    for (uint32_t i = 0; i < s->n_paths; i++) {
        wanted[i] = s->paths[i];
        SC_TRY(normalize(x, &wanted[i]));
    }
    SC_TRY(sc_run_columns(x, (const char *const[]){"Results", NULL}));
    for (size_t i = 0; i < r->paths[s->kind].n; i++) {
        struct sc_str path = r->paths[s->kind].v[i];
        bool shown = !s->n_paths;
        for (uint32_t k = 0; k < s->n_paths && !shown; k++) /* JARs are asked for by name */
            shown = s->kind == SC_RESOURCE_JAR ? sc_str_eq(base_name(path), base_name(wanted[k]))
                                               : sc_str_eq(path, wanted[k]);
        if (!shown)
            continue;
        if (sc_is_ivy_uri(path))
            path = sc_redact(x->a, SC_STR("jar"), path);
        else
            SC_TRY(sc_run_location(x, path, &path));
        SC_TRY(sc_run_row(x, &path));
    }
    return NULL;
}

struct sc_error *sc_run_resources(struct sc_run *x, const struct sc_ast_resources *s) {
    if (s->list)
        return list(x, s);
    for (uint32_t i = 0; i < s->n_paths; i++)
        SC_TRY(add(x, s->kind, s->paths[i]));
    return NULL;
}
