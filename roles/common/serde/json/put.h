/* Private: single values into builders, for read.c and lines.c. */
#ifndef SC_JSON_PUT_H
#define SC_JSON_PUT_H

#include "base/names/name.h"
#include "read.h"
#include "roles/common/value/numeral.h"
#include "roles/common/value/text.h"

/* A string without escapes, or a numeral, as the next value of a builder that has room. False: nothing was put. */
static inline bool put_usual(const struct sc_forms *forms, struct sc_build *to, struct sc_str s,
                             const struct sc_numeral *number) {
    void *slot = (char *)to->data + (size_t)to->n * to->size;
    enum sc_type_id id = to->type->id;
    if (number) /* json_number tells -0 from -0.0 */
        return (number->digits || !number->minus) && sc_numeral_store(number, id, to->type, slot) && sc_build_slot(to);
    if (id == SC_T_STRING)
        return sc_strv_store_padded(slot, s.p, (uint32_t)s.n), sc_build_slot(to);
    if (id == SC_T_TIMESTAMP)
        return !forms->timestamp && sc_parse_timestamp(s, forms->zone, slot) && sc_build_slot(to);
    return id == SC_T_DATE && !forms->date && sc_forms_plain_date(s, slot) && sc_build_slot(to);
}

/* Fields that got no value have their default. */
static inline void json_close_struct(const struct sc_json_reader *r, struct sc_build *to) {
    for (uint32_t i = 0; i < to->n_child; i++) {
        struct sc_build *field = &to->child[i];
        if (field->n != to->n)
            continue;
        void *slot = to == r->rows && r->defaults[i] ? sc_build_slot(field) : NULL;
        if (slot)
            memcpy(slot, r->defaults[i], field->size);
        else
            sc_build_null(field);
    }
    sc_build_close(to);
}

/* Appends a scalar token to a builder of any type but VARIANT; a string builder takes only a string or null. False:
 * the token does not match the type, or out of memory. */
bool json_put_scalar(struct sc_json_reader *r, const struct json_token *t, struct sc_build *to);

/* UINT32_MAX if the struct has none. */
static inline uint32_t json_field_in_any_case(const struct sc_type *t, struct sc_str name) {
    for (uint32_t i = 0; i < t->n_fields; i++)
        if (sc_name_lower_eq(t->fields[i].name, name))
            return i;
    return UINT32_MAX;
}

#endif
