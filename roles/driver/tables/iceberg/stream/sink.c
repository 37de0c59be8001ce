/* Each batch is a snapshot whose summary names the query and the batch, under the keys that Iceberg's library uses. */
#include "roles/driver/tables/iceberg/define/define.h"
#include "roles/driver/tables/iceberg/write/transaction.h"
#include "roles/driver/tables/snapshot/table_sink.h"
#include "stream.h"

#define QUERY_KEY "spark.sql.streaming.queryId"
#define BATCH_KEY "spark.sql.streaming.epochId"

/* Before each attempt too, since another run of the query may commit the batch at any time. */
static struct sc_error *check_unwritten(struct sc_iceberg_transaction *t) {
    const struct sc_table_sink *s = t->arg;
    const struct sc_iceberg_metadata *m = &t->table.metadata;
    const struct sc_iceberg_snapshot *own = sc_iceberg_branch_head(t);
    if (s->table_id.n && !sc_str_eq(s->table_id, sc_json_get_text(m->document, "table-uuid")))
        return SC_ICEBERG_ERR(&t->table, "stream to",
                              "it was dropped and created again, and lacks the earlier batches");
    while (own && !sc_str_eqc(sc_json_get_text(own->summary, QUERY_KEY), s->sink.query_id))
        own = sc_iceberg_parent(m, own);
    const int64_t last = own ? sc_json_get_integer(own->summary, BATCH_KEY, -1) : -1;
    if (own && last < 0)
        return SC_ERR(ICEBERG_METADATA, {"path", m->path}, {"reason", "a snapshot has no valid " BATCH_KEY});
    t->is_void = last >= s->batch_id;
    return NULL;
}

static struct sc_error *prepare(struct sc_iceberg_transaction *t) {
    SC_TRY(check_unwritten(t));
    return t->change->insert->overwrite && !t->is_void ? sc_iceberg_remove_all(t) : NULL;
}

static struct sc_error *write_rows(struct sc_table_sink *s, struct sc_iceberg_transaction *t, int64_t *ret_rows) {
    SC_TRY(sc_iceberg_insert(t));
    t->prepare = prepare;
    t->arg = s;
    *ret_rows = 0;
    for (size_t i = 0; i < t->added.n; i++)
        *ret_rows += t->added.v[i]->file.rows;
    SC_TRY(sc_json_put_text(t->a, &t->summary, QUERY_KEY, sc_str_c(s->sink.query_id)));
    return sc_json_put_text(t->a, &t->summary, BATCH_KEY, sc_str_c(SC_F("%" PRId64, s->batch_id)));
}

static struct sc_error *write_batch(struct sc_table_sink *s, struct sc_run *x, struct sc_ast_insert rows,
                                    int64_t *ret_rows) {
    const struct sc_table_change change = {SC_CHANGE_INSERT, s->table, .insert = &rows, .is_of_dataframe = true};
    struct sc_iceberg_transaction t;
    SC_TRY(sc_iceberg_begin(x, &change, &t));
    t.arg = s;
    SC_TRY(check_unwritten(&t));
    if (!t.is_void)
        return sc_iceberg_end(&t, write_rows(s, &t, ret_rows));
    *ret_rows = SC_SINK_SKIPPED;
    return NULL;
}

static struct sc_error *check(struct sc_run *x, const struct sc_stream_spec *spec, struct sc_str target) {
    if (spec->mode == SC_OUTPUT_UPDATE)
        return SC_ERR(INVALID_ARGUMENT, {"what", "Cannot write the stream to an Iceberg table"},
                      {"reason", "its output mode must be append or complete"});
    if (spec->format.n && !sc_str_ieqc(spec->format, sc_provider_iceberg.name))
        sc_warn(x->reader.warner,
                "The stream writes " SC_STR_FMT " as the Iceberg table that it is, whatever its format says.",
                SC_STR_ARG(target));
    return NULL;
}

static struct sc_error *locate(struct sc_table_sink *s, struct sc_run *x, const struct sc_ast_create *c,
                               struct sc_table *table, struct sc_str *ret_root, const char **ret_name) {
    const struct sc_table_change change = {SC_CHANGE_INSERT, table};
    struct sc_iceberg_transaction t;
    if (!c->name.n) {
        SC_TRY(sc_run_locate(x, &table->path));
        SC_TRY(sc_run_location(x, table->path, &table->path));
    }
    SC_TRY(sc_table_sink_storage_options(x->a, s->spec, &table->options, &table->n_options));
    SC_TRY(sc_iceberg_begin(x, &change, &t));
    *ret_root = t.table.root;
    *ret_name = t.table.name;
    if (c->name.n && c->location.n)
        SC_TRY(sc_iceberg_resolve(&t.table, x->a, c->location, ret_root));
    if (!sc_str_eq(*ret_root, t.table.root))
        return SC_ICEBERG_ERR(&t.table, "stream to", "the option path is not its location");
    SC_TRY_ALLOC((s->table_id = sc_arena_str(&s->mem, sc_json_get_text(t.table.metadata.document, "table-uuid"))).p);
    return sc_iceberg_check_layout(&t.table, c);
}

struct sc_error *sc_iceberg_open_sink(struct sc_run *x, const struct sc_stream_spec *spec,
                                      struct sc_stream_sink **ret) {
    static const char *const batch_options[] = {"overwrite-mode", NULL};
    static const struct sc_table_sink_ops ops = {
        &sc_provider_iceberg, "IcebergSink", batch_options, "overwrite-mode", true, check, locate, write_batch};
    return sc_table_sink_open(x, spec, &ops, ret);
}
