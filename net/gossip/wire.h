/* `sparkc wire`: the process that carries sealed frames between members. It alone uses nanomsg, which aborts on some errors, spins when
 * descriptors run out and allows 512 sockets a process; so nothing is lost with it. It has no key and keeps nothing that matters, ends
 * with its parent, and is started anew when it dies (carrier.h is the parent's side).
 *
 * Between the two is a SOCK_SEQPACKET pair. Each message is a struct sc_wire_head and what follows it; both ends are the same
 * program on the same machine. */
#ifndef SC_GOSSIP_WIRE_H
#define SC_GOSSIP_WIRE_H

#include "base/error.h"
#include "net/gossip/message.h"

#define SC_WIRE_FRAME_MAX 8192u
#define SC_WIRE_FD 3 /* the child's end of the pair */

enum sc_wire_what {
    SC_WIRE_FRAME,  /* to the child: for `address`; from it: one has come */
    SC_WIRE_READY,  /* from the child, once: it listens at address.port. A text says why it has no seccomp filter */
    SC_WIRE_FAILED, /* from the child, instead: a text says why it cannot */
    SC_WIRE_LOST    /* from the child: frames that it has dropped since it told last */
};

struct sc_wire_head {
    uint32_t what;
    struct sc_gossip_address address;
    uint32_t overflowed, expired; /* LOST: more than 8 waited for a peer; a peer did not take them within 500 ms */
};

/* Listens at a numeric address and carries frames until the parent's end closes. port 0: any free one; near: the next free one when it
 * is taken. */
struct sc_error *sc_wire_run(int parent, const char *host, uint16_t port, bool near);

/* jail.c: from now on this process can talk to sockets that it has or opens, and do little else: no files, no programs. Returns
 * NULL, or why the filter could not be installed. */
const char *sc_wire_jail(void);

#endif
