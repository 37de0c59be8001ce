/* A transposition in bands: as many adjacent partitions as fit the buffer are read from each input in turn, and written
 * partition by partition. Only one input is open at a time. */
#include "merge.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "files.h"
#include "frames.h"

#define WRITE_BYTES ((size_t)256 << 10)
#define BUFFER_BYTES_MIN ((uint64_t)256 << 10)
/* So little is in the page cache or read ahead, and new memory costs more than further reads. */
#define CACHED_BYTES ((uint64_t)512 << 20)
#define CACHED_BUFFER_BYTES ((uint64_t)4 << 20)

struct input {
    const char *path;
    struct sc_reader lengths; /* varints, of the partitions that are yet to be written */
    uint64_t offset;          /* of what is yet to be read */
    const unsigned char *at;  /* the next of its partitions in the buffer */
};

struct merger {
    const struct sc_merge_spec *spec;
    struct input *inputs;
    uint64_t *sizes; /* by partition: of all inputs; once it is written, of its frames */
    uint64_t total;
    unsigned char *buffer;
    uint64_t capacity;
    const char *path;
    int fd;
    struct sc_buf pending;
};

static struct sc_error *file_error(const char *action, const char *path, const char *reason) {
    return SC_ERR(IO, {"action", action}, {"path", path}, {"reason", reason});
}

/* All indexes as they are stored could take hundreds of megabytes. */
static struct sc_error *load_index(struct sc_arena *a, struct merger *m, uint32_t i, uint64_t *lengths) {
    const struct sc_merge_spec *spec = m->spec;
    SC_TRY(sc_shuffle_read_index(a, spec->roots, spec->n_roots, &spec->inputs[i], lengths, spec->n_partitions,
                                 &m->inputs[i].path));
    for (uint32_t p = 0; p < spec->n_partitions; p++) {
        sc_put_varint(&m->pending, lengths[p]);
        m->sizes[p] += lengths[p];
        m->total += lengths[p];
    }
    const struct sc_str kept = sc_arena_str(a, (struct sc_str){(const char *)m->pending.p, m->pending.n});
    m->inputs[i].lengths = sc_reader(kept.p, kept.n);
    m->pending.n = 0;
    return kept.p && !m->pending.failed ? NULL : sc_error_no_memory();
}

static struct sc_error *prepare(struct sc_arena *a, struct merger *m) {
    const struct sc_merge_spec *spec = m->spec;
    uint64_t *lengths = SC_NEW_N(a, uint64_t, spec->n_partitions);
    m->sizes = SC_NEW_N(a, uint64_t, spec->n_partitions);
    m->inputs = SC_NEW_N(a, struct input, spec->n_inputs);
    if (!lengths || !m->sizes || !m->inputs)
        return sc_error_no_memory();
    for (uint32_t i = 0; i < spec->n_inputs; i++)
        SC_TRY(load_index(a, m, i, lengths));
    m->capacity =
        SC_MIN(spec->buffer_bytes, m->total < CACHED_BYTES ? SC_MIN(m->total, CACHED_BUFFER_BYTES) : m->total);
    while (!(m->buffer = sc_arena_alloc(a, (size_t)m->capacity + 1)) && m->capacity > BUFFER_BYTES_MIN)
        m->capacity /= 2;
    SC_TRY_ALLOC(m->buffer);
    return NULL;
}

static struct sc_error *create_output(struct sc_arena *a, struct merger *m) {
    struct statvfs disk;
    SC_TRY(sc_shuffle_create(a, m->spec->roots, m->spec->n_roots, &m->spec->output, &m->path));
    m->fd = open(m->path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0660);
    if (m->fd < 0)
        return file_error("create", m->path, strerror(errno));
    if (fstatvfs(m->fd, &disk) == 0 && disk.f_blocks && m->total > (uint64_t)disk.f_bavail * disk.f_frsize / 2)
        return SC_ERR(DISK_FULL, {"path", m->path}, {"what", "too little space is free to merge map outputs"});
    return NULL;
}

static struct sc_error *flush(struct merger *m) {
    const size_t n = m->pending.n;
    m->pending.n = 0;
    return m->pending.failed ? sc_error_no_memory() : sc_file_append(m->fd, m->path, m->pending.p, n);
}

/* Reads the input's next bytes to `to`, or copies them to the output if that is NULL. */
static struct sc_error *consume(struct merger *m, struct input *in, uint64_t bytes, unsigned char *to) {
    SC_TRY(sc_cancel_check(m->spec->cancel));
    const int fd = open(in->path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return file_error("open", in->path, strerror(errno));
    const char *bad = to ? sc_file_read(fd, to, (size_t)bytes, in->offset) : NULL;
    struct sc_error *e = to ? NULL : sc_file_copy(fd, in->offset, bytes, m->fd, m->path);
    close(fd);
    in->offset += bytes;
    return bad ? file_error("read", in->path, bad) : e;
}

static struct sc_error *read_band(struct merger *m, uint32_t n_partitions) {
    unsigned char *to = m->buffer;
    for (struct input *in = m->inputs; in < m->inputs + m->spec->n_inputs; in++) {
        struct sc_reader lengths = in->lengths;
        uint64_t bytes = 0;
        for (uint32_t p = 0; p < n_partitions; p++)
            bytes += sc_get_varint(&lengths);
        in->at = to;
        SC_TRY(bytes ? consume(m, in, bytes, to) : NULL);
        to += bytes;
    }
    return NULL;
}

static struct sc_error *write_blocks(struct merger *m, struct input *in, uint64_t bytes, bool is_buffered) {
    if (is_buffered && bytes < WRITE_BYTES) {
        sc_put_bytes(&m->pending, in->at, (size_t)bytes);
        return m->pending.n < WRITE_BYTES ? NULL : flush(m);
    }
    SC_TRY(flush(m));
    return is_buffered ? sc_file_append(m->fd, m->path, in->at, (size_t)bytes) : consume(m, in, bytes, NULL);
}

static struct sc_error *write_partition(struct merger *m, uint32_t partition, bool is_buffered) {
    for (uint32_t i = 0; i < m->spec->n_inputs; i++) {
        struct input *in = &m->inputs[i];
        const uint64_t bytes = sc_get_varint(&in->lengths);
        const size_t before = m->pending.n;
        if (!bytes)
            continue;
        sc_frame_put_header(&m->pending, m->spec->inputs[i].map, m->spec->inputs[i].attempt, bytes);
        m->sizes[partition] += m->pending.n - before;
        SC_TRY(write_blocks(m, in, bytes, is_buffered));
        if (is_buffered)
            in->at += bytes;
    }
    return NULL;
}

static struct sc_error *write_bands(struct merger *m) {
    for (uint32_t from = 0; from < m->spec->n_partitions;) {
        uint32_t to = from;
        for (uint64_t bytes = 0; to < m->spec->n_partitions && m->sizes[to] <= m->capacity - bytes; to++)
            bytes += m->sizes[to];
        SC_TRY(to == from ? write_partition(m, from++, false) : read_band(m, to - from));
        for (; from < to; from++)
            SC_TRY(write_partition(m, from, true));
    }
    return flush(m);
}

struct sc_error *sc_shuffle_merge(struct sc_arena *a, const struct sc_merge_spec *spec) {
    struct merger m = {.spec = spec, .fd = -1};
    struct sc_error *e = prepare(a, &m);
    if (!e)
        e = create_output(a, &m);
    if (!e)
        e = write_bands(&m);
    if (m.fd >= 0 && close(m.fd) != 0 && !e)
        e = file_error("write", m.path, strerror(errno));
    if (!e)
        e = sc_shuffle_commit(m.path, m.sizes, spec->n_partitions);
    if (e && m.fd >= 0)
        unlink(m.path);
    sc_buf_free(&m.pending);
    return e;
}
