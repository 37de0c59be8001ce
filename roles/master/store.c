#include "store.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

static struct sc_error *failed(const char *action, const char *path) {
    return SC_ERR(IO, {"action", action}, {"path", path}, {"reason", strerror(errno)});
}

/* A number and a newline; no file is 0. What is neither was not written by us, and an epoch must not go back. */
static struct sc_error *read_epoch(int dir, const char *path, uint64_t *ret) {
    char text[32];
    *ret = 0;
    int fd = openat(dir, "epoch", O_RDONLY | O_CLOEXEC);
    if (fd < 0) return errno == ENOENT ? NULL : failed("read", path);
    ssize_t n = read(fd, text, sizeof text - 1);
    close(fd);
    if (n < 0) return failed("read", path);
    text[n] = 0;
    char *end;
    errno = 0;
    *ret = strtoull(text, &end, 10);
    if (n > 0 && text[0] >= '0' && text[0] <= '9' && *end == '\n' && !end[1] && !errno && *ret < UINT64_MAX / 2) return NULL;
    return SC_ERR(FILE_CORRUPT, {"path", path}, {"offset", "0"}, {"reason", "the file does not contain a valid epoch"});
}

static struct sc_error *write_epoch(int dir, const char *path, uint64_t epoch) {
    int fd = openat(dir, "epoch.new", O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    if (fd < 0) return failed("write", path);
    bool ok = dprintf(fd, "%" PRIu64 "\n", epoch) > 0 && fsync(fd) == 0;
    ok = close(fd) == 0 && ok && renameat(dir, "epoch.new", dir, "epoch") == 0 && fsync(dir) == 0;
    return ok ? NULL : failed("write", path);
}

struct sc_error *sc_master_store_open(struct sc_master_store *s, const char *path, uint64_t *ret_epoch) {
    s->lock = -1;
    if (mkdir(path, 0700) != 0 && errno != EEXIST) return failed("create the directory", path);
    int dir = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (dir < 0) return failed("open", path);
    struct sc_error *e = NULL;
    s->lock = openat(dir, "leader", O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (s->lock < 0)
        e = failed("lock", path);
    else if (flock(s->lock, LOCK_EX | LOCK_NB) != 0)
        e = errno == EWOULDBLOCK ? SC_ERR(IO, {"action", "lock the recovery directory"}, {"path", path}, {"reason", "another master is using it"}) : failed("lock", path);
    if (!e) e = read_epoch(dir, path, ret_epoch);
    if (!e) e = write_epoch(dir, path, ++*ret_epoch);
    close(dir);
    if (e) sc_master_store_close(s);
    return e;
}

void sc_master_store_close(struct sc_master_store *s) {
    if (s->lock >= 0) close(s->lock);
    s->lock = -1;
}
