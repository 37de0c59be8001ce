#include "files.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/compat/old_glibc.h"
#include "metrics/account/wait.h"

/* The kernel still knows the path that a removed file had. */
static const char *directory_of(int fd, char *buf, size_t cap) {
    ssize_t n = readlink(SC_F("/proc/self/fd/%d", fd), buf, cap);
    char *slash = n > 0 ? memrchr(buf, '/', (size_t)n) : NULL;
    if (!slash || slash == buf) return "a temporary file in spark.local.dir";
    *slash = 0;
    return buf;
}

static struct sc_error *write_error(int fd, const char *path, int err) {
    char directory[4096];
    if (!path) path = directory_of(fd, directory, sizeof directory);
    if (err == ENOSPC || err == EDQUOT) return SC_ERR(DISK_FULL, {"path", path}, {"what", strerror(err)});
    return SC_ERR(IO, {"action", "write"}, {"path", path}, {"reason", strerror(err)});
}

struct sc_error *sc_file_append_pieces(int fd, const char *path, struct iovec *pieces, size_t n) {
    for (size_t done = 0;;) {
        for (; n && done >= pieces->iov_len; n--) done -= pieces++->iov_len;
        if (!n) return NULL;
        *pieces = (struct iovec){(char *)pieces->iov_base + done, pieces->iov_len - done};
        ssize_t put = SC_WAIT(DISK, writev(fd, pieces, (int)n));
        if (!put || (put < 0 && errno != EINTR)) return write_error(fd, path, put ? errno : EIO);
        done = (size_t)SC_MAX(put, 0);
    }
}

struct sc_error *sc_file_append(int fd, const char *path, const void *p, size_t n) {
    return sc_file_append_pieces(fd, path, &(struct iovec){(void *)(uintptr_t)p, n}, 1);
}

const char *sc_file_read(int fd, void *to, size_t n, uint64_t offset) {
    for (size_t done = 0; done < n;) {
        ssize_t got = SC_WAIT(DISK, pread(fd, (char *)to + done, n - done, (off_t)(offset + done)));
        if (got < 0 && errno == EINTR) continue;
        if (got <= 0) return got ? strerrordesc_np(errno) : "the file is truncated";
        done += (size_t)got;
    }
    return NULL;
}

struct sc_error *sc_file_copy(int from, uint64_t off, uint64_t len, int to, const char *path) {
    char buf[65536];
    while (len) {
        ssize_t got = SC_WAIT(DISK, pread(from, buf, (size_t)SC_MIN(len, sizeof buf), (off_t)off));
        if (got < 0 && errno == EINTR) continue;
        if (got <= 0) return SC_ERR(IO, {"action", "read back"}, {"path", path ? path : "a temporary file"}, {"reason", got ? strerror(errno) : "the file is truncated"});
        SC_TRY(sc_file_append(to, path, buf, (size_t)got));
        off += (uint64_t)got;
        len -= (uint64_t)got;
    }
    return NULL;
}

struct sc_error *sc_file_temporary(const char *const *dirs, int *ret_fd) {
    int err = ENOENT;
    for (const char *const *d = dirs; d && *d; d++) {
        char path[4096];
        if ((size_t)snprintf(path, sizeof path, "%s/sparkc-run-XXXXXX", *d) >= sizeof path) continue;
        int fd = mkostemp(path, O_CLOEXEC);
        if (fd >= 0) {
            unlink(path);
            *ret_fd = fd;
            return NULL;
        }
        err = errno;
    }
    return SC_ERR(IO, {"action", "create a temporary file in"}, {"path", dirs && *dirs ? *dirs : "spark.local.dir"}, {"reason", strerror(err)});
}
