/* Requests to the API server, for the core resources of one namespace. Any thread; all block. */
#ifndef SC_KUBERNETES_CLIENT_H
#define SC_KUBERNETES_CLIENT_H

#include "document.h"
#include "net/http/client/transport.h"

struct sc_k8s_client {
    json_t *access; /* access.h; not changed */
    const char *namespace_name;
    struct sc_libraries libraries;
    struct sc_transport transport;
    pthread_mutex_t lock;
    json_t *credential; /* the plugin's last; NULL: none */
};

struct sc_k8s_request {
    const char *method;
    const char *resource;        /* "pods" */
    const char *name;            /* NULL: the collection */
    const char *labels, *fields; /* selectors; may be NULL */
    const char *query;           /* further parameters, encoded; may be NULL */
    const json_t *body;          /* of PATCH: a merge patch */
    const char *action;          /* completes "Kubernetes cannot " */
    const struct sc_cancel *cancel;
    bool is_sent_once; /* otherwise a transient failure is retried for up to half a minute, or as Retry-After asks */
    const struct sc_cancel *stops_retries; /* unlike `cancel`, it lets a request that is under way finish */
    struct sc_stream_reader stream;
    sc_ms silence_ms; /* 0: the request timeout */
};

enum sc_k8s_failure {
    SC_K8S_PERMANENT,
    SC_K8S_TRANSIENT,
    SC_K8S_NOT_FOUND,
    SC_K8S_EXISTS,
    SC_K8S_QUOTA,   /* it may succeed when others have ended */
    SC_K8S_EXPIRED, /* 410 Gone */
    SC_K8S_RBAC,
    SC_K8S_SECCOMP, /* OpenShift's security context constraint allows no profile */
};

struct sc_k8s_response {
    json_t *body;                /* after a success, unless streamed; the caller owns it */
    enum sc_k8s_failure failure; /* after an error */
};

/* Takes a reference to `access`. The client must stay in place. */
void sc_k8s_client_init(struct sc_k8s_client *c, json_t *access);
void sc_k8s_client_destroy(struct sc_k8s_client *c);

/* MANAGER or MANAGER_DENIED, with the server's words as the parameter "reason". */
struct sc_error *sc_k8s_send(struct sc_k8s_client *c, const struct sc_k8s_request *request,
                             struct sc_k8s_response *ret);
/* For DELETE and PATCH: drops the response, and an absent object is a success. */
struct sc_error *sc_k8s_change(struct sc_k8s_client *c, const struct sc_k8s_request *request);
/* POSTs `object`, and returns it as stored. An object of that name with the same value of the label `unique_label` is
 * that of an earlier attempt, and a success. One that is being deleted is a transient failure. */
struct sc_error *sc_k8s_create(struct sc_k8s_client *c, struct sc_k8s_request request, const char *unique_label,
                               struct sc_k8s_response *ret);

#endif
