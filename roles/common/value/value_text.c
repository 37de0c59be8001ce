#include "value_text.h"

#include "text.h"

size_t sc_value_text(char *out, const struct sc_vec *v, const struct sc_type *t, uint32_t row, const struct sc_zone *zone, bool ansi) {
    uint32_t i = sc_vec_index(v, row);
    const void *p = sc_vec_values(v);
    if (v->phys == SC_P_F32) return sc_text_f32(out, ((const float *)p)[i]);
    if (v->phys == SC_P_F64) return sc_text_f64(out, ((const double *)p)[i]);
    if (v->phys == SC_P_INTERVAL) return sc_text_interval(out, ((const struct sc_interval *)p)[i]);
    sc_i128 x = sc_int_at(p, v->phys, i);
    switch (t->id) {
    case SC_T_BOOLEAN: memcpy(out, x ? "true" : "false", 5); return x ? 4 : 5;
    case SC_T_DECIMAL: return sc_text_decimal(out, x, t->scale);
    case SC_T_DATE: return sc_text_date(out, (int32_t)x);
    case SC_T_TIMESTAMP: return sc_text_timestamp(out, (int64_t)x, zone);
    case SC_T_TIMESTAMP_NTZ: return sc_text_timestamp(out, (int64_t)x, NULL);
    case SC_T_TIME: return sc_text_time(out, (int64_t)x);
    case SC_T_INTERVAL_YM: return sc_text_interval_ym(out, (int32_t)x, t->from, t->to, ansi);
    case SC_T_INTERVAL_DT: return sc_text_interval_dt(out, (int64_t)x, t->from, t->to, ansi);
    default: return sc_text_i64(out, (int64_t)x);
    }
}

size_t sc_value_text_scientific(char *out, const struct sc_vec *v, const struct sc_type *t, uint32_t row,
                                const struct sc_zone *zone, bool ansi) {
    if (t->id != SC_T_DECIMAL) return sc_value_text(out, v, t, row, zone, ansi);
    return sc_text_decimal_scientific(out, sc_int_at(sc_vec_values(v), v->phys, sc_vec_index(v, row)), t->scale);
}
