/* MySQL and MariaDB: the columns and rows of a result. */
#include "mysql_private.h"

#define BINARY_CHARSET 63
#define CHARACTER_BYTES 4  /* lengths are those in utf8mb4 */
#define TEXT_BYTES_MIN 512 /* holds every number and date as text */
#define ACTION "read the result"

/* ---- columns ---- */

static const struct field_type {
    enum enum_field_types id;
    enum sc_db_sql_type sql_type;
    const char *name;
} field_types[] = {
    {MYSQL_TYPE_TINY, SC_SQL_TINYINT, "TINYINT"},
    {MYSQL_TYPE_SHORT, SC_SQL_SMALLINT, "SMALLINT"},
    {MYSQL_TYPE_INT24, SC_SQL_INTEGER, "MEDIUMINT"},
    {MYSQL_TYPE_LONG, SC_SQL_INTEGER, "INT"},
    {MYSQL_TYPE_LONGLONG, SC_SQL_BIGINT, "BIGINT"},
    {MYSQL_TYPE_FLOAT, SC_SQL_REAL, "FLOAT"},
    {MYSQL_TYPE_DOUBLE, SC_SQL_DOUBLE, "DOUBLE"},
    {MYSQL_TYPE_DECIMAL, SC_SQL_DECIMAL, "DECIMAL"},
    {MYSQL_TYPE_NEWDECIMAL, SC_SQL_DECIMAL, "DECIMAL"},
    {MYSQL_TYPE_BIT, SC_SQL_BIT, "BIT"},
    {MYSQL_TYPE_YEAR, SC_SQL_DATE, "YEAR"},
    {MYSQL_TYPE_DATE, SC_SQL_DATE, "DATE"},
    {MYSQL_TYPE_TIME, SC_SQL_TIME, "TIME"},
    {MYSQL_TYPE_DATETIME, SC_SQL_TIMESTAMP, "DATETIME"},
    {MYSQL_TYPE_TIMESTAMP, SC_SQL_TIMESTAMP, "TIMESTAMP"},
    {MYSQL_TYPE_STRING, SC_SQL_CHAR, "CHAR"}, /* also ENUM and SET */
    {MYSQL_TYPE_VAR_STRING, SC_SQL_VARCHAR, "VARCHAR"},
    {MYSQL_TYPE_VARCHAR, SC_SQL_VARCHAR, "VARCHAR"},
    {MYSQL_TYPE_TINY_BLOB, SC_SQL_LONGVARCHAR, "TEXT"},
    {MYSQL_TYPE_BLOB, SC_SQL_LONGVARCHAR, "TEXT"},
    {MYSQL_TYPE_MEDIUM_BLOB, SC_SQL_LONGVARCHAR, "TEXT"},
    {MYSQL_TYPE_LONG_BLOB, SC_SQL_LONGVARCHAR, "TEXT"},
    {MYSQL_TYPE_JSON, SC_SQL_LONGVARCHAR, "JSON"},
    {MYSQL_TYPE_GEOMETRY, SC_SQL_BINARY, "GEOMETRY"},
    {MYSQL_TYPE_NULL, SC_SQL_NULL, "NULL"},
};

static struct sc_db_column column_of(const struct sc_mysql_settings *s, const MYSQL_FIELD *f) {
    struct sc_db_column c = {.type_name = "UNKNOWN", .sql_type = SC_SQL_OTHER, .is_unsigned = f->flags & UNSIGNED_FLAG};
    uint64_t precision = f->length;
    for (size_t i = 0; i < SC_COUNTOF(field_types); i++)
        if (field_types[i].id == f->type) {
            c.sql_type = field_types[i].sql_type;
            c.type_name = field_types[i].name;
        }
    const bool is_string =
        c.sql_type == SC_SQL_CHAR || c.sql_type == SC_SQL_VARCHAR || c.sql_type == SC_SQL_LONGVARCHAR;
    if (is_string && f->charsetnr == BINARY_CHARSET && f->type != MYSQL_TYPE_JSON) {
        c.sql_type = SC_SQL_BINARY;
        c.type_name = "BLOB";
    } else if (is_string) {
        precision /= CHARACTER_BYTES;
    } else if (c.sql_type == SC_SQL_DECIMAL) { /* the length includes the sign and the point */
        precision -= SC_MIN(precision, (uint64_t)!c.is_unsigned + (f->decimals > 0));
    } else if (f->type == MYSQL_TYPE_TINY && f->length == 1 && !c.is_unsigned && s->tinyint1_is_bit) {
        c.sql_type = SC_SQL_BIT;
    } else if (f->type == MYSQL_TYPE_YEAR && !s->year_is_date) {
        c.sql_type = SC_SQL_SMALLINT;
    }
    c.precision = (int32_t)SC_MIN(precision, INT32_MAX);
    c.scale = is_string ? 0 : (int32_t)(f->decimals & UINT8_MAX);
    return c;
}

/* ---- starting a query ---- */

static bool is_integer(const MYSQL_FIELD *f) {
    return f->type == MYSQL_TYPE_TINY || f->type == MYSQL_TYPE_SHORT || f->type == MYSQL_TYPE_INT24 ||
           f->type == MYSQL_TYPE_LONG || f->type == MYSQL_TYPE_LONGLONG || f->type == MYSQL_TYPE_YEAR;
}

static bool is_temporal(const MYSQL_FIELD *f) {
    return f->type == MYSQL_TYPE_DATE || f->type == MYSQL_TYPE_TIME || f->type == MYSQL_TYPE_DATETIME ||
           f->type == MYSQL_TYPE_TIMESTAMP;
}

/* libmariadb converts the others to text as the server would. That gives a FLOAT the six digits that Connector/J reads.
 */
static enum enum_field_types buffer_type(const struct sc_mysql *m, const MYSQL_FIELD *f, enum sc_db_kind kind) {
    const bool wants_date = kind == SC_DB_DATE || kind == SC_DB_TIMESTAMP;
    const bool wants_floating = kind == SC_DB_FLOAT || kind == SC_DB_DOUBLE;
    if (is_integer(f) && (kind == SC_DB_INT || kind == SC_DB_BOOL || (wants_date && f->type == MYSQL_TYPE_YEAR)))
        return MYSQL_TYPE_LONGLONG;
    if (wants_floating &&
        (f->type == MYSQL_TYPE_DOUBLE || (f->type == MYSQL_TYPE_FLOAT && m->settings.has_exact_floats)))
        return f->type;
    return wants_date && is_temporal(f) ? f->type : MYSQL_TYPE_STRING;
}

static struct sc_error *grow_text(struct sc_mysql *m, uint32_t i, size_t bytes) {
    SC_TRY_ALLOC(m->binds[i].buffer = sc_buf_reserve(&m->columns[i].text, bytes));
    m->binds[i].buffer_length = m->columns[i].text.cap;
    return NULL;
}

static struct sc_error *bind_columns(struct sc_mysql *m) {
    const MYSQL_FIELD *fields = m->fn.mysql_fetch_fields(m->metadata);
    SC_TRY_ALLOC(m->binds = SC_NEW_N(&m->mem, MYSQL_BIND, m->n_columns));
    SC_TRY_ALLOC(m->columns = SC_NEW_N(&m->mem, struct sc_mysql_column, m->n_columns));
    for (uint32_t i = 0; i < m->n_columns; i++) {
        struct sc_mysql_column *c = &m->columns[i];
        const enum sc_db_kind kind = i < m->query->n_types ? m->query->types[i].kind : SC_DB_STRING;
        c->field = &fields[i];
        m->binds[i] = (MYSQL_BIND){.buffer_type = buffer_type(m, c->field, kind),
                                   .buffer = &c->scalar,
                                   .buffer_length = sizeof c->scalar,
                                   .length = &c->length,
                                   .is_null = &c->is_null,
                                   .is_unsigned = (c->field->flags & UNSIGNED_FLAG) != 0};
        if (m->binds[i].buffer_type == MYSQL_TYPE_STRING)
            SC_TRY(grow_text(m, i, TEXT_BYTES_MIN));
    }
    return sc_mysql_check(m, m->fn.mysql_stmt_bind_result(m->statement, m->binds), ACTION);
}

static struct sc_error *prepare_query(struct sc_mysql *m, const struct sc_db_query *q) {
    struct sc_buf sql = {0};
    size_t from = 0;
    for (uint32_t i = 0; i < q->n_parameters; from = q->parameters[i++].at) {
        sc_put_bytes(&sql, q->sql.p + from, q->parameters[i].at - from);
        sc_put_u8(&sql, '?');
    }
    sc_put_bytes(&sql, q->sql.p + from, q->sql.n - from);
    struct sc_error *e =
        sql.failed ? sc_error_no_memory()
                   : sc_mysql_prepare(m, (struct sc_str){(const char *)sql.p, sql.n}, q->n_parameters, "run the query");
    sc_buf_free(&sql);
    return e;
}

static struct sc_error *read_metadata(struct sc_mysql *m) {
    m->metadata = m->fn.mysql_stmt_result_metadata(m->statement);
    if (!m->metadata)
        return sc_db_error(&m->db, ACTION, NULL, "the statement returns no rows");
    m->n_columns = m->fn.mysql_num_fields(m->metadata);
    return NULL;
}

static struct sc_error *start(struct sc_mysql *m, const struct sc_db_query *q) {
    MYSQL_BIND *parameters = NULL;
    SC_TRY(sc_mysql_finish(m));
    SC_TRY(prepare_query(m, q));
    if (q->n_parameters)
        SC_TRY_ALLOC(parameters = SC_NEW_N(&m->mem, MYSQL_BIND, q->n_parameters));
    for (uint32_t i = 0; i < q->n_parameters; i++)
        SC_TRY(sc_mysql_bind(m, &m->mem, "a filter", q->parameters[i].type, &q->parameters[i].value, &parameters[i]));
    return sc_mysql_execute_prepared(m, parameters, "run the query");
}

struct sc_error *sc_mysql_update(struct sc_db *db, const struct sc_db_query *q) {
    struct sc_mysql *m = (struct sc_mysql *)db;
    SC_TRY(start(m, q));
    return sc_mysql_finish(m);
}

struct sc_error *sc_mysql_describe(struct sc_db *db, const char *sql, struct sc_arena *a, struct sc_db_column **ret,
                                   uint32_t *ret_n) {
    struct sc_mysql *m = (struct sc_mysql *)db;
    SC_TRY(sc_mysql_finish(m));
    /* Not executed: the server may materialize a subquery even under a condition that is false. */
    SC_TRY(sc_mysql_prepare(m, sc_str_c(sql), 0, "run the query"));
    SC_TRY(read_metadata(m));
    const MYSQL_FIELD *fields = m->fn.mysql_fetch_fields(m->metadata);
    SC_TRY_ALLOC(*ret = SC_NEW_N(a, struct sc_db_column, m->n_columns));
    *ret_n = m->n_columns;
    for (uint32_t i = 0; i < m->n_columns; i++) {
        (*ret)[i] = column_of(&m->settings, &fields[i]);
        SC_TRY_ALLOC((*ret)[i].name = sc_arena_strdup(a, fields[i].name));
    }
    return sc_mysql_finish(m);
}

struct sc_error *sc_mysql_query(struct sc_db *db, const struct sc_db_query *q) {
    struct sc_mysql *m = (struct sc_mysql *)db;
    SC_TRY(start(m, q));
    SC_TRY(read_metadata(m));
    if (m->n_columns != SC_MAX(q->n_types, 1))
        return sc_db_error(db, ACTION, NULL, SC_F("it has %u columns instead of %u", m->n_columns, q->n_types));
    m->query = q;
    return bind_columns(m);
}

/* ---- values ---- */

static struct sc_error *convert_time(const struct sc_mysql *m, const MYSQL_FIELD *f, const MYSQL_TIME *t,
                                     struct sc_db_type type, struct sc_db_value *ret) {
    struct sc_db_civil c = {t->year, t->month, t->day, t->hour, t->minute, t->second, (unsigned)t->second_part};
    if (f->type == MYSQL_TYPE_TIME) { /* Spark reads a java.sql.Time, which has milliseconds */
        c = (struct sc_db_civil){1970, 1, 1, t->day * 24 + t->hour, t->minute, t->second, c.microsecond / 1000 * 1000};
        if (t->neg || !sc_db_from_civil(&c, type.kind, ret))
            return sc_db_conversion_error(
                &m->db, f->name, sc_str_c(SC_F("%s%02u:%02u:%02u", t->neg ? "-" : "", c.hour, c.minute, c.second)),
                type);
        return NULL;
    }
    if (!c.year && !c.month && !c.day) {
        if (m->settings.zero_dates == SC_MYSQL_ZERO_FAILS)
            return sc_db_error(&m->db, SC_F("read the column %s", f->name), NULL,
                               "it has the zero date 0000-00-00. Add zeroDateTimeBehavior=CONVERT_TO_NULL to the URL");
        ret->is_null = m->settings.zero_dates == SC_MYSQL_ZERO_IS_NULL;
        c = (struct sc_db_civil){.year = 1, .month = 1, .day = 1};
    }
    if (!sc_db_from_civil(&c, type.kind, ret))
        return sc_db_conversion_error(&m->db, f->name, sc_str_c(SC_F("%04u-%02u-%02u", t->year, t->month, t->day)),
                                      type);
    return NULL;
}

static struct sc_error *convert_integer(const struct sc_mysql *m, const MYSQL_FIELD *f, int64_t value,
                                        struct sc_db_type type, struct sc_db_value *ret) {
    const bool overflows = value < 0 && f->flags & UNSIGNED_FLAG;
    bool is_valid = true;
    if (type.kind == SC_DB_BOOL) {
        ret->i = value > 0 || value == -1 || overflows;
    } else if (type.kind == SC_DB_INT) {
        ret->i = value;
        is_valid = !overflows;
    } else { /* a YEAR */
        const struct sc_db_civil c = {.year = value + (value < 70    ? 2000
                                                       : value < 100 ? 1900
                                                                     : 0),
                                      .month = 1,
                                      .day = 1};
        is_valid = sc_db_from_civil(&c, type.kind, ret);
    }
    return is_valid ? NULL : sc_db_conversion_error(&m->db, f->name, sc_str_c(SC_F("%" PRIu64, (uint64_t)value)), type);
}

/* Spark reads BIT(n) as the binary digits of each byte, as Java's Integer.toBinaryString prints it with its sign. */
static void put_bit_digits(struct sc_buf *out, struct sc_str bytes) {
    for (size_t i = 0; i < bytes.n; i++) {
        const uint32_t bits = (uint32_t)(int32_t)(signed char)bytes.p[i];
        for (int bit = 31 - __builtin_clz(bits | 1); bit >= 0; bit--)
            sc_put_u8(out, (uint8_t)('0' + (bits >> bit & 1)));
    }
}

static struct sc_error *convert_text(const struct sc_mysql *m, struct sc_mysql_column *c, struct sc_db_type type,
                                     struct sc_db_value *ret) {
    struct sc_str text = {(const char *)c->text.p, c->length};
    if (c->field->type == MYSQL_TYPE_BIT) {
        uint64_t number = 0;
        for (size_t i = 0; i < text.n; i++)
            number = number << 8 | (unsigned char)text.p[i];
        c->converted.n = 0;
        if (type.kind == SC_DB_BINARY)
            put_bit_digits(&c->converted, text);
        else
            sc_put_fmt(&c->converted, "%" PRIu64, number);
        if (c->converted.failed)
            return sc_error_no_memory();
        text = (struct sc_str){(const char *)c->converted.p, c->converted.n};
    }
    return sc_db_from_text(text, type, ret) ? NULL : sc_db_conversion_error(&m->db, c->field->name, text, type);
}

static struct sc_error *convert(struct sc_mysql *m, uint32_t i, struct sc_db_value *ret) {
    struct sc_mysql_column *c = &m->columns[i];
    const struct sc_db_type type = m->query->types[i];
    ret->is_null = c->is_null;
    ret->is_instant = false;
    ret->is_client_time =
        c->field->type == MYSQL_TYPE_TIME || c->field->type == MYSQL_TYPE_DATE || c->field->type == MYSQL_TYPE_YEAR;
    if (c->is_null)
        return NULL;
    if (type.dimensions)
        return sc_db_conversion_error(&m->db, c->field->name, SC_STR("..."), type);
    switch (m->binds[i].buffer_type) {
    case MYSQL_TYPE_STRING:
        return convert_text(m, c, type, ret);
    case MYSQL_TYPE_LONGLONG:
        return convert_integer(m, c->field, c->scalar.i, type, ret);
    case MYSQL_TYPE_FLOAT:
        ret->f = c->scalar.single;
        return NULL;
    case MYSQL_TYPE_DOUBLE:
        ret->f = c->scalar.f;
        return NULL;
    default:
        return convert_time(m, c->field, &c->scalar.time, type, ret);
    }
}

/* The whole row is in the library's buffer, so this does not wait. */
static struct sc_error *fetch_long_values(struct sc_mysql *m) {
    bool has_grown = false;
    for (uint32_t i = 0; i < m->n_columns; i++) {
        const struct sc_mysql_column *c = &m->columns[i];
        if (m->binds[i].buffer_type != MYSQL_TYPE_STRING || c->is_null || c->length <= m->binds[i].buffer_length)
            continue;
        SC_TRY(grow_text(m, i, c->length));
        SC_TRY(sc_mysql_check(m, m->fn.mysql_stmt_fetch_column(m->statement, &m->binds[i], i, 0), ACTION));
        if (c->length > m->binds[i].buffer_length)
            return sc_db_error(&m->db, ACTION, NULL, SC_F("the length of %s is inconsistent", c->field->name));
        has_grown = true;
    }
    return has_grown ? sc_mysql_check(m, m->fn.mysql_stmt_bind_result(m->statement, m->binds), ACTION) : NULL;
}

struct sc_error *sc_mysql_fetch(struct sc_db *db, struct sc_db_value *row, bool *ret_has_row) {
    struct sc_mysql *m = (struct sc_mysql *)db;
    int status = 0;
    SC_MYSQL_CALL(m, mysql_stmt_fetch, &status, m->statement);
    *ret_has_row = status == 0 || status == MYSQL_DATA_TRUNCATED;
    SC_TRY(sc_mysql_check(m, !*ret_has_row && status != MYSQL_NO_DATA, ACTION));
    if (!*ret_has_row)
        return sc_mysql_finish(m);
    SC_TRY(fetch_long_values(m));
    for (uint32_t i = 0; i < m->query->n_types; i++)
        SC_TRY(convert(m, i, &row[i]));
    return NULL;
}
