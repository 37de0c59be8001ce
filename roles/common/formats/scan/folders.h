/* Columns that stand in no file but in the names of the folders above it (…/day=2024-01-01/city=Oslo/part-0.parquet; names:
 * ../storage/partition.h). In a scan they are those whose number in `columns` is SC_COLUMN_IN_FOLDERS. */
#ifndef SC_FORMATS_FOLDERS_H
#define SC_FORMATS_FOLDERS_H

#include "roles/common/formats/format.h"

struct sc_zone;

/* What reads a scan: the format's own reader, wrapped where columns stand in folders or splits have entries. NULL when there is no such format. */
const struct sc_format *sc_format_of_scan(const struct sc_scan *scan);

/* The value that a folder's text stands for, in the type's usual physical type (16 bytes of room). False when it is none. Strings refer to s. */
bool sc_folder_value(const struct sc_type *t, struct sc_str s, const struct sc_zone *zone, void *to);
/* The value in sc_scan_hints.defaults of a column of the scan, in `a`; NULL in *ret if it has none. */
struct sc_error *sc_scan_default(struct sc_arena *a, const struct sc_scan *scan, const struct sc_field *f, const char *zone_name, void **ret);
/* As sc_folder_value, for statistics. */
bool sc_folder_stat(const struct sc_type *t, struct sc_str s, const struct sc_zone *zone, struct sc_value *ret);

/* Spark's guess at a type from a text, and the one that holds values of both; NULL (of the first) for a null. In `a`; NULL in ret when
 * memory is exhausted. */
const struct sc_type *sc_folder_type(struct sc_arena *a, struct sc_str s, const struct sc_zone *zone);
const struct sc_type *sc_folder_wider(struct sc_arena *a, const struct sc_type *x, const struct sc_type *y);

#endif
