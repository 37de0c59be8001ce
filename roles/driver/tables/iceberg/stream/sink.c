/* Each batch is a snapshot whose summary names the query and the batch, under the keys that Iceberg's library uses. */
#include "roles/common/conf/storage.h"
#include "roles/common/formats/options/options.h"
#include "roles/driver/session/catalogs.h"
#include "roles/driver/session/dispatcher.h"
#include "roles/driver/tables/files/stream/overlap.h"
#include "roles/driver/tables/iceberg/define/define.h"
#include "roles/driver/tables/iceberg/write/transaction.h"
#include "roles/driver/tables/options.h"
#include "roles/driver/tables/sink.h"
#include "stream.h"

#define QUERY_KEY "spark.sql.streaming.queryId"
#define BATCH_KEY "spark.sql.streaming.epochId"

struct iceberg_sink {
    struct sc_stream_sink sink; /* first */
    struct sc_arena mem;
    const struct sc_stream_spec *spec;
    struct sc_table *table; /* with a reference */
    struct sc_str uuid;     /* of that; version 1 may have none */
    struct sc_option *options;
    uint32_t n_options;
    int64_t batch_id; /* that is being written */
};

/* ---- batches ---- */

/* The `prepare` of each attempt, since another run of the query may commit the batch at any time. */
static struct sc_error *check_unwritten(struct sc_iceberg_transaction *t) {
    const struct iceberg_sink *s = t->arg;
    const struct sc_iceberg_metadata *m = &t->table.metadata;
    const struct sc_iceberg_snapshot *own = sc_iceberg_branch_head(t);
    if (s->uuid.n && !sc_str_eq(s->uuid, sc_json_get_text(m->document, "table-uuid")))
        return SC_ICEBERG_ERR(&t->table, "stream to",
                              "it was dropped and created again, and lacks the earlier batches");
    while (own && !sc_str_eqc(sc_json_get_text(own->summary, QUERY_KEY), s->sink.query_id))
        own = sc_iceberg_parent(m, own);
    const int64_t last = own ? sc_json_get_integer(own->summary, BATCH_KEY, -1) : -1;
    if (own && last < 0)
        return SC_ERR(ICEBERG_METADATA, {"path", m->path}, {"reason", "a snapshot has no valid " BATCH_KEY});
    t->is_void = last >= s->batch_id;
    if (t->is_void)
        sc_warn(t->table.x->reader.warner,
                "Batch %" PRId64 " of the query %s is already in %s, and is not written again.", s->batch_id,
                s->sink.query_id, t->table.name);
    return NULL;
}

static struct sc_error *prepare(struct sc_iceberg_transaction *t) {
    SC_TRY(check_unwritten(t));
    return t->change->insert->overwrite && !t->is_void ? sc_iceberg_remove_all(t) : NULL;
}

static struct sc_error *write_rows(struct iceberg_sink *s, struct sc_iceberg_transaction *t, int64_t *ret_rows) {
    SC_TRY(sc_iceberg_insert(t));
    t->prepare = prepare;
    t->arg = s;
    *ret_rows = 0;
    for (size_t i = 0; i < t->added.n; i++)
        *ret_rows += t->added.v[i]->file.rows;
    SC_TRY(sc_json_put_text(t->a, &t->summary, QUERY_KEY, sc_str_c(s->sink.query_id)));
    return sc_json_put_text(t->a, &t->summary, BATCH_KEY, sc_str_c(SC_F("%" PRId64, s->batch_id)));
}

static struct sc_error *add_batch(struct sc_stream_sink *sink, struct sc_run *x, int64_t batch_id,
                                  const struct sc_logical *plan, int64_t *ret_rows) {
    struct iceberg_sink *s = (struct iceberg_sink *)sink;
    const struct sc_ast_query query = {.depth = 2, .body = &(struct sc_ast_rel){SC_R_PLAN, .plan = plan}};
    const struct sc_ast_insert rows = {.overwrite = s->spec->mode == SC_OUTPUT_COMPLETE,
                                       .by_name = true,
                                       .n_options = s->n_options,
                                       .options = s->options,
                                       .query = &query};
    const struct sc_table_change change = {SC_CHANGE_INSERT, s->table, .insert = &rows, .is_of_dataframe = true};
    struct sc_iceberg_transaction t;
    s->batch_id = batch_id;
    SC_TRY(sc_iceberg_begin(x, &change, &t));
    t.arg = s;
    SC_TRY(check_unwritten(&t));
    if (!t.is_void)
        return sc_iceberg_end(&t, write_rows(s, &t, ret_rows));
    *ret_rows = SC_SINK_SKIPPED;
    return NULL;
}

/* ---- opening ---- */

static struct sc_error *add_storage_options(struct sc_arena *a, const struct sc_stream_spec *spec,
                                            struct sc_option **to, uint32_t *n) {
    for (uint32_t i = 0; i < spec->n_options; i++)
        if (sc_is_file_system_key(spec->options[i].key))
            SC_TRY(sc_options_append(a, to, n, spec->options[i].key, spec->options[i].value));
    return NULL;
}

static struct sc_error *create_table(struct sc_run *x, const struct sc_stream_spec *spec,
                                     const struct sc_ast_create *c) {
    struct sc_ast_statement create = {.kind = SC_S_CREATE_TABLE, .text = SC_STR(""), .create = *c};
    struct sc_option *options = NULL;
    if (!spec->format.n)
        create.create.format = SC_STR(SC_ICEBERG_FORMAT);
    if (!sc_run_is_named_table(x, &c->name)) /* there they would become properties, which anyone can read */
        SC_TRY(add_storage_options(x->a, spec, &options, &create.create.n_options));
    create.create.options = options;
    SC_TRY(x->s->dispatcher->run(x, &create));
    sc_txn_unlock(&x->txn);
    return NULL;
}

/* As in Spark, only a table with a name is created. */
static struct sc_error *find_table(struct sc_run *x, const struct sc_stream_spec *spec, const struct sc_ast_create *c,
                                   struct sc_table *ret) {
    const struct sc_table *found = NULL;
    *ret = (struct sc_table){.external = true, .format = SC_STR(SC_ICEBERG_FORMAT), .path = c->location};
    if (!c->name.n && !c->location.n)
        return SC_ERR(PATH_MISSING, {0});
    if (c->name.n) {
        SC_TRY(sc_run_lookup(x, &x->scope, c->name.parts, c->name.n, &found));
        if (!found && !sc_names_table_path(c->name.parts, c->name.n))
            SC_TRY(create_table(x, spec, c));
        SC_TRY(sc_run_find(x, &c->name, &found));
        *ret = sc_table_borrow(found);
    } else {
        SC_TRY(sc_run_locate(x, &ret->path));
        SC_TRY(sc_run_location(x, ret->path, &ret->path));
    }
    return add_storage_options(x->a, spec, &ret->options, &ret->n_options);
}

static struct sc_error *choose_options(struct iceberg_sink *s, struct sc_run *x) {
    for (uint32_t i = 0; i < s->spec->n_options; i++) {
        const struct sc_option o = s->spec->options[i];
        if (sc_str_ieqc(o.key, "overwrite-mode"))
            sc_warn(x->reader.warner, "The option overwrite-mode has no effect on a stream.");
        else if (!sc_str_ieqc(o.key, SC_CHECKPOINT_OPTION) && !sc_str_ieqc(o.key, "queryName"))
            SC_TRY(sc_options_append(&s->mem, &s->options, &s->n_options, o.key, o.value));
    }
    return sc_options_append(&s->mem, &s->options, &s->n_options, SC_STR("overwrite-mode"), SC_STR("static"));
}

static struct sc_error *check_target(const struct sc_stream_spec *spec, const struct sc_ast_create *c,
                                     struct sc_iceberg_table *t) {
    struct sc_str location = t->root;
    if (c->name.n && c->location.n)
        SC_TRY(sc_iceberg_resolve(t, t->a, c->location, &location));
    if (!sc_str_eq(location, t->root))
        return SC_ICEBERG_ERR(t, "stream to", "the option path is not its location");
    if (spec->format.n && !sc_str_ieqc(spec->format, sc_provider_iceberg.name))
        sc_warn(t->x->reader.warner, "The stream writes %s as the Iceberg table that it is, whatever its format says.",
                t->name);
    SC_TRY(sc_iceberg_check_layout(t, c));
    return sc_file_sources_check_apart(t->a, spec->df->plan, t->root, "output");
}

static struct sc_error *locate(struct iceberg_sink *s, struct sc_run *x) {
    struct sc_iceberg_transaction t;
    struct sc_ast_create c;
    struct sc_table table;
    if (s->spec->mode == SC_OUTPUT_UPDATE)
        return SC_ERR(INVALID_ARGUMENT, {"what", "Cannot write the stream to an Iceberg table"},
                      {"reason", "its output mode must be append or complete"});
    SC_TRY(sc_sink_definition(x, s->spec, &c));
    SC_TRY(choose_options(s, x));
    SC_TRY(find_table(x, s->spec, &c, &table));
    const struct sc_table_change change = {SC_CHANGE_INSERT, &table};
    SC_TRY(sc_iceberg_begin(x, &change, &t));
    SC_TRY(check_target(s->spec, &c, &t.table));
    SC_TRY_ALLOC(s->table = sc_table_copy(&table));
    SC_TRY_ALLOC((s->uuid = sc_arena_str(&s->mem, sc_json_get_text(t.table.metadata.document, "table-uuid"))).p);
    SC_TRY_ALLOC(s->sink.description = sc_arena_printf(&s->mem, "IcebergSink[%s]", t.table.name));
    return NULL;
}

static void close_sink(struct sc_stream_sink *sink) {
    struct iceberg_sink *s = (struct iceberg_sink *)sink;
    sc_shared_unref(s->table);
    sc_arena_free(&s->mem);
    free(s);
}

struct sc_error *sc_iceberg_open_sink(struct sc_run *x, const struct sc_stream_spec *spec,
                                      struct sc_stream_sink **ret) {
    struct iceberg_sink *s = malloc(sizeof *s);
    SC_TRY_ALLOC(s);
    *s = (struct iceberg_sink){{.add_batch = add_batch, .close = close_sink}, .spec = spec};
    struct sc_error *e = locate(s, x);
    if (e)
        close_sink(&s->sink);
    *ret = e ? NULL : &s->sink;
    return e;
}
