/* Blocks: ranges of files, served to peers in bulk. Shuffle output and large results travel this way, beside RPC.
 *
 * The server has threads of its own that read and encrypt, so no role's loop ever waits for a disk. The client blocks its
 * caller, within a deadline, and gives up when it is cancelled.
 *
 * On the wire, under TLS (net/secure/tls.h): the client says "SCB" and the version, 1; then any number of requests, each a length
 * (1 byte) and that many bytes of id. Answers come in order: status (1 byte: 0 found, 1 not), length (8 bytes, little-endian), and the
 * block, or the reason in a few words. A block that can no longer be read ends the connection. */
#ifndef SC_NET_BLOCK_BLOCK_H
#define SC_NET_BLOCK_BLOCK_H

#include "base/buf.h"
#include "base/cancel.h"
#include "net/secure/keys.h"

#define SC_BLOCK_ID_MAX 255u
#define SC_BLOCK_PEER_CONNECTIONS 8u /* that one client has to one server, at most */

/* ---- server ---- */

struct sc_block_range {
    int fd; /* closed when the range is sent */
    uint64_t off, len;
};

/* Finds a block. key_id (sc_key_id) is the key that the peer has proved to know: an application may read its own blocks only. NULL:
 * found; else why not, in a few words for the error at the other end. Any block thread, several at once; may read files. */
typedef const char *(*sc_block_resolve)(void *arg, const char *key_id, struct sc_str id, struct sc_block_range *ret);

struct sc_block_server_options {
    const struct sc_keyring *keys; /* a reference is taken */
    sc_key_find find;              /* more keys that open, by id: those of applications; may be NULL. Any block thread */
    void *find_arg;
    sc_block_resolve resolve;
    void *resolve_arg;
    unsigned threads;         /* 0: as many as processors up to 4, then one for every 4 up to 16 */
    unsigned connections_max; /* near it, idle ones are closed; 0: 3/8 of the process's descriptors, at least 1024 */
    sc_ms idle_ms;            /* a connection on which nothing moves ends; 0: 5 min */
};

struct sc_block_server;
struct sc_error *sc_block_server_new(const struct sc_block_server_options *o, const char *host, uint16_t port,
                                     struct sc_block_server **ret, uint16_t *ret_port);
void sc_block_server_free(struct sc_block_server *s); /* ends its connections and threads; NULL is fine */
void sc_block_server_rekey(struct sc_block_server *s, const struct sc_keyring *keys); /* any thread; for new connections */

struct sc_block_figures {
    uint64_t connections; /* open now */
    uint64_t accepted;    /* ever */
    uint64_t refused;     /* had no key, made no sense or were too many */
    uint64_t blocks, bytes;
};
struct sc_block_figures sc_block_server_figures(struct sc_block_server *s); /* any thread */

/* ---- client ---- */

struct sc_block_client_options {
    const struct sc_keyring *keys; /* a reference is taken */
    unsigned connections_max;      /* to all peers together; who finds them all busy waits; 0: by its descriptors */
    sc_ms connect_ms, idle_ms;     /* without a sign of the peer; 0: 10 s and 120 s */
    sc_ms unreachable_ms;          /* without a packet from its machine, which is probed every second; 0: 5 s */
};

/* Any number of threads may fetch at once; each uses a connection of its own while it does. */
struct sc_block_client;
struct sc_error *sc_block_client_new(const struct sc_block_client_options *o, struct sc_block_client **ret);
void sc_block_client_free(struct sc_block_client *c); /* when nobody fetches any more; NULL is fine */

/* Receives the next piece of block i, which is `total` bytes long; called at least once a block (n 0 when it is empty), in order.
 * An error ends the fetch. */
typedef struct sc_error *(*sc_block_piece)(void *arg, size_t i, uint64_t total, const void *p, size_t n);

/* Fetches blocks of one peer, many on their way at once. left_ms: for all of it, SC_NEVER: no limit; a name is looked up without
 * regard to it. UNREACHABLE and PEER_KEY: there is no connection; FETCH_FAILED names the first block that did not come whole (those
 * before it did), with the cause UNREACHABLE if the peer fell silent; DEADLINE; CANCELLED. */
struct sc_error *sc_block_fetch_all(struct sc_block_client *c, const char *host, uint16_t port, const struct sc_str *ids, size_t n,
                                    const struct sc_cancel *cancel, sc_ms left_ms, sc_block_piece piece, void *arg);
/* One block, appended to ret; larger than ret->limit allows: OUT_OF_MEMORY. */
struct sc_error *sc_block_fetch(struct sc_block_client *c, const char *host, uint16_t port, struct sc_str id,
                                const struct sc_cancel *cancel, sc_ms left_ms, struct sc_buf *ret);
/* sc_block_fetch_all without a limit. `client` is a struct sc_block_client: fits callbacks that want any fetcher. */
struct sc_error *sc_block_fetch_with(void *client, const char *host, uint16_t port, const struct sc_str *ids, size_t n,
                                     const struct sc_cancel *cancel, sc_block_piece piece, void *arg);

#endif
