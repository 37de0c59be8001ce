#include "child.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <stdint.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/compat/old_glibc.h"

#define CANNOT_RUN 127

struct child_start {
    const struct sc_child *process;
    int (*run)(void *arg); /* NULL: the program */
    void *arg;
    struct sc_child_descriptors map; /* can be applied in order */
    sigset_t mask, defaults;
};

static char *const *arguments_of(const struct sc_child *p) {
    return (char *const *)(uintptr_t)p->arguments;
}

static char *const *environment_of(const struct sc_child *p) {
    return p->environment ? (char *const *)(uintptr_t)p->environment : environ;
}

static int first_other_descriptor(const struct sc_child *p) {
    return p->descriptors.n > STDERR_FILENO ? p->descriptors.n : STDERR_FILENO + 1;
}

/* ---- without a fork ---- */

static int add_descriptor(posix_spawn_file_actions_t *files, int from, int to) {
    if (from == SC_CHILD_INHERITED)
        return 0;
    if (from == SC_CHILD_CLOSED)
        return posix_spawn_file_actions_addclose(files, to);
    return from == SC_CHILD_NULL ? posix_spawn_file_actions_addopen(files, to, "/dev/null", O_RDWR, 0)
                                 : posix_spawn_file_actions_adddup2(files, from, to);
}

static int describe(const struct child_start *s, posix_spawn_file_actions_t *files, posix_spawnattr_t *how) {
    static const int groups[] = {
        [SC_CHILD_NEW_GROUP] = POSIX_SPAWN_SETPGROUP, [SC_CHILD_NEW_SESSION] = POSIX_SPAWN_SETSID};
    const struct sc_child *p = s->process;
    int e = posix_spawnattr_setflags(how, (short)(POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF | groups[p->group]));
    e = e ? e : posix_spawnattr_setsigmask(how, &s->mask);
    e = e ? e : posix_spawnattr_setsigdefault(how, &s->defaults);
    for (int i = 0; i < s->map.n && !e; i++)
        e = add_descriptor(files, s->map.from[i], i);
    if (e || p->keeps_other_descriptors)
        return e;
    return posix_spawn_file_actions_addclosefrom_np(files, first_other_descriptor(p));
}

static int start_by_spawn(const struct child_start *s, pid_t *ret) {
    const struct sc_child *p = s->process;
    posix_spawn_file_actions_t files;
    posix_spawnattr_t how;
    posix_spawn_file_actions_init(&files); /* neither can fail in glibc */
    posix_spawnattr_init(&how);
    int e = describe(s, &files, &how);
    if (!e)
        e = posix_spawnp(ret, p->arguments[0], &files, &how, arguments_of(p), environment_of(p));
    posix_spawnattr_destroy(&how);
    posix_spawn_file_actions_destroy(&files);
    return e;
}

/* ---- with a fork, after which another thread may hold any lock of libc ---- */

static bool set_descriptor(int from, int to) {
    if (from == SC_CHILD_INHERITED)
        return true;
    if (from >= 0)
        return dup2(from, to) == to;
    close(to);
    if (from == SC_CHILD_CLOSED)
        return true;
    const int null = open("/dev/null", O_RDWR);
    return null == to || (null >= 0 && dup2(null, to) == to && !close(null));
}

static bool set_up(const struct child_start *s, pid_t parent) {
    const struct sc_child *p = s->process;
    if ((p->group == SC_CHILD_NEW_GROUP && setpgid(0, 0)) || (p->group == SC_CHILD_NEW_SESSION && setsid() < 0))
        return false;
    for (int i = 0; i < s->map.n; i++)
        if (!set_descriptor(s->map.from[i], i))
            return false;
    if (!p->keeps_other_descriptors)
        closefrom(first_other_descriptor(p));
    for (int i = 1; i < NSIG; i++) {
        struct sigaction was;
        if (!sigaction(i, NULL, &was) && (was.sa_handler != SIG_IGN || sigismember(&s->defaults, i)))
            (void)signal(i, SIG_DFL); /* fails for those that are always so */
    }
    if (p->parent_death_signal && prctl(PR_SET_PDEATHSIG, p->parent_death_signal))
        return false;
    if (p->parent_death_signal && getppid() != parent) /* it has died already */
        kill(getpid(), p->parent_death_signal);
    return !sigprocmask(SIG_SETMASK, &s->mask, NULL);
}

static _Noreturn void give_up(const struct child_start *s) {
    const char *name = s->run ? "a child process" : s->process->arguments[0];
    const char *const words[] = {"cannot run ", name, ": ", strerrordesc_np(errno), "\n", NULL};
    for (const char *const *word = words; *word && write(STDERR_FILENO, *word, strlen(*word)) >= 0; word++) {
    }
    _exit(CANNOT_RUN);
}

static _Noreturn void become_child(const struct child_start *s, pid_t parent) {
    const struct sc_child *p = s->process;
    if (!set_up(s, parent))
        give_up(s);
    if (s->run)
        _exit(s->run(s->arg));
    if (strchr(p->arguments[0], '/')) /* execvpe would give a corrupt binary to the shell */
        execve(p->arguments[0], arguments_of(p), environment_of(p));
    else
        execvpe(p->arguments[0], arguments_of(p), environment_of(p));
    give_up(s);
}

static int start_by_fork(const struct child_start *s, pid_t *ret) {
    const pid_t parent = getpid();
    sigset_t all;
    sigset_t before;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before); /* no handler of this process may run in the child */
    const pid_t pid = fork();
    if (!pid)
        become_child(s, parent);
    const int e = pid < 0 ? errno : 0;
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    if (!e)
        *ret = pid;
    return e;
}

/* ---- either way ---- */

static void choose_signals(struct child_start *s) {
    sigemptyset(&s->mask);
    sigemptyset(&s->defaults);
    if (s->process->signals == SC_CHILD_RESET_SIGNALS)
        sigfillset(&s->defaults);
    else if (s->process->signals == SC_CHILD_KEEP_IGNORED)
        sigaddset(&s->defaults, SIGPIPE);
    else
        pthread_sigmask(SIG_BLOCK, NULL, &s->mask);
}

/* Copies the descriptors that an earlier entry would overwrite, or that dup2 would leave to be closed on exec. */
static int order_descriptors(struct child_start *s) {
    const struct sc_child_descriptors *wanted = &s->process->descriptors;
    if (wanted->n < 0 || wanted->n > SC_CHILD_DESCRIPTORS_MAX)
        return EINVAL;
    for (int i = 0; i < wanted->n; i++) {
        int from = wanted->from[i];
        if (from == -1 || from < SC_CHILD_INHERITED)
            return EBADF;
        if (from >= 0 && from <= i && (from = fcntl(from, F_DUPFD_CLOEXEC, first_other_descriptor(s->process))) < 0)
            return errno;
        s->map.from[s->map.n++] = from;
    }
    return 0;
}

static int start(struct child_start *s, pid_t *ret) {
    choose_signals(s);
    int e = order_descriptors(s);
    if (!e)
        e = s->run || s->process->parent_death_signal ? start_by_fork(s, ret) : start_by_spawn(s, ret);
    for (int i = 0; i < s->map.n; i++)
        if (s->map.from[i] != s->process->descriptors.from[i])
            close(s->map.from[i]);
    return e;
}

int sc_child_spawn(const struct sc_child *process, pid_t *ret) {
    return start(&(struct child_start){process}, ret);
}

int sc_child_fork(const struct sc_child *process, int (*run)(void *arg), void *arg, pid_t *ret) {
    if (!run || process->arguments || process->environment)
        return EINVAL;
    return start(&(struct child_start){process, run, arg}, ret);
}

void sc_child_kill(pid_t pid) {
    if (waitpid(pid, NULL, WNOHANG)) /* it has ended; if the host program has reaped it, the ID may be another's */
        return;
    kill(pid, SIGKILL);
    while (waitpid(pid, NULL, 0) < 0 && errno == EINTR) {
    }
}
