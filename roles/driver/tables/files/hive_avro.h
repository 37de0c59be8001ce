/* Hive's AvroSerDe reads every file with the schema that it derives from the table's columns, and so must be given
 * files of that schema: decimals as bytes, timestamps in milliseconds, and its own names for records. Any thread. */
#ifndef SC_TABLES_FILES_HIVE_AVRO_H
#define SC_TABLES_FILES_HIVE_AVRO_H

#include "write.h"

/* Adds that schema for `columns` to the options of `o`, in `a`, if it writes a table of that SerDe. */
struct sc_error *sc_hive_avro_prepare(struct sc_arena *a, const struct sc_schema *columns, struct sc_output *o);

#endif
