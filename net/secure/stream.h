/* A TCP connection under TLS (tls.h) on a loop: what RPC links and block servers stand on.
 *
 * All on the loop's thread. Callbacks may call anything here, also sc_stream_free. `ended` comes exactly once and last, unless
 * sc_stream_free was called; the stream is gone when it returns. When the loop is freed, what is left ends with CANCELLED. */
#ifndef SC_NET_SECURE_STREAM_H
#define SC_NET_SECURE_STREAM_H

#include "net/loop/loop.h"
#include "net/secure/tls.h"

struct sc_stream;

struct sc_stream_events {
    void (*ready)(void *arg); /* the peer has proved that it knows our key */
    void (*received)(void *arg, const unsigned char *p, size_t n);
    /* Less than 64 KiB wait to be sent: the place to write more, a few hundred KiB at most. Called again when that is gone, until it
     * writes nothing; then after sc_stream_wake. */
    void (*produce)(void *arg);
    void (*ended)(void *arg, struct sc_error *why); /* NULL: in order. Owned by the callee */
};

/* Takes fd and tls, also when it fails. `ready` must come within handshake_ms. */
struct sc_error *sc_stream_new(struct sc_loop *l, int fd, struct sc_tls *tls, const char *peer, sc_ms handshake_ms,
                               const struct sc_stream_events *events, void *arg, struct sc_stream **ret);
/* At once and without a word to the peer, which learns of a lost connection. NULL is fine. */
void sc_stream_free(struct sc_stream *s);

void sc_stream_write(struct sc_stream *s, const void *p, size_t n); /* after `ready` */
void sc_stream_wake(struct sc_stream *s); /* `produce` has something again: it is called before the loop next waits */
/* Sends what waits and what `produce` still gives, says farewell and waits for the peer's, all within a second, then `ended(why)`.
 * Nothing is received any more. The first call counts; takes `why`. */
void sc_stream_finish(struct sc_stream *s, struct sc_error *why);
/* As sc_stream_finish, but what the socket does not take at once is lost, and `ended` is not called: the stream is gone. */
void sc_stream_leave(struct sc_stream *s);
void sc_stream_pause(struct sc_stream *s, bool paused); /* stops reading; at most 64 KiB more are received */

const char *sc_stream_key_id(const struct sc_stream *s); /* which key the peer has proved to know */
sc_ms sc_stream_heard_ms(const struct sc_stream *s); /* when the last byte came */

#endif
