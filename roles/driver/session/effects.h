/* What a statement has read and changed, as sc_session_env.on_effects gets it when the statement ends. Everything is
 * borrowed for that call. Texts end in NUL, have no credentials, and are NULL where there is none. The listener bus
 * gets the same as metrics/events/statement.h has it, once for each SQL execution.
 *
 * A record is of one SQL statement, DataFrame job or write, call of the catalog API, or micro-batch. The statements of
 * a script and of EXECUTE IMMEDIATE have their own records, which precede that of the outer statement; it does not
 * repeat their objects. A nested query that reads nothing has no record. */
#ifndef SC_SESSION_EFFECTS_H
#define SC_SESSION_EFFECTS_H

#include "roles/driver/catalog/catalog.h"
#include "roles/driver/commit/protocol.h"

#define SC_EFFECTS_READS_MAX 256u
#define SC_EFFECTS_CHANGES_MAX 1024u
#define SC_EFFECTS_OPTIONS_MAX 64u                   /* of an object */
#define SC_EFFECTS_TEXT_BYTES_MAX ((size_t)16 << 10) /* of each text */

enum sc_object_kind {
    SC_OBJECT_OTHER, /* a Python data source, the console, foreachBatch, … */
    SC_OBJECT_TABLE,
    SC_OBJECT_VIEW,
    SC_OBJECT_SCHEMA,
    SC_OBJECT_FUNCTION,
    SC_OBJECT_PATH, /* files, or a Delta or Iceberg table, without a name in a catalog */
    SC_OBJECT_JDBC_TABLE,
    SC_OBJECT_KAFKA_TOPIC,
    SC_OBJECT_CATALOG, /* this and the next only have grants */
    SC_OBJECT_SERVER,
};

enum sc_change_operation {
    SC_OPERATION_CREATE,
    SC_OPERATION_REPLACE, /* CREATE OR REPLACE, whether or not the object was there */
    SC_OPERATION_APPEND,
    SC_OPERATION_OVERWRITE, /* of all rows, some partitions, or the rows that a condition selects */
    SC_OPERATION_MERGE,
    SC_OPERATION_UPDATE,
    SC_OPERATION_DELETE,
    SC_OPERATION_ALTER,
    SC_OPERATION_TRUNCATE,
    SC_OPERATION_DROP,
    SC_OPERATION_RENAME,
    SC_OPERATION_CONVERT,
    SC_OPERATION_ANALYZE,
    SC_OPERATION_OPTIMIZE, /* also REORG */
    SC_OPERATION_RESTORE,
    SC_OPERATION_VACUUM,
    SC_OPERATION_GENERATE,
    SC_OPERATION_PROCEDURE,
    SC_OPERATION_GRANT, /* also REVOKE, and a new owner */
};

struct sc_data_object {
    enum sc_object_kind kind;
    const char *name;   /* in its catalog, as SQL takes it: spark_catalog.default.`a b` */
    const char *format; /* parquet, delta, jdbc, … */
    /* An absolute path, which has no scheme if it is local. Else the URL of a database, or Kafka's servers. */
    const char *location;
    const char *external_name;       /* the database's table or query, or the topics */
    const struct sc_option *options; /* of a reader, such as `header`; none for Delta and Iceberg but their storage's */
    uint32_t n_options;
    bool is_temporary;
    bool has_selector; /* as the last part of its name */
};

struct sc_object_change {
    struct sc_data_object object;
    enum sc_change_operation operation;
    const char *detail; /* the new name of RENAME, qualified; the name of a procedure */
    /* Without an error, SC_NOT_COMMITTED means that there was nothing to do, as with IF NOT EXISTS or a replayed batch.
     * A failed job for a database, Kafka or another sink is SC_COMMIT_UNKNOWN, since tasks commit by themselves. */
    enum sc_commit_outcome outcome;
    /* What jobs have written, also if it was not committed, with the rows that a rewrite has only copied and without
     * Delta's change data. Negative: unknown, or no job has written any. */
    int64_t rows, files, bytes;
    int64_t inserted_rows, updated_rows, deleted_rows; /* of MERGE, UPDATE and DELETE; else negative */
};

struct sc_effects {
    const char *kind; /* SELECT, INSERT, CREATE TABLE, …; WRITE for a DataFrame's writer; MICRO-BATCH */
    const char *text; /* the SQL, or a description */
    const char *user, *session;
    bool is_nested;   /* a statement that has not ended runs it */
    sc_us started_us; /* since the epoch */
    sc_ms elapsed_ms;
    const struct sc_error *error; /* NULL: it has succeeded */
    /* Each once, also if the rows came from a cache. Views are those that its own SQL names, directly or not. */
    const struct sc_data_object *reads;
    const struct sc_object_change *changes; /* in the order in which they began */
    uint32_t n_reads, n_changes;
    bool is_incomplete; /* objects are missing, beyond the bounds above or for lack of memory */
};

const char *sc_object_kind_name(enum sc_object_kind kind);                /* "table", "JDBC table" */
const char *sc_change_operation_name(enum sc_change_operation operation); /* "append" */

#endif
