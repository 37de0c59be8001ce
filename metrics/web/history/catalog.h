/* The applications of a log directory at one time. A catalog never changes, so any thread may read it. */
#ifndef SC_HISTORY_CATALOG_H
#define SC_HISTORY_CATALOG_H

#include "base/map.h"
#include "base/storage.h"
#include "metrics/status/status.h"

#define SC_HISTORY_LOGS_MAX 50000u /* the most recently modified */

/* One attempt of an application. */
struct sc_history_app {
    struct sc_file_info source; /* its entry of the directory */
    uint64_t bytes;
    uint64_t version; /* changes with its files */
    bool is_in_progress;
    bool must_read_again;          /* the storage failed */
    struct sc_app_summary summary; /* without an id: it is not a log, or has not begun yet */
    char attempt[32];              /* may be empty */
    const char *problem;           /* NULL: none was noticed */
};

struct sc_history_catalog {
    struct sc_arena arena;
    const struct sc_history_app **apps; /* newest first */
    size_t n_apps;
    const struct sc_history_app **unreadable; /* they look like logs, and have no application */
    size_t n_unreadable;
    struct sc_app_summary *latest; /* each application's last attempt, newest first */
    size_t n_latest;
    size_t n_omitted; /* beyond SC_HISTORY_LOGS_MAX */
    bool is_partial;  /* the time ran out: scan again */
    struct sc_map by_path, by_id;
};

struct sc_history_scan {
    const struct sc_storage *storage;
    struct sc_str directory;
    const struct sc_cancel *cancel;
    const struct sc_history_catalog *previous; /* its unchanged logs are not read again; may be NULL */
    sc_ms budget_ms;                           /* for logs that are not in `previous` */
};

/* Blocks. Fails if the directory cannot be listed; what is wrong with one log is its `problem`. */
struct sc_error *sc_history_scan(const struct sc_history_scan *scan, struct sc_history_catalog **ret);
void sc_history_catalog_free(struct sc_history_catalog *catalog); /* NULL is fine */

/* The attempt that `path` begins with: "APP_ID/ATTEMPT", or "APP_ID" for the last. *ret_length: of that beginning.
 * NULL if there is none. */
const struct sc_history_app *sc_history_find(const struct sc_history_catalog *catalog, const char *path,
                                             size_t *ret_length);

#endif
