/* INSERT and TRUNCATE. */
#include "roles/common/plan/table_formats.h"
#include "roles/driver/commands/shared.h"

#include "roles/common/conf/security/redact.h"
#include "roles/common/conf/storage.h"
#include "roles/common/formats/options/options.h"
#include "roles/common/serde/forms.h"
#include "roles/driver/cache/cache.h"
#include "roles/driver/session/analyze.h"
#include "roles/driver/tables/files/files.h"
#include "roles/driver/tables/provider.h"
#include "roles/driver/tables/objects.h"

static struct sc_error *writable(struct sc_run *x, const struct sc_ast_name *name, const char *what, const struct sc_table **ret) {
    SC_TRY(sc_run_find(x, name, ret));
    if (!(*ret)->is_view) return NULL;
    return sc_error_at(SC_ERR(NOT_A_TABLE, {"operation", what}, {"viewName", sc_table_name(x->a, *ret)}), name->at);
}

static struct sc_error *choose_partitions(struct sc_run *x, const struct sc_ast_insert *s, const struct sc_target *to, struct sc_output *o) {
    const struct sc_table *t = o->table;
    uint32_t n_static = 0;
    bool dynamic = false;
    for (uint32_t i = 0; i < s->n_partition; i++)
        n_static += s->partition[i].value != NULL;
    bool strict = sc_str_ieqc(sc_str_c(sc_conf_str(&x->s->conf, SC_K_HIVE_PARTITION_MODE)), "strict");
    if (strict && t->hive && t->n_partition && !n_static && !sc_format_has(t->format, SC_FORMAT_CONVERTS_HIVE))
        return SC_ERR(INVALID_ARGUMENT, {"what", "INSERT with only dynamic partition columns"},
                      {"reason", "hive.exec.dynamic.partition.mode is strict; specify the first column's value, or set it to nonstrict"});
    o->is_static = o->n_partition && n_static == o->n_partition;
    o->if_not_exists = s->if_not_exists && o->is_static;
    if (s->overwrite && o->n_partition && !o->is_static)
        SC_TRY(sc_run_overwrites_dynamically(x, o, &dynamic));
    if (s->overwrite)
        o->replace = dynamic ? SC_REPLACE_PARTITIONS : SC_REPLACE_ALL;
    struct sc_str under;
    SC_TRY(sc_run_partition_folder(x, t, to, s->partition, s->n_partition, &under)); /* which checks the values */
    if (o->replace == SC_REPLACE_ALL || o->is_static)
        o->under = under;
    return NULL;
}

/* A view over files is partitioned as its directories are now. So is a table whose catalog records no partitions. */
static struct sc_error *as_written(struct sc_run *x, const struct sc_table **t) {
    if (!(*t)->temporary && sc_table_catalog_has(*t, SC_CATALOG_PARTITIONS))
        return NULL;
    struct sc_table *copy = SC_NEW(x->a, struct sc_table);
    SC_TRY_ALLOC(copy);
    *copy = **t;
    *t = copy;
    if (!copy->path.n)
        return SC_ERR(INVALID_ARGUMENT, {"what", sc_table_name(x->a, copy)}, {"reason", "INSERT requires a view with the option path"});
    SC_TRY(sc_run_absolute(x, &copy->path));
    return copy->n_partition ? NULL : sc_run_discover_partitioning(x, copy);
}

/* INSERT OVERWRITE DIRECTORY */
static struct sc_error *insert_directory(struct sc_run *x, const struct sc_ast_statement *s) {
    struct sc_table t = {.path = s->insert.directory, .format = s->insert.format, .external = true, .hive = s->insert.hive};
    const struct sc_logical *plan;
    struct sc_output o;
    t.options = SC_NEW_N(x->a, struct sc_option, s->insert.n_options);
    SC_TRY_ALLOC(t.options);
    for (uint32_t i = 0; i < s->insert.n_options; i++) {
        if (sc_str_ieqc(s->insert.options[i].key, "path")) t.path = s->insert.options[i].value;
        else t.options[t.n_options++] = s->insert.options[i];
    }
    if (!sc_format_is_files(x, t.format))
        return SC_ERR(INVALID_ARGUMENT, {"what", "INSERT OVERWRITE DIRECTORY"}, {"reason", "it requires a file format"});
    if (!t.path.n) return SC_ERR(INVALID_ARGUMENT, {"what", "INSERT OVERWRITE DIRECTORY"}, {"reason", "no directory is specified"});
    SC_TRY(s->insert.is_local ? sc_run_absolute(x, &t.path) : sc_run_locate(x, &t.path));
    SC_TRY(sc_run_analyze(x, s->insert.query, &plan));
    SC_TRY(sc_run_output(x, &t, &o));
    o.replace = SC_REPLACE_ALL;
    return sc_run_write(x, plan, &o);
}

/* Spark's insertInto passes over this option, so there it must not widen what an overwrite deletes. */
static struct sc_error *widens_overwrite(struct sc_run *x, const struct sc_ast_insert *in, const struct sc_option *given,
                                         const struct sc_output *o, bool *ret) {
    *ret = in->overwrite && in->query->body->kind == SC_R_RESOLVED && o->n_partition &&
           sc_str_ieqc(given->key, "partitionOverwriteMode") && sc_str_ieqc(given->value, "static");
    return *ret ? sc_run_overwrites_dynamically(x, o, ret) : NULL;
}

/* Those of a DataFrame's writer, or of INSERT … WITH. The table's readers will not know them, so only options that leave
 * the files readable without them can act. */
static struct sc_error *add_writer_options(struct sc_run *x, const struct sc_ast_insert *in, struct sc_output *o) {
    static const char *const harmless[] = {"compression", "codec", "maxRecordsPerFile", "partitionOverwriteMode"};
    for (uint32_t k = 0; k < in->n_options; k++) {
        const struct sc_option *given = &in->options[k];
        const struct sc_option *own = sc_option_find(o->options, o->n_options, SC_F(SC_STR_FMT, SC_STR_ARG(given->key)));
        bool acts = sc_str_starts(given->key, SC_STR("parquet.")) || sc_is_file_system_key(given->key);
        for (size_t i = 0; i < SC_COUNTOF(harmless); i++)
            acts |= sc_str_ieqc(given->key, harmless[i]);
        bool widens;
        SC_TRY(widens_overwrite(x, in, given, o, &widens));
        if (widens)
            sc_warn(x->s->env.warner, "The option partitionOverwriteMode=static is ignored: as in Spark, insertInto keeps the other "
                    "partitions of " SC_STR_FMT " unless spark.sql.sources.partitionOverwriteMode is static.", SC_STR_ARG(o->table->name));
        else if (acts)
            SC_TRY(sc_options_append(x->a, &o->options, &o->n_options, given->key, given->value));
        else if (!own || !sc_str_eq(own->value, given->value))
            sc_warn(x->s->env.warner, "The option " SC_STR_FMT " is ignored: the existing table " SC_STR_FMT " is written with its own options.",
                    SC_STR_ARG(given->key), SC_STR_ARG(o->table->name));
    }
    SC_TRY(sc_storage_with_options(x->a, x->reader.storage, in->options, in->n_options, x->r->cancel, &x->reader.storage));
    x->txn.locker.storage = x->reader.storage;
    return NULL;
}

/* The writer's options come after the table's, and win. */
static struct sc_error *plan_provided(struct sc_run *x, const struct sc_ast_statement *s, struct sc_table *t, struct sc_output *o,
                                      const struct sc_logical **ret) {
    const struct sc_provider *provider = sc_provider_of(x->s, t->format, SC_USE_TABLE);
    const struct sc_table own = *t;
    struct sc_ast_insert in = s->insert;
    struct sc_target to;
    in.overwrite |= in.replace_where != NULL;
    for (uint32_t i = 0; i < in.n_options; i++)
        SC_TRY(sc_options_append(x->a, &t->options, &t->n_options, in.options[i].key, in.options[i].value));
    *o = sc_provided_output(t, in.overwrite, true);
    *ret = NULL;
    if (provider->analyze_insert) SC_TRY(provider->analyze_insert(x, &in, o, ret));
    if (*ret) return NULL;
    if (in.evolves_schema || in.replace_where || in.overwrites_partitions)
        return SC_ERR(TABLE_OPERATION, {"tableName", sc_table_name(x->a, t)},
                      {"operation", in.evolves_schema ? "automatic schema evolution" : "overwriting only some of its rows"});
    SC_TRY(sc_run_target(x, &own, &to));
    return sc_run_analyze_insert(x, s, &to, ret);
}

static struct sc_error *insert_provided(struct sc_run *x, const struct sc_ast_statement *s, struct sc_table t) {
    const struct sc_logical *plan;
    struct sc_output o;
    SC_TRY(plan_provided(x, s, &t, &o, &plan));
    if (o.replace != SC_REPLACE_NOTHING && !sc_table_catalog_has(&t, SC_CATALOG_DESCRIBES)) SC_TRY(sc_run_check_unread(x, &t));
    SC_TRY(sc_run_write(x, plan, &o));
    sc_error_free(sc_run_refresh_table(x, &s->insert.name)); /* it may have been dropped since */
    return NULL;
}

static struct sc_error *insert_in_format(struct sc_run *x, struct sc_ast_insert in, const struct sc_table *t) {
    if (in.if_not_exists)
        return SC_ERR(TABLE_OPERATION, {"tableName", sc_table_name(x->a, t)}, {"operation", "INSERT OVERWRITE ... IF NOT EXISTS"});
    in.overwrite |= in.replace_where || in.replace;
    return sc_run_change(x, (struct sc_table_change){SC_CHANGE_INSERT, t, .insert = &in});
}

static struct sc_error *insert(struct sc_run *x, const struct sc_ast_statement *s) {
    const struct sc_ast_insert *in = &s->insert;
    const struct sc_logical *plan;
    const struct sc_table *t;
    struct sc_target to;
    struct sc_output o;
    if (!in->name.n && !in->name.identifier) return in->evolves_schema ? SC_ERR(SCHEMA_EVOLUTION, {0}) : insert_directory(x, s);
    SC_TRY(writable(x, &in->name, "INSERT", &t));
    if (in->replace && !(sc_table_format_of(x->s, t->format) && sc_table_format_has(t->format, SC_TABLE_REPLACES_MATCHES)))
        return SC_ERR(TABLE_OPERATION, {"tableName", sc_table_name(x->a, t)},
                      {"operation", "INSERT INTO ... REPLACE ON/USING; use a Delta table, MERGE or INSERT OVERWRITE"});
    if (sc_table_format_of(x->s, t->format))
        return insert_in_format(x, *in, t);
    if (!sc_format_is_files(x, t->format))
        return insert_provided(x, s, sc_table_borrow(t));
    if (in->evolves_schema)
        return SC_ERR(SCHEMA_EVOLUTION, {0});
    if (in->replace_where)
        return sc_error_at(SC_ERR(REPLACE_WHERE, {"tableName", sc_table_name(x->a, t)}), in->name.at);
    SC_TRY(sc_run_vend(x, SC_ACCESS_WRITE, &t));
    size_t reads = x->txn.reads.n;
    SC_TRY(as_written(x, &t));
    SC_TRY(sc_run_target(x, t, &to));
    x->txn.reads.n = reads; /* learning the target's columns does not make the rows depend on its files */
    SC_TRY(sc_run_analyze_insert(x, s, &to, &plan));
    if (in->if_not_exists) { /* of the partition */
        struct sc_part *there;
        uint32_t n;
        SC_TRY(sc_run_partitions(x, t, in->partition, in->n_partition, &there, &n));
        if (n) return NULL;
    }
    SC_TRY(sc_run_output(x, t, &o));
    SC_TRY(add_writer_options(x, in, &o));
    SC_TRY(choose_partitions(x, in, &to, &o));
    if (o.replace == SC_REPLACE_ALL) SC_TRY(sc_run_check_unread(x, t));
    return sc_run_write(x, plan, &o);
}

struct sc_error *sc_run_insert(struct sc_run *x, const struct sc_ast_statement *s) {
    SC_TRY(insert(x, s));
    for (const struct sc_ast_insert *more = s->insert.more; more; more = more->more) {
        struct sc_ast_statement *next = SC_NEW(x->a, struct sc_ast_statement);
        SC_TRY_ALLOC(next);
        *next = *s;
        next->insert = *more;
        struct sc_error *e = insert(x, next);
        if (e) sc_warn(x->s->env.warner, "The INSERT clauses before the one that has failed are committed.");
        SC_TRY(e);
    }
    return NULL;
}

/* Partitions stay when their rows go. */
static struct sc_error *truncate(struct sc_run *x, const struct sc_table *t, const struct sc_part *v, uint32_t n) {
    struct sc_output o;
    struct sc_commit c;
    struct sc_str *directories = SC_NEW_N(x->a, struct sc_str, n);
    SC_TRY_ALLOC(directories);
    for (uint32_t i = 0; i < n; i++) directories[i] = v[i].directory;
    SC_TRY(sc_run_output(x, t, &o));
    o.replace = SC_REPLACE_REMOVALS;
    struct sc_error *e = sc_run_write_begin(x, &o, &c);
    if (!e && !t->n_partition)
        e = sc_run_clear(x, &c, &t->path, 1);
    if (!e)
        e = sc_run_clear(x, &c, directories, n);
    if (!e)
        e = sc_run_write_commit(x, &o, &c, "");
    sc_commit_end(&c);
    return e;
}

struct sc_error *sc_run_truncate(struct sc_run *x, const struct sc_ast_statement *s) {
    const struct sc_table *t;
    struct sc_part *there = NULL;
    uint32_t n = 0;
    SC_TRY(sc_run_require_values(s->truncate.partition, s->truncate.n_partition));
    bool locks = s->truncate.name.n == 1;
    if (!locks) SC_TRY(sc_run_catalog_has(x, &s->truncate.name, SC_CATALOG_LOCKS, &locks));
    if (locks) SC_TRY(sc_txn_lock(&x->txn));
    SC_TRY(writable(x, &s->truncate.name, "TRUNCATE TABLE", &t));
    if (sc_table_format_of(x->s, t->format))
        return s->truncate.n_partition ? sc_run_refuse(x, t, SC_FAULT_TRUNCATE_PARTITION) : sc_run_change(x, (struct sc_table_change){SC_CHANGE_TRUNCATE, t});
    if (sc_table_is_provided(t) && !sc_table_catalog_has(t, SC_CATALOG_V1_OUTPUT))
        return SC_ERR(TABLE_OPERATION, {"tableName", sc_table_name(x->a, t)}, {"operation", "TRUNCATE TABLE; use INSERT OVERWRITE with a query without rows"});
    if (t->external) return sc_error_at(SC_ERR(TRUNCATE_EXTERNAL, {"tableName", sc_table_name(x->a, t)}), s->truncate.name.at);
    if (s->truncate.n_partition && !t->n_partition) return sc_error_at(SC_ERR(TRUNCATE_NOT_PARTITIONED, {"tableName", sc_table_name(x->a, t)}), s->truncate.name.at);
    if (t->n_partition) SC_TRY(sc_run_partitions(x, t, s->truncate.partition, s->truncate.n_partition, &there, &n));
    if (s->truncate.n_partition && !n) {
        return s->truncate.n_partition == t->n_partition ? sc_run_partition_error(x, SC_E_PARTITIONS_NOT_FOUND, t, s->truncate.partition, s->truncate.n_partition) : NULL;
    }
    SC_TRY(sc_change_begin_table(x, SC_OPERATION_TRUNCATE, t));
    return sc_change_end(x, truncate(x, t, there, n));
}

struct sc_error *sc_run_explain_insert(struct sc_run *x, const struct sc_ast_statement *s, uint8_t mode) {
    const struct sc_ast_insert *in = &s->insert;
    const char *verb = in->replace || in->replace_where ? "INSERT … REPLACE in" : in->overwrite ? "INSERT OVERWRITE" : "INSERT INTO";
    const struct sc_logical *plan;
    const struct sc_table *t = NULL;
    struct sc_target to;
    if (in->name.n) SC_TRY(writable(x, &in->name, "INSERT", &t));
    if (!t || sc_table_format_of(x->s, t->format)) { /* a table format matches the columns by its own rules */
        SC_TRY(sc_run_analyze(x, in->query, &plan));
    } else if (sc_format_is_files(x, t->format)) {
        SC_TRY(sc_run_target(x, t, &to));
        SC_TRY(sc_run_analyze_insert(x, s, &to, &plan));
    } else {
        struct sc_table provided = sc_table_borrow(t);
        SC_TRY(plan_provided(x, s, &provided, &(struct sc_output){0}, &plan));
    }
    const char *name = t ? sc_table_name(x->a, t) : sc_redact_copy(x->a, in->directory, 1000);
    SC_TRY_ALLOC(name);
    const char *target = sc_arena_printf(x->a, "%s %s%s (" SC_STR_FMT ")%s", verb, t ? "" : "DIRECTORY ", name, SC_STR_ARG(t ? t->format : in->format),
                                         in->more ? "\nThe further INSERT clauses are not shown." : "");
    SC_TRY_ALLOC(target);
    return sc_run_explain_plan(x, mode, plan, target);
}
