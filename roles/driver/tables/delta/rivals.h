/* Sharing a table with Spark, whose writers test that a version is free and then overwrite it, except on HDFS, GCS and
 * a hierarchical namespace. A commit of sparkc that falls between those two steps is replaced. So it counts only once
 * it is *settled*: until then nobody reports it, builds on it, streams it or writes its checkpoint.
 *
 *   a local disk, Azure   Spark has a temporary file from before its test until its rename. A commit is settled if it
 *                         is still there when no such file is.
 *   S3                    Spark leaves no sign. A commit is settled if it is still there after a pause. It is then
 *                         noted in _last_sparkc_commit, which shows a later replacement even of the newest commit.
 *
 * A table pays for this only if its trail has a recent commit of a rival, or if its local log was disturbed. Threading
 * and memory are those of table.h. */
#ifndef SC_DELTA_RIVALS_H
#define SC_DELTA_RIVALS_H

#include "table.h"

/* The trail up to a snapshot that d has just loaded, with what this process and _last_sparkc_commit know. */
struct sc_error *sc_delta_load_trail(const struct sc_delta_table *d, const struct sc_delta_snapshot *s,
                                     struct sc_delta_trail *ret);
/* Waits until the log's last commit, up to which the trail goes, is settled or *ret_is_replaced. */
struct sc_error *sc_delta_settle_latest(struct sc_run *x, const struct sc_delta_log *log,
                                        const struct sc_delta_trail *trail, bool *ret_is_replaced);
/* The same for the next commit, which the caller has just created with `size` bytes. It is then added to the trail. */
struct sc_error *sc_delta_settle_own(struct sc_run *x, const struct sc_delta_log *log, struct sc_delta_trail *trail,
                                     int64_t version, size_t size, bool *ret_is_replaced);
/* DELTA_COMMIT_REPLACED if the listing shows a rival's file in place of a settled commit, unless the user accepts that.
 * The trail then forgets it. */
struct sc_error *sc_delta_check_trail(struct sc_run *x, const struct sc_delta_log *log, struct sc_delta_trail *trail);
/* Refuses a table whose rivals commit through DynamoDB: they acknowledge a version before its file exists. */
struct sc_error *sc_delta_check_rivals(struct sc_run *x, const struct sc_delta_log *log,
                                       const struct sc_delta_trail *trail);

#endif
