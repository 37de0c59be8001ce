/* A streaming sink: each batch is a write of its own, whose writer is told the batch's ID. */
#include "python.h"
#include "roles/driver/query/query.h"
#include "roles/driver/tables/sink.h"

struct python_sink {
    struct sc_stream_sink sink;
    const struct sc_stream_spec *spec;
};

static struct sc_error *add_batch(struct sc_stream_sink *s, struct sc_run *x, int64_t batch_id,
                                  const struct sc_logical *plan, int64_t *ret_rows) {
    const struct sc_stream_spec *spec = ((struct python_sink *)s)->spec;
    struct sc_output to = {.format = spec->format};
    struct sc_table_write *write;
    if (spec->mode == SC_OUTPUT_COMPLETE)
        to.replace = SC_REPLACE_ALL;
    SC_TRY(sc_source_options(x->a, spec->options, spec->n_options, spec->path, &to.options, &to.n_options));
    SC_TRY(sc_source_begin_batch(x, plan, &to, batch_id, &write));
    struct sc_error *e = write->plan ? sc_provider_run_tasks(x, &sc_provider_python, write) : NULL;
    *ret_rows = -1;
    return e ? sc_source_abort(x, write, e) : sc_source_commit(x, write);
}

static void close_sink(struct sc_stream_sink *s) {
    free(s);
}

struct sc_error *sc_sink_open_python(struct sc_run *x, const struct sc_stream_spec *spec, struct sc_stream_sink **ret) {
    (void)x;
    if (spec->n_partition_by)
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "partitionBy with a Python data source"});
    struct python_sink *s = calloc(1, sizeof *s);
    SC_TRY_ALLOC(s);
    s->sink =
        (struct sc_stream_sink){.description = "PythonStreamingWrite", .add_batch = add_batch, .close = close_sink};
    s->spec = spec;
    *ret = &s->sink;
    return NULL;
}
