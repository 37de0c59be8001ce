#include "process.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "base/arena.h"
#include "base/compat/old_glibc.h"

static void shut(int *fd) {
    if (*fd >= 0) close(*fd);
    *fd = -1;
}

/* ---- in the new process: only what may be called after fork ------------------------------------------------------------------------ */

enum { FAILED_FD = 3 };

static _Noreturn void give_up(int failed) {
    int e = errno;
    (void)!write(failed, &e, sizeof e);
    _exit(127);
}

struct launch {
    char *const *argv;
    const char *directory; /* NULL: ours, and the rest is not set */
    const char *local;     /* argv[0] in the directory */
    char *const *environment;
};

/* A file that was just copied is busy while the child of another thread still has a copy of its descriptor. */
static void exec_in_directory(const struct launch *l) {
    enum { ATTEMPTS = 100, PAUSE_MS = 10 };
    if (chdir(l->directory) != 0)
        return;
    for (int i = 0; i < ATTEMPTS; i++) {
        execvpe(l->argv[0], l->argv, l->environment);
        if ((errno == ENOENT || errno == EACCES) && !strchr(l->argv[0], '/'))
            execvpe(l->local, l->argv, l->environment);
        if (errno != ETXTBSY)
            return;
        poll(NULL, 0, PAUSE_MS);
    }
}

static _Noreturn void become(const struct launch *l, const int fds[4], pid_t parent) {
    int failed = fds[FAILED_FD];
    if (setpgid(0, 0) != 0 || prctl(PR_SET_PDEATHSIG, SIGKILL) != 0) give_up(failed);
    if (getppid() != parent) _exit(127); /* it died before the kernel could be told */
    for (int i = 0; i <= FAILED_FD; i++)
        if (dup2(fds[i], i) < 0) give_up(failed); /* all of fds are above: none is overwritten */
    if (fcntl(FAILED_FD, F_SETFD, FD_CLOEXEC) != 0) give_up(FAILED_FD);
    close_range(FAILED_FD + 1, ~0u, 0);
    for (int i = 1; i < NSIG; i++) signal(i, SIG_DFL); /* those that cannot be set do not matter */
    sigset_t none;
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, NULL);
    if (l->directory)
        exec_in_directory(l);
    else
        execvp(l->argv[0], l->argv);
    give_up(FAILED_FD);
}

/* ---- here ----------------------------------------------------------------------------------------------------------------------------- */

enum { INPUT, OUTPUT, ERRORS, FAILURE, PIPES };

/* Both ends above the numbers that the program has its own at. */
static bool make_pipe(int ret[2]) {
    int low[2];
    if (pipe2(low, O_CLOEXEC) != 0) return false;
    for (int i = 0; i < 2; i++) ret[i] = fcntl(low[i], F_DUPFD_CLOEXEC, FAILED_FD + 1);
    close(low[0]);
    close(low[1]);
    return ret[0] >= 0 && ret[1] >= 0;
}

/* errno of what went wrong in the new process, 0 when the program runs. */
static int failure_of(int fd) {
    int e = 0;
    ssize_t n;
    while ((n = read(fd, &e, sizeof e)) < 0 && errno == EINTR) continue;
    return n == sizeof e ? e : 0;
}

static struct sc_error *cannot_start(const char *program, int e) {
    return SC_ERR(TRANSFORM_START, {"command", program}, {"reason", strerror(e)});
}

static struct sc_error *start(struct sc_process *p, const struct launch *l, int pipes[PIPES][2]) {
    char *const *argv = l->argv;
    for (int i = 0; i < PIPES; i++)
        if (!make_pipe(pipes[i])) return cannot_start(argv[0], errno);
    const int theirs[] = {pipes[INPUT][0], pipes[OUTPUT][1], pipes[ERRORS][1], pipes[FAILURE][1]};
    pid_t parent = getpid();
    p->pid = fork();
    if (p->pid == 0) become(l, theirs, parent);
    if (p->pid < 0) {
        p->pid = 0;
        return cannot_start(argv[0], errno);
    }
    shut(&pipes[FAILURE][1]);
    int e = failure_of(pipes[FAILURE][0]);
    if (e) {
        waitpid(p->pid, NULL, 0);
        p->pid = 0;
        return cannot_start(argv[0], e);
    }
    p->in = pipes[INPUT][1];
    p->out = pipes[OUTPUT][0];
    p->err = pipes[ERRORS][0];
    p->open = true;
    pipes[INPUT][1] = pipes[OUTPUT][0] = pipes[ERRORS][0] = -1;
    for (int i = 0; i < 3; i++) fcntl((const int[]){p->in, p->out, p->err}[i], F_SETFL, O_NONBLOCK);
    return NULL;
}

/* Our environment with the directory at the end of PATH. False when memory is exhausted. */
static bool prepare_directory(struct sc_arena *a, struct launch *l) {
    const char *path = getenv("PATH");
    size_t n = 0, kept = 1;
    while (environ && environ[n])
        n++;
    char **v = SC_NEW_N(a, char *, n + 2);
    if (!v)
        return false;
    v[0] = sc_arena_printf(a, "PATH=%s:%s", path ? path : "/usr/bin:/bin", l->directory);
    for (size_t i = 0; i < n; i++)
        if (!sc_str_starts(sc_str_c(environ[i]), SC_STR("PATH=")))
            v[kept++] = environ[i];
    l->environment = v;
    l->local = sc_arena_printf(a, "./%s", l->argv[0]);
    return v[0] && l->local;
}

struct sc_error *sc_process_start(struct sc_process *p, const struct sc_str *words, uint32_t n) {
    return sc_process_start_in(p, NULL, words, n);
}

struct sc_error *sc_process_start_in(struct sc_process *p, const char *directory, const struct sc_str *words,
                                     uint32_t n) {
    *p = (struct sc_process){.in = -1, .out = -1, .err = -1};
    struct sc_arena a = {0};
    char **argv = SC_NEW_N(&a, char *, (size_t)n + 1);
    bool ok = argv != NULL;
    for (uint32_t i = 0; i < n && ok; i++) ok = (argv[i] = sc_arena_strndup(&a, words[i].p, words[i].n)) != NULL;
    int pipes[PIPES][2] = {{-1, -1}, {-1, -1}, {-1, -1}, {-1, -1}};
    struct launch l = {.argv = argv, .directory = directory};
    ok = ok && (!directory || prepare_directory(&a, &l));
    struct sc_error *e = ok ? start(p, &l, pipes) : sc_error_no_memory();
    for (int i = 0; i < PIPES; i++) {
        shut(&pipes[i][0]);
        shut(&pipes[i][1]);
    }
    sc_arena_free(&a);
    return e;
}

/* Keeps the end of what it says. */
static void listen_to(struct sc_process *p) {
    char buf[4096];
    ssize_t n;
    while (p->err >= 0 && (n = read(p->err, buf, sizeof buf)) != 0) {
        if (n < 0 && errno == EINTR) continue;
        if (n < 0) return;
        size_t come = SC_MIN((size_t)n, sizeof p->said), keep = SC_MIN(p->n_said, sizeof p->said - come);
        memmove(p->said, p->said + p->n_said - keep, keep);
        memcpy(p->said + keep, buf + (size_t)n - come, come);
        p->n_said = keep + come;
    }
    shut(&p->err);
}

struct sc_error *sc_process_wait(struct sc_process *p, bool writes, int wait_ms) {
    struct pollfd fds[] = {{.fd = writes ? p->in : -1, .events = POLLOUT}, {.fd = p->out, .events = POLLIN}, {.fd = p->err, .events = POLLIN}};
    int n = poll(fds, SC_COUNTOF(fds), wait_ms);
    if (n < 0 && errno != EINTR) return SC_ERR(IO, {"action", "wait for"}, {"path", "the TRANSFORM program"}, {"reason", strerror(errno)});
    if (n > 0 && fds[2].revents) listen_to(p);
    return NULL;
}

void sc_process_close_in(struct sc_process *p) { shut(&p->in); }

/* write() without the signal that a reader has gone: the application may not be ours, and may not ignore it. */
static ssize_t write_quietly(int fd, const void *bytes, size_t n) {
    sigset_t broken, was, pending;
    sigemptyset(&broken);
    sigaddset(&broken, SIGPIPE);
    sigpending(&pending);
    pthread_sigmask(SIG_BLOCK, &broken, &was);
    ssize_t done = write(fd, bytes, n);
    int e = errno;
    if (done < 0 && e == EPIPE && !sigismember(&pending, SIGPIPE)) /* ours came, unless it is ignored */
        while (sigtimedwait(&broken, NULL, &(struct timespec){0}) < 0 && errno == EINTR) continue;
    pthread_sigmask(SIG_SETMASK, &was, NULL);
    errno = e;
    return done;
}

struct sc_error *sc_process_write(struct sc_process *p, const void *bytes, size_t n, size_t *ret) {
    ssize_t done = write_quietly(p->in, bytes, n);
    *ret = done > 0 ? (size_t)done : 0;
    if (done >= 0 || errno == EAGAIN || errno == EINTR) return NULL;
    if (errno != EPIPE) return SC_ERR(IO, {"action", "write to"}, {"path", "the TRANSFORM program"}, {"reason", strerror(errno)});
    shut(&p->in);
    *ret = n;
    return NULL;
}

struct sc_error *sc_process_read(struct sc_process *p, void *to, size_t room, size_t *ret) {
    ssize_t n = read(p->out, to, room);
    *ret = n > 0 ? (size_t)n : 0;
    if (n == 0) shut(&p->out);
    if (n >= 0 || errno == EAGAIN || errno == EINTR) return NULL;
    return SC_ERR(IO, {"action", "read from"}, {"path", "the TRANSFORM program"}, {"reason", strerror(errno)});
}

struct sc_error *sc_process_ended(struct sc_process *p, bool *ret, int *ret_status) {
    siginfo_t info = {0};
    *ret = false;
    while (waitid(P_PID, (id_t)p->pid, &info, WEXITED | WNOWAIT | WNOHANG) != 0)
        if (errno != EINTR) return SC_ERR(IO, {"action", "wait for"}, {"path", "the TRANSFORM program"}, {"reason", strerror(errno)});
    if (info.si_pid != p->pid) return NULL;
    listen_to(p);
    kill(-p->pid, SIGKILL); /* what it left running; the number is its own until it is buried */
    while (waitpid(p->pid, ret_status, 0) < 0 && errno == EINTR) continue;
    p->pid = 0;
    *ret = true;
    return NULL;
}

void sc_process_end(struct sc_process *p) {
    if (p->pid > 0) {
        kill(-p->pid, SIGKILL);
        kill(p->pid, SIGKILL);
        while (waitpid(p->pid, NULL, 0) < 0 && errno == EINTR) continue;
    }
    p->pid = 0;
    if (!p->open) return;
    shut(&p->in);
    shut(&p->out);
    shut(&p->err);
    p->open = false;
}
