/* The result stage's output: each batch becomes a block at once, on the thread that made it; blocks are noted with their place in
 * the row order and put into it when the task commits. Small results stay in memory and go to the driver with the task's status. */
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <unistd.h>

#include "base/vec.h"
#include "roles/common/column/block.h"
#include "roles/common/shuffle/files.h"
#include "shuffle.h"

#define PEEK_BYTES ((size_t)2 << 20)
#define PEEK_BLOCK_MAX ((size_t)32 << 20) /* it must fit in a message */

/* The kernel lets one thread at a time write to a file, so threads that write at once have one each. Only the first has a name. */
struct file {
    struct file *next;
    const char *path;
    uint64_t end;
    int fd;
    bool is_taken;
};

struct block {
    const struct file *file; /* NULL: memory, or the first file */
    uint64_t order, off;
    uint32_t seq, len; /* seq: as they came, for equal orders */
};

struct sc_result_writer {
    struct sc_task_output out; /* first: what the task sees */
    struct sc_shuffle_spec spec;
    struct sc_arena arena;
    pthread_mutex_t lock;
    SC_VEC(struct block) blocks;
    size_t n_final;        /* so many of them are in their final place */
    uint64_t complete;     /* no block with a lower order is to come */
    struct sc_buf mem;     /* until it outgrows inline_bytes */
    uint64_t end, rows;
    struct file *files;    /* then everything is here */
    int fd;                /* of the first */
    const char *path;
    bool failed;           /* a block was not written */
    bool committed;
};

static struct sc_error *create(const char *path, int *ret_fd) {
    *ret_fd = open(path, O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0660);
    return *ret_fd < 0 ? SC_ERR(IO, {"action", "create"}, {"path", path}, {"reason", strerror(errno)}) : NULL;
}

/* Called with the lock. What was in memory keeps its offsets, in the first file. */
static struct sc_error *move_to_disk(struct sc_result_writer *w) {
    struct file *f = SC_NEW(&w->arena, struct file);
    SC_TRY_ALLOC(f);
    SC_TRY(sc_shuffle_create(&w->arena, w->spec.env->roots, w->spec.env->n_roots, &w->spec.id, &w->path));
    SC_TRY(create(w->path, &w->fd));
    *f = (struct file){.fd = w->fd, .end = w->mem.n, .path = w->path, .is_taken = true};
    w->files = f;
    SC_TRY(sc_file_append(w->fd, w->path, w->mem.p, w->mem.n));
    f->is_taken = false;
    sc_buf_free(&w->mem);
    return NULL;
}

/* A file that no other thread appends to, which may be yet to be created. Called with the lock. */
static struct sc_error *take_file(struct sc_result_writer *w, struct file **ret) {
    struct file **link = &w->files;
    uint32_t n = 0;
    if (w->fd < 0) SC_TRY(move_to_disk(w));
    for (; *link && (*link)->is_taken; link = &(*link)->next) n++;
    if (!*link) {
        const char *path = sc_arena_printf(&w->arena, "%s.%" PRIu32, w->path, n);
        SC_TRY_ALLOC(path);
        SC_TRY_ALLOC(*link = SC_NEW(&w->arena, struct file));
        **link = (struct file){.fd = -1, .path = path};
    }
    (*link)->is_taken = true;
    *ret = *link;
    return NULL;
}

static struct sc_error *append_to_file(struct file *f, const struct sc_buf *b) {
    if (f->fd < 0) {
        SC_TRY(create(f->path, &f->fd));
        unlink(f->path);
    }
    return sc_file_append(f->fd, f->path, b->p, b->n);
}

/* Sets the block's file and offset. Called with the lock, which it releases while it writes. */
static struct sc_error *store(struct sc_result_writer *w, const struct sc_buf *b, struct block *at) {
    if (w->fd < 0 && w->mem.n + b->n <= w->spec.inline_bytes) {
        at->off = w->mem.n;
        sc_put_bytes(&w->mem, b->p, b->n);
        return w->mem.failed ? sc_error_no_memory() : NULL;
    }
    struct file *f = NULL;
    SC_TRY(take_file(w, &f));
    pthread_mutex_unlock(&w->lock);
    struct sc_error *e = append_to_file(f, b);
    pthread_mutex_lock(&w->lock);
    SC_TRY(e); /* it stays taken, since its end is unknown */
    at->file = f == w->files ? NULL : f;
    at->off = f->end;
    f->end += b->n;
    f->is_taken = false;
    return NULL;
}

static struct sc_error *result_put(struct sc_task_output *o, uint32_t thread, uint64_t order, const struct sc_batch *b) {
    struct sc_result_writer *w = SC_CONTAINER_OF(o, struct sc_result_writer, out);
    struct sc_buf buf = {0};
    (void)thread;
    if (!sc_batch_count(b)) return NULL;
    struct sc_error *e = sc_block_write(&buf, b, w->spec.compress ? SC_CODEC_LZ4 : SC_CODEC_NONE);
    if (!e && w->spec.env->cipher) e = sc_cipher_encrypt_block(w->spec.env->cipher, &w->spec.id, &buf, 0);
    if (!e) {
        struct block at = {.order = order, .len = (uint32_t)buf.n};
        pthread_mutex_lock(&w->lock);
        e = store(w, &buf, &at);
        at.seq = (uint32_t)w->blocks.n;
        if (!e && !sc_vec_push(&w->arena, &w->blocks, at)) e = sc_error_no_memory();
        w->failed |= e != NULL;
        w->end += buf.n;
        w->rows += sc_batch_count(b);
        pthread_mutex_unlock(&w->lock);
    }
    sc_buf_free(&buf);
    return e;
}

static int fd_of(const struct sc_result_writer *w, const struct block *b) { return b->file ? b->file->fd : w->fd; }

static int by_order(const void *a, const void *b) {
    const struct block *x = a, *y = b;
    if (x->order != y->order) return x->order < y->order ? -1 : 1;
    return (x->seq > y->seq) - (x->seq < y->seq);
}

static void result_advance(struct sc_task_output *o, uint64_t order) {
    struct sc_result_writer *w = SC_CONTAINER_OF(o, struct sc_result_writer, out);
    pthread_mutex_lock(&w->lock);
    w->complete = SC_MAX(w->complete, order);
    pthread_mutex_unlock(&w->lock);
}

/* Blocks of the order `complete` itself are final too: one thread makes them, in sequence. */
static void place_final_blocks(struct sc_result_writer *w) {
    const size_t from = w->n_final;
    for (size_t i = from; i < w->blocks.n; i++) {
        const struct block b = w->blocks.v[i];
        if (b.order > w->complete) continue;
        w->blocks.v[i] = w->blocks.v[w->n_final];
        w->blocks.v[w->n_final++] = b;
    }
    if (w->n_final > from) qsort(w->blocks.v + from, w->n_final - from, sizeof *w->blocks.v, by_order);
}

/* Called with the lock, which it releases while it reads and decrypts. */
static bool read_block(struct sc_result_writer *w, struct block b, struct sc_buf *out) {
    unsigned char *plain = b.len <= PEEK_BLOCK_MAX ? sc_buf_reserve(out, (size_t)b.len * (w->spec.env->cipher ? 2 : 1)) : NULL;
    if (!plain) return false;
    unsigned char *stored = w->spec.env->cipher ? plain + b.len : plain;
    const int fd = fd_of(w, &b);
    if (fd < 0) memcpy(stored, w->mem.p + b.off, b.len);
    pthread_mutex_unlock(&w->lock);
    size_t n = fd < 0 || pread(fd, stored, b.len, (off_t)b.off) == (ssize_t)b.len ? b.len : 0;
    if (n && w->spec.env->cipher) n = sc_cipher_decrypt_block(w->spec.env->cipher, &w->spec.id, stored, b.len, plain);
    pthread_mutex_lock(&w->lock);
    out->n += n;
    return n > 0;
}

void sc_result_writer_peek(struct sc_result_writer *w, size_t first, struct sc_buf *out) {
    pthread_mutex_lock(&w->lock);
    if (first >= w->n_final) place_final_blocks(w);
    for (size_t i = first; !w->failed && i < w->n_final && out->n < PEEK_BYTES; i++)
        if (!read_block(w, w->blocks.v[i], out)) break;
    pthread_mutex_unlock(&w->lock);
}

/* The file again with its blocks in order, unless they are already. */
static struct sc_error *reorder(struct sc_result_writer *w) {
    bool sorted = !w->files->next;
    for (size_t i = 1; i < w->blocks.n; i++) sorted &= w->blocks.v[i - 1].off <= w->blocks.v[i].off;
    if (sorted) return NULL;
    const char *path = sc_arena_printf(&w->arena, "%s.sorted", w->path);
    int fd = -1;
    SC_TRY_ALLOC(path);
    SC_TRY(create(path, &fd));
    struct sc_error *e = NULL;
    for (size_t i = 0; !e && i < w->blocks.n; i++) e = sc_file_copy(fd_of(w, &w->blocks.v[i]), w->blocks.v[i].off, w->blocks.v[i].len, fd, path);
    if (!e && rename(path, w->path)) e = SC_ERR(IO, {"action", "rename"}, {"path", path}, {"reason", strerror(errno)});
    if (e) unlink(path);
    close(fd);
    return e;
}

struct sc_error *sc_result_writer_new(const struct sc_shuffle_spec *spec, struct sc_result_writer **ret) {
    struct sc_result_writer *w = calloc(1, sizeof *w);
    SC_TRY_ALLOC(w);
    w->out = (struct sc_task_output){result_put, spec->stage->gang ? result_advance : NULL};
    w->spec = *spec;
    w->fd = -1;
    pthread_mutex_init(&w->lock, NULL);
    *ret = w;
    return NULL;
}

struct sc_task_output *sc_result_writer_output(struct sc_result_writer *w) { return &w->out; }

/* Blocks are encrypted before it is known whether they go to disk. */
static struct sc_error *decrypt_inline(struct sc_result_writer *w, struct sc_result_blocks *blocks) {
    for (struct sc_str *b = blocks->v; b < blocks->v + blocks->n; b++) {
        char *plain = sc_arena_alloc(&w->arena, b->n);
        SC_TRY_ALLOC(plain);
        *b = (struct sc_str){plain, sc_cipher_decrypt_block(w->spec.env->cipher, &w->spec.id, b->p, b->n, plain)};
    }
    return NULL;
}

struct sc_error *sc_result_writer_commit(struct sc_result_writer *w, struct sc_result_blocks *ret) {
    if (w->blocks.n) qsort(w->blocks.v, w->blocks.n, sizeof *w->blocks.v, by_order);
    *ret = (struct sc_result_blocks){.stored = w->fd >= 0, .rows = w->rows, .bytes = w->end};
    if (w->fd >= 0) {
        SC_TRY(reorder(w));
        SC_TRY(sc_shuffle_commit(w->path, &w->end, 1));
        w->committed = true;
        return NULL;
    }
    ret->v = SC_NEW_N(&w->arena, struct sc_str, w->blocks.n);
    SC_TRY_ALLOC(ret->v);
    for (size_t i = 0; i < w->blocks.n; i++) ret->v[ret->n++] = (struct sc_str){(char *)w->mem.p + w->blocks.v[i].off, w->blocks.v[i].len};
    return w->spec.env->cipher ? decrypt_inline(w, ret) : NULL;
}

void sc_result_writer_free(struct sc_result_writer *w) {
    if (!w) return;
    for (const struct file *f = w->files; f; f = f->next)
        if (f != w->files && f->fd >= 0) close(f->fd);
    if (w->fd >= 0) close(w->fd);
    if (w->fd >= 0 && !w->committed) unlink(w->path);
    sc_buf_free(&w->mem);
    sc_arena_free(&w->arena);
    pthread_mutex_destroy(&w->lock);
    free(w);
}
