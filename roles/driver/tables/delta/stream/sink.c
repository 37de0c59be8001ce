/* Each batch is an idempotent write, whose application is the query and whose version is the batch. */
#include "roles/common/formats/options/options.h"
#include "roles/common/serde/forms.h"
#include "roles/driver/session/vended.h"
#include "roles/driver/tables/delta/write/transaction.h"
#include "roles/driver/tables/snapshot/table_sink.h"
#include "stream.h"

static struct sc_error *write_rows(struct sc_delta_transaction *t, int64_t *ret_rows) {
    SC_TRY(sc_delta_check_store(t));
    SC_TRY(sc_delta_insert(t));
    *ret_rows = t->operation ? sc_json_get_integer(&t->metrics, "numOutputRows", -1) : SC_SINK_SKIPPED;
    if (!t->operation)
        return NULL;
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

static struct sc_error *write_batch(struct sc_table_sink *s, struct sc_run *x, struct sc_ast_insert rows,
                                    int64_t *ret_rows) {
    struct sc_option *options = s->options;
    struct sc_delta_transaction t;
    struct sc_ast_create c;
    SC_TRY(sc_run_renew(x, SC_ACCESS_WRITE, &s->table));
    SC_TRY(sc_sink_definition(x, s->spec, &c));
    SC_TRY(sc_options_append(x->a, &options, &rows.n_options, SC_STR("txnAppId"), sc_str_c(s->sink.query_id)));
    SC_TRY(sc_options_append(x->a, &options, &rows.n_options, SC_STR("txnVersion"),
                             sc_str_c(SC_F("%" PRId64, s->batch_id))));
    c.options = rows.options = options;
    c.n_options = rows.n_options;
    struct sc_table_change change = {s->has_existed ? SC_CHANGE_INSERT : SC_CHANGE_SAVE, s->table, &c, &rows,
                                     .is_of_dataframe = true};
    SC_TRY(sc_delta_begin(x, &change, &t));
    /* Unlike DataFrameWriter.save, a stream casts its values to the types of an existing table. */
    const bool defines = !t.snapshot || (rows.overwrite && sc_option_is_on(c.options, c.n_options, "overwriteSchema"));
    change.kind = defines ? SC_CHANGE_SAVE : SC_CHANGE_INSERT;
    return sc_delta_end(&t, write_rows(&t, ret_rows));
}

static struct sc_error *check(struct sc_run *x, const struct sc_stream_spec *spec, struct sc_str target) {
    const struct sc_param path = {"path", SC_DELTA_TEXT(target)};
    const struct sc_schema *schema = &spec->df->schema;
    (void)x;
    if (spec->mode == SC_OUTPUT_UPDATE)
        return SC_ERR(DELTA_OUTPUT_MODE, path, {"name", "Update"});
    if (spec->format.n && !sc_str_ieqc(spec->format, sc_provider_delta.name))
        return SC_ERR(INVALID_ARGUMENT, {"what", SC_F("Cannot write the stream to " SC_STR_FMT, SC_STR_ARG(target))},
                      {"reason", SC_F("its format is delta, not " SC_STR_FMT, SC_STR_ARG(spec->format))});
    for (uint32_t i = 0; i < schema->n; i++)
        if (sc_type_has(schema->fields[i].type, SC_T_VOID))
            return SC_ERR(DELTA_SINK_VOID, path, {"name", SC_DELTA_TEXT(schema->fields[i].name)});
    return NULL;
}

/* The batches need only the table's absolute location and its options. */
static struct sc_error *locate(struct sc_table_sink *s, struct sc_run *x, const struct sc_ast_create *c,
                               struct sc_table *t, struct sc_str *ret_root, const char **ret_name) {
    struct sc_table by_path = {.external = true, .format = sc_str_c(sc_provider_delta.name), .path = c->location};
    const struct sc_table *target = t;
    struct sc_delta_table d, given;
    (void)s;
    SC_TRY(sc_run_vend(x, SC_ACCESS_WRITE, &target));
    SC_TRY(sc_delta_table_locate(x, target, &d));
    SC_TRY(sc_delta_table_locate(x, c->location.n ? &by_path : target, &given));
    if (!sc_str_eq(given.path, d.path))
        sc_warn(x->s->env.warner, "The stream's option path, %s, is ignored: its table is at %s.", given.path.p,
                d.path.p);
    SC_TRY(sc_run_location(x, d.path, &by_path.path));
    by_path.options = d.options.v;
    by_path.n_options = (uint32_t)d.options.n;
    *t = by_path;
    *ret_root = d.path;
    *ret_name = d.path.p;
    return NULL;
}

struct sc_error *sc_delta_open_sink(struct sc_run *x, const struct sc_stream_spec *spec, struct sc_stream_sink **ret) {
    static const char *const batch_options[] = {"txnAppId",   "txnVersion", "replaceWhere", "partitionOverwriteMode",
                                                "dataChange", "replaceOn",  "replaceUsing", "targetAlias",
                                                NULL};
    static const struct sc_table_sink_ops ops = {
        &sc_provider_delta, "DeltaSink", batch_options, "partitionOverwriteMode", false, check, locate, write_batch};
    return sc_table_sink_open(x, spec, &ops, ret);
}
