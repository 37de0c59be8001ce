#include "cast.h"

/* Families of types, the rows and columns of the table below. */
enum family { VOID_, BOOL_, INT_, REAL, DEC, STR, BIN, DATE, TS, NTZ, TIME, YM, DT, CAL, OTHER, FAMILIES };

static enum family family_of(const struct sc_type *t) {
    switch (t->id) {
    case SC_T_VOID: return VOID_;
    case SC_T_BOOLEAN: return BOOL_;
    case SC_T_BYTE:
    case SC_T_SHORT:
    case SC_T_INT:
    case SC_T_LONG: return INT_;
    case SC_T_FLOAT:
    case SC_T_DOUBLE: return REAL;
    case SC_T_DECIMAL: return DEC;
    case SC_T_STRING:
    case SC_T_CHAR:
    case SC_T_VARCHAR: return STR;
    case SC_T_BINARY: return BIN;
    case SC_T_DATE: return DATE;
    case SC_T_TIMESTAMP: return TS;
    case SC_T_TIMESTAMP_NTZ: return NTZ;
    case SC_T_TIME: return TIME;
    case SC_T_INTERVAL_YM: return YM;
    case SC_T_INTERVAL_DT: return DT;
    case SC_T_INTERVAL: return CAL;
    default: return OTHER;
    }
}

/* What Spark casts: a in any mode, l only without ANSI. Columns are the families by an initial: m is a day-time interval. */
static const char casts[FAMILIES][FAMILIES + 1] = {
    /* to:       VBIRDSbdTNtYmCo */
    [VOID_] =   "aaaaaaaaaaaaaaa",
    [BOOL_] =   ".aaaaa..l......",
    [INT_] =    ".aaaaal.a..aa..",
    [REAL] =    ".aaaaa..a......",
    [DEC] =     ".aaaaa..a..aa..",
    [STR] =     ".aaaaaaaaaaaaa.",
    [BIN] =     ".....aa........",
    [DATE] =    ".lllla.aaa.....",
    [TS] =      ".laaaa.aaa.....",
    [NTZ] =     ".....a.aaa.....",
    [TIME] =    "..a.aa....a....",
    [YM] =      "..a.aa.....a...",
    [DT] =      "..a.aa......a..",
    [CAL] =     ".....a.......a.",
    [OTHER] =   "...............",
};

/* From one array, map or struct to another: each part for itself. */
static bool nested_exists(const struct sc_type *from, const struct sc_type *to, enum sc_expr_mode mode) {
    if (from->id != to->id || from->id < SC_T_ARRAY || from->id > SC_T_STRUCT || from->n_fields != to->n_fields) return false;
    for (uint32_t i = 0; i < from->n_fields; i++) {
        const struct sc_type *f = from->fields[i].type, *t = to->fields[i].type;
        const bool fails_to_null = mode == SC_TRY || (mode == SC_LEGACY && !f->n_fields); /* of a nested value only a part does */
        bool may_null = from->fields[i].nullable || sc_cast_makes_null(f, t) || (fails_to_null && !sc_cast_is_total(f, t));
        if (to->id == SC_T_MAP && i == 0 && f->id == SC_T_VOID) may_null = false; /* such a map is empty */
        if (!sc_cast_exists(f, t, mode) || (may_null && (!to->fields[i].nullable || (to->id == SC_T_MAP && i == 0)))) return false;
    }
    return true;
}

bool sc_cast_exists(const struct sc_type *from, const struct sc_type *to, enum sc_expr_mode mode) {
    if (sc_type_eq(from, to)) return true;
    if (from->id == SC_T_VARIANT) return (family_of(to) < YM && to->id != SC_T_VOID) || (to->id >= SC_T_ARRAY && to->id <= SC_T_STRUCT && (to->id != SC_T_MAP || sc_type_is_string(to->fields[0].type)));
    if (to->id == SC_T_VARIANT) return family_of(from) < YM || (from->id == SC_T_ARRAY && sc_cast_exists(from->fields[0].type, to, mode));
    if (from->id >= SC_T_ARRAY && from->id <= SC_T_STRUCT) return to->id == SC_T_STRING || nested_exists(from, to, mode);
    if (sc_type_is_geo(from) && sc_type_is_geo(to)) return from->length == to->length || (from->id == to->id && to->length == SC_SRID_ANY);
    char c = casts[family_of(from)][family_of(to)];
    return c == 'a' || (c == 'l' && mode == SC_LEGACY);
}

bool sc_cast_makes_null(const struct sc_type *from, const struct sc_type *to) {
    if (from->id == SC_T_VARIANT) return to->id != SC_T_VARIANT; /* JSON's null */
    return (family_of(from) == REAL && to->id == SC_T_DECIMAL) || (family_of(from) == STR && to->id == SC_T_INTERVAL);
}

static unsigned int_digits(const struct sc_type *t) { return (const unsigned[]){3, 5, 10, 19}[t->id - SC_T_BYTE]; }

bool sc_cast_is_total(const struct sc_type *from, const struct sc_type *to) {
    if (sc_type_eq(from, to)) return true;
    if (from->id == SC_T_VARIANT || to->id == SC_T_VARIANT) return to->id == SC_T_VARIANT;
    if (from->id >= SC_T_ARRAY && from->id <= SC_T_STRUCT) {
        bool total = from->id == to->id && from->id != SC_T_MAP && from->n_fields == to->n_fields; /* keys may become equal */
        for (uint32_t i = 0; total && i < from->n_fields; i++) total = sc_cast_is_total(from->fields[i].type, to->fields[i].type);
        return total || to->id == SC_T_STRING;
    }
    if (sc_type_is_geo(from) && sc_type_is_geo(to)) return from->id == to->id || to->id == SC_T_GEOMETRY;
    enum family f = family_of(from), t = family_of(to);
    unsigned room = to->precision - to->scale; /* digits before the point of a decimal */
    if (f == VOID_) return true;
    if (t == STR) return to->id == SC_T_STRING && f != OTHER;
    if (f <= DEC && (t == BOOL_ || t == REAL)) return true;
    if (t == INT_) return f == BOOL_ || (f == INT_ && from->id <= to->id) || (f == DEC && from->precision - from->scale + 1u < int_digits(to));
    if (t == DEC) {
        if (f == BOOL_) return room >= 1;
        if (f == INT_) return room >= int_digits(from);
        return f == DEC && room >= from->precision - from->scale + (unsigned)(from->scale > to->scale);
    }
    if (f == STR) return t == BIN;
    return (f == DATE || f == TS || f == NTZ) && (t == DATE || t == TS || t == NTZ);
}

bool sc_cast_can_fail(const struct sc_type *from, const struct sc_type *to, enum sc_expr_mode mode) {
    if (mode == SC_TRY || sc_cast_is_total(from, to)) return false;
    enum family f = family_of(from), t = family_of(to);
    return mode == SC_ANSI || from->id == SC_T_VARIANT || f == YM || f == DT || t == YM || t == DT;
}
