/* How quickly a small cluster with the default gossip settings notices a crash, a restart and a shutdown, and how long
 * a pause it tolerates. tests/fault/test_membership.py runs the same scenarios with real processes, where no time bound
 * can hold on a busy machine. Member 0 is the master. */
#include "net/gossip/swim.h"

#include <setjmp.h>
#include <cmocka.h>

#include "world.h"

enum { SEEDS = 1000, MEMBERS_MAX = 4 };
enum { CRASH_DETECTED_MS = 10000, CRASH_WORST_MS = 30000 };
enum { RESTART_DETECTED_MS = 4000, LEAVE_DETECTED_MS = 1000, TOLERATED_PAUSE_MS = 3000 };

struct member {
    struct cluster *cluster;
    struct sim_node *node;
    struct sc_swim *swim; /* NULL while it is down */
    unsigned char instance[SC_GOSSIP_ID_BYTES];
    uint32_t index;
};

struct cluster {
    struct sim *sim;
    struct member members[MEMBERS_MAX];
    uint32_t size;
};

static struct sc_gossip_address address_of(uint32_t index) {
    return (struct sc_gossip_address){{[10] = 255, 255, 10, 0, 0, 1}, (uint16_t)(index + 1)};
}

static void on_alarm(void *arg) {
    struct member *m = arg;
    sc_swim_tick(m->swim, sim_now(m->cluster->sim));
    sim_alarm(m->node, sc_swim_deadline(m->swim), on_alarm, m);
}

static void on_send(void *arg, const struct sc_gossip_address *to, const void *message, size_t size) {
    struct member *m = arg;
    unsigned char frame[SC_GOSSIP_ID_BYTES + SC_GOSSIP_MESSAGE_MAX];
    memcpy(frame, m->instance, SC_GOSSIP_ID_BYTES);
    memcpy(frame + SC_GOSSIP_ID_BYTES, message, size);
    sim_datagram(m->node, m->cluster->members[to->port - 1].node, frame, SC_GOSSIP_ID_BYTES + size);
}

static void on_datagram(void *arg, struct sim_node *from, const void *data, size_t size) {
    struct member *m = arg;
    struct sim *sim = m->cluster->sim;
    const unsigned char *frame = data;
    if (!sc_swim_receive(m->swim, sim_now(sim), frame, frame + SC_GOSSIP_ID_BYTES, size - SC_GOSSIP_ID_BYTES)) {
        sim_fail(sim, "%s sent a malformed message", sim_node_name(from));
    }
    sim_alarm(m->node, sc_swim_deadline(m->swim), on_alarm, m);
}

static void on_changed(void *arg, const struct sc_swim_member *changed) {
    const struct member *m = arg;
    const struct member *subject = &m->cluster->members[changed->record.at.port - 1];
    bool running = subject->swim && memcmp(subject->instance, changed->instance, SC_GOSSIP_ID_BYTES) == 0;
    if (running && changed->state == SC_MEMBER_DEAD) {
        sim_fail(m->cluster->sim, "member %" PRIu32 " declared running member %" PRIu32 " dead", m->index,
                 subject->index);
    }
}

static void on_start(void *arg, struct sim_node *node) {
    struct member *m = arg;
    struct sim *sim = m->cluster->sim;
    const uint64_t instance[2] = {sc_rand_u64(sim_rand(sim)), sc_rand_u64(sim_rand(sim))};
    struct sc_swim_options options = {
        .record = {.started = (uint64_t)sim_now(sim), .at = address_of(m->index), .name = SC_STR("member")},
        .seed = sc_rand_u64(sim_rand(sim)),
        .send = on_send,
        .changed = on_changed,
        .arg = m,
    };
    memcpy(m->instance, instance, SC_GOSSIP_ID_BYTES);
    memcpy(options.instance, instance, SC_GOSSIP_ID_BYTES);
    assert_null(sc_swim_new(&options, sim_now(sim), &m->swim));
    sim_listen_datagrams(node, on_datagram, m);
    if (m->index != 0) {
        const struct sc_gossip_address master = address_of(0);
        sc_swim_seed(m->swim, sim_now(sim), &master);
    }
    sim_alarm(node, sc_swim_deadline(m->swim), on_alarm, m);
}

static void on_gone(void *arg) {
    struct member *m = arg;
    sc_swim_free(m->swim);
    m->swim = NULL;
}

static bool sees(const struct member *observer, const struct member *subject, enum sc_member_state state) {
    struct sc_swim_member seen;
    for (size_t at = 0; sc_swim_next(observer->swim, &at, &seen);) {
        if (memcmp(seen.instance, subject->instance, SC_GOSSIP_ID_BYTES) == 0) {
            return seen.state == state;
        }
    }
    return false;
}

static void expect_all_see(struct cluster *c, const struct member *subject, enum sc_member_state state) {
    for (uint32_t i = 0; i < c->size; i++) {
        if (c->members[i].swim && !sees(&c->members[i], subject, state)) {
            sim_fail(c->sim, "member %" PRIu32 " does not see member %" PRIu32 " as %s", i, subject->index,
                     sc_member_state_name(state));
        }
    }
}

/* Starts three or four members and runs them to a random point of the probe cycle. */
static void start_cluster(struct cluster *c, uint64_t seed) {
    static const struct sim_process process = {on_start, on_gone};
    *c = (struct cluster){.sim = sim_new(seed), .size = MEMBERS_MAX - (uint32_t)(seed % 2)};
    for (uint32_t i = 0; i < c->size; i++) {
        struct member *m = &c->members[i];
        *m = (struct member){.cluster = c, .index = i};
        m->node = sim_node(c->sim, SC_F("member-%" PRIu32, i), &process, m);
    }
    for (uint32_t i = 0; i < c->size; i++) {
        sim_start(c->members[i].node);
    }
    sim_run(c->sim, 5000 + (sc_ms)sc_rand_below(sim_rand(c->sim), 5000));
    for (uint32_t i = 0; i < c->size; i++) {
        expect_all_see(c, &c->members[i], SC_MEMBER_ALIVE);
    }
}

/* Returns the failure, or NULL. */
static const char *stop_cluster(struct cluster *c) {
    static char message[600];
    const char *failure = sim_failure(c->sim);
    if (failure) {
        failure = sc_fmt_into(message, sizeof message, "%s", failure);
    }
    sim_free(c->sim);
    return failure;
}

/* As after kill -9, the master loses its RPC connection to the worker and tells the failure detector. */
static void kill_worker(struct cluster *c, struct member *worker) {
    sim_crash(worker->node, false);
    sc_swim_doubt(c->members[0].swim, worker->instance);
}

/* Probe targets are random, so detection time has a tail: every run must meet CRASH_WORST_MS, and 99 in 100 must meet
 * CRASH_DETECTED_MS. */
static struct {
    uint64_t runs;
    uint64_t slow_runs;
} crashes;

static void expect_crash_detected(struct cluster *c, const struct member *worker) {
    bool slow = false;
    sim_run(c->sim, CRASH_DETECTED_MS);
    for (uint32_t i = 0; i < c->size; i++) {
        slow |= c->members[i].swim && !sees(&c->members[i], worker, SC_MEMBER_DEAD);
    }
    crashes.runs++;
    crashes.slow_runs += slow;
    sim_run(c->sim, CRASH_WORST_MS - CRASH_DETECTED_MS);
    expect_all_see(c, worker, SC_MEMBER_DEAD);
}

static void assert_crashes_detected(const char *(*scenario)(uint64_t seed)) {
    memset(&crashes, 0, sizeof crashes);
    assert_true(sim_seeds(SEEDS, scenario));
    assert_in_range(crashes.slow_runs, 0, crashes.runs / 100);
}

static const char *crash(uint64_t seed) {
    struct cluster c;
    start_cluster(&c, seed);
    kill_worker(&c, &c.members[1]);
    expect_crash_detected(&c, &c.members[1]);
    return stop_cluster(&c);
}

static const char *crash_during_pause(uint64_t seed) {
    struct cluster c;
    start_cluster(&c, seed);
    sim_pause(c.members[2].node, TOLERATED_PAUSE_MS);
    kill_worker(&c, &c.members[1]);
    expect_crash_detected(&c, &c.members[1]);
    expect_all_see(&c, &c.members[2], SC_MEMBER_ALIVE);
    return stop_cluster(&c);
}

static const char *restart(uint64_t seed) {
    struct cluster c;
    start_cluster(&c, seed);
    kill_worker(&c, &c.members[1]);
    sim_run(c.sim, 1 + (sc_ms)sc_rand_below(sim_rand(c.sim), 1000));
    sim_start(c.members[1].node);
    sim_run(c.sim, RESTART_DETECTED_MS);
    for (uint32_t i = 0; i < c.size; i++) {
        expect_all_see(&c, &c.members[i], SC_MEMBER_ALIVE);
        if (sc_swim_live(c.members[i].swim) != c.size) {
            sim_fail(c.sim, "member %" PRIu32 " still counts the previous instance", i);
        }
    }
    return stop_cluster(&c);
}

static const char *leave(uint64_t seed) {
    struct cluster c;
    start_cluster(&c, seed);
    sc_swim_leave(c.members[1].swim, sim_now(c.sim));
    sim_crash(c.members[1].node, false);
    sim_run(c.sim, LEAVE_DETECTED_MS);
    expect_all_see(&c, &c.members[1], SC_MEMBER_LEFT);
    return stop_cluster(&c);
}

static void a_killed_worker_is_dead_everywhere_within_ten_seconds(void **state) {
    (void)state;
    assert_crashes_detected(crash);
}

static void a_worker_paused_for_three_seconds_survives_while_another_dies(void **state) {
    (void)state;
    assert_crashes_detected(crash_during_pause);
}

static void a_restarted_worker_replaces_its_old_instance_within_four_seconds(void **state) {
    (void)state;
    assert_true(sim_seeds(SEEDS, restart));
}

static void a_worker_that_shuts_down_has_left_within_a_second(void **state) {
    (void)state;
    assert_true(sim_seeds(SEEDS, leave));
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_killed_worker_is_dead_everywhere_within_ten_seconds),
        cmocka_unit_test(a_worker_paused_for_three_seconds_survives_while_another_dies),
        cmocka_unit_test(a_restarted_worker_replaces_its_old_instance_within_four_seconds),
        cmocka_unit_test(a_worker_that_shuts_down_has_left_within_a_second),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
