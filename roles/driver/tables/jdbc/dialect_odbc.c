/* The databases that are reached through ODBC. Most columns are read with Spark's common types. Where a database lacks
 * the common types for CREATE TABLE, it gets those of Spark's dialect for it. */
#include "dialect.h"

#define ORACLE_DEFAULT_SCALE 10

/* Some databases cannot compare large objects, or have no literals of a type. A float or a time is read as another
 * type. */
static enum sc_jdbc_comparison compares(const struct sc_db_column *column, const struct sc_type *type) {
    if (column->sql_type == SC_SQL_REAL || column->sql_type == SC_SQL_TIME ||
        column->sql_type == SC_SQL_TIMESTAMP_WITH_TIMEZONE)
        return SC_JDBC_COMPARES_NULL;
    return sc_type_is_integral(type) || type->id == SC_T_DECIMAL ? SC_JDBC_COMPARES_ALL : SC_JDBC_COMPARES_ACCEPTED;
}

/* SQLite stores decimals as doubles, and dates and booleans as text or numbers. It converts a literal only to a
 * declared type. */
static enum sc_jdbc_comparison sqlite_compares(const struct sc_db_column *c, const struct sc_type *type) {
    const bool is_text =
        strcasestr(c->type_name, "CHAR") || strcasestr(c->type_name, "TEXT") || strcasestr(c->type_name, "CLOB");
    const bool is_number = sc_type_is_integral(type) || type->id == SC_T_DOUBLE ||
                           (type->id == SC_T_DECIMAL && c->sql_type == SC_SQL_BIGINT);
    const bool is_as_stored = is_text                        ? type->id == SC_T_STRING
                              : c->sql_type == SC_SQL_BINARY ? type->id == SC_T_BINARY
                                                             : is_number && c->sql_type != SC_SQL_LONGVARCHAR;
    return is_as_stored ? SC_JDBC_COMPARES_ALL : SC_JDBC_COMPARES_NULL;
}

/* ODBC reports a NUMBER without a precision as a floating-point type, which would round keys above 2^53. */
static struct sc_error *oracle_spark_type(const struct sc_jdbc_typing *typing, const struct sc_db_column *c,
                                          const struct sc_type **ret) {
    const bool is_number = !strcmp(c->type_name, "NUMBER") || !strcmp(c->type_name, "FLOAT");
    if (c->sql_type == SC_SQL_DOUBLE ? is_number : c->sql_type == SC_SQL_DECIMAL && !c->precision)
        SC_TRY_ALLOC(*ret = sc_type_decimal(typing->a, SC_DECIMAL_MAX, ORACLE_DEFAULT_SCALE));
    return NULL;
}

static struct sc_error *sqlserver_type(struct sc_arena *a, const struct sc_type *type, const char **ret) {
    static const char *const names[SC_T_COUNT] = {
        [SC_T_BOOLEAN] = "BIT",           [SC_T_BYTE] = "SMALLINT",         [SC_T_SHORT] = "SMALLINT",
        [SC_T_STRING] = "NVARCHAR(MAX)",  [SC_T_BINARY] = "VARBINARY(MAX)", [SC_T_TIMESTAMP] = "DATETIME",
        [SC_T_TIMESTAMP_NTZ] = "DATETIME"};
    (void)a;
    *ret = names[type->id];
    return NULL;
}

static struct sc_error *oracle_type(struct sc_arena *a, const struct sc_type *type, const char **ret) {
    static const char *const names[SC_T_COUNT] = {
        [SC_T_BOOLEAN] = "NUMBER(1)",    [SC_T_BYTE] = "NUMBER(3)",      [SC_T_SHORT] = "NUMBER(5)",
        [SC_T_INT] = "NUMBER(10)",       [SC_T_LONG] = "NUMBER(19)",     [SC_T_FLOAT] = "NUMBER(19, 4)",
        [SC_T_DOUBLE] = "NUMBER(19, 4)", [SC_T_STRING] = "VARCHAR2(255)"};
    (void)a;
    *ret = names[type->id];
    return NULL;
}

static struct sc_error *db2_type(struct sc_arena *a, const struct sc_type *type, const char **ret) {
    static const char *const names[SC_T_COUNT] = {
        [SC_T_BOOLEAN] = "BOOLEAN", [SC_T_BYTE] = "SMALLINT", [SC_T_SHORT] = "SMALLINT", [SC_T_STRING] = "CLOB"};
    (void)a;
    *ret = names[type->id];
    return NULL;
}

static const struct sc_jdbc_catalog_sql sqlite_catalog = {
    .default_tables = "SELECT name FROM sqlite_master WHERE type = 'table' AND substr(name, 1, 7) <> 'sqlite_'"};
static const struct sc_jdbc_catalog_sql oracle_catalog = {"SELECT username FROM all_users",
                                                          "SELECT table_name FROM all_tables WHERE owner = ?",
                                                          "SELECT table_name FROM user_tables"};
static const struct sc_jdbc_catalog_sql db2_catalog = {
    "SELECT rtrim(schemaname) FROM syscat.schemata",
    "SELECT tabname FROM syscat.tables WHERE type = 'T' AND tabschema = ?",
    "SELECT tabname FROM syscat.tables WHERE type = 'T' AND tabschema = CURRENT SCHEMA"};

/* With jdbc:odbc:, it may be any database. */
#define GENERIC_MEMBERS '"', SC_JDBC_NO_LIMIT, "DELETE FROM", .has_like_classes = true

static const struct sc_jdbc_dialect *refine(const struct sc_db_address *address, const char *product) {
    static const struct {
        const char *subprotocol, *product;
        struct sc_jdbc_dialect dialect;
    } products[] = {
        {"sqlite",
         "SQLite",
         {'"', SC_JDBC_LIMIT, "DELETE FROM", .has_transactional_ddl = true, .catalog = &sqlite_catalog,
          .compares = sqlite_compares}},
        {"sqlserver",
         NULL,
         {'"', SC_JDBC_NO_LIMIT, "TRUNCATE TABLE", .has_transactional_ddl = true, .has_like_classes = true,
          .database_type = sqlserver_type, .compares = compares}},
        {"oracle",
         NULL,
         {'"', SC_JDBC_FETCH_FIRST, "TRUNCATE TABLE", .can_cascade = true, .comment_table = "COMMENT ON TABLE",
          .comment_is = "IS", .catalog = &oracle_catalog, .spark_type = oracle_spark_type, .database_type = oracle_type,
          .compares = compares}},
        {"db2",
         NULL,
         {'"', SC_JDBC_FETCH_FIRST, "DELETE FROM", .comment_table = "COMMENT ON TABLE", .comment_is = "IS",
          .has_transactional_ddl = true, .catalog = &db2_catalog, .database_type = db2_type, .compares = compares}},
        {"",
         "Oracle",
         {GENERIC_MEMBERS, .catalog = &oracle_catalog, .spark_type = oracle_spark_type, .compares = compares}},
    };
    for (size_t i = 0; i < SC_COUNTOF(products); i++)
        if (!strcmp(products[i].subprotocol, address->subprotocol) ||
            (products[i].product && !strcmp(products[i].product, product)))
            return &products[i].dialect;
    return &sc_jdbc_dialect_odbc;
}

const struct sc_jdbc_dialect sc_jdbc_dialect_odbc = {GENERIC_MEMBERS, .refine = refine, .compares = compares};
