/* One HTTP exchange at a time for each calling thread, over connections that all threads share. By libcurl. */
#ifndef SC_HTTP_CLIENT_TRANSPORT_H
#define SC_HTTP_CLIENT_TRANSPORT_H

#include "base/cancel.h"
#include "libraries.h"
#include "text.h"

#define SC_REQUEST_HEADERS_MAX 24u

struct sc_header {
    const char *name; /* in lower case */
    const char *value;
};

/* Bytes in memory, or else the first `size` of a file. */
struct sc_body {
    const char *bytes;
    uint64_t size;
    int fd; /* counts only if `bytes` is NULL and `size` is not 0 */
};

struct sc_remote_response;

/* Takes the content of a successful response piece by piece, on the sending thread, for a stream that may never end.
 * The first call comes when the headers are complete, with an empty piece. `response` has its status and headers, which
 * like `piece` are borrowed for the call. Returning false ends the transfer as SC_TRANSFER_STOPPED. */
struct sc_stream_reader {
    bool (*read)(void *arg, const struct sc_remote_response *response, struct sc_str piece);
    void *arg;
};

struct sc_remote_request {
    const char *method, *url;
    struct sc_header headers[SC_REQUEST_HEADERS_MAX];
    uint32_t n_headers;
    struct sc_body body;
    /* Where the content of a successful response goes, if not to the response's body. With `into`, the transfer stops
     * when `capacity` is exceeded. */
    void *into;
    size_t capacity;
    const int *into_fd;             /* written from its start */
    struct sc_stream_reader stream; /* counts if `read` is set; silence is still limited by the route */
    bool follows_redirects, negotiates, bypasses_proxy;
    bool is_sent_once; /* on a new connection, where libcurl never repeats it */
    sc_ms timeout_ms;  /* of connecting and of silence, if it is to be shorter than the route's */
};

enum sc_transfer {
    SC_TRANSFER_DONE,
    SC_TRANSFER_OVERFLOW,    /* more content came than `capacity` */
    SC_TRANSFER_UNREACHABLE, /* no connection was made */
    SC_TRANSFER_NO_ANSWER,   /* the same, after waiting for one */
    SC_TRANSFER_INTERRUPTED, /* reset, stalled or cut short */
    SC_TRANSFER_UNTRUSTED,   /* the certificate was rejected */
    SC_TRANSFER_INVALID,     /* another attempt would fail alike */
    SC_TRANSFER_STOPPED,     /* by the request's stream reader */
};

struct sc_remote_response { /* its strings are in the text that the request was sent with */
    enum sc_transfer transfer;
    const char *failure; /* libcurl's words, unless the transfer is done */
    long status;
    struct sc_str headers, body;
    uint64_t received; /* bytes that went to `into` or `into_fd` */
    uint32_t n_sent;   /* libcurl itself sends a request again if a reused connection closes without a response */
};

static inline bool sc_response_has(const struct sc_remote_response *r, const char *text) {
    return r->body.n && memmem(r->body.p, r->body.n, text, strlen(text));
}

struct sc_route {
    const char *ca_file;                             /* NULL: the system's authorities */
    const char *proxy, *proxy_user, *proxy_password; /* NULL: as the environment says */
    sc_ms connect_timeout_ms, silence_timeout_ms;
    struct sc_str ca_pem;                          /* if not empty, the only authorities */
    struct sc_str client_cert_pem, client_key_pem; /* both or neither */
    bool skips_verification;                       /* of the server's certificate */
};

struct sc_transport {
    struct sc_libraries *libraries;
    pthread_mutex_t lock;
    struct sc_connection *idle;
    atomic_bool needs_bundle; /* the system's has an authority that its hashed directory lacks */
};

void sc_transport_init(struct sc_transport *t, struct sc_libraries *libraries);
void sc_transport_destroy(struct sc_transport *t);
/* Fails only when cancelled, out of memory or disk, or without libcurl; all else is in *ret. */
struct sc_error *sc_transport_send(struct sc_transport *t, const struct sc_route *route,
                                   const struct sc_remote_request *request, const struct sc_cancel *cancel,
                                   struct sc_text *text, struct sc_remote_response *ret);

void sc_add_header(struct sc_remote_request *r, const char *name, const char *value); /* ignores a NULL value */
void sc_sort_headers(struct sc_remote_request *r);
struct sc_str sc_response_header(const struct sc_remote_response *r, const char *name); /* empty if absent */

static inline struct sc_body sc_body_of(struct sc_str bytes) {
    return (struct sc_body){.bytes = bytes.p, .size = bytes.n};
}

static inline bool sc_response_is_ok(const struct sc_remote_response *r) {
    return r->status >= 200 && r->status < 300;
}

#endif
