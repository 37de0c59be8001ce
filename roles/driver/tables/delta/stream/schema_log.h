/* Delta's schema log: a metadata log whose entries are the definitions that a source has read its table with. The
 * newest is the one in use. Threading and memory are those of tables/source.h. */
#ifndef SC_STREAM_SCHEMA_LOG_H
#define SC_STREAM_SCHEMA_LOG_H

#include "roles/driver/tables/delta/table.h"
#include "schema_files.h"

struct sc_delta_schema_entry {
    int64_t number;       /* in the log; -1: there is no such entry, and nothing else is set */
    int64_t previous;     /* the entry that rows were read with before; -1: none */
    int64_t version;      /* of the table, which has this definition */
    struct sc_str source; /* the URI of CHECKPOINT/sources/N */
    struct sc_delta_metadata metadata;
};

#define SC_DELTA_NEWEST_ENTRY (-1)

/* In the statement's arena. `table` is a recent definition; it supplies the ID, and what entries of old releases of
 * Delta lack. DELTA_SOURCE_LOG_CORRUPT, DELTA_SOURCE_LOG_TABLE. */
struct sc_error *sc_delta_read_schema_entry(const struct sc_delta_schema_log *log, const struct sc_delta_table *d,
                                            const struct sc_delta_metadata *table, int64_t number,
                                            struct sc_delta_schema_entry *ret);
/* Durable when it returns. `a` is for scratch. DELTA_SOURCE_LOG_SHARED if the log has that number. */
struct sc_error *sc_delta_write_schema_entry(const struct sc_delta_schema_log *log, struct sc_arena *a,
                                             const struct sc_delta_schema_entry *entry);

#endif
