/* Where Spark puts the log of application APP. A single file:
 *
 *     APP[.CODEC][.inprogress]
 *
 * or a rolling log, whose files count from 1; a compacted one stands for itself and all before it:
 *
 *     eventlog_v2_APP/appstatus_APP[.inprogress]
 *     eventlog_v2_APP/events_N_APP[.CODEC][.compact]
 *
 * Functions that take a storage may block. */
#ifndef SC_EVENTLOG_LAYOUT_H
#define SC_EVENTLOG_LAYOUT_H

#include "codec.h"

#define SC_LOG_DIRECTORY_PREFIX "eventlog_v2_"
#define SC_LOG_EVENTS_PREFIX "events_"
#define SC_LOG_STATUS_PREFIX "appstatus_"
#define SC_LOG_IN_PROGRESS ".inprogress"

struct sc_log_file {
    struct sc_str path;
    enum sc_log_codec codec;
    uint64_t index;
    bool is_compacted;
};

struct sc_logged_app {
    struct sc_log_file *files; /* to read, in order */
    size_t n_files;
    uint64_t bytes; /* of them all */
    int64_t mtime_us;
    bool is_in_progress;
};

/* The application's id as it appears in file names, in `arena`; NULL: out of memory. */
const char *sc_log_name(struct sc_arena *arena, const char *app_id);

/* Might this entry of a log directory be a log? */
bool sc_log_is_candidate(const struct sc_file_info *entry);
/* Finds the files of such an entry; the result is in `arena`. */
struct sc_error *sc_log_describe(const struct sc_storage *storage, struct sc_arena *arena,
                                 const struct sc_file_info *entry, struct sc_logged_app *ret);

/* Normalizes a directory that the setting `key` specifies, and checks that it exists. A path without a scheme is
 * local. On an object store, where an empty directory cannot be told from none, it checks only the access.
 * The new *path is in `arena`, and NUL-terminated. */
struct sc_error *sc_log_resolve_directory(const struct sc_storage *storage, struct sc_arena *arena, const char *key,
                                          struct sc_str *path);

/* The last component of a path, without trailing slashes. */
struct sc_str sc_log_base_name(struct sc_str path);
/* A local path or file: URI as the operating system takes it. */
struct sc_str sc_log_local_path(struct sc_str path);

#endif
