/* The file sink, for a path or a table. A batch's files are moved into the directory, where nobody reads them until the
 * batch's entry in _spark_metadata names them; that entry also tells a restarted query that the batch is there. */
#include "file_log.h"
#include "base/names/name.h"
#include "net/store/store.h"
#include "overlap.h"
#include "roles/common/conf/storage.h"
#include "roles/common/formats/names.h"
#include "roles/common/storage/path.h"
#include "roles/common/storage/table_formats.h"
#include "roles/driver/compiler/analyzer/types/coerce.h"
#include "roles/driver/compiler/analyzer/types/types.h"
#include "roles/driver/compiler/optimizer/optimizer.h"
#include "roles/driver/query/query.h"
#include "roles/driver/session/dispatcher.h"
#include "roles/driver/tables/columns.h"
#include "roles/driver/tables/files/files.h"
#include "roles/driver/tables/files/relations.h"
#include "roles/driver/tables/files/write.h"
#include "roles/driver/tables/options.h"
#include "roles/driver/tables/provider.h"
#include "roles/driver/tables/sink.h"
#include "writers.h"

#define OWNER "the file sink"
#define TEXT(s) SC_F(SC_STR_FMT, SC_STR_ARG(s))

struct file_sink {
    struct sc_stream_sink sink; /* first */
    struct sc_arena mem;
    struct sc_table *table; /* with a reference; not one of the catalog */
    struct sc_file_log log;
    struct sc_lock *lock;
    uint32_t n_flows; /* as in sc_stream_spec; unless it is 0, `writers` tell whose the log's entries are */
    struct sc_sink_writers writers;
};

/* ---- batches ---- */

struct batch {
    struct sc_publisher publisher; /* first */
    struct file_sink *sink;
    int64_t id, rows;
};

/* The log is the commit point, so the moves need no journal. */
static struct sc_error *publish(struct sc_publisher *publisher, struct sc_run *x, struct sc_commit *c,
                                const char *suffix) {
    struct batch *b = (struct batch *)publisher;
    struct sc_logged_files files = {SC_NEW_N(x->a, struct sc_logged_file, c->files.n), c->files.n};
    int64_t now_ms = sc_when(x->s->env.clock).of_day / 1000;
    SC_TRY_ALLOC(files.v);
    if (files.n) {
        SC_TRY(sc_commit_plan(c, suffix));
        SC_TRY(sc_commit_apply(c));
    }
    for (size_t i = 0; i < files.n; i++) {
        struct sc_str path = sc_path_join(x->a, c->path, c->journal.moves.v[i].to);
        SC_TRY_ALLOC(path.p);
        files.v[i] = (struct sc_logged_file){path, now_ms, b->id, c->files.v[i].bytes};
        b->rows += (int64_t)c->files.v[i].rows;
    }
    struct file_sink *s = b->sink;
    return s->n_flows
               ? sc_sink_writers_add(&s->writers, &s->log, s->sink.query_id, b->id, &files, now_ms, &s->mem, x->a)
               : sc_file_log_add(&s->log, b->id, &files, now_ms, x->a);
}

/* The numbers that a reader of Parquet widens. */
static bool widens(const struct sc_type *from, const struct sc_type *to) {
    const bool is_small = from->id == SC_T_BYTE || from->id == SC_T_SHORT || from->id == SC_T_INT;
    if (to->id == SC_T_DOUBLE)
        return is_small || from->id == SC_T_FLOAT;
    if (from->id == SC_T_DECIMAL && to->id == SC_T_DECIMAL)
        return to->scale >= from->scale && to->precision - to->scale >= from->precision - from->scale;
    return is_small && to->id > from->id && to->id <= SC_T_LONG;
}

/* Makes *ret_e the table's column, of those of `n`; it is null if the stream lacks it. */
static struct sc_error *fit_column(struct sc_opt *o, const struct sc_table_column *c, const struct sc_logical *n,
                                   struct sc_attr *ret, const struct sc_expr **ret_e) {
    const struct sc_attr *own = n->out;
    const struct sc_attr *end = n->out + n->n_out;
    while (own < end && !sc_names_match(SC_NAMES(n->out, n->n_out, name), (uint32_t)(own - n->out), c->name))
        own++;
    if (own < end && (!widens(own->type, c->type) || sc_type_eq(own->type, c->type))) {
        *ret = *own;
        SC_TRY_ALLOC(*ret_e = sc_opt_attr(o->a, own));
        return NULL;
    }
    *ret = (struct sc_attr){o->next_id++, c->name, sc_an_unsized(o->a, c->type), true};
    SC_TRY_ALLOC(ret->type);
    SC_TRY_ALLOC(*ret_e = own < end ? sc_opt_attr(o->a, own) : sc_opt_null(o->a, ret->type));
    if (own < end)
        SC_TRY_ALLOC(*ret_e = sc_expr_cast(o->a, *ret_e, ret->type, SC_ANSI));
    return NULL;
}

static struct sc_error *fit_columns(struct sc_run *x, const struct sc_table *t, const struct sc_logical **plan) {
    const struct sc_expr **exprs = SC_NEW_N(x->a, const struct sc_expr *, t->n_columns);
    struct sc_attr *out = SC_NEW_N(x->a, struct sc_attr, t->n_columns);
    struct sc_opt o;
    if (!exprs || !out)
        return sc_error_no_memory();
    SC_TRY(sc_opt_init(&o, x->a, &x->env, *plan));
    for (uint32_t i = 0; i < t->n_columns; i++)
        SC_TRY(fit_column(&o, &t->columns[i], *plan, &out[i], &exprs[i]));
    SC_TRY_ALLOC(*plan = sc_opt_project(&o, *plan, exprs, out, t->n_columns));
    return NULL;
}

/* A log without notes has had one writer, which may have been Spark. */
static int64_t latest_batch(const struct file_sink *s) {
    return s->n_flows > 1 || s->writers.notes.n ? sc_sink_writers_latest(&s->writers, s->sink.query_id) : s->log.latest;
}

static struct sc_error *add_batch(struct sc_stream_sink *sink, struct sc_run *x, int64_t batch_id,
                                  const struct sc_logical *plan, int64_t *ret_rows) {
    struct file_sink *s = (struct file_sink *)sink;
    struct batch b = {{publish}, s, batch_id};
    struct sc_output output;
    if (batch_id <= latest_batch(s)) {
        *ret_rows = SC_SINK_SKIPPED;
        return NULL;
    }
    SC_TRY(fit_columns(x, s->table, &plan));
    SC_TRY(sc_run_output(x, s->table, &output));
    output.needs_file = s->log.latest < 0;
    output.publisher = &b.publisher;
    SC_TRY(sc_run_write(x, plan, &output));
    *ret_rows = b.rows;
    return NULL;
}

/* ---- lifetime ---- */

static void close_sink(struct sc_stream_sink *sink) {
    struct file_sink *s = (struct file_sink *)sink;
    if (s->lock)
        s->log.log.storage->unlock(s->log.log.storage->self, s->lock);
    sc_shared_unref(s->table);
    sc_arena_free(&s->mem);
    free(s);
}

static struct sc_error *take_log(struct file_sink *s) {
    struct sc_metadata_log *log = &s->log.log;
    SC_TRY(sc_log_make_directory(log->storage, log->directory));
    SC_TRY(sc_log_lock(log->storage, log->directory, &s->lock));
    log->lock = s->lock;
    return sc_log_sync(log);
}

static struct sc_error *warn_of_hiding(const struct file_sink *s, struct sc_arena *a, const struct sc_warner *warner) {
    struct sc_file_info *entries;
    size_t n;
    SC_TRY(sc_list_if_exists(a, s->log.log.storage, s->table->path, &entries, &n));
    while (n && sc_name_is_hidden(sc_path_base(entries[n - 1].path), entries[n - 1].is_dir))
        n--;
    if (n)
        sc_warn(warner,
                SC_STR_FMT " is not empty. From now on, only the files that the streaming query writes are read there.",
                SC_STR_ARG(s->table->path));
    return NULL;
}

static struct sc_error *take_new_log(struct file_sink *s, struct sc_arena *a, const struct sc_warner *warner) {
    struct sc_log_name *batches;
    size_t n;
    SC_TRY(take_log(s));
    SC_TRY(sc_log_list(&s->log.log, a, &batches, &n));
    if (n)
        return SC_ERR(STREAM_CONCURRENT, {"path", s->log.log.directory.p});
    if (s->n_flows)
        SC_TRY(sc_sink_writers_open(&s->writers, &s->log, &s->mem, NULL));
    return warn_of_hiding(s, a, warner);
}

/* A log hides the directory's other files from readers, so a query that is refused must not leave one. */
static struct sc_error *begin_log(struct sc_stream_sink *sink, struct sc_session *user,
                                  const struct sc_cancel *cancel) {
    struct sc_arena scratch = {0};
    (void)cancel;
    struct sc_error *e = take_new_log((struct file_sink *)sink, &scratch, user->env.warner);
    sc_arena_free(&scratch);
    return e;
}

static struct sc_error *open_log(struct file_sink *s, struct sc_run *x, const struct sc_table *t,
                                 const struct sc_cancel *token) {
    const struct sc_setting finishes = {SC_STR(SC_STORE_FINISHES), SC_STR("true")};
    struct sc_metadata_log *log = &s->log.log;
    struct sc_output output;
    SC_TRY_ALLOC(s->table = sc_table_copy(t));
    SC_TRY(sc_run_output(x, t, &output)); /* gives x->reader.storage the table's options */
    SC_TRY(sc_table_formats_check_write(x->a, x->reader.storage, t->path));
    log->storage = x->reader.storage;
    if (log->storage->remote) /* the statement's view ends with it */
        SC_TRY(log->storage->remote->bind(log->storage->self, &s->mem, &finishes, 1, token, &log->storage));
    log->directory = sc_path_join(&s->mem, s->table->path, SC_STR(SC_SINK_LOG_NAME));
    s->sink.description =
        sc_arena_printf(&s->mem, "FileSink[%s" SC_STR_FMT "]", t->path.p[0] == '/' ? "file:" : "", SC_STR_ARG(t->path));
    if (!log->directory.p || !s->sink.description)
        return sc_error_no_memory();
    SC_TRY(sc_file_log_open(&s->log, &x->s->conf, x->a));
    if (s->log.latest < 0) {
        s->sink.publish = begin_log;
        return NULL;
    }
    SC_TRY(take_log(s));
    SC_TRY(sc_file_log_open(&s->log, &x->s->conf, x->a)); /* the last writer may have added to it */
    if (s->n_flows)
        SC_TRY(sc_sink_writers_open(&s->writers, &s->log, &s->mem, x->r->cancel));
    s->sink.next_batch_id = s->n_flows > 1 ? 0 : s->log.latest + 1; /* one of several flows may be new */
    for (size_t i = 0; i < s->writers.notes.n; i++)
        s->sink.next_batch_id = SC_MIN(s->sink.next_batch_id, s->writers.notes.v[i].batch_id + 1);
    return NULL;
}

static struct sc_error *open_sink(struct sc_run *x, const struct sc_stream_spec *spec, struct sc_table *t,
                                  struct sc_stream_sink **ret) {
    const struct sc_stream_options o = {OWNER, spec->options, spec->n_options};
    struct sc_str retention = sc_stream_option(&o, "retention");
    sc_ms retention_ms = 0;
    if (retention.p && (!sc_parse_ms(retention, 1, &retention_ms) || retention_ms <= 0))
        return sc_stream_option_error(&o, "retention", "must be a time such as 7d");
    SC_TRY(sc_log_normalize(x->a, x->reader.storage, &t->path));
    SC_TRY(sc_file_sources_check_apart(x->a, spec->df->plan, t->path, "output"));
    struct file_sink *s = malloc(sizeof *s);
    SC_TRY_ALLOC(s);
    *s = (struct file_sink){.sink = {.add_batch = add_batch, .close = close_sink},
                            .log = {.kind = SC_FILE_LOG_SINK, .retention_ms = retention_ms},
                            .n_flows = spec->n_flows};
    struct sc_error *e = open_log(s, x, t, spec->token);
    if (e)
        close_sink(&s->sink);
    *ret = e ? NULL : &s->sink;
    return e;
}

/* ---- what the writer says ---- */

static struct sc_error *check_mode(const struct sc_stream_spec *spec, struct sc_str format) {
    if (spec->mode == SC_OUTPUT_APPEND)
        return NULL;
    return SC_ERR(STREAM_MODE_SINK, {"outputMode", spec->mode == SC_OUTPUT_UPDATE ? "Update" : "Complete"},
                  {"className", TEXT(format)});
}

/* Appends the format's options to the table's. */
static struct sc_error *add_options(struct sc_arena *a, const struct sc_stream_spec *spec, struct sc_table *t) {
    struct sc_option *all = SC_NEW_N(a, struct sc_option, (size_t)t->n_options + spec->n_options);
    SC_TRY_ALLOC(all);
    for (uint32_t i = 0; i < t->n_options; i++)
        all[i] = t->options[i];
    for (uint32_t i = 0; i < spec->n_options; i++) {
        struct sc_str key = spec->options[i].key;
        if (!sc_str_ieqc(key, SC_CHECKPOINT_OPTION) && !sc_str_ieqc(key, "path") && !sc_str_ieqc(key, "retention") &&
            !sc_str_ieqc(key, "queryName"))
            all[t->n_options++] = spec->options[i];
    }
    t->options = all;
    return NULL;
}

static bool has_column(const struct sc_ast_create *c, struct sc_str name, const struct sc_type *type) {
    for (uint32_t i = 0; i < c->n_columns; i++)
        if (sc_names_match(SC_NAMES(c->columns, c->n_columns, name), i, name))
            return !type || sc_type_eq(c->columns[i].type, type) || widens(c->columns[i].type, type);
    return false;
}

/* ---- a path ---- */

struct sc_error *sc_sink_files(struct sc_run *x, const struct sc_stream_spec *spec, struct sc_stream_sink **ret) {
    struct sc_ast_create c;
    SC_TRY(sc_sink_definition(x, spec, &c));
    SC_TRY(sc_catalog_check_format(&x->s->conf, c.format));
    SC_TRY(check_mode(spec, c.format));
    if (!c.location.n)
        return SC_ERR(PATH_MISSING, {0});
    struct sc_table t = {.path = c.location, .format = c.format, .external = true, .n_columns = c.n_columns};
    SC_TRY_ALLOC(t.columns = SC_NEW_N(x->a, struct sc_table_column, c.n_columns));
    for (uint32_t i = 0; i < c.n_columns; i++)
        t.columns[i] = (struct sc_table_column){c.columns[i].name, c.columns[i].type, true};
    for (uint32_t i = 0; i < spec->n_partition_by; i++)
        if (!has_column(&c, spec->partition_by[i], NULL))
            return SC_ERR(PARTITION_NOT_IN_SCHEMA, {"column", SC_F("`%s`", TEXT(spec->partition_by[i]))},
                          {"schema", "of the stream"});
    SC_TRY(sc_run_partition_by(x, &c, &t));
    SC_TRY(add_options(x->a, spec, &t));
    SC_TRY(sc_run_locate(x, &t.path));
    return open_sink(x, spec, &t, ret);
}

/* ---- a table ---- */

static struct sc_error *mismatch(struct sc_run *x, const struct sc_table *t, const char *reason) {
    const char *name = sc_table_name(x->a, t);
    SC_TRY_ALLOC(name);
    return SC_ERR(INVALID_ARGUMENT, {"what", SC_F("Cannot write the stream to %s", name)}, {"reason", reason});
}

/* Spark checks nothing, not even the length of a VARCHAR. This refuses the files that the table could not read. */
static struct sc_error *check_columns(struct sc_run *x, const struct sc_ast_create *c, const struct sc_table *t) {
    for (uint32_t i = 0; i < c->n_columns; i++) {
        uint32_t k = 0;
        while (k < t->n_columns && !sc_name_lower_eq(t->columns[k].name, c->columns[i].name))
            k++;
        if (k == t->n_columns)
            return mismatch(x, t, SC_F("it has no column %s", TEXT(c->columns[i].name)));
    }
    for (uint32_t i = 0; i < t->n_columns; i++) {
        const bool may_be_null = t->columns[i].nullable && !t->columns[i].default_sql.p;
        if (may_be_null && i < t->n_columns - t->n_partition && !has_column(c, t->columns[i].name, NULL))
            continue;
        const struct sc_type *unsized = sc_an_unsized(x->a, t->columns[i].type);
        const struct sc_type *type = unsized ? sc_co_with_nulls(x->a, unsized) : NULL;
        const char *sql = type ? sc_type_sql(x->a, type) : NULL;
        SC_TRY_ALLOC(sql);
        if (!has_column(c, t->columns[i].name, type))
            return mismatch(x, t, SC_F("the stream has no column %s of the type %s", TEXT(t->columns[i].name), sql));
    }
    bool is_same = c->n_partition == t->n_partition;
    for (uint32_t i = 0; is_same && i < c->n_partition; i++)
        is_same = sc_name_lower_eq(c->partition[i]->name.parts[0], t->columns[t->n_columns - t->n_partition + i].name);
    return is_same || !c->n_partition ? NULL : mismatch(x, t, "partitionBy differs from the table's partitioning");
}

static struct sc_error *check_table(struct sc_run *x, const struct sc_stream_spec *spec, const struct sc_table *t) {
    if (!t->path.n || t->hive)
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "streaming to a Hive table, or to one that has no files"});
    if (spec->format.n && !sc_str_ieq(sc_format_short_name(spec->format), sc_format_short_name(t->format)))
        return mismatch(x, t, SC_F("its format is %s, not %s", TEXT(t->format), TEXT(spec->format)));
    return NULL;
}

/* A new table keeps the format's options, so that its files are read as they were written. */
static struct sc_error *find_or_create(struct sc_run *x, const struct sc_stream_spec *spec,
                                       const struct sc_ast_create *c, const struct sc_table **ret) {
    struct sc_ast_statement create = {.kind = SC_S_CREATE_TABLE, .text = SC_STR(""), .create = *c};
    struct sc_table given = {0};
    SC_TRY(sc_catalog_find(x->s->env.catalog, &x->scope, &x->r->hold, c->name.parts, c->name.n, ret));
    if (*ret)
        return NULL;
    SC_TRY(add_options(x->a, spec, &given));
    if (c->location.n) { /* a query that is refused must not leave a table */
        const struct sc_storage *storage;
        struct sc_str path = c->location;
        SC_TRY(sc_run_locate(x, &path));
        SC_TRY(
            sc_storage_with_options(x->a, x->reader.storage, given.options, given.n_options, x->r->cancel, &storage));
        SC_TRY(sc_table_formats_check_write(x->a, storage, path));
    }
    create.create.options = given.options;
    create.create.n_options = given.n_options;
    SC_TRY(x->s->dispatcher->run(x, &create));
    sc_txn_unlock(&x->txn);
    return sc_run_find(x, &c->name, ret);
}

struct sc_error *sc_sink_table(struct sc_run *x, const struct sc_stream_spec *spec, struct sc_stream_sink **ret) {
    const struct sc_table_column *columns;
    const struct sc_table *found;
    struct sc_ast_create c;
    SC_TRY(sc_sink_definition(x, spec, &c));
    SC_TRY(check_mode(spec, c.format));
    SC_TRY(find_or_create(x, spec, &c, &found));
    SC_TRY(check_table(x, spec, found));
    struct sc_table t = sc_table_borrow(found);
    SC_TRY(sc_run_table_columns(x, found, &columns, &t.n_columns));
    t.columns = (struct sc_table_column *)(uintptr_t)columns; /* not written */
    SC_TRY(check_columns(x, &c, &t));
    /* From here on it is a directory, whose log and not the catalog says which partitions there are. */
    t.schema = SC_STR("");
    t.name = SC_STR("");
    t.external = true;
    t.partitions.is_tracked = t.partitions.is_pending = t.in_metastore = false;
    t.partitions.n = 0;
    SC_TRY(add_options(x->a, spec, &t));
    SC_TRY(sc_run_absolute(x, &t.path));
    return open_sink(x, spec, &t, ret);
}
