/* Map output: rows gather in a chunk (chunk.h), which is sorted by partition and becomes blocks. Blocks gather in a run (run.h).
 * One run, the usual case, is the data file at once; several are joined partition by partition when the task commits. A single
 * partition goes straight to the data file. */
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <unistd.h>

#include "base/map.h"
#include "roles/common/column/sizes.h"
#include "base/vec.h"
#include "roles/common/column/block.h"
#include "roles/common/shuffle/files.h"
#include "roles/common/expr/eval/program.h"
#include "checksum.h"
#include "dictionary.h"
#include "run.h"
#include "shuffle.h"

#define CHUNK_ROWS 2048u /* for each partition */
#define CHUNK_BYTES_MAX ((size_t)64 << 20)
#define RUN_BYTES_MAX ((size_t)256 << 20)
#define HELD_BYTES_MIN (2 * SC_PAGE_BYTES)
#define PLAIN_BLOCKS 31u /* are not compressed after one that kept over two thirds of its size */
#define PLAIN_SAMPLE_BYTES 16384u /* a smaller block says little about the next */
#define RUN_SHARE 4u /* of the memory of the task's slots; its operators need the rest */

struct run {
    uint64_t off;     /* in the file of runs */
    uint64_t *sizes;  /* bytes by partition */
};

struct sc_map_writer {
    struct sc_task_output out; /* first: what the task sees */
    struct sc_shuffle_spec spec;
    struct sc_arena arena;
    struct sc_pool *pool;
    struct sc_account account;
    struct sc_shuffle_chunk chunk;
    struct sc_shuffle_run run;
    struct sc_run *keys;       /* NULL: no keys */
    struct sc_vec *key_out;
    double *bounds;            /* SC_OUT_RANGE: n_partitions - 1 of them */
    uint64_t *hash;            /* SC_BATCH_ROWS_MAX of each */
    double *ranks;
    uint32_t *part;
    uint32_t *pauses;          /* by column: dictionary.h */
    uint32_t plain_blocks;     /* still to come */
    uint64_t next_robin;
    uint64_t checksum;
    struct sc_buf block, scratch;
    struct sc_arena *block_mem;
    uint64_t n_rows, *data_bytes; /* in blocks; by partition */
    uint64_t spilled_rows;
    _Atomic uint64_t taken_rows, flushed_bytes; /* for sc_map_writer_add_progress */
    const char *path;          /* of the data file */
    int fd, runs_fd;
    bool committed;
    uint64_t runs_end, single_size;
    SC_VEC(struct run) runs;
    pthread_mutex_t lock;      /* threads of one task take turns */
};

static struct sc_error *compile_keys(struct sc_map_writer *w) {
    const struct sc_stage *st = w->spec.stage;
    bool range = st->output == SC_OUT_RANGE;
    if ((st->output != SC_OUT_HASH && !range) || !st->n_keys) return NULL;
    struct sc_program *p = NULL;
    struct sc_eval_env env = {.time_zone = w->spec.time_zone, .batch_rows = SC_BATCH_ROWS_MAX};
    SC_TRY(sc_program_compile(&w->arena, range ? &st->sort[0].expr : st->keys, range ? 1 : st->n_keys, &env, &p));
    w->key_out = SC_NEW_N(&w->arena, struct sc_vec, st->n_keys);
    if (range) SC_TRY_ALLOC(w->bounds = SC_NEW_N(&w->arena, double, st->n_keys));
    if (range) SC_TRY_ALLOC(w->ranks = sc_arena_alloc(&w->arena, SC_BATCH_ROWS_MAX * sizeof *w->ranks));
    for (uint32_t i = 0; range && i < st->n_keys; i++) w->bounds[i] = st->keys[i]->value->f;
    SC_TRY_ALLOC(w->key_out);
    return sc_run_new(p, &w->keys);
}

/* A number that rises with the value, if not strictly: equal values stay together. */
static double rank(const struct sc_vec *v, uint32_t row) {
    const void *p = sc_vec_values(v);
    uint32_t i = sc_vec_index(v, row);
    switch (v->phys) {
    case SC_P_I8: return ((const int8_t *)p)[i];
    case SC_P_I16: return ((const int16_t *)p)[i];
    case SC_P_I32: return ((const int32_t *)p)[i];
    case SC_P_I64: return (double)((const int64_t *)p)[i];
    case SC_P_I128: return (double)((const sc_i128 *)p)[i];
    case SC_P_F32: return (double)((const float *)p)[i];
    default: return ((const double *)p)[i];
    }
}

/* Partitions follow each other in the order of the first sort key. NaN is the greatest value. */
static struct sc_error *choose_range(struct sc_map_writer *w, const struct sc_batch *b, uint32_t n) {
    const struct sc_stage *st = w->spec.stage;
    const struct sc_sort_key *key = &st->sort[0];
    uint32_t last = st->n_partitions - 1;
    SC_TRY(sc_run_eval(w->keys, b, w->key_out));
    double *ranks = w->ranks;
    uint32_t *part = w->part;
    for (uint32_t i = 0; i < n; i++) ranks[i] = sc_vec_is_null(w->key_out, sc_batch_row(b, i)) ? 0 : rank(w->key_out, sc_batch_row(b, i));
    memset(part, 0, n * sizeof *part);
    for (uint32_t left = last + 1, half; (half = left / 2); left -= half) { /* all rows search side by side for the first bound not below them */
        const double *bounds = w->bounds + half - 1;
        for (uint32_t i = 0; i < n; i++) part[i] += half & -(uint32_t)!(ranks[i] <= bounds[part[i]]);
    }
    for (uint32_t i = 0; key->desc && i < n; i++) part[i] = last - part[i];
    for (uint32_t i = 0; (w->key_out->valid || w->key_out->phys == SC_P_NONE) && i < n; i++)
        if (sc_vec_is_null(w->key_out, sc_batch_row(b, i))) part[i] = key->nulls_last ? last : 0;
    return NULL;
}

/* The partition of each selected row. The hash is mixed once more: joins and aggregates of the next stage use its bits. */
static struct sc_error *choose(struct sc_map_writer *w, const struct sc_batch *b, uint32_t n) {
    const struct sc_stage *st = w->spec.stage;
    uint32_t parts = st->n_partitions;
    if (st->output == SC_OUT_ROUND_ROBIN) {
        for (uint32_t i = 0; i < n; i++) w->part[i] = (uint32_t)(w->next_robin++ % parts);
        return NULL;
    }
    if (!w->keys) {
        memset(w->part, 0, n * sizeof *w->part);
        return NULL;
    }
    if (w->bounds) return choose_range(w, b, n);
    SC_TRY(sc_run_eval(w->keys, b, w->key_out));
    for (uint32_t k = 0; k < st->n_keys; k++) sc_vec_hash(&w->key_out[k], b->sel, n, k > 0, w->hash);
    for (uint32_t i = 0; i < n; i++) w->part[i] = (uint32_t)(((sc_mix64(w->hash[i]) >> 32) * parts) >> 32);
    return NULL;
}

static struct sc_error *open_data_file(struct sc_map_writer *w) {
    if (w->fd >= 0) return NULL;
    SC_TRY(sc_shuffle_create(&w->arena, w->spec.env->roots, w->spec.env->n_roots, &w->spec.id, &w->path));
    w->fd = open(w->path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0660);
    return w->fd < 0 ? SC_ERR(IO, {"action", "create"}, {"path", w->path}, {"reason", strerror(errno)}) : NULL;
}

/* Random numbers and identifiers hardly shrink, and take the codec longer than the network. */
static struct sc_error *encode(struct sc_map_writer *w, const struct sc_batch *b) {
    const bool compresses = w->spec.compress && !w->plain_blocks;
    w->block.n = 0;
    SC_TRY(sc_block_write_using(&w->scratch, &w->block, b, compresses ? SC_CODEC_LZ4 : SC_CODEC_NONE));
    const size_t raw = sc_block_raw_size(w->block.p);
    w->plain_blocks -= w->plain_blocks > 0;
    if (compresses && raw >= PLAIN_SAMPLE_BYTES && w->block.n > raw / 3 * 2) w->plain_blocks = PLAIN_BLOCKS;
    return NULL;
}

/* Of n rows of the sorted chunk. */
static struct sc_error *add_block(struct sc_map_writer *w, uint32_t partition, uint32_t from, uint32_t n) {
    struct sc_batch b;
    uint64_t saved = 0; /* by dictionaries; the reader's operators copy each row's strings all the same */
    sc_arena_reset(w->block_mem);
    SC_TRY(sc_chunk_slice(&w->chunk, from, n, w->block_mem, &b));
    for (uint32_t c = 0; w->spec.compress && c < b.n_cols; c++)
        if (b.cols[c].phys == SC_P_STR) SC_TRY(sc_shuffle_try_dictionary(w->block_mem, &b.cols[c], n, &w->pauses[c], &saved));
    SC_TRY(encode(w, &b));
    const uint64_t row_bytes = sc_round_up(w->chunk.row_bytes + 1, 8); /* as its readers keep a row */
    w->data_bytes[partition] += SC_MAX(n * row_bytes, sc_block_raw_size(w->block.p) + saved);
    w->n_rows += n;
    if (w->spec.env->cipher) SC_TRY(sc_cipher_encrypt_block(w->spec.env->cipher, &w->spec.id, &w->block, 0));
    if (w->spec.stage->n_partitions > 1) return sc_shuffle_run_add(&w->run, partition, w->block.p, w->block.n);
    w->single_size += w->block.n;
    SC_TRY(open_data_file(w));
    return sc_file_append(w->fd, w->path, w->block.p, w->block.n);
}

static struct sc_error *flush_chunk(struct sc_map_writer *w, bool keeps_room) {
    sc_chunk_sort(&w->chunk);
    for (uint32_t p = 0, at = 0; p < w->spec.stage->n_partitions; p++) {
        const uint32_t end = w->chunk.ends[p], most = (uint32_t)SC_SIZE(SHUFFLE_BLOCK_ROWS, end - at);
        for (uint32_t n; (n = SC_MIN(end - at, most)); at += n) SC_TRY(add_block(w, p, at, n));
    }
    sc_chunk_clear(&w->chunk, keeps_room);
    return NULL;
}

static struct sc_error *spill_run(struct sc_map_writer *w) {
    if (!w->run.bytes) return NULL;
    struct run r = {w->runs_end, SC_NEW_N(&w->arena, uint64_t, w->spec.stage->n_partitions)};
    SC_TRY_ALLOC(r.sizes);
    if (w->runs_fd < 0) SC_TRY(sc_file_temporary(w->spec.local_dirs, &w->runs_fd));
    SC_TRY(sc_shuffle_run_write(&w->run, w->runs_fd, NULL, r.sizes));
    w->runs_end += w->run.bytes;
    w->spilled_rows = w->n_rows;
    sc_shuffle_run_clear(&w->run);
    SC_TRY_ALLOC(sc_vec_push(&w->arena, &w->runs, r));
    return NULL;
}

/* No other task can get the memory of a chunk or a run. A chunk may have as much room again, and is in memory with its blocks. */
static struct sc_error *flush_if_full(struct sc_map_writer *w) {
    const size_t share = sc_memory_limit(w->spec.memory) / RUN_SHARE / SC_MAX(w->spec.slots, 1u) * SC_MAX(w->spec.width, 1u);
    const size_t chunk_bytes = sc_chunk_bytes(&w->chunk);
    const uint64_t rows = SC_MAX((uint64_t)w->spec.stage->n_partitions * CHUNK_ROWS, SC_BATCH_ROWS_MAX - SC_BATCH_ROWS);
    bool spills = chunk_bytes + w->run.bytes > HELD_BYTES_MIN && sc_mem_is_overdrawn(w->pool);
    spills |= SC_CHECKED && w->n_rows + w->chunk.n - w->spilled_rows >= SC_SIZE(SHUFFLE_RUN_ROWS, w->spilled_rows * SC_SIZE_PIECES); /* runs double */
    if (!spills && w->chunk.n < rows && chunk_bytes <= SC_MAX(SC_MIN(share / 3, CHUNK_BYTES_MAX), HELD_BYTES_MIN)) return NULL;
    SC_TRY(flush_chunk(w, !spills));
    return spills || w->run.bytes + 3 * chunk_bytes > SC_MIN(share, RUN_BYTES_MAX) ? spill_run(w) : NULL;
}

static struct sc_error *put_locked(struct sc_map_writer *w, const struct sc_batch *b) {
    const uint32_t n = sc_batch_count(b);
    if (!n) return NULL;
    SC_TRY(choose(w, b, n));
    SC_TRY(sc_chunk_append(&w->chunk, b, w->part));
    if (!w->spec.stage->determinate) w->checksum += sc_shuffle_checksum(&w->chunk, w->chunk.n - n, w->hash);
    return flush_if_full(w);
}

static struct sc_error *writer_put(struct sc_task_output *o, uint32_t thread, uint64_t order, const struct sc_batch *b) {
    struct sc_map_writer *w = SC_CONTAINER_OF(o, struct sc_map_writer, out);
    (void)thread, (void)order; /* a task with readers has one thread: rows come in order */
    pthread_mutex_lock(&w->lock);
    struct sc_error *e = put_locked(w, b);
    atomic_store_explicit(&w->taken_rows, w->n_rows + w->chunk.n, memory_order_relaxed);
    atomic_store_explicit(&w->flushed_bytes, w->runs_end + w->single_size, memory_order_relaxed);
    pthread_mutex_unlock(&w->lock);
    return e;
}

static struct sc_error *init(struct sc_map_writer *w) {
    const struct sc_schema *s = &w->spec.stage->root->out;
    w->hash = SC_NEW_N(&w->arena, uint64_t, SC_BATCH_ROWS_MAX);
    w->part = SC_NEW_N(&w->arena, uint32_t, SC_BATCH_ROWS_MAX);
    w->block_mem = sc_arena_child(&w->arena);
    w->data_bytes = SC_NEW_N(&w->arena, uint64_t, w->spec.stage->n_partitions);
    w->pauses = SC_NEW_N(&w->arena, uint32_t, s->n);
    if (!w->pauses || !w->data_bytes || !w->hash || !w->part || !w->block_mem) return sc_error_no_memory();
    SC_TRY(sc_pool_new(w->spec.memory, w->spec.local_dirs, NULL, &w->pool));
    w->account.pool = w->pool;
    w->run = (struct sc_shuffle_run){.mem = &w->account, .n_partitions = w->spec.stage->n_partitions};
    SC_TRY(sc_chunk_init(&w->chunk, &w->arena, &w->account, s, w->spec.stage->n_partitions));
    return compile_keys(w);
}

struct sc_error *sc_map_writer_new(const struct sc_shuffle_spec *spec, struct sc_map_writer **ret) {
    struct sc_map_writer *w = calloc(1, sizeof *w);
    SC_TRY_ALLOC(w);
    w->out.put = writer_put;
    w->spec = *spec;
    w->fd = w->runs_fd = -1;
    w->next_robin = spec->id.map; /* many tasks of a few rows fill all partitions too */
    pthread_mutex_init(&w->lock, NULL);
    struct sc_error *e = init(w);
    if (e)
        sc_map_writer_free(w);
    else
        *ret = w;
    return e;
}

struct sc_task_output *sc_map_writer_output(struct sc_map_writer *w) { return &w->out; }

/* Partition p of every run, one after the other. */
static struct sc_error *join_runs(struct sc_map_writer *w, uint64_t *sizes) {
    for (uint32_t p = 0; p < w->spec.stage->n_partitions; p++) {
        for (size_t r = 0; r < w->runs.n; r++) {
            SC_TRY(sc_file_copy(w->runs_fd, w->runs.v[r].off, w->runs.v[r].sizes[p], w->fd, w->path));
            w->runs.v[r].off += w->runs.v[r].sizes[p];
            sizes[p] += w->runs.v[r].sizes[p];
        }
    }
    return NULL;
}

struct sc_error *sc_map_writer_commit(struct sc_map_writer *w, uint64_t *sizes) {
    SC_TRY(open_data_file(w));
    SC_TRY(flush_chunk(w, false));
    memset(sizes, 0, w->spec.stage->n_partitions * sizeof *sizes);
    sizes[0] = w->single_size;
    if (w->runs.n) {
        SC_TRY(spill_run(w));
        SC_TRY(join_runs(w, sizes));
    } else {
        SC_TRY(sc_shuffle_run_write(&w->run, w->fd, w->path, sizes));
        sc_shuffle_run_clear(&w->run);
    }
    SC_TRY(sc_shuffle_commit(w->path, sizes, w->spec.stage->n_partitions));
    w->committed = true;
    return NULL;
}

void sc_map_writer_measure(const struct sc_map_writer *w, uint64_t *sizes, uint64_t *ret_rows, uint64_t *ret_data_bytes) {
    uint64_t stored = 0, data = 0;
    for (uint32_t p = 0; p < w->spec.stage->n_partitions; p++) stored += sizes[p], data += w->data_bytes[p];
    *ret_rows = w->n_rows;
    *ret_data_bytes = data;
    for (uint32_t p = 0; p < w->spec.stage->n_partitions && data; p++) {
        sizes[p] = (uint64_t)((sc_i128)stored * w->data_bytes[p] / data);
        stored -= sizes[p];
        data -= w->data_bytes[p];
    }
}

uint64_t sc_map_writer_checksum(const struct sc_map_writer *w) { return w->checksum; }

/* Runs are cut however much memory there is, so they do not count as spill. */
void sc_map_writer_add_metrics(const struct sc_map_writer *w, const uint64_t *sizes, struct sc_task_metrics *to) {
    for (uint32_t p = 0; p < w->spec.stage->n_partitions; p++) to->v[SC_TM_SHUFFLE_WRITE_BYTES] += sizes[p];
    to->v[SC_TM_SHUFFLE_WRITE_ROWS] += w->n_rows;
    to->v[SC_TM_SPILL_BYTES] += w->account.spilled;
    to->v[SC_TM_PEAK_MEMORY] += w->account.peak;
}

void sc_map_writer_add_progress(const struct sc_map_writer *w, struct sc_task_metrics *to) {
    to->v[SC_TM_SHUFFLE_WRITE_BYTES] += atomic_load_explicit(&w->flushed_bytes, memory_order_relaxed);
    to->v[SC_TM_SHUFFLE_WRITE_ROWS] += atomic_load_explicit(&w->taken_rows, memory_order_relaxed);
}

void sc_map_writer_free(struct sc_map_writer *w) {
    if (!w) return;
    if (w->fd >= 0) close(w->fd);
    if (w->runs_fd >= 0) close(w->runs_fd);
    if (w->fd >= 0 && !w->committed) unlink(w->path);
    sc_run_free(w->keys);
    sc_chunk_clear(&w->chunk, false);
    sc_shuffle_run_clear(&w->run);
    sc_buf_free(&w->block);
    sc_buf_free(&w->scratch);
    sc_pool_free(w->pool);
    sc_arena_free(&w->arena);
    pthread_mutex_destroy(&w->lock);
    free(w);
}
