/* What the compiler and the catalog know of table formats (providers.def). Any thread. */
#ifndef SC_PLAN_TABLE_FORMATS_H
#define SC_PLAN_TABLE_FORMATS_H

#include "base/error.h"

/* The options that AS OF and table_changes stand for. */
#define SC_VERSION_AS_OF "versionAsOf"
#define SC_TIMESTAMP_AS_OF "timestampAsOf"
#define SC_READ_CHANGES "readChangeFeed"
#define SC_STARTING_VERSION "startingVersion"
#define SC_STARTING_TIMESTAMP "startingTimestamp"
#define SC_ENDING_VERSION "endingVersion"
#define SC_ENDING_TIMESTAMP "endingTimestamp"

#define SC_ICEBERG_FORMAT "iceberg"
#define SC_PLUGIN_FORMAT "catalog plug-in" /* of the tables of a connector's catalog, which may have versions too */

enum sc_table_trait {
    SC_TABLE_SELECTORS = 1 << 0,      /* a name may end with a selector, and load() and save() take names too */
    SC_TABLE_TRANSFORMS = 1 << 1,     /* its partitions are transforms of columns, such as buckets, and have no names */
    SC_TABLE_FIXED_LOCATION = 1 << 2, /* its metadata has absolute paths */
    /* A DataFrameWriter's overwrite replaces the definition too, and CREATE OR REPLACE the table at its location. */
    SC_TABLE_REPLACES_WHOLE = 1 << 3,
    SC_TABLE_POINTER = 1 << 4, /* a metastore's entry points to its metadata, so its first commit makes that entry */
    SC_TABLE_OWN_CLASSES = 1 << 5,      /* its errors have its own classes where Spark has one for all data sources */
    SC_TABLE_REPLACES_MATCHES = 1 << 6, /* INSERT … REPLACE ON and REPLACE USING */
};

/* False if it is not a table format. */
bool sc_table_format_has(struct sc_str format, enum sc_table_trait trait);

/* By its spelling; the provider checks what it means. */
bool sc_is_table_selector(struct sc_str part);
/* Is the path of load() or save() in fact a table's name? */
bool sc_path_is_table_name(struct sc_str format, struct sc_str path);

bool sc_is_table_format(struct sc_str format);
/* The name, in `a`, of a path that comes without a format, as in DESCRIBE HISTORY '/path'. It has the first row's. */
struct sc_error *sc_table_path_name(struct sc_arena *a, struct sc_str path, struct sc_str ret[2]);
/* Is the name [spark_catalog.]format.`path`? Without a slash it is a table in a schema that has a format's name. */
bool sc_names_table_path(const struct sc_str *parts, uint32_t n);

#endif
