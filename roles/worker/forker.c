#include "forker.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <limits.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/compat/old_glibc.h"
#include "processes.h"
#include "roles/common/proto/start.h"
#include "service.h"

struct kid {
    pid_t pid; /* not yet buried, so nobody else has this number */
    uint64_t number;
    char *cgroup; /* its folder; NULL: none */
};

struct sc_forker {
    char mark[136], cgroup[160]; /* how the names of our children's cgroups begin */
    bool for_other;
    struct sc_forker_for whom;
    pid_t *pids; /* of kids, in their order */
    struct kid *kids;
    size_t n, cap;
    const char *path; /* of the service's socket, which does all of it when it is not NULL */
    int service;      /* always the same number: others may be sending */
};

/* ---- in the new process: only what may be called after fork ------------------------------------------------------------- */

static _Noreturn void give_up(const struct sc_fork *s) {
    int e = errno;
    (void)!write(s->failed, &e, sizeof e);
    _exit(127);
}

/* What it makes, the worker can read and remove: they share a group. */
static bool change_user(const struct sc_forker_for *u) {
    umask(0007);
    if (geteuid() == u->uid) return true;
    return setgroups(0, NULL) == 0 && setresgid(u->gid, u->gid, u->gid) == 0 && setresuid(u->uid, u->uid, u->uid) == 0;
}

/* Descriptors that come with the byte get the lowest free numbers. False: who launches us has died. */
static bool await_go(void) {
    union {
        struct cmsghdr align;
        char bytes[CMSG_SPACE(2 * sizeof(int))];
    } control;
    char go;
    struct msghdr m = {.msg_iov = &(struct iovec){&go, 1}, .msg_iovlen = 1, .msg_control = &control, .msg_controllen = sizeof control};
    return recvmsg(SC_START_LIFELINE_FD, &m, 0) == 1;
}

static _Noreturn void become(const struct sc_forker *f, const struct sc_fork *s, pid_t parent, int cgroup) {
    if (setsid() < 0 || (cgroup >= 0 && write(cgroup, "0", 1) != 1)) give_up(s);
    if (f->for_other && !change_user(&f->whom)) give_up(s);
    if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0) give_up(s); /* a change of user resets it */
    if (getppid() != parent) _exit(127); /* it died before it could be told to take us along */
    for (int i = 0; i < 5; i++)
        if (dup2(s->fds[i], i) < 0) give_up(s);
    if (s->failed > 5) close_range(5, (unsigned)s->failed - 1, 0);
    close_range((unsigned)s->failed + 1, ~0u, 0);
    for (int i = 1; i < NSIG; i++) signal(i, SIG_DFL); /* those that cannot be set do not matter */
    sigset_t none;
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, NULL);
    if (chdir(s->dir) != 0) give_up(s);
    if (!await_go()) _exit(127);
    execve(s->argv[0], s->argv, s->env);
    give_up(s);
}

/* ---- here --------------------------------------------------------------------------------------------------------------- */

static bool make_room(struct sc_forker *f) {
    if (f->n < f->cap) return true;
    size_t cap = f->cap ? f->cap * 2 : 16;
    pid_t *pids = realloc(f->pids, cap * sizeof *pids);
    if (pids) f->pids = pids;
    struct kid *kids = pids ? realloc(f->kids, cap * sizeof *kids) : NULL;
    if (!kids) return false;
    f->kids = kids;
    f->cap = cap;
    return true;
}

/* A cgroup for it where permitted: the descriptor that takes processes in, or -1. */
static int make_cgroup(const struct sc_forker *f, uint64_t number, char **ret_folder) {
    char name[224], folder[PATH_MAX], procs[PATH_MAX + 16];
    snprintf(name, sizeof name, "%s%d-%" PRIu64, f->cgroup, f->whom.worker, number);
    *ret_folder = NULL;
    if (!sc_cgroup_new(name, folder, sizeof folder)) return -1;
    snprintf(procs, sizeof procs, "%s/cgroup.procs", folder);
    int low = open(procs, O_WRONLY | O_CLOEXEC), fd = low < 0 ? -1 : fcntl(low, F_DUPFD_CLOEXEC, 10);
    if (low >= 0) close(low);
    if (fd >= 0 && (*ret_folder = strdup(folder))) return fd;
    if (fd >= 0) close(fd);
    rmdir(folder);
    return -1;
}

static pid_t start_here(struct sc_forker *f, const struct sc_fork *what) {
    if (!make_room(f)) return -ENOMEM;
    struct kid k = {.number = what->number};
    int cgroup = make_cgroup(f, what->number, &k.cgroup);
    pid_t parent = getpid();
    k.pid = fork();
    if (k.pid == 0) become(f, what, parent, cgroup);
    int e = errno;
    if (cgroup >= 0) close(cgroup);
    if (k.pid > 0) {
        f->kids[f->n] = k;
        f->pids[f->n++] = k.pid;
        return k.pid;
    }
    if (k.cgroup) rmdir(k.cgroup);
    free(k.cgroup);
    return -e;
}

static size_t find(const struct sc_forker *f, pid_t pid) {
    size_t i = 0;
    while (i < f->n && f->pids[i] != pid) i++;
    return i;
}

bool sc_forker_has(const struct sc_forker *f, pid_t pid) { return find(f, pid) < f->n; }

static int bury_here(struct sc_forker *f, pid_t pid, struct rusage *ret_used) {
    size_t i = find(f, pid);
    if (i == f->n) return -ESRCH;
    struct kid k = f->kids[i];
    siginfo_t info = {0};
    while (waitid(P_PID, (id_t)pid, &info, WEXITED | WNOWAIT) != 0 && errno == EINTR) continue;
    bool gone = k.cgroup && sc_cgroup_end(k.cgroup);
    char mark[224];
    sc_forker_mark(f, k.number, mark);
    sc_processes_end(&(struct sc_processes){.mark = gone ? NULL : mark, .session = pid, .keep = f->pids, .n_keep = f->n});
    if (k.cgroup && !gone) sc_cgroup_end(k.cgroup);
    free(k.cgroup);
    wait4(pid, NULL, 0, ret_used); /* its pid, which names its session, is given back last */
    f->kids[i] = f->kids[--f->n];
    f->pids[i] = f->pids[f->n];
    return info.si_code == CLD_EXITED ? info.si_status : -info.si_status;
}

/* ---- in the service ----------------------------------------------------------------------------------------------------- */

static struct sc_error *connect_service(struct sc_forker *f) {
    struct sc_service_request q = {.what = SC_SERVICE_MARK, .pid = f->whom.worker};
    struct sc_service_reply r;
    int fd = sc_service_connect(f->path);
    if (fd < 0) return SC_ERR(IO, {"action", "connect to the launcher at"}, {"path", f->path}, {"reason", strerror(errno)});
    snprintf(q.mark, sizeof q.mark, "%s", f->mark);
    bool ok = sc_service_ask(fd, &q, NULL, 0, &r, NULL, 0) && r.result == 0;
    if (ok && f->service >= 0) {
        ok = dup3(fd, f->service, O_CLOEXEC) >= 0;
        close(fd);
    } else if (ok) {
        f->service = fd;
    } else {
        close(fd);
    }
    return ok ? NULL : SC_ERR(IO, {"action", "use the launcher at"}, {"path", f->path}, {"reason", "the launcher rejected the connection; see its journal for the reason"});
}

/* The child's folder, arguments and environment, as strings in memory. -1: errno tells. */
static int write_strings(const struct sc_fork *what, uint32_t *ret_args) {
    int fd = memfd_create("start", MFD_CLOEXEC);
    FILE *to = fd < 0 ? NULL : fdopen(dup(fd), "w");
    *ret_args = 0;
    if (to) {
        fwrite(what->dir, strlen(what->dir) + 1, 1, to);
        for (; what->argv[*ret_args]; ++*ret_args) fwrite(what->argv[*ret_args], strlen(what->argv[*ret_args]) + 1, 1, to);
        for (size_t i = 0; what->env[i]; i++) fwrite(what->env[i], strlen(what->env[i]) + 1, 1, to);
    }
    if (to && fclose(to) == 0) return fd;
    if (fd >= 0) close(fd);
    return -1;
}

static pid_t start_there(struct sc_forker *f, const struct sc_fork *what) {
    struct sc_service_request q = {.what = SC_SERVICE_START, .number = what->number};
    struct sc_service_reply r = {.result = -EIO};
    int strings = write_strings(what, &q.value);
    if (strings < 0) return -errno;
    const int fds[SC_SERVICE_FDS] = {what->fds[0], what->fds[1], what->fds[2], what->fds[3], what->fds[4], what->failed, strings};
    if (!sc_service_ask(f->service, &q, fds, SC_SERVICE_FDS, &r, NULL, 0)) { /* it was restarted, perhaps */
        struct sc_error *e = connect_service(f);
        if (e || !sc_service_ask(f->service, &q, fds, SC_SERVICE_FDS, &r, NULL, 0)) r.result = -ECONNRESET;
        sc_error_free(e);
    }
    close(strings);
    return r.result;
}

/* ---- either ------------------------------------------------------------------------------------------------------------- */

struct sc_error *sc_forker_new(const char *mark, const char *service, const struct sc_forker_for *whom, struct sc_forker **ret) {
    struct sc_forker *f = calloc(1, sizeof *f);
    SC_TRY_ALLOC(f);
    f->path = service;
    f->service = -1;
    f->whom.worker = getpid();
    if (whom) f->for_other = true, f->whom = *whom;
    snprintf(f->mark, sizeof f->mark, "%s", mark);
    snprintf(f->cgroup, sizeof f->cgroup, "sparkc-%s-", f->mark);
    if (service) {
        struct sc_error *e = connect_service(f);
        if (e) sc_forker_free(f);
        else *ret = f;
        return e;
    }
    char all[224];
    snprintf(all, sizeof all, "SPARKC_CHILD_OF=%s/", f->mark);
    sc_cgroup_sweep(f->cgroup);
    sc_processes_end(&(struct sc_processes){.mark = all});
    prctl(PR_SET_CHILD_SUBREAPER, 1);
    *ret = f;
    return NULL;
}

void sc_forker_free(struct sc_forker *f) {
    if (!f) return;
    for (size_t i = 0; i < f->n; i++) kill(f->pids[i], SIGKILL);
    while (f->n) bury_here(f, f->pids[f->n - 1], NULL);
    if (f->service >= 0) close(f->service); /* it does the same */
    free(f->pids);
    free(f->kids);
    free(f);
}

void sc_forker_mark(const struct sc_forker *f, uint64_t number, char buf[224]) {
    snprintf(buf, 224, "SPARKC_CHILD_OF=%s/%d.%" PRIu64 ".", f->mark, f->whom.worker, number);
}

pid_t sc_forker_start(struct sc_forker *f, const struct sc_fork *what) { return f->path ? start_there(f, what) : start_here(f, what); }

void sc_forker_signal(const struct sc_forker *f, pid_t pid, int signum) {
    const struct sc_service_request q = {.what = SC_SERVICE_SIGNAL, .pid = pid, .value = (uint32_t)signum};
    if (f->path)
        (void)sc_service_ask(f->service, &q, NULL, 0, NULL, NULL, 0);
    else
        kill(pid, signum);
}

int sc_forker_bury(struct sc_forker *f, pid_t pid, struct rusage *ret_used) {
    const struct sc_service_request q = {.what = SC_SERVICE_BURY, .pid = pid};
    struct sc_service_reply r;
    *ret_used = (struct rusage){0};
    if (!f->path) return bury_here(f, pid, ret_used);
    if (!sc_service_ask(f->service, &q, NULL, 0, &r, NULL, 0)) return -SIGKILL; /* what a lost service leaves, the kernel kills */
    *ret_used = r.used;
    return r.result;
}
