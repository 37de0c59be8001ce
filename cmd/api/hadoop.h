/* Hadoop's configuration as part of an application's, and files on remote storage before there is an engine. */
#ifndef SC_API_HADOOP_H
#define SC_API_HADOOP_H

#include "roles/common/conf/conf.h"

/* Adds what HADOOP_CONF_DIR (or YARN_CONF_DIR) and hive-site.xml say as spark.hadoop.* settings, where none is set
 * already, and resolves spark.sql.warehouse.dir against fs.defaultFS if it is set. With spark.kerberos.keytab, this and
 * sc_remote_fetch first log the process in (net/sasl/kerberos.h). `prefers_metastore` is as in metastore.h. */
struct sc_error *sc_hadoop_configure(struct sc_conf *conf, bool prefers_metastore);
/* Adds only the keys of those files that begin with `prefix`, such as a daemon's, which applications do not get. */
struct sc_error *sc_hadoop_add_prefixed(struct sc_conf *conf, const char *prefix);

bool sc_is_remote_path(const char *path);
/* Appends a whole remote file of at most 256 MiB. */
struct sc_error *sc_remote_fetch(const struct sc_conf *conf, const char *path, struct sc_buf *to);

#endif
