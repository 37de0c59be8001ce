/* Writing. A Python operator calls the writer for each partition, and returns a row with its pickled commit message.
 *
 * An exception in write() comes back in that row too. It could fail the job, but a failed job returns no rows, and
 * abort() needs the messages of the other partitions to clean up after them. */

#include "python.h"
#include "roles/common/column/json.h"
#include "roles/common/serde/forms.h"
#include "roles/common/storage/path.h"
#include "roles/driver/compiler/optimizer/optimizer.h"
#include "roles/driver/tables/diverted/diverted.h"

#define ABORT_TIMEOUT_S 30 /* of a cancelled statement, which cannot be cancelled again */

struct source_write {
    struct sc_table_write job; /* first */
    struct sc_str name;
    struct sc_str writer;           /* the fields with which each job about it begins */
    SC_VEC(struct sc_str) messages; /* empty for a partition that has failed */
    struct sc_str failure;          /* the record of the first such partition; .p NULL: there is none */
    struct sc_attr result;
};

static void put_schema(struct sc_arena *a, struct sc_buf *record, const struct sc_logical *rows) {
    struct sc_schema schema = {rows->n_out, SC_NEW_N(a, struct sc_field, rows->n_out)};
    struct sc_buf json = {.failed = !schema.fields};
    for (uint32_t i = 0; schema.fields && i < schema.n; i++) {
        const struct sc_attr *attr = &rows->out[i];
        if (attr->declared)
            schema.fields[i] = *attr->declared;
        schema.fields[i].name = attr->name;
        schema.fields[i].type = attr->type;
        schema.fields[i].nullable = attr->nullable;
    }
    if (schema.fields)
        sc_schema_json(&json, &schema);
    sc_record_move(record, "schema", &json);
}

static struct sc_error *create_writer(struct sc_run *x, const struct sc_logical *rows, const struct sc_output *to,
                                      int64_t batch_id, struct source_write *w) {
    struct sc_str definition, python, reply;
    struct sc_buf record = {0};
    SC_TRY(sc_source_define(x, to->format, to->options, to->n_options, &definition));
    SC_TRY(sc_source_field(definition, "python", &python));
    sc_put_bytes(&record, definition.p, definition.n);
    put_schema(x->a, &record, rows);
    sc_record_put_number(&record, "overwrite", to->replace == SC_REPLACE_ALL);
    sc_record_put_number(&record, "batch", batch_id);
    SC_TRY(
        sc_source_call(x, batch_id < 0 ? SC_SOURCE_PLAN_WRITE : SC_SOURCE_PLAN_STREAM_WRITE, w->name, &record, &reply));
    sc_record_put(&record, "python", python);
    sc_record_put(&record, "command", reply);
    return sc_record_end(&record, x->a, &w->writer);
}

static struct sc_error *plan_job(struct sc_run *x, const struct sc_logical *rows, struct source_write *w) {
    struct sc_buf fields = {0};
    struct sc_str record;
    struct sc_opt ids;
    SC_TRY(sc_opt_init(&ids, x->a, &x->env, rows));
    sc_put_bytes(&fields, w->writer.p, w->writer.n);
    sc_record_put_number(&fields, "type", SC_SOURCE_WRITE);
    SC_TRY(sc_record_end(&fields, x->a, &record));
    struct sc_logical *map = sc_source_map(x->a, w->name, record, rows);
    SC_TRY_ALLOC(w->job.plan = map);
    w->result = (struct sc_attr){.id = ids.next_id, .name = SC_STR("result"), .type = sc_type_of(SC_T_BINARY)};
    map->n_out = 1;
    map->out = &w->result;
    return NULL;
}

/* Under a trial no code of the writer runs. Only the options tell its targets apart. */
static struct sc_error *divert(struct sc_run *x, const struct sc_logical *rows, const struct sc_output *to, bool *ret) {
    const struct sc_option *path = sc_option_find(to->options, to->n_options, "path");
    struct sc_diverted files;
    uint64_t hash = 0;
    for (uint32_t i = 0; i < to->n_options; i++)
        hash += sc_mix64(sc_hash_bytes(to->options[i].key.p, to->options[i].key.n)) ^
                sc_hash_bytes(to->options[i].value.p, to->options[i].value.n);
    SC_TRY(sc_diverted_find(x, to->format, sc_str_c(SC_F("%" PRIx64, hash)),
                            path ? sc_path_base(sc_uri_without_query(path->value)) : SC_STR(""), &files));
    if (!(*ret = files.directory.n > 0))
        return NULL;
    if (files.state == SC_DIVERTED_NOTHING)
        sc_warn(x->s->env.warner,
                "The rows for the data source " SC_STR_FMT " go to %s. Reading it does not show them.",
                SC_STR_ARG(to->format), files.directory.p);
    return sc_diverted_write(x, &files, rows, to->replace == SC_REPLACE_ALL, NULL);
}

struct sc_error *sc_source_begin_write(struct sc_run *x, const struct sc_logical *rows, const struct sc_output *to,
                                       struct sc_table_write **ret) {
    return sc_source_begin_batch(x, rows, to, -1, ret);
}

struct sc_error *sc_source_begin_batch(struct sc_run *x, const struct sc_logical *rows, const struct sc_output *to,
                                       int64_t batch_id, struct sc_table_write **ret) {
    struct source_write *w = SC_NEW(x->a, struct source_write);
    bool is_diverted = false;
    SC_TRY_ALLOC(w);
    *ret = &w->job;
    SC_TRY_ALLOC((w->name = sc_arena_str(x->a, to->format)).p);
    SC_TRY(divert(x, rows, to, &is_diverted));
    if (is_diverted)
        return NULL;
    SC_TRY(create_writer(x, rows, to, batch_id, w));
    return plan_job(x, rows, w);
}

struct sc_error *sc_source_add_results(struct sc_run *x, struct sc_table_write *write, const struct sc_batch *results) {
    struct source_write *w = (struct source_write *)write;
    const struct sc_strv *values = sc_vec_values(results->cols);
    for (uint32_t i = 0; i < sc_batch_count(results); i++) {
        struct sc_str message, result = sc_strv_str(&values[sc_vec_index(results->cols, sc_batch_row(results, i))]);
        SC_TRY_ALLOC((result = sc_arena_str(x->a, result)).p);
        SC_TRY(sc_source_field(result, "message", &message));
        SC_TRY_ALLOC(sc_vec_push(x->a, &w->messages, message));
        if (!message.n && !w->failure.p)
            w->failure = result;
    }
    return NULL;
}

/* `timeout_s` 0: until the statement is cancelled. */
static struct sc_error *end_write(struct sc_run *x, const struct source_write *w, enum sc_source_job how,
                                  int timeout_s) {
    struct sc_buf record = {0};
    struct sc_str reply;
    sc_put_bytes(&record, w->writer.p, w->writer.n);
    sc_record_put_number(&record, "timeout", timeout_s);
    for (size_t i = 0; i < w->messages.n; i++)
        sc_record_put(&record, "message", w->messages.v[i]);
    return sc_source_call(x, how, w->name, &record, &reply);
}

static struct sc_error *write_failure(struct sc_arena *a, const struct source_write *w) {
    struct sc_str host, traceback;
    SC_TRY(sc_source_field(w->failure, "host", &host));
    SC_TRY(sc_source_field(w->failure, "traceback", &traceback));
    SC_TRY_ALLOC((traceback = sc_arena_str(a, traceback)).p);
    return SC_ERR(PYTHON_EXCEPTION, {"function", w->name.p}, {"host", SC_F(SC_STR_FMT, SC_STR_ARG(host))},
                  {"traceback", traceback.p});
}

struct sc_error *sc_source_commit(struct sc_run *x, struct sc_table_write *write) {
    const struct source_write *w = (struct source_write *)write;
    if (!write->plan) /* it was diverted */
        return NULL;
    struct sc_error *e = w->failure.p ? write_failure(x->a, w) : end_write(x, w, SC_SOURCE_COMMIT, 0);
    return e ? sc_source_abort(x, write, e) : NULL;
}

struct sc_error *sc_source_abort(struct sc_run *x, struct sc_table_write *write, struct sc_error *cause) {
    const struct sc_cancel *statement = x->r->cancel, never = {0};
    enum sc_cancel_why why = sc_cancel_reason(statement);
    if (why == SC_CANCEL_SHUTDOWN)
        return cause;
    x->r->cancel = why ? &never : statement;
    struct sc_error *e = end_write(x, (struct source_write *)write, SC_SOURCE_ABORT, why ? ABORT_TIMEOUT_S : 0);
    x->r->cancel = statement;
    if (e) {
        char text[2048];
        sc_error_message(e, text, sizeof text);
        sc_warn(x->s->env.warner, "%s", text);
        sc_error_free(e);
    }
    return cause;
}
