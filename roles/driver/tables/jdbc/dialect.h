/* What differs between databases in the SQL that the driver writes, and in Spark's choice of types. Static and pure. */
#ifndef SC_JDBC_DIALECT_H
#define SC_JDBC_DIALECT_H

#include "net/database/database.h"
#include "roles/common/column/type.h"

/* Which filters on a column are pushed down. As in Spark, the database then compares by its own types and collations.
 * Each includes those before it. */
enum sc_jdbc_comparison {
    SC_JDBC_COMPARES_NOTHING,
    SC_JDBC_COMPARES_NULL,     /* IS NULL. The values that are read are not those that the database would compare */
    SC_JDBC_COMPARES_ACCEPTED, /* comparisons, IN and LIKE, unless the database rejects the operator or a literal */
    SC_JDBC_COMPARES_ALL,      /* it need not be asked */
};

enum sc_jdbc_limit { SC_JDBC_NO_LIMIT, SC_JDBC_LIMIT, SC_JDBC_FETCH_FIRST };

struct sc_jdbc_typing {
    struct sc_arena *a; /* of the results */
    bool prefers_ntz;   /* the option preferTimestampNTZ */
};

/* For JDBCTableCatalog. Queries return names, and a question mark stands for a schema's. */
struct sc_jdbc_catalog_sql {
    const char *schemas;         /* NULL: the database has none */
    const char *tables;          /* of a schema */
    const char *default_tables;  /* those that need no schema in their names */
    const char *contents;        /* of a schema, where DROP SCHEMA would remove them all; else NULL */
    bool renames_across_schemas; /* and so the new name needs its schema */
    bool modifies_columns;       /* MODIFY COLUMN takes the place of ALTER COLUMN */
};

/* One for each row of net/database/backends.def. Every method but `compares` may be NULL. */
struct sc_jdbc_dialect {
    char quote; /* around an identifier, and doubled within it */
    enum sc_jdbc_limit limit;
    const char *truncate;      /* before the table's name: "TRUNCATE TABLE" */
    bool can_cascade;          /* TRUNCATE takes CASCADE */
    const char *comment_table; /* with comment_is: COMMENT ON TABLE name IS 'text'. NULL: tables have no comments */
    const char *comment_is;
    bool has_transactional_ddl; /* DROP TABLE can be rolled back */
    bool has_if_not_exists;     /* for CREATE TABLE */
    bool has_like_classes;      /* [a-z] may be a wildcard in LIKE */
    bool lacks_escapes;         /* neither the server nor its client library knows those of JDBC, such as {d '...'} */
    const struct sc_jdbc_catalog_sql *catalog; /* NULL: by the standard information_schema */
    size_t name_bytes_max;                     /* it cuts longer identifiers without an error; 0: it does not */

    /* The dialect for this address, if the backend serves several databases. `product` is as in struct sc_db. */
    const struct sc_jdbc_dialect *(*refine)(const struct sc_db_address *address, const char *product);
    /* The type of a column or, for an array, of its elements. Leaves *ret NULL for Spark's common mapping. */
    struct sc_error *(*spark_type)(const struct sc_jdbc_typing *typing, const struct sc_db_column *column,
                                   const struct sc_type **ret);
    /* For CREATE TABLE. Leaves *ret NULL for Spark's common mapping, which has no arrays. */
    struct sc_error *(*database_type)(struct sc_arena *a, const struct sc_type *type, const char **ret);
    /* Of a column that is read as `type`, with a parameter of that type. Strings are STRING here. */
    enum sc_jdbc_comparison (*compares)(const struct sc_db_column *column, const struct sc_type *type);
    /* Appends a string literal, for statements that take no parameters. NULL: quotes are doubled. */
    void (*put_string)(struct sc_buf *sql, struct sc_str text);
};

#define SC_DB_BACKEND(id) extern const struct sc_jdbc_dialect sc_jdbc_dialect_##id;
#include "net/database/backends.def"
#undef SC_DB_BACKEND

const struct sc_jdbc_dialect *sc_jdbc_dialect_of(const struct sc_db_address *address,
                                                 const char *product); /* never NULL */
void sc_jdbc_put_identifier(struct sc_buf *sql, const struct sc_jdbc_dialect *d, struct sc_str name);
/* INVALID_ARGUMENT if the database would cut the name, and so take it for others that begin alike. */
struct sc_error *sc_jdbc_check_name(const struct sc_jdbc_dialect *d, struct sc_str name);
/* The same for each part of a name that is written in the database's SQL, with or without quotes. */
struct sc_error *sc_jdbc_check_sql_name(const struct sc_jdbc_dialect *d, const char *sql);
/* The dialect's mapping, or else the common one. The first may return CHAR and VARCHAR. */
struct sc_error *sc_jdbc_spark_type(const struct sc_jdbc_dialect *d, const struct sc_jdbc_typing *typing,
                                    const struct sc_db_column *column, const struct sc_type **ret);
struct sc_error *sc_jdbc_database_type(const struct sc_jdbc_dialect *d, struct sc_arena *a, const struct sc_type *type,
                                       const char **ret);

#endif
