#include "service.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stddef.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

#include "metrics/bpf/load.h"

#define STRINGS_MAX (4u << 20) /* more than execve takes */

/* ---- messages ----------------------------------------------------------------------------------------------------------- */

bool sc_service_send(int to, const void *data, size_t n, const int *fds, size_t n_fds) {
    union {
        struct cmsghdr align;
        char bytes[CMSG_SPACE(SC_SERVICE_FDS * sizeof(int))];
    } control = {0};
    struct iovec v = {(void *)(uintptr_t)data, n};
    struct msghdr m = {.msg_iov = &v, .msg_iovlen = 1};
    if (n_fds) {
        m.msg_control = &control;
        m.msg_controllen = CMSG_SPACE(n_fds * sizeof *fds);
        struct cmsghdr *c = CMSG_FIRSTHDR(&m);
        c->cmsg_level = SOL_SOCKET, c->cmsg_type = SCM_RIGHTS, c->cmsg_len = CMSG_LEN(n_fds * sizeof *fds);
        memcpy(CMSG_DATA(c), fds, n_fds * sizeof *fds);
    }
    ssize_t sent;
    do sent = sendmsg(to, &m, MSG_NOSIGNAL);
    while (sent < 0 && errno == EINTR);
    return sent == (ssize_t)n;
}

/* Exactly n bytes and, unless it is none at all, n_fds descriptors; whatever else comes is closed. */
static bool take(int from, void *data, size_t n, int *fds, size_t n_fds) {
    union {
        struct cmsghdr align;
        char bytes[CMSG_SPACE(SC_SERVICE_FDS * sizeof(int))];
    } control;
    struct iovec v = {data, n};
    struct msghdr m = {.msg_iov = &v, .msg_iovlen = 1, .msg_control = &control, .msg_controllen = sizeof control};
    ssize_t got;
    do got = recvmsg(from, &m, MSG_CMSG_CLOEXEC);
    while (got < 0 && errno == EINTR);
    size_t came = 0;
    for (struct cmsghdr *c = got < 0 ? NULL : CMSG_FIRSTHDR(&m); c; c = CMSG_NXTHDR(&m, c)) {
        if (c->cmsg_level != SOL_SOCKET || c->cmsg_type != SCM_RIGHTS) continue;
        for (size_t i = 0, k = (c->cmsg_len - CMSG_LEN(0)) / sizeof *fds; i < k; i++) {
            int fd;
            memcpy(&fd, CMSG_DATA(c) + i * sizeof fd, sizeof fd);
            if (came < n_fds)
                fds[came++] = fd;
            else
                close(fd);
        }
    }
    for (size_t i = came; i < n_fds; i++) fds[i] = -1;
    return got == (ssize_t)n && !(m.msg_flags & (MSG_TRUNC | MSG_CTRUNC));
}

static void close_all(int *fds, size_t n) {
    for (size_t i = 0; i < n; i++)
        if (fds[i] >= 0) close(fds[i]);
}

/* ---- the worker's end --------------------------------------------------------------------------------------------------- */

int sc_service_connect(const char *path) {
    struct sockaddr_un a = {.sun_family = AF_UNIX};
    if (strlen(path) >= sizeof a.sun_path) {
        errno = ENAMETOOLONG;
        return -1;
    }
    memcpy(a.sun_path, path, strlen(path));
    int fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
    const struct timeval patience = {.tv_sec = 30};
    if (fd < 0) return -1;
    if (!setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience) && !setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof patience) &&
        !connect(fd, (const struct sockaddr *)&a, sizeof a))
        return fd;
    int e = errno;
    close(fd);
    errno = e;
    return -1;
}

bool sc_service_ask(int fd, const struct sc_service_request *q, const int *fds, size_t n_fds, struct sc_service_reply *ret, int *ret_fds, size_t n_ret_fds) {
    if (!sc_service_send(fd, q, sizeof *q, fds, n_fds)) return false;
    if (!ret || take(fd, ret, sizeof *ret, ret_fds, n_ret_fds)) return true;
    close_all(ret_fds, n_ret_fds);
    return false;
}

static bool assign_there(void *arg, int pid, uint32_t target, int *ret_table) {
    const struct sc_service_request q = {.what = SC_SERVICE_ASSIGN, .pid = pid, .value = target};
    struct sc_service_reply r;
    if (sc_service_ask((int)(intptr_t)arg, &q, NULL, 0, &r, ret_table, 1)) return r.result == 0;
    *ret_table = -1;
    return false;
}
static void release_there(void *arg, uint32_t target) {
    const struct sc_service_request q = {.what = SC_SERVICE_RELEASE, .value = target};
    (void)sc_service_ask((int)(intptr_t)arg, &q, NULL, 0, NULL, NULL, 0);
}
static void hang_up(void *arg) { close((int)(intptr_t)arg); }

struct sc_error *sc_service_meter(const char *path, struct sc_meter *m) {
    const struct sc_service_request q = {.what = SC_SERVICE_METER};
    struct sc_service_reply r = {.why = "the process is not responding"};
    int maps[2] = {-1, -1}, fd = sc_service_connect(path);
    if (fd < 0) return SC_ERR(IO, {"action", "connect to the launcher at"}, {"path", path}, {"reason", strerror(errno)});
    if (sc_service_ask(fd, &q, NULL, 0, &r, maps, 2) && r.result == 0 && maps[1] >= 0)
        return sc_meter_adopt(m, &(struct sc_meter_remote){maps[0], maps[1], r.n_cpus, r.up, assign_there, release_there, hang_up, (void *)(intptr_t)fd});
    close_all(maps, 2);
    close(fd);
    r.why[sizeof r.why - 1] = 0;
    return SC_ERR(IO, {"action", "load"}, {"path", "the eBPF programs"}, {"reason", r.why});
}

/* ---- the service -------------------------------------------------------------------------------------------------------- */

struct service {
    int fd;
    struct sc_forker_for whom;
    struct sc_forker *forker;
    struct bpf bpf;
    bool metering;
};

static int32_t mark(struct service *s, const struct sc_service_request *q) {
    size_t n = strspn(q->mark, "0123456789abcdefghijklmnopqrstuvwxyz-"); /* it becomes part of a path */
    if (s->forker || !n || n >= sizeof q->mark || q->mark[n]) return -EINVAL;
    s->whom.worker = q->pid;
    struct sc_error *e = sc_forker_new(q->mark, NULL, &s->whom, &s->forker);
    sc_error_free(e);
    return e ? -ENOMEM : 0;
}

/* The strings of a memory file as the folder, arguments and environment. */
static bool read_strings(struct sc_arena *a, int fd, uint32_t n_args, struct sc_fork *ret) {
    off_t bytes = lseek(fd, 0, SEEK_END);
    char *p = bytes > 0 && bytes <= STRINGS_MAX ? sc_arena_alloc(a, (size_t)bytes) : NULL;
    if (!p || pread(fd, p, (size_t)bytes, 0) != bytes || p[bytes - 1]) return false;
    size_t n = 0, k = 0;
    for (off_t i = 0; i < bytes; i++) n += !p[i];
    char **v = SC_NEW_N(a, char *, n + 2); /* with an end for both */
    if (!v || n_args < 1 || n_args > n - 1) return false;
    ret->dir = p;
    ret->argv = v;
    ret->env = v + n_args + 1;
    for (char *s = p + strlen(p) + 1; s < p + bytes; s += strlen(s) + 1) {
        v[k++] = s;
        if (k == n_args) k++;
    }
    return true;
}

static int32_t start(struct service *s, const struct sc_service_request *q, const int fds[SC_SERVICE_FDS]) {
    struct sc_fork what = {.number = q->number};
    struct sc_arena a = {0};
    int high[6], result = -EINVAL;
    if (!s->forker || fds[SC_SERVICE_FDS - 1] < 0) return -EINVAL;
    bool all = true;
    for (int i = 0; i < 6; i++) all &= (high[i] = fcntl(fds[i], F_DUPFD_CLOEXEC, 10)) >= 0;
    memcpy(what.fds, high, sizeof what.fds);
    what.failed = high[5];
    if (all && read_strings(&a, fds[6], q->value, &what))
        result = sc_forker_start(s->forker, &what);
    close_all(high, 6);
    sc_arena_free(&a);
    return result;
}

static void load_programs(struct service *s, struct sc_service_reply *r, int maps[2]) {
    struct sc_error *e = s->metering ? NULL : bpf_load(&s->bpf, SC_METER_ALL_PROGRAMS);
    if (e) {
        r->result = -EPERM;
        sc_error_message(e, r->why, sizeof r->why);
        sc_error_free(e);
        return;
    }
    s->metering = true;
    r->n_cpus = s->bpf.n_cpus;
    r->up = bpf_up(&s->bpf);
    maps[0] = s->bpf.figures_map, maps[1] = s->bpf.cpus_map;
}

static bool is_target(const struct service *s, uint32_t target) { return s->metering && target > 0 && target < SC_BPF_TARGETS; }

static bool assign(struct service *s, const struct sc_service_request *q) {
    int table = -1;
    const struct sc_service_reply r = {.result = is_target(s, q->value) && bpf_assign(&s->bpf, q->pid, q->value, &table) ? 0 : -EINVAL};
    bool sent = sc_service_send(s->fd, &r, sizeof r, &table, table >= 0);
    close_all(&table, 1);
    return sent;
}

static void bury(struct service *s, pid_t pid, struct sc_service_reply *r) {
    r->result = s->forker ? sc_forker_bury(s->forker, pid, &r->used) : -ESRCH;
}

/* False: no answer is due, or possible. */
static bool serve(struct service *s, const struct sc_service_request *q, const int fds[SC_SERVICE_FDS]) {
    struct sc_service_reply r = {0};
    int maps[2] = {-1, -1};
    switch ((enum sc_service_what)q->what) {
    case SC_SERVICE_MARK: r.result = mark(s, q); break;
    case SC_SERVICE_START: r.result = start(s, q, fds); break;
    case SC_SERVICE_SIGNAL:
        if (s->forker && sc_forker_has(s->forker, q->pid)) sc_forker_signal(s->forker, q->pid, (int)q->value);
        return true;
    case SC_SERVICE_BURY: bury(s, q->pid, &r); break;
    case SC_SERVICE_METER: load_programs(s, &r, maps); break;
    case SC_SERVICE_ASSIGN: return assign(s, q);
    case SC_SERVICE_RELEASE:
        if (is_target(s, q->value)) bpf_release(&s->bpf, q->value);
        return true;
    default: return false;
    }
    return sc_service_send(s->fd, &r, sizeof r, maps, maps[1] >= 0 ? 2 : 0);
}

struct sc_error *sc_service_run(int fd, uid_t peer, const struct sc_forker_for *whom) {
    struct service s = {.fd = fd, .whom = *whom, .bpf = BPF_NONE};
    struct sc_service_request q;
    struct ucred who;
    socklen_t n = sizeof who;
    if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &who, &n) != 0) return SC_ERR(IO, {"action", "serve"}, {"path", "the socket"}, {"reason", strerror(errno)});
    if (who.uid != peer && who.uid != 0) return SC_ERR(INVALID_ARGUMENT, {"what", "launcher client"}, {"reason", SC_F("user %u is not allowed to connect", who.uid)});
    for (bool go_on = true; go_on;) {
        int fds[SC_SERVICE_FDS];
        go_on = take(fd, &q, sizeof q, fds, SC_SERVICE_FDS) && serve(&s, &q, fds);
        close_all(fds, SC_SERVICE_FDS);
    }
    sc_forker_free(s.forker);
    if (s.metering) bpf_unload(&s.bpf);
    return NULL;
}
