/* The files of a Delta log, and the actions in them. One thread; every function may wait for storage. */
#ifndef SC_DELTA_LOG_H
#define SC_DELTA_LOG_H

#include "base/vec.h"
#include "roles/common/formats/format.h"
#include "roles/common/serde/json/tree.h"

#define SC_DELTA_VERSION_MAX (INT64_MAX / 2)
#define SC_DELTA_STAGED_DIRECTORY "_staged_commits" /* in the log's */

struct sc_committer; /* session/vended.h */

struct sc_delta_commit {
    int64_t version;
    struct sc_file_info file;
};

struct sc_delta_checkpoint { /* with all its parts */
    int64_t version;
    const struct sc_file_info *parts;
    uint32_t n_parts;
};

struct sc_delta_log {
    struct sc_arena *a; /* of the listing */
    struct sc_reader_env env;
    struct sc_str root, directory;        /* the table's and the log's; absolute and NUL-terminated */
    const struct sc_committer *committer; /* NULL: the directory alone decides which commits exist */
    /* As last listed, by version. */
    SC_VEC(struct sc_delta_commit) commits;
    SC_VEC(struct sc_delta_checkpoint) checkpoints;
    int64_t latest;  /* -1: there is nothing */
    bool is_whole;   /* no old versions were omitted */
    bool is_probed;  /* the directory was not read */
    size_t n_staged; /* the last commits, which the committer does not know to be published */
};

/* ---- listing.c ---- */

/* Lists at least the versions from `from` on. A missing directory is an empty log. With a committer, it has the
 * ratified commits, and nothing after them. */
struct sc_error *sc_delta_log_list(struct sc_delta_log *log, int64_t from);
/* The same without reading the directory: it finds only consecutive commits, so neither checkpoints nor a gap. */
struct sc_error *sc_delta_log_probe(struct sc_delta_log *log, int64_t from);
/* Finds at least the checkpoint `from` and the commits from there to `to`. The time to read a local directory grows
 * with the whole log, so that is avoided if those files have their usual names. `from` 0 lists all. */
struct sc_error *sc_delta_log_since_checkpoint(struct sc_delta_log *log, int64_t from, int64_t to);
/* When its directory last changed; 0 if that is unknown, as on remote storage, or if commits leave it unchanged. */
int64_t sc_delta_log_time_us(const struct sc_delta_log *log);
/* A small JSON file of the log's directory, in log->a; NULL if it is not valid. */
struct sc_error *sc_delta_read_pointer(const struct sc_delta_log *log, const char *name,
                                       const struct sc_json_tree **ret);
/* Creates or replaces a file in a directory that exists. */
struct sc_error *sc_delta_put_file(const struct sc_delta_log *log, struct sc_str directory, const char *name,
                                   struct sc_str content);
/* The version that _last_checkpoint names; 0 if that is missing or unreadable. */
int64_t sc_delta_last_checkpoint(const struct sc_delta_log *log);
struct sc_str sc_delta_commit_path(const struct sc_delta_log *log, int64_t version); /* in log->a; .p NULL: no memory */
const struct sc_delta_commit *sc_delta_find_commit(const struct sc_delta_log *log, int64_t version); /* or NULL */
/* The commits from `first` to `last`, which may be none. An error names the first that is missing. */
struct sc_error *sc_delta_commit_range(const struct sc_delta_log *log, int64_t first, int64_t last,
                                       const struct sc_delta_commit **ret);
int64_t sc_delta_earliest(const struct sc_delta_log *log); /* version that can be read, by a whole listing */
struct sc_error *sc_delta_stat(const struct sc_delta_log *log, struct sc_str path, struct sc_file_info *ret);
/* The file that a URI in the log names, relative to `directory`. In `a`; .p is NULL if it is invalid. */
struct sc_error *sc_delta_resolve(struct sc_arena *a, struct sc_str directory, struct sc_str uri, struct sc_str *ret);

/* ---- commits.c, checkpoint.c ---- */

/* The first member of a reader of actions. */
struct sc_delta_visitor {
    /* `action` is an object whose key is its kind, such as "add". It lasts for the call. */
    struct sc_error *(*visit)(struct sc_delta_visitor *v, const struct sc_json_tree *action);
    struct sc_error *(*end_commit)(struct sc_delta_visitor *v); /* may be NULL */
    const struct sc_delta_log *log;
    bool copies_files; /* of checkpoints it needs the tombstones too, and nothing but actions on files */
    bool skips_rest;   /* `visit` sets it if it needs no more of this commit */
    /* Set for each call. */
    int64_t version;
    struct sc_str path;
    uint64_t line;            /* or row; from 1 */
    struct sc_arena *scratch; /* lasts as the action does */
};

/* Commits are visited from the last to the first, the actions of each in their order. */
struct sc_error *sc_delta_read_commits(struct sc_delta_visitor *v, const struct sc_delta_commit *commits, size_t n);
/* Is *e, which may be NULL, about a file that was replaced after it was listed, as Spark does with commits? Then it is
 * freed and cleared, and the caller lists again. That holds for a few reads, which *count counts from 0. */
bool sc_delta_reads_again(struct sc_error **e, unsigned *count);
/* With its sidecars. */
struct sc_error *sc_delta_read_checkpoint(struct sc_delta_visitor *v, const struct sc_delta_checkpoint *checkpoint);
struct sc_error *sc_delta_corrupt(const struct sc_delta_visitor *v, const char *problem); /* "has no path" */

#endif
