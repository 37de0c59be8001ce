/* What reading and writing share: calls of workers, and their records. */
#include "python.h"

#include "roles/common/formats/options/options.h"
#include "roles/driver/session/python_call.h"
#include "roles/driver/session/run.h"

struct sc_error *sc_source_define(struct sc_run *x, struct sc_str name, const struct sc_option *options, uint32_t n,
                                  struct sc_str *ret) {
    const struct sc_python_source *source = sc_python_source_find(x->s, name);
    struct sc_buf record = {0};
    if (!source)
        return SC_ERR(DATA_SOURCE_NOT_FOUND, {"provider", SC_F(SC_STR_FMT, SC_STR_ARG(name))});
    sc_record_put(&record, "python", source->python);
    sc_record_put(&record, "command", source->pickle);
    sc_record_put(&record, "name", source->name);
    for (uint32_t i = 0; i < n; i++) {
        sc_record_put(&record, "option", options[i].key);
        sc_record_put(&record, "value", options[i].value);
    }
    return sc_record_end(&record, x->a, ret);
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
    struct sc_str record;
    sc_record_put_number(fields, "type", job);
    SC_TRY(sc_record_end(fields, x->a, &record));
    return call_failure(job, name, sc_run_python_call(x, name, record, ret));
}

struct sc_error *sc_source_field(struct sc_str record, const char *key, struct sc_str *ret) {
    if (sc_record_find(&record, key, ret))
        return NULL;
    return SC_ERR(PROTOCOL, {"peer", "a Python worker"}, {"reason", SC_F("its reply has no field %s", key)});
}

struct sc_logical *sc_source_map(struct sc_arena *a, struct sc_str name, struct sc_str record,
                                 const struct sc_logical *input) {
    struct sc_logical *map = SC_NEW(a, struct sc_logical);
    const struct sc_logical **children = SC_NEW(a, const struct sc_logical *);
    if (!map || !children)
        return NULL;
    children[0] = input;
    *map = (struct sc_logical){.op = SC_L_PYTHON_MAP, .n_children = 1, .children = children};
    map->python_map.name = name;
    map->python_map.record = record;
    return map;
}

static bool is_registered(const struct sc_session *s, struct sc_str format) {
    return sc_python_source_find(s, format) != NULL;
}

const struct sc_provider sc_provider_python = {
    .has_format = is_registered,
    .capabilities = SC_PROVIDER_PATHS_OPTION | SC_PROVIDER_REFUSES_LAYOUT,
    .open = sc_source_open,
    .scan = sc_source_scan,
    .begin_write = sc_source_begin_write,
    .add_results = sc_source_add_results,
    .commit = sc_source_commit,
    .abort = sc_source_abort,
    .source = &sc_source_python,
    .open_sink = sc_sink_open_python,
};
