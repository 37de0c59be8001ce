/* The change data feed, as files with constants. */
#ifndef SC_DELTA_CHANGES_H
#define SC_DELTA_CHANGES_H

#include "table.h"

#define SC_DELTA_CHANGE_TYPE "_change_type" /* a column of change files */
/* Constants. The first is null for change files. */
#define SC_DELTA_FILE_CHANGE "__delta_change_type"
#define SC_DELTA_COMMIT_VERSION "_commit_version"
#define SC_DELTA_COMMIT_TIMESTAMP "_commit_timestamp"

struct sc_delta_changes {
    int64_t start, end;                        /* versions, both included */
    const struct sc_delta_snapshot *snapshot;  /* whose schema the files are read with */
    SC_VEC(const struct sc_data_file *) files; /* each is an sc_delta_file */
};

/* From d->start to d->end. The statement keeps the result. */
struct sc_error *sc_delta_find_changes(struct sc_delta_table *d, struct sc_delta_changes *ret);

/* For streams. The files are in log->a, and are to be read with the schema of ret->snapshot, which the caller has set.
 * The time of a commit is its own, whatever those before it say, so that it outlasts a clean-up of the log. */

/* Sees every action, and must check those that change the table's definition. */
typedef struct sc_error *sc_delta_inspector(void *arg, struct sc_delta_visitor *v, const struct sc_json_tree *action);
struct sc_error *sc_delta_changes_of_commit(const struct sc_delta_log *log, const struct sc_delta_commit *commit,
                                            sc_delta_inspector *inspect, void *arg, struct sc_delta_changes *ret);
/* All rows of a version, as inserted by it. The log must have been listed for it. */
struct sc_error *sc_delta_changes_of_snapshot(const struct sc_delta_log *log, const struct sc_delta_snapshot *s,
                                              struct sc_delta_changes *ret);

/* Can files that were written under `was` be read with the columns and partitioning of `now`? */
bool sc_delta_is_readable(const struct sc_delta_metadata *was, const struct sc_delta_metadata *now, bool may_widen);

#endif
