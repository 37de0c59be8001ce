/* A process that works and one that only waits, metered by eBPF where this kernel permits it, and by /proc everywhere. */
#include "metrics/bpf/meter.h"

#include <pthread.h>
#include <signal.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>
#include <setjmp.h>
#include <cmocka.h>

#include "metrics/bpf/load.h"
#include "tests/support/process.h"

static void spin(unsigned ms) {
    struct timespec t;
    uint64_t end = 0, now;
    do {
        clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
        now = (uint64_t)t.tv_sec * 1000 + (uint64_t)t.tv_nsec / 1000000;
        if (!end) end = now + ms;
    } while (now < end);
}
static void *spin_thread(void *arg) {
    (void)arg;
    spin(100);
    return NULL;
}

/* Waits for the word to begin; then a thread of its own and a process of its own use 100 ms of CPU each, and it tells that it is done. */
static void work(int orders, int done) {
    char c;
    pthread_t t;
    if (read(orders, &c, 1) != 1) _exit(1);
    pid_t child = checked_fork();
    if (child == 0) {
        spin(100);
        _exit(0);
    }
    pthread_create(&t, NULL, spin_thread, NULL);
    pthread_join(t, NULL);
    waitpid(child, NULL, 0);
    (void)!write(done, "", 1);
    (void)!read(orders, &c, 1); /* until it is told to end */
    _exit(0);
}

static bool add(struct sc_meter *m, uint64_t id, int pid) {
    struct sc_meter_descriptors d;
    bool added = sc_meter_add(m, id, pid, &d);
    close(d.page);
    close(d.table);
    return added;
}

static bool remove_target(struct sc_meter *m, uint64_t id) { return sc_meter_remove(m, id, &(struct rusage){0}, &(struct sc_usage){0}); }

static struct sc_usage usage_of(struct sc_meter *m, uint64_t id) {
    struct sc_metered v[8];
    size_t n = sc_meter_read(m, v, 8);
    for (size_t i = 0; i < n; i++)
        if (v[i].id == id) return v[i].usage;
    fail_msg("it is not metered");
    return (struct sc_usage){0};
}

static void check(struct sc_meter *m, bool ebpf) {
    int orders[2], done[2];
    char c;
    assert_int_equal(pipe(orders) | pipe(done), 0);
    pid_t worker = checked_fork();
    if (worker == 0) {
        close(orders[1]);
        work(orders[0], done[1]);
    }
    int lifeline[2]; /* the idler ends with this process even when an assertion fails */
    assert_int_equal(pipe(lifeline), 0);
    pid_t idler = checked_fork();
    if (idler == 0) {
        close(orders[1]);
        close(lifeline[1]);
        (void)!read(lifeline[0], &c, 1);
        _exit(0);
    }
    close(orders[0]);
    assert_true(add(m, 7, worker));
    assert_true(add(m, 8, idler));
    struct sc_usage before = usage_of(m, 7);
    assert_int_equal(write(orders[1], "", 1), 1);
    assert_int_equal(read(done[0], &c, 1), 1);
    struct sc_usage u = usage_of(m, 7), idle = usage_of(m, 8);
    for (int looks = 0; looks < 1000 && u.cpu_us - before.cpu_us < 170000; looks++) {
        usleep(1000); /* a look during the child's last context switch misses that slice */
        u = usage_of(m, 7);
    }
    assert_int_equal(u.from_ebpf, ebpf);
    assert_in_range(u.cpu_us - before.cpu_us, 170000, 400000); /* thread and child; /proc counts in ticks */
    assert_true(idle.cpu_us < 50000);
    assert_in_range(u.resident_bytes, 4096, (uint64_t)1 << 40);
    uint64_t waits = 0;
    for (uint32_t i = 0; i < SC_BUCKETS; i++) waits += u.waits[i];
    assert_true(ebpf ? waits >= 3 : waits == 0); /* each of its threads began with one */
    remove_target(m, 8);
    remove_target(m, 9);
    assert_int_equal(sc_meter_read(m, (struct sc_metered[8]){0}, 8), 1);
    checked_kill(idler, SIGKILL);
    waitpid(idler, NULL, 0);
    close(orders[1]);
    waitpid(worker, NULL, 0);
    assert_int_equal(sc_meter_read(m, (struct sc_metered[8]){0}, 8), 0); /* it is gone, though nobody said so */
    remove_target(m, 7);
    close(done[0]), close(done[1]);
    close(lifeline[0]), close(lifeline[1]);
}

static void figures_grow_with_work_by_proc(void **state) {
    (void)state;
    struct sc_meter *m;
    assert_null(sc_meter_new(&m));
    check(m, false);
    sc_meter_free(m);
}

static void figures_grow_with_work_by_ebpf(void **state) {
    (void)state;
    struct sc_meter *m;
    assert_null(sc_meter_new(&m));
    struct sc_error *e = sc_meter_load(m, SC_METER_ALL_PROGRAMS);
    if (e) {
        char text[512];
        sc_error_message(e, text, sizeof text);
        print_message("skip %s: no eBPF here: %s\n", __func__, text);
        sc_error_free(e);
        sc_meter_free(m);
        skip();
    }
    check(m, true);
    sc_meter_free(m);
}

static double up(const struct sc_meter *m) {
    struct sc_snapshot s = {0};
    double sum = 0;
    uint32_t n = 0;
    sc_meter_collect((void *)(uintptr_t)m, &s);
    for (const struct sc_sample *x = s.of[SC_M_EBPF_UP].first; x; x = x->next, n++) sum += x->value;
    assert_int_equal(n, SC_BPF_PROGRAMS);
    sc_snapshot_free(&s);
    return sum;
}

static void programs_are_down_until_they_are_loaded(void **state) {
    (void)state;
    struct sc_meter *m;
    assert_null(sc_meter_new(&m));
    assert_true(up(m) == 0);
    struct sc_error *e = sc_meter_load(m, SC_METER_ALL_PROGRAMS);
    assert_true(e ? up(m) == 0 : up(m) >= 5 /* those of the scheduler */);
    sc_error_free(e);
    sc_meter_free(m);
}

static void there_is_room_for_so_many(void **state) {
    (void)state;
    struct sc_meter *m;
    assert_null(sc_meter_new(&m));
    for (uint64_t i = 1; i <= SC_METER_TARGETS_MAX; i++) assert_true(add(m, i, getpid()));
    assert_false(add(m, 5000, getpid()));
    remove_target(m, 17);
    assert_true(add(m, 5000, getpid()));
    sc_meter_free(m);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(figures_grow_with_work_by_proc),
        cmocka_unit_test(figures_grow_with_work_by_ebpf),
        cmocka_unit_test(programs_are_down_until_they_are_loaded),
        cmocka_unit_test(there_is_room_for_so_many),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
