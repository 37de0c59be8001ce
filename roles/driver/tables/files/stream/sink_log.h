/* Directories that a streaming query writes. Their files are those that the log in _spark_metadata names; others are
 * left from batches that did not commit. */
#ifndef SC_TABLES_FILES_STREAM_SINK_LOG_H
#define SC_TABLES_FILES_STREAM_SINK_LOG_H

#include "base/map.h"
#include "base/storage.h"
#include "roles/driver/catalog/catalog.h"
#include "base/remote.h"

/* Is the table one such directory? `s` is from sc_scope_for_table, whose probe saves a request. */
struct sc_error *sc_sink_log_exists(struct sc_arena *a, const struct sc_scope *s, const struct sc_table *t, bool *ret);
/* Read the log before listing the directory, which then has all that it names. In `a`. */
struct sc_error *sc_sink_log_read(struct sc_arena *a, const struct sc_scope *s, const struct sc_table *t,
                                  struct sc_map *ret);
/* Keeps the files that the log names. Unless missing files are to be ignored, it adds those that are gone, so that a
 * query fails if it needs one, as in Spark. */
struct sc_error *sc_sink_log_filter(struct sc_arena *a, const struct sc_scope *s, const struct sc_table *t,
                                    const struct sc_map *log, struct sc_listing *files);

#endif
