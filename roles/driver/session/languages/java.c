#include "java.h"

#include "base/uri.h"
#include "roles/common/conf/coordinates.h"
#include "roles/common/conf/java.h"
#include "roles/common/conf/packages.h"
#include "roles/common/conf/storage.h"
#include "roles/common/plan/record.h"
#include "roles/common/proto/artifacts.h"
#include "roles/common/storage/path.h"
#include "roles/common/storage/storage.h"
#include "roles/driver/app/side_data.h"
#include "roles/driver/session/run.h"

struct sharing {
    struct sc_arena mem;
    struct sc_session *session;
    const struct sc_cancel *cancel;
    const struct sc_storage *storage;
    struct sc_buf *record;
    bool with_drivers;
};

/* `source` is for the error about a JAR; NULL: it is another file. */
static struct sc_error *share(struct sharing *s, const struct sc_storage *storage, struct sc_str path,
                              const char *source) {
    struct sc_artifact_digest digest;
    struct sc_runner *runner = s->session->env.runner;
    struct sc_app *app = sc_app_of_runner(runner->engine ? runner->engine : runner);
    struct sc_error *e = sc_app_share_copy(app, storage, path, s->cancel, &digest);
    if (e && e->cls == SC_E_PATH_NOT_FOUND && source) {
        sc_error_free(e);
        const struct sc_str shown = sc_uri_without_query(path);
        return sc_is_built_in_jar(path)
                   ? NULL
                   : SC_ERR(JAR_NOT_FOUND, {"path", SC_F(SC_STR_FMT, SC_STR_ARG(shown))}, {"source", source});
    }
    SC_TRY(e);
    path = sc_uri_without_query(path);
    const char *slash = memrchr(path.p, '/', path.n);
    const struct sc_str name = sc_str_sub(path, slash ? (size_t)(slash + 1 - path.p) : 0, path.n);
    const char *field =
        sc_arena_printf(&s->mem, "%s%s/" SC_STR_FMT, digest.text, source ? "jars" : "files", SC_STR_ARG(name));
    SC_TRY_ALLOC(field);
    sc_record_put(s->record, "artifact", sc_str_c(field));
    return NULL;
}

/* A path without a scheme is local, whatever the default file system is. */
static struct sc_error *share_list(struct sharing *s, const char *key, const char *source) {
    const char *list = sc_conf_get(&s->session->conf, key);
    for (const char *p = list; p && *(p += strspn(p, ", ")); p += strcspn(p, ",")) {
        const struct sc_str path = sc_java_path(sc_str_trim((struct sc_str){p, strcspn(p, ",")}));
        SC_TRY(share(s, sc_uri_root(path).n ? s->storage : sc_storage_local(), path, source));
    }
    return NULL;
}

static struct sc_error *share_resolved(struct sharing *s, const char *packages) {
    struct sc_package_resolver *resolver = s->session->env.packages;
    const char *jars = "";
    if (resolver)
        SC_TRY(resolver->resolve(resolver, packages, s->cancel, &jars));
    for (const char *end; (end = strchr(jars, '\n')); jars = end + 1)
        SC_TRY(share(s, sc_storage_local(), (struct sc_str){jars, (size_t)(end - jars)}, "Ivy's cache"));
    return NULL;
}

static struct sc_error *share_packages(struct sharing *s) {
    const char *given = sc_conf_str(&s->session->conf, SC_K_JARS_PACKAGES);
    const char *resolved = sc_conf_str(&s->session->conf, SC_K_PACKAGES_RESOLVED);
    SC_TRY_ALLOC(given = sc_coordinates_to_download(&s->mem, given, s->with_drivers));
    SC_TRY_ALLOC(resolved = sc_coordinates_to_download(&s->mem, resolved, s->with_drivers));
    return *given && strcmp(given, resolved) != 0 ? share_resolved(s, given) : NULL;
}

/* A package that cannot be resolved is forgotten, or it would fail every later function of the session. */
static struct sc_error *share_added(struct sharing *s, size_t i) {
    struct sc_resources *added = &s->session->resources;
    struct sc_str *path = &added->paths[SC_RESOURCE_JAR].v[i];
    if (!sc_is_ivy_uri(*path))
        return share(s, s->storage, *path, "ADD JAR or USING JAR");
    struct sc_error *e = sc_coordinate_is_downloaded(*path, s->with_drivers) ? share_resolved(s, path->p) : NULL;
    if (e && e->cls == SC_E_PACKAGE_NOT_RESOLVED)
        memmove(path, path + 1, (--added->paths[SC_RESOURCE_JAR].n - i) * sizeof *path);
    return e;
}

static struct sc_error *share_all(struct sharing *s) {
    const struct sc_resources *added = &s->session->resources;
    SC_TRY(sc_storage_with_conf(&s->mem, s->session->env.storage, &s->session->conf, s->cancel, &s->storage));
    SC_TRY(share_list(s, "spark.jars", "spark.jars (--jars)"));
    SC_TRY(share_packages(s));
    for (size_t i = 0; i < added->paths[SC_RESOURCE_JAR].n; i++)
        SC_TRY(share_added(s, i));
    return sc_conf_runs_jar(&s->session->conf) ? share_list(s, "spark.files", NULL) : NULL;
}

static struct sc_error *put_jars(struct sharing sharing) {
    struct sc_error *e = share_all(&sharing);
    sc_arena_free(&sharing.mem);
    return e;
}

struct sc_error *sc_session_put_jars(struct sc_session *s, const struct sc_cancel *cancel, struct sc_buf *record) {
    return put_jars((struct sharing){.session = s, .cancel = cancel, .record = record});
}

struct sc_error *sc_session_put_jars_and_drivers(struct sc_session *s, const struct sc_cancel *cancel,
                                                 struct sc_buf *record) {
    return put_jars((struct sharing){.session = s, .cancel = cancel, .record = record, .with_drivers = true});
}
