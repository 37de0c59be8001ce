/* The settings of catalogs: spark.sql.catalog.NAME has a class, and spark.sql.catalog.NAME.* its options. Any thread.
 */
#ifndef SC_CONF_CATALOGS_H
#define SC_CONF_CATALOGS_H

#include "conf.h"
#include "option.h"

#define SC_CATALOG_PREFIX "spark.sql.catalog."
#define SC_ICEBERG_CATALOG_CLASS "org.apache.iceberg.spark.SparkCatalog"
#define SC_ICEBERG_SESSION_CATALOG_CLASS "org.apache.iceberg.spark.SparkSessionCatalog"
#define SC_UNITY_CATALOG_CLASS "io.unitycatalog.spark.UCSingleCatalog"
#define SC_JDBC_CATALOG_CLASS "org.apache.spark.sql.execution.datasources.v2.jdbc.JDBCTableCatalog"
#define SC_TABLE_DEFAULT_PREFIX "table-default."
#define SC_TABLE_OVERRIDE_PREFIX "table-override."

/* Is a catalog of this name set? Case matters, and spark_catalog is none of them. */
bool sc_conf_is_named_catalog(const struct sc_conf *c, struct sc_str name);
/* Is it the class or an option of a named catalog whose class is of none of the makers above, so that a JAR has it? */
bool sc_conf_is_of_catalog_plugin(const struct sc_conf *c, struct sc_str key);
/* The settings whose keys begin with `prefix`, without that, sorted. Copied to `a`, and NUL-terminated. */
struct sc_error *sc_conf_with_prefix(struct sc_arena *a, const struct sc_conf *c, struct sc_str prefix,
                                     struct sc_option **ret, uint32_t *ret_n);
/* The key of Hadoop's that an option of a catalog stands for, static or part of `option`; empty if none. */
struct sc_str sc_catalog_file_system_key(struct sc_str option);
/* Is it one of base/settings/metastore_keys.def, perhaps after spark. or spark.hadoop.? */
bool sc_is_metastore_key(struct sc_str key);
bool sc_is_unity_catalog_option(struct sc_str option);
/* Is it the class or an option of a catalog, and one that sparkc obeys or does not need? */
bool sc_is_known_catalog_setting(struct sc_str key, struct sc_str value);

#endif
