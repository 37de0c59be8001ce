/* A trial: a view of storage that reads the real files and its own changes, and keeps those in one directory.
 *
 * `bind` returns such a view once it has the setting SC_TRIAL_SETTING, and so does every later `bind` of that view.
 * The directory is reached with the settings that come before it. Several processes may share one directory.
 * Threading and errors are those of base/remote.h. */
#ifndef SC_STORE_TRIAL_H
#define SC_STORE_TRIAL_H

#include <pthread.h>

#include "base/map.h"
#include "base/remote.h"

#define SC_TRIAL_SETTING "fs.sparkc.trial" /* an absolute path, or a URI */

/* The directory, NUL-terminated, for as long as the view; NULL if `s` is NULL or is not a trial. */
const char *sc_trial_directory(const struct sc_storage *s);
/* The view with the same settings that does change the originals; `s` itself if it is not a trial. */
const struct sc_storage *sc_trial_real(const struct sc_storage *s);
/* TRIAL_REFUSED if `s` is a trial. `action` completes "A trial cannot". */
struct sc_error *sc_trial_refuse(const struct sc_storage *s, const char *action);

/* ---- only for a trial ---- */

/* Creates the directory. An error if it has files and is not a trial's, or if it is missing and `must_exist`. */
struct sc_error *sc_trial_open(const struct sc_storage *s, bool must_exist);
/* From now on the trial sees the originals below `path` as they are now, whatever others add there. Nothing is copied,
 * so reading a file fails once somebody has removed it. */
struct sc_error *sc_trial_freeze(const struct sc_storage *s, struct sc_str path);
/* For a caller that must create the file by other means: replaces *path by where it goes, and makes its directory. */
struct sc_error *sc_trial_redirect(struct sc_arena *a, const struct sc_storage *s, struct sc_str *path);
/* Notes are opaque, and are kept in their order for all processes. *ret lies in `a`, and the notes last as long as the
 * stores. */
struct sc_error *sc_trial_add_note(const struct sc_storage *s, struct sc_str note);
struct sc_error *sc_trial_notes(struct sc_arena *a, const struct sc_storage *s, struct sc_str **ret, size_t *ret_n);

/* Values by key, in which catalogs keep their changes. They last as long as the stores. A key whose .p is NULL stands
 * for lack of memory. ret->p is NULL if the key has never had a value. */
struct sc_error *sc_trial_get(const struct sc_storage *s, struct sc_str key, struct sc_str *ret);
struct sc_error *sc_trial_put(const struct sc_storage *s, const struct sc_setting *values, size_t n); /* all or none */
/* Those whose keys begin with `prefix`, by the rest of their keys; in `a`. */
struct sc_error *sc_trial_scan(struct sc_arena *a, const struct sc_storage *s, struct sc_str prefix,
                               struct sc_map *ret);
/* Excludes all who also take it, for a change that depends on what was read. The storage's `unlock` releases it. */
struct sc_error *sc_trial_lock_values(const struct sc_storage *s, struct sc_lock **ret);

static inline struct sc_str sc_trial_value_at(const struct sc_map *scanned, uint32_t i) {
    return *(const struct sc_str *)scanned->entries[i].value;
}

/* ---- for the router ---- */

struct sc_trials { /* those of a process; zero but for the lock at first */
    pthread_mutex_t lock;
    struct sc_trial *first;
};

void sc_trials_destroy(struct sc_trials *all);
/* In `a`. `own` reaches `directory`. */
struct sc_error *sc_trial_wrap(struct sc_arena *a, struct sc_trials *all, struct sc_str directory,
                               const struct sc_storage *real, const struct sc_storage *own,
                               const struct sc_cancel *cancel, const struct sc_storage **ret);

#endif
