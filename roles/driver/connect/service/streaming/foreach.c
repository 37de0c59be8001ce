/* The sink of foreach: each batch is the input of a function that returns nothing (sparkc_worker/foreach.py, or
 * Partitions.java). A task or a batch that runs again passes its rows again. */
#include "roles/common/column/json.h"
#include "roles/common/plan/record.h"
#include "roles/driver/compiler/logical.h"
#include "roles/driver/compiler/python.h"
#include "roles/driver/session/languages/java.h"
#include "roles/driver/tables/sink.h"
#include "streaming.h"

#define FOREACH_JOB 1200 /* in the place of PySpark's eval type */

struct foreach_sink {
    struct sc_stream_sink sink;
    struct sc_buf record; /* of the function, without the batch */
};

static struct sc_error *add_batch(struct sc_stream_sink *s, struct sc_run *x, int64_t batch_id,
                                  const struct sc_logical *plan, int64_t *ret_rows) {
    struct sc_logical *map = SC_NEW(x->a, struct sc_logical);
    const struct sc_logical **children = SC_NEW(x->a, const struct sc_logical *);
    int64_t n_results = 0;
    if (!map || !children)
        return sc_error_no_memory();
    children[0] = plan;
    *map = (struct sc_logical){.op = SC_L_PYTHON_MAP, .n_children = 1, .children = children};
    map->python_map.name = SC_STR("foreach");
    map->python_map.record = sc_wire_bytes(&((struct foreach_sink *)s)->record);
    SC_TRY(sc_record_append(x->a, &map->python_map.record, "batch", sc_str_c(SC_F("%" PRId64, batch_id))));
    *ret_rows = -1;
    return sc_sink_discard(x, map, &n_results);
}

static void close_sink(struct sc_stream_sink *s) {
    sc_buf_free(&((struct foreach_sink *)s)->record);
    free(s);
}

/* Takes the record over. */
static struct sc_error *new_sink(struct sc_stream_context *c, struct sc_buf *record, struct sc_stream_sink **ret) {
    struct foreach_sink *s = calloc(1, sizeof *s);
    struct sc_buf schema = {0};
    if (!s) {
        sc_buf_free(record);
        return sc_error_no_memory();
    }
    s->record = *record;
    s->sink = (struct sc_stream_sink){
        .description = "ForeachSink", .has_temporary_checkpoint = true, .add_batch = add_batch, .close = close_sink};
    sc_schema_json(&schema, &c->spec.df->schema);
    sc_record_move(&s->record, "input", &schema);
    if (s->record.failed) {
        close_sink(&s->sink);
        return sc_error_no_memory();
    }
    *ret = &s->sink;
    return NULL;
}

struct sc_error *sc_foreach_sink(struct sc_stream_context *c, const Connect__PythonUDF *m,
                                 struct sc_stream_sink **ret) {
    struct sc_buf record = {0};
    sc_record_put_number(&record, "type", FOREACH_JOB);
    sc_record_put(&record, "python", sc_str_c(m->python_ver));
    sc_record_put(&record, "command", (struct sc_str){(const char *)m->command.data, m->command.len});
    return new_sink(c, &record, ret);
}

struct sc_error *sc_java_foreach_sink(struct sc_request *r, struct sc_stream_context *c,
                                      const Connect__ScalarScalaUDF *m, struct sc_stream_sink **ret) {
    struct sc_buf record = {0};
    sc_record_put(&record, SC_JAVA_WORK, SC_STR("foreach"));
    sc_record_put(&record, "payload", (struct sc_str){(const char *)m->payload.data, m->payload.len});
    struct sc_error *e = sc_session_put_jars(r->session->sql, r->cancel, &record);
    if (e)
        sc_buf_free(&record);
    return e ? e : new_sink(c, &record, ret);
}
