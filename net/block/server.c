/* Each thread has a loop of its own with some of the connections. Unlike a role's loop it may wait for the disk: that is what these
 * threads are for, and a slow file holds up only its thread's connections. The first thread accepts and deals out in turn. */
#include <errno.h>
#include <pthread.h>
#include <stdatomic.h>
#include <unistd.h>

#include "net/block/block.h"
#include "net/block/pool.h"
#include "net/loop/socket.h"
#include "net/secure/stream.h"

enum { CHUNK_BYTES = 262144, HEAD_BYTES = 9, REASON_MAX = 200, BACKLOG_BYTES = 65536, HANDSHAKE_MS = 10000, SWEEP_MS = 10000 };
enum { EVICTABLE_MS = 1000 }; /* of silence; sooner, its answer may still be on its way */

struct thread {
    struct sc_block_server *server;
    struct sc_loop *loop;
    struct sc_timer *sweep;
    pthread_t id;
    bool runs;
    struct conn *conns;
    unsigned char chunk[CHUNK_BYTES];
};

struct conn {
    struct conn *next, **at;
    struct thread *thread;
    struct sc_stream *stream;
    struct sc_keyring *keys;
    struct sc_buf in; /* requests to answer, from in_at on */
    size_t in_at;
    bool greeted, paused, has_answered;
    struct sc_block_range now; /* being sent; fd -1: none */
    sc_ms moved;
};

struct sc_block_server {
    struct sc_block_server_options o;
    pthread_mutex_t lock; /* guards keys */
    struct sc_keyring *keys;
    int fd;
    struct sc_watch *watch;
    struct sc_timer *pause;
    unsigned n_threads, next;
    struct thread *threads;
    atomic_uint_fast64_t connections, accepted, refused, blocks, bytes;
};

/* ---- answering ---- */

static void drop(struct conn *c) {
    *c->at = c->next;
    if (c->next) c->next->at = c->at;
    if (c->now.fd >= 0) close(c->now.fd);
    sc_buf_free(&c->in);
    sc_keyring_unref(c->keys);
    atomic_fetch_sub(&c->thread->server->connections, 1);
    free(c);
}

static void put_answer(unsigned char *to, unsigned char status, uint64_t len) {
    to[0] = status;
    for (unsigned i = 0; i < 8; i++) to[1 + i] = (unsigned char)(len >> 8 * i);
}

/* Takes the next whole request, and gives the bytes of the answer's beginning; 0: there is none. */
static size_t begin_answer(struct conn *c, unsigned char *to) {
    struct sc_block_server *s = c->thread->server;
    size_t have = c->in.n - c->in_at;
    const unsigned char *p = c->in.p + c->in_at;
    if (!have || have - 1 < p[0]) return 0;
    c->in_at += 1u + p[0];
    struct sc_block_range r = {.fd = -1};
    const char *why = s->o.resolve(s->o.resolve_arg, sc_stream_key_id(c->stream), (struct sc_str){(const char *)p + 1, p[0]}, &r);
    if (why) {
        size_t n = strnlen(why, REASON_MAX);
        put_answer(to, 1, n);
        memcpy(to + HEAD_BYTES, why, n);
        return HEAD_BYTES + n;
    }
    atomic_fetch_add(&s->blocks, 1);
    atomic_fetch_add(&s->bytes, r.len);
    put_answer(to, 0, r.len);
    c->now = r;
    return HEAD_BYTES;
}

/* Reads on in the block being sent; -1: it is not what it was. */
static ssize_t read_block(struct conn *c, unsigned char *to, size_t cap) {
    size_t want = (size_t)SC_MIN(c->now.len, (uint64_t)cap);
    ssize_t n = want ? pread(c->now.fd, to, want, (off_t)c->now.off) : 0;
    if (n < 0 && errno == EINTR) return 0;
    if (n < 0 || (want && !n)) return -1;
    c->now.off += (uint64_t)n;
    c->now.len -= (uint64_t)n;
    if (!c->now.len) {
        close(c->now.fd);
        c->now.fd = -1;
    }
    return n;
}

static void on_produce(void *arg) {
    struct conn *c = arg;
    unsigned char *chunk = c->thread->chunk;
    size_t n = 0;
    while (c->greeted && n + HEAD_BYTES + REASON_MAX < CHUNK_BYTES) { /* small blocks go together */
        if (c->now.fd < 0) {
            size_t head = begin_answer(c, chunk + n);
            if (!head) break;
            n += head;
            if (c->now.fd < 0) continue;
        }
        ssize_t got = read_block(c, chunk + n, CHUNK_BYTES - n);
        if (got < 0) { /* the client must not take what it has for whole */
            sc_stream_free(c->stream);
            drop(c);
            return;
        }
        n += (size_t)got;
    }
    if (c->in_at == c->in.n) c->in_at = c->in.n = 0;
    if (c->paused && c->in.n - c->in_at < BACKLOG_BYTES / 2) {
        c->paused = false;
        sc_stream_pause(c->stream, false);
    }
    if (!n) return;
    c->moved = sc_now(sc_system_clock());
    c->has_answered = true;
    sc_stream_write(c->stream, chunk, n);
}

static void on_received(void *arg, const unsigned char *p, size_t n) {
    struct conn *c = arg;
    c->moved = sc_now(sc_system_clock());
    if (c->in_at) { /* at most the backlog moves */
        memmove(c->in.p, c->in.p + c->in_at, c->in.n - c->in_at);
        c->in.n -= c->in_at;
        c->in_at = 0;
    }
    sc_put_bytes(&c->in, p, n);
    if (!c->greeted && c->in.n >= 4) {
        c->greeted = !memcmp(c->in.p, "SCB\x01", 4);
        c->in_at = 4;
    }
    if (c->in.failed || (!c->greeted && c->in.n >= 4)) {
        atomic_fetch_add(&c->thread->server->refused, 1);
        sc_stream_free(c->stream);
        drop(c);
        return;
    }
    if (c->in.n > BACKLOG_BYTES && !c->paused) {
        c->paused = true;
        sc_stream_pause(c->stream, true);
    }
    sc_stream_wake(c->stream);
}

static void on_ready(void *arg) { (void)arg; }

static void on_ended(void *arg, struct sc_error *why) {
    struct conn *c = arg;
    if (why && !c->greeted) atomic_fetch_add(&c->thread->server->refused, 1);
    sc_error_free(why);
    drop(c);
}

/* ---- connections ---- */

struct arrival {
    struct thread *thread;
    int fd;
    struct sc_address from;
};

static struct sc_error *open_conn(struct conn *c, const struct arrival *a) {
    static const struct sc_stream_events events = {on_ready, on_received, on_produce, on_ended};
    struct sc_block_server *s = a->thread->server;
    char peer[SC_PEER_CHARS];
    struct sc_tls *tls;
    struct sc_error *e = sc_tls_server(c->keys, s->o.find, s->o.find_arg, sc_address_name(peer, &a->from), &tls);
    if (!e) return sc_stream_new(a->thread->loop, a->fd, tls, peer, HANDSHAKE_MS, &events, c, &c->stream);
    close(a->fd);
    return e;
}

/* Its client opens another when it needs one, whereas a client that is refused takes the server for unreachable. */
static void drop_longest_idle(struct thread *t) {
    struct conn *oldest = NULL;
    for (struct conn *c = t->conns; c; c = c->next)
        if (c->has_answered && c->now.fd < 0 && c->in_at == c->in.n && (!oldest || c->moved < oldest->moved)) oldest = c;
    if (!oldest || sc_now(sc_system_clock()) - oldest->moved < EVICTABLE_MS) return;
    sc_stream_free(oldest->stream);
    drop(oldest);
}

static void on_arrival(void *arg) { /* on the connection's own thread */
    struct arrival *a = arg;
    struct thread *t = a->thread;
    if (atomic_load(&t->server->connections) > t->server->o.connections_max / 4 * 3) drop_longest_idle(t);
    atomic_fetch_add(&t->server->accepted, 1);
    struct conn *c = calloc(1, sizeof *c);
    if (c) {
        *c = (struct conn){.thread = t, .now.fd = -1, .at = &t->conns, .next = t->conns, .moved = sc_now(sc_system_clock()),
                           .in.limit = BACKLOG_BYTES + 2 * 65536};
        if (c->next) c->next->at = &c->next;
        t->conns = c;
        pthread_mutex_lock(&t->server->lock);
        c->keys = sc_keyring_ref(t->server->keys);
        pthread_mutex_unlock(&t->server->lock);
        struct sc_error *e = open_conn(c, a);
        if (e) drop(c);
        sc_error_free(e);
    } else {
        close(a->fd);
        atomic_fetch_sub(&t->server->connections, 1);
    }
    free(a);
}

static void deal_out(struct sc_block_server *s, int fd, const struct sc_address *from) {
    struct thread *t = &s->threads[s->next++ % s->n_threads];
    struct arrival *a = atomic_load(&s->connections) < s->o.connections_max ? malloc(sizeof *a) : NULL;
    if (a) {
        *a = (struct arrival){t, fd, *from};
        atomic_fetch_add(&s->connections, 1);
        if (sc_loop_post(t->loop, on_arrival, a)) return;
        atomic_fetch_sub(&s->connections, 1);
        free(a);
    }
    close(fd);
    atomic_fetch_add(&s->refused, 1);
}

static void on_connection(void *arg, int events) {
    (void)events;
    struct sc_block_server *s = arg;
    struct sc_address from;
    int fd = sc_accept(s->fd, &from);
    if (fd >= 0) {
        deal_out(s, fd, &from);
    } else if (errno == EMFILE || errno == ENFILE || errno == ENOBUFS || errno == ENOMEM) {
        sc_watch_set(s->watch, 0);
        sc_timer_start(s->pause, 100, 0);
    }
}

static void accept_again(void *arg) { sc_watch_set(((struct sc_block_server *)arg)->watch, SC_READABLE); }

static void on_sweep(void *arg) {
    struct thread *t = arg;
    sc_ms before = sc_now(sc_system_clock()) - t->server->o.idle_ms;
    for (struct conn *c = t->conns, *next; c; c = next) {
        next = c->next;
        if (c->moved >= before) continue;
        sc_stream_free(c->stream);
        drop(c);
    }
}

/* ---- the server ---- */

static void *run(void *arg) {
    sc_loop_run(((struct thread *)arg)->loop);
    return NULL;
}

static struct sc_error *start_thread(struct sc_block_server *s, struct thread *t) {
    t->server = s;
    SC_TRY(sc_loop_new(&t->loop));
    SC_TRY_ALLOC(t->sweep = sc_timer_new(t->loop, on_sweep, t));
    sc_ms every = SC_MIN(SWEEP_MS, s->o.idle_ms / 2 + 1);
    sc_timer_start(t->sweep, every, every);
    if (t == s->threads) {
        SC_TRY_ALLOC(s->watch = sc_watch_new(t->loop, s->fd, on_connection, s));
        SC_TRY_ALLOC(s->pause = sc_timer_new(t->loop, accept_again, s));
        sc_watch_set(s->watch, SC_READABLE);
    }
    return NULL;
}

struct sc_error *sc_block_server_new(const struct sc_block_server_options *o, const char *host, uint16_t port,
                                     struct sc_block_server **ret, uint16_t *ret_port) {
    struct sc_block_server *s = calloc(1, sizeof *s);
    SC_TRY_ALLOC(s);
    struct sc_error *e = sc_listen(host, port, "another port", &s->fd, ret_port);
    if (e) {
        free(s);
        return e;
    }
    pthread_mutex_init(&s->lock, NULL);
    s->o = *o;
    s->keys = sc_keyring_ref(o->keys);
    if (!s->o.connections_max) s->o.connections_max = SC_MAX(sc_block_descriptor_limit() / 8 * 3, 1024u); /* each may have a file open */
    if (!s->o.idle_ms) s->o.idle_ms = 300000;
    long cpus = sysconf(_SC_NPROCESSORS_ONLN);
    unsigned want = o->threads ? o->threads : (unsigned)SC_MAX(1, SC_MAX(SC_MIN(cpus, 4), SC_MIN(cpus / 4, 16)));
    s->threads = calloc(want, sizeof *s->threads);
    if (!s->threads) e = sc_error_no_memory();
    for (; !e && s->n_threads < want; s->n_threads++) e = start_thread(s, &s->threads[s->n_threads]);
    for (unsigned i = s->n_threads; !e && i-- > 0;) { /* the one that accepts comes last: then all are there */
        s->threads[i].runs = pthread_create(&s->threads[i].id, NULL, run, &s->threads[i]) == 0;
        if (!s->threads[i].runs) e = sc_error_no_memory();
    }
    if (e)
        sc_block_server_free(s);
    else
        *ret = s;
    return e;
}

void sc_block_server_free(struct sc_block_server *s) {
    if (!s) return;
    for (unsigned i = 0; i < s->n_threads; i++) {
        if (!s->threads[i].runs) continue;
        sc_loop_stop(s->threads[i].loop);
        pthread_join(s->threads[i].id, NULL);
    }
    for (unsigned i = 0; i < s->n_threads; i++) sc_loop_free(s->threads[i].loop); /* ends what is left, also the connections */
    close(s->fd);
    free(s->threads);
    sc_keyring_unref(s->keys);
    pthread_mutex_destroy(&s->lock);
    free(s);
}

void sc_block_server_rekey(struct sc_block_server *s, const struct sc_keyring *keys) {
    struct sc_keyring *next = sc_keyring_ref(keys);
    pthread_mutex_lock(&s->lock);
    struct sc_keyring *old = s->keys;
    s->keys = next;
    pthread_mutex_unlock(&s->lock);
    sc_keyring_unref(old);
}

struct sc_block_figures sc_block_server_figures(struct sc_block_server *s) {
    return (struct sc_block_figures){atomic_load(&s->connections), atomic_load(&s->accepted), atomic_load(&s->refused),
                                     atomic_load(&s->blocks), atomic_load(&s->bytes)};
}
