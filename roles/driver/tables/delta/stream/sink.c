/* Each batch is an idempotent write, whose application is the query and whose version is the batch. */
#include "roles/common/conf/storage.h"
#include "roles/common/formats/options/options.h"
#include "roles/common/plan/table_formats.h"
#include "roles/common/serde/forms.h"
#include "roles/driver/session/dispatcher.h"
#include "roles/driver/session/loans.h"
#include "roles/driver/tables/delta/write/transaction.h"
#include "roles/driver/tables/files/stream/overlap.h"
#include "roles/driver/tables/options.h"
#include "roles/driver/tables/sink.h"
#include "stream.h"

struct delta_sink {
    struct sc_stream_sink sink; /* first */
    struct sc_arena mem;
    const struct sc_stream_spec *spec;
    struct sc_table *table; /* with a reference; only its absolute location and its options */
    bool has_existed;       /* a table that is dropped must not come back with only the later batches */
};

/* ---- options ---- */

static bool is_for_batch_writes(struct sc_str key) {
    static const char *const keys[] = {"txnAppId", "txnVersion", "replaceWhere", "partitionOverwriteMode",
                                       "dataChange"};
    for (size_t i = 0; i < SC_COUNTOF(keys); i++)
        if (sc_str_ieqc(key, keys[i]))
            return true;
    return false;
}

static struct sc_error *list_options(struct sc_arena *a, const struct delta_sink *s, int64_t batch_id,
                                     struct sc_ast_create *to) {
    struct sc_option *all = NULL;
    for (uint32_t i = 0; i < s->spec->n_options; i++) {
        const struct sc_option o = s->spec->options[i];
        if (!is_for_batch_writes(o.key) && !sc_str_ieqc(o.key, SC_CHECKPOINT_OPTION) &&
            !sc_str_ieqc(o.key, "queryName"))
            SC_TRY(sc_options_append(a, &all, &to->n_options, o.key, o.value));
    }
    SC_TRY(sc_options_append(a, &all, &to->n_options, SC_STR("partitionOverwriteMode"), SC_STR("static")));
    SC_TRY(sc_options_append(a, &all, &to->n_options, SC_STR("txnAppId"), sc_str_c(s->sink.query_id)));
    SC_TRY(sc_options_append(a, &all, &to->n_options, SC_STR("txnVersion"), sc_str_c(SC_F("%" PRId64, batch_id))));
    to->options = all;
    return NULL;
}

/* ---- batches ---- */

static struct sc_error *write_rows(const struct delta_sink *s, struct sc_delta_transaction *t, int64_t *ret_rows) {
    SC_TRY(sc_delta_check_store(t));
    SC_TRY(sc_delta_insert(t));
    if (!t->operation) {
        sc_warn(t->x->reader.warner, "Batch %" PRId64 " of the query %s is already in %s, and is not written again.",
                t->app_version, s->sink.query_id, t->table.path.p);
        *ret_rows = SC_SINK_SKIPPED;
        return NULL;
    }
    *ret_rows = sc_json_get_integer(&t->metrics, "numOutputRows", -1);
    t->operation = "STREAMING UPDATE";
    t->parameters = (struct sc_json_tree){JK_OBJECT};
    SC_TRY(sc_delta_set_text(t->a, &t->parameters, "outputMode",
                             sc_str_c(t->change->insert->overwrite ? "Complete" : "Append")));
    SC_TRY(sc_delta_set_text(t->a, &t->parameters, "queryId", t->app_id));
    SC_TRY(sc_delta_set_text(t->a, &t->parameters, "epochId", sc_str_c(SC_F("%" PRId64, t->app_version))));
    sc_json_remove(&t->metrics, SC_STR("numFiles"));
    SC_TRY(sc_delta_add_metric(t, "numRemovedFiles", t->removed.n));
    return sc_delta_add_metric(t, "numAddedFiles", t->added.n);
}

static struct sc_error *add_batch(struct sc_stream_sink *sink, struct sc_run *x, int64_t batch_id,
                                  const struct sc_logical *plan, int64_t *ret_rows) {
    struct delta_sink *s = (struct delta_sink *)sink;
    const struct sc_ast_query query = {.depth = 2, .body = &(struct sc_ast_rel){SC_R_PLAN, .plan = plan}};
    struct sc_delta_transaction t;
    struct sc_ast_create c;
    SC_TRY(sc_run_renew(x, SC_ACCESS_WRITE, &s->table));
    SC_TRY(sc_sink_definition(x, s->spec, &c));
    SC_TRY(list_options(x->a, s, batch_id, &c));
    const struct sc_ast_insert rows = {.overwrite = s->spec->mode == SC_OUTPUT_COMPLETE,
                                       .by_name = true,
                                       .n_options = c.n_options,
                                       .options = c.options,
                                       .query = &query};
    struct sc_table_change change = {s->has_existed ? SC_CHANGE_INSERT : SC_CHANGE_SAVE, s->table, &c, &rows,
                                     .is_of_dataframe = true};
    SC_TRY(sc_delta_begin(x, &change, &t));
    /* Unlike DataFrameWriter.save, a stream casts its values to the types of an existing table. */
    const bool defines = !t.snapshot || (rows.overwrite && sc_option_is_on(c.options, c.n_options, "overwriteSchema"));
    change.kind = defines ? SC_CHANGE_SAVE : SC_CHANGE_INSERT;
    SC_TRY(sc_delta_end(&t, write_rows(s, &t, ret_rows)));
    s->has_existed = true;
    return NULL;
}

/* ---- lifetime ---- */

static struct sc_error *check_writer(struct sc_run *x, const struct sc_stream_spec *spec, struct sc_str target) {
    const struct sc_param path = {"path", SC_DELTA_TEXT(target)};
    const struct sc_schema *schema = &spec->df->schema;
    if (spec->mode == SC_OUTPUT_UPDATE)
        return SC_ERR(DELTA_OUTPUT_MODE, path, {"name", "Update"});
    if (spec->format.n && !sc_str_ieqc(spec->format, sc_provider_delta.name))
        return SC_ERR(INVALID_ARGUMENT, {"what", SC_F("Cannot write the stream to " SC_STR_FMT, SC_STR_ARG(target))},
                      {"reason", SC_F("its format is delta, not " SC_STR_FMT, SC_STR_ARG(spec->format))});
    for (uint32_t i = 0; i < schema->n; i++)
        if (sc_type_has(schema->fields[i].type, SC_T_VOID))
            return SC_ERR(DELTA_SINK_VOID, path, {"name", SC_DELTA_TEXT(schema->fields[i].name)});
    for (uint32_t i = 0; i < spec->n_options; i++)
        if (is_for_batch_writes(spec->options[i].key))
            sc_warn(x->reader.warner, "The option " SC_STR_FMT " has no effect on the stream to " SC_STR_FMT ".",
                    SC_STR_ARG(spec->options[i].key), SC_STR_ARG(target));
    return NULL;
}

static struct sc_error *find_or_create(struct sc_run *x, const struct sc_stream_spec *spec,
                                       const struct sc_ast_create *c, const struct sc_table **ret) {
    struct sc_ast_statement create = {.kind = SC_S_CREATE_TABLE, .text = SC_STR(""), .create = *c};
    struct sc_option *options = NULL;
    if (sc_names_table_path(c->name.parts, c->name.n))
        return sc_run_find(x, &c->name, ret);
    SC_TRY(sc_run_lookup(x, &x->scope, c->name.parts, c->name.n, ret));
    if (*ret)
        return NULL;
    for (uint32_t i = 0; i < spec->n_options; i++)
        if (sc_is_file_system_key(spec->options[i].key))
            SC_TRY(sc_options_append(x->a, &options, &create.create.n_options, spec->options[i].key,
                                     spec->options[i].value));
    create.create.options = options;
    SC_TRY(x->s->dispatcher->run(x, &create));
    sc_txn_unlock(&x->txn);
    return sc_run_find(x, &c->name, ret);
}

static struct sc_error *locate(struct delta_sink *s, struct sc_run *x) {
    struct sc_delta_table d, given;
    struct sc_ast_create c;
    SC_TRY(sc_sink_definition(x, s->spec, &c));
    if (!c.name.n && !c.location.n)
        return SC_ERR(PATH_MISSING, {0});
    SC_TRY(check_writer(x, s->spec, c.name.n ? c.name.parts[c.name.n - 1] : c.location));
    struct sc_table t = {.external = true, .format = sc_str_c(sc_provider_delta.name), .path = c.location};
    const struct sc_table *target = &t;
    if (c.name.n)
        SC_TRY(find_or_create(x, s->spec, &c, &target));
    SC_TRY(sc_run_borrow(x, SC_ACCESS_WRITE, &target));
    SC_TRY(sc_delta_table_locate(x, target, &d));
    SC_TRY(sc_delta_table_locate(x, c.location.n ? &t : target, &given));
    if (!sc_str_eq(given.path, d.path))
        return SC_ERR(DELTA_LOCATION_MISMATCH, {"path", d.path.p}, {"name", given.path.p});
    SC_TRY(sc_file_sources_check_apart(x->a, s->spec->df->plan, d.path, "output"));
    SC_TRY(sc_run_location(x, d.path, &t.path));
    t.options = d.options.v;
    t.n_options = (uint32_t)d.options.n;
    s->has_existed = c.name.n && !sc_names_table_path(c.name.parts, c.name.n);
    SC_TRY_ALLOC(s->table = sc_table_copy(&t));
    SC_TRY_ALLOC(s->sink.description = sc_arena_printf(&s->mem, "DeltaSink[%s]", d.path.p));
    return NULL;
}

static void close_sink(struct sc_stream_sink *sink) {
    struct delta_sink *s = (struct delta_sink *)sink;
    sc_shared_unref(s->table);
    sc_arena_free(&s->mem);
    free(s);
}

struct sc_error *sc_delta_open_sink(struct sc_run *x, const struct sc_stream_spec *spec, struct sc_stream_sink **ret) {
    struct delta_sink *s = malloc(sizeof *s);
    SC_TRY_ALLOC(s);
    *s = (struct delta_sink){{.add_batch = add_batch, .close = close_sink}, .spec = spec};
    struct sc_error *e = locate(s, x);
    if (e)
        close_sink(&s->sink);
    *ret = e ? NULL : &s->sink;
    return e;
}
