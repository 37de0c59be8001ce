/* Which batch of which query each writer of a file sink has last added, where the flows of a pipeline share a table.
 *
 * The sink's log then numbers the batches of all writers in one sequence. Before a writer adds the entry N to it, it
 * puts _spark_metadata/_writers/N, with its query's ID and the batch's. Such a note counts once the log has N.
 * The caller holds the log's lock. One thread at a time. */
#ifndef SC_TABLES_FILES_STREAM_WRITERS_H
#define SC_TABLES_FILES_STREAM_WRITERS_H

#include "file_log.h"

struct sc_sink_note {
    int64_t entry, batch_id;
    struct sc_str query_id;
};

struct sc_sink_writers {
    struct sc_metadata_log log;
    SC_VEC(struct sc_sink_note) notes; /* by ascending entry */
};

/* Reads the notes into `a`, and removes those that do not count. */
struct sc_error *sc_sink_writers_open(struct sc_sink_writers *w, const struct sc_file_log *of, struct sc_arena *a,
                                      const struct sc_cancel *cancel);
/* The query's latest batch in the log; -1: it has none. */
int64_t sc_sink_writers_latest(const struct sc_sink_writers *w, const char *query_id);
/* As sc_file_log_add, after the latest entry. `a` is as above, and `query_id` lasts as long as it. */
struct sc_error *sc_sink_writers_add(struct sc_sink_writers *w, struct sc_file_log *to, const char *query_id,
                                     int64_t batch_id, const struct sc_logged_files *files, int64_t now_ms,
                                     struct sc_arena *a, struct sc_arena *scratch);

#endif
