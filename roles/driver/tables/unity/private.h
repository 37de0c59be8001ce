/* What the files of this directory share. Everything lies in the statement's arena. */
#ifndef SC_UNITY_PRIVATE_H
#define SC_UNITY_PRIVATE_H

#include "base/json_writer.h"
#include "net/store/trial/trial.h"
#include "net/store/web_service.h"
#include "roles/common/serde/json/tree.h"
#include "roles/driver/session/vended.h"

#define SC_UNITY_ID_OPTION "fs.sparkc.vended.id"           /* a table's table_id */
#define SC_UNITY_STAGING_OPTION "fs.sparkc.vended.staging" /* of a table that is being created: its location's URI */
#define SC_UNITY_MANAGED_FEATURE "catalogManaged"

/* ---- client.c ---- */

struct sc_unity {
    struct sc_run *x;
    const struct sc_open_catalog *catalog;
    struct sc_web_service service;
};

enum sc_unity_outcome { SC_UNITY_DONE, SC_UNITY_MISSING, SC_UNITY_EXISTS };

struct sc_unity_reply {
    enum sc_unity_outcome outcome;
    const struct sc_json_tree *json; /* an object; NULL unless it is done, and perhaps after a DELETE */
    struct sc_web_service_response response;
};

struct sc_unity_items {
    SC_VEC(const struct sc_json_tree *) all; /* objects with names, sorted by those */
};

/* Checks the catalog's options. */
struct sc_error *sc_unity_open(struct sc_run *x, const struct sc_open_catalog *catalog, struct sc_unity *ret);
/* Any other refusal than the outcomes is an error, and so is a catalog that the server lacks. `body`, if not NULL, is
 * freed. */
struct sc_error *sc_unity_send(const struct sc_unity *u, struct sc_web_service_request request, struct sc_buf *body,
                               struct sc_unity_reply *ret);
/* The error for an outcome that the caller does not expect; NULL if it is done. */
struct sc_error *sc_unity_require_done(const struct sc_unity *u, const char *action,
                                       const struct sc_unity_reply *reply);
/* All pages of "schemas" or of the "tables" of `ns`. SCHEMA_NOT_FOUND. */
struct sc_error *sc_unity_list(const struct sc_unity *u, const char *collection, const struct sc_namespace *ns,
                               struct sc_unity_items *ret);
/* Can a schema or a table have this name? */
bool sc_unity_is_name(struct sc_str name);
/* Can `ns` be a schema? */
bool sc_unity_is_schema(const struct sc_namespace *ns);
/* /schemas/CATALOG.SCHEMA or, with a table, /tables/CATALOG.SCHEMA.TABLE. The names have been checked. */
struct sc_error *sc_unity_resource(const struct sc_unity *u, const struct sc_namespace *ns, const struct sc_str *table,
                                   const char **ret);
/* A collection of that schema in the API for Delta tables or, with a table, that member of it. */
struct sc_error *sc_unity_delta_resource(const struct sc_unity *u, const struct sc_namespace *ns,
                                         const char *collection, const struct sc_str *table, const char **ret);
struct sc_error *sc_unity_failure(const struct sc_unity *u, const char *action, const char *reason);
struct sc_error *sc_unity_unsupported(const struct sc_unity *u, const char *feature);

/* The member `properties`. */
struct sc_error *sc_unity_read_properties(struct sc_arena *a, const struct sc_json_tree *object, struct sc_option **ret,
                                          uint32_t *ret_n);
void sc_unity_write_properties(struct sc_buf *out, const struct sc_option *properties, uint32_t n);

/* ---- schemas.c: for sc_catalog_ops ---- */

struct sc_error *sc_unity_list_schemas(struct sc_run *x, const struct sc_namespace *parent, struct sc_name_parts *ret);
struct sc_error *sc_unity_describe_schema(struct sc_run *x, const struct sc_namespace *ns, struct sc_schema_info *ret);
struct sc_error *sc_unity_create_schema(struct sc_run *x, const struct sc_namespace *ns,
                                        const struct sc_schema_info *info);
struct sc_error *sc_unity_alter_schema(struct sc_run *x, const struct sc_namespace *ns, const struct sc_ast_alter *how);
struct sc_error *sc_unity_drop_schema(struct sc_run *x, const struct sc_namespace *ns, bool cascade);

/* ---- definition.c ---- */

/* The name, kind and comment of a TableInfo. */
struct sc_error *sc_unity_read_summary(struct sc_run *x, const struct sc_namespace *ns, const struct sc_json_tree *info,
                                       struct sc_table *ret);
/* All of it. TABLE_OPERATION for what cannot be read correctly from its files. */
struct sc_error *sc_unity_read_table(const struct sc_unity *u, const struct sc_namespace *ns,
                                     const struct sc_json_tree *info, struct sc_table *ret);
/* Gives t, which has its name, the option SC_VENDED_TABLE. */
struct sc_error *sc_unity_mark_vended(struct sc_arena *a, struct sc_table *t);
/* The path for a location, from the table with that ID. */
struct sc_error *sc_unity_find_directory(const struct sc_unity *u, struct sc_str id, struct sc_str *path);
/* The catalog's name of a format; NULL if it is not one for tables of sparkc. */
const char *sc_unity_format_name(struct sc_str format);
/* A CreateTable. The caller frees `out`, also after an error. */
struct sc_error *sc_unity_write_table(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *t,
                                      struct sc_buf *out);

/* ---- credentials.c ---- */

/* These send one request, and turn the answer into options for the location's bucket or container. */
struct sc_error *sc_unity_table_credentials(const struct sc_unity *u, struct sc_str id, struct sc_str location,
                                            enum sc_access access, struct sc_vended *ret);
struct sc_error *sc_unity_path_credentials(const struct sc_unity *u, struct sc_str location, struct sc_vended *ret);

/* ---- commits.c: those of sc_catalog_ops ---- */

struct sc_error *sc_unity_list_commits(const struct sc_committer *c, struct sc_ratified *ret);
struct sc_error *sc_unity_ratify(const struct sc_committer *c, const struct sc_proposal *p, enum sc_delivery *ret);
struct sc_error *sc_unity_note_published(const struct sc_committer *c, int64_t version);

/* ---- staging.c: new managed tables ---- */

/* Has the catalog allot an ID and a location. *ret is t with those, for the format's first commit, which makes the
 * catalog create the table. `c` gets the properties that the catalog requires. TABLE_EXISTS. */
struct sc_error *sc_unity_stage_table(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *t,
                                      struct sc_ast_create *c, struct sc_table *ret);

struct sc_unity_actions { /* those of a commit that the catalog records; each may be NULL */
    const struct sc_json_tree *metadata, *protocol;
    SC_VEC(const struct sc_json_tree *) domains;
};

/* The members of the request that creates such a table, but for its domains. */
struct sc_error *sc_unity_write_staged(const struct sc_committer *c, const struct sc_unity_actions *actions,
                                       int64_t time_ms, struct sc_buf *out);

/* ---- tables.c ---- */

/* An absolute path as a URI for the catalog. NUL-terminated; .p NULL: out of memory. */
struct sc_str sc_unity_url(struct sc_arena *a, struct sc_str path);

/* An error if `ns` cannot take a new table with t's name and format. */
struct sc_error *sc_unity_check_new(const struct sc_unity *u, const struct sc_namespace *ns, const struct sc_table *t);
/* For a table that is to be created, with its name, format and absolute path. It includes that check. */
struct sc_error *sc_unity_vend_location(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *t,
                                        struct sc_vended *ret);
/* Records that table, whose files are complete, with its columns and partitioning. TABLE_EXISTS. */
struct sc_error *sc_unity_register_table(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *t);

/* ---- trial.c: only under a trial, but for the third and fourth ---- */

/* Answers a request in place of the server, unless *ret_is_answered is false. */
struct sc_error *sc_unity_trial_answer(const struct sc_unity *u, const struct sc_web_service_request *request,
                                       struct sc_unity_reply *ret, bool *ret_is_answered);
/* Applies the trial's changes to what the server has listed of `ns`. Takes the error of that. */
struct sc_error *sc_unity_trial_merge(const struct sc_unity *u, const struct sc_namespace *ns, struct sc_error *listed,
                                      struct sc_unity_items *items);
bool sc_unity_is_of_trial(struct sc_str table_id); /* the server does not know it */
struct sc_error *sc_unity_trial_commits(const struct sc_committer *c, struct sc_ratified *ret, bool *ret_is_own);
/* Ratifies `added`, unless it is NULL, and forgets the commits up to `published`. */
struct sc_error *sc_unity_trial_commit(const struct sc_committer *c, const struct sc_staged_commit *added,
                                       int64_t published);

/* ---- create.c: those of sc_catalog_ops ---- */

struct sc_error *sc_unity_create_table(struct sc_run *x, const struct sc_namespace *ns, const struct sc_ast_create *c);
struct sc_error *sc_unity_alter_table(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *t,
                                      const struct sc_ast_statement *st, const char *operation);

#endif
