/* The state of a run. Its thread resolves the graph, which is immutable from then on except where noted. */
#ifndef SC_PIPELINES_PRIVATE_H
#define SC_PIPELINES_PRIVATE_H

#include <pthread.h>

#include "base/map.h"
#include "base/uuid.h"
#include "metrics/events/details.h"
#include "pipeline.h"
#include "roles/common/serde/forms.h"
#include "roles/driver/session/effects.h"
#include "roles/driver/session/run.h"
#include "roles/driver/tables/sink.h"

#define SC_RESET_ALLOWED "pipelines.reset.allowed"

struct sc_flow_node;

struct sc_output_node {
    const struct sc_pipeline_output *is;
    struct sc_ast_name name; /* qualified, except of a temporary view or a sink */
    const char *shown;
    SC_VEC(struct sc_flow_node *) flows;
    enum { SC_UNRESOLVED, SC_RESOLVING, SC_RESOLVED, SC_UNRESOLVABLE } resolution;
    struct sc_output_node *reader; /* while it is being resolved: the output that waits for that */
    struct sc_schema schema;       /* of a table, once it is resolved */
    bool is_selected;
    bool wants_reset; /* by a full refresh; the first of its flows that runs clears this */
};

struct sc_flow_node {
    const struct sc_pipeline_flow *is;
    struct sc_pipeline_run *run;
    struct sc_output_node *target;
    struct sc_str name; /* the last part */
    const char *shown;
    uint32_t number; /* its position in `order` */
    SC_VEC(struct sc_output_node *) inputs;
    struct sc_dataframe *sketch; /* counted: its analysis against the stand-ins */

    enum sc_flow_state state; /* of the run's thread */
    sc_ms started;
    pthread_t thread;
    bool has_ended; /* under the run's lock; then the run's thread may read the rest */
    struct sc_error *failure;
    bool is_unchanged;
    _Atomic uint64_t rows;
};

struct sc_pipeline_run {
    const struct sc_pipeline *pipeline;
    struct sc_pipeline_host *host;
    const struct sc_pipeline_request *request;
    struct sc_cancel cancel;
    struct sc_arena mem;
    char id[SC_UUID_CHARS];
    struct sc_output_node *outputs;
    struct sc_flow_node *flows;
    struct sc_map by_name;               /* to outputs */
    SC_VEC(struct sc_flow_node *) order; /* each after the flows that write its inputs */
    struct sc_error *failure;            /* the first; of the run's thread */
    const struct sc_storage *storage;
    struct sc_str root; /* of the pipeline's storage */
    pthread_mutex_t lock;
    pthread_cond_t ended;
};

/* One analysis or execution of a flow, on one thread. */
struct sc_flow_attempt {
    struct sc_name_overlay overlay;
    struct sc_flow_node *flow;
    const struct sc_cancel *cancel;
    bool is_sketch;
    struct sc_output_node *missing; /* of a sketch: an input that has to be resolved first */
    struct sc_arena mem;
    struct sc_hold hold;
    struct sc_map views; /* of an execution: DataFrames by the address of their output */
    struct sc_job_owner owner;
    struct sc_session *session;
};

static inline bool sc_output_is_table(const struct sc_output_node *o) {
    return o->is->kind == SC_PIPELINE_MATERIALIZED_VIEW || o->is->kind == SC_PIPELINE_STREAMING_TABLE;
}

static inline bool sc_output_is_view(const struct sc_output_node *o) {
    return o->is->kind == SC_PIPELINE_VIEW || o->is->kind == SC_PIPELINE_TEMPORARY_VIEW;
}

/* ---- graph.c ---- */

/* Takes an error, which may be NULL, and says where `what` ("The flow a.b") is defined. */
struct sc_error *sc_pipeline_blame(struct sc_error *e, const char *what, struct sc_pipeline_origin origin);
struct sc_error *sc_flow_blame(struct sc_error *e, const struct sc_flow_node *f);
/* The output that a name means where `schema` is current, or NULL. */
struct sc_error *sc_pipeline_find(const struct sc_pipeline_run *run, struct sc_run *x, struct sc_str schema,
                                  struct sc_name_parts name, struct sc_output_node **ret);
/* Fills in run->outputs and run->flows, and gives each flow its target. */
struct sc_error *sc_pipeline_link(struct sc_pipeline_run *run, struct sc_run *x);

/* ---- query.c. The attempt holds the DataFrames. ---- */

/* A copy of the host's session. The caller frees it. */
struct sc_error *sc_pipeline_session(const struct sc_pipeline_run *run, struct sc_flow_node *of,
                                     struct sc_session **ret);
/* Opens its session and analyzes the query. Whatever that returns, sc_attempt_end follows. */
struct sc_error *sc_attempt_begin(struct sc_flow_attempt *t, struct sc_flow_node *f, bool is_sketch,
                                  struct sc_dataframe **ret);
void sc_attempt_end(struct sc_flow_attempt *t);
/* SELECT items FROM df; the items are copied, but not their nodes. */
struct sc_error *sc_attempt_select(struct sc_flow_attempt *t, struct sc_dataframe *df,
                                   const struct sc_ast_expr *const *items, size_t n, struct sc_dataframe **ret);
/* *df with the columns of `schema`, by name; those that it lacks are null. */
struct sc_error *sc_attempt_fit(struct sc_flow_attempt *t, const struct sc_schema *schema, struct sc_dataframe **df);
struct sc_error *sc_attempt_run(struct sc_flow_attempt *t, struct sc_ast_statement s);
uint32_t sc_schema_position(const struct sc_schema *schema, struct sc_str name); /* schema->n: it has none */

/* ---- resolve.c ---- */

/* Fills in run->order. Flows that cannot be analyzed are reported, and set run->failure. */
struct sc_error *sc_pipeline_resolve(struct sc_pipeline_run *run);
bool sc_output_is_resettable(const struct sc_output_node *o);
/* Whether they differ at most in what may be null, in comments and in the lengths of strings. */
struct sc_error *sc_types_agree(struct sc_arena *a, const struct sc_type *x, const struct sc_type *y, bool *ret);

/* ---- events.c, on the run's thread ---- */

struct sc_error *sc_flow_report(struct sc_flow_node *f, enum sc_flow_state state);
/* Takes the error, reports it, and keeps it as the run's if it is the first. */
struct sc_error *sc_flow_report_failure(struct sc_flow_node *f, struct sc_error *e);

/* ---- tables.c ---- */

/* What the catalog has under a name, in the attempt's arena. */
struct sc_table_state {
    bool exists, is_external;
    bool is_table_format;
    struct sc_str format; /* that it has or else would get */
    struct sc_schema schema;
    struct sc_table_terms partition, cluster;
    SC_VEC(struct sc_option) properties;
    struct sc_str comment;
};

struct sc_error *sc_table_inspect(struct sc_flow_attempt *t, const struct sc_ast_create *c, struct sc_table_state *ret);
/* The flow's target as CREATE TABLE would define it. */
struct sc_error *sc_table_definition(struct sc_flow_attempt *t, const struct sc_schema *schema,
                                     struct sc_ast_create *ret);
/* Creates the table, empties it or adds the columns that it lacks. *state is its state before and after. */
struct sc_error *sc_table_prepare(struct sc_flow_attempt *t, const struct sc_ast_create *c, bool resets,
                                  struct sc_table_state *state);
struct sc_error *sc_table_check_layout(const struct sc_output_node *o, const struct sc_table_state *state);
struct sc_error *sc_flow_materialize(struct sc_flow_attempt *t, struct sc_dataframe *df);
struct sc_error *sc_flow_publish_view(struct sc_flow_attempt *t);

/* ---- signature.c ---- */

/* A text that is the same whenever df, written to the flow's target, gives the same table. .n 0: none can be given. */
struct sc_error *sc_signature_of(struct sc_flow_attempt *t, const struct sc_dataframe *df, struct sc_str *ret);
/* Was the target written under this signature, and not changed since? */
struct sc_error *sc_signature_holds(struct sc_flow_attempt *t, struct sc_str signature, bool *ret);
struct sc_error *sc_signature_store(struct sc_flow_attempt *t, struct sc_str signature);

/* ---- streams.c ---- */

/* STORAGE/`area`/catalog/namespace/name of the flow's target. */
struct sc_error *sc_output_directory(struct sc_flow_attempt *t, const char *area, struct sc_str *ret);
struct sc_error *sc_flow_stream(struct sc_flow_attempt *t, struct sc_dataframe *df);

/* ---- cdc.c, cdc_merge.c ---- */

#define SC_CDC_PREFIX "__spark_autocdc_"
#define SC_CDC_METADATA SC_CDC_PREFIX "metadata"
#define SC_CDC_SEQUENCE SC_CDC_PREFIX "sequence"
#define SC_CDC_DELETES SC_CDC_PREFIX "deletes"
#define SC_CDC_DELETED_BY SC_CDC_PREFIX "deleted_by_batch_id"
#define SC_CDC_STATE_PREFIX SC_CDC_PREFIX "aux_state_"

struct sc_cdc {                   /* in the attempt's arena */
    struct sc_dataframe *changes; /* the stored columns, then SC_CDC_SEQUENCE and SC_CDC_DELETES */
    struct sc_schema stored, keys, tracked;
    struct sc_schema target;  /* the stored columns, and those of Auto CDC */
    struct sc_ast_name state; /* the table of the changes that the target does not show */
};

struct sc_error *sc_cdc_analyze(struct sc_flow_attempt *t, struct sc_dataframe *source, struct sc_cdc *ret);
/* Refuses a target that cannot merge or, unless it is to be reset, that another definition has filled. */
struct sc_error *sc_cdc_check(struct sc_flow_attempt *t, const struct sc_cdc *cdc, const struct sc_table_state *target,
                              bool resets);
struct sc_error *sc_cdc_prepare_state(struct sc_flow_attempt *t, const struct sc_cdc *cdc,
                                      const struct sc_table_state *target, bool resets);
/* It runs its statements in the attempt's session, which nobody else may use until the stream has ended. */
struct sc_error *sc_cdc_sink(struct sc_flow_attempt *t, const struct sc_cdc *cdc, const struct sc_schema *target,
                             struct sc_stream_sink **ret);

#endif
