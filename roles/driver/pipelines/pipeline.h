/* Declarative pipelines: defining a graph of outputs and flows, and running it.
 *
 * A pipeline is counted (sc_shared_ref, sc_shared_unref). One thread at a time defines it, and none while it runs. The
 * functions that take a session follow session.h. Errors name the file and the line of the definition. */
#ifndef SC_PIPELINES_PIPELINE_H
#define SC_PIPELINES_PIPELINE_H

#include "roles/common/plan/table_names.h"
#include "roles/driver/session/dataframe.h"
#include "base/vec.h"

#define SC_PIPELINE_ELEMENTS_MAX 10000u /* of outputs, and of flows */

enum sc_pipeline_output_kind {
    SC_PIPELINE_MATERIALIZED_VIEW,
    SC_PIPELINE_STREAMING_TABLE,
    SC_PIPELINE_VIEW,
    SC_PIPELINE_TEMPORARY_VIEW,
    SC_PIPELINE_SINK,
};

struct sc_pipeline_origin {
    const char *file; /* NULL: unknown */
    uint32_t line;
};

/* A list, the newest first. */
struct sc_pipeline_setting {
    struct sc_str key, value;
    const struct sc_pipeline_setting *older;
};

/* What a definition is read under. */
struct sc_pipeline_context {
    struct sc_str schema; /* the current one, as a session keeps it */
    const struct sc_pipeline_setting *settings;
};

struct sc_pipeline_output {
    enum sc_pipeline_output_kind kind;
    struct sc_ast_create create; /* a sink has a name, a format and options */
    struct sc_str text;          /* that its places count in */
    struct sc_pipeline_context context;
    struct sc_pipeline_origin origin;
};

struct sc_pipeline_flow {
    struct sc_ast_name name, target;
    const struct sc_ast_query *query; /* NULL: it has a relation */
    const void *relation;             /* for the host's `plan` */
    const struct sc_ast_cdc *cdc;     /* may be NULL */
    struct sc_str text;
    struct sc_pipeline_context context;
    struct sc_pipeline_origin origin;
};

struct sc_pipeline {
    struct sc_shared shared; /* all that definitions point to lies in its arena, or in what it holds */
    struct sc_hold hold;
    struct sc_pipeline_context context; /* of definitions in Python, and at the start of each SQL file */
    SC_VEC(struct sc_pipeline_output) outputs;
    SC_VEC(struct sc_pipeline_flow) flows;
};

/* ---- graph.c, sql.c ---- */

/* Its context has the session's current schema, and no settings. */
struct sc_error *sc_pipeline_new(const struct sc_session *s, struct sc_pipeline **ret);
struct sc_error *sc_pipeline_set(struct sc_pipeline *p, struct sc_pipeline_context *c, struct sc_str key,
                                 struct sc_str value); /* copies both */
/* A table's or a view's name with its catalog and namespace, in `a`. */
struct sc_error *sc_pipeline_qualify(struct sc_session *s, const struct sc_cancel *cancel, struct sc_str schema,
                                     const struct sc_ast_name *name, struct sc_arena *a, struct sc_name_parts *ret);
struct sc_error *sc_pipeline_add_output(struct sc_pipeline *p, struct sc_pipeline_output output);
struct sc_error *sc_pipeline_add_flow(struct sc_pipeline *p, struct sc_pipeline_flow flow);
/* The file's SET and USE act on `scratch`, a session that is discarded afterwards. */
struct sc_error *sc_pipeline_add_sql(struct sc_pipeline *p, struct sc_session *scratch, const struct sc_cancel *cancel,
                                     const char *file, struct sc_str text);

/* ---- run.c ---- */

/* The front end of a run. */
struct sc_pipeline_host {
    const struct sc_session *session; /* with the engine's own runner. Flows copy it, and nobody uses it meanwhile */
    const char *session_id;           /* for the listener bus; may be NULL */
    /* A reference to a flow's relation as a DataFrame of `s`. Called on several threads at once. */
    struct sc_error *(*plan)(struct sc_pipeline_host *self, struct sc_session *s, const void *relation,
                             const struct sc_cancel *cancel, struct sc_dataframe **ret);
    /* A line for the user, on the run's thread. An error ends the run. */
    struct sc_error *(*say)(struct sc_pipeline_host *self, const char *message);
    bool has_started; /* set by the run: its error is not one of the definitions */
};

struct sc_pipeline_names {
    const struct sc_ast_name *v;
    size_t n;
};

struct sc_pipeline_request {
    struct sc_str storage;
    struct sc_pipeline_names refresh, full_refresh; /* both empty: all are refreshed */
    bool fully_refreshes_all;
    bool is_dry; /* it only checks */
};

/* Returns when all flows have ended, with the error of the first that has failed. */
struct sc_error *sc_pipeline_run(const struct sc_pipeline *p, struct sc_pipeline_host *host,
                                 const struct sc_pipeline_request *request, const struct sc_cancel *cancel);

#endif
