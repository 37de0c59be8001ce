/* The mappings of types that Spark uses where a dialect has none of its own. */
#include "jdbc.h"
#include "net/database/convert.h"

#define DEFAULT_SCALE 18

const struct sc_jdbc_dialect *sc_jdbc_dialect_of(const struct sc_db_address *address, const char *product) {
    const struct sc_jdbc_dialect *d = NULL;
#define SC_DB_BACKEND(id) d = !d || address->backend == &sc_db_##id ? &sc_jdbc_dialect_##id : d;
#include "net/database/backends.def"
#undef SC_DB_BACKEND
    return d->refine ? d->refine(address, product) : d;
}

void sc_jdbc_put_identifier(struct sc_buf *sql, const struct sc_jdbc_dialect *d, struct sc_str name) {
    sc_db_put_quoted(sql, d->quote, name);
}

static struct sc_error *check_length(const struct sc_jdbc_dialect *d, struct sc_str shown, size_t n_bytes) {
    if (!d->name_bytes_max || n_bytes <= d->name_bytes_max)
        return NULL;
    return SC_ERR(INVALID_ARGUMENT, {"what", SC_F("Cannot use the name " SC_STR_FMT, SC_STR_ARG(shown))},
                  {"reason", SC_F("the database would cut its %zu bytes to %zu, and could take it for another name; "
                                  "shorten it",
                                  n_bytes, d->name_bytes_max)});
}

struct sc_error *sc_jdbc_check_name(const struct sc_jdbc_dialect *d, struct sc_str name) {
    return check_length(d, name, name.n);
}

struct sc_error *sc_jdbc_check_sql_name(const struct sc_jdbc_dialect *d, const char *sql) {
    const char *part = sql;
    size_t n_bytes = 0;
    bool is_quoted = false;
    for (const char *at = sql;; at++) {
        if (*at && *at == d->quote) {
            n_bytes += is_quoted && at[1] == d->quote; /* a doubled one stands for itself */
            is_quoted = !is_quoted;
        } else if (*at && (is_quoted || !strchr(". \t\r\n", *at))) {
            n_bytes++;
        } else {
            SC_TRY(check_length(d, (struct sc_str){part, (size_t)(at - part)}, n_bytes));
            if (!*at)
                return NULL;
            part = at + 1;
            n_bytes = 0;
        }
    }
}

/* Of more than 38 digits, those of the fraction go first. */
static const struct sc_type *decimal_type(struct sc_arena *a, int64_t precision, int64_t scale) {
    if (precision <= 0 && scale <= 0)
        return sc_type_decimal(a, SC_DECIMAL_MAX, DEFAULT_SCALE);
    precision = scale < 0 ? precision - scale : SC_MAX(precision, scale);
    const int64_t excess = SC_MAX(precision - SC_DECIMAL_MAX, (int64_t)0);
    return sc_type_decimal(a, (unsigned)(precision - excess), (unsigned)SC_MAX(scale - excess, (int64_t)0));
}

static const struct sc_type *sized_string(struct sc_arena *a, enum sc_type_id id, int32_t length) {
    if (length <= 0 || length == INT32_MAX)
        return sc_type_of(SC_T_STRING);
    struct sc_type *t = SC_NEW(a, struct sc_type);
    if (t)
        *t = (struct sc_type){.id = (uint8_t)id, .length = (uint32_t)length};
    return t;
}

static struct sc_error *common_spark_type(const struct sc_jdbc_typing *typing, const struct sc_db_column *c,
                                          const struct sc_type **ret) {
    static const struct {
        enum sc_db_sql_type from;
        enum sc_type_id to;
    } plain[] = {
        {SC_SQL_NULL, SC_T_VOID},       {SC_SQL_BIT, SC_T_BOOLEAN},
        {SC_SQL_BOOLEAN, SC_T_BOOLEAN}, {SC_SQL_TINYINT, SC_T_INT},
        {SC_SQL_SMALLINT, SC_T_INT},    {SC_SQL_FLOAT, SC_T_FLOAT},
        {SC_SQL_REAL, SC_T_DOUBLE},     {SC_SQL_DOUBLE, SC_T_DOUBLE},
        {SC_SQL_BINARY, SC_T_BINARY},   {SC_SQL_LONGVARCHAR, SC_T_STRING},
        {SC_SQL_DATE, SC_T_DATE},       {SC_SQL_TIMESTAMP_WITH_TIMEZONE, SC_T_TIMESTAMP},
    };
    for (size_t i = 0; i < SC_COUNTOF(plain); i++)
        if (plain[i].from == c->sql_type)
            *ret = sc_type_of(plain[i].to);
    if (c->sql_type == SC_SQL_INTEGER)
        *ret = sc_type_of(c->is_unsigned ? SC_T_LONG : SC_T_INT);
    else if (c->sql_type == SC_SQL_BIGINT)
        *ret = c->is_unsigned ? sc_type_decimal(typing->a, 20, 0) : sc_type_of(SC_T_LONG);
    else if (c->sql_type == SC_SQL_DECIMAL)
        *ret = decimal_type(typing->a, c->precision, c->scale);
    else if (c->sql_type == SC_SQL_CHAR || c->sql_type == SC_SQL_VARCHAR)
        *ret = sized_string(typing->a, c->sql_type == SC_SQL_CHAR ? SC_T_CHAR : SC_T_VARCHAR, c->precision);
    else if (c->sql_type == SC_SQL_TIME || c->sql_type == SC_SQL_TIMESTAMP)
        *ret = sc_type_of(typing->prefers_ntz ? SC_T_TIMESTAMP_NTZ : SC_T_TIMESTAMP);
    else if (!*ret)
        return SC_ERR(JDBC_UNRECOGNIZED_TYPE, {"typeName", SC_F("%s of the column %s", c->type_name, c->name)},
                      {"jdbcType", SC_F("%d", (int)c->sql_type)});
    return *ret ? NULL : sc_error_no_memory();
}

struct sc_error *sc_jdbc_spark_type(const struct sc_jdbc_dialect *d, const struct sc_jdbc_typing *typing,
                                    const struct sc_db_column *column, const struct sc_type **ret) {
    *ret = NULL;
    if (d->spark_type)
        SC_TRY(d->spark_type(typing, column, ret));
    if (!*ret)
        SC_TRY(common_spark_type(typing, column, ret));
    for (unsigned i = 0; i < column->dimensions; i++) {
        struct array {
            struct sc_type type;
            struct sc_field element;
        } *array = SC_NEW(typing->a, struct array);
        SC_TRY_ALLOC(array);
        array->element = (struct sc_field){.name = SC_STR("element"), .type = *ret, .nullable = true};
        array->type = (struct sc_type){.id = SC_T_ARRAY, .n_fields = 1, .fields = &array->element};
        *ret = &array->type;
    }
    return NULL;
}

static struct sc_error *no_type(struct sc_arena *a, const struct sc_type *type) {
    return SC_ERR(JDBC_NO_TYPE, {"catalogString", sc_type_name(a, type)});
}

struct sc_error *sc_jdbc_database_type(const struct sc_jdbc_dialect *d, struct sc_arena *a, const struct sc_type *type,
                                       const char **ret) {
    static const char *const names[SC_T_COUNT] = {
        [SC_T_BOOLEAN] = "BIT(1)", [SC_T_BYTE] = "BYTE",           [SC_T_SHORT] = "INTEGER",
        [SC_T_INT] = "INTEGER",    [SC_T_LONG] = "BIGINT",         [SC_T_FLOAT] = "REAL",
        [SC_T_STRING] = "TEXT",    [SC_T_BINARY] = "BLOB",         [SC_T_DOUBLE] = "DOUBLE PRECISION",
        [SC_T_DATE] = "DATE",      [SC_T_TIMESTAMP] = "TIMESTAMP", [SC_T_TIMESTAMP_NTZ] = "TIMESTAMP"};
    *ret = NULL;
    if (d->database_type)
        SC_TRY(d->database_type(a, type, ret));
    if (*ret || (*ret = names[type->id]))
        return NULL;
    if (type->id == SC_T_DECIMAL)
        *ret = sc_arena_printf(a, "DECIMAL(%u,%u)", type->precision, type->scale);
    else if (sc_type_is_string(type))
        *ret = sc_arena_printf(a, "%s(%" PRIu32 ")", type->id == SC_T_CHAR ? "CHAR" : "VARCHAR", type->length);
    else
        return no_type(a, type);
    return *ret ? NULL : sc_error_no_memory();
}

struct sc_error *sc_jdbc_value_type(struct sc_arena *a, const struct sc_type *type, struct sc_db_type *ret) {
    const struct sc_type *t = type;
    *ret = (struct sc_db_type){0};
    for (; t->id == SC_T_ARRAY && ret->dimensions < SC_DB_DIMENSIONS_MAX; t = t->fields[0].type)
        ret->dimensions++;
    if (sc_type_is_integral(t)) {
        ret->kind = SC_DB_INT;
        ret->bytes = (uint8_t)sc_phys_size(sc_phys_of(t));
    } else if (t->id == SC_T_DECIMAL) {
        ret->kind = SC_DB_DECIMAL;
        ret->scale = t->scale;
    } else if (sc_type_is_string(t) || t->id == SC_T_VOID || t->id == SC_T_BINARY) {
        ret->kind = t->id == SC_T_BINARY ? SC_DB_BINARY : SC_DB_STRING;
    } else if (t->id == SC_T_FLOAT || t->id == SC_T_DOUBLE) {
        ret->kind = t->id == SC_T_FLOAT ? SC_DB_FLOAT : SC_DB_DOUBLE;
    } else if (t->id == SC_T_DATE || t->id == SC_T_TIMESTAMP || t->id == SC_T_TIMESTAMP_NTZ) {
        ret->kind = t->id == SC_T_DATE ? SC_DB_DATE : SC_DB_TIMESTAMP;
        ret->is_instant = t->id == SC_T_TIMESTAMP;
    } else if (t->id == SC_T_BOOLEAN) {
        ret->kind = SC_DB_BOOL;
    } else {
        return no_type(a, type);
    }
    return NULL;
}
