/* The journal is a sequence of frames, each of which counts whole or not at all:
 *
 *   "SCJ1" | u32 length of the rest after the checksum | u64 XXH3 of that | u64 random | records (tree.c)
 *
 * In a local directory they are appended to the file `journal` under its lock; an incomplete last one is that of a
 * writer at work, or of a dead one. In a remote directory each is a file, `journal/N`, created by put-if-absent. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sys/file.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>
#include <xxhash.h>

#include "private.h"

#define MARK "SCJ1"
#define HEAD_BYTES 16u
#define FRAME_BYTES_MAX ((size_t)1 << 30)
#define LOCK_PAUSE_US 1000
#define LOCK_ATTEMPTS 60000
#define PUT_ATTEMPTS 1000

static struct sc_error *failure(const struct sc_trial *t, const char *reason) {
    return SC_ERR(STORAGE_FAILED, {"action", "use the journal of the trial"}, {"path", t->directory},
                  {"reason", reason});
}

static bool is_local(const struct sc_trial_view *v) {
    return !sc_storage_is_remote(v->own, sc_str_c(v->trial->directory));
}

static uint64_t position_of(struct sc_trial *t) {
    pthread_mutex_lock(&t->lock);
    const uint64_t position = t->position;
    pthread_mutex_unlock(&t->lock);
    return position;
}

/* Applies the first frame of *bytes, unless another thread has, and takes it from them. *ret_size 0: it is incomplete.
 */
static struct sc_error *take_frame(struct sc_trial_view *v, uint64_t position, struct sc_str *bytes, size_t *ret_size) {
    struct sc_trial *t = v->trial;
    struct sc_reader r = sc_reader(bytes->p, bytes->n);
    const unsigned char *mark = sc_get_bytes(&r, strlen(MARK));
    const uint32_t n = sc_get_u32(&r);
    const uint64_t checksum = sc_get_u64(&r);
    const unsigned char *body = sc_get_bytes(&r, n);
    *ret_size = 0;
    if (mark && memcmp(mark, MARK, strlen(MARK)) != 0)
        return failure(t, "it is corrupt, or from a later release; use a new directory");
    if (r.failed)
        return NULL;
    if (n < sizeof(uint64_t) || checksum != XXH3_64bits(body, n))
        return failure(t, "it is corrupt; use a new directory");
    struct sc_error *e = NULL;
    *ret_size = HEAD_BYTES + n;
    pthread_mutex_lock(&t->lock);
    if (t->position == position &&
        !(e = sc_trial_apply(t, sc_str_sub(*bytes, HEAD_BYTES + sizeof(uint64_t), *ret_size))))
        t->position += is_local(v) ? *ret_size : 1;
    pthread_mutex_unlock(&t->lock);
    *bytes = sc_str_sub(*bytes, *ret_size, bytes->n);
    return e;
}

/* ---- a local directory ---- */

static struct sc_error *open_local(const struct sc_trial *t, int flags, int *ret) {
    char path[PATH_MAX];
    *ret = open(sc_fmt_into(path, sizeof path, "%s/journal", t->directory), flags | O_CLOEXEC);
    if (*ret >= 0)
        return NULL;
    return failure(t, errno == ENOENT ? "it is missing. Every executor must reach the directory: choose one on a "
                                        "shared file system, HDFS or an object store"
                                      : strerror(errno));
}

static struct sc_error *read_local(struct sc_trial_view *v, int fd) {
    uint64_t position = position_of(v->trial);
    struct stat st;
    if (fstat(fd, &st) != 0)
        return failure(v->trial, strerror(errno));
    if ((uint64_t)st.st_size <= position)
        return NULL;
    const size_t n = (size_t)((uint64_t)st.st_size - position);
    char *bytes = malloc(n);
    SC_TRY_ALLOC(bytes);
    struct sc_str rest = {bytes, 0};
    ssize_t got = 1;
    while (rest.n < n && (got = pread(fd, bytes + rest.n, n - rest.n, (off_t)(position + rest.n))) > 0)
        rest.n += (size_t)got;
    struct sc_error *e = got < 0 ? failure(v->trial, strerror(errno)) : NULL;
    for (size_t size = 1; !e && size && rest.n; position += size)
        e = take_frame(v, position, &rest, &size);
    free(bytes);
    return e;
}

static struct sc_error *append_locked(struct sc_trial_view *v, int fd, struct sc_str frame) {
    for (int attempt = 0; flock(fd, LOCK_EX | LOCK_NB) != 0; attempt++) {
        if (errno != EWOULDBLOCK || attempt == LOCK_ATTEMPTS)
            return failure(v->trial, errno == EWOULDBLOCK ? "another process keeps it locked" : strerror(errno));
        usleep(LOCK_PAUSE_US);
    }
    SC_TRY(read_local(v, fd));
    const off_t end = (off_t)position_of(v->trial);
    if (lseek(fd, 0, SEEK_END) != end && ftruncate(fd, end) != 0)
        return failure(v->trial, strerror(errno));
    for (size_t at = 0; at < frame.n;) {
        const ssize_t put = pwrite(fd, frame.p + at, frame.n - at, end + (off_t)at);
        if (put < 0)
            return failure(v->trial, strerror(errno));
        at += (size_t)put;
    }
    return read_local(v, fd);
}

static struct sc_error *append_local(struct sc_trial_view *v, struct sc_str frame) {
    int fd;
    SC_TRY(open_local(v->trial, O_RDWR, &fd));
    struct sc_error *e = append_locked(v, fd, frame);
    flock(fd, LOCK_UN); /* a child between fork and exec shares the descriptor */
    return close(fd) == 0 || e ? e : failure(v->trial, strerror(errno));
}

/* ---- a remote directory ---- */

static struct sc_str frame_path(const struct sc_trial *t, uint64_t number, char buffer[PATH_MAX]) {
    return sc_str_c(sc_fmt_into(buffer, PATH_MAX, "%s/journal/%012" PRIu64, t->directory, number));
}

static struct sc_error *read_remote(struct sc_trial_view *v, uint64_t number, bool *ret_is_found) {
    char buffer[PATH_MAX];
    struct sc_file *file = NULL;
    SC_TRY(sc_ignore_not_found(SC_CALL(v->own, open, frame_path(v->trial, number, buffer), v->cancel, &file)));
    *ret_is_found = file != NULL;
    if (!file)
        return NULL;
    size_t size = (size_t)SC_MIN(SC_CALL(v->own, size, file), (uint64_t)FRAME_BYTES_MAX);
    char *bytes = malloc(size + 1);
    struct sc_error *e = bytes ? SC_CALL(v->own, read, file, 0, bytes, size, v->cancel) : sc_error_no_memory();
    SC_CALL(v->own, close, file);
    if (!e)
        e = take_frame(v, number, &(struct sc_str){bytes, size}, &size);
    free(bytes);
    return e || size ? e : failure(v->trial, "it is corrupt; use a new directory");
}

static struct sc_error *append_remote(struct sc_trial_view *v, struct sc_str frame) {
    for (int attempt = 0; attempt < PUT_ATTEMPTS; attempt++) {
        const uint64_t number = position_of(v->trial);
        char buffer[PATH_MAX];
        bool is_created = false;
        size_t size;
        SC_TRY(SC_CALL(v->own, put_if_absent, frame_path(v->trial, number, buffer), frame, &is_created));
        if (is_created)
            return take_frame(v, number, &frame, &size);
        SC_TRY(sc_trial_refresh(v));
    }
    return failure(v->trial, "other processes keep writing it");
}

/* ---- the interface ---- */

struct sc_error *sc_trial_refresh(struct sc_trial_view *v) {
    if (is_local(v)) {
        int fd;
        SC_TRY(open_local(v->trial, O_RDONLY, &fd));
        struct sc_error *e = read_local(v, fd);
        close(fd);
        SC_TRY(e);
    }
    for (bool is_found = !is_local(v); is_found;)
        SC_TRY(read_remote(v, position_of(v->trial), &is_found));
    atomic_store(&v->has_refreshed, true);
    return NULL;
}

static struct sc_error *write_frame(struct sc_trial_view *v, struct sc_buf *frame) {
    struct sc_buf head = {0};
    if (frame->n > FRAME_BYTES_MAX)
        return failure(v->trial, "one change involves too many files");
    if (getrandom(frame->p + HEAD_BYTES, sizeof(uint64_t), 0) < 0)
        return failure(v->trial, strerror(errno));
    sc_put_bytes(&head, MARK, strlen(MARK));
    sc_put_u32(&head, (uint32_t)(frame->n - HEAD_BYTES));
    sc_put_u64(&head, XXH3_64bits(frame->p + HEAD_BYTES, frame->n - HEAD_BYTES));
    SC_TRY_ALLOC(head.failed ? NULL : memcpy(frame->p, head.p, HEAD_BYTES));
    sc_buf_free(&head);
    const struct sc_str bytes = {(const char *)frame->p, frame->n};
    return is_local(v) ? append_local(v, bytes) : append_remote(v, bytes);
}

/* Group commit: one frame takes the records of all threads that wait. After a failure they stay for the next writer. */
static struct sc_error *flush(struct sc_trial_view *v, uint64_t ticket) {
    static const char blank[HEAD_BYTES + sizeof(uint64_t)];
    struct sc_trial *t = v->trial;
    struct sc_buf frame = {0};
    if (t->n_written >= ticket)
        return NULL;
    sc_put_bytes(&frame, blank, sizeof blank);
    pthread_mutex_lock(&t->lock);
    const uint64_t last = t->n_queued;
    const size_t n = t->pending.n;
    sc_put_bytes(&frame, t->pending.p, n);
    frame.failed |= t->pending.failed;
    pthread_mutex_unlock(&t->lock);
    struct sc_error *e = frame.failed ? sc_error_no_memory() : write_frame(v, &frame);
    sc_buf_free(&frame);
    SC_TRY(e);
    pthread_mutex_lock(&t->lock);
    t->pending.n -= n;
    memmove(t->pending.p, t->pending.p + n, t->pending.n);
    pthread_mutex_unlock(&t->lock);
    t->n_written = last;
    return NULL;
}

struct sc_error *sc_trial_append(struct sc_trial_view *v, struct sc_buf *records) {
    struct sc_trial *t = v->trial;
    struct sc_error *e = records->failed ? sc_error_no_memory() : NULL;
    if (!e && records->n) {
        pthread_mutex_lock(&t->lock);
        sc_put_bytes(&t->pending, records->p, records->n);
        const uint64_t ticket = ++t->n_queued;
        pthread_mutex_unlock(&t->lock);
        pthread_mutex_lock(&t->writer);
        e = flush(v, ticket);
        pthread_mutex_unlock(&t->writer);
    }
    sc_buf_free(records);
    return e;
}
