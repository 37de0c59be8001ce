/* Each thread serializes its batches and fills a page of its own; only the list of chunks is shared. Chunks are put
 * into the order of their rows at the end. Batches that a filter has left small are merged first. */
#include "writer.h"

#include <pthread.h>

#include "roles/common/column/build.h"
#include "roles/common/conf/storage.h"

#define SMALL_ROWS (SC_BATCH_ROWS / 4)
#define PARTITIONS_PER_THREAD ((uint64_t)4)
#define SMALL_BYTES ((size_t)64 << 10)
/* Of a block's end, so that scans use its values in place (block_view.h). As much stays free at the end of a page. */
#define ALIGNMENT ((size_t)32)

struct lane { /* one thread's */
    struct sc_buf chunk;
    struct sc_page *page; /* pinned */
    size_t page_used;
    struct sc_shard_column *columns;
    /* Small batches of one morsel. */
    struct sc_arena pending_mem;
    struct sc_build *pending;
    uint32_t pending_rows;
    uint64_t pending_order;
};

struct sc_shard_writer {
    struct sc_task_output out;
    struct sc_shard_spec spec;
    struct sc_arena mem;
    struct lane *lanes;
    pthread_mutex_t lock; /* of the shard */
    struct sc_shard *shard;
};

/* ---- statistics ---- */

static bool is_ranged(const struct sc_type *t) {
    enum sc_phys phys = sc_phys_of(t);
    return phys >= SC_P_I8 && phys <= SC_P_I64;
}

static void widen_range(struct sc_shard_column *c, int64_t min, int64_t max) {
    c->min = c->has_range ? SC_MIN(c->min, min) : min;
    c->max = c->has_range ? SC_MAX(c->max, max) : max;
    c->has_range = true;
}

static void measure(const struct sc_batch *b, const struct sc_vec *v, bool ranged, struct sc_shard_column *c) {
    uint32_t n = sc_batch_count(b);
    uint32_t nulls = 0;
    for (uint32_t i = 0; (v->valid || v->phys == SC_P_NONE) && i < n; i++)
        nulls += sc_vec_is_null(v, sc_batch_row(b, i));
    c->nulls += nulls;
    if (!ranged || nulls == n)
        return;
    const void *values = sc_vec_values(v);
    int64_t min = INT64_MAX;
    int64_t max = INT64_MIN;
    for (uint32_t i = 0; i < n; i++) {
        uint32_t row = sc_batch_row(b, i);
        if (nulls && sc_vec_is_null(v, row))
            continue;
        int64_t value = (int64_t)sc_int_at(values, v->phys, sc_vec_index(v, row));
        min = SC_MIN(min, value);
        max = SC_MAX(max, value);
    }
    widen_range(c, min, max);
}

/* ---- pages ---- */

static struct sc_error *close_page(const struct sc_shard_writer *w, struct lane *l) {
    struct sc_page *page = l->page;
    l->page = NULL;
    if (!page)
        return NULL;
    sc_page_unpin(page, true);
    return w->shard->on_disk ? sc_page_evict(page) : NULL;
}

static struct sc_error *open_page(struct sc_shard_writer *w, struct lane *l, size_t bytes) {
    struct sc_page *page;
    SC_TRY(close_page(w, l));
    SC_TRY(sc_page_new(sc_shard_group_account(w->spec.group), bytes, &page));
    pthread_mutex_lock(&w->lock);
    bool listed = w->shard->pages.v || !w->shard->pages.n; /* a vector that failed to grow is unusable */
    listed = listed && sc_vec_push(&w->shard->mem, &w->shard->pages, page);
    pthread_mutex_unlock(&w->lock);
    if (!listed) {
        sc_page_free(page);
        return sc_error_no_memory();
    }
    l->page = page;
    l->page_used = 0;
    return NULL;
}

static struct sc_error *store(struct sc_shard_writer *w, struct lane *l, uint64_t order, const struct sc_batch *b) {
    l->chunk.n = 0;
    const bool is_written = w->shard->on_disk || w->spec.retention.level == SC_RETAIN_FILES;
    SC_TRY(sc_chunk_write(&l->chunk, b, is_written ? SC_CODEC_LZ4 : SC_CODEC_NONE));
    struct sc_stored_block *columns = NULL;
    pthread_mutex_lock(&w->lock);
    struct sc_error *e = sc_shard_add_chunk(w->shard, order, sc_batch_count(b), l->chunk.n, &columns);
    pthread_mutex_unlock(&w->lock);
    SC_TRY(e);
    struct sc_reader header = sc_reader(l->chunk.p, l->chunk.n);
    const unsigned char *block = l->chunk.p + sc_chunk_header_bytes(b->n_cols);
    (void)sc_get_u32(&header);
    for (uint32_t c = 0; c < b->n_cols; c++) {
        uint32_t length = sc_get_u32(&header);
        if (!l->page || l->page->bytes - l->page_used < (size_t)length + 2 * ALIGNMENT)
            SC_TRY(open_page(w, l, (size_t)length + 2 * ALIGNMENT));
        l->page_used += -(l->page_used + length) % ALIGNMENT;
        memcpy(l->page->mem + l->page_used, block, length);
        columns[c] = (struct sc_stored_block){l->page, (uint32_t)l->page_used, length};
        l->page_used += length;
        block += length;
        measure(b, &b->cols[c], is_ranged(w->spec.root->out.fields[c].type), &l->columns[c]);
    }
    return NULL;
}

/* ---- merging small batches ---- */

static struct sc_error *flush(struct sc_shard_writer *w, struct lane *l) {
    struct sc_batch b = {.rows = l->pending_rows, .n_cols = w->shard->n_columns};
    if (!b.rows)
        return NULL;
    SC_TRY_ALLOC(b.cols = SC_NEW_N(&l->pending_mem, struct sc_vec, b.n_cols));
    for (uint32_t c = 0; c < b.n_cols; c++)
        SC_TRY(sc_build_end(&l->pending[c], &b.cols[c]));
    SC_TRY(store(w, l, l->pending_order, &b));
    l->pending_rows = 0;
    sc_arena_free(&l->pending_mem);
    return NULL;
}

static struct sc_error *defer(struct sc_shard_writer *w, struct lane *l, uint64_t order, const struct sc_batch *b) {
    struct sc_batch copy; /* builders share the bytes of strings */
    if (!l->pending_rows) {
        SC_TRY_ALLOC(l->pending = SC_NEW_N(&l->pending_mem, struct sc_build, b->n_cols));
        for (uint32_t c = 0; c < b->n_cols; c++)
            SC_TRY(sc_build_init(&l->pending[c], &l->pending_mem, w->spec.root->out.fields[c].type));
    }
    SC_TRY(sc_batch_copy(&l->pending_mem, b, &copy));
    for (uint32_t c = 0; c < b->n_cols; c++)
        sc_build_range(&l->pending[c], &copy.cols[c], 0, copy.rows);
    l->pending_rows += copy.rows;
    l->pending_order = order;
    bool is_full = l->pending_rows > SC_BATCH_ROWS - SMALL_ROWS || l->pending_mem.total > 4 * SC_ARENA_BLOCK_MAX;
    return is_full ? flush(w, l) : NULL;
}

static struct sc_error *put(struct sc_task_output *o, uint32_t thread, uint64_t order, const struct sc_batch *b) {
    struct sc_shard_writer *w = SC_CONTAINER_OF(o, struct sc_shard_writer, out);
    struct lane *l = &w->lanes[thread];
    uint32_t n = sc_batch_count(b);
    if (!n)
        return NULL;
    bool is_small = n < SMALL_ROWS && sc_batch_fit(b, SMALL_BYTES) == n;
    if (!is_small || order != l->pending_order)
        SC_TRY(flush(w, l));
    return is_small ? defer(w, l, order, b) : store(w, l, order, b);
}

/* ---- the end ---- */

static int by_order(const void *a, const void *b) {
    const struct sc_stored_chunk *x = a;
    const struct sc_stored_chunk *y = b;
    if (x->order != y->order)
        return x->order < y->order ? -1 : 1;
    return (x->sequence > y->sequence) - (x->sequence < y->sequence);
}

/* The number of the partition that a morsel is, where the rows are in stated or pinned ones. */
static uint32_t partition_of(const struct sc_shard_spec *spec, uint64_t morsel) {
    const struct sc_plan *source = sc_plan_morsel_source(spec->root);
    if (source->op != SC_OP_SCAN || morsel >= (spec->splits ? spec->n_splits : source->scan.n_splits))
        return (uint32_t)morsel;
    return (spec->splits ? spec->splits : source->scan.splits)[morsel].number - 1;
}

/* A native map may pack a morsel into a few small rows, which are still as much work to read. */
static bool keeps_morsels_apart(const struct sc_plan *p) {
    const struct sc_plan *source = sc_plan_morsel_source(p);
    while (p != source && p->op != SC_OP_NATIVE)
        p = p->children[0];
    return p != source;
}

static struct sc_error *list_partitions(struct sc_shard_writer *w, struct sc_manifest *m) {
    SC_VEC(struct sc_shard_partition) all = {0};
    struct sc_shard_partition *last = NULL;
    bool is_stated = sc_plan_partition_count(w->spec.root) > 0;
    bool numbered = is_stated || sc_plan_morsel_source(w->spec.root)->is_pinned;
    bool in_file = w->spec.retention.level == SC_RETAIN_FILES;
    bool by_morsel = keeps_morsels_apart(w->spec.root);
    uint64_t position = 0, rows = 0;
    for (size_t i = 0; i < w->shard->chunks.n; i++)
        rows += w->shard->chunks.v[i].rows;
    uint64_t full_rows = SC_MAX(SC_PARTITION_ROWS, rows / SC_SHARD_PARTITIONS);
    if (w->spec.retention.level == SC_RETAIN_SCRATCH) /* so that all threads share in reading a small shard */
        full_rows = SC_MIN(full_rows, SC_MAX(rows / (PARTITIONS_PER_THREAD * w->spec.width), (uint64_t)SC_BATCH_ROWS));
    for (size_t i = 0; i < w->shard->chunks.n; i++) {
        const struct sc_stored_chunk *chunk = &w->shard->chunks.v[i];
        uint32_t number = numbered ? partition_of(&w->spec, chunk->order) : 0;
        bool is_full = last && (last->rows >= full_rows || last->bytes >= SC_PARTITION_BYTES);
        is_full |= by_morsel && i && chunk->order != chunk[-1].order;
        if (!last || last->number != number || (is_full && !is_stated))
            SC_TRY_ALLOC(last = sc_vec_push(&w->mem, &all, ((struct sc_shard_partition){number, position})));
        position += in_file ? chunk->bytes : 1;
        last->count = position - last->first;
        last->rows += chunk->rows;
        last->bytes += chunk->bytes;
    }
    m->partitions = all.v;
    m->n_partitions = (uint32_t)all.n;
    return NULL;
}

static struct sc_error *serialize(const struct sc_shard *s, const struct sc_stored_chunk *chunk, struct sc_buf *out) {
    out->n = 0;
    sc_put_u32(out, chunk->rows);
    for (uint32_t c = 0; c < s->n_columns; c++)
        sc_put_u32(out, chunk->columns[c].length);
    for (uint32_t c = 0; c < s->n_columns; c++) {
        const struct sc_stored_block *block = &chunk->columns[c];
        SC_TRY(sc_page_pin(block->page));
        sc_put_bytes(out, block->page->mem + block->offset, block->length);
        sc_page_unpin(block->page, false);
    }
    return out->failed ? sc_error_no_memory() : NULL;
}

static struct sc_error *write_chunks(struct sc_shard_writer *w, const struct sc_storage *storage,
                                     struct sc_sink *sink) {
    struct sc_buf *bytes = &w->lanes[0].chunk;
    for (size_t i = 0; i < w->shard->chunks.n; i++) {
        SC_TRY(sc_cancel_check(w->spec.cancel));
        SC_TRY(serialize(w->shard, &w->shard->chunks.v[i], bytes));
        SC_TRY(storage->write(storage->self, sink, bytes->p, bytes->n));
    }
    return NULL;
}

static struct sc_error *write_file(struct sc_shard_writer *w) {
    const struct sc_storage *storage;
    const char *path = sc_shard_path(&w->mem, w->spec.retention.directory, &w->spec.id);
    struct sc_sink *sink;
    SC_TRY_ALLOC(path);
    SC_TRY(sc_retention_storage(&w->mem, w->spec.storage, w->spec.cancel, &storage));
    SC_TRY(storage->create(storage->self, sc_str_c(path), &sink));
    struct sc_error *e = write_chunks(w, storage, sink);
    if (!e)
        return storage->commit(storage->self, sink, SC_DURABLE);
    storage->abort(storage->self, sink);
    return e;
}

struct sc_error *sc_shard_writer_commit(struct sc_shard_writer *w, struct sc_manifest *ret) {
    struct sc_shard *s = w->shard;
    *ret = (struct sc_manifest){.n_columns = s->n_columns, .columns = w->lanes[0].columns};
    for (struct lane *l = w->lanes; l < w->lanes + w->spec.width; l++) {
        SC_TRY(flush(w, l));
        SC_TRY(close_page(w, l));
        for (uint32_t c = 0; l > w->lanes && c < s->n_columns; c++) {
            ret->columns[c].nulls += l->columns[c].nulls;
            if (l->columns[c].has_range)
                widen_range(&ret->columns[c], l->columns[c].min, l->columns[c].max);
        }
    }
    if (!s->chunks.n)
        return NULL;
    qsort(s->chunks.v, s->chunks.n, sizeof *s->chunks.v, by_order);
    SC_TRY(list_partitions(w, ret));
    if (w->spec.retention.level == SC_RETAIN_FILES)
        return write_file(w);
    sc_shard_group_add(w->spec.group, s);
    w->shard = NULL;
    return NULL;
}

static struct sc_error *init(struct sc_shard_writer *w) {
    const bool on_disk = w->spec.retention.level == SC_RETAIN_DISK;
    SC_TRY(sc_shard_new(w->spec.group, w->spec.id, on_disk, w->spec.root->out.n, &w->shard));
    SC_TRY_ALLOC(w->lanes = SC_NEW_N(&w->mem, struct lane, w->spec.width));
    for (uint32_t i = 0; i < w->spec.width; i++)
        SC_TRY_ALLOC(w->lanes[i].columns = SC_NEW_N(&w->mem, struct sc_shard_column, w->shard->n_columns));
    return NULL;
}

struct sc_error *sc_shard_writer_new(const struct sc_shard_spec *spec, struct sc_shard_writer **ret) {
    struct sc_shard_writer *w = calloc(1, sizeof *w);
    SC_TRY_ALLOC(w);
    w->out.put = put;
    w->spec = *spec;
    pthread_mutex_init(&w->lock, NULL);
    struct sc_error *e = init(w);
    if (e)
        sc_shard_writer_free(w);
    else
        *ret = w;
    return e;
}

struct sc_task_output *sc_shard_writer_output(struct sc_shard_writer *w) {
    return &w->out;
}

void sc_shard_writer_free(struct sc_shard_writer *w) {
    if (!w)
        return;
    for (uint32_t i = 0; w->lanes && i < w->spec.width; i++) {
        sc_buf_free(&w->lanes[i].chunk);
        sc_arena_free(&w->lanes[i].pending_mem);
    }
    sc_shard_free(w->shard);
    sc_arena_free(&w->mem);
    pthread_mutex_destroy(&w->lock);
    free(w);
}
