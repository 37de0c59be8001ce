/* DataFrameWriter: save, saveAsTable and insertInto, as the statements that they amount to. */
#include "base/json.h"
#include "base/map.h"
#include "base/names/name.h"
#include "base/remote.h"
#include "base/uuid.h"
#include "roles/common/formats/names.h"
#include "roles/common/formats/options/options.h"
#include "roles/common/plan/table_formats.h"
#include "roles/common/serde/forms.h"
#include "roles/common/storage/path.h"
#include "roles/common/storage/table_formats.h"
#include "roles/driver/cache/cache.h"
#include "roles/driver/cache/file_index.h"
#include "roles/driver/commands/io.h"
#include "roles/driver/commands/shared.h"
#include "roles/driver/compiler/logical.h"
#include "roles/driver/compiler/parser/clauses.h"
#include "roles/driver/session/access/rights.h"
#include "roles/driver/session/analyze.h"
#include "roles/driver/tables/files/relations.h"
#include "roles/driver/tables/objects.h"
#include "roles/driver/tables/provider.h"

/* ---- what the DataFrame read ---- */

struct inputs {
    struct sc_map seen;
    SC_VEC(const struct sc_dataframe *) all;
};

static struct sc_error *add_input(struct sc_arena *a, struct inputs *in, const struct sc_shared *shared) {
    const struct sc_dataframe *df = sc_dataframe_of(shared);
    uint64_t address = (uintptr_t)df;
    if (!df || sc_map_get(&in->seen, sc_map_key_u64(&address)))
        return NULL;
    if (!sc_map_put(a, &in->seen, sc_map_key_u64(&address), in) || !sc_vec_push(a, &in->all, df))
        return sc_error_no_memory();
    return NULL;
}

/* Files outside the catalog were listed when the DataFrame was made. With those listings among the statement's reads,
 * the commit refuses to overwrite rows that have been added since. */
static struct sc_error *adopt_listings(struct sc_run *x, const struct sc_dataframe *root) {
    struct inputs in = {0};
    SC_TRY(add_input(x->a, &in, &root->shared));
    for (size_t i = 0; i < in.all.n; i++) {
        const struct sc_dataframe *df = in.all.v[i];
        for (uint32_t k = 0; k < df->hold.n; k++) {
            struct sc_file_index *index = sc_file_index_of(df->hold.v[k]);
            SC_TRY(index ? sc_file_index_note_read(x, index) : add_input(x->a, &in, df->hold.v[k]));
        }
        for (size_t k = 0; k < df->n_reads; k++)
            SC_TRY(add_input(x->a, &in, df->reads[k].table.dataframe.owner));
    }
    return NULL;
}

/* ---- save ---- */

/* "a, b" */
static const char *joined(struct sc_arena *a, const struct sc_str *names, uint32_t n) {
    struct sc_buf b = {0};
    for (uint32_t i = 0; i < n; i++)
        sc_put_fmt(&b, "%s" SC_STR_FMT, i ? ", " : "", SC_STR_ARG(names[i]));
    return sc_buf_detach(&b, a).p;
}

static const char *joined_columns(struct sc_arena *a, const struct sc_table_column *v, uint32_t n) {
    struct sc_str *names = SC_NEW_N(a, struct sc_str, n);
    for (uint32_t i = 0; names && i < n; i++)
        names[i] = v[i].name;
    return names ? joined(a, names, n) : NULL;
}

static struct sc_error *columns_of(struct sc_run *x, const struct sc_logical *plan, struct sc_table *t) {
    SC_TRY_ALLOC(t->columns = SC_NEW_N(x->a, struct sc_table_column, plan->n_out));
    for (t->n_columns = 0; t->n_columns < plan->n_out; t->n_columns++) {
        const struct sc_attr *attr = &plan->out[t->n_columns];
        t->columns[t->n_columns] = (struct sc_table_column){.name = attr->name, .type = attr->type, .nullable = true};
    }
    return NULL;
}

/* Partition columns are always found without regard to case. */
static struct sc_error *check_columns(struct sc_run *x, const struct sc_ast_create *c, const struct sc_table *t) {
    bool exact = sc_conf_bool(&x->s->conf, SC_K_CASE_SENSITIVE) && !c->n_partition;
    bool may_repeat = sc_format_has(t->format, SC_FORMAT_TEXT_FIELDS) && !c->n_partition;
    for (uint32_t i = 0; i < t->n_columns && !may_repeat; i++)
        for (uint32_t k = 0; k < i; k++)
            if ((exact ? sc_str_eq : sc_name_lower_eq)(t->columns[i].name, t->columns[k].name))
                return SC_ERR(COLUMN_EXISTS, {"columnName", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(t->columns[i].name))});
    for (uint32_t i = 0; i < c->n_partition; i++) {
        struct sc_str name = c->partition[i]->name.parts[0];
        bool found = false;
        for (uint32_t k = 0; k < t->n_columns; k++)
            found |= sc_name_lower_eq(t->columns[k].name, name);
        if (found)
            continue;
        const char *all = joined_columns(x->a, t->columns, t->n_columns);
        SC_TRY_ALLOC(all);
        return SC_ERR(PARTITION_NOT_IN_SCHEMA, {"column", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(name))},
                      {"schema", SC_F("(%s)", all)});
    }
    return NULL;
}

static struct sc_error *path_is_taken(enum sc_save_mode mode, struct sc_str path) {
    if (mode == SC_SAVE_IGNORE)
        return NULL;
    return SC_ERR(PATH_EXISTS,
                  {"outputPath", SC_F("%s" SC_STR_FMT, path.p[0] == '/' ? "file:" : "", SC_STR_ARG(path))});
}

/* A directory of an object store may have nothing but its marker, which only a whole listing accounts for. */
static struct sc_error *target_exists(struct sc_run *x, struct sc_str path, bool *ret) {
    const struct sc_storage *s = x->reader.storage;
    struct sc_file_info *v;
    size_t n;
    SC_TRY(sc_path_exists(s, path, ret));
    bool is_bucket = path.n <= sc_uri_root(path).n + 1;
    if (*ret || is_bucket || sc_storage_kind(s, path) != SC_STORAGE_OBJECTS)
        return NULL;
    struct sc_error *e = s->list(s->self, x->a, path, &v, &n);
    *ret = !e;
    if (!e || e->cls != SC_E_STORAGE_DENIED)
        return sc_ignore_not_found(e);
    sc_error_free(e); /* a policy may allow only what is below the prefix */
    return NULL;
}

static struct sc_error *write_directory(struct sc_run *x, enum sc_save_mode mode, const struct sc_table *t,
                                        const struct sc_logical *plan) {
    struct sc_output o;
    bool existed;
    bool dynamic = false;
    SC_TRY(sc_run_output(x, t, &o));
    const struct sc_storage *storage = x->reader.storage;
    SC_TRY(target_exists(x, t->path, &existed));
    o.creates = mode == SC_SAVE_ERROR_IF_EXISTS || mode == SC_SAVE_IGNORE;
    o.needs_file = true;
    if (existed && o.creates)
        return path_is_taken(mode, t->path);
    if (mode == SC_SAVE_OVERWRITE && t->n_partition)
        SC_TRY(sc_run_overwrites_dynamically(x, &o, &dynamic));
    if (mode == SC_SAVE_OVERWRITE)
        o.replace = dynamic ? SC_REPLACE_PARTITIONS : SC_REPLACE_ALL;
    struct sc_error *e = sc_run_write(x, plan, &o);
    if (e && !existed)
        sc_error_free(storage->remove_empty(storage->self, t->path));
    if (!e || e->cls != SC_E_CTAS_NON_EMPTY_LOCATION)
        return e;
    sc_error_free(e); /* another writer was first */
    return path_is_taken(mode, t->path);
}

static struct sc_error *is_plain_file(struct sc_run *x, struct sc_str path, bool *ret) {
    struct sc_file_info *v = NULL;
    size_t n = 0;
    if (!sc_storage_is_remote(x->reader.storage, path))
        SC_TRY(sc_list_if_exists(x->a, x->reader.storage, path, &v, &n));
    *ret = n == 1 && !v->is_dir && sc_str_eq(v->path, path);
    return NULL;
}

/* The rows may come from the file, so it goes only when they are complete in a hidden directory beside it. */
static struct sc_error *replace_file(struct sc_run *x, const struct sc_table *t, const struct sc_logical *plan) {
    const struct sc_storage *s = x->reader.storage;
    struct sc_table beside = sc_table_borrow(t);
    char uuid[37];
    SC_TRY(sc_table_formats_check_write(x->a, s, sc_path_parent(t->path)));
    SC_TRY(sc_uuid_new(uuid));
    beside.path = sc_path_join(x->a, sc_path_parent(t->path), sc_str_c(SC_F(".replacement-%s", uuid)));
    SC_TRY_ALLOC(beside.path.p);
    SC_TRY(write_directory(x, SC_SAVE_ERROR_IF_EXISTS, &beside, plan));
    struct sc_error *e = s->remove(s->self, t->path);
    if (e) {
        sc_error_free(s->remove(s->self, beside.path));
        return e;
    }
    SC_TRY(s->move(s->self, beside.path, t->path));
    sc_cache_refresh_path(x->s->env.runner->cache, t->path);
    return s->sync(s->self, sc_path_parent(t->path));
}

/* Without a table, the directories are spelled as partitionBy has it. */
static void spell_partitions(const struct sc_ast_create *c, struct sc_table *t, struct sc_attr *arranged) {
    for (uint32_t i = 0, at = t->n_columns - t->n_partition; i < t->n_partition; i++, at++)
        arranged[at].name = t->columns[at].name = c->partition[i]->name.parts[0];
}

static struct sc_error *save_to_path(struct sc_run *x, enum sc_save_mode mode, const struct sc_ast_create *c) {
    struct sc_table t = {.path = c->location,
                         .format = c->format,
                         .external = true,
                         .options = (struct sc_option *)(uintptr_t)c->options, /* not written */
                         .n_options = c->n_options};
    const struct sc_logical *plan;
    SC_TRY(sc_catalog_check_format(&x->s->conf, t.format));
    if (!t.path.n)
        return SC_ERR(PATH_MISSING, {0});
    if (c->n_cluster)
        sc_warn(x->s->env.warner, "clusterBy is ignored when saving to a path: only tables record their clustering.");
    SC_TRY(sc_run_analyze(x, c->query, &plan));
    SC_TRY(columns_of(x, plan, &t));
    SC_TRY(check_columns(x, c, &t));
    SC_TRY(sc_run_partition_by(x, c, &t));
    SC_TRY(sc_run_arrange(x, &t, plan, &plan));
    spell_partitions(c, &t, plan->out);
    bool is_file = false;
    if (mode == SC_SAVE_OVERWRITE)
        SC_TRY(is_plain_file(x, t.path, &is_file));
    if (!is_file)
        return write_directory(x, mode, &t, plan);
    SC_TRY(sc_change_begin_table(x, SC_OPERATION_OVERWRITE, &t));
    return sc_change_end(x, replace_file(x, &t, plan));
}

static struct sc_error *add_partition_option(struct sc_arena *a, const struct sc_ast_create *c, struct sc_table *t) {
    struct sc_buf json = {0};
    struct sc_str names;
    for (uint32_t i = 0; i < c->n_partition; i++) {
        sc_put_u8(&json, i ? ',' : '[');
        sc_put_json(&json, c->partition[i]->name.parts[0]);
    }
    sc_put_u8(&json, ']');
    SC_TRY(sc_buf_finish(&json, a, &names));
    return sc_options_append(a, &t->options, &t->n_options, SC_STR(SC_PARTITION_OPTION), names);
}

static struct sc_error *save_to_provider(struct sc_run *x, enum sc_save_mode mode, const struct sc_ast_create *c) {
    struct sc_table t = {.path = c->location, .format = c->format, .n_options = c->n_options};
    const struct sc_logical *plan;
    t.options = (struct sc_option *)(uintptr_t)c->options; /* not written */
    if (mode == SC_SAVE_ERROR_IF_EXISTS && sc_provider_has(x->s, c->format, SC_PROVIDER_APPENDS_BY_DEFAULT))
        mode = SC_SAVE_APPEND;
    const bool needs_new_target = mode != SC_SAVE_APPEND && mode != SC_SAVE_OVERWRITE;
    const bool is_judge = sc_provider_has(x->s, c->format, SC_PROVIDER_JUDGES_SAVES);
    if (needs_new_target && !is_judge && !sc_provider_has(x->s, c->format, SC_PROVIDER_CREATES_TARGET))
        return SC_ERR(DATA_SOURCE_SAVE_MODE, {"source", SC_F(SC_STR_FMT, SC_STR_ARG(c->format))},
                      {"createMode", mode == SC_SAVE_IGNORE ? "Ignore" : "ErrorIfExists"});
    struct sc_ast_create plain = *c; /* generic writers give every format its layout, and Spark passes over it */
    if (c->n_partition && is_judge) {
        plain.n_partition = 0;
        SC_TRY(add_partition_option(x->a, c, &t));
    } else if ((c->n_partition || c->n_cluster) && !sc_provider_has(x->s, c->format, SC_PROVIDER_REFUSES_LAYOUT)) {
        plain.n_partition = plain.n_cluster = 0;
        sc_warn(x->s->env.warner, "%s is ignored: the data source " SC_STR_FMT " has no such layout.",
                c->n_partition ? "partitionBy" : "clusterBy", SC_STR_ARG(c->format));
    }
    SC_TRY(sc_run_define_provided(x, &plain, &t));
    SC_TRY(sc_run_analyze(x, c->query, &plan));
    const struct sc_output to = {
        .format = t.format,
        .options = t.options,
        .n_options = t.n_options,
        .replace = mode == SC_SAVE_APPEND ? SC_REPLACE_NOTHING : SC_REPLACE_ALL,
        .table = &t,
        .if_not_exists = mode == SC_SAVE_IGNORE,
        .fails_if_replacing = mode == SC_SAVE_ERROR_IF_EXISTS,
    };
    return sc_run_write(x, plan, &to);
}

/* ---- appending to a table ---- */

static struct sc_error *check_same(struct sc_run *x, const struct sc_table *t, enum sc_error_class cls,
                                   struct sc_param specified, struct sc_param existing) {
    const char *name = sc_table_name(x->a, t);
    if (!name || !specified.value || !existing.value)
        return sc_error_no_memory();
    if (sc_name_lower_eq(sc_str_c(specified.value), sc_str_c(existing.value)))
        return NULL;
    const struct sc_param params[] = {{"tableName", name}, specified, existing};
    return sc_error_new(cls, params, SC_COUNTOF(params));
}

static const char *bucketing(struct sc_arena *a, const struct sc_bucketing *b) {
    const char *columns = joined(a, b->columns, b->n_columns), *sort = joined(a, b->sort, b->n_sort);
    if (!columns || !sort)
        return NULL;
    return b->n ? sc_arena_printf(a, "%u buckets by (%s) sorted by (%s)", b->n, columns, sort) : "no buckets";
}

/* What the writer leaves unspecified is the table's. */
static struct sc_error *check_layout(struct sc_run *x, const struct sc_ast_create *c, const struct sc_table *t) {
    struct sc_arena *a = x->a;
    struct sc_str *names = SC_NEW_N(a, struct sc_str, c->n_partition);
    struct sc_table wanted = {.columns = t->columns, .n_columns = t->n_columns};
    SC_TRY_ALLOC(names);
    for (uint32_t i = 0; i < c->n_partition; i++)
        names[i] = c->partition[i]->name.parts[0];
    const struct sc_table_column *last = t->n_partition ? t->columns + t->n_columns - t->n_partition : NULL;
    if (c->n_partition)
        SC_TRY(check_same(x, t, SC_E_APPEND_PARTITIONING,
                          (struct sc_param){"specifiedPartCols", joined(a, names, c->n_partition)},
                          (struct sc_param){"existingPartCols", joined_columns(a, last, t->n_partition)}));
    if (c->buckets.n)
        SC_TRY(check_same(x, t, SC_E_APPEND_BUCKETING,
                          (struct sc_param){"specifiedBucketString", bucketing(a, &c->buckets)},
                          (struct sc_param){"existingBucketString", bucketing(a, &t->buckets)}));
    if (!c->n_cluster)
        return NULL;
    SC_TRY(sc_run_cluster_by(x, c->cluster, c->n_cluster, c->name.at, &wanted));
    return check_same(x, t, SC_E_APPEND_CLUSTERING,
                      (struct sc_param){"specifiedClusteringString", joined(a, wanted.cluster.v, wanted.cluster.n)},
                      (struct sc_param){"existingClusteringString", joined(a, t->cluster.v, t->cluster.n)});
}

static struct sc_error *check_files(struct sc_run *x, const struct sc_ast_create *c, const struct sc_table *t) {
    struct sc_str path = t->path;
    if (c->format.n && !(t->hive && sc_str_ieqc(c->format, "hive")))
        SC_TRY(check_same(x, t, SC_E_APPEND_FORMAT,
                          (struct sc_param){"specifiedProvider", SC_F(SC_STR_FMT, SC_STR_ARG(c->format))},
                          (struct sc_param){"existingProvider", SC_F(SC_STR_FMT, SC_STR_ARG(t->format))}));
    const struct sc_option *provided = path.n ? NULL : sc_option_find(t->options, t->n_options, "path");
    if (provided)
        path = provided->value;
    else
        SC_TRY(sc_path_normalize(x->a, &path));
    if (!c->location.p || sc_str_eq(c->location, path) || sc_str_eq(c->location, t->path))
        return NULL;
    return SC_ERR(APPEND_LOCATION, {"identifier", sc_table_name(x->a, t)},
                  {"tableDescLoc", SC_F(SC_STR_FMT, SC_STR_ARG(c->location))},
                  {"existingTableLoc", SC_F(SC_STR_FMT, SC_STR_ARG(path))});
}

/* INSERT … BY NAME would fill missing columns with their defaults. */
static struct sc_error *check_width(struct sc_run *x, const struct sc_dataframe *df, const struct sc_table *t) {
    const struct sc_table_column *columns;
    struct sc_table given = {0};
    uint32_t n;
    size_t reads = x->txn.reads.n;
    SC_TRY(sc_run_table_columns(x, t, &columns, &n));
    x->txn.reads.n = reads; /* the rows do not depend on the target's files */
    if (n == df->schema.n)
        return NULL;
    SC_TRY(columns_of(x, df->plan, &given));
    return check_same(x, t, SC_E_APPEND_COLUMNS,
                      (struct sc_param){"querySchema", joined_columns(x->a, given.columns, given.n_columns)},
                      (struct sc_param){"existingTableSchema", joined_columns(x->a, columns, n)});
}

/* ---- table formats ---- */

static struct sc_ast_insert rows_of(const struct sc_save *how, const struct sc_ast_create *c) {
    return (struct sc_ast_insert){.overwrite = how->mode == SC_SAVE_OVERWRITE,
                                  .by_name = true,
                                  .evolves_schema = how->evolves_schema,
                                  .overwrites_partitions = how->method == SC_SAVE_WRITE_TO &&
                                                           how->mode == SC_SAVE_OVERWRITE && !how->condition,
                                  .replace_where = how->condition,
                                  .query = c->query,
                                  .options = c->options,
                                  .n_options = c->n_options};
}

static struct sc_error *save_in_format(struct sc_run *x, const struct sc_save *how, const struct sc_ast_create *c) {
    const struct sc_table t = {.external = true, .format = c->format, .path = c->location};
    const struct sc_ast_insert rows = rows_of(how, c);
    struct sc_table_change change = {SC_CHANGE_SAVE, &t, c, &rows};
    if (how->mode == SC_SAVE_ERROR_IF_EXISTS || how->mode == SC_SAVE_IGNORE)
        change.if_exists = how->mode == SC_SAVE_IGNORE ? SC_IF_EXISTS_SKIP : SC_IF_EXISTS_FAIL;
    return t.path.n ? sc_run_change(x, change) : SC_ERR(PATH_MISSING, {0});
}

static struct sc_error *write_by_name(struct sc_run *x, const struct sc_save *how, const struct sc_ast_create *c,
                                      const struct sc_table *t) {
    const struct sc_ast_insert rows = rows_of(how, c);
    if (c->buckets.n_columns && !sc_table_format_has(t->format, SC_TABLE_TRANSFORMS))
        return sc_run_refuse(x, t, SC_FAULT_BUCKETS);
    if (sc_table_catalog_has(t, SC_CATALOG_DESCRIBES) ||
        !sc_format_find(c->format)) /* else it names that of new files */
        SC_TRY(check_files(x, &(struct sc_ast_create){.format = c->format}, t));
    SC_TRY(sc_run_check_location(x, t, c->location));
    return sc_run_change(x, (struct sc_table_change){SC_CHANGE_INSERT, t, c, &rows});
}

static struct sc_error *insert(struct sc_run *x, const struct sc_ast_create *c, struct sc_ast_insert how) {
    struct sc_ast_statement *s = SC_NEW(x->a, struct sc_ast_statement);
    SC_TRY_ALLOC(s);
    *s = (struct sc_ast_statement){.kind = SC_S_INSERT, .text = x->text, .insert = how};
    s->insert.query = c->query;
    s->insert.options = c->options;
    s->insert.n_options = c->n_options;
    return sc_run_insert(x, s);
}

static bool is_v2(const struct sc_table *t) {
    return sc_table_is_provided(t) && !sc_table_catalog_has(t, SC_CATALOG_V1_OUTPUT);
}

static bool analyzes_inserts(const struct sc_run *x, const struct sc_table *t) {
    return sc_table_is_provided(t) && sc_provider_of(x->s, t->format, SC_USE_TABLE)->analyze_insert;
}

/* The connector compares partitionBy with its table's. */
static struct sc_error *insert_by_name(struct sc_run *x, const struct sc_save *how, struct sc_ast_create c,
                                       const struct sc_table *t) {
    struct sc_table with = {.options = (struct sc_option *)(uintptr_t)c.options, .n_options = c.n_options};
    struct sc_ast_insert rows = rows_of(how, &c);
    if (c.buckets.n_columns || c.n_cluster)
        return SC_ERR(TABLE_OPERATION, {"tableName", sc_table_name(x->a, t)}, {"operation", "bucketBy and clusterBy"});
    if (c.n_partition)
        SC_TRY(add_partition_option(x->a, &c, &with));
    c.options = with.options;
    c.n_options = with.n_options;
    rows.name = c.name;
    return insert(x, &c, rows);
}

static struct sc_error *write_to(struct sc_run *x, const struct sc_save *how, const struct sc_ast_create *c) {
    const struct sc_table *t;
    SC_TRY(sc_run_find(x, &c->name, &t));
    if (t->is_view || t->temporary)
        return SC_ERR(WRITE_TO_VIEW, {"name", sc_table_name(x->a, t)});
    if (sc_table_format_of(x->s, t->format))
        return write_by_name(x, how, c, t);
    return is_v2(t) || analyzes_inserts(x, t) ? insert_by_name(x, how, *c, t)
                                              : SC_ERR(REPLACE_WHERE, {"tableName", sc_table_name(x->a, t)});
}

/* ---- tables ---- */

/* A temporary view of the same name is not meant. */
static struct sc_error *save_as_table(struct sc_run *x, const struct sc_dataframe *df, const struct sc_save *how,
                                      const struct sc_ast_create *c) {
    const enum sc_save_mode mode = how->mode;
    struct sc_str parts[3];
    const struct sc_table *t = NULL;
    struct sc_namespace ns;
    if (mode == SC_SAVE_APPEND && c->name.n > 1 && sc_is_table_selector(c->name.parts[c->name.n - 1]))
        SC_TRY(sc_run_lookup(x, &x->scope, c->name.parts, c->name.n, &t));
    if (t && t->selector.n)
        return write_by_name(x, how, c, t);
    SC_TRY(sc_run_namespace_for(x, &c->name, &ns));
    parts[0] = sc_namespace_catalog(&ns);
    parts[1] = ns.name.n ? ns.name.v[0] : SC_STR("");
    parts[2] = c->name.parts[c->name.n - 1];
    if (mode == SC_SAVE_APPEND)
        SC_TRY(ns.catalog->ops->find_table(x, &ns, parts[2], &t));
    if (t)
        SC_TRY(sc_run_check_table(x, SC_PRIVILEGE_SELECT, t));
    if (t && !t->temporary && sc_table_format_of(x->s, t->format))
        return write_by_name(x, how, c, t);
    if (t && is_v2(t) && analyzes_inserts(x, t)) {
        struct sc_ast_create whole = *c;
        whole.name = c->name.n > 1 || !ns.name.n ? c->name : (struct sc_ast_name){.n = 3, .parts = parts};
        return insert_by_name(x, how, whole, t);
    }
    if (how->evolves_schema)
        return SC_ERR(SCHEMA_EVOLUTION, {0});
    if (!t) {
        struct sc_ast_statement s = {.kind = SC_S_CREATE_TABLE, .text = x->text, .create = *c};
        s.create.if_not_exists = mode == SC_SAVE_IGNORE;
        s.create.or_replace = mode == SC_SAVE_OVERWRITE;
        if (sc_namespace_has(&ns, SC_CATALOG_HIVE_FORMATS))
            SC_TRY(sc_resolve_hive_format(x->a, &x->s->conf, &s.create));
        return sc_run_create(x, &s);
    }
    if (t->is_view || t->temporary)
        return SC_ERR(WRITE_TO_VIEW, {"name", sc_table_name(x->a, t)});
    SC_TRY(check_files(x, c, t));
    SC_TRY(check_width(x, df, t));
    SC_TRY(check_layout(x, c, t));
    const struct sc_ast_name whole = {.n = 3, .parts = parts};
    return insert(x, c, (struct sc_ast_insert){.name = ns.name.n ? whole : c->name, .by_name = true});
}

/* A local path keeps its scheme where CREATE TABLE would take it for one of fs.defaultFS. */
static struct sc_error *locate_target(struct sc_run *x, struct sc_str *path) {
    SC_TRY(sc_run_locate(x, path));
    SC_TRY(sc_path_normalize(x->a, path));
    struct sc_str again = *path;
    SC_TRY(sc_run_locate(x, &again));
    if (!sc_str_eq(again, *path))
        SC_TRY_ALLOC((*path = sc_str_c(sc_arena_printf(x->a, "file:" SC_STR_FMT, SC_STR_ARG(*path)))).p);
    return NULL;
}

/* save() to the name of a table. As in Spark, appending and overwriting need one that exists. */
static struct sc_error *save_by_name(struct sc_run *x, const struct sc_dataframe *df, const struct sc_save *how,
                                     struct sc_ast_create c) {
    SC_TRY(sc_parse_name(x->a, &x->s->conf, c.location, &c.name));
    if (!c.name.n)
        return SC_ERR(PATH_MISSING, {0});
    c.name.at = (struct sc_error_place){0};
    c.location = (struct sc_str){0};
    return how->mode == SC_SAVE_APPEND || how->mode == SC_SAVE_OVERWRITE ? write_to(x, how, &c)
                                                                         : save_as_table(x, df, how, &c);
}

static struct sc_error *save(struct sc_run *x, const struct sc_dataframe *df, const struct sc_save *how) {
    struct sc_ast_create c = how->target;
    SC_TRY_ALLOC(c.query = sc_dataframe_query(x->a, df));
    if (how->method == SC_SAVE_TO_PATH)
        SC_TRY(sc_run_check_server(x, SC_PRIVILEGE_USE_PATHS, "to write to a path or a data source"));
    SC_TRY(sc_run_check_create(x, &c));
    if (!df->schema.n)
        return SC_ERR(EMPTY_SCHEMA_WRITTEN, {"format", c.format.n ? SC_F(SC_STR_FMT, SC_STR_ARG(c.format)) : "files"});
    if (how->method == SC_SAVE_WRITE_TO)
        return write_to(x, how, &c);
    if (how->method == SC_SAVE_TO_PATH && !c.format.n)
        c.format = sc_format_short_name(sc_str_c(sc_conf_shown(&x->s->conf, SC_STR("spark.sql.sources.default"))));
    if (how->method == SC_SAVE_TO_PATH && sc_path_is_table_name(c.format, c.location))
        return save_by_name(x, df, how, c);
    if (how->method == SC_SAVE_TO_PATH && sc_table_format_of(x->s, c.format))
        return save_in_format(x, how, &c);
    if (how->method == SC_SAVE_TO_PATH && how->evolves_schema)
        return SC_ERR(SCHEMA_EVOLUTION, {0});
    bool is_files = sc_format_is_files(x, c.format);
    if (is_files)
        SC_TRY(sc_run_catalog_has(x, &c.name, SC_CATALOG_DIRECTORIES, &is_files));
    if (c.location.n && is_files)
        SC_TRY(locate_target(x, &c.location));
    if (how->mode == SC_SAVE_OVERWRITE)
        SC_TRY(adopt_listings(x, df));
    if (how->method == SC_SAVE_TO_PATH)
        return (is_files ? save_to_path : save_to_provider)(x, how->mode, &c);
    if (how->method == SC_SAVE_INSERT_INTO)
        return insert(x, &c,
                      (struct sc_ast_insert){.name = c.name,
                                             .overwrite = how->mode == SC_SAVE_OVERWRITE,
                                             .evolves_schema = how->evolves_schema});
    struct sc_error *e = save_as_table(x, df, how, &c);
    if (!e || e->cls != SC_E_TABLE_EXISTS || how->mode != SC_SAVE_APPEND)
        return e;
    sc_error_free(e); /* another appender has created it meanwhile */
    sc_txn_unlock(&x->txn);
    return save_as_table(x, df, how, &c);
}

struct sc_error *sc_session_save(struct sc_session *s, const struct sc_dataframe *df, const struct sc_save *how,
                                 const struct sc_cancel *cancel) {
    struct sc_run x;
    struct sc_result *r = sc_result_new(s, cancel);
    SC_TRY_ALLOC(r);
    struct sc_error *e = sc_run_begin(s, r, &r->mem, how->text, &x);
    if (!e) {
        x.effects.kind = "WRITE";
        e = save(&x, df, how);
        sc_run_end(&x, e);
    }
    sc_result_free(r);
    return e;
}
