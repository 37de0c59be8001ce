#include "launcher.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <signal.h>
#include <sys/eventfd.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "forker.h"
#include "last_error.h"
#include "roles/common/proto/start.h"
#include "service.h"

enum job { START, REAP };

/* Belongs to the loop's thread, but while a job of it is under way to the launcher's. */
struct child {
    struct child *next, *queued;
    struct sc_launcher *l;
    uint64_t number;
    enum job job;
    struct sc_arena mem; /* what to start */
    char **argv, **env;
    const char *dir;
    void *start;
    size_t start_bytes;
    pid_t pid;
    int pidfd, lifeline; /* -1: none */
    int code;
    struct sc_meter *meter;
    struct sc_metered used; /* id 0: not known */
    char last_error[SC_LAST_ERROR_CHARS];
    struct sc_error *why;
    struct sc_watch *watch;
    struct sc_timer *kill_timer;
    sc_ms kill_at;
    bool asked; /* to end, before it ran */
};

struct sc_launcher {
    struct sc_loop *loop;
    struct sc_launcher_events ev;
    struct sc_forker *forker;
    struct child *children;
    pthread_t thread;
    pthread_mutex_t lock; /* of the two queues */
    pthread_cond_t more;
    struct child *first, *last; /* jobs */
    struct child *done;         /* jobs done, newest first */
    int wake;                   /* an eventfd: there are some */
    struct sc_watch *watch;
    bool stop;
};

/* ---- the launcher's thread ---------------------------------------------------------------------------------------------- */

/* A descriptor out of the way of those that the child gets. Closes fd. */
static int high(int fd) {
    if (fd < 0) return -1;
    int up = fcntl(fd, F_DUPFD_CLOEXEC, 10), e = errno;
    close(fd);
    errno = e;
    return up;
}

static int open_in(const char *dir, const char *name) {
    char path[PATH_MAX];
    int n = snprintf(path, sizeof path, "%s/%s", dir, name);
    if (n < 0 || (size_t)n >= sizeof path) {
        errno = ENAMETOOLONG;
        return -1;
    }
    return high(open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0660));
}

/* The directory and those above it. It gets rows and settings, so only the group, through which a worker reaches the files
 * of another user's child, may enter. */
static bool make_dir(const char *dir) {
    char path[PATH_MAX];
    if (strlen(dir) >= sizeof path) return false;
    memcpy(path, dir, strlen(dir) + 1);
    for (char *slash = strchr(path + 1, '/'); slash; slash = strchr(slash + 1, '/')) {
        *slash = 0;
        if (mkdir(path, 0775) != 0 && errno != EEXIST) return false;
        *slash = '/';
    }
    return mkdir(path, 0770) == 0 || errno == EEXIST;
}

static struct sc_error *prepare(struct child *c, struct sc_fork *s, int ends[2], int failure[2]) {
    if (!make_dir(c->dir)) return SC_ERR(IO, {"action", "create the directory"}, {"path", c->dir}, {"reason", strerror(errno)});
    if ((s->fds[1] = open_in(c->dir, "stdout")) < 0 || (s->fds[2] = open_in(c->dir, "stderr")) < 0)
        return SC_ERR(IO, {"action", "write to"}, {"path", c->dir}, {"reason", strerror(errno)});
    (void)flock(s->fds[1], LOCK_SH | LOCK_NB); /* held as long as the child has the file open: see cleanup.h */
    int start = -1;
    SC_TRY(sc_start_write(c->start, c->start_bytes, &start));
    s->fds[4] = high(start);
    if (s->fds[4] < 0 || (s->fds[0] = high(open("/dev/null", O_RDONLY | O_CLOEXEC))) < 0 ||
        socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0 || pipe2(failure, O_CLOEXEC) != 0)
        return SC_ERR(IO, {"action", "start"}, {"path", c->argv[0]}, {"reason", strerror(errno)});
    ends[1] = s->fds[3] = high(ends[1]);
    failure[1] = s->failed = high(failure[1]);
    if (s->fds[3] < 0 || s->failed < 0) return SC_ERR(IO, {"action", "start"}, {"path", c->argv[0]}, {"reason", strerror(errno)});
    return NULL;
}

/* Lets it run its program. Beyond a thousand executors some go without figures. */
static void release(const struct child *c, int lifeline) {
    struct sc_meter_descriptors d = {-1, -1};
    if (c->meter) (void)sc_meter_add(c->meter, c->number, c->pid, &d);
    const int fds[] = {d.page, d.table};
    (void)sc_service_send(lifeline, "", 1, fds, d.page < 0 ? 0 : d.table < 0 ? 1 : 2);
    for (size_t i = 0; i < SC_COUNTOF(fds); i++)
        if (fds[i] >= 0) close(fds[i]);
}

static int bury(struct child *c) {
    struct rusage reaped;
    if (c->meter) sc_meter_exited(c->meter, c->number);
    int code = sc_forker_bury(c->l->forker, c->pid, &reaped);
    if (c->meter && sc_meter_remove(c->meter, c->number, &reaped, &c->used.usage)) c->used.id = c->number;
    return code;
}

static struct sc_error *run(struct child *c, const struct sc_fork *s, int lifeline, int failure[2]) {
    struct sc_forker *f = c->l->forker;
    pid_t pid = sc_forker_start(f, s);
    if (pid < 0) return SC_ERR(IO, {"action", "start"}, {"path", c->argv[0]}, {"reason", strerror(-pid)});
    c->pid = pid;
    release(c, lifeline);
    close(failure[1]);
    failure[1] = -1;
    int e = 0;
    ssize_t n;
    do n = read(failure[0], &e, sizeof e); /* until exec closes it */
    while (n < 0 && errno == EINTR);
    c->pidfd = n == 0 ? (int)syscall(SYS_pidfd_open, pid, 0) : -1;
    if (c->pidfd >= 0) return NULL;
    if (n == 0) e = errno;
    sc_forker_signal(f, pid, SIGKILL);
    bury(c);
    return SC_ERR(IO, {"action", "run"}, {"path", c->argv[0]}, {"reason", e ? strerror(e) : "the process was killed"});
}

static void start(struct child *c) {
    struct sc_fork s = {.number = c->number, .fds = {-1, -1, -1, -1, -1}, .failed = -1, .dir = c->dir, .argv = c->argv, .env = c->env};
    int ends[2] = {-1, -1}, failure[2] = {-1, -1};
    c->why = prepare(c, &s, ends, failure);
    if (!c->why) c->why = run(c, &s, ends[0], failure);
    int done[] = {s.fds[0], s.fds[1], s.fds[2], s.fds[4], ends[1], failure[0], failure[1], c->why ? ends[0] : -1};
    for (size_t i = 0; i < SC_COUNTOF(done); i++)
        if (done[i] >= 0) close(done[i]);
    if (!c->why) c->lifeline = ends[0];
    free(c->start); /* a driver's is large */
    c->start = NULL;
}

/* The child has ended: so does all that it started. */
static void reap(struct child *c) {
    c->code = bury(c);
    c->pid = 0;
    if (c->code) sc_last_error_read(c->dir, c->last_error);
}

static void *launcher_thread(void *arg) {
    struct sc_launcher *l = arg;
    pthread_mutex_lock(&l->lock);
    for (;;) {
        struct child *c = l->first;
        if (!c && l->stop) break;
        if (!c) {
            pthread_cond_wait(&l->more, &l->lock);
            continue;
        }
        l->first = c->queued;
        if (l->stop) continue; /* who frees the launcher ends the children */
        pthread_mutex_unlock(&l->lock);
        if (c->job == REAP)
            reap(c);
        else
            start(c);
        pthread_mutex_lock(&l->lock);
        c->queued = l->done;
        l->done = c;
        (void)!write(l->wake, &(uint64_t){1}, 8);
    }
    pthread_mutex_unlock(&l->lock);
    return NULL;
}

static void enqueue(struct child *c, enum job job) {
    struct sc_launcher *l = c->l;
    pthread_mutex_lock(&l->lock);
    c->job = job;
    c->queued = NULL;
    if (l->first)
        l->last->queued = c;
    else
        l->first = c;
    l->last = c;
    pthread_cond_signal(&l->more);
    pthread_mutex_unlock(&l->lock);
}

/* ---- the loop's thread -------------------------------------------------------------------------------------------------- */

static void child_free(struct child *c) {
    sc_watch_free(c->watch);
    sc_timer_free(c->kill_timer);
    if (c->pidfd >= 0) close(c->pidfd);
    if (c->lifeline >= 0) close(c->lifeline);
    sc_error_free(c->why);
    free(c->start);
    sc_arena_free(&c->mem);
    free(c);
}

static void send_signal(const struct child *c, int signum) { sc_forker_signal(c->l->forker, c->pid, signum); }

static void on_grace_over(void *arg) { send_signal(arg, SIGKILL); }

static void ask(struct child *c) {
    if (c->lifeline >= 0) shutdown(c->lifeline, SHUT_RDWR);
    send_signal(c, SIGTERM);
    if (!c->kill_timer) c->kill_timer = sc_timer_new(c->l->loop, on_grace_over, c);
    if (c->kill_timer)
        sc_timer_start(c->kill_timer, SC_MAX(c->kill_at - sc_now(sc_loop_clock(c->l->loop)), (sc_ms)0), 0);
    else
        send_signal(c, SIGKILL);
}

static void on_exit_seen(void *arg, int events) {
    struct child *c = arg;
    (void)events;
    sc_watch_free(c->watch);
    sc_timer_free(c->kill_timer);
    c->watch = NULL;
    c->kill_timer = NULL;
    enqueue(c, REAP);
}

/* Reports the end and forgets it. */
static void ended(struct child *c) {
    struct sc_launcher *l = c->l;
    struct child **p = &l->children;
    while (*p != c) p = &(*p)->next;
    *p = c->next;
    uint64_t number = c->number;
    int code = c->code;
    struct sc_error *why = c->why;
    c->why = NULL;
    if (c->used.id && l->ev.used) l->ev.used(l->ev.arg, &c->used);
    if (c->last_error[0] && !c->asked && l->ev.last_error) l->ev.last_error(l->ev.arg, number, c->last_error);
    child_free(c);
    l->ev.ended(l->ev.arg, number, code, why);
}

static void on_started(struct child *c) {
    if (!c->why && !(c->watch = sc_watch_new(c->l->loop, c->pidfd, on_exit_seen, c))) {
        send_signal(c, SIGKILL); /* nobody could watch it */
        enqueue(c, REAP);
        return;
    }
    if (c->why) {
        ended(c);
        return;
    }
    sc_watch_set(c->watch, SC_READABLE);
    if (c->asked) ask(c);
    c->l->ev.running(c->l->ev.arg, c->number, c->pid);
}

static void on_done(void *arg, int events) {
    struct sc_launcher *l = arg;
    struct child *in_order = NULL;
    (void)events;
    (void)!read(l->wake, &(uint64_t){0}, 8);
    pthread_mutex_lock(&l->lock);
    for (struct child *c = l->done, *next; c; c = next) {
        next = c->queued;
        c->queued = in_order;
        in_order = c;
    }
    l->done = NULL;
    pthread_mutex_unlock(&l->lock);
    for (struct child *c = in_order, *next; c; c = next) {
        next = c->queued;
        if (c->job == REAP)
            ended(c);
        else
            on_started(c);
    }
}

/* Settings that a service manager or an outer worker meant for us alone. */
static bool inherited(const char *var) {
    static const char *const ours[] = {"NOTIFY_SOCKET=", "WATCHDOG_USEC=", "WATCHDOG_PID=", "LISTEN_FDS=", "LISTEN_PID=", "LISTEN_FDNAMES=", "SPARKC_CHILD_OF="};
    for (size_t i = 0; i < SC_COUNTOF(ours); i++)
        if (!strncmp(var, ours[i], strlen(ours[i]))) return false;
    return true;
}

/* Of two entries with one name, getenv finds the first but a shell takes the last. */
static bool is_overridden(const char *var, const char *const *env) {
    size_t n = strcspn(var, "=") + 1;
    for (; env && *env; env++)
        if (!strncmp(var, *env, n)) return true;
    return false;
}

extern char **environ;

static bool copy(struct child *c, const struct sc_launch *w) {
    size_t n_argv = 0, n_env = 2, k = 0;
    while (w->argv[n_argv]) n_argv++;
    for (size_t i = 0; environ[i]; i++) n_env++;
    for (size_t i = 0; w->env && w->env[i]; i++) n_env++;
    void *data = c->start = malloc(w->start_bytes + 1);
    c->argv = SC_NEW_N(&c->mem, char *, n_argv + 1);
    c->env = SC_NEW_N(&c->mem, char *, n_env);
    c->dir = sc_arena_strdup(&c->mem, w->dir);
    if (!data || !c->argv || !c->env || !c->dir) return false;
    if (w->start_bytes) memcpy(data, w->start, w->start_bytes);
    c->start_bytes = w->start_bytes;
    for (size_t i = 0; i < n_argv; i++)
        if (!(c->argv[i] = sc_arena_strdup(&c->mem, w->argv[i]))) return false;
    char mark[224];
    sc_forker_mark(c->l->forker, c->number, mark);
    if (!(c->env[k++] = sc_arena_strdup(&c->mem, mark))) return false;
    for (size_t i = 0; w->env && w->env[i]; i++)
        if (inherited(w->env[i]) && !(c->env[k++] = sc_arena_strdup(&c->mem, w->env[i]))) return false;
    for (size_t i = 0; environ[i]; i++)
        if (inherited(environ[i]) && !is_overridden(environ[i], w->env) &&
            !(c->env[k++] = sc_arena_strdup(&c->mem, environ[i])))
            return false;
    return true;
}

bool sc_launcher_start(struct sc_launcher *l, const struct sc_launch *w) {
    struct child *c = calloc(1, sizeof *c);
    if (!c) return false;
    c->l = l, c->number = w->child;
    c->meter = w->meter;
    c->pidfd = c->lifeline = -1;
    if (!copy(c, w)) {
        child_free(c);
        return false;
    }
    c->next = l->children;
    l->children = c;
    enqueue(c, START);
    return true;
}

static struct child *find_child(const struct sc_launcher *l, uint64_t number) {
    struct child *c = l->children;
    while (c && c->number != number) c = c->next;
    return c;
}

void sc_launcher_tell(struct sc_launcher *l, uint64_t child, const void *p, size_t n) {
    const struct child *c = find_child(l, child);
    if (c && c->watch) (void)send(c->lifeline, p, n, MSG_NOSIGNAL | MSG_DONTWAIT);
}

void sc_launcher_end(struct sc_launcher *l, uint64_t child, sc_ms grace_ms) {
    struct child *c = find_child(l, child);
    sc_ms kill_at = sc_now(sc_loop_clock(l->loop)) + grace_ms;
    if (!c || (c->asked && c->kill_at <= kill_at)) return;
    c->asked = true;
    c->kill_at = kill_at;
    if (c->watch) ask(c); /* else it is being started, or reaped */
}

static void destroy(struct sc_launcher *l) {
    sc_watch_free(l->watch);
    if (l->wake >= 0) close(l->wake);
    pthread_mutex_destroy(&l->lock);
    pthread_cond_destroy(&l->more);
    sc_forker_free(l->forker);
    free(l);
}

struct sc_error *sc_launcher_new(struct sc_loop *loop, const char *mark, const char *service, const struct sc_launcher_events *ev, struct sc_launcher **ret) {
    struct sc_launcher *l = calloc(1, sizeof *l);
    SC_TRY_ALLOC(l);
    struct sc_error *e = sc_forker_new(mark, service, NULL, &l->forker);
    if (e) {
        free(l);
        return e;
    }
    l->loop = loop, l->ev = *ev;
    pthread_mutex_init(&l->lock, NULL);
    pthread_cond_init(&l->more, NULL);
    l->wake = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    l->watch = l->wake < 0 ? NULL : sc_watch_new(loop, l->wake, on_done, l);
    if (!l->watch) {
        destroy(l);
        return sc_error_no_memory();
    }
    sc_watch_set(l->watch, SC_READABLE);
    sigset_t all, before; /* its children begin with every signal blocked, so that none runs a handler of ours */
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    int failed = pthread_create(&l->thread, NULL, launcher_thread, l);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    if (failed) {
        destroy(l);
        return SC_ERR(IO, {"action", "start"}, {"path", "the launcher thread"}, {"reason", strerror(failed)});
    }
    *ret = l;
    return NULL;
}

void sc_launcher_free(struct sc_launcher *l) {
    if (!l) return;
    pthread_mutex_lock(&l->lock);
    l->stop = true;
    pthread_cond_signal(&l->more);
    pthread_mutex_unlock(&l->lock);
    pthread_join(l->thread, NULL);
    for (struct child *c = l->children, *next; c; c = next) {
        next = c->next;
        if (c->pidfd >= 0 && c->pid > 0) {
            send_signal(c, SIGKILL); /* the kernel did it when the thread ended */
            reap(c);
        }
        child_free(c);
    }
    destroy(l);
}
