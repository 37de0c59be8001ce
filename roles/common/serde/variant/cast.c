#include "cast.h"

#include <math.h>

#include "base/utf8.h"
#include "roles/common/column/short_string.h"
#include "base/calendar.h"
#include "roles/common/value/decimal.h"
#include "roles/common/value/text.h"
#include "text.h"

/* ---- from variants ---- */

static bool put_text(const struct sc_variant *v, const struct sc_zone *zone, struct sc_build *to) {
    struct sc_buf text = {0};
    bool ok = sc_variant_json(v, zone, true, &text) && !text.failed;
    struct sc_str s = ok ? sc_arena_str(to->a, (struct sc_str){(const char *)text.p, text.n}) : (struct sc_str){0};
    sc_buf_free(&text);
    if (s.p) sc_build_str(to, s);
    return s.p != NULL;
}

/* Numbers, booleans and texts as a whole number, cut off towards zero. */
static bool to_long(const struct sc_variant_value *x, int64_t *ret) {
    sc_i128 v = x->unscaled;
    switch (x->kind) {
    case SC_V_BOOL:
    case SC_V_LONG: *ret = x->i; return true;
    case SC_V_FLOAT:
    case SC_V_DOUBLE: *ret = x->d >= -0x1p63 && x->d < 0x1p63 ? (int64_t)x->d : 0; return x->d >= -0x1p63 && x->d < 0x1p63;
    case SC_V_DECIMAL:
        for (unsigned i = 0; i < x->scale; i++) v /= 10;
        *ret = (int64_t)v;
        return v == *ret;
    case SC_V_STRING: return sc_parse_i64(x->s, false, ret);
    case SC_V_TIMESTAMP: *ret = sc_floor_div(x->i, 1000000); return true;
    default: return false;
    }
}

static bool to_double(const struct sc_variant_value *x, double *ret) {
    char text[SC_TEXT_MAX];
    switch (x->kind) {
    case SC_V_BOOL:
    case SC_V_LONG: *ret = (double)x->i; return true;
    case SC_V_FLOAT:
    case SC_V_DOUBLE: *ret = x->d; return true;
    case SC_V_DECIMAL:
        if (x->scale <= 18 && x->unscaled >= -((sc_i128)1 << 53) && x->unscaled <= (sc_i128)1 << 53) { /* both are exact, so it rounds once */
            *ret = (double)(int64_t)x->unscaled / (double)(int64_t)sc_pow10[x->scale];
            return true;
        }
        return sc_parse_f64((struct sc_str){text, sc_text_decimal(text, x->unscaled, x->scale)}, ret);
    case SC_V_STRING: return sc_parse_f64(x->s, ret);
    case SC_V_TIMESTAMP: *ret = (double)x->i / 1e6; return true;
    default: return false;
    }
}

static bool to_decimal(const struct sc_variant_value *x, const struct sc_type *t, void *slot) {
    char text[SC_TEXT_MAX];
    struct sc_str s = {text, 0};
    switch (x->kind) {
    case SC_V_BOOL:
    case SC_V_LONG: s.n = sc_text_i64(text, x->i); break;
    case SC_V_DECIMAL: s.n = sc_text_decimal(text, x->unscaled, x->scale); break;
    case SC_V_FLOAT:
    case SC_V_DOUBLE: s.n = sc_text_f64(text, x->d); break;
    case SC_V_STRING: s = x->s; break;
    default: return false;
    }
    return sc_forms_decimal(t, s, slot);
}

static bool seconds_to_micros(const struct sc_variant_value *x, int64_t *ret) {
    struct sc_variant_value micros = *x;
    const unsigned places = SC_MIN(x->scale, 6u);
    micros.d *= 1e6;
    micros.scale = (uint8_t)(x->scale - places);
    return !__builtin_mul_overflow(x->unscaled, sc_pow10[6 - places], &micros.unscaled) && to_long(&micros, ret);
}

static bool to_moment(const struct sc_variant_value *x, const struct sc_type *t, const struct sc_zone *zone, void *slot) {
    const struct sc_forms forms = {.zone = zone};
    int64_t local;
    if (x->kind == SC_V_STRING) return sc_forms_parse(&forms, t, x->s, NULL, slot);
    if (t->id == SC_T_TIME) {
        return x->kind == SC_V_TIME && !__builtin_mul_overflow(x->i, INT64_C(1000), (int64_t *)slot);
    }
    if (x->kind == SC_V_LONG && t->id == SC_T_TIMESTAMP) return !__builtin_mul_overflow(x->i, INT64_C(1000000), (int64_t *)slot);
    if (x->kind >= SC_V_DECIMAL && x->kind <= SC_V_DOUBLE && t->id == SC_T_TIMESTAMP) return seconds_to_micros(x, slot);
    if (x->kind == SC_V_DATE && t->id == SC_T_DATE) { /* also days that no timestamp reaches */
        *(int32_t *)slot = (int32_t)x->i;
        return true;
    }
    switch (x->kind) {
    case SC_V_DATE:
        if (__builtin_mul_overflow(x->i, SC_DAY_US, &local)) return false;
        break;
    case SC_V_TIMESTAMP: local = sc_zone_to_local(zone, x->i); break;
    case SC_V_NTZ: local = x->i; break;
    default: return false;
    }
    if (t->id == SC_T_DATE) *(int32_t *)slot = (int32_t)sc_floor_div(local, SC_DAY_US);
    else if (t->id == SC_T_TIMESTAMP_NTZ) *(int64_t *)slot = local;
    else *(int64_t *)slot = x->kind == SC_V_TIMESTAMP ? x->i : sc_zone_to_utc(zone, local);
    return true;
}

static bool to_scalar(const struct sc_variant_value *x, const struct sc_type *t, const struct sc_zone *zone, void *slot) {
    int64_t i;
    double d;
    bool b;
    switch (t->id) {
    case SC_T_BOOLEAN:
        if (x->kind == SC_V_STRING ? !sc_parse_bool(x->s, &b) : !to_double(x, &d)) return false;
        *(uint8_t *)slot = x->kind == SC_V_STRING ? b : d != 0;
        return true;
    case SC_T_BYTE:
    case SC_T_SHORT:
    case SC_T_INT:
    case SC_T_LONG: return to_long(x, &i) && sc_forms_store_int(t, i, slot);
    case SC_T_FLOAT:
        if (!to_double(x, &d)) return false;
        *(float *)slot = (float)d;
        return true;
    case SC_T_DOUBLE: return to_double(x, slot);
    case SC_T_DECIMAL: return to_decimal(x, t, slot);
    case SC_T_BINARY:
        if (x->kind != SC_V_BINARY && x->kind != SC_V_STRING) return false;
        *(struct sc_strv *)slot = sc_strv_make(x->s.p, (uint32_t)x->s.n);
        return true;
    default: return to_moment(x, t, zone, slot);
    }
}

static bool put_part(const struct sc_variant *v, const struct sc_zone *zone, bool tries, struct sc_build *to) {
    if (sc_variant_get(v, zone, tries, to)) return true;
    if (tries) sc_build_null(to);
    return tries;
}

static bool put_items(const struct sc_variant *v, const struct sc_variant_value *x, const struct sc_zone *zone, bool tries, struct sc_build *to) {
    bool map = to->type->id == SC_T_MAP;
    for (uint32_t i = 0; i < x->n; i++) {
        struct sc_str name;
        struct sc_variant item;
        bool ok = sc_variant_item(v, x, i, &name, &item);
        if (ok && map) sc_build_str(&to->child[0], name);
        if (ok && put_part(&item, zone, tries, &to->child[map])) continue;
        sc_build_undo(to);
        return false;
    }
    sc_build_close(to);
    return true;
}

static bool put_fields(const struct sc_variant *v, const struct sc_variant_value *x, const struct sc_zone *zone, bool tries, struct sc_build *to) {
    uint32_t row = to->n;
    for (uint32_t i = 0; i < to->n_child; i++) {
        struct sc_variant item;
        if (!sc_variant_field(v, x, to->type->fields[i].name, &item)) {
            sc_build_null(&to->child[i]);
        } else if (!put_part(&item, zone, tries, &to->child[i])) {
            sc_build_cut(to, row);
            return false;
        }
    }
    sc_build_close(to);
    return true;
}

/* Recursion is as deep as the type. */
bool sc_variant_get(const struct sc_variant *v, const struct sc_zone *zone, bool tries, struct sc_build *to) {
    struct sc_variant_value x = sc_variant_read(v);
    const struct sc_type *t = to->type;
    if (t->id == SC_T_VARIANT) {
        struct sc_buf part = {0};
        struct sc_error *e = sc_variant_pack_part(v, &part);
        struct sc_str s = e ? (struct sc_str){0} : sc_arena_str(to->a, (struct sc_str){(const char *)part.p, part.n});
        sc_error_free(e);
        sc_buf_free(&part);
        if (s.p) sc_build_str(to, s);
        return s.p != NULL;
    }
    if (x.kind == SC_V_NULL) {
        sc_build_null(to);
        return true;
    }
    if (x.kind == SC_V_BAD) return false;
    if (sc_type_is_string(t) && x.kind == SC_V_STRING) {
        struct sc_strv *slot = sc_build_slot(to);
        if (slot) sc_strv_store(slot, x.s.p, (uint32_t)x.s.n, (const char *)v->v + v->n);
        return true;
    }
    if (sc_type_is_string(t)) return put_text(v, zone, to);
    if (x.kind >= SC_V_ARRAY) {
        if (x.kind == SC_V_ARRAY ? t->id == SC_T_ARRAY : t->id == SC_T_MAP && sc_type_is_string(t->fields[0].type)) return put_items(v, &x, zone, tries, to);
        return x.kind == SC_V_OBJECT && t->id == SC_T_STRUCT && put_fields(v, &x, zone, tries, to);
    }
    if (t->n_fields || t->id == SC_T_STRUCT) return false;
    void *slot = sc_build_slot(to);
    if (slot && to_scalar(&x, t, zone, slot)) return true;
    if (slot) to->n--;
    return false;
}

/* ---- to variants ---- */

static struct sc_error *put_nested(struct sc_variant_build *b, const struct sc_vec *v, uint32_t row) {
    const struct sc_type *t = v->type;
    struct sc_variant_items l;
    bool list = v->phys == SC_P_LIST, map = t->id == SC_T_MAP;
    struct sc_listv of = list ? ((const struct sc_listv *)v->data)[sc_vec_index(v, row)] : (struct sc_listv){0, t->n_fields};
    sc_variant_open_items(b, &l);
    for (uint32_t i = 0; i < of.n; i++) {
        struct sc_str name = list ? (struct sc_str){0} : t->fields[i].name;
        if (map) name = sc_strv_str(&((const struct sc_strv *)sc_vec_values(&v->child[0]))[sc_vec_index(&v->child[0], of.off + i)]);
        if (map) SC_TRY(sc_utf8_repair_string(b->a, &name));
        SC_TRY(sc_variant_next(b, &l, map || !list ? &name : NULL));
        SC_TRY(list ? sc_variant_put(b, &v->child[map], of.off + i) : sc_variant_put(b, &v->child[i], v->form == SC_CONST ? 0 : row));
    }
    return sc_variant_close_items(b, &l, map || !list);
}

struct sc_error *sc_variant_put(struct sc_variant_build *b, const struct sc_vec *v, uint32_t row) {
    if (sc_vec_is_null(v, row)) {
        sc_variant_null(b);
        return NULL;
    }
    if (v->phys == SC_P_LIST || v->phys == SC_P_STRUCT) return put_nested(b, v, row);
    const void *p = sc_vec_values(v);
    uint32_t i = sc_vec_index(v, row);
    struct sc_variant inner;
    struct sc_str s = v->phys == SC_P_STR ? sc_strv_str(&((const struct sc_strv *)p)[i]) : (struct sc_str){0};
    switch (v->type->id) {
    case SC_T_BOOLEAN: sc_variant_bool(b, ((const uint8_t *)p)[i]); break;
    case SC_T_FLOAT: sc_variant_float(b, ((const float *)p)[i]); break;
    case SC_T_DOUBLE: sc_variant_double(b, ((const double *)p)[i]); break;
    case SC_T_DECIMAL: sc_variant_decimal(b, sc_int_at(p, v->phys, i), v->type->scale); break;
    case SC_T_DATE: sc_variant_int(b, SC_V_DATE, (int64_t)sc_int_at(p, v->phys, i)); break;
    case SC_T_TIMESTAMP: sc_variant_int(b, SC_V_TIMESTAMP, (int64_t)sc_int_at(p, v->phys, i)); break;
    case SC_T_TIMESTAMP_NTZ: sc_variant_int(b, SC_V_NTZ, (int64_t)sc_int_at(p, v->phys, i)); break;
    case SC_T_TIME: sc_variant_int(b, SC_V_TIME, (int64_t)sc_int_at(p, v->phys, i) / 1000); break;
    case SC_T_BINARY: sc_variant_bytes(b, SC_V_BINARY, s); break;
    case SC_T_STRING:
    case SC_T_CHAR:
    case SC_T_VARCHAR:
        SC_TRY(sc_utf8_repair_string(b->a, &s));
        sc_variant_bytes(b, SC_V_STRING, s);
        break;
    case SC_T_VARIANT:
        if (!sc_variant_open(s, &inner)) return SC_ERR(MALFORMED_VARIANT, {NULL, NULL});
        return sc_variant_copy(b, &inner);
    default: sc_variant_long(b, (int64_t)sc_int_at(p, v->phys, i));
    }
    return NULL;
}
