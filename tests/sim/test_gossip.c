/* A thousand members, one frame in a hundred lost. Whatever the seed: all get to know all; every crash is known to all; nobody who is
 * well is declared dead while four in a hundred are starved of their processor; members started anew are back at once; and partitions
 * merge when they heal. SC_SIM_TRACE=1 tells the times. */
#include "net/gossip/swim.h"

#include <malloc.h>
#include <setjmp.h>
#include <sys/mman.h>
#include <cmocka.h>

#include "base/map.h"
#include "world.h"

enum { SEEDS = 3 }; /* SC_SIM_SEEDS runs more */
enum { N = 1000, STARVED = N / 25, CRASHED = 10, RESTARTED = 5 };

struct member {
    struct world *w;
    struct sim_node *n;
    struct sc_swim *s; /* NULL while it is down */
    uint32_t i, starts;
    sc_ms alarm;
    bool starves, cut;
    bool ill; /* it was starved or cut off since all agreed: others may think of it what they like */
};

struct world {
    struct sim *s;
    struct member m[N];
    uint32_t up;
};

static void identity(const struct member *m, unsigned char ret[SC_GOSSIP_ID_BYTES]) {
    uint64_t id[2] = {sc_mix64(m->i + 1 + (uint64_t)m->starts * N)};
    id[1] = sc_mix64(id[0]);
    memcpy(ret, id, sizeof id);
}

static struct sc_gossip_address address(uint32_t i) {
    return (struct sc_gossip_address){{[10] = 255, 255, 10, 0, 0, 1}, (uint16_t)(i + 1)};
}

static void on_time(void *arg);
static void settle(struct member *m) {
    sc_ms at = sc_swim_deadline(m->s);
    if (at >= m->alarm) return;
    m->alarm = at;
    sim_alarm(m->n, at, on_time, m);
}
static void on_time(void *arg) {
    struct member *m = arg;
    m->alarm = SC_NEVER;
    sc_swim_tick(m->s, sim_now(m->w->s));
    settle(m);
}

static void send_to(void *arg, const struct sc_gossip_address *to, const void *msg, size_t n) {
    struct member *m = arg;
    unsigned char frame[SC_GOSSIP_ID_BYTES + SC_GOSSIP_MESSAGE_MAX];
    if (n > SC_GOSSIP_MESSAGE_MAX) sim_fail(m->w->s, "a message of %zu bytes", n);
    identity(m, frame);
    memcpy(frame + SC_GOSSIP_ID_BYTES, msg, n);
    sim_datagram(m->n, m->w->m[to->port - 1].n, frame, SC_GOSSIP_ID_BYTES + n);
}

static void on_datagram(void *arg, struct sim_node *from, const void *p, size_t n) {
    struct member *m = arg;
    if (!sc_swim_receive(m->s, sim_now(m->w->s), p, (const unsigned char *)p + SC_GOSSIP_ID_BYTES, n - SC_GOSSIP_ID_BYTES))
        sim_fail(m->w->s, "%s says something malformed", sim_node_name(from));
    settle(m);
}

static void on_changed(void *arg, const struct sc_swim_member *x) {
    const struct member *m = arg, *of = &m->w->m[x->record.at.port - 1];
    unsigned char id[SC_GOSSIP_ID_BYTES];
    if (x->state != SC_MEMBER_DEAD) return;
    identity(of, id);
    if (of->s && !of->ill && !m->cut && !memcmp(id, x->instance, sizeof id))
        sim_fail(m->w->s, "%s declares %s dead, which is well", sim_node_name(m->n), sim_node_name(of->n));
}

static void start(void *arg, struct sim_node *n) {
    struct member *m = arg;
    sc_ms now = sim_now(m->w->s);
    struct sc_gossip_address seed = address(0);
    m->n = n;
    m->starts++;
    m->alarm = SC_NEVER;
    struct sc_swim_options o = {.seed = sc_rand_u64(sim_rand(m->w->s)), .send = send_to, .changed = on_changed, .arg = m};
    o.record = (struct sc_gossip_record){.started = (uint64_t)now, .at = address(m->i), .name = SC_STR("worker-20250131120000-10.0.0.1-7078"),
                                         .role = SC_STR("worker"), .rpc_host = SC_STR("10.0.0.1"), .rpc_port = 7078, .cores = 8, .memory = (uint64_t)1 << 34};
    identity(m, o.instance);
    if (sc_swim_new(&o, now, &m->s)) abort();
    m->w->up++;
    sim_listen_datagrams(n, on_datagram, m);
    if (m->i) sc_swim_seed(m->s, now, &seed);
    settle(m);
}

static void gone(void *arg) {
    struct member *m = arg;
    sc_swim_free(m->s);
    m->s = NULL;
    m->w->up--;
}

/* Runs until all members see exactly those alive that are, at most so long. Returns the time it took. */
static sc_ms agree(struct world *w, const char *on, sc_ms most) {
    sc_ms began = sim_now(w->s);
    for (uint32_t i = 0; i < N;) {
        const struct member *m = &w->m[i];
        if (!m->s || (sc_swim_live(m->s) == w->up && sc_swim_digest(m->s) == sc_swim_digest(w->m[0].s))) {
            i++;
            continue;
        }
        if (sim_now(w->s) - began >= most) {
            sim_fail(w->s, "%s sees %" PRIu32 " members, %" PRIu32 " are alive: no agreement on %s within %" PRId64 " ms", sim_node_name(m->n), sc_swim_live(m->s),
                     w->up, on, most);
            return most;
        }
        sim_run(w->s, 100);
        if (sim_failure(w->s)) return most;
        i = 0;
    }
    for (uint32_t i = 0; i < N; i++) w->m[i].ill = w->m[i].cut = false;
    sim_note(w->s, "agreed on %s after %" PRId64 " ms", on, sim_now(w->s) - began);
    return sim_now(w->s) - began;
}

static struct member *any(struct world *w) { return &w->m[1 + sc_rand_below(sim_rand(w->s), N - 1)]; }

/* Runs for a moment, then does not for up to some seconds; again and again. */
static void starve(void *arg) {
    struct member *m = arg;
    struct sc_rand *r = sim_rand(m->w->s);
    if (!m->starves) return;
    sim_after(m->n, 1 + (sc_ms)sc_rand_below(r, 200), starve, m);
    sim_pause(m->n, (sc_ms)1 << sc_rand_below(r, 13));
}

static void hard_times(struct world *w) {
    struct member *back[RESTARTED];
    for (uint32_t i = 0; i < STARVED;) {
        struct member *m = any(w);
        if (m->starves) continue;
        m->starves = m->ill = true;
        starve(m);
        i++;
    }
    sim_run(w->s, 5000);
    for (uint32_t i = 0; i < CRASHED;) {
        struct member *m = any(w);
        if (!m->s || m->ill) continue;
        sim_crash(m->n, false);
        if (i < RESTARTED) back[i] = m;
        i++;
    }
    sim_run(w->s, 1000);
    for (uint32_t i = 0; i < RESTARTED; i++) sim_start(back[i]->n);
    sim_run(w->s, 19000);
    for (uint32_t i = 0; i < N; i++) w->m[i].starves = false;
}

/* When a large partition heals, its members accuse hundreds of others at once. */
static void part(struct world *w, bool is_large) {
    struct sc_rand *r = sim_rand(w->s);
    uint32_t n = is_large ? 150 : 1 + (uint32_t)sc_rand_below(r, (uint64_t)1 << (1 + sc_rand_below(r, 6)));
    for (uint32_t i = 0; i < n; i++) {
        struct member *m = any(w);
        m->ill = m->cut = true;
        sim_side(m->n, 1);
    }
    sc_ms ms = 2000 + (sc_ms)sc_rand_below(r, 28000);
    sim_note(w->s, "%" PRIu32 " members are cut off for %" PRId64 " ms", n, ms);
    sim_run(w->s, ms);
    for (uint32_t i = 0; i < N; i++) sim_side(w->m[i].n, 0);
}

static const char *run(uint64_t seed) {
    static char why[600];
    static const struct sim_process process = {start, gone};
    struct world *w = calloc(1, sizeof *w);
    if (!w) abort();
    w->s = sim_new(seed);
    sim_net(w->s)->loss = 0.01;
    for (uint32_t i = 0; i < N; i++) {
        w->m[i].w = w;
        w->m[i].i = i;
        w->m[i].n = sim_node(w->s, SC_F("m%" PRIu32, i), &process, &w->m[i]);
    }
    for (uint32_t i = 0; i < N; i++) {
        sim_start(w->m[i].n);
        if (i % 10 == 9) sim_run(w->s, 10);
    }
    agree(w, "who is there", 15000);
    hard_times(w);
    agree(w, "who has crashed", 30000);
    part(w, seed % 8 == 1);
    agree(w, "who is there again", 60000);
    const char *failure = sim_failure(w->s);
    snprintf(why, sizeof why, "%s", failure ? failure : "");
    sim_free(w->s);
    free(w);
    return failure ? why : NULL;
}

static void a_thousand_members_agree_on_who_is_alive(void **state) {
    (void)state;
    assert_true(sim_seeds(SEEDS, run));
}

/* A thousand lists of a thousand members: on large pages, and kept from seed to seed, they take a third less time. */
static void prepare_memory(void) {
    const size_t large = (size_t)2 << 20, most = (size_t)1 << 30;
    mallopt(M_MMAP_MAX, 0);
    mallopt(M_TRIM_THRESHOLD, INT32_MAX);
    char *heap = malloc(most);
    if (heap) (void)madvise(heap + large - (uintptr_t)heap % large, most - large, MADV_HUGEPAGE);
    free(heap);
}

int main(void) {
    prepare_memory();
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_thousand_members_agree_on_who_is_alive)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
