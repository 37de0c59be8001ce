/* Clients of relational databases, addressed by JDBC URLs.
 *
 * A connection belongs to one thread at a time and runs one statement at a time. Every call that waits ends when the
 * connection's token is cancelled or the statement's timeout passes, and then asks the server to stop the statement.
 * A lost connection is an error, never the end of a result. After any error only sc_db_close may be called, except
 * after `probe` has found no table. No error contains a password.
 *
 * Errors: JDBC_CONNECTION; JDBC_SYNTAX for SQLSTATE class 42; JDBC for other failures; INVALID_ARGUMENT for a bad URL
 * or property; UNSUPPORTED_FEATURE for a missing library, or a property that cannot be honored; CANCELLED. */
#ifndef SC_DATABASE_H
#define SC_DATABASE_H

#include "base/buf.h"
#include "base/cancel.h"
#include "base/settings/protections.h"

#define SC_DB_DIMENSIONS_MAX 6

/* ---- where to connect ---- */

struct sc_db_property {
    const char *name, *value;
};

struct sc_db_host {
    const char *name; /* an IPv6 address has no brackets */
    uint16_t port;    /* 0: the default */
};

/* jdbc:SUBPROTOCOL://HOST[:PORT][,...][/DATABASE][?NAME=VALUE[&...]], or jdbc:SUBPROTOCOL:DATABASE[?...].
 * No string is NULL. For a backend with `has_opaque_url`, nothing after the subprotocol is parsed. */
struct sc_db_address {
    const struct sc_db_backend *backend;
    const char *subprotocol; /* in lower case */
    const char *rest;        /* all after its colon, as written; may contain a password */
    const char *shown;       /* for messages: without properties and credentials */
    const char *database;    /* percent-decoded */
    const struct sc_db_host *hosts;
    uint32_t n_hosts;
    /* The caller's and the URL's. A later one takes precedence, so their order is that of the JDBC driver. */
    const struct sc_db_property *properties;
    uint32_t n_properties;
    uint32_t first_of_url, n_of_url; /* positions among them */
};

/* Allocates in `a`, and borrows the properties' strings. Does no I/O. */
struct sc_error *sc_db_parse_url(struct sc_arena *a, struct sc_str url, const struct sc_db_property *properties,
                                 uint32_t n_properties, struct sc_db_address *ret);
/* Adds the backend's `variables` that are set, as properties of the lowest rank. So they reach executors that have
 * another environment. */
struct sc_error *sc_db_add_variables(struct sc_arena *a, struct sc_db_address *address);
/* The last one with this name, in any case; NULL if there is none. */
const char *sc_db_property(const struct sc_db_address *address, const char *name);

/* ---- columns and values ---- */

/* The constants of java.sql.Types, by which Spark chooses its types. */
enum sc_db_sql_type {
    SC_SQL_NULL = 0,
    SC_SQL_BIT = -7,
    SC_SQL_TINYINT = -6,
    SC_SQL_BIGINT = -5,
    SC_SQL_BINARY = -2,      /* also VARBINARY, LONGVARBINARY and BLOB */
    SC_SQL_LONGVARCHAR = -1, /* also CLOB, SQLXML and the national character types */
    SC_SQL_CHAR = 1,
    SC_SQL_DECIMAL = 3, /* also NUMERIC */
    SC_SQL_INTEGER = 4,
    SC_SQL_SMALLINT = 5,
    SC_SQL_FLOAT = 6,
    SC_SQL_REAL = 7,
    SC_SQL_DOUBLE = 8,
    SC_SQL_VARCHAR = 12,
    SC_SQL_BOOLEAN = 16,
    SC_SQL_DATE = 91,
    SC_SQL_TIME = 92,
    SC_SQL_TIMESTAMP = 93,
    SC_SQL_OTHER = 1111,
    SC_SQL_TIMESTAMP_WITH_TIMEZONE = 2014,
};

/* As the database's JDBC driver reports it. For an array, all but `name` and `dimensions` describe its elements. */
struct sc_db_column {
    const char *name, *type_name;
    enum sc_db_sql_type sql_type;
    int32_t precision, scale; /* precision: digits, characters or bits; 0: unspecified */
    uint8_t dimensions;       /* 0: not an array */
    bool is_unsigned;
};

/* The representation of a value, with its member of struct sc_db_value. Dates are proleptic Gregorian. */
enum sc_db_kind {
    SC_DB_BOOL,      /* i: 0 or 1 */
    SC_DB_INT,       /* i */
    SC_DB_FLOAT,     /* f */
    SC_DB_DOUBLE,    /* f */
    SC_DB_DECIMAL,   /* unscaled */
    SC_DB_STRING,    /* s: UTF-8 */
    SC_DB_BINARY,    /* s */
    SC_DB_DATE,      /* i: days since 1970-01-01. With `is_instant`, the client's date when that day begins in UTC */
    SC_DB_TIMESTAMP, /* timestamp; a time of day is read as one on 1970-01-01 */
};

struct sc_db_type {
    uint8_t kind;       /* enum sc_db_kind */
    uint8_t bytes;      /* INT: 1, 2, 4 or 8. The reader of a value checks its range */
    uint8_t scale;      /* DECIMAL: further digits are rounded half up; more than 38 in all are an error */
    uint8_t dimensions; /* 0: not an array */
    bool is_instant;    /* TIMESTAMP: the caller's values are instants, and their local times follow from a zone */
};

struct sc_db_value {
    union {
        int64_t i;
        double f;
        __int128 unscaled;
        struct sc_str s;
        /* Microseconds since 1970. A backend sets one, and `is_instant` if that is utc_us; it is given both. */
        struct {
            int64_t local_us, utc_us;
        } timestamp;
        struct {
            const struct sc_db_value *v; /* arrays themselves, in all dimensions but the last */
            uint32_t n;
        } array;
    };
    bool is_null, is_instant;
    bool is_client_time; /* local_us is in the options' time_zone, even if the backend names another */
};

/* ---- statements ---- */

/* The text has no placeholder: the backend inserts its own, or an escaped literal. So a question mark in the user's
 * part of a query needs no care. */
struct sc_db_parameter {
    size_t at; /* bytes of the text before it; ascending */
    struct sc_db_type type;
    struct sc_db_value value; /* neither null nor an array */
};

struct sc_db_query {
    struct sc_str sql;
    const struct sc_db_parameter *parameters;
    uint32_t n_parameters;
    /* What each column of the result is converted to, as by ResultSet.getLong and the like; JDBC if it cannot be.
     * With no types, the result has one column, which is ignored. */
    const struct sc_db_type *types;
    uint32_t n_types;
    uint32_t fetch_rows; /* a hint; 0: none. Memory is bounded regardless */
};

/* Appends the query with literals for its parameters. */
void sc_db_put_query(struct sc_buf *sql, const struct sc_db_backend *backend, const struct sc_db_query *q);

struct sc_db_insert {
    const char *table;          /* SQL, as the user wrote it */
    const char *const *columns; /* quoted */
    const struct sc_db_type *types;
    uint32_t n_columns;  /* at least 1 */
    uint32_t batch_rows; /* at most so many in one INSERT statement; at least 1 */
};

enum sc_db_isolation { SC_DB_READ_UNCOMMITTED, SC_DB_READ_COMMITTED, SC_DB_REPEATABLE_READ, SC_DB_SERIALIZABLE };

/* ---- connections ---- */

struct sc_db_options {
    const struct sc_cancel *cancel; /* may be NULL */
    sc_ms timeout_ms;               /* of each statement; 0: none */
    const char *time_zone;          /* of local_us, where the JDBC driver tells the server that of the JVM */
    bool *is_rejected; /* may be NULL. Each error sets it: has the server refused the statement for what it says? */
};

/* The first member of a backend's connection. */
struct sc_db {
    const struct sc_db_backend *backend;
    const struct sc_db_address *address;
    struct sc_db_options options;
    /* Where the URL does not determine the database: its name, and its quote for identifiers. Else "" and 0. */
    char product[64], quote;
};

/* One for each row of backends.def. Arguments are borrowed for the call, unless it says otherwise. */
/* Has this machine a client for the URL? True for a malformed one, which sc_db_parse_url reports. */
bool sc_db_has_client(struct sc_str url);

struct sc_db_backend {
    const char *name;                /* also that of its dialect */
    const char *const *subprotocols; /* ends with NULL. NULL: all that no earlier row has */
    bool has_opaque_url;
    enum sc_protection_scope protections; /* sc_db_connect checks them */
    /* Environment variables that protect the connection. The driver passes them to executors as properties of these
     * names. Ends with NULL; may be NULL. */
    const char *const *variables;
    size_t size; /* bytes of a connection, which sc_db_connect zeroes and sc_db_close frees */

    bool (*is_installed)(const char *subprotocol); /* NULL: yes */

    /* Is it a property of the JDBC driver? The others are ignored, with a warning. NULL: `connect` decides. */
    bool (*has_property)(const char *name);

    /* The time zone of local_us, if a property overrides that of the options; else NULL. The member may be NULL. */
    const char *(*time_zone)(const struct sc_db_address *address);

    /* Pure. For a backend that binds the parameter instead, this is how plans show it. */
    void (*put_literal)(struct sc_buf *sql, const struct sc_db_parameter *p);

    /* Checks the properties, loads the library and connects, in auto-commit mode. */
    struct sc_error *(*connect)(struct sc_db *db);
    /* Also after `connect` has failed. Stops a running statement and rolls back, within a few seconds. */
    void (*close)(struct sc_db *db);
    /* Discards any rows. */
    struct sc_error *(*execute)(struct sc_db *db, const char *sql);
    /* The same for one statement with parameters; q has no types. */
    struct sc_error *(*update)(struct sc_db *db, const struct sc_db_query *q);
    /* Runs sessionInitStatement, so that it holds for the next `describe` or `query`. Borrows it until that has ended.
     * `has_fetch_size`: the option fetchsize is positive. NULL: `execute` does. */
    struct sc_error *(*initialize)(struct sc_db *db, const char *sql, bool has_fetch_size);
    /* The columns of a query, in `a`. The query returns no rows, so it may be run. */
    struct sc_error *(*describe)(struct sc_db *db, const char *sql, struct sc_arena *a, struct sc_db_column **ret,
                                 uint32_t *ret_n);
    /* Sets *ret to false if the query fails only because its table or schema does not exist. */
    struct sc_error *(*probe)(struct sc_db *db, const char *sql, bool *ret);

    /* Borrows `q` until the last row has been fetched. */
    struct sc_error *(*query)(struct sc_db *db, const struct sc_db_query *q);
    /* Fills row[0 .. n_types), whose strings and arrays last until the next call. *ret_has_row false: the server has
     * confirmed that the result is complete. */
    struct sc_error *(*fetch)(struct sc_db *db, struct sc_db_value *row, bool *ret_has_row);

    struct sc_error *(*begin)(struct sc_db *db, enum sc_db_isolation isolation);
    struct sc_error *(*commit)(struct sc_db *db);

    /* Inserts nothing, and fails if the server or its driver would refuse any rows of these types. */
    struct sc_error *(*check_insert)(struct sc_db *db, const struct sc_db_insert *insert);
    /* Borrows `insert` until end_insert. Values are converted to the columns' types as INSERT converts them. */
    struct sc_error *(*begin_insert)(struct sc_db *db, const struct sc_db_insert *insert);
    /* Copies the row, and sends it when enough have been buffered. */
    struct sc_error *(*insert)(struct sc_db *db, const struct sc_db_value *row);
    /* Returns when the server has accepted all rows. */
    struct sc_error *(*end_insert)(struct sc_db *db);
};

#define SC_DB_BACKEND(id) extern const struct sc_db_backend sc_db_##id;
#include "backends.def"
#undef SC_DB_BACKEND

/* The address, and what the options point to, must outlive the connection. *ret is NULL after an error. */
struct sc_error *sc_db_connect(const struct sc_db_address *address, const struct sc_db_options *options,
                               struct sc_db **ret);
/* Calls the backend's `initialize`, unless `sql` is NULL or empty. */
struct sc_error *sc_db_initialize(struct sc_db *db, const char *sql, bool has_fetch_size);
void sc_db_close(struct sc_db *db); /* NULL is allowed */

#endif
