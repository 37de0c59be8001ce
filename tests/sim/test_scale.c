/* What one large shuffle costs the driver: the shipping core and scheduler, with every message encoded and decoded, and
 * executors that finish their tasks in turn. `make scale` (SC_SIM_SCALE=full) prints the figures of a large cluster. */
#include <malloc.h>
#include <time.h>

#include "roles/common/conf/conf.h"
#include "roles/common/plan/plan.h"
#include "roles/common/shuffle/merge.h"
#include "roles/common/shuffle/sizes.h"
#include "roles/driver/app/core.h"
#include "roles/driver/cluster/local.h"
#include "roles/driver/compiler/shuffle.h"

#include <setjmp.h>

#include <cmocka.h>

enum { TASK_MS = 2000, SPLIT_BYTES = 128 << 20, MERGED_BYTES_PER_MS = 1000000 };

struct size {
    uint32_t executors, maps, partitions;
    uint32_t slots, executors_per_worker;
    bool has_defaults; /* otherwise neither partitions are coalesced nor outputs merged */
};

struct cost {
    uint64_t cpu_ns, memory_bytes, messages_in, bytes_in, messages_out, bytes_out, location_bytes;
    uint64_t reducers, fetches; /* a fetch is one range of one file */
    uint64_t merge_reads, merged_bytes;
};

struct running {
    uint64_t peer;
    uint32_t stage, task, size_entries;
    sc_ms ends;
};

struct merging {
    struct merging *next;
    uint64_t peer;
    Sc__MapOutputId output;
    sc_ms ends;
};

struct world {
    struct size size;
    struct cost cost;
    struct sc_core *core;
    struct sc_when now;
    struct running *tasks; /* in the order of their launch */
    uint32_t n_launched, n_finished, n_partitions_read;
    struct merging *merges; /* the first to end first */
    uint32_t n_outputs;     /* as the last locations have them */
    uint64_t *sizes;
    uint64_t memory_before;
    bool is_done;
};

static uint64_t cpu_ns(void) {
    struct timespec t;
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
    return (uint64_t)t.tv_sec * 1000000000u + (uint64_t)t.tv_nsec;
}

static uint64_t allocated_bytes(void) {
    const struct mallinfo2 m = mallinfo2();
    return m.uordblks + m.hblkhd;
}

static void take_launch(struct world *w, uint64_t peer, const Sc__LaunchTasks *m) {
    for (size_t i = 0; i < m->n_tasks; i++) {
        const Sc__TaskDescriptor *d = m->tasks[i];
        assert_true(w->n_launched < w->size.maps + w->size.partitions);
        w->tasks[w->n_launched++] = (struct running){peer, d->stage, d->task, d->size_entries, w->now.ms + TASK_MS};
        w->n_partitions_read += (uint32_t)d->n_partitions;
        w->cost.reducers += d->stage;
        w->cost.fetches += (uint64_t)d->stage * w->n_outputs;
    }
}

/* Each input's index is read once, and its data once for each buffer. */
static void take_merge(struct world *w, uint64_t peer, const Sc__MergeOutputs *m) {
    const uint64_t bytes = (uint64_t)m->n_inputs * SPLIT_BYTES;
    struct merging **at = &w->merges, *merge = malloc(sizeof *merge);
    assert_non_null(merge);
    *merge = (struct merging){NULL, peer, *m->output, w->now.ms + (sc_ms)(bytes / MERGED_BYTES_PER_MS)};
    while (*at && (*at)->ends <= merge->ends)
        at = &(*at)->next;
    merge->next = *at;
    *at = merge;
    w->cost.merge_reads += m->n_inputs * (1 + (bytes + SC_MERGE_BUFFER_BYTES - 1) / SC_MERGE_BUFFER_BYTES);
    w->cost.merged_bytes += bytes;
}

static void take(struct world *w, const struct sc_out *out) {
    struct sc_arena a = {0};
    ProtobufCMessage *m;
    assert_null(sc_msg_decode(&a, out->type, out->msg, out->n, "the driver", &m));
    if (out->type == SC_MSG_LaunchTasks)
        take_launch(w, out->peer, (const Sc__LaunchTasks *)m);
    else if (out->type == SC_MSG_MergeOutputs)
        take_merge(w, out->peer, (const Sc__MergeOutputs *)m);
    else
        w->n_outputs = ((const Sc__MapOutputs *)m)->n_outputs;
    sc_arena_free(&a);
}

/* Ends a call into the driver that began at this CPU time, and delivers what it has sent. */
static void settle(struct world *w, uint64_t began_ns) {
    struct sc_outbox *outbox = sc_core_outbox(w->core);
    w->cost.cpu_ns += cpu_ns() - began_ns;
    if (w->n_finished % 256 == 0 || w->n_finished == w->size.maps || w->is_done)
        w->cost.memory_bytes = SC_MAX(w->cost.memory_bytes, allocated_bytes() - w->memory_before);
    for (const struct sc_out *out = outbox->first; out; out = out->next) {
        w->cost.messages_out++;
        w->cost.bytes_out += out->n;
        w->cost.location_bytes += out->type == SC_MSG_MapOutputs ? out->n : 0;
        if (out->type == SC_MSG_LaunchTasks || out->type == SC_MSG_MergeOutputs || out->type == SC_MSG_MapOutputs)
            take(w, out);
    }
    sc_outbox_free(outbox);
}

static void say(struct world *w, uint64_t peer, uint32_t type, const ProtobufCMessage *m) {
    struct sc_arena a = {0};
    struct sc_buf b = {0};
    ProtobufCMessage *decoded;
    assert_null(sc_msg_encode(&b, type, m));
    w->cost.messages_in++;
    w->cost.bytes_in += b.n;
    const uint64_t began_ns = cpu_ns();
    assert_null(sc_msg_decode(&a, type, b.p, b.n, "an executor", &decoded));
    sc_core_message(w->core, w->now, peer, type, decoded);
    settle(w, began_ns);
    sc_arena_free(&a);
    sc_buf_free(&b);
}

static void register_executor(struct world *w, uint32_t id) {
    char storage[40], host[40], *root = (char *)"/var/lib/sparkc/work/storage-0";
    Sc__RegisterExecutor m = SC__REGISTER_EXECUTOR__INIT;
    m.release = (char *)SC_VERSION;
    Sc__Address blocks = SC__ADDRESS__INIT;
    snprintf(storage, sizeof storage, "%032x", id / w->size.executors_per_worker);
    snprintf(host, sizeof host, "worker-%u.example", id / w->size.executors_per_worker);
    blocks.host = m.host = host;
    blocks.port = 40000;
    m.app_id = (char *)"app";
    m.executor_id = id;
    m.slots = w->size.slots;
    m.storage_id = storage;
    m.blocks = &blocks;
    m.shuffle_roots = &root;
    m.n_shuffle_roots = 1;
    say(w, id + 1, SC_MSG_RegisterExecutor, &m.base);
}

static void wait_until(struct world *w, sc_ms until) {
    while (w->now.ms + 1000 <= until) {
        w->now.ms += 1000;
        const uint64_t began_ns = cpu_ns();
        sc_core_tick(w->core, w->now);
        settle(w, began_ns);
    }
}

static void finish_merge(struct world *w) {
    struct merging *merge = w->merges;
    Sc__OutputsMerged m = SC__OUTPUTS_MERGED__INIT;
    w->merges = merge->next;
    wait_until(w, merge->ends);
    m.output = &merge->output;
    say(w, merge->peer, SC_MSG_OutputsMerged, &m.base);
    free(merge);
}

/* As roles/executor/task_run.c reports sizes. */
static void finish_task(struct world *w) {
    const struct running *t = &w->tasks[w->n_finished++];
    Sc__TaskStatus status = SC__TASK_STATUS__INIT, *list = &status;
    Sc__StatusUpdate m = SC__STATUS_UPDATE__INIT;
    struct sc_buf sample = {0};
    wait_until(w, t->ends);
    status.stage = t->stage;
    status.task = t->task;
    status.state = SC__TASK_STATE__TASK_FINISHED;
    status.run_ms = TASK_MS;
    if (t->stage == 0 && w->size.partitions > t->size_entries) {
        sc_sizes_encode(&sample, w->sizes, w->size.partitions, t->size_entries, t->task);
        status.size_sample = (ProtobufCBinaryData){sample.n, sample.p};
    } else if (t->stage == 0) {
        status.partition_bytes = w->sizes;
        status.n_partition_bytes = w->size.partitions;
    }
    m.tasks = &list;
    m.n_tasks = 1;
    say(w, t->peer, SC_MSG_StatusUpdate, &m.base);
    sc_buf_free(&sample);
}

static void on_done(void *arg, uint32_t job, const struct sc_job_result *result, struct sc_error *why) {
    (void)job;
    assert_true(result && !why);
    ((struct world *)arg)->is_done = true;
}

static const struct sc_query *make_query(struct sc_arena *a, struct size size) {
    struct sc_field *field = SC_NEW(a, struct sc_field);
    struct sc_split *splits = SC_NEW_N(a, struct sc_split, size.maps);
    struct sc_plan *plans = SC_NEW_N(a, struct sc_plan, 2);
    struct sc_stage *stages = SC_NEW_N(a, struct sc_stage, 2);
    struct sc_query *q = SC_NEW(a, struct sc_query);
    assert_true(field && splits && plans && stages && q);
    *field = (struct sc_field){SC_STR("id"), sc_type_of(SC_T_LONG), false};
    for (uint32_t i = 0; i < size.maps; i++) {
        const char *path = sc_arena_printf(a, "/warehouse/events/part-%06u.parquet", i);
        splits[i] = (struct sc_split){.path = sc_str_c(path), .file_size = SPLIT_BYTES, .len = SPLIT_BYTES};
    }
    plans[0] = (struct sc_plan){.op = SC_OP_SCAN, .id = 1, .out = {1, field}};
    plans[0].scan = (struct sc_scan){.format = SC_STR("parquet"), .table = {1, field}, .splits = splits};
    plans[0].scan.n_splits = size.maps;
    plans[0].scan.columns = SC_NEW(a, uint32_t);
    plans[1] = (struct sc_plan){.op = SC_OP_READ, .id = 2, .out = {1, field}};
    stages[0] = (struct sc_stage){.root = &plans[0], .output = SC_OUT_ROUND_ROBIN, .n_partitions = size.partitions};
    stages[1] = (struct sc_stage){.id = 1, .root = &plans[1], .output = SC_OUT_RESULT, .n_partitions = 1};
    *q = (struct sc_query){2, stages, {1, field}};
    return q;
}

static void run_job(struct world *w, const struct sc_query *query) {
    uint32_t job;
    for (uint32_t i = 0; i < w->size.executors; i++)
        register_executor(w, i);
    const uint64_t began_ns = cpu_ns();
    assert_null(sc_sched_submit(sc_core_sched(w->core), w->now.ms, &(struct sc_sched_job){.query = query}, &job));
    settle(w, began_ns);
    while (w->n_finished < w->n_launched || w->merges) {
        if (w->merges && (w->n_finished == w->n_launched || w->merges->ends <= w->tasks[w->n_finished].ends))
            finish_merge(w);
        else
            finish_task(w);
    }
    assert_true(w->is_done);
    assert_int_equal(w->n_finished, w->size.maps + (w->size.has_defaults ? w->cost.reducers : w->size.partitions));
    assert_int_equal(w->n_partitions_read, w->size.partitions);
}

static struct cost measure(struct size size) {
    struct sc_arena a = {0};
    struct world w = {.size = size};
    struct sc_core_options o = {.done = on_done, .arg = &w};
    o.limits = (struct sc_sched_limits){1, 4, 4, SPLIT_BYTES, 1, {300000, 2, 2}, {true, 3, 0.9, 100, 0}};
    const struct sc_conf defaults = {0};
    if (size.has_defaults) {
        o.limits.merge = (struct sc_merge_limits){(uint64_t)sc_conf_int(&defaults, SC_K_SHUFFLE_MERGE_THRESHOLD), 1024};
        o.limits.coalesce_bytes = (uint64_t)sc_conf_int(&defaults, SC_K_ADVISORY_PARTITION_BYTES);
    }
    const struct sc_query *query = make_query(&a, size);
    w.tasks = SC_NEW_N(&a, struct running, size.maps + size.partitions);
    w.sizes = SC_NEW_N(&a, uint64_t, size.partitions);
    assert_true(w.tasks && w.sizes);
    for (uint32_t p = 0; p < size.partitions; p++)
        w.sizes[p] = SPLIT_BYTES / size.partitions + p % 100;
    w.memory_before = allocated_bytes();
    assert_null(sc_core_new(&o, &w.core));
    assert_null(sc_local_backend_new(sc_core_roster(w.core), "app", NULL, NULL));
    run_job(&w, query);
    sc_core_free(w.core);
    sc_arena_free(&a);
    print_message("%u executors, %u maps, %u partitions: %.2f s of CPU, %.1f MB of memory; received %" PRIu64
                  " messages, %.1f MB; sent %" PRIu64 " messages, %.1f MB, of which map locations %.1f MB\n",
                  size.executors, size.maps, size.partitions, (double)w.cost.cpu_ns / 1e9,
                  (double)w.cost.memory_bytes / 1e6, w.cost.messages_in, (double)w.cost.bytes_in / 1e6,
                  w.cost.messages_out, (double)w.cost.bytes_out / 1e6, (double)w.cost.location_bytes / 1e6);
    return w.cost;
}

static bool is_full(void) {
    const char *scale = getenv("SC_SIM_SCALE");
    return scale && !strcmp(scale, "full");
}

/* Four times the maps and four times the reducers are sixteen times their product. Statuses grow a little
 * faster than their number, since the gaps between sampled partitions take more bytes. */
static void cost_follows_maps_plus_reducers(void **state) {
    (void)state;
    const struct size size =
        is_full() ? (struct size){1000, 100000, 10000, 4, 10} : (struct size){100, 10000, 2000, 4, 10};
    const struct cost small = measure((struct size){size.executors, size.maps / 4, size.partitions / 4, 4, 10});
    const struct cost large = measure(size);
    assert_in_range(large.memory_bytes, small.memory_bytes, 5 * small.memory_bytes);
    assert_in_range(large.messages_in, small.messages_in, 5 * small.messages_in);
    assert_in_range(large.bytes_in, small.bytes_in, 8 * small.bytes_in);
    assert_in_range(large.messages_out, small.messages_out, 5 * small.messages_out);
    assert_in_range(large.bytes_out, small.bytes_out, 5 * small.bytes_out);
}

/* Each machine has 16 slots, and shuffles 100 GB. */
static void reads_are_large_with_the_default_settings(void **state) {
    (void)state;
    const struct sc_conf defaults = {0};
    const uint32_t machines = is_full() ? 100 : 2;
    const uint64_t bytes = machines * 100000000000ULL;
    const uint32_t partitions = sc_plan_shuffle_partitions(&defaults, (double)bytes);
    assert_int_equal(sc_conf_int(&defaults, SC_K_MAX_PARTITION_BYTES), SPLIT_BYTES);
    const struct cost c = measure((struct size){machines, (uint32_t)(bytes / SPLIT_BYTES), partitions, 16, 1, true});
    const uint64_t mean = (bytes + c.merged_bytes) / (c.fetches + c.merge_reads);
    print_message("%" PRIu64 " reducers fetch %" PRIu64 " times %" PRIu64 " bytes; merges read %" PRIu64
                  " times; the mean of all reads is %" PRIu64 " bytes\n",
                  c.reducers, c.fetches, bytes / c.fetches, c.merge_reads, mean);
    assert_true(bytes / c.fetches >= 256 << 10 && mean >= 256 << 10);
}

int main(void) {
    const struct CMUnitTest tests[] = {cmocka_unit_test(cost_follows_maps_plus_reducers),
                                       cmocka_unit_test(reads_are_large_with_the_default_settings)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
