/* Each morsel that has rows is one job of a Python or Java worker. So is one without in a barrier stage, and for a
 * function of partitions that the program has stated.
 *
 * Batches are sent as they fill and results are passed on as
 * they come, so the operators before and after this one run while the worker computes. The thread waits only when the
 * socket cannot take what it has to send, and at the end of the morsel; it always reads meanwhile, so neither side can
 * block the other. */
#include <poll.h>

#include "held.h"
#include "metrics/account/thread.h"
#include "net/loop/loop.h"
#include "roles/common/arrow/ipc.h"
#include "roles/common/conf/java.h"
#include "roles/common/plan/sources/connector.h"
#include "roles/executor/jvm/process.h"
#include "roles/executor/barrier.h"
#include "roles/executor/operators/operator.h"
#include "roles/executor/operators/repartition/owned.h"
#include "roles/executor/python/accumulators.h"
#include "roles/executor/python/artifacts.h"
#include "roles/executor/python/environment.h"
#include "roles/executor/python/pool.h"
#include "store.h"

#define WAIT_MS 20 /* how soon a cancelled token is seen */
#define EARLIER_ERROR_WAIT_MS 1000
#define TRACEBACK_BYTES_MAX ((size_t)32 << 10) /* its end; a control message carries no more */

struct python_op {
    struct sc_node node; /* first */
    bool *used;          /* of the columns that it passes on */
    struct sc_schema arguments, results;
    struct sc_field nullable_list;
    struct sc_owned_partitions even_if_empty;
    sc_ms idle_timeout_ms; /* 0: none */
    bool reuses_workers;
    bool is_barrier;
    bool is_java;
    bool writes; /* through a connector */
};

struct python_state {
    struct python_op *op;
    const struct sc_python_job *job;
    struct sc_worker *w;
    struct sc_arena mem;
    uint32_t *all_rows; /* 0, 1, … */
    struct sc_vec *passed;
    struct sc_vec lists;
    uint64_t is_new[SC_BITS_WORDS(SC_BATCH_ROWS_MAX)]; /* their validity */
    struct sc_batch out;
    struct sc_held held;
    /* Of the job that runs. */
    struct sc_python_worker *worker; /* NULL: none runs */
    uint64_t order;
    bool has_ended_input;
    bool may_commit; /* it writes, has all its rows, and has not thrown */
    sc_ms idle_ms;   /* waited since the worker last read or answered */
    struct sc_ipc_writer *writer;
    struct sc_ipc_reader *reader; /* of the last frame; NULL: it is used up */
    struct sc_buf updates;        /* of accumulators, as last reported */
    struct sc_python_store store;
};

static struct sc_python_pool *pool_of(const struct python_state *s) {
    return s->w->exec->spec->python;
}

static void end_job(struct python_state *s, bool is_done) {
    if (s->may_commit && s->w->exec->spec->may_have_committed)
        atomic_store(s->w->exec->spec->may_have_committed, true);
    s->may_commit = false;
    sc_ipc_reader_free(s->reader);
    sc_ipc_writer_free(s->writer);
    sc_python_release(pool_of(s), s->worker, is_done && s->op->reuses_workers);
    sc_held_clear(&s->held);
    sc_python_store_close(&s->store);
    if (s->worker)
        sc_accumulators_add(sc_python_accumulators(pool_of(s)), s->w->exec->spec, &s->updates);
    sc_buf_free(&s->updates);
    s->reader = NULL;
    s->writer = NULL;
    s->worker = NULL;
}

/* ---- to the worker ---- */

static struct sc_error *new_writer(const struct python_state *s, const struct sc_schema *schema,
                                   struct sc_ipc_writer **ret) {
    return sc_ipc_writer_new(schema, &(struct sc_ipc_options){.time_zone = s->w->exec->env.time_zone}, ret);
}

/* The worker learns the Arrow types that we expect from a stream without rows. */
static struct sc_error *put_result_schema(const struct python_state *s, struct sc_buf *record) {
    struct sc_ipc_writer *writer;
    struct sc_buf stream = {0};
    SC_TRY(new_writer(s, &s->op->results, &writer));
    struct sc_error *e = sc_ipc_writer_flush(writer, &stream);
    sc_ipc_writer_free(writer);
    sc_record_move(record, "results", &stream);
    return e;
}

static struct sc_error *acquire_worker(struct python_state *s) {
    char interpreter[PATH_MAX];
    sc_account_note_language(sc_thread_account(), s->op->is_java ? SC_LANGUAGE_JVM : SC_LANGUAGE_PYTHON);
    if (s->op->is_java)
        return sc_python_acquire_java(pool_of(s), s->job, &s->w->exec->cancel, &s->worker);
    SC_TRY(sc_python_find_interpreter(pool_of(s), s->job, &s->w->exec->cancel, interpreter));
    return sc_python_acquire(pool_of(s), interpreter, s->job->session, &s->worker);
}

static struct sc_error *begin_job(struct python_state *s, const struct sc_batch *in) {
    const struct sc_task_spec *task = s->w->exec->spec;
    end_job(s, false); /* the rest of an earlier morsel was not wanted */
    if (!task->python || (s->op->is_barrier && !task->barrier))
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "Python functions outside an executor"});
    if (in)
        SC_TRY(sc_python_store_open(&s->store, s->w->exec, s->job->record, in));
    SC_TRY(new_writer(s, &s->op->arguments, &s->writer));
    SC_TRY(acquire_worker(s));
    s->order = s->w->order;
    s->has_ended_input = false;
    s->idle_ms = 0;
    struct sc_buf *record = &s->worker->out;
    sc_python_frame_begin(s->worker, SC_PYTHON_START);
    sc_record_put_number(record, "stage", task->stage_number);
    sc_record_put_number(record, "partition", (int64_t)(s->w->partition & INT32_MAX));
    sc_record_put_number(record, "partition ID", (int64_t)(s->w->united & INT32_MAX));
    sc_record_put_number(record, "attempt", task->attempt);
    if (s->op->is_barrier)
        sc_record_put(record, "addresses", sc_str_c(task->barrier->addresses));
    sc_artifact_store_describe(sc_python_artifacts(task->python), s->job->session, record);
    sc_put_bytes(record, s->job->record.p, s->job->record.n);
    SC_TRY(put_result_schema(s, record));
    return sc_python_frame_end(s->worker);
}

static struct sc_error *send_batch(struct python_state *s) {
    s->store.unread_batches++;
    sc_python_frame_begin(s->worker, SC_PYTHON_BATCH);
    SC_TRY(sc_ipc_writer_flush(s->writer, &s->worker->out));
    return sc_python_frame_end(s->worker);
}

static struct sc_error *hold(struct python_state *s, struct sc_batch rows) {
    for (uint32_t c = 0; c < s->job->n_passed; c++) {
        const struct sc_vec nulls = {.type = s->held.schema.fields[c].type, .phys = SC_P_NONE, .form = SC_CONST};
        s->passed[c] = s->op->used[c] ? rows.cols[c] : nulls;
    }
    rows.cols = s->passed;
    rows.n_cols = s->job->n_passed;
    return sc_held_add(&s->held, &rows);
}

/* The rows of a window's partition share one list where they have the same frame. */
static struct sc_vec *without_repeats(struct python_state *s, const struct sc_batch *b) {
    const struct sc_listv *lists = b->cols[0].data;
    s->lists = b->cols[0];
    if (s->lists.form != SC_FLAT || s->lists.phys != SC_P_LIST || s->lists.valid)
        return &s->lists;
    s->lists.valid = s->is_new;
    for (uint32_t i = 0; i < sc_batch_count(b); i++) {
        uint32_t row = sc_batch_row(b, i);
        bool repeats = i && !memcmp(&lists[row], &lists[sc_batch_row(b, i - 1)], sizeof *lists);
        (repeats ? sc_bit_clear : sc_bit_set)(s->is_new, row);
    }
    return &s->lists;
}

/* No held block reaches across the end of an Arrow batch, so that results mostly meet whole blocks. */
static struct sc_error *add_rows(struct python_state *s, const struct sc_batch *in) {
    const uint32_t n = sc_batch_count(in);
    for (uint32_t done = 0; done < n;) {
        uint64_t room = s->job->batch_rows - sc_ipc_writer_rows(s->writer);
        struct sc_batch part = *in;
        part.sel = (in->sel ? in->sel : s->all_rows) + done;
        part.n_sel = (uint32_t)SC_MIN((uint64_t)SC_MIN(n - done, SC_BATCH_ROWS), room);
        if (s->job->batch_bytes < SC_PUSH_BYTES)
            part.n_sel = sc_batch_fit(&part, (size_t)s->job->batch_bytes);
        done += part.n_sel;
        if (part.n_sel == n)
            part = *in;
        if (s->job->row_by_row)
            SC_TRY(hold(s, part));
        part.cols += s->job->n_passed;
        part.n_cols -= s->job->n_passed;
        if (s->job->skips_repeats)
            part.cols = without_repeats(s, &part);
        SC_TRY(sc_ipc_writer_add(s->writer, &part));
        if (sc_batch_count(&part) == room || sc_ipc_writer_bytes(s->writer) >= s->job->batch_bytes)
            SC_TRY(send_batch(s));
    }
    return NULL;
}

/* ---- from the worker ---- */

static struct sc_error *misbehaved(const char *reason) {
    return SC_ERR(PROTOCOL, {"peer", "a Python worker"}, {"reason", reason});
}

/* Which error a query reports should not depend on a race, so those of earlier morsels get some time to come first. */
static void yield_to_earlier_errors(const struct python_state *s) {
    for (int waited_ms = 0; waited_ms < EARLIER_ERROR_WAIT_MS; waited_ms += WAIT_MS) {
        if (sc_cancelled(&s->w->exec->cancel) || sc_order_complete(s->w) >= s->order)
            return;
        (void)poll(NULL, 0, WAIT_MS);
    }
}

static struct sc_error *jvm_failure(const struct python_state *s) {
    char how[SC_JVM_END_CHARS];
    sc_jvm_describe_end(sc_python_jvm(pool_of(s)), how);
    const char *remedy = strstr(how, "SIGKILL")
                             ? "It may have run out of memory: give the executor's machine or cgroup more, or lower "
                               "its heap with -Xmx in spark.executor.extraJavaOptions."
                             : "The executor's standard error may say why.";
    return SC_ERR(JAVA_CRASHED, {"function", s->job->name.p}, {"host", sc_python_host(pool_of(s))}, {"how", how},
                  {"remedy", remedy});
}

/* `text` is followed by a NUL. */
static struct sc_error *exception(struct python_state *s, struct sc_str text) {
    const bool is_java = s->op->is_java;
    const char *morsel = SC_F("%" PRIu64, s->order);
    struct sc_param params[5] = {{is_java ? "functionName" : "function", s->job->name.p},
                                 {"host", sc_python_host(pool_of(s))},
                                 {is_java ? "reason" : "traceback", text.p}};
    size_t n = 3;
    const struct sc_str connector = sc_connector_context(s->job->record);
    struct sc_str fields = connector, source;
    if (sc_record_find(&fields, "name", &source)) {
        params[0] = (struct sc_param){"source", sc_arena_str(&s->mem, source).p};
        SC_TRY_ALLOC(params[2].value = sc_connector_redact(&s->mem, connector, sc_str_c(text.p)));
    }
    yield_to_earlier_errors(s);
    if (is_java && strlen(text.p) < text.n)
        params[n++] = (struct sc_param){SC_SERIALIZED_EXCEPTION, text.p + strlen(text.p) + 1};
    if (!sc_record_number(s->job->record, "once")) /* the scheduler tries again if it is told where */
        params[n++] = (struct sc_param){"morsel", morsel};
    return sc_error_new(connector.p ? SC_E_CONNECTOR
                        : is_java   ? SC_E_JAVA_EXCEPTION
                                    : SC_E_PYTHON_EXCEPTION,
                        params, n);
}

static struct sc_error *failure(struct python_state *s, struct sc_python_frame f) {
    size_t kept = SC_MIN(f.bytes.n, TRACEBACK_BYTES_MAX);
    const char *text = sc_arena_strndup(&s->mem, f.bytes.p + f.bytes.n - kept, kept);
    const char *host = sc_python_host(pool_of(s));
    SC_TRY_ALLOC(text);
    s->may_commit &= f.kind != SC_PYTHON_FAILED;
    if (f.kind == SC_PYTHON_FAILED || (s->op->is_java && f.kind == SC_PYTHON_UNUSABLE))
        return exception(s, (struct sc_str){text, kept});
    if (s->op->is_java)
        return jvm_failure(s);
    if (f.kind == SC_PYTHON_UNUSABLE || !kept)
        return SC_ERR(PYTHON_START, {"interpreter", sc_python_interpreter(s->job->interpreter)}, {"host", host},
                      {"reason", kept ? text : SC_PYTHON_DAEMON_EXITED});
    const char *remedy = strstr(text, "SIGKILL") ? "It may have run out of memory: use smaller batches or groups, or "
                                                   "give the executor's machine or cgroup more."
                                                 : "The executor's standard error may say why.";
    return SC_ERR(PYTHON_CRASHED, {"function", s->job->name.p}, {"host", host}, {"how", text}, {"remedy", remedy});
}

static struct sc_error *open_results(struct python_state *s, struct sc_str stream) {
    SC_TRY(sc_ipc_reader_new(stream, &s->reader));
    const struct sc_schema *got = sc_ipc_reader_schema(s->reader), *wanted = &s->op->results;
    bool fits = got->n == wanted->n;
    for (uint32_t c = 0; fits && c < got->n; c++)
        fits = sc_ipc_has_same_values(got->fields[c].type, wanted->fields[c].type);
    return fits ? NULL : misbehaved("its results do not have the declared types");
}

/* Arrow has no collations, for one. */
static void set_type(struct sc_vec *v, const struct sc_type *t) {
    v->type = t;
    for (uint32_t i = 0; i < SC_MIN(v->n_child, t->n_fields); i++)
        set_type(&v->child[i], t->fields[i].type);
}

/* *ret stays NULL at the end of the frame. */
static struct sc_error *read_results(struct python_state *s, struct sc_batch **ret) {
    const struct sc_batch *results;
    uint32_t waiting = s->job->row_by_row ? sc_held_ready(&s->held) : SC_BATCH_ROWS;
    SC_TRY(sc_ipc_reader_take(s->reader, SC_MAX(SC_MIN(waiting, s->w->exec->cap_rows), 1u), &results));
    if (!results) {
        sc_ipc_reader_free(s->reader);
        s->reader = NULL;
        return NULL;
    }
    if (!waiting)
        return misbehaved("it returned more rows than it was given");
    if (s->job->row_by_row)
        SC_TRY(sc_held_take(&s->held, results->rows, s->out.cols));
    for (uint32_t c = 0; c < results->n_cols; c++) {
        s->out.cols[s->job->n_passed + c] = results->cols[c];
        set_type(&s->out.cols[s->job->n_passed + c], s->op->results.fields[c].type);
    }
    s->out.rows = results->rows;
    s->out.sel = NULL;
    *ret = &s->out;
    return NULL;
}

static struct sc_error *fetch_artifact(struct python_state *s, struct sc_str digest) {
    sc_python_frame_begin(s->worker, SC_PYTHON_FETCHED);
    SC_TRY(sc_artifact_store_get(sc_python_artifacts(pool_of(s)), digest, &s->w->exec->cancel, &s->worker->out));
    return sc_python_frame_end(s->worker);
}

static struct sc_error *wait_at_barrier(struct python_state *s, struct sc_str call) {
    if (!s->op->is_barrier)
        return misbehaved("it waits for other tasks outside a barrier stage");
    sc_python_frame_begin(s->worker, SC_PYTHON_BARRIER);
    SC_TRY(sc_barrier_wait(s->w->exec->spec->barrier, call, &s->w->exec->cancel, &s->worker->out));
    return sc_python_frame_end(s->worker);
}

static struct sc_error *on_frame(struct python_state *s, struct sc_python_frame f) {
    if (f.kind == SC_PYTHON_BARRIER)
        return wait_at_barrier(s, f.bytes);
    if (f.kind == SC_PYTHON_FETCH)
        return fetch_artifact(s, f.bytes);
    if (f.kind == SC_PYTHON_STATE)
        return sc_python_store_serve(&s->store, f.bytes, s->worker);
    if (f.kind == SC_PYTHON_UPDATES || f.kind == SC_PYTHON_DONE) {
        s->updates.n = 0;
        sc_put_bytes(&s->updates, f.bytes.p, f.bytes.n);
    }
    if (f.kind == SC_PYTHON_UPDATES)
        return NULL;
    if (f.kind == SC_PYTHON_BATCH)
        return open_results(s, f.bytes);
    if (f.kind != SC_PYTHON_DONE)
        return failure(s, f);
    if (!s->has_ended_input || sc_held_ready(&s->held))
        return misbehaved("it returned fewer rows than it was given");
    SC_TRY(sc_python_store_commit(&s->store));
    end_job(s, true);
    return NULL;
}

static struct sc_error *exchange(struct python_state *s, int wait_ms, struct sc_python_frame *ret) {
    const sc_ms timeout_ms = s->op->idle_timeout_ms;
    if (!timeout_ms)
        return sc_python_exchange(s->worker, wait_ms, ret);
    const size_t unsent = sc_python_unsent(s->worker);
    const sc_ms start = sc_now(sc_system_clock());
    SC_TRY(sc_python_exchange(s->worker, wait_ms, ret));
    bool is_idle = !ret->kind && sc_python_unsent(s->worker) == unsent;
    s->idle_ms = is_idle ? s->idle_ms + sc_now(sc_system_clock()) - start : 0;
    if (s->idle_ms < timeout_ms)
        return NULL;
    return SC_ERR(PYTHON_CRASHED, {"function", s->job->name.p}, {"host", sc_python_host(pool_of(s))},
                  {"how", "was killed"},
                  {"remedy", SC_F("Python worker process terminated due to idle timeout (timeout: %g seconds). Use "
                                  "smaller batches, or raise spark.sql.execution.pyspark.udf.idleTimeoutSeconds.",
                                  (double)timeout_ms / 1000)});
}

static bool has_to_wait(const struct python_state *s) {
    return s->has_ended_input || sc_python_unsent(s->worker) || sc_python_store_holds_input(&s->store);
}

/* *ret is NULL when the job is done or, before the end of its input, when the worker can take more. */
static struct sc_error *next_results(struct python_state *s, struct sc_batch **ret) {
    *ret = NULL;
    while (s->worker && !*ret) {
        struct sc_python_frame f;
        if (s->reader) {
            SC_TRY(read_results(s, ret));
            continue;
        }
        SC_TRY(sc_cancel_check(&s->w->exec->cancel));
        SC_TRY(exchange(s, has_to_wait(s) ? WAIT_MS : 0, &f));
        if (f.kind)
            SC_TRY(on_frame(s, f));
        else if (!has_to_wait(s))
            break;
    }
    return NULL;
}

/* ---- the operator ---- */

static struct sc_error *push(void *state, struct sc_batch *in, struct sc_batch **out, enum sc_flow *flow) {
    struct python_state *s = state;
    if (!s->worker || s->order != s->w->order)
        SC_TRY(begin_job(s, in));
    if (*flow == SC_NEED_INPUT)
        SC_TRY(add_rows(s, in));
    SC_TRY(next_results(s, out));
    *flow = *out ? SC_HAVE_MORE : SC_NEED_INPUT;
    return NULL;
}

static struct sc_error *drain(void *state, uint64_t morsel, bool first, struct sc_batch **out) {
    struct python_state *s = state;
    (void)morsel;
    if (s->worker && s->order != s->w->order)
        end_job(s, false);
    if (!s->worker && first && (s->op->is_barrier || sc_owns_partition(&s->op->even_if_empty, s->w->partition)))
        SC_TRY(begin_job(s, NULL));
    if (s->worker && first) {
        if (sc_ipc_writer_rows(s->writer))
            SC_TRY(send_batch(s));
        sc_python_frame_begin(s->worker, SC_PYTHON_END);
        SC_TRY(sc_python_frame_end(s->worker));
        s->has_ended_input = true;
        s->may_commit = s->op->writes;
    }
    return next_results(s, out);
}

static struct sc_error *open_state(struct sc_node *node, struct sc_worker *w, void **ret) {
    struct python_state *s = calloc(1, sizeof *s);
    SC_TRY_ALLOC(*ret = s);
    const struct sc_plan *p = node->plan;
    *s = (struct python_state){.op = (struct python_op *)node, .job = &p->python, .w = w};
    s->held = (struct sc_held){.account = &node->mem, .schema = {p->python.n_passed, p->out.fields}};
    s->out.n_cols = p->out.n;
    SC_TRY_ALLOC(s->out.cols = SC_NEW_N(&s->mem, struct sc_vec, p->out.n));
    SC_TRY_ALLOC(s->passed = SC_NEW_N(&s->mem, struct sc_vec, p->python.n_passed));
    SC_TRY_ALLOC(s->all_rows = SC_NEW_N(&s->mem, uint32_t, w->exec->cap_rows));
    for (uint32_t i = 0; i < w->exec->cap_rows; i++)
        s->all_rows[i] = i;
    return NULL;
}

static void close_state(void *state) {
    struct python_state *s = state;
    end_job(s, false);
    sc_arena_free(&s->mem);
    free(s);
}

struct sc_error *sc_python_new(struct sc_exec *x, const struct sc_plan *p, const bool *used, bool *const *child_used,
                               struct sc_node **ret) {
    static const struct sc_transform_fns transform = {open_state, push, close_state, drain};
    const struct sc_schema *in = &p->children[0]->out;
    const uint32_t n_passed = p->python.n_passed;
    struct python_op *op = SC_NEW(&x->arena, struct python_op);
    SC_TRY_ALLOC(op);
    *ret = &op->node;
    op->node.transform = &transform;
    op->node.copies = !p->python.skips_repeats;
    op->used = child_used[0];
    op->idle_timeout_ms = sc_record_number(p->python.record, "idle timeout ms");
    op->reuses_workers = !sc_record_number(p->python.record, "single use");
    op->is_barrier = sc_record_number(p->python.record, "barrier");
    if (sc_record_number(p->python.record, "also empty"))
        SC_TRY(sc_owned_partitions_find(x, p->children[0], &op->even_if_empty));
    op->is_java = sc_is_java_job(p->python.record);
    op->writes = sc_connector_writes(p->python.record);
    op->arguments = (struct sc_schema){in->n - n_passed, in->fields + n_passed};
    if (p->python.skips_repeats) {
        op->nullable_list = in->fields[n_passed];
        op->nullable_list.nullable = true;
        op->arguments.fields = &op->nullable_list;
    }
    op->results = (struct sc_schema){p->out.n - n_passed, p->out.fields + n_passed};
    for (uint32_t c = 0; c < in->n; c++)
        child_used[0][c] = c >= n_passed || used[c];
    return NULL;
}
