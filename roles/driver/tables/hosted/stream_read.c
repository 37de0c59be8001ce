/* A streaming source. Python's reader is a pickle that each call of a worker takes and returns
 * (contrib/python/sparkc_worker/stream_sources.py). A connector's stays in the driver's JVM, until the query
 * ends. A batch is then read as any other scan. */
#include "hosted.h"
#include "roles/common/column/json.h"
#include "roles/common/formats/options/options.h"
#include "roles/driver/compiler/logical.h"
#include "roles/driver/tables/source.h"

#define POLL_MS 200 /* in Python, each look for new rows is a job */

struct hosted_stream {
    struct sc_stream_source source;
    const struct sc_source_context *context;
    struct sc_buf state; /* empty before the first call */
};

static struct sc_error *describe(struct sc_run *x, struct sc_stream_input *input) {
    const struct sc_stream_read *from = &input->read;
    const uint32_t n_columns = from->schema ? from->schema->n_fields : 0;
    struct sc_table t = {.format = from->format, .n_columns = n_columns};
    const struct sc_relation *r;
    SC_TRY_ALLOC(t.columns = SC_NEW_N(x->a, struct sc_table_column, n_columns));
    for (uint32_t i = 0; i < n_columns; i++) {
        const struct sc_field *f = &from->schema->fields[i];
        t.columns[i] = (struct sc_table_column){f->name, f->type, f->nullable, f->comment};
    }
    if (input->table)
        t = sc_table_borrow(input->table);
    for (uint32_t i = 0; i < from->n_options; i++)
        SC_TRY(sc_options_append(x->a, &t.options, &t.n_options, from->options[i].key, from->options[i].value));
    SC_TRY(sc_source_options(x->a, t.options, t.n_options, from->path, &t.options, &t.n_options));
    SC_TRY(sc_source_open_for(x, &t, true, &r));
    input->details = r;
    input->relation.name = r->name;
    input->relation.schema = r->schema;
    return NULL;
}

static void put_reader(struct sc_buf *record, const struct hosted_stream *s) {
    static const char *const triggers[] = {
        [SC_TRIGGER_INTERVAL] = "interval", [SC_TRIGGER_ONCE] = "once", [SC_TRIGGER_AVAILABLE_NOW] = "availableNow"};
    const struct sc_relation *r = s->context->input->details;
    struct sc_buf schema = {0};
    struct sc_str definition = r->backing.state, python;
    if (s->state.n && sc_record_find(&definition, "python", &python)) {
        sc_record_put(record, "python", python);
        sc_record_put(record, "command", SC_STR(""));
        sc_record_put(record, "state", (struct sc_str){(const char *)s->state.p, s->state.n});
        return;
    }
    sc_put_bytes(record, r->backing.state.p, r->backing.state.n);
    sc_schema_json(&schema, &r->schema);
    sc_record_move(record, "schema", &schema);
    sc_record_put(record, "checkpoint", s->context->directory);
    sc_record_put(record, "trigger", sc_str_c(triggers[s->context->trigger]));
}

static struct sc_error *call(struct hosted_stream *s, struct sc_run *x, enum sc_source_job job, struct sc_str start,
                             struct sc_str end, struct sc_str *ret) {
    const struct sc_relation *r = s->context->input->details;
    struct sc_buf record = {0};
    struct sc_str state;
    put_reader(&record, s);
    if (start.p)
        sc_record_put(&record, "start", start);
    if (end.p)
        sc_record_put(&record, "end", end);
    SC_TRY(sc_source_call(x, job, r->name, &record, ret));
    if (sc_is_java_record(r->backing.state))
        return NULL;
    SC_TRY(sc_source_field(*ret, "state", &state));
    s->state.n = 0;
    sc_put_bytes(&s->state, state.p, state.n);
    return s->state.failed ? sc_error_no_memory() : NULL;
}

static struct sc_error *offer(struct sc_stream_source *source, struct sc_run *x, struct sc_str start, sc_ms wait_ms,
                              struct sc_source_offer *ret) {
    struct sc_str reply, latest;
    (void)wait_ms;
    *ret = (struct sc_source_offer){.retry_ms = source->commit ? POLL_MS : 0};
    SC_TRY(call((struct hosted_stream *)source, x, SC_SOURCE_OFFER, start, (struct sc_str){0}, &reply));
    if (!reply.n) /* a connector offers nothing */
        return NULL;
    SC_TRY(sc_source_field(reply, "end", &ret->end));
    SC_TRY_ALLOC((ret->end = sc_arena_str(x->a, ret->end)).p);
    if (sc_record_find(&reply, "latest", &latest))
        SC_TRY_ALLOC((ret->latest = sc_arena_str(x->a, latest)).p);
    struct sc_option *metrics = NULL;
    for (struct sc_str key, value; sc_record_find(&reply, "metric", &key) && sc_record_find(&reply, "value", &value);)
        SC_TRY(sc_options_append(x->a, &metrics, &ret->n_metrics, key, value));
    ret->metrics = metrics;
    return NULL;
}

static struct sc_error *scan(struct sc_run *x, const struct sc_scan_request *request, struct sc_scan_reply *reply) {
    struct sc_str plan;
    SC_TRY(sc_source_field(request->relation->relation.rel->backing.state, "plan", &plan));
    return sc_source_scan_planned(x, request, plan, reply);
}

static struct sc_error *read_batch(struct sc_stream_source *source, struct sc_run *x, struct sc_str start,
                                   struct sc_str end, const struct sc_relation **ret) {
    static const struct sc_provider planned = {.scan = scan};
    struct hosted_stream *s = (struct hosted_stream *)source;
    struct sc_relation *r = SC_NEW(x->a, struct sc_relation);
    SC_TRY_ALLOC(*ret = r);
    *r = *(const struct sc_relation *)s->context->input->details;
    r->backing.provider = &planned;
    r->options = NULL;
    r->n_options = 0;
    struct sc_str plan;
    SC_TRY(call(s, x, SC_SOURCE_PLAN_BATCH, start, end, &plan));
    SC_TRY(sc_record_append(x->a, &r->backing.state, "plan", plan));
    return sc_source_identify(x->a, r);
}

static struct sc_error *commit(struct sc_stream_source *source, struct sc_run *x, struct sc_str end) {
    struct sc_str reply;
    if (!end.p)
        return NULL;
    return call((struct hosted_stream *)source, x, SC_SOURCE_COMMIT_OFFSET, (struct sc_str){0}, end, &reply);
}

static struct sc_error *stop(struct sc_run *x, void *source) {
    const struct sc_relation *r = ((struct hosted_stream *)source)->context->input->details;
    struct sc_buf record = {0};
    put_reader(&record, source);
    return sc_source_clean_up(x, SC_SOURCE_STOP, r->name, &record);
}

static void close_stream(struct sc_stream_source *source) {
    sc_buf_free(&((struct hosted_stream *)source)->state);
    free(source);
}

static struct sc_error *open_stream(struct sc_run *x, const struct sc_source_context *context,
                                    struct sc_stream_source **ret) {
    struct hosted_stream *s = calloc(1, sizeof *s);
    const bool is_python = !sc_is_java_record(((const struct sc_relation *)context->input->details)->backing.state);
    (void)x;
    SC_TRY_ALLOC(s);
    s->source =
        (struct sc_stream_source){.description = is_python ? "PythonMicroBatchStream" : "ConnectorMicroBatchStream",
                                  .offer = offer,
                                  .read = read_batch,
                                  .commit = is_python ? commit : NULL,
                                  .stop = is_python ? NULL : stop,
                                  .close = close_stream};
    s->context = context;
    *ret = &s->source;
    return NULL;
}

const struct sc_source_kind sc_source_hosted = {.describe = describe, .open = open_stream};
