#include "lookahead.h"

#include <pthread.h>

#include "base/remote.h"
#include "base/vec.h"
#include "roles/common/formats/scan/files.h"
#include "roles/common/formats/snapshot/entry.h"

#define BATCH_BYTES ((uint64_t)32 << 20) /* of a file, with all its columns */
#define WINDOW_BYTES ((uint64_t)1 << 30)

struct batch {
    struct sc_io_job job;
    struct sc_lookahead *owner;
    uint32_t from, n, unfinished; /* splits */
    uint64_t bytes_before;
    struct sc_prefetch *prefetch;
    struct sc_arena mem;
    struct sc_str payload; /* in `mem`: that of its splits, with their deletion vectors; empty: their own */
};

struct sc_lookahead {
    struct sc_arena mem;
    const struct sc_format *format;
    const struct sc_scan *scan;
    const struct sc_split *splits;
    struct sc_reader_env env;
    struct sc_cancel cancel;
    SC_VEC(struct batch) batches;
    uint32_t *batch_of;   /* by split */
    pthread_mutex_t lock; /* of `submitted`, and of each batch's `unfinished` */
    size_t submitted;
};

/* A failure is left for the reader to meet, which knows whether to skip the file. */
static void announce(struct sc_io_job *job) {
    struct batch *b = SC_CONTAINER_OF(job, struct batch, job);
    const struct sc_lookahead *l = b->owner;
    if (!sc_cancelled(&l->cancel) && sc_storage_is_remote(l->env.storage, l->splits[b->from].path))
        sc_error_free(sc_format_prefetch(l->format, l->scan, l->splits + b->from, b->n, &l->env, &b->prefetch));
    if (b->prefetch)
        sc_error_free(sc_file_entry_fetch(&b->mem, &l->env, &l->splits[b->from], &b->payload));
}

/* A file's size is shared by its splits here, whose own lengths may count rows. */
static struct sc_error *make_batches(struct sc_lookahead *l, uint32_t n_splits) {
    uint64_t bytes = 0;
    for (uint32_t from = 0, to = 0; from < n_splits; from = to) {
        while (to < n_splits && sc_str_eq(l->splits[to].path, l->splits[from].path) &&
               sc_str_eq(l->splits[to].payload, l->splits[from].payload))
            to++;
        uint64_t each = l->splits[from].file_size / SC_MAX(to - from, 1u) + 1;
        uint32_t most = (uint32_t)SC_MAX(BATCH_BYTES / each, (uint64_t)1);
        for (uint32_t at = from, n; at < to; at += n) {
            n = SC_MIN(to - at, most);
            for (uint32_t i = 0; i < n; i++)
                l->batch_of[at + i] = (uint32_t)l->batches.n;
            SC_TRY_ALLOC(sc_vec_push(&l->mem, &l->batches, ((struct batch){{announce}, l, at, n, n, bytes})));
            bytes += each * n;
        }
    }
    return NULL;
}

static struct sc_error *set_up(struct sc_lookahead *l, uint32_t n_splits, const struct sc_reader_env *env) {
    const struct sc_row_filter **filters = SC_NEW_N(&l->mem, const struct sc_row_filter *, env->n_row_filters);
    SC_TRY_ALLOC(filters);
    for (uint32_t i = 0; i < env->n_row_filters; i++)
        filters[i] = env->row_filters[i];
    l->env = *env;
    l->env.row_filters = filters;
    l->env.cancel = &l->cancel;
    l->cancel.parent = env->cancel;
    SC_TRY_ALLOC(l->batch_of = SC_NEW_N(&l->mem, uint32_t, n_splits));
    return make_batches(l, n_splits);
}

struct sc_error *sc_lookahead_new(const struct sc_format *format, const struct sc_scan *scan,
                                  const struct sc_split *splits, uint32_t n_splits, const struct sc_reader_env *env,
                                  struct sc_lookahead **ret) {
    uint32_t local = 0;
    *ret = NULL;
    while (local < n_splits && !sc_storage_is_remote(env->storage, splits[local].path))
        local++;
    if (local == n_splits)
        return NULL;
    struct sc_lookahead *l = malloc(sizeof *l);
    SC_TRY_ALLOC(l);
    *l = (struct sc_lookahead){.format = format, .scan = scan, .splits = splits, .lock = PTHREAD_MUTEX_INITIALIZER};
    struct sc_error *e = set_up(l, n_splits, env);
    if (e)
        sc_lookahead_free(l);
    else
        *ret = l;
    return e;
}

void sc_lookahead_free(struct sc_lookahead *l) {
    if (!l)
        return;
    const struct sc_storage *s = l->env.storage;
    sc_cancel_set(&l->cancel, SC_CANCEL_SHUTDOWN);
    for (size_t i = l->submitted; i-- > 0;) {
        s->remote->join(s->self, &l->batches.v[i].job);
        s->remote->release(s->self, l->batches.v[i].prefetch);
        sc_arena_free(&l->batches.v[i].mem);
    }
    sc_arena_free(&l->mem);
    free(l);
}

static void submit_window(struct sc_lookahead *l, size_t at) {
    const struct sc_storage *s = l->env.storage;
    struct batch *batches = l->batches.v;
    pthread_mutex_lock(&l->lock);
    if (!l->submitted && at > SC_REMOTE_WIDTH) /* earlier threads of the scan have come and gone */
        l->submitted = at;
    while (l->submitted < SC_MIN(l->batches.n, at + SC_REMOTE_WIDTH) &&
           batches[l->submitted].bytes_before < batches[at].bytes_before + WINDOW_BYTES)
        s->remote->submit(s->self, &batches[l->submitted++].job);
    pthread_mutex_unlock(&l->lock);
}

void sc_lookahead_start(struct sc_lookahead *l) {
    submit_window(l, 0);
}

void sc_lookahead_enter(struct sc_lookahead *l, uint32_t split) {
    const struct sc_storage *s = l->env.storage;
    submit_window(l, l->batch_of[split]);
    s->remote->join(s->self, &l->batches.v[l->batch_of[split]].job);
}

struct sc_str sc_lookahead_payload(const struct sc_lookahead *l, uint32_t split) {
    const struct sc_str fetched = l->batches.v[l->batch_of[split]].payload;
    return fetched.n ? fetched : l->splits[split].payload;
}

void sc_lookahead_leave(struct sc_lookahead *l, uint32_t split) {
    struct batch *b = &l->batches.v[l->batch_of[split]];
    pthread_mutex_lock(&l->lock);
    bool is_last = --b->unfinished == 0;
    pthread_mutex_unlock(&l->lock);
    if (!is_last)
        return;
    l->env.storage->remote->release(l->env.storage->self, b->prefetch);
    b->prefetch = NULL;
    b->payload = (struct sc_str){0};
    sc_arena_free(&b->mem);
}
