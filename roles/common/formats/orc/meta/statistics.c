#include "statistics.h"

#include <math.h>

#include "base/utf8.h"
#include "roles/common/formats/scan/prune.h"
#include "roles/common/serde/rebase.h"
#include "base/calendar.h"
#include "roles/common/value/text.h"

/* Versions of the Java writer, by the faults that they ended. */
#define FIXED_MERGING 1u        /* HIVE-8732: the maximum of strings and decimals was lost in stripes and files */
#define WRONG_SHORT_DECIMALS 6u /* ORC-517: this version alone */

/* NULL if it is malformed or memory is lacking: a file can be read without statistics. */
static const Orc__Statistics *unpack(struct sc_arena *scratch, struct sc_str message) {
    return sc_protobuf_unpack(scratch, &orc__statistics__descriptor, message, &(size_t){sc_orc_budget(message)});
}

static bool integer_bounds(const Orc__Integers *m, const struct sc_type *type, struct sc_col_stats *s) {
    const int64_t limit = INT64_MAX >> (64 - 8 * sc_phys_size(sc_phys_of(type)));
    s->min.i = m->min;
    s->max.i = m->max;
    return m->has_min && m->has_max && m->min >= -limit - 1 && m->max <= limit;
}

/* After a NaN, which shows in the sum, some writers no longer move the bounds. */
static bool double_bounds(const Orc__Doubles *m, enum sc_orc_kind kind, struct sc_col_stats *s) {
    s->min.f = kind == SC_ORC_FLOAT ? (float)m->min : m->min; /* writers take them before rounding to FLOAT */
    s->max.f = kind == SC_ORC_FLOAT ? (float)m->max : m->max;
    return m->has_min && m->has_max && !isnan(m->min) && !isnan(m->max) && !isnan(m->sum);
}

/* Java puts U+FFFD in the place of bytes that are not valid UTF-8, which changes the order. */
static bool string_bound(struct sc_str message, ProtobufCBinaryData unpacked, struct sc_value *ret) {
    const struct sc_str bound = sc_protobuf_str(unpacked);
    ret->s = (struct sc_str){memmem(message.p, message.n, bound.p, bound.n), bound.n}; /* which outlives the copy */
    return ret->s.p && !memmem(bound.p, bound.n, SC_UTF8_REPLACEMENT, 3);
}

static bool string_bounds(struct sc_str message, const Orc__Strings *m, struct sc_col_stats *s) {
    return (m->has_min || m->has_lower) && (m->has_max || m->has_upper) &&
           string_bound(message, m->has_min ? m->min : m->lower, &s->min) &&
           string_bound(message, m->has_max ? m->max : m->upper, &s->max);
}

static bool decimal_bound(struct sc_str text, const struct sc_type *type, struct sc_value *ret) {
    sc_i128 v;
    bool overflows;
    if (!text.n || !sc_parse_decimal(text, type->precision, type->scale, &v, &overflows))
        return false;
    if (sc_phys_of(type) == SC_P_I128)
        ret->i128 = v;
    else
        ret->i = (int64_t)v;
    return true;
}

/* They are milliseconds of the wall clock. Before 1970 writers differ by a second. */
static bool timestamp_bounds(const Orc__Timestamps *m, bool is_exact_zone, struct sc_col_stats *s) {
    const int64_t min_ms = m->min_ms, max_ms = m->max_ms;
    if (!m->has_min_ms || !m->has_max_ms || min_ms < SC_REBASE_US / 1000 || min_ms > max_ms ||
        max_ms > INT64_MAX / 2000)
        return false;
    const int64_t margin_us = !is_exact_zone ? SC_DAY_US : min_ms < 1000 ? 1000000 : 0;
    s->min.i = min_ms * 1000 - margin_us;
    s->max.i = max_ms * 1000 + 999 + margin_us;
    return true;
}

static bool read_bounds(const struct sc_orc_tail *t, const struct sc_orc_node *node, struct sc_str message,
                        const Orc__Statistics *m, bool is_utc, struct sc_col_stats *s) {
    const uint64_t java_version = t->writer == SC_ORC_BY_JAVA ? t->writer_version : UINT64_MAX;
    switch (node->kind) {
    case SC_ORC_BYTE:
    case SC_ORC_SHORT:
    case SC_ORC_INT:
    case SC_ORC_LONG:
        return m->integers && integer_bounds(m->integers, node->type, s);
    case SC_ORC_DATE: /* rebasing does not keep the order */
        return m->dates && integer_bounds(m->dates, node->type, s) && (t->is_proleptic || s->min.i >= SC_REBASE_DAYS);
    case SC_ORC_FLOAT:
    case SC_ORC_DOUBLE:
        return m->doubles && double_bounds(m->doubles, node->kind, s);
    case SC_ORC_STRING:
    case SC_ORC_VARCHAR: /* the bounds of CHAR are padded, and its values are not */
        return java_version >= FIXED_MERGING && m->strings && string_bounds(message, m->strings, s);
    case SC_ORC_DECIMAL:
        return java_version >= FIXED_MERGING && (java_version != WRONG_SHORT_DECIMALS || node->type->precision > 18) &&
               m->decimals && decimal_bound(sc_protobuf_str(m->decimals->min), node->type, &s->min) &&
               decimal_bound(sc_protobuf_str(m->decimals->max), node->type, &s->max);
    case SC_ORC_TIMESTAMP:
    case SC_ORC_INSTANT:
        return m->timestamps && timestamp_bounds(m->timestamps, is_utc, s);
    default:
        return false;
    }
}

struct sc_col_stats sc_orc_statistics(const struct sc_orc_tail *t, uint32_t column, struct sc_str message,
                                      uint64_t rows, bool is_utc) {
    const struct sc_orc_node *node = &t->nodes[column];
    struct sc_col_stats s = {0};
    struct sc_arena scratch = {0};
    const Orc__Statistics *m = unpack(&scratch, message);
    if (m && m->has_values && m->values <= rows) {
        /* Some writers count nulls among the values, so the flag has to agree. */
        s.has_nulls = m->has_any_null && !m->any_null == (m->values == rows);
        s.nulls = s.has_nulls ? rows - m->values : 0;
        s.has_minmax = m->values && read_bounds(t, node, message, m, is_utc, &s) &&
                       sc_value_compare(sc_phys_of(node->type), &s.min, &s.max) <= 0;
    }
    sc_arena_free(&scratch);
    return s;
}

uint64_t sc_orc_column_bytes(const struct sc_orc_tail *t, uint32_t column) {
    const uint64_t most = (uint64_t)1 << 50; /* so that sums cannot overflow */
    const struct sc_orc_node *node = &t->nodes[column];
    struct sc_arena scratch = {0};
    const Orc__Statistics *m = unpack(&scratch, sc_orc_statistics_of(&t->statistics, column));
    const uint64_t values = SC_MIN(m && m->has_values ? m->values : t->rows, most);
    const int64_t length = !m ? 0 : m->binaries ? m->binaries->length : m->strings ? m->strings->length : 0;
    sc_arena_free(&scratch);
    const enum sc_phys phys = sc_phys_of(node->type);
    uint64_t bytes =
        values * (phys == SC_P_STR ? 4 : sc_phys_size(phys)) + SC_MIN((uint64_t)SC_MAX(length, (int64_t)0), most);
    for (uint32_t i = 0; i < node->n_children; i++)
        bytes = SC_MIN(bytes + sc_orc_column_bytes(t, node->children[i]), most);
    return bytes;
}
