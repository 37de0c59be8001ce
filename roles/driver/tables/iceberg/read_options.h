/* The options of a read, apart from time travel. Threading and memory are those of tables/provider.h. */
#ifndef SC_ICEBERG_READ_OPTIONS_H
#define SC_ICEBERG_READ_OPTIONS_H

#include "table.h"

#define SC_ICEBERG_START_ID "start-snapshot-id"
#define SC_ICEBERG_END_ID "end-snapshot-id"
#define SC_ICEBERG_START_TIME "start-timestamp"
#define SC_ICEBERG_END_TIME "end-timestamp"
#define SC_ICEBERG_STREAM_FROM "stream-from-timestamp"
#define SC_ICEBERG_SKIP_DELETES "streaming-skip-delete-snapshots"
#define SC_ICEBERG_SKIP_OVERWRITES "streaming-skip-overwrite-snapshots"
#define SC_ICEBERG_MAX_FILES "streaming-max-files-per-micro-batch"
#define SC_ICEBERG_MAX_ROWS "streaming-max-rows-per-micro-batch"

enum sc_iceberg_read {
    SC_ICEBERG_READ_ROWS = 1 << 0, /* of a snapshot, or those appended between two */
    SC_ICEBERG_READ_CHANGES = 1 << 1,
    SC_ICEBERG_READ_METADATA = 1 << 2,
    SC_ICEBERG_READ_STREAM = 1 << 3,
};

/* An option that this kind of read does not use is ICEBERG_OPERATION if it chooses rows, and else gets a warning. */
struct sc_error *sc_iceberg_check_read_options(const struct sc_iceberg_table *t, enum sc_iceberg_read read);
/* Does an option name a snapshot, a time, a branch or a tag? */
bool sc_iceberg_is_travelling(const struct sc_iceberg_table *t);
/* SC_ICEBERG_NONE if it is not given. */
struct sc_error *sc_iceberg_integer_option(const struct sc_iceberg_table *t, const char *key, int64_t *ret);

#endif
