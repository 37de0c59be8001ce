/* Values as text: as CAST(… AS STRING) gives them, and as the spark-sql command (Hive's spelling) prints result columns. */
#ifndef SC_EXPR_PRINT_H
#define SC_EXPR_PRINT_H

#include "base/buf.h"
#include "roles/common/column/vector.h"

struct sc_zone; /* zone.h: load it once, not for each value */

enum sc_print_as {
    SC_PRINT_CAST, /* as CAST does */
    SC_PRINT_ROW,  /* as the command shows a column; how bytes are shown is spark.sql.binaryOutputStyle: UTF-8 here, and … */
    SC_PRINT_BASIC, SC_PRINT_BASE64, SC_PRINT_HEX, SC_PRINT_HEX_DISCRETE,
};

#define SC_PRINT_STYLE "spark.sql.binaryOutputStyle"

/* That setting's value; SC_PRINT_ROW for what is none, or NULL. */
enum sc_print_as sc_print_style(const char *name);
void sc_print_bytes(struct sc_buf *out, struct sc_str s, enum sc_print_as as);
/* The bytes that it printed as s, in a style that is not UTF-8; `to` has room for s.n. False: it did not. */
bool sc_read_bytes(struct sc_str s, enum sc_print_as as, char *to, size_t *ret_n);

/* Appends the value of `row`. Rows have NULL for nulls, {"a":1} for structs, {k:v} for maps (entries
 * sorted by their text), [1,2] for arrays, nested strings quoted. Otherwise as CAST does. Doubles are spelled as Java does (1.0E10, NaN, Infinity). */
struct sc_error *sc_value_print(struct sc_buf *out, const struct sc_vec *v, uint32_t row, const struct sc_zone *zone, enum sc_print_as as);
/* The selected rows likewise, a line each, with tabs between the values. */
struct sc_error *sc_batch_print(struct sc_buf *out, const struct sc_batch *b, const struct sc_zone *zone, enum sc_print_as as);
/* As a non-ANSI CAST does, but with bytes in a style of their own and this text for nested nulls. */
struct sc_error *sc_value_print_csv(struct sc_buf *out, const struct sc_vec *v, uint32_t row, const struct sc_zone *zone, enum sc_print_as bytes, struct sc_str null);
/* As DataFrame.show() does: like an ANSI CAST, but with NULL at every level and bytes in a style of their own. */
struct sc_error *sc_value_print_pretty(struct sc_buf *out, const struct sc_vec *v, uint32_t row,
                                       const struct sc_zone *zone, enum sc_print_as bytes, bool ml_vectors);

struct sc_cast_style {
    bool scientific; /* decimals below 1E-6 have an exponent */
    bool spark2;     /* structs and maps are in square brackets, and nested nulls are omitted */
};
struct sc_error *sc_value_cast_to_string(struct sc_buf *out, const struct sc_vec *v, uint32_t row,
                                         const struct sc_zone *zone, struct sc_cast_style style);

#endif
