/* An application's delegation tokens for HDFS. All functions block. */
#ifndef SC_YARN_TOKENS_H
#define SC_YARN_TOKENS_H

#include "roles/driver/cluster/yarn/staging.h"

#define SC_YARN_TOKENS_NAME "__sparkc_tokens__" /* among the staged secrets */

/* For the default file system, that of the staging directory and spark.kerberos.access.hadoopFileSystems, in the
 * staging's arena. `renewer` as in sc_storage_delegate. *ret is NULL if none of them is HDFS. */
struct sc_error *sc_yarn_obtain_tokens(const struct sc_yarn_staging *s, const char *renewer, Sc__Yarn__Tokens **ret);

/* Replaces the file of tokens that running executors follow. */
struct sc_error *sc_yarn_publish_tokens(const struct sc_yarn_staging *s, const Sc__Yarn__Tokens *tokens);

/* Of `tokens`: how long until they are to be replaced, at least 0; and how long to wait between attempts at that. */
sc_ms sc_yarn_tokens_due_ms(const Sc__Yarn__Tokens *tokens);
sc_ms sc_yarn_tokens_retry_ms(const Sc__Yarn__Tokens *tokens);

#endif
