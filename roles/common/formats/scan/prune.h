/* What column statistics say about a filter, before any row is read. */
#ifndef SC_FORMATS_PRUNE_H
#define SC_FORMATS_PRUNE_H

#include "roles/common/formats/format.h"

enum sc_verdict {
    SC_SOME_PASS, /* unknown */
    SC_NONE_PASS, /* the filter is false or null on every row */
    SC_ALL_PASS   /* it is true on every row */
};

/* `stats` tells of rows > 0 rows, one entry a column that the filter may name. A float column's bounds leave out NaN, which is
 * greater than all numbers. Strings compare by bytes; a column with another collation is unknown. */
enum sc_verdict sc_prune(const struct sc_expr *filter, const struct sc_col_stats *stats, uint64_t rows);

/* The file's column that a reader takes for that name: the one spelt exactly so, else one in another case; f->schema.n
 * when there is none. `guess` is tried first. A reader may also take one whose letters beyond ASCII have another case
 * (namesakes.h), so f->schema.n means that nothing is known, not that the column is NULL. */
uint32_t sc_file_column(const struct sc_file_facts *f, struct sc_str name, uint32_t guess);

/* Three-way, in SQL's order; neither is null. The values are of physical type `phys`. */
int sc_value_compare(enum sc_phys phys, const struct sc_value *a, const struct sc_value *b);

#endif
