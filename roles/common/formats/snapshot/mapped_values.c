#include "mapped_values.h"

#include "base/calendar.h"
#include "base/uuid.h"
#include "roles/common/formats/columnar/windows.h"
#include "single_value.h"

#define NANOS_PER_MICRO 1000

static struct sc_error *default_of_struct(struct sc_arena *a, const struct sc_column_mapping *field, struct sc_str path,
                                          struct sc_vec *v) {
    v->n_child = v->type->n_fields;
    SC_TRY_ALLOC(v->child = SC_NEW_N(a, struct sc_vec, v->n_child));
    for (uint32_t i = 0; i < v->n_child; i++) {
        const struct sc_field *f = &v->type->fields[i];
        SC_TRY(sc_mapped_default(a, sc_column_mapping_find(field, f->name, i), f->type, path, &v->child[i]));
    }
    return NULL;
}

struct sc_error *sc_mapped_default(struct sc_arena *a, const struct sc_column_mapping *field,
                                   const struct sc_type *type, struct sc_str path, struct sc_vec *ret) {
    struct sc_value value;
    if (!field || !field->initial.p)
        return sc_vec_null(a, type, ret);
    *ret = (struct sc_vec){.type = type, .phys = (uint8_t)sc_phys_of(type), .form = SC_CONST};
    if (type->id == SC_T_STRUCT)
        return default_of_struct(a, field, path, ret);
    if (!sc_single_value_decode(type, field->initial, &value))
        return sc_file_unsupported(path, SC_F("an invalid default for the field " SC_STR_FMT, SC_STR_ARG(field->name)));
    SC_TRY_ALLOC(ret->data = SC_NEW(a, sc_i128));
    if (ret->phys == SC_P_STR)
        *(struct sc_strv *)ret->data = sc_strv_make(value.s.p, (uint32_t)value.s.n);
    else if (ret->phys == SC_P_F32)
        *(float *)ret->data = (float)value.f;
    else
        memcpy(ret->data, &value.i128, sc_phys_size(sc_phys_of(type))); /* little-endian */
    return NULL;
}

static struct sc_error *corrupt(struct sc_str path, const char *reason) {
    return SC_ERR(FILE_CORRUPT, {"path", SC_F(SC_STR_FMT, SC_STR_ARG(path))}, {"offset", "0"}, {"reason", reason});
}

static struct sc_error *spell_uuids(struct sc_arena *a, struct sc_str path, const struct sc_vec *v, uint32_t n,
                                    struct sc_strv *to) {
    const struct sc_strv *from = v->data;
    struct sc_uuid *texts = SC_NEW_N(a, struct sc_uuid, n);
    SC_TRY_ALLOC(texts);
    for (uint32_t row = 0; row < n; row++) {
        if (sc_vec_is_null(v, row))
            continue;
        if (from[row].n != SC_UUID_BYTES)
            return corrupt(path, "a UUID does not have 16 bytes");
        texts[row] = sc_uuid_of_bytes(sc_strv_ptr(&from[row]));
        to[row] = sc_strv_make(texts[row].text, SC_UUID_CHARS - 1);
    }
    return NULL;
}

static struct sc_error *scale(struct sc_str path, const struct sc_vec *v, uint32_t n, int64_t factor, int64_t *to) {
    for (uint32_t row = 0; row < n; row++)
        if (!sc_vec_is_null(v, row) && __builtin_mul_overflow(sc_int_at(v->data, v->phys, row), factor, &to[row]))
            return corrupt(path, "a date or time is out of range");
    return NULL;
}

struct sc_error *sc_mapped_convert(struct sc_arena *a, const struct sc_type *wanted, struct sc_str path, uint32_t n,
                                   struct sc_vec *v) {
    const enum sc_phys phys = sc_phys_of(wanted);
    void *data = sc_arena_zalloc(a, sc_round_up((size_t)n + 1, 64), sc_phys_size(phys));
    SC_TRY_ALLOC(data);
    if (phys == SC_P_STR)
        SC_TRY(spell_uuids(a, path, v, n, data));
    else
        SC_TRY(scale(path, v, n, wanted->id == SC_T_TIME ? NANOS_PER_MICRO : SC_DAY_US, data));
    *v = (struct sc_vec){.type = wanted, .phys = (uint8_t)phys, .data = data, .valid = v->valid};
    return NULL;
}
