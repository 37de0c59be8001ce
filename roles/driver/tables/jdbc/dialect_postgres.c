/* The dialect of PostgreSQL. */
#include "dialect.h"

static bool is_named(const struct sc_db_column *c, const char *type_name) {
    return !strcmp(c->type_name, type_name);
}

static struct sc_error *spark_type(const struct sc_jdbc_typing *typing, const struct sc_db_column *c,
                                   const struct sc_type **ret) {
    if (c->sql_type == SC_SQL_SMALLINT || c->sql_type == SC_SQL_REAL)
        *ret = sc_type_of(c->sql_type == SC_SQL_REAL ? SC_T_FLOAT : SC_T_SHORT);
    else if (is_named(c, "bit") && c->precision != 1)
        *ret = sc_type_of(SC_T_BINARY);
    else if (is_named(c, "timestamptz") || is_named(c, "timetz"))
        *ret = sc_type_of(SC_T_TIMESTAMP);
    else if (is_named(c, "void"))
        *ret = sc_type_of(SC_T_VOID);
    else if (c->sql_type == SC_SQL_OTHER || is_named(c, "money"))
        *ret = sc_type_of(SC_T_STRING);
    else if (c->sql_type == SC_SQL_DECIMAL && c->dimensions && c->scale >= 0 && c->precision > SC_DECIMAL_MAX)
        SC_TRY_ALLOC(*ret = sc_type_decimal(typing->a, SC_DECIMAL_MAX, (unsigned)SC_MIN(c->scale, SC_DECIMAL_MAX)));
    return NULL;
}

static struct sc_error *database_type(struct sc_arena *a, const struct sc_type *type, const char **ret) {
    static const char *const names[SC_T_COUNT] = {[SC_T_BOOLEAN] = "BOOLEAN",
                                                  [SC_T_BYTE] = "SMALLINT",
                                                  [SC_T_SHORT] = "SMALLINT",
                                                  [SC_T_FLOAT] = "FLOAT4",
                                                  [SC_T_DOUBLE] = "FLOAT8",
                                                  [SC_T_BINARY] = "BYTEA",
                                                  [SC_T_TIMESTAMP] = "TIMESTAMP WITH TIME ZONE"};
    *ret = names[type->id];
    if (type->id != SC_T_ARRAY)
        return NULL;
    SC_TRY(sc_jdbc_database_type(&sc_jdbc_dialect_postgres, a, type->fields[0].type, ret));
    SC_TRY_ALLOC(*ret = sc_arena_printf(a, "%s[]", *ret));
    return NULL;
}

/* A literal that is read as a uuid, an enum or the like may not be a valid one. A time is read as a timestamp. */
static enum sc_jdbc_comparison compares(const struct sc_db_column *c, const struct sc_type *type) {
    (void)type;
    if (c->dimensions || c->sql_type == SC_SQL_TIME)
        return SC_JDBC_COMPARES_NULL;
    return c->sql_type == SC_SQL_OTHER || is_named(c, "oid") || is_named(c, "bit") || is_named(c, "money")
               ? SC_JDBC_COMPARES_ACCEPTED
               : SC_JDBC_COMPARES_ALL;
}

static void put_string(struct sc_buf *sql, struct sc_str text) {
    sc_db_postgres.put_literal(sql, &(struct sc_db_parameter){.type.kind = SC_DB_STRING, .value.s = text});
}

#define TABLES                                                                                                      \
    "SELECT relname::text FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace WHERE relkind IN ('r', 'p') " \
    "AND "

static const struct sc_jdbc_catalog_sql catalog = {
    "SELECT nspname::text FROM pg_namespace WHERE nspname !~ '^pg_(toast|temp_)'", TABLES "nspname = ?",
    TABLES "nspname = current_schema()"};

const struct sc_jdbc_dialect sc_jdbc_dialect_postgres = {
    .quote = '"',
    .limit = SC_JDBC_LIMIT,
    .truncate = "TRUNCATE TABLE ONLY",
    .can_cascade = true,
    .comment_table = "COMMENT ON TABLE",
    .comment_is = "IS",
    .has_transactional_ddl = true,
    .lacks_escapes = true,
    .catalog = &catalog,
    .name_bytes_max = 63,
    .spark_type = spark_type,
    .database_type = database_type,
    .compares = compares,
    .put_string = put_string,
};
