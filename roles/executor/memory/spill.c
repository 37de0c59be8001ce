#include "spill.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <sys/stat.h>
#include <unistd.h>

#include "memory.h"
#include "metrics/account/wait.h"

void sc_spill_init(struct sc_spill *s, const char *const *dirs, atomic_uint *next_dir) {
    *s = (struct sc_spill){.dirs = dirs, .next_dir = next_dir};
    pthread_mutex_init(&s->lock, NULL);
    while (dirs && dirs[s->n] && s->n < SC_SPILL_FILES) s->n++;
    s->lanes = s->n ? SC_MIN(SC_SPILL_FILES / s->n, SC_SPILL_LANES) : 0;
    for (uint32_t i = 0; i < s->n * s->lanes; i++) s->files[i].fd = -1;
}

void sc_spill_free(struct sc_spill *s) {
    for (uint32_t i = 0; i < s->n * s->lanes; i++) {
        if (s->files[i].fd >= 0) close(s->files[i].fd);
        free(s->files[i].free_slots);
    }
    s->n = 0;
    pthread_mutex_destroy(&s->lock);
}

static void begin_turn(struct sc_spill *s, uint32_t file) {
    s->turn = file % s->n;
    s->turn_left = SC_SPILL_TURN_BYTES;
    s->has_begun = true;
}

uint32_t sc_spill_turn(struct sc_spill *s, size_t bytes) {
    const uint32_t lane = s->n ? (uint32_t)sched_getcpu() % s->lanes : 0;
    if (s->n < 2) return lane;
    pthread_mutex_lock(&s->lock);
    if (!s->turn_left) begin_turn(s, s->has_begun ? s->turn + 1 : atomic_fetch_add(s->next_dir, 1));
    s->turn_left -= SC_MIN(bytes, s->turn_left);
    const uint32_t file = lane * s->n + s->turn;
    pthread_mutex_unlock(&s->lock);
    return file;
}

void sc_spill_pass_over(struct sc_spill *s, uint32_t i) {
    pthread_mutex_lock(&s->lock);
    if (s->turn == i % s->n) begin_turn(s, i + 1);
    pthread_mutex_unlock(&s->lock);
}

static struct sc_error *io_error(const char *action, const char *dir, int err) {
    if (err == ENOSPC || err == EDQUOT || err == EFBIG)
        return SC_ERR(DISK_FULL, {"path", dir}, {"what", "the query cannot spill to disk"});
    return SC_ERR(IO, {"action", action}, {"path", dir}, {"reason", strerror(err)});
}

static struct sc_error *file_open(struct sc_spill *s, uint32_t i) {
    const char *dir = s->dirs[i % s->n];
    int fd = open(dir, O_TMPFILE | O_RDWR | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0 && (errno == EOPNOTSUPP || errno == EISDIR || errno == EINVAL)) { /* file systems without O_TMPFILE */
        char path[4096];
        if (snprintf(path, sizeof path, "%s/sparkc-spill-XXXXXX", dir) >= (int)sizeof path)
            return io_error("write spilled data in", dir, ENAMETOOLONG);
        fd = mkostemp(path, O_CLOEXEC);
        if (fd >= 0) unlink(path);
    }
    if (fd < 0) return io_error("write spilled data in", dir, errno);
    int none = -1;
    if (!atomic_compare_exchange_strong(&s->files[i].fd, &none, fd)) close(fd); /* another thread was faster */
    return NULL;
}

struct sc_error *sc_spill_take(struct sc_spill *s, uint32_t i, size_t bytes, uint64_t *ret_off) {
    struct sc_spill_file *f = &s->files[i];
    if (f->fd < 0) SC_TRY(file_open(s, i));
    pthread_mutex_lock(&s->lock);
    if (bytes == SC_PAGE_BYTES && f->n_free) {
        *ret_off = f->free_slots[--f->n_free];
    } else {
        *ret_off = f->end;
        f->end += bytes;
    }
    pthread_mutex_unlock(&s->lock);
    return NULL;
}

void sc_spill_give(struct sc_spill *s, uint32_t i, uint64_t off, size_t bytes) {
    struct sc_spill_file *f = &s->files[i];
    pthread_mutex_lock(&s->lock);
    if (bytes == SC_PAGE_BYTES && f->n_free == f->cap_free) {
        size_t cap = f->cap_free ? f->cap_free * 2 : 64;
        uint64_t *p = realloc(f->free_slots, cap * sizeof *p);
        if (p) {
            f->free_slots = p;
            f->cap_free = cap;
        }
    }
    const bool is_reused = bytes == SC_PAGE_BYTES && f->n_free < f->cap_free;
    if (is_reused) f->free_slots[f->n_free++] = off;
    pthread_mutex_unlock(&s->lock);
    if (!is_reused) /* give the blocks back; where that is not to be had they go with the file */
        (void)!fallocate(f->fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, (off_t)off, (off_t)bytes);
}

struct sc_error *sc_spill_write(struct sc_spill *s, uint32_t i, uint64_t off, const void *p, size_t n) {
    for (const char *from = p; n;) {
        ssize_t r = SC_WAIT(DISK, pwrite(s->files[i].fd, from, n, (off_t)off));
        if (r < 0 && errno == EINTR) continue;
        if (r <= 0) return io_error("write spilled data in", s->dirs[i % s->n], r ? errno : ENOSPC);
        from += r;
        off += (uint64_t)r;
        n -= (size_t)r;
    }
    return NULL;
}

struct sc_error *sc_spill_read(struct sc_spill *s, uint32_t i, uint64_t off, void *p, size_t n) {
    for (char *to = p; n;) {
        ssize_t r = SC_WAIT(DISK, pread(s->files[i].fd, to, n, (off_t)off));
        if (r < 0 && errno == EINTR) continue;
        if (r <= 0) return io_error("read spilled data in", s->dirs[i % s->n], r ? errno : EIO);
        to += r;
        off += (uint64_t)r;
        n -= (size_t)r;
    }
    return NULL;
}

struct sc_error *sc_spill_tag_error(const struct sc_spill *s, uint32_t i) {
    return SC_ERR(IO, {"action", "read spilled data in"}, {"path", s->dirs[i % s->n]},
                  {"reason", "it is corrupt or was modified: its authentication tag is wrong"});
}
