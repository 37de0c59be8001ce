/* Who this process is to Hadoop. */
#ifndef SC_STORE_HDFS_USER_H
#define SC_STORE_HDFS_USER_H

#include "net/hadoop/wire.h"
#include "net/http/client/text.h"

/* HADOOP_USER_NAME, or else the name of the process's user. */
const char *sc_hadoop_user(struct sc_text *t);
/* Whose home directory it has. If `authentication` is kerberos, its principal takes the place of the process's user,
 * with the errors of net/sasl. */
struct sc_error *sc_hadoop_home_user(struct sc_text *t, struct sc_str authentication, const char **ret);
/* As it stands in a URL. */
const char *sc_hadoop_token_text(struct sc_text *t, const Hadoop__Token *token);
/* In a file of Hadoop's credentials: the HDFS delegation token whose service names one of `hosts`,
 * as it stands in a URL. *ret is NULL if there is none. False: the file is not valid. */
bool sc_hadoop_find_token(struct sc_text *t, struct sc_str file, const char *const *hosts, size_t n_hosts,
                          const char **ret);

#endif
