/* The lists of files that the file source has read and the file sink has written: Spark's CompactibleFileStreamLog.
 *
 * Each batch has a file with one line for each data file. Every so many batches, N.compact has those of all batches so
 * far, and older files of the log may go. One thread at a time. */
#ifndef SC_TABLES_FILES_STREAM_FILE_LOG_H
#define SC_TABLES_FILES_STREAM_FILE_LOG_H

#include "base/vec.h"
#include "roles/common/conf/conf.h"
#include "roles/driver/tables/log.h"

#define SC_SINK_LOG_NAME "_spark_metadata"

enum sc_file_log_kind { SC_FILE_LOG_SOURCE, SC_FILE_LOG_SINK };

struct sc_logged_file {
    struct sc_str path; /* as to be opened: not percent-encoded */
    int64_t mtime_ms;
    int64_t batch_id; /* only a source's are read back */
    uint64_t size;    /* only a sink's */
};

struct sc_logged_files {
    struct sc_logged_file *v;
    size_t n, cap;
};

struct sc_file_log { /* has nothing to free */
    struct sc_metadata_log log;
    enum sc_file_log_kind kind;
    sc_ms retention_ms; /* compaction forgets data files that are older; 0: none */
    int64_t latest;     /* batch; -1: the log is empty */
    /* Private. */
    int64_t oldest, compacted, interval, retained;
    sc_ms cleanup_delay_ms;
    bool deletes;
};

/* Finds the batches of a log whose first members are set. `conf` is NULL for a log that is only read. */
struct sc_error *sc_file_log_open(struct sc_file_log *l, const struct sc_conf *conf, struct sc_arena *scratch);
/* Both append to *ret, in `a`. The second is for a source's log: the batches after `start` up to `end`. */
struct sc_error *sc_file_log_read(const struct sc_file_log *l, struct sc_arena *a, const struct sc_cancel *cancel,
                                  struct sc_logged_files *ret);
struct sc_error *sc_file_log_read_range(const struct sc_file_log *l, int64_t start, int64_t end, struct sc_arena *a,
                                        const struct sc_cancel *cancel, struct sc_logged_files *ret);
/* Durably adds a batch after the latest; those between the two are logged as empty. */
struct sc_error *sc_file_log_add(struct sc_file_log *l, int64_t batch_id, const struct sc_logged_files *files,
                                 int64_t now_ms, struct sc_arena *scratch);

#endif
