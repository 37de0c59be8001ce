#include "net/http/gate.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <unistd.h>

#include <sodium.h>

/* ---- the peer's user ---- */

/* An end as /proc/net/tcp6 writes it: the address as four words in the machine's order, and the port. IPv4 as mapped. */
static void put_end(char ret[40], const struct sc_address *a) {
    uint32_t w[4] = {0, 0, htonl(0xffff), 0};
    uint16_t port;
    if (a->addr.ss_family == AF_INET6) {
        const struct sockaddr_in6 *in6 = (const struct sockaddr_in6 *)&a->addr;
        memcpy(w, &in6->sin6_addr, sizeof w);
        port = ntohs(in6->sin6_port);
    } else {
        const struct sockaddr_in *in = (const struct sockaddr_in *)&a->addr;
        w[3] = in->sin_addr.s_addr;
        port = ntohs(in->sin_port);
    }
    snprintf(ret, 40, "%08X%08X%08X%08X:%04X", w[0], w[1], w[2], w[3], port);
}

static bool find_uid(const char *table, const char *local, const char *remote, unsigned *ret) {
    FILE *f = fopen(table, "re");
    char line[512], l[64], r[64];
    bool found = false;
    while (f && !found && fgets(line, sizeof line, f))
        found = sscanf(line, " %*[0-9]: %63s %63s %*s %*s %*s %*s %u", l, r, ret) == 3 && !strcmp(l, local) && !strcmp(r, remote);
    if (f) fclose(f);
    return found;
}

bool gate_peer_uid(const struct sc_address *peer, const struct sc_address *own, unsigned *ret_uid) {
    char local[40], remote[40];
    if (!sc_address_is_loopback(peer)) return false;
    put_end(local, peer); /* its end is the local one of its socket */
    put_end(remote, own);
    if (find_uid("/proc/self/net/tcp6", local, remote, ret_uid)) return true;
    bool v4 = peer->addr.ss_family == AF_INET || IN6_IS_ADDR_V4MAPPED(&((const struct sockaddr_in6 *)&peer->addr)->sin6_addr);
    return v4 && find_uid("/proc/self/net/tcp", local + 24, remote + 24, ret_uid);
}

/* ---- headers ---- */

static bool is_token(const struct gate *g, const char *p, size_t n) {
    return g->token && n == strlen(g->token) && sodium_memcmp(p, g->token, n) == 0;
}

static bool has_scheme(const char *authorization, const char *scheme, const char **ret_rest) {
    size_t n = strlen(scheme);
    if (!authorization || !sc_str_ieqc(sc_str_sub(sc_str_c(authorization), 0, n), scheme) || authorization[n] != ' ') return false;
    *ret_rest = authorization + n + strspn(authorization + n, " ");
    return true;
}

static bool shows_bearer(const struct gate *g, const char *authorization) {
    const char *p;
    return has_scheme(authorization, "Bearer", &p) && is_token(g, p, strlen(p));
}

static bool shows_password(const struct gate *g, const char *authorization) {
    const char *p;
    unsigned char text[512];
    size_t n = 0;
    if (!has_scheme(authorization, "Basic", &p) ||
        sodium_base642bin(text, sizeof text, p, strlen(p), NULL, &n, NULL, sodium_base64_VARIANT_ORIGINAL))
        return false;
    const unsigned char *colon = memchr(text, ':', n);
    return colon && is_token(g, (const char *)colon + 1, n - (size_t)(colon + 1 - text));
}

/* Without the port; brackets of IPv6 taken off. */
static struct sc_str host_of(const char *header) {
    struct sc_str h = sc_str_c(header);
    if (h.n && h.p[0] == '[') {
        const char *end = memchr(h.p, ']', h.n);
        return end ? sc_str_sub(h, 1, (size_t)(end - h.p)) : (struct sc_str){"", 0};
    }
    const char *colon = h.n ? memchr(h.p, ':', h.n) : NULL;
    return colon ? sc_str_sub(h, 0, (size_t)(colon - h.p)) : h;
}

static bool is_ours(const struct gate *g, const char *header) {
    char text[INET6_ADDRSTRLEN];
    unsigned char addr[16];
    if (!header) return false;
    struct sc_str h = host_of(header);
    if (sc_str_ieqc(h, "localhost")) return true;
    for (const char *const *name = g->hosts; name && *name; name++)
        if (sc_str_ieqc(h, *name)) return true;
    if (!h.n || h.n >= sizeof text) return false;
    memcpy(text, h.p, h.n);
    text[h.n] = 0;
    return inet_pton(AF_INET, text, addr) == 1 || inet_pton(AF_INET6, text, addr) == 1;
}

/* A page of ours, or no page at all. */
static bool origin_fits(const struct gate *g, const struct gate_request *r) {
    const char *scheme = g->tls ? "https://" : "http://";
    struct sc_str o = sc_str_c(r->origin);
    return !r->origin || (sc_str_starts(o, sc_str_c(scheme)) && sc_str_ieqc(sc_str_sub(o, strlen(scheme), o.n), r->host));
}

unsigned gate_check(const struct gate *g, const struct gate_request *r, const char **ret_why) {
    bool bearer = shows_bearer(g, r->authorization), token = bearer || shows_password(g, r->authorization);
    unsigned uid;
    if (!is_ours(g, r->host) && !(bearer && !r->writes)) {
        *ret_why = "The Host header does not match this server. Use the server's IP address.";
        return 403;
    }
    if (r->writes && !origin_fits(g, r)) {
        *ret_why = "Cross-origin requests are not allowed.";
        return 403;
    }
    if (token || (!r->writes && r->open && sc_address_is_loopback(&r->peer)) ||
        (!r->writes && gate_peer_uid(&r->peer, &r->own, &uid) && (uid == geteuid() || uid == 0)))
        return 0;
    *ret_why = "Authentication required: send the server's token (Authorization: Bearer). Read-only requests need none if they come from the server's own user on the same machine.";
    return 401;
}
