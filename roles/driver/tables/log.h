/* A metadata log: a directory of small immutable files that are named after batches, as Spark's HDFSMetadataLog.
 *
 * A writer holds the directory's lock (sc_log_lock). Spark knows nothing of that lock, so a file is also created only
 * if it is absent. One thread at a time. */
#ifndef SC_TABLES_LOG_H
#define SC_TABLES_LOG_H

#include <jansson.h>

#include "base/buf.h"
#include "base/storage.h"

#define SC_LOG_COMPACT ".compact"

struct sc_metadata_log { /* borrows its members */
    const struct sc_storage *storage;
    struct sc_str directory;
    const struct sc_lock *lock; /* checked before each write, since a lease may expire; may be NULL */
};

struct sc_log_name {
    int64_t batch_id;
    bool is_compact;
};

/* Gives a located directory its one spelling, in `a`. */
struct sc_error *sc_log_normalize(struct sc_arena *a, const struct sc_storage *s, struct sc_str *directory);
/* Creates a normalized directory with those above it. They and its entries are then durable, even if they existed. */
struct sc_error *sc_log_make_directory(const struct sc_storage *s, struct sc_str directory);
/* STREAM_CONCURRENT if another query has the lock. *ret is NULL on a file system without locks. */
struct sc_error *sc_log_lock(const struct sc_storage *s, struct sc_str directory, struct sc_lock **ret);

/* For a writer that takes a log over: a killed one may have left an entry that a power failure would still remove. */
struct sc_error *sc_log_sync(const struct sc_metadata_log *log);

/* The batches, ascending, in `a`; none if the directory is missing. Other files are ignored. */
struct sc_error *sc_log_list(const struct sc_metadata_log *log, struct sc_arena *a, struct sc_log_name **ret,
                             size_t *ret_n);
/* The whole file, in `a`. PATH_NOT_FOUND. */
struct sc_error *sc_log_read(const struct sc_metadata_log *log, const char *name, struct sc_arena *a,
                             const struct sc_cancel *cancel, struct sc_str *ret);
/* Durable when it returns. STREAM_CONCURRENT if the file exists. Frees `text`, which may have failed. */
struct sc_error *sc_log_put(const struct sc_metadata_log *log, const char *name, struct sc_buf *text);
struct sc_error *sc_log_remove(const struct sc_metadata_log *log, const char *name); /* fine if it is absent */

/* The name of a batch's file, until the end of the enclosing block. */
#define SC_LOG_NAME(batch_id, is_compact) SC_F("%" PRId64 "%s", (int64_t)(batch_id), (is_compact) ? SC_LOG_COMPACT : "")

/* ---- the text of a file ---- */

/* Takes the first line off *text; false if there is none. */
bool sc_log_next_line(struct sc_str *text, struct sc_str *ret);
/* Takes the line "v1" off *text, or that of a version up to `newest`. */
struct sc_error *sc_log_check_version(const struct sc_metadata_log *log, const char *name, struct sc_str *text,
                                      int newest);
/* The caller owns *ret. */
struct sc_error *sc_log_parse_object(const struct sc_metadata_log *log, const char *name, struct sc_str line,
                                     json_t **ret);
struct sc_str sc_log_string(const json_t *value); /* borrowed; .p NULL if it is not a string */
/* STREAM_CHECKPOINT for a file of the log. */
struct sc_error *sc_log_corrupt(const struct sc_metadata_log *log, const char *name, const char *reason);

#endif
