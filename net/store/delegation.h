/* Delegation tokens of HDFS, for processes without a Kerberos ticket. Any thread; it blocks, with the errors of
 * base/remote.h. */
#ifndef SC_STORE_DELEGATION_H
#define SC_STORE_DELEGATION_H

#include "base/storage.h"
#include "net/hadoop/wire.h"

struct sc_delegation {
    /* Hadoop's daemons find it by its kind and service. A storage finds it by its alias in the file that
     * HADOOP_TOKEN_FILE_LOCATION names, prefers it to other tokens, and notices when that file is replaced. */
    Hadoop__Credential *credential;
    int64_t life_ms; /* from now; with a renewer, provided that it renews the token */
};

/* A new token for the file system of `path`, which is qualified, by the process's Kerberos identity. `renewer` is a
 * principal, or NULL. In `a`; ret->credential is NULL if the path is not on HDFS. */
struct sc_error *sc_storage_delegate(const struct sc_storage *storage, struct sc_str path, const char *renewer,
                                     struct sc_arena *a, struct sc_delegation *ret);

#endif
