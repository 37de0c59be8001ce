#include "cleanup.h"

#include <dirent.h>
#include <fcntl.h>
#include <limits.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "roles/common/proto/submission.h"
#include "roles/common/shuffle/shuffle_files.h"
#include "roles/common/storage/table_formats.h"
#include "state.h"

#define DEPTH_MAX 8u         /* of what is examined for its age; the logs are at depth 2 */
#define OUTPUT_DEPTH_MAX 64u /* what is deeper counts as output */

/* app-YYYYMMDDhhmmss-NNNN */
static DIR *open_directory(int parent, const char *name) {
    int fd = openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    DIR *directory = fd < 0 ? NULL : fdopendir(fd);
    if (fd >= 0 && !directory)
        close(fd);
    return directory;
}

static bool is_locked(int parent, const char *name) {
    int fd = openat(parent, name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0)
        return false;
    bool locked = flock(fd, LOCK_EX | LOCK_NB) != 0;
    close(fd);
    return locked;
}

/* Whether anything at or below `name` has changed after the cutoff or is the output of a live executor. */
static bool is_in_use(int parent, const char *name, sc_ms cutoff_ms, unsigned depth) {
    struct stat status;
    if (fstatat(parent, name, &status, AT_SYMLINK_NOFOLLOW) != 0)
        return true;
    sc_ms seconds = status.st_mtim.tv_sec;
    if (seconds > cutoff_ms / 1000 ||
        (seconds == cutoff_ms / 1000 && status.st_mtim.tv_nsec / 1000000 > cutoff_ms % 1000))
        return true;
    if (S_ISREG(status.st_mode))
        return !strcmp(name, "stdout") && is_locked(parent, name);
    DIR *directory = S_ISDIR(status.st_mode) && depth < DEPTH_MAX ? open_directory(parent, name) : NULL;
    if (!directory)
        return false;
    bool used = false;
    for (const struct dirent *entry; !used && (entry = readdir(directory));)
        if (strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0)
            used = is_in_use(dirfd(directory), entry->d_name, cutoff_ms, depth + 1);
    closedir(directory);
    return used;
}

/* The names by which the commits of files, streams and table formats show, also with _SUCCESS switched off. */
static bool marks_output(const char *name) {
    return !strcmp(name, "_SUCCESS") || !strcmp(name, "_spark_metadata") || !strcmp(name, SC_DELTA_LOG_DIRECTORY) ||
           sc_str_starts(sc_str_c(name), SC_STR("part-")) || sc_marks_iceberg_table(sc_str_c(name));
}

/* A driver's relative paths lead into its directory. What a write has only staged there is no output. */
static bool has_output(int parent, const char *name, unsigned depth) {
    DIR *directory = sc_str_starts(sc_str_c(name), SC_STR("_temporary")) ? NULL : open_directory(parent, name);
    if (!directory)
        return false;
    bool found = depth == OUTPUT_DEPTH_MAX;
    for (const struct dirent *entry; !found && (entry = readdir(directory));)
        if (strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0)
            found = (depth && marks_output(entry->d_name)) || has_output(dirfd(directory), entry->d_name, depth + 1);
    closedir(directory);
    return found;
}

static bool is_running(const struct sc_cleanup *c, int work_dir, const char *app_id) {
    for (const char **id = c->running; *id; id++)
        if (!strcmp(*id, app_id))
            return true;
    for (unsigned i = 0; faccessat(work_dir, SC_F("storage-%u", i), F_OK, 0) == 0; i++)
        if (faccessat(work_dir, SC_F("storage-%u/%s", i, app_id), F_OK, 0) == 0 &&
            is_locked(work_dir, SC_F("storage-%u/id", i)))
            return true;
    return false;
}

static void sweep(void *arg) {
    struct sc_cleanup *c = arg;
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    sc_ms cutoff_ms = now.tv_sec * 1000 + now.tv_nsec / 1000000 - c->ttl_ms;
    DIR *directory = opendir(c->work_dir);
    if (!directory)
        return;
    int fd = dirfd(directory);
    for (const struct dirent *entry; !sc_cancelled(&c->cancel) && (entry = readdir(directory));) {
        const char *name = entry->d_name;
        if (!sc_is_standalone_app_id(name) && !sc_submission_id_ok(name))
            continue;
        if (is_running(c, fd, name) || is_in_use(fd, name, cutoff_ms, 0))
            continue;
        if (sc_submission_id_ok(name) && has_output(fd, name, 0)) {
            c->spared++;
            continue;
        }
        sc_shuffle_remove(&c->work_dir, 1, name, NULL);
        if (faccessat(fd, name, F_OK, 0) == 0)
            c->failed++;
        else
            c->removed++;
    }
    closedir(directory);
}

static void on_swept(void *arg) {
    struct sc_cleanup *c = arg;
    if (c->removed)
        sc_daemon_say(c->daemon, "removed expired application directories from %s: %u", c->work_dir, c->removed);
    if (c->failed)
        sc_daemon_say(c->daemon, "cannot remove expired application directories from %s: %u; check their permissions",
                      c->work_dir, c->failed);
    if (c->spared > c->spared_before)
        sc_daemon_say(c->daemon, "keeping expired driver directories in %s that hold an application's output: %u",
                      c->work_dir, c->spared);
    c->spared_before = c->spared;
    c->removed = c->failed = c->spared = 0;
    c->sweeping = false;
    sc_arena_free(&c->sweep_mem);
}

static bool list_running(struct sc_cleanup *c) {
    size_t n = 0;
    c->running = SC_NEW_N(&c->sweep_mem, const char *, sc_worker_count(c->worker).apps + 1);
    if (!c->running)
        return false;
    for (const struct app *app = c->worker->apps; app; app = app->next) {
        c->running[n] = sc_arena_strdup(&c->sweep_mem, app->id);
        if (!c->running[n++])
            return false;
    }
    return true;
}

static void on_time(void *arg) {
    struct sc_cleanup *c = arg;
    if (c->sweeping)
        return;
    c->sweeping = list_running(c) && sc_loop_work(c->daemon->loop, sweep, on_swept, c);
    if (!c->sweeping) /* out of memory: the next interval tries again */
        sc_arena_free(&c->sweep_mem);
}

struct sc_error *sc_cleanup_start(struct sc_cleanup *c, sc_ms interval_ms) {
    SC_TRY_ALLOC(c->timer = sc_timer_new(c->daemon->loop, on_time, c));
    sc_timer_start(c->timer, 0, interval_ms);
    return NULL;
}

void sc_cleanup_stop(struct sc_cleanup *c) {
    sc_cancel_set(&c->cancel, SC_CANCEL_USER);
    sc_timer_free(c->timer);
    c->timer = NULL;
}

void sc_cleanup_mark_finished(const char *work_dir, const char *app_id) {
    char path[PATH_MAX];
    if (snprintf(path, sizeof path, "%s/%s", work_dir, app_id) < (int)sizeof path)
        (void)utimensat(AT_FDCWD, path, NULL, AT_SYMLINK_NOFOLLOW);
}
