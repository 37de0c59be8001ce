/* MySQL and MariaDB, with the types of Spark's MySQLDialect. */
#include <strings.h>

#include "dialect.h"

#define UNSPECIFIED_SCALE 31

static bool is_named(const struct sc_db_column *column, const char *name) {
    return !strcmp(column->type_name, name);
}

static enum sc_type_id type_id(const struct sc_db_column *c) {
    switch (c->sql_type) {
    case SC_SQL_TINYINT:
        return c->is_unsigned ? SC_T_SHORT : SC_T_BYTE;
    case SC_SQL_SMALLINT:
        return c->is_unsigned ? SC_T_INT : SC_T_SHORT;
    case SC_SQL_INTEGER:
        return is_named(c, "MEDIUMINT") ? SC_T_INT : SC_T_COUNT;
    case SC_SQL_REAL:
        return c->is_unsigned ? SC_T_DOUBLE : SC_T_FLOAT;
    case SC_SQL_BIT:
        return c->precision > 1 ? SC_T_BINARY : SC_T_BOOLEAN;
    case SC_SQL_TIMESTAMP:
        return is_named(c, "TIMESTAMP") ? SC_T_TIMESTAMP : SC_T_COUNT;
    default:
        return SC_T_COUNT;
    }
}

static struct sc_error *spark_type(const struct sc_jdbc_typing *typing, const struct sc_db_column *column,
                                   const struct sc_type **ret) {
    const enum sc_type_id id = type_id(column);
    (void)typing;
    *ret = id == SC_T_COUNT ? NULL : sc_type_of(id);
    return NULL;
}

static struct sc_error *database_type(struct sc_arena *a, const struct sc_type *type, const char **ret) {
    static const char *const names[SC_T_COUNT] = {[SC_T_BYTE] = "TINYINT",
                                                  [SC_T_SHORT] = "SMALLINT",
                                                  [SC_T_FLOAT] = "FLOAT",
                                                  [SC_T_STRING] = "LONGTEXT",
                                                  [SC_T_TIMESTAMP_NTZ] = "DATETIME"};
    (void)a;
    *ret = names[type->id];
    return NULL;
}

/* FLOAT, TIME, YEAR, BIT(n) and geometries are not read as they are stored, and DOUBLE(m, d) compares with a tolerance.
 */
static enum sc_jdbc_comparison compares(const struct sc_db_column *c, const struct sc_type *type) {
    const bool is_converted = c->sql_type == SC_SQL_REAL || c->sql_type == SC_SQL_TIME || is_named(c, "YEAR") ||
                              is_named(c, "GEOMETRY") || (c->sql_type == SC_SQL_BIT && type->id != SC_T_BOOLEAN) ||
                              (c->sql_type == SC_SQL_DOUBLE && c->scale < UNSPECIFIED_SCALE);
    return is_converted ? SC_JDBC_COMPARES_NULL : SC_JDBC_COMPARES_ALL;
}

static enum sc_jdbc_comparison compares_no_dates(const struct sc_db_column *c, const struct sc_type *type) {
    return c->sql_type == SC_SQL_DATE || c->sql_type == SC_SQL_TIMESTAMP ? SC_JDBC_COMPARES_NOTHING : compares(c, type);
}

/* Doubling both is safe with and without NO_BACKSLASH_ESCAPES. */
static void put_string(struct sc_buf *sql, struct sc_str text) {
    sc_put_u8(sql, '\'');
    for (size_t i = 0; i < text.n; i++) {
        if (text.p[i] == '\'' || text.p[i] == '\\')
            sc_put_u8(sql, (uint8_t)text.p[i]);
        sc_put_u8(sql, (uint8_t)text.p[i]);
    }
    sc_put_u8(sql, '\'');
}

#define TABLES "SELECT table_name FROM information_schema.tables WHERE table_schema = "

static const struct sc_jdbc_catalog_sql catalog = {"SELECT schema_name FROM information_schema.schemata",
                                                   TABLES "? AND table_type <> 'VIEW'",
                                                   TABLES "database() AND table_type <> 'VIEW'",
                                                   TABLES "?",
                                                   .renames_across_schemas = true,
                                                   .modifies_columns = true};

#define COMMON_MEMBERS                                                                                              \
    .quote = '`', .limit = SC_JDBC_LIMIT, .truncate = "TRUNCATE TABLE", .comment_table = "ALTER TABLE",             \
    .comment_is = "COMMENT =", .has_if_not_exists = true, .spark_type = spark_type, .database_type = database_type, \
    .put_string = put_string, .catalog = &catalog

/* The server does not know that its zero dates are read as other values. */
static const struct sc_jdbc_dialect *refine(const struct sc_db_address *address, const char *product) {
    static const struct sc_jdbc_dialect converting_zero_dates = {COMMON_MEMBERS, .compares = compares_no_dates};
    const char *behavior = sc_db_property(address, "zeroDateTimeBehavior");
    (void)product;
    return behavior && strcasecmp(behavior, "EXCEPTION") != 0 ? &converting_zero_dates : &sc_jdbc_dialect_mysql;
}

const struct sc_jdbc_dialect sc_jdbc_dialect_mysql = {COMMON_MEMBERS, .refine = refine, .compares = compares};
