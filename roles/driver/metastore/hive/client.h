/* Private to the directory: calls to the server. */
#ifndef SC_METASTORE_HIVE_CLIENT_H
#define SC_METASTORE_HIVE_CLIENT_H

#include "base/vec.h"
#include "hive.h"
#include "net/thrift/connection.h"

struct sc_hive_address {
    const char *host;
    uint16_t port;
};

struct sc_hive_client {
    SC_VEC(struct sc_hive_address) addresses;
    int64_t timeout_ms, pause_ms, rounds;
    bool is_framed;
    const char *user;
    bool sends_user;
    const char *principal; /* the server's; NULL: it has no authentication */
    unsigned protections;
    const char *identity; /* equal for clients that can share connections */
};

/* ---- pool.c ---- */

/* NULL if none is idle. */
struct sc_thrift_connection *sc_hive_pool_take(struct sc_metastore_pool *pool, const char *identity);
void sc_hive_pool_give(struct sc_metastore_pool *pool, const char *identity, struct sc_thrift_connection *connection);

/* ---- authentication.c ---- */

/* For a server that has a principal; in m's arena. */
struct sc_error *sc_hive_sasl_options(const struct sc_metastore *m, const char *host, struct sc_sasl_options *ret);

/* ---- client.c ---- */

struct sc_hive_call {
    const char *method;
    const char *action; /* "Cannot ACTION: …" */
    bool is_change;     /* it is not sent twice */
    struct sc_buf arguments;
    /* The outcome: */
    struct sc_thrift_value result;
    int thrown;            /* the field ID of an exception that the method declares, one of those below, or 0 */
    struct sc_str message; /* of that */
};

enum { SC_HIVE_UNKNOWN_METHOD = -1, SC_HIVE_SERVER_ERROR = -2 };

/* Succeeds also if the method throws. Frees the arguments. */
struct sc_error *sc_hive_send(const struct sc_metastore *m, struct sc_hive_call *call);
/* The error for an exception that the caller does not expect; NULL if there was none. */
struct sc_error *sc_hive_check(const struct sc_metastore *m, const struct sc_hive_call *call);
/* A call about a table, whose name is its first two arguments. `verb` precedes that name in messages. */
struct sc_hive_call sc_hive_call_on(const struct sc_metastore *m, const char *method, const char *verb,
                                    struct sc_str database, struct sc_str table);

/* ---- the operations of ../metastore.h ---- */

extern const struct sc_metastore_ops sc_hive_ops; /* tables.c */

struct sc_error *sc_hive_list_partitions(const struct sc_metastore *m, const struct sc_metastore_table *t,
                                         const struct sc_metastore_filter *filter, struct sc_metastore_partitions *ret);
struct sc_error *sc_hive_add_partitions(const struct sc_metastore *m, const struct sc_metastore_table *t,
                                        const struct sc_metastore_partitions *all);
struct sc_error *sc_hive_alter_partitions(const struct sc_metastore *m, const struct sc_metastore_table *t,
                                          const struct sc_metastore_partitions *all);
struct sc_error *sc_hive_drop_partitions(const struct sc_metastore *m, const struct sc_metastore_table *t,
                                         const struct sc_metastore_partitions *all);
struct sc_error *sc_hive_lock(const struct sc_metastore *m, struct sc_str database, struct sc_str name, int64_t *ret);
void sc_hive_unlock(const struct sc_metastore *m, int64_t lock);

#endif
