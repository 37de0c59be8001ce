/* Private to the directory. */
#ifndef SC_STORE_AZURE_H
#define SC_STORE_AZURE_H

#include "net/store/credentials.h"

#define SC_AZURE_RENAME_SOURCE "x-ms-rename-source" /* the header of the one request to the Data Lake service */

struct sc_azure {
    const char *container, *account;
    const char *hosts[2];      /* the account's name in settings: with .dfs. and with .blob. */
    const char *origin, *base; /* of the Blob service: "https://host", and a path or "" */
    const char *token_origin;  /* for a token or a signature: with TLS, unless the endpoint names a scheme */
};

/* ---- account.c ---- */

struct sc_error *sc_azure_open(struct sc_remote_call *c);
/* With the account's host after it, or else alone. */
const char *sc_azure_setting(const struct sc_remote_client *client, const char *key);
/* Of AZURE_STORAGE_CONNECTION_STRING, if that is about this account; else NULL. */
const char *sc_azure_connection_value(struct sc_remote_call *c, const char *name);

/* ---- authorize.c ---- */

/* Sets the URL and the headers that prove who asks: for a protocol's `prepare`. */
struct sc_error *sc_azure_authorize(struct sc_remote_call *c, const struct sc_remote_operation *o,
                                    struct sc_remote_request *request);

#endif
