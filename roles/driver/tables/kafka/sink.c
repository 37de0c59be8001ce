/* At least once: a batch that is run again after a failure is sent again. */
#include "roles/driver/tables/sink.h"

#include "kafka.h"
#include "roles/driver/query/query.h"

struct kafka_sink {
    struct sc_stream_sink base; /* first */
    struct sc_output output;
};

static struct sc_error *count_rows(struct sc_cursor *cursor, int64_t *ret_rows) {
    for (*ret_rows = 0;;) {
        const struct sc_batch *results;
        SC_TRY(cursor->next(cursor, &results));
        if (!results)
            return NULL;
        const struct sc_vec *v = &results->cols[SC_WRITTEN_ROWS];
        for (uint32_t i = 0; i < sc_batch_count(results); i++)
            *ret_rows += (int64_t)sc_int_at(sc_vec_values(v), v->phys, sc_vec_index(v, sc_batch_row(results, i)));
    }
}

static struct sc_error *add_batch(struct sc_stream_sink *sink, struct sc_run *x, int64_t batch_id,
                                  const struct sc_logical *plan, int64_t *ret_rows) {
    struct sc_table_write *w;
    struct sc_cursor *cursor;
    (void)batch_id;
    SC_TRY(sc_kafka_plan_write(x, plan, &((struct kafka_sink *)sink)->output, &w));
    SC_TRY(sc_kafka_divert(x, w, ret_rows));
    if (!w->plan)
        return NULL;
    SC_TRY(sc_run_job(x, w->plan, w->files, NULL, &cursor));
    struct sc_error *e = count_rows(cursor, ret_rows);
    cursor->close(cursor);
    return e;
}

static void close_sink(struct sc_stream_sink *sink) {
    free(sink);
}

struct sc_error *sc_kafka_sink_open(struct sc_run *x, const struct sc_stream_spec *spec, struct sc_stream_sink **ret) {
    struct sc_output output = {.n_options = spec->n_options};
    struct sc_table_write *checked;
    output.options = (struct sc_option *)(uintptr_t)spec->options; /* not written */
    if (spec->n_partition_by || spec->path.n)
        return SC_ERR(
            INVALID_ARGUMENT, {"what", "Cannot write to Kafka"},
            {"reason", "it takes neither a path nor partitionBy; use the option topic and the column partition"});
    SC_TRY(sc_kafka_plan_write(x, spec->df->plan, &output, &checked));
    struct kafka_sink *s = malloc(sizeof *s);
    SC_TRY_ALLOC(s);
    *s = (struct kafka_sink){{.description = "KafkaTable", .add_batch = add_batch, .close = close_sink}, output};
    *ret = &s->base;
    return NULL;
}
