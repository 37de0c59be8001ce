/* What a storage (base/storage.h) needs beyond local files, where every request has latency and credentials.
 *
 * All functions take the storage's `self`, may be called from any thread, and may block. Those that take a path are for
 * remote paths only, unless they say otherwise. Failures are STORAGE_FAILED, STORAGE_DENIED, STORAGE_SETTING,
 * FILE_CHANGED or PATH_NOT_FOUND: never IO or FILE_CORRUPT, which ignoreCorruptFiles would take for a bad file. */
#ifndef SC_BASE_REMOTE_H
#define SC_BASE_REMOTE_H

#include "base/storage.h"
#include "base/uri.h"

enum sc_storage_kind {
    SC_STORAGE_LOCAL,
    SC_STORAGE_FILE_SYSTEM, /* remote, with directories and an atomic rename */
    SC_STORAGE_OBJECTS,     /* keys in one namespace: a directory is a prefix, and nothing can be moved */
};

/* Hadoop's keys have no prefix here: "fs.s3a.endpoint". Of equal keys the last one counts. */
struct sc_setting {
    struct sc_str key, value;
};

struct sc_byte_range {
    uint64_t off, len; /* bytes */
};

struct sc_find {
    struct sc_str prefix; /* of the names directly in the directory; may be empty */
    /* All files below it. Directories are then listed only where nothing below them is: an object store's markers,
     * whose paths end with a slash, and hidden directories of a file system. */
    bool is_recursive;
    size_t limit; /* gives up beyond about so many entries; 0: never */
    struct sc_str
        after; /* a store may omit the names that sort before this one, which itself must not exist; may be empty */
};

struct sc_listing {
    struct sc_file_info *v; /* sorted by path */
    size_t n;
    bool is_complete;
    bool is_atomic; /* it came in one response, so it shows one moment */
};

struct sc_block_hosts {
    struct sc_byte_range range;
    struct sc_str *hosts; /* names and addresses of those that have a replica */
    uint32_t n_hosts;
};

/* Work for the storage's I/O threads. It starts as zero but for `run`, and must stay in place until it is joined. */
struct sc_io_job {
    void (*run)(struct sc_io_job *job);
    /* Private. */
    struct sc_io_job *previous, *next;
    struct sc_usage_account *account; /* of the task that submitted it */
    int state;
};

#define SC_REMOTE_WIDTH 96u /* jobs that run at a time, as by default in Hadoop's S3A */

struct sc_prefetch; /* keeps the bytes of some ranges, for reads of any handle of that file */

struct sc_remote_ops {
    /* Of any path. An unknown scheme counts as remote, and fails when it is used. */
    enum sc_storage_kind (*kind)(struct sc_str path);

    /* A view of the storage, in `a`: with copies of its own settings and these, and waits that end with `cancel` (may
     * be NULL). It needs no freeing. Files may be used through any view, and closed through `root`. */
    struct sc_error *(*bind)(void *self, struct sc_arena *a, const struct sc_setting *settings, size_t n,
                             const struct sc_cancel *cancel, const struct sc_storage **ret);
    const struct sc_storage *(*root)(void *self); /* without settings; it outlives all views */
    /* Those with which another view acts as this one. `delegates`: it is another process's, and so also needs
     * credentials from the environment, and tokens. */
    struct sc_error *(*settings)(void *self, struct sc_arena *a, bool delegates, struct sc_setting **ret,
                                 size_t *ret_n);
    /* Of any path that a user wrote: applies fs.defaultFS, and gives a remote path its one spelling. */
    struct sc_error *(*qualify)(void *self, struct sc_arena *a, struct sc_str *path);

    /* A prefix of an object store is not found. ret->path is `path`. */
    struct sc_error *(*stat)(void *self, struct sc_str path, struct sc_file_info *ret);
    /* Nothing is found in a directory that is missing or is a file. */
    struct sc_error *(*find)(void *self, struct sc_arena *a, struct sc_str directory, const struct sc_find *how,
                             struct sc_listing *ret);
    /* In file order; none if the storage does not place files on hosts. */
    struct sc_error *(*locate)(void *self, struct sc_arena *a, const struct sc_file_info *file,
                               struct sc_block_hosts **ret, size_t *ret_n);

    /* Opens a file without a request. Reading it fails with FILE_CHANGED if it is no longer as listed. */
    struct sc_error *(*open_listed)(void *self, const struct sc_file_info *file, struct sc_file **ret);
    /* Announces reads, and starts them as memory allows. Ranges (in any order) that are at most `gap` bytes apart share
     * a request. A failure shows in the read that needs those bytes. */
    struct sc_error *(*prefetch)(void *self, struct sc_file *f, const struct sc_byte_range *ranges, size_t n,
                                 uint64_t gap, struct sc_prefetch **ret);
    void (*release)(void *self, struct sc_prefetch *p); /* NULL is fine; never waits */

    /* Object stores: as `create`, but the file appears only when `complete_upload` gets the token that `finish_upload`
     * gives, in any process. Until then, objects whose names begin with `staged` stand for it. */
    struct sc_error *(*create_upload)(void *self, struct sc_str path, struct sc_str staged, struct sc_sink **ret);
    /* Frees s, also when it fails. */
    struct sc_error *(*finish_upload)(void *self, struct sc_sink *s, struct sc_arena *a, struct sc_str *ret_token);
    /* May be repeated while the staged objects exist. */
    struct sc_error *(*complete_upload)(void *self, struct sc_str path, struct sc_str token);
    /* Discards the upload that a staged object stands for, unless it was completed. The object stays. */
    struct sc_error *(*abort_upload)(void *self, struct sc_str staged);
    /* Exactly these files or markers, all of one bucket; missing ones are fine. */
    struct sc_error *(*remove_files)(void *self, const struct sc_str *paths, size_t n);
    /* As `make_dir`, but an object store gets a marker, so that the directory exists while it is empty. */
    struct sc_error *(*mark_directory)(void *self, struct sc_str path);
    /* As `move`, but fails if `to` exists. */
    struct sc_error *(*move_new)(void *self, struct sc_str from, struct sc_str to);

    /* STORAGE_SETTING if the store would let `put_if_absent` replace a file, which that checks too. The first call for
     * a bucket writes and removes a hidden object in `directory`. */
    struct sc_error *(*check_put_if_absent)(void *self, struct sc_str directory);

    /* A remote lock is a lease, which this process renews. An error if it may have expired. Of any lock, or NULL. */
    struct sc_error *(*check_lock)(void *self, const struct sc_lock *lock);

    void (*submit)(void *self, struct sc_io_job *job);
    /* Waits for the job's end; runs it here if it has not started. Several threads may join one job. */
    void (*join)(void *self, struct sc_io_job *job);
};

static inline enum sc_storage_kind sc_storage_kind(const struct sc_storage *s, struct sc_str path) {
    return s->remote ? s->remote->kind(path) : SC_STORAGE_LOCAL;
}

static inline bool sc_storage_is_remote(const struct sc_storage *s, struct sc_str path) {
    return sc_storage_kind(s, path) != SC_STORAGE_LOCAL;
}

/* Spark reads nothing whose name begins with _ or ., except the directory of a partition such as _day=1. */
static inline bool sc_name_is_hidden(struct sc_str name, bool is_dir) {
    if (sc_str_ends(name, SC_STR("._COPYING_"))) /* `hdfs dfs -put` is still writing it */
        return true;
    return name.n && (name.p[0] == '.' || (name.p[0] == '_' && !(is_dir && memchr(name.p, '=', name.n))));
}

#endif
