/* Private to the directory. Threading and memory are those of tables/provider.h; strings are NUL-terminated. */
#ifndef SC_ICEBERG_REST_H
#define SC_ICEBERG_REST_H

#include "base/remote.h"
#include "net/store/web_service.h"
#include "roles/driver/tables/iceberg/catalog/views.h"

#define SC_ICEBERG_REST_DELEGATION_HEADER "x-iceberg-access-delegation"

/* One operation's use of a catalog. */
struct sc_iceberg_rest {
    struct sc_run *x;
    struct sc_open_catalog catalog; /* its options include the server's defaults and overrides */
    struct sc_web_service service;
    const char *root;                     /* "/v1", and the prefix */
    const struct sc_json_tree *endpoints; /* those that the server lists; may be NULL */
    struct sc_arena *replies;             /* the statement's at first; one with a table's metadata can be large */
    bool wants_outline;                   /* of that metadata: sc_iceberg_outline */
};

struct sc_iceberg_rest_reply {
    struct sc_web_service_response response;
    const struct sc_json_tree *json; /* of a success; NULL if that is not an object */
};

static inline bool sc_iceberg_rest_is_ok(const struct sc_iceberg_rest_reply *reply) {
    return reply->response.status / 100 == 2;
}

/* NULL if it is not set. */
const char *sc_iceberg_rest_option(const struct sc_iceberg_rest *r, const char *key);

/* ---- config.c ---- */

/* Asks for the server's configuration unless that is cached. */
struct sc_error *sc_iceberg_rest_open(struct sc_run *x, const struct sc_open_catalog *catalog,
                                      struct sc_iceberg_rest *ret);
/* Puts a server's properties over the options, or under them. `properties` may be NULL. */
struct sc_error *sc_iceberg_rest_merge(struct sc_iceberg_rest *r, const struct sc_json_tree *properties,
                                       bool overrides);
bool sc_iceberg_rest_has_endpoint(const struct sc_iceberg_rest *r, const char *endpoint);

/* ---- authentication.c ---- */

/* Sets r->service by the options. Its storage stays that of the first call. */
struct sc_error *sc_iceberg_rest_configure(struct sc_iceberg_rest *r);

/* ---- requests.c ---- */

struct sc_error *sc_iceberg_rest_invalid_option(const struct sc_iceberg_rest *r, const char *reason);
struct sc_error *sc_iceberg_rest_unsupported(const struct sc_iceberg_rest *r, const char *feature);
struct sc_error *sc_iceberg_rest_failure(const struct sc_iceberg_rest *r, const char *action, const char *reason);
/* For a refusal that the caller has no more to say about. */
struct sc_error *sc_iceberg_rest_refused(const struct sc_iceberg_rest *r, const char *action,
                                         const struct sc_iceberg_rest_reply *reply);
/* Does it say that a table or namespace does not exist, as opposed to the warehouse or the route? */
bool sc_iceberg_rest_is_missing(const struct sc_iceberg_rest_reply *reply);

struct sc_error *sc_iceberg_rest_encode(const struct sc_iceberg_rest *r, struct sc_str name, const char **ret);
struct sc_error *sc_iceberg_rest_encode_namespace(const struct sc_iceberg_rest *r, struct sc_name_parts name,
                                                  const char **ret);
/* ROOT/namespaces/NAME[/COLLECTION[/ITEM]]; the last two may be NULL. */
struct sc_error *sc_iceberg_rest_resource(const struct sc_iceberg_rest *r, struct sc_name_parts name,
                                          const char *collection, const struct sc_str *item, const char **ret);
void sc_iceberg_rest_write_namespace(struct sc_buf *out, struct sc_name_parts name); /* as the member "namespace" */

/* As sc_web_service_send; a change that may have been made is STORAGE_OUTCOME_UNKNOWN. */
struct sc_error *sc_iceberg_rest_send(const struct sc_iceberg_rest *r, const struct sc_web_service_request *request,
                                      struct sc_iceberg_rest_reply *ret);

struct sc_iceberg_rest_items { /* as SC_VEC */
    const struct sc_json_tree **v;
    size_t n, cap;
};

/* The elements of `member` on all pages of a GET, whose query is `parent`'s. SCHEMA_NOT_FOUND names `ns`. */
struct sc_error *sc_iceberg_rest_list(const struct sc_iceberg_rest *r, const struct sc_namespace *ns,
                                      struct sc_web_service_request request, const char *member,
                                      struct sc_iceberg_rest_items *ret);

/* ---- namespaces.c and tables.c: those of sc_catalog_ops ---- */

struct sc_error *sc_iceberg_rest_list_namespaces(struct sc_run *x, const struct sc_namespace *parent,
                                                 struct sc_name_parts *ret);
struct sc_error *sc_iceberg_rest_describe_namespace(struct sc_run *x, const struct sc_namespace *ns,
                                                    struct sc_schema_info *ret);
struct sc_error *sc_iceberg_rest_create_namespace(struct sc_run *x, const struct sc_namespace *ns,
                                                  const struct sc_schema_info *info);
struct sc_error *sc_iceberg_rest_alter_namespace(struct sc_run *x, const struct sc_namespace *ns,
                                                 const struct sc_ast_alter *how);
struct sc_error *sc_iceberg_rest_drop_namespace(struct sc_run *x, const struct sc_namespace *ns, bool cascade);

/* ---- tables.c ---- */

/* The server's LoadTableResult, which has "metadata"; *ret is NULL if there is no such table. */
struct sc_error *sc_iceberg_rest_fetch_table(const struct sc_iceberg_rest *r, const struct sc_namespace *ns,
                                             struct sc_str name, bool is_brief, const struct sc_json_tree **ret);
/* The header that asks for a table's credentials, unless the user has a say. */
struct sc_setting sc_iceberg_rest_delegation(const struct sc_iceberg_rest *r);

/* ---- commit.c: those of sc_iceberg_catalog_kind ---- */

struct sc_error *sc_iceberg_rest_stage(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *t,
                                       struct sc_str wanted, struct sc_str metadata, struct sc_iceberg_version *v);
struct sc_error *sc_iceberg_rest_swap(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *t,
                                      struct sc_iceberg_swap *swap);

/* ---- views.c ---- */

bool sc_iceberg_rest_has_views(const struct sc_iceberg_rest *r);
/* For `load` and `swap_view` of sc_iceberg_catalog_kind. */
struct sc_error *sc_iceberg_rest_load_view(struct sc_iceberg_rest *r, const struct sc_namespace *ns,
                                           const struct sc_table *view, struct sc_iceberg_version *v);
struct sc_error *sc_iceberg_rest_swap_view(struct sc_run *x, const struct sc_namespace *ns,
                                           struct sc_iceberg_view_change *change);

/* ---- updates.c ---- */

struct sc_iceberg_rest_difference {
    struct sc_buf requirements, updates; /* the elements of two arrays; the caller frees them, also after an error */
    struct sc_str snapshot_id;           /* of one that is added; may be empty */
};

/* From one indexed document to the next. `base` is NULL for a new table. ICEBERG_UNSUPPORTED: no update says it. */
struct sc_error *sc_iceberg_rest_compare(struct sc_arena *a, const char *table_name, const struct sc_json_tree *base,
                                         const struct sc_json_tree *next, struct sc_iceberg_rest_difference *ret);

/* ---- vended.c ---- */

/* Sets the options and storage of `v` for a LoadTableResult, whose configuration also goes into r->catalog. */
struct sc_error *sc_iceberg_rest_table_storage(struct sc_iceberg_rest *r, const struct sc_namespace *ns,
                                               const struct sc_table *t, const struct sc_json_tree *result,
                                               struct sc_iceberg_version *v);

#endif
