/* What DataFrameWriter and spark.catalog ask of a session beyond its statements. The functions follow
 * session.h, and borrow their arguments unless they say otherwise. */
#ifndef SC_COMMANDS_IO_H
#define SC_COMMANDS_IO_H

#include "roles/driver/session/dataframe.h"

/* ---- commands/dml/save.c ---- */

enum sc_save_mode { SC_SAVE_ERROR_IF_EXISTS, SC_SAVE_IGNORE, SC_SAVE_APPEND, SC_SAVE_OVERWRITE };
enum sc_save_method {
    SC_SAVE_TO_PATH,
    SC_SAVE_AS_TABLE,
    SC_SAVE_INSERT_INTO,
    SC_SAVE_WRITE_TO, /* by name to an existing table, which must be of a table format */
};

struct sc_save {
    enum sc_save_method method;
    enum sc_save_mode mode;
    /* The name or location, format (empty: unspecified), options, properties, partitions, buckets and clustering.
     * Partitions are columns or transforms. */
    struct sc_ast_create target;
    struct sc_str text; /* that places in `target` refer to */
    /* Only for table formats and connectors. */
    const struct sc_ast_expr
        *condition; /* of the rows that SC_SAVE_WRITE_TO overwrites; NULL: the partitions that it writes */
    bool evolves_schema;
};

/* Writes all of df's rows, or none. */
struct sc_error *sc_session_save(struct sc_session *s, const struct sc_dataframe *df, const struct sc_save *how,
                                 const struct sc_cancel *cancel);

/* ---- commands/inspect/metadata.c ---- */

/* The columns are those of spark.catalog's classes, except that `namespace` is one string (sc_name_join). */
enum sc_metadata_kind {
    SC_METADATA_SCHEMAS,   /* all */
    SC_METADATA_SCHEMA,    /* the one that is named */
    SC_METADATA_TABLES,    /* of the schema that is named, or of the current one; then the session's views */
    SC_METADATA_VIEWS,     /* likewise */
    SC_METADATA_TABLE,     /* the one that is named */
    SC_METADATA_COLUMNS,   /* of that table */
    SC_METADATA_FUNCTIONS, /* of a schema, as tables are; with the built-in ones */
    SC_METADATA_FUNCTION,
};

struct sc_metadata_request {
    enum sc_metadata_kind kind;
    struct sc_ast_name name;
    struct sc_str pattern; /* of a list, as in SHOW … LIKE; .p NULL: none */
};

/* An object that is named and does not exist is an error. */
struct sc_error *sc_session_metadata(struct sc_session *s, const struct sc_metadata_request *what,
                                     const struct sc_cancel *cancel, struct sc_result **ret);

#endif
