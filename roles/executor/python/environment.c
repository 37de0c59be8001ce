/* No worker exists yet that could unpack the archive, so the system's python3 runs the same code; it needs no package.
 */
#include "environment.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include "artifacts.h"
#include "net/daemon/child.h"
#include "net/loop/loop.h"
#include "roles/common/plan/plan.h"
#include "roles/common/proto/artifacts.h"

#define UNPACKER "python3"
#define UNPACK_TIMEOUT_S 1800
#define WAIT_MS 20 /* how soon a cancelled token is seen */
#define OUTPUT_BYTES_MAX 1024u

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

/* Returns an errno value, or 0. */
static int start_unpacker(const struct environment *env, int output, pid_t *ret) {
    const char *const argv[] = {UNPACKER,
                                "-I",
                                "-c",
                                sc_python_source("sparkc_shared/archives.py"),
                                (const char *)env->copy.p,
                                (const char *)env->directory.p,
                                NULL};
    const struct sc_child unpacker = {argv, .descriptors = SC_CHILD_MAP(SC_CHILD_INHERITED, SC_CHILD_INHERITED, output),
                                      .signals = SC_CHILD_KEEP_SIGNALS};
    return sc_child_spawn(&unpacker, ret);
}

/* Until the unpacker's end. `text` gets the last that it has said. */
static struct sc_error *read_output(const struct environment *env, int output, char text[OUTPUT_BYTES_MAX]) {
    const sc_ms deadline = sc_now(sc_system_clock()) + (sc_ms)UNPACK_TIMEOUT_S * 1000;
    while (sc_now(sc_system_clock()) < deadline) {
        SC_TRY(sc_cancel_check(env->cancel));
        if (poll(&(struct pollfd){.fd = output, .events = POLLIN}, 1, WAIT_MS) <= 0)
            continue;
        const ssize_t n = read(output, text, OUTPUT_BYTES_MAX - 1);
        if (n > 0)
            text[n] = 0;
        else if (!n || errno != EINTR)
            return NULL;
    }
    return unusable(env, SC_F("its archive was not unpacked within %d s", UNPACK_TIMEOUT_S));
}

static struct sc_error *unpack(const struct environment *env) {
    char text[OUTPUT_BYTES_MAX] = UNPACKER " has failed to unpack its archive";
    int output[2];
    pid_t pid = 0;
    if (pipe2(output, O_CLOEXEC))
        return unusable(env, strerror(errno));
    const int code = start_unpacker(env, output[1], &pid);
    close(output[1]);
    struct sc_error *e = code ? unusable(env, SC_F("unpacking its archive requires " UNPACKER ": %s", strerror(code)))
                              : read_output(env, output[0], text);
    close(output[0]);
    if (code)
        return e;
    if (e)
        kill(pid, SIGKILL);
    while (waitpid(pid, NULL, 0) < 0 && errno == EINTR)
        continue;
    return e || !access((const char *)env->directory.p, F_OK) ? e : unusable(env, text);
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
