/* What the files of this directory share. A key is a path's one spelling: "file/data/x" or "s3/bucket/x". */
#ifndef SC_STORE_TRIAL_PRIVATE_H
#define SC_STORE_TRIAL_PRIVATE_H

#include "base/map.h"
#include "base/vec.h"
#include "trial.h"

#define SC_TRIAL_DEPTH_MAX 128u
#define SC_TRIAL_MARKER ".sparkc-trial-directory" /* stands for its directory where an object store is involved */

#define SC_CALL(storage, function, ...) (storage)->function((storage)->self, __VA_ARGS__)
#define SC_CALL_REMOTE(storage, function, ...) (storage)->remote->function((storage)->self, __VA_ARGS__)

struct sc_trial_node {
    struct sc_map children;
    const struct sc_file_info *link; /* the file that is here, with its real path; may be NULL */
    bool hides;                      /* the originals here and below */
    bool hides_marker;               /* of an object store's directory */
    bool is_directory;               /* it exists, whatever the layers have */
};

struct sc_trial {
    struct sc_trial *next;
    pthread_mutex_t writer; /* of the journal; taken before `lock` */
    pthread_mutex_t lock;   /* of what follows */
    struct sc_arena mem;    /* nothing in it is freed before the trial */
    struct sc_trial_node root;
    SC_VEC(struct sc_str) notes;
    struct sc_map values;  /* to struct sc_str */
    uint64_t position;     /* of the journal's first frame that is not applied */
    struct sc_buf pending; /* records that threads wait to see written */
    uint64_t n_queued, n_written;
    struct sc_str key; /* of the directory */
    char directory[];
};

struct sc_trial_view {
    struct sc_storage storage;
    struct sc_trial *trial;
    const struct sc_storage *real, *own;
    const struct sc_cancel *cancel;
    atomic_bool has_refreshed;
};

struct sc_trial_files {
    struct sc_file_info *v;
    size_t n, cap;
};

struct sc_trial_place {
    struct sc_str path; /* as given, without a trailing slash */
    struct sc_str key;
    struct sc_str upper; /* in the trial's directory; NUL-terminated */
    enum sc_storage_kind kind;
    bool is_own;                     /* the path is in the trial's directory itself */
    bool hides;                      /* the original does not count */
    bool is_touched;                 /* the tree has a node for it */
    bool is_directory;               /* by the tree */
    const struct sc_file_info *link; /* by the tree; may be NULL */
};

/* ---- tree.c; all but the first two require the trial's lock ---- */

enum sc_trial_record {
    SC_TRIAL_REMOVE = 1, /* hides the originals, and drops the links */
    SC_TRIAL_UNMARK,
    SC_TRIAL_LINK,
    SC_TRIAL_KEEP, /* a link, unless that original is hidden */
    SC_TRIAL_SEAL, /* hides the originals, and keeps the links */
    SC_TRIAL_NOTE,
    SC_TRIAL_VALUE,
};

void sc_trial_put_record(struct sc_buf *to, enum sc_trial_record kind, struct sc_str key_or_note);
void sc_trial_put_link(struct sc_buf *to, enum sc_trial_record kind, struct sc_str key,
                       const struct sc_file_info *file);
struct sc_error *sc_trial_apply(struct sc_trial *t, struct sc_str records);
/* The node of `key` below `from`, or NULL. Sets *hides if one on the way does, `from` not counted. */
const struct sc_trial_node *sc_trial_descend(const struct sc_trial_node *from, struct sc_str key, bool *hides);

/* ---- journal.c ---- */

struct sc_error *sc_trial_refresh(struct sc_trial_view *v);
/* Writes and applies the records, all or none. Frees the buffer. */
struct sc_error *sc_trial_append(struct sc_trial_view *v, struct sc_buf *records);

/* ---- places.c ---- */

bool sc_trial_is_foreign(struct sc_str path); /* of a scheme that cannot be written */
struct sc_error *sc_trial_key(struct sc_arena *a, struct sc_trial *t, struct sc_str path, bool follows_link,
                              struct sc_str *ret);
/* By the tree as it is. `follows_link`: also one that is the path's last name. */
struct sc_error *sc_trial_locate(struct sc_arena *a, struct sc_trial_view *v, struct sc_str path, bool follows_link,
                                 struct sc_trial_place *ret);
/* In one layer: ret->path is `path`, or has .p NULL if nothing is there. A prefix of objects is a directory only if
 * `finds_prefix`. */
struct sc_error *sc_trial_stat_in(const struct sc_storage *s, struct sc_str path, bool finds_prefix,
                                  struct sc_file_info *ret);
/* The same for the links and originals together, and for all layers. ret->path is the real one. */
struct sc_error *sc_trial_stat_lower(struct sc_trial_view *v, const struct sc_trial_place *p, bool finds_prefix,
                                     struct sc_file_info *ret);
struct sc_error *sc_trial_stat(struct sc_trial_view *v, const struct sc_trial_place *p, bool finds_prefix,
                               struct sc_file_info *ret);
/* The view with the settings for a real path. */
const struct sc_storage *sc_trial_view_for(const struct sc_trial_view *v, struct sc_str path);
struct sc_str sc_trial_join(struct sc_arena *a, struct sc_str directory, struct sc_str name); /* .p NULL: no memory */
struct sc_str sc_trial_parent(struct sc_str path);
bool sc_trial_is_within(struct sc_str path, struct sc_str directory);      /* or is that itself */
struct sc_str sc_trial_below(struct sc_str path, struct sc_str directory); /* what follows the directory */
struct sc_error *sc_trial_not_found(struct sc_str path);

/* ---- listing.c ---- */

struct sc_error *sc_trial_find_at(struct sc_arena *a, struct sc_trial_view *v, const struct sc_trial_place *p,
                                  const struct sc_find *how, struct sc_listing *ret, bool *ret_exists);
struct sc_error *sc_trial_find_lower(struct sc_arena *a, struct sc_trial_view *v, const struct sc_trial_place *p,
                                     const struct sc_find *how, struct sc_listing *ret);
/* As `find` of one layer, for any kind of storage. A missing directory has no entries. */
struct sc_error *sc_trial_find_in(struct sc_arena *a, const struct sc_storage *s, struct sc_str directory,
                                  const struct sc_find *how, struct sc_listing *ret);

/* ---- changes.c: the operations of the same names ---- */

struct sc_error *sc_trial_create_at(struct sc_trial_view *v, struct sc_str upper, struct sc_sink **ret);
struct sc_error *sc_trial_make_dir(struct sc_arena *a, struct sc_trial_view *v, const struct sc_trial_place *p);
struct sc_error *sc_trial_mark_directory(struct sc_arena *a, struct sc_trial_view *v, const struct sc_trial_place *p);
struct sc_error *sc_trial_remove(struct sc_arena *a, struct sc_trial_view *v, const struct sc_trial_place *p);
struct sc_error *sc_trial_remove_empty(struct sc_arena *a, struct sc_trial_view *v, const struct sc_trial_place *p);
struct sc_error *sc_trial_remove_files(struct sc_arena *a, struct sc_trial_view *v, const struct sc_str *paths,
                                       size_t n);
struct sc_error *sc_trial_move(struct sc_arena *a, struct sc_trial_view *v, const struct sc_trial_place *from,
                               const struct sc_trial_place *to, bool replaces);
struct sc_error *sc_trial_put_if_absent(struct sc_trial_view *v, const struct sc_trial_place *p, struct sc_str content,
                                        bool *ret_created);
struct sc_error *sc_trial_freeze_at(struct sc_arena *a, struct sc_trial_view *v, const struct sc_trial_place *p);
/* Within the upper layer. */
struct sc_error *sc_trial_move_upper(struct sc_arena *a, struct sc_trial_view *v, const struct sc_file_info *from,
                                     struct sc_str to);

/* ---- view.c ---- */

const struct sc_storage *sc_trial_operations(void); /* without `self` */

#endif
