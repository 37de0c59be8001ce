/* The values of parameters and arguments: conversion to their declared types, and Spark's JSON for them. */
#include <math.h>

#include "registry.h"
#include "roles/common/serde/json/old_jansson.h"
#include "roles/common/value/text.h"

#define ARRAY_OF(element)                                                     \
    {                                                                         \
        .id = SC_T_ARRAY, .n_fields = 1, .fields = &(const struct sc_field) { \
            .name = {"element", 7}, .type = (element)                         \
        }                                                                     \
    }

static const struct sc_type doubles = ARRAY_OF(&(const struct sc_type){.id = SC_T_DOUBLE});
static const struct sc_type ints = ARRAY_OF(&(const struct sc_type){.id = SC_T_INT});
static const struct sc_type strings = ARRAY_OF(&(const struct sc_type){.id = SC_T_STRING});
static const struct sc_type double_arrays = ARRAY_OF(&doubles);

const struct sc_type *sc_ml_letter_type(char letter) {
    switch (letter) {
    case 'd':
        return sc_type_of(SC_T_DOUBLE);
    case 'i':
        return sc_type_of(SC_T_INT);
    case 'l':
        return sc_type_of(SC_T_LONG);
    case 'z':
        return sc_type_of(SC_T_BOOLEAN);
    case 'v':
        return sc_vector_type();
    case 'm':
        return sc_matrix_type();
    case 'D':
        return &doubles;
    case 'I':
        return &ints;
    case 'S':
        return &strings;
    case 'E':
        return &double_arrays;
    default:
        return sc_type_of(SC_T_STRING);
    }
}

struct conversion {
    struct sc_arena *a;
    bool out_of_memory;
};

static const struct sc_type *item_type(const struct sc_type *t, size_t i) {
    return t->fields[t->id == SC_T_ARRAY ? 0 : i].type;
}

static struct sc_value *new_items(struct conversion *c, size_t n, struct sc_value *of) {
    struct sc_value *items = n <= INT32_MAX ? SC_NEW_N(c->a, struct sc_value, n) : NULL;
    c->out_of_memory |= !items;
    *of = (struct sc_value){.items = items, .n_items = (uint32_t)n};
    return items;
}

static bool from_string(struct conversion *c, const struct sc_type *to, struct sc_str s, struct sc_value *ret) {
    ret->s = sc_arena_str(c->a, s);
    c->out_of_memory |= !ret->s.p;
    return to->id == SC_T_STRING;
}

static bool from_integer(const struct sc_type *to, int64_t v, struct sc_value *ret) {
    *ret = to->id == SC_T_DOUBLE ? (struct sc_value){.f = (double)v} : (struct sc_value){.i = v};
    return to->id == SC_T_DOUBLE || to->id == SC_T_LONG || (to->id == SC_T_INT && v == (int32_t)v) ||
           (to->id == SC_T_BYTE && v == (int8_t)v);
}

static bool from_real(const struct sc_type *to, double v, struct sc_value *ret) {
    ret->f = v;
    return to->id == SC_T_DOUBLE || (fabs(v) < 0x1p53 && v == trunc(v) && from_integer(to, (int64_t)v, ret));
}

static bool from_value(struct conversion *c, const struct sc_type *to, const struct sc_type *type,
                       const struct sc_value *v, struct sc_value *ret) {
    if (v->null)
        return false;
    if (sc_type_is_integral(type))
        return from_integer(to, v->i, ret);
    if (type->id == SC_T_DOUBLE || type->id == SC_T_FLOAT)
        return from_real(to, v->f, ret);
    if (type->id == SC_T_STRING)
        return from_string(c, to, v->s, ret);
    if (type->id != to->id || (to->id == SC_T_STRUCT && v->n_items != to->n_fields))
        return false;
    if (to->id == SC_T_BOOLEAN) {
        ret->i = v->i;
        return true;
    }
    struct sc_value *items = new_items(c, v->n_items, ret);
    for (uint32_t i = 0; items && i < v->n_items; i++) {
        items[i].null = to->id == SC_T_STRUCT && to->fields[i].nullable && v->items[i].null;
        if (!items[i].null && !from_value(c, item_type(to, i), item_type(type, i), &v->items[i], &items[i]))
            return false;
    }
    return true;
}

static bool from_json_string(struct conversion *c, const struct sc_type *to, struct sc_str s, struct sc_value *ret) {
    if (to->id != SC_T_DOUBLE)
        return from_string(c, to, s, ret);
    ret->f = sc_str_starts(s, SC_STR("-")) ? -INFINITY : INFINITY;
    return sc_str_eqc(s, "Inf") || sc_str_eqc(s, "-Inf") || sc_parse_f64(s, &ret->f);
}

static bool from_json(struct conversion *c, const struct sc_type *to, const json_t *j, struct sc_value *ret) {
    if (json_is_integer(j))
        return from_integer(to, json_integer_value(j), ret);
    if (json_is_real(j))
        return from_real(to, json_real_value(j), ret);
    if (json_is_string(j))
        return from_json_string(c, to, (struct sc_str){json_string_value(j), json_string_length(j)}, ret);
    if (json_is_boolean(j)) {
        ret->i = json_is_true(j);
        return to->id == SC_T_BOOLEAN;
    }
    bool is_array = json_is_array(j) && to->id == SC_T_ARRAY;
    if (!is_array && !(json_is_object(j) && to->id == SC_T_STRUCT))
        return false;
    struct sc_value *items = new_items(c, is_array ? json_array_size(j) : to->n_fields, ret);
    for (uint32_t i = 0; items && i < ret->n_items; i++) {
        const json_t *item =
            is_array ? json_array_get(j, i) : json_object_getn(j, to->fields[i].name.p, to->fields[i].name.n);
        items[i].null = !item && to->fields[i].nullable;
        if (!items[i].null && !from_json(c, item_type(to, i), item, &items[i]))
            return false;
    }
    return true;
}

static struct sc_error *finish(const struct conversion *c, const struct sc_type *to, bool fits,
                               struct sc_ml_value *ret) {
    struct sc_arena scratch = {0};
    struct sc_vector vector;
    struct sc_matrix matrix;
    struct sc_error *e = c->out_of_memory ? sc_error_no_memory() : NULL;
    if (!e && fits && to->id == SC_T_STRUCT)
        e = sc_type_is_vector(to) ? sc_vector_of_value(&scratch, &ret->v, &vector)
                                  : sc_matrix_of_value(&scratch, &ret->v, &matrix);
    sc_arena_free(&scratch);
    ret->type = fits ? to : NULL;
    return e;
}

struct sc_error *sc_ml_convert(struct sc_arena *a, const struct sc_type *to, struct sc_ml_value from,
                               struct sc_ml_value *ret) {
    struct conversion c = {a, false};
    SC_TRY_ALLOC(from.type);
    *ret = (struct sc_ml_value){0};
    bool fits = from_value(&c, to, from.type, &from.v, &ret->v);
    return finish(&c, to, fits, ret);
}

struct sc_error *sc_ml_from_json(struct sc_arena *a, const struct sc_type *to, const json_t *from,
                                 struct sc_ml_value *ret) {
    struct conversion c = {a, false};
    *ret = (struct sc_ml_value){0};
    bool fits = from_json(&c, to, from, &ret->v);
    return finish(&c, to, fits, ret);
}

static json_t *real_to_json(double v, bool in_struct) {
    if (isfinite(v))
        return json_real(v);
    if (isnan(v))
        return json_string("NaN");
    if (in_struct)
        return json_string(v < 0 ? "-Infinity" : "Infinity");
    return json_string(v < 0 ? "-Inf" : "Inf");
}

static json_t *to_json(const struct sc_type *t, const struct sc_value *v, bool in_struct) {
    if (v->null)
        return json_null();
    if (t->id == SC_T_BOOLEAN)
        return json_boolean(v->i);
    if (t->id == SC_T_DOUBLE || t->id == SC_T_FLOAT)
        return real_to_json(v->f, in_struct);
    if (t->id == SC_T_STRING)
        return json_stringn(v->s.n ? v->s.p : "", v->s.n);
    if (t->id != SC_T_ARRAY && t->id != SC_T_STRUCT)
        return json_integer(v->i);
    json_t *j = t->id == SC_T_ARRAY ? json_array() : json_object();
    bool failed = sc_type_is_matrix(t) && json_object_set_new(j, "class", json_string("matrix"));
    for (uint32_t i = 0; i < v->n_items && !failed; i++) {
        const struct sc_value *item = &v->items[i];
        if (t->id == SC_T_ARRAY)
            failed = json_array_append_new(j, to_json(item_type(t, i), item, in_struct));
        else if (!item->null)
            failed =
                json_object_setn_new(j, t->fields[i].name.p, t->fields[i].name.n, to_json(item_type(t, i), item, true));
    }
    if (failed)
        json_decref(j);
    return failed ? NULL : j;
}

json_t *sc_ml_to_json(struct sc_ml_value v) {
    return v.type ? to_json(v.type, &v.v, false) : NULL;
}
