/* Writing. A worker calls the writer for each partition, and returns a row with its serialized commit message.
 *
 * A failed job returns no rows, but abort() needs the messages of the other partitions to clean up after them. So an
 * exception in Python comes back in that row too, and a connector reports its messages as they come. */

#include "net/store/trial/trial.h"
#include "roles/common/column/json.h"
#include "roles/common/serde/forms.h"
#include "roles/common/storage/path.h"
#include "roles/driver/app/side_data.h"
#include "roles/driver/cache/materialize.h"
#include "roles/driver/compiler/optimizer/optimizer.h"
#include "roles/driver/session/recording.h"
#include "roles/driver/tables/diverted/diverted.h"
#include "target.h"

struct source_write {
    struct sc_table_write job; /* first */
    struct sc_str name;
    struct sc_str writer;           /* the fields with which its commit or abort begins */
    SC_VEC(struct sc_str) messages; /* empty for a partition that has failed */
    struct sc_str failure;          /* the record of the first such partition; .p NULL: there is none */
    struct sc_attr result;
    struct sc_update_collector commits; /* of a connector, while its job runs */
    struct sc_connector_target *target; /* NULL for Python and streams */
};

static struct sc_error *schema_of(struct sc_arena *a, const struct sc_logical *rows, struct sc_schema *ret) {
    SC_TRY_ALLOC(ret->fields = SC_NEW_N(a, struct sc_field, rows->n_out));
    for (ret->n = 0; ret->n < rows->n_out; ret->n++) {
        const struct sc_attr *attr = &rows->out[ret->n];
        struct sc_field *f = &ret->fields[ret->n];
        if (attr->declared)
            *f = *attr->declared;
        f->name = attr->name;
        f->type = attr->type;
        f->nullable = attr->nullable;
    }
    return NULL;
}

/* The definition, and how it is written. */
static struct sc_error *describe(struct sc_run *x, const struct sc_output *to, struct sc_str batch,
                                 struct sc_str *ret) {
    struct sc_buf record = {0};
    SC_TRY(sc_source_define(x, to->format, to->options, to->n_options, ret));
    sc_put_bytes(&record, ret->p, ret->n);
    sc_put_bytes(&record, batch.p, batch.n);
    sc_record_put_number(&record, "overwrite", to->replace != SC_REPLACE_NOTHING);
    sc_record_put_number(&record, "ignore", to->if_not_exists);
    sc_record_put_number(&record, "must be new", to->fails_if_replacing);
    sc_record_put_number(&record, "named", to->table && to->table->name.n);
    sc_record_put_number(&record, "insert", to->is_insert);
    return sc_buf_finish(&record, x->a, ret);
}

static struct sc_error *create_writer(struct sc_run *x, const struct source_write *w, enum sc_source_job job,
                                      const struct sc_logical *rows, struct sc_str *ret) {
    struct sc_buf record = {0}, json = {0};
    struct sc_schema schema;
    SC_TRY(schema_of(x->a, rows, &schema));
    sc_put_bytes(&record, w->writer.p, w->writer.n);
    sc_schema_json(&json, &schema);
    sc_record_move(&record, "schema", &json);
    return sc_source_call(x, job, w->name, &record, ret);
}

static struct sc_error *plan_job(struct sc_run *x, const struct sc_logical *rows, struct sc_str command,
                                 struct source_write *w) {
    struct sc_buf fields = {0};
    struct sc_logical *map;
    struct sc_opt ids;
    SC_TRY(sc_opt_init(&ids, x->a, &x->env, rows));
    sc_record_put(&fields, "command", command);
    sc_record_put_number(&fields, "also empty", sc_is_java_record(w->writer));
    SC_TRY(sc_source_map(x, SC_SOURCE_WRITE, w->writer, &fields, rows, &map));
    w->result = (struct sc_attr){.id = ids.next_id, .name = SC_STR("result"), .type = sc_type_of(SC_T_BINARY)};
    w->job.plan = map;
    map->python_map.name = w->name;
    map->n_out = 1;
    map->out = &w->result;
    return NULL;
}

static struct sc_error *begin_in_python(struct sc_run *x, struct source_write *w, enum sc_source_job job,
                                        const struct sc_logical *rows) {
    struct sc_str python, command;
    struct sc_buf record = {0};
    SC_TRY(sc_source_field(w->writer, "python", &python));
    SC_TRY(create_writer(x, w, job, rows, &command));
    sc_record_put(&record, "python", python);
    sc_record_put(&record, "command", command);
    SC_TRY(sc_buf_finish(&record, x->a, &w->writer));
    return plan_job(x, rows, command, w);
}

/* ---- connectors ---- */

/* The connector takes a DataFrame. Its rows are computed first, since the plan may need this session's Python. */
static struct sc_error *save(struct sc_run *x, const struct source_write *w, const struct sc_logical *rows) {
    struct sc_materialization computed;
    struct sc_connector_call call = {w->writer, &computed};
    struct sc_schema schema;
    SC_TRY(sc_record_append(x->a, &call.record, "type", sc_str_c(SC_F("%d", SC_SOURCE_SAVE))));
    SC_TRY(schema_of(x->a, rows, &schema));
    SC_TRY(sc_materialize_begin(x, rows, &schema, &computed));
    if (sc_materialize_failure(&computed))
        return sc_connector_target_explain(w->target, sc_materialize_end(&computed));
    struct sc_error *e = sc_connector_call(x, &call);
    sc_error_free(sc_materialize_end(&computed));
    sc_change_note_outcome(x, e ? SC_COMMIT_UNKNOWN : SC_COMMITTED);
    return e;
}

static struct sc_app *app_of(const struct sc_run *x) {
    struct sc_runner *runner = x->s->env.runner;
    return sc_app_of_runner(runner->engine ? runner->engine : runner);
}

static struct sc_error *plan_connector_job(struct sc_run *x, struct source_write *w, struct sc_str reply,
                                           const struct sc_logical *rows) {
    struct sc_str command;
    SC_TRY(sc_source_field(reply, "command", &command));
    SC_TRY(sc_connector_distribute(x, reply, &rows));
    return plan_job(x, rows, command, w);
}

struct sc_error *sc_connector_analyze_insert(struct sc_run *x, const struct sc_ast_insert *s, struct sc_output *to,
                                             const struct sc_logical **ret) {
    struct sc_connector_target *target;
    struct sc_schema declared;
    struct sc_str writer;
    if (to->table->n_columns && sc_trial_directory(x->reader.storage)) /* asking for the table might create it */
        return NULL;
    SC_TRY(sc_source_declared_schema(x->a, to->table, &declared));
    SC_TRY(describe(x, to, SC_STR(""), &writer));
    SC_TRY(sc_connector_target_load(x, to->format, writer, declared.n ? &declared : NULL, &target));
    to->analysis = target;
    return target->description.n ? sc_connector_target_analyze(target, s, ret, &to->replace) : NULL;
}

/* For save() and the rows of a new table, whose columns go by name. */
static struct sc_error *analyze_rows(struct sc_run *x, struct source_write *w, const struct sc_logical **rows) {
    const struct sc_ast_rel body = {SC_R_PLAN, .depth = 1, .plan = *rows};
    const struct sc_ast_query query = {.depth = 2, .body = &body};
    struct sc_schema schema;
    SC_TRY(schema_of(x->a, *rows, &schema));
    SC_TRY(sc_connector_target_load(x, w->name, w->writer, &schema, &w->target));
    if (!w->target->description.n)
        return NULL;
    return sc_connector_target_analyze(w->target, &(struct sc_ast_insert){.by_name = true, .query = &query}, rows,
                                       NULL);
}

static struct sc_error *begin_in_connector(struct sc_run *x, struct source_write *w, enum sc_source_job job,
                                           const struct sc_logical *rows) {
    struct sc_buf writer = {0};
    struct sc_str reply, id;
    uint32_t n_partitions;
    if (!w->target && job == SC_SOURCE_PLAN_WRITE)
        SC_TRY(analyze_rows(x, w, &rows));
    SC_TRY(sc_connector_count_partitions(x, rows, &n_partitions));
    sc_put_bytes(&writer, w->writer.p, w->writer.n);
    if (w->target)
        sc_put_bytes(&writer, w->target->fields.p, w->target->fields.n);
    sc_record_put_number(&writer, "stated partitions", n_partitions);
    SC_TRY(sc_buf_finish(&writer, x->a, &w->writer));
    SC_TRY(create_writer(x, w, job, rows, &reply));
    if (sc_record_number(reply, "takes DataFrame"))
        return save(x, w, rows);
    SC_TRY(sc_source_field(reply, "write", &id));
    SC_TRY_ALLOC((id = sc_arena_str(x->a, id)).p);
    SC_TRY(sc_record_append(x->a, &w->writer, "write", id));
    struct sc_error *e = plan_connector_job(x, w, reply, rows);
    if (e)
        return sc_source_abort(x, &w->job, e);
    sc_app_collect_commits(app_of(x), id.p, &w->commits);
    return NULL;
}

/* If the job has failed, they take the place of its rows, as far as there is memory. */
static void end_reports(struct sc_run *x, struct source_write *w, bool has_failed) {
    if (!w->commits.write_id)
        return;
    sc_app_collect_end(app_of(x), &w->commits);
    w->messages.n = has_failed ? 0 : w->messages.n;
    for (struct sc_reader r = sc_reader(w->commits.updates.p, w->commits.updates.n); has_failed && sc_get_left(&r);) {
        const uint32_t n = sc_get_u32(&r);
        struct sc_str message = {(const char *)sc_get_bytes(&r, n), n};
        if (!message.p || !(message = sc_arena_str(x->a, message)).p || !sc_vec_push(x->a, &w->messages, message))
            break;
    }
    sc_buf_free(&w->commits.updates);
    w->commits.write_id = NULL;
}

/* ---- the provider's methods ---- */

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
    return sc_source_begin_batch(x, rows, to, SC_STR(""), ret);
}

struct sc_error *sc_source_begin_batch(struct sc_run *x, const struct sc_logical *rows, const struct sc_output *to,
                                       struct sc_str batch, struct sc_table_write **ret) {
    struct source_write *w = SC_NEW(x->a, struct source_write);
    bool is_diverted = false;
    SC_TRY_ALLOC(w);
    *ret = &w->job;
    w->target = to->analysis;
    SC_TRY_ALLOC((w->name = sc_arena_str(x->a, to->format)).p);
    SC_TRY(divert(x, rows, to, &is_diverted));
    if (is_diverted)
        return NULL;
    SC_TRY(describe(x, to, batch, &w->writer));
    const enum sc_source_job job = batch.n ? SC_SOURCE_PLAN_STREAM_WRITE : SC_SOURCE_PLAN_WRITE;
    return (sc_is_java_record(w->writer) ? begin_in_connector : begin_in_python)(x, w, job, rows);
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

static struct sc_error *end_write(struct sc_run *x, const struct source_write *w, enum sc_source_job how) {
    struct sc_buf record = {0};
    struct sc_str reply;
    sc_put_bytes(&record, w->writer.p, w->writer.n);
    for (size_t i = 0; i < w->messages.n; i++)
        sc_record_put(&record, "message", w->messages.v[i]);
    return how == SC_SOURCE_ABORT ? sc_source_clean_up(x, how, w->name, &record)
                                  : sc_source_call(x, how, w->name, &record, &reply);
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
    struct source_write *w = (struct source_write *)write;
    if (!write->plan) /* it was diverted or saved */
        return NULL;
    end_reports(x, w, false);
    struct sc_error *e = w->failure.p ? write_failure(x->a, w) : end_write(x, w, SC_SOURCE_COMMIT);
    return e ? sc_source_abort(x, write, e) : NULL;
}

struct sc_error *sc_source_abort(struct sc_run *x, struct sc_table_write *write, struct sc_error *cause) {
    struct source_write *w = (struct source_write *)write;
    end_reports(x, w, true);
    cause = sc_connector_target_explain(w->target, cause);
    struct sc_error *e = end_write(x, w, SC_SOURCE_ABORT);
    if (e) {
        char text[2048];
        sc_error_message(e, text, sizeof text);
        sc_warn(x->s->env.warner, "%s", text);
        sc_error_free(e);
    }
    return cause;
}
