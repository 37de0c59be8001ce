/* Standing in for Spark 3.5: its version number, its defaults (spark3.def) and its names of settings. */
#ifndef SC_CONF_SPARK3_H
#define SC_CONF_SPARK3_H

#include "conf.h"

#define SC_SPARK_VERSION_KEY "spark.sparkc.sparkVersion"

/* False also for a `c` that is NULL. */
bool sc_conf_is_spark3(const struct sc_conf *c);
/* What version() and spark.version report. Valid as long as `c`. */
const char *sc_conf_spark_version(const struct sc_conf *c);
/* `key`, or in Spark 3.5 the setting that it is an older name of. */
struct sc_str sc_conf_current_key(const struct sc_conf *c, struct sc_str key);
/* Call it once an application has all its settings. It refuses an unknown version, and for 3.5 sets each key of
 * spark3.def that has no value. */
struct sc_error *sc_conf_apply_spark_version(struct sc_conf *c);

#endif
