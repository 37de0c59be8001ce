/* One version of a Delta table. Snapshots are immutable and counted, and any thread may use them. */
#ifndef SC_DELTA_SNAPSHOT_H
#define SC_DELTA_SNAPSHOT_H

#include "actions.h"
#include "metadata.h"
#include "trail.h"

#define SC_DELTA_LATEST (-1)
#define SC_DELTA_OLDER_CHECKPOINTS 2u /* that are tried in place of a damaged one */

#define SC_DELTA_CLUSTERING_DOMAIN "delta.clustering"
#define SC_DELTA_ROW_TRACKING_DOMAIN "delta.rowTracking"

struct sc_delta_keyed_action {
    struct sc_delta_action action;
    int64_t version; /* where it was found */
};

struct sc_delta_snapshot {
    struct sc_shared shared;
    struct sc_str root;
    int64_t version;
    uint64_t stamp; /* of the log's file for that version: another table at the same path has another */
    struct sc_delta_metadata metadata;
    struct sc_map transactions,
        domains; /* the newest txn by appId and domainMetadata by domain, as sc_delta_keyed_action */
    const struct sc_data_file **files; /* by time and path, whichever checkpoint they came from */
    uint32_t n_files;
    struct sc_delta_trail trail;
    /* Actions lie in segments, which later snapshots share. */
    struct sc_delta_segment *segment; /* the newest; each refers to the one before */
    uint32_t n_segments;
    uint64_t n_stored;           /* files in those, removed ones included */
    int64_t oldest_commit;       /* the log has none before it, but may have lost this one too */
    _Atomic int64_t log_time_us; /* the cache's own, which does change: see sc_delta_note_commit; 0: none */
};

/* Finds the log's end unless it is listed whole, and reads what the catalog has not cached. `hold` keeps the result. */
struct sc_error *sc_delta_snapshot_get(struct sc_catalog *catalog, struct sc_delta_log *log, int64_t version,
                                       struct sc_hold *hold, const struct sc_delta_snapshot **ret);
/* The same by the last listing, even if that omits old versions. */
struct sc_error *sc_delta_snapshot_as_listed(struct sc_catalog *catalog, struct sc_delta_log *log, int64_t version,
                                             struct sc_hold *hold, const struct sc_delta_snapshot **ret);
/* A writer that found no gap in the log has finished with it. Until a local log's directory changes, the next snapshot
 * is found without a listing, whose cost would grow with the log. */
void sc_delta_note_commit(struct sc_catalog *catalog, const struct sc_delta_log *log);

/* Applies the commits up to `version` to `base`, or to `checkpoint`, or to nothing if both are NULL. The caller gets a
 * reference (replay.c). */
struct sc_error *sc_delta_replay(const struct sc_delta_log *log, const struct sc_delta_snapshot *base,
                                 const struct sc_delta_checkpoint *checkpoint, int64_t version,
                                 struct sc_delta_snapshot **ret);

/* The domain's configuration, in `a`; NULL if it has none, or if s is NULL. */
struct sc_error *sc_delta_domain(struct sc_arena *a, const struct sc_delta_snapshot *s, const char *domain,
                                 const struct sc_json_tree **ret);
/* By the last listing; 0: that has no file for the version. */
uint64_t sc_delta_stamp(const struct sc_delta_log *log, int64_t version);

/* Could other files of the log, or a later listing, do better? */
bool sc_delta_is_damage(const struct sc_error *e);

#endif
