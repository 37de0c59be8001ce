/* TLS 1.3 with a pre-shared key, over memory: bytes from the peer go in, bytes for it come out, and who moves them is the
 * caller's affair (a loop, a block thread, a test).
 *
 * The PSK is derived from a cluster or application key; its identity on the wire is sc_key_id's. Always with an ephemeral key
 * exchange (psk_dhe_ke), never certificates (but see sc_tls_accept), resumption or early data. A client shows its first key, a server takes any that it
 * finds: to rotate, add the new key at the end of every key file, then move it to the front, then drop the old one.
 *
 * A connection belongs to one thread at a time. */
#ifndef SC_NET_SECURE_TLS_H
#define SC_NET_SECURE_TLS_H

#include "net/secure/keys.h"

struct sc_tls;

/* `peer` names the other side in errors. The ring, and what `find` needs, must last until the handshake is done. */
struct sc_error *sc_tls_client(const struct sc_keyring *keys, const char *peer, struct sc_tls **ret);
/* Keys are looked for in the ring, then by `find` (either may be NULL). */
struct sc_error *sc_tls_server(const struct sc_keyring *keys, sc_key_find find, void *find_arg, const char *peer, struct sc_tls **ret);

/* For clients outside the cluster: a server that proves itself with a certificate and offers HTTP/2 (ALPN h2). The files
 * are PEM, the key unencrypted. An identity may be shared between threads, and freed while its connections live. */
struct sc_tls_identity;
struct sc_error *sc_tls_identity_load(const char *certificate_file, const char *key_file, bool allows_1_2, struct sc_tls_identity **ret);
void sc_tls_identity_free(struct sc_tls_identity *identity); /* NULL is fine */
struct sc_error *sc_tls_accept(struct sc_tls_identity *identity, const char *peer, struct sc_tls **ret);

void sc_tls_free(struct sc_tls *t); /* NULL is fine */

/* Bytes that came from the peer. They are read in place by sc_tls_handshake and sc_tls_read: keep them until these want more. */
void sc_tls_feed(struct sc_tls *t, const void *p, size_t n);
/* Goes on with the handshake; *ret_done when both sides are sure of each other. PEER_KEY: the other has not our key; PROTOCOL:
 * it does not speak this. What waits to be sent then tells the peer why. */
struct sc_error *sc_tls_handshake(struct sc_tls *t, bool *ret_done);
/* The id of the key that the peer has proved to know. */
const char *sc_tls_key_id(const struct sc_tls *t);

/* Decrypts up to cap bytes; *ret_n 0: all that was fed is used up, or the peer has said farewell (sc_tls_ended). */
struct sc_error *sc_tls_read(struct sc_tls *t, void *to, size_t cap, size_t *ret_n);
bool sc_tls_ended(const struct sc_tls *t);
/* Encrypts all of it into the bytes that wait to be sent. */
struct sc_error *sc_tls_write(struct sc_tls *t, const void *p, size_t n);
void sc_tls_farewell(struct sc_tls *t); /* nothing can be written afterwards */

/* What waits to be sent; sc_tls_sent says how much of it is on its way. */
const unsigned char *sc_tls_waiting(const struct sc_tls *t, size_t *ret_n);
void sc_tls_sent(struct sc_tls *t, size_t n);

#endif
