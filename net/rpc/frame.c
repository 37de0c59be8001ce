#include "net/rpc/frame.h"

enum { PREFIX = 5, KEPT_BYTES = 65536 };

size_t sc_rpc_head(unsigned char ret[SC_RPC_HEAD_MAX], uint32_t type, size_t n) {
    size_t at = PREFIX;
    for (; type > 0x7f; type >>= 7) ret[at++] = (unsigned char)(type | 0x80);
    ret[at++] = (unsigned char)type;
    size_t len = at - PREFIX + n;
    ret[0] = 0;
    for (unsigned i = 0; i < 4; i++) ret[1 + i] = (unsigned char)(len >> (24 - 8 * i));
    return at;
}

void sc_rpc_put_hello(struct sc_buf *b, const struct sc_rpc_hello *h) {
    sc_put_varint(b, h->version);
    sc_put_str(b, sc_str_c(h->role));
    sc_put_str(b, sc_str_c(h->name));
    sc_put_str(b, sc_str_c(h->instance));
    sc_put_varint(b, h->gossip_port);
}

static bool get_text(struct sc_reader *r, char *to, size_t cap) {
    struct sc_str s = sc_get_str(r);
    if (s.n >= cap || (s.n && memchr(s.p, 0, s.n))) return false;
    if (s.n) memcpy(to, s.p, s.n);
    to[s.n] = 0;
    return true;
}

bool sc_rpc_get_hello(const void *p, size_t n, struct sc_rpc_hello *ret) {
    struct sc_reader r = sc_reader(p, n);
    *ret = (struct sc_rpc_hello){0};
    uint64_t version = sc_get_varint(&r);
    bool texts = get_text(&r, ret->role, sizeof ret->role) && get_text(&r, ret->name, sizeof ret->name) &&
                 get_text(&r, ret->instance, sizeof ret->instance);
    uint64_t port = sc_get_varint(&r);
    ret->version = (uint32_t)version;
    ret->gossip_port = (uint32_t)port;
    return !r.failed && texts && version && version <= UINT32_MAX && port <= UINT16_MAX;
}

static size_t length_of(const unsigned char *p) { return (size_t)p[1] << 24 | (size_t)p[2] << 16 | (size_t)p[3] << 8 | p[4]; }

static const char *check_prefix(const struct sc_rpc_reader *r, const unsigned char *p) {
    if (p[0]) return "compressed messages are not supported";
    return length_of(p) > r->limit ? "the message exceeds the size limit" : NULL;
}

/* Moves bytes to the part until it has `want`; false: there were too few. */
static bool collect(struct sc_rpc_reader *r, const unsigned char **p, size_t *n, size_t want) {
    size_t take = SC_MIN(*n, want - SC_MIN(want, r->part.n));
    sc_put_bytes(&r->part, *p, take);
    *p += take;
    *n -= take;
    return r->part.n >= want;
}

static const char *deliver(const unsigned char *p, size_t n, bool *ret_go_on,
                           bool (*message)(void *arg, uint32_t type, const unsigned char *body, size_t n), void *arg) {
    struct sc_reader m = sc_reader(p, n);
    uint64_t type = sc_get_varint(&m);
    if (m.failed || type > UINT32_MAX) return "the message type is missing or invalid";
    *ret_go_on = message(arg, (uint32_t)type, m.p, sc_get_left(&m));
    return NULL;
}

const char *sc_rpc_read(struct sc_rpc_reader *r, const unsigned char *p, size_t n,
                        bool (*message)(void *arg, uint32_t type, const unsigned char *body, size_t n), void *arg) {
    const char *bad = NULL;
    for (bool go_on = true; n && go_on && !bad;) {
        r->part.limit = r->limit + PREFIX; /* the receiver may have raised it */
        if (!r->part.n && n >= PREFIX && n - PREFIX >= length_of(p)) { /* whole: read in place */
            size_t len = length_of(p);
            bad = check_prefix(r, p);
            if (!bad) bad = deliver(p + PREFIX, len, &go_on, message, arg);
            p += PREFIX + len;
            n -= PREFIX + len;
            continue;
        }
        if (!collect(r, &p, &n, PREFIX)) break;
        bad = check_prefix(r, r->part.p);
        if (bad || !collect(r, &p, &n, PREFIX + length_of(r->part.p))) break;
        bad = deliver(r->part.p + PREFIX, r->part.n - PREFIX, &go_on, message, arg);
        r->part.n = 0;
        if (r->part.cap > KEPT_BYTES) sc_buf_free(&r->part);
    }
    return r->part.failed ? "out of memory while receiving the message" : bad;
}
