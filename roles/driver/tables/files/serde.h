/* What a Hive table's properties mean for its files. Any thread. */
#ifndef SC_TABLES_FILES_SERDE_H
#define SC_TABLES_FILES_SERDE_H

#include "roles/common/formats/names.h"
#include "roles/driver/catalog/catalog.h"

#define SC_RECURSIVE_KEY "mapreduce.input.fileinputformat.input.dir.recursive"

/* Would Spark read it through Hadoop's InputFormat, and not as a data source? */
bool sc_table_uses_input_format(const struct sc_conf *conf, const struct sc_table *t);

/* NULL unless t is a Hive table in a format that has a SerDe. */
const struct sc_serde *sc_table_serde(const struct sc_table *t);

/* The options that t's files are read and written with, in `a`: its own, and for a Hive table then those that its
 * SerDe, its properties and Hive's settings imply. `conf` may be NULL. */
struct sc_error *sc_table_file_options(struct sc_arena *a, const struct sc_conf *conf, const struct sc_table *t,
                                       struct sc_option **ret, uint32_t *ret_n);

#endif
