#include "shuffle_files.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>
#include <xxhash.h>

#include "base/buf.h"
#include "base/compat/old_glibc.h"
#include "files.h"
#include "frames.h"
#include "metrics/account/wait.h"

enum { ENTRY = 16, HEADER_NUMBER = -1 };
#define MAGIC 0x31584353u /* "SCX1" */
#define U48_MAX (((uint64_t)1 << 48) - 1)

/* ---- names ---------------------------------------------------------------------------------------------------------- */

static bool name_ok(struct sc_str s) {
    if (!s.n || s.n > 63 || s.p[0] == '.') return false;
    for (size_t i = 0; i < s.n; i++) {
        char c = sc_lower(s.p[i]);
        if (!((c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-' || c == '_' || c == '.')) return false;
    }
    return true;
}

bool sc_app_id_ok(const char *app) { return name_ok(sc_str_c(app)); }

/* Decimal up to `end` (0: the text's end), which is taken too. */
static bool take_number(struct sc_str *s, char end, uint32_t *ret) {
    uint64_t v = 0;
    size_t i = 0;
    for (; i < s->n && s->p[i] >= '0' && s->p[i] <= '9' && i < 10; i++) v = v * 10 + (uint64_t)(s->p[i] - '0');
    if (!i || v > UINT32_MAX || (i > 1 && s->p[0] == '0') || (end ? i == s->n || s->p[i] != end : i != s->n)) return false;
    *ret = (uint32_t)v;
    *s = sc_str_sub(*s, i + (end != 0), s->n);
    return true;
}

static bool take_partitions(struct sc_str s, struct sc_shuffle_id *id) {
    uint32_t last;
    if (take_number(&s, 0, &id->partition)) return true;
    if (take_number(&s, ':', &id->partition))
        return sc_shuffle_is_merged(id->attempt) && take_number(&s, '-', &id->map_from) && take_number(&s, 0, &id->map_to) && id->map_from < id->map_to;
    if (!take_number(&s, '-', &id->partition) || !take_number(&s, 0, &last) || last <= id->partition) return false;
    id->more = last - id->partition;
    return true;
}

bool sc_shuffle_id_parse(struct sc_str text, struct sc_shuffle_id *ret) {
    const char *slash = text.n ? memchr(text.p, '/', text.n) : NULL;
    struct sc_str app = {text.p, slash ? (size_t)(slash - text.p) : 0}, rest = sc_str_sub(text, app.n + 1, text.n);
    struct sc_shuffle_id id = {0};
    if (!name_ok(app) || !take_number(&rest, '-', &id.stage) || !take_number(&rest, '/', &id.stage_attempt) ||
        !take_number(&rest, '-', &id.map) || !take_number(&rest, '/', &id.attempt) || !take_partitions(rest, &id))
        return false;
    memcpy(id.app, app.p, app.n);
    *ret = id;
    return true;
}

int sc_shuffle_id_print(char *buf, size_t cap, const struct sc_shuffle_id *id) {
    return snprintf(buf, cap, "%s/%" PRIu32 "-%" PRIu32 "/%" PRIu32 "-%" PRIu32 "/%" PRIu32 "%s", id->app, id->stage, id->stage_attempt, id->map,
                    id->attempt, id->partition, id->more ? SC_F("-%" PRIu32, id->partition + id->more)
                                                : id->map_to ? SC_F(":%" PRIu32 "-%" PRIu32, id->map_from, id->map_to) : "");
}

static char *data_path(struct sc_arena *a, const char *const *roots, size_t n_roots, const struct sc_shuffle_id *id) {
    return sc_arena_printf(a, "%s/%s/%" PRIu32 "-%" PRIu32 "/%" PRIu32 "-%" PRIu32 ".data", roots[id->map % n_roots], id->app, id->stage,
                           id->stage_attempt, id->map, id->attempt);
}

/* The index of a data file: the same name with another ending. */
static char *index_path(struct sc_arena *a, const char *data, const char *ending) {
    return sc_arena_printf(a, "%.*s%s", (int)(strlen(data) - strlen(".data")), data, ending);
}

/* ---- writing -------------------------------------------------------------------------------------------------------- */

static void put_entry(struct sc_buf *b, const unsigned char bytes[12], uint64_t number) {
    sc_put_bytes(b, bytes, 12);
    sc_put_u32(b, (uint32_t)XXH3_64bits_withSeed(bytes, 12, number & UINT32_MAX));
}

static void put_u48(unsigned char *to, uint64_t v) {
    for (int i = 0; i < 6; i++) to[i] = (unsigned char)(v >> (8 * i));
}
static uint64_t get_u48(const unsigned char *p) {
    uint64_t v = 0;
    for (int i = 0; i < 6; i++) v |= (uint64_t)p[i] << (8 * i);
    return v;
}

struct sc_error *sc_shuffle_create(struct sc_arena *a, const char *const *roots, size_t n_roots, const struct sc_shuffle_id *id,
                                   const char **ret_path) {
    char *path = data_path(a, roots, n_roots, id);
    SC_TRY_ALLOC(path);
    size_t root = strlen(roots[id->map % n_roots]);
    for (char *slash = strchr(path + root + 1, '/'); slash; slash = strchr(slash + 1, '/')) {
        *slash = 0;
        if (mkdir(path, 0770) != 0 && errno != EEXIST)
            return SC_ERR(IO, {"action", "create the directory"}, {"path", path}, {"reason", strerror(errno)});
        *slash = '/';
    }
    *ret_path = path;
    return NULL;
}

static struct sc_error *write_file(const char *path, const struct sc_buf *b) {
    int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0660);
    ssize_t done = 0;
    int failed = fd < 0 ? errno : 0;
    for (size_t at = 0; !failed && at < b->n; at += (size_t)done) {
        done = SC_WAIT(DISK, write(fd, b->p + at, b->n - at));
        if (done < 0 && errno != EINTR) failed = errno;
        if (done < 0) done = 0;
    }
    if (fd >= 0 && close(fd) != 0 && !failed) failed = errno;
    if (!failed) return NULL;
    if (failed == ENOSPC || failed == EDQUOT) return SC_ERR(DISK_FULL, {"path", path}, {"what", "the map output index cannot be written"});
    return SC_ERR(IO, {"action", "write"}, {"path", path}, {"reason", strerror(failed)});
}

struct sc_error *sc_shuffle_commit(const char *data, const uint64_t *sizes, uint32_t n) {
    if (n > SC_SHUFFLE_PARTITIONS_MAX)
        return SC_ERR(INVALID_ARGUMENT, {"what", "Too many shuffle partitions"}, {"reason", SC_F("%" PRIu32 " exceeds the limit of %" PRIu32, n, SC_SHUFFLE_PARTITIONS_MAX)});
    struct sc_arena arena = {0};
    struct sc_buf b = {0};
    unsigned char x[12] = {0};
    uint64_t offset = 0;
    const char *temporary = index_path(&arena, data, ".index.tmp"), *final = index_path(&arena, data, ".index");
    struct sc_error *e = temporary && final ? NULL : sc_error_no_memory();
    for (int i = 0; i < 4; i++) x[i] = (unsigned char)(MAGIC >> (8 * i)), x[4 + i] = (unsigned char)(n >> (8 * i));
    put_entry(&b, x, (uint64_t)HEADER_NUMBER);
    for (uint32_t i = 0; !e && i < n; offset += sizes[i++]) {
        if (offset > U48_MAX || sizes[i] > U48_MAX) e = SC_ERR(INVALID_ARGUMENT, {"what", data}, {"reason", "the map output is larger than 256 TiB"});
        put_u48(x, offset);
        put_u48(x + 6, sizes[i]);
        put_entry(&b, x, i);
    }
    if (!e && b.failed) e = sc_error_no_memory();
    if (!e) e = write_file(temporary, &b);
    if (!e && rename(temporary, final) != 0) e = SC_ERR(IO, {"action", "rename"}, {"path", temporary}, {"reason", strerror(errno)});
    if (e && temporary) unlink(temporary);
    sc_buf_free(&b);
    sc_arena_free(&arena);
    return e;
}

/* ---- reading -------------------------------------------------------------------------------------------------------- */

static const char *check_entry(const unsigned char entry[ENTRY], uint64_t number) {
    struct sc_reader r = sc_reader(entry + 12, 4);
    return sc_get_u32(&r) == (uint32_t)XXH3_64bits_withSeed(entry, 12, number & UINT32_MAX) ? NULL : "its index file is corrupt";
}

/* Reads the entry at its place and checks it. */
static const char *read_entry(int fd, off_t at, uint64_t number, unsigned char ret[ENTRY]) {
    ssize_t n;
    do n = SC_WAIT(DISK, pread(fd, ret, ENTRY, at));
    while (n < 0 && errno == EINTR);
    if (n < 0) return strerrordesc_np(errno);
    if (n < ENTRY) return "its index file is truncated";
    return check_entry(ret, number);
}

static const char *find_range(int fd, uint32_t partition, uint32_t last, uint64_t *ret_offset, uint64_t *ret_length) {
    unsigned char x[ENTRY];
    const char *bad = read_entry(fd, 0, (uint64_t)HEADER_NUMBER, x);
    if (bad) return bad;
    struct sc_reader r = sc_reader(x, 8);
    if (sc_get_u32(&r) != MAGIC) return "its index file has a different format version";
    if (last < partition || last >= sc_get_u32(&r)) return "the partition is out of range for the map output";
    if ((bad = read_entry(fd, ENTRY * ((off_t)partition + 1), partition, x))) return bad;
    *ret_offset = get_u48(x);
    if (last > partition && (bad = read_entry(fd, ENTRY * ((off_t)last + 1), last, x))) return bad;
    if (get_u48(x) < *ret_offset) return "its index file is corrupt";
    *ret_length = get_u48(x) - *ret_offset + get_u48(x + 6);
    return NULL;
}

const char *sc_shuffle_find(const char *const *roots, size_t n_roots, const struct sc_shuffle_id *id, int *ret_fd, uint64_t *ret_offset,
                            uint64_t *ret_length) {
    struct sc_arena arena = {0};
    const char *data = data_path(&arena, roots, n_roots, id), *index = data ? index_path(&arena, data, ".index") : NULL, *bad = NULL;
    int fd = index ? open(index, O_RDONLY | O_CLOEXEC) : -1, data_fd = -1;
    struct stat st;
    if (!index)
        bad = "out of memory";
    else if (fd < 0)
        bad = errno == ENOENT ? "the map output does not exist" : strerrordesc_np(errno);
    else if (!(bad = find_range(fd, id->partition, id->partition + id->more, ret_offset, ret_length)) &&
             ((data_fd = open(data, O_RDONLY | O_CLOEXEC)) < 0 || fstat(data_fd, &st) != 0))
        bad = strerrordesc_np(errno);
    if (!bad && !sc_range_ok(*ret_offset, *ret_length, (uint64_t)st.st_size)) bad = "its data file is truncated";
    if (!bad && id->map_to) bad = sc_frames_narrow(data_fd, id->map_from, id->map_to, ret_offset, ret_length);
    if (fd >= 0) close(fd);
    if (bad && data_fd >= 0) close(data_fd);
    sc_arena_free(&arena);
    *ret_fd = data_fd;
    return bad;
}

static struct sc_error *unreadable(const char *const *roots, size_t n_roots, const struct sc_shuffle_id *id, const char *bad) {
    char name[SC_SHUFFLE_ID_CHARS];
    sc_shuffle_id_print(name, sizeof name, id);
    return SC_ERR(FETCH_FAILED, {"block", name}, {"peer", "this worker"}, {"reason", SC_F("%s (in %s)", bad, roots[id->map % n_roots])});
}

struct sc_error *sc_shuffle_open(const char *const *roots, size_t n_roots, const struct sc_shuffle_id *id, int *ret_fd, uint64_t *ret_offset,
                                 uint64_t *ret_length) {
    const char *bad = sc_shuffle_find(roots, n_roots, id, ret_fd, ret_offset, ret_length);
    return bad ? unreadable(roots, n_roots, id, bad) : NULL;
}

static const char *read_sizes(int fd, uint64_t *sizes, uint32_t n) {
    unsigned char entries[2048][ENTRY];
    uint64_t offset, length;
    const char *bad = find_range(fd, 0, n - 1, &offset, &length);
    for (uint32_t i = 0; !bad && i < n; offset += sizes[i++]) {
        const unsigned char *x = entries[i % SC_COUNTOF(entries)];
        if (x == entries[0]) bad = sc_file_read(fd, entries, SC_MIN((size_t)(n - i) * ENTRY, sizeof entries), ENTRY * ((uint64_t)i + 1));
        if (!bad) bad = check_entry(x, i);
        if (!bad && get_u48(x) != offset) bad = "its index file is corrupt";
        sizes[i] = bad ? 0 : get_u48(x + 6);
    }
    return bad;
}

struct sc_error *sc_shuffle_read_index(struct sc_arena *a, const char *const *roots, size_t n_roots, const struct sc_shuffle_id *id,
                                       uint64_t *sizes, uint32_t n_partitions, const char **ret_path) {
    SC_TRY_ALLOC(*ret_path = data_path(a, roots, n_roots, id));
    const char *index = index_path(a, *ret_path, ".index");
    SC_TRY_ALLOC(index);
    const int fd = open(index, O_RDONLY | O_CLOEXEC);
    const char *bad = fd < 0 ? strerrordesc_np(errno) : read_sizes(fd, sizes, n_partitions);
    if (fd >= 0) close(fd);
    return bad ? unreadable(roots, n_roots, id, bad) : NULL;
}

void sc_shuffle_remove_output(const char *const *roots, size_t n_roots, const struct sc_shuffle_id *id) {
    struct sc_arena arena = {0};
    const char *data = data_path(&arena, roots, n_roots, id), *index = data ? index_path(&arena, data, ".index") : NULL;
    if (index) {
        unlink(index);
        unlink(data);
    }
    sc_arena_free(&arena);
}
