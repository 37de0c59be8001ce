/* Streaming sinks. After a crash the last batch may come again, with the same ID and the same input. */
#ifndef SC_TABLES_SINK_H
#define SC_TABLES_SINK_H

#include "roles/driver/session/dataframe.h"
#include "source.h"

enum sc_output_mode { SC_OUTPUT_APPEND, SC_OUTPUT_UPDATE, SC_OUTPUT_COMPLETE };
enum sc_stream_event { SC_STREAM_STARTED, SC_STREAM_PROGRESS, SC_STREAM_IDLE, SC_STREAM_TERMINATED };

/* DataStreamWriter. The query holds `df` and `owner`; all else lies in the owner's arena or is static. */
struct sc_stream_spec {
    struct sc_shared *owner;
    struct sc_dataframe *df;
    struct sc_str name;   /* empty: none */
    struct sc_str format; /* empty with `sink` or `table` */
    struct sc_str path;
    struct sc_ast_name table; /* n 0: none */
    const struct sc_option *options;
    const struct sc_str *partition_by;
    const struct sc_ast_name *cluster_by; /* for the definition of a new table */
    uint32_t n_options, n_partition_by, n_cluster_by;
    uint32_t n_flows; /* of a pipeline, that write to the table in turns; 0: the query is none of a pipeline */
    enum sc_output_mode mode;
    enum sc_trigger trigger;
    sc_ms interval_ms; /* 0: as fast as possible */
    /* In place of a format's sink. sc_stream_create takes it over, also when it fails. */
    struct sc_stream_sink *sink;
    /* Called on the query's thread with Spark's JSON of the event; it must not wait for the query. May be NULL. */
    void (*listener)(void *arg, enum sc_stream_event event, struct sc_str json);
    void *listener_arg;
    const struct sc_cancel *token; /* for the sink: that of sc_stream_token. sc_stream_create sets it */
};

struct sc_stream_sink {            /* the first member of a sink's state */
    const char *description;       /* as in Spark's progress reports */
    bool has_temporary_checkpoint; /* the query may run without a checkpointLocation */
    /* Runs the analyzed plan to its end, exactly once and whole, since that also advances the query's state; or not at
     * all if it has this batch already, and then it sets *ret_rows to SC_SINK_SKIPPED. Else *ret_rows is the number of
     * rows, or stays -1. `x` is as in source.h. On the query's thread. */
    struct sc_error *(*add_batch)(struct sc_stream_sink *s, struct sc_run *x, int64_t batch_id,
                                  const struct sc_logical *plan, int64_t *ret_rows);
    void (*close)(struct sc_stream_sink *s); /* frees it; on any thread */
    bool cannot_recover;                     /* the checkpoint must be new */
    /* Makes the sink's table known to the user's session, once nothing can refuse the query any more. May be NULL. */
    struct sc_error *(*publish)(struct sc_stream_sink *s, struct sc_session *user, const struct sc_cancel *cancel);
    int64_t next_batch_id; /* when it was opened: it skips the batches before this one */
    bool takes_origin;     /* the plan may have one more column, that of sc_logical_append_origin */
    const char *query_id;  /* the same in every run of a checkpoint; the query sets it before the first batch */
};

#define SC_SINK_SKIPPED (-2)

/* The writer as CREATE TABLE IF NOT EXISTS would spell it, without options. In x->a. */
struct sc_error *sc_sink_definition(struct sc_run *x, const struct sc_stream_spec *spec, struct sc_ast_create *ret);

#endif
