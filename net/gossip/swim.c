/* The protocol; members.c has the lists.
 *
 * Few news travel as rumours, on the messages that are sent anyway. Many, and those that somebody has missed, travel by comparing lists
 * (SYNC), as soon as two members see by their digests that they differ. Who begins sends the digests of 256 parts of its list (next = 1).
 * The other answers which of them are not like its own, with as many of its members there as fit. From then on each message is the answer
 * to the one before, and says where the sender's list goes on (`next`) and from where it wants the receiver's (`want`); 0: that was all.
 * Only the one who began remembers anything, and says it again when no answer comes. Places count from 1, in order of arrival. */
#include "swim.h"

#include "members.h"

enum { ASKED_MAX = 3, RELAYS = 32, SEEDS_MAX = 16, HEALTH_MAX = 8, TRIES = 3, LEAVE_TELLS = 8, RECALLED_MAX = 4, WARNED_MAX = 4 };
#define LATE_MS 150          /* a tick that comes later than this means that we did not run */
#define HOLD_MS 50           /* after that, for what came meanwhile to be heard first */
#define JUDGE_MS 100         /* suspects are looked at no more often */
#define COMPARE_MS 500       /* between comparisons, while they tell us something; else up to */
#define COMPARE_MAX_MS 8000
#define MANY 24u             /* news: more travel faster by lists */
#define AGREED 6u            /* members in a row that see what we see: the news has spread */
#define NEWS_BYTES 1400u     /* of a message that is sent anyway */
#define SEED_MS 250          /* before a seed that does not answer is asked again, at first; then up to */
#define SEED_MAX_MS 4000

struct probe {
    struct member *m; /* NULL: none */
    uint32_t number, asks[ASKED_MAX];
    const struct member *asked[ASKED_MAX];
    unsigned n_asks, nacks;
    sc_ms ask_at; /* SC_NEVER: others have been asked, or it has answered */
    bool answered;
};

/* A ping in another's name. */
struct relay {
    uint32_t number, of; /* number 0: free */
    struct sc_gossip_address to;
    sc_ms nack_at, until;
};

struct seed {
    struct sc_gossip_address at;
    uint64_t id[2]; /* who has answered there */
};

struct exchange {
    struct sc_gossip_address with;
    uint32_t number, want, from; /* what was said last */
    bool opening;                /* it was the digests only */
    unsigned char parts[PARTS / 8];
    uint64_t digest;             /* ours, before */
    unsigned tries;              /* 0: there is none */
    sc_ms again_at;
};

struct sc_swim {
    struct sc_swim_options o;
    struct members t;
    struct sc_rand rand;
    sc_ms now, lost, seen; /* our own time: the real one, `seen`, less what was lost while we did not run */
    sc_ms wake, probe_at, relay_at, judge_at, dead_at, seed_at, sweep_at, seed_wait, compare_at, compare_wait;
    bool held, joining, left;
    bool is_accused; /* by the message being read */
    unsigned health, agreed; /* agreed: so many in a row had our digest */
    uint32_t number;
    struct probe probe;
    struct relay relays[RELAYS];
    uint32_t next_relay, next_warned;
    struct seed seeds[SEEDS_MAX];
    uint32_t n_seeds, next_seed, seeds_told;
    struct exchange sync;
    struct member *recalled[RECALLED_MAX];
    uint32_t n_recalled;
    size_t n; /* bytes of the message being written */
    unsigned char out[SC_GOSSIP_MESSAGE_MAX];
};

static struct member *self(const struct sc_swim *s) { return s->t.v[0]; }
static sc_ms jitter(struct sc_swim *s, sc_ms ms) { return ms / 2 + (sc_ms)sc_rand_below(&s->rand, (uint64_t)ms + 1); }

static void show(const struct member *m, struct sc_swim_member *ret) {
    *ret = (struct sc_swim_member){(const unsigned char *)m->id, m->state, m->incarnation, {0}};
    (void)sc_gossip_get_record(m->record, m->size, &ret->record); /* it was read before it was kept */
}

static void changed(struct sc_swim *s, const struct member *m) {
    struct sc_swim_member view;
    show(m, &view);
    s->o.changed(s->o.arg, &view);
}

static void adjust_health(struct sc_swim *s, int by) {
    int h = (int)s->health + by;
    s->health = (unsigned)SC_MAX(0, SC_MIN(h, HEALTH_MAX));
}

/* ---- writing ----------------------------------------------------------------------------------------------------------------- */

static void put(struct sc_swim *s, uint64_t v, unsigned bytes) {
    for (unsigned i = 0; i < bytes; i++) s->out[s->n++] = (unsigned char)(v >> 8 * i);
}

static uint32_t begin(struct sc_swim *s, enum sc_gossip_kind kind) {
    const struct sc_gossip_head h = {kind, ++s->number ? s->number : ++s->number, s->o.record.at};
    s->n = sc_gossip_put_head(s->out, &h);
    if (kind != SC_GOSSIP_SYNC) put(s, s->t.digest, 8);
    return h.number;
}

/* What is known of m, as `state`. False: no room. */
static bool put_rumour(struct sc_swim *s, const struct member *m, unsigned state) {
    const struct suspicion *x = state == SC_MEMBER_SUSPECT ? suspicion_of(&s->t, m) : NULL;
    size_t size = 21 + (state == SC_MEMBER_ALIVE ? 2u + m->size : x ? 1 + 8 * (size_t)x->n : 0);
    if (s->n + size > sizeof s->out) return false;
    put(s, state, 1);
    memcpy(s->out + s->n, m->id, sizeof m->id);
    s->n += sizeof m->id;
    put(s, m->incarnation, 4);
    if (state == SC_MEMBER_ALIVE) {
        put(s, m->size, 2);
        memcpy(s->out + s->n, m->record, m->size);
        s->n += m->size;
    } else if (x) {
        put(s, x->n, 1);
        for (uint32_t i = 0; i < x->n; i++) put(s, x->accusers[i], 8);
    }
    return true;
}

/* The news that have been told least, as many as fit. */
static void put_news(struct sc_swim *s) {
    struct member *told[NEWS_BYTES / 21 + 1];
    size_t n = 0, most = s->n + NEWS_BYTES;
    for (uint32_t k = 0; k < s->t.spread && n < s->t.n_rumours; k++)
        for (uint32_t i = 0; i < s->t.n_rumours; i++) {
            struct member *m = s->t.rumours[i].m;
            if (s->t.rumours[i].told != k) continue;
            if (s->n + 21 > most || !put_rumour(s, m, m->state == SC_MEMBER_ALIVE && m->incarnation ? SC_GOSSIP_DENIAL : m->state)) {
                k = s->t.spread;
                break;
            }
            told[n++] = m;
        }
    for (size_t i = 0; i < n; i++) rumour_told(&s->t, told[i]);
}

/* First what the receiver must deny, then news. `to`: NULL when we do not know it. */
static void finish(struct sc_swim *s, const struct sc_gossip_address *at, const struct member *to) {
    if (to && to->state != SC_MEMBER_ALIVE) put_rumour(s, to, to->state);
    if (s->t.n_rumours) put_news(s);
    s->o.send(s->o.arg, at, s->out, s->n);
}

static void answer(struct sc_swim *s, enum sc_gossip_kind kind, uint32_t of, const struct sc_gossip_address *at, const struct member *to) {
    begin(s, kind);
    put(s, of, 4);
    if (s->is_accused) put_rumour(s, self(s), SC_GOSSIP_DENIAL); /* the sender may have missed an earlier denial */
    finish(s, at, to);
}

static uint32_t ping(struct sc_swim *s, uint64_t target, const struct sc_gossip_address *at, const struct member *to) {
    uint32_t number = begin(s, SC_GOSSIP_PING);
    put(s, target, 8);
    finish(s, at, to);
    return number;
}

/* ---- states --------------------------------------------------------------------------------------------------------------------- */

static void set_incarnation(struct sc_swim *s, struct member *m, uint32_t incarnation) {
    if (!is_gone(m)) members_digest(&s->t, m);
    m->incarnation = incarnation;
    if (!is_gone(m)) members_digest(&s->t, m);
}

static void end_member(struct sc_swim *s, struct member *m, enum sc_member_state how) {
    if (m->state == SC_MEMBER_SUSPECT) suspicion_end(&s->t, m);
    members_digest(&s->t, m);
    member_die(&s->t, m);
    m->state = (uint8_t)how;
    m->gone_at = s->now;
    s->t.gone_at = SC_MIN(s->t.gone_at, s->now);
    rumour_begin(&s->t, m);
    changed(s, m);
}

/* Somebody doubts us. */
static void deny(struct sc_swim *s, uint32_t incarnation) {
    s->is_accused = true;
    if (incarnation < self(s)->incarnation || incarnation == UINT32_MAX) return;
    set_incarnation(s, self(s), incarnation + 1);
    rumour_begin(&s->t, self(s));
    adjust_health(s, 1);
}

/* How much of the way from the longest time to the shortest, in thousandths: log(confirmations + 1) / log(possible + 1). */
static const uint16_t shortened[ACCUSERS_MAX][ACCUSERS_MAX] = {{1000}, {0, 1000}, {0, 631, 1000}, {0, 500, 792, 1000}};

static void set_time(struct sc_swim *s, struct suspicion *x) {
    uint32_t possible = SC_MIN(s->t.live > 1 ? s->t.live - 1 : 0, ACCUSERS_MAX - 1); /* beside the first: we and the others, but it */
    uint32_t confirmed = SC_MIN(x->n > 1 ? x->n - 1 : 0, possible);
    sc_ms most = s->o.suspect_max_ms, least = s->o.suspect_min_ms;
    sc_ms wait = most - (most - least) * shortened[possible][confirmed] / 1000;
    x->until = x->since + (x->sure ? SC_MIN(3 * least / 2, wait) : wait);
    s->judge_at = SC_MIN(s->judge_at, SC_MAX(x->until, s->now));
}

static bool add_accuser(struct suspicion *x, uint64_t who) {
    for (uint32_t i = 0; i < x->n; i++)
        if (x->accusers[i] == who) return false;
    if (x->n == ACCUSERS_MAX) return false;
    x->accusers[x->n++] = who;
    return true;
}

static void accuse(struct sc_swim *s, struct member *m, uint32_t incarnation, const uint64_t *accusers, uint32_t n, bool sure) {
    if (is_gone(m) || incarnation < m->incarnation) return;
    bool first = m->state == SC_MEMBER_ALIVE, anew = !first && incarnation > m->incarnation, news = first || anew; /* anew: it had denied what we hold against it */
    struct suspicion *x = first ? suspicion_begin(&s->t, m) : suspicion_of(&s->t, m);
    if (!x) return; /* out of memory: it will be heard again */
    if (news) *x = (struct suspicion){.m = m, .since = s->now};
    set_incarnation(s, m, incarnation);
    m->state = SC_MEMBER_SUSPECT;
    for (uint32_t i = 0; i < n; i++) news |= add_accuser(x, accusers[i]);
    x->sure |= sure;
    set_time(s, x);
    if (news) rumour_begin(&s->t, m);
    if (first) changed(s, m);
}

/* ---- hearing ---------------------------------------------------------------------------------------------------------------------- */

/* At one address there is one process. False: it is not this one, but a younger. */
static bool supersede(struct sc_swim *s, const struct sc_gossip_record *r) {
    struct member *there = member_at(&s->t, &r->at);
    struct sc_gossip_record old;
    if (!there) return true;
    if (there == self(s)) return false;
    if (!is_gone(there)) {
        if (sc_gossip_get_record(there->record, there->size, &old) && old.started > r->started) return false;
        end_member(s, there, SC_MEMBER_DEAD);
    }
    there->replaced = true;
    return true;
}

static bool hear_new(struct sc_swim *s, const uint64_t id[2], uint32_t incarnation, const unsigned char *record, size_t size) {
    struct sc_gossip_record r;
    if (size > SC_GOSSIP_RECORD_MAX || !sc_gossip_get_record(record, size, &r)) return false;
    if (!supersede(s, &r)) return true;
    struct member *m = member_add(&s->t, id, incarnation, &r.at, record, size);
    if (!m) return true;
    member_live(&s->t, m, &s->rand);
    if (!s->joining) rumour_begin(&s->t, m); /* else it is news to nobody but us */
    changed(s, m);
    return true;
}

/* Others have it alive whom we have dead: we ask it, and some more of its kind. It will hear of its death, and deny it. */
static void recall(struct sc_swim *s, struct member *m) {
    uint32_t i = s->n_recalled++;
    if (i >= RECALLED_MAX) i = (uint32_t)sc_rand_below(&s->rand, s->n_recalled);
    if (i < RECALLED_MAX) s->recalled[i] = m;
}

static void hear_alive(struct sc_swim *s, struct member *m, uint32_t incarnation, bool hearsay) {
    if (m == self(s) || m->replaced) return;
    if (incarnation <= m->incarnation) {
        if (hearsay && incarnation == m->incarnation && m->state == SC_MEMBER_DEAD) recall(s, m);
        if (incarnation == m->incarnation && m->state == SC_MEMBER_ALIVE) rumour_told(&s->t, m);
        return;
    }
    enum sc_member_state before = m->state;
    if (before == SC_MEMBER_SUSPECT) suspicion_end(&s->t, m);
    set_incarnation(s, m, incarnation);
    m->state = SC_MEMBER_ALIVE;
    if (before >= SC_MEMBER_DEAD) {
        members_digest(&s->t, m);
        member_live(&s->t, m, &s->rand);
    }
    rumour_begin(&s->t, m);
    if (before != SC_MEMBER_ALIVE) changed(s, m);
}

static void hear_end(struct sc_swim *s, struct member *m, enum sc_member_state state, uint32_t incarnation, bool hearsay) {
    if (m == self(s)) {
        deny(s, incarnation);
    } else if (is_gone(m)) {
        rumour_told(&s->t, m);
    } else if (state == SC_MEMBER_LEFT) {
        if (incarnation >= m->incarnation) end_member(s, m, state);
    } else if (!hearsay) {
        accuse(s, m, incarnation, NULL, 0, true);
    } else if (incarnation == m->incarnation && m->state == SC_MEMBER_ALIVE) {
        member_first(&s->t, m); /* one of us is wrong: we see for ourselves */
    }
}

/* Has the processor fetch what the rumours are about: where a thousand members are simulated, no list is in its caches. */
static void foresee(const struct sc_swim *s, const unsigned char *p, const unsigned char *end) {
    uint64_t id[2];
    for (int round = 0; round < 2; round++)
        for (const unsigned char *at = p; end - at >= 23;) {
            memcpy(id, at + 1, sizeof id);
            members_foresee(&s->t, id, round);
            size_t size = at[0] == SC_MEMBER_ALIVE ? 23u + at[21] + ((size_t)at[22] << 8) : at[0] == SC_MEMBER_SUSPECT ? 22 + 8 * (size_t)at[21] : 21;
            at += SC_MIN(size, (size_t)(end - at));
        }
}

/* hearsay: from a list, not from who has just found out. */
static bool hear(struct sc_swim *s, struct sc_reader *r, bool hearsay) {
    foresee(s, r->p, r->end);
    while (sc_get_left(r)) {
        uint64_t id[2], accusers[ACCUSERS_MAX];
        unsigned state = sc_get_u8(r);
        const unsigned char *p = sc_get_bytes(r, sizeof id), *record = NULL;
        uint32_t incarnation = sc_get_u32(r), n = 0;
        if (state == SC_MEMBER_ALIVE) {
            n = sc_get_u8(r);
            n |= (uint32_t)sc_get_u8(r) << 8;
            record = sc_get_bytes(r, n);
        } else if (state == SC_MEMBER_SUSPECT) {
            n = sc_get_u8(r);
            for (uint32_t i = 0; i < n && n <= ACCUSERS_MAX; i++) accusers[i] = sc_get_u64(r);
        }
        if (r->failed || state > SC_GOSSIP_DENIAL || (state == SC_MEMBER_SUSPECT && n > ACCUSERS_MAX)) return false;
        memcpy(id, p, sizeof id);
        struct member *m = member_find(&s->t, id);
        if (!m) {
            if (state == SC_MEMBER_ALIVE && !hear_new(s, id, incarnation, record, n)) return false;
        } else if (state == SC_MEMBER_ALIVE || state == SC_GOSSIP_DENIAL) {
            hear_alive(s, m, incarnation, hearsay);
        } else if (state >= SC_MEMBER_DEAD) {
            hear_end(s, m, state, incarnation, hearsay);
        } else if (m == self(s)) {
            deny(s, incarnation);
        } else {
            if (m->state == SC_MEMBER_SUSPECT && m->incarnation == incarnation) rumour_told(&s->t, m);
            accuse(s, m, incarnation, accusers, n, false);
        }
    }
    return true;
}

/* ---- comparing lists ---------------------------------------------------------------------------------------------------------------- */

static bool has_part(const unsigned char parts[PARTS / 8], uint32_t i) { return parts[i / 8] >> i % 8 & 1; }

/* m as it is, for one who may never have heard of it. */
static bool put_member(struct sc_swim *s, const struct member *m) {
    size_t before = s->n;
    if (is_gone(m)) return put_rumour(s, m, m->state);
    if (put_rumour(s, m, SC_MEMBER_ALIVE) && (m->state == SC_MEMBER_ALIVE || put_rumour(s, m, m->state))) return true;
    s->n = before;
    return false;
}

/* What we want, and of our members in `parts` those from place `from` on (0: none). `x` is what we say; returns where ours go on. */
static uint32_t say_list(struct sc_swim *s, const struct member *to, uint32_t of, const struct exchange *x) {
    uint32_t i = x->from;
    put(s, of, 4);
    put(s, x->want, 4);
    size_t next_at = s->n;
    put(s, x->opening, 4);
    memcpy(s->out + s->n, x->parts, sizeof x->parts);
    s->n += sizeof x->parts;
    for (uint32_t k = 0; x->opening && k < PARTS; k++) put(s, s->t.part_digest[k], 4);
    if (to && to->state != SC_MEMBER_ALIVE) put_rumour(s, to, to->state);
    put_rumour(s, self(s), SC_MEMBER_ALIVE);
    while (!x->opening && i && i <= s->t.n && (!has_part(x->parts, s->t.part[i - 1]) || s->t.v[i - 1]->replaced || put_member(s, s->t.v[i - 1]))) i++;
    if (!x->opening) {
        size_t end = s->n;
        s->n = next_at;
        put(s, i = i > s->t.n ? 0 : i, 4);
        s->n = end;
    }
    s->o.send(s->o.arg, &x->with, s->out, s->n);
    return i;
}

/* Says what `sync` holds, for the first time or again. */
static void say_next(struct sc_swim *s) {
    struct exchange *x = &s->sync;
    x->number = begin(s, SC_GOSSIP_SYNC);
    uint32_t next = say_list(s, member_at(&s->t, &x->with), 0, x);
    x->again_at = s->now + s->o.timeout_ms * (s->health + 1);
    if (!next && !x->want) x->tries = 0; /* that was all */
}

static void compare(struct sc_swim *s, const struct sc_gossip_address *with) {
    if (s->sync.tries || sc_gossip_same_address(with, &self(s)->at)) return; /* one at a time */
    s->sync = (struct exchange){.with = *with, .want = 1, .from = 1, .opening = true, .tries = TRIES, .digest = s->t.digest};
    say_next(s);
}

/* Somebody whose digest is not ours: rumours will tell, unless there are none, or too many. */
static void compare_later(struct sc_swim *s, const struct sc_gossip_address *with) {
    if (s->now < s->compare_at || (s->t.n_rumours && s->t.n_rumours < MANY)) return;
    compare(s, with);
    s->compare_at = s->now + s->compare_wait;
}

static void end_exchange(struct sc_swim *s) {
    s->sync.tries = 0;
    s->joining = false;
    s->compare_wait = s->sync.digest != s->t.digest ? COMPARE_MS : SC_MIN(s->compare_wait * 2, (sc_ms)COMPARE_MAX_MS);
}

static void answer_list(struct sc_swim *s, const struct sc_gossip_head *h, const struct member *to, struct exchange *x, struct sc_reader *digests) {
    if (x->opening) {
        bool same = true;
        for (uint32_t k = 0; k < PARTS; k++) {
            bool differs = sc_get_u32(digests) != s->t.part_digest[k];
            x->parts[k / 8] |= (unsigned char)(differs << k % 8);
            same &= !differs;
        }
        x->want = x->from = !same;
        x->opening = false;
    }
    begin(s, SC_GOSSIP_SYNC);
    say_list(s, to, h->number, x);
}

static bool on_list(struct sc_swim *s, const struct sc_gossip_head *h, const uint64_t from[2], struct sc_reader *r) {
    uint32_t of = sc_get_u32(r), want = sc_get_u32(r), next = sc_get_u32(r);
    struct exchange theirs = {.with = h->from, .want = next, .from = want, .opening = next == 1}, *x = &s->sync;
    s->n_recalled = 0;
    const unsigned char *parts = sc_get_bytes(r, sizeof theirs.parts);
    if (!parts) return false;
    memcpy(theirs.parts, parts, sizeof theirs.parts);
    struct sc_reader digests = *r;
    if (theirs.opening && !sc_get_bytes(r, PARTS * 4)) return false;
    if (!hear(s, r, true)) return false;
    for (uint32_t i = 0; i < SC_MIN(s->n_recalled, (uint32_t)RECALLED_MAX); i++)
        ping(s, s->recalled[i]->id[0], &s->recalled[i]->at, s->recalled[i]);
    if (!of) {
        if (want || next) answer_list(s, h, member_find(&s->t, from), &theirs, &digests);
        return true;
    }
    if (!x->tries || of != x->number || theirs.opening) return true; /* too late */
    for (uint32_t i = 0; i < s->n_seeds; i++)
        if (sc_gossip_same_address(&s->seeds[i].at, &x->with)) memcpy(s->seeds[i].id, from, sizeof s->seeds[i].id);
    x->want = next, x->from = want, x->opening = false, x->tries = TRIES;
    memcpy(x->parts, parts, sizeof x->parts);
    if (want || next) say_next(s);
    if (!x->tries || !(want || next)) end_exchange(s);
    return true;
}

/* ---- asking ---------------------------------------------------------------------------------------------------------------------------- */

static void ask_others(struct sc_swim *s) {
    struct probe *p = &s->probe;
    p->ask_at = SC_NEVER;
    for (unsigned tries = 0; tries < 4 * ASKED_MAX && p->n_asks < ASKED_MAX && s->t.live > 1; tries++) {
        const struct member *m = s->t.order[sc_rand_below(&s->rand, s->t.live)];
        bool again = m == p->m || m->state != SC_MEMBER_ALIVE;
        for (unsigned i = 0; i < p->n_asks; i++) again |= p->asked[i] == m;
        if (again) continue;
        p->asked[p->n_asks] = m;
        p->asks[p->n_asks++] = begin(s, SC_GOSSIP_ASK);
        put(s, p->m->id[0], 8);
        s->n += sc_gossip_put_address(s->out + s->n, &p->m->at);
        put(s, (uint64_t)SC_MIN(s->probe_at - s->now, (sc_ms)UINT16_MAX), 2);
        finish(s, &m->at, m);
    }
}

static void end_probe(struct sc_swim *s) {
    struct probe *p = &s->probe;
    struct member *m = p->m;
    if (!m || p->answered || is_gone(m)) return;
    /* Those asked to ask who do not say anything either: then it may well be us. */
    adjust_health(s, p->n_asks ? SC_MAX((int)p->n_asks - (int)p->nacks, 0) : 1);
    const uint64_t accusers[2] = {self(s)->id[0], ~self(s)->id[0]};
    accuse(s, m, m->incarnation, accusers, m->doubted ? 2 : 1, false);
    m->doubted = false;
}

/* Pings a few of the suspects whose time is nearly over. After a partition, hundreds are accused at once, and rumours do
 * not bring every denial to everybody in time. */
static void warn_suspects(struct sc_swim *s) {
    for (uint32_t i = 0, warned = 0; i < s->t.n_suspects && warned < WARNED_MAX; i++) {
        const struct suspicion *x = &s->t.suspects[s->next_warned++ % s->t.n_suspects];
        if (x->until - s->now > s->o.suspect_min_ms / 2) continue;
        ping(s, x->m->id[0], &x->m->at, x->m);
        warned++;
    }
}

static void begin_probe(struct sc_swim *s) {
    struct probe *p = &s->probe;
    end_probe(s);
    warn_suspects(s);
    *p = (struct probe){.ask_at = SC_NEVER};
    s->probe_at = s->now + s->o.probe_ms * (s->health + 1);
    if (!s->t.live) return;
    if (s->t.cursor >= s->t.live) members_shuffle(&s->t, &s->rand);
    p->m = s->t.order[s->t.cursor++];
    p->ask_at = s->now + s->o.timeout_ms * (s->health + 1);
    p->number = ping(s, p->m->id[0], &p->m->at, p->m);
}

void sc_swim_doubt(struct sc_swim *s, const unsigned char instance[SC_GOSSIP_ID_BYTES]) {
    uint64_t id[2];
    memcpy(id, instance, sizeof id);
    struct member *m = member_find(&s->t, id);
    if (!m || m == self(s) || is_gone(m)) return;
    m->doubted = true;
    member_first(&s->t, m);
}

static void on_ask(struct sc_swim *s, const struct sc_gossip_head *h, uint64_t target, const struct sc_gossip_address *at, uint32_t wait) {
    struct relay *r = &s->relays[s->next_relay++ % RELAYS];
    *r = (struct relay){.of = h->number, .to = h->from, .nack_at = s->now + wait * 6 / 10, .until = s->now + wait};
    s->relay_at = SC_MIN(s->relay_at, r->nack_at);
    r->number = ping(s, target, at, member_at(&s->t, at));
}

static void on_ack(struct sc_swim *s, uint32_t of) {
    struct probe *p = &s->probe;
    bool ours = p->m && of == p->number;
    for (unsigned i = 0; i < p->n_asks; i++) ours |= of == p->asks[i];
    if (ours && !p->answered) {
        p->m->doubted = false;
        p->answered = true;
        p->ask_at = SC_NEVER;
        adjust_health(s, -1);
    }
    for (unsigned i = 0; !ours && i < RELAYS; i++)
        if (of && s->relays[i].number == of) {
            s->relays[i].number = 0;
            answer(s, SC_GOSSIP_ACK, s->relays[i].of, &s->relays[i].to, member_at(&s->t, &s->relays[i].to));
        }
}

static void on_nack(struct sc_swim *s, uint32_t of) {
    for (unsigned i = 0; i < s->probe.n_asks; i++)
        if (of == s->probe.asks[i]) s->probe.nacks++;
}

static void send_nacks(struct sc_swim *s) {
    s->relay_at = SC_NEVER;
    for (unsigned i = 0; i < RELAYS; i++) {
        struct relay *r = &s->relays[i];
        if (!r->number) continue;
        if (r->nack_at <= s->now) {
            r->nack_at = SC_NEVER;
            answer(s, SC_GOSSIP_NACK, r->of, &r->to, member_at(&s->t, &r->to));
        }
        if (r->until <= s->now) r->number = 0;
        else s->relay_at = SC_MIN(s->relay_at, SC_MIN(r->nack_at, r->until));
    }
}

/* ---- time -------------------------------------------------------------------------------------------------------------------------------- */

/* Moves our own time on, but not over what we slept through: first it stops short of what was due, so that answers which waited with us
 * are heard before anybody is judged. */
static void advance(struct sc_swim *s, sc_ms now) {
    sc_ms due = s->wake == SC_NEVER ? SC_NEVER : s->wake + s->lost;
    if (due != SC_NEVER && now - due > LATE_MS) {
        sc_ms to = s->held ? due : SC_MAX(due - HOLD_MS, s->seen);
        if (!s->held) adjust_health(s, 1);
        s->lost += now - to;
        s->held = !s->held;
    } else {
        s->held = false;
    }
    s->seen = now;
    s->now = SC_MAX(now - s->lost, s->now);
}

static void settle(struct sc_swim *s) {
    sc_ms at = SC_MIN(s->probe_at, s->probe.ask_at);
    at = SC_MIN(at, SC_MIN(s->relay_at, s->judge_at));
    at = SC_MIN(at, SC_MIN(s->dead_at, s->seed_at));
    if (s->sync.tries) at = SC_MIN(at, s->sync.again_at);
    s->wake = SC_MIN(at, s->sweep_at);
}

static void judge(struct sc_swim *s) {
    sc_ms next = SC_NEVER;
    for (uint32_t i = 0; i < s->t.n_suspects;) {
        const struct suspicion *x = &s->t.suspects[i];
        if (x->until <= s->now) {
            end_member(s, x->m, SC_MEMBER_DEAD); /* another takes its place */
        } else {
            next = SC_MIN(next, x->until);
            i++;
        }
    }
    s->judge_at = next == SC_NEVER ? next : SC_MAX(next, s->now + JUDGE_MS);
}

static void ask_seed(struct sc_swim *s) {
    for (uint32_t i = 0; i < s->n_seeds; i++) {
        const struct seed *x = &s->seeds[s->next_seed++ % s->n_seeds];
        const struct member *m = member_find(&s->t, x->id);
        if ((m && !is_gone(m)) || sc_gossip_same_address(&x->at, &self(s)->at)) continue;
        compare(s, &x->at);
        s->seed_at = s->now + jitter(s, s->seed_wait);
        s->seed_wait = SC_MIN(s->seed_wait * 2, (sc_ms)SEED_MAX_MS);
        return;
    }
    s->seed_wait = SEED_MS;
    s->seed_at = s->n_seeds ? s->now + SEED_MAX_MS : SC_NEVER; /* all are there */
}

/* Whoever is dead may only have been cut off. */
static void ask_dead(struct sc_swim *s) {
    s->dead_at = s->now + jitter(s, s->o.dead_asked_ms);
    for (unsigned tries = 0; tries < 16; tries++) {
        const struct member *m = s->t.v[sc_rand_below(&s->rand, s->t.n)];
        if (m->state != SC_MEMBER_DEAD || m->replaced) continue;
        compare(s, &m->at);
        return;
    }
}

static void sweep(struct sc_swim *s) {
    s->sweep_at = s->now + 10000;
    if (s->probe.m && is_gone(s->probe.m)) s->probe = (struct probe){.ask_at = SC_NEVER};
    members_sweep(&s->t, s->now - s->o.dead_shown_ms);
}

void sc_swim_tick(struct sc_swim *s, sc_ms now) {
    if (s->left) return;
    advance(s, now);
    if (s->now >= s->probe.ask_at) ask_others(s);
    if (s->now >= s->probe_at) begin_probe(s);
    if (s->now >= s->relay_at) send_nacks(s);
    if (s->now >= s->judge_at) judge(s);
    if (s->sync.tries && s->now >= s->sync.again_at && --s->sync.tries) say_next(s);
    if (s->now >= s->seed_at) ask_seed(s);
    if (s->now >= s->dead_at) ask_dead(s);
    if (s->now >= s->sweep_at) sweep(s);
    settle(s);
}

sc_ms sc_swim_deadline(const struct sc_swim *s) { return s->left ? SC_NEVER : s->wake + s->lost; }

/* ---- messages ------------------------------------------------------------------------------------------------------------------------------ */

static bool receive(struct sc_swim *s, const uint64_t from[2], struct sc_reader *r) {
    struct sc_gossip_head h;
    struct sc_gossip_address at = {0};
    uint64_t target = 0;
    uint32_t of = 0, wait = 0;
    if (!sc_gossip_get_head(r, &h)) return false;
    if (h.kind == SC_GOSSIP_SYNC) return on_list(s, &h, from, r);
    if (h.kind == SC_GOSSIP_ECHO) return true; /* it is for who seals */
    uint64_t digest = sc_get_u64(r);
    if (h.kind == SC_GOSSIP_PING || h.kind == SC_GOSSIP_ASK)
        target = sc_get_u64(r);
    else
        of = sc_get_u32(r);
    if (h.kind == SC_GOSSIP_ASK) {
        if (!sc_gossip_get_address(r, &at)) return false;
        wait = sc_get_u8(r);
        wait |= (uint32_t)sc_get_u8(r) << 8;
    }
    if (r->failed || !hear(s, r, false)) return false;
    const struct member *m = member_find(&s->t, from);
    switch (h.kind) {
    case SC_GOSSIP_PING:
        if (target == self(s)->id[0])
            answer(s, SC_GOSSIP_ACK, h.number, &h.from, m);
        else
            compare(s, &h.from); /* it takes us for who was here before */
        break;
    case SC_GOSSIP_ASK: on_ask(s, &h, target, &at, wait); break;
    case SC_GOSSIP_ACK: on_ack(s, of); break;
    default: on_nack(s, of);
    }
    if (!m)
        compare(s, &h.from);
    else if (digest != s->t.digest)
        compare_later(s, &h.from);
    s->agreed = digest == s->t.digest ? s->agreed + 1 : 0;
    if (s->agreed == AGREED) rumours_settled(&s->t);
    return true;
}

bool sc_swim_receive(struct sc_swim *s, sc_ms now, const unsigned char from[SC_GOSSIP_ID_BYTES], const void *msg, size_t n) {
    struct sc_reader r = sc_reader(msg, n);
    uint64_t id[2];
    memcpy(id, from, sizeof id);
    if (s->left) return true;
    advance(s, now);
    bool ok = receive(s, id, &r);
    s->is_accused = false;
    settle(s);
    return ok;
}

/* ---- life ---------------------------------------------------------------------------------------------------------------------------------- */

void sc_swim_seed(struct sc_swim *s, sc_ms now, const struct sc_gossip_address *at) {
    uint32_t i = 0;
    while (i < s->n_seeds && !sc_gossip_same_address(&s->seeds[i].at, at)) i++;
    if (i == s->n_seeds) i = s->seeds_told++ % SEEDS_MAX;
    if (!s->n_seeds) s->joining = true;
    s->n_seeds = SC_MAX(s->n_seeds, i + 1);
    s->seeds[i] = (struct seed){.at = *at};
    advance(s, now);
    s->seed_wait = SEED_MS;
    s->seed_at = s->now;
    settle(s);
}

static void tell_left(struct sc_swim *s, const struct sc_gossip_address *to) {
    begin(s, SC_GOSSIP_ACK);
    put(s, 0, 4);
    put_rumour(s, self(s), SC_MEMBER_LEFT);
    s->o.send(s->o.arg, to, s->out, s->n);
}

void sc_swim_leave(struct sc_swim *s, sc_ms now) {
    if (s->left) return;
    advance(s, now);
    self(s)->state = SC_MEMBER_LEFT;
    rumour_begin(&s->t, self(s));
    members_shuffle(&s->t, &s->rand);
    for (uint32_t i = 0; i < SC_MIN(s->t.live, (uint32_t)LEAVE_TELLS); i++)
        tell_left(s, &s->t.order[i]->at);
    /* A seed knows of us from our first message on, before its answer makes it a member here. */
    for (const struct seed *x = s->seeds; x < s->seeds + s->n_seeds; x++)
        if (!member_find(&s->t, x->id) && !sc_gossip_same_address(&x->at, &self(s)->at))
            tell_left(s, &x->at);
    s->left = true;
}

struct sc_error *sc_swim_new(const struct sc_swim_options *o, sc_ms now, struct sc_swim **ret) {
    struct sc_swim *s = calloc(1, sizeof *s);
    unsigned char record[SC_GOSSIP_RECORD_MAX];
    uint64_t id[2];
    SC_TRY_ALLOC(s);
    s->o = *o;
    struct { sc_ms *what, otherwise; } defaults[] = {{&s->o.probe_ms, 500}, {&s->o.timeout_ms, 300}, {&s->o.suspect_min_ms, 5000},
        {&s->o.suspect_max_ms, 20000}, {&s->o.dead_asked_ms, 10000}, {&s->o.dead_shown_ms, 15 * 60 * 1000}};
    for (size_t i = 0; i < SC_COUNTOF(defaults); i++)
        if (!*defaults[i].what) *defaults[i].what = defaults[i].otherwise;
    sc_rand_seed(&s->rand, o->seed);
    memcpy(id, o->instance, sizeof id);
    size_t n = sc_gossip_put_record(record, &o->record);
    if (!member_add(&s->t, id, 0, &o->record.at, record, n)) {
        sc_swim_free(s);
        return sc_error_no_memory();
    }
    s->t.spread = 3;
    s->t.gone_at = SC_NEVER;
    rumour_begin(&s->t, self(s));
    s->now = s->seen = now;
    s->relay_at = s->judge_at = s->seed_at = s->probe.ask_at = SC_NEVER;
    s->probe_at = now + (sc_ms)sc_rand_below(&s->rand, (uint64_t)s->o.probe_ms); /* not all at the same time */
    s->compare_wait = COMPARE_MS;
    s->dead_at = now + jitter(s, s->o.dead_asked_ms);
    s->sweep_at = now + 10000;
    settle(s);
    *ret = s;
    return NULL;
}

void sc_swim_free(struct sc_swim *s) {
    if (!s) return;
    members_free(&s->t);
    free(s);
}

bool sc_swim_next(const struct sc_swim *s, size_t *at, struct sc_swim_member *ret) {
    while (*at < s->t.n && s->t.v[*at]->replaced) ++*at;
    if (*at >= s->t.n) return false;
    show(s->t.v[(*at)++], ret);
    return true;
}

uint32_t sc_swim_live(const struct sc_swim *s) { return s->t.live + 1; }
uint64_t sc_swim_digest(const struct sc_swim *s) { return s->t.digest; }
unsigned sc_swim_health(const struct sc_swim *s) { return s->health; }
