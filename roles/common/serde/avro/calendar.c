#include "calendar.h"

#include "roles/common/serde/forms.h"

struct sc_error *sc_avro_calendar_of(struct sc_arena *a, const struct sc_avro_origin *origin,
                                     const struct sc_option *options, uint32_t n_options, const char *time_zone,
                                     struct sc_avro_calendar *ret) {
    *ret = (struct sc_avro_calendar){.writing = !origin};
    SC_TRY(sc_rebase_mode_read(
        sc_option_find(options, n_options, origin ? SC_AVRO_REBASE_OPTION : SC_AVRO_REBASE_IN_WRITE), &ret->mode));
    if (origin && origin->spark_version.n) {
        bool hybrid = origin->is_hybrid || sc_str_cmp(origin->spark_version, SC_STR("3.0.0")) < 0;
        ret->mode = hybrid ? SC_REBASE_LEGACY : SC_REBASE_CORRECTED;
    }
    if (ret->mode != SC_REBASE_LEGACY)
        return NULL;
    if (origin && origin->zone.n)
        return sc_zone_load(a, origin->zone, &ret->zone);
    return sc_zone_load(a, sc_str_c(time_zone ? time_zone : "UTC"), &ret->zone);
}

struct sc_error *sc_avro_rebase(const void *calendar, const struct sc_type *type, int64_t *value) {
    const struct sc_avro_calendar *c = calendar;
    bool is_date = type->id == SC_T_DATE;
    if (c->mode == SC_REBASE_CORRECTED || *value >= (is_date ? SC_REBASE_DAYS : SC_REBASE_US))
        return NULL;
    if (c->mode == SC_REBASE_EXCEPTION && c->writing)
        return SC_ERR(WRITE_ANCIENT, {"format", "Avro"}, {"config", SC_AVRO_REBASE_IN_WRITE});
    if (c->mode == SC_REBASE_EXCEPTION)
        return SC_ERR(READ_ANCIENT, {"format", "Avro"}, {"config", SC_AVRO_REBASE_IN_READ},
                      {"option", SC_AVRO_REBASE_OPTION});
    if (is_date)
        *value = sc_rebase_days((int32_t)*value, c->writing);
    if (is_date ? *value >= INT32_MIN : sc_rebase_us(c->zone, c->writing, value))
        return NULL;
    return SC_ERR(AVRO_VALUE, {"reason", "a date or timestamp is too far in the past for the rebase mode LEGACY"});
}

struct sc_error *sc_avro_rebase_vector(const struct sc_avro_calendar *c, const struct sc_vec *v, uint32_t rows) {
    if (c->mode == SC_REBASE_CORRECTED)
        return NULL;
    for (uint32_t i = 0; i < v->n_child; i++)
        SC_TRY(sc_avro_rebase_vector(c, &v->child[i], v->phys == SC_P_LIST ? v->child_rows : rows));
    if (v->type->id != SC_T_DATE && v->type->id != SC_T_TIMESTAMP)
        return NULL;
    for (uint32_t row = 0; row < rows; row++) {
        if (sc_vec_is_null(v, row))
            continue;
        if (v->type->id == SC_T_TIMESTAMP) {
            SC_TRY(sc_avro_rebase(c, v->type, (int64_t *)v->data + row));
            continue;
        }
        int64_t days = ((int32_t *)v->data)[row];
        SC_TRY(sc_avro_rebase(c, v->type, &days));
        ((int32_t *)v->data)[row] = (int32_t)days;
    }
    return NULL;
}
