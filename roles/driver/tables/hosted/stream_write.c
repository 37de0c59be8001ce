/* A streaming sink: each batch is a write of its own, whose writer is told the batch's ID. */
#include "hosted.h"
#include "roles/common/column/json.h"
#include "roles/common/formats/options/options.h"
#include "roles/driver/query/query.h"
#include "roles/driver/session/catalogs.h"
#include "roles/driver/session/dispatcher.h"
#include "roles/driver/tables/sink.h"

struct hosted_sink {
    struct sc_stream_sink sink;
    const struct sc_stream_spec *spec;
    struct sc_table *table; /* with a reference: the format and the options */
};

static void put_query(struct sc_buf *record, const struct sc_stream_spec *spec) {
    static const char *const modes[] = {
        [SC_OUTPUT_APPEND] = "append", [SC_OUTPUT_UPDATE] = "update", [SC_OUTPUT_COMPLETE] = "complete"};
    sc_record_put(record, "output mode", sc_str_c(modes[spec->mode]));
    for (uint32_t i = 0; i < spec->n_partition_by; i++)
        sc_record_put(record, "partition by", spec->partition_by[i]);
}

static struct sc_error *add_batch(struct sc_stream_sink *s, struct sc_run *x, int64_t batch_id,
                                  const struct sc_logical *plan, int64_t *ret_rows) {
    const struct sc_stream_spec *spec = ((struct hosted_sink *)s)->spec;
    const struct sc_table *t = ((struct hosted_sink *)s)->table;
    struct sc_output to = {.format = t->format, .options = t->options, .n_options = t->n_options};
    struct sc_table_write *write;
    struct sc_buf record = {0};
    struct sc_str batch;
    if (spec->mode == SC_OUTPUT_COMPLETE)
        to.replace = SC_REPLACE_ALL;
    put_query(&record, spec);
    sc_record_put(&record, "query", sc_str_c(s->query_id));
    sc_record_put_number(&record, "batch", batch_id);
    SC_TRY(sc_buf_finish(&record, x->a, &batch));
    SC_TRY(sc_source_begin_batch(x, plan, &to, batch, &write));
    const struct sc_provider *provider = sc_provider_of(x->s, t->format, SC_USE_SINK);
    struct sc_error *e = write->plan ? sc_provider_run_tasks(x, provider, write) : NULL;
    *ret_rows = -1;
    return e ? sc_source_abort(x, write, e) : sc_source_commit(x, write);
}

static void close_sink(struct sc_stream_sink *s) {
    sc_shared_unref(((struct hosted_sink *)s)->table);
    free(s);
}

/* As in Spark, a missing table is created. */
static struct sc_error *find_table(struct sc_run *x, const struct sc_stream_spec *spec, struct sc_table *ret) {
    struct sc_ast_statement create = {.kind = SC_S_CREATE_TABLE, .text = SC_STR("")};
    const struct sc_table *found;
    SC_TRY(sc_run_lookup(x, &x->scope, spec->table.parts, spec->table.n, &found));
    if (!found) {
        SC_TRY(sc_sink_definition(x, spec, &create.create));
        SC_TRY(x->s->dispatcher->run(x, &create));
        sc_txn_unlock(&x->txn);
        SC_TRY(sc_run_find(x, &spec->table, &found));
    }
    *ret = sc_table_borrow(found);
    return NULL;
}

/* So that start() fails, and not the first batch. It creates no writer. */
static struct sc_error *check_connector(struct sc_run *x, const struct sc_stream_spec *spec, const struct sc_table *t) {
    struct sc_buf record = {0}, schema = {0};
    struct sc_str definition, reply;
    SC_TRY(sc_source_define(x, t->format, t->options, t->n_options, &definition));
    sc_put_bytes(&record, definition.p, definition.n);
    put_query(&record, spec);
    sc_schema_json(&schema, &spec->df->schema);
    sc_record_move(&record, "schema", &schema);
    return sc_source_call(x, SC_SOURCE_CHECK_SINK, t->format, &record, &reply);
}

struct sc_error *sc_sink_open_hosted(struct sc_run *x, const struct sc_stream_spec *spec, struct sc_stream_sink **ret) {
    struct sc_table t = {.format = spec->format};
    if (spec->table.n)
        SC_TRY(find_table(x, spec, &t));
    for (uint32_t i = 0; i < spec->n_options; i++)
        SC_TRY(sc_options_append(x->a, &t.options, &t.n_options, spec->options[i].key, spec->options[i].value));
    SC_TRY(sc_source_options(x->a, t.options, t.n_options, spec->path, &t.options, &t.n_options));
    const bool is_python = sc_python_source_find(x->s, t.format) != NULL;
    if (is_python && spec->n_partition_by)
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "partitionBy with a Python data source"});
    if (!is_python)
        SC_TRY(check_connector(x, spec, &t));
    struct hosted_sink *s = calloc(1, sizeof *s);
    if (!s || !(s->table = sc_table_copy(&t))) {
        free(s);
        return sc_error_no_memory();
    }
    s->sink = (struct sc_stream_sink){.description = is_python ? "PythonStreamingWrite" : "ConnectorStreamingWrite",
                                      .add_batch = add_batch,
                                      .close = close_sink};
    s->spec = spec;
    *ret = &s->sink;
    return NULL;
}
