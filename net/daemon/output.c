#include "output.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/wait.h>
#include <unistd.h>

#include "child.h"
#include "net/loop/blocking.h"
#include "net/loop/socket.h"

#define EXIT_POLL_MS 1

/* 0 or an errno, like the next one. */
static int read_output(int fd, sc_ms deadline, const struct sc_cancel *cancel, struct sc_buf *output) {
    for (;;) {
        char piece[4096];
        int failure = sc_wait_fd(fd, POLLIN, sc_system_clock(), deadline, cancel);
        if (failure)
            return failure;
        ssize_t n = read(fd, piece, sizeof piece);
        if (!n || (n < 0 && errno != EINTR))
            return n ? errno : 0;
        sc_put_bytes(output, piece, n > 0 ? (size_t)n : 0);
        if (output->failed)
            return EFBIG;
    }
}

static int await_exit(pid_t pid, sc_ms deadline, const struct sc_cancel *cancel, int *ret_status) {
    while (!waitpid(pid, ret_status, WNOHANG)) {
        if (sc_now(sc_system_clock()) > deadline)
            return ETIMEDOUT;
        if (!sc_sleep(EXIT_POLL_MS, cancel))
            return ECANCELED;
    }
    return 0;
}

struct sc_command_end sc_command_run(const struct sc_command *command, struct sc_buf *output) {
    const sc_ms deadline = sc_now(sc_system_clock()) + command->timeout_ms;
    int ends[2];
    pid_t pid = 0;
    if (pipe2(ends, O_CLOEXEC))
        return (struct sc_command_end){.failure = errno};
    const struct sc_child child = {
        command->arguments, command->environment,
        SC_CHILD_MAP(SC_CHILD_NULL, ends[1], command->keeps_errors ? ends[1] : SC_CHILD_INHERITED)};
    struct sc_command_end end = {.failure = sc_child_spawn(&child, &pid)};
    close(ends[1]);
    end.has_started = !end.failure;
    if (!end.failure)
        end.failure = read_output(ends[0], deadline, command->cancel, output);
    if (!end.failure)
        end.failure = await_exit(pid, deadline, command->cancel, &end.status);
    if (end.has_started && end.failure)
        sc_child_kill(pid);
    close(ends[0]);
    return end;
}
