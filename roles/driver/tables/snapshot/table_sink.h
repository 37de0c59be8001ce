/* The streaming sink of a table format: each batch is one commit that names the query and the batch, so a batch that
 * comes again is skipped. Threading and memory are those of tables/sink.h. */
#ifndef SC_SNAPSHOT_TABLE_SINK_H
#define SC_SNAPSHOT_TABLE_SINK_H

#include "roles/driver/tables/sink.h"

struct sc_table_sink;

struct sc_table_sink_ops {
    const struct sc_provider *format;
    const char *title;                /* "DeltaSink" */
    const char *const *batch_options; /* which have no effect on a stream; ends with NULL */
    const char *overwrite_option;     /* one of those: it says which partitions the complete mode replaces */
    bool publishes_options;           /* those of a new table of a named catalog, as properties that anyone can read */
    /* Checks the writer before a missing table is created; `target` is for messages. */
    struct sc_error *(*check)(struct sc_run *x, const struct sc_stream_spec *spec, struct sc_str target);
    /* Checks that *t, the table of c's name or else of its location, can be written. It may change *t to what the
     * batches need. *ret_root is its directory, and *ret_name what it is called. */
    struct sc_error *(*locate)(struct sc_table_sink *s, struct sc_run *x, const struct sc_ast_create *c,
                               struct sc_table *t, struct sc_str *ret_root, const char **ret_name);
    /* As add_batch; `rows` has the writer's options. */
    struct sc_error *(*write)(struct sc_table_sink *s, struct sc_run *x, struct sc_ast_insert rows, int64_t *ret_rows);
};

struct sc_table_sink {
    struct sc_stream_sink sink; /* first */
    const struct sc_table_sink_ops *ops;
    const struct sc_stream_spec *spec;
    struct sc_arena mem;
    struct sc_table *table; /* with a reference */
    const char *name;
    struct sc_option *options;
    uint32_t n_options;
    int64_t batch_id; /* that is being written */
    /* A table that is dropped must not come back with only the later batches. */
    bool has_existed;
    struct sc_str table_id; /* in `mem`; may be empty */
};

struct sc_error *sc_table_sink_open(struct sc_run *x, const struct sc_stream_spec *spec,
                                    const struct sc_table_sink_ops *ops, struct sc_stream_sink **ret);
/* Appends the writer's options that are settings of a file system. */
struct sc_error *sc_table_sink_storage_options(struct sc_arena *a, const struct sc_stream_spec *spec,
                                               struct sc_option **to, uint32_t *n);

#endif
