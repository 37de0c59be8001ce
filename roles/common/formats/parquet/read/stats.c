/* https://github.com/apache/parquet-format/blob/master/src/main/thrift/parquet.thrift: Statistics, ColumnOrder */
#include "stats.h"

#include <math.h>

#include "roles/common/formats/scan/prune.h"

bool sc_pq_bound(const struct sc_pq_conv *conv, struct sc_str s, struct sc_value *ret) {
    _Alignas(16) unsigned char v[16] = {0};
    const unsigned char *p = (const unsigned char *)s.p;
    *ret = (struct sc_value){0};
    if (conv->strings) {
        ret->s = s;
        return true;
    }
    if (conv->type == SC_PQ_BOOLEAN) {
        if (s.n != 1) return false;
        ret->i = *p & 1;
        return true;
    }
    struct sc_pq_calendar modern = {.mode = {SC_REBASE_EXCEPTION, SC_REBASE_EXCEPTION}};
    struct sc_pq_conv strict = *conv;
    strict.calendar = &modern;
    strict.has_remainder = NULL;
    if (!conv->calendar) strict.calendar = NULL;
    conv = &strict; /* rebasing does not keep the order: an ancient bound is none */
    if (conv->type == SC_PQ_BYTE_ARRAY ? !sc_pq_conv_bytes(conv, p, s.n, v) : s.n != conv->width || !sc_pq_conv_fixed(conv, p, 1, v)) return false;
    switch (conv->phys) {
    case SC_P_I8: ret->i = *(int8_t *)v; break;
    case SC_P_I16: ret->i = *(int16_t *)(void *)v; break;
    case SC_P_I32: ret->i = *(int32_t *)(void *)v; break;
    case SC_P_I64: ret->i = *(int64_t *)(void *)v; break;
    case SC_P_I128: ret->i128 = *(sc_i128 *)(void *)v; break;
    case SC_P_F32: ret->f = (double)*(float *)(void *)v; return !isnan(ret->f);
    case SC_P_F64: ret->f = *(double *)(void *)v; return !isnan(ret->f);
    default: return false;
    }
    return true;
}

void sc_pq_stats(const struct sc_pq_chunk *chunk, const struct sc_pq_node *leaf, const struct sc_pq_conv *conv, struct sc_col_stats *ret) {
    *ret = (struct sc_col_stats){.has_nulls = chunk->has_nulls || leaf->max_def == 0, .nulls = chunk->has_nulls ? chunk->nulls : 0};
    if (!chunk->bound.set || leaf->type == SC_PQ_INT96) return;
    /* the old bounds were taken in the order of signed numbers or signed bytes, whatever the type */
    if (chunk->bound.legacy && (conv->is_unsigned || leaf->type == SC_PQ_BYTE_ARRAY || leaf->type == SC_PQ_FIXED)) return;
    ret->has_minmax = sc_pq_bound(conv, chunk->bound.min, &ret->min) && sc_pq_bound(conv, chunk->bound.max, &ret->max);
    if (ret->has_minmax && sc_value_compare(conv->phys, &ret->min, &ret->max) > 0)
        ret->has_minmax = false; /* the writer compared in another order */
}
