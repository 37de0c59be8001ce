/* Requests to a web service that is not a store, such as a catalog of tables. They share the stores' connections,
 * trusted authorities, timeouts and retries, and tokens are kept with them. Redirects are not followed, so credentials
 * reach only the hosts that are named here. Calls block, and may come from any thread but a loop's. */
#ifndef SC_STORE_WEB_SERVICE_H
#define SC_STORE_WEB_SERVICE_H

#include "base/remote.h"

#define SC_WEB_SERVICE_HEADERS_MAX 16u

/* All is borrowed and NUL-terminated. NULL: it is not used. */
struct sc_web_service {
    const struct sc_storage *storage; /* a view, whose settings apply */
    const struct sc_cancel *cancel;
    const char *name;                                      /* for messages */
    const char *uri;                                       /* http or https, without a query */
    const char *uri_setting, *credential_settings;         /* static, for messages */
    struct sc_setting headers[SC_WEB_SERVICE_HEADERS_MAX]; /* with names in lower case */
    uint32_t n_headers;

    /* The first of these three that is set counts. */
    struct {
        const char *url, *client_id, *client_secret, *scope, *audience, *resource;
    } oauth; /* the client credentials flow; set if it has a secret */
    const char *token;
    struct {
        const char *user, *password;
    } basic;

    /* AWS Signature Version 4, if it has a service. The header of the above becomes Original-Authorization. Without a
     * key or a region, those of the environment apply, or else those of S3. */
    struct {
        const char *service, *region, *key_id, *secret_key, *session_token;
    } aws;
};

struct sc_web_service_request {
    const char *action; /* "Cannot ACTION NAME: …" */
    const char *method;
    const char *resource;     /* below the URI, from its slash; percent-encoded */
    const char *query;        /* percent-encoded and sorted by name; may be NULL */
    struct sc_str json;       /* the body; may be empty */
    struct sc_setting extra;  /* one more header, unless its name is empty */
    bool is_change;           /* it is never sent again once the service may have acted on it */
    bool is_brief;            /* it is retried for seconds at most */
    bool only_reads;          /* although it is not a GET or HEAD; a trial refuses all others */
    const char *content_type; /* of the body; NULL: application/json */
};

struct sc_web_service_response { /* its strings are NUL-terminated */
    long status;
    struct sc_str body;         /* of a success */
    struct sc_str type, reason; /* of a refusal, from its JSON, without our secrets; may be empty */
    bool is_uncertain;          /* with an error: the change may have been made */
};

/* Succeeds for 2xx and for the refusals that the caller may understand: 4xx but for 401, 403, 408, 419 and 429. Other
 * results are STORAGE_DENIED, STORAGE_FAILED or STORAGE_SETTING. *ret lies in `a`. */
struct sc_error *sc_web_service_send(struct sc_arena *a, const struct sc_web_service *s,
                                     const struct sc_web_service_request *r, struct sc_web_service_response *ret);
/* For one of AWS's own services: fills in, in `a`, its region and its URI unless it has them. They come from AWS's
 * variables and profile. STORAGE_SETTING names `region_setting` if there is no region. */
struct sc_error *sc_web_service_locate_aws(struct sc_arena *a, struct sc_web_service *s, const char *region_setting);

#endif
