#include "listeners.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <unistd.h>

#define PORT_ATTEMPTS 16

static struct sc_error *add_listener(struct sc_listeners *l, const char *host, uint16_t port) {
    SC_TRY(sc_listen(host, port, "--port", &l->fds[l->n], &l->port));
    l->n++;
    return NULL;
}

void sc_listeners_close(struct sc_listeners *l) {
    while (l->n)
        close(l->fds[--l->n]);
}

static bool is_port_taken(const struct sc_error *e) {
    const char *reason = sc_error_param(e, SC_STR("reason"));
    return reason && !strcmp(reason, strerror(EADDRINUSE));
}

/* Clients resolve localhost to ::1 as well as 127.0.0.1. If another process had the port on one of them, it would
 * receive their calls and tokens. */
static struct sc_error *listen_on_loopback(struct sc_listeners *l, uint16_t port) {
    for (int attempt = 1;; attempt++) {
        SC_TRY(add_listener(l, "127.0.0.1", port));
        struct sc_error *e = add_listener(l, "::1", l->port);
        if (!e)
            return NULL;
        bool taken = is_port_taken(e);
        if (e->cls == SC_E_OUT_OF_MEMORY || (taken && (port || attempt == PORT_ATTEMPTS)))
            return e;
        sc_error_free(e);
        if (!taken) /* the machine has no IPv6 */
            return NULL;
        sc_listeners_close(l);
    }
}

static bool is_localhost(const char *host) {
    return !host || !strcmp(host, "localhost");
}

struct sc_error *sc_listeners_open(const char *host, uint16_t port, struct sc_listeners *ret) {
    *ret = (struct sc_listeners){0};
    return is_localhost(host) ? listen_on_loopback(ret, port) : add_listener(ret, host, port);
}

struct sc_error *sc_host_is_exposed(const char *host, bool *ret) {
    struct sc_addresses all = {0};
    *ret = false;
    if (!is_localhost(host))
        SC_TRY(sc_resolve(host, 0, false, &all));
    for (size_t i = 0; i < all.n; i++)
        *ret |= !sc_address_is_loopback(&all.v[i]);
    return NULL;
}

void sc_enable_keepalive(int fd) {
    const int on = 1, idle_s = 60, interval_s = 10, probes = 6;
    (void)setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof on);
    (void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &idle_s, sizeof idle_s);
    (void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPINTVL, &interval_s, sizeof interval_s);
    (void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPCNT, &probes, sizeof probes);
}
