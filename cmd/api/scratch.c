#include "scratch.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define PREFIX "sparkc-local-"
#define YOUNG_S 60 /* it may not have its lock yet */

struct sc_error *sc_scratch_make(struct sc_arena *a, const char *parent, struct sc_scratch *ret) {
    char *path = sc_arena_printf(a, "%s/" PREFIX "XXXXXX", parent);
    SC_TRY_ALLOC(path);
    *ret = (struct sc_scratch){.parent = parent, .path = path, .lock = -1};
    if (!mkdtemp(path)) return SC_ERR(IO, {"action", "create a directory in spark.local.dir"}, {"path", parent}, {"reason", strerror(errno)});
    ret->lock = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (ret->lock < 0 || flock(ret->lock, LOCK_EX | LOCK_NB)) {
        struct sc_error *e = SC_ERR(IO, {"action", "lock"}, {"path", path}, {"reason", strerror(errno)});
        if (ret->lock < 0) rmdir(path);
        return e;
    }
    return NULL;
}

static int remove_entry(const char *path, const struct stat *st, int type, struct FTW *at) {
    (void)st, (void)type, (void)at;
    return remove(path) && errno != ENOENT; /* what cannot be removed stays; the others still go */
}

static void remove_if_dead(const char *path) {
    struct stat st;
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (fd < 0) return;
    bool ours = fstat(fd, &st) == 0 && st.st_uid == geteuid() && st.st_mtime < time(NULL) - YOUNG_S;
    if (ours && flock(fd, LOCK_EX | LOCK_NB) == 0) nftw(path, remove_entry, 16, FTW_DEPTH | FTW_PHYS);
    close(fd);
}

static void remove_others(const char *parent) {
    DIR *d = opendir(parent);
    char path[4096];
    for (struct dirent *f; d && (f = readdir(d));)
        if (!strncmp(f->d_name, PREFIX, strlen(PREFIX)) && snprintf(path, sizeof path, "%s/%s", parent, f->d_name) < (int)sizeof path) remove_if_dead(path);
    if (d) closedir(d);
}

void sc_scratch_remove(struct sc_scratch *s, bool others) {
    if (s->lock < 0) return;
    nftw(s->path, remove_entry, 16, FTW_DEPTH | FTW_PHYS);
    close(s->lock);
    s->lock = -1;
    if (others) remove_others(s->parent);
}
