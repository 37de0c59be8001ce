/* The listening sockets of a server for users' clients. Any thread that may block. */
#ifndef SC_LOOP_LISTENERS_H
#define SC_LOOP_LISTENERS_H

#include "socket.h"

#define SC_LISTENERS_MAX 2u

struct sc_listeners {
    int fds[SC_LISTENERS_MAX];
    size_t n;
    uint16_t port;
};

/* As sc_listen, but a host of NULL or "localhost" is both 127.0.0.1 and ::1. Close *ret even after an error. */
struct sc_error *sc_listeners_open(const char *host, uint16_t port, struct sc_listeners *ret);
void sc_listeners_close(struct sc_listeners *l); /* a zeroed one is fine */
/* Could other machines connect to a server on that host? */
struct sc_error *sc_host_is_exposed(const char *host, bool *ret);
/* A machine that vanishes sends no FIN: the kernel's probes find out within two minutes. */
void sc_enable_keepalive(int fd);

#endif
