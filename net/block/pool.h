/* The connections of one block client. It keeps one to every peer, so that a shuffle among many machines makes no
 * handshake twice, and a few more where fetches overlap. Thread-safe. */
#ifndef SC_NET_BLOCK_POOL_H
#define SC_NET_BLOCK_POOL_H

#include "base/cancel.h"
#include "net/secure/tls.h"

struct sc_block_link {
    int fd; /* -1: there is no connection */
    struct sc_tls *tls;
    uint32_t retransmits; /* that have been counted */
};
void sc_block_link_close(struct sc_block_link *link);

struct sc_block_pool;
/* `capacity`: connections to all peers together; 0: a quarter of the descriptors that the process may have. */
struct sc_error *sc_block_pool_new(unsigned capacity, const struct sc_clock *clock, struct sc_block_pool **ret);
void sc_block_pool_free(struct sc_block_pool *pool); /* when nothing is taken; NULL is fine */

/* An idle connection to the peer of this name, or the right to open one, for which the fd is -1. Unless it fails or
 * *ret_is_late, either must be returned. */
struct sc_error *sc_block_pool_take(struct sc_block_pool *pool, const char *name, const struct sc_cancel *cancel,
                                    sc_ms deadline, struct sc_block_link *ret, bool *ret_is_late);
void sc_block_pool_return(struct sc_block_pool *pool, const char *name, struct sc_block_link link);

/* How many descriptors the process may have. */
unsigned sc_block_descriptor_limit(void);

#endif
