#include "members.h"

/* ---- by instance and by address: nobody is taken out before the next rebuild --------------------------------------------- */

static uint64_t address_hash(const struct sc_gossip_address *at) {
    uint64_t ip[2];
    memcpy(ip, at->ip, sizeof ip);
    return sc_mix64(ip[0] ^ ip[1] ^ (uint64_t)at->port << 16);
}

static struct slot *id_slot(const struct members *t, const uint64_t id[2]) { /* an instance is random: its own hash */
    uint32_t mask = 2 * t->cap - 1, i = (uint32_t)id[0] & mask;
    while (t->by_id[i].m && (t->by_id[i].hash != id[0] || t->by_id[i].m->id[1] != id[1])) i = (i + 1) & mask;
    return &t->by_id[i];
}

static struct slot *address_slot(const struct members *t, const struct sc_gossip_address *at) {
    uint64_t hash = address_hash(at);
    uint32_t mask = 2 * t->cap - 1, i = (uint32_t)hash & mask;
    while (t->by_address[i].m && (t->by_address[i].hash != hash || !sc_gossip_same_address(&t->by_address[i].m->at, at))) i = (i + 1) & mask;
    return &t->by_address[i];
}

struct member *member_find(const struct members *t, const uint64_t id[2]) { return id_slot(t, id)->m; }
struct member *member_at(const struct members *t, const struct sc_gossip_address *at) { return address_slot(t, at)->m; }

static void enter(struct members *t, struct member *m) {
    *id_slot(t, m->id) = (struct slot){m->id[0], m};
    if (!m->replaced) *address_slot(t, &m->at) = (struct slot){address_hash(&m->at), m};
}

static void enter_all(struct members *t) {
    memset(t->by_id, 0, 2 * (size_t)t->cap * sizeof *t->by_id);
    memset(t->by_address, 0, 2 * (size_t)t->cap * sizeof *t->by_address);
    for (uint32_t i = 0; i < t->n; i++) enter(t, t->v[i]);
}

static bool grow(struct members *t) {
    uint32_t cap = t->cap ? t->cap * 2 : 16;
    if (cap > SC_GOSSIP_MEMBERS_MAX) return false;
    struct members next = *t;
    next.cap = cap;
    next.v = malloc(cap * sizeof *next.v);
    next.part = malloc(cap);
    next.order = malloc(cap * sizeof *next.order);
    next.rumours = malloc(cap * sizeof *next.rumours);
    next.by_id = malloc(2 * (size_t)cap * sizeof *next.by_id);
    next.by_address = malloc(2 * (size_t)cap * sizeof *next.by_address);
    bool ok = next.v && next.part && next.order && next.rumours && next.by_id && next.by_address;
    if (ok && t->n) memcpy(next.v, t->v, t->n * sizeof *next.v), memcpy(next.part, t->part, t->n);
    if (ok && t->live) memcpy(next.order, t->order, t->live * sizeof *next.order);
    if (ok && t->n_rumours) memcpy(next.rumours, t->rumours, t->n_rumours * sizeof *next.rumours);
    struct members *old = ok ? t : &next;
    free(old->v), free(old->part), free(old->order), free(old->rumours), free(old->by_id), free(old->by_address);
    if (!ok) return false;
    *t = next;
    enter_all(t);
    return true;
}

struct member *member_add(struct members *t, const uint64_t id[2], uint32_t incarnation, const struct sc_gossip_address *at, const unsigned char *record,
                          size_t size) {
    struct member *m = t->n < t->cap || grow(t) ? malloc(sizeof *m + size) : NULL;
    if (!m) return NULL;
    *m = (struct member){.id = {id[0], id[1]}, .at = *at, .size = (uint16_t)size, .incarnation = incarnation, .state = SC_MEMBER_ALIVE, .rumour = QUIET};
    memcpy(m->record, record, size);
    t->part[t->n] = part_of(id);
    t->v[t->n++] = m;
    enter(t, m);
    members_digest(t, m);
    return m;
}

void members_free(struct members *t) {
    for (uint32_t i = 0; i < t->n; i++) free(t->v[i]);
    free(t->v), free(t->part), free(t->order), free(t->rumours), free(t->by_id), free(t->by_address), free(t->suspects);
}

void members_sweep(struct members *t, sc_ms before) {
    uint32_t n = 0;
    if (t->gone_at > before || t->n == t->live + 1) return; /* nobody is, or not for so long */
    t->gone_at = SC_NEVER;
    for (uint32_t i = 0; i < t->n; i++) {
        struct member *m = t->v[i];
        if (!is_gone(m) || m->gone_at > before) {
            if (is_gone(m)) t->gone_at = SC_MIN(t->gone_at, m->gone_at);
            t->part[n] = t->part[i];
            t->v[n++] = m;
            continue;
        }
        rumour_end(t, m);
        free(m);
    }
    if (n == t->n) return;
    t->n = n;
    enter_all(t);
}

/* ---- the order of being asked ------------------------------------------------------------------------------------------- */

static void put_at(struct members *t, uint32_t i, struct member *m) {
    t->order[i] = m;
    m->order = i;
}

/* Each news is told so often that, with a loss here and there, it misses one of `live` members once in a hundred times; comparing
 * digests finds that one. */
static void set_spread(struct members *t) {
    uint32_t log2 = 0;
    while (t->live >> log2) log2++;
    t->spread = log2 + 2;
}

void member_live(struct members *t, struct member *m, struct sc_rand *r) {
    uint32_t i = t->cursor + (uint32_t)sc_rand_below(r, t->live - t->cursor + 1);
    if (i < t->live) put_at(t, t->live, t->order[i]);
    put_at(t, i, m);
    t->live++;
    set_spread(t);
}

void member_die(struct members *t, struct member *m) {
    uint32_t hole = m->order;
    if (hole < t->cursor) { /* those before the cursor have been asked, and stay there */
        put_at(t, hole, t->order[--t->cursor]);
        hole = t->cursor;
    }
    if (hole != --t->live) put_at(t, hole, t->order[t->live]); /* else what lies there is who has just moved, and must keep the new place */
    set_spread(t);
}

void member_first(struct members *t, struct member *m) {
    uint32_t to = m->order < t->cursor ? --t->cursor : t->cursor, from = m->order;
    if (to >= t->live) return;
    put_at(t, from, t->order[to]);
    put_at(t, to, m);
}

void members_shuffle(struct members *t, struct sc_rand *r) {
    for (uint32_t i = t->live; i > 1; i--) {
        uint32_t j = (uint32_t)sc_rand_below(r, i);
        struct member *m = t->order[j];
        put_at(t, j, t->order[i - 1]);
        put_at(t, i - 1, m);
    }
    t->cursor = 0;
}

/* ---- suspects ------------------------------------------------------------------------------------------------------------ */

struct suspicion *suspicion_of(const struct members *t, const struct member *m) { return &t->suspects[m->suspicion]; }

struct suspicion *suspicion_begin(struct members *t, struct member *m) {
    if (t->n_suspects == t->cap_suspects) {
        uint32_t cap = t->cap_suspects ? t->cap_suspects * 2 : 8;
        struct suspicion *v = realloc(t->suspects, cap * sizeof *v);
        if (!v) return NULL;
        t->suspects = v;
        t->cap_suspects = cap;
    }
    m->suspicion = t->n_suspects++;
    struct suspicion *x = suspicion_of(t, m);
    *x = (struct suspicion){.m = m};
    return x;
}

void suspicion_end(struct members *t, struct member *m) {
    struct suspicion *x = suspicion_of(t, m);
    *x = t->suspects[--t->n_suspects];
    x->m->suspicion = m->suspicion;
}

/* ---- rumours --------------------------------------------------------------------------------------------------------------- */

void rumour_begin(struct members *t, struct member *m) {
    if (m->rumour == QUIET) m->rumour = t->n_rumours++;
    t->rumours[m->rumour] = (struct rumour){m, 0};
}

void rumour_end(struct members *t, struct member *m) {
    if (m->rumour == QUIET) return;
    t->rumours[m->rumour] = t->rumours[--t->n_rumours];
    t->rumours[m->rumour].m->rumour = m->rumour;
    m->rumour = QUIET;
}

void rumour_told(struct members *t, struct member *m) {
    if (m->rumour != QUIET && ++t->rumours[m->rumour].told >= t->spread) rumour_end(t, m);
}

void rumours_settled(struct members *t) {
    for (uint32_t i = 0; i < t->n_rumours;) {
        struct member *m = t->rumours[i].m;
        if (m->state == SC_MEMBER_SUSPECT)
            i++;
        else
            rumour_end(t, m); /* another takes its place */
    }
}
