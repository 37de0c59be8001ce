/* Delegation tokens in the form that Hadoop's daemons take. For net/store only. */
#ifndef SC_STORE_HDFS_TOKENS_H
#define SC_STORE_HDFS_TOKENS_H

#include "net/store/client.h"
#include "net/store/delegation.h"

/* As sc_storage_delegate. */
struct sc_error *sc_hdfs_issue_token(struct sc_remote_call *c, const char *renewer, struct sc_arena *a,
                                     struct sc_delegation *ret);
/* The one that was issued for c's file system, in a file of credentials; as it stands in a URL. NULL: there is none. */
const char *sc_hdfs_issued_token(struct sc_remote_call *c, struct sc_str file);

#endif
