#include "child.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <stdint.h>
#include <sys/wait.h>
#include <unistd.h>

static int redirect(posix_spawn_file_actions_t *files, int from, int to) {
    return from < 0 ? posix_spawn_file_actions_addopen(files, to, "/dev/null", O_RDWR, 0)
                    : posix_spawn_file_actions_adddup2(files, from, to);
}

static int describe(const struct sc_child *p, posix_spawn_file_actions_t *files, posix_spawnattr_t *how) {
    sigset_t none;
    sigset_t all;
    sigemptyset(&none);
    sigfillset(&all);
    int flags = POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF | (p->is_detached ? POSIX_SPAWN_SETSID : 0);
    int e = posix_spawnattr_setflags(how, (short)flags);
    e = e ? e : posix_spawnattr_setsigmask(how, &none);
    e = e ? e : posix_spawnattr_setsigdefault(how, &all);
    e = e ? e : redirect(files, p->input, STDIN_FILENO);
    e = e ? e : redirect(files, p->output, STDOUT_FILENO);
    e = e || !p->is_detached ? e : redirect(files, -1, STDERR_FILENO);
    return e ? e : posix_spawn_file_actions_addclosefrom_np(files, STDERR_FILENO + 1);
}

int sc_child_spawn(const struct sc_child *process, pid_t *ret) {
    posix_spawn_file_actions_t files;
    posix_spawnattr_t how;
    posix_spawn_file_actions_init(&files); /* neither can fail in glibc */
    posix_spawnattr_init(&how);
    char *const *environment = process->environment ? (char *const *)(uintptr_t)process->environment : environ;
    int e = describe(process, &files, &how);
    if (!e)
        e = posix_spawnp(ret, process->arguments[0], &files, &how, (char *const *)(uintptr_t)process->arguments,
                         environment);
    posix_spawnattr_destroy(&how);
    posix_spawn_file_actions_destroy(&files);
    return e;
}

void sc_child_kill(pid_t pid) {
    if (waitpid(pid, NULL, WNOHANG)) /* it has ended; if the host program has reaped it, the ID may be another's */
        return;
    kill(pid, SIGKILL);
    while (waitpid(pid, NULL, 0) < 0 && errno == EINTR) {
    }
}
