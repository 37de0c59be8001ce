/* What a child inherits, with and without a fork. */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdint.h>
#include <sys/prctl.h>
#include <sys/wait.h>

#include "net/daemon/child.h"
#include "tests/support/process.h"
#include "tests/support/skip.h"
#include "tests/support/wait.h"

#include <setjmp.h>
#include <cmocka.h>

#define WORDS(...) ((const char *const[]){__VA_ARGS__, NULL})
#define BIT(number) (1ULL << ((number)-1))
#define BOTH_WAYS(test)                                 \
    {#test " by spawn", test}, {                        \
#test " by fork", test, .initial_state = &forks \
    }

static int forks;

static void count_fork(void) {
    forks++;
}

static int status_of(pid_t pid) {
    int status = -1;
    WAIT_UNTIL(waitpid(pid, &status, WNOHANG));
    return WIFEXITED(status) ? WEXITSTATUS(status) : -WTERMSIG(status);
}

/* Closes the pipe. The text lasts until the next call. */
static const char *drain(const int ends[2]) {
    static char text[8192];
    size_t at = 0;
    close(ends[1]);
    for (ssize_t n = 1; n; at += (size_t)n) {
        assert_int_equal(poll(&(struct pollfd){ends[0], POLLIN}, 1, WAIT_MS), 1);
        n = read(ends[0], text + at, sizeof text - 1 - at);
        assert_true(n >= 0);
    }
    close(ends[0]);
    text[at] = 0;
    return text;
}

/* Puts a pipe in the place of its standard output. */
static const char *output_of(void **state, struct sc_child child) {
    const int forks_before = forks;
    int ends[2];
    pid_t pid;
    assert_int_equal(pipe2(ends, O_CLOEXEC), 0);
    if (!child.descriptors.n)
        child.descriptors = SC_CHILD_MAP(SC_CHILD_NULL, SC_CHILD_NULL);
    child.descriptors.from[STDOUT_FILENO] = ends[1];
    child.parent_death_signal = *state ? SIGKILL : 0;
    assert_int_equal(sc_child_spawn(&child, &pid), 0);
    assert_int_equal(forks - forks_before, *state != NULL);
    const char *text = drain(ends);
    assert_int_equal(status_of(pid), 0);
    return text;
}

static unsigned long long field(const char *status, const char *name, int base) {
    const char *at = strstr(status, name);
    assert_non_null(at);
    return at ? strtoull(at + strlen(name), NULL, base) : 0;
}

static void environment(void **state) {
    assert_string_equal(output_of(state, (struct sc_child){WORDS("env"), WORDS("A=1")}), "A=1\n");
    setenv("INHERITED", "2", 1);
    assert_string_equal(output_of(state, (struct sc_child){WORDS("printenv", "INHERITED")}), "2\n");
}

static void overlapping_descriptors(void **state) {
    const char *const paths[] = {"/dev/zero", "/dev/full", "/dev/urandom"};
    for (int i = 0; i < 3; i++)
        assert_int_equal(open(paths[i], O_RDONLY | O_CLOEXEC), 3 + i);
    const struct sc_child child = {WORDS("sh", "-c", "cd /proc/self/fd; test ! -e 0 && readlink 2 3 4 5 6"),
                                   .descriptors =
                                       SC_CHILD_MAP(SC_CHILD_CLOSED, SC_CHILD_NULL, SC_CHILD_NULL, 4, 3, 5, 3)};
    assert_string_equal(output_of(state, child), "/dev/null\n/dev/full\n/dev/zero\n/dev/urandom\n/dev/zero\n");
    for (int fd = 3; fd < 20; fd++) /* ours stay open, and no copy does */
        assert_int_equal(close(fd), fd < 6 ? 0 : -1);
}

static void other_descriptors(void **state) {
    struct sc_child child = {WORDS("sh", "-c", "for i in 2 3 4; do test ! -e /proc/self/fd/$i || echo $i; done")};
    assert_int_equal(open("/dev/null", O_RDONLY), 3);
    assert_int_equal(open("/dev/null", O_RDONLY | O_CLOEXEC), 4);
    assert_string_equal(output_of(state, child), "2\n");
    child.keeps_other_descriptors = true;
    assert_string_equal(output_of(state, child), "2\n3\n");
    closefrom(3);
}

static void groups(void **state) {
    const char *const leads[] = {"0 0\n", [SC_CHILD_NEW_GROUP] = "1 0\n", [SC_CHILD_NEW_SESSION] = "1 1\n"};
    struct sc_child child = {WORDS("sh", "-c", "read p _ _ _ g s _ </proc/self/stat; echo $((p == g)) $((p == s))")};
    for (; child.group <= SC_CHILD_NEW_SESSION; child.group++)
        assert_string_equal(output_of(state, child), leads[child.group]);
}

static void signals(void **state) {
    const unsigned long long both = BIT(SIGHUP) | BIT(SIGPIPE);
    const unsigned long long ignored[] = {[SC_CHILD_KEEP_IGNORED] = BIT(SIGHUP), [SC_CHILD_KEEP_SIGNALS] = both};
    struct sc_child child = {WORDS("grep", "^Sig", "/proc/self/status")};
    sigset_t mask;
    sigemptyset(&mask);
    sigaddset(&mask, SIGUSR2);
    sigprocmask(SIG_SETMASK, &mask, NULL);
    (void)signal(SIGHUP, SIG_IGN);
    (void)signal(SIGPIPE, SIG_IGN);
    for (; child.signals <= SC_CHILD_KEEP_SIGNALS; child.signals++) {
        const char *status = output_of(state, child);
        assert_int_equal(field(status, "SigIgn:", 16) & both, ignored[child.signals]);
        assert_int_equal(field(status, "SigBlk:", 16), child.signals == SC_CHILD_KEEP_SIGNALS ? BIT(SIGUSR2) : 0);
    }
}

static void failures(void **state) {
    SKIP_UNDER_QEMU("turns vfork into fork, so posix_spawn cannot report errors");
    struct sc_child child = {WORDS("/dev/null/program")};
    pid_t pid = 0;
    int ends[2];
    (void)state;
    assert_int_equal(sc_child_spawn(&child, &pid), ENOTDIR);
    child.descriptors = SC_CHILD_MAP(-1);
    assert_int_equal(sc_child_spawn(&child, &pid), EBADF);
    child.descriptors.n = SC_CHILD_DESCRIPTORS_MAX + 1;
    assert_int_equal(sc_child_spawn(&child, &pid), EINVAL);
    assert_int_equal(pipe2(ends, O_CLOEXEC), 0);
    child.descriptors = SC_CHILD_MAP(SC_CHILD_INHERITED, SC_CHILD_INHERITED, ends[1]);
    child.parent_death_signal = SIGKILL;
    assert_int_equal(sc_child_spawn(&child, &pid), 0);
    assert_string_equal(drain(ends), "cannot run /dev/null/program: Not a directory\n");
    assert_int_equal(status_of(pid), 127);
}

/* Prints the ID of a child, and returns at once or when that runs its program. */
static int leave_orphan(void *waits) {
    const struct sc_child child = {WORDS("sleep", "600"), .descriptors = SC_CHILD_MAP(SC_CHILD_NULL, SC_CHILD_NULL),
                                   .keeps_other_descriptors = true, .parent_death_signal = SIGTERM};
    int ends[2];
    pid_t pid;
    if (pipe2(ends, O_CLOEXEC) || sc_child_spawn(&child, &pid))
        return 1;
    if (*(bool *)waits)
        drain(ends);
    dprintf(STDOUT_FILENO, "orphan %d", pid);
    return 7;
}

static void parent_death(void **state) {
    (void)state;
    SKIP_UNDER_QEMU("lacks PR_SET_CHILD_SUBREAPER");
    assert_int_equal(prctl(PR_SET_CHILD_SUBREAPER, 1), 0);
    for (int i = 0; i < 20; i++) {
        int ends[2];
        pid_t pid;
        assert_int_equal(pipe2(ends, O_CLOEXEC), 0);
        const struct sc_child parent = {.descriptors = SC_CHILD_MAP(SC_CHILD_NULL, ends[1])};
        assert_int_equal(sc_child_fork(&parent, leave_orphan, &(bool){i % 2}, &pid), 0);
        assert_int_equal(status_of(pid), 7);
        assert_int_equal(status_of((pid_t)field(drain(ends), "orphan", 10)), -SIGTERM);
    }
}

static void killing_reaps(void **state) {
    pid_t pid;
    (void)state;
    assert_int_equal(sc_child_spawn(&(struct sc_child){WORDS("sleep", "600")}, &pid), 0);
    sc_child_kill(pid);
    assert_int_equal(waitpid(pid, NULL, WNOHANG), -1);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        BOTH_WAYS(environment),
        BOTH_WAYS(overlapping_descriptors),
        BOTH_WAYS(other_descriptors),
        BOTH_WAYS(groups),
        BOTH_WAYS(signals),
        cmocka_unit_test(failures),
        cmocka_unit_test(parent_death),
        cmocka_unit_test(killing_reaps),
    };
    closefrom(3);
    pthread_atfork(count_fork, NULL, NULL);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
