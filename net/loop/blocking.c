#include "blocking.h"

#include <errno.h>
#include <poll.h>
#include <unistd.h>

#include "loop.h"
#include "metrics/account/wait.h"

int sc_connect_any(const struct sc_addresses *addresses, int64_t each_ms, sc_ms deadline,
                   const struct sc_cancel *cancel, int *ret_fd) {
    int code = EHOSTUNREACH;
    *ret_fd = -1;
    for (size_t i = 0; i < addresses->n && code; i++) {
        const sc_ms own_deadline = SC_MIN(deadline, sc_now(sc_system_clock()) + each_ms);
        const int fd = sc_connect_begin(&addresses->v[i]);
        code = fd < 0 ? errno : sc_wait_fd(fd, POLLOUT, sc_system_clock(), own_deadline, cancel);
        code = code ? code : sc_connect_result(fd);
        if (!code)
            *ret_fd = fd;
        else if (fd >= 0)
            close(fd);
    }
    return code;
}

/* After a transfer that returned -1. */
static int wait_to_retry(int fd, short events, sc_ms deadline, const struct sc_cancel *cancel) {
    return errno == EAGAIN || errno == EINTR ? sc_wait_fd(fd, events, sc_system_clock(), deadline, cancel) : errno;
}

int sc_send_all(int fd, const void *bytes, size_t n, sc_ms deadline, const struct sc_cancel *cancel) {
    int code = 0;
    for (size_t at = 0; at < n && !code;) {
        const ssize_t sent = send(fd, (const char *)bytes + at, n - at, MSG_NOSIGNAL);
        if (sent < 0) {
            code = wait_to_retry(fd, POLLOUT, deadline, cancel);
            continue;
        }
        sc_count_traffic((uint64_t)sent, 0);
        at += (size_t)sent;
    }
    return code;
}

int sc_receive_some(int fd, void *bytes, size_t *n, sc_ms deadline, const struct sc_cancel *cancel) {
    ssize_t received;
    while ((received = recv(fd, bytes, *n, 0)) < 0) {
        const int code = wait_to_retry(fd, POLLIN, deadline, cancel);
        if (code)
            return code;
    }
    sc_count_traffic(0, (uint64_t)received);
    *n = (size_t)received;
    return received ? 0 : ECONNRESET;
}

int sc_receive_all(int fd, void *bytes, size_t n, sc_ms deadline, const struct sc_cancel *cancel) {
    int code = 0;
    for (size_t at = 0, some; at < n && !code; at += some) {
        some = n - at;
        code = sc_receive_some(fd, (char *)bytes + at, &some, deadline, cancel);
    }
    return code;
}

bool sc_sleep(sc_ms duration_ms, const struct sc_cancel *cancel) {
    (void)sc_wait_fd(-1, POLLIN, sc_system_clock(), sc_now(sc_system_clock()) + duration_ms, cancel);
    return !sc_cancelled(cancel);
}
