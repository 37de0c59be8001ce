/* TCP sockets as every part of net/ makes them: non-blocking, closed on exec, without Nagle's delay. Any thread. */
#ifndef SC_NET_LOOP_SOCKET_H
#define SC_NET_LOOP_SOCKET_H

#include <sys/socket.h>

#include "base/cancel.h"

struct sc_address {
    struct sockaddr_storage addr;
    socklen_t n;
};

#define SC_ADDRESSES_MAX 8u
struct sc_addresses {
    struct sc_address v[SC_ADDRESSES_MAX];
    size_t n;
};

/* "host:port", brackets around IPv6, cut when it is longer. */
#define SC_PEER_CHARS 300u
const char *sc_peer_name(char buf[SC_PEER_CHARS], const char *host, uint16_t port);
const char *sc_address_name(char buf[SC_PEER_CHARS], const struct sc_address *a);
bool sc_address_is_loopback(const struct sc_address *a);

bool sc_address_is_wildcard(const struct sc_address *a);
/* Whether two addresses of one family are equal, apart from their ports. */
bool sc_address_same_host(const struct sc_address *a, const struct sc_address *b);

/* The local address from which `to` is reached, according to the routing table; nothing is sent. False: no route. */
#define SC_HOST_CHARS 64u
bool sc_route_source(const struct sc_address *to, char ret[SC_HOST_CHARS]);

/* The addresses of a host. May ask name servers, so never on a loop's thread, unless `numeric_only`: then a name gives no
 * address and no error. */
struct sc_error *sc_resolve(const char *host, uint16_t port, bool numeric_only, struct sc_addresses *ret);

/* A listening socket. host NULL: 127.0.0.1; port 0: any free one. `option` is what the user can choose another port with. */
struct sc_error *sc_listen(const char *host, uint16_t port, const char *option, int *ret_fd, uint16_t *ret_port);

/* Holds a free port at a numeric address for somebody who will listen there with SO_REUSEADDR; close it then. */
struct sc_error *sc_reserve(const char *host, int *ret_fd, uint16_t *ret_port);

/* The same for a socket that listens already. Closed when there is an error. */
struct sc_error *sc_listening(int fd, uint16_t *ret_port);

/* Accepts without waiting; -1 with errno when there is none. */
int sc_accept(int listener, struct sc_address *ret);

/* Begins to connect; writable means finished, sc_connect_result tells how. -1 with errno when it cannot begin. */
int sc_connect_begin(const struct sc_address *a);
int sc_connect_result(int fd); /* 0, or an errno */

/* Waits until fd is readable (POLLIN) or writable (POLLOUT), the deadline passes or the work is cancelled; 0: it is ready.
 * ETIMEDOUT and ECANCELED tell the others apart. Looks at the token at least every 20 ms. */
int sc_wait_fd(int fd, short events, const struct sc_clock *clock, sc_ms deadline, const struct sc_cancel *cancel);

#endif
