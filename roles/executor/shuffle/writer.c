/* Map output: rows gather in row pages with their partition's number before them; a run is sorted by partition (counting sort
 * over row pointers), turned into blocks and written. One run, the usual case, is the data file at once; several are joined
 * partition by partition when the task commits. A single partition goes straight to the data file, in runs that stay in the cache. */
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
#include "roles/executor/memory/rows.h"
#include "checksum.h"
#include "dictionary.h"
#include "shuffle.h"

#define HEAD 8u /* bytes before a row's columns: its partition, u32 */
#define WRITE_BYTES ((size_t)256 << 10) /* of blocks, which are small when partitions are many */
#define RUN_BYTES_MAX ((size_t)64 << 20)
#define RUN_BYTES_MIN (2 * SC_PAGE_BYTES)
#define STRETCH_ROWS_MIN 4u
#define GATHER_ROWS 256u /* a multiple of 64 */
#define GATHER_BYTES_MAX 256u /* of a string: reading a longer one takes longer than finding it */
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
    const struct sc_layout *layout;
    struct sc_rows rows;
    struct sc_run *keys;       /* NULL: no keys */
    struct sc_vec *key_out;
    double *bounds;            /* SC_OUT_RANGE: n_partitions - 1 of them */
    uint64_t *hash;            /* SC_BATCH_ROWS_MAX of each */
    uint32_t *part;
    uint32_t *order, *ends;    /* for sort_batch; the latter by partition */
    unsigned char **ptrs;
    uint32_t *pauses;          /* by column: dictionary.h */
    uint32_t plain_blocks;     /* still to come */
    uint64_t next_robin;
    uint64_t checksum;
    struct sc_buf scratch;     /* of blocks, during a run */
    uint64_t n_rows, *data_bytes; /* written; by partition */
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
    for (uint32_t i = 0; i < n; i++) {
        uint32_t row = sc_batch_row(b, i), lo = 0;
        if (sc_vec_is_null(w->key_out, row)) {
            w->part[i] = key->nulls_last ? last : 0;
            continue;
        }
        double x = rank(w->key_out, row);
        for (uint32_t left = last + 1, half; (half = left / 2); left -= half) /* the first partition whose bound is not below x */
            lo += half & -(uint32_t)!(x <= w->bounds[lo + half - 1]);
        w->part[i] = key->desc ? last - lo : lo;
    }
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

/* Row pointers by partition; ends[p]: one past the last of partition p. */
static struct sc_error *sort_rows(struct sc_map_writer *w, struct sc_arena *a, unsigned char ***ret, uint64_t **ret_ends) {
    uint32_t parts = w->spec.stage->n_partitions, row_bytes = w->layout->row_bytes, p;
    uint64_t *ends = SC_NEW_N(a, uint64_t, (size_t)parts + 1);
    unsigned char **v = sc_arena_alloc(a, (w->rows.n + 1) * sizeof *v);
    SC_TRY_ALLOC(ends);
    SC_TRY_ALLOC(v);
    for (int pass = 0; pass < 2; pass++) {
        for (uint32_t i = 0; i < w->rows.n_pages; i++) {
            unsigned char *row = sc_rows_first(&w->rows, i);
            for (uint32_t k = 0; k < w->rows.pages[i].n; k++, row += row_bytes) {
                memcpy(&p, row, sizeof p);
                if (pass)
                    v[ends[p]++] = row;
                else
                    ends[p + 1]++;
            }
        }
        if (!pass)
            for (uint32_t i = 1; i <= parts; i++) ends[i] += ends[i - 1]; /* where each partition begins */
    }
    *ret = v;
    *ret_ends = ends;
    return NULL;
}

/* Vectors that rows are gathered into. */
static struct sc_error *make_batch(struct sc_map_writer *w, struct sc_arena *a, struct sc_batch *b) {
    *b = (struct sc_batch){.n_cols = w->layout->n, .cols = SC_NEW_N(a, struct sc_vec, w->layout->n)};
    SC_TRY_ALLOC(b->cols);
    for (uint32_t c = 0; c < b->n_cols; c++) {
        const struct sc_rowcol *col = &w->layout->cols[c];
        b->cols[c] = (struct sc_vec){.type = col->type, .phys = col->phys, .form = SC_FLAT};
        b->cols[c].data = sc_arena_alloc(a, (size_t)SC_BATCH_ROWS_MAX * SC_MAX(sc_phys_size(col->phys), 1u));
        b->cols[c].valid = w->rows.has_null[c] ? SC_NEW_N(a, uint64_t, SC_BITS_WORDS(SC_BATCH_ROWS_MAX)) : NULL;
        SC_TRY_ALLOC(b->cols[c].data);
        if (w->rows.has_null[c]) SC_TRY_ALLOC(b->cols[c].valid);
    }
    return NULL;
}

/* Copies the strings of n values side by side. */
static struct sc_error *gather_strings(struct sc_arena *heap, const struct sc_vec *v, uint32_t n) {
    struct sc_strv *strings = v->data;
    uint32_t longs[GATHER_ROWS], k = 0;
    size_t bytes = 0;
    for (uint32_t i = 0; i < n; i++) {
        const bool is_gathered = (!v->valid || sc_bit(v->valid, i)) && strings[i].n > SC_STRV_INLINE && strings[i].n <= GATHER_BYTES_MAX;
        longs[k] = i;
        k += is_gathered;
        bytes += is_gathered ? strings[i].n : 0;
    }
    char *to = k ? sc_arena_alloc(heap, bytes) : NULL;
    if (k) SC_TRY_ALLOC(to);
    for (uint32_t i = 0; i < k; to += strings[longs[i++]].n) strings[longs[i]].ptr = memcpy(to, strings[longs[i]].ptr, strings[longs[i]].n);
    return NULL;
}

/* The columns that are not nested. A partition's rows lie all over the run, so each is read once, for all of them. */
static struct sc_error *gather(const struct sc_layout *l, struct sc_arena *heap, struct sc_batch *b, unsigned char *const *rows) {
    for (uint32_t at = 0; at < b->rows; at += GATHER_ROWS) {
        const uint32_t n = SC_MIN(b->rows - at, GATHER_ROWS);
        sc_rows_fetch(l, l->n, rows + at, n);
        for (uint32_t c = 0; c < l->n; c++) {
            if (sc_rowcol_packed(&l->cols[c])) continue;
            b->cols[c].form = SC_FLAT;
            struct sc_vec part = b->cols[c];
            part.data = (char *)part.data + (size_t)at * sc_phys_size(part.phys);
            part.valid = part.valid ? part.valid + at / 64 : NULL;
            sc_rows_get(&l->cols[c], rows + at, n, NULL, &part);
            if (part.phys == SC_P_STR) SC_TRY(gather_strings(heap, &part, n));
        }
    }
    return NULL;
}

/* Random numbers and identifiers hardly shrink, and take the codec longer than the network. */
static struct sc_error *write_block(struct sc_map_writer *w, struct sc_buf *buf, const struct sc_batch *b) {
    const bool compresses = w->spec.compress && !w->plain_blocks;
    const size_t start = buf->n;
    SC_TRY(sc_block_write_using(&w->scratch, buf, b, compresses ? SC_CODEC_LZ4 : SC_CODEC_NONE));
    const size_t raw = sc_block_raw_size(buf->p + start);
    w->plain_blocks -= w->plain_blocks > 0;
    if (compresses && raw >= PLAIN_SAMPLE_BYTES && buf->n - start > raw / 3 * 2) w->plain_blocks = PLAIN_BLOCKS;
    return NULL;
}

static struct sc_error *write_partition(struct sc_map_writer *w, struct sc_arena *heap, struct sc_batch *b, unsigned char *const *rows, uint64_t n, int fd,
                                        struct sc_buf *buf, uint64_t *ret_size, uint64_t *ret_data_bytes) {
    for (uint64_t at = 0; at < n; at += b->rows) {
        b->rows = (uint32_t)SC_MIN(n - at, SC_MIN(SC_SIZE(SHUFFLE_BLOCK_ROWS, n), SC_BATCH_ROWS_MAX));
        sc_arena_reset(heap);
        SC_TRY(gather(w->layout, heap, b, rows + at));
        uint64_t saved = 0; /* by dictionaries; the reader's operators copy each row's strings all the same */
        for (uint32_t c = 0; c < b->n_cols; c++) {
            const struct sc_rowcol *col = &w->layout->cols[c];
            if (sc_rowcol_packed(col)) {
                SC_TRY(sc_rows_unpack(col, rows + at, b->rows, NULL, 0, heap, &b->cols[c]));
                continue;
            }
            if (w->spec.compress && col->phys == SC_P_STR) SC_TRY(sc_shuffle_try_dictionary(heap, &b->cols[c], b->rows, &w->pauses[c], &saved));
        }
        size_t start = buf->n;
        SC_TRY(write_block(w, buf, b));
        *ret_data_bytes += SC_MAX((uint64_t)b->rows * SC_MAX(w->layout->row_bytes - HEAD, 1u), sc_block_raw_size(buf->p + start) + saved);
        if (w->spec.env->cipher) SC_TRY(sc_cipher_encrypt_block(w->spec.env->cipher, &w->spec.id, buf, start));
        *ret_size += buf->n - start;
        w->n_rows += b->rows;
        if (buf->n < WRITE_BYTES) continue;
        SC_TRY(sc_file_append(fd, w->path, buf->p, buf->n));
        buf->n = 0;
    }
    return NULL;
}

/* Writes what is gathered, sorted by partition, to the end of fd, and starts over with no rows. */
static struct sc_error *write_run(struct sc_map_writer *w, int fd, uint64_t *sizes) {
    struct sc_arena a = {0};
    struct sc_buf buf = {0};
    struct sc_batch b;
    unsigned char **rows = NULL;
    uint64_t *ends = NULL;
    struct sc_error *e = sort_rows(w, &a, &rows, &ends);
    if (!e) e = make_batch(w, &a, &b);
    struct sc_arena *heap = e ? NULL : sc_arena_child(&a);
    if (!e && !heap) e = sc_error_no_memory();
    for (uint32_t p = 0; !e && p < w->spec.stage->n_partitions; p++) {
        uint64_t from = p ? ends[p - 1] : 0;
        e = write_partition(w, heap, &b, rows + from, ends[p] - from, fd, &buf, &sizes[p], &w->data_bytes[p]);
    }
    if (!e && buf.n) e = sc_file_append(fd, w->path, buf.p, buf.n);
    sc_buf_free(&buf);
    sc_buf_free(&w->scratch);
    sc_arena_free(&a);
    if (e) return e;
    sc_rows_free(&w->rows);
    return sc_rows_init(&w->rows, w->layout, &w->account, true);
}

static struct sc_error *spill_run(struct sc_map_writer *w) {
    struct run r = {w->runs_end, SC_NEW_N(&w->arena, uint64_t, w->spec.stage->n_partitions)};
    SC_TRY_ALLOC(r.sizes);
    if (w->runs_fd < 0) SC_TRY(sc_file_temporary(w->spec.local_dirs, &w->runs_fd));
    SC_TRY(write_run(w, w->runs_fd, r.sizes));
    for (uint32_t p = 0; p < w->spec.stage->n_partitions; p++) w->runs_end += r.sizes[p];
    SC_TRY_ALLOC(sc_vec_push(&w->arena, &w->runs, r));
    return NULL;
}

static struct sc_error *open_data_file(struct sc_map_writer *w) {
    if (w->fd >= 0) return NULL;
    SC_TRY(sc_shuffle_create(&w->arena, w->spec.env->roots, w->spec.env->n_roots, &w->spec.id, &w->path));
    w->fd = open(w->path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0660);
    return w->fd < 0 ? SC_ERR(IO, {"action", "create"}, {"path", w->path}, {"reason", strerror(errno)}) : NULL;
}

/* A run's pages are pinned, so no other task can get their memory until it ends. */
static bool is_run_full(const struct sc_map_writer *w) {
    const size_t bytes = sc_rows_bytes(&w->rows);
    const size_t share = sc_memory_limit(w->spec.memory) / RUN_SHARE / SC_MAX(w->spec.slots, 1u) * SC_MAX(w->spec.width, 1u);
    if (SC_CHECKED && w->rows.n >= SC_SIZE(SHUFFLE_RUN_ROWS, w->n_rows * SC_SIZE_PIECES)) return true; /* runs double */
    return bytes > RUN_BYTES_MIN && (bytes > SC_MIN(share, RUN_BYTES_MAX) || sc_mem_is_overdrawn(w->pool));
}

/* Returns the selected rows by partition, and leaves w->part in that order. Each partition's rows then lie in stretches, which
 * are read with fewer cache misses. */
static const uint32_t *sort_batch(struct sc_map_writer *w, const struct sc_batch *b, uint32_t n) {
    const uint32_t parts = w->spec.stage->n_partitions;
    uint32_t *ends = w->ends, *part = w->part, *order = w->order;
    if (parts < 2 || parts > n / STRETCH_ROWS_MIN) return b->sel;
    memset(ends, 0, (parts + 1) * sizeof *ends);
    for (uint32_t i = 0; i < n; i++) ends[part[i] + 1]++;
    for (uint32_t p = 0; p < parts; p++) ends[p + 1] += ends[p];
    for (uint32_t i = 0; i < n; i++) order[ends[part[i]]++] = sc_batch_row(b, i); /* begins become ends */
    for (uint32_t p = 0, i = 0; p < parts; p++)
        for (const uint32_t end = ends[p]; i < end; i++) part[i] = p;
    return order;
}

static struct sc_error *put_locked(struct sc_map_writer *w, const struct sc_batch *b) {
    uint32_t n = sc_batch_count(b);
    if (!n) return NULL;
    SC_TRY(choose(w, b, n));
    const uint32_t *sel = sort_batch(w, b, n);
    SC_TRY(sc_rows_extend(&w->rows, n, w->ptrs));
    for (uint32_t i = 0; i < n; i++) memcpy(w->ptrs[i], &w->part[i], sizeof w->part[i]);
    for (uint32_t c = 0; c < w->layout->n; c++) SC_TRY(sc_rows_put(&w->rows, c, &b->cols[c], sel, n, w->ptrs));
    if (!w->spec.stage->determinate) w->checksum += sc_shuffle_checksum(w->layout, w->ptrs, w->part, n, w->hash);
    const bool is_full = is_run_full(w);
    if (w->spec.stage->n_partitions > 1) return is_full ? spill_run(w) : NULL;
    if (!is_full && w->rows.n < SC_BATCH_ROWS_MAX) return NULL;
    SC_TRY(open_data_file(w));
    return write_run(w, w->fd, &w->single_size);
}

static struct sc_error *writer_put(struct sc_task_output *o, uint32_t thread, uint64_t order, const struct sc_batch *b) {
    struct sc_map_writer *w = SC_CONTAINER_OF(o, struct sc_map_writer, out);
    (void)thread, (void)order; /* a task with readers has one thread: rows come in order */
    pthread_mutex_lock(&w->lock);
    struct sc_error *e = put_locked(w, b);
    atomic_store_explicit(&w->taken_rows, w->n_rows + w->rows.n, memory_order_relaxed);
    atomic_store_explicit(&w->flushed_bytes, w->runs_end + w->single_size, memory_order_relaxed);
    pthread_mutex_unlock(&w->lock);
    return e;
}

static struct sc_error *init(struct sc_map_writer *w) {
    const struct sc_schema *s = &w->spec.stage->root->out;
    const struct sc_type **types = SC_NEW_N(&w->arena, const struct sc_type *, s->n);
    w->hash = SC_NEW_N(&w->arena, uint64_t, SC_BATCH_ROWS_MAX);
    w->part = SC_NEW_N(&w->arena, uint32_t, SC_BATCH_ROWS_MAX);
    SC_TRY_ALLOC(w->order = sc_arena_alloc(&w->arena, SC_BATCH_ROWS_MAX * sizeof *w->order));
    SC_TRY_ALLOC(w->ends = sc_arena_alloc(&w->arena, (SC_BATCH_ROWS_MAX / STRETCH_ROWS_MIN + 1) * sizeof *w->ends));
    w->ptrs = SC_NEW_N(&w->arena, unsigned char *, SC_BATCH_ROWS_MAX);
    w->data_bytes = SC_NEW_N(&w->arena, uint64_t, w->spec.stage->n_partitions);
    w->pauses = SC_NEW_N(&w->arena, uint32_t, s->n);
    if (!w->pauses || !w->data_bytes || !types || !w->hash || !w->part || !w->ptrs) return sc_error_no_memory();
    for (uint32_t i = 0; i < s->n; i++) types[i] = s->fields[i].type;
    SC_TRY(sc_pool_new(w->spec.memory, w->spec.local_dirs, NULL, &w->pool));
    w->account.pool = w->pool;
    SC_TRY(sc_layout_new(&w->arena, types, NULL, s->n, HEAD, 0, &w->layout));
    SC_TRY(sc_rows_init(&w->rows, w->layout, &w->account, true));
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
    memset(sizes, 0, w->spec.stage->n_partitions * sizeof *sizes);
    sizes[0] = w->single_size;
    if (w->runs.n) {
        SC_TRY(spill_run(w));
        SC_TRY(join_runs(w, sizes));
    } else {
        SC_TRY(write_run(w, w->fd, sizes));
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
    sc_rows_free(&w->rows);
    sc_pool_free(w->pool);
    sc_arena_free(&w->arena);
    pthread_mutex_destroy(&w->lock);
    free(w);
}
