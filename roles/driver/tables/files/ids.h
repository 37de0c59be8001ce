/* Columns that are found in files by their ids, so that they may have been renamed. Private to the folder. */
#ifndef SC_CATALOG_IDS_H
#define SC_CATALOG_IDS_H

#include "roles/driver/catalog/catalog.h"

#define SC_BY_IDS "spark.sql.parquet.fieldId.read.enabled"
#define SC_IDS_MAY_LACK "spark.sql.parquet.fieldId.read.ignoreMissing"

/* For a relation with declared columns or those of its first file, where its options ask for it. Adds the options that tell readers the ids, and gives
 * the columns in each file's facts the names that the table has for them. Fields inside of columns go by name unless they are declared with IDs. */
struct sc_error *sc_match_ids(struct sc_arena *a, const struct sc_file_info *files, bool is_declared, struct sc_relation *r);

#endif
