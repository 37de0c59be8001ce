/* Spark's packages (--packages, --jars). sparkc runs no Java and downloads nothing: naming one of those that it stands in for switches
 * on what Spark has there, others have no effect. */
#ifndef SC_CONF_PACKAGES_H
#define SC_CONF_PACKAGES_H

#include "conf.h"

/* Is the artifact among spark.jars.packages (org.apache.spark:spark-avro_2.13:4.2.0) or spark.jars (/x/spark-avro_2.13-4.2.0.jar)? */
bool sc_conf_has_package(const struct sc_conf *c, const char *artifact);
/* Does the setting name Delta Lake's extension, catalog or packages, Iceberg's extension or packages, or JDBC drivers, and nothing else? Spark needs those; sparkc does not. */
bool sc_conf_only_enables_built_in(struct sc_str key, struct sc_str value);
/* If `key` is spark.jars or spark.jars.packages: the name of its first library that sparkc has no counterpart of. Else empty. */
struct sc_str sc_conf_missing_library(struct sc_str key, struct sc_str value);

#endif
