#include "roles/common/proto/peers.h"

/* ---- outbox --------------------------------------------------------------------------------------------------------- */

static void lose(struct sc_outbox *o, uint64_t peer) {
    if (o->n_lost < SC_COUNTOF(o->lost)) o->lost[o->n_lost] = peer;
    if (o->n_lost <= SC_COUNTOF(o->lost)) o->n_lost++;
}

static void put(struct sc_outbox *o, uint64_t peer, uint32_t type, const void *msg, size_t n) {
    struct sc_out *out = sc_arena_alloc(&o->mem, sizeof *out + n);
    if (!out) {
        lose(o, peer);
        return;
    }
    *out = (struct sc_out){.peer = peer, .type = type, .n = n};
    if (n) memcpy(out->msg, msg, n);
    if (o->last)
        o->last->next = out;
    else
        o->first = out;
    o->last = out;
}

void sc_outbox_send(struct sc_outbox *o, uint64_t peer, uint32_t type, const ProtobufCMessage *m) {
    if (!peer) return;
    struct sc_buf b = {0};
    struct sc_error *e = sc_msg_encode(&b, type, m);
    if (e)
        lose(o, peer);
    else
        put(o, peer, type, b.p, b.n);
    sc_error_free(e);
    sc_buf_free(&b);
}

void sc_outbox_close(struct sc_outbox *o, uint64_t peer) {
    if (peer) put(o, peer, 0, NULL, 0);
}

void sc_outbox_free(struct sc_outbox *o) {
    sc_arena_free(&o->mem);
    *o = (struct sc_outbox){0};
}

/* ---- peers ---------------------------------------------------------------------------------------------------------- */

/* Position of the peer, or where it would stand. */
static size_t position(const struct sc_peers *p, uint64_t id) {
    size_t lo = 0, hi = p->n;
    while (lo < hi) {
        size_t mid = lo + (hi - lo) / 2;
        if (p->v[mid]->id < id)
            lo = mid + 1;
        else
            hi = mid;
    }
    return lo;
}

bool sc_peers_is_restricted(const struct sc_peers *p, uint64_t id) {
    size_t at = position(p, id);
    return at == p->n || p->v[at]->id != id || p->v[at]->restricted;
}

static void on_message(struct sc_link *l, uint32_t type, const void *msg, size_t n) {
    struct sc_peer *peer = l->user;
    struct sc_peers *p = peer->in;
    ProtobufCMessage *m;
    if (peer->why) return; /* closing already */
    struct sc_error *e = sc_msg_decode(&p->message_arena, type, msg, n, "a peer", &m);
    if (e) {
        peer->why = e;
        l->close(l);
    } else {
        p->message(p->arg, peer->id, type, m);
    }
    sc_arena_reset(&p->message_arena);
    sc_peers_flush(p);
}

static void on_closed(struct sc_link *l, struct sc_error *why) {
    struct sc_peer *peer = l->user, **to;
    struct sc_peers *p = peer->in;
    size_t at = position(p, peer->id);
    memmove(&p->v[at], &p->v[at + 1], (--p->n - at) * sizeof *p->v);
    peer->link = NULL;
    if (peer->why)
        sc_error_free(why); /* what was wrong with its message says more */
    else
        peer->why = why;
    for (to = &p->ended; *to; to = &(*to)->next) continue;
    *to = peer;
    sc_peers_flush(p);
}

static const struct sc_link_events link_events = {on_message, on_closed};

const struct sc_link_events *sc_peers_add(struct sc_peers *p, struct sc_link *l, uint64_t *ret_id) {
    if (p->n == p->cap) {
        size_t cap = p->cap ? p->cap * 2 : 16;
        struct sc_peer **v = realloc(p->v, cap * sizeof *v);
        if (!v) return NULL;
        p->v = v;
        p->cap = cap;
    }
    struct sc_peer *peer = calloc(1, sizeof *peer);
    if (!peer) return NULL;
    *peer = (struct sc_peer){.id = ++p->last_id, .link = l, .in = p};
    p->v[p->n++] = peer;
    l->user = peer;
    *ret_id = peer->id;
    if (p->is_closed) sc_outbox_close(p->outbox, peer->id); /* a refusal would make the peer report an error */
    return &link_events;
}

static void close_links(struct sc_peers *p) {
    uint64_t below = UINT64_MAX;
    for (size_t at; (at = position(p, below)) > 0;) { /* a closed link may leave the list at once */
        below = p->v[at - 1]->id;
        p->v[at - 1]->link->close(p->v[at - 1]->link);
    }
}

static void send_all(struct sc_peers *p, struct sc_outbox *o) {
    for (const struct sc_out *out = o->first; out; out = out->next) {
        size_t at = position(p, out->peer);
        if (at == p->n || p->v[at]->id != out->peer) continue; /* gone meanwhile */
        struct sc_link *l = p->v[at]->link;
        if (!out->type || !l->send(l, out->type, out->msg, out->n)) l->close(l);
    }
    if (o->n_lost > SC_COUNTOF(o->lost)) {
        close_links(p);
        return;
    }
    for (uint32_t i = 0; i < o->n_lost; i++) {
        size_t at = position(p, o->lost[i]);
        if (at < p->n && p->v[at]->id == o->lost[i]) p->v[at]->link->close(p->v[at]->link);
    }
}

static void send_and_tell(struct sc_peers *p) {
    while (p->outbox->first || p->outbox->n_lost || p->ended) {
        struct sc_outbox taken = *p->outbox;
        *p->outbox = (struct sc_outbox){0};
        send_all(p, &taken);
        sc_outbox_free(&taken);
        struct sc_peer *peer = p->ended;
        if (!peer) continue;
        p->ended = peer->next;
        p->closed(p->arg, peer->id, peer->why);
        free(peer);
    }
}

/* A link may report its end from within send or close, and a machine answers news with more messages: both wait for their turn
 * here instead of nesting. */
void sc_peers_flush(struct sc_peers *p) {
    if (p->flushing) return;
    p->flushing = true;
    do {
        send_and_tell(p);
        if (p->settled) p->settled(p->arg);
    } while (p->outbox->first || p->outbox->n_lost || p->ended);
    p->flushing = false;
}

void sc_peers_close_all(struct sc_peers *p) {
    p->is_closed = true;
    close_links(p);
}

void sc_peers_free(struct sc_peers *p) {
    for (size_t i = 0; i < p->n; i++) {
        sc_error_free(p->v[i]->why);
        free(p->v[i]);
    }
    for (struct sc_peer *e = p->ended, *next; e; e = next) {
        next = e->next;
        sc_error_free(e->why);
        free(e);
    }
    free(p->v);
    sc_arena_free(&p->message_arena);
    p->v = NULL;
    p->ended = NULL;
    p->n = p->cap = 0;
}
