/* Credentials that an Iceberg REST catalog has vended for a table, and that a store renews there by itself.
 *
 * All that a renewal needs is one setting, which goes wherever the credential's own settings go, also to executors. It
 * holds the catalog's secrets, and its name marks it for redaction. Any thread. */
#ifndef SC_STORE_VENDED_H
#define SC_STORE_VENDED_H

#include "net/http/client/text.h"
#include "web_service.h"

/* Followed by the name of the setting that has the S3 access key, Google's token or Azure's signature. It has no effect
 * once that setting has another value, as in a view for another table of the same bucket. */
#define SC_VENDED_RENEWAL_PREFIX "fs.sparkc.credentials.renewal."

/* As a backend understands them: S3 has the first three, Google a token, and Azure's signature is an id. */
struct sc_vended_parts {
    const char *id, *secret, *token;
    const char *expiry; /* in milliseconds since 1970 */
};

/* All is borrowed and NUL-terminated. NULL: there is none. */
struct sc_vended_renewal {
    struct sc_web_service catalog;           /* its URI is an origin; `storage` has no vended credentials */
    const char *table_resource;              /* percent-encoded */
    const char *credentials_resource;        /* the same, perhaps with a query; without it the table is loaded */
    const char *delegation_header;           /* the name of the one that asks for credentials */
    const char *table_name;                  /* for messages */
    const char *table_uuid, *table_location; /* the second identifies a table that lacks the first */
    bool is_staged;                          /* the catalog may not know the table by its name yet */
    const char *path;                        /* which chooses among the prefixes of a response */
    struct sc_vended_parts properties;       /* their names in a response; alternatives are separated by spaces */
    struct sc_vended_parts first;            /* what was vended with the table */
};

/* The value of the setting, in `t`. It has no ${…}. */
const char *sc_vended_encode(struct sc_text *t, const struct sc_vended_renewal *renewal);

/* Whether a credential with this prefix applies to `path`. A prefix may be as short as "s3". */
bool sc_vended_covers(struct sc_str prefix, struct sc_str path);
/* In microseconds since 1970; 0 for NULL and for what stands for never. False: it is not an integer. */
bool sc_vended_parse_expiry(const char *text, int64_t *ret_us);

#endif
