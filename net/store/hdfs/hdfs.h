/* Private to the directory. */
#ifndef SC_STORE_HDFS_H
#define SC_STORE_HDFS_H

#include "net/store/credentials.h"

#define SC_NAMENODES_MAX 8u

struct sc_hdfs {
    const char *namenodes[SC_NAMENODES_MAX]; /* "http://host:9870" */
    uint32_t n_namenodes;
    unsigned umask;
    atomic_uint active;     /* rises with each failover */
    atomic_bool is_secured; /* by Kerberos */
    atomic_bool has_reached_datanode;
};

/* ---- namenode.c ---- */

struct sc_error *sc_hdfs_open(struct sc_remote_call *c);
void sc_hdfs_delegate(struct sc_remote_call *c, struct sc_setting *ret);
/* An operation on c->key, at whichever NameNode is active. `query` begins with op=. A redirection is a success.
 * `ret_body` may be NULL; else the response must be a JSON object, which json_decref frees. */
struct sc_error *sc_namenode_ask(struct sc_remote_call *c, const char *method, const char *query, json_t **ret_body);
/* The same for an operation on no path, which is authenticated by Kerberos. */
struct sc_error *sc_namenode_negotiate(struct sc_remote_call *c, const char *method, const char *query,
                                       json_t **ret_body);
/* A new delegation token, as it stands in a URL. `renewer` is a principal; NULL: the process's own. */
struct sc_error *sc_namenode_token(struct sc_remote_call *c, const char *renewer, const char **ret);
/* Asks the NameNode which DataNode serves `query`, and sends `o` there; after a failure, to another one. */
struct sc_error *sc_datanode_send(struct sc_remote_call *c, const char *query, struct sc_remote_operation *o);

#endif
