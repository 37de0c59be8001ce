/* Who seals must have heard the receiver's challenge. The first message to a member that does not know us is therefore answered with an
 * ECHO that carries it; then the message is sent once more. */
#include "node.h"

#include <ifaddrs.h>
#include <limits.h>
#include <net/if.h>
#include <netinet/in.h>
#include <sodium.h>
#include <unistd.h>

#include "base/map.h"
#include "carrier.h"
#include "net/loop/socket.h"
#include "net/secure/seal.h"

enum { CHALLENGES = 1024, SAID = 32 };
_Static_assert(SC_GOSSIP_ID_BYTES == SC_INSTANCE_BYTES, "an instance is one in gossip and in seals");
_Static_assert(SC_GOSSIP_MESSAGE_MAX + SC_SEAL_OVERHEAD <= SC_WIRE_FRAME_MAX, "a sealed message fits a frame");

struct challenge { /* as last heard from whoever is at the address */
    struct sc_gossip_address at;
    uint64_t value;
};

struct said {
    struct sc_gossip_address to;
    uint32_t number; /* 0: none */
    size_t n;
    unsigned char *msg;
};

struct sc_node {
    struct sc_node_options o;
    struct sc_gossip_address at;
    struct sc_carrier *carrier;
    struct sc_sealer *sealer;
    struct sc_swim *swim; /* NULL before sc_node_begin */
    struct sc_timer *timer;
    unsigned char instance[SC_INSTANCE_BYTES];
    struct challenge challenges[CHALLENGES]; /* by address; who shares a place is asked again, which costs a message */
    struct said said[SAID];                  /* the newest messages, in turn */
    uint32_t next_said, echoes;
    uint64_t opened, nonsense;
    struct look_up *looking;
};

struct look_up { /* of a name, on a block thread */
    struct look_up *next;
    struct sc_node *node; /* NULL: gone */
    uint16_t port;
    struct sc_addresses found;
    char host[256];
};

static sc_ms now(const struct sc_node *n) { return sc_now(sc_loop_clock(n->o.loop)); }

/* ---- addresses ---------------------------------------------------------------------------------------------------------------- */

static bool to_gossip(const struct sockaddr *a, uint16_t port, struct sc_gossip_address *ret) {
    static const unsigned char v4[12] = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff};
    ret->port = port;
    if (a->sa_family == AF_INET) {
        memcpy(ret->ip, v4, sizeof v4);
        memcpy(ret->ip + sizeof v4, &((const struct sockaddr_in *)(const void *)a)->sin_addr, 4);
    } else if (a->sa_family == AF_INET6) {
        memcpy(ret->ip, &((const struct sockaddr_in6 *)(const void *)a)->sin6_addr, 16);
    }
    return a->sa_family == AF_INET || a->sa_family == AF_INET6;
}

static bool is_loopback(const struct sockaddr *a) {
    struct sc_address x = {.n = a->sa_family == AF_INET ? sizeof(struct sockaddr_in) : sizeof(struct sockaddr_in6)};
    if (a->sa_family != AF_INET && a->sa_family != AF_INET6) return false;
    memcpy(&x.addr, a, x.n);
    return sc_address_is_loopback(&x);
}

/* The address that packets to elsewhere would come from. None is sent: connecting a datagram socket only looks for a route. */
static bool of_route(uint16_t port, struct sc_gossip_address *ret) {
    const struct sockaddr_in elsewhere = {.sin_family = AF_INET, .sin_port = htons(9), .sin_addr.s_addr = htonl(0xc6336401)}; /* 198.51.100.1, RFC 5737 */
    struct sockaddr_storage own;
    socklen_t n = sizeof own;
    int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (fd < 0) return false;
    bool found = connect(fd, (const struct sockaddr *)&elsewhere, sizeof elsewhere) == 0 && getsockname(fd, (struct sockaddr *)&own, &n) == 0 &&
                 !is_loopback((const struct sockaddr *)&own) && to_gossip((const struct sockaddr *)&own, port, ret);
    close(fd);
    return found;
}

/* Many machines have their own name on loopback, in /etc/hosts: others need an address of a network. */
static bool of_network(uint16_t port, struct sc_gossip_address *ret) {
    struct ifaddrs *all;
    bool found = of_route(port, ret);
    if (found || getifaddrs(&all)) return found; /* systemd may forbid to list them */
    for (const struct ifaddrs *i = all; i && !found; i = i->ifa_next)
        found = i->ifa_addr && i->ifa_addr->sa_family == AF_INET && (i->ifa_flags & IFF_UP) && !is_loopback(i->ifa_addr) && to_gossip(i->ifa_addr, port, ret);
    freeifaddrs(all);
    return found;
}

/* Where we listen, as a numeric text, and where others reach us. */
static struct sc_error *find_addresses(struct sc_node *n, char listen[64]) {
    const char *host = n->o.host ? n->o.host : "127.0.0.1", *public_host = n->o.public_host ? n->o.public_host : host;
    struct sc_addresses own, seen;
    char name[SC_PEER_CHARS];
    SC_TRY(sc_resolve(host, 1, false, &own));
    SC_TRY(sc_resolve(public_host, 1, false, &seen));
    if (!own.n || !seen.n) return SC_ERR(UNREACHABLE, {"peer", own.n ? public_host : host}, {"reason", "the host name does not resolve to an address"});
    sc_address_name(name, &own.v[0]); /* "host:1", "[host]:1" */
    bool v6 = name[0] == '[';
    snprintf(listen, 64, "%.*s", (int)SC_MIN(strlen(name) - (v6 ? 4 : 2), (size_t)63), name + v6);
    size_t i = 0;
    while (i < seen.n && sc_address_is_loopback(&seen.v[i])) i++;
    if (!sc_address_is_loopback(&own.v[0]) && i == seen.n && of_network(0, &n->at)) return NULL;
    (void)to_gossip((const struct sockaddr *)&seen.v[i < seen.n ? i : 0].addr, 0, &n->at);
    return NULL;
}

static struct challenge *challenge_of(struct sc_node *n, const struct sc_gossip_address *at) {
    uint64_t h;
    memcpy(&h, at->ip + 8, sizeof h);
    return &n->challenges[sc_mix64(h ^ at->port) % CHALLENGES];
}

/* ---- frames -------------------------------------------------------------------------------------------------------------------- */

static void seal_and_send(struct sc_node *n, uint64_t echo, const struct sc_gossip_address *to, const void *msg, size_t size) {
    unsigned char frame[SC_WIRE_FRAME_MAX];
    sc_seal(n->sealer, echo, msg, size, frame);
    sc_carrier_send(n->carrier, to, frame, size + SC_SEAL_OVERHEAD);
}

static void send_message(struct sc_node *n, const struct sc_gossip_address *to, const void *msg, size_t size) {
    const struct challenge *c = challenge_of(n, to);
    seal_and_send(n, sc_gossip_same_address(&c->at, to) ? c->value : 0, to, msg, size);
}

static void on_send(void *arg, const struct sc_gossip_address *to, const void *msg, size_t size) {
    struct sc_node *n = arg;
    struct said *s = &n->said[n->next_said++ % SAID];
    struct sc_reader r = sc_reader(msg, size);
    struct sc_gossip_head h;
    free(s->msg);
    *s = (struct said){.to = *to, .n = size, .msg = malloc(size)};
    if (s->msg && sc_gossip_get_head(&r, &h)) {
        memcpy(s->msg, msg, size);
        s->number = h.number;
    }
    send_message(n, to, msg, size);
}

/* The receiver did not know us. It may be asked by an old frame of ours that somebody else has sent: that costs a message, once. */
static void say_again(struct sc_node *n, uint32_t number, uint64_t challenge) {
    for (struct said *s = n->said; number && s < n->said + SAID; s++) {
        if (s->number != number) continue;
        s->number = 0;
        *challenge_of(n, &s->to) = (struct challenge){s->to, challenge}; /* we may know it by another address than its own */
        send_message(n, &s->to, s->msg, s->n);
        return;
    }
}

static void answer_stranger(struct sc_node *n, const struct sc_gossip_head *h, uint64_t challenge) {
    unsigned char msg[SC_GOSSIP_HEAD_MAX + 4];
    if (h->kind == SC_GOSSIP_ECHO) return; /* or two strangers would go on for ever */
    size_t size = sc_gossip_put_head(msg, &(struct sc_gossip_head){SC_GOSSIP_ECHO, ++n->echoes, n->at});
    for (unsigned i = 0; i < 4; i++) msg[size++] = (unsigned char)(h->number >> 8 * i);
    seal_and_send(n, challenge, &h->from, msg, size);
}

static void set_timer(struct sc_node *n) {
    sc_ms at = sc_swim_deadline(n->swim);
    if (at == SC_NEVER)
        sc_timer_stop(n->timer);
    else
        sc_timer_start(n->timer, SC_MAX(at - now(n), (sc_ms)0), 0);
}

static void on_frame(void *arg, unsigned char *frame, size_t size) {
    struct sc_node *n = arg;
    struct sc_unsealed u;
    struct sc_gossip_head h;
    enum sc_verdict v = sc_unseal(n->sealer, frame, size, &u);
    if ((v != SC_VERDICT_OPENED && v != SC_VERDICT_STRANGER) || !n->swim) return;
    struct sc_reader r = sc_reader(u.msg, u.n);
    bool sense = sc_gossip_get_head(&r, &h);
    if (v == SC_VERDICT_STRANGER) {
        if (sense) answer_stranger(n, &h, u.challenge);
        return;
    }
    n->opened++;
    if (sense) *challenge_of(n, &h.from) = (struct challenge){h.from, u.challenge};
    if (sense && h.kind == SC_GOSSIP_ECHO)
        say_again(n, sc_get_u32(&r), u.challenge);
    else if (!sense || !sc_swim_receive(n->swim, now(n), u.instance, u.msg, u.n))
        n->nonsense++;
    set_timer(n);
}

/* ---- events --------------------------------------------------------------------------------------------------------------------- */

void sc_node_instance(const struct sc_swim_member *m, char ret[2 * SC_GOSSIP_ID_BYTES + 1]) {
    sodium_bin2hex(ret, 2 * SC_GOSSIP_ID_BYTES + 1, m->instance, SC_GOSSIP_ID_BYTES);
}

static void on_changed(void *arg, const struct sc_swim_member *m) {
    struct sc_node *n = arg;
    char instance[2 * SC_GOSSIP_ID_BYTES + 1];
    sc_node_instance(m, instance);
    n->o.changed(n->o.arg, instance, m);
}

static void on_time(void *arg) {
    struct sc_node *n = arg;
    sc_swim_tick(n->swim, now(n));
    set_timer(n);
}

static void on_unfiltered(void *arg, const char *why) {
    const struct sc_node *n = arg;
    n->o.say(n->o.arg, SC_F("warning: the gossip process runs without its seccomp filter: %s", why));
}

static void on_ended(void *arg, const char *why) {
    const struct sc_node *n = arg;
    n->o.say(n->o.arg, SC_F("sparkc wire exited (%s); restarting it", why));
}

static bool is_ipv4(const struct sc_gossip_address *a) {
    struct in6_addr ip;
    memcpy(&ip, a->ip, sizeof ip);
    return IN6_IS_ADDR_V4MAPPED(&ip);
}

/* ---- joining --------------------------------------------------------------------------------------------------------------------- */

/* A name may have addresses of both kinds, as localhost does where ::1 is listed: who listens on one kind is looked for on the same. */
static void join(struct sc_node *n, const struct sc_addresses *found, uint16_t port) {
    struct sc_gossip_address at, same;
    bool any = found->n && to_gossip((const struct sockaddr *)&found->v[0].addr, port, &at);
    if (!any || !n->swim) return;
    for (size_t i = 0; i < found->n; i++) {
        if (!to_gossip((const struct sockaddr *)&found->v[i].addr, port, &same) || is_ipv4(&same) != is_ipv4(&n->at)) continue;
        at = same;
        break;
    }
    sc_swim_seed(n->swim, now(n), &at);
    set_timer(n);
}

static void look_up(void *arg) {
    struct look_up *l = arg;
    sc_error_free(sc_resolve(l->host, l->port, false, &l->found)); /* the master is reached by this name: it will be told again when it is not */
}
static void looked_up(void *arg) {
    struct look_up *l = arg;
    if (l->node) {
        struct look_up **p = &l->node->looking;
        while (*p != l) p = &(*p)->next;
        *p = l->next;
        join(l->node, &l->found, l->port);
    }
    free(l);
}

void sc_node_join(struct sc_node *n, const char *host, uint16_t port) {
    struct sc_addresses found;
    struct sc_error *e = sc_resolve(host, port, true, &found);
    sc_error_free(e);
    if (!e && found.n) {
        join(n, &found, port);
        return;
    }
    struct look_up *l = calloc(1, sizeof *l);
    if (!l) return;
    l->node = n;
    l->port = port;
    snprintf(l->host, sizeof l->host, "%s", host);
    if (!sc_loop_work(n->o.loop, look_up, looked_up, l)) {
        free(l);
        return;
    }
    l->next = n->looking;
    n->looking = l;
}

void sc_node_doubt(struct sc_node *n, const char *instance) {
    unsigned char id[SC_GOSSIP_ID_BYTES];
    size_t size;
    if (!n->swim || sodium_hex2bin(id, sizeof id, instance, strlen(instance), NULL, &size, NULL) || size != sizeof id) return;
    sc_swim_doubt(n->swim, id);
    set_timer(n);
}

void sc_node_rekey(struct sc_node *n, const struct sc_keyring *keys) { sc_sealer_rekey(n->sealer, keys); }

void sc_node_leave(struct sc_node *n) {
    if (!n->swim) return;
    sc_swim_leave(n->swim, now(n));
    set_timer(n);
}

/* ---- looking ---------------------------------------------------------------------------------------------------------------------- */

bool sc_node_next(const struct sc_node *n, size_t *at, struct sc_swim_member *ret) { return n->swim && sc_swim_next(n->swim, at, ret); }

void sc_node_collect(void *arg, struct sc_snapshot *s) {
    const struct sc_node *n = arg;
    const struct sc_carrier_figures f = sc_carrier_figures(n->carrier);
    struct sc_swim_member m;
    uint32_t states[SC_MEMBER_LEFT + 1] = {0};
    for (size_t at = 0; sc_node_next(n, &at, &m);) states[m.state]++;
    for (unsigned i = 0; i < SC_COUNTOF(states); i++) SC_SAMPLE(s, GOSSIP_MEMBERS, states[i], sc_member_state_name((enum sc_member_state)i));
    SC_SAMPLE(s, GOSSIP_VIEW, n->swim ? (uint32_t)sc_swim_digest(n->swim) : 0);
    SC_SAMPLE(s, GOSSIP_HEALTH, n->swim ? sc_swim_health(n->swim) : 0);
    SC_SAMPLE(s, GOSSIP_SENT, f.sent);
    SC_SAMPLE(s, GOSSIP_RECEIVED, n->opened);
    for (enum sc_verdict v = 0; v < SC_VERDICT_COUNT; v++)
        if (v != SC_VERDICT_OPENED) SC_SAMPLE(s, GOSSIP_REFUSED, sc_sealer_count(n->sealer, v), sc_verdict_label(v));
    SC_SAMPLE(s, GOSSIP_REFUSED, n->nonsense, "nonsense");
    SC_SAMPLE(s, GOSSIP_DROPPED, f.overflowed, "overflow");
    SC_SAMPLE(s, GOSSIP_DROPPED, f.expired, "expired");
    SC_SAMPLE(s, GOSSIP_DROPPED, f.undelivered, "no_wire");
    SC_SAMPLE(s, GOSSIP_RESTARTS, f.restarts);
}

/* ---- life ------------------------------------------------------------------------------------------------------------------------- */

static struct sc_error *begin(struct sc_node *n, uint16_t *ret_port) {
    char listen[64], program[PATH_MAX];
    struct sc_seal_options seal = {.keys = n->o.keys, .cluster = "", .senders_max = SC_GOSSIP_MEMBERS_MAX};
    struct sc_carrier_options wire = {.loop = n->o.loop, .program = n->o.program, .host = listen, .port = n->o.port, .frame = on_frame, .ended = on_ended,
                                      .unfiltered = on_unfiltered, .arg = n};
    size_t size;
    if (sodium_hex2bin(n->instance, sizeof n->instance, n->o.instance, strlen(n->o.instance), NULL, &size, NULL) || size != sizeof n->instance)
        return SC_ERR(INVALID_ARGUMENT, {"what", n->o.instance}, {"reason", "not a valid instance ID"});
    memcpy(seal.instance, n->instance, sizeof seal.instance);
    randombytes_buf(seal.secret, sizeof seal.secret);
    SC_TRY(sc_sealer_new(&seal, &n->sealer));
    SC_TRY_ALLOC(n->timer = sc_timer_new(n->o.loop, on_time, n));
    SC_TRY(find_addresses(n, listen));
    if (!wire.program) {
        ssize_t got = readlink("/proc/self/exe", program, sizeof program - 1);
        program[SC_MAX(got, (ssize_t)0)] = 0;
        wire.program = got > 0 && access(program, X_OK) == 0 ? program : "/proc/self/exe"; /* it was replaced: this still is it */
    }
    SC_TRY(sc_carrier_new(&wire, &n->carrier, ret_port));
    n->at.port = *ret_port;
    if (n->o.port && *ret_port != n->o.port) n->o.say(n->o.arg, SC_F("gossip port %u is in use; using port %u", n->o.port, *ret_port));
    return NULL;
}

struct sc_error *sc_node_new(const struct sc_node_options *o, struct sc_node **ret, uint16_t *ret_port) {
    struct sc_node *n = calloc(1, sizeof *n);
    SC_TRY_ALLOC(n);
    n->o = *o;
    struct sc_error *e = begin(n, ret_port);
    if (e) {
        sc_node_free(n);
        return e;
    }
    *ret = n;
    return NULL;
}

struct sc_error *sc_node_begin(struct sc_node *n, const struct sc_gossip_record *self) {
    struct sc_swim_options o = {.record = *self, .seed = randombytes_random(), .send = on_send, .changed = on_changed, .arg = n};
    const struct sc_clock *clock = sc_loop_clock(n->o.loop);
    memcpy(o.instance, n->instance, sizeof o.instance);
    o.record.at = n->at;
    o.record.started = (uint64_t)clock->time_of_day(clock->self);
    SC_TRY(sc_swim_new(&o, now(n), &n->swim));
    set_timer(n);
    return NULL;
}

void sc_node_free(struct sc_node *n) {
    if (!n) return;
    sc_carrier_free(n->carrier);
    sc_timer_free(n->timer);
    for (struct look_up *l = n->looking; l; l = l->next) l->node = NULL;
    for (size_t i = 0; i < SAID; i++) free(n->said[i].msg);
    sc_swim_free(n->swim);
    sc_sealer_free(n->sealer);
    free(n);
}
