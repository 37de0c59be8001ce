/* Map output that nobody will read any more. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <unistd.h>

#include "shuffle_files.h"

enum { DEPTH_MAX = 32 };

/* Never follows a link out of the folder. */
static void remove_tree(int parent, const char *name, int depth) {
    if (unlinkat(parent, name, 0) == 0 || (errno != EISDIR && errno != EPERM) || depth == DEPTH_MAX) return;
    int fd = openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    DIR *d = fd < 0 ? NULL : fdopendir(fd);
    if (!d) {
        if (fd >= 0) close(fd);
        return;
    }
    for (struct dirent *e; (e = readdir(d));)
        if (strcmp(e->d_name, ".") && strcmp(e->d_name, "..")) remove_tree(dirfd(d), e->d_name, depth + 1);
    closedir(d);
    unlinkat(parent, name, AT_REMOVEDIR);
}

static bool is_named(const char *folder, const struct sc_shuffle_stages *s) { /* STAGE-ATTEMPT */
    char *end;
    unsigned long stage = strtoul(folder, &end, 10);
    if (end == folder || *end != '-') return false;
    bool hit = stage < s->below;
    for (size_t k = 0; k < s->n && !hit; k++) hit = s->v[k] == stage;
    return hit;
}

void sc_shuffle_remove(const char *const *roots, size_t n_roots, const char *app_id, const struct sc_shuffle_stages *stages) {
    if (!sc_app_id_ok(app_id)) return;
    for (size_t i = 0; i < n_roots; i++) {
        char path[PATH_MAX];
        int n = snprintf(path, sizeof path, "%s%s%s", roots[i], stages ? "/" : "", stages ? app_id : "");
        DIR *d = n > 0 && (size_t)n < sizeof path ? opendir(path) : NULL;
        if (!d) continue;
        if (!stages) remove_tree(dirfd(d), app_id, 0);
        for (struct dirent *e; stages && (e = readdir(d));)
            if (is_named(e->d_name, stages)) remove_tree(dirfd(d), e->d_name, 0);
        closedir(d);
    }
}
