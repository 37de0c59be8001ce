/* What a backend implements, and what it works with: a client for each bucket or cluster and set of settings, which
 * all threads share, and a call for each operation, which belongs to one thread. */
#ifndef SC_STORE_CLIENT_H
#define SC_STORE_CLIENT_H

#include <jansson.h>

#include "base/remote.h"
#include "base/vec.h"
#include "net/http/client/transport.h"

#define SC_ENVIRONMENT_PREFIX "sparkc.env." /* of a setting that stands for a variable of the driver */

struct sc_store_backend;
struct sc_credential_cache;
struct sc_element;
struct sc_stores;
struct sc_vended_client;

struct sc_retry_limit {
    uint32_t attempts; /* 0: as many as there is time for */
    sc_ms first_pause_ms, longest_pause_ms;
    const char *setting; /* that `attempts` comes from; may be NULL */
};

/* See retry.h. */
struct sc_retry_policy {
    sc_ms budget_ms;
    bool has_own_budget;   /* the user has set it */
    uint32_t max_attempts; /* of all kinds together; 0: no limit */
    struct sc_retry_limit failed, throttled;
    atomic_int tokens;
    atomic_bool is_failing;   /* the last attempt of any request did */
    _Atomic sc_ms gave_up_at; /* when a request ran out of time; 0: one has been served since */
};

struct sc_remote_client {
    const struct sc_store_backend *backend;
    struct sc_stores *stores;
    struct sc_transport *transport;
    struct sc_libraries *libraries;
    struct sc_text text; /* holds what follows; written only while the backend opens the client */
    const char *scheme, *authority;
    struct sc_setting *settings;
    size_t n_settings;
    void *state; /* the backend's */
    struct sc_route route;
    struct sc_retry_policy retries;
    bool ignores_versions;
    const struct sc_vended_client *vended; /* NULL unless a catalog renews its credential */
    const char *unwritable;                /* why nothing may be created under these settings; NULL: it may */
    /* For messages. */
    const char *endpoint_setting, *credential_settings;

    pthread_mutex_t lock; /* of what changes in `state` */
    struct sc_credential_cache *credentials;
    atomic_bool *lacks_instance_role; /* of all clients: the machine was asked for its role in vain */
    atomic_bool has_answered;
    atomic_bool is_understood;      /* it has sent a whole document, so it is the right kind of server */
    atomic_bool honours_conditions; /* it has refused to replace an object */
    _Atomic uint64_t may_delete_in; /* the hash of a directory where that was last allowed */
    /* The table's (clients.c), under its lock. */
    struct sc_remote_client *next;
    uint64_t identity;
    uint32_t references;
};

enum sc_retry {
    SC_RETRY_NEVER,
    SC_RETRY_LATER,      /* after a backoff */
    SC_RETRY_THROTTLED,  /* the same, within the limit for that */
    SC_RETRY_DOUBTFUL,   /* the same, but only a few times: it is more likely to last */
    SC_RETRY_CREDENTIAL, /* with a new one */
    SC_RETRY_ELSEWHERE,  /* at once: the client has learnt of another endpoint */
};

enum sc_call_purpose {
    SC_CALL_WORK,
    SC_CALL_LEASE,    /* it does not wait for leases */
    SC_CALL_CLEANUP,  /* nobody can cancel it, and what it leaves does no harm: it is retried for seconds */
    SC_CALL_OPTIONAL, /* the caller can go on without it: it is retried for a moment */
};

struct sc_remote_call {
    struct sc_remote_client *client;
    const struct sc_cancel *cancel;
    const char *action;      /* for messages: "read" */
    struct sc_str path, key; /* borrowed; the key is the path below the authority, without slashes at its start */
    struct sc_text text;
    enum sc_retry retry;    /* what the last failure calls for */
    uint32_t attempts;      /* of the last operation */
    uint64_t credential;    /* generation of the one that was used */
    bool is_rejected;       /* that credential was */
    bool has_doubted_key;   /* a refusal without a reason has been taken for an expiry */
    uint32_t endpoint;      /* the backend's note of where the last attempt went */
    int64_t server_time_us; /* of the last response; 0: it had none */
    bool ignores_ranges;    /* a read was answered with the whole file */
    enum sc_call_purpose purpose;
    const struct sc_cancel *hurry; /* ends the retries, but not the call; may be NULL */
};

enum sc_document { SC_DOCUMENT_NONE, SC_DOCUMENT_XML, SC_DOCUMENT_JSON };

/* One request, sent as often as it takes. */
struct sc_remote_operation {
    struct sc_remote_request request; /* without a URL, the protocol makes one of the next two */
    const char *resource;             /* percent-encoded */
    const char *query;                /* percent-encoded and sorted by name; may be NULL */
    const struct sc_file_info *file;  /* if set, the response must be the bytes of this file from `offset` on */
    uint64_t offset;
    uint32_t max_attempts;    /* 0: as the policy says */
    sc_ms arrival_ms;         /* how long to wait for an endpoint that has never answered, if it may be starting */
    enum sc_document expects; /* of a successful response, which is requested again if that is cut off */
    struct sc_remote_response response;
    const struct sc_element *xml; /* the document, in the call's text */
    json_t *json;                 /* the same, after a success; json_decref frees it */
};

struct sc_protocol {
    /* Completes a copy of the operation's request for one attempt. May be NULL. */
    struct sc_error *(*prepare)(struct sc_remote_call *c, const struct sc_remote_operation *o,
                                struct sc_remote_request *request);
    /* NULL if the response is a success; else also sets c->retry. */
    struct sc_error *(*judge)(struct sc_remote_call *c, const struct sc_remote_operation *o);
    void (*fail_over)(struct sc_remote_call *c); /* after a failed transfer; may be NULL */
    const char *version_header;
    const char *endpoint_setting; /* for messages; NULL: the client's, and answers count as the store's */
    /* The right that the operation takes, for the message about a refusal. May be NULL, or return that. */
    const char *(*right)(const struct sc_remote_call *c, const struct sc_remote_operation *o);
};

struct sc_list_page {
    struct sc_arena *mem; /* for entries */
    const struct sc_find *how;
    SC_VEC(struct sc_file_info) entries; /* the backend appends, by sc_list_page_add */
    struct sc_str token;                 /* in: where to go on, empty at first; out: the same, empty at the end */
    bool exists;                         /* set if the directory does, even without entries */
};

struct sc_upload {
    struct sc_str id;     /* the backend's */
    struct sc_str staged; /* a key that it may create objects at, and with that prefix */
    bool is_deferred;     /* somebody may have to abort it who knows only `staged` */
    uint64_t size;
    SC_VEC(struct sc_str) tags; /* one for each part */
};

/* Each function works on c->key, and allocates in c->text. Those that a backend lacks are NULL. */
struct sc_store_backend {
    enum sc_storage_kind kind;
    struct sc_error *(*open)(struct sc_remote_call *c); /* reads the settings into c->client; makes no request */
    const char *const *variables;                       /* of the environment that executors need; ends with NULL */
    /* A setting that executors need besides; the key stays empty if there is none. Makes no request. */
    void (*delegate)(struct sc_remote_call *c, struct sc_setting *ret);

    struct sc_error *(*stat)(struct sc_remote_call *c, struct sc_file_info *ret);
    struct sc_error *(*list)(struct sc_remote_call *c, struct sc_list_page *page); /* recursive only for objects */
    struct sc_error *(*read)(struct sc_remote_call *c, const struct sc_file_info *file, struct sc_byte_range range,
                             void *to);
    struct sc_error *(*download)(struct sc_remote_call *c, const struct sc_file_info *file, int fd);
    struct sc_error *(*locate)(struct sc_remote_call *c, struct sc_arena *a, struct sc_block_hosts **ret,
                               size_t *ret_n);
    struct sc_error *(*put)(struct sc_remote_call *c, struct sc_body body);
    struct sc_error *(*put_new)(struct sc_remote_call *c, struct sc_body body); /* fails if the key exists */
    struct sc_error *(*remove)(struct sc_remote_call *c); /* one object, or a file system's tree; fine if absent */

    /* File systems. */
    struct sc_error *(*make_directory)(struct sc_remote_call *c);
    struct sc_error *(*rename)(struct sc_remote_call *c, struct sc_str to_key, bool replaces);
    struct sc_error *(*remove_empty)(struct sc_remote_call *c);

    /* Object stores. */
    size_t part_bytes;
    struct sc_error *(*put_marker)(struct sc_remote_call *c); /* without it, a directory's marker is "key/" */
    /* n <= 1,000. *ret_is_refused: they must be removed one by one. */
    struct sc_error *(*remove_batch)(struct sc_remote_call *c, const struct sc_str *keys, size_t n,
                                     bool *ret_is_refused);
    struct sc_error *(*begin_upload)(struct sc_remote_call *c, struct sc_upload *u); /* sets the id */
    /* Parts count from 0, and several are sent at once: only u->id and u->staged may be read. */
    struct sc_error *(*put_part)(struct sc_remote_call *c, const struct sc_upload *u, uint32_t part,
                                 struct sc_str bytes, struct sc_str *ret_tag);
    struct sc_error *(*seal_upload)(struct sc_remote_call *c, struct sc_upload *u); /* after the last part */
    struct sc_error *(*complete_upload)(struct sc_remote_call *c, const struct sc_upload *u);
    struct sc_error *(*abort_upload)(struct sc_remote_call *c, const struct sc_upload *u);
    struct sc_error *(*abort_staged)(struct sc_remote_call *c); /* c->key is a staged object */
    bool stages_parts;        /* they are objects, which stay after the upload is completed */
    bool drops_trailing_dots; /* of each name in a key, without an error */
};

extern const struct sc_store_backend sc_backend_azure, sc_backend_gcs, sc_backend_hdfs, sc_backend_s3, sc_backend_web;

/* ---- settings (clients.c); all give NULL for what is unset or empty ---- */

const char *sc_remote_setting(const struct sc_remote_client *client, const char *key);
const char *sc_remote_variable(const struct sc_remote_client *client, const char *name); /* the driver's, or ours */
static inline bool sc_setting_is_true(const char *value) {
    return value && sc_str_ieqc(sc_str_c(value), "true");
}
static inline bool sc_setting_is_false(const char *value) {
    return value && sc_str_ieqc(sc_str_c(value), "false");
}
/* Leaves *value as it is without `text`. `key` is for the error. */
struct sc_error *sc_store_call_parse_number(struct sc_remote_call *c, const char *key, const char *text,
                                            int64_t *value);

/* ---- calls (call.c) ---- */

/* On the client of `like`, for messages about the same path. End it with sc_store_call_free. */
struct sc_remote_call sc_store_call_for_key(const struct sc_remote_call *like, struct sc_str key);
void sc_store_call_free(struct sc_remote_call *c);
struct sc_str sc_store_call_temporary_key(struct sc_remote_call *c); /* unique, hidden, and beside c->key (writes.c) */
/* For what follows a failure or a cancellation. */
static inline void sc_store_call_clean_up(struct sc_remote_call *c) {
    c->cancel = c->hurry = NULL;
    c->purpose = SC_CALL_CLEANUP;
}
SC_PRINTF(3, 4)
struct sc_error *sc_store_call_fail(struct sc_remote_call *c, enum sc_error_class kind, const char *reason, ...);
struct sc_error *sc_store_call_not_found(const struct sc_remote_call *c);
struct sc_error *sc_store_call_changed(const struct sc_remote_call *c);
/* For a status that the backend has no more to say about; `detail` may be empty. Sets c->retry. */
struct sc_error *sc_store_call_fail_status(struct sc_remote_call *c, const struct sc_remote_response *r,
                                           const char *detail);
struct sc_error *sc_store_call_invalid_response(struct sc_remote_call *c);
/* With the retries of retry.h. */
struct sc_error *sc_store_call_send(struct sc_remote_call *c, const struct sc_protocol *p,
                                    struct sc_remote_operation *o);
/* For a caller with retries of its own. Sets c->retry. */
struct sc_error *sc_store_call_attempt(struct sc_remote_call *c, const struct sc_protocol *p,
                                       struct sc_remote_operation *o);

/* A GET of a range; `header` is "range" or its like. */
struct sc_remote_operation sc_read_operation(struct sc_remote_call *c, const char *header,
                                             const struct sc_file_info *file, struct sc_byte_range range, void *to);
uint64_t sc_version_of(struct sc_str tag); /* 0 for an empty one */
/* From Content-Range or else Content-Length, Last-Modified and ETag. False: the size is not given. */
bool sc_file_info_of(const struct sc_remote_response *r, struct sc_file_info *ret);
/* What the keys of a listing begin with: the directory's, a slash, and the prefix asked for. */
const char *sc_list_page_prefix(struct sc_remote_call *c, const struct sc_list_page *page);
struct sc_str sc_list_page_start(struct sc_remote_call *c, const struct sc_list_page *page); /* the key of `after` */
/* `name` is relative to the directory; that of a directory ends with a slash. */
struct sc_error *sc_list_page_add(struct sc_remote_call *c, struct sc_list_page *page, struct sc_str name,
                                  struct sc_file_info info);
/* The same for a whole key. */
struct sc_error *sc_list_page_add_key(struct sc_remote_call *c, struct sc_list_page *page, struct sc_str key,
                                      struct sc_file_info info);

#endif
