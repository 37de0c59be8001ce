#include "net/loop/peer.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <unistd.h>

#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>

/* In network order; IPv4 as mapped to IPv6. */
struct endpoint {
    uint32_t words[4];
    uint16_t port;
};

/* The kernel reports a socket that its process has closed with inode 0, and often as root's. */
struct owner {
    unsigned uid;
    bool open;
};

static struct endpoint endpoint_of(const struct sc_address *a) {
    if (a->addr.ss_family != AF_INET6) {
        const struct sockaddr_in *in = (const struct sockaddr_in *)&a->addr;
        return (struct endpoint){{0, 0, htonl(0xffff), in->sin_addr.s_addr}, in->sin_port};
    }
    const struct sockaddr_in6 *in6 = (const struct sockaddr_in6 *)&a->addr;
    struct endpoint e = {.port = in6->sin6_port};
    memcpy(e.words, &in6->sin6_addr, sizeof e.words);
    return e;
}

static bool is_ipv4(const struct endpoint *e) {
    return !e->words[0] && !e->words[1] && e->words[2] == htonl(0xffff);
}

/* One hash lookup, where the tables in /proc take milliseconds. False: no answer, as in a sandbox without netlink. */
static bool ask_netlink(const struct endpoint *local, const struct endpoint *remote, struct owner *ret) {
    size_t skipped = is_ipv4(local) ? 3 : 0;
    struct {
        struct nlmsghdr header;
        struct inet_diag_req_v2 body;
    } request = {
        .header = {.nlmsg_len = sizeof request, .nlmsg_type = SOCK_DIAG_BY_FAMILY, .nlmsg_flags = NLM_F_REQUEST},
        .body = {.sdiag_family = skipped ? AF_INET : AF_INET6, .sdiag_protocol = IPPROTO_TCP, .idiag_states = ~0u},
    };
    request.body.id = (struct inet_diag_sockid){
        .idiag_sport = local->port,
        .idiag_dport = remote->port,
        .idiag_cookie = {INET_DIAG_NOCOOKIE, INET_DIAG_NOCOOKIE},
    };
    memcpy(request.body.id.idiag_src, local->words + skipped, (4 - skipped) * sizeof(uint32_t));
    memcpy(request.body.id.idiag_dst, remote->words + skipped, (4 - skipped) * sizeof(uint32_t));
    struct {
        struct nlmsghdr header;
        struct inet_diag_msg body;
    } reply;
    int fd = socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, NETLINK_SOCK_DIAG);
    if (fd < 0)
        return false;
    bool answered = send(fd, &request, sizeof request, 0) == sizeof request &&
                    recv(fd, &reply, sizeof reply, 0) == sizeof reply && reply.header.nlmsg_type == SOCK_DIAG_BY_FAMILY;
    close(fd);
    if (answered) /* without such a connection the lookup finds a listener on its port */
        *ret = (struct owner){reply.body.idiag_uid, reply.body.idiag_inode && reply.body.idiag_state != TCP_LISTEN};
    return answered;
}

enum { ENDPOINT_CHARS = 40, IPV4_OFFSET = 24 };

/* As /proc/net/tcp6 writes it; /proc/net/tcp has what follows IPV4_OFFSET. */
static void format_endpoint(char ret[ENDPOINT_CHARS], const struct endpoint *e) {
    const uint32_t *w = e->words;
    snprintf(ret, ENDPOINT_CHARS, "%08X%08X%08X%08X:%04X", w[0], w[1], w[2], w[3], ntohs(e->port));
}

static bool search_table(const char *path, const char *local, const char *remote, struct owner *ret) {
    FILE *f = fopen(path, "re");
    if (!f)
        return false;
    char line[512], l[64], r[64], uid[16], inode[32];
    bool found = false;
    while (!found && fgets(line, sizeof line, f))
        found = sscanf(line, " %*[0-9]: %63s %63s %*s %*s %*s %*s %15s %*s %31s", l, r, uid, inode) == 4 &&
                !strcmp(l, local) && !strcmp(r, remote);
    fclose(f);
    if (found)
        *ret = (struct owner){(unsigned)strtoul(uid, NULL, 10), strcmp(inode, "0") != 0};
    return found;
}

static bool ask_proc(const struct endpoint *local, const struct endpoint *remote, struct owner *ret) {
    char l[ENDPOINT_CHARS], r[ENDPOINT_CHARS];
    format_endpoint(l, local);
    format_endpoint(r, remote);
    return (is_ipv4(local) && search_table("/proc/self/net/tcp", l + IPV4_OFFSET, r + IPV4_OFFSET, ret)) ||
           search_table("/proc/self/net/tcp6", l, r, ret);
}

/* A client that connects to a non-loopback address of its own machine has that address as its source. */
bool sc_peer_is_local(const struct sc_address *peer, const struct sc_address *own) {
    return sc_address_is_loopback(peer) || sc_address_same_host(peer, own);
}

bool sc_peer_uid(const struct sc_address *peer, const struct sc_address *own, unsigned *ret_uid) {
    const struct endpoint local = endpoint_of(peer), remote = endpoint_of(own); /* as the peer's socket sees them */
    struct owner owner = {0};
    if (!sc_peer_is_local(peer, own) || !(ask_netlink(&local, &remote, &owner) || ask_proc(&local, &remote, &owner)))
        return false;
    *ret_uid = owner.uid;
    return owner.open;
}

bool sc_peer_is_own_user(int fd, const struct sc_address *peer) {
    struct sc_address own = {.n = sizeof own.addr};
    unsigned uid = 0;
    return !getsockname(fd, (struct sockaddr *)&own.addr, &own.n) && sc_peer_uid(peer, &own, &uid) && uid == geteuid();
}
