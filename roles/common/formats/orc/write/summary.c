#include "summary.h"

#include <math.h>

#include "roles/common/value/text.h"

enum sc_pq_cell sc_orc_cell_of(enum sc_orc_kind kind) {
    switch (kind) {
    case SC_ORC_BOOLEAN:
        return SC_PQ_C_BOOL;
    case SC_ORC_FLOAT:
        return SC_PQ_C_F32;
    case SC_ORC_DOUBLE:
        return SC_PQ_C_F64;
    case SC_ORC_STRING:
    case SC_ORC_BINARY:
        return SC_PQ_C_STR;
    case SC_ORC_DECIMAL:
        return SC_PQ_C_I128;
    default:
        return SC_PQ_C_I64;
    }
}

bool sc_orc_summary_add(struct sc_orc_summary *s, enum sc_orc_kind kind, const void *cells, uint32_t n,
                        struct sc_arena *keep) {
    const enum sc_pq_cell cell = sc_orc_cell_of(kind);
    sc_i128 sum = 0;
    double real_sum = 0;
    for (uint32_t i = 0; cell == SC_PQ_C_BOOL && i < n; i++)
        sum += ((const uint8_t *)cells)[i];
    for (uint32_t i = 0; cell == SC_PQ_C_I64 && i < n; i++)
        sum += ((const int64_t *)cells)[i];
    for (uint32_t i = 0; cell == SC_PQ_C_STR && i < n; i++)
        sum += ((const struct sc_strv *)cells)[i].n;
    for (uint32_t i = 0; cell == SC_PQ_C_F32 && i < n; i++)
        real_sum += ((const float *)cells)[i];
    for (uint32_t i = 0; cell == SC_PQ_C_F64 && i < n; i++)
        real_sum += ((const double *)cells)[i];
    s->sum += sum;
    s->real_sum += real_sum;
    return kind == SC_ORC_BINARY || sc_pq_range_add(&s->range, cell, cells, n, keep);
}

bool sc_orc_summary_merge(struct sc_orc_summary *s, enum sc_orc_kind kind, const struct sc_orc_summary *more,
                          struct sc_arena *keep) {
    const enum sc_pq_cell cell = sc_orc_cell_of(kind);
    s->values += more->values;
    s->has_null |= more->has_null;
    s->sum += more->sum;
    s->real_sum += more->real_sum;
    return !more->range.set || (sc_pq_range_add(&s->range, cell, &more->range.min, 1, keep) &&
                                sc_pq_range_add(&s->range, cell, &more->range.max, 1, keep));
}

/* Readers take a missing bound for a column of nulls, so one that cannot be shortened is written whole. */
static void put_string_bound(struct sc_buf *b, const union sc_pq_value *v, bool is_max) {
    static const struct sc_pq_node text = {.logical = SC_PQ_STRING};
    const union sc_pq_value head = {.s = sc_strv_make(sc_strv_ptr(&v->s), SC_MIN(v->s.n, SC_PQ_BOUND_BYTES + 1))};
    struct sc_arena scratch = {0};
    bool is_exact = true;
    const struct sc_str bound =
        sc_pq_bound_bytes(&scratch, SC_PQ_C_STR, &text, &head, is_max, SC_PQ_BOUND_BYTES, &is_exact);
    if (is_exact || !bound.p)
        sc_orc_put_bytes(b, is_max ? SC_ORC_MAX : SC_ORC_MIN, sc_strv_str(&v->s));
    else
        sc_orc_put_bytes(b, is_max ? SC_ORC_UPPER_BOUND : SC_ORC_LOWER_BOUND, bound);
    sc_arena_free(&scratch);
}

static void put_decimal_bound(struct sc_buf *b, unsigned field, sc_i128 v, unsigned scale) {
    char text[SC_TEXT_MAX];
    sc_orc_put_bytes(b, field, (struct sc_str){text, sc_text_decimal(text, v, scale)});
}

static void put_bounds(struct sc_buf *b, const struct sc_pq_range *r, enum sc_orc_kind kind,
                       const struct sc_type *type) {
    if (kind == SC_ORC_FLOAT || kind == SC_ORC_DOUBLE) { /* the range leaves out NaN, which shows in the sum */
        sc_orc_put_double(b, SC_ORC_MIN, !r->set ? NAN : kind == SC_ORC_FLOAT ? r->min.f : r->min.d);
        sc_orc_put_double(b, SC_ORC_MAX, !r->set ? NAN : kind == SC_ORC_FLOAT ? r->max.f : r->max.d);
    } else if (kind == SC_ORC_STRING) {
        put_string_bound(b, &r->min, false);
        put_string_bound(b, &r->max, true);
    } else if (kind == SC_ORC_DECIMAL) {
        put_decimal_bound(b, SC_ORC_MIN, r->min.w, type->scale);
        put_decimal_bound(b, SC_ORC_MAX, r->max.w, type->scale);
    } else if (kind != SC_ORC_BOOLEAN && kind != SC_ORC_BINARY) {
        sc_orc_put_signed(b, kind == SC_ORC_TIMESTAMP ? SC_ORC_MIN_UTC : SC_ORC_MIN, r->min.l);
        sc_orc_put_signed(b, kind == SC_ORC_TIMESTAMP ? SC_ORC_MAX_UTC : SC_ORC_MAX, r->max.l);
    }
}

static void put_sum(struct sc_buf *b, const struct sc_orc_summary *s, unsigned message) {
    if (message == SC_ORC_STATS_BOOLEAN) {
        const size_t counts = sc_orc_begin(b, SC_ORC_ONLY_FIELD);
        sc_put_varint(b, (uint64_t)s->sum);
        sc_orc_end(b, counts);
    } else if (message == SC_ORC_STATS_BINARY) {
        sc_orc_put_signed(b, SC_ORC_ONLY_FIELD, (int64_t)s->sum);
    } else if (message == SC_ORC_STATS_DOUBLE) {
        sc_orc_put_double(b, SC_ORC_SUM, s->real_sum);
    } else if ((message == SC_ORC_STATS_INTEGER || message == SC_ORC_STATS_STRING) && s->sum == (int64_t)s->sum) {
        sc_orc_put_signed(b, SC_ORC_SUM, (int64_t)s->sum);
    }
}

void sc_orc_summary_put(struct sc_buf *b, unsigned field, const struct sc_orc_summary *s, enum sc_orc_kind kind,
                        const struct sc_type *type) {
    static const uint8_t messages[SC_ORC_UNKNOWN_KIND] = {
        [SC_ORC_BOOLEAN] = SC_ORC_STATS_BOOLEAN, [SC_ORC_BYTE] = SC_ORC_STATS_INTEGER,
        [SC_ORC_SHORT] = SC_ORC_STATS_INTEGER,   [SC_ORC_INT] = SC_ORC_STATS_INTEGER,
        [SC_ORC_LONG] = SC_ORC_STATS_INTEGER,    [SC_ORC_FLOAT] = SC_ORC_STATS_DOUBLE,
        [SC_ORC_DOUBLE] = SC_ORC_STATS_DOUBLE,   [SC_ORC_STRING] = SC_ORC_STATS_STRING,
        [SC_ORC_BINARY] = SC_ORC_STATS_BINARY,   [SC_ORC_TIMESTAMP] = SC_ORC_STATS_TIMESTAMP,
        [SC_ORC_DECIMAL] = SC_ORC_STATS_DECIMAL, [SC_ORC_DATE] = SC_ORC_STATS_DATE,
    };
    const size_t all = sc_orc_begin(b, field);
    sc_orc_put_number(b, SC_ORC_STATS_VALUES, s->values);
    if (messages[kind]) {
        const size_t typed = sc_orc_begin(b, messages[kind]);
        if (s->values)
            put_bounds(b, &s->range, kind, type);
        put_sum(b, s, messages[kind]);
        sc_orc_end(b, typed);
    }
    sc_orc_put_number(b, SC_ORC_STATS_HAS_NULL, s->has_null);
    sc_orc_end(b, all);
}
