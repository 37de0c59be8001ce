/* Iceberg's partition transforms, a value at a time. */
#include "transform.h"

#include "transform_steps.h"

/* The number in "[16]"; 0 if the text is anything else. */
static int32_t parse_width(struct sc_str text) {
    int64_t width = 0;
    if (text.n < 3 || text.p[0] != '[' || text.p[text.n - 1] != ']')
        return 0;
    for (size_t i = 1; i + 1 < text.n; i++) {
        width = width * 10 + (text.p[i] - '0');
        if (text.p[i] < '0' || text.p[i] > '9' || width > INT32_MAX)
            return 0;
    }
    return (int32_t)width;
}

struct sc_transform sc_transform_parse(struct sc_str text) {
    static const char *const names[] = {
        [SC_TRANSFORM_IDENTITY] = "identity", [SC_TRANSFORM_BUCKET] = "bucket", [SC_TRANSFORM_TRUNCATE] = "truncate",
        [SC_TRANSFORM_YEAR] = "year",         [SC_TRANSFORM_MONTH] = "month",   [SC_TRANSFORM_DAY] = "day",
        [SC_TRANSFORM_HOUR] = "hour",         [SC_TRANSFORM_VOID] = "void",
    };
    for (enum sc_transform_kind kind = SC_TRANSFORM_IDENTITY; kind <= SC_TRANSFORM_VOID; kind++) {
        const size_t n = strlen(names[kind]);
        if (text.n < n || !sc_str_ieqc(sc_str_sub(text, 0, n), names[kind]))
            continue;
        const int32_t width = parse_width(sc_str_sub(text, n, text.n));
        if (kind == SC_TRANSFORM_BUCKET || kind == SC_TRANSFORM_TRUNCATE ? width > 0 : text.n == n)
            return (struct sc_transform){kind, width};
    }
    return (struct sc_transform){SC_TRANSFORM_UNKNOWN, 0};
}

const struct sc_type *sc_transform_type(struct sc_transform t, const struct sc_type *source) {
    const struct sc_type *integer = sc_type_of(SC_T_INT);
    const struct sc_type *same = source->id == SC_T_BYTE || source->id == SC_T_SHORT ? integer : source;
    const bool has_hours = source->id == SC_T_TIMESTAMP || source->id == SC_T_TIMESTAMP_NTZ;
    const bool has_days = has_hours || source->id == SC_T_DATE;
    const bool can_truncate = sc_type_is_integral(source) || source->id == SC_T_DECIMAL || sc_type_is_string(source) ||
                              source->id == SC_T_BINARY;
    const bool can_hash = can_truncate || has_days || source->id == SC_T_TIME;
    switch (t.kind) {
    case SC_TRANSFORM_UNKNOWN:
        return sc_type_of(SC_T_STRING);
    case SC_TRANSFORM_IDENTITY:
        return can_hash || sc_type_is_numeric(source) || source->id == SC_T_BOOLEAN || source->id == SC_T_VOID ? same
                                                                                                               : NULL;
    case SC_TRANSFORM_BUCKET:
        return can_hash ? integer : NULL;
    case SC_TRANSFORM_TRUNCATE:
        return can_truncate ? same : NULL;
    case SC_TRANSFORM_YEAR:
    case SC_TRANSFORM_MONTH:
        return has_days ? integer : NULL;
    case SC_TRANSFORM_DAY:
        return has_days ? sc_type_of(SC_T_DATE) : NULL;
    case SC_TRANSFORM_HOUR:
        return has_hours ? integer : NULL;
    case SC_TRANSFORM_VOID:
        return same;
    }
    return NULL;
}

static uint32_t hash(const struct sc_type *source, struct sc_value v) {
    if (source->id == SC_T_DECIMAL)
        return sc_transform_hash_decimal(sc_phys_of(source) == SC_P_I128 ? v.i128 : v.i);
    if (sc_phys_of(source) == SC_P_STR)
        return sc_transform_hash_bytes(v.s);
    return sc_transform_hash_long(source->id == SC_T_TIME ? v.i / 1000 : v.i); /* Iceberg's times are microseconds */
}

static struct sc_value truncated(int32_t width, const struct sc_type *source, struct sc_value v) {
    switch (sc_phys_of(source)) {
    case SC_P_STR:
        return (struct sc_value){.s = sc_transform_truncate_text(v.s, width, source->id == SC_T_BINARY)};
    case SC_P_I128:
        return (struct sc_value){.i128 = sc_transform_truncate_decimal(v.i128, width)};
    case SC_P_I64:
        return (struct sc_value){.i = sc_transform_truncate_long(v.i, width)};
    default:
        return (struct sc_value){.i = sc_transform_truncate_int((int32_t)v.i, width)};
    }
}

static int32_t days_of(const struct sc_type *source, struct sc_value v) {
    return source->id == SC_T_DATE ? (int32_t)v.i : sc_transform_days(v.i);
}

struct sc_value sc_transform_apply(struct sc_transform t, const struct sc_type *source, struct sc_value v) {
    switch (v.null ? SC_TRANSFORM_VOID : t.kind) {
    case SC_TRANSFORM_IDENTITY:
        return v;
    case SC_TRANSFORM_BUCKET:
        return (struct sc_value){.i = sc_transform_bucket(hash(source, v), t.width)};
    case SC_TRANSFORM_TRUNCATE:
        return truncated(t.width, source, v);
    case SC_TRANSFORM_YEAR:
        return (struct sc_value){.i = sc_transform_years(days_of(source, v))};
    case SC_TRANSFORM_MONTH:
        return (struct sc_value){.i = sc_transform_months(days_of(source, v))};
    case SC_TRANSFORM_DAY:
        return (struct sc_value){.i = days_of(source, v)};
    case SC_TRANSFORM_HOUR:
        return (struct sc_value){.i = sc_transform_hours(v.i)};
    default:
        return (struct sc_value){.null = true};
    }
}
