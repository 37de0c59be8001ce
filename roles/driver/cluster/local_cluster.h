/* The master local-cluster[N,CORES,MIB]: executors are child processes of the driver, on loopback. */
#ifndef SC_CLUSTER_LOCAL_CLUSTER_H
#define SC_CLUSTER_LOCAL_CLUSTER_H

#include "roles/common/conf/conf.h"

/* If that is the master, sets the number and the size of executors. As in Spark, the three numbers describe workers,
 * which a smaller spark.executor.cores divides. */
struct sc_error *sc_local_cluster_configure(struct sc_conf *conf);

#endif
