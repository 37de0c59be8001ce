/* Spark's packages (--packages, --jars). Naming one of those that sparkc stands in for switches on what Spark has
 * there. coordinates.h says which are downloaded. */
#ifndef SC_CONF_PACKAGES_H
#define SC_CONF_PACKAGES_H

#include "conf.h"

/* Is the artifact among spark.jars.packages (org.apache.spark:spark-avro_2.13:4.2.0) or spark.jars (/x/spark-avro_2.13-4.2.0.jar)? */
bool sc_conf_has_package(const struct sc_conf *c, const char *artifact);
/* Does the setting name Delta Lake's extension, catalog or packages, Iceberg's extension or packages, or JDBC drivers, and nothing else? Spark needs those; sparkc does not. */
bool sc_conf_only_enables_built_in(struct sc_str key, struct sc_str value);
/* Is this item of spark.jars one that sparkc stands in for? Its file then need not exist. */
bool sc_is_built_in_jar(struct sc_str item);
/* Does the item of spark.jars go with a submission? `is_for_jar`: the application is one, which cannot start without
 * it. Others may never use theirs, so these need not exist. */
bool sc_jar_is_submitted(const char *item, bool is_for_jar);

#endif
