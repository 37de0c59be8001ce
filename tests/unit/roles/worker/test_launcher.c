/* The launcher with real processes: this program starts itself in several roles. Each test runs twice: with children of its own, and with
 * those of the service, which for root are another user's. */
#include "roles/worker/launcher.h"

#include "roles/worker/service.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>
#include <setjmp.h>
#include <cmocka.h>

#include "tests/support/process.h"
#include "tests/support/skip.h"
#include "tests/support/wait.h"

#define NOBODY 65534

/* ---- the children ------------------------------------------------------------------------------------------------------- */

/* A grandchild that did all to get away: a session of its own, no parent. Its pid goes to the file `daemon`. */
static void leave_daemon(void) {
    if (checked_fork()) {
        while (access("daemon", F_OK) != 0) usleep(1000);
        return;
    }
    setsid();
    if (checked_fork()) _exit(0);
    int fd = open("daemon.tmp", O_WRONLY | O_CREAT, 0640);
    dprintf(fd, "%d", getpid());
    close(fd);
    rename("daemon.tmp", "daemon");
    for (;;) pause();
}

static int child_main(const char *role) {
    char orders[64] = {0};
    if (!strcmp(role, "report")) {
        if (read(4, orders, sizeof orders - 1) < 0) return 9;
        printf("%s %s", orders, getenv("GREETING"));
        fprintf(stderr, "woe");
        return fcntl(5, F_GETFD) == -1 && errno == EBADF && getpgrp() == getpid() ? 7 : 8; /* no descriptor slips through */
    }
    if (!strcmp(role, "spy")) {
        int fd = open("../../secret", O_RDONLY);
        return fd < 0 && errno == EACCES && getuid() == NOBODY && getgid() == NOBODY && getgroups(0, NULL) == 0 ? 7 : 8;
    }
    signal(SIGTERM, SIG_IGN); /* before the file `daemon` tells the test to go on */
    leave_daemon();
    if (!strcmp(role, "obey")) { /* the lifeline is enough */
        struct pollfd p = {3, POLLIN, 0};
        poll(&p, 1, -1);
        return 0;
    }
    for (;;) pause();
}

/* ---- the test ------------------------------------------------------------------------------------------------------------ */

struct fix {
    struct sc_loop *loop;
    struct sc_launcher *l;
    char dir[64], mark[32];
    int running, ended, code, pid;
    char why[512];
    bool stop_when_running;
    char socket[80]; /* "": no service */
    pid_t systemd;
};

/* In systemd's place: starts a service for each connection. */
static _Noreturn void accept_all(int listener) {
    const struct sc_forker_for whom = {.uid = getuid() ? getuid() : NOBODY, .gid = getuid() ? getgid() : NOBODY};
    signal(SIGCHLD, SIG_IGN);
    for (;;) {
        int fd = accept(listener, NULL, NULL);
        if (checked_fork()) {
            close(fd);
            continue;
        }
        signal(SIGCHLD, SIG_DFL);
        close(listener);
        struct sc_error *e = sc_service_run(fd, getuid(), &whom);
        _exit(e != NULL);
    }
}

static int setup(void **state);
static int setup_service(void **state) {
    struct sockaddr_un a = {.sun_family = AF_UNIX};
    struct fix *f = calloc(1, sizeof *f);
    strcpy(f->dir, "/tmp/sc-launcher-XXXXXX");
    assert_non_null(mkdtemp(f->dir));
    snprintf(f->socket, sizeof f->socket, "%s/socket", f->dir);
    memcpy(a.sun_path, f->socket, sizeof f->socket);
    if (getuid() == 0) assert_int_equal(chown(f->dir, 0, NOBODY) | chmod(f->dir, 02770), 0); /* the worker and its executors share a group */
    int listener = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
    assert_int_equal(bind(listener, (const struct sockaddr *)&a, sizeof a) | listen(listener, 8), 0);
    if (!(f->systemd = checked_fork())) accept_all(listener);
    close(listener);
    *state = f;
    return setup(state);
}

static void on_running(void *arg, uint64_t child, int pid) {
    struct fix *f = arg;
    (void)child;
    f->running++;
    f->pid = pid;
    if (f->stop_when_running) sc_loop_stop(f->loop);
}
static void on_ended(void *arg, uint64_t child, int code, struct sc_error *why) {
    struct fix *f = arg;
    (void)child;
    f->ended++;
    f->code = code;
    if (why) sc_error_message(why, f->why, sizeof f->why);
    sc_error_free(why);
    sc_loop_stop(f->loop);
}

static void open_launcher(struct fix *f) {
    assert_null(sc_loop_new(&f->loop));
    assert_null(sc_launcher_new(f->loop, f->mark, f->socket[0] ? f->socket : NULL, &(struct sc_launcher_events){on_running, on_ended, f}, &f->l));
}
static void close_launcher(struct fix *f) {
    sc_launcher_free(f->l);
    sc_loop_free(f->loop);
}

static int setup(void **state) {
    struct fix *f = *state;
    if (!f) {
        *state = f = calloc(1, sizeof *f);
        strcpy(f->dir, "/tmp/sc-launcher-XXXXXX");
        assert_non_null(mkdtemp(f->dir));
    }
    umask(f->systemd ? 0007 : 0022);
    snprintf(f->mark, sizeof f->mark, "test-%d", getpid());
    open_launcher(f);
    return 0;
}

static int teardown(void **state) {
    struct fix *f = *state;
    char path[512];
    close_launcher(f);
    snprintf(path, sizeof path, "%s/app/1", f->dir);
    DIR *d = opendir(path);
    for (struct dirent *e; d && (e = readdir(d));)
        if (e->d_name[0] != '.') unlinkat(dirfd(d), e->d_name, 0);
    if (d) closedir(d);
    rmdir(path);
    snprintf(path, sizeof path, "%s/app", f->dir);
    rmdir(path);
    if (f->systemd) {
        checked_kill(f->systemd, SIGKILL);
        waitpid(f->systemd, NULL, 0);
        unlink(f->socket);
    }
    assert_int_equal(rmdir(f->dir), 0);
    free(f);
    return 0;
}

static void begin(struct fix *f, const char *program, const char *role) {
    char dir[128];
    snprintf(dir, sizeof dir, "%s/app/1", f->dir);
    const char *const argv[] = {program, "child", role, NULL}, *const env[] = {"GREETING=hello", NULL};
    assert_true(sc_launcher_start(f->l, &(struct sc_launch){.child = 1, .argv = argv, .env = env, .dir = dir, .start = "orders", .start_bytes = 6}));
}

static const char *content(struct fix *f, const char *name, char buf[128]) {
    char path[256];
    snprintf(path, sizeof path, "%s/app/1/%s", f->dir, name);
    int fd = open(path, O_RDONLY);
    ssize_t n = fd < 0 ? -1 : read(fd, buf, 127);
    assert_true(n >= 0);
    buf[n] = 0;
    close(fd);
    return buf;
}

static int daemon_pid(struct fix *f) {
    char buf[128];
    return atoi(content(f, "daemon", buf));
}

static void a_child_has_its_folder_orders_and_output(void **state) {
    struct fix *f = *state;
    char buf[128];
    begin(f, "/proc/self/exe", "report");
    sc_loop_run(f->loop);
    assert_int_equal(f->running, 1);
    assert_int_equal(f->code, 7);
    assert_string_equal(content(f, "stdout", buf), "orders hello");
    for (const char *const *name = (const char *const[]){".", "stdout", "stderr", NULL}; *name; name++) {
        struct stat status;
        assert_int_equal(stat(SC_F("%s/app/1/%s", f->dir, *name), &status), 0);
        assert_int_equal(status.st_mode & S_IRWXO, 0);
    }
    assert_string_equal(content(f, "stderr", buf), "woe");
}

static void a_missing_program_is_an_error(void **state) {
    struct fix *f = *state;
    begin(f, "/nowhere/sparkc", "report");
    sc_loop_run(f->loop);
    assert_int_equal(f->running, 0);
    assert_non_null(strstr(f->why, "/nowhere/sparkc: No such file"));
}

/* Asked to end once it has left its daemon. */
static void end_when_ready(struct fix *f, const char *role, sc_ms grace_ms) {
    char path[128];
    snprintf(path, sizeof path, "%s/app/1/daemon", f->dir);
    f->stop_when_running = true;
    begin(f, "/proc/self/exe", role);
    sc_loop_run(f->loop);
    WAIT_UNTIL(access(path, F_OK) == 0);
    sc_launcher_end(f->l, 1, grace_ms);
    sc_loop_run(f->loop);
    assert_int_equal(kill(daemon_pid(f), 0), -1);
    if (!f->systemd) assert_int_equal(waitpid(-1, NULL, WNOHANG), -1); /* no remains; a service's are not ours */
}

static void the_end_of_the_lifeline_stops_a_child_and_its_daemons(void **state) {
    struct fix *f = *state;
    end_when_ready(f, "obey", WAIT_MS);
    assert_int_equal(f->code, 0);
}

static void a_deaf_child_is_killed_with_all_it_started(void **state) {
    struct fix *f = *state;
    end_when_ready(f, "deaf", 500);
    assert_int_equal(f->code, -SIGKILL);
}

static void freeing_the_launcher_leaves_nothing_running(void **state) {
    struct fix *f = *state;
    f->stop_when_running = true;
    begin(f, "/proc/self/exe", "deaf");
    sc_loop_run(f->loop);
    assert_int_equal(kill(f->pid, 0), 0);
    close_launcher(f);
    assert_int_equal(kill(f->pid, 0), -1);
    open_launcher(f);
}

static void children_do_not_outlive_a_killed_worker(void **state) {
    struct fix *f = *state;
    close_launcher(f);
    int ready[2];
    assert_int_equal(pipe(ready), 0);
    pid_t worker = checked_fork();
    if (!worker) {
        open_launcher(f);
        f->stop_when_running = true;
        begin(f, "/proc/self/exe", "deaf");
        sc_loop_run(f->loop);
        char path[128];
        snprintf(path, sizeof path, "%s/app/1/daemon", f->dir);
        while (access(path, F_OK) != 0) usleep(1000);
        (void)!write(ready[1], &f->pid, sizeof f->pid);
        for (;;) pause();
    }
    int pid;
    assert_int_equal(read(ready[0], &pid, sizeof pid), sizeof pid);
    int daemon = daemon_pid(f);
    checked_kill(worker, SIGKILL);
    waitpid(worker, NULL, 0);
    WAIT_UNTIL((waitpid(pid, NULL, WNOHANG), kill(pid, 0) != 0));
    assert_int_equal(kill(pid, 0), -1);
    open_launcher(f); /* the next worker sweeps up what the kernel could not know of */
    assert_int_equal(kill(daemon, 0), -1);
    close(ready[0]);
    close(ready[1]);
}

static void executors_cannot_read_what_is_the_workers(void **state) {
    struct fix *f = *state;
    char path[128];
    SKIP_IF(getuid(), "only root can become another user");
    snprintf(path, sizeof path, "%s/secret", f->dir);
    close(open(path, O_WRONLY | O_CREAT, 0600));
    begin(f, "/proc/self/exe", "spy");
    sc_loop_run(f->loop);
    assert_int_equal(unlink(path), 0);
    assert_int_equal(f->code, 7);
}

static void a_new_service_takes_the_place_of_a_lost_one(void **state) {
    struct fix *f = *state;
    f->stop_when_running = true;
    begin(f, "/proc/self/exe", "deaf");
    sc_loop_run(f->loop);
    int service = parent_of(f->pid);
    assert_int_equal(parent_of(service), f->systemd);
    assert_int_equal(checked_kill(service, SIGKILL), 0); /* and with it, by the kernel, its children */
    f->stop_when_running = false;
    sc_loop_run(f->loop);
    assert_int_equal(f->code, -SIGKILL);
    begin(f, "/proc/self/exe", "report");
    sc_loop_run(f->loop);
    assert_int_equal(f->code, 7);
}

int main(int argc, char **argv) {
    if (argc == 3) return child_main(argv[2]);
#define T(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        T(a_child_has_its_folder_orders_and_output),
        T(a_missing_program_is_an_error),
        T(the_end_of_the_lifeline_stops_a_child_and_its_daemons),
        T(a_deaf_child_is_killed_with_all_it_started),
        T(freeing_the_launcher_leaves_nothing_running),
        T(children_do_not_outlive_a_killed_worker),
#undef T
#define T(name) cmocka_unit_test_setup_teardown(name, setup_service, teardown)
        T(a_child_has_its_folder_orders_and_output),
        T(a_missing_program_is_an_error),
        T(the_end_of_the_lifeline_stops_a_child_and_its_daemons),
        T(a_deaf_child_is_killed_with_all_it_started),
        T(freeing_the_launcher_leaves_nothing_running),
        T(children_do_not_outlive_a_killed_worker),
        T(executors_cannot_read_what_is_the_workers),
        T(a_new_service_takes_the_place_of_a_lost_one),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
