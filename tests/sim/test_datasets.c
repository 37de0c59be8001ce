/* The scheduler over a dataset whose partitions lie on random executors, while executors die under a seed. Each
 * partition is read exactly once and only where it lies, or else the job ends with DATASET_LOST; it never hangs. */
#include "base/rand.h"
#include "roles/common/plan/plan.h"
#include "roles/common/proto/messages.h"
#include "roles/driver/scheduler/scheduler.h"
#include "world.h"

#include <setjmp.h>

#include <cmocka.h>

enum { EXECUTORS = 4, SLOTS = 2, PARTITIONS = 40, NOWHERE = EXECUTORS };

struct running {
    uint32_t executor, task, attempt;
    uint64_t partitions; /* a bit each */
};

struct world {
    struct sc_arena mem;
    struct sc_sched *sched;
    uint32_t holder[PARTITIONS];
    bool is_down[EXECUTORS];
    struct running running[EXECUTORS * SLOTS];
    uint32_t n_running, n_ends, n_drops;
    uint64_t read;
    bool is_lost;
};

static void on_send(void *arg, uint32_t executor, uint32_t type, const ProtobufCMessage *m) {
    struct world *w = arg;
    w->n_drops += type == SC_MSG_DropShards;
    if (type != SC_MSG_LaunchTasks)
        return;
    const Sc__LaunchTasks *launch = (const Sc__LaunchTasks *)m;
    for (size_t i = 0; i < launch->n_tasks; i++) {
        const Sc__TaskDescriptor *d = launch->tasks[i];
        struct running task = {executor, d->task, d->attempt, 0};
        for (size_t k = 0; k < d->n_splits; k++) {
            struct sc_reader r = sc_reader(d->splits[k].data, d->splits[k].len);
            struct sc_split split;
            struct sc_dataset_split partition;
            assert_true(sc_split_decode(&w->mem, &r, &split));
            assert_true(sc_dataset_split_unpack(&split, &partition));
            uint32_t holder = w->holder[partition.partition.number];
            assert_true(holder == NOWHERE || holder == executor);
            task.partitions |= (uint64_t)1 << partition.partition.number;
        }
        assert_true(w->n_running < SC_COUNTOF(w->running));
        w->running[w->n_running++] = task;
    }
}

static void on_done(void *arg, uint32_t job, const struct sc_job_result *result, struct sc_error *why) {
    struct world *w = arg;
    (void)job;
    assert_true(result || why->cls == SC_E_DATASET_LOST);
    w->n_ends++;
    w->is_lost = !result;
    sc_error_free(why);
}

static void on_forget(void *arg, uint32_t job, uint32_t first, uint32_t n) {
    (void)arg;
    (void)job;
    (void)first;
    (void)n;
}

static const struct sc_query *make_query(struct world *w, struct sc_rand *r) {
    struct sc_split *splits = SC_NEW_N(&w->mem, struct sc_split, PARTITIONS);
    struct sc_plan *scan = SC_NEW(&w->mem, struct sc_plan);
    struct sc_stage *stage = SC_NEW(&w->mem, struct sc_stage);
    struct sc_query *q = SC_NEW(&w->mem, struct sc_query);
    assert_true(splits && scan && stage && q);
    for (uint32_t i = 0; i < PARTITIONS; i++) {
        struct sc_dataset_split split = {.partition.number = i};
        w->holder[i] = i && sc_rand_below(r, 2) ? w->holder[i - 1] : (uint32_t)sc_rand_below(r, EXECUTORS + 1);
        if (w->holder[i] != NOWHERE) {
            split.medium = SC_MEDIUM_EXECUTOR;
            split.executor = w->holder[i];
            split.partition.bytes = 1 + sc_rand_below(r, 32 << 20);
        }
        assert_true(sc_dataset_split_pack(&w->mem, &split, &splits[i]));
    }
    scan->op = SC_OP_SCAN;
    scan->scan = (struct sc_scan){.format = SC_STR(SC_DATASET_FORMAT), .name = SC_STR("t")};
    scan->scan.splits = splits;
    scan->scan.n_splits = PARTITIONS;
    *stage = (struct sc_stage){.root = scan, .n_partitions = 1, .determinate = true};
    *q = (struct sc_query){.n_stages = 1, .stages = stage};
    return q;
}

static void finish_task(struct world *w, uint32_t i) {
    struct running task = w->running[i];
    Sc__TaskStatus status = SC__TASK_STATUS__INIT;
    Sc__TaskStatus *list = &status;
    Sc__StatusUpdate m = SC__STATUS_UPDATE__INIT;
    w->running[i] = w->running[--w->n_running];
    assert_true(!(w->read & task.partitions));
    w->read |= task.partitions;
    status.task = task.task;
    status.attempt = task.attempt;
    status.state = SC__TASK_STATE__TASK_FINISHED;
    m.tasks = &list;
    m.n_tasks = 1;
    sc_sched_status(w->sched, 0, task.executor, &m);
}

static void kill_executor(struct world *w, uint32_t executor) {
    for (uint32_t i = w->n_running; i-- > 0;)
        if (w->running[i].executor == executor)
            w->running[i] = w->running[--w->n_running];
    w->is_down[executor] = true;
    sc_sched_executor_down(w->sched, 0, executor, "killed", false);
}

static void check_outcome(const struct world *w) {
    bool is_unreadable = false;
    for (uint32_t i = 0; i < PARTITIONS; i++)
        is_unreadable |= !(w->read >> i & 1) && w->holder[i] != NOWHERE && w->is_down[w->holder[i]];
    assert_int_equal(w->n_ends, 1);
    assert_int_equal(w->is_lost, is_unreadable);
    assert_true(w->is_lost || w->read == ((uint64_t)1 << PARTITIONS) - 1);
    assert_int_equal(w->n_drops > 0, w->is_lost); /* a job that fails leaves no shards */
}

static const char *read_through_faults(uint64_t seed) {
    struct sc_rand r;
    sc_rand_seed(&r, seed);
    struct world w = {0};
    const struct sc_sched_limits limits = {1, 4, 4, 128 << 20, 64 << 20};
    const struct sc_sched_job spec = {.query = make_query(&w, &r), .retention.level = SC_RETAIN_MEMORY};
    uint32_t job;
    assert_null(sc_sched_new(&limits, &(struct sc_sched_actions){on_send, on_done, on_forget, &w}, NULL, &w.sched));
    for (uint32_t i = 0; i < EXECUTORS; i++)
        assert_null(sc_sched_executor_up(w.sched, 0, &(struct sc_sched_executor){i, SLOTS, "h", "s", "h", 1}));
    if (!sc_rand_below(&r, 10))
        kill_executor(&w, 1);
    assert_null(sc_sched_submit(w.sched, 0, &spec, &job));
    while (!w.n_ends) {
        assert_true(w.n_running > 0);
        if (!sc_rand_below(&r, 20))
            kill_executor(&w, 1 + (uint32_t)sc_rand_below(&r, EXECUTORS - 1));
        else
            finish_task(&w, (uint32_t)sc_rand_below(&r, w.n_running));
        sc_sched_tick(w.sched, 0);
    }
    sc_sched_release(w.sched, job);
    check_outcome(&w);
    sc_sched_free(w.sched);
    sc_arena_free(&w.mem);
    return NULL;
}

static void partitions_are_read_where_they_lie_or_reported_lost(void **state) {
    (void)state;
    assert_true(sim_seeds(500, read_through_faults));
}

int main(void) {
    const struct CMUnitTest tests[] = {cmocka_unit_test(partitions_are_read_where_they_lie_or_reported_lost)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
