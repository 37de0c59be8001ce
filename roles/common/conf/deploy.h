/* The two ends of cluster deploy mode, which have the same spark.submit.deployMode. */
#ifndef SC_CONF_DEPLOY_H
#define SC_CONF_DEPLOY_H

#include "flag.h"

#define SC_IS_IN_CLUSTER "spark.sparkc.isInCluster"

/* Does this process hand the application to the cluster, where another one becomes its driver? */
static inline bool sc_conf_deploys(const struct sc_conf *c) {
    return !strcmp(sc_conf_str(c, SC_K_DEPLOY_MODE), "cluster") && !sc_conf_flag(c, SC_IS_IN_CLUSTER, false);
}

#endif
