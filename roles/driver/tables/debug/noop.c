/* The sink that keeps nothing, for benchmarks. */
#include "roles/driver/query/query.h"
#include "roles/driver/tables/options.h"
#include "roles/driver/tables/sink.h"

static struct sc_error *add_batch(struct sc_stream_sink *s, struct sc_run *x, int64_t batch_id,
                                  const struct sc_logical *plan, int64_t *ret_rows) {
    (void)s;
    (void)batch_id;
    return sc_sink_discard(x, plan, ret_rows);
}

static void close_sink(struct sc_stream_sink *s) {
    free(s);
}

static struct sc_error *open_sink(struct sc_run *x, const struct sc_stream_spec *spec, struct sc_stream_sink **ret) {
    const struct sc_stream_options given = {"the noop sink", spec->options, spec->n_options};
    sc_stream_options_check(&given, x->env.warner, (const char *const[]){NULL});
    SC_TRY_ALLOC(*ret = malloc(sizeof **ret));
    **ret = (struct sc_stream_sink){"NoopTable", true, add_batch, close_sink};
    return NULL;
}

const struct sc_provider sc_provider_noop = {
    .name = "noop",
    .capabilities = SC_PROVIDER_RESERVED | SC_PROVIDER_DISCARDS_ROWS,
    .open_sink = open_sink,
};
