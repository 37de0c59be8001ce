/* When commits were made: by their in-commit timestamps where a table has those, else by the times of their files.
 * One thread; results are in the log's arena. */
#ifndef SC_DELTA_HISTORY_H
#define SC_DELTA_HISTORY_H

#include "metadata.h"

struct sc_delta_history {
    const struct sc_delta_log *log;
    int64_t *file_times_ms; /* by commit of the log, made to ascend */
    int64_t stamped_from;   /* the first version with an in-commit timestamp; INT64_MAX: none has one */
};

/* The log must be listed whole. `latest` is of its newest version. */
struct sc_error *sc_delta_history_init(const struct sc_delta_log *log, const struct sc_delta_metadata *latest,
                                       struct sc_delta_history *ret);
/* The commitInfo of n commits of the log; NULL where there is none. */
struct sc_error *sc_delta_commit_infos(const struct sc_delta_log *log, const struct sc_delta_commit *commits, size_t n,
                                       const struct sc_json_tree ***ret);
/* `info` is the commit's; if it is NULL and needed, it is read. */
struct sc_error *sc_delta_commit_time(const struct sc_delta_history *h, const struct sc_delta_commit *commit,
                                      const struct sc_json_tree *info, int64_t *ret_us);

enum sc_delta_rounding { SC_DELTA_AT_OR_BEFORE, SC_DELTA_AT_OR_AFTER };

/* A time after the latest commit is an error, since its version could still change. `zone` is for messages. */
struct sc_zone;
struct sc_error *sc_delta_version_at(const struct sc_delta_history *h, int64_t time_us, enum sc_delta_rounding rounding,
                                     const struct sc_zone *zone, int64_t *ret);

#endif
