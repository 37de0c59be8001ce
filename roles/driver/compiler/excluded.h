/* The setting spark.sql.optimizer.excludedRules. Both functions are pure. */
#ifndef SC_COMPILER_EXCLUDED_H
#define SC_COMPILER_EXCLUDED_H

#include "roles/common/conf/conf.h"
#include "roles/common/plan/optimizations.h"

/* Is the name in a list like "a,org.apache.spark.sql.catalyst.optimizer.b", or does the list have a "*"? */
bool sc_excludes_name(const struct sc_conf *conf, const char *name);
bool sc_excludes(const struct sc_conf *conf, enum sc_optimization optimization);

#endif
