/* ODBC: the columns and rows of a result. Values are fetched in parts by SQLGetData, so no length is trusted. */
#include "odbc_private.h"

#define NAME_BYTES 1024
#define PART_BYTES_MIN 4096
#define SQLITE_PART_BYTES_MIN 128 /* its driver fills the rest of the buffer with zeros */
#define SQL_SERVER_TIME (-154)
#define SQL_SERVER_DATETIMEOFFSET (-155)
#define DB2_BLOB (-98)
#define ACTION "read the result"

/* ---- columns ---- */

/* Spark reads the types that are not listed as strings, where it reads them at all. ODBC's FLOAT is a double. */
static const struct {
    SQLSMALLINT id;
    enum sc_db_sql_type sql_type;
} sql_types[] = {
    {SQL_BIT, SC_SQL_BIT},
    {SQL_TINYINT, SC_SQL_TINYINT},
    {SQL_SMALLINT, SC_SQL_SMALLINT},
    {SQL_INTEGER, SC_SQL_INTEGER},
    {SQL_BIGINT, SC_SQL_BIGINT},
    {SQL_REAL, SC_SQL_REAL},
    {SQL_FLOAT, SC_SQL_DOUBLE},
    {SQL_DOUBLE, SC_SQL_DOUBLE},
    {SQL_DECIMAL, SC_SQL_DECIMAL},
    {SQL_NUMERIC, SC_SQL_DECIMAL},
    {SQL_CHAR, SC_SQL_CHAR},
    {SQL_VARCHAR, SC_SQL_VARCHAR},
    {SQL_BINARY, SC_SQL_BINARY},
    {SQL_VARBINARY, SC_SQL_BINARY},
    {SQL_LONGVARBINARY, SC_SQL_BINARY},
    {DB2_BLOB, SC_SQL_BINARY},
    {SQL_TYPE_DATE, SC_SQL_DATE},
    {SQL_TYPE_TIME, SC_SQL_TIME},
    {SQL_SERVER_TIME, SC_SQL_TIME},
    {SQL_TYPE_TIMESTAMP, SC_SQL_TIMESTAMP},
    {SQL_SERVER_DATETIMEOFFSET, SC_SQL_TIMESTAMP_WITH_TIMEZONE},
};

/* Declared types as SQLite's JDBC driver reports them, which takes only INTEGER among the integers for signed. */
static const struct {
    const char *name;
    enum sc_db_sql_type sql_type;
    bool is_unsigned;
} sqlite_types[] = {
    {"BOOLEAN", SC_SQL_BOOLEAN},
    {"BIT", SC_SQL_BOOLEAN},
    {"BYTE", SC_SQL_TINYINT},
    {"TINYINT", SC_SQL_TINYINT},
    {"SMALLINT", SC_SQL_SMALLINT},
    {"INT2", SC_SQL_SMALLINT},
    {"INTEGER", SC_SQL_INTEGER},
    {"INT", SC_SQL_INTEGER, true},
    {"MEDIUMINT", SC_SQL_INTEGER, true},
    {"BIGINT", SC_SQL_BIGINT, true},
    {"INT8", SC_SQL_BIGINT, true},
    {"UNSIGNED BIG INT", SC_SQL_BIGINT, true},
    {"REAL", SC_SQL_REAL},
    {"FLOAT", SC_SQL_FLOAT},
    {"DOUBLE", SC_SQL_DOUBLE},
    {"DOUBLE PRECISION", SC_SQL_DOUBLE},
    {"DECIMAL", SC_SQL_DECIMAL},
    {"NUMERIC", SC_SQL_DECIMAL},
    {"CHAR", SC_SQL_CHAR},
    {"CHARACTER", SC_SQL_CHAR},
    {"NCHAR", SC_SQL_CHAR},
    {"VARCHAR", SC_SQL_VARCHAR},
    {"BLOB", SC_SQL_BINARY},
    {"BINARY", SC_SQL_BINARY},
    {"DATE", SC_SQL_DATE},
    {"DATETIME", SC_SQL_TIMESTAMP},
    {"TIMESTAMP", SC_SQL_TIMESTAMP},
};

static int32_t take_type_argument(const char **text, const char *separator) {
    char *end;
    *text += strcspn(*text, separator);
    const long value = **text ? strtol(*text + 1, &end, 10) : 0;
    return (int32_t)SC_MAX(SC_MIN(value, INT32_MAX), 0);
}

static void apply_declared_type(struct sc_db_column *c) {
    const char *declared = c->type_name;
    const struct sc_str name = sc_str_trim((struct sc_str){declared, strcspn(declared, "(")});
    c->precision = take_type_argument(&declared, "(");
    c->scale = take_type_argument(&declared, ",");
    c->sql_type = SC_SQL_LONGVARCHAR;
    c->is_unsigned = false;
    for (size_t i = 0; i < SC_COUNTOF(sqlite_types); i++)
        if (sc_str_ieqc(name, sqlite_types[i].name)) {
            c->sql_type = sqlite_types[i].sql_type;
            c->is_unsigned = sqlite_types[i].is_unsigned;
        }
}

static struct sc_error *describe_column(struct sc_odbc *o, struct sc_arena *a, SQLUSMALLINT number,
                                        struct sc_db_column *ret) {
    char name[NAME_BYTES] = "", type_name[NAME_BYTES] = "";
    SQLSMALLINT length = 0, type = 0, scale = 0, is_nullable;
    SQLULEN size = 0;
    SQLLEN is_unsigned = 0;
    SC_TRY(sc_odbc_check(o,
                         o->fn.SQLDescribeCol(o->statement, number, (SQLCHAR *)name, sizeof name, &length, &type, &size,
                                              &scale, &is_nullable),
                         ACTION));
    if (length >= NAME_BYTES - 1)
        return sc_db_error(&o->db, ACTION, NULL, SC_F("the name of column %u is too long; give it an alias", number));
    SC_TRY(sc_odbc_check(
        o, o->fn.SQLColAttribute(o->statement, number, SQL_DESC_TYPE_NAME, type_name, sizeof type_name, &length, NULL),
        ACTION));
    SC_TRY(sc_odbc_check(o, o->fn.SQLColAttribute(o->statement, number, SQL_DESC_UNSIGNED, NULL, 0, NULL, &is_unsigned),
                         ACTION));
    *ret = (struct sc_db_column){sc_arena_strdup(a, name), sc_arena_strdup(a, type_name), SC_SQL_LONGVARCHAR,
                                 .precision = size > INT32_MAX ? 0 : (int32_t)size, .scale = scale};
    if (!ret->name || !ret->type_name)
        return sc_error_no_memory();
    ret->is_unsigned = is_unsigned;
    for (size_t i = 0; i < SC_COUNTOF(sql_types); i++)
        if (sql_types[i].id == type)
            ret->sql_type = sql_types[i].sql_type;
    return NULL;
}

/* Passes over the row counts of the statements in prepareQuery. */
static struct sc_error *count_columns(struct sc_odbc *o, uint32_t *ret) {
    for (SQLRETURN status = SQL_SUCCESS; status != SQL_NO_DATA;) {
        SQLSMALLINT n = 0;
        SC_TRY(sc_odbc_check(o, o->fn.SQLNumResultCols(o->statement, &n), ACTION));
        *ret = (uint32_t)n;
        if (n > 0)
            return NULL;
        SC_TRY(SC_ODBC_WATCH(o, status = o->fn.SQLMoreResults(o->statement), "run the query"));
    }
    return sc_db_error(&o->db, ACTION, NULL, "the statement returns no rows");
}

/* SQLite's driver reports no reliable precision or scale, but a view has the types as they are declared. */
static struct sc_error *read_declared_types(struct sc_odbc *o, struct sc_arena *a, const char *sql,
                                            struct sc_db_column *columns, uint32_t n) {
    static const struct sc_db_type string = {SC_DB_STRING};
    const struct sc_db_query types = {SC_STR("SELECT type FROM pragma_table_info('sparkc_columns') ORDER BY cid"),
                                      .types = &string, .n_types = 1};
    const char *view = sc_arena_printf(a, "CREATE TEMPORARY VIEW sparkc_columns AS %s", sql);
    SC_TRY_ALLOC(view);
    SC_TRY(o->db.backend->execute(&o->db, view));
    SC_TRY(sc_odbc_query(&o->db, &types));
    for (uint32_t i = 0; i < n; i++) {
        struct sc_db_value type = {0};
        bool has_row;
        SC_TRY(sc_odbc_fetch(&o->db, &type, &has_row));
        if (!has_row)
            return sc_db_error(&o->db, ACTION, NULL, "SQLite lists too few of its columns");
        SC_TRY_ALLOC(columns[i].type_name = sc_arena_str(a, type.s).p);
        apply_declared_type(&columns[i]);
    }
    return o->db.backend->execute(&o->db, "DROP VIEW sparkc_columns");
}

struct sc_error *sc_odbc_describe(struct sc_db *db, const char *sql, struct sc_arena *a, struct sc_db_column **ret,
                                  uint32_t *ret_n) {
    struct sc_odbc *o = (struct sc_odbc *)db;
    SC_TRY(sc_odbc_reset(o, 0));
    SC_TRY(sc_odbc_run(o, sql, "run the query"));
    SC_TRY(count_columns(o, ret_n));
    SC_TRY_ALLOC(*ret = SC_NEW_N(a, struct sc_db_column, *ret_n));
    for (uint32_t i = 0; i < *ret_n; i++)
        SC_TRY(describe_column(o, a, (SQLUSMALLINT)(i + 1), &(*ret)[i]));
    return o->is_sqlite ? read_declared_types(o, a, sql, *ret, *ret_n) : sc_odbc_reset(o, 0);
}

/* ---- starting a query ---- */

/* Databases differ in the escapes and the character sets of their literals. */
static bool needs_binding(const struct sc_odbc *o, const struct sc_db_parameter *p) {
    bool is_plain = p->type.kind != SC_DB_BINARY;
    for (size_t i = 0; p->type.kind == SC_DB_STRING && i < p->value.s.n; i++) {
        const char c = p->value.s.p[i];
        is_plain &= c >= ' ' && c <= '~' && !strchr("\\'{}?", c);
    }
    return !is_plain && !o->is_sqlite; /* whose driver streams no result of a statement with parameters */
}

static struct sc_error *bind_bytes(struct sc_odbc *o, uint32_t number, const struct sc_db_parameter *p) {
    const bool is_string = p->type.kind == SC_DB_STRING;
    struct sc_buf wide = {0};
    if (is_string)
        sc_charset_convert(&o->to_wide, &(struct sc_str){p->value.s.p, p->value.s.n}, 0, &wide);
    const struct sc_str bytes = is_string ? (struct sc_str){(const char *)wide.p, wide.n} : p->value.s;
    SQLLEN *length = sc_arena_zalloc(&o->mem, 1, sizeof *length + bytes.n + sizeof(SQLWCHAR)); /* then the value */
    if (length && bytes.n)
        memcpy(length + 1, bytes.p, bytes.n);
    const bool has_failed = !length || wide.failed;
    sc_buf_free(&wide);
    if (has_failed)
        return sc_error_no_memory();
    if (number > INT16_MAX)
        return sc_db_error(&o->db, "run the query", "07009", "it has more than 32767 parameters");
    *length = (SQLLEN)bytes.n;
    return sc_odbc_check(
        o,
        o->fn.SQLBindParameter(o->statement, (SQLUSMALLINT)number, SQL_PARAM_INPUT,
                               is_string ? SQL_C_WCHAR : SQL_C_BINARY, is_string ? SQL_WVARCHAR : SQL_VARBINARY,
                               SC_MAX(bytes.n >> is_string, (size_t)1), 0, length + 1, *length, length),
        "run the query");
}

static struct sc_error *put_query(struct sc_odbc *o, const struct sc_db_query *q) {
    size_t from = 0;
    for (uint32_t i = 0, n_bound = 0; i < q->n_parameters; from = q->parameters[i++].at) {
        sc_put_bytes(&o->scratch, q->sql.p + from, q->parameters[i].at - from);
        if (needs_binding(o, &q->parameters[i])) {
            sc_put_u8(&o->scratch, '?');
            SC_TRY(bind_bytes(o, ++n_bound, &q->parameters[i]));
        } else {
            sc_db_put_literal(&o->scratch, &q->parameters[i]);
        }
    }
    sc_put_bytes(&o->scratch, q->sql.p + from, q->sql.n - from);
    return NULL;
}

/* SQLite's driver prints a double with 15 digits, ends a string at a NUL, and decodes one that looks like x'00'. */
static void put_exact_projection(struct sc_buf *sql, const struct sc_db_query *q) {
    for (uint32_t i = 0; i < q->n_types; i++) {
        const enum sc_db_kind kind = q->types[i].kind;
        sc_put_fmt(sql, "%s", i ? ", " : "SELECT ");
        if (kind == SC_DB_DOUBLE)
            sc_put_fmt(sql, "CASE typeof(c%u) WHEN 'real' THEN quote(c%u) ELSE c%u END", i, i, i);
        else if (kind == SC_DB_STRING || kind == SC_DB_BINARY)
            sc_put_fmt(sql, "CASE WHEN instr(c%u, char(0)) OR c%u LIKE 'x''%%' THEN CAST(c%u AS BLOB) ELSE c%u END", i,
                       i, i, i);
        else
            sc_put_fmt(sql, "c%u", i);
    }
    sc_put_fmt(sql, " FROM (WITH sparkc_rows");
    for (uint32_t i = 0; i < q->n_types; i++)
        sc_put_fmt(sql, "%sc%u", i ? ", " : "(", i);
    sc_put_fmt(sql, ") AS (");
}

struct sc_error *sc_odbc_update(struct sc_db *db, const struct sc_db_query *q) {
    struct sc_odbc *o = (struct sc_odbc *)db;
    SC_TRY(sc_odbc_reset(o, 0));
    o->fn.SQLFreeStmt(o->statement, SQL_RESET_PARAMS);
    SC_TRY(put_query(o, q));
    sc_put_u8(&o->scratch, 0);
    if (o->scratch.failed)
        return sc_error_no_memory();
    SC_TRY(sc_odbc_run(o, (const char *)o->scratch.p, "run a statement"));
    o->fn.SQLFreeStmt(o->statement, SQL_RESET_PARAMS);
    return sc_odbc_reset(o, 0);
}

struct sc_error *sc_odbc_query(struct sc_db *db, const struct sc_db_query *q) {
    struct sc_odbc *o = (struct sc_odbc *)db;
    struct sc_buf *sql = &o->scratch;
    const bool is_wrapped = o->is_sqlite && q->n_types;
    uint32_t n_columns;
    SC_TRY(sc_odbc_reset(o, q->n_types));
    o->fn.SQLFreeStmt(o->statement, SQL_RESET_PARAMS);
    if (is_wrapped)
        put_exact_projection(sql, q);
    SC_TRY(put_query(o, q));
    if (is_wrapped)
        sc_put_fmt(sql, "\n) SELECT * FROM sparkc_rows)");
    sc_put_u8(sql, 0);
    if (sql->failed)
        return sc_error_no_memory();
    SC_TRY(sc_odbc_run(o, (const char *)sql->p, "run the query"));
    SC_TRY(count_columns(o, &n_columns));
    if (n_columns != SC_MAX(q->n_types, 1))
        return sc_db_error(db, ACTION, NULL, SC_F("it has %u columns instead of %u", n_columns, q->n_types));
    o->query = q;
    return NULL;
}

/* ---- values ---- */

static struct sc_error *get_parts(struct sc_odbc *o, uint32_t i, SQLSMALLINT c_type, struct sc_buf *out,
                                  bool *ret_is_null) {
    const size_t terminator = c_type == SQL_C_CHAR ? 1 : c_type == SQL_C_WCHAR ? sizeof(SQLWCHAR) : 0;
    *ret_is_null = false;
    for (size_t wanted = (out->n = 0, o->is_sqlite ? SQLITE_PART_BYTES_MIN : PART_BYTES_MIN);;) {
        SQLLEN remaining = 0;
        unsigned char *to = sc_buf_reserve(out, wanted + terminator);
        if (!to)
            return sc_db_error(&o->db, ACTION, NULL,
                               SC_F("a value in column %u is too long for memory, or over 1 GiB", i + 1));
        const SQLRETURN status = o->fn.SQLGetData(o->statement, (SQLUSMALLINT)(i + 1), c_type, to,
                                                  (SQLLEN)(wanted + terminator), &remaining);
        SC_TRY(sc_odbc_check(o, status, ACTION));
        if (status == SQL_NO_DATA)
            return NULL;
        if (remaining < 0 && remaining != SQL_NO_TOTAL) {
            *ret_is_null = true;
            return NULL;
        }
        if (remaining != SQL_NO_TOTAL && (size_t)remaining <= wanted) {
            out->n += (size_t)remaining;
            return NULL;
        }
        out->n += wanted;
        wanted = remaining == SQL_NO_TOTAL ? out->n : ((size_t)remaining - wanted + 1) / 2 * 2;
    }
}

/* An unpaired surrogate becomes a question mark, as in Java. */
static void put_utf8(struct sc_odbc *o, struct sc_str wide, struct sc_buf *out) {
    while (!sc_charset_convert(&o->from_wide, &wide, SC_CHARSET_STRICT, out)) {
        sc_put_u8(out, '?');
        wide = sc_str_sub(wide, sizeof(SQLWCHAR), wide.n);
    }
}

/* SQLite's JDBC driver stores a timestamp as milliseconds since 1970. */
static bool parse_milliseconds(struct sc_str text, struct sc_db_value *ret) {
    __int128 us;
    ret->is_instant =
        !memchr(text.p, '.', text.n) && sc_db_parse_decimal(text, 3, &us) && us >= INT64_MIN && us <= INT64_MAX;
    if (ret->is_instant)
        ret->timestamp.utc_us = (int64_t)us;
    return ret->is_instant;
}

static struct sc_error *get_value(struct sc_odbc *o, uint32_t i, struct sc_db_value *ret) {
    const struct sc_db_type type = o->query->types[i];
    struct sc_buf *bytes = &o->columns[i].bytes;
    ret->is_instant = false;
    if (type.kind == SC_DB_DOUBLE && !o->is_sqlite && !type.dimensions) { /* its text may be rounded */
        SQLLEN length = 0;
        const SQLRETURN status =
            o->fn.SQLGetData(o->statement, (SQLUSMALLINT)(i + 1), SQL_C_DOUBLE, &ret->f, sizeof ret->f, &length);
        ret->is_null = length == SQL_NULL_DATA;
        return sc_odbc_check(o, status, ACTION);
    }
    if (type.kind == SC_DB_STRING &&
        !o->is_sqlite) { /* the encoding of narrow strings depends on the driver's settings */
        SC_TRY(get_parts(o, i, SQL_C_WCHAR, &o->scratch, &ret->is_null));
        bytes->n = 0;
        put_utf8(o, (struct sc_str){(const char *)o->scratch.p, o->scratch.n}, bytes);
        if (bytes->failed)
            return sc_error_no_memory();
    } else {
        const bool is_raw = type.kind == SC_DB_STRING || type.kind == SC_DB_BINARY;
        SC_TRY(get_parts(o, i, is_raw ? SQL_C_BINARY : SQL_C_CHAR, bytes, &ret->is_null));
    }
    const struct sc_str text = {(const char *)bytes->p, bytes->n};
    if (ret->is_null || sc_db_from_text(text, type, ret) ||
        (o->is_sqlite && type.kind == SC_DB_TIMESTAMP && parse_milliseconds(text, ret)))
        return NULL;
    return sc_db_conversion_error(&o->db, SC_F("at position %u", i + 1), text, type);
}

struct sc_error *sc_odbc_fetch(struct sc_db *db, struct sc_db_value *row, bool *ret_has_row) {
    struct sc_odbc *o = (struct sc_odbc *)db;
    sc_odbc_enter(o);
    const SQLRETURN status = o->fn.SQLFetch(o->statement);
    struct sc_error *e = sc_odbc_check(o, status, ACTION);
    *ret_has_row = status != SQL_NO_DATA;
    for (uint32_t i = 0; !e && *ret_has_row && i < o->query->n_types; i++)
        e = get_value(o, i, &row[i]);
    struct sc_error *interruption = sc_odbc_leave(o, SQL_SUCCESS, ACTION);
    if (!interruption)
        return e;
    sc_error_free(e);
    return interruption;
}
