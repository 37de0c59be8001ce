/* An executor process against a driver that is already ending when the executor connects. */
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "net/rpc/rpc.h"
#include "roles/common/proto/start.h"
#include "roles/executor/run.h"
#include "tests/support/process.h"

enum { DEADLINE_S = 60 };

static unsigned char key[SC_KEY_BYTES];

static void on_message(struct sc_link *l SC_UNUSED, uint32_t type SC_UNUSED, const void *msg SC_UNUSED,
                       size_t n SC_UNUSED) {
}

static void on_closed(struct sc_link *l, struct sc_error *why) {
    sc_error_free(why);
    sc_loop_stop(l->user);
}

static void close_link(void *l) {
    ((struct sc_link *)l)->close(l);
}

static const struct sc_link_events *on_opened(void *loop, struct sc_link *l,
                                              const struct sc_rpc_hello *peer SC_UNUSED) {
    static const struct sc_link_events events = {on_message, on_closed};
    l->user = loop;
    assert_true(sc_loop_post(loop, close_link, l));
    return &events;
}

static int write_orders(uint16_t port) {
    Sc__Address driver = SC__ADDRESS__INIT;
    Sc__Resources resources = SC__RESOURCES__INIT;
    Sc__LaunchExecutor launch = SC__LAUNCH_EXECUTOR__INIT;
    Sc__ExecutorStart start = SC__EXECUTOR_START__INIT;
    uint8_t bytes[256];
    int fd;
    driver.host = "127.0.0.1";
    driver.port = port;
    resources.memory = 512 << 20;
    launch.app_id = "app";
    launch.app_key = (ProtobufCBinaryData){sizeof key, key};
    launch.driver = start.blocks = &driver;
    launch.resources = &resources;
    start.launch = &launch;
    assert_null(sc_start_write(bytes, sc__executor_start__pack(&start, bytes), &fd));
    return fd;
}

static pid_t start_executor(int lifeline, int orders) {
    const pid_t pid = checked_fork();
    if (pid)
        return pid;
    const int above = SC_START_TABLE_FD + 1;
    orders = fcntl(orders, F_DUPFD, above);
    dup2(lifeline, SC_START_LIFELINE_FD);
    dup2(orders, SC_START_MESSAGE_FD);
    close(SC_START_PAGE_FD);
    close(SC_START_TABLE_FD);
    execl("/proc/self/exe", "test_run", "executor", (char *)NULL);
    _exit(127);
}

static void a_link_that_closes_with_its_hello_is_no_error(void **state SC_UNUSED) {
    struct sc_rpc_options o = {.hello = {.role = "driver", .version = SC_PROTOCOL_VERSION}};
    struct sc_keyring *keys;
    struct sc_rpc_server *server;
    uint16_t port;
    int lifeline[2], status;
    assert_null(sc_keyring_of(key, &keys));
    assert_null(sc_loop_new(&o.loop));
    o.keys = keys;
    assert_null(sc_rpc_listen(&o, "127.0.0.1", 0, on_opened, o.loop, &server, &port));
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, lifeline), 0);
    const pid_t executor = start_executor(lifeline[0], write_orders(port));
    sc_loop_run(o.loop);
    assert_int_equal(waitpid(executor, &status, 0), executor);
    assert_int_equal(status, 0);
    sc_rpc_server_free(server);
    sc_loop_free(o.loop);
    sc_keyring_unref(keys);
}

int main(int argc, char **argv SC_UNUSED) {
    alarm(DEADLINE_S);
    if (argc > 1)
        return sc_executor_run() != NULL;
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_link_that_closes_with_its_hello_is_no_error)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
