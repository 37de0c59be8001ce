/* A job reads a dataset while executors die under a seed, and their shards come back elsewhere, perhaps with their rows
 * in another order. Each row is read exactly once, and the job fails only for a reason that the manual gives. */
#include "base/rand.h"
#include "roles/common/plan/plan.h"
#include "roles/common/proto/messages.h"
#include "roles/driver/scheduler/datasets/relocation.h"
#include "roles/driver/scheduler/scheduler.h"
#include "world.h"

#include <setjmp.h>

#include <cmocka.h>

enum { EXECUTORS = 4, SLOTS = 2, SHARDS = 12, ROWS = 5, PARTITIONS = 3, VAIN_KILLS_MAX = 6 };

struct shard { /* each of its chunks is one row */
    struct sc_shard_id id;
    uint32_t executor;
    uint8_t rows[ROWS];
    struct sc_shard_partition partitions[PARTITIONS];
};

struct running {
    uint32_t executor, task, attempt;
    uint64_t rows; /* a bit each */
};

struct world {
    struct sc_arena mem;
    struct sc_rand random;
    struct sc_sched *sched;
    bool is_shuffled, has_large_shard, uses_positions;
    struct shard first[SHARDS], now[SHARDS];
    uint32_t up[EXECUTORS], next_id; /* of executors and stages */
    struct running running[EXECUTORS * SLOTS];
    uint32_t n_running, n_ends, n_vain_kills;
    uint64_t read;
    bool is_waiting, is_refused, is_lost;
};

static uint32_t below(struct world *w, uint32_t n) {
    return (uint32_t)sc_rand_below(&w->random, n);
}

static uint64_t rows_of(struct world *w, uint32_t executor, const ProtobufCBinaryData *encoded) {
    struct sc_reader r = sc_reader(encoded->data, encoded->len);
    struct sc_split packed;
    struct sc_dataset_split split = {0};
    uint64_t rows = 0;
    assert_true(sc_split_decode(&w->mem, &r, &packed) && sc_dataset_split_unpack(&packed, &split));
    const struct shard *shard = &w->now[split.shard.task];
    assert_int_equal(split.shard.stage, shard->id.stage);
    assert_int_equal(executor, shard->executor);
    assert_true(split.partition.first + split.partition.count <= ROWS);
    for (uint64_t i = 0; i < split.partition.count; i++)
        rows |= (uint64_t)1 << shard->rows[split.partition.first + i];
    return rows;
}

static void on_send(void *arg, uint32_t executor, uint32_t type, const ProtobufCMessage *m) {
    struct world *w = arg;
    const Sc__LaunchTasks *launch = (const Sc__LaunchTasks *)m;
    for (size_t i = 0; type == SC_MSG_LaunchTasks && i < launch->n_tasks; i++) {
        const Sc__TaskDescriptor *d = launch->tasks[i];
        struct running task = {executor, d->task, d->attempt, 0};
        for (size_t k = 0; k < d->n_splits; k++)
            task.rows |= rows_of(w, executor, &d->splits[k]);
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
    (void)arg, (void)job, (void)first, (void)n;
}

static void on_lacking_shards(void *arg, uint32_t job) {
    struct world *w = arg;
    (void)job;
    assert_false(w->is_waiting);
    w->is_waiting = true;
}

static void rearrange(struct world *w, struct shard *shard) {
    for (uint32_t i = 1; i < ROWS; i++) {
        const uint32_t k = below(w, i + 1);
        const uint8_t row = shard->rows[k];
        shard->rows[k] = shard->rows[i];
        shard->rows[i] = row;
    }
    for (uint32_t i = 0, first = 0; i < PARTITIONS; first += (uint32_t)shard->partitions[i++].count) {
        shard->partitions[i].first = first;
        shard->partitions[i].count = i + 1 < PARTITIONS ? 1 + below(w, 2) : ROWS - first;
    }
}

static void add_splits(struct world *w, uint32_t index, struct sc_split *to) {
    struct shard *shard = &w->now[index];
    *shard = (struct shard){{.stage = w->next_id, .task = index}, w->up[below(w, EXECUTORS)]};
    for (uint32_t i = 0; i < ROWS; i++)
        shard->rows[i] = (uint8_t)(index * ROWS + i);
    rearrange(w, shard);
    for (uint32_t i = 0; i < PARTITIONS; i++) {
        struct sc_dataset_split split = {SC_MEDIUM_EXECUTOR, shard->partitions[i], shard->executor, shard->id};
        split.partition.bytes = (uint64_t)(16 + below(w, 16)) << (w->has_large_shard && !index ? 26 : 20);
        assert_true(sc_dataset_split_pack(&w->mem, &split, &to[i]));
    }
    w->first[index] = *shard;
}

static const struct sc_query *make_query(struct world *w) {
    static struct sc_option shuffled = {{SC_DATASET_SHUFFLED, sizeof SC_DATASET_SHUFFLED - 1}, {"1", 1}};
    struct sc_split *splits = SC_NEW_N(&w->mem, struct sc_split, (size_t)SHARDS * PARTITIONS);
    struct sc_plan *scan = SC_NEW(&w->mem, struct sc_plan);
    struct sc_stage *stage = SC_NEW(&w->mem, struct sc_stage);
    struct sc_query *q = SC_NEW(&w->mem, struct sc_query);
    assert_true(splits && scan && stage && q);
    for (uint32_t i = 0; i < SHARDS; i++)
        add_splits(w, i, splits + (size_t)i * PARTITIONS);
    scan->op = SC_OP_SCAN;
    scan->scan = (struct sc_scan){.format = SC_STR(SC_DATASET_FORMAT), .name = SC_STR("t"), .options = &shuffled};
    scan->scan.n_options = w->is_shuffled;
    scan->scan.splits = splits;
    scan->scan.n_splits = SHARDS * PARTITIONS;
    *stage = (struct sc_stage){.root = scan, .n_partitions = 1, .determinate = true};
    stage->order_use = w->uses_positions ? SC_ORDER_SHOWS : SC_ORDER_IGNORED;
    *q = (struct sc_query){.n_stages = 1, .stages = stage};
    return q;
}

static void finish_task(struct world *w, uint32_t i) {
    const struct running task = w->running[i];
    Sc__TaskStatus status = SC__TASK_STATUS__INIT, *list = &status;
    Sc__StatusUpdate m = SC__STATUS_UPDATE__INIT;
    w->running[i] = w->running[--w->n_running];
    assert_true(!(w->read & task.rows));
    w->read |= task.rows;
    w->n_vain_kills = 0;
    status.task = task.task;
    status.attempt = task.attempt;
    status.state = SC__TASK_STATE__TASK_FINISHED;
    m.tasks = &list;
    m.n_tasks = 1;
    sc_sched_status(w->sched, 0, task.executor, &m);
}

static void start_executor(struct world *w, uint32_t i) {
    w->up[i] = w->next_id++;
    assert_null(sc_sched_executor_up(w->sched, 0, &(struct sc_sched_executor){w->up[i], SLOTS, "h", "s", "h", 1}));
}

static void replace_executor(struct world *w, uint32_t which) {
    for (uint32_t i = w->n_running; i-- > 0;)
        if (w->running[i].executor == w->up[which])
            w->running[i] = w->running[--w->n_running];
    w->n_vain_kills++;
    sc_sched_executor_down(w->sched, 0, w->up[which], "killed", false);
    start_executor(w, which);
}

static void repair(struct world *w, uint32_t job) {
    struct sc_relocation answer = {.has_failed = !below(w, 30)};
    struct sc_shard_ids lost;
    assert_null(sc_sched_lost_shards(w->sched, job, &w->mem, &lost));
    assert_true(lost.n > 0);
    w->next_id++;
    for (const struct sc_shard_id *id = lost.v; id < lost.v + lost.n; id++) {
        struct shard *shard = &w->now[id->task], *kept = SC_NEW(&w->mem, struct shard);
        assert_memory_equal(id, &w->first[id->task].id, sizeof *id);
        assert_false(sc_sched_holds_shards(w->sched, shard->executor));
        shard->id.stage = w->next_id;
        shard->executor = w->up[below(w, EXECUTORS)];
        if (w->is_shuffled)
            rearrange(w, shard);
        *kept = *shard;
        struct sc_shard_move m = {*id, shard->id, shard->executor, w->is_shuffled ? PARTITIONS : 0};
        m.before = w->first[id->task].partitions;
        m.after = kept->partitions;
        assert_non_null(sc_vec_push(&w->mem, &answer.moves, m));
    }
    w->is_waiting = false;
    w->is_refused = answer.has_failed;
    sc_sched_relocate(w->sched, 0, job, &answer, NULL);
}

static const char *read_through_repairs(uint64_t seed) {
    struct world w = {0};
    const struct sc_sched_limits limits = {1, 4, 4, 64 << 20, 64 << 20};
    const struct sc_sched_actions actions = {on_send, on_done, on_forget, &w, .lacks_shards = on_lacking_shards};
    uint32_t job;
    sc_rand_seed(&w.random, seed);
    w.is_shuffled = below(&w, 2);
    w.has_large_shard = !below(&w, 4);
    w.uses_positions = !below(&w, 4);
    assert_null(sc_sched_new(&limits, &actions, NULL, &w.sched));
    for (uint32_t i = 0; i < EXECUTORS; i++)
        start_executor(&w, i);
    assert_null(sc_sched_submit(w.sched, 0, &(struct sc_sched_job){make_query(&w), .awaits_repairs = true}, &job));
    while (!w.n_ends) {
        assert_true(w.n_running > 0 || w.is_waiting);
        if (w.n_vain_kills < VAIN_KILLS_MAX && !below(&w, 5))
            replace_executor(&w, below(&w, EXECUTORS));
        else if (w.is_waiting && (!w.n_running || !below(&w, 3)))
            repair(&w, job);
        else
            finish_task(&w, below(&w, w.n_running));
    }
    assert_int_equal(w.n_ends, 1);
    if (w.is_lost)
        assert_true(w.is_refused || (w.is_shuffled && (w.has_large_shard || w.uses_positions)));
    else
        assert_true(w.read == ((uint64_t)1 << SHARDS * ROWS) - 1 && !w.is_refused);
    for (uint32_t i = 0; !w.is_lost && w.is_shuffled && w.uses_positions && i < SHARDS; i++)
        assert_int_equal(w.now[i].id.stage, w.first[i].id.stage);
    sc_sched_free(w.sched);
    sc_arena_free(&w.mem);
    return NULL;
}

static void every_row_is_read_once_while_shards_move(void **state) {
    (void)state;
    assert_true(sim_seeds(2000, read_through_repairs));
}

int main(void) {
    const struct CMUnitTest tests[] = {cmocka_unit_test(every_row_is_read_once_while_shards_move)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
