/* Write: rows into files. A thread has one open at a time, and begins another when the partition changes: the planner has sorted the rows
 * by it. The rows that come out tell of the files. */
#include <pthread.h>
#include <sys/random.h>

#include "base/remote.h"
#include "base/vec.h"
#include "net/store/trial/trial.h"
#include "roles/common/conf/storage.h"
#include "roles/common/serde/forms.h"
#include "roles/common/storage/partition.h"
#include "roles/common/storage/path.h"
#include "roles/common/storage/upload.h"
#include "roles/executor/operators/frame.h"
#include "roles/executor/operators/operator.h"
#include "roles/executor/operators/providers.h"

#define BUFFER_MIN ((size_t)1 << 20) /* what a file's writer may keep in memory */
#define BUFFER_MAX ((size_t)512 << 20)
#define ENDING_MAX SC_REMOTE_WIDTH               /* uploads that a thread lets end while it writes further files */
#define ENDING_BYTES_MAX ((uint64_t)16 << 20)    /* of their files together */

struct done { /* a finished file */
    uint64_t order, rows, bytes;
    struct sc_str name, partition;
    struct sc_str path, upload; /* empty unless it goes to an object store */
    struct sc_str statistics;
};

/* The last part of a file on its way to remote storage. For a small file that takes all of its requests. */
struct ending {
    struct sc_io_job job;
    const struct sc_storage *storage;
    struct sc_sink *sink;
    struct sc_arena mem;
    struct done file;
    struct sc_error *failure;
    const struct sc_write *plan;
};

struct write {
    struct sc_node node;
    const struct sc_format *format;
    struct sc_schema schema; /* without the columns that part the rows */
    pthread_mutex_t lock;    /* of what follows */
    struct sc_arena mem;
    SC_VEC(struct done) done;
};

struct write_state {
    struct write *op;
    struct sc_worker *w;
    struct sc_writer_env env; /* memory_bytes are taken from the pool */
    struct sc_arena mem;
    uint32_t *all;            /* 0, 1, … */
    struct sc_buf partition, folder; /* of the file; of the row at hand */
    /* The open file. */
    struct sc_sink *sink;     /* NULL: none */
    struct sc_file_writer *writer;
    uint64_t order, rows;
    char name[40];
    struct sc_str path; /* where its upload goes */
    struct sc_buf statistics;
    uint32_t n_files;
    struct ending *endings; /* a ring of ENDING_MAX; NULL for local files */
    uint32_t first_ending, n_endings;
    uint64_t ending_bytes;
    struct sc_cancel cancel; /* of the uploads */
    /* With is_direct the sink is `content`, which env.storage, a copy of the task's, writes to. */
    bool is_direct;
    struct sc_storage in_memory;
    struct sc_buf content;
    struct sc_frame frame; /* as a source */
    size_t next;
};

static struct sc_error *open(struct sc_node *node, struct sc_worker *w, void **ret) {
    struct write_state *s = calloc(1, sizeof *s);
    SC_TRY_ALLOC(s);
    *ret = s;
    s->op = (struct write *)node;
    s->w = w;
    return NULL;
}

static struct sc_error *append_content(void *self, struct sc_sink *sink, const void *bytes, size_t n) {
    struct sc_buf *content = (struct sc_buf *)sink;
    (void)self;
    sc_put_bytes(content, bytes, n);
    return content->failed ? sc_error_no_memory() : NULL;
}

/* A share of the memory there is decides how large row groups get. */
static struct sc_error *sink_open(struct sc_node *node, struct sc_worker *w, void **ret) {
    const struct sc_exec *x = w->exec;
    SC_TRY(open(node, w, ret));
    struct write_state *s = *ret;
    size_t bytes = SC_MAX(SC_MIN(sc_mem_share(x->pool) / 4 / x->width, BUFFER_MAX), BUFFER_MIN);
    while (!x->env.bank->take(x->env.bank, bytes)) {
        if (bytes == BUFFER_MIN) return sc_error_no_memory();
        bytes = SC_MAX(bytes / 2, BUFFER_MIN);
    }
    s->env = (struct sc_writer_env){x->spec->storage, &x->cancel, x->spec->time_zone, bytes, &s->statistics, node->plan->write.hints};
    SC_TRY(sc_storage_with_options(&s->mem, s->env.storage, node->plan->write.options, node->plan->write.n_options, &x->cancel, &s->env.storage));
    s->is_direct = node->plan->write.is_direct;
    if (s->is_direct) {
        s->in_memory = *s->env.storage;
        s->in_memory.write = append_content;
        s->env.storage = &s->in_memory;
    } else if (sc_storage_is_remote(s->env.storage, node->plan->write.folder)) {
        s->cancel.parent = &x->cancel;
        SC_TRY(s->env.storage->remote->bind(s->env.storage->self, &s->mem, NULL, 0, &s->cancel, &s->env.storage));
        SC_TRY_ALLOC(s->endings = SC_NEW_N(&s->mem, struct ending, ENDING_MAX));
    }
    SC_TRY_ALLOC(s->all = SC_NEW_N(&s->mem, uint32_t, x->cap_rows));
    for (uint32_t i = 0; i < x->cap_rows; i++) s->all[i] = i;
    return NULL;
}

/* ---- files ---- */

static struct sc_error *start_upload(struct write_state *s) {
    const struct sc_write *plan = &s->op->node.plan->write;
    struct sc_str partition = sc_buf_str(&s->partition);
    struct sc_upload_name name = {.staging = plan->folder, .unique = sc_str_c(s->name), .task = s->w->exec->spec->index,
                                  .order = s->order, .sequence = s->n_files++, .bucket = SC_STR(""),
                                  .is_partitioned = plan->n_partition > 0, .suffix = plan->suffix};
    if (plan->buckets) {
        name.bucket = sc_path_base(partition);
        partition = sc_path_parent(partition);
    }
    struct sc_str location = sc_partition_location(&s->mem, plan->table, partition);
    SC_TRY_ALLOC(location.p);
    for (uint32_t i = 0; i < plan->n_locations; i++)
        if (sc_str_eq(plan->locations[i].key, partition)) location = plan->locations[i].value;
    SC_TRY_ALLOC((name.directory = sc_path_join(&s->mem, plan->table, location)).p);
    if (!s->is_direct) return sc_upload_create(&s->mem, s->env.storage, &name, &s->path, &s->sink);
    s->content.n = 0;
    s->sink = (struct sc_sink *)&s->content;
    return sc_upload_path(&s->mem, &name, &s->path);
}

static struct sc_error *file_open(struct write_state *s) {
    const struct sc_write *plan = &s->op->node.plan->write;
    const struct sc_storage *storage = s->env.storage;
    uint64_t id[2];
    s->order = s->w->order;
    s->rows = 0;
    SC_TRY(sc_cancel_check(s->env.cancel));
    if (getrandom(id, sizeof id, 0) != sizeof id) return SC_ERR(IO, {"action", "read"}, {"path", "the system's random number generator"}, {"reason", "it returned no data"});
    snprintf(s->name, sizeof s->name, "%016" PRIx64 "%016" PRIx64, id[0], id[1]);
    const char *path = sc_arena_printf(&s->mem, SC_STR_FMT "/%s", SC_STR_ARG(plan->folder), s->name);
    SC_TRY_ALLOC(path);
    SC_TRY(plan->table.n ? start_upload(s) : storage->create(storage->self, sc_str_c(path), &s->sink));
    return s->op->format->create(&s->env, &s->op->schema, plan->options, plan->n_options, s->sink, &s->writer);
}

static bool copy_texts(struct sc_arena *a, struct done *d) {
    struct sc_str *texts[] = {&d->name, &d->partition, &d->path, &d->upload, &d->statistics};
    for (size_t i = 0; i < SC_COUNTOF(texts); i++)
        if (!(*texts[i] = sc_arena_str(a, *texts[i])).p) return false;
    return true;
}

static struct sc_error *add_done(struct write *op, struct done d) {
    sc_task_counters_add(op->node.exec->spec->counters, SC_TM_OUTPUT_BYTES, d.bytes);
    pthread_mutex_lock(&op->lock);
    bool ok = copy_texts(&op->mem, &d) && sc_vec_push(&op->mem, &op->done, d);
    pthread_mutex_unlock(&op->lock);
    return ok ? NULL : sc_error_no_memory();
}

static void end_upload(struct sc_io_job *job) {
    struct ending *u = SC_CONTAINER_OF(job, struct ending, job);
    u->failure = u->plan->table.n ? u->storage->remote->finish_upload(u->storage->self, u->sink, &u->mem, &u->file.upload)
                                  : u->storage->commit(u->storage->self, u->sink, (enum sc_durable)u->plan->durable);
}

/* The oldest one, so that files are reported in the order in which they were written. */
static struct sc_error *await_ending(struct write_state *s) {
    struct ending *u = &s->endings[s->first_ending];
    u->storage->remote->join(u->storage->self, &u->job);
    s->first_ending = (s->first_ending + 1) % ENDING_MAX;
    s->n_endings--;
    s->ending_bytes -= u->file.bytes;
    struct sc_error *e = u->failure ? u->failure : add_done(s->op, u->file);
    sc_arena_free(&u->mem);
    return e;
}

static struct sc_error *start_ending(struct write_state *s, struct done file) {
    struct ending *u = &s->endings[(s->first_ending + s->n_endings) % ENDING_MAX];
    *u = (struct ending){{end_upload}, s->env.storage, s->sink, .file = file, .plan = &s->op->node.plan->write};
    if (!copy_texts(&u->mem, &u->file)) {
        sc_arena_free(&u->mem);
        return sc_error_no_memory();
    }
    s->sink = NULL;
    s->n_endings++;
    s->ending_bytes += file.bytes;
    u->storage->remote->submit(u->storage->self, &u->job);
    while (s->n_endings == ENDING_MAX || s->ending_bytes > ENDING_BYTES_MAX) SC_TRY(await_ending(s));
    return NULL;
}

static struct sc_error *file_finish(void *state) {
    struct write_state *s = state;
    struct write *op = s->op;
    const struct sc_storage *storage = s->env.storage;
    struct sc_written w = {0};
    struct sc_file_writer *writer = s->writer;
    struct sc_sink *sink = s->sink;
    if (!sink) return NULL;
    s->writer = NULL;
    s->statistics.n = 0;
    SC_TRY(op->format->finish(writer, &w)); /* the sink is aborted at the end */
    if (s->statistics.failed) return sc_error_no_memory();
    const struct done d = {s->order, w.rows, w.bytes, sc_str_c(s->name), sc_buf_str(&s->partition), s->path, sc_buf_str(&s->content), sc_buf_str(&s->statistics)};
    if (s->endings) return start_ending(s, d);
    s->sink = NULL;
    if (!s->is_direct) SC_TRY(storage->commit(storage->self, sink, (enum sc_durable)op->node.plan->write.durable));
    return add_done(op, d);
}

/* ---- rows ---- */

static struct sc_str text_at(const struct sc_vec *v, uint32_t row) {
    if (sc_vec_is_null(v, row)) return (struct sc_str){0};
    return sc_strv_str(&((const struct sc_strv *)sc_vec_values(v))[sc_vec_index(v, row)]);
}

/* Finishes the open file unless it is of this row's partition and bucket. */
static struct sc_error *turn_to(struct write_state *s, const struct sc_batch *in, uint32_t row) {
    const struct write *op = s->op;
    uint32_t n_folders = op->schema.n + op->node.plan->write.n_partition;
    s->folder.n = 0;
    for (uint32_t c = op->schema.n; c < n_folders; c++) {
        if (s->folder.n) sc_put_u8(&s->folder, '/');
        sc_partition_put(&s->folder, op->node.plan->children[0]->out.fields[c].name, text_at(&in->cols[c], row));
    }
    if (n_folders < in->n_cols)
        sc_put_fmt(&s->folder, "%s_%05" PRId32, s->folder.n ? "/" : "", ((const int32_t *)sc_vec_values(&in->cols[n_folders]))[sc_vec_index(&in->cols[n_folders], row)]);
    if (s->folder.failed) return sc_error_no_memory();
    if (sc_str_eq(sc_buf_str(&s->folder), sc_buf_str(&s->partition))) return NULL;
    SC_TRY(file_finish(s));
    struct sc_buf old = s->partition;
    s->partition = s->folder;
    s->folder = old;
    return NULL;
}

/* How many of the n rows, from the first on, have its partition and bucket. */
static uint32_t run_of(const struct write *op, const struct sc_batch *in, const uint32_t *sel, uint32_t n) {
    for (uint32_t c = op->schema.n, k; c < in->n_cols; c++, n = k) {
        const struct sc_vec *v = &in->cols[c];
        bool null = sc_vec_is_null(v, sel[0]);
        for (k = 1; k < n && null == sc_vec_is_null(v, sel[k]) && (null || !sc_vec_compare(v, sel[0], v, sel[k]));) k++;
    }
    return n;
}

static struct sc_error *push(void *state, const struct sc_batch *in, enum sc_flow *flow) {
    struct write_state *s = state;
    uint64_t most = s->op->node.plan->write.max_rows;
    const uint32_t *sel = in->sel ? in->sel : s->all;
    *flow = SC_NEED_INPUT;
    for (uint32_t left = sc_batch_count(in), n; left; left -= n, sel += n) {
        SC_TRY(turn_to(s, in, sel[0]));
        if (!s->sink) SC_TRY(file_open(s));
        n = run_of(s->op, in, sel, most ? (uint32_t)SC_MIN((uint64_t)left, most - s->rows) : left);
        SC_TRY(s->op->format->put(s->writer, &(struct sc_batch){in->rows, s->op->schema.n, in->cols, n < in->rows ? sel : NULL, n}));
        s->rows += n;
        sc_task_counters_add(s->op->node.exec->spec->counters, SC_TM_OUTPUT_ROWS, n); /* now, for the progress of a large file */
        if (s->rows == most) SC_TRY(file_finish(s));
    }
    return NULL;
}

/* A partition has files of its own. So has a range of sorted rows: read one after another, they are in order. */
static struct sc_error *morsel_end(void *state, enum sc_flow *flow) {
    (void)flow;
    const struct sc_plan *input = ((struct write_state *)state)->op->node.plan->children[0];
    return sc_plan_is_sorted(input) || sc_plan_partition_count(input) ? file_finish(state) : NULL;
}

static struct sc_error *combine(void *state) {
    struct write_state *s = state;
    SC_TRY(file_finish(s));
    while (s->n_endings) SC_TRY(await_ending(s));
    return NULL;
}

static void close(void *state) {
    struct write_state *s = state;
    struct sc_arena_bank *bank = s->w->exec->env.bank;
    if (s->n_endings) sc_cancel_set(&s->cancel, SC_CANCEL_FAILED_ELSEWHERE);
    while (s->n_endings) sc_error_free(await_ending(s));
    if (s->writer) s->op->format->discard(s->writer);
    if (s->sink && !s->is_direct) s->env.storage->abort(s->env.storage->self, s->sink);
    bank->give(bank, s->env.memory_bytes);
    sc_buf_free(&s->partition);
    sc_buf_free(&s->folder);
    sc_buf_free(&s->statistics);
    sc_buf_free(&s->content);
    sc_arena_free(&s->mem);
    free(s);
}

static const struct sc_sink_fns sink = {.open = sink_open, .push = push, .morsel_end = morsel_end, .combine = combine, .close = close};

/* ---- the list of files ---- */

static struct sc_error *start(struct sc_node *node, uint64_t *ret_morsels) {
    *ret_morsels = ((struct write *)node)->done.n ? 1 : 0;
    return NULL;
}

static struct sc_error *source_open(struct sc_node *node, struct sc_worker *w, void **ret) {
    SC_TRY(open(node, w, ret));
    struct write_state *s = *ret;
    return sc_frame_init_schema(&s->frame, &s->mem, &node->plan->out, w->exec->batch_rows);
}

static struct sc_error *morsel(void *state, uint64_t m) {
    (void)m;
    ((struct write_state *)state)->next = 0;
    return NULL;
}

static struct sc_error *next(void *state, struct sc_batch **ret) {
    struct write_state *s = state;
    const struct write *op = s->op;
    uint32_t n = (uint32_t)SC_MIN(op->done.n - s->next, (size_t)s->frame.cap);
    struct sc_vec *v = s->frame.b.cols;
    for (uint32_t c = 0; c < SC_WRITTEN_COLUMNS; c++) SC_TRY(sc_frame_flat(&s->frame, c, false));
    for (uint32_t i = 0; i < n; i++) {
        const struct done *d = &op->done.v[s->next++];
        ((int64_t *)v[SC_WRITTEN_ORDER].data)[i] = (int64_t)d->order;
        ((struct sc_strv *)v[SC_WRITTEN_FILE].data)[i] = sc_strv_make(d->name.p, (uint32_t)d->name.n);
        ((struct sc_strv *)v[SC_WRITTEN_PARTITION].data)[i] = sc_strv_make(d->partition.p, (uint32_t)d->partition.n);
        ((int64_t *)v[SC_WRITTEN_ROWS].data)[i] = (int64_t)d->rows;
        ((int64_t *)v[SC_WRITTEN_BYTES].data)[i] = (int64_t)d->bytes;
        ((struct sc_strv *)v[SC_WRITTEN_PATH].data)[i] = sc_strv_make(d->path.p, (uint32_t)d->path.n);
        ((struct sc_strv *)v[SC_WRITTEN_UPLOAD].data)[i] = sc_strv_make(d->upload.p, (uint32_t)d->upload.n);
        ((struct sc_strv *)v[SC_WRITTEN_STATISTICS].data)[i] = sc_strv_make(d->statistics.p, (uint32_t)d->statistics.n);
    }
    s->frame.b.rows = n;
    *ret = n ? &s->frame.b : NULL;
    return NULL;
}

static const struct sc_source_fns source = {start, source_open, morsel, next, close};

static void release(struct sc_node *node) {
    struct write *op = (struct write *)node;
    sc_arena_free(&op->mem);
    pthread_mutex_destroy(&op->lock);
}

struct sc_error *sc_write_new(struct sc_exec *x, const struct sc_plan *p, const bool *used, bool *const *child_used, struct sc_node **ret) {
    sc_node_new *provided = sc_provider_operators_of(p->write.format).write;
    if (provided) {
        SC_TRY(sc_trial_refuse(x->spec->storage, SC_F("write to the data source " SC_STR_FMT, SC_STR_ARG(p->write.format))));
        return provided(x, p, used, child_used, ret);
    }
    const struct sc_schema *in = &p->children[0]->out;
    struct write *n = SC_NEW(&x->arena, struct write);
    (void)used;
    SC_TRY_ALLOC(n);
    for (uint32_t i = 0; i < in->n; i++) child_used[0][i] = true;
    n->format = sc_format_find(p->write.format);
    if (!n->format || !n->format->create)
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", SC_F("writing files in the format " SC_STR_FMT, SC_STR_ARG(p->write.format))});
    n->schema = (struct sc_schema){in->n - p->write.n_partition - p->write.buckets, in->fields};
    if (pthread_mutex_init(&n->lock, NULL) != 0) return sc_error_no_memory();
    n->node.sink = &sink;
    n->node.source = &source;
    n->node.release = release;
    *ret = &n->node;
    return NULL;
}
