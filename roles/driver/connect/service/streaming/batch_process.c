/* The process that runs a stock client's function of foreachBatch (contrib/python/driver/foreach_batch.py). */
#include <errno.h>
#include <poll.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/json.h"
#include "net/daemon/child.h"
#include "python_driver_files.h"
#include "streaming.h"

#define LOAD_TIMEOUT_S 300
#define CANCEL_POLL_MS 20
#define ANSWER_BYTES_MAX ((size_t)256 << 10)

static const char *interpreter(const struct sc_connect *c) {
    const struct sc_conf *conf = c->options.env.conf;
    const char *const choices[] = {
        conf ? sc_conf_get(conf, "spark.pyspark.driver.python") : NULL,
        conf ? sc_conf_get(conf, "spark.pyspark.python") : NULL,
        getenv("PYSPARK_DRIVER_PYTHON"),
        getenv("PYSPARK_PYTHON"),
    };
    for (size_t i = 0; i < SC_COUNTOF(choices); i++)
        if (choices[i] && *choices[i])
            return choices[i];
    return "python3";
}

static void put_address(struct sc_buf *b, const struct sc_connect *c, unsigned port) {
    const char *host = c->options.listen.host;
    if (!host || !*host || !strcmp(host, "localhost") || !strcmp(host, "0.0.0.0"))
        host = "127.0.0.1";
    else if (!strcmp(host, "::"))
        host = "::1";
    const bool needs_brackets = strchr(host, ':') && *host != '[';
    sc_put_json_field(b, "address", needs_brackets ? SC_F("[%s]:%u", host, port) : SC_F("%s:%u", host, port));
}

static void put_job(struct sc_buf *b, const struct sc_stream_context *c, const struct sc_batch_function *f,
                    const char *modules) {
    const struct sc_user *owner = &c->session->owner;
    const char *token = owner->proof ? owner->credential : c->session->server->options.listen.token;
    sc_put_u8(b, '{');
    put_address(b, c->session->server, sc_connect_port(c->session->server));
    sc_put_json_field(b, "token", token ? token : "");
    sc_put_json_field(b, "session", c->session->id.text);
    sc_put_json_field(b, "batchSession", c->batch_session->id.text);
    sc_put_json_field(b, "modules", modules);
    sc_put_json_field(b, "user", c->session->user);
    sc_put_json_field(b, "id", c->id);
    sc_put_json_field(b, "runId", c->run_id);
    sc_put_fmt(b, "\"python\" : ");
    sc_put_json(b, f->python_version);
    sc_put_fmt(b, "}\n");
    sc_put_bytes(b, f->pickle.p, f->pickle.n);
}

/* 0 or an errno. The file is read from its start. */
static int fill(int fd, const struct sc_buf *b) {
    for (size_t at = 0; at < b->n;) {
        const ssize_t n = pwrite(fd, b->p + at, b->n - at, (off_t)at);
        if (n < 0 && errno != EINTR)
            return errno;
        at += n > 0 ? (size_t)n : 0;
    }
    return 0;
}

/* The token travels in a file in memory, so that no argument or variable shows it. */
static int spawn(const char *python, const struct sc_buf *job, struct sc_batch_process *p) {
    const char *const arguments[] = {python, "-u", "-c", python_files[0].text, NULL};
    int ends[2];
    pid_t pid = 0;
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) < 0)
        return errno;
    p->channel = ends[0];
    const int fd = memfd_create("foreachBatch", MFD_CLOEXEC);
    int failure = fd < 0 ? errno : fill(fd, job);
    if (!failure)
        failure = sc_child_spawn(&(struct sc_child){arguments, NULL, SC_CHILD_MAP(fd, ends[1])}, &pid);
    p->pid = failure ? 0 : pid;
    if (fd >= 0)
        close(fd);
    close(ends[1]);
    return failure;
}

static struct sc_error *not_loaded(const char *reason) {
    struct sc_buf text = {0};
    sc_put_fmt(&text, "Streaming Runner initialization failed: %s%c", reason, '\0');
    struct sc_error *e = text.failed
                             ? sc_error_no_memory()
                             : SC_ERR(FOREACH_BATCH, {"reason", (const char *)text.p}, {SC_AT_INITIALIZATION, "true"});
    sc_buf_free(&text);
    return e;
}

/* Up to its end, into ANSWER_BYTES_MAX bytes. */
static struct sc_error *read_answer(struct sc_request *r, int channel, char *answer, size_t *ret_n) {
    const sc_ms deadline = sc_connect_now(r->server) + (sc_ms)LOAD_TIMEOUT_S * 1000;
    struct pollfd readable = {channel, POLLIN, 0};
    for (*ret_n = 0; *ret_n < ANSWER_BYTES_MAX;) {
        SC_TRY(sc_cancel_check(r->cancel));
        if (sc_connect_now(r->server) > deadline)
            return not_loaded(SC_F("its Python process has not loaded it within %d s.", LOAD_TIMEOUT_S));
        if (poll(&readable, 1, CANCEL_POLL_MS) <= 0)
            continue;
        const ssize_t n = read(channel, answer + *ret_n, ANSWER_BYTES_MAX - *ret_n);
        if (n == 0 || (n < 0 && errno != EINTR))
            break;
        *ret_n += n > 0 ? (size_t)n : 0;
    }
    return NULL;
}

/* After whatever Python prints as it starts, the answer is a NUL and then the traceback, if there is one. */
static struct sc_error *await_function(struct sc_request *r, int channel) {
    char *answer = SC_NEW_N(&r->mem, char, ANSWER_BYTES_MAX + 1);
    size_t n = 0;
    SC_TRY_ALLOC(answer);
    SC_TRY(read_answer(r, channel, answer, &n));
    answer[n] = '\0';
    const char *mark = memrchr(answer, '\0', n);
    if (!mark)
        return not_loaded("its Python process has ended. The server's standard error may tell why; its Python must "
                          "have pyspark-client or pyspark[connect].");
    return mark[1] ? not_loaded(mark + 1) : NULL;
}

struct sc_error *sc_batch_process_check(const struct sc_connect *c) {
    const char *certificate = c->options.listen.certificate;
    if (c->grpc && !(certificate && *certificate))
        return NULL;
    return SC_ERR(UNSUPPORTED_FEATURE,
                  {"feature", "foreachBatch on a server that uses TLS; start the program with sparkc submit"});
}

struct sc_error *sc_batch_process_start(struct sc_request *r, const struct sc_stream_context *c,
                                        const struct sc_batch_function *f, struct sc_batch_process *p) {
    const char *python = interpreter(r->server);
    const char *modules = sc_artifacts_path(&r->mem, c->session, "pyfiles");
    struct sc_buf job = {0};
    SC_TRY_ALLOC(modules);
    put_job(&job, c, f, modules);
    const int failure = job.failed ? ENOMEM : spawn(python, &job, p);
    sc_buf_free(&job);
    if (failure)
        return not_loaded(SC_F("the server cannot start %s: %s. Set its PYSPARK_PYTHON.", python, strerror(failure)));
    return await_function(r, p->channel);
}

void sc_batch_process_resume(struct sc_batch_process *p) {
    if (p->channel >= 0)
        close(p->channel);
    p->channel = -1;
}

struct sc_error *sc_batch_process_poll(struct sc_batch_process *p) {
    int status = 0;
    if (!p->pid || waitpid(p->pid, &status, WNOHANG) == 0)
        return NULL;
    p->pid = 0;
    const bool was_killed = WIFSIGNALED(status);
    return SC_ERR(
        FOREACH_BATCH,
        {"reason", SC_F("its Python process has ended with %s %d. The server's standard error may tell why.",
                        was_killed ? "signal" : "status", was_killed ? WTERMSIG(status) : WEXITSTATUS(status))});
}

void sc_batch_process_end(struct sc_batch_process *p) {
    if (p->pid)
        sc_child_kill(p->pid);
    p->pid = 0;
    sc_batch_process_resume(p);
}
