/* The casts that a write may add where Spark adds none. Any thread. */
#ifndef SC_SNAPSHOT_WIDENING_H
#define SC_SNAPSHOT_WIDENING_H

#include <float.h>

#include "select.h"

/* Does every value stay what it is? Fields go by position. sc_up_casts also rounds numbers, and makes strings. */
static inline bool sc_type_widens(const struct sc_type *from, const struct sc_type *to) {
    if (from->id == SC_T_VOID || sc_type_eq(from, to) || (sc_type_is_string(from) && sc_type_is_string(to)))
        return true;
    if (to->id == SC_T_DOUBLE && from->id == SC_T_DECIMAL) /* such as the literal 1.5 */
        return from->precision <= DBL_DIG;
    if (sc_type_is_integral(from) && (to->id == SC_T_FLOAT || to->id == SC_T_DOUBLE))
        return from->id < (to->id == SC_T_FLOAT ? SC_T_INT : SC_T_LONG);
    if (sc_type_is_numeric(from) && sc_type_is_numeric(to))
        return sc_up_casts(from, to) && (from->id != SC_T_DECIMAL || from->scale <= to->scale);
    if (from->id == SC_T_TIME && to->id == SC_T_TIME)
        return from->precision <= to->precision;
    bool widens = from->id == to->id && from->n_fields && from->n_fields == to->n_fields;
    for (uint32_t i = 0; widens && i < from->n_fields; i++)
        widens = sc_type_widens(from->fields[i].type, to->fields[i].type);
    return widens;
}

#endif
