/* Serves the HTTP/1.1 requests of one accepted connection on the calling thread, for a protocol whose answers may
 * block. Unlike http.h it has no routes and no rules of access. */
#ifndef SC_NET_HTTP_EXCHANGE_H
#define SC_NET_HTTP_EXCHANGE_H

#include "http.h"
#include "net/loop/socket.h"

#define SC_HTTP_REPLY_HEADERS 3u

struct sc_http_reply {
    unsigned status;
    struct sc_buf body;                                     /* taken over */
    struct sc_http_argument headers[SC_HTTP_REPLY_HEADERS]; /* up to a NULL name; borrowed until `end` */
};

/* The functions are called in this order for each request. */
struct sc_http_exchange {
    const char *certificate, *key; /* PEM text, for HTTPS; NULL: plain HTTP */
    /* With the headers. Setting ret->status refuses the request without its body, and ends the connection. */
    void (*begin)(struct sc_http_exchange *self, const struct sc_http_request *r, struct sc_http_reply *ret);
    bool (*receive)(struct sc_http_exchange *self, struct sc_str piece); /* of the body. False ends the connection */
    void (*answer)(struct sc_http_exchange *self, struct sc_http_reply *ret);
    void (*end)(struct sc_http_exchange *self); /* the reply is sent, or never will be */
    /* Before each wait for the peer: until when, by the system's clock. */
    sc_ms (*deadline)(struct sc_http_exchange *self, bool is_in_request);
};

/* After sc_http_prepare. Returns when the connection has ended; `fd` stays the caller's, who may shut it down. */
void sc_http_exchange(struct sc_http_exchange *x, int fd, const struct sc_address *peer);

#endif
