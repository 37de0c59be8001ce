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
static void set_string_bound(struct sc_arena *a, Orc__Strings *m, const union sc_pq_value *v, bool is_max) {
    static const struct sc_pq_node text = {.logical = SC_PQ_STRING};
    const union sc_pq_value head = {.s = sc_strv_make(sc_strv_ptr(&v->s), SC_MIN(v->s.n, SC_PQ_BOUND_BYTES + 1))};
    bool is_exact = true;
    const struct sc_str bound = sc_pq_bound_bytes(a, SC_PQ_C_STR, &text, &head, is_max, SC_PQ_BOUND_BYTES, &is_exact);
    const bool is_whole = is_exact || !bound.p;
    const ProtobufCBinaryData bytes = sc_protobuf_bytes(is_whole ? sc_strv_str(&v->s) : bound);
    if (is_max)
        is_whole ? SC_ORC_SET(*m, max, bytes) : SC_ORC_SET(*m, upper, bytes);
    else
        is_whole ? SC_ORC_SET(*m, min, bytes) : SC_ORC_SET(*m, lower, bytes);
}

/* A message, and room for whichever part it refers to. */
struct statistics {
    Orc__Statistics all;
    Orc__Integers integers;
    Orc__Doubles doubles;
    Orc__Strings strings;
    Orc__Booleans booleans;
    Orc__Decimals decimals;
    Orc__Binaries binaries;
    Orc__Timestamps timestamps;
    uint64_t trues;
    char min[SC_TEXT_MAX], max[SC_TEXT_MAX];
};

static void set_bounds(struct sc_arena *a, struct statistics *m, const struct sc_pq_range *r, enum sc_orc_kind kind,
                       unsigned scale) {
    if (kind == SC_ORC_FLOAT || kind == SC_ORC_DOUBLE) { /* the range leaves out NaN, which shows in the sum */
        SC_ORC_SET(m->doubles, min, !r->set ? NAN : kind == SC_ORC_FLOAT ? r->min.f : r->min.d);
        SC_ORC_SET(m->doubles, max, !r->set ? NAN : kind == SC_ORC_FLOAT ? r->max.f : r->max.d);
    } else if (kind == SC_ORC_STRING) {
        set_string_bound(a, &m->strings, &r->min, false);
        set_string_bound(a, &m->strings, &r->max, true);
    } else if (kind == SC_ORC_DECIMAL) {
        SC_ORC_SET(m->decimals, min,
                   sc_protobuf_bytes((struct sc_str){m->min, sc_text_decimal(m->min, r->min.w, scale)}));
        SC_ORC_SET(m->decimals, max,
                   sc_protobuf_bytes((struct sc_str){m->max, sc_text_decimal(m->max, r->max.w, scale)}));
    } else if (kind == SC_ORC_TIMESTAMP) {
        SC_ORC_SET(m->timestamps, min_ms, r->min.l);
        SC_ORC_SET(m->timestamps, max_ms, r->max.l);
    } else {
        SC_ORC_SET(m->integers, min, r->min.l);
        SC_ORC_SET(m->integers, max, r->max.l);
    }
}

/* Chooses the kind's part, and sets its sum if it has one. */
static void set_part(struct statistics *m, const struct sc_orc_summary *s, enum sc_orc_kind kind) {
    if (kind == SC_ORC_BOOLEAN) {
        m->all.booleans = &m->booleans;
        m->trues = (uint64_t)s->sum;
        m->booleans.trues = &m->trues;
        m->booleans.n_trues = 1;
    } else if (kind <= SC_ORC_LONG) {
        m->all.integers = &m->integers;
        if (s->sum == (int64_t)s->sum)
            SC_ORC_SET(m->integers, sum, (int64_t)s->sum);
    } else if (kind <= SC_ORC_DOUBLE) {
        m->all.doubles = &m->doubles;
        SC_ORC_SET(m->doubles, sum, s->real_sum);
    } else if (kind == SC_ORC_STRING) {
        m->all.strings = &m->strings;
        SC_ORC_SET(m->strings, length, (int64_t)s->sum);
    } else if (kind == SC_ORC_BINARY) {
        m->all.binaries = &m->binaries;
        SC_ORC_SET(m->binaries, length, (int64_t)s->sum);
    }
    m->all.decimals = kind == SC_ORC_DECIMAL ? &m->decimals : NULL;
    m->all.dates = kind == SC_ORC_DATE ? &m->integers : NULL;
    m->all.timestamps = kind == SC_ORC_TIMESTAMP ? &m->timestamps : NULL;
}

struct sc_error *sc_orc_summary_pack(struct sc_arena *a, const struct sc_orc_summary *s, enum sc_orc_kind kind,
                                     const struct sc_type *type, ProtobufCBinaryData *ret) {
    struct statistics m = {ORC__STATISTICS__INIT, ORC__INTEGERS__INIT, ORC__DOUBLES__INIT,  ORC__STRINGS__INIT,
                           ORC__BOOLEANS__INIT,   ORC__DECIMALS__INIT, ORC__BINARIES__INIT, ORC__TIMESTAMPS__INIT};
    SC_ORC_SET(m.all, values, s->values);
    SC_ORC_SET(m.all, any_null, s->has_null);
    set_part(&m, s, kind);
    if (s->values)
        set_bounds(a, &m, &s->range, kind, type->scale);
    *ret = sc_protobuf_bytes(sc_protobuf_pack(a, &m.all.base));
    return ret->data ? NULL : sc_error_no_memory();
}
