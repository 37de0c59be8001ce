#include <errno.h>
#include <netdb.h>
#include <poll.h>
#include <unistd.h>

#include "base/condition.h"
#include "net/loop/blocking.h"
#include "private.h"

#define ANONYMOUS_MAX 256u /* connections; one more ends the oldest, so that silent ones cannot lock users out */
#define ANONYMOUS_BYTES_MAX ((uint64_t)64 << 10)
#define UNRESERVED_BYTES ((size_t)256 << 10) /* of each call */
#define BUDGET_BYTES ((size_t)64 << 20)
#define PAUSE_MS 100
#define ACCEPT_WAIT_MS 60000
#define LINGER_MS 1000

static sc_ms now(void) {
    return sc_now(sc_system_clock());
}

const char *sc_thrift_take_reason(struct sc_error *e, char buf[SC_THRIFT_REASON_CHARS]) {
    const size_t n = (size_t)snprintf(buf, SC_THRIFT_REASON_CHARS, "[%.200s] ", sc_error_name(e));
    sc_error_message(e, buf + n, SC_THRIFT_REASON_CHARS - n);
    sc_error_free(e);
    return buf;
}

/* ---- limits ---- */

sc_ms sc_thrift_deadline(const struct sc_thrift_peer *p, bool is_in_message) {
    const struct sc_thrift_options *o = &p->listener->options;
    return p->is_admitted ? now() + (is_in_message ? o->stall_ms : o->idle_ms) : p->login_deadline;
}

struct sc_error *sc_thrift_check_size(const struct sc_thrift_peer *p, uint64_t request_bytes) {
    const uint64_t most = p->is_admitted ? (uint64_t)p->listener->options.message_max_bytes : ANONYMOUS_BYTES_MAX;
    if (request_bytes <= most)
        return NULL;
    return SC_ERR(THRIFT_LIMIT, {"limit", SC_F("%" PRIu64 " bytes for a request", most)},
                  {"remedy", p->is_admitted ? "send less, or increase hive.server2.thrift.max.message.size"
                                            : "authenticate first"});
}

bool sc_thrift_has_left(struct sc_thrift_client *client) {
    return poll(&(struct pollfd){SC_CONTAINER_OF(client, struct sc_thrift_peer, client)->fd, POLLRDHUP}, 1, 0) > 0;
}

/* With the lock. */
static bool try_to_reserve(struct sc_thrift_peer *p, size_t bytes) {
    struct sc_thrift_listener *l = p->listener;
    const size_t total = l->reserved_bytes - p->reserved_bytes + bytes;
    if (total > BUDGET_BYTES && l->overdrawn && l->overdrawn != p)
        return false;
    if (total > BUDGET_BYTES)
        l->overdrawn = p;
    l->reserved_bytes = total;
    p->reserved_bytes = bytes;
    return true;
}

struct sc_error *sc_thrift_reserve(struct sc_thrift_client *client, size_t bytes) {
    struct sc_thrift_peer *p = SC_CONTAINER_OF(client, struct sc_thrift_peer, client);
    struct sc_thrift_listener *l = p->listener;
    if (bytes <= p->reserved_bytes + UNRESERVED_BYTES)
        return NULL;
    const sc_ms deadline = now() + 5 * l->options.stall_ms; /* longer than a stalled client holds its share */
    pthread_mutex_lock(&l->lock);
    while (!try_to_reserve(p, bytes) && now() < deadline && !sc_thrift_has_left(client))
        sc_cond_wait_for(&l->released, &l->lock, PAUSE_MS);
    pthread_mutex_unlock(&l->lock);
    if (p->reserved_bytes == bytes)
        return NULL;
    return SC_ERR(THRIFT_LIMIT, {"limit", SC_F("%zu MiB for the large messages of all clients", BUDGET_BYTES >> 20)},
                  {"remedy", "try again, or fetch fewer rows at a time"});
}

void sc_thrift_release(struct sc_thrift_peer *p) {
    struct sc_thrift_listener *l = p->listener;
    if (!p->reserved_bytes)
        return;
    pthread_mutex_lock(&l->lock);
    l->reserved_bytes -= p->reserved_bytes;
    if (l->overdrawn == p)
        l->overdrawn = NULL;
    pthread_cond_broadcast(&l->released);
    pthread_mutex_unlock(&l->lock);
    p->reserved_bytes = 0;
}

/* ---- connections ---- */

/* With the lock. `to` may be NULL. */
static void move(struct sc_thrift_peer *p, struct sc_thrift_peers *to) {
    struct sc_thrift_listener *l = p->listener;
    l->n_anonymous += (unsigned)(to == &l->anonymous) - (p->list == &l->anonymous);
    l->n_admitted += (unsigned)(to == &l->admitted) - (p->list == &l->admitted);
    if (p->list)
        TAILQ_REMOVE(p->list, p, link);
    if (to)
        TAILQ_INSERT_TAIL(to, p, link);
    p->list = to;
}

/* With the lock. Its thread finds the socket ended. */
static void disconnect(struct sc_thrift_peer *p) {
    shutdown(p->fd, SHUT_RDWR);
    move(p, NULL);
}

struct sc_error *sc_thrift_admit(struct sc_thrift_peer *p) {
    struct sc_thrift_listener *l = p->listener;
    pthread_mutex_lock(&l->lock);
    if (p->list == &l->anonymous && l->n_admitted < l->options.connections_max)
        move(p, &l->admitted);
    p->client.is_authenticated = p->is_admitted = p->list == &l->admitted;
    pthread_mutex_unlock(&l->lock);
    if (p->is_admitted)
        return NULL;
    struct sc_error *e = SC_ERR(THRIFT_LIMIT, {"limit", SC_F("%" PRId64 " connections", l->options.connections_max)},
                                {"remedy", "close some, or increase hive.server2.thrift.max.worker.threads"});
    return sc_thrift_report_refusal(p, e);
}

static void free_peer(struct sc_thrift_peer *p) {
    pthread_mutex_lock(&p->listener->lock);
    move(p, NULL);
    pthread_mutex_unlock(&p->listener->lock);
    close(p->fd);
    sodium_memzero(&p->client, sizeof p->client);
    free(p);
}

/* Closing a socket with unread bytes resets it, and the client would lose the reason. */
static void linger(int fd) {
    const sc_ms deadline = now() + LINGER_MS;
    char discarded[16384];
    shutdown(fd, SHUT_WR);
    while (now() < deadline && !sc_receive_some(fd, discarded, &(size_t){sizeof discarded}, deadline, NULL))
        continue;
}

static void serve(void *arg) {
    struct sc_thrift_peer *p = arg;
    (void)getnameinfo((const struct sockaddr *)&p->address.addr, p->address.n, p->client.address,
                      sizeof p->client.address, NULL, 0, NI_NUMERICHOST);
    sc_enable_keepalive(p->fd);
    (p->listener->options.http_path ? sc_thrift_serve_http : sc_thrift_serve_binary)(p);
    linger(p->fd);
    free_peer(p);
}

static void accept_one(struct sc_thrift_listener *l, int socket) {
    struct sc_thrift_peer *p = calloc(1, sizeof *p);
    const int fd = p ? sc_accept(socket, &p->address) : -1;
    if (fd < 0) {
        if (errno != EAGAIN && errno != ECONNABORTED)
            sc_sleep(PAUSE_MS, &l->stop);
        free(p);
        return;
    }
    p->fd = fd;
    p->listener = l;
    p->login_deadline = now() + l->options.login_ms;
    pthread_mutex_lock(&l->lock);
    if (l->n_anonymous == ANONYMOUS_MAX)
        disconnect(TAILQ_FIRST(&l->anonymous));
    move(p, &l->anonymous);
    pthread_mutex_unlock(&l->lock);
    if (!sc_thread_pool_run(l->pool, serve, p))
        free_peer(p);
}

static void *accept_all(void *arg) {
    struct sc_thrift_listener *l = arg;
    pthread_setname_np(pthread_self(), "thrift-accept");
    while (!sc_cancelled(&l->stop)) {
        struct pollfd sockets[SC_LISTENERS_MAX] = {{0}};
        for (size_t i = 0; i < l->sockets.n; i++)
            sockets[i] = (struct pollfd){l->sockets.fds[i], POLLIN};
        (void)poll(sockets, l->sockets.n, ACCEPT_WAIT_MS);
        for (size_t i = 0; i < SC_LISTENERS_MAX; i++)
            if (sockets[i].revents)
                accept_one(l, sockets[i].fd);
    }
    return NULL;
}

/* ---- starting and stopping ---- */

static struct sc_error *check_keytab(const struct sc_thrift_options *o, bool is_spnego) {
    struct sc_sasl *acceptor = NULL;
    struct sc_error *e =
        (is_spnego ? o->spnego_keytab : o->keytab) ? sc_thrift_new_acceptor(o, is_spnego, &acceptor) : NULL;
    sc_sasl_free(acceptor);
    return e;
}

struct sc_error *sc_thrift_listen(const struct sc_thrift_options *o, struct sc_thrift_listener **ret) {
    struct sc_thrift_listener *l = *ret = calloc(1, sizeof *l);
    SC_TRY_ALLOC(l);
    l->options = *o;
    l->site.settings = (struct sc_web_settings){.certificate_file = o->certificate, .key_file = o->key};
    pthread_mutex_init(&l->lock, NULL);
    sc_cond_init(&l->released);
    TAILQ_INIT(&l->anonymous);
    TAILQ_INIT(&l->admitted);
    if (sodium_init() < 0)
        return SC_ERR(IO, {"action", "start"}, {"path", "libsodium"}, {"reason", "initialization failed"});
    crypto_auth_keygen(l->cookie_key);
    if (o->certificate)
        SC_TRY(sc_tls_identity_load(o->certificate, o->key, true, &l->identity));
    if (o->http_path)
        SC_TRY(sc_site_prepare(&l->site));
    SC_TRY(check_keytab(o, false));
    SC_TRY(check_keytab(o, true));
    SC_TRY(sc_thread_pool_new("thrift-client", (uint32_t)o->connections_max + 2 * ANONYMOUS_MAX, &l->pool));
    SC_TRY(sc_listeners_open(o->host, o->port, &l->sockets));
    const int code = pthread_create(&l->acceptor, NULL, accept_all, l);
    l->has_acceptor = !code;
    return code ? SC_ERR(IO, {"action", "start"}, {"path", "a thread of the server"}, {"reason", strerror(code)})
                : NULL;
}

uint16_t sc_thrift_port(const struct sc_thrift_listener *l) {
    return l->sockets.port;
}

void sc_thrift_collect(const struct sc_thrift_listener *l, struct sc_snapshot *s) {
    SC_SAMPLE(s, THRIFT_CONNECTIONS, l->n_admitted, NULL);
    SC_SAMPLE(s, THRIFT_REFUSED, sc_counter_get(&l->refused), NULL);
}

void sc_thrift_stop(struct sc_thrift_listener *l) {
    if (!l)
        return;
    sc_cancel_set(&l->stop, SC_CANCEL_SHUTDOWN);
    if (l->has_acceptor) {
        shutdown(l->sockets.fds[0], SHUT_RD); /* ends its poll */
        pthread_join(l->acceptor, NULL);
    }
    sc_listeners_close(&l->sockets);
    pthread_mutex_lock(&l->lock);
    while (l->n_anonymous || l->n_admitted)
        disconnect(TAILQ_FIRST(l->n_anonymous ? &l->anonymous : &l->admitted));
    pthread_mutex_unlock(&l->lock);
    sc_thread_pool_free(l->pool);
    sc_site_close(&l->site);
    sc_tls_identity_free(l->identity);
    pthread_cond_destroy(&l->released);
    pthread_mutex_destroy(&l->lock);
    free(l);
}
