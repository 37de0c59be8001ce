/* Waiting on the sockets of socket.h, for a thread that is not a loop's. Deadlines are of the system's clock, and
 * `cancel` may be NULL. An int is 0 or an errno; the end of the stream is ECONNRESET. */
#ifndef SC_LOOP_BLOCKING_H
#define SC_LOOP_BLOCKING_H

#include "socket.h"

/* Tries each address for up to `each_ms`. *ret_fd is -1 after a failure. */
int sc_connect_any(const struct sc_addresses *addresses, int64_t each_ms, sc_ms deadline,
                   const struct sc_cancel *cancel, int *ret_fd);
int sc_send_all(int fd, const void *bytes, size_t n, sc_ms deadline, const struct sc_cancel *cancel);
/* Receives between one and *n bytes, and sets *n. */
int sc_receive_some(int fd, void *bytes, size_t *n, sc_ms deadline, const struct sc_cancel *cancel);
int sc_receive_all(int fd, void *bytes, size_t n, sc_ms deadline, const struct sc_cancel *cancel);

/* False if it was cancelled. */
bool sc_sleep(sc_ms duration_ms, const struct sc_cancel *cancel);

#endif
