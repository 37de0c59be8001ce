/* Who is at the other end of a TCP connection within this machine. Any thread. */
#ifndef SC_NET_LOOP_PEER_H
#define SC_NET_LOOP_PEER_H

#include "net/loop/socket.h"

/* `peer` and `own` are the two ends of an accepted connection. */
bool sc_peer_is_local(const struct sc_address *peer, const struct sc_address *own);
/* The owner of the peer's socket, according to the kernel. False: the peer is on another machine or has closed it. */
bool sc_peer_uid(const struct sc_address *peer, const struct sc_address *own, unsigned *ret_uid);
/* Is the peer of an accepted connection a process of our uid on this machine? */
bool sc_peer_is_own_user(int fd, const struct sc_address *peer);

#endif
