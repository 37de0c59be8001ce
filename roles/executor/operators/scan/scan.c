/* Scan: rows of files. A morsel is a split; the format's reader applies the filters. */
#include <pthread.h>

#include "base/remote.h"
#include "lookahead.h"
#include "roles/common/conf/storage.h"
#include "roles/common/serde/forms.h"
#include "roles/common/formats/scan/folders.h"
#include "roles/common/storage/path.h"
#include "roles/executor/operators/operator.h"
#include "roles/executor/operators/providers.h"

#define FILES_OPEN 64
#define EARLY_FETCH_BYTES ((uint64_t)64 << 20) /* of files, with all their columns */
#define EARLY_FETCH_FILES 16u
#define TYPICAL_ROW_BYTES 64u

struct scan {
    struct sc_node node;
    const struct sc_scan *scan;
    const struct sc_format *format;
    const struct sc_split *splits;
    uint32_t n_splits;
    struct sc_reader_env env; /* without filters of rows */
    struct sc_task_counters *counters;
    bool skips_corrupt, skips_missing; /* files: options of the table */
    pthread_mutex_t lock;           /* of what follows */
    struct sc_lookahead *lookahead; /* with row filters, only while a thread has the scan open; NULL for local files */
    uint32_t n_open;
};

struct scan_state {
    struct scan *op;
    struct sc_reader_env env;
    const struct sc_row_filter **filters;
    struct sc_scan_reader *reader;
    struct sc_split split; /* the reader's */
    bool ended; /* the reader's split is read to its end */
    bool is_counted;
    uint32_t entered; /* the split that the lookahead was told of, from 1; 0: none */
    _Atomic uint64_t new_bytes;       /* that the reader has read, and the task has not counted yet */
    uint64_t split_bytes, split_rows; /* read of the current split */
};

static struct sc_error *join_lookahead(struct scan_state *s) {
    struct scan *op = s->op;
    pthread_mutex_lock(&op->lock);
    struct sc_error *e = op->n_open || op->lookahead ? NULL : sc_lookahead_new(op->format, op->scan, op->splits, op->n_splits, &s->env, &op->lookahead);
    s->is_counted = !e;
    op->n_open += s->is_counted;
    pthread_mutex_unlock(&op->lock);
    return e;
}

/* `split` counts from 1; 0: none. */
static void move_lookahead(struct scan_state *s, uint32_t split) {
    if (!s->op->lookahead)
        return;
    if (s->entered)
        sc_lookahead_leave(s->op->lookahead, s->entered - 1);
    s->entered = split;
    if (split)
        sc_lookahead_enter(s->op->lookahead, split - 1);
}

static void quit_lookahead(struct scan_state *s) {
    struct scan *op = s->op;
    if (!s->is_counted)
        return;
    move_lookahead(s, 0);
    pthread_mutex_lock(&op->lock);
    if (!--op->n_open) {
        sc_lookahead_free(op->lookahead);
        op->lookahead = NULL;
    }
    pthread_mutex_unlock(&op->lock);
}

/* A small table is fetched while earlier pipelines run; waiting for its runtime filters could save only a few bytes. */
static struct sc_error *fetch_if_small(struct scan *op) {
    uint64_t bytes = 0;
    if (!op->n_splits || !sc_storage_is_remote(op->env.storage, op->splits->path))
        return NULL;
    for (uint32_t i = 0; i < op->n_splits && bytes <= EARLY_FETCH_BYTES; i++)
        if (!i || !sc_str_eq(op->splits[i].path, op->splits[i - 1].path))
            bytes += SC_MAX(op->splits[i].file_size, EARLY_FETCH_BYTES / EARLY_FETCH_FILES);
    if (bytes > EARLY_FETCH_BYTES)
        return NULL;
    SC_TRY(sc_lookahead_new(op->format, op->scan, op->splits, op->n_splits, &op->env, &op->lookahead));
    sc_lookahead_start(op->lookahead);
    return NULL;
}

static void release(struct sc_node *node) {
    struct scan *op = (struct scan *)node;
    sc_lookahead_free(op->lookahead);
    op->lookahead = NULL;
}

static struct sc_error *start(struct sc_node *node, uint64_t *ret_morsels) {
    *ret_morsels = ((struct scan *)node)->n_splits;
    return NULL;
}

static struct sc_error *open(struct sc_node *node, struct sc_worker *w, void **ret) {
    struct scan_state *s = calloc(1, sizeof *s);
    SC_TRY_ALLOC(s);
    *ret = s;
    (void)w;
    s->op = (struct scan *)node;
    s->env = s->op->env;
    uint32_t n = 0;
    for (const struct sc_key_filter *f = node->filters; f; f = f->next) n += f->bits != NULL;
    SC_TRY_ALLOC(s->filters = calloc(n + 2, sizeof *s->filters));
    for (const struct sc_key_filter *f = node->filters; f; f = f->next)
        if (f->bits) s->filters[s->env.n_row_filters++] = &f->base;
    if (node->bound) s->filters[s->env.n_row_filters++] = node->bound;
    s->env.row_filters = s->filters;
    SC_TRY(join_lookahead(s)); /* which copies the env, and may outlive this thread's counter */
    s->env.bytes_read = &s->new_bytes;
    return NULL;
}

static void count_bytes(struct scan_state *s) {
    if (!atomic_load_explicit(&s->new_bytes, memory_order_relaxed)) return;
    const uint64_t n = atomic_exchange_explicit(&s->new_bytes, 0, memory_order_relaxed);
    s->split_bytes += n;
    sc_task_counters_add(s->op->node.exec->spec->counters, SC_TM_INPUT_BYTES, n);
}

static void leave_split(struct scan_state *s) {
    if (s->reader) s->op->format->close(s->reader);
    s->reader = NULL;
}

/* With ignoreCorruptFiles or ignoreMissingFiles such an error only ends the split. */
static struct sc_error *unless_skipped(struct scan_state *s, struct sc_error *e) {
    bool skip = e && ((s->op->skips_corrupt && (e->cls == SC_E_FILE_CORRUPT || e->cls == SC_E_IO)) || (s->op->skips_missing && e->cls == SC_E_PATH_NOT_FOUND));
    if (!skip && e && e->cls == SC_E_PATH_NOT_FOUND && s->op->splits->version == SC_VERSION_IMMUTABLE)
        return sc_error_because(SC_ERR(DATA_FILE_MISSING, {"path", sc_error_param(e, SC_STR("path"))}), e);
    if (!skip) return sc_error_hide_queries(e);
    sc_error_free(e);
    leave_split(s);
    return NULL;
}

static struct sc_error *morsel(void *state, uint64_t m) {
    struct scan_state *s = state;
    bool again = s->ended;
    s->ended = false;
    s->split_bytes = s->split_rows = 0;
    if (!m || !sc_str_eq(s->op->splits[m].path, s->op->splits[m - 1].path))
        sc_task_counters_add(s->op->counters, SC_TM_INPUT_FILES, 1);
    move_lookahead(s, (uint32_t)m + 1);
    s->split = s->op->splits[m];
    if (s->op->lookahead) s->split.payload = sc_lookahead_payload(s->op->lookahead, (uint32_t)m);
    if (again) return unless_skipped(s, s->op->format->reopen(s->reader, &s->split));
    leave_split(s);
    return unless_skipped(s, s->op->format->open(s->op->scan, &s->split, &s->env, &s->reader));
}

static struct sc_error *next(void *state, struct sc_batch **ret) {
    struct scan_state *s = state;
    *ret = NULL;
    if (!s->reader) return NULL; /* its file was skipped */
    SC_TRY(unless_skipped(s, s->op->format->next(s->reader, ret)));
    s->ended = !*ret && s->reader;
    s->split_rows += *ret ? (*ret)->rows : 0;
    count_bytes(s);
    return NULL;
}

static void close(void *state) {
    struct scan_state *s = state;
    leave_split(s);
    count_bytes(s);
    quit_lookahead(s);
    free(s->filters);
    free(s);
}

/* Rows that the reader skips are not seen here, so under a selective filter this lags until the split ends. */
static double position(const void *state) {
    const struct scan_state *s = state;
    if (s->split.rows) return (double)s->split_rows / (double)s->split.rows;
    return (double)s->split_bytes / (double)SC_MAX(s->split.len, (uint64_t)1);
}

static const struct sc_source_fns source = {start, open, morsel, next, close, position};

const struct sc_split *sc_scan_splits(const struct sc_exec *x, const struct sc_scan *scan, uint32_t *ret_n) {
    *ret_n = x->spec->splits ? x->spec->n_splits : scan->n_splits;
    return x->spec->splits ? x->spec->splits : scan->splits;
}

struct sc_error *sc_scan_env(struct sc_exec *x, struct sc_reader_env *ret) {
    if (!x->files) {
        SC_TRY(sc_file_cache_new(FILES_OPEN, &x->own_files));
        x->files = x->own_files;
    }
    *ret = (struct sc_reader_env){
        .storage = x->spec->storage, .files = x->files, .cancel = &x->cancel, .time_zone = x->spec->time_zone, .batch_rows = x->batch_rows};
    ret->tests_in_turn = x->env.tests_in_turn;
    ret->bytes_read = x->spec->counters ? &x->spec->counters->v[SC_TM_INPUT_BYTES] : NULL;
    return NULL;
}

struct sc_error *sc_scan_new(struct sc_exec *x, const struct sc_plan *p, const bool *used, bool *const *child_used,
                             struct sc_node **ret) {
    if (sc_plan_is_dataset_scan(p))
        return sc_dataset_scan_new(x, p, used, child_used, ret);
    sc_node_new *provided = sc_provider_operators_of(p->scan.format).scan;
    if (provided)
        return provided(x, p, used, child_used, ret);
    struct scan *n = SC_NEW(&x->arena, struct scan);
    SC_TRY_ALLOC(n);
    bool *leave = SC_NEW_N(&x->arena, bool, p->out.n);
    SC_TRY_ALLOC(leave);
    if (p->out.n) memcpy(leave, used, p->out.n * sizeof *used);
    SC_TRY(sc_scan_env(x, &n->env));
    SC_TRY(sc_storage_with_options(&x->arena, n->env.storage, p->scan.options, p->scan.n_options, &x->cancel, &n->env.storage));
    n->lock = (pthread_mutex_t)PTHREAD_MUTEX_INITIALIZER;
    n->env.used = leave;
    n->counters = sc_format_has(p->scan.format, SC_FORMAT_GENERATED) ? NULL : x->spec->counters; /* it has splits but no files */
    n->node.source = &source;
    n->node.release = release;
    n->scan = &p->scan;
    n->skips_corrupt = sc_option_is_on(p->scan.options, p->scan.n_options, "ignoreCorruptFiles");
    n->skips_missing = sc_option_is_on(p->scan.options, p->scan.n_options, "ignoreMissingFiles");
    n->splits = sc_scan_splits(x, &p->scan, &n->n_splits);
    for (uint32_t i = 0; i < n->n_splits; i++) n->node.input_rows += n->splits[i].rows ? n->splits[i].rows : n->splits[i].len / TYPICAL_ROW_BYTES;
    n->format = sc_format_of_scan(&p->scan);
    *ret = &n->node;
    return n->format ? fetch_if_small(n) : SC_ERR(UNSUPPORTED_FEATURE, {"feature", SC_F("the format " SC_STR_FMT, SC_STR_ARG(p->scan.format))});
}
