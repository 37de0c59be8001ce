#include "watchdog.h"

#include <errno.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "api/access.h"
#include "net/loop/blocking.h"
#include "api/watch.h"
#include "cleanup.h"
#include "net/daemon/child.h"
#include "net/loop/loop.h"
#include "net/loop/socket.h"
#include "state.h"

#define SEND_TIMEOUT_MS 30000
#define PARENT_POLL_MS 1000
#define SETTLE_MS 2000 /* for a request that the driver had sent when it died */
#define RETRY_MS 5000
#define GIVE_UP_MS 600000 /* of an API server that cannot be reached */

/* ---- in the driver ---- */

static int send_all(int fd, struct sc_str bytes) {
    sc_ms deadline = sc_now(sc_system_clock()) + SEND_TIMEOUT_MS;
    while (bytes.n) {
        int failure = sc_wait_fd(fd, POLLOUT, sc_system_clock(), deadline, NULL);
        ssize_t n = failure ? -1 : send(fd, bytes.p, bytes.n, MSG_NOSIGNAL | MSG_DONTWAIT);
        if (n < 0 && (failure || (errno != EINTR && errno != EAGAIN)))
            return failure ? failure : errno;
        bytes = sc_str_sub(bytes, n > 0 ? (size_t)n : 0, bytes.n);
    }
    return 0;
}

static int spawn(const char *binary, struct sc_str order, struct sc_k8s_watchdog *w) {
    int ends[2];
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends))
        return errno;
    const struct sc_child process = {(const char *const[]){binary, SC_K8S_WATCHDOG_COMMAND, NULL},
                                     .descriptors = SC_CHILD_MAP(ends[1], SC_CHILD_NULL, SC_CHILD_NULL),
                                     .group = SC_CHILD_NEW_SESSION};
    pid_t pid = 0;
    int failure = sc_child_spawn(&process, &pid);
    close(ends[1]);
    if (failure) {
        close(ends[0]);
        return failure;
    }
    *w = (struct sc_k8s_watchdog){pid, ends[0]};
    return send_all(w->socket, order);
}

struct sc_error *sc_k8s_watchdog_start(const char *binary, json_t *access, const struct sc_k8s_cleanup *what,
                                       struct sc_k8s_watchdog *ret) {
    struct sc_k8s_builder b = {0};
    json_t *order =
        sc_k8s_keep(&b, json_pack("{sO ss ss sb sb}", "access", access, "labels", what->labels, "secret", what->secret,
                                  "keepsPods", what->keeps_pods, "usesConfigMap", what->uses_config_map));
    struct sc_str text = sc_k8s_serialize(&b.text, order);
    *ret = (struct sc_k8s_watchdog){0};
    int failure = sc_k8s_is_ok(&b) ? spawn(binary, text, ret) : 0;
    if (failure) {
        sc_k8s_watchdog_stop(ret, true);
        sc_k8s_check(&b, SC_ERR(IO, {"action", "run"}, {"path", binary}, {"reason", strerror(failure)}));
    }
    return sc_k8s_finish(&b);
}

void sc_k8s_watchdog_stop(struct sc_k8s_watchdog *w, bool is_clean) {
    if (!w->pid)
        return;
    if (is_clean)
        sc_child_kill(w->pid);
    close(w->socket);
    w->pid = 0;
}

/* ---- as a child ---- */

/* A process that the driver has forked may keep the socket open, so a new parent also counts as the end. */
static void read_until_parent_ends(int fd, struct sc_buf *order) {
    struct ucred driver = {.pid = getppid()};
    socklen_t size = sizeof driver;
    (void)getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &driver, &size);
    for (;;) {
        char piece[4096];
        if (poll(&(struct pollfd){fd, POLLIN}, 1, PARENT_POLL_MS) <= 0) {
            if (getppid() != driver.pid)
                return;
            continue;
        }
        ssize_t n = read(fd, piece, sizeof piece);
        if (!n || (n < 0 && errno != EINTR))
            return;
        sc_put_bytes(order, piece, n > 0 ? (size_t)n : 0);
    }
}

/* `what` NULL: after `driver_pod`. */
static struct sc_error *clean_twice(struct sc_k8s_client *c, const struct sc_k8s_cleanup *what,
                                    const json_t *driver_pod) {
    sc_ms give_up = sc_now(sc_system_clock()) + GIVE_UP_MS;
    for (bool is_first = true;; is_first = false) {
        struct sc_error *e = what ? sc_k8s_clean(c, what) : sc_k8s_clean_after(c, driver_pod);
        if (e ? e->cls == SC_E_MANAGER_DENIED || sc_now(sc_system_clock()) > give_up : !is_first)
            return e;
        sc_sleep(e ? RETRY_MS : SETTLE_MS, NULL);
        sc_error_free(e);
    }
}

struct sc_error *sc_k8s_watchdog_follow_parent(int fd) {
    struct sc_buf text = {.limit = SC_K8S_DOCUMENT_BYTES_MAX};
    read_until_parent_ends(fd, &text);
    json_t *order = json_loadb((const char *)text.p, text.n, 0, NULL);
    sc_buf_free(&text);
    const struct sc_k8s_cleanup what = {sc_k8s_string(order, "labels"), sc_k8s_string(order, "secret"),
                                        json_is_true(sc_k8s_at(order, "keepsPods")),
                                        .uses_config_map = json_is_true(sc_k8s_at(order, "usesConfigMap"))};
    struct sc_error *e = NULL;
    if (what.labels && what.secret && sc_k8s_string(order, "access.server") && sc_k8s_string(order, "access.source")) {
        struct sc_k8s_client client;
        sc_k8s_client_init(&client, sc_k8s_at(order, "access"));
        e = clean_twice(&client, &what, NULL);
        sc_k8s_client_destroy(&client);
    } else {
        e = SC_ERR(PROTOCOL, {"peer", "the driver"}, {"reason", "its message is not valid"});
    }
    json_decref(order);
    return e;
}

/* ---- as a container ---- */

struct follower {
    struct sc_cancel done;
    json_t *pod; /* as last seen */
    struct sc_error *error;
};

static void on_pod(void *arg, const json_t *pod, bool is_gone) {
    struct follower *f = arg;
    struct sc_k8s_state state;
    sc_k8s_read_state(pod, &sc_k8s_driver_role, &state);
    json_decref(f->pod);
    f->pod = json_deep_copy(pod);
    if (is_gone || state.phase == SC_K8S_ENDED)
        sc_cancel_set(&f->done, SC_CANCEL_SHUTDOWN);
}

/* Once it has seen the pod it keeps trying: to give up would be to leave the executors behind. */
static bool on_failure(void *arg, struct sc_error *why, bool is_transient) {
    struct follower *f = arg;
    if (is_transient || (f->pod && why->cls != SC_E_MANAGER_DENIED)) {
        sc_error_free(why);
        return true;
    }
    f->error = why;
    return false;
}

static struct sc_error *follow(struct sc_k8s_client *c, const char *fields, const struct sc_cancel *terminating) {
    struct follower f = {.done.parent = terminating};
    const struct sc_k8s_observer observer = {.fields = fields, .changed = on_pod, .failed = on_failure, .arg = &f};
    sc_k8s_watch(c, &observer, &f.done);
    struct sc_error *e = f.error ? f.error : clean_twice(c, NULL, f.pod);
    json_decref(f.pod);
    return e;
}

struct sc_error *sc_k8s_watchdog_follow_pod(const struct sc_conf *conf, const struct sc_cancel *terminating) {
    struct sc_k8s_builder b = {.conf = conf};
    const char *name = sc_k8s_setting(&b, "spark.kubernetes.driver.pod.name");
    const char *master = sc_k8s_setting(&b, "spark.master");
    if (!name || !sc_str_starts(sc_str_c(master), SC_STR("k8s://")))
        sc_k8s_check(&b, SC_ERR(INVALID_ARGUMENT, {"what", "The watchdog's settings"},
                                {"reason", "expected a k8s:// master and the name of the driver pod"}));
    json_t *access = sc_k8s_is_ok(&b) ? sc_k8s_access(&b, master, SC_K8S_CLIENT) : NULL;
    if (sc_k8s_is_ok(&b)) {
        struct sc_k8s_client client;
        sc_k8s_client_init(&client, access);
        sc_k8s_check(&b, follow(&client, sc_text_printf(&b.text, "metadata.name=%s", name), terminating));
        sc_k8s_client_destroy(&client);
    }
    return sc_k8s_finish(&b);
}
