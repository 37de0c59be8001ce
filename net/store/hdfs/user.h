/* Who this process is to Hadoop. */
#ifndef SC_STORE_HDFS_USER_H
#define SC_STORE_HDFS_USER_H

#include "net/http/client/text.h"

/* HADOOP_USER_NAME, or else the name of the process's user. */
const char *sc_hadoop_user(struct sc_text *t);
/* In a file of Hadoop's credentials: the HDFS delegation token whose service names one of `hosts`,
 * as it stands in a URL. *ret is NULL if there is none. False: the file is not valid. */
bool sc_hadoop_find_token(struct sc_text *t, struct sc_str file, const char *const *hosts, size_t n_hosts,
                          const char **ret);

#endif
