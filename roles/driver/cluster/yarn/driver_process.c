#include "driver_process.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "container.h"
#include "diagnostics.h"
#include "net/daemon/child.h"

#define TAIL_BYTES 2048

static struct sc_error *start(struct sc_arena *a, const Sc__Yarn__Orders *orders, uint16_t master_port, pid_t *ret) {
    char binary[PATH_MAX];
    const char *directories = NULL;
    char **environment;
    SC_TRY(sc_yarn_local_directories(a, &directories));
    SC_TRY(sc_yarn_environment(a, orders->driver_environment, orders->n_driver_environment,
                               orders->n_driver_environment, &environment));
    const char *const argv[] = {binary,
                                "driver",
                                "--conf",
                                SC_F(SC_YARN_MASTER_PORT_KEY "=%u", master_port),
                                "--conf",
                                sc_arena_printf(a, "spark.local.dir=%s", directories),
                                SC_YARN_BUNDLE_NAME,
                                NULL};
    SC_TRY_ALLOC(argv[5]);
    const struct sc_child driver = {argv, (const char *const *)environment, .keeps_other_descriptors = true,
                                    .signals = SC_CHILD_KEEP_IGNORED, .parent_death_signal = SIGKILL};
    const int failure = realpath("/proc/self/exe", binary) ? sc_child_spawn(&driver, ret) : errno;
    return failure ? SC_ERR(IO, {"action", "run"}, {"path", "sparkc driver"}, {"reason", strerror(failure)}) : NULL;
}

struct sc_error *sc_yarn_driver_start(const Sc__Yarn__Orders *orders, uint16_t master_port, pid_t *ret) {
    struct sc_arena a = {0};
    struct sc_error *e = start(&a, orders, master_port, ret);
    sc_arena_free(&a);
    return e;
}

/* Whole lines, unless the last one is longer. */
static struct sc_str read_log_tail(char buf[TAIL_BYTES]) {
    struct stat status;
    int fd = open("/proc/self/fd/2", O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    bool is_file = fd >= 0 && fstat(fd, &status) == 0 && S_ISREG(status.st_mode);
    ssize_t n = is_file ? pread(fd, buf, TAIL_BYTES, SC_MAX(status.st_size - TAIL_BYTES, (off_t)0)) : 0;
    if (fd >= 0)
        close(fd);
    struct sc_str tail = sc_str_trim((struct sc_str){buf, n > 0 ? (size_t)n : 0});
    const char *newline = n == TAIL_BYTES ? memchr(tail.p, '\n', tail.n) : NULL;
    return newline ? sc_str_sub(tail, (size_t)(newline - tail.p) + 1, tail.n) : tail;
}

int sc_yarn_driver_outcome(int wait_status, char ret_diagnostics[SC_YARN_DIAGNOSTICS_CHARS]) {
    char buf[TAIL_BYTES];
    int code = WIFSIGNALED(wait_status) ? 128 + WTERMSIG(wait_status) : WEXITSTATUS(wait_status);
    *ret_diagnostics = 0;
    if (!code)
        return 0;
    struct sc_str tail = read_log_tail(buf);
    (void)snprintf(ret_diagnostics, SC_YARN_DIAGNOSTICS_CHARS, SC_YARN_DRIVER_EXITED "%d%s.%s" SC_STR_FMT, code,
                   WIFSIGNALED(wait_status) ? SC_F(" (signal %d)", WTERMSIG(wait_status)) : "",
                   tail.n ? " Its log ends:\n" : "", SC_STR_ARG(tail));
    return code;
}
