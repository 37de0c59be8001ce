/* No worker exists yet that could unpack the archive, so the system's python3 runs the same code; it needs no package.
 */
#include "environment.h"

#include <errno.h>
#include <unistd.h>

#include "artifacts.h"
#include "net/daemon/output.h"
#include "roles/common/plan/plan.h"
#include "roles/common/proto/artifacts.h"

#define UNPACKER "python3"
#define UNPACK_TIMEOUT_S 1800
#define OUTPUT_BYTES_MAX ((size_t)1 << 20)
#define SHOWN_BYTES_MAX 1024u /* its end */

struct environment {
    struct sc_python_pool *pool;
    const char *interpreter; /* as the job names it */
    const struct sc_cancel *cancel;
    struct sc_buf copy, directory; /* paths of the archive and of its content */
};

static struct sc_error *unusable(const struct environment *env, const char *reason) {
    return SC_ERR(PYTHON_START, {"interpreter", env->interpreter}, {"host", sc_python_host(env->pool)},
                  {"reason", reason});
}

static struct sc_str next_part(struct sc_reader *r) {
    const uint32_t n = sc_get_u32(r);
    const char *p = (const char *)sc_get_bytes(r, n);
    return p ? (struct sc_str){p, n} : SC_STR("");
}

/* The digest of the archive that is unpacked as `name`; empty: there is none. */
static struct sc_str find_archive(struct sc_str record, struct sc_str name) {
    const struct sc_str prefix = SC_STR("archives/");
    const size_t digest_chars = (size_t)2 * SC_ARTIFACT_DIGEST_BYTES;
    for (struct sc_reader r = sc_reader(record.p, record.n); sc_get_left(&r);) {
        const struct sc_str key = next_part(&r);
        const struct sc_str value = next_part(&r);
        if (!sc_str_eqc(key, "artifact") || !sc_str_starts(sc_str_sub(value, digest_chars, value.n), prefix))
            continue;
        const char *alias = memchr(value.p, '#', value.n);
        const size_t start = alias ? (size_t)(alias + 1 - value.p) : digest_chars + prefix.n;
        if (sc_str_eq(sc_str_sub(value, start, value.n), name))
            return (struct sc_str){value.p, digest_chars};
    }
    return SC_STR("");
}

static struct sc_error *unpack_failure(const struct environment *env, struct sc_command_end end, struct sc_str output) {
    SC_TRY(sc_cancel_check(env->cancel));
    if (!end.has_started)
        return unusable(env, SC_F("unpacking its archive requires " UNPACKER ": %s", strerror(end.failure)));
    if (end.failure == ETIMEDOUT)
        return unusable(env, SC_F("its archive was not unpacked within %d s", UNPACK_TIMEOUT_S));
    char text[SHOWN_BYTES_MAX] = UNPACKER " has failed to unpack its archive";
    const size_t shown = SC_MIN(output.n, sizeof text - 1);
    if (shown)
        snprintf(text, sizeof text, "%.*s", (int)shown, output.p + output.n - shown);
    return unusable(env, text);
}

static struct sc_error *unpack(const struct environment *env) {
    const char *const words[] = {UNPACKER,
                                 "-I",
                                 "-c",
                                 sc_python_source("sparkc_shared/archives.py"),
                                 (const char *)env->copy.p,
                                 (const char *)env->directory.p,
                                 NULL};
    struct sc_buf output = {.limit = OUTPUT_BYTES_MAX};
    const struct sc_command_end end =
        sc_command_run(&(struct sc_command){words, NULL, true, (sc_ms)UNPACK_TIMEOUT_S * 1000, env->cancel}, &output);
    struct sc_error *e = end.failure || access((const char *)env->directory.p, F_OK)
                             ? unpack_failure(env, end, (struct sc_str){(const char *)output.p, output.n})
                             : NULL;
    sc_buf_free(&output);
    return e;
}

static struct sc_error *install(struct environment *env, struct sc_str digest) {
    if (env->directory.failed)
        return sc_error_no_memory();
    if (!access((const char *)env->directory.p, F_OK))
        return NULL;
    SC_TRY(sc_artifact_store_get(sc_python_artifacts(env->pool), digest, env->cancel, &env->copy));
    if (!env->copy.n)
        return unusable(env, "the driver no longer has its archive");
    sc_put_u8(&env->copy, 0);
    return env->copy.failed ? sc_error_no_memory() : unpack(env);
}

struct sc_error *sc_python_find_interpreter(struct sc_python_pool *pool, const struct sc_python_job *job,
                                            const struct sc_cancel *cancel, char ret[PATH_MAX]) {
    struct environment env = {.pool = pool, .interpreter = sc_python_interpreter(job->interpreter), .cancel = cancel};
    const char *relative = env.interpreter + (strncmp(env.interpreter, "./", 2) != 0 ? 0 : 2);
    const struct sc_str name = {relative, strcspn(relative, "/")};
    const char *rest = relative + name.n;
    const struct sc_str digest = name.n && *rest ? find_archive(job->record, name) : SC_STR("");
    struct sc_error *e = NULL;
    int n = snprintf(ret, PATH_MAX, "%s", env.interpreter);
    if (digest.n && sc_artifact_store_directory(sc_python_artifacts(pool), job->session, &env.directory)) {
        sc_put_fmt(&env.directory, "/" SC_STR_FMT, SC_STR_ARG(name)); /* it leaves a NUL after the text */
        e = install(&env, digest);
        if (!e)
            n = snprintf(ret, PATH_MAX, "%s%s", (const char *)env.directory.p, rest);
    }
    sc_buf_free(&env.copy);
    sc_buf_free(&env.directory);
    return e || n < PATH_MAX ? e : unusable(&env, strerror(ENAMETOOLONG));
}
