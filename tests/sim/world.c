#include "world.h"

#include <signal.h>
#include <unistd.h>

#include "base/map.h"

enum kind { TIMER, ALARM, LINK, OPENED, REFUSED, MESSAGE, CLOSED, DATAGRAM }; /* LINK: the next of a link's end, one of the four after it */
enum ending { BY_US, BY_PEER, BY_SILENCE, BY_RESET }; /* why a link's end closes */
enum phase { OPENING, OPEN, SHUT, DONE };             /* SHUT: its own side closed it, DONE: it has been told */

struct end { /* of a link */
    struct sc_link link;
    const struct sc_link_events *events;
    struct pair *pair;
    struct sim_node *node;
    struct event *first, **last; /* on its way here, in order: each has a LINK event in the heap */
    sc_ms arrival;               /* of the last of them */
    enum phase phase;
};

struct pair {
    struct pair *next, *prev;
    struct end end[2]; /* who connected, who accepted */
    uint32_t events;   /* that still refer to it */
    bool reset;        /* what was on its way is lost */
    sc_ms cut;         /* since when a partition or a silent death parts the ends; SC_NEVER: not */
};

struct event {
    struct event *next; /* on its way to the same end */
    sc_ms at;
    uint64_t seq, life, number;
    struct sim_node *node; /* where it happens */
    enum kind kind;
    void (*fn)(void *arg);
    void *arg;
    sim_opened opened;
    void (*failed)(void *arg, struct sc_error *why);
    struct end *end;
    enum ending ending;
    struct sim_node *from;
    uint32_t type;
    size_t n;
    unsigned char bytes[];
};

struct sim_node {
    struct sim_node *next;
    struct sim *s;
    char name[32];
    const struct sim_process *process;
    void *arg;
    uint64_t life, alarm; /* counts starts and ends; alarms set */
    bool up;
    sc_ms paused_until;
    int side;
    sim_opened opened;
    void *opened_arg;
    void (*datagram)(void *arg, struct sim_node *from, const void *p, size_t size);
    void *datagram_arg;
};

struct place { /* in the heap: the order, without a look at the event */
    sc_ms at;
    uint64_t seq;
    struct event *e;
};

struct sim {
    struct place *heap;
    size_t n, cap;
    uint64_t seq, trace;
    sc_ms now;
    struct sc_rand rand;
    struct sc_clock clock;
    struct sim_net net;
    struct sim_node *nodes, **last;
    struct pair *pairs;
    char failure[512];
    bool noisy;
};

/* ---- events: a binary heap by time, then order of creation ----------------------------------------------------------- */

static bool before(const struct place *a, const struct place *b) { return a->at != b->at ? a->at < b->at : a->seq < b->seq; }

static void push(struct sim *s, struct event *e) {
    struct place p = {e->at, e->seq = s->seq++, e};
    if (s->n == s->cap) {
        s->cap = s->cap ? s->cap * 2 : 1024;
        s->heap = realloc(s->heap, s->cap * sizeof *s->heap);
        if (!s->heap) abort();
    }
    size_t i = s->n++;
    for (; i > 0 && before(&p, &s->heap[(i - 1) / 2]); i = (i - 1) / 2) s->heap[i] = s->heap[(i - 1) / 2];
    s->heap[i] = p;
    if (e->end) e->end->pair->events++;
}

static struct event *pop(struct sim *s) {
    struct event *top = s->heap[0].e;
    struct place last = s->heap[--s->n];
    size_t i = 0;
    for (size_t k; (k = 2 * i + 1) < s->n; i = k) {
        if (k + 1 < s->n && before(&s->heap[k + 1], &s->heap[k])) k++;
        if (!before(&s->heap[k], &last)) break;
        s->heap[i] = s->heap[k];
    }
    s->heap[i] = last;
    if (top->end) top->end->pair->events--;
    return top;
}

static struct event *event(struct sim_node *node, enum kind kind, sc_ms at, size_t n) {
    struct event *e = calloc(1, sizeof *e + n);
    if (!e) abort();
    e->node = node, e->kind = kind, e->at = at, e->n = n;
    e->life = node->life;
    return e;
}

static sc_ms delay(struct sim *s) {
    return s->net.delay_min + (sc_ms)sc_rand_below(&s->rand, (uint64_t)(s->net.delay_max - s->net.delay_min + 1));
}

/* ---- links ----------------------------------------------------------------------------------------------------------- */

static struct end *other(struct end *e) { return &e->pair->end[e == e->pair->end]; }

static void free_pair(struct pair *p) {
    for (int i = 0; i < 2; i++)
        for (struct event *e = p->end[i].first, *next; e; e = next) {
            next = e->next;
            free(e);
        }
    free(p);
}

static void forget_pair(struct sim *s, struct pair *p) {
    if (p->events || p->end[0].phase != DONE || p->end[1].phase != DONE) return;
    if (p->next) p->next->prev = p->prev;
    *(p->prev ? &p->prev->next : &s->pairs) = p->next;
    free_pair(p);
}

static void to_end(struct end *to, struct event *e) {
    e->end = to;
    *to->last = e;
    to->last = &e->next;
    to->arrival = SC_MAX(to->arrival, e->at);
    struct event *arrives = event(e->node, LINK, to->arrival, 0);
    arrives->end = to;
    push(to->node->s, arrives);
}

static void closing(struct end *e, enum ending ending, sc_ms after) {
    struct event *ev = event(e->node, CLOSED, e->node->s->now + after, 0);
    ev->ending = ending;
    if (ending == BY_SILENCE) { /* does not wait in line: it is this end's own clock */
        ev->end = e;
        push(e->node->s, ev);
    } else {
        to_end(e, ev);
    }
}

static bool link_send(struct sc_link *l, uint32_t type, const void *msg, size_t n) {
    struct end *me = SC_CONTAINER_OF(l, struct end, link), *to = other(me);
    if (me->phase != OPEN) return false;
    struct event *e = event(to->node, MESSAGE, me->node->s->now + delay(me->node->s), n);
    e->type = type;
    if (n) memcpy(e->bytes, msg, n);
    to_end(to, e);
    return true;
}

static void link_close(struct sc_link *l) {
    struct end *me = SC_CONTAINER_OF(l, struct end, link);
    if (me->phase != OPEN) return;
    me->phase = SHUT;
    closing(me, BY_US, 0);
    closing(other(me), BY_PEER, delay(me->node->s));
}

void sim_listen(struct sim_node *n, sim_opened opened, void *arg) {
    n->opened = opened;
    n->opened_arg = arg;
}

void sim_connect(struct sim_node *n, struct sim_node *to, sim_opened opened, void (*failed)(void *arg, struct sc_error *why), void *arg) {
    struct sim *s = n->s;
    struct pair *p = calloc(1, sizeof *p);
    if (!p) abort();
    p->cut = SC_NEVER;
    for (int i = 0; i < 2; i++)
        p->end[i] = (struct end){.link = {link_send, link_close, NULL}, .pair = p, .node = i ? to : n, .last = &p->end[i].first};
    if ((p->next = s->pairs)) p->next->prev = p;
    s->pairs = p;
    struct event *e = event(n, OPENED, s->now + delay(s) + delay(s), 0); /* there and back */
    e->opened = opened, e->failed = failed, e->arg = arg;
    to_end(&p->end[0], e);
}

static void refuse(struct event *e, const char *reason) {
    struct pair *p = e->end->pair;
    p->end[0].phase = p->end[1].phase = DONE;
    e->failed(e->arg, SC_ERR(UNREACHABLE, {"peer", p->end[1].node->name}, {"reason", reason}));
}

/* Both have said hello: first the listener's side opens, then ours. */
static void open_link(struct sim *s, struct event *e) {
    struct end *me = e->end, *peer = other(me);
    struct sim_node *to = peer->node;
    if (to->side != me->node->side || (to->up && to->paused_until > s->now)) {
        struct event *late = event(e->node, REFUSED, s->now + 3000, 0);
        late->failed = e->failed, late->arg = e->arg;
        to_end(me, late);
        return;
    }
    if (!to->up || !to->opened) {
        refuse(e, "connection refused");
        return;
    }
    peer->phase = OPEN;
    peer->events = to->opened(to->opened_arg, &peer->link, me->node);
    if (!peer->events) {
        refuse(e, "it does not want us");
        return;
    }
    me->phase = OPEN;
    me->events = e->opened(e->arg, &me->link, to);
    if (me->events) return;
    me->phase = DONE;
    closing(peer, BY_PEER, delay(s));
}

static void close_end(struct event *e) {
    struct end *end = e->end;
    if (end->phase == DONE || (e->ending == BY_SILENCE && end->pair->cut != (sc_ms)e->number)) return;
    end->phase = DONE;
    const char *peer = other(end)->node->name;
    struct sc_error *why = e->ending == BY_SILENCE ? SC_ERR(PEER_LOST, {"peer", peer}, {"reason", "it was silent for too long"})
                           : e->ending == BY_RESET ? SC_ERR(PEER_LOST, {"peer", peer}, {"reason", "connection reset"})
                                                   : NULL;
    if (end->events) end->events->closed(&end->link, why);
    else sc_error_free(why);
}

/* From now on the two ends hear nothing from each other: each gives up after its idle time, unless healed. */
static void cut(struct sim *s, struct pair *p) {
    p->cut = s->now;
    for (int i = 0; i < 2; i++) {
        if (p->end[i].phase != OPEN) continue;
        struct event *e = event(p->end[i].node, CLOSED, s->now + s->net.idle, 0);
        e->ending = BY_SILENCE, e->number = (uint64_t)s->now, e->end = &p->end[i];
        push(s, e);
    }
}

static void reset_link(struct pair *p) {
    p->reset = true;
    for (int i = 0; i < 2; i++)
        if (p->end[i].phase == OPEN) closing(&p->end[i], BY_RESET, delay(p->end[i].node->s));
}

bool sim_reset_link(struct sim_node *n) {
    uint64_t count = 0;
    struct pair *chosen = NULL;
    for (struct pair *p = n->s->pairs; p; p = p->next)
        if ((p->end[0].node == n || p->end[1].node == n) && p->end[0].phase == OPEN && p->end[1].phase == OPEN && !sc_rand_below(&n->s->rand, ++count))
            chosen = p;
    if (chosen) reset_link(chosen);
    return chosen != NULL;
}

void sim_side(struct sim_node *n, int side) {
    n->side = side;
    for (struct pair *p = n->s->pairs; p; p = p->next) {
        bool apart = p->end[0].node->side != p->end[1].node->side;
        if (apart && p->cut == SC_NEVER) cut(n->s, p);
        if (!apart && p->end[0].phase != DONE && p->end[1].phase != DONE) p->cut = SC_NEVER;
    }
}

bool sim_answers(const struct sim_node *from, const struct sim_node *to) { return to->up && to->paused_until <= to->s->now && to->side == from->side; }

/* ---- datagrams -------------------------------------------------------------------------------------------------------- */

void sim_listen_datagrams(struct sim_node *n, void (*fn)(void *arg, struct sim_node *from, const void *p, size_t size), void *arg) {
    n->datagram = fn;
    n->datagram_arg = arg;
}

void sim_datagram(struct sim_node *from, struct sim_node *to, const void *p, size_t size) {
    struct sim *s = from->s;
    if (from->side != to->side || sc_rand_unit(&s->rand) < s->net.loss) return;
    struct event *e = event(to, DATAGRAM, s->now + delay(s), size);
    e->from = from;
    if (size) memcpy(e->bytes, p, size);
    push(s, e);
}

/* ---- nodes ------------------------------------------------------------------------------------------------------------ */

struct sim_node *sim_node(struct sim *s, const char *name, const struct sim_process *p, void *arg) {
    struct sim_node *n = calloc(1, sizeof *n);
    if (!n) abort();
    n->s = s, n->process = p, n->arg = arg;
    snprintf(n->name, sizeof n->name, "%s", name);
    *s->last = n;
    s->last = &n->next;
    return n;
}

const char *sim_node_name(const struct sim_node *n) { return n->name; }
struct sim *sim_world(struct sim_node *n) { return n->s; }
bool sim_is_up(const struct sim_node *n) { return n->up; }

void sim_start(struct sim_node *n) {
    if (n->up) return;
    n->up = true;
    n->life++;
    n->paused_until = 0;
    sim_note(n->s, "%s starts", n->name);
    n->process->start(n->arg, n);
}

void sim_crash(struct sim_node *n, bool silent) {
    if (!n->up) return;
    sim_note(n->s, "%s %s", n->name, silent ? "loses power" : "crashes");
    n->up = false;
    n->life++;
    n->opened = NULL;
    n->datagram = NULL;
    for (struct pair *p = n->s->pairs, *next; p; p = next) {
        next = p->next;
        for (int i = 0; i < 2; i++) {
            if (p->end[i].node != n) continue;
            if (p->end[i].phase == OPEN && !silent) closing(&p->end[!i], BY_PEER, delay(n->s));
            p->end[i].phase = DONE;
            if (silent) cut(n->s, p);
            if (!i && p->end[1].phase == OPENING) p->end[1].phase = DONE; /* it never got to see the link */
        }
        forget_pair(n->s, p);
    }
    n->process->gone(n->arg);
}

void sim_pause(struct sim_node *n, sc_ms ms) {
    if (n->up) n->paused_until = SC_MAX(n->paused_until, n->s->now + ms);
    sim_note(n->s, "%s pauses for %" PRId64 " ms", n->name, ms);
}

void sim_after(struct sim_node *n, sc_ms ms, void (*fn)(void *arg), void *arg) {
    struct event *e = event(n, TIMER, n->s->now + ms, 0);
    e->fn = fn, e->arg = arg;
    push(n->s, e);
}

void sim_alarm(struct sim_node *n, sc_ms at, void (*fn)(void *arg), void *arg) {
    n->alarm++;
    if (at == SC_NEVER) return;
    struct event *e = event(n, ALARM, SC_MAX(at, n->s->now), 0);
    e->fn = fn, e->arg = arg, e->number = n->alarm;
    push(n->s, e);
}

/* ---- the world -------------------------------------------------------------------------------------------------------- */

static sc_ms clock_ms(void *self) { return ((struct sim *)self)->now; }
static sc_us clock_of_day(void *self) { return 1738324800000000 + ((struct sim *)self)->now * 1000; } /* 2025-01-31 12:00 */

struct sim *sim_new(uint64_t seed) {
    struct sim *s = calloc(1, sizeof *s);
    if (!s) abort();
    sc_rand_seed(&s->rand, seed);
    s->clock = (struct sc_clock){clock_ms, clock_of_day, s};
    s->net = (struct sim_net){.delay_min = 1, .delay_max = 5, .idle = 30000};
    s->last = &s->nodes;
    s->now = 1000;
    s->noisy = getenv("SC_SIM_TRACE") != NULL;
    return s;
}

void sim_free(struct sim *s) {
    s->noisy = false;
    for (struct sim_node *n = s->nodes; n; n = n->next) sim_crash(n, false);
    while (s->n) free(pop(s));
    for (struct pair *p = s->pairs, *next; p; p = next) {
        next = p->next;
        free_pair(p);
    }
    for (struct sim_node *n = s->nodes, *next; n; n = next) {
        next = n->next;
        free(n);
    }
    free(s->heap);
    free(s);
}

struct sc_rand *sim_rand(struct sim *s) { return &s->rand; }
const struct sc_clock *sim_clock(struct sim *s) { return &s->clock; }
sc_ms sim_now(const struct sim *s) { return s->now; }
struct sim_net *sim_net(struct sim *s) { return &s->net; }
const char *sim_failure(const struct sim *s) { return s->failure[0] ? s->failure : NULL; }
uint64_t sim_trace(const struct sim *s) { return s->trace; }

void sim_fail(struct sim *s, const char *fmt, ...) {
    if (s->failure[0]) return;
    int n = snprintf(s->failure, sizeof s->failure, "at %" PRId64 " ms: ", s->now);
    va_list ap;
    va_start(ap, fmt);
    vsnprintf(s->failure + n, sizeof s->failure - (size_t)n, fmt, ap);
    va_end(ap);
}

void sim_note(struct sim *s, const char *fmt, ...) {
    if (!s->noisy) return;
    va_list ap;
    va_start(ap, fmt);
    fprintf(stderr, "%8" PRId64 " ", s->now);
    vfprintf(stderr, fmt, ap);
    fputc('\n', stderr);
    va_end(ap);
}

/* Where it happens can take it now; else it is put back, or it is lost with its process. */
static bool deliverable(struct sim *s, struct event *e) {
    struct sim_node *n = e->node;
    if (e->life != n->life) return false;
    const struct event *what = e->kind == LINK ? e->end->first : e;
    bool from_afar = what->kind == MESSAGE || (what->kind == CLOSED && what->ending == BY_PEER);
    bool apart = from_afar && other(e->end)->node->side != n->side && e->end->phase == OPEN;
    if (n->paused_until <= s->now && !apart) return true;
    e->at = SC_MAX(n->paused_until, apart ? s->now + 20 : 0);
    push(s, e);
    return false;
}

static void happen(struct sim *s, struct event *e) {
    s->trace = sc_mix64(s->trace ^ (uint64_t)s->now ^ (uint64_t)e->kind << 40 ^ sc_hash_bytes(e->bytes, SC_MIN(e->n, (size_t)256))); /* how it begins tells */
    struct sim_node *n = e->node;
    struct end *end = e->end;
    switch (e->kind) {
    case TIMER: e->fn(e->arg); break;
    case ALARM:
        if (e->number == n->alarm) e->fn(e->arg);
        break;
    case LINK: {
        struct event *what = end->first;
        if (!(end->first = what->next)) end->last = &end->first;
        happen(s, what);
        free(what);
        break;
    }
    case OPENED: open_link(s, e); break;
    case REFUSED: refuse(e, "no answer"); break;
    case MESSAGE:
        if (end->phase == OPEN && !end->pair->reset) end->events->message(&end->link, e->type, e->bytes, e->n);
        break;
    case CLOSED: close_end(e); break;
    case DATAGRAM:
        if (n->datagram) n->datagram(n->datagram_arg, e->from, e->bytes, e->n);
        break;
    }
}

void sim_run(struct sim *s, sc_ms ms) {
    sc_ms until = s->now + ms;
    while (s->n && s->heap[0].at <= until && !s->failure[0]) {
        struct event *e = pop(s);
        uint64_t seq = e->seq;
        s->now = e->at;
        struct pair *p = e->end ? e->end->pair : NULL;
        if (p) p->events++; /* it must outlast what happens */
        bool now = deliverable(s, e);
        if (now) happen(s, e);
        if (p) {
            p->events--;
            forget_pair(s, p);
        }
        if (now || e->seq == seq) free(e); /* not put back */
    }
    if (!s->failure[0]) s->now = until;
}

/* ---- seeds ------------------------------------------------------------------------------------------------------------ */

static uint64_t running; /* the seed that a crash is to be blamed on */

static void blame(void) {
    char text[96];
    int n = snprintf(text, sizeof text, "\nseed %" PRIu64 " crashed: SC_SIM_SEED=%" PRIu64 " replays it\n", running, running);
    if (running && n > 0) (void)!write(STDERR_FILENO, text, (size_t)n);
}
static void on_signal(int signum) {
    blame();
    signal(signum, SIG_DFL);
    raise(signum);
}
void __sanitizer_set_death_callback(void (*fn)(void)) __attribute__((weak));

static uint64_t number(const char *name, uint64_t otherwise) {
    const char *v = getenv(name);
    return v && *v ? strtoull(v, NULL, 10) : otherwise;
}

bool sim_seeds(uint64_t n, const char *(*run)(uint64_t seed)) {
    if (number("SC_TEST_SAMPLE", 0) && (n > 100 || n < 10)) n = (n + 3) / 4; /* the others need each seed to meet every fault */
    uint64_t only = number("SC_SIM_SEED", 0), last = only ? only : number("SC_SIM_SEEDS", n);
    if (__sanitizer_set_death_callback)
        __sanitizer_set_death_callback(blame);
    else
        signal(SIGSEGV, on_signal), signal(SIGABRT, on_signal);
    uint64_t failures = 0;
    for (running = only ? only : 1; running <= last; running++) {
        const char *why = run(running);
        if (!why) continue;
        fprintf(stderr, "seed %" PRIu64 " failed %s\n  SC_SIM_SEED=%" PRIu64 " replays it, with SC_SIM_TRACE=1 it tells what happens\n", running, why,
                running);
        if (++failures == 3) break;
    }
    running = 0;
    return !failures;
}
