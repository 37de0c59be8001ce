/* What a client receives of a query: its progress, and its rows as Arrow batches. */
#include "metrics/web/ui/page.h"
#include "roles/common/arrow/ipc.h"
#include "roles/common/column/json.h"
#include "roles/common/conf/flag.h"
#include "roles/common/expr/eval/program.h"
#include "roles/driver/scheduler/progress.h"
#include "roles/driver/session/sharing.h"
#include "service.h"

/* Clients answer each response with a call of their own, so batches are large: but below gRPC's customary 4 MiB. */
#define BATCH_BYTES ((size_t)2 << 20)
#define CHUNK_BYTES_MIN ((size_t)1024)
#define CHUNK_BYTES_MAX ((size_t)115 << 20) /* 90 % of what clients accept */
#define ROWS_KEY "spark.sql.execution.arrow.maxRecordsPerBatch"
#define ITERATED "sparkc:iterated" /* marks a relation whose client holds one batch at a time */

struct sender {
    struct sc_early_rows early;
    struct sc_request *request;
    struct sc_ipc_writer *writer;
    Connect__DataType *schema; /* NULL once it is sent */
    uint64_t rows_sent;
    uint64_t bytes_sent, bytes_max; /* 0: no limit */
    uint64_t batch_rows_max;
    size_t chunk_bytes; /* SIZE_MAX: the client cannot join chunks */
    uint32_t *selection;
};

static struct sc_error *ipc_options(struct sc_request *r, struct sc_ipc_options *ret) {
    const struct sc_conf *conf = sc_session_conf(r->session->sql);
    bool large = sc_conf_flag(conf, "spark.sql.execution.arrow.useLargeVarTypes", false);
    *ret = (struct sc_ipc_options){.time_zone = sc_arena_strdup(&r->mem, sc_conf_str(conf, SC_K_TIME_ZONE)),
                                   .large_types = large};
    SC_TRY_ALLOC(ret->time_zone);
    return NULL;
}

/* A report that cannot be sent is dropped: the query learns of a broken stream by its cancellation token. */
void sc_results_progress(void *request, const struct sc_job_progress *progress) {
    Connect__ExecutePlanResponse response = CONNECT__EXECUTE_PLAN_RESPONSE__INIT;
    Connect__ExecutePlanResponse__ExecutionProgress m = CONNECT__EXECUTE_PLAN_RESPONSE__EXECUTION_PROGRESS__INIT;
    Connect__ExecutePlanResponse__ExecutionProgress__StageInfo stages[SC_PROGRESS_STAGES_MAX],
        *list[SC_PROGRESS_STAGES_MAX];
    for (uint32_t i = 0; i < progress->n_stages; i++) {
        list[i] = &stages[i];
        connect__execute_plan_response__execution_progress__stage_info__init(list[i]);
        list[i]->has_stage_id = list[i]->has_num_tasks = list[i]->has_num_completed_tasks = list[i]->has_done = true;
        list[i]->stage_id = progress->stages[i].id;
        list[i]->num_tasks = progress->stages[i].n_tasks;
        list[i]->num_completed_tasks = progress->stages[i].n_done;
        list[i]->done = progress->stages[i].done;
        list[i]->has_input_bytes_read = true;
        list[i]->input_bytes_read = (int64_t)progress->stages[i].input_bytes;
    }
    m.stages = list;
    m.n_stages = progress->n_stages;
    m.has_num_inflight_tasks = true;
    m.num_inflight_tasks = progress->n_running;
    m.has_sparkc_share_done = true;
    m.sparkc_share_done = progress->estimate.share;
    m.has_sparkc_time_left_ms = progress->estimate.left_ms >= 0;
    m.sparkc_time_left_ms = progress->estimate.left_ms;
    response.response_type_case = CONNECT__EXECUTE_PLAN_RESPONSE__RESPONSE_TYPE_EXECUTION_PROGRESS;
    response.execution_progress = &m;
    sc_error_free(sc_operation_send(request, &response, NULL, NULL));
}

/* ---- a query's rows ---- */

static size_t chunk_bytes(const Connect__ExecutePlanRequest *m) {
    for (size_t i = 0; i < m->n_request_options; i++) {
        const Connect__ExecutePlanRequest__RequestOption *o = m->request_options[i];
        if (o->request_option_case !=
                CONNECT__EXECUTE_PLAN_REQUEST__REQUEST_OPTION__REQUEST_OPTION_RESULT_CHUNKING_OPTIONS ||
            !o->result_chunking_options->allow_arrow_batch_chunking)
            continue;
        int64_t preferred = o->result_chunking_options->preferred_arrow_chunk_size;
        return preferred > 0 ? SC_MIN(SC_MAX((size_t)preferred, CHUNK_BYTES_MIN), CHUNK_BYTES_MAX) : CHUNK_BYTES_MAX;
    }
    return SIZE_MAX;
}

/* The schema travels with the first batch, which saves the client a call. */
static struct sc_error *send_one(struct sender *s, const Connect__ExecutePlanResponse__ArrowBatch *batch,
                                 struct sc_buf *data) {
    Connect__ExecutePlanResponse response = CONNECT__EXECUTE_PLAN_RESPONSE__INIT;
    response.schema = s->schema;
    s->schema = NULL;
    return sc_operation_send(s->request, &response, batch, data);
}

static struct sc_error *send_chunks(struct sender *s, Connect__ExecutePlanResponse__ArrowBatch *batch,
                                    struct sc_buf *data) {
    if (s->chunk_bytes == SIZE_MAX)
        return send_one(s, batch, data);
    batch->has_chunk_index = batch->has_num_chunks_in_batch = true;
    batch->num_chunks_in_batch = (int64_t)((data->n + s->chunk_bytes - 1) / s->chunk_bytes);
    if (batch->num_chunks_in_batch == 1)
        return send_one(s, batch, data);
    struct sc_error *e = NULL;
    for (size_t at = 0; !e && at < data->n; at += s->chunk_bytes, batch->chunk_index++) {
        struct sc_buf chunk = {0};
        sc_put_bytes(&chunk, data->p + at, SC_MIN(s->chunk_bytes, data->n - at));
        e = chunk.failed ? sc_error_no_memory() : send_one(s, batch, &chunk);
        sc_buf_free(&chunk);
    }
    return e;
}

static struct sc_error *count_bytes(struct sender *s, size_t bytes) {
    s->bytes_sent += bytes;
    if (!s->bytes_max || s->bytes_sent <= s->bytes_max)
        return NULL;
    return SC_ERR(JOB_ABORTED,
                  {"reason", SC_F("Total size of serialized results (%s so far) is bigger than "
                                  "spark.driver.maxResultSize (%s). Return fewer rows, write them to files, or "
                                  "increase that setting; 0 means no limit",
                                  SC_BYTES_TEXT(s->bytes_sent), SC_BYTES_TEXT(s->bytes_max))});
}

static struct sc_error *flush(struct sender *s) {
    Connect__ExecutePlanResponse__ArrowBatch batch = CONNECT__EXECUTE_PLAN_RESPONSE__ARROW_BATCH__INIT;
    struct sc_buf data = {0};
    batch.has_row_count = batch.has_start_offset = true;
    batch.row_count = (int64_t)sc_ipc_writer_rows(s->writer);
    batch.start_offset = (int64_t)s->rows_sent;
    s->rows_sent += (uint64_t)batch.row_count;
    struct sc_error *e = sc_ipc_writer_flush(s->writer, &data);
    if (!e)
        e = count_bytes(s, data.n);
    if (!e)
        e = send_chunks(s, &batch, &data);
    sc_buf_free(&data);
    return e;
}

/* Adds the rows in slices where they are too many or too long for one message. */
static struct sc_error *add_rows(struct sender *s, const struct sc_batch *b) {
    struct sc_batch rest = *b;
    while (sc_batch_count(&rest)) {
        uint32_t left = sc_batch_count(&rest);
        uint64_t room = s->batch_rows_max - sc_ipc_writer_rows(s->writer);
        uint32_t n = (uint32_t)SC_MIN((uint64_t)sc_batch_fit(&rest, BATCH_BYTES / 2), room);
        if (n < left && !rest.sel) {
            if (!s->selection)
                SC_TRY_ALLOC(s->selection = SC_NEW_N(&s->request->mem, uint32_t, SC_BATCH_ROWS_MAX));
            for (uint32_t i = 0; i < left; i++)
                s->selection[i] = i;
            rest.sel = s->selection;
        }
        rest.n_sel = n;
        SC_TRY(sc_ipc_writer_add(s->writer, &rest));
        if (sc_ipc_writer_bytes(s->writer) >= BATCH_BYTES || sc_ipc_writer_rows(s->writer) >= s->batch_rows_max)
            SC_TRY(flush(s));
        if (n == left)
            break;
        rest.sel += n;
        rest.n_sel = left - n;
    }
    return NULL;
}

static struct sc_error *send_early(struct sc_early_rows *early, const struct sc_batch *b) {
    struct sender *s = SC_CONTAINER_OF(early, struct sender, early);
    if (b)
        return add_rows(s, b);
    return sc_ipc_writer_rows(s->writer) ? flush(s) : NULL;
}

static struct sc_error *send_rest(struct sender *s) {
    return s->schema || sc_ipc_writer_rows(s->writer) ? flush(s) : NULL;
}

static struct sc_error *send_rows(struct sender *s, struct sc_result *rows) {
    for (;;) {
        const struct sc_batch *b;
        SC_TRY(sc_result_next(rows, &b));
        if (!b)
            break;
        SC_TRY(add_rows(s, b));
    }
    return send_rest(s);
}

static struct sc_error *begin_sending(struct sc_request *r, const Connect__ExecutePlanRequest *m,
                                      const struct sc_schema *schema, struct sender *s) {
    const char *rows_setting = sc_session_explicit_setting(r->session->sql, SC_STR(ROWS_KEY), false);
    long long rows_max = rows_setting ? strtoll(rows_setting, NULL, 10) : 0;
    *s = (struct sender){.early = {.put = send_early},
                         .request = r,
                         .batch_rows_max = rows_max > 0 ? (uint64_t)rows_max : INT32_MAX,
                         .chunk_bytes = chunk_bytes(m)};
    struct sc_ipc_options options;
    SC_TRY(ipc_options(r, &options));
    SC_TRY(sc_plan_schema_message(&r->mem, schema, &s->schema));
    return sc_ipc_writer_new(schema, &options, &s->writer);
}

struct sc_error *sc_results_send(struct sc_request *r, const Connect__ExecutePlanRequest *m,
                                 const Connect__Relation *root, const struct sc_dataframe *df) {
    struct sender s;
    struct sc_result *rows = NULL;
    SC_TRY(begin_sending(r, m, &df->schema, &s));
    if (!root->common || !sc_str_eqc(sc_str_c(root->common->source_info), ITERATED))
        s.bytes_max = (uint64_t)sc_conf_int(sc_session_conf(r->session->sql), SC_K_DRIVER_MAX_RESULT);
    struct sc_error *e = sc_session_stream(r->session->sql, df, &s.early, r->cancel, &rows);
    sc_request_unlock(r);
    if (!e) {
        r->phase = SC_PHASE_EXECUTION;
        e = send_rows(&s, rows);
    }
    sc_result_free(rows);
    sc_ipc_writer_free(s.writer);
    return e;
}

/* ---- a command's rows ---- */

static struct sc_error *send_values(struct sender *s, const struct sc_plan_rows *rows) {
    struct sc_arena *a = &s->request->mem;
    const struct sc_batch b = {.rows = 1, .n_cols = rows->schema.n, .cols = SC_NEW_N(a, struct sc_vec, rows->schema.n)};
    SC_TRY_ALLOC(b.cols);
    for (uint64_t i = 0; i < rows->n; i++) {
        for (uint32_t k = 0; k < b.n_cols; k++) {
            const struct sc_value *value = &rows->v[i][k];
            SC_TRY(sc_literal_vec(a, rows->schema.fields[k].type, &value, 1, &b.cols[k]));
        }
        SC_TRY(add_rows(s, &b));
    }
    return send_rest(s);
}

struct sc_error *sc_results_send_report(struct sc_request *r, const Connect__ExecutePlanRequest *m,
                                        const struct sc_plan_rows *rows) {
    struct sender s;
    SC_TRY(begin_sending(r, m, &rows->schema, &s));
    sc_request_unlock(r);
    struct sc_error *e = send_values(&s, rows);
    sc_ipc_writer_free(s.writer);
    return e;
}

static struct sc_error *write_all(struct sc_ipc_writer *w, struct sc_result *rows, struct sc_buf *out) {
    for (;;) {
        const struct sc_batch *b;
        SC_TRY(sc_result_next(rows, &b));
        if (!b)
            return sc_ipc_writer_flush(w, out);
        SC_TRY(sc_ipc_writer_add(w, b));
        if (sc_ipc_writer_bytes(w) > CHUNK_BYTES_MAX)
            return SC_ERR(CONNECT_LIMIT, {"limit", SC_F("%zu MiB for the rows of a command", CHUNK_BYTES_MAX >> 20)},
                          {"remedy", "run the query on its own, outside of a script or EXECUTE IMMEDIATE"});
    }
}

struct sc_error *sc_results_relation(struct sc_request *r, struct sc_result *rows, Connect__Relation **ret) {
    Connect__LocalRelation *local = sc_wire_new(&r->mem, &connect__local_relation__descriptor);
    struct sc_buf data = {0}, schema = {0};
    struct sc_ipc_options options;
    struct sc_ipc_writer *writer;
    SC_TRY_ALLOC(local);
    SC_TRY_ALLOC(*ret = sc_wire_new(&r->mem, &connect__relation__descriptor));
    (*ret)->rel_type_case = CONNECT__RELATION__REL_TYPE_LOCAL_RELATION;
    (*ret)->local_relation = local;
    SC_TRY(ipc_options(r, &options));
    SC_TRY(sc_ipc_writer_new(sc_result_schema(rows), &options, &writer));
    struct sc_error *e = write_all(writer, rows, &data);
    sc_schema_json(&schema, sc_result_schema(rows));
    local->schema = schema.failed ? NULL : sc_wire_text(&r->mem, sc_wire_bytes(&schema));
    local->has_data = true;
    local->data = (ProtobufCBinaryData){data.n, (uint8_t *)sc_arena_strndup(&r->mem, (const char *)data.p, data.n)};
    sc_ipc_writer_free(writer);
    sc_buf_free(&data);
    sc_buf_free(&schema);
    return e || (local->schema && local->data.data) ? e : sc_error_no_memory();
}
