/* Private to the directory: requests to Glue. */
#ifndef SC_METASTORE_GLUE_CLIENT_H
#define SC_METASTORE_GLUE_CLIENT_H

#include "base/json_writer.h"
#include "glue.h"
#include "net/store/web_service.h"
#include "roles/common/serde/json/tree.h"

#define SC_GLUE_MISSING "EntityNotFoundException"
#define SC_GLUE_EXISTS "AlreadyExistsException"

struct sc_glue_client {
    struct sc_web_service service;
    const char *catalog_id; /* NULL: the account's */
    bool skips_archive;
};

struct sc_glue_call {
    const char *operation;
    const char *action;    /* "Cannot ACTION: …" */
    bool is_change;        /* it is not sent twice */
    struct sc_buf members; /* of the request, without braces */
    /* The outcome: */
    const struct sc_json_tree *result; /* NULL if it was refused */
    struct sc_str thrown, message;
};

/* Succeeds also if Glue refuses. Frees the members. */
struct sc_error *sc_glue_send(const struct sc_metastore *m, struct sc_glue_call *call);
/* The same for a list: *ret has the elements of `member` of all pages. */
struct sc_error *sc_glue_list(const struct sc_metastore *m, struct sc_glue_call *call, const char *member,
                              const struct sc_json_tree **ret);
/* The error for a refusal that the caller does not expect; NULL if there was none. */
struct sc_error *sc_glue_check(const struct sc_metastore *m, const struct sc_glue_call *call);

/* ---- the operations of ../metastore.h ---- */

extern const struct sc_metastore_ops sc_glue_ops; /* tables.c */

struct sc_error *sc_glue_list_partitions(const struct sc_metastore *m, const struct sc_metastore_table *t,
                                         const struct sc_metastore_filter *filter, struct sc_metastore_partitions *ret);
struct sc_error *sc_glue_add_partitions(const struct sc_metastore *m, const struct sc_metastore_table *t,
                                        const struct sc_metastore_partitions *all);
struct sc_error *sc_glue_alter_partitions(const struct sc_metastore *m, const struct sc_metastore_table *t,
                                          const struct sc_metastore_partitions *all);
struct sc_error *sc_glue_drop_partitions(const struct sc_metastore *m, const struct sc_metastore_table *t,
                                         const struct sc_metastore_partitions *all);

#endif
