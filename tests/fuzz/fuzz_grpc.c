/* The bytes of a client's connection to the gRPC server, whose handler echoes. The first byte chooses the size of the
 * pieces in which the rest is sent. */
#include <poll.h>
#include <unistd.h>

#include "net/grpc/server.h"
#include "net/loop/socket.h"
#include "tests/support/wait.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static struct sc_grpc_server *server;

static void echo(void *arg, struct sc_grpc_call *call) {
    (void)arg;
    struct sc_str message;
    struct sc_error *e = NULL;
    while (!e && !(e = sc_grpc_read(call, &message)) && message.p)
        e = sc_grpc_write(call, &message, 1);
    sc_error_free(e);
    sc_grpc_set_status(call, SC_GRPC_INTERNAL, sc_grpc_method(call), sc_str_c(sc_grpc_method(call)));
}

static void stop(void) {
    sc_grpc_stop(server);
}

static int open_connection(void) {
    const struct sc_grpc_options options = {
        .host = "127.0.0.1",
        .token = "secret",
        .message_max_bytes = 1 << 16,
        .buffered_max_bytes = 1 << 18,
        .handlers_max = 4,
        .handle = echo,
    };
    struct sc_addresses address;
    if (!server && (sc_grpc_start(&options, &server) || atexit(stop)))
        abort();
    if (sc_resolve(options.host, sc_grpc_port(server), true, &address))
        abort();
    return sc_connect_begin(&address.v[0]);
}

/* A server that neither reads nor closes is a finding. */
static void converse(int fd, const uint8_t *p, size_t n, size_t piece) {
    for (;;) {
        char ignored[4096];
        struct pollfd ready = {.fd = fd, .events = (short)(POLLIN | (n ? POLLOUT : 0))};
        if (!n)
            shutdown(fd, SHUT_WR);
        if (poll(&ready, 1, WAIT_MS) == 0)
            abort();
        if ((ready.revents & ~POLLOUT) && recv(fd, ignored, sizeof ignored, 0) <= 0)
            return;
        ssize_t sent = ready.revents & POLLOUT ? send(fd, p, SC_MIN(n, piece), MSG_NOSIGNAL) : 0;
        if (sent < 0)
            return;
        p += sent;
        n -= (size_t)sent;
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    int fd = size > 1 ? open_connection() : -1;
    if (fd < 0)
        return 0;
    converse(fd, data + 1, size - 1, 1 + (size_t)data[0] * 16);
    const struct linger no_time_wait = {.l_onoff = 1}; /* or the machine would run out of ports */
    setsockopt(fd, SOL_SOCKET, SO_LINGER, &no_time_wait, sizeof no_time_wait);
    close(fd);
    return 0;
}
