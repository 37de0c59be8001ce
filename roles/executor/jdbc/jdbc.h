/* The operators of roles/common/plan/sources/jdbc.h, and what they share. */
#ifndef SC_EXECUTOR_JDBC_H
#define SC_EXECUTOR_JDBC_H

#include "net/database/encoding.h"
#include "roles/common/plan/sources/jdbc.h"
#include "roles/common/value/datetime/zone.h"
#include "roles/executor/operators/operator.h"

sc_node_new sc_jdbc_scan_new, sc_jdbc_write_new;

struct sc_jdbc_target { /* in the run's arena; read-only once threads run */
    struct sc_db_address address;
    struct sc_db_options options;
    const struct sc_zone *zone;        /* of the database's timestamps */
    const struct sc_zone *client_zone; /* of the driver's machine */
    const char *init_sql;
};

struct sc_error *sc_jdbc_decode_target(struct sc_exec *x, const struct sc_option *options, uint32_t n,
                                       struct sc_jdbc_target *ret);
/* INTERNAL_ERROR unless the values of each type can be those of its column. */
struct sc_error *sc_jdbc_check_types(const struct sc_schema *columns, const struct sc_db_type *types, uint32_t n);

#endif
