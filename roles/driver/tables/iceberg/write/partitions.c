/* Tasks tell the partition of a file only by its directories. */
#include "private.h"
#include "roles/common/formats/scan/folders.h"
#include "roles/common/storage/partition.h"
#include "roles/common/storage/path.h"
#include "roles/common/value/text.h"

#define ESCAPE "__" /* before a string that is empty or begins with it, as the name of null does; and before bytes */
#define EPOCH_YEAR 1970

sc_sql sc_iceberg_value_of(struct sc_arena *a, const struct sc_iceberg_field *f) {
    return f->parent->parent ? SC_SQL(a, FIELD, f->name, sc_iceberg_value_of(a, f->parent)) : sc_sql_column(a, f->name);
}

sc_sql sc_iceberg_transformed(struct sc_arena *a, struct sc_transform t, const struct sc_iceberg_field *source) {
    static const char *const functions[] = {
        [SC_TRANSFORM_BUCKET] = "__iceberg_bucket", [SC_TRANSFORM_TRUNCATE] = "__iceberg_truncate",
        [SC_TRANSFORM_YEAR] = "__iceberg_years",    [SC_TRANSFORM_MONTH] = "__iceberg_months",
        [SC_TRANSFORM_DAY] = "__iceberg_days",      [SC_TRANSFORM_HOUR] = "__iceberg_hours"};
    sc_sql value = sc_iceberg_value_of(a, source);
    if (t.kind == SC_TRANSFORM_IDENTITY)
        return value;
    if (sc_iceberg_is_uuid(source))
        value = SC_SQL_CALL(a, "unhex", SC_SQL_CALL(a, "replace", value, sc_sql_string(a, SC_STR("-"))));
    return t.width ? SC_SQL_CALL(a, functions[t.kind], sc_sql_int(a, t.width), value)
                   : SC_SQL_CALL(a, functions[t.kind], value);
}

static sc_sql as_text(struct sc_arena *a, sc_sql value) {
    return sc_sql_cast(a, value, sc_type_of(SC_T_STRING));
}

/* As in Iceberg's library: 2024-02 and 2024-02-29-23. */
static sc_sql spell_in_parts(struct sc_arena *a, sc_sql value, int64_t per_whole, bool is_month) {
    const sc_sql part = SC_SQL_CALL(a, "pmod", value, sc_sql_int(a, per_whole));
    const sc_sql whole = sc_sql_cast(
        a, SC_SQL_CALL(a, "div", SC_SQL_CALL(a, "-", value, part), sc_sql_int(a, per_whole)), sc_type_of(SC_T_INT));
    const sc_sql first =
        is_month ? SC_SQL_CALL(a, "+", whole, sc_sql_int(a, EPOCH_YEAR)) : SC_SQL_CALL(a, "date_from_unix_date", whole);
    const sc_sql second = as_text(a, SC_SQL_CALL(a, "+", part, sc_sql_int(a, is_month)));
    return SC_SQL_CALL(a, "concat", as_text(a, first), sc_sql_string(a, SC_STR("-")),
                       SC_SQL_CALL(a, "lpad", second, sc_sql_int(a, 2), sc_sql_string(a, SC_STR("0"))));
}

sc_sql sc_iceberg_directory_of(struct sc_arena *a, const struct sc_iceberg_partition_field *f) {
    const sc_sql value = sc_iceberg_transformed(a, f->transform, f->source), escape = sc_sql_string(a, SC_STR(ESCAPE));
    if (f->transform.kind == SC_TRANSFORM_YEAR)
        return SC_SQL_CALL(a, "+", value, sc_sql_int(a, EPOCH_YEAR));
    if (f->transform.kind == SC_TRANSFORM_MONTH || f->transform.kind == SC_TRANSFORM_HOUR)
        return spell_in_parts(a, value, f->transform.kind == SC_TRANSFORM_MONTH ? 12 : 24,
                              f->transform.kind == SC_TRANSFORM_MONTH);
    if (f->is_of_uuid || f->is_of_time)
        return SC_SQL_CALL(a, "lower", as_text(a, value));
    const sc_sql is_odd = SC_SQL_CALL(a, "or", SC_SQL_CALL(a, "=", value, sc_sql_string(a, SC_STR(""))),
                                      SC_SQL_CALL(a, "startswith", value, escape));
    switch (f->type->id) {
    case SC_T_STRING:
        return SC_SQL(a, CASE, SC_STR(""), is_odd, SC_SQL_CALL(a, "concat", escape, value), value);
    case SC_T_BINARY:
        return SC_SQL_CALL(a, "concat", escape, SC_SQL_CALL(a, "hex", value));
    case SC_T_TIMESTAMP:
        return SC_SQL_CALL(a, "unix_micros", value); /* a local time may stand for two instants */
    case SC_T_FLOAT:
        return as_text(a, sc_sql_cast(a, value, sc_type_of(SC_T_DOUBLE)));
    case SC_T_DOUBLE:
        return as_text(a, value); /* -0.0 is a partition of its own */
    default:
        return value;
    }
}

/* ---- back to values ---- */

static bool parse_parts(struct sc_str text, bool is_month, int64_t *ret) {
    const struct sc_str first = sc_str_sub(text, 0, text.n > 3 ? text.n - 3 : 0);
    int64_t part, year;
    int32_t days;
    if (!first.n || !sc_parse_i64(sc_str_sub(text, first.n + 1, text.n), false, &part) ||
        !(is_month ? sc_parse_i64(first, false, &year) : sc_parse_date(first, &days)))
        return false;
    *ret = is_month ? (year - EPOCH_YEAR) * 12 + part - 1 : (int64_t)days * 24 + part;
    return true;
}

static bool parse_bytes(struct sc_arena *a, struct sc_str hex, struct sc_str *ret) {
    char *bytes = sc_arena_alloc(a, hex.n / 2 + 1);
    *ret = (struct sc_str){bytes, 0};
    for (size_t i = 0; bytes && i + 1 < hex.n; i += 2) {
        i += hex.p[i] == '-';
        bytes[ret->n++] = (char)strtoul((char[]){hex.p[i], hex.p[i + 1], 0}, NULL, 16);
    }
    return bytes;
}

static bool parse_value(struct sc_arena *a, const struct sc_iceberg_partition_field *f, struct sc_str text,
                        struct sc_value *v) {
    const enum sc_transform_kind kind = f->transform.kind;
    const struct sc_type *type = f->is_of_time                   ? f->source->type
                                 : f->type->id == SC_T_TIMESTAMP ? sc_type_of(SC_T_LONG)
                                                                 : f->type;
    if (sc_phys_of(type) == SC_P_STR) {
        v->s = sc_str_sub(text, sc_str_starts(text, SC_STR(ESCAPE)) ? strlen(ESCAPE) : 0, text.n);
        return type->id == SC_T_STRING || parse_bytes(a, v->s, &v->s);
    }
    if (kind == SC_TRANSFORM_MONTH || kind == SC_TRANSFORM_HOUR ? !parse_parts(text, kind == SC_TRANSFORM_MONTH, &v->i)
                                                                : !sc_folder_stat(type, text, NULL, v))
        return false;
    if (sc_phys_of(type) <= SC_P_I64)
        v->i128 = f->is_of_time ? v->i / 1000 : v->i - (kind == SC_TRANSFORM_YEAR ? EPOCH_YEAR : 0);
    return true;
}

struct sc_error *sc_iceberg_parse_partition(struct sc_arena *a, const struct sc_iceberg_spec *spec,
                                            struct sc_str directories, const struct sc_value **ret) {
    struct sc_value *values = SC_NEW_N(a, struct sc_value, spec->fields.n);
    SC_TRY_ALLOC(*ret = values);
    for (size_t i = spec->fields.n; i--;) {
        struct sc_str name, text = {0};
        bool has_no_memory = false;
        const bool is_void = spec->fields.v[i].transform.kind == SC_TRANSFORM_VOID;
        const bool is_named = is_void || sc_partition_parse(a, sc_path_base(directories), &name, &text, &has_no_memory);
        values[i].null = !text.p;
        if (!is_named || (text.p && !parse_value(a, &spec->fields.v[i], text, &values[i])))
            return has_no_memory
                       ? sc_error_no_memory()
                       : SC_ERR(INTERNAL_ERROR, {"message", SC_F("The directory " SC_STR_FMT " is not a partition.",
                                                                 SC_STR_ARG(directories))});
        directories = is_void ? directories : sc_path_parent(directories);
    }
    return NULL;
}
