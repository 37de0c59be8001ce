#include "segment.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "metrics/account/wait.h"
#include "roles/common/column/block.h"
#include "roles/common/shuffle/files.h"

void sc_segment_init(struct sc_segment *s, const struct sc_shuffle_env *env, const struct sc_cancel *cancel) {
    *s = (struct sc_segment){.env = env, .cancel = cancel, .fd = -1};
}

static void forget(struct sc_segment *s) {
    if (s->fd >= 0 && !s->borrows_fd) close(s->fd);
    s->borrows_fd = false;
    s->borrowed = NULL;
    s->fd = -1;
    s->from = s->have = 0;
    s->off = s->end = 0;
}

void sc_segment_free(struct sc_segment *s) {
    forget(s);
    free(s->mem);
    s->mem = NULL;
    s->cap = 0;
    sc_buf_free(&s->decrypted);
}

static struct sc_error *damaged(const char *reason) {
    return SC_ERR(FETCH_FAILED, {"block", "(map output)"}, {"peer", "its worker"}, {"reason", reason});
}

struct sc_error *sc_segment_corrupt(const char *reason) { return damaged(reason); }

/* While fetching, `off` to `end` are the bytes of the file, `have` those of the memory. */
static struct sc_error *take_piece(void *arg, size_t i, uint64_t total, const void *p, size_t n) {
    struct sc_segment *s = arg;
    (void)i;
    if (total > SC_SEGMENT_MEMORY) {
        if (s->fd < 0) SC_TRY(sc_file_temporary(s->env->local_dirs, &s->fd));
        s->end += n;
        return sc_file_append(s->fd, NULL, p, n);
    }
    if (s->cap < total) {
        free(s->mem);
        s->cap = 0;
        SC_TRY_ALLOC(s->mem = malloc((size_t)total));
        s->cap = (size_t)total;
    }
    if (n > s->cap - s->have) return damaged("it is longer than its declared size");
    if (n) memcpy(s->mem + s->have, p, n);
    s->have += n;
    return NULL;
}

struct sc_error *sc_segment_failure(struct sc_error *e) {
    if (!e || e->cls == SC_E_CANCELLED || e->cls == SC_E_OUT_OF_MEMORY || e->cls == SC_E_FETCH_FAILED) return e;
    if (e->cls == SC_E_DISK_FULL || e->cls == SC_E_IO) return e; /* of our own temporary file */
    const char *reason = sc_error_param(e, SC_STR("reason"));
    return sc_error_because(damaged(reason ? reason : "it cannot be read"), e);
}

struct sc_error *sc_segment_open_local(struct sc_segment *s, const struct sc_shuffle_id *id, const char *const *roots, size_t n_roots) {
    uint64_t len = 0;
    forget(s);
    s->output = *id;
    struct sc_error *e = sc_shuffle_open(roots, n_roots, id, &s->fd, &s->off, &len);
    s->end = s->off + len;
    return e;
}

struct sc_error *sc_segment_open(struct sc_segment *s, struct sc_shuffle_id *id, const char *storage_id, const char *host, uint16_t port) {
    const struct sc_shuffle_env *env = s->env;
    char text[256];
    snprintf(id->app, sizeof id->app, "%s", env->app_id);
    if (!env->remote.fetch || (env->storage_id && !strcmp(storage_id, env->storage_id)))
        return sc_segment_open_local(s, id, env->roots, env->n_roots);
    forget(s);
    s->output = *id;
    sc_shuffle_id_print(text, sizeof text, id);
    const struct sc_str name = sc_str_c(text);
    return sc_segment_failure(env->remote.fetch(env->remote.arg, host, port, &name, 1, s->cancel, take_piece, s));
}

void sc_segment_borrow(struct sc_segment *s, const void *p, size_t n) {
    forget(s);
    s->borrowed = p;
    s->have = n;
}

void sc_segment_borrow_file(struct sc_segment *s, int fd, uint64_t offset, uint64_t length) {
    forget(s);
    s->fd = fd;
    s->borrows_fd = true;
    s->off = offset;
    s->end = offset + length;
}

/* At least `want` bytes in memory, from `from` on. */
static struct sc_error *fill(struct sc_segment *s, size_t want) {
    size_t left = s->have - s->from;
    if (left >= want) return NULL;
    if (s->fd < 0 || s->end - s->off < want - left) return damaged("it ends in the middle of a block");
    if (s->cap < want) {
        size_t cap = SC_MAX(want, (size_t)1 << 20);
        unsigned char *mem = malloc(cap);
        SC_TRY_ALLOC(mem);
        if (left) memcpy(mem, s->mem + s->from, left);
        free(s->mem);
        s->mem = mem;
        s->cap = cap;
    } else if (left) {
        memmove(s->mem, s->mem + s->from, left);
    }
    s->from = 0;
    s->have = left;
    while (s->have < want) {
        size_t n = (size_t)SC_MIN((uint64_t)(s->cap - s->have), s->end - s->off);
        ssize_t got = SC_WAIT(DISK, pread(s->fd, s->mem + s->have, n, (off_t)s->off));
        if (got < 0 && errno == EINTR) continue;
        if (got <= 0) return damaged(got ? strerror(errno) : "its file is truncated");
        s->have += (size_t)got;
        s->off += (uint64_t)got;
    }
    return NULL;
}

static const unsigned char *next_bytes(const struct sc_segment *s) { return (s->borrowed ? s->borrowed : s->mem) + s->from; }

static struct sc_error *decrypt_next(struct sc_segment *s, const void **ret, size_t *ret_n) {
    size_t size = sc_cipher_block_size(next_bytes(s), s->have - s->from);
    if (!size) return damaged("it is not a valid encrypted block");
    SC_TRY(fill(s, size));
    unsigned char *to = sc_buf_reserve(&s->decrypted, size);
    SC_TRY_ALLOC(to);
    *ret = to;
    *ret_n = sc_cipher_decrypt_block(s->env->cipher, &s->output, next_bytes(s), size, to);
    s->from += size;
    return *ret_n ? NULL : damaged("it is corrupt or was modified: its authentication tag is wrong");
}

struct sc_error *sc_segment_next(struct sc_segment *s, const void **ret, size_t *ret_n) {
    *ret_n = 0;
    SC_TRY(sc_cancel_check(s->cancel));
    if (s->from == s->have && s->off == s->end) return NULL;
    SC_TRY(fill(s, SC_BLOCK_HEADER));
    if (s->env->cipher) return decrypt_next(s, ret, ret_n);
    size_t size = sc_block_size(next_bytes(s), s->have - s->from);
    if (!size) return damaged("it is not a valid block");
    SC_TRY(fill(s, size));
    uint64_t sum;
    memcpy(&sum, next_bytes(s) + SC_BLOCK_HEADER - sizeof sum, sizeof sum);
    if (sum != sc_block_checksum(next_bytes(s), size)) return damaged("its checksum is wrong"); /* here, where it can be made again */
    *ret = next_bytes(s);
    *ret_n = size;
    s->from += size;
    return NULL;
}
