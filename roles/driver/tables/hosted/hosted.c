/* What reading and writing share: calls of workers, and their records. */
#include "hosted.h"

#include "roles/common/formats/options/options.h"
#include "roles/driver/compiler/logical.h"
#include "roles/driver/session/languages/python_call.h"
#include "roles/driver/session/run.h"

#define CLEAN_UP_TIMEOUT_S 30 /* of a cancelled statement, which cannot be cancelled again */

struct sc_error *sc_source_define(struct sc_run *x, struct sc_str name, const struct sc_option *options, uint32_t n,
                                  struct sc_str *ret) {
    const struct sc_python_source *source = sc_python_source_find(x->s, name);
    struct sc_buf record = {0};
    if (source) {
        sc_record_put(&record, "python", source->python);
        sc_record_put(&record, "command", source->pickle);
    } else {
        sc_record_put(&record, SC_JAVA_WORK, SC_STR("connector"));
    }
    sc_record_put(&record, "name", source ? source->name : name);
    for (uint32_t i = 0; i < n; i++) {
        sc_record_put(&record, "option", options[i].key);
        sc_record_put(&record, "value", options[i].value);
    }
    return sc_buf_finish(&record, x->a, ret);
}

struct sc_error *sc_source_options(struct sc_arena *a, const struct sc_option *options, uint32_t n, struct sc_str path,
                                   struct sc_option **ret, uint32_t *ret_n) {
    *ret = (struct sc_option *)(uintptr_t)options; /* appending makes a copy */
    *ret_n = n;
    return path.n ? sc_options_append(a, ret, ret_n, SC_STR("path"), path) : NULL;
}

static const char *action_of(enum sc_source_job job) {
    switch (job) {
    case SC_SOURCE_CREATE:
        return "create";
    case SC_SOURCE_PLAN_READ:
    case SC_SOURCE_PLAN_BATCH:
        return "plan a read of";
    case SC_SOURCE_OFFER:
        return "get the latest offset of";
    case SC_SOURCE_COMMIT_OFFSET:
        return "commit an offset of";
    case SC_SOURCE_PLAN_WRITE:
    case SC_SOURCE_PLAN_STREAM_WRITE:
        return "plan a write to";
    default:
        return job == SC_SOURCE_COMMIT ? "commit a write to" : "abort a write to";
    }
}

static struct sc_error *call_failure(enum sc_source_job job, struct sc_str name, struct sc_error *e) {
    if (!e || e->cls != SC_E_PYTHON_EXCEPTION)
        return e;
    struct sc_error *failure =
        SC_ERR(PYTHON_DATA_SOURCE, {"action", action_of(job)}, {"type", SC_F(SC_STR_FMT, SC_STR_ARG(name))},
               {"msg", sc_error_param(e, SC_STR("traceback"))});
    sc_error_free(e);
    return failure;
}

struct sc_error *sc_source_call(struct sc_run *x, enum sc_source_job job, struct sc_str name, struct sc_buf *fields,
                                struct sc_str *ret) {
    struct sc_connector_call call = {0};
    sc_record_put_number(fields, "type", job);
    SC_TRY(sc_buf_finish(fields, x->a, &call.record));
    if (!sc_is_java_record(call.record))
        return call_failure(job, name, sc_run_python_call(x, name, call.record, ret));
    SC_TRY(sc_connector_call(x, &call));
    *ret = call.reply;
    return NULL;
}

struct sc_error *sc_source_clean_up(struct sc_run *x, enum sc_source_job job, struct sc_str name,
                                    struct sc_buf *fields) {
    const struct sc_cancel *statement = x->r->cancel, never = {0};
    const enum sc_cancel_why why = sc_cancel_reason(statement);
    struct sc_str reply;
    if (why == SC_CANCEL_SHUTDOWN) {
        sc_buf_free(fields);
        return NULL;
    }
    sc_record_put_number(fields, "timeout", why ? CLEAN_UP_TIMEOUT_S : 0);
    x->r->cancel = why ? &never : statement;
    struct sc_error *e = sc_source_call(x, job, name, fields, &reply);
    x->r->cancel = statement;
    return e;
}

struct sc_error *sc_source_field(struct sc_str record, const char *key, struct sc_str *ret) {
    if (sc_record_find(&record, key, ret))
        return NULL;
    return SC_ERR(PROTOCOL, {"peer", "the worker of a data source"},
                  {"reason", SC_F("its reply has no field %s", key)});
}

static struct sc_error *put_runtime(struct sc_run *x, enum sc_source_job job, struct sc_str definition,
                                    struct sc_buf *to) {
    struct sc_str python;
    sc_record_put_number(to, "type", job);
    if (sc_is_java_record(definition))
        return sc_connector_put_runtime(x, definition, job == SC_SOURCE_WRITE, to);
    SC_TRY(sc_source_field(definition, "python", &python));
    sc_record_put(to, "python", python);
    return NULL;
}

struct sc_error *sc_source_map(struct sc_run *x, enum sc_source_job job, struct sc_str definition,
                               struct sc_buf *fields, const struct sc_logical *input, struct sc_logical **ret) {
    struct sc_str record;
    struct sc_error *e = put_runtime(x, job, definition, fields);
    if (e) {
        sc_buf_free(fields);
        return e;
    }
    SC_TRY(sc_buf_finish(fields, x->a, &record));
    struct sc_logical *map = *ret = SC_NEW(x->a, struct sc_logical);
    const struct sc_logical **children = SC_NEW(x->a, const struct sc_logical *);
    SC_TRY_ALLOC(map);
    SC_TRY_ALLOC(children);
    children[0] = input;
    *map = (struct sc_logical){.op = SC_L_PYTHON_MAP, .n_children = 1, .children = children};
    map->python_map.record = record;
    return NULL;
}

static bool is_registered(const struct sc_session *s, struct sc_str format) {
    return sc_python_source_find(s, format) != NULL;
}

/* Only a JVM can tell whether a JAR has the name. */
static bool may_be_in_jar(const struct sc_session *s, struct sc_str format) {
    if (sc_str_eqc(format, SC_PLUGIN_FORMAT))
        return true;
    return format.n && s->env.connectors && !sc_format_find(format) &&
           !sc_format_is_provided(s, format, &sc_provider_connector) && sc_connector_has_jars(s, false);
}

#define METHODS                                                                                 \
    .open = sc_source_open, .scan = sc_source_scan, .begin_write = sc_source_begin_write,       \
    .add_results = sc_source_add_results, .commit = sc_source_commit, .abort = sc_source_abort, \
    .source = &sc_source_hosted, .open_sink = sc_sink_open_hosted

const struct sc_provider sc_provider_python = {
    .has_format = is_registered, .capabilities = SC_PROVIDER_PATHS_OPTION | SC_PROVIDER_REFUSES_LAYOUT, METHODS};

const struct sc_provider sc_provider_connector = {.has_format = may_be_in_jar,
                                                  .capabilities = SC_PROVIDER_PATHS_OPTION | SC_PROVIDER_JUDGES_SAVES,
                                                  METHODS,
                                                  .analyze_insert = sc_connector_analyze_insert,
                                                  .table_source = &sc_source_hosted,
                                                  .open_table_sink = sc_sink_open_hosted};
