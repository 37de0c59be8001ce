/* Translates JDBC URLs and properties to ODBC connection strings. Pure; any thread. */
#ifndef SC_DATABASE_ODBC_URL_H
#define SC_DATABASE_ODBC_URL_H

#include "database.h"

struct sc_odbc_target {
    const char *driver;       /* a part of the name of the driver to use; NULL: the attributes choose it */
    const char *remedy;       /* if no such driver is installed */
    const char *attributes;   /* NAME=VALUE; for each. May contain a password */
    const char *password;     /* the one in the attributes, for hiding it in messages; may be NULL */
    uint16_t login_timeout_s; /* 0: unspecified, like the next */
    sc_ms socket_timeout_ms;
    const char *access_token; /* of SQL Server; may be NULL */
};

/* Sets only `driver` and `remedy`. False for an unknown subprotocol. */
bool sc_odbc_find_product(const char *subprotocol, struct sc_odbc_target *ret);
/* Allocates in `a`. Errors: INVALID_ARGUMENT; UNSUPPORTED_FEATURE for an unknown subprotocol or property. */
struct sc_error *sc_odbc_translate(struct sc_arena *a, const struct sc_db_address *address, struct sc_odbc_target *ret);

#endif
