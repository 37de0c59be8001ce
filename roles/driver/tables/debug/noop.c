/* The sink that keeps nothing, for benchmarks. */
#include "roles/driver/tables/options.h"
#include "roles/driver/tables/sink.h"

struct sc_error *sc_sink_discard(struct sc_run *x, const struct sc_logical *plan, int64_t *ret_rows) {
    struct sc_cursor *cursor = NULL;
    const struct sc_batch *b = NULL;
    struct sc_error *e = NULL;
    SC_TRY(sc_run_job(x, plan, NULL, NULL, &cursor));
    for (*ret_rows = 0; !(e = cursor->next(cursor, &b)) && b;)
        *ret_rows += sc_batch_count(b);
    cursor->close(cursor);
    return e;
}

static struct sc_error *add_batch(struct sc_stream_sink *s, struct sc_run *x, int64_t batch_id,
                                  const struct sc_logical *plan, int64_t *ret_rows) {
    (void)s;
    (void)batch_id;
    return sc_sink_discard(x, plan, ret_rows);
}

static void close_sink(struct sc_stream_sink *s) {
    free(s);
}

struct sc_error *sc_sink_open_noop(struct sc_run *x, const struct sc_stream_spec *spec, struct sc_stream_sink **ret) {
    const struct sc_stream_options given = {"the noop sink", spec->options, spec->n_options};
    sc_stream_options_check(&given, x->env.warner, (const char *const[]){NULL});
    SC_TRY_ALLOC(*ret = malloc(sizeof **ret));
    **ret = (struct sc_stream_sink){"NoopTable", true, add_batch, close_sink};
    return NULL;
}
