/* Local files. Reads are pread, so a file may be shared between threads; writes go to a hidden temporary file beside the
 * target, which commit makes durable and renames. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <limits.h>
#include <linux/magic.h>
#include <sys/file.h>
#include <sys/random.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "base/vec.h"
#include "metrics/account/wait.h"
#include "path.h"
#include "storage.h"

#define READ_ON ((size_t)1 << 20) /* bytes */

struct sc_file {
    int fd;
    uint64_t size;
    char path[]; /* as the caller wrote it, for messages */
};

#define WRITEBACK_BYTES ((off_t)4 << 20)

struct sc_sink {
    int fd;
    int dir; /* folder of both files: a rename of it in between harms nothing */
    char *name, *temp;
    off_t written, started; /* bytes; of those, on their way to the disk */
    char path[];
};

static struct sc_error *io_error(const char *action, const char *path, int e) {
    if (e == ENOENT || e == ENOTDIR) return SC_ERR(PATH_NOT_FOUND, {"path", path});
    if (e == ENOSPC || e == EDQUOT) return SC_ERR(DISK_FULL, {"path", path}, {"what", strerror(e)});
    if (e == ENOMEM) return sc_error_no_memory();
    return SC_ERR(IO, {"action", action}, {"path", path}, {"reason", strerror(e)});
}

/* The file system's name of a path or file: URI, NUL-terminated in buf. Hadoop's paths are not percent-decoded. */
static struct sc_error *local_name(struct sc_str path, char buf[PATH_MAX]) {
    struct sc_str p = path;
    size_t colon = 0;
    while (colon < p.n && p.p[colon] != ':' && p.p[colon] != '/') colon++;
    if (colon && colon + 1 < p.n && p.p[colon] == ':' && p.p[colon + 1] == '/') {
        if (!sc_str_ieqc(sc_str_sub(p, 0, colon), "file"))
            return SC_ERR(UNSUPPORTED_FEATURE, {"feature", SC_F("the file system scheme " SC_STR_FMT, (int)colon, p.p)});
        p = sc_str_sub(p, colon + 1, p.n);
        if (sc_str_starts(p, SC_STR("///"))) p = sc_str_sub(p, 2, p.n);
        else if (sc_str_starts(p, SC_STR("//")))
            return SC_ERR(INVALID_ARGUMENT, {"what", SC_F(SC_STR_FMT, SC_STR_ARG(path))}, {"reason", "a file URI cannot specify a host; use file:///path"});
    }
    if (!p.n || memchr(p.p, 0, p.n))
        return SC_ERR(INVALID_ARGUMENT, {"what", "Invalid path"}, {"reason", p.n ? "it contains a NUL byte" : "it is empty"});
    if (p.n >= PATH_MAX) return io_error("open", SC_F(SC_STR_FMT, SC_STR_ARG(path)), ENAMETOOLONG);
    memcpy(buf, p.p, p.n);
    buf[p.n] = 0;
    return NULL;
}

static struct sc_file_info info_of(struct sc_str path, const struct stat *st) {
    return (struct sc_file_info){.path = path, .size = S_ISDIR(st->st_mode) ? 0 : (uint64_t)st->st_size, .is_dir = S_ISDIR(st->st_mode),
                                 .mtime_us = st->st_mtim.tv_sec * INT64_C(1000000) + st->st_mtim.tv_nsec / 1000};
}

/* After stat has failed on an entry of a directory. To skip it for any other error would drop a file's rows silently. */
static bool has_vanished(int e) { return e == ENOENT || e == ENOTDIR || e == ELOOP || e == ESTALE; }

static struct sc_error *entry_error(struct sc_str directory, const char *name, int e) {
    return io_error("read", SC_F(SC_STR_FMT "/%s", SC_STR_ARG(directory), name), e);
}

/* The entries of an open folder; those that vanish meanwhile and dangling links are left out. */
static struct sc_error *list_dir(struct sc_arena *arena, DIR *d, struct sc_str path, const char *first, size_t n_prefix,
                                 struct sc_file_info **ret, size_t *ret_n) {
    struct sc_file_info *v = NULL;
    size_t n = 0, cap = 0;
    const char *slash = path.n && path.p[path.n - 1] == '/' ? "" : "/";
    for (;;) {
        errno = 0;
        struct dirent *e = readdir(d);
        if (!e && errno) return io_error("list", SC_F(SC_STR_FMT, SC_STR_ARG(path)), errno);
        if (!e) break;
        struct stat st;
        if (strcmp(e->d_name, ".") == 0 || strcmp(e->d_name, "..") == 0 || strcmp(e->d_name, first) < 0) continue;
        if (strncmp(e->d_name, first, n_prefix) != 0) continue;
        if (fstatat(dirfd(d), e->d_name, &st, 0) != 0) {
            if (has_vanished(errno) || (errno == EACCES && (e->d_name[0] == '.' || e->d_name[0] == '_'))) continue;
            return entry_error(path, e->d_name, errno);
        }
        if (n == cap) {
            struct sc_file_info *more = SC_NEW_N(arena, struct sc_file_info, cap ? cap * 2 : 16);
            SC_TRY_ALLOC(more);
            if (n) memcpy(more, v, n * sizeof *v);
            v = more;
            cap = cap ? cap * 2 : 16;
        }
        char *name = sc_arena_printf(arena, SC_STR_FMT "%s%s", SC_STR_ARG(path), slash, e->d_name);
        SC_TRY_ALLOC(name);
        v[n++] = info_of(sc_str_c(name), &st);
    }
    if (n) qsort(v, n, sizeof *v, sc_str_order);
    *ret = v;
    *ret_n = n;
    return NULL;
}

static struct sc_error *local_list_from(void *self, struct sc_arena *arena, struct sc_str path, const char *first, size_t n_prefix,
                                        struct sc_file_info **ret, size_t *ret_n) {
    (void)self;
    char name[PATH_MAX];
    struct stat st;
    SC_TRY(local_name(path, name));
    if (stat(name, &st) != 0) return io_error("read", SC_F(SC_STR_FMT, SC_STR_ARG(path)), errno);
    if (S_ISDIR(st.st_mode)) {
        DIR *d = opendir(name);
        if (!d) return io_error("list", SC_F(SC_STR_FMT, SC_STR_ARG(path)), errno);
        struct sc_error *e = list_dir(arena, d, path, first, n_prefix, ret, ret_n);
        closedir(d);
        return e;
    }
    *ret = SC_NEW(arena, struct sc_file_info);
    SC_TRY_ALLOC(*ret);
    struct sc_str copy = sc_arena_str(arena, path);
    SC_TRY_ALLOC(copy.p);
    **ret = info_of(copy, &st);
    *ret_n = 1;
    return NULL;
}

static struct sc_error *local_list(void *self, struct sc_arena *arena, struct sc_str path, struct sc_file_info **ret, size_t *ret_n) {
    return local_list_from(self, arena, path, "", 0, ret, ret_n);
}

/* Opening makes NFS ask its server. Programs can set the time of modification, but not that of change. */
static int64_t local_directory_time(void *self, struct sc_str path) {
    (void)self;
    char name[PATH_MAX];
    struct stat st;
    struct sc_error *e = local_name(path, name);
    const int fd = e ? -1 : open(name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    sc_error_free(e);
    if (fd < 0) return 0;
    const bool is_known = fstat(fd, &st) == 0 && st.st_ctim.tv_nsec; /* whole seconds are too coarse */
    close(fd);
    return is_known ? st.st_ctim.tv_sec * INT64_C(1000000) + st.st_ctim.tv_nsec / 1000 : 0;
}

/* How many subdirectories an open directory has besides `known`, by its link count; negative if the file system does not tell.
 * Btrfs, merged overlays and ext4 beyond 65,000 report one link; network file systems may report anything. */
static int64_t count_dirs(int fd, const char *known) {
    struct statfs fs;
    struct stat st;
    if (fstatfs(fd, &fs) != 0)
        return -1;
    if (fs.f_type != EXT4_SUPER_MAGIC && fs.f_type != XFS_SUPER_MAGIC && fs.f_type != TMPFS_MAGIC && fs.f_type != OVERLAYFS_SUPER_MAGIC)
        return -1;
    if (fstat(fd, &st) != 0)
        return -1;
    int64_t n = (int64_t)st.st_nlink - 2;
    return n - (*known && fstatat(fd, known, &st, AT_SYMLINK_NOFOLLOW) == 0 && S_ISDIR(st.st_mode));
}

/* As readdir, which would fetch hundreds of entries where the first few are enough. */
struct entries {
    int fd;
    size_t at, n;
    _Alignas(struct dirent64) char buf[1024];
};

static const struct dirent64 *next_entry(struct entries *d) {
    if (d->at == d->n) {
        ssize_t got = getdents64(d->fd, d->buf, sizeof d->buf);
        if (got <= 0)
            return NULL;
        d->at = 0;
        d->n = (size_t)got;
    }
    const struct dirent64 *e = (const void *)(d->buf + d->at);
    d->at += e->d_reclen;
    return e;
}

static struct sc_error *read_dirs(struct sc_arena *arena, int fd, struct sc_str path, const char *known, struct sc_file_info **ret,
                                  size_t *ret_n) {
    SC_VEC(struct sc_file_info) dirs = {0};
    struct entries entries = {.fd = fd};
    int64_t missing = count_dirs(fd, known);
    for (bool has_file = false; missing || !has_file;) {
        errno = 0;
        const struct dirent64 *e = next_entry(&entries);
        if (!e && errno && errno != ENOENT) /* it was removed meanwhile */
            return io_error("list", SC_F(SC_STR_FMT, SC_STR_ARG(path)), errno);
        if (!e)
            break;
        has_file |= e->d_type == DT_REG && e->d_name[0] != '.' && e->d_name[0] != '_';
        if (e->d_type == DT_REG || !strcmp(e->d_name, ".") || !strcmp(e->d_name, "..") || !strcmp(e->d_name, known))
            continue;
        struct stat st;
        const bool is_found = fstatat(fd, e->d_name, &st, 0) == 0;
        if (!is_found && !has_vanished(errno) && errno != EACCES)
            return entry_error(path, e->d_name, errno);
        if (!is_found || !S_ISDIR(st.st_mode))
            continue;
        missing -= e->d_type == DT_DIR;
        struct sc_str name = sc_path_join(arena, path, sc_str_c(e->d_name));
        SC_TRY_ALLOC(name.p ? sc_vec_push(arena, &dirs, info_of(name, &st)) : NULL);
    }
    if (dirs.n)
        qsort(dirs.v, dirs.n, sizeof *dirs.v, sc_str_order);
    *ret = dirs.v;
    *ret_n = dirs.n;
    return NULL;
}

static struct sc_error *local_list_dirs(void *self, struct sc_arena *arena, struct sc_str path, struct sc_str known,
                                        struct sc_file_info **ret, size_t *ret_n) {
    (void)self;
    char name[PATH_MAX];
    SC_TRY(local_name(path, name));
    int fd = open(name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0)
        return io_error("list", SC_F(SC_STR_FMT, SC_STR_ARG(path)), errno);
    snprintf(name, sizeof name, SC_STR_FMT, SC_STR_ARG(known));
    struct sc_error *e = read_dirs(arena, fd, path, name, ret, ret_n);
    close(fd);
    return e;
}

static struct sc_error *local_open(void *self, struct sc_str path, const struct sc_cancel *cancel, struct sc_file **ret) {
    (void)self;
    char name[PATH_MAX];
    struct stat st;
    SC_TRY(sc_cancel_check(cancel));
    SC_TRY(local_name(path, name));
    struct sc_file *f = malloc(sizeof *f + path.n + 1);
    SC_TRY_ALLOC(f);
    memcpy(f->path, path.p, path.n);
    f->path[path.n] = 0;
    f->fd = open(name, O_RDONLY | O_CLOEXEC | O_NONBLOCK); /* not to hang on a pipe */
    int e = f->fd < 0 || fstat(f->fd, &st) != 0 ? errno : S_ISDIR(st.st_mode) ? EISDIR : S_ISREG(st.st_mode) ? 0 : EINVAL;
    if (e) {
        struct sc_error *err = e == EINVAL ? SC_ERR(IO, {"action", "open"}, {"path", f->path}, {"reason", "it is not a regular file"})
                                           : io_error("open", f->path, e);
        if (f->fd >= 0) close(f->fd);
        free(f);
        return err;
    }
    f->size = (uint64_t)st.st_size;
    *ret = f;
    return NULL;
}

/* What is in the page cache comes at once. For the rest the kernel is told to read on: pieces of several columns, read by turns, look
 * random to it, and it would fetch each alone. */
static ssize_t read_some(const struct sc_file *f, void *to, size_t n, off_t off) {
    struct iovec piece = {to, n};
    ssize_t got = preadv2(f->fd, &piece, 1, off, RWF_NOWAIT);
    if (got > 0) return got;
    sc_wait_begin(SC_WAIT_DISK);
    if (got < 0 && errno == EAGAIN) posix_fadvise(f->fd, off, (off_t)SC_MAX(n, READ_ON), POSIX_FADV_WILLNEED);
    return sc_wait_end(pread(f->fd, to, n, off));
}

static struct sc_error *local_read(void *self, struct sc_file *f, uint64_t off, void *buf, size_t n, const struct sc_cancel *cancel) {
    (void)self;
    SC_TRY(sc_cancel_check(cancel));
    for (char *to = buf; n;) {
        ssize_t got = off > INT64_MAX ? 0 : read_some(f, to, n, (off_t)off);
        if (got < 0 && errno == EINTR) continue;
        if (got < 0) return io_error(SC_F("read at byte %" PRIu64 " of", off), f->path, errno);
        if (got == 0)
            return SC_ERR(FILE_CORRUPT, {"path", f->path}, {"offset", SC_F("%" PRIu64, off)}, {"reason", SC_F("unexpected end of file, %zu more bytes were expected", n)});
        to += got;
        off += (uint64_t)got;
        n -= (size_t)got;
    }
    return NULL;
}

static uint64_t local_size(void *self, const struct sc_file *f) {
    (void)self;
    return f->size;
}

static void local_close(void *self, struct sc_file *f) {
    (void)self;
    if (!f) return;
    close(f->fd);
    free(f);
}

static void sink_free(struct sc_sink *s) {
    if (s->fd >= 0) close(s->fd);
    if (s->dir >= 0) close(s->dir);
    free(s->name);
    free(s->temp);
    free(s);
}

static bool is_set(const struct sc_file_modes *m) { return m && m->is_set; }

/* Opens a new file. Its mode is never wider than asked; restoring what the process's umask took may fail, since some file systems have no modes. */
static int open_new(const struct sc_file_modes *m, int dir, const char *name, int access, mode_t widest) {
    const int fd = openat(dir, name, access | O_CREAT | O_EXCL | O_CLOEXEC, sc_file_mode(m, widest));
    if (fd >= 0 && is_set(m)) (void)fchmod(fd, sc_file_mode(m, widest));
    return fd;
}

/* Opens a new hidden file beside the target under a name that nobody has. 0 or an errno. */
static int create_temp(const struct sc_file_modes *m, struct sc_sink *s, size_t name_len, mode_t mode) {
    for (int tries = 0; tries < 16; tries++) {
        uint64_t r;
        if (getrandom(&r, sizeof r, 0) != sizeof r) return errno ? errno : EIO;
        /* a name of nearly NAME_MAX bytes leaves no room for more: its end is left out */
        snprintf(s->temp, NAME_MAX + 1, ".%.*s.%016" PRIx64 ".tmp", (int)SC_MIN(name_len, NAME_MAX - 32u), s->name, r);
        s->fd = open_new(m, s->dir, s->temp, O_WRONLY, mode);
        if (s->fd >= 0) return 0;
        if (errno != EEXIST) return errno;
    }
    return EEXIST;
}

static struct sc_error *create(const struct sc_file_modes *m, struct sc_str path, mode_t mode, struct sc_sink **ret) {
    char name[PATH_MAX];
    SC_TRY(local_name(path, name));
    char *slash = strrchr(name, '/');
    const char *base = slash ? slash + 1 : name;
    struct sc_sink *s = malloc(sizeof *s + path.n + 1);
    SC_TRY_ALLOC(s);
    *s = (struct sc_sink){.fd = -1, .dir = -1, .name = strdup(base), .temp = malloc(NAME_MAX + 1)};
    memcpy(s->path, path.p, path.n);
    s->path[path.n] = 0;
    int e = !s->name || !s->temp ? ENOMEM : !*base ? EISDIR : 0;
    if (!e) {
        if (slash) *slash = 0;
        s->dir = open(!slash ? "." : *name ? name : "/", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
        e = s->dir < 0 ? errno : create_temp(m, s, strlen(s->name), mode);
    }
    if (e) {
        struct sc_error *err = io_error("create", s->path, e);
        sink_free(s);
        return err;
    }
    *ret = s;
    return NULL;
}

static struct sc_error *local_create(void *self, struct sc_str path, struct sc_sink **ret) {
    return create(self, path, 0666, ret);
}

struct sc_error *sc_storage_create_restricted(const struct sc_file_modes *modes, struct sc_str path, struct sc_sink **ret) {
    return create(modes, path, 0660, ret);
}

static struct sc_error *local_write(void *self, struct sc_sink *s, const void *buf, size_t n) {
    (void)self;
    for (const char *from = buf; n;) {
        ssize_t put = SC_WAIT(DISK, write(s->fd, from, SC_MIN(n, (size_t)WRITEBACK_BYTES)));
        if (put < 0 && errno == EINTR) continue;
        if (put < 0) return io_error("write", s->path, errno);
        from += put;
        n -= (size_t)put;
        s->written += put;
        if (s->written - s->started < WRITEBACK_BYTES) continue;
        /* The disk works meanwhile, and leaves little for the commit to wait for. That also reports any error. */
        (void)SC_WAIT(DISK, sync_file_range(s->fd, s->started, s->written - s->started, SYNC_FILE_RANGE_WRITE));
        s->started = s->written;
    }
    return NULL;
}

static void local_abort(void *self, struct sc_sink *s) {
    (void)self;
    if (!s) return;
    unlinkat(s->dir, s->temp, 0);
    sink_free(s);
}

static struct sc_error *local_commit(void *self, struct sc_sink *s, enum sc_durable how) {
    int e = how != SC_VOLATILE && SC_WAIT(DISK, fsync(s->fd)) != 0 ? errno : 0;
    if (close(s->fd) != 0 && !e) e = errno;
    s->fd = -1;
    if (!e && renameat(s->dir, s->temp, s->dir, s->name) != 0) e = errno;
    if (e) {
        struct sc_error *err = io_error("write", s->path, e);
        local_abort(self, s);
        return err;
    }
    struct sc_error *err = how == SC_DURABLE && SC_WAIT(DISK, fsync(s->dir)) != 0 ? io_error("sync the directory of", s->path, errno) : NULL;
    sink_free(s);
    return err;
}

/* 0 or an errno. Some file systems have only hard links, others only the flag. */
static int name_exclusively(const struct sc_sink *s) {
    struct stat own, named;
    if (fstat(s->fd, &own) != 0)
        return errno;
    int e = linkat(s->dir, s->temp, s->dir, s->name, 0) != 0 ? errno : 0;
    if (e == EPERM || e == EOPNOTSUPP || e == ENOSYS)
        e = renameat2(s->dir, s->temp, s->dir, s->name, RENAME_NOREPLACE) != 0 ? errno : 0;
    /* After a lost reply NFS repeats the request, which then fails. */
    return e && fstatat(s->dir, s->name, &named, 0) == 0 && named.st_ino == own.st_ino ? 0 : e;
}

static struct sc_error *commit_if_absent(const struct sc_sink *s, bool *ret_created) {
    if (SC_WAIT(DISK, fsync(s->fd)) != 0)
        return io_error("write", s->path, errno);
    int e = name_exclusively(s);
    *ret_created = !e;
    if (e == EINVAL || e == ENOSYS || e == EOPNOTSUPP)
        return SC_ERR(STORAGE_SETTING, {"action", "create"}, {"path", s->path},
                      {"reason", "its file system has neither hard links nor RENAME_NOREPLACE; use another, or the URI of a mounted store"});
    if (!e && SC_WAIT(DISK, fsync(s->dir)) != 0)
        e = errno;
    if (!e || e == EEXIST)
        return NULL;
    struct sc_error *cause = io_error("create", s->path, e);
    return *ret_created || e == EIO || e == ETIMEDOUT ? sc_error_because(SC_ERR(STORAGE_OUTCOME_UNKNOWN, {"path", s->path}), cause) : cause;
}

static struct sc_error *local_put_if_absent(void *self, struct sc_str path, struct sc_str content, bool *ret_created) {
    struct sc_sink *s = NULL;
    SC_TRY(local_create(self, path, &s));
    struct sc_error *e = local_write(self, s, content.p, content.n);
    if (!e)
        e = commit_if_absent(s, ret_created);
    local_abort(self, s);
    return e;
}

/* ---- folders and names ---- */

/* False with errno: it stays wider than asked. A directory keeps the set-group-ID bit that it has inherited. */
static bool apply_modes(const struct sc_file_modes *m, const char *name) {
    struct stat st;
    if (!is_set(m)) return true;
    if (stat(name, &st) != 0) return false;
    const mode_t mode = sc_file_mode(m, S_ISDIR(st.st_mode) ? 0777 : 0666);
    return (st.st_mode & 0777) == mode || chmod(name, mode | (st.st_mode & S_ISGID)) == 0 || !(st.st_mode & m->umask);
}

struct sc_error *sc_local_apply_modes(const struct sc_file_modes *modes, struct sc_str path) {
    char name[PATH_MAX];
    SC_TRY(local_name(path, name));
    return apply_modes(modes, name) ? NULL : io_error("set the permissions of", name, errno);
}

/* 0 or an errno. */
static int make_one_dir(const struct sc_file_modes *m, const char *name) {
    if (mkdir(name, sc_file_mode(m, 0777)) != 0) return errno;
    (void)apply_modes(m, name); /* as in open_new */
    return 0;
}

static struct sc_error *local_make_dir(void *self, struct sc_str path) {
    char name[PATH_MAX];
    SC_TRY(local_name(path, name));
    struct stat st;
    int e = make_one_dir(self, name);
    for (char *p = name + 1; *p && e == ENOENT; p++) { /* a folder above is missing: from the top, those that are there do not mind */
        if (*p != '/') continue;
        *p = 0;
        make_one_dir(self, name);
        *p = '/';
    }
    if (e == ENOENT) e = make_one_dir(self, name);
    if (!e || (e == EEXIST && stat(name, &st) == 0 && S_ISDIR(st.st_mode))) return NULL;
    if (e == ENOENT || e == ENOTDIR || e == EEXIST) /* no path is missing: it cannot be */
        return SC_ERR(IO, {"action", "create the directory"}, {"path", SC_F(SC_STR_FMT, SC_STR_ARG(path))}, {"reason", strerror(e)});
    return io_error("create the directory", SC_F(SC_STR_FMT, SC_STR_ARG(path)), e);
}

/* Moves a regular file to another file system: it appears there whole, durable and with its mode before the original goes. */
static struct sc_error *move_across(const char *from, struct sc_str to) {
    struct sc_sink *s = NULL;
    struct stat st;
    int fd = open(from, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return io_error("rename", from, errno);
    struct sc_error *e = fstat(fd, &st) == 0 && S_ISREG(st.st_mode)
        ? create(&(struct sc_file_modes){.is_set = true}, to, st.st_mode & 0777, &s) : io_error("rename", from, EXDEV);
    for (ssize_t n = 1; !e && n;) {
        n = SC_WAIT(DISK, sendfile(s->fd, fd, NULL, (size_t)1 << 30));
        if (n < 0 && errno != EINTR)
            e = io_error("write", s->path, errno);
    }
    close(fd);
    if (e) {
        local_abort(NULL, s);
        return e;
    }
    SC_TRY(local_commit(NULL, s, SC_DURABLE));
    return unlink(from) == 0 ? NULL : io_error("remove", from, errno);
}

static struct sc_error *local_move(void *self, struct sc_str from, struct sc_str to) {
    (void)self;
    char old[PATH_MAX], new[PATH_MAX];
    SC_TRY(local_name(from, old));
    SC_TRY(local_name(to, new));
    if (rename(old, new) == 0)
        return NULL;
    return errno == EXDEV ? move_across(old, to) : io_error("rename", SC_F(SC_STR_FMT, SC_STR_ARG(from)), errno);
}

/* Children come before their folder; links are removed, not followed. */
static int remove_one(const char *path, const struct stat *st, int kind, struct FTW *where) {
    (void)st, (void)kind, (void)where;
    return remove(path) == 0 || errno == ENOENT ? 0 : errno;
}

static struct sc_error *local_remove(void *self, struct sc_str path) {
    (void)self;
    char name[PATH_MAX];
    SC_TRY(local_name(path, name));
    if (unlink(name) == 0 || errno == ENOENT || errno == ENOTDIR) return NULL;
    int e = nftw(name, remove_one, 16, FTW_DEPTH | FTW_PHYS);
    for (int tries = 0; e == ENOTEMPTY && tries < 16; tries++) /* tasks of another application may still be writing */
        e = nftw(name, remove_one, 16, FTW_DEPTH | FTW_PHYS);
    if (e < 0) e = errno;
    return !e || e == ENOENT ? NULL : io_error("remove", SC_F(SC_STR_FMT, SC_STR_ARG(path)), e);
}

static struct sc_error *local_sync(void *self, struct sc_str path) {
    (void)self;
    char name[PATH_MAX];
    SC_TRY(local_name(path, name));
    int fd = open(name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    int e = fd < 0 || SC_WAIT(DISK, fsync(fd)) != 0 ? errno : 0;
    if (fd >= 0) close(fd);
    return e ? io_error("sync", SC_F(SC_STR_FMT, SC_STR_ARG(path)), e) : NULL;
}

static struct sc_error *local_remove_empty(void *self, struct sc_str path) {
    (void)self;
    char name[PATH_MAX];
    SC_TRY(local_name(path, name));
    if (rmdir(name) == 0 || errno == ENOTEMPTY || errno == EEXIST || errno == ENOENT || errno == ENOTDIR)
        return NULL;
    return io_error("remove", name, errno);
}

/* ---- locks ---- */

struct sc_lock {
    int fd;
};

static int open_for_lock(const struct sc_file_modes *m, const char *name, unsigned flags) {
    if (!(flags & SC_LOCK_FILE))
        return open(name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    /* NFS grants exclusive locks only to descriptors that can write. */
    int fd = flags & SC_LOCK_CREATE && is_set(m) ? open_new(m, AT_FDCWD, name, O_RDWR, 0666) : -1;
    if (fd < 0)
        fd = open(name, O_RDWR | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK | (flags & SC_LOCK_CREATE ? O_CREAT : 0), sc_file_mode(m, 0666));
    if (fd < 0 && (errno == EACCES || errno == EROFS))
        fd = open(name, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    return fd;
}

/* The previous holder may have removed or renamed it. */
static bool is_still_named(int fd, const char *name) {
    struct stat opened, named;
    return fstat(fd, &opened) == 0 && stat(name, &named) == 0 && opened.st_dev == named.st_dev && opened.st_ino == named.st_ino;
}

static struct sc_error *local_try_lock(void *self, struct sc_str path, unsigned flags, struct sc_lock **ret) {
    char name[PATH_MAX];
    *ret = NULL;
    SC_TRY(local_name(path, name));
    int fd = open_for_lock(self, name, flags);
    if (fd < 0)
        return io_error("lock", name, errno);
    int e = flock(fd, (flags & SC_LOCK_EXCLUSIVE ? LOCK_EX : LOCK_SH) | LOCK_NB) != 0 ? errno : 0;
    if (!e && !is_still_named(fd, name))
        e = EWOULDBLOCK;
    if (!e && (*ret = malloc(sizeof **ret))) {
        (*ret)->fd = fd;
        return NULL;
    }
    close(fd);
    if (e == ENOLCK || e == ENOSYS || e == EOPNOTSUPP)
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", SC_F("locks on the file system of %s", name)});
    return e == EWOULDBLOCK || e == EINTR ? NULL : io_error("lock", name, e ? e : ENOMEM);
}

static void local_unlock(void *self, struct sc_lock *lock) {
    (void)self;
    if (!lock)
        return;
    flock(lock->fd, LOCK_UN); /* a child between fork and exec shares the descriptor */
    close(lock->fd);
    free(lock);
}

const struct sc_storage *sc_storage_local(void) {
    static const struct sc_storage local = {
        .list = local_list, .open = local_open, .read = local_read, .size = local_size, .close = local_close,
        .create = local_create, .write = local_write, .commit = local_commit, .abort = local_abort,
        .make_dir = local_make_dir, .move = local_move, .remove = local_remove, .sync = local_sync,
        .remove_empty = local_remove_empty, .try_lock = local_try_lock, .unlock = local_unlock, .list_dirs = local_list_dirs,
        .list_from = local_list_from, .directory_time = local_directory_time, .put_if_absent = local_put_if_absent,
    };
    return &local;
}

struct sc_error *sc_local_dir_create(const char *path) {
    struct sc_error *cause = local_make_dir(NULL, sc_str_c(path));
    if (!cause)
        return NULL;
    const char *reason = sc_error_param(cause, SC_STR("reason"));
    struct sc_error *e = SC_ERR(IO, {"action", "create the spark.local.dir"}, {"path", path},
                                {"reason", reason ? reason : "it cannot be written"});
    sc_error_free(cause);
    return e;
}
