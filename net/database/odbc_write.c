/* ODBC: a prepared INSERT with column-wise arrays of parameters. */
#include "odbc_private.h"

#define BATCH_BYTES_MAX ((size_t)4 << 20)
#define SHORT_VALUE_BYTES 4000 /* longer ones need the LONG types */
#define ACTION "insert rows"

struct binding {
    SQLSMALLINT c_type, sql_type, digits;
    SQLULEN size;
};

/* SQLite has no types for dates, and gets ISO 8601. Oracle's driver has none for integers of 64 bits. */
static struct binding binding_of(const struct sc_odbc *o, struct sc_db_type type, size_t width) {
    const bool is_long = width > SHORT_VALUE_BYTES;
    const struct binding text = {SQL_C_CHAR, SQL_VARCHAR, 0, width};
    switch ((enum sc_db_kind)type.kind) {
    case SC_DB_BOOL:
        return (struct binding){SQL_C_BIT, SQL_BIT};
    case SC_DB_INT:
        return o->is_oracle ? (struct binding){SQL_C_CHAR, SQL_DECIMAL, 0, 19}
                            : (struct binding){SQL_C_SBIGINT, SQL_BIGINT};
    case SC_DB_FLOAT:
    case SC_DB_DOUBLE:
        return (struct binding){SQL_C_DOUBLE, SQL_DOUBLE};
    case SC_DB_DECIMAL:
        return o->is_sqlite ? text : (struct binding){SQL_C_CHAR, SQL_DECIMAL, type.scale, 38};
    case SC_DB_STRING:
        return o->is_sqlite ? text
                            : (struct binding){SQL_C_WCHAR, is_long ? SQL_WLONGVARCHAR : SQL_WVARCHAR, 0, width / 2};
    case SC_DB_BINARY:
        return (struct binding){SQL_C_BINARY, is_long ? SQL_LONGVARBINARY : SQL_VARBINARY, 0, width};
    case SC_DB_DATE:
        return o->is_sqlite ? text : (struct binding){SQL_C_TYPE_DATE, SQL_TYPE_DATE, 0, 10};
    case SC_DB_TIMESTAMP:
        break;
    }
    return o->is_sqlite ? text : (struct binding){SQL_C_TYPE_TIMESTAMP, SQL_TYPE_TIMESTAMP, 6, 26};
}

static struct sc_error *encode_time(const struct sc_odbc *o, uint32_t i, const struct sc_db_value *value) {
    const enum sc_db_kind kind = o->insert->types[i].kind;
    const struct sc_db_civil c = sc_db_civil_of_value(kind, value);
    if (c.year < 1 || c.year > 9999)
        return sc_db_error(&o->db, SC_F("send a value for %s", o->insert->columns[i]), NULL,
                           "ODBC has no years before 1 or after 9999. Filter or replace such values first");
    const SQL_TIMESTAMP_STRUCT time = {(SQLSMALLINT)c.year,  (SQLUSMALLINT)c.month,  (SQLUSMALLINT)c.day,
                                       (SQLUSMALLINT)c.hour, (SQLUSMALLINT)c.minute, (SQLUSMALLINT)c.second,
                                       c.microsecond * 1000};
    if (o->is_sqlite)
        sc_db_put_civil(&o->columns[i].value, &c, kind);
    else /* a date is the beginning of a timestamp */
        sc_put_bytes(&o->columns[i].value, &time, kind == SC_DB_DATE ? sizeof(SQL_DATE_STRUCT) : sizeof time);
    return NULL;
}

/* A null of a fixed-length type is encoded too, since the arrays of such types have no other stride. */
static struct sc_error *encode(struct sc_odbc *o, uint32_t i, const struct sc_db_value *given) {
    const struct sc_db_type type = o->insert->types[i];
    const struct sc_db_value zero = {.unscaled = 0}, *value = given->is_null ? &zero : given;
    struct sc_buf *out = &o->columns[i].value;
    out->n = 0;
    if (type.kind == SC_DB_DATE || type.kind == SC_DB_TIMESTAMP) {
        SC_TRY(encode_time(o, i, value));
    } else if (type.kind == SC_DB_BOOL) {
        sc_put_u8(out, value->i != 0);
    } else if (type.kind == SC_DB_INT && o->is_oracle) {
        sc_db_put_decimal(out, value->i, 0);
    } else if (type.kind == SC_DB_INT) {
        sc_put_bytes(out, &value->i, sizeof value->i);
    } else if (type.kind == SC_DB_FLOAT || type.kind == SC_DB_DOUBLE) {
        sc_put_bytes(out, &value->f, sizeof value->f);
    } else if (type.kind == SC_DB_DECIMAL) {
        sc_db_put_decimal(out, value->unscaled, type.scale);
    } else if (type.kind == SC_DB_STRING && !o->is_sqlite) {
        sc_charset_convert(&o->to_wide, &(struct sc_str){value->s.p, value->s.n}, 0, out);
    } else {
        sc_put_bytes(out, value->s.p, value->s.n);
    }
    return out->failed ? sc_error_no_memory() : NULL;
}

static struct sc_error *bind_column(struct sc_odbc *o, struct sc_arena *a, uint32_t i) {
    struct sc_odbc_column *c = &o->columns[i];
    const size_t width = c->width ? c->width : sizeof(SQLWCHAR);
    const struct binding b = binding_of(o, o->insert->types[i], width);
    struct sc_reader buffered = sc_reader(c->bytes.p, c->bytes.n);
    unsigned char *values = sc_arena_zalloc(a, (size_t)o->n_rows + 1, width);
    SQLLEN *lengths = SC_NEW_N(a, SQLLEN, o->n_rows);
    if (!values || !lengths || c->bytes.failed)
        return sc_error_no_memory();
    for (uint32_t row = 0; row < o->n_rows; row++) {
        const bool is_null = sc_get_u8(&buffered);
        const struct sc_str value = sc_get_str(&buffered);
        lengths[row] = is_null ? SQL_NULL_DATA : (SQLLEN)value.n;
        if (value.n)
            memcpy(values + row * width, value.p, value.n);
    }
    c->bytes.n = c->width = 0;
    return sc_odbc_check(o,
                         o->fn.SQLBindParameter(o->statement, (SQLUSMALLINT)(i + 1), SQL_PARAM_INPUT, b.c_type,
                                                b.sql_type, b.size, b.digits, values, (SQLLEN)width, lengths),
                         ACTION);
}

static struct sc_error *set_batch(struct sc_odbc *o, uint32_t n_rows, SQLUSMALLINT *outcomes) {
    const SQLRETURN status = o->fn.SQLSetStmtAttr(o->statement, SQL_ATTR_PARAMSET_SIZE, sc_odbc_number(n_rows), 0);
    if (status != SQL_SUCCESS) /* a warning means that the driver has taken another size */
        return sc_db_error(&o->db, ACTION, NULL, "the ODBC driver rejects the size of a batch; set batchsize to 1");
    return sc_odbc_check(o, o->fn.SQLSetStmtAttr(o->statement, SQL_ATTR_PARAM_STATUS_PTR, outcomes, 0), ACTION);
}

static struct sc_error *execute_batch(struct sc_odbc *o, struct sc_arena *a) {
    SQLUSMALLINT *outcomes = SC_NEW_N(a, SQLUSMALLINT, o->n_rows);
    SQLRETURN status;
    SC_TRY_ALLOC(outcomes);
    SC_TRY(set_batch(o, o->n_rows, outcomes));
    for (uint32_t i = 0; i < o->n_columns; i++)
        SC_TRY(bind_column(o, a, i));
    SC_TRY(SC_ODBC_WATCH(o, status = o->fn.SQLExecute(o->statement), ACTION));
    /* A failed row, or a truncated value, is only a warning to ODBC. */
    bool has_failed = status == SQL_SUCCESS_WITH_INFO && sc_odbc_has_state(o, "01004");
    for (uint32_t row = 0; row < o->n_rows; row++)
        has_failed |= outcomes[row] == SQL_PARAM_ERROR;
    if (has_failed)
        return sc_odbc_check(o, SQL_ERROR, ACTION);
    while (status != SQL_NO_DATA)
        SC_TRY(SC_ODBC_WATCH(o, status = o->fn.SQLMoreResults(o->statement), ACTION));
    return NULL;
}

static struct sc_error *send_batch(struct sc_odbc *o) {
    struct sc_arena arrays = {0};
    struct sc_error *e = execute_batch(o, &arrays);
    o->fn.SQLFreeStmt(o->statement, SQL_RESET_PARAMS);
    struct sc_error *later = set_batch(o, 1, NULL);
    sc_arena_free(&arrays);
    o->n_rows = 0;
    if (!e)
        return later;
    sc_error_free(later);
    return e;
}

struct sc_error *sc_odbc_begin_insert(struct sc_db *db, const struct sc_db_insert *insert) {
    struct sc_odbc *o = (struct sc_odbc *)db;
    for (uint32_t i = 0; i < insert->n_columns; i++)
        if (insert->types[i].dimensions)
            return sc_db_error(db, ACTION, NULL,
                               SC_F("ODBC has no arrays; convert %s with to_json", insert->columns[i]));
    if (insert->n_columns > INT16_MAX)
        return sc_db_error(db, ACTION, NULL, "ODBC allows at most 32767 columns");
    SC_TRY(sc_odbc_reset(o, insert->n_columns));
    o->insert = insert;
    o->rows_max = insert->batch_rows;
    for (uint32_t i = 0; o->is_sqlite && i < insert->n_columns; i++)
        if (insert->types[i].kind == SC_DB_BINARY) /* its driver gives all in an array the length of the first */
            o->rows_max = 1;
    sc_db_put_insert(&o->scratch, insert, 1);
    sc_put_u8(&o->scratch, 0);
    if (o->scratch.failed)
        return sc_error_no_memory();
    return SC_ODBC_WATCH(o, o->fn.SQLPrepare(o->statement, o->scratch.p, SQL_NTS), ACTION);
}

/* Some drivers send a statement only when it is executed or described. */
struct sc_error *sc_odbc_check_insert(struct sc_db *db, const struct sc_db_insert *insert) {
    struct sc_odbc *o = (struct sc_odbc *)db;
    SQLSMALLINT n_results;
    SC_TRY(sc_odbc_begin_insert(db, insert));
    SC_TRY(SC_ODBC_WATCH(o, o->fn.SQLNumResultCols(o->statement, &n_results), ACTION));
    for (uint32_t i = 0; i < o->n_columns; i++)
        SC_TRY(bind_column(o, &o->mem, i));
    o->fn.SQLFreeStmt(o->statement, SQL_RESET_PARAMS);
    return sc_odbc_reset(o, 0);
}

struct sc_error *sc_odbc_insert(struct sc_db *db, const struct sc_db_value *row) {
    struct sc_odbc *o = (struct sc_odbc *)db;
    size_t row_bytes = 0; /* in the arrays, where each value takes as much as the longest of its column */
    for (uint32_t i = 0; i < o->n_columns; i++) {
        SC_TRY(encode(o, i, &row[i]));
        row_bytes += SC_MAX(o->columns[i].width, o->columns[i].value.n) + sizeof(SQLLEN);
    }
    if (o->n_rows && (o->n_rows >= o->rows_max || row_bytes > BATCH_BYTES_MAX / (o->n_rows + 1)))
        SC_TRY(send_batch(o));
    for (uint32_t i = 0; i < o->n_columns; i++) {
        struct sc_odbc_column *c = &o->columns[i];
        sc_put_u8(&c->bytes, row[i].is_null);
        sc_put_str(&c->bytes, (struct sc_str){(const char *)c->value.p, c->value.n});
        c->width = SC_MAX(c->width, c->value.n);
    }
    o->n_rows++;
    return NULL;
}

struct sc_error *sc_odbc_end_insert(struct sc_db *db) {
    struct sc_odbc *o = (struct sc_odbc *)db;
    if (o->n_rows)
        SC_TRY(send_batch(o));
    return sc_odbc_reset(o, 0);
}
