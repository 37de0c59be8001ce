#include "plugin.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include "builder.h"
#include "net/daemon/child.h"
#include "net/loop/loop.h"
#include "net/loop/socket.h"
#include "net/loop/blocking.h"

#define TIMEOUT_MS 120000 /* a user may have to log in with a browser */
#define OUTPUT_BYTES_MAX ((size_t)1 << 20)
#define EXIT_POLL_MS 5

static void fail(struct sc_k8s_builder *b, const json_t *access, const char *problem) {
    const char *reason = sc_text_printf(&b->text, "the credential plugin %s of %s %s",
                                        sc_k8s_string_or(access, "exec.command", "(no command)"),
                                        sc_k8s_string(access, "source"), problem);
    sc_k8s_check(b, SC_ERR(MANAGER, {"manager", "Kubernetes"}, {"action", "be reached"}, {"reason", reason}));
}

static const char *describe_request(struct sc_k8s_builder *b, const json_t *access) {
    json_t *request =
        sc_k8s_keep(b, json_pack("{ssss s{sb}}", "kind", "ExecCredential", "apiVersion",
                                 sc_k8s_string_or(access, "exec.apiVersion", ""), "spec", "interactive", false));
    if (json_is_true(sc_k8s_at(access, "exec.provideClusterInfo"))) {
        json_t *cluster = sc_k8s_object(b, sc_k8s_at(request, "spec"), "cluster");
        const char *ca = sc_k8s_string(access, "ca");
        sc_k8s_put_string(b, cluster, "server", sc_k8s_string(access, "server"));
        sc_k8s_put_string(b, cluster, "certificate-authority-data",
                          ca ? sc_text_base64(&b->text, ca, strlen(ca)) : NULL);
    }
    return sc_k8s_serialize(&b->text, request).p;
}

static const char **make_environment(struct sc_k8s_builder *b, const json_t *access) {
    const json_t *own = sc_k8s_at(access, "exec.env");
    size_t n_inherited = 0;
    while (environ[n_inherited])
        n_inherited++;
    const char **variables = SC_NEW_N(&b->text.mem, const char *, n_inherited + json_array_size(own) + 2);
    size_t n = 0;
    if (!variables)
        return NULL;
    variables[n++] = sc_text_printf(&b->text, "KUBERNETES_EXEC_INFO=%s", describe_request(b, access));
    for (size_t i = 0; i < json_array_size(own); i++)
        variables[n++] = sc_text_printf(&b->text, "%s=%s", sc_k8s_string_or(json_array_get(own, i), "name", ""),
                                        sc_k8s_string_or(json_array_get(own, i), "value", ""));
    for (size_t i = 0; i < n_inherited; i++) {
        const char *name = sc_text_copy(&b->text, (struct sc_str){environ[i], strcspn(environ[i], "=")});
        if (!sc_k8s_find(own, "name", name) && strcmp(name, "KUBERNETES_EXEC_INFO") != 0)
            variables[n++] = environ[i];
    }
    return variables;
}

static const char **make_arguments(struct sc_k8s_builder *b, const json_t *access) {
    const json_t *given = sc_k8s_at(access, "exec.args");
    const char **arguments = SC_NEW_N(&b->text.mem, const char *, json_array_size(given) + 2);
    if (!arguments)
        return NULL;
    arguments[0] = sc_k8s_string_or(access, "exec.command", "");
    for (size_t i = 0; i < json_array_size(given); i++) {
        arguments[i + 1] = json_string_value(json_array_get(given, i));
        if (!arguments[i + 1])
            fail(b, access, "has an argument that is not a string");
    }
    return arguments;
}

/* 0 or an errno, like the next one. */
static int read_output(int fd, sc_ms deadline, const struct sc_cancel *cancel, struct sc_buf *output) {
    for (;;) {
        char piece[4096];
        int failure = sc_wait_fd(fd, POLLIN, sc_system_clock(), deadline, cancel);
        if (failure)
            return failure;
        ssize_t n = read(fd, piece, sizeof piece);
        if (!n || (n < 0 && errno != EINTR))
            return n ? errno : 0;
        sc_put_bytes(output, piece, n > 0 ? (size_t)n : 0);
        if (output->failed)
            return EFBIG;
    }
}

static int await_exit(pid_t pid, sc_ms deadline, const struct sc_cancel *cancel, int *ret_status) {
    while (!waitpid(pid, ret_status, WNOHANG)) {
        if (sc_now(sc_system_clock()) > deadline)
            return ETIMEDOUT;
        if (!sc_sleep(EXIT_POLL_MS, cancel))
            return ECANCELED;
    }
    return 0;
}

static struct sc_str collect(struct sc_k8s_builder *b, const json_t *access, pid_t pid, int fd,
                             const struct sc_cancel *cancel) {
    sc_ms deadline = sc_now(sc_system_clock()) + TIMEOUT_MS;
    struct sc_buf output = {.limit = OUTPUT_BYTES_MAX};
    int status = 0;
    int failure = read_output(fd, deadline, cancel, &output);
    if (!failure)
        failure = await_exit(pid, deadline, cancel, &status);
    if (failure)
        sc_child_kill(pid);
    sc_k8s_check(b, sc_cancel_check(cancel));
    if (failure)
        fail(b, access, SC_F("did not finish: %s", strerror(failure)));
    else if (status)
        fail(b, access, WIFEXITED(status) ? SC_F("exited with status %d", WEXITSTATUS(status)) : "was killed");
    return sc_text_take(&b->text, &output);
}

static struct sc_str run(struct sc_k8s_builder *b, const json_t *access, const struct sc_cancel *cancel) {
    const char **arguments = make_arguments(b, access);
    const char **environment = make_environment(b, access);
    struct sc_str output = SC_STR("");
    int ends[2];
    b->text.failed |= !arguments || !environment;
    if (!sc_k8s_is_ok(b))
        return output;
    if (pipe2(ends, O_CLOEXEC)) {
        fail(b, access, SC_F("cannot be started: %s", strerror(errno)));
        return output;
    }
    const struct sc_child process = {arguments, environment, SC_CHILD_MAP(SC_CHILD_NULL, ends[1])};
    pid_t pid = 0;
    int failure = sc_child_spawn(&process, &pid);
    close(ends[1]);
    const char *hint = sc_k8s_string_or(access, "exec.installHint", "install it, or add it to PATH");
    if (failure)
        fail(b, access, sc_text_printf(&b->text, "cannot be started (%s); %s", strerror(failure), hint));
    else
        output = collect(b, access, pid, ends[0], cancel);
    close(ends[0]);
    return output;
}

struct sc_error *sc_k8s_run_plugin(const json_t *access, const struct sc_cancel *cancel, json_t **ret) {
    struct sc_k8s_builder b = {0};
    struct sc_str output = run(&b, access, cancel);
    json_t *credential = json_loadb(output.p, output.n, 0, NULL);
    json_t *status = sc_k8s_at(credential, "status");
    bool has_certificate = sc_k8s_string(status, "clientCertificateData") && sc_k8s_string(status, "clientKeyData");
    if (!sc_k8s_string(status, "token") && !has_certificate)
        fail(&b, access, "did not print an ExecCredential with a token or a client certificate");
    struct sc_error *e = sc_k8s_finish(&b);
    *ret = e ? NULL : json_incref(status);
    json_decref(credential);
    return e;
}
