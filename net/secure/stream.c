#include "net/secure/stream.h"

#include <errno.h>
#include <sys/socket.h>
#include <unistd.h>

#include "net/loop/socket.h"

enum { LOW_BYTES = 65536, READ_BYTES = 65536, RECORD_BYTES = 16384, TURNS = 16, FAREWELL_MS = 1000 };

struct sc_stream {
    struct sc_loop *loop;
    int fd;
    struct sc_tls *tls;
    struct sc_watch *watch;
    struct sc_timer *timer; /* the handshake's, then the farewell's */
    struct sc_hook soon, at_free;
    const struct sc_stream_events *events;
    void *arg;
    struct sc_error *why; /* of sc_stream_finish */
    bool open, finishing, said_farewell, send_failed, full, paused, dead;
    unsigned busy; /* calls that are on the stack */
    sc_ms heard, handshake_ms;
    char peer[SC_PEER_CHARS];
};

const char *sc_stream_key_id(const struct sc_stream *s) { return sc_tls_key_id(s->tls); }
sc_ms sc_stream_heard_ms(const struct sc_stream *s) { return s->heard; }

/* ---- the end ---- */

static void leave(struct sc_stream *s) {
    if (--s->busy || !s->dead) return;
    sc_tls_free(s->tls);
    free(s);
}

static void close_down(struct sc_stream *s) {
    s->dead = true;
    sc_hook_remove(&s->soon);
    sc_hook_remove(&s->at_free);
    sc_watch_free(s->watch);
    sc_timer_free(s->timer);
    close(s->fd);
    sc_error_free(s->why);
    s->why = NULL;
}

void sc_stream_free(struct sc_stream *s) {
    if (!s || s->dead) return;
    s->busy++;
    close_down(s);
    leave(s);
}

/* Takes `why`; after sc_stream_finish its reason counts. */
static void end(struct sc_stream *s, struct sc_error *why) {
    if (s->finishing) {
        sc_error_free(why);
        why = s->why;
        s->why = NULL;
    }
    close_down(s);
    s->events->ended(s->arg, why);
}

static void lost(struct sc_stream *s, const char *reason) {
    end(s, SC_ERR(PEER_LOST, {"peer", s->peer}, {"reason", reason}));
}

/* ---- sending ---- */

static void update_watch(struct sc_stream *s) {
    sc_watch_set(s->watch, (s->paused && !s->finishing && !s->send_failed ? 0 : SC_READABLE) | (s->full ? SC_WRITABLE : 0));
}

static size_t fill(struct sc_stream *s, const unsigned char **ret_p) {
    size_t n;
    *ret_p = sc_tls_waiting(s->tls, &n);
    if (n < LOW_BYTES && s->open && !s->said_farewell) {
        s->events->produce(s->arg);
        if (s->dead) return 0;
        *ret_p = sc_tls_waiting(s->tls, &n);
    }
    if (!n && s->finishing && !s->said_farewell) {
        s->said_farewell = true;
        sc_tls_farewell(s->tls);
        *ret_p = sc_tls_waiting(s->tls, &n);
    }
    return n;
}

static void send_some(struct sc_stream *s) {
    const unsigned char *p;
    s->full = false;
    for (int turn = 0; !s->send_failed; turn++) {
        size_t n = fill(s, &p);
        if (s->dead) return;
        if (!n) {
            if (s->said_farewell) shutdown(s->fd, SHUT_WR);
            break;
        }
        ssize_t sent = turn < TURNS ? send(s->fd, p, n, MSG_NOSIGNAL) : -1;
        if (sent >= 0) {
            sc_tls_sent(s->tls, (size_t)sent);
        } else if (turn == TURNS || errno == EAGAIN) { /* others on this loop want their turn too */
            s->full = true;
            break;
        } else if (errno != EINTR) {
            s->send_failed = true; /* the peer may have said why: reading finds out */
        }
    }
    sc_hook_remove(&s->soon); /* what `produce` wrote has been seen to */
    update_watch(s);
}

static void flush(void *arg) {
    struct sc_stream *s = arg;
    s->busy++;
    send_some(s);
    leave(s);
}

void sc_stream_wake(struct sc_stream *s) {
    if (!s->full && !s->dead) sc_loop_soon(s->loop, &s->soon);
}

void sc_stream_write(struct sc_stream *s, const void *p, size_t n) {
    if (!n || s->dead || s->said_farewell) return;
    struct sc_error *e = sc_tls_write(s->tls, p, n);
    if (e) {
        s->send_failed = true;
        sc_stream_finish(s, e);
    }
    sc_stream_wake(s);
}

void sc_stream_finish(struct sc_stream *s, struct sc_error *why) {
    if (s->finishing || s->dead) {
        sc_error_free(why);
        return;
    }
    s->finishing = true;
    s->why = why;
    sc_timer_start(s->timer, s->open && !s->send_failed ? FAREWELL_MS : 0, 0);
    sc_stream_wake(s);
}

void sc_stream_pause(struct sc_stream *s, bool paused) {
    s->paused = paused;
    if (!s->dead) update_watch(s);
}

void sc_stream_leave(struct sc_stream *s) {
    if (s->dead) return;
    s->busy++;
    s->finishing = true;
    send_some(s);
    if (!s->dead) close_down(s);
    leave(s);
}

/* ---- receiving ---- */

/* False: no plain text can follow yet. */
static bool shake_hands(struct sc_stream *s) {
    bool done;
    struct sc_error *e = sc_tls_handshake(s->tls, &done);
    send_some(s); /* also the alert that goes with an error */
    if (e) {
        end(s, e);
        return false;
    }
    if (!done) return false;
    s->open = true;
    if (!s->finishing) sc_timer_stop(s->timer);
    s->events->ready(s->arg);
    if (s->dead) return false;
    sc_stream_wake(s);
    return true;
}

static void take(struct sc_stream *s, const unsigned char *p, size_t n) {
    unsigned char text[RECORD_BYTES];
    sc_tls_feed(s->tls, p, n);
    if (!s->open && !shake_hands(s)) return;
    while (!s->dead) {
        struct sc_error *e = sc_tls_read(s->tls, text, sizeof text, &n);
        if (e) {
            end(s, e);
        } else if (n) {
            if (!s->finishing) s->events->received(s->arg, text, n);
        } else {
            if (sc_tls_ended(s->tls)) end(s, NULL);
            return;
        }
    }
}

static void receive(struct sc_stream *s) {
    unsigned char buf[READ_BYTES];
    ssize_t n = recv(s->fd, buf, sizeof buf, 0);
    if (n > 0) {
        s->heard = sc_now(sc_loop_clock(s->loop));
        take(s, buf, (size_t)n);
    } else if (n == 0) {
        lost(s, "the peer closed the connection unexpectedly");
    } else if (errno != EAGAIN && errno != EINTR) {
        lost(s, strerror(errno));
    } else if (s->send_failed) {
        lost(s, "the peer stopped accepting data");
    }
}

static void on_events(void *arg, int events) {
    struct sc_stream *s = arg;
    s->busy++;
    if (events & SC_WRITABLE) send_some(s);
    if (!s->dead && (events & SC_READABLE || s->send_failed)) receive(s);
    leave(s);
}

static void on_timer(void *arg) {
    struct sc_stream *s = arg;
    s->busy++;
    end(s, s->finishing ? NULL
                        : SC_ERR(DEADLINE, {"peer", s->peer}, {"timeout", SC_F("%" PRId64 " ms", s->handshake_ms)},
                                 {"what", "the TLS handshake did not complete"}));
    leave(s);
}

static void on_loop_free(void *arg) {
    struct sc_stream *s = arg;
    s->busy++;
    end(s, SC_ERR(CANCELLED, {"reason", "the process is shutting down"}));
    leave(s);
}

/* ---- the beginning ---- */

struct sc_error *sc_stream_new(struct sc_loop *l, int fd, struct sc_tls *tls, const char *peer, sc_ms handshake_ms,
                               const struct sc_stream_events *events, void *arg, struct sc_stream **ret) {
    struct sc_stream *s = calloc(1, sizeof *s);
    if (s) {
        *s = (struct sc_stream){.loop = l, .fd = fd, .tls = tls, .events = events, .arg = arg, .handshake_ms = handshake_ms};
        s->watch = sc_watch_new(l, fd, on_events, s);
        s->timer = sc_timer_new(l, on_timer, s);
    }
    bool done;
    struct sc_error *e = s && s->watch && s->timer ? sc_tls_handshake(tls, &done) : sc_error_no_memory(); /* a client begins */
    if (e) {
        if (s) {
            sc_watch_free(s->watch);
            sc_timer_free(s->timer);
        }
        free(s);
        close(fd);
        sc_tls_free(tls);
        return e;
    }
    snprintf(s->peer, sizeof s->peer, "%s", peer);
    s->heard = sc_now(sc_loop_clock(l));
    s->soon = (struct sc_hook){.fn = flush, .arg = s};
    s->at_free = (struct sc_hook){.fn = on_loop_free, .arg = s};
    sc_loop_at_free(l, &s->at_free);
    sc_timer_start(s->timer, handshake_ms, 0);
    sc_stream_wake(s);
    *ret = s;
    return NULL;
}
