/* One task from its descriptor to its status: the stage's plan over the splits and partitions it was given, into map output,
 * result blocks or a shard. */
#include "metrics/account/thread.h"
#include "private.h"
#include "warnings.h"
#include "roles/common/conf/storage.h"
#include "roles/common/plan/branch.h"
#include "roles/common/proto/messages.h"
#include "roles/common/shuffle/sizes.h"
#include "roles/executor/dataset/writer.h"
#include "roles/executor/python/accumulators.h"
#include "roles/executor/python/artifacts.h"
#include "roles/executor/python/pool.h"
#include "roles/executor/task/splits.h"

/* Under p->lock. A task that fails leaves the download to the next one, which uses the same memory. */
static struct sc_error *download_plan(struct task *t, struct plan *p) {
    if (!p->bytes.n) {
        const char *room = sc_arena_alloc(&p->mem, p->n_to_download);
        SC_TRY_ALLOC(room);
        p->bytes = (struct sc_str){room, p->n_to_download};
    }
    SC_TRY(sc_artifact_store_get_plan(t->x->artifacts, p->wire, &t->cancel, (char *)(uintptr_t)p->bytes.p, p->bytes.n));
    p->n_to_download = 0;
    return NULL;
}

/* The stage, decoded once for all tasks of this executor. */
static struct sc_error *stage_of(struct task *t, const struct sc_stage **ret) {
    struct plan *p = t->plan;
    pthread_mutex_lock(&p->lock);
    struct sc_error *e = p->n_to_download ? download_plan(t, p) : NULL;
    if (!e && !p->stage) e = sc_stage_decode(&p->mem, p->bytes.p, p->bytes.n, &p->stage);
    *ret = p->stage;
    pthread_mutex_unlock(&p->lock);
    return e;
}

void sc_executor_fail_task(struct task *t, struct sc_error *e) {
    t->status.state = e->cls == SC_E_CANCELLED ? SC__TASK_STATE__TASK_CANCELLED : SC__TASK_STATE__TASK_FAILED;
    t->status.error = sc_error_to_proto(&t->mem, e);
    sc_error_free(e);
}

static uint32_t highest_id(const struct sc_plan *p) {
    uint32_t max = p->id;
    for (uint32_t i = 0; i < p->n_children; i++) max = SC_MAX(max, highest_id(p->children[i]));
    return max;
}

static struct sc_error *run_with_accumulators(struct task *t, const struct sc_task_spec *spec) {
    struct sc_accumulators *all = sc_python_accumulators(t->x->python);
    struct sc_task_updates updates;
    struct sc_str bytes;
    sc_accumulators_begin(all, spec, &updates);
    struct sc_error *failure = sc_task_run(spec);
    struct sc_error *e = sc_accumulators_end(all, &updates, &t->mem, &bytes);
    if (!failure || atomic_load(spec->may_have_committed)) /* SC_COMMIT_REPORT_MARK */
        t->status.accumulator_updates = (ProtobufCBinaryData){bytes.n, (uint8_t *)(uintptr_t)bytes.p};
    if (failure)
        sc_error_free(e);
    return failure ? failure : e;
}

static struct sc_error *keep_branch(struct task *t, const struct sc_stage **st) {
    if (!t->union_branch) return NULL;
    struct sc_stage *copy = SC_NEW(&t->mem, struct sc_stage);
    SC_TRY_ALLOC(copy);
    *copy = **st;
    *st = copy;
    return sc_plan_keep_branch(&t->mem, t->union_branch - 1, &copy->root);
}

struct inputs {
    struct task *t;
    struct sc_places **places; /* what it reads of each stage */
};

static void list_inputs(const struct inputs *in) {
    const struct task *t = in->t;
    for (uint32_t i = 0; i < t->n_places; i++) in->places[i] = t->skewed && i == t->skew_input ? t->skewed : t->places[i];
}

static bool await_inputs(void *arg, const struct sc_lost *lost, const struct sc_error *why) {
    const struct inputs *in = arg;
    if (!sc_executor_suspend(in->t, lost, why)) return false;
    list_inputs(in);
    return true;
}

/* `map`: the writer that `out` is of, if it is one of map output. */
static struct sc_error *run_plan(struct task *t, const struct sc_stage *st, struct sc_task_output *out, const struct sc_map_writer *map) {
    const struct sc_executor_options *o = &t->x->o;
    struct sc_shuffle_source *source = NULL;
    struct sc_task_counters counters = {0};
    struct sc_task_warnings warnings;
    struct sc_task_watch watch = {.lock = PTHREAD_MUTEX_INITIALIZER};
    atomic_bool may_have_committed = false;
    uint32_t n_metrics = highest_id(st->root) + 1;
    struct sc_op_metrics *metrics = SC_NEW_N(&t->mem, struct sc_op_metrics, n_metrics);
    SC_TRY_ALLOC(metrics);
    SC_TRY(keep_branch(t, &st));
    const struct sc_stage *with_splits;
    SC_TRY(sc_stage_with_splits(&t->mem, st, t->splits, t->n_splits, &with_splits));
    struct inputs inputs = {t, SC_NEW_N(&t->mem, struct sc_places *, t->n_places)};
    SC_TRY_ALLOC(inputs.places);
    list_inputs(&inputs);
    struct sc_fetch_limits limits = t->plan->fetch;
    limits.stop = &t->fetches;
    SC_TRY(sc_shuffle_source_new(&o->shuffle, inputs.places, t->n_places, limits, &source));
    if (t->width == 1) sc_shuffle_source_set_recovery(source, await_inputs, &inputs);
    struct sc_task_spec spec = {
        .stage = with_splits ? with_splits : st, .splits = st->gang || with_splits ? NULL : t->splits,
        .n_splits = t->n_splits, .broadcasts = t->plan->broadcasts, .files = st->gang ? NULL : t->plan->files->cache,
        .partitions = t->partitions, .n_partitions = t->n_partitions,
        .width = t->width, .storage = t->storage, .blocks = sc_shuffle_source_blocks(source), .output = out, .memory = o->memory,
        .cancel = &t->cancel, .time_zone = t->plan->time_zone, .local_dirs = o->local_dirs, .batch_rows = t->plan->batch_rows,
        .python = t->x->python, .stage_number = t->status.stage, .attempt = t->status.attempt,
        .shards = t->x->shards, .states = t->x->states, .index = t->index, .metrics = metrics, .n_metrics = n_metrics,
        .barrier = &t->barrier, .counters = &counters, .may_have_committed = &may_have_committed, .warner = &warnings.sink,
        .watch = &watch, .yields = &t->yields, .reads = t->reads, .n_reads = t->n_reads};
    const struct task_view view = {&spec, source, map};
    sc_executor_show_task(t, &view);
    sc_task_warnings_begin(&warnings);
    struct sc_error *e = sc_task_warnings_end(&warnings, run_with_accumulators(t, &spec), &t->mem, &t->status);
    sc_executor_show_task(t, NULL);
    t->status.committed_nothing = !atomic_load(&may_have_committed);
    if (e) sc_executor_describe_loss(t, sc_shuffle_source_lost(source), &t->status);
    if (!e) e = sc_executor_list_figures(&t->mem, metrics, n_metrics, &t->status.figures, &t->status.n_figures);
    sc_executor_add_data_metrics(&view, metrics, &t->metrics);
    sc_shuffle_source_free(source);
    return e;
}

/* With many maps and partitions, exact sizes would grow as their product. */
static struct sc_error *sample_sizes(struct task *t) {
    struct sc_buf b = {0};
    if (!t->size_entries || t->status.n_partition_bytes <= t->size_entries) return NULL;
    sc_sizes_encode(&b, t->status.partition_bytes, (uint32_t)t->status.n_partition_bytes, t->size_entries, t->index);
    char *copy = b.failed ? NULL : sc_arena_strndup(&t->mem, (char *)b.p, b.n);
    t->status.size_sample = (ProtobufCBinaryData){copy ? b.n : 0, (uint8_t *)copy};
    t->status.n_partition_bytes = 0;
    sc_buf_free(&b);
    return copy ? NULL : sc_error_no_memory();
}

static struct sc_error *run_map(struct task *t, const struct sc_stage *st, const struct sc_shuffle_spec *spec) {
    struct sc_map_writer *w = NULL;
    SC_TRY(sc_map_writer_new(spec, &w));
    struct sc_error *e = run_plan(t, st, sc_map_writer_output(w), w);
    if (!e) {
        t->status.partition_bytes = SC_NEW_N(&t->mem, uint64_t, st->n_partitions);
        t->status.n_partition_bytes = st->n_partitions;
        e = t->status.partition_bytes ? sc_map_writer_commit(w, t->status.partition_bytes) : sc_error_no_memory();
    }
    if (!e) sc_map_writer_measure(w, t->status.partition_bytes, &t->status.result_rows, &t->status.data_bytes);
    t->status.output_checksum = sc_map_writer_checksum(w);
    if (!e) sc_map_writer_add_metrics(w, t->status.partition_bytes, &t->metrics);
    if (e) sc_map_writer_add_progress(w, &t->metrics);
    sc_map_writer_free(w);
    return e ? e : sample_sizes(t);
}

static struct sc_error *take_result(struct task *t, const struct sc_result_blocks *r) {
    t->status.result_stored = r->stored;
    t->status.result_rows = r->rows;
    t->status.result = SC_NEW_N(&t->mem, ProtobufCBinaryData, r->n);
    SC_TRY_ALLOC(t->status.result);
    for (size_t i = 0; i < r->n; i++) {
        char *copy = sc_arena_strndup(&t->mem, r->v[i].p, r->v[i].n);
        SC_TRY_ALLOC(copy);
        t->status.result[t->status.n_result++] = (ProtobufCBinaryData){r->v[i].n, (uint8_t *)copy};
    }
    return NULL;
}

static struct sc_error *run_result(struct task *t, const struct sc_stage *st, const struct sc_shuffle_spec *spec) {
    struct sc_result_writer *w = NULL;
    struct sc_result_blocks r = {0};
    SC_TRY(sc_result_writer_new(spec, &w));
    sc_executor_allow_peek(t, w);
    struct sc_error *e = run_plan(t, st, sc_result_writer_output(w), NULL);
    sc_executor_allow_peek(t, NULL);
    if (!e) e = sc_result_writer_commit(w, &r);
    if (!e) e = take_result(t, &r);
    t->metrics.v[SC_TM_RESULT_ROWS] = r.rows;
    t->metrics.v[SC_TM_RESULT_BYTES] = r.bytes;
    sc_result_writer_free(w);
    return e;
}

static struct sc_error *report_manifest(struct task *t, const struct sc_manifest *m) {
    struct sc_buf b = {0};
    sc_manifest_encode(&b, m);
    struct sc_str bytes = {(const char *)b.p, b.n};
    struct sc_result_blocks r = {.n = 1, .v = &bytes};
    for (uint32_t i = 0; i < m->n_partitions; i++)
        r.rows += m->partitions[i].rows;
    struct sc_error *e = b.failed ? sc_error_no_memory() : take_result(t, &r);
    sc_buf_free(&b);
    return e;
}

static struct sc_error *run_retained(struct task *t, const struct sc_stage *st) {
    const struct sc_shard_spec spec = {
        .group = t->plan->group,
        .id = {t->wire, t->stage_attempt, t->index, t->attempt},
        .retention = t->plan->retention,
        .storage = t->storage,
        .cancel = &t->cancel,
        .root = st->root,
        .splits = st->gang ? NULL : t->splits,
        .n_splits = t->n_splits,
        .width = t->width,
    };
    struct sc_shard_writer *w = NULL;
    struct sc_manifest manifest;
    SC_TRY(sc_shard_writer_new(&spec, &w));
    struct sc_error *e = run_plan(t, st, sc_shard_writer_output(w), NULL);
    if (!e)
        e = sc_shard_writer_commit(w, &manifest);
    if (!e)
        e = report_manifest(t, &manifest);
    sc_shard_writer_free(w);
    return e;
}

static struct sc_error *run(struct task *t) {
    const struct sc_executor_options *o = &t->x->o;
    const struct sc_stage *st = NULL;
    SC_TRY(sc_cancel_check(&t->cancel));
    SC_TRY(stage_of(t, &st));
    SC_TRY(sc_storage_with_conf(&t->mem, t->plan->storage, NULL, &t->cancel, &t->storage));
    if (t->plan->group)
        return run_retained(t, st);
    struct sc_shuffle_spec spec = {.env = &o->shuffle, .stage = st, .memory = o->memory, .local_dirs = o->local_dirs, .time_zone = t->plan->time_zone,
                                   .width = t->width, .slots = o->slots, .batch_rows = t->plan->batch_rows, .inline_bytes = t->inline_bytes, .compress = t->plan->compress && o->shuffle.remote.fetch};
    spec.id = (struct sc_shuffle_id){.stage = t->wire, .stage_attempt = t->stage_attempt, .map = t->index, .attempt = t->attempt};
    snprintf(spec.id.app, sizeof spec.id.app, "%s", o->shuffle.app_id);
    return st->output == SC_OUT_RESULT ? run_result(t, st, &spec) : run_map(t, st, &spec);
}

void sc_executor_run_task(struct task *t) {
    const struct sc_clock *clock = sc_loop_clock(t->x->o.loop);
    sc_ms start = sc_now(clock);
    t->status.state = SC__TASK_STATE__TASK_FINISHED;
    sc_thread_enter(t->account, SC_ROLE_COMPUTE);
    struct sc_error *e = run(t);
    sc_thread_leave();
    sc_account_read(t->account, &t->metrics);
    if (e) sc_executor_fail_task(t, e);
    t->status.metrics = t->metrics.v;
    t->status.n_metrics = SC_TM_COUNT;
    t->status.run_ms = (uint64_t)(sc_now(clock) - start);
}
