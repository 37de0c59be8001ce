/* SQL types as Hive's protocol and JDBC describe them. */
#ifndef SC_HIVESERVER_TYPES_H
#define SC_HIVESERVER_TYPES_H

#include "roles/common/column/type.h"

/* The members of the unions TColumn and, without the last, TColumnValue. */
enum sc_hs_column {
    SC_HS_BOOL = 1,
    SC_HS_BYTE,
    SC_HS_I16,
    SC_HS_I32,
    SC_HS_I64,
    SC_HS_DOUBLE,
    SC_HS_STRING,
    SC_HS_BINARY
};

struct sc_hs_type {
    enum sc_hs_column column;
    int hive;                       /* TTypeId */
    int jdbc;                       /* java.sql.Types */
    int bytes;                      /* COLUMN_SIZE; 0: none, or it depends on the type's parameters */
    const char *precision, *digits; /* PRECISION and DECIMAL_DIGITS; may be NULL */
};

/* What Hive has no type for is a string. */
static inline const struct sc_hs_type *sc_hs_type(unsigned id) {
    static const struct sc_hs_type other = {SC_HS_STRING, 7, 1111};
    static const struct sc_hs_type types[SC_T_COUNT] = {
        [SC_T_VOID] = {SC_HS_STRING, 16, 0, 1},
        [SC_T_BOOLEAN] = {SC_HS_BOOL, 0, 16, 1, NULL, "0"},
        [SC_T_BYTE] = {SC_HS_BYTE, 1, -6, 1, "3"},
        [SC_T_SHORT] = {SC_HS_I16, 2, 5, 2, "5"},
        [SC_T_INT] = {SC_HS_I32, 3, 4, 4, "10", "0"},
        [SC_T_LONG] = {SC_HS_I64, 4, -5, 8, "19"},
        [SC_T_FLOAT] = {SC_HS_DOUBLE, 5, 6, 4, "7", "7"},
        [SC_T_DOUBLE] = {SC_HS_DOUBLE, 6, 8, 8, "15", "15"},
        [SC_T_DECIMAL] = {SC_HS_STRING, 15, 3, 0, "38"},
        [SC_T_STRING] = {SC_HS_STRING, 7, 12},
        [SC_T_CHAR] = {SC_HS_STRING, 19, 1},
        [SC_T_VARCHAR] = {SC_HS_STRING, 18, 12},
        [SC_T_BINARY] = {SC_HS_BINARY, 9, -2},
        [SC_T_DATE] = {SC_HS_STRING, 17, 91, 4},
        [SC_T_TIMESTAMP] = {SC_HS_STRING, 8, 93, 8, NULL, "6"},
        [SC_T_TIMESTAMP_NTZ] = {SC_HS_STRING, 8, 93, 8, NULL, "6"},
        [SC_T_INTERVAL_YM] = {SC_HS_STRING, 20, 1111, 4},
        [SC_T_INTERVAL_DT] = {SC_HS_STRING, 21, 1111, 8},
        [SC_T_INTERVAL] = {SC_HS_STRING, 7, 1111, 16},
        [SC_T_ARRAY] = {SC_HS_STRING, 10, 2003},
        [SC_T_MAP] = {SC_HS_STRING, 11, 2000},
        [SC_T_STRUCT] = {SC_HS_STRING, 12, 2002},
    };
    return types[id].column ? &types[id] : &other;
}

#endif
