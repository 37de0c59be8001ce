#include "table_sink.h"

#include "roles/common/conf/storage.h"
#include "roles/common/formats/options/options.h"
#include "roles/common/plan/table_formats.h"
#include "roles/driver/session/catalogs.h"
#include "roles/driver/session/dispatcher.h"
#include "roles/driver/tables/files/stream/overlap.h"
#include "roles/driver/tables/options.h"
#include "roles/driver/tables/objects.h"

static struct sc_error *add_batch(struct sc_stream_sink *sink, struct sc_run *x, int64_t batch_id,
                                  const struct sc_logical *plan, int64_t *ret_rows) {
    struct sc_table_sink *s = (struct sc_table_sink *)sink;
    const struct sc_ast_query query = {.depth = 2, .body = &(struct sc_ast_rel){SC_R_PLAN, .plan = plan}};
    const struct sc_ast_insert rows = {.overwrite = s->spec->mode == SC_OUTPUT_COMPLETE,
                                       .by_name = true,
                                       .n_options = s->n_options,
                                       .options = s->options,
                                       .query = &query};
    s->batch_id = batch_id;
    sc_change_describe_table(x, s->table);
    struct sc_error *e = s->ops->write(s, x, rows, ret_rows);
    sc_change_note_outcome(x, x->txn.outcome);
    SC_TRY(e);
    s->has_existed = true;
    if (*ret_rows == SC_SINK_SKIPPED)
        sc_warn(x->reader.warner, "Batch %" PRId64 " of the query %s is already in %s, and is not written again.",
                batch_id, sink->query_id, s->name);
    return NULL;
}

/* ---- opening ---- */

static struct sc_error *choose_options(struct sc_table_sink *s, struct sc_run *x, struct sc_str target) {
    for (uint32_t i = 0; i < s->spec->n_options; i++) {
        const struct sc_option o = s->spec->options[i];
        const char *const *unused = s->ops->batch_options;
        while (*unused && !sc_str_ieqc(o.key, *unused))
            unused++;
        if (*unused)
            sc_warn(x->reader.warner, "The option " SC_STR_FMT " has no effect on the stream to " SC_STR_FMT ".",
                    SC_STR_ARG(o.key), SC_STR_ARG(target));
        else if (!sc_str_ieqc(o.key, SC_CHECKPOINT_OPTION) && !sc_str_ieqc(o.key, "queryName"))
            SC_TRY(sc_options_append(&s->mem, &s->options, &s->n_options, o.key, o.value));
    }
    return sc_options_append(&s->mem, &s->options, &s->n_options, sc_str_c(s->ops->overwrite_option), SC_STR("static"));
}

struct sc_error *sc_table_sink_storage_options(struct sc_arena *a, const struct sc_stream_spec *spec,
                                               struct sc_option **to, uint32_t *n) {
    for (uint32_t i = 0; i < spec->n_options; i++)
        if (sc_is_file_system_key(spec->options[i].key))
            SC_TRY(sc_options_append(a, to, n, spec->options[i].key, spec->options[i].value));
    return NULL;
}

static struct sc_error *create_table(const struct sc_table_sink *s, struct sc_run *x, const struct sc_ast_create *c) {
    struct sc_ast_statement create = {.kind = SC_S_CREATE_TABLE, .text = SC_STR(""), .create = *c};
    struct sc_option *options = NULL;
    if (!s->spec->format.n)
        create.create.format = sc_str_c(s->ops->format->name);
    if (!s->ops->publishes_options || !sc_run_is_named_table(x, &c->name))
        SC_TRY(sc_table_sink_storage_options(x->a, s->spec, &options, &create.create.n_options));
    create.create.options = options;
    SC_TRY(x->s->dispatcher->run(x, &create));
    sc_txn_unlock(&x->txn);
    return NULL;
}

/* As in Spark, only a table with a name is created here. */
static struct sc_error *find_table(struct sc_table_sink *s, struct sc_run *x, const struct sc_ast_create *c,
                                   struct sc_table *ret) {
    const struct sc_table *found = NULL;
    *ret = (struct sc_table){.external = true, .format = sc_str_c(s->ops->format->name), .path = c->location};
    if (!c->name.n)
        return NULL;
    s->has_existed = !sc_names_table_path(c->name.parts, c->name.n);
    if (s->has_existed)
        SC_TRY(sc_run_lookup(x, &x->scope, c->name.parts, c->name.n, &found));
    if (s->has_existed && !found)
        SC_TRY(create_table(s, x, c));
    SC_TRY(sc_run_find(x, &c->name, &found));
    *ret = sc_table_borrow(found);
    return NULL;
}

static struct sc_error *start(struct sc_table_sink *s, struct sc_run *x) {
    struct sc_ast_create c;
    struct sc_table table;
    struct sc_str root;
    const char *name;
    SC_TRY(sc_sink_definition(x, s->spec, &c));
    if (!c.name.n && !c.location.n)
        return SC_ERR(PATH_MISSING, {0});
    const struct sc_str target = c.name.n ? c.name.parts[c.name.n - 1] : c.location;
    SC_TRY(s->ops->check(x, s->spec, target));
    SC_TRY(choose_options(s, x, target));
    SC_TRY(find_table(s, x, &c, &table));
    SC_TRY(s->ops->locate(s, x, &c, &table, &root, &name));
    SC_TRY(sc_file_sources_check_apart(x->a, s->spec->df->plan, root, "output"));
    SC_TRY_ALLOC(s->table = sc_table_copy(&table));
    SC_TRY_ALLOC(s->name = sc_arena_strdup(&s->mem, name));
    SC_TRY_ALLOC(s->sink.description = sc_arena_printf(&s->mem, "%s[%s]", s->ops->title, name));
    return NULL;
}

static void close_sink(struct sc_stream_sink *sink) {
    struct sc_table_sink *s = (struct sc_table_sink *)sink;
    sc_shared_unref(s->table);
    sc_arena_free(&s->mem);
    free(s);
}

struct sc_error *sc_table_sink_open(struct sc_run *x, const struct sc_stream_spec *spec,
                                    const struct sc_table_sink_ops *ops, struct sc_stream_sink **ret) {
    struct sc_table_sink *s = malloc(sizeof *s);
    SC_TRY_ALLOC(s);
    *s = (struct sc_table_sink){{.add_batch = add_batch, .close = close_sink}, ops, spec};
    struct sc_error *e = start(s, x);
    if (e)
        close_sink(&s->sink);
    *ret = e ? NULL : &s->sink;
    return e;
}
