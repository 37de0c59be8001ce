/* The files of a schema log, apart from their JSON: tables/log.h and the JSON trees of the Delta log cannot be included
 * together. Threading and memory are those of tables/source.h. */
#ifndef SC_STREAM_SCHEMA_FILES_H
#define SC_STREAM_SCHEMA_FILES_H

#include "roles/driver/tables/source.h"

struct sc_delta_schema_log { /* borrows its members */
    const struct sc_storage *storage;
    struct sc_str directory;
};

/* -1: the log is empty. */
struct sc_error *sc_delta_newest_schema_file(const struct sc_delta_schema_log *log, struct sc_arena *a, int64_t *ret);
/* The text after the format's line, in x->a. DELTA_SOURCE_LOG_CORRUPT names `path`. */
struct sc_error *sc_delta_read_schema_file(const struct sc_delta_schema_log *log, struct sc_run *x, int64_t number,
                                           const char *path, struct sc_str *ret);
/* Durable when it returns. DELTA_SOURCE_LOG_SHARED if the log has that number. */
struct sc_error *sc_delta_write_schema_file(const struct sc_delta_schema_log *log, int64_t number, struct sc_str json);
/* Makes the files of a killed query durable. */
struct sc_error *sc_delta_sync_schema_files(const struct sc_delta_schema_log *log);

#endif
