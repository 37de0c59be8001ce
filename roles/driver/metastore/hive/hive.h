/* The Hive metastore, from release 2.0 on. Threading, memory and errors are those of ../metastore.h. */
#ifndef SC_METASTORE_HIVE_H
#define SC_METASTORE_HIVE_H

#include "net/hadoop/credentials.h"
#include "roles/driver/metastore/metastore.h"

/* Completes *m, which has its `env`. */
struct sc_error *sc_hive_open(struct sc_metastore *m);
/* A delegation token for the process's Kerberos identity, in m's arena; *ret is NULL if the server has no Kerberos. A
 * client in a container of YARN uses such a token of its credentials, unless the process has a keytab. */
struct sc_error *sc_hive_delegate(const struct sc_metastore *m, const Hadoop__Token **ret);

#endif
