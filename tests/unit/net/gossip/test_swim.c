/* The membership protocol among a few: messages pass at once, time is the test's. tests/sim/test_gossip.c has a thousand. */
#include "net/gossip/swim.h"

#include <setjmp.h>
#include <cmocka.h>

enum { N = 4, STEP_MS = 10 };

struct message {
    struct message *next;
    uint32_t from, to;
    size_t n;
    unsigned char b[SC_GOSSIP_MESSAGE_MAX];
};

struct world;
struct member {
    struct world *w;
    struct sc_swim *s; /* NULL: it does not run */
    uint32_t i, starts;
    sc_ms asleep_until;
    uint32_t suspected, died, left; /* events that it has seen */
};
struct world {
    struct member m[N];
    struct message *first, **last;
    sc_ms now;
};

static struct sc_gossip_address address(uint32_t i) { return (struct sc_gossip_address){{[10] = 0xff, 0xff, 127, 0, 0, 1}, (uint16_t)(7000 + i)}; }
static void identity(const struct member *m, unsigned char ret[SC_GOSSIP_ID_BYTES]) {
    memset(ret, 0x5a, SC_GOSSIP_ID_BYTES);
    ret[0] = (unsigned char)m->i, ret[1] = (unsigned char)m->starts;
}

static void on_send(void *arg, const struct sc_gossip_address *to, const void *msg, size_t n) {
    const struct member *m = arg;
    struct message *x = malloc(sizeof *x);
    assert_true(x && n <= sizeof x->b && to->port >= 7000 && to->port < 7000 + N);
    x->next = NULL, x->from = m->i, x->to = to->port - 7000u, x->n = n;
    memcpy(x->b, msg, n);
    *m->w->last = x;
    m->w->last = &x->next;
}
static void on_changed(void *arg, const struct sc_swim_member *x) {
    struct member *m = arg;
    m->suspected += x->state == SC_MEMBER_SUSPECT;
    m->died += x->state == SC_MEMBER_DEAD;
    m->left += x->state == SC_MEMBER_LEFT;
}

static void begin(struct world *w, uint32_t i) {
    struct member *m = &w->m[i];
    struct sc_swim_options o = {.seed = i + 1, .send = on_send, .changed = on_changed, .arg = m};
    struct sc_gossip_address seed = address(0);
    m->w = w, m->i = i, m->starts++;
    identity(m, o.instance);
    o.record = (struct sc_gossip_record){.started = (uint64_t)w->now, .at = address(i), .name = SC_STR("name"), .role = SC_STR("worker"), .cores = i};
    assert_null(sc_swim_new(&o, w->now, &m->s));
    if (i) sc_swim_seed(m->s, w->now, &seed);
}
static void end(struct world *w, uint32_t i) {
    sc_swim_free(w->m[i].s);
    w->m[i].s = NULL;
}

/* What is for those asleep waits. */
static void deliver(struct world *w) {
    for (struct message **p = &w->first, *x; (x = *p);) {
        unsigned char id[SC_GOSSIP_ID_BYTES];
        struct member *to = &w->m[x->to];
        if (to->s && to->asleep_until > w->now) {
            p = &x->next;
            continue;
        }
        if (!(*p = x->next)) w->last = p;
        identity(&w->m[x->from], id);
        if (to->s) assert_true(sc_swim_receive(to->s, w->now, id, x->b, x->n));
        free(x);
    }
}

static void run(struct world *w, sc_ms ms) {
    for (sc_ms until = w->now + ms; w->now < until; w->now += STEP_MS) {
        for (uint32_t i = 0; i < N; i++)
            if (w->m[i].s && w->m[i].asleep_until <= w->now && sc_swim_deadline(w->m[i].s) <= w->now) sc_swim_tick(w->m[i].s, w->now);
        deliver(w);
    }
}

static struct sc_swim_member view(const struct world *w, uint32_t of, uint32_t member) {
    struct sc_swim_member m;
    for (size_t at = 0; sc_swim_next(w->m[of].s, &at, &m);)
        if (m.record.at.port == 7000 + member) return m;
    fail_msg("%u does not know %u", of, member);
    return m;
}

static struct world *world(void) {
    struct world *w = calloc(1, sizeof *w);
    assert_non_null(w);
    w->last = &w->first;
    w->now = 1000;
    for (uint32_t i = 0; i < N; i++) begin(w, i);
    run(w, 1000);
    for (uint32_t i = 0; i < N; i++) assert_int_equal(sc_swim_live(w->m[i].s), N);
    return w;
}
static void free_world(struct world *w) {
    for (uint32_t i = 0; i < N; i++) end(w, i);
    for (struct message *x = w->first, *next; x; x = next) next = x->next, free(x);
    free(w);
}

static void the_dead_are_found_by_all_within_ten_seconds(void **state) {
    (void)state;
    struct world *w = world();
    end(w, 3);
    run(w, 4900);
    for (uint32_t i = 0; i < 3; i++) assert_int_equal(view(w, i, 3).state, SC_MEMBER_SUSPECT); /* it may still deny it */
    run(w, 5100);
    for (uint32_t i = 0; i < 3; i++) {
        assert_int_equal(view(w, i, 3).state, SC_MEMBER_DEAD);
        assert_int_equal(w->m[i].died, 1);
        assert_int_equal(sc_swim_live(w->m[i].s), 3);
        assert_true(sc_swim_digest(w->m[i].s) == sc_swim_digest(w->m[0].s));
    }
    free_world(w);
}

static void a_lost_connection_speaks_against_a_member(void **state) {
    (void)state;
    for (int told = 0; told < 2; told++) { /* with one witness only, as the others are asleep */
        struct world *w = world();
        unsigned char id[SC_GOSSIP_ID_BYTES];
        end(w, 3);
        end(w, 2);
        w->m[1].asleep_until = w->now + 60000;
        identity(&w->m[3], id);
        if (told) sc_swim_doubt(w->m[0].s, id);
        run(w, 15000);
        assert_int_equal(view(w, 0, 3).state, told ? SC_MEMBER_DEAD : SC_MEMBER_SUSPECT);
        assert_int_equal(view(w, 0, 2).state, SC_MEMBER_SUSPECT);
        free_world(w);
    }
}

static void a_member_that_slept_is_suspected_and_denies_it(void **state) {
    (void)state;
    struct world *w = world();
    w->m[2].asleep_until = w->now + 3000;
    run(w, 2900);
    assert_true(w->m[0].suspected + w->m[1].suspected + w->m[3].suspected > 0);
    run(w, 3000);
    for (uint32_t i = 0; i < N; i++) {
        struct sc_swim_member m = view(w, i, 2);
        assert_int_equal(m.state, SC_MEMBER_ALIVE);
        assert_int_equal(m.incarnation, 1); /* one more than it was suspected at */
        assert_int_equal(w->m[i].died, 0);
    }
    free_world(w);
}

static void whoever_slept_long_judges_nobody(void **state) {
    (void)state;
    struct world *w = world();
    end(w, 3);
    run(w, 2000); /* it suspects that one */
    w->m[2].asleep_until = w->now + 60000;
    run(w, 60000);
    assert_int_equal(w->m[2].died, 0);
    run(w, 500); /* it did not run while the suspect could have denied it */
    assert_int_equal(w->m[2].died, 0);
    run(w, 10000);
    for (uint32_t i = 0; i < 3; i++) assert_int_equal(sc_swim_live(w->m[i].s), 3);
    assert_int_equal(w->m[2].died, 1);
    free_world(w);
}

static void a_younger_process_takes_the_place_of_an_older(void **state) {
    (void)state;
    struct world *w = world();
    end(w, 1);
    begin(w, 1);
    run(w, 1000);
    for (uint32_t i = 0; i < N; i++) {
        size_t at = 0, n = 0;
        for (struct sc_swim_member m; sc_swim_next(w->m[i].s, &at, &m); n++) assert_int_equal(m.state, SC_MEMBER_ALIVE);
        assert_int_equal(n, N); /* the older one is not shown any more */
        assert_int_equal(view(w, i, 1).instance[1], 2);
    }
    end(w, 0); /* that everybody began from: it knows nobody when it comes back */
    begin(w, 0);
    run(w, 2000);
    for (uint32_t i = 0; i < N; i++) assert_int_equal(sc_swim_live(w->m[i].s), N);
    free_world(w);
}

static void whoever_leaves_is_gone_at_once(void **state) {
    (void)state;
    struct world *w = world();
    sc_swim_leave(w->m[2].s, w->now);
    assert_true(sc_swim_deadline(w->m[2].s) == SC_NEVER);
    run(w, 100);
    for (uint32_t i = 0; i < N; i++)
        if (i != 2) assert_true(view(w, i, 2).state == SC_MEMBER_LEFT && w->m[i].left == 1 && w->m[i].died == 0);
    free_world(w);
}

static void a_member_that_leaves_before_its_seed_has_answered_tells_the_seed(void **state) {
    (void)state;
    struct world *w = calloc(1, sizeof *w);
    assert_non_null(w);
    w->last = &w->first;
    w->now = 1000;
    begin(w, 0);
    begin(w, 1);
    w->m[1].asleep_until = SC_NEVER; /* the answer does not reach it */
    sc_swim_tick(w->m[1].s, w->now);
    deliver(w);
    assert_int_equal(view(w, 0, 1).state, SC_MEMBER_ALIVE);
    assert_int_equal(sc_swim_live(w->m[1].s), 1);
    sc_swim_leave(w->m[1].s, w->now);
    deliver(w);
    assert_int_equal(view(w, 0, 1).state, SC_MEMBER_LEFT);
    free_world(w);
}

static void nonsense_is_told_apart(void **state) {
    (void)state;
    struct world *w = world();
    unsigned char id[SC_GOSSIP_ID_BYTES], msg[64] = {0};
    const struct sc_gossip_head h = {SC_GOSSIP_ACK, 1, address(1)};
    identity(&w->m[1], id);
    size_t n = sc_gossip_put_head(msg, &h) + 12; /* digest, of */
    assert_true(sc_swim_receive(w->m[0].s, w->now, id, msg, n));
    for (size_t cut = 0; cut < n; cut++) assert_false(sc_swim_receive(w->m[0].s, w->now, id, msg, cut));
    msg[n] = 9; /* there is no such state */
    assert_false(sc_swim_receive(w->m[0].s, w->now, id, msg, n + 21));
    msg[n] = SC_MEMBER_SUSPECT;
    msg[n + 21] = 255; /* accusers that are not there */
    assert_false(sc_swim_receive(w->m[0].s, w->now, id, msg, n + 22));
    msg[0] = SC_GOSSIP_KINDS;
    assert_false(sc_swim_receive(w->m[0].s, w->now, id, msg, n));
    free_world(w);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_dead_are_found_by_all_within_ten_seconds),
        cmocka_unit_test(a_lost_connection_speaks_against_a_member),
        cmocka_unit_test(a_member_that_slept_is_suspected_and_denies_it),
        cmocka_unit_test(whoever_slept_long_judges_nobody),
        cmocka_unit_test(a_younger_process_takes_the_place_of_an_older),
        cmocka_unit_test(whoever_leaves_is_gone_at_once),
        cmocka_unit_test(a_member_that_leaves_before_its_seed_has_answered_tells_the_seed),
        cmocka_unit_test(nonsense_is_told_apart),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
